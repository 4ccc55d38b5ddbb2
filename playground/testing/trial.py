"""One run of one async test on a cluster: the test, random faults beside it, and then the checks. No pytest here."""

from __future__ import annotations

import random
import traceback
from collections.abc import Awaitable, Callable, Collection, Sequence
from contextlib import AbstractContextManager, nullcontext
from functools import partial

import trio
from msgspec.structs import replace

from nodes.host import SteppingClock
from nodes.host.batches import seeded_batches
from nodes.observation import Observer, Watch
from playground.checks import CheckResult, Finding
from playground.cluster import Recording, Session
from playground.debugger.why import Graph
from playground.io import write_duration
from playground.language import parse_step
from playground.meters import LOOK
from playground.model import Line
from playground.nemesis import profile_of
from playground.record import LIVENESS, STEPS, RunRecord
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.scripts.steps import Script
from playground.testing.cluster import Cluster
from playground.testing.reports import ChecksFailed, has_sockets, require_checks
from playground.testing.standalone import warn_of_unseeded_tasks
from playground.testing.tracebacks import without_our_frames

Schedule = tuple[str, ...]
"""Faults as the steps of a scenario: `at 1.5s kill n2`."""


class CheckedCluster(Cluster):
    """The fixture `cluster`, which can have random faults."""

    def __init__(self, session: Session, random_kinds: Collection[str] = ()) -> None:
        super().__init__(session)
        self._task_faults.random_kinds = random_kinds
        self.calmed = trio.Event()

    @property
    def in_chaos(self) -> bool:
        """Whether random faults are still being injected."""
        return not self.calmed.is_set()

    async def outlast_chaos(self) -> None:
        """Wait until the chaos is over, every node is up and every link is healed."""
        await self.calmed.wait()

    def _seeded_tasks(self) -> AbstractContextManager[None]:
        """The trial has seeded the whole run. Seeding it again would give users' saved seeds another order."""
        return nullcontext()


class Trial:
    """A test on the cluster of `scenario`, under its random faults or else under `schedule`, for `limit` us at most."""

    def __init__(
        self, scenario: Scenario, limit: int, schedule: Schedule | None = None, observed: bool = False
    ) -> None:
        self.scenario = _drawn(scenario)
        self._limit = limit
        self.fresh = partial(Trial, scenario, limit, schedule, observed)
        """Makes another trial with the same arguments."""
        self.observed = None
        """What a page needs. It cannot come from a replay, because a recording lacks what the test's tasks do."""
        # A graph cannot watch a head start, which is played before it has the session. Such a cluster runs no tasks
        # with sockets, so its page is made from a replay.
        if observed and not scenario.spec.head_start:
            from playground.export import RunTrace

            self.observed = RunTrace(Recording(self.scenario.spec, scenario.seed, (), 0), self._begin)
        else:
            self._begin(())
        self.cluster = CheckedCluster(self.running.session, scenario.chaos.kinds if scenario.chaos else ())
        self.schedule: Schedule = ()
        """The faults that have been injected so far."""
        self.failure: tuple[object, ...] = ()
        """What tells this failure from another one: an exception's type and places, or a check. Empty if none."""
        self.error: BaseException | None = None
        faults = self.scenario.fault_schedule(scenario.seed) if schedule is None else _lines(schedule)
        self._script = Script(self.running.session, (), "the random faults", faults)

    def _begin(self, observers: tuple[Observer | Watch, ...]) -> Session:
        self.running = Run(replace(self.scenario, chaos=None), observers=observers)
        return self.running.session

    def run(self, test: Callable[[], Awaitable[object]], instruments: Sequence[trio.abc.Instrument] = ()) -> None:
        """Raises what the test or one of its tasks raises, or ChecksFailed."""
        __tracebackhide__ = True
        warn_of_unseeded_tasks()
        seed = self.scenario.seed
        numbers = random.getstate()
        random.seed(seed)
        if self.observed is not None:
            instruments = (*instruments, _Lookout(self.observed.graph))
        try:
            with seeded_batches(random.Random(seed)):
                trio.run(self._main, test, clock=SteppingClock(), instruments=instruments)
            self.running.play()
        except BaseException as error:
            places = ((frame.filename, frame.lineno) for frame in traceback.extract_tb(error.__traceback__))
            self.error = error
            self.failure = (type(error), *places)
            raise without_our_frames(error) from error.__cause__
        finally:
            random.setstate(numbers)
        try:
            require_checks(self.running)
        except ChecksFailed as error:
            self.failure = error.checks[:1]
            raise

    async def _main(self, test: Callable[[], Awaitable[object]]) -> None:
        __tracebackhide__ = True
        trio.lowlevel.current_task().name = "the test"
        if self.scenario.chaos is None:
            self.cluster.calmed.set()
        async with self.cluster.opened(), trio.open_nursery() as nursery:
            # A report of what the tasks wait for leaves out such names.
            nursery.start_soon(self._inject_faults, name="<chaos>")
            nursery.start_soon(self._enforce_limit, name="<limit>")
            await test()
            nursery.cancel_scope.cancel()

    async def _inject_faults(self) -> None:
        """Inject the faults. Healing is no part of the schedule, or shrinking would find a dead cluster stuck."""
        host = self.cluster.host
        session = self.running.session
        chaos = self.scenario.chaos
        while (at := self._script.next_at()) is not None:
            await host.sleep(at - host.now)
            before = len(session.interventions)
            self._script.advance()
            self.schedule += tuple(
                f"at {write_duration(at)} {intervention.text}" for intervention in session.interventions[before:]
            )
        if chaos is not None:
            await host.sleep(chaos.start + chaos.duration - host.now)
            session.do("calm", "the end of the random faults")
            self.cluster.calmed.set()

    async def _enforce_limit(self) -> None:
        __tracebackhide__ = True
        host = self.cluster.host
        while host.now < self._limit:
            await host.sleep(LOOK)  # One long sleep would give users' saved seeds another order of tasks.
        raise host.stuck("The test has reached the `limit` of its cluster")

    def page(self, repeat: str) -> bytes:
        """The page of a trial that was observed. `repeat` is the command that repeats it."""
        from playground.export import chapter, render_report_page
        from playground.text import Command

        recording = self.running.recording
        if self.observed is not None:
            self.observed.graph.recording = recording
        is_replayable = not has_sockets(self.running)
        return render_report_page(
            [chapter(self.running, self._result(), self.observed, Command("repeat:", repeat), is_replayable)]
        )

    def _result(self) -> RunRecord:
        """The verdict, in which the test's exception is a check."""
        result = self.running.result()
        now = self.cluster.world.now
        checks = tuple(check for check in result.checks if check.name != STEPS)
        if self.error is None:
            return replace(result, checks=checks)
        text = f"{type(self.error).__name__}: {self.error}".removesuffix(": ")
        own = CheckResult("the test", "fail", text, (Finding(text.partition("\n")[0], now),))
        return replace(result, checks=(own, *(check for check in checks if check.name != LIVENESS)))


class _Lookout(trio.abc.Instrument):
    """Shows the graph what a task's faults have done. A task for this would change the order of the others."""

    def __init__(self, graph: Graph) -> None:
        self._graph = graph
        self._faults = 0

    def after_task_step(self, task: trio.lowlevel.Task) -> None:
        if len(self._graph.faults) > self._faults:
            self._faults = len(self._graph.faults)
            self._graph.look_at_all()


def _drawn(scenario: Scenario) -> Scenario:
    """The test is on a client and cannot crash with it, so clients crash only under the profile that is about them."""
    drawn = scenario.drawn_for_seed(scenario.seed)
    if drawn.swarm_draw is None or drawn.chaos is None or profile_of(drawn.chaos).crashes_tests:
        return drawn
    kinds = tuple(kind for kind in drawn.swarm_draw.kinds if kind != "client-crash")
    return replace(drawn, swarm_draw=replace(drawn.swarm_draw, kinds=kinds))


def _lines(schedule: Schedule) -> list[Line]:
    return [Line(0, parse_step(line, "the schedule", number)) for number, line in enumerate(schedule, 1)]
