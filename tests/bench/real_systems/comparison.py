"""Holds the simulated figures against the real ones.

A duration predicts another if it is within 25% or half a second of it, and a count if it is within 25% or five. A
figure agrees if the simulated median predicts the real one. Lists of errors agree if the same ones occur in most runs.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from fnmatch import fnmatch
from statistics import median
from typing import Any, NamedTuple

from real_systems.experiment import FOLDER, Experiment

SHARE = 0.25
SLACK = {"durations": 0.5, "counts": 5}
SEEDS = range(1, 6)

COUNTS = ("lost", "failed", "read_twice", "sessions_expired")
OTHERS = ("errors", "errors_before_dead", "errors_after_dead", "exactly_those_fail", "stays_down", "answers")
"""The figures that are no numbers."""
REPORTED = {
    "etcd": ("outage", "p99", "failed", "lost"),
    "kafka": ("outage", "p99", "failed", "lost", "unread_for", "read_twice"),
    # The outage of one range rests on the servers' state, which no client sees. Three nodes all hold every range.
    "cassandra": ("full_outage", "p99", "failed"),
    # Without the servers' state, `outage` would take a gap of under a second for slowness, since clients return late.
    "zookeeper": ("full_outage", "p99", "failed", "sessions_expired"),
}
"""By system: the figures of a drawn experiment, or of any other script."""
COMPARED = {
    "kafka-leader-cut-off-*": ("outage", "lost"),
    "kafka-leader-*": ("outage_of_its_partitions", "outage_of_the_others"),
    "kafka-controller-*": ("outage",),
    "kafka-design-*": ("stays_down", "outage", "lost"),
    "kafka-two-*": ("exactly_those_fail", "first_error_after", "errors"),
    "kafka-consumer-*": ("unread_for", "read_twice"),
    "kafka-rolling-*": ("outage", "errors"),
    "etcd-long-deadline": ("outage", "p99", "failed"),
    "etcd-*": ("outage", "failed"),
    "cassandra-replica-returns": ("caught_up_after_restart",),
    "cassandra-*": ("dead_for_one_after", "errors_before_dead", "errors_after_dead"),
    "zookeeper-*": REPORTED["zookeeper"],
}
"""By the first pattern that fits the name of a chosen experiment: its figures."""

KNOWN_DIFFERENCES = {
    ("cassandra-one-killed-one", "errors_before_dead"),
    ("cassandra-one-killed-quorum", "errors_before_dead"),
    ("cassandra-two-killed-one", "errors_before_dead"),
    ("cassandra-two-killed-quorum", "errors_before_dead"),
    ("kafka-design-one-offsets-replica", "outage"),
    ("kafka-leader-back-after-1s", "outage_of_the_others"),
    ("kafka-rolling-restart", "outage"),
}
"""The experiments and figures that do not agree. The manual gives the reasons."""
BY_PHASE = {
    ("kafka-consumer-killed-cooperative", "read_twice"),
    ("kafka-consumer-killed-eager", "read_twice"),
    ("kafka-consumer-leaves-cooperative", "unread_for"),
    ("kafka-consumer-leaves-eager", "unread_for"),
}
"""These depend on where between two commits or heartbeats the fault comes, so medians of five can differ by chance."""


class Pair(NamedTuple):
    """One figure of one experiment: its values in all simulated runs, and in all real ones."""

    experiment: str
    figure: str
    simulated: Sequence[Any]
    real: Sequence[Any]

    @property
    def kind(self) -> str:
        if self.figure in OTHERS:
            return "errors"
        return "counts" if self.figure in COUNTS else "durations"

    @property
    def agrees(self) -> bool:
        return self._predicts(self.simulated, typical(self.real))

    @property
    def is_surprise(self) -> bool:
        """Whether it differs without a known reason. The score counts a difference either way."""
        key = (self.experiment, self.figure)
        if self.agrees or key in KNOWN_DIFFERENCES:
            return False
        if key in BY_PHASE:
            return not any(min(self.real) <= value <= max(self.real) for value in self.simulated)
        return True

    @property
    def is_trivial(self) -> bool:
        """Whether nothing happens on either side: zero, or no error, would predict both."""
        nothing = [] if self.kind == "errors" else 0
        return all(self._predicts([nothing], typical(side)) for side in (self.simulated, self.real))

    @property
    def predicted_by_us(self) -> int:
        """How many single real values the simulated runs predict."""
        return sum(self._predicts(self.simulated, value) for value in self.real)

    @property
    def misses(self) -> list[float]:
        """The simulated median less each real number that it does not predict. Below zero, it is too optimistic."""
        ours = typical(self.simulated)
        missed = (value for value in self.real if not self._predicts(self.simulated, value))
        return [ours - value for value in missed if None not in (ours, value)]

    @property
    def predicted_by_others(self) -> int:
        """How many single real values the other real runs predict."""
        real = self.real
        return sum(self._predicts([*real[:run], *real[run + 1 :]], value) for run, value in enumerate(real))

    def _predicts(self, values: Sequence[Any], real: Any) -> bool:
        predicted = typical(values)
        if self.kind == "errors" or predicted is None or real is None:
            return predicted == real
        return abs(predicted - real) <= max(SLACK[self.kind], SHARE * real)


def typical(values: Sequence[Any]) -> Any:
    """The median of numbers, the names that most lists have, or else the most common value."""
    if all(isinstance(value, list) for value in values):
        counts = Counter(name for value in values for name in value)
        return sorted(name for name, count in counts.items() if 2 * count > len(values))
    if all(type(value) in (int, float) for value in values):
        return float(median(values))
    return Counter(values).most_common(1)[0][0]


def pairs_of(experiment: Experiment, simulated: dict[str, list[Any]], real: dict[str, list[Any]]) -> list[Pair]:
    """The figures that are compared, out of all that the two sides have."""
    name = experiment.name
    if experiment.file.parent == FOLDER:
        figures = next(names for pattern, names in COMPARED.items() if fnmatch(name, pattern))
    else:
        figures = REPORTED[experiment.system]
    if experiment.changes_members:
        figures = ("answers", *figures)
    return [Pair(name, figure, _values(simulated, figure), _values(real, figure)) for figure in figures]


def _values(figures: dict[str, list[Any]], name: str) -> list[Any]:
    """A figure's value in each run. The errors of reads and of writes are stored apart, and compared together."""
    if name in figures:
        return figures[name]
    return [
        sorted({*reads, *writes})
        for reads, writes in zip(figures[f"read_{name}"], figures[f"write_{name}"], strict=True)
    ]
