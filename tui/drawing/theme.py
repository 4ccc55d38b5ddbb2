"""Colours, each with one meaning.

No information is carried by colour alone: a glyph, a word or a border carries it too. The hues are those of Okabe and
Ito, lightened for a dark ground and darkened for a light one. Green, yellow and red mean state, so no node has one of
them. The nodes have the other hues, and the terms of a log have pale shades that no text has.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import lru_cache

from rich.style import Style


@dataclass(frozen=True, slots=True)
class Palette:
    """Surfaces, greys and hues as `#rrggbb`."""

    dark: bool
    ground: str
    panel: str
    bar: str
    """The background of the top line and of the key bar."""
    line: str
    text: str
    dim: str
    faint: str
    bright: str
    ink: str
    """Text on a saturated background."""
    gold: str
    """Leader, client, and whatever waits for the user."""
    sky: str
    """Follower, and the normal state."""
    pink: str
    """Candidate, and votes."""
    mint: str
    """Acknowledged, committed, healthy."""
    vermilion: str
    """Lost, cut, wrong."""
    grey: str
    """Down."""
    link: str
    link_hot: str
    link_dead: str
    nodes: tuple[str, ...]
    """The colours of the servers, in turn. Those that differ most come first."""
    tint: float = 1.0
    """How strongly surfaces are tinted; 0 turns tints off."""


DARK = Palette(
    dark=True, ground="#0b0f17", panel="#0f1520", bar="#131c2c", line="#26334a", text="#d5deeb", dim="#7f8ea6",
    faint="#43516a", bright="#ffffff", ink="#0b0f17", gold="#ffc53d", sky="#5bb8f5", pink="#f19ac9", mint="#3fd3a4",
    vermilion="#ff7a45", grey="#6d7a90", link="#2b3b56", link_hot="#3d6596", link_dead="#1b2536",
    nodes=("#5f9dff", "#f9a8d0", "#72e0f7", "#dd6ff2", "#c4bbff", "#d9a77c", "#8f7bff", "#35a9c9", "#c987a6",
           "#ff5fb4", "#8ec4f7", "#b583d6"),
)  # fmt: skip

LIGHT = Palette(
    dark=False, ground="#f7f9fc", panel="#ffffff", bar="#e6ecf5", line="#bcc8da", text="#1c2738", dim="#55637a",
    faint="#8a97ad", bright="#000000", ink="#ffffff", gold="#8f6500", sky="#0a64a4", pink="#a52a72", mint="#07714f",
    vermilion="#9a1f1a", grey="#66738a", link="#b9c6da", link_hot="#6d9ccb", link_dead="#e1e7f0",
    nodes=("#1a56db", "#c0268f", "#08718f", "#7a22c4", "#453f85", "#80502a", "#6247e0", "#0f4c66", "#7d3f5c",
           "#721980", "#2672b8", "#241c8c"),
)  # fmt: skip

CONTRAST = replace(
    DARK, ground="#000000", panel="#000000", bar="#000000", line="#ffffff", text="#ffffff", dim="#d8d8d8",
    faint="#b0b0b0", ink="#000000", grey="#b0b0b0", link="#808080", link_hot="#c0c0c0", link_dead="#505050", tint=0.0,
)  # fmt: skip

OWN = {"playground": DARK, "playground-light": LIGHT, "playground-contrast": CONTRAST}
"""The playground's palettes by name, the default first."""


TERM_COLORS = ("#c5cad1", "#f0d58c", "#a3dab4", "#b39f9f", "#b9c470", "#8fb5b0")
ON_TERM = DARK.ink
"""The entries of a log are dark on pale in every palette, as in the Raft paper."""


def term_color(term: int) -> str:
    """Six colours in turn. Colour-blind readers cannot tell more apart, so a term always shows its number too."""
    return TERM_COLORS[(term - 1) % len(TERM_COLORS)]


@lru_cache(maxsize=4096)
def mix(under: str, over: str, share: float) -> str:
    """The colour between `under` (share 0) and `over` (share 1)."""
    pairs = zip(_parts(under), _parts(over), strict=True)
    return "#" + "".join(f"{round(a + (b - a) * share):02x}" for a, b in pairs)


def _parts(color: str) -> tuple[int, int, int]:
    return int(color[1:3], 16), int(color[3:5], 16), int(color[5:7], 16)


@lru_cache(maxsize=8192)
def ink(
    color: str, ground: str, bold: bool = False, italic: bool = False, underline: bool = False, strike: bool = False
) -> Style:
    """One shared style object for each combination, so that cells can be compared by identity."""
    return Style(
        color=color, bgcolor=ground, bold=bold or None, italic=italic or None, underline=underline or None,
        strike=strike or None,
    )  # fmt: skip
