"""Attributes an effect that shows up under a later step to the earlier step that has caused it.

This covers consumer lag and overloads, which are not in the record of incidents. `moves_by_step` does the same for
moves of data.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from math import inf
from typing import NamedTuple

from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.reports.step_times import Boundary
from playground.session.language.values import SetLoad
from playground.status.backlog import Unread
from playground.status.holdings import Held, Move
from playground.status.unavailability import Unavailability

QUEUE_BUILD_UP = 2_000_000
"""An overload that begins within this time after the load was raised is attributed to the load (us)."""


def step_still_active(place: int, boundaries: Sequence[Boundary]) -> int | None:
    """Return the latest earlier step whose fault is still active during the step `place`.

    Return None if there is none, or if the step itself injects or ends a fault and so may be the cause of what follows.
    """
    boundary = boundaries[place]
    if _has_disruption((*boundary.faults, *boundary.ended)) or any(repair.targets for repair in boundary.repairs):
        return None
    for earlier in range(place - 1, -1, -1):
        if _has_disruption(fault for fault in boundaries[earlier].faults if fault.until > boundary.at):
            return earlier
    return None


def step_that_raised_load(place: int, boundaries: Sequence[Boundary], since: int) -> int | None:
    """Return the earlier step whose raised load explains an overload that began at `since`, in the step `place`.

    An outage keeps requests from the servers, so such an overload can begin only after a repair. Queues also need time
    to build up, so it can begin after an unrelated request. Return None if the step itself is the likely cause.
    """
    boundary = boundaries[place]
    if not all(map(_is_request, boundary.faults)):
        return None
    for earlier in range(place - 1, -1, -1):
        if any(fault.until > boundary.at and _raises_load(fault) for fault in boundaries[earlier].faults):
            is_building_up = since - boundaries[earlier].at <= QUEUE_BUILD_UP
            return earlier if is_building_up or not boundary.faults else None
    return None


class GroupCauses(NamedTuple):
    """Finds the steps that have caused the lag and the rebalances of one service's consumer groups.

    A group that cannot commit loses its assignment only after a timeout, and an unrelated step may come in between.
    """

    boundaries: Sequence[Boundary]
    unavailabilities: Sequence[Unavailability]
    consumers: set[str]

    def of_lag(self, lag: Unread, place: int, moves: Sequence[Sequence[Move]]) -> int:
        """Return the step that has caused a lag which began in the step `place`. `moves` are those of each step."""
        if self._changes_consumers(place):
            return place
        blocking = self._blocking_step(lag.group, lag.since)
        if blocking is not None:
            return min(blocking, place)
        revoking = _revocations(moves, until=lag.since).get((lag.group, lag.shard))
        if revoking is not None:
            return min(revoking, place)
        if any(map(_raises_load, self.boundaries[place].faults)):
            return place
        active = step_still_active(place, self.boundaries)
        return place if active is None else active

    def regrouped(self, moves: Sequence[Sequence[Move]]) -> list[list[Move]]:
        """Return the `moves` of each step, with each blocked rebalance under the step that has blocked its group."""
        found: list[list[Move]] = [[] for _ in moves]
        for place, own in enumerate(moves):
            for move in own:
                found[self._of_move(move, place)].append(move)
        return found

    def _of_move(self, move: Move, place: int) -> int:
        if move.kind is not Held.PARTITIONS or move.gained or self._changes_consumers(place):
            return place
        blocking = self._blocking_step(move.after.group, move.until)
        return place if blocking is None else min(blocking, place)

    def _blocking_step(self, group: str, at: int) -> int | None:
        """Return the step since which the group has been unable to commit at the instant `at`; None if it could."""
        for blocked in self.unavailabilities:
            if blocked.group == group and blocked.since <= at <= blocked.until:
                return bisect_right(self.boundaries, blocked.since, key=lambda boundary: boundary.at) - 1
        return None

    def _changes_consumers(self, place: int) -> bool:
        return any(not self.consumers.isdisjoint(span.targets) for span in self.boundaries[place].faults)


def unassigned_by_step(moves: Sequence[Sequence[Move]]) -> list[int]:
    """Count the partitions that have no consumer at the end, by the step whose `moves` took the last one away."""
    places = list(_revocations(moves).values())
    return [places.count(place) for place in range(len(moves))]


def _revocations(moves: Sequence[Sequence[Move]], until: float = inf) -> dict[tuple[str, str], int]:
    """Return the step that has revoked each partition without a consumer at the instant `until`, by group and name."""
    own_moves = [(move, place) for place, own in enumerate(moves) for move in own if move.kind is Held.PARTITIONS]
    own_moves.sort(key=lambda pair: pair[0].until)

    revoked_in: dict[tuple[str, str], int] = {}
    for move, place in own_moves:
        if move.until > until:
            break
        for hand_over in move.hand_overs:
            partition = (move.after.group, hand_over.item)
            if hand_over.new:
                revoked_in.pop(partition, None)
            else:
                revoked_in[partition] = place
    return revoked_in


def _has_disruption(spans: Iterable[FaultSpan]) -> bool:
    """Return whether any span is a fault of nodes or links, as opposed to a request or a change of the load."""
    return any(not _is_request(span) and not _is_load(span) for span in spans)


def _is_request(span: FaultSpan) -> bool:
    return bool(span.services) and span.since == span.until


def _is_load(span: FaultSpan) -> bool:
    return _load_factor(span) is not None


def _raises_load(span: FaultSpan) -> bool:
    return (_load_factor(span) or 0) > 1


def _load_factor(span: FaultSpan) -> float | None:
    """Return the factor to which the span sets the load; None for any other command."""
    return span.parsed.factor if isinstance(span.parsed, SetLoad) else None
