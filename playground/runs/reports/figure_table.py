"""The figures of several services as a table, for one run and for the runs of a sweep."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import zip_longest
from textwrap import wrap
from typing import Any

from algorithms.machine import counted
from playground.figures.record import ServiceFigures
from playground.figures.words.cost import are_only_late
from playground.figures.words.labels import MEASURES, adds_nothing, measure_of, numbers_of, value_of, written
from playground.runs.playing.overview import Overview
from playground.status.holdings import Held

Cell = tuple[str, ...]
"""A figure, and the details that follow it. A narrow table puts those below."""
Row = Sequence[str | Cell]
TOLD_ELSEWHERE = ("total_outage", "latency_p99", "peak_lag", "stayed_down_for")
"""The figures without a row of their own: they share another's cell, or the timeline has them."""
LABELS = {"latency_p50": "latency p50/p99"}
COPIED_KEYS = "copied-keys"
"""This count has repairs, and lacks the copies that new writes have brought. Beside a move, it would confuse."""
MOST_CLIENTS = 2
GLUE = "\N{NO-BREAK SPACE}"
LAYOUTS = (("   ", 40), ("  ", 40), ("  ", 25), ("  ", 22), ("  ", 18), ("  ", 11), ("│", 11))
"""From roomy to tight: what separates two cells, and the width at which a cell is wrapped."""


def run_rows(overview: Overview, with_busiest: bool = False) -> list[Row]:
    """The headings, and a row for each figure that adds something. Recovery takes as many rows as it needs."""
    columns = [_cells(overview, name) for name in overview.figures]
    rows: list[Row] = [("", *overview.figures)]
    for name, measure in MEASURES.items():
        if name not in TOLD_ELSEWHERE and any(_needs_row(figures, name) for figures in overview.figures.values()):
            rows.append((LABELS.get(name, measure.label), *(column[name] for column in columns)))
    if with_busiest:
        rows.append(("busiest node", *map(_busiest, overview.figures.values())))
    works = (_work(figures) or ["no work" if figures.recovery else "-"] for figures in overview.figures.values())
    return [*rows, *zip_longest(["recovery"], *works, fillvalue="")]


def _busiest(figures: ServiceFigures) -> Cell:
    return (figures.busiest, f"in {value_of(figures, 'busiest_share')} of requests") if figures.busiest else ("-",)


def _needs_row(figures: ServiceFigures, name: str) -> bool:
    if name == "unread_for":
        return figures.unread_for is not None
    return not adds_nothing(numbers_of(figures), name)


def _work(figures: ServiceFigures) -> list[str]:
    work = {kind: count for kind, count in figures.recovery.items() if count}
    if moved := sum(move.moved for move in figures.moves if move.kind is Held.COPIES):
        work.pop(COPIED_KEYS, None)
    words = [counted(count, kind.replace("-", " ").removesuffix("s")) for kind, count in work.items()]
    return [*words, f"{moved:,} moved {'copy' if moved == 1 else 'copies'}"] if moved else words


def _cells(overview: Overview, service: str) -> dict[str, Cell]:
    """A service's column, by the figure of each row."""
    figures = overview.figures[service]
    latency = f"{value_of(figures, 'latency_p50')}/{value_of(figures, 'latency_p99')}"
    unread = (value_of(figures, "unread_for"), counted(figures.peak_lag or 0, "record"))
    lost = "unknown" if figures.lost_writes is None and figures.requests else value_of(figures, "lost_writes")
    return {
        **{name: (value_of(figures, name),) for name in MEASURES},
        "availability": _served(figures),
        "longest_outage": _outage(overview, service),
        "outage_count": _outages(figures),
        "latency_p50": ("-" if figures.latency_p50 is None else latency,),
        "unread_for": unread if figures.groups else ("-",),
        "lost_writes": (lost,),
    }


def _served(figures: ServiceFigures) -> Cell:
    if not figures.requests:
        return ("no requests",)
    counts = {"failed": figures.failed, "wait": figures.waiting}
    if are_only_late(figures):
        counts["slow"] = figures.slow
    others = (f"{count:,} {what}" for what, count in counts.items() if count)
    return (f"{value_of(figures, 'availability')} of {figures.requests:,}", *others)


def _outage(overview: Overview, service: str) -> Cell:
    figures = overview.figures[service]
    if figures.longest_outage is None:
        return ("nobody asked",)
    parts = [value_of(figures, "longest_outage")]
    if outage := figures.peak:
        parts[0] += " at start" * overview.is_down_at_start(service)
        if outage.shards or outage.only:  # The timeline says what was down.
            parts.append("partial")
    apart = sorted(figures.cut_off.items(), key=lambda pair: -pair[1].length)[:MOST_CLIENTS]
    parts += (f"{client}: {written('longest_outage', own.length, own.is_open)}" for client, own in apart)
    return tuple(filter(None, parts))


def _outages(figures: ServiceFigures) -> Cell:
    count = value_of(figures, "outage_count")
    return (f"{count} ({value_of(figures, 'total_outage')} in all)" if figures.outage_count else count,)


def as_texts(rows: Sequence[Row]) -> list[tuple[str, ...]]:
    """The rows for a page, which wraps its cells by itself."""
    return [tuple(", ".join(_parts(cell)) for cell in row) for row in rows]


def _parts(cell: str | Cell) -> Cell:
    return (cell,) if isinstance(cell, str) else cell


def table_lines(rows: Sequence[Row], width: int) -> list[str]:
    """The rows as text, in the roomiest layout that fits. If none does, half of the services continue below."""
    for separator, widest in LAYOUTS:
        wrapped = [line for row in rows for line in _wrapped(row, widest)]
        widths = [max(map(len, column)) for column in zip(*wrapped, strict=True)]
        lines = [separator.join(map(str.ljust, row, widths)).rstrip() for row in wrapped if any(row)]
        if max(map(len, lines)) <= width or len(widths) <= 2:
            return lines
    half = len(rows[0]) // 2 + 1
    first = [row[:half] for row in rows]
    second = [(row[0], *row[half:]) for row in rows]
    return table_lines(first, width) + table_lines(second, width)


def _wrapped(row: Row, widest: int) -> Iterator[tuple[str, ...]]:
    label, *cells = row
    return zip_longest(_parts(label), *(_wrapped_cell(_parts(cell), widest) for cell in cells), fillvalue="")


def _wrapped_cell(cell: Cell, widest: int) -> list[str]:
    """A cell is broken between its parts, and if that is not enough, after a slash or a word. A time stays whole."""
    lines: list[str] = []
    for part in cell:
        if lines and len(f"{lines[-1]}, {part}") <= widest:
            lines[-1] += f", {part}"
        else:
            glued = re.sub(r"(?<=≥) | (?=m?s\b|~|of \d+\b)|(?<=\d of) ", GLUE, part)
            pieces = [glued] if len(glued) <= widest else glued.replace("/", "/\n").split("\n")
            wrapped = (line for piece in pieces for line in wrap(piece, widest, break_long_words=False))
            lines += (short.replace(GLUE, " ") for line in wrapped for short in _wrapped_name(line, widest))
    return lines


def _wrapped_name(word: str, widest: int) -> list[str]:
    """A word that is too long for a cell, such as a setting with its value, is broken after `_` or `=`."""
    lines = [""]
    for piece in re.split(r"(?<=[_=])", word):
        if lines[-1] and len(lines[-1] + piece) > widest:
            lines.append("")
        lines[-1] += piece
    return lines


class Spread:
    """The values that the figures have had in the runs of a sweep."""

    def __init__(self) -> None:
        self._values: dict[str, dict[str, Counter[float]]] = {}
        self._worst: dict[tuple[str, str], tuple[float, int, float, str]] = {}
        """By service and figure: a rank that is lowest for the worst run, its seed, its value and its command."""
        self._lower_bounds: dict[tuple[str, str], set[float]] = defaultdict(set)
        """By service and figure: the values that were only lower bounds."""

    def add(self, services: Mapping[str, ServiceFigures], seed: int, repeat: str) -> None:
        for service, figures in services.items():
            counts = self._values.setdefault(service, defaultdict(Counter))
            for figure, value in numbers_of(figures).items():
                counts[figure][value] += 1
                run = value if measure_of(figure).is_more_better else -value, seed, value, repeat
                self._worst[service, figure] = min(run, self._worst.get((service, figure), run))
                if figures.is_lower_bound(figure):
                    self._lower_bounds[service, figure].add(value)

    def facts(self) -> dict[str, dict[str, dict[str, Any]]]:
        """For JSON, by service and figure. Of two values in the middle, the median is the worse one."""
        found: dict[str, dict[str, dict[str, Any]]] = {service: {} for service in self._values}
        for (service, figure), (_, seed, worst, repeat) in self._worst.items():
            values = sorted(self._values[service][figure].elements(), reverse=measure_of(figure).is_more_better)
            median = values[len(values) // 2]
            bounds = self._lower_bounds[service, figure]
            at_least = [name for name, value in (("median", median), ("worst", worst)) if value in bounds]
            facts = {"median": median, "worst": worst, "worst_seed": seed, "repeat": repeat}
            found[service][figure] = facts | {"at_least": at_least}
        return found


def sweep_rows(facts: Mapping[str, Mapping[str, Mapping[str, Any]]]) -> list[tuple[str, ...]]:
    """The table of `Spread.facts`, without the rows that would add nothing."""
    rows = [("", *(service if "longest_outage" in facts[service] else f"{service} (idle)" for service in facts))]
    for figure in dict.fromkeys((*MEASURES, *(figure for figures in facts.values() for figure in figures))):
        worst = ({name: spread["worst"] for name, spread in figures.items()} for figures in facts.values())
        if any(_needs_sweep_row(figure, own) for own in worst):
            cells = (_spread_cell(figure, figures.get(figure)) for figures in facts.values())
            rows.append((measure_of(figure).label, *cells))
    return rows


def _needs_sweep_row(figure: str, worst: Mapping[str, float]) -> bool:
    if figure in ("unread_for", "peak_lag"):
        return figure in worst
    return not adds_nothing(worst, figure) if figure in MEASURES else bool(worst.get(figure))


def _spread_cell(figure: str, spread: Mapping[str, Any] | None) -> str:
    if spread is None:
        return "-"
    median, worst = (written(figure, spread[name], name in spread["at_least"]) for name in ("median", "worst"))
    is_flawless = spread["worst"] == (100 if figure == "availability" else 0)
    return median if is_flawless else f"{median}/{worst} #{spread['worst_seed']}"
