"""Turns styles into the parameters of a terminal's escape sequences (SGR), at the depth of colour that it has."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from rich.color import Color, ColorSystem, ColorType
from rich.style import Style

from tui.drawing.theme import DARK, LIGHT, TERM_COLORS
from tui.terminal.abilities import Depth

Rgb = tuple[int, int, int]

ATTRIBUTES = {"bold": "1", "dim": "2", "italic": "3", "underline": "4", "reverse": "7", "strike": "9"}

CUBE = (0, 95, 135, 175, 215, 255)
FIXED_COLOURS: dict[int, Rgb] = {
    **{16 + place: (CUBE[place // 36], CUBE[place // 6 % 6], CUBE[place % 6]) for place in range(216)},
    **{232 + step: (8 + 10 * step,) * 3 for step in range(24)},
}
"""The colours from 16 to 255. Each terminal has its own first sixteen."""

RED, GREEN, YELLOW, BLUE, MAGENTA, CYAN, WHITE = range(1, 8)
BRIGHT = 8
AMONG_16 = {
    **dict(zip(DARK.nodes, (BRIGHT + BLUE, BRIGHT + MAGENTA, BRIGHT + CYAN, MAGENTA, CYAN), strict=False)),
    **dict(zip(LIGHT.nodes, (BLUE, BRIGHT + MAGENTA, CYAN, MAGENTA, BRIGHT + BLUE), strict=False)),
    **dict(zip(TERM_COLORS, (BRIGHT + BLUE, BRIGHT + MAGENTA, BRIGHT + CYAN, MAGENTA, WHITE, CYAN), strict=True)),
    DARK.mint: BRIGHT + GREEN,
    DARK.gold: BRIGHT + YELLOW,
    DARK.vermilion: BRIGHT + RED,
    LIGHT.mint: GREEN,
    LIGHT.gold: YELLOW,
    LIGHT.vermilion: RED,
}
"""The colours that must differ on a terminal with sixteen. The nearest one would be grey for most of them."""

FILLED = 45
"""Without colours, a background is reversed if its brightness (0 to 255) differs from the screen's by more."""
FAINT = 90
"""Without colours, text is dim if its brightness differs from that of its background by less."""


class Pen(NamedTuple):
    """How a cell is drawn, as parameters of SGR. An empty colour is the terminal's own."""

    attributes: tuple[str, ...] = ()
    foreground: str = ""
    background: str = ""


@lru_cache(maxsize=16_384)
def pen_of(style: Style | None, depth: Depth, ground: int) -> Pen:
    """`ground` is the brightness of the screen's background."""
    if style is None:
        return Pen()
    attributes = {code for name, code in ATTRIBUTES.items() if getattr(style, name)}
    if depth != "none":
        return Pen(tuple(sorted(attributes)), _code(style.color, depth, True), _code(style.bgcolor, depth, False))
    # The terminal's own two colours are all there is, and nobody knows which of them is the darker one.
    behind = brightness(style.bgcolor) if style.bgcolor and not style.bgcolor.is_default else ground
    if abs(behind - ground) > FILLED:
        attributes ^= {ATTRIBUTES["reverse"]}
    elif style.color and not style.color.is_default and abs(brightness(style.color) - behind) < FAINT:
        attributes.add(ATTRIBUTES["dim"])
    return Pen(tuple(sorted(attributes)))


def brightness(colour: Color) -> int:
    """From 0 for black to 255 for white."""
    red, green, blue = colour.get_truecolor()
    return round(0.2126 * red + 0.7152 * green + 0.0722 * blue)


def _code(colour: Color | None, depth: Depth, is_foreground: bool) -> str:
    if colour is None or colour.is_default:
        return ""
    if depth == "256" and colour.type == ColorType.TRUECOLOR:
        colour = Color.from_ansi(nearest_of_256(colour.get_truecolor()))
    elif depth == "standard":
        number = AMONG_16.get(colour.get_truecolor().hex)
        colour = colour.downgrade(ColorSystem.STANDARD) if number is None else Color.from_ansi(number)
    return ";".join(colour.get_ansi_codes(is_foreground))


@lru_cache(maxsize=4_096)
def nearest_of_256(wanted: Rgb) -> int:
    """Rich rounds each channel by itself, which turns a dark tint into a strong red or teal. A grey is often nearer."""

    def distance(number: int) -> int:
        red, green, blue = (ours - theirs for ours, theirs in zip(wanted, FIXED_COLOURS[number], strict=True))
        return 3 * red * red + 4 * green * green + 2 * blue * blue

    # The distance is a sum over the channels, so the nearest colour of the cube is the nearest in each of them.
    place = 0
    for channel in wanted:
        gaps = [abs(level - channel) for level in CUBE]
        place = 6 * place + gaps.index(min(gaps))
    nearest: int = min(16 + place, *range(232, 256), key=distance)
    return nearest


@lru_cache(maxsize=16_384)
def change(old: Pen | None, new: Pen) -> str:
    """The shortest escape sequence from one pen to another. None stands for a pen that is not known."""
    if old is None or not set(old.attributes) <= set(new.attributes):
        codes = ["0", *new.attributes, new.foreground, new.background]
    else:
        codes = [attribute for attribute in new.attributes if attribute not in old.attributes]
        if new.foreground != old.foreground:
            codes.append(new.foreground or "39")
        if new.background != old.background:
            codes.append(new.background or "49")
    return f"\x1b[{';'.join(filter(None, codes))}m" if codes else ""
