"""Breaks a text into rows of terminal cells."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import lru_cache

from rich.cells import cell_len, chop_cells

WORD = re.compile(r"\S*\d (?:ms|s|kB|MB)\b\S*|\S+")
"""A number stays with its unit."""


@lru_cache(maxsize=512)
def wrap(text: str, width: int) -> tuple[str, ...]:
    """Rows of at most `width` cells. Unlike `textwrap`, it knows that a Chinese character takes two."""
    width = max(2, width)
    rows = list[str]()
    for word in WORD.findall(text):
        if rows and cell_len(rows[-1]) + 1 + cell_len(word) <= width:
            rows[-1] += f" {word}"
        else:
            rows += chop_cells(word, width)
    return tuple(rows)


def first_fit(wordings: Iterable[str], width: int) -> str:
    """The first of the wordings that fits into one row; empty if none does."""
    return next((words for words in wordings if len(words) <= width), "")
