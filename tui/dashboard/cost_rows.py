"""The rows of the impact table: every action of the run, and its impact on each service.

They are the steps of the run's report, so they take too long to be made for every frame. `CostRows` decides when.
"""

from __future__ import annotations

from collections.abc import Hashable, Mapping, Sequence
from itertools import chain
from types import MappingProxyType
from typing import TYPE_CHECKING, NamedTuple
from weakref import WeakKeyDictionary

from algorithms.machine import Failed
from algorithms.units import SECOND
from playground.config import time_to_settle
from playground.debugger.time_travel import progress_of
from playground.health import Stage
from playground.language import ADD_NODE, REMOVE_NODE, parse
from playground.model import Ask, is_socket_line, verb_of
from playground.narration import MOST_ACTIONS
from playground.text import they
from tui.frame.screen_time import ScreenTime
from tui.live.live import LiveRun

if TYPE_CHECKING:
    from playground.report import Fact, Step

MOST_ROWS = MOST_ACTIONS
"""The most rows on the screen. Every update recomputes so many of the latest rows."""
MOST_UPDATED = 20
"""The most rows that an update recomputes, so that its cost does not grow with the run."""
LATE_EFFECTS = 10 * SECOND
"""For so long after its step, a row can still get an effect such as the removal of a dead node (us)."""

STAYS = 0.5
"""Seconds of screen time for which the rows are used again while time runs, unless an outage begins or ends."""
OLDER_STAY = 4.0
"""The same for the rows before the latest `MOST_ROWS`."""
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
    severity: tuple[int, ...] = (0, 0)
    """A key by which the row with the highest impact is the greatest."""
    nodes: frozenset[str] = frozenset()
    """The nodes that the action names, or whose faults it ends."""
    reactions: Mapping[str, range] = MappingProxyType({})
    """By service: the time from the action to the next one that can affect the service. It is empty if this cannot."""
    is_final: bool = False
    """Whether it can no longer change."""
    severities: Mapping[str, tuple[int, ...]] = MappingProxyType({})
    """The `severity` of the impact on each service."""
    commands: frozenset[int] = frozenset()
    """The numbers of the action's commands among the session's interventions."""
    is_repair: bool = False
    """Whether the action only ends faults."""
    returned: tuple[str, ...] = ()
    """The nodes that it has restarted or resumed."""

    @property
    def is_open(self) -> bool:
        """Whether one of its facts can change although nothing new happens."""
        return any(fact.is_open for cell in self.cells.values() for fact in cell)

    def worst(self, preferred: str) -> str:
        """Return the service on which the action had the highest impact. The `preferred` one wins a tie."""

        def rank(service: str) -> tuple[tuple[int, ...], int, bool]:
            # Without any impact, a service in which something has changed is the more interesting one.
            weight = max(fact.weight for fact in self.cells[service])
            return self.severities.get(service, ()), weight, service == preferred

        return max(self.cells, key=rank)


class _Count(NamedTuple):
    """The number of rows of a run when it had so many commands."""

    commands: int
    rows: int
    valid_until: int | None = None
    """The instant of the last command, if they were counted then. A fault's end is a step only once time has passed."""


_COUNTS: WeakKeyDictionary[LiveRun, _Count] = WeakKeyDictionary()


def count_rows(run: LiveRun) -> int:
    """Return the number of rows. This is cheap enough for every frame."""
    commands = run.session.interventions
    known = _COUNTS.get(run, _Count(commands=0, rows=0))
    if known.commands == len(commands) and known.valid_until in (None, run.now):
        return known.rows

    count = known._replace(commands=len(commands))
    new_commands = commands[known.commands :]
    if known.valid_until is not None or not all(is_socket_line(command.text) for command in new_commands):
        from playground.live_report import count_actions  # The first screen needs nothing of the reports.

        valid_until = run.now if commands[-1].at == run.now else None
        count = _Count(len(commands), count_actions(run.recorder), valid_until)
    _COUNTS[run] = count
    return count.rows


class CostRows:
    """Keeps the rows of one run from picture to picture."""

    def __init__(self, run: LiveRun, time: ScreenTime) -> None:
        self._run = run
        self._time = time
        self._rows: list[CostRow] = []
        self._made_at = 0.0, 0
        """The screen time and the instant at which the rows were made."""
        self._older_made_at = 0.0
        """The screen time at which the rows before the latest `MOST_ROWS` were made."""
        self._are_older_outdated = False
        self._services: tuple[str, ...] = ()
        self._made_for: Hashable = None
        self._progress: tuple[int, ...] = ()
        self._counts: Hashable = None

    def of(self, services: tuple[str, ...]) -> list[CostRow]:
        """Return all rows, oldest first. They are exact whenever time stands."""
        run = self._run
        count = count_rows(run)
        if not count:
            return []
        if services != self._services:
            self._services = services
            self._rows = []

        # The tiles name what is down in every frame, and the table must not contradict them.
        down = [run.readings.of(service).outcome.down for service in services]
        wanted = (services, count, len(run.session.interventions), *down)
        are_older_due = self._time.is_still or self._time.seconds - self._older_made_at >= OLDER_STAY
        if wanted != self._made_for:
            self._update(count, with_older=are_older_due or any(row.is_open for row in self._rows[:-MOST_ROWS]))
            self._made_for = wanted
        elif (are_older_due and self._are_older_outdated) or self._is_outdated(services):
            self._update(count, with_older=are_older_due)
        return self._rows

    def _update(self, count: int, with_older: bool) -> None:
        """Recompute the latest of the `count` rows, and if `with_older` is set, all that can have changed."""
        run = self._run
        first = min(count - MOST_ROWS, len(self._rows) - 1)  # The last known row has ended since.
        unsettled = next((place for place, row in enumerate(self._rows) if not row.is_final), count)
        if with_older:
            first = min(first, max(unsettled, count - MOST_UPDATED))
            self._older_made_at = self._time.seconds
        self._are_older_outdated = not with_older and unsettled < first

        first = max(0, first)
        self._rows = [*self._rows[:first], *rows_so_far(run, self._services, count - first)]
        self._made_at = self._time.seconds, run.now
        self._progress = progress_of(run.session)
        self._counts = _counts(run, self._services)

    def _is_outdated(self, services: Sequence[str]) -> bool:
        if self._time.is_still:
            return self._progress != progress_of(self._run.session)
        shown_at, instant = self._made_at
        if self._time.seconds - shown_at < STAYS or self._run.now - instant < LEAST_PROGRESS:
            return False
        return any(row.is_open for row in self._rows[-MOST_UPDATED:]) or self._counts != _counts(self._run, services)


def _counts(run: LiveRun, services: Sequence[str]) -> Hashable:
    """Return what changes with every new fact. While it stays and no fact is open, the rows stay true."""
    monitors = [run.monitor.services[service] for service in services]
    troubles = [(watched.meter.troubled, watched.harm.stale, watched.harm.lost) for watched in monitors]
    # Waits grow without any event.
    is_unsettled = any(watched.meter.overdue(run.now) or watched.meter.consumer_delay(run.now) for watched in monitors)
    is_unsettled |= any(run.readings.of(service).outcome.fullness for service in services)
    return run.monitor.told, run.now if is_unsettled else 0, *troubles


def rows_so_far(run: LiveRun, services: Sequence[str], most: int = MOST_ROWS) -> list[CostRow]:
    """Make the latest rows for this instant, oldest first."""
    # The first screen needs nothing of the reports.
    from playground.live_report import recent_steps
    from tui.dashboard.step_names import names_of_step

    settled_before = run.now - time_to_settle(run.session.spec, LATE_EFFECTS)
    rows = []
    steps, without_effect = recent_steps(run.recorder, services, most)
    for step in steps:
        if step.is_start:
            continue
        cells = _cells(run, step, has_effect=step.time.start not in without_effect)
        spans = (*step.faults, *step.repairs, *step.ended)
        nodes = frozenset(chain.from_iterable(span.targets for span in spans))
        reaction_times = {service: reaction.time for service, reaction in step.reactions.items()}
        row = CostRow(
            time=step.time,
            names=names_of_step(run.session, step),
            cells=cells,
            severity=step.impact.severity,
            nodes=nodes,
            reactions=reaction_times,
            commands=frozenset(span.place for span in (*step.faults, *step.repairs)),
            severities={service: reaction.impact.severity for service, reaction in step.reactions.items()},
            is_repair=step.is_repair,
            returned=_returned_nodes(step),
        )
        ends = [time.stop for time in row.reactions.values()]
        ends += [fault.until for fault in step.faults]
        rows.append(row._replace(is_final=max(ends) < settled_before and not row.is_open))
    return rows


def _returned_nodes(step: Step) -> tuple[str, ...]:
    from playground.record import stopped_nodes

    if not step.is_repair:
        return ()
    stopped = {name for fault in step.ended for name in stopped_nodes(fault.parts, fault.since)}
    return tuple(sorted(stopped))


def _unchanged_vote(run: LiveRun, step: Step, service: str) -> str:
    """Explain why adding or removing a node has not affected a service with voters. Return "" for any other step."""
    voters = run.session.state(service).voters
    if not (voters and run.session.system(service).inspection.roles):
        return ""
    for fault in step.faults:
        command = parse(run.session.interventions[fault.place].text)
        verb = verb_of(command.request) if isinstance(command, Ask) else ""
        if verb == REMOVE_NODE and (kept := [name for name in fault.targets if name in voters]):
            return they(kept, "is still a voter", "are still voters")
        if verb == ADD_NODE and (outside := [name for name in fault.targets if name not in voters]):
            return they(outside, "is not a voter", "are not voters")
    return ""


def _cells(run: LiveRun, step: Step, *, has_effect: bool) -> dict[str, list[Fact]]:
    from playground.record import Weight, stopped_nodes
    from playground.report import Fact, Present, cell_of

    has_faults = any(span.since < run.now <= span.until for span in (*step.faults, *step.earlier))
    # A kill ends a pause of its node, but repairs nothing.
    is_stop = any(stopped_nodes(fault.parts, fault.since) for fault in step.faults)
    is_repair = (bool(step.ended) and not is_stop) or any(repair.targets for repair in step.repairs)
    rejecting = _rejecting_services(run, step)
    cells = {}
    for service, reaction in step.reactions.items():
        outcome = run.readings.of(service).outcome
        is_at_work = outcome.response.stage is Stage.WORKING
        is_full = bool(outcome.load and outcome.load.full)
        shard_noun = run.monitor.services[service].meter.shard_noun
        present = Present(run.now, has_faults, is_at_work, is_full, is_repair, has_effect, len(outcome.down))
        facts = cell_of(reaction, shard_noun, present)
        is_unaffected = has_effect and not reaction.is_touched and run.now in step.time
        if is_unaffected and (reason := _unchanged_vote(run, step, service)):
            (fact,) = facts
            facts = [fact._replace(wordings=(f"{fact.wordings[0]} ({reason})", reason), terse=fact.wordings)]
        if service in rejecting:
            facts = [Fact(Weight.CHANGE, ("change was rejected", "rejected")), *(fact for fact in facts if fact.weight)]
        cells[service] = sorted(facts, key=lambda fact: -fact.weight)
    return cells


def _rejecting_services(run: LiveRun, step: Step) -> set[str]:
    """Return the services that have rejected a request of the step, such as a change of voters without a quorum."""
    places = [fault.place for fault in step.faults if fault.services]
    if not places:
        return set()
    answers = run.session.answers
    answers.copy_outcomes_from(run.session.world)
    ids = answers.ids_by_place()
    rejecting = set()
    for number in (ids[place] for place in places if place in ids):
        ask = answers.requests[number]
        is_consumer = verb_of(ask.request) == "consume"  # That request lasts until the consumer stops.
        if not is_consumer and isinstance(answers.outcome(number), Failed):
            rejecting.add(ask.service or "")
    return rejecting
