"""The timers that a broker needs, or it would wait for ever. They are derived without the broker's own code.

A large broker has a timer for each of hundreds of requests. One that was found running stays so until it fires or is
cancelled, so it is named only when its request is new or the timer has stopped.
"""

from collections.abc import Iterator
from itertools import filterfalse

from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from playground.systems.broker.changed_replicas import SelectedReplicas


class NeededTimers:
    """Follows one life of a broker. Tell it of each timer that has `stopped`."""

    def __init__(self) -> None:
        self._with_deadlines = SelectedReplicas(_has_deadline)
        self._checked: set[object] = set()
        """The keys of `State.asked`, `fetchers` and `parked` whose timers were named. Each has a type of its own."""
        self._key_of_timer: dict[str, object] = {}

    def stopped(self, timer: str) -> None:
        """Note that a timer has fired or was cancelled."""
        self._checked.discard(self._key_of_timer.pop(timer, None))

    def recheck(self, state: State) -> None:
        """Visit all replicas at the next check, since a faulty rule may have changed a list `delayed` in place."""
        self._with_deadlines.recheck(state)

    def unchecked(self, state: State) -> Iterator[str]:
        """Yield the timers that must be running now, except those that are known to be."""
        if state.active.epoch:
            yield "controller"
        if state.is_shut_down or not state.is_broker:
            return
        yield from ("checkpoint", "isr", "retention")
        if state.broker_epoch >= 0:
            yield "heartbeat"

        is_checked = self._checked.__contains__
        for number in filterfalse(is_checked, state.asked):
            yield self._note(number, f"controller {number}")
        for leader in filterfalse(is_checked, state.fetchers):
            if state.fetchers[leader].partitions:
                yield self._note(leader, f"fetcher {leader}")
        for client, number in filterfalse(is_checked, state.parked):
            yield self._note((client, number), f"fetch {client} {number}")
        if self._with_deadlines.has_any(state):
            yield "expire"

    def _note(self, key: object, timer: str) -> str:
        self._checked.add(key)
        self._key_of_timer[timer] = key
        return timer


def _has_deadline(replica: Replica) -> bool:
    """Return whether a request waits for this leader's high watermark, and not without a limit."""
    return replica.leading is not None and any(operation.deadline >= 0 for operation in replica.leading.delayed)
