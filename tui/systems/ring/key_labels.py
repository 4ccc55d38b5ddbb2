"""The labels of named keys, each beside its place on the ring."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import product
from typing import NamedTuple

from rich.cells import cell_len
from rich.style import Style

from playground.io import visible
from tui.drawing.dots import Point
from tui.drawing.paper import clip
from tui.tiles.band import Oval
from tui.tiles.labels import LONGEST, Labels

STILL, WAITING, MOVED, UNAVAILABLE, OWN = "•○●✕◉"
MEANINGS = {
    STILL: "a key",
    WAITING: "a key that must move",
    MOVED: "a key that moved",
    UNAVAILABLE: "a key that no running or reachable replica has",
    OWN: "your key",
}

_DETOURS = sorted(product(range(-6, 7), (1.2, 2.2, 3.2, 5.2)), key=lambda way: 1.1 * abs(way[0]) + way[1])
"""Where a label may go, the nearest first: columns along the ring, and columns outside it."""


class KeyLabel(NamedTuple):
    """One key as it is drawn."""

    key: str
    place: float
    sign: str
    style: Style
    remarks: tuple[str, ...] = ()
    """What follows its name, such as its owner, in wordings from long to short."""


def short_name(key: str) -> str:
    """Return a key's name as it is drawn."""
    return clip(visible(key), LONGEST)


def draw_key_labels(labels: Labels, oval: Oval, keys: Iterable[KeyLabel]) -> None:
    """Draw the labels in order. Each points away from the ring, with its sign towards the key's place."""
    for key in keys:
        at = 0 if key.place < 0.5 else 1
        for text, point in _candidates(oval, key):
            if labels.is_clear(text, point, at):
                labels.put(text, key.style, [point], ("item", key.key), at)
                labels.canvas.explain(key.sign, key.style, MEANINGS[key.sign])
                break


def _candidates(oval: Oval, key: KeyLabel) -> Iterator[tuple[str, Point]]:
    """Yield the texts and points to try, the best first. Without room for the name, the sign stands alone."""
    name = short_name(key.key)
    texts = [*(f"{name} {remark}" for remark in key.remarks), name]
    gap = " " if key.remarks else ""
    for text in texts:
        signed = f"{key.sign}{gap}{text}" if key.place < 0.5 else f"{text}{gap}{key.sign}"
        for step, distance in _DETOURS:
            yield signed, oval.outside(key.place + step / oval.length, distance)
    for step, distance in _DETOURS:
        x, y = oval.inside(key.place + step / oval.length, distance)
        inwards = 1 - cell_len(signed) if key.place < 0.5 else cell_len(signed) - 1
        yield signed, (x + inwards, y)
    yield key.sign, oval.outside(key.place, 1.2)
    yield key.sign, oval.inside(key.place, 1.2)
