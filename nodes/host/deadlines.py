"""Trio's deadlines, each by the clock of its task's node.

Trio has one clock and one heap of deadlines, and no public way to add another. So `NodeDeadlines` replaces the private
attribute `deadlines` of Trio's runner, and keeps one of Trio's own heaps for each life of a node.
"""

from __future__ import annotations

import math
from typing import Protocol
from weakref import WeakKeyDictionary

import trio

from nodes.host.batches import SCHEDULER
from nodes.host.clock import SteppingClock
from nodes.host.lives import CURRENT_LIFE, Life


class Heap(Protocol):
    """Trio's class `Deadlines`."""

    def add(self, deadline: float, cancel_scope: trio.CancelScope) -> None:
        """Register the deadline of a scope."""

    def remove(self, deadline: float, cancel_scope: trio.CancelScope) -> None:
        """Withdraw a registered deadline."""

    def next_deadline(self) -> float:
        """Return the earliest deadline, or infinity."""

    def expire(self, now: float) -> bool:
        """Cancel the scopes that are due, and return whether there were any."""


class NodeDeadlines:
    """A `Heap` in which a scope follows the clock of the task that first gave it a deadline."""

    def __init__(self, original: Heap, clock: SteppingClock) -> None:
        self._clock = clock
        self._new_heap = type(original)
        self._heaps: dict[Life | None, Heap] = {None: original}
        self._owners: WeakKeyDictionary[trio.CancelScope, Life | None] = WeakKeyDictionary()

    def add(self, deadline: float, cancel_scope: trio.CancelScope) -> None:
        """As in `Heap`."""
        life = self._owners.setdefault(cancel_scope, CURRENT_LIFE.get())
        if life not in self._heaps:
            self._heaps[life] = self._new_heap()
        self._heaps[life].add(deadline, cancel_scope)

    def remove(self, deadline: float, cancel_scope: trio.CancelScope) -> None:
        """As in `Heap`. A scope without an owner is older than this object, and is in the original heap."""
        self._heaps[self._owners.setdefault(cancel_scope, None)].remove(deadline, cancel_scope)

    def next_deadline(self) -> float:
        """Return the true time of the earliest deadline, at the present rates of the clocks."""
        earliest = math.inf
        for life, heap in list(self._heaps.items()):
            deadline = heap.next_deadline()
            if deadline < math.inf:
                earliest = min(earliest, self._clock.true_time(deadline, life))
            elif life is not None and life.is_cancelled:
                del self._heaps[life]
        return earliest

    def expire(self, now: float) -> bool:
        """As in `Heap`. Each heap gets the time of its own node in place of `now`."""
        expired = [heap.expire(self._clock.time_in(life)) for life, heap in self._heaps.items()]
        return any(expired)


def can_follow_node_clocks() -> bool:
    """Return whether the running Trio has the private names that `follow_node_clocks` needs."""
    runner = getattr(SCHEDULER.get("GLOBAL_RUN_CONTEXT"), "runner", None)
    return hasattr(runner, "deadlines")


def follow_node_clocks(clock: SteppingClock) -> None:
    """Let deadlines follow the clocks of nodes for the rest of this run of Trio."""
    runner = SCHEDULER["GLOBAL_RUN_CONTEXT"].runner
    if not isinstance(runner.deadlines, NodeDeadlines):
        runner.deadlines = NodeDeadlines(runner.deadlines, clock)
