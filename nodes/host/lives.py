"""The Trio tasks of one life of a node, which run only when the node's process could.

A task belongs to the life in whose context it was started, and so do its children. Trio cannot suspend a task, so a
`Gate` takes the place of its coroutine. Whatever wakes the task, the gate parks it again while the node is paused.
"""

from __future__ import annotations

import math
from collections.abc import Coroutine, Iterator
from contextlib import closing, contextmanager
from contextvars import ContextVar
from typing import Any, cast

import trio
from outcome import Error, Outcome
from trio.lowlevel import Abort, Task

from algorithms.units import LONG_AGO
from nodes.node import Node
from nodes.world import World

LIVES = 0
"""The key in `World.woken` that has the host look at its lives."""

CURRENT_LIFE: ContextVar[Life | None] = ContextVar("life", default=None)
"""The life of the calling task. It is None for tasks that are on no node, such as the body of a test."""


class Life:
    """The tasks of a node from one boot until the node goes down, or the host is closed.

    On a slow node, all that the tasks do in one instant is a turn, and the next turn waits for the service time.
    """

    nursery: trio.Nursery

    def __init__(self, world: World, node: Node) -> None:
        self.world = world
        self.node = node
        self.is_cancelled = False
        self.sleep_keys: list[int] = []
        """The keys of the tasks that sleep by the node's clock, without a deadline of Trio."""
        self._number = node.life
        self._parked: list[Task] = []
        self._turn_at = LONG_AGO
        self._alarm_at = LONG_AGO

    @property
    def is_over(self) -> bool:
        """Whether the node has gone down. The host cancels the tasks later in the same instant."""
        return not self.node.up or self.node.life != self._number

    def try_turn(self) -> bool:
        """Return whether a task may run now. If so, that counts as a turn."""
        if self._must_wait():
            return False
        self._turn_at = self.world.now
        return True

    def park(self, task: Task) -> None:
        """Take a waiting task, and reschedule it once it may run."""
        self._parked.append(task)
        self._set_alarm()

    def follow_node(self) -> None:
        """Let the parked tasks run if the state of the node allows it."""
        if self._must_wait():
            self._set_alarm()
            return
        for task in self._parked:
            trio.lowlevel.reschedule(task)
        self._parked.clear()

    def cancel(self) -> None:
        """Cancel the tasks, including the parked ones."""
        self.is_cancelled = True
        self.nursery.cancel_scope.cancel()
        self.follow_node()

    def _must_wait(self) -> bool:
        if self.is_cancelled:
            return False
        return self.is_over or self.node.paused or self._turn_at < self.world.now < self._busy_until()

    def _busy_until(self) -> int:
        is_slow = self.node.service_time > self.node.usual_service_time
        return self._turn_at + self.node.service_time if is_slow else LONG_AGO

    def _set_alarm(self) -> None:
        at = self._busy_until()
        if self._parked and at > self.world.now and at != self._alarm_at:
            self._alarm_at = at
            self.world.wake_at(at, LIVES)


@contextmanager
def starting_tasks_in(life: Life | None) -> Iterator[None]:
    """Give the tasks that the block starts to `life`, instead of to the life of the calling task."""
    token = CURRENT_LIFE.set(life)
    try:
        yield
    finally:
        CURRENT_LIFE.reset(token)


class Gate:
    """The coroutine of a node's task as Trio sees it, which postpones each step until the node can take it."""

    def __init__(self, task: Task, life: Life) -> None:
        self._coroutine: Coroutine[Any, Any, Any] = task.coro
        self._life = life
        self._is_parked = False
        self._postponed: Outcome[Any] | None = None
        """What has woken the task. For its first step, that is None."""
        self._has_started = False
        self._has_died = False

    def __getattr__(self, name: str) -> Any:
        return getattr(self._coroutine, name)

    def send(self, wakeup: Outcome[Any] | None) -> Any:
        """Run the task's next step, or park it. Returns the task's request to Trio."""
        __tracebackhide__ = True
        life = self._life
        if self._is_parked:
            wakeup = self._postponed
        self._is_parked = not life.try_turn()
        self._postponed = wakeup if self._is_parked else None
        if self._is_parked:
            life.park(trio.lowlevel.current_task())
            return _request_to_wait(Abort.FAILED)  # A paused process cannot handle a timeout either.

        if (life.is_over or life.node.paused) and not self._has_died:
            # A dead process never acts on what has woken it, so the task gets its cancellation instead.
            self._has_died = True
            if not isinstance(wakeup, Error) and _can_be_cancelled():
                return _request_to_wait(Abort.SUCCEEDED)
        if not self._has_started and isinstance(wakeup, Error):
            return self._coroutine.throw(wakeup.error)
        self._has_started = True
        return self._coroutine.send(wakeup)


def _can_be_cancelled() -> bool:
    """Return whether the current task is not shielded, and is not closing a nursery, which expects no exception."""
    frames = trio.lowlevel.current_task().iter_await_frames()
    is_closing_nursery = any(frame.f_code.co_qualname == "NurseryManager.__aexit__" for frame, _ in frames)
    return trio.current_effective_deadline() == -math.inf and not is_closing_nursery


def _request_to_wait(on_cancel: Abort) -> object:
    """Return what a coroutine yields to Trio to wait until it is rescheduled."""
    with closing(trio.lowlevel.wait_task_rescheduled(lambda _: on_cancel)) as waiting:
        return waiting.send(None)


class Gatekeeper(trio.abc.Instrument):
    """The instrument that puts a gate before each new task of a node."""

    def task_spawned(self, task: Task) -> None:
        """Replace the task's coroutine, before Trio schedules its first step."""
        if (life := task.context.get(CURRENT_LIFE)) is not None:
            task.coro = cast("Any", Gate(task, life))


GATEKEEPER = Gatekeeper()
"""Trio ignores an instrument that is added again, so no task gets two gates."""
