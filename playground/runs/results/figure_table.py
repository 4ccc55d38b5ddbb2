"""The figures of several services as a table, for one run and for the runs of a sweep."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import zip_longest
from textwrap import wrap
from typing import Any

from algorithms.machine import counted
from playground.runs.results.figures import Overview, ServiceFigures
from playground.status.words import lasting

Row = tuple[str, ...]
LAYOUTS = (("   ", 40), ("  ", 40), ("  ", 11), ("│", 11))
"""From roomy to tight: what separates two cells, and the width at which a cell is wrapped."""


def _percent(share: float) -> str:
    """Rounded down, so that 100% means all."""
    return f"{int(share)}%"


FIGURES: dict[str, tuple[str, Callable[[Any], str]]] = {
    "availability": ("served", _percent),
    "longest_outage": ("longest outage", lambda time: lasting(time) if time else "none"),
    "latency_p50": ("latency p50", lasting),
    "latency_p99": ("latency p99", lasting),
    "lost_writes": ("lost writes", "{:,}".format),
    "stale_reads": ("stale reads", "{:,}".format),
}
"""By the field of `ServiceFigures`: its label, and how a value is written."""


def _written(figure: str, value: float | None) -> str:
    if value is None:
        return "-"
    return FIGURES[figure][1](value) if figure in FIGURES else f"{value:,}"


def run_rows(overview: Overview, with_recovery: bool = True) -> list[Row]:
    """The headings, and a row for each figure. Recovery takes as many rows as it needs."""
    labels = ("", "served", "longest outage", "latency p50/p99", "lost writes", "stale reads", "recovery")
    columns = ((name, *_cells(overview, name)) for name in overview.figures)
    return list(zip_longest(labels, *columns, fillvalue=""))[: None if with_recovery else len(labels) - 1]


def recovery_sentence(overview: Overview) -> str:
    """The last rows of the table in less room."""
    works = ((name, ", ".join(_work(figures))) for name, figures in overview.figures.items())
    return f"recovery: {'; '.join(f'{name} {work}' for name, work in works if work) or 'none'}"


def _work(figures: ServiceFigures) -> list[str]:
    return [
        counted(count, kind.replace("-", " ").removesuffix("s")) for kind, count in figures.recovery.items() if count
    ]


def _cells(overview: Overview, service: str) -> Iterator[str]:
    figures, experience = overview.figures[service], overview.experiences[service]
    text = {figure: _written(figure, getattr(figures, figure)) for figure in FIGURES}
    longest = max(experience.outages, key=len, default=None)
    if (
        longest
        and longest.start == experience.attempts[0].began
        and all(longest.start < fault.since for fault in overview.faults)
    ):
        text["longest_outage"] += " at start"  # It is no reaction to a fault.
    yield f"{text['availability']} of {figures.requests:,}" if figures.requests else "no requests"
    yield "nobody asked" if figures.longest_outage is None else text["longest_outage"]
    yield f"{text['latency_p50']}/{text['latency_p99']}" if figures.served else "-"
    yield "unknown" if figures.lost_writes is None and figures.requests else text["lost_writes"]
    yield text["stale_reads"]
    yield from _work(figures) or ["none" if figures.recovery else "-"]


def table_lines(rows: Sequence[Row], width: int) -> list[str]:
    """The rows as text, in the roomiest layout that fits. If none does, half of the services continue below."""
    for separator, widest in LAYOUTS:
        wrapped = [line for row in rows for line in _wrapped(row, widest)]
        widths = [max(map(len, column)) for column in zip(*wrapped, strict=True)]
        lines = [separator.join(map(str.ljust, row, widths)).rstrip() for row in wrapped if any(row)]
        if max(map(len, lines)) <= width or len(widths) <= 2:
            return lines
    half = len(rows[0]) // 2 + 1
    first, second = [row[:half] for row in rows], [(row[0], *row[half:]) for row in rows]
    return table_lines(first, width) + table_lines(second, width)


def _wrapped(row: Row, widest: int) -> Iterator[Row]:
    label, *cells = row
    return zip_longest([label], *(wrap(cell, widest, break_long_words=False) for cell in cells), fillvalue="")


class Spread:
    """The values that the figures have had in the runs of a sweep."""

    def __init__(self) -> None:
        self._values: dict[str, dict[str, Counter[float]]] = {}
        self._worst: dict[tuple[str, str], tuple[float, int, float, str]] = {}
        """By service and figure: a rank that is lowest for the worst run, its seed, its value and its command."""

    def add(self, services: Mapping[str, ServiceFigures], seed: int, repeat: str) -> None:
        for service, figures in services.items():
            counts = self._values.setdefault(service, defaultdict(Counter))
            for figure, value in ({name: getattr(figures, name) for name in FIGURES} | figures.recovery).items():
                if value is not None:
                    counts[figure][value] += 1
                    run = value if figure == "availability" else -value, seed, value, repeat
                    self._worst[service, figure] = min(run, self._worst.get((service, figure), run))

    def facts(self) -> dict[str, dict[str, dict[str, Any]]]:
        """For JSON, by service and figure. Of two values in the middle, the median is the worse one."""
        found: dict[str, dict[str, dict[str, Any]]] = {service: {} for service in self._values}
        for (service, figure), (_, seed, worst, repeat) in self._worst.items():
            values = sorted(self._values[service][figure].elements(), reverse=figure == "availability")
            median = values[len(values) // 2]
            found[service][figure] = {"median": median, "worst": worst, "worst_seed": seed, "repeat": repeat}
        return found


def sweep_rows(facts: Mapping[str, Mapping[str, Mapping[str, Any]]]) -> list[Row]:
    """The table of `Spread.facts`, without the kinds of recovery that no run has needed."""
    needed = (figure for figures in facts.values() for figure, spread in figures.items() if spread["worst"])
    rows = [("", *(service if "longest_outage" in facts[service] else f"{service} (idle)" for service in facts))]
    for figure in dict.fromkeys((*FIGURES, *needed)):
        label = FIGURES[figure][0] if figure in FIGURES else figure.replace("-", " ")
        rows.append((label, *(_spread_cell(figure, figures.get(figure)) for figures in facts.values())))
    return rows


def _spread_cell(figure: str, spread: Mapping[str, Any] | None) -> str:
    if spread is None:
        return "-"
    median, worst = _written(figure, spread["median"]), _written(figure, spread["worst"])
    is_flawless = spread["worst"] == (100 if figure == "availability" else 0)
    return median if is_flawless else f"{median}/{worst} #{spread['worst_seed']}"
