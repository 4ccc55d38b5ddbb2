"""The rows of the table of costs: the latest actions, and what each cost each service.

They are the steps of the run's report, so they take too long to be made for every frame. `CostRows` decides when.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from itertools import takewhile
from typing import TYPE_CHECKING, NamedTuple

from playground.debug.travel.keyframes import progress_of
from playground.runs.narration.story.episode import MOST_ACTIONS
from playground.status.response import Stage
from playground.status.slow_threshold import SLOW_THRESHOLD
from playground.status.values import Line
from tui.dashboard.action_names import names_of_actions
from tui.dashboard.narrative import is_action, lines_of
from tui.frame.screen_time import ScreenTime
from tui.live.live import LiveRun

if TYPE_CHECKING:
    from playground.runs.reports.cost_cells import Fact
    from playground.runs.reports.incident import Step

MOST_ROWS = MOST_ACTIONS

STAYS = 0.5
"""Seconds of screen time for which the rows are used again while time runs, unless an outage begins or ends."""
LEAST_PROGRESS = 20_000
"""In slow motion they also stay until so much virtual time has passed (us)."""


class CostRow(NamedTuple):
    """One action, or several that came together."""

    time: range
    """From the action to the next one (us)."""
    names: tuple[str, ...]
    """What was done, from long to short."""
    cells: dict[str, list[Fact]]
    """By service: what followed, the worst first."""

    @property
    def is_open(self) -> bool:
        """Whether one of its facts can change although nothing new happens."""
        return any(fact.is_open for cell in self.cells.values() for fact in cell)

    def worst(self, preferred: str) -> str:
        """Return the service that the action has cost most. The `preferred` one wins a tie."""

        def severity(service: str) -> tuple[int, int, bool]:
            fact = self.cells[service][0]
            return fact.weight, fact.size, service == preferred

        return max(self.cells, key=severity)


class CostRows:
    """Keeps the rows of one run from picture to picture."""

    def __init__(self, run: LiveRun, time: ScreenTime) -> None:
        self._run = run
        self._time = time
        self._rows: list[CostRow] = []
        self._made_at = 0.0, 0
        """The screen time and the instant at which the rows were made."""
        self._made_for: Hashable = None
        self._progress: tuple[int, ...] = ()
        self._counts: Hashable = None

    def of(self, services: tuple[str, ...]) -> list[CostRow]:
        """Return the latest rows, oldest first. They are exact whenever time stands."""
        run = self._run
        if not run.monitor.episode.actions:
            return []

        # The tiles name what is down in every frame, and the table must not contradict them.
        down = [run.readings.of(service).outcome.down for service in services]
        wanted = (services, len(run.session.interventions), *down)
        if wanted != self._made_for or self._is_outdated(services):
            self._rows = rows_so_far(run, services)
            self._made_at = self._time.seconds, run.now
            self._made_for = wanted
            self._progress = progress_of(run.session)
            self._counts = _counts(run, services)
        return self._rows

    def _is_outdated(self, services: Sequence[str]) -> bool:
        if self._time.is_still:
            return self._progress != progress_of(self._run.session)
        shown_at, instant = self._made_at
        if self._time.seconds - shown_at < STAYS or self._run.now - instant < LEAST_PROGRESS:
            return False
        return any(row.is_open for row in self._rows) or self._counts != _counts(self._run, services)


def _counts(run: LiveRun, services: Sequence[str]) -> Hashable:
    """Return what changes with every new fact. While it stays and no fact is open, the rows stay true."""
    monitors = [run.monitor.services[service] for service in services]
    troubles = [(watched.meter.troubled, watched.harm.stale, watched.harm.lost) for watched in monitors]
    # Waits grow without any event.
    is_unsettled = any(watched.meter.overdue(run.now) or watched.meter.consumer_delay(run.now) for watched in monitors)
    is_unsettled |= any(run.readings.of(service).outcome.fullness for service in services)
    return run.monitor.told, run.now if is_unsettled else 0, *troubles


def rows_so_far(run: LiveRun, services: Sequence[str]) -> list[CostRow]:
    """Make the latest rows for this instant, oldest first."""
    # The first screen needs nothing of the reports.
    from playground.runs.reports.so_far import latest_steps

    steps = [step for step in latest_steps(run.session, run.monitor, services, MOST_ROWS) if not step.is_start]
    if not steps:
        return []

    told = takewhile(lambda line: line.at > steps[0].time.start - SLOW_THRESHOLD, lines_of(run, ()))
    actions = [line for line in told if is_action(line)]
    actions.reverse()
    return [CostRow(step.time, _names(run, step, actions), _cells(run, step)) for step in steps]


def _names(run: LiveRun, step: Step, actions: Sequence[Line]) -> tuple[str, ...]:
    """Return the story's words for the step, and then its commands. Not every command has a line in the story."""
    spans = [*step.repairs, *step.faults]
    commands = [span.command for span in spans] or [f"end of {span.command}" for span in step.ended]
    instants = {span.since for span in spans} | {span.until for span in step.ended}
    lines = [line for line in actions if line.at in instants]
    servers = [name for name in run.session.world.names if name not in run.session.spec.clients]
    in_words = names_of_actions(lines, servers) if lines else ()
    return *in_words, "; ".join(commands)


def _cells(run: LiveRun, step: Step) -> dict[str, list[Fact]]:
    from playground.runs.reports.cost_cells import Present, cell_of

    has_faults = any(span.since < run.now <= span.until for span in (*step.faults, *step.earlier))
    cells = {}
    for service, reaction in step.reactions.items():
        outcome = run.readings.of(service).outcome
        is_at_work = outcome.response.stage is Stage.WORKING
        is_full = bool(outcome.load and outcome.load.full)
        shard_noun = run.monitor.services[service].meter.shard_noun
        cells[service] = cell_of(reaction, shard_noun, Present(run.now, has_faults, is_at_work, is_full))
    return cells
