"""Lays out what a system's clients have paid: as a table where a tile has room for one, and else as phrases."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from playground.figures.words.cost import Figure, Weight
from tui.drawing.canvas import Canvas

COLUMNS = (7, 12, 9, 8)
"""The least widths of the main figures. They depend on no value, so that a figure has one place in all tiles."""
MOVED_COLUMNS = (19, 17)
"""The same for the two figures of a move."""
MOST_PADDING = 4
TABLE_WIDTH = sum(COLUMNS)
TABLE_ROWS = 2
SEPARATOR = ", "

MEANINGS = {
    "down": "the longest outage, of the whole system or of some of its data",
    "failed": "the requests that got an error, or no answer in time",
    "stale": "the reads that missed a write which had been acknowledged",
    "lost": "the writes that were acknowledged, and are gone",
    "moved": "what has got a new holder since the action",
    "fullest node": "what the node with the most data holds; 100% of the mean is an even spread",
    "each consumer": "how many partitions a member of the group reads",
}


class Phrase(NamedTuple):
    x: int
    y: int
    text: str
    weight: Weight


def draw_table(canvas: Canvas, figures: Sequence[Figure]) -> None:
    """Draw the labels of the main figures or of those of a move, and their values below them."""
    columns = COLUMNS if len(figures) == len(COLUMNS) else MOVED_COLUMNS
    padding = min(MOST_PADDING, (canvas.width - TABLE_WIDTH) // len(columns))
    x = 0
    for figure, width in zip(figures, columns, strict=True):
        room = canvas.width - x if figure is figures[-1] else width + padding - 1
        cell = next((each for each in figure.cells if len(each) <= room), figure.cells[-1])
        canvas.sign(x, 0, figure.label, canvas.colors.dim, MEANINGS[figure.label])
        canvas.text(x, 1, cell, _color(canvas, figure.weight), bold=figure.weight is not Weight.NOTHING)
        x += width + padding


def fitted_phrases(figures: Sequence[Figure], width: int, rows: int) -> list[Phrase]:
    """A phrase for each figure. The earlier ones are as long as the rows allow, and the shortest may exceed those."""
    texts = [figure.phrases[-1] for figure in figures]
    for place, figure in enumerate(figures):
        for text in figure.phrases:
            texts[place] = text
            if len(text) <= width and rows_of(_flowed(figures, texts, width)) <= rows:
                break
    return _flowed(figures, texts, width)


def _flowed(figures: Sequence[Figure], texts: Sequence[str], width: int) -> list[Phrase]:
    phrases = []
    x = y = 0
    for figure, text in zip(figures, texts, strict=True):
        if x and x + len(text) > width:
            x = 0
            y += 1
        phrases.append(Phrase(x, y, text, figure.weight))
        x += len(text) + len(SEPARATOR)
    return phrases


def rows_of(phrases: Sequence[Phrase]) -> int:
    return phrases[-1].y + 1 if phrases else 0


def draw_phrases(canvas: Canvas, phrases: Sequence[Phrase]) -> None:
    """Draw those for which the canvas has rows."""
    for phrase in phrases:
        if phrase.y >= canvas.height:
            return
        if phrase.x:
            canvas.text(phrase.x - len(SEPARATOR), phrase.y, SEPARATOR)
        canvas.fitted(phrase.x, phrase.y, phrase.text, _color(canvas, phrase.weight))


def _color(canvas: Canvas, weight: Weight) -> str:
    """The strip of requests has the same colours, so the figures are its key."""
    colors = canvas.colors
    harms = {Weight.NOTHING: colors.dim, Weight.SOME: colors.gold, Weight.GRAVE: colors.vermilion}
    return harms.get(weight, colors.text)
