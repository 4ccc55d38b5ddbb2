"""The settle phase, which decides the check `liveness`: after the last fault, every service must make progress."""

from __future__ import annotations

from collections.abc import Callable, Generator, Hashable, Mapping, Sequence

from algorithms.units import SECOND
from playground.checks.histories.history import Operation
from playground.checks.verdict import CheckResult, Finding
from playground.runs.chaos.drawing import CORE_TIMEOUTS
from playground.runs.playing.result import LIVENESS
from playground.runs.steps.loops_and_triggers import Watchful
from playground.session.language import write_duration
from playground.session.session import Session

GRID = 5_000
"""Virtual time between two checks whether the cluster has settled, microseconds."""
BACKLOG_GRID = 250_000
"""Virtual time between two measurements of the data that has yet to move, microseconds."""
LONGEST_EXTENSION = 300 * SECOND
"""The most time that a service gains by moving data."""
RECOVERS = "the cluster makes progress again once all faults have ended"


class Deadline:
    """The time by which one service must have settled. It is put off while the service moves data.

    Only a new low of a backlog is progress. Bytes that travel are not, since a transfer may start over for ever.
    """

    def __init__(self, at: int, longest_pause: int) -> None:
        self.at = at
        self._latest, self._longest_pause = at + LONGEST_EXTENSION, longest_pause
        self._lowest: dict[Hashable, int] = {}

    def observe(self, backlog: Mapping[Hashable, int], now: int) -> None:
        """Take a measurement of `Checking.backlog`."""
        for transfer, size in backlog.items():
            if size < self._lowest.setdefault(transfer, size):
                self._lowest[transfer] = size
                self.at = min(max(self.at, now + self._longest_pause), self._latest)


def wait_until_settled(session: Session, allowed: int, look: Callable[[], None]) -> Generator[int, None, CheckResult]:
    """Run a healed cluster until every service has settled. Every `GRID` it calls `look` and yields the virtual time.

    The services have `allowed` microseconds, and in addition the time that the slowest needs to repair its data.
    After that, one that moves data may go on until it pauses for half of `allowed`, or for `LONGEST_EXTENSION` at most.
    """
    world = session.world
    systems = {each.name: session.system(each.name) for each in session.spec.services}
    repair = max(system.checking.repair_time(world, name) for name, system in systems.items())
    began = world.now
    measure_at = began
    deadlines = {name: Deadline(began + allowed + repair, allowed // 2) for name in systems}
    waiting = {name: system.checking.settling(session, name) for name, system in systems.items()}
    settled: dict[str, str] = {}
    while not (overdue := [name for name, deadline in deadlines.items() if world.now >= deadline.at]):
        for name in tuple(deadlines):
            if detail := waiting[name].look():
                took = write_duration(world.now - began) if world.now > began else "right"
                settled[name] = f"{detail} {took} after everything healed"
                del deadlines[name]
        if not deadlines:
            return CheckResult(LIVENESS, "pass", _joined(settled, len(systems)))
        if world.now >= measure_at:  # Counting the data that has yet to move is costly, so it is done less often.
            measure_at = world.now + BACKLOG_GRID
            for name, deadline in deadlines.items():
                deadline.observe(systems[name].checking.backlog(world, name), world.now)
        session.run_until(min(world.now + GRID, *(deadline.at for deadline in deadlines.values())))
        look()
        yield world.now
    late = {name: waiting[name].why_not() for name in overdue}
    sentence = f"{write_duration(world.now - began)} after everything healed {_joined(late, len(systems))}"
    excuses = [systems[name].checking.excuse(world, name) for name in late]
    if excuses and all(excuses):
        return CheckResult(LIVENESS, "unknown", f"{excuses[0]}; {sentence}", rule=LIVENESS)
    return CheckResult(LIVENESS, "fail", sentence, (Finding(sentence, world.now),), rule=LIVENESS, promise=RECOVERS)


def with_core(liveness: CheckResult, faults: Watchful, histories: Mapping[str, Sequence[Operation]]) -> CheckResult:
    """If the random faults left only a core of servers healthy for a while, that core must have served clients too."""
    if not faults.core or not liveness.held:
        return liveness
    until = faults.core_time.stop
    core = f"while only {' '.join(faults.core)} were healthy, for {CORE_TIMEOUTS} election timeouts"
    for service, operations in histories.items():
        done = (each for each in operations if each.outcome == "ok" and (each.ended_at or 0) <= until)
        if not any((each.invoked_at or 0) in faults.core_time for each in done):
            sentence = f"{service} served no client {core}"
            return CheckResult(LIVENESS, "fail", sentence, (Finding(sentence, until, faults.core),), rule=LIVENESS)
    return CheckResult(LIVENESS, "pass", f"{liveness.detail}; clients were also served {core}")


def _joined(sentences: dict[str, str], services: int) -> str:
    """Join the sentences, with the name of each service if the cluster has several."""
    return "; ".join(sentence if services == 1 else f"{name}: {sentence}" for name, sentence in sentences.items())
