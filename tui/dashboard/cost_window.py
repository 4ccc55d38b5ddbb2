"""Chooses the rows of the impact table that are visible, and collapses the older ones into one line."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import product
from typing import NamedTuple

from tui.dashboard.cost_rows import CostRow
from tui.drawing.paper import clip
from tui.drawing.wrapping import first_fit

BETWEEN_ACTIONS = "; "
NAME_WIDTHS = (24, 16, 0)
"""The widths to which the collapsed line shortens its names, in the order in which it tries them."""
MOST_NAMED = 12
"""No screen is wide enough for more names in the collapsed line."""


class Window(NamedTuple):
    """The rows that the table shows."""

    collapsed: Sequence[CostRow]
    """The older rows, which share the first line."""
    rows: Sequence[CostRow]
    """The rows that have a line each."""


class CollapsedLine(NamedTuple):
    """The text of the line for older actions, in the order in which it is drawn."""

    before: str
    worst: str
    """The name of the action with the highest impact."""
    impact: str
    after: str


def window_of(rows: Sequence[CostRow], room: int, first: int | None) -> Window:
    """Fit the rows into `room` lines. `first` is the index of the row to which the user has scrolled, if any."""
    hidden = len(rows) - room
    if room <= 0:
        return Window((), ())
    if hidden <= 0:
        return Window((), rows)
    if first is not None or room == 1:
        start = hidden if first is None else min(first, hidden)
        return Window((), rows[start : start + room])
    return Window(rows[: hidden + 1], rows[hidden + 1 :])


def worst_row(rows: Sequence[CostRow]) -> CostRow:
    """Return the action with the highest impact, or the earliest of several."""
    return max(rows, key=lambda row: row.severity)


@lru_cache(maxsize=16)
def collapsed_line(
    names: tuple[tuple[str, ...], ...], worst: int, impacts: tuple[str, ...], room: int
) -> CollapsedLine:
    """List actions in order, with the impact of the one at the index `worst`. Each wording goes from long to short.

    If not all names fit, the oldest ones other than the worst are only counted.
    """
    others = [place for place in range(len(names)) if place != worst]
    for omitted in range(max(0, len(others) - MOST_NAMED), len(others) + 1):
        for line in _candidates(names, worst, impacts, others[omitted:]):
            if sum(map(len, line)) <= room:
                return line
    return CollapsedLine("", clip(min(names[worst], key=len), room), "", "")


def _candidates(
    names: Sequence[Sequence[str]], worst: int, impacts: Sequence[str], others: Sequence[int]
) -> Iterator[CollapsedLine]:
    """Yield the lines that name the `worst` action and the `others`, from the best to the shortest."""
    omitted = len(names) - len(others) - 1
    for impact, width, label in product(impacts, NAME_WIDTHS, ("earlier: ", "")):
        short = {place: first_fit(names[place], width) or min(names[place], key=len) for place in (*others, worst)}
        before = "".join(short[place] + BETWEEN_ACTIONS for place in others if place < worst)
        after = "".join(BETWEEN_ACTIONS + short[place] for place in others if place > worst)
        if omitted:
            after += f"{BETWEEN_ACTIONS}{omitted} more"
        yield CollapsedLine(label + before, short[worst], f" ({impact})", after)
