"""Runs a scenario for callers that need only its recording, such as `playground why` and `playground trace`.

Checkers and meters take more than half the time of a run. They only observe, so the recording is the same without
them, unless the timing of a step depends on what they find.
"""

from collections.abc import Callable, Generator, Iterator

from msgspec.structs import replace

from nodes.observation import Observer, Watch
from playground.cluster import Recording, Session
from playground.model import Expect, ExpectFor, Let, Line, Show, Sometimes, Wait, WaitUntil, asks
from playground.runner.run import Run, is_simulated
from playground.scripts.conditions import ANSWERS
from playground.scripts.files import Scenario, reject_oversized
from playground.scripts.steps import Script


def recording_of(scenario: Scenario, given: str = "", look: Callable[[Session], None] | None = None) -> Recording:
    """Run a scenario through its settle phase, and return the recording. Raises BadInput or Crash.

    `given` is as in `Run`. `look` is called with the session at intervals and at the end, and must not change it.
    """
    kind = Run if _depends_on_observers(scenario) else _UncheckedRun
    with kind.guarded(scenario, given=given) as run:
        reject_oversized(run.scenario)
        for _ in run.go_on():
            if look is not None:
                look(run.session)
        if look is not None:
            look(run.session)
        return run.recording


def _depends_on_observers(scenario: Scenario) -> bool:
    """Return whether the recording of a scenario could differ without checkers and meters."""
    if not is_simulated(scenario.spec):  # The recording of a user's program includes data from its checkers.
        return True
    if scenario.brief_fault is not None:  # The meters end its last wait.
        return True
    # A `sometimes` step counts as waiting, because other waiting steps wake up whenever it does.
    waiting = (line.step for line in scenario.lines if isinstance(line.step, WaitUntil | ExpectFor | Sometimes))
    return any(asks(step.condition, tuple(ANSWERS)) for step in waiting)


class _UncheckedRun(Run):
    """A run without checkers, meters or a digest. It has a recording, but no valid result."""

    def __init__(
        self,
        scenario: Scenario,
        seed: int | str | None = None,
        given: str = "",
        observers: tuple[Observer | Watch, ...] = (),
    ) -> None:
        super().__init__(replace(scenario, is_measured=False), seed, given, observers)
        scenario = self.scenario
        schedule = scenario.fault_schedule(self.seed)
        self._script = _UncheckedScript(self.session, scenario.lines, scenario.where, schedule)

    def _internal_observers(self) -> Iterator[Observer | Watch]:
        return iter(())

    def _attach_checkers(self) -> None:
        """Attach none, and stop recording the histories, which only checkers and reports read."""
        for service in self._checked:
            self.session.world.remove_observer(service.history.observe)

    def reconsider(self, lines: tuple[Line, ...]) -> None:
        """Skip the closing expectations, like all others."""


class _UncheckedScript(Script):
    """A script that skips `expect` and `show`, which would start a second run with meters to find a metric.

    Removing their lines would change the run, because even such a step waits for the end of a fault with a duration.
    """

    def _run_passive_step(
        self, line: Line, step: Wait | WaitUntil | Expect | ExpectFor | Sometimes | Let | Show
    ) -> Generator[int]:
        if not isinstance(step, Expect | Show):
            yield from super()._run_passive_step(line, step)
