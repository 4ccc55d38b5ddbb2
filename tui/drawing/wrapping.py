"""Breaks a text into rows of terminal cells."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from functools import lru_cache

from rich.cells import cell_len, chop_cells

from tui.drawing.paper import clip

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


def packed(texts: Sequence[str], width: int, separator: str) -> list[list[tuple[int, str]]]:
    """Distribute texts over rows, each piece with the index of its text. Only a text that fills a row is broken."""
    rows: list[list[tuple[int, str]]] = []
    used = width
    for index, text in enumerate(texts):
        used += len(separator) + cell_len(text)
        if used <= width:
            rows[-1].append((index, text))
            continue
        for piece in wrap(text, width):
            rows.append([(index, piece)])
            used = cell_len(piece)
    return rows


def lengthened(choices: Sequence[Sequence[str]], fits: Callable[[Sequence[str]], bool]) -> list[str]:
    """Choose a wording from each of the choices: the shortest, and then in turn the first with which all still fit."""
    texts = [min(wordings, key=len) for wordings in choices]
    for place, wordings in enumerate(choices):
        candidates = ([*texts[:place], wording, *texts[place + 1 :]] for wording in wordings)
        texts = next(filter(fits, candidates), texts)
    return texts


def wrapped(text: str, width: int, rows: int) -> list[str]:
    """Wrap text into at most `rows` rows. If it does not fit, the last row ends with an ellipsis."""
    lines = list(wrap(text, width))
    if rows < 1:
        return []
    if len(lines) <= rows:
        return lines
    remainder = " ".join(lines[rows - 1 :])
    return [*lines[: rows - 1], clip(remainder, width)]
