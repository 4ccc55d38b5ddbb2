"""Decides which faults an outage needs, from the faults behind each of its causes. Times are microseconds."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from msgspec.structs import replace

from playground.figures.explain.causes import LEAST_SHARE
from playground.figures.record import CausePhase
from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.incidents.fault_index import FaultIndex
from playground.status.causes import OF_MISSING_ALONE, Cause, Reason

_PERSISTENT = (*OF_MISSING_ALONE, Reason.NO_MAJORITY, Reason.NO_QUORUM, Reason.TOO_FEW_NODES, Reason.NO_CONTROLLER)
"""The reasons that no timeout and no election can end."""


class Attribution(NamedTuple):
    """For how much of its `length` an outage needed each fault."""

    needed_for: Counter[FaultSpan]
    length: int

    @property
    def faults(self) -> tuple[FaultSpan, ...]:
        """The `decisive` fault and those that were needed for a good part of the time, oldest first."""
        decisive = self.decisive
        needed = [it for it, time in self.needed_for.items() if time >= LEAST_SHARE * self.length or it is decisive]
        return tuple(sorted(needed, key=lambda fault: (fault.since, fault.place)))

    @property
    def decisive(self) -> FaultSpan | None:
        """The last of the faults that were needed for most of the time, or else the one that was needed longest."""
        essential = [fault for fault, time in self.needed_for.items() if 2 * time > self.length]
        if essential:
            return max(essential, key=lambda fault: (fault.since, fault.place))
        return max(self.needed_for, key=self.needed_for.__getitem__, default=None)


def combined(attributions: Sequence[Attribution]) -> Attribution:
    """Add up the attributions of an outage's shards."""
    needed_for: Counter[FaultSpan] = Counter()
    for attribution in attributions:
        needed_for.update(attribution.needed_for)
    return Attribution(needed_for, sum(attribution.length for attribution in attributions))


def attribute(phases: Sequence[CausePhase], since: int, until: int, index: FaultIndex) -> Attribution:
    """Attribute an outage with these causes to its faults.

    A cause that names no fault, such as an election, is the aftermath of the cause before it, as is a time without one.
    """
    needed_for: Counter[FaultSpan] = Counter()
    changes = list(_changes(phases, index))
    starts = [since, *(at for at, _ in changes[1:])]
    for (_, faults), start, end in zip(changes, starts, [*starts[1:], until], strict=False):
        for fault in faults:
            needed_for[fault] += max(0, end - start)
    return Attribution(needed_for, until - since)


def first_fault_at(phases: Sequence[CausePhase], index: FaultIndex) -> int | None:
    """Return the instant from which these causes depend on a fault; None if they never do."""
    return next((at for at, _ in _changes(phases, index)), None)


def _changes(phases: Sequence[CausePhase], index: FaultIndex) -> Iterator[tuple[int, tuple[FaultSpan, ...]]]:
    """Yield each instant from which the outage needed some faults, with these faults."""
    persistent: Cause | None = None
    """The earlier cause that would suffice by itself."""
    for phase in phases:
        missing = {absentee.node for absentee in phase.cause.missing}
        stays_down = phase.cause.reason in (*_PERSISTENT, Reason.NO_SERVER, Reason.NO_COORDINATOR)
        if persistent is not None and not (stays_down and all(it.node in missing for it in persistent.missing)):
            persistent = None
        cause = phase.cause
        if persistent is not None:
            names = {absentee.node for absentee in persistent.missing}
            cause = replace(persistent, missing=tuple(it for it in cause.missing if it.node in names))
        elif cause.reason in _PERSISTENT and cause.missing:
            persistent = cause

        instants = [phase.since, *index.changes_in(phase.since, phase.until), phase.until]
        for start, _ in pairwise(instants):
            if faults := index.behind(cause, start):
                yield start, faults
