"""The palettes as Textual's themes, and a palette for any of its themes."""

from __future__ import annotations

import re
from collections.abc import Container
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache

from textual.theme import Theme

from playground import io
from playground.io import state_folder
from tui.drawing.theme import DARK, LIGHT, OWN, Palette, mix

HEX = re.compile(r"#[0-9a-fA-F]{6}$")


def themes() -> tuple[Theme, ...]:
    """The palettes as Textual themes, so that menus and inputs match."""
    return tuple(_theme(name, palette) for name, palette in OWN.items())


def first_theme(known: Container[str], is_terminal_light: bool) -> str:
    """The theme that the user chose last, or else the one that suits the terminal."""
    with suppress(OSError, UnicodeError):
        if (name := (state_folder() / "theme").read_text(encoding="utf-8").strip()) in known:
            return name
    return "playground-light" if is_terminal_light else "playground"


def remember_theme(name: str) -> None:
    """Start with this theme next time. On a read-only disk it is merely forgotten."""
    with suppress(OSError):
        state_folder().mkdir(parents=True, exist_ok=True)
        io.replace(str(state_folder() / "theme"), name.encode(), private=True)


def _theme(name: str, palette: Palette) -> Theme:
    return Theme(
        name=name, dark=palette.dark, primary=palette.sky, secondary=palette.pink, accent=palette.gold,
        warning=palette.gold, error=palette.vermilion, success=palette.mint, foreground=palette.text,
        background=palette.ground, surface=palette.panel, panel=palette.bar,
        # A marked line keeps the colours of its words, which could not be read on Textual's solid bar.
        variables={
            "block-cursor-background": mix(palette.panel, palette.sky, 0.4 if palette.dark else 0.25),
            "block-cursor-foreground": palette.bright,
        },
    )  # fmt: skip


def palette_of(theme: Theme) -> Palette:
    """The theme's palette. A foreign theme gets the playground's hues on its own surfaces, since hues carry meaning."""
    own = OWN.get(theme.name)
    return own or _adapted(theme.dark, theme.background, theme.foreground, theme.surface, theme.panel)


@lru_cache(maxsize=32)
def _adapted(
    dark: bool, background: str | None, foreground: str | None, surface: str | None, bar: str | None
) -> Palette:
    base = DARK if dark else LIGHT
    ground = _plain(background, base.ground)
    text = _plain(foreground, base.text)
    panel = _plain(surface, mix(ground, text, 0.03))
    return replace(
        base, ground=ground, panel=panel, bar=_plain(bar, mix(ground, text, 0.08)), text=text,
        line=mix(ground, text, 0.18), dim=mix(ground, text, 0.55), faint=mix(ground, text, 0.33),
        link=mix(ground, text, 0.2), link_hot=mix(ground, base.sky, 0.5), link_dead=mix(ground, text, 0.1),
    )  # fmt: skip


def _plain(color: str | None, usual: str) -> str:
    """A terminal's own colours (ansi_...) cannot be mixed."""
    return color if color is not None and HEX.match(color) else usual
