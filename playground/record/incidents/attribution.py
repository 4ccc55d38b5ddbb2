"""Decides which faults an outage needs, from the faults behind each of its causes. Times are microseconds."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from playground.health import CLIENT_IDLE_TIME, OF_MISSING_ALONE, Cause, Reason
from playground.record.explain.causes import LEAST_SHARE
from playground.record.fault_spans import FaultSpan
from playground.record.figures import CausePhase
from playground.record.incidents.fault_index import DIRECT_STATES, FaultIndex, oldest_first

_PERSISTENT = (*OF_MISSING_ALONE, Reason.NO_MAJORITY, Reason.NO_QUORUM, Reason.TOO_FEW_NODES, Reason.NO_CONTROLLER)
"""The reasons that no timeout and no election can end."""


class Attribution(NamedTuple):
    """For how much of its `length` an outage needed each fault."""

    needed_for: Counter[FaultSpan]
    length: int
    opening: tuple[FaultSpan, ...] = ()
    """For each of its intervals: the last fault that it needed at its start. The oldest comes first."""

    @property
    def faults(self) -> tuple[FaultSpan, ...]:
        """The `decisive` fault and those that were needed for a good part of the time, oldest first.

        The fault that started the outage is listed too, however briefly it mattered, if all of those came later.
        """
        decisive = self.decisive
        needed = [it for it, time in self.needed_for.items() if time >= LEAST_SHARE * self.length or it is decisive]
        if self.opening and all(fault.since > self.opening[0].since for fault in needed):
            needed.append(self.opening[0])
        return oldest_first(needed)

    @property
    def decisive(self) -> FaultSpan | None:
        """The last of the faults that were needed for most of the time, or else the one that was needed longest."""
        essential = [fault for fault, time in self.needed_for.items() if 2 * time > self.length]
        if essential:
            return oldest_first(essential)[-1]
        return max(self.needed_for, key=self.needed_for.__getitem__, default=None)


def combined(attributions: Sequence[Attribution]) -> Attribution:
    """Add up the attributions of an outage's shards."""
    needed_for: Counter[FaultSpan] = Counter()
    for attribution in attributions:
        needed_for.update(attribution.needed_for)
    opening = oldest_first({fault for attribution in attributions for fault in attribution.opening})
    return Attribution(needed_for, sum(attribution.length for attribution in attributions), opening)


def attribute(phases: Sequence[CausePhase], since: int, until: int, index: FaultIndex) -> Attribution:
    """Attribute an outage with these causes to its faults.

    A cause that names no fault, such as an election, is the aftermath of the cause before it, as is a time without one.
    """
    needed_for: Counter[FaultSpan] = Counter()
    changes = list(_changes(phases, index))
    starts = [at for at, _ in changes]
    if starts and starts[0] - since <= CLIENT_IDLE_TIME:  # The outage's first request may have been in flight.
        starts[0] = since
    for (_, faults), start, end in zip(changes, starts, [*starts[1:], until], strict=False):
        for fault in faults:
            needed_for[fault] += max(0, end - start)
    opening = changes[0][1][-1:] if changes else ()
    if changes and phases[0].cause.reason is Reason.LEADER_UNKNOWN:  # It names no node, and no cause precedes it.
        opening = tuple(index.behind_leader_change(phases[0].since)) or opening
    return Attribution(needed_for, until - since, opening)


def _changes(phases: Sequence[CausePhase], index: FaultIndex) -> Iterator[tuple[int, tuple[FaultSpan, ...]]]:
    """Yield each instant from which the outage needed some faults, with these faults."""
    persistent: tuple[FaultSpan, ...] = ()
    """The faults of an earlier cause that would keep the outage going by themselves."""
    persistent_since = 0
    for phase in phases:
        for start in (phase.since, *index.changes_in(phase.since, phase.until)):
            if persistent and _are_unchanged(persistent, persistent_since, start):
                yield start, persistent
                continue
            faults = index.behind(phase.cause, start)
            persistent = faults if _is_persistent(phase.cause) else ()
            persistent_since = start
            if faults:
                yield start, faults


def _is_persistent(cause: Cause) -> bool:
    """Return whether a cause holds for as long as its faults do. A node that is only out of sync can catch up."""
    return cause.reason in _PERSISTENT and all(absentee.state in DIRECT_STATES for absentee in cause.missing)


def _are_unchanged(faults: Sequence[FaultSpan], since: int, until: int) -> bool:
    """Return whether no part of these faults has ended in this time, and each fault still has one."""
    for fault in faults:
        ends = [part.until for part in fault.parts if part.until > since]
        if not ends or min(ends) <= until:
            return False
    return True
