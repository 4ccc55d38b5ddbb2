"""Block, box and Braille characters as outlines, because fonts leave gaps between them.

An outline is SVG path data to be filled. It is relative to the upper left corner of its cell.
"""

from __future__ import annotations

import unicodedata
from functools import lru_cache

from tui.drawing.dots import BITS, BRAILLE

# The size of a cell, in the units of an outline.
WIDTH = 10
HEIGHT = 20


Box = tuple[float, float, float, float]
"""Left, top, width and height."""

QUADRANTS = {"▘": 1, "▝": 2, "▖": 4, "▗": 8, "▚": 9, "▞": 6, "▛": 7, "▜": 11, "▙": 13, "▟": 14}
"""A bit for each quarter of the cell, in reading order."""

OTHERS = {
    "╭": "m4 20v-6q0-5 5-5h1v1h-1q-4 0-4 4v6z",
    "╮": "m5 20v-6q0-5-5-5v1q4 0 4 4v6z",
    "╰": "m4 0v5q0 5 5 5h1v-1h-1q-4 0-4-4v-5z",
    "╯": "m5 0v5q0 5-5 5v-1q4 0 4-4v-5z",
    "╱": "m9.4 0h1.2l-10 20h-1.2z",
    "╲": "m-.6 0h1.2l10 20h-1.2z",
    "╳": "m9.4 0h1.2l-10 20h-1.2zm-10 0h1.2l10 20h-1.2z",
}

LEVEL = frozenset("─━▀▁▂▃▄▅▆▇█")
"""Several of one of these in a row are one rectangle."""


@lru_cache(maxsize=4096)
def outline(char: str, count: int = 1) -> str:
    """The outline of a character; empty if a font should draw it. Only those in `LEVEL` may have a `count`."""
    if char in OTHERS:
        return OTHERS[char]
    path = ""
    left = 0.0
    top = 0.0
    for x, y, width, height in _boxes(char):
        path += f"m{x - left:g} {y - top:g}h{width * count:g}v{height:g}h-{width * count:g}z"
        left = x
        top = y
    return path


def _boxes(char: str) -> list[Box]:
    code = ord(char) if len(char) == 1 else 0
    if BRAILLE < code <= BRAILLE + 0xFF:
        return [(1 + 5 * x, 1 + 5 * y, 3, 3) for y, row in enumerate(BITS) for x, bit in enumerate(row) if code & bit]
    if char in QUADRANTS:
        return [(5 * (place % 2), 10 * (place // 2), 5, 10) for place in range(4) if QUADRANTS[char] >> place & 1]
    if ord("▁") <= code <= ord("█"):
        height = HEIGHT * (code - ord("▀")) / 8
        return [(0, HEIGHT - height, WIDTH, height)]
    if ord("▉") <= code <= ord("▏"):
        return [(0, 0, WIDTH * (ord("▐") - code) / 8, HEIGHT)]
    if char in ("▀", "▐"):
        return [(0, 0, WIDTH, 10) if char == "▀" else (5, 0, 5, HEIGHT)]
    return _lines(set(unicodedata.name(char).split())) if ord("─") <= code < ord("▀") else []


def _lines(words: set[str]) -> list[Box]:
    """The lines that a character's name in Unicode lists. Double and mixed ones are left to the font."""
    if words >= {"LIGHT", "HEAVY"} or ("DOUBLE" in words and "DASH" not in words):
        return []
    thick = 3 if "HEAVY" in words else 1
    x, y = 4 - thick // 2, 9 - thick // 2
    if "DASH" in words:
        is_level = "HORIZONTAL" in words
        return [(1, y, 3, thick), (6, y, 3, thick)] if is_level else [(x, 2, thick, 6), (x, 12, thick, 6)]
    boxes: list[Box] = []
    left, right = (bool(words & {side, "HORIZONTAL"}) for side in ("LEFT", "RIGHT"))
    up, down = (bool(words & {side, "VERTICAL"}) for side in ("UP", "DOWN"))
    if left or right:
        start = 0 if left else x
        boxes.append((start, y, (WIDTH if right else x + thick) - start, thick))
    if up or down:
        start = 0 if up else y
        boxes.append((x, start, thick, (HEIGHT if down else y + thick) - start))
    return boxes
