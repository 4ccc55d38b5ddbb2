"""Holds the simulated figures against the real ones, and makes the manual's table of both.

Two durations agree if their medians are within 25% or half a second. Two counts agree if both medians are zero or
neither is, and two lists of errors if the same ones occur in most runs.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from fnmatch import fnmatch
from statistics import median
from typing import Any, NamedTuple

from real_systems import store
from real_systems.simulated import simulate

SHARE, SLACK = 0.25, 0.5
SEEDS = range(1, 6)

LABELS = {
    "outage": "outage",
    "outage_of_its_partitions": "outage of its partitions",
    "outage_of_the_others": "outage of the others",
    "exactly_those_fail": "just the partitions below `min.insync.replicas` fail",
    "first_error_after": "time until the first error",
    "errors": "errors",
    "lost": "acknowledged writes lost",
    "failed": "requests that fail",
    "unread_for": "unread for",
    "read_twice": "records read twice",
    "dead_for_one_after": "time until it counts as dead",
    "errors_before_dead": "errors until then",
    "errors_after_dead": "errors after that",
    "caught_up_after_restart": "time until it has the missed writes",
}
COUNTS = ("lost", "failed", "read_twice")
COMPARED = {
    "kafka-leader-cut-off-*": ("outage", "lost"),
    "kafka-leader-*": ("outage_of_its_partitions", "outage_of_the_others"),
    "kafka-controller-*": ("outage",),
    "kafka-two-*": ("exactly_those_fail", "first_error_after", "errors"),
    "kafka-consumer-*": ("unread_for", "read_twice"),
    "kafka-rolling-*": ("outage", "errors"),
    "etcd-*": ("outage", "failed"),
    "cassandra-replica-returns": ("caught_up_after_restart",),
    "cassandra-*": ("dead_for_one_after", "errors_before_dead", "errors_after_dead"),
}
"""By the first pattern that fits the name of an experiment: its figures."""

KNOWN_DIFFERENCES = {
    ("cassandra-one-killed-one", "errors_before_dead"),
    ("cassandra-one-killed-quorum", "errors_before_dead"),
    ("cassandra-two-killed-one", "errors_before_dead"),
    ("cassandra-two-killed-quorum", "errors_before_dead"),
    ("kafka-consumer-leaves-cooperative", "unread_for"),
    ("kafka-leader-back-after-1s", "outage_of_the_others"),
    ("kafka-rolling-restart", "outage"),
}
"""The experiments and figures that do not agree. The manual gives the reasons."""


class Pair(NamedTuple):
    """One figure of one experiment: its values in all simulated runs, and in all real ones."""

    experiment: str
    figure: str
    simulated: Sequence[Any]
    real: Sequence[Any]

    @property
    def agrees(self) -> bool:
        ours = _typical(self.simulated)
        theirs = _typical(self.real)
        if self.figure in COUNTS:
            return bool(ours) == bool(theirs)
        if type(ours) is float and type(theirs) is float:
            return abs(ours - theirs) <= max(SLACK, SHARE * theirs)
        return ours == theirs


def _typical(values: Sequence[Any]) -> Any:
    """The median of numbers, the names that most lists have, or else the most common value."""
    if all(isinstance(value, list) for value in values):
        counts = Counter(name for value in values for name in value)
        return sorted(name for name, count in counts.items() if 2 * count > len(values))
    if all(type(value) in (int, float) for value in values):
        return float(median(values))
    return Counter(values).most_common(1)[0][0]


def pairs_of(experiment: str, seeds: Sequence[int] = SEEDS, measured: dict[str, Any] | None = None) -> list[Pair]:
    """Simulate an experiment, and pair its figures with the stored ones."""
    real = (measured or store.read())[experiment]["figures"]
    runs = [simulate(experiment, seed) for seed in seeds]
    figures = next(names for pattern, names in COMPARED.items() if fnmatch(experiment, pattern))
    simulated = {figure: [run[figure] for run in runs] for figure in runs[0]}
    return [Pair(experiment, figure, _values(simulated, figure), _values(real, figure)) for figure in figures]


def _values(figures: dict[str, list[Any]], name: str) -> list[Any]:
    """A figure's value in each run. The errors of reads and of writes are stored apart, and compared together."""
    if name in figures:
        return figures[name]
    return [
        sorted({*reads, *writes})
        for reads, writes in zip(figures[f"read_{name}"], figures[f"write_{name}"], strict=True)
    ]


def table(pairs: Sequence[Pair]) -> Iterator[str]:
    """The lines of a table in Markdown, and a sentence that counts what agrees."""
    yield "| experiment | figure | simulated | real | agree |"
    yield "| --- | --- | --- | --- | --- |"
    last = ""
    for pair in pairs:
        name = f"`{pair.experiment}`" if pair.experiment != last else ""
        cells = (_cell(values, is_count=pair.figure in COUNTS) for values in (pair.simulated, pair.real))
        yield f"| {name} | {LABELS[pair.figure]} | {' | '.join(cells)} | {'yes' if pair.agrees else '**no**'} |"
        last = pair.experiment
    experiments = len({pair.experiment for pair in pairs})
    yield ""
    yield f"{sum(pair.agrees for pair in pairs)} of {len(pairs)} figures agree, in {experiments} experiments."


def _cell(values: Sequence[Any], is_count: bool) -> str:
    typical = _typical(values)
    if isinstance(typical, list):
        return ", ".join(f"`{name}`" for name in typical) or "none"
    if type(typical) is not float:
        return {True: "yes", False: "no", None: "never"}.get(typical, "sometimes never")
    middle, least, most = (f"{value:.{0 if is_count else 1}f}" for value in (typical, min(values), max(values)))
    unit = "" if is_count else " s"
    return f"{middle}{unit}" if least == most else f"{middle}{unit} ({least} to {most})"
