"""The settle phase, which decides the check `liveness`: after the last fault, every service must make progress."""

from __future__ import annotations

from collections.abc import Callable, Generator, Mapping, Sequence

from playground.checks.histories.history import Operation
from playground.checks.verdict import CheckResult, Finding
from playground.runs.chaos.drawing import CORE_TIMEOUTS
from playground.runs.results.run_result import LIVENESS
from playground.runs.script import Watchful
from playground.session.language import write_duration
from playground.session.session import Session

GRID = 5_000
"""Virtual time between two checks whether the cluster has settled, microseconds."""
RECOVERS = "the cluster makes progress again once all faults have ended"


def wait_until_settled(session: Session, allowed: int, look: Callable[[], None]) -> Generator[int, None, CheckResult]:
    """Run a healed cluster until every service has settled. Every `GRID` it calls `look` and yields the virtual time.

    The services have `allowed` microseconds, and in addition the time that the slowest needs to repair its data.
    """
    world, systems = session.world, {each.name: session.system(each.name) for each in session.spec.services}
    repair = max(system.checking.repair_time(world, name) for name, system in systems.items())
    began, limit = world.now, world.now + allowed + repair
    waiting = {name: system.checking.settling(session, name) for name, system in systems.items()}
    settled: dict[str, str] = {}
    while world.now < limit:
        for name in [each for each in waiting if each not in settled]:
            if detail := waiting[name].look():
                took = write_duration(world.now - began) if world.now > began else "right"
                settled[name] = f"{detail} {took} after everything healed"
        if len(settled) == len(waiting):
            return CheckResult(LIVENESS, "pass", _joined(settled, len(systems)))
        session.run_until(min(world.now + GRID, limit))
        look()
        yield world.now
    late = {name: waiting[name].why_not() for name in waiting if name not in settled}
    sentence = f"{write_duration(limit - began)} after everything healed {_joined(late, len(systems))}"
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
