"""Colours the names of servers, and values such as "red", wherever a page has them, so that no painter needs to."""

from __future__ import annotations

import re
from functools import lru_cache

from rich.style import Style

from playground.cluster.event_log import FUNCTION_WORDS
from tui.drawing.paper import Paper
from tui.drawing.style import Look
from tui.drawing.theme import ON_TERM

COLORED_VALUES = {"red": "#ff6b6b", "blue": "#6ba6ff", "green": "#5fd068"}
COLORED_VALUE = re.compile(rf"\b(?:{'|'.join(COLORED_VALUES)})\b")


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


def color_values(page: Paper, ground: str, labels: tuple[str, ...] = ()) -> None:
    """Put each value that is named after a colour on that colour. On a node's or a term's, "red" could be blue.

    One that stands in a coloured cell, such as an entry of a log, colours all of that cell. A sentence on one of
    the colours of `labels` is no such cell.
    """
    for chars, styles in page.rows():
        text = "".join(chars)
        if len(text) != len(chars) or not any(map(text.__contains__, COLORED_VALUES)):  # Cheaper than the pattern.
            continue
        for value in COLORED_VALUE.finditer(text):
            (start, end) = value.span()
            style = styles[value.start()]
            if style.bgcolor is not None and style.bgcolor.name not in (ground, *labels):
                while start and styles[start - 1] is style:
                    start -= 1
                while end < len(styles) and styles[end] is style:
                    end += 1
            styles[start:end] = [_on_color(style, COLORED_VALUES[value[0]])] * (end - start)


@lru_cache(maxsize=256)
def _on_color(style: Style, color: str) -> Style:
    return style + Style(color=ON_TERM, bgcolor=color)


@lru_cache(maxsize=8)
def _pattern(servers: tuple[str, ...]) -> tuple[re.Pattern[str], dict[str, int]]:
    """A name such as "the", or one of a single letter, would be found in ordinary text, and so gets no colour."""
    distinct = (name for name in servers if len(name) > 1 and name not in FUNCTION_WORDS)
    names = "|".join(map(re.escape, distinct)) or "(?!)"
    return re.compile(rf"\b(?:{names})\b"), {name: hue for hue, name in enumerate(servers)}


@lru_cache(maxsize=1024)
def _in_color(style: Style, color: str) -> Style:
    return style + Style(color=color)
