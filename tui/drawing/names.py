"""Gives the servers' names their colours wherever a page has them in plain text, so that no painter needs to."""

from __future__ import annotations

import re
from functools import lru_cache

from rich.style import Style

from tui.drawing.paper import Paper
from tui.drawing.style import Look


def color_names(page: Paper, servers: tuple[str, ...], look: Look) -> None:
    """`servers` are in the cluster's order. A name in a colour that means something else, such as trouble, keeps it."""
    if not servers:
        return
    pattern, hues = _pattern(servers)
    plain = (look.palette.text, look.palette.bright)
    for chars, styles in page.rows():
        text = "".join(chars)
        for name in pattern.finditer(text) if len(text) == len(chars) else ():  # Wide characters would shift columns.
            style = styles[name.start()]
            if style.color is not None and style.color.name in plain:
                colored = _in_color(style, look.node_hue(hues[name[0]]))
                styles[name.start() : name.end()] = [colored] * len(name[0])


@lru_cache(maxsize=8)
def _pattern(servers: tuple[str, ...]) -> tuple[re.Pattern[str], dict[str, int]]:
    """A name of one letter would be found in ordinary text, such as "A" at the start of a sentence."""
    names = "|".join(re.escape(name) for name in servers if len(name) > 1) or "(?!)"
    return re.compile(rf"\b(?:{names})\b"), {name: hue for hue, name in enumerate(servers)}


@lru_cache(maxsize=1024)
def _in_color(style: Style, color: str) -> Style:
    return style + Style(color=color)
