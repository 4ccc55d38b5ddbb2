"""Counts what happened in a run. Counting changes nothing."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Sequence
from itertools import pairwise
from operator import itemgetter
from typing import NamedTuple

from algorithms.machine import Record
from nodes.faults import Kill, Pause, PowerLoss, Restart
from nodes.observation import Booted, Crashed, Injected, Lost, Observation, Watch
from nodes.world import World
from playground.checks.histories.history import Operation
from playground.session.plugin.system import System
from playground.session.timelines import state_of
from playground.session.workload import WorkloadSpec
from playground.status.outages import PATIENCE, Outages


class LeaderTerm(Record, frozen=True, tag="Led"):
    """A leader: its node, its term, and since when it has led (microseconds)."""

    at: int
    term: int
    node: str


class Stats(Record, frozen=True):
    """Counts of a run. Times are microseconds."""

    leaders: int
    highest_term: int
    messages_sent: int
    messages_lost: int
    faults: int
    crashes: int
    boots: int
    operations_ok: int
    operations_refused: int
    operations_unknown: int
    operations_under_way: int
    longest_gap: int
    """The longest time between two successes of any service, whether or not a client asked meanwhile."""
    longest_outage: int = 0
    """The longest outage of any service, as `playground.status.outages` defines it."""
    longest_wait: int = 0
    """The longest time that a client has waited for the end of one request."""

    @property
    def operations_failed(self) -> int:
        """The earlier name of `operations_refused`."""
        return self.operations_refused


class Attempt(NamedTuple):
    """A request as its client lived through it (us). If it `is_open`, it was still unanswered at `ended`."""

    client: str
    began: int
    ended: int
    is_served: bool
    is_open: bool
    may_block: bool
    """Whether it may take any time in a healthy service, as taking a lock does."""

    @property
    def took(self) -> int:
        return self.ended - self.began


class Statistics:
    """Give its `watches` to a world before it starts."""

    def __init__(self) -> None:
        self.lost: dict[str, int] = {}
        """The number of lost packets by reason."""
        self._faults = self._crashes = self._boots = 0
        self._stops: dict[str, list[int]] = {}
        """By node: the instants at which it went down or was paused."""

    def watches(self) -> tuple[Watch, ...]:
        """What is to be observed: whatever is no turn."""
        return (Watch(self._count, nodes=()),)

    def _count(self, observation: Observation) -> None:
        match observation:
            case Lost():
                self.lost[observation.reason] = self.lost.get(observation.reason, 0) + 1
            case Injected(at, fault):
                self._faults += 1
                if isinstance(fault, Kill | PowerLoss | Restart | Pause):
                    self._stops.setdefault(fault.node, []).append(at)
            case Crashed(at, node):
                self._crashes += 1
                self._stops.setdefault(node, []).append(at)
            case Booted():
                self._boots += 1

    def attempts(self, operations: Iterable[Operation], system: System, until: int, patience: int) -> list[Attempt]:
        """The requests to one service as they stood at the instant `until`, without the polls of consumers.

        A client stops waiting when it is killed or paused. An open request is left out until it is overdue.
        """
        found, blocking = [], state_of(system).blocking
        for operation in without_polls(operations, system):
            client, began, ended = operation.client, operation.invoked_at or 0, operation.ended_at
            if began >= until or operation.process == f"preset/{operation.began}":
                continue
            stops, may_block = self._stops.get(client, []), operation.f in blocking
            next_stop = bisect_right(stops, began) if ended is not None else bisect_left(stops, began)
            horizon = min([until, *stops[next_stop : next_stop + 1]])
            if ended is not None and ended <= horizon:
                found.append(Attempt(client, began, ended, _is_served(operation, system), False, may_block))
            elif horizon - began >= patience and not may_block:
                found.append(Attempt(client, began, horizon, False, True, may_block))
        return found

    def stats(
        self,
        messages: int,
        operations: tuple[Operation, ...],
        outage: int = 0,
        leaders: tuple[LeaderTerm, ...] = (),
        wait: int = 0,
    ) -> Stats:
        under_way = sum(each.ended is None for each in operations)
        ends = [each.outcome for each in operations]
        return Stats(
            len(leaders),
            leaders[-1].term if leaders else 0,
            messages,
            sum(self.lost.values()),
            self._faults,
            self._crashes,
            self._boots,
            ends.count("ok") + ends.count("refused"),
            ends.count("fail"),
            ends.count("info") - under_way,
            under_way,
            longest_gap(operations),
            outage,
            wait,
        )


def longest_gap(operations: tuple[Operation, ...]) -> int:
    """The longest time without a successful request, from the first invocation to the last, microseconds."""
    if not operations:
        return 0
    answered = sorted(each.ended_at for each in operations if each.outcome in ("ok", "refused") and each.ended_at)
    invoked = [each.invoked_at or 0 for each in operations]
    return max(later - earlier for earlier, later in pairwise((min(invoked), *answered, max(invoked))))


def _asked(operations: tuple[Operation, ...], system: System) -> list[Operation]:
    """The requests that should end at once. No client waits for what a preset has put into the logs."""
    blocking = state_of(system).blocking
    return [each for each in operations if each.f not in blocking and each.process != f"preset/{each.began}"]


def without_polls(operations: Iterable[Operation], system: System) -> tuple[Operation, ...]:
    """A consumer's poll is meant to wait, and succeeds even if nothing works."""
    polls_wait = "poll" in state_of(system).blocking
    return tuple(operation for operation in operations if operation.f != "poll" or not polls_wait)


def _is_served(operation: Operation, system: System) -> bool:
    reason = str(dict(operation.details).get("error", "")) if operation.outcome == "fail" else ""
    return state_of(system).is_served(operation.outcome, reason)


def longest_wait(operations: tuple[Operation, ...], system: System, world: World) -> int:
    """The longest time that a client has waited for one request to this service, microseconds."""
    return longest_of(_asked(operations, system), world)


def longest_of(asked: list[Operation], world: World) -> int:
    """The longest wait for one of these requests, ended or not, microseconds."""
    ended = (each.ended_at - (each.invoked_at or 0) for each in asked if each.ended_at is not None)
    return max((0, *ended, *(world.now - (each.invoked_at or 0) for each in asked if is_awaited(each, world))))


def is_awaited(operation: Operation, world: World) -> bool:
    """Whether its client still waits for it. One that was killed does not, although its request never ends."""
    node = world.nodes.get(operation.client) if operation.ended is None else None
    return node is not None and node.up and node.booted_at <= (operation.invoked_at or 0)


def unserved(histories: Iterable[tuple[tuple[Operation, ...], System]], until: int, patience: int) -> int:
    """How many requests had failed or waited for `patience` by the instant `until`; 0 if any had succeeded."""
    in_vain = 0
    for operations, system in histories:
        for each in operations:
            began = each.invoked_at or 0
            if each.process == f"preset/{each.began}" or began >= until:
                continue
            has_ended = each.ended_at is not None and each.ended_at <= until
            if has_ended and _is_served(each, system):
                return 0
            in_vain += has_ended or until - began >= patience
    return in_vain


def longest_outage(
    operations: tuple[Operation, ...], system: System, patience: int = PATIENCE, world: World | None = None
) -> int:
    """The longest outage in the history of one service, microseconds. With the `world`, it may last until now."""
    asked, outages = _asked(operations, system), Outages(patience)
    events = [(each.began, each) for each in asked] + [(each.ended, each) for each in asked if each.ended is not None]
    at = 0
    for position, each in sorted(events, key=itemgetter(0)):
        client, began = each.client, each.invoked_at or 0
        if position == each.began:
            outages.begin(client, at := began)
        else:
            outages.end(client, began, at := each.ended_at or 0, _is_served(each, system))
    return outages.longest(world.now if world and any(is_awaited(each, world) for each in asked) else at)


def outages_among(attempts: Sequence[Attempt], patience: int, workload: WorkloadSpec | None) -> list[range]:
    """The outages of one service. Requests that are open at the very end count as if they were answered then."""
    asked = [attempt for attempt in attempts if not attempt.may_block]
    outages, found = Outages(patience, workload.clients if workload else ()), []
    events = [(at, is_end, attempt) for attempt in asked for is_end, at in enumerate((attempt.began, attempt.ended))]
    end = max((attempt.ended for attempt in asked), default=0)
    for at, is_end, attempt in sorted(events, key=itemgetter(0)):
        if is_end:
            is_over = attempt.is_served or (attempt.is_open and at == end)
            found.append(outages.end(attempt.client, attempt.began, at, is_over))
        else:
            found.append(outages.begin(attempt.client, at))
    return [outage for outage in (*found, outages.unfinished(end)) if outage]


def latencies(operations: tuple[Operation, ...], since: int = -1) -> list[int]:
    """How long the operations took that succeeded after the instant `since`, in ascending order, microseconds."""
    return sorted(
        each.ended_at - (each.invoked_at or 0)
        for each in operations
        if each.outcome in ("ok", "refused") and each.ended_at is not None and each.ended_at > since
    )


def percentile(ordered: list[int], percent: float) -> int:
    """The value with `percent` of the others before it. There must be one at least."""
    return ordered[min(len(ordered) - 1, int(percent * len(ordered) / 100))]
