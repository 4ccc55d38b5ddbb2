"""Solid shapes at a finer resolution than cells, in block characters.

A cell is sampled at 4 by 8 points, which lie equally far apart in both directions. An area of a cell is an integer
with one bit for each point.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache
from itertools import product

COLUMNS = 4
ROWS = 8

POINTS = tuple(((column + 0.5) / COLUMNS, (row + 0.5) / ROWS) for row, column in product(range(ROWS), range(COLUMNS)))
"""The position of each point in its cell, in the order of the bits."""

WHOLE = (1 << len(POINTS)) - 1


def _area(boxes: Iterable[tuple[float, float, float, float]]) -> int:
    """The points inside some boxes, each given by its left, top, right and bottom edge."""
    area = 0
    for left, top, right, bottom in boxes:
        for bit, (x, y) in enumerate(POINTS):
            if left < x < right and top < y < bottom:
                area |= 1 << bit
    return area


def _blocks() -> dict[str, int]:
    blocks = {"█": WHOLE, " ": 0}
    for char, eighths in zip("▄▂▆▁▃▅▇", (4, 2, 6, 1, 3, 5, 7), strict=True):
        blocks[char] = _area([(0, 1 - eighths / 8, 1, 1)])
    for char, right in zip("▌▎▊", (0.5, 0.25, 0.75), strict=True):
        blocks[char] = _area([(0, 0, right, 1)])
    for char, (top, left) in zip("▘▝▖▗", product((0, 0.5), repeat=2), strict=True):
        blocks[char] = _area([(left, top, left + 0.5, top + 0.5)])
    for char, opposite in zip("▀▐▟▙▜▛", "▄▌▘▝▖▗", strict=True):
        blocks[char] = WHOLE & ~blocks[opposite]
    return blocks


BLOCKS = _blocks()
"""The area that each character inks. Of two that fit equally well, the earlier one is taken."""


@lru_cache(maxsize=4096)
def two_coloured(areas: tuple[int, ...]) -> tuple[str, int, int]:
    """The character that best shows a cell whose `areas` have different colours, and together cover it.

    Returns it with the index of the area that gives the foreground its colour, and that for the background.
    """
    indexes = range(len(areas))
    largest = max(indexes, key=lambda index: areas[index].bit_count())
    best = ("█", largest, largest)
    best_score = areas[largest].bit_count()
    for char, inked in BLOCKS.items():
        in_front = [(area & inked).bit_count() for area in areas]
        behind = [(area & ~inked).bit_count() for area in areas]
        score = max(in_front) + max(behind)
        if score > best_score:
            best = (char, in_front.index(max(in_front)), behind.index(max(behind)))
            best_score = score
    return best


@lru_cache(maxsize=4096)
def one_coloured(area: int) -> str:
    """The character that best shows an area if the background cannot be coloured."""
    return min(BLOCKS, key=lambda char: (BLOCKS[char] ^ area).bit_count())
