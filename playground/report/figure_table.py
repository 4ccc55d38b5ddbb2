"""Builds a report's table of figures, with a column for each service and a row for each figure.

A *figure* is one measured value of a service, such as its availability or its longest outage. There are two parts:

    run_rows                the rows for one run
    Spread, sweep_rows      the rows for a sweep over many seeds, with each figure's median and worst value

A row is left out if, for every service, it would only repeat what the other rows say.
"""

from collections import Counter, defaultdict
from collections.abc import Mapping
from itertools import zip_longest
from typing import Any, NamedTuple

from algorithms.machine import counted
from playground.health import Held
from playground.model import OF_LOAD
from playground.record import (
    MEASURES,
    Overview,
    ServiceFigures,
    adds_nothing,
    are_only_late,
    has_load_row,
    measure_of,
    numbers_of,
    value_of,
    written,
)
from playground.text import Cell, Row

TOLD_ELSEWHERE = ("total_outage", "latency_p99", "peak_lag", "stayed_down_for")
"""The figures without a row of their own: they share another's cell, or the timeline has them."""
LABELS = {"latency_p50": "latency p50/p99"}
"""The labels of rows that show more than their own figure."""
COPIED_KEYS = "copied-keys"
"""A count of recovery work that is hidden beside moved copies. It includes repairs and lacks the copies that new writes
have brought, so the two numbers would confuse."""
MOST_CLIENTS = 2
"""How many cut-off clients the cell of the longest outage names."""


# ---------------------------------------------------------------- the rows of one run


def run_rows(overview: Overview, with_busiest: bool = False) -> list[Row]:
    """Return the table of one run: the headings, a row for each figure that adds something, and the recovery work."""
    services = list(overview.figures.values())
    columns = [_cells(overview, service) for service in overview.figures]

    rows: list[Row] = [("", *overview.figures)]
    if any(figures.shows_load for figures in services):
        for name in OF_LOAD:
            if has_load_row(name, services):
                rows.append((measure_of(name).label, *(value_of(figures, name) for figures in services)))
    for name, measure in MEASURES.items():
        if name in TOLD_ELSEWHERE:
            continue
        if any(_needs_row(figures, name) for figures in services):
            label = LABELS.get(name, measure.label)
            cells = [column[name] for column in columns]
            rows.append((label, *cells))

    if with_busiest:
        busiest_nodes = [_busiest_cell(figures) for figures in services]
        rows.append(("busiest node", *busiest_nodes))

    # Recovery takes a row for each kind of work, and only the first of them has a label.
    recovery_columns = [_recovery_column(figures) for figures in services]
    rows += zip_longest(["recovery"], *recovery_columns, fillvalue="")
    return rows


def _needs_row(figures: ServiceFigures, name: str) -> bool:
    """Return whether this service's value of a figure is a reason to show the figure's row."""
    if name == "unread_for":
        return figures.unread_for is not None
    return not adds_nothing(numbers_of(figures), name)


def _cells(overview: Overview, service: str) -> dict[str, Cell]:
    """Return a service's cells, by figure. Most have only the figure's value, and a few add details."""
    figures = overview.figures[service]
    cells: dict[str, Cell] = {name: (value_of(figures, name),) for name in MEASURES}
    cells["availability"] = _availability_cell(figures)
    cells["longest_outage"] = _longest_outage_cell(overview, service)
    cells["outage_count"] = _outage_count_cell(figures)
    cells["latency_p50"] = _latency_cell(figures)
    cells["unread_for"] = _consumer_lag_cell(figures)
    if figures.lost_writes is None and figures.requests:
        cells["lost_writes"] = ("unknown",)
    return cells


def _availability_cell(figures: ServiceFigures) -> Cell:
    if not figures.requests:
        return ("no requests",)

    parts = [f"{value_of(figures, 'availability')} of {figures.requests:,}"]
    if figures.failed:
        parts.append(f"{figures.failed:,} failed")
    if figures.waiting:
        parts.append(f"{figures.waiting:,} pending")
    if are_only_late(figures) and figures.slow:
        parts.append(f"{figures.slow:,} slow")
    return tuple(parts)


def _longest_outage_cell(overview: Overview, service: str) -> Cell:
    figures = overview.figures[service]
    if figures.longest_outage is None:
        return ("no traffic",)

    length = value_of(figures, "longest_outage")
    outage = figures.peak
    if outage and overview.is_down_at_start(service):
        length += " at start"

    parts = [length]
    if outage and (outage.shards or outage.only):
        parts.append("partial")  # The timeline says what was down.

    longest_first = sorted(figures.cut_off.items(), key=lambda item: item[1].length, reverse=True)
    for client, client_outage in longest_first[:MOST_CLIENTS]:
        client_length = written("longest_outage", client_outage.length, is_lower_bound=client_outage.is_open)
        parts.append(f"{client}: {client_length}")
    return tuple(parts)


def _outage_count_cell(figures: ServiceFigures) -> Cell:
    text = value_of(figures, "outage_count")
    if figures.outage_count:
        text += f" ({value_of(figures, 'total_outage')} total)"
    return (text,)


def _latency_cell(figures: ServiceFigures) -> Cell:
    if figures.latency_p50 is None:
        return ("-",)
    return (f"{value_of(figures, 'latency_p50')}/{value_of(figures, 'latency_p99')}",)


def _consumer_lag_cell(figures: ServiceFigures) -> Cell:
    if not figures.groups:
        return ("-",)
    peak_lag = 0 if figures.peak_lag is None else figures.peak_lag
    return (value_of(figures, "unread_for"), counted(peak_lag, "record"))


def _busiest_cell(figures: ServiceFigures) -> Cell:
    if not figures.busiest:
        return ("-",)
    return (figures.busiest, f"in {value_of(figures, 'busiest_share')} of requests")


def _recovery_column(figures: ServiceFigures) -> list[str]:
    """Return a text for each kind of work that the service did to recover, such as `2 elections`."""
    moved_copies = sum(move.moved for move in figures.moves if move.kind is Held.COPIES)

    texts = []
    for kind, count in figures.recovery.items():
        is_hidden = kind == COPIED_KEYS and moved_copies
        if count and not is_hidden:
            singular = kind.replace("-", " ").removesuffix("s")
            texts.append(counted(count, singular))
    if moved_copies:
        texts.append(counted(moved_copies, "moved replica"))

    if texts:
        return texts
    return ["none"] if figures.recovery else ["-"]


# ---------------------------------------------------------------- the rows of a sweep


class _RankedRun(NamedTuple):
    """One run's value of a figure. The worst run compares lowest, and of equally bad ones that with the lowest seed."""

    rank: float
    seed: int
    value: float
    repeat: str
    """The command that repeats the run."""


class Spread:
    """Collects the values that each figure has had in the runs of a sweep, to find the median and the worst."""

    def __init__(self) -> None:
        self._values: dict[str, dict[str, Counter[float]]] = {}
        """By service, then by figure: how many runs had each value."""
        self._worst: dict[tuple[str, str], _RankedRun] = {}
        """By service and figure: the worst run so far."""
        self._lower_bounds: dict[tuple[str, str], set[float]] = defaultdict(set)
        """By service and figure: the values that were only lower bounds."""

    def add(self, services: Mapping[str, ServiceFigures], seed: int, repeat: str) -> None:
        """Add the figures of one run, which has this `seed`, and which the command `repeat` plays again."""
        for service, figures in services.items():
            counts = self._values.setdefault(service, defaultdict(Counter))
            for figure, value in numbers_of(figures).items():
                counts[figure][value] += 1

                rank = value if measure_of(figure).is_more_better else -value
                run = _RankedRun(rank, seed, value, repeat)
                worst_so_far = self._worst.get((service, figure), run)
                self._worst[service, figure] = min(run, worst_so_far)

                if figures.is_lower_bound(figure):
                    self._lower_bounds[service, figure].add(value)

    def facts(self) -> dict[str, dict[str, dict[str, Any]]]:
        """Return the median and the worst run for JSON, by service and then by figure."""
        facts: dict[str, dict[str, dict[str, Any]]] = {service: {} for service in self._values}
        for (service, figure), worst in self._worst.items():
            median = self._median(service, figure)

            lower_bounds = self._lower_bounds[service, figure]
            at_least = []
            if median in lower_bounds:
                at_least.append("median")
            if worst.value in lower_bounds:
                at_least.append("worst")

            facts[service][figure] = {
                "median": median,
                "worst": worst.value,
                "worst_seed": worst.seed,
                "repeat": worst.repeat,
                "at_least": at_least,
            }
        return facts

    def _median(self, service: str, figure: str) -> float:
        """Return the middle value. Of two values in the middle, that is the worse one."""
        values = self._values[service][figure].elements()
        best_first = sorted(values, reverse=measure_of(figure).is_more_better)
        return best_first[len(best_first) // 2]


def sweep_rows(facts: Mapping[str, Mapping[str, Mapping[str, Any]]]) -> list[tuple[str, ...]]:
    """Return the table of a sweep from `Spread.facts`, without the rows that would add nothing."""
    headings = [""]
    figure_names = list(MEASURES)
    for service, spreads in facts.items():
        is_idle = "longest_outage" not in spreads
        headings.append(f"{service} (idle)" if is_idle else service)
        figure_names += [name for name in spreads if name not in figure_names]

    rows = [tuple(headings)]
    for figure in figure_names:
        if any(_needs_sweep_row(figure, spreads) for spreads in facts.values()):
            cells = [_spread_cell(figure, spreads.get(figure)) for spreads in facts.values()]
            rows.append((measure_of(figure).label, *cells))
    return rows


def _needs_sweep_row(figure: str, spreads: Mapping[str, Mapping[str, Any]]) -> bool:
    """Return whether one service's worst values are a reason to show the figure's row."""
    worst = {name: spread["worst"] for name, spread in spreads.items()}
    if figure in ("unread_for", "peak_lag"):
        return figure in worst
    if figure in MEASURES:
        return not adds_nothing(worst, figure)
    return bool(worst.get(figure))  # A kind of recovery work.


def _spread_cell(figure: str, spread: Mapping[str, Any] | None) -> str:
    """Write a figure as `median/worst #seed`, or as the median alone if even the worst run was flawless."""
    if spread is None:
        return "-"

    median = written(figure, spread["median"], is_lower_bound="median" in spread["at_least"])
    flawless_value = 100 if figure == "availability" else 0
    if spread["worst"] == flawless_value:
        return median

    worst = written(figure, spread["worst"], is_lower_bound="worst" in spread["at_least"])
    return f"{median}/{worst} #{spread['worst_seed']}"
