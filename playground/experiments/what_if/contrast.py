"""Finds the differences between two records of one service. `significance` selects and orders them."""

from collections.abc import Iterator, Sequence
from enum import IntEnum
from typing import NamedTuple

from playground.experiments.experiment import Column
from playground.experiments.significance import (
    DOWNTIME,
    LAG,
    LEAST_LAG,
    MEDIAN_LATENCY,
    UNSERVED,
    differ_in_one_run,
    gravity,
)
from playground.health import MemberChange, Move, Pause
from playground.model import IMBALANCE, REPLICAS_MOVED, THROUGHPUT, UNREAD_TIME
from playground.record import (
    FAILED,
    SERVICE,
    SLOW,
    GroupRecord,
    Incident,
    LoadWindow,
    Metric,
    RunRecord,
    ServiceRecord,
    count_metric,
    has_open_pause,
    total_impact,
)


class Topic(IntEnum):
    """What a difference is about. An answer has at most one difference of each topic."""

    HARM = 0
    WAITING = 1
    READING = 2
    LATENCY = 3
    RECOVERY = 4


_TOPICS = {
    **dict.fromkeys(("lost_writes", "stale_reads"), Topic.HARM),
    **dict.fromkeys((THROUGHPUT, DOWNTIME, UNSERVED, FAILED, SLOW), Topic.WAITING),
    **dict.fromkeys((UNREAD_TIME, LAG), Topic.READING),
    MEDIAN_LATENCY: Topic.LATENCY,
}
_ALWAYS_COMPARED = (*(name for name in _TOPICS if name not in (THROUGHPUT, FAILED)), REPLICAS_MOVED)
"""The work of recovery is compared too. A tail latency or a peak would often differ by chance in so short a time."""


class Difference(NamedTuple):
    """One metric in the user's run, and in the one with other settings."""

    old: Metric
    new: Metric

    @property
    def name(self) -> str:
        return self.old.name

    @property
    def topic(self) -> Topic:
        return _TOPICS.get(self.name, Topic.RECOVERY)

    @property
    def has_risen(self) -> bool:
        return self.new.size > self.old.size

    @property
    def is_real(self) -> bool:
        """Whether it is too large to be put down to chance."""
        return differ_in_one_run(self.old, self.new)

    @property
    def rank(self) -> tuple[int, Topic]:
        """A key by which the gravest difference is the least."""
        return gravity(self.name), self.topic


class Contrast:
    """One service in the user's run (`old`) and in the `new` one. `asked` is the metric of the question, if any."""

    def __init__(self, columns: Sequence[Column], service: str, asked: str = "") -> None:
        records = [column.runs[0] for column in columns]
        self.runs = self.old, self.new = tuple(_service_in(record, service) for record in records)
        self._asked = asked
        before, after = ({metric.name: metric for metric in _metrics(record, service)} for record in records)
        self.pairs = {name: Difference(before[name], after[name]) for name in before if name in after}
        """By name: the metrics that both runs have."""
        self.differences = self._gravest_of_each_topic()
        """The gravest comes first, except that the `asked` metric leads even if it is equal."""

    def _gravest_of_each_topic(self) -> list[Difference]:
        asked = [self.pairs[self._asked]] if self._asked in self.pairs else []
        if asked and self._asked == THROUGHPUT:
            return asked  # Counts would mislead, because a run that serves fewer requests has fewer slow ones.
        compared = (self.pairs[name] for name in (*_ALWAYS_COMPARED, *self.old.figures.recovery) if name in self.pairs)
        real = sorted((pair for pair in compared if pair.is_real), key=lambda pair: pair.rank)
        found: dict[Topic, Difference] = {}
        for difference in (*asked, *real):
            found.setdefault(difference.topic, difference)
        return list(found.values())

    @property
    def stated(self) -> list[Difference]:
        """The first difference, and the gravest one that goes the other way for the clients, if there is one."""
        if not self.differences:
            return []
        first, *others = self.differences
        opposite = [other for other in others if other.topic is not Topic.RECOVERY]
        if first.name == "stale_reads":  # A system avoids them by failing requests, so any number of those matters.
            opposite.insert(0, self.pairs[FAILED])
        opposite = [other for other in opposite if other.has_risen != first.has_risen and other.old != other.new]
        return [first, *opposite[:1]]

    def is_at_rest(self, earlier: Contrast) -> bool:
        """Return whether all waits have ended, and so has the recovery that was asked about.

        That recovery must have started by `earlier`, because it can have several rounds.
        """
        for run in self.runs:
            is_lagging = any(wait.is_open and wait.length >= LEAST_LAG for wait in run.experience.unread)
            is_moving = self._asked == REPLICAS_MOVED and count_pending_replicas(run)
            if is_lagging or is_moving or is_still_down(run) or has_open_pause(pauses_of(run)):
                return False
        work = earlier.pairs.get(self._asked)
        return not self._asked or (work is not None and all(metric.value for metric in work))


def _service_in(record: RunRecord, service: str) -> ServiceRecord:
    assert record.overview is not None, "The dashboard's records have an overview."
    return record.overview.service(service)


def _metrics(record: RunRecord, service: str) -> Iterator[Metric]:
    """Yield the service's own metrics, and the totals that a table would spread over several rows."""
    run = _service_in(record, service)
    figures = run.figures
    labels = {SERVICE: service}
    has_moved = any(move.kind.is_data and not move.is_open for move in figures.moves)
    yield from (it for it in record.metrics if it.labels == labels and (has_moved or it.name != IMBALANCE))
    yield count_metric(UNSERVED, labels, figures.requests - figures.served, "unserved requests")
    yield count_metric(SLOW, labels, figures.slow, "slow requests")
    moved = sum(sum(part.gained.values()) for part in _reassignments(run))
    yield count_metric(REPLICAS_MOVED, labels, moved, "replicas")

    outages = outages_of(run)
    shards = max((outage.period.shard_count or 1 for outage in outages), default=1)
    downtime = total_impact(outage.impact for outage in outages).downtime
    yield Metric(DOWNTIME, labels, downtime * shards, "", "", is_still_down(run), whole=shards)
    pauses = pauses_of(run)
    yield Metric(UNREAD_TIME, labels, sum(pause.length for pause in pauses), "", "", has_open_pause(pauses))
    if load := load_of(run):
        yield Metric(THROUGHPUT, labels, load.served, f"{load.served:,.0f} of {load.asked:,.0f}", "req/s")


def outages_of(run: ServiceRecord) -> list[Incident]:
    """Return the outages of the service, without those of single clients."""
    return [outage for outage in run.incidents.outages if not outage.period.client]


def is_still_down(run: ServiceRecord) -> bool:
    """Return whether an outage of the service has not ended."""
    return any(outage.period.is_open for outage in outages_of(run))


def pauses_of(run: ServiceRecord) -> list[Pause]:
    """Return the times in which a consumer group was not reading a partition."""
    return [pause for group in run.incidents.groups for pause in group.pauses if pause.length]


def most_paused_group(runs: Sequence[ServiceRecord]) -> Sequence[GroupRecord]:
    """Return both runs' records of the consumer group with the longest pause; empty if they have no group in common."""
    old, new = ({group.name: group for group in run.incidents.groups} for run in runs)
    pairs = [(old[name], new[name]) for name in old if name in new]
    return max(pairs, key=lambda pair: max(group.longest_unread for group in pair), default=())


def load_of(run: ServiceRecord) -> LoadWindow | None:
    """Return the load over the whole time of the record; None if the servers have no capacity."""
    log = run.experience.load
    return log.window(run.since, run.experience.history.until) if log else None


def count_pending_replicas(run: ServiceRecord) -> int:
    """Count the replicas that have a new holder, but have not arrived there."""
    return sum(part.pending for part in _reassignments(run))


def _reassignments(run: ServiceRecord) -> list[Move | MemberChange]:
    """Return the moves of replicas that the fault has caused. One that a fault delays counts in full.

    If the user has changed the members, the automatic removal of a dead node is the effect of an earlier fault.
    """
    moves = run.figures.moves
    changes = [change for move in moves for change in move.changes if change.since >= run.since]
    requested = [change for change in changes if not change.is_automatic]
    others = [move for move in moves if move.kind.is_data and not move.changes and move.since >= run.since]
    return [*(requested or changes), *others]
