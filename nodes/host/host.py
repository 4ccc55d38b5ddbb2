"""The host of one world: the conductor that runs it, and a nursery for each life of a node.

Only the agenda decides what happens. The conductor is a single Trio task. It runs the world without touching Trio, and
returns to Trio only when a task is to be woken. A crash of a node cancels the nursery of its life (`lives`).
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

import trio
from outcome import Error, Value
from trio.lowlevel import Abort, ParkingLot, Task

from algorithms.machine import Record
from nodes.faults import Drift, Fault, Skew
from nodes.host.clock import FOREVER, MICROSECONDS, SteppingClock, time_until
from nodes.host.deadlines import follow_node_clocks
from nodes.host.lives import CURRENT_LIFE, GATEKEEPER, LIVES, Life, starting_tasks_in
from nodes.host.waiters import Stuck, WaitingRoom
from nodes.node import Node
from nodes.observation import NO_SERVICE, Booted, Crashed, Injected, Observation, Watch
from nodes.world import World

BURST = 20_000
"""The most agenda items between two returns to Trio, so that Ctrl-C works."""

IDLE_TIMEOUT = 600 * MICROSECONDS
"""The most virtual time without waking any task, if nothing limits the horizon."""

GRID = 1_000
"""How often `until` checks its condition, in microseconds of virtual time."""

NEWS = -FOREVER
"""The key for the next of the onlookers."""


class Host:
    """A world that Trio tasks can use. Create it with `open_host`."""

    def __init__(self, world: World, nursery: trio.Nursery, clock: SteppingClock, idle_timeout: int) -> None:
        self.world = world
        self.burst = BURST
        self._nursery = nursery
        self._clock = clock
        self._idle_timeout = idle_timeout
        self._woken_at = world.now
        self._sleepers = 0
        self._room = WaitingRoom()
        self._lives: dict[str, Life] = {}
        self._installed: list[str] = []
        """The nodes that start a task at every boot."""
        self._conductor: Task | None = None
        self._boots = ParkingLot()
        self._onlookers: list[ParkingLot] = []
        """Who is woken for the key `NEWS`."""
        self._look: Callable[[], None] = lambda: None
        self._stride = FOREVER
        self._next_look = FOREVER
        self.is_closed = False
        self.closed_error: Callable[[], Exception] = trio.ClosedResourceError
        """Makes the error for a task that begins to wait after the host's block, when nobody would wake it."""

    # ------------------------------------------------------------ for tasks

    @property
    def now(self) -> int:
        """True time in microseconds."""
        return self.world.now

    async def sleep(self, duration: int) -> None:
        """Wait for `duration` microseconds. Tasks that wake at one instant run one by one, in the order of calls."""
        await self._refuse_if_closed()
        await self._sleep(duration, self._room.new_key())

    async def sleep_by_own_clock(self, duration: int) -> None:
        """Like `sleep`, but a task of a node measures the duration with that node's monotonic clock."""
        life = CURRENT_LIFE.get()
        if life is None:
            await self.sleep(duration)
            return
        await self._refuse_if_closed()
        clock = life.node.clock
        due = clock.read(self.now) + duration
        while True:
            key = self._room.new_key()
            life.sleep_keys.append(key)
            try:
                await self._sleep(time_until(due, clock, self.now), key)
            finally:
                life.sleep_keys.remove(key)
            if clock.read(self.now) >= due:
                return

    async def _sleep(self, duration: int, key: int) -> None:
        self.world.wake_at(self.world.now + duration, key)
        self._sleepers += 1
        try:
            await self._room.wait(key, f"for {duration / MICROSECONDS:g} s to pass")
        finally:
            self._sleepers -= 1

    async def until(self, condition: Callable[[], bool], within: int, what: str = "a condition") -> None:
        """Wait until `condition()` is true, checked every millisecond. TimeoutError after `within` microseconds."""
        limit = self.world.now + within
        while not condition():
            if self.world.now >= limit:
                raise TimeoutError(f"{what} did not come true within {within / MICROSECONDS:g} s of simulated time")
            await self.sleep(min(GRID, limit - self.world.now))

    async def ask(self, node: str, service: str, command: Record) -> Record:
        """Pass a command to a machine and wait for its answer."""
        return await self.answer(self.world.ask(node, service, command))

    async def answer(self, request_id: int) -> Record:
        """Wait for the answer to an earlier request. Each answer can be taken once."""
        if request_id not in self.world.outcomes:
            await self._refuse_if_closed()
            await self._room.wait(request_id, f"for the answer to request {request_id}")
        return self.world.outcomes.pop(request_id)

    async def _refuse_if_closed(self) -> None:
        """This is no checkpoint while the host is open, because one would change the order of tasks."""
        if self.is_closed:
            await trio.lowlevel.checkpoint_if_cancelled()
            raise self.closed_error()

    def inject(self, fault: Fault) -> None:
        """Carry out a fault now."""
        self.world.inject(fault)

    async def spawn[*Ts](self, node: str, task: Callable[[*Ts], Awaitable[object]], *args: *Ts) -> None:
        """Start a task that belongs to the present life of `node`. The end of that life cancels it.

        The task and its children follow the node's monotonic clock, and wait while the node is paused or slow.
        """
        await self._refuse_if_closed()
        host = self.world.node(node)
        assert host.up, f"{node} is down; nothing can be started on it."
        self._follow_lives()
        life = self._lives.get(node) or await self._begin_life(node)
        with starting_tasks_in(life):
            life.nursery.start_soon(task, *args)

    def spawn_at_boot(self, node: str, task: Callable[[], Awaitable[object]]) -> None:
        """Start a task in the present life of `node`, if it is up, and in each later one."""
        self._installed.append(node)
        with starting_tasks_in(None):
            self._nursery.start_soon(self._respawn, self.world.node(node), task)

    def has_tasks(self, node: str) -> bool:
        """Return whether `node` has a task, or will start one at its next boot."""
        life = self._lives.get(node)
        return node in self._installed or (life is not None and not life.is_over and bool(life.nursery.child_tasks))

    async def _respawn(self, node: Node, task: Callable[[], Awaitable[object]]) -> None:
        life = 0
        while True:
            if node.up and node.life != life:
                life = node.life
                await self.spawn(node.name, task)
            else:
                await self._boots.park()

    def give_way(self) -> None:
        """Return to Trio after the present turn, because an observer has woken a task."""
        self._woken_at = self.world.now
        self.world.woken.append(LIVES)

    def wake_onlookers(self, waiting: ParkingLot) -> None:
        """Wake these tasks at the end of the present instant. Unlike `sleep`, this puts nothing on the agenda."""
        if waiting not in self._onlookers:
            self._onlookers.append(waiting)
            self.world.woken.append(NEWS)

    def look_every(self, stride: int, look: Callable[[], None]) -> None:
        """Call `look` between two turns, once in each `stride` (us) that has any.

        A task could not do this: it would change the order of the others, and hide that they are stuck.
        """
        self._look = look
        self._stride = stride
        self._next_look = self.world.now + stride

    # ------------------------------------------------------------ for the clock

    def next_at(self) -> int:
        """As in `Driven`."""
        if self.world.woken:
            return self.world.now
        at = self.world.next_at()
        return FOREVER if at is None else at

    def conduct(self, limit: int) -> bool:
        """As in `Driven`."""
        task = self._conductor
        self._conductor = None
        if task is None:
            return False
        if limit < FOREVER or self._sleepers:
            self._woken_at = self.world.now
        if self._sleepers == 0:
            limit = min(limit, self._woken_at + self._idle_timeout)
        if self.next_at() > limit:
            trio.lowlevel.reschedule(task, Error(self.stuck("Nobody was woken for too long")))
        else:
            trio.lowlevel.reschedule(task, Value(limit))
        return True

    def stand_at(self, at: int) -> None:
        """As in `Driven`."""
        self.world.run_until(at)

    def nothing_left(self) -> bool:
        """As in `Driven`."""
        task = self._conductor
        self._conductor = None
        if task is not None:
            trio.lowlevel.reschedule(task, Error(self.stuck("Nothing is left to happen")))
        return task is not None

    def stuck(self, why: str) -> Stuck:
        """The error that lists what every task waits for."""
        at = f"{self.world.now / MICROSECONDS:.6f} s (seed {self.world.seed})"
        return Stuck(f"{why} at {at}, and these wait:\n{self._room.report()}")

    # ------------------------------------------------------------ the conductor

    async def conduct_for_ever(self) -> None:
        """Run the agenda whenever the clock allows it, and wake tasks one at a time."""
        while True:
            limit = await self._baton()
            if not self.world.woken:
                self._look_if_due()
                self.world.run_items(min(limit, self._next_look), self.burst)
            self._finish_instant()
            self._wake_one()

    def _look_if_due(self) -> None:
        if (at := self.next_at()) > self._next_look:
            self._look()
            self._next_look = at + -at % self._stride

    def _finish_instant(self) -> None:
        """Let onlookers wait for the rest of the instant. A task whose `trio.sleep` ends now would run before that."""
        world = self.world
        while self._onlookers and len(world.woken) == len(self._onlookers) and world.next_at() == world.now:
            put_off = world.woken.copy()
            world.woken.clear()
            world.run_items(world.now, self.burst)
            world.woken.extend(put_off)

    async def _baton(self) -> int:
        self._conductor = trio.lowlevel.current_task()

        def abort(_: object) -> Abort:
            self._conductor = None
            return Abort.SUCCEEDED

        limit: int = await trio.lowlevel.wait_task_rescheduled(abort)
        return limit

    def _wake_one(self) -> None:
        woken = self.world.woken
        while woken:
            key = woken.pop(0)
            if key == LIVES:
                self._boots.unpark_all()
                self._follow_lives()
                return
            if key == NEWS:
                self._onlookers.pop(0).unpark_all()
                self._woken_at = self.world.now
                return
            if self._room.wake(key):
                self._woken_at = self.world.now
                return

    # ------------------------------------------------------------ lives

    def observe(self, observation: Observation) -> None:
        """Notice what happens to nodes, if any task belongs to one."""
        if (self._lives or self._boots) and isinstance(observation, Booted | Crashed | Injected):
            self.world.woken.append(LIVES)
            if isinstance(observation, Injected) and isinstance(observation.fault, Skew | Drift):
                self._wake_sleepers(observation.fault.node)

    def _wake_sleepers(self, node: str) -> None:
        """Have the tasks in `sleep_by_own_clock` compute their remaining time again."""
        if node in self._lives:
            self.world.woken.extend(self._lives[node].sleep_keys)

    async def _begin_life(self, node: str) -> Life:
        """Open the nursery of the present life. Meanwhile another task may have done so, or the life may have ended."""
        follow_node_clocks(self._clock)
        trio.lowlevel.add_instrument(GATEKEEPER)
        ours = Life(self.world, self.world.node(node))
        with starting_tasks_in(None):
            ours.nursery = await self._nursery.start(_live)
        life = self._lives.setdefault(node, ours)
        if life is not ours:
            ours.cancel()
        self._follow_lives()
        return life

    def _follow_lives(self) -> None:
        """Cancel the lives that have ended, and let the tasks of the others continue if they can."""
        for name, life in list(self._lives.items()):
            if life.is_over:
                life.cancel()
                del self._lives[name]
            else:
                life.follow_node()

    def cancel_tasks(self) -> None:
        """Cancel the conductor and the tasks of all nodes, including paused ones."""
        self._nursery.cancel_scope.cancel()
        for life in self._lives.values():
            life.cancel()


async def _live(task_status: trio.TaskStatus[trio.Nursery]) -> None:
    async with trio.open_nursery() as nursery:
        task_status.started(nursery)
        await trio.sleep_forever()


@asynccontextmanager
async def open_host(world: World, idle_timeout: int = IDLE_TIMEOUT) -> AsyncIterator[Host]:
    """Run `world` beside Trio tasks. At the end its time stops, and the tasks on its nodes are cancelled.

    Trio must run with a `SteppingClock`: `trio.run(main, clock=SteppingClock())`. A single exception from a machine, a
    task or the body is raised as itself, not in a group. `idle_timeout` is in microseconds of virtual time.
    """
    clock = trio.lowlevel.current_clock()
    assert isinstance(clock, SteppingClock), "A cluster needs simulated time: trio.run(main, clock=SteppingClock())."
    assert clock.free, "One cluster at a time can live on one clock."
    try:
        async with trio.open_nursery() as nursery:
            host = Host(world, nursery, clock, idle_timeout)
            clock.attach(host)
            world.add_observer(Watch(host.observe, NO_SERVICE))
            nursery.start_soon(host.conduct_for_ever)
            try:
                yield host
            finally:
                host.cancel_tasks()
    except BaseExceptionGroup as group:
        error = _only(group)
        raise error from error.__cause__
    finally:
        host.is_closed = True
        world.remove_observer(host.observe)
        clock.attach(None)


def _only(error: BaseException) -> BaseException:
    """The exception in nested groups of one; a group with several stays as it is."""
    while isinstance(error, BaseExceptionGroup) and len(error.exceptions) == 1:
        error = error.exceptions[0]
    return error
