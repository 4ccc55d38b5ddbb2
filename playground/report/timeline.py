"""Words the course of a run: as one list of events in order of time, and as an entry for each step.

`incident` divides the run into *steps*. A step begins with a fault or a repair, and has each service's *reaction*.
`step_events` dates what a reaction consists of, such as elections and moves. Reports print `event_list`, in which each
event has its own time, beside the `outage_table`. `Course.by_step` groups the same events and incidents by step, for
JSON and for a cell of the dashboard's impact table.

A *moment* is a command or an observation of the scenario. The moments that belong to no step, such as typed requests,
become *asides*: one-line entries between the steps. Without -v, a long run shows only its worst steps. Times are
microseconds.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from algorithms.machine import counted
from playground.cluster import StepWarning
from playground.health import CLIENT_IDLE_TIME, SLOW_THRESHOLD
from playground.record import (
    LOST,
    Dated,
    FaultSpan,
    Moment,
    Overview,
    RunRecord,
    StepKind,
    acknowledged_at,
    harm_of_check,
    instant,
    with_time,
)
from playground.report.incident import Reaction, Step, steps_of
from playground.report.leader_notes import leader_note
from playground.report.member_remarks import member_remarks, place_of
from playground.report.moments import asides, shown_answer
from playground.report.outage_table import incident_sentences, is_listed
from playground.report.step_events import Event, EventWriter
from playground.report.step_labels import step_heading
from playground.text import listed

MOST_STEPS = 8
"""The most steps with faults that a brief report of a run under load shows."""
WORST_STEPS = 5
"""How many steps it shows of a run that has more."""
MOST_ASIDES = 40
"""The most asides in a brief report. Of more, only the first and the last ones are shown.

A run without load has a line or two for each step, so this is also its limit in place of `MOST_STEPS`."""

AT_THE_END = "end"
"""Stands in the place of a time, for a state that remained when the run ended."""

_LAST = 2**63
"""The sort key of such a state. It follows even the expectations that were checked after the final healing."""


class Entry(NamedTuple):
    """One step or aside of the timeline, in words."""

    time: str
    heading: str
    lines: Sequence[tuple[str, str]]
    """The sentences below the heading, each after the name of its service or an empty string."""
    outcome: str = ""
    """What fits beside the heading: the answer to a request, or that a fault has done no harm."""
    is_aside: bool = False
    """Whether it is a request or an observation, which lies within the step above it."""

    @property
    def first_line(self) -> str:
        """The heading, with the outcome if there is one."""
        return f"{self.heading} → {self.outcome}" if self.outcome else self.heading

    def lines_with_services(self) -> Iterator[tuple[str, str]]:
        """Yield the `lines`, with the service's name before each of its sentences and not only before the first."""
        service = ""
        for label, sentence in self.lines:
            service = label or service
            yield service, sentence


class Timeline(NamedTuple):
    """The entries of a run, in order of time."""

    entries: Sequence[Entry]
    left_out: str = ""
    """A sentence on the steps that have no entry."""
    omitted_faults: int = 0
    """The number of faults in those steps."""
    has_one_service: bool = False


class _PlacedEntry(NamedTuple):
    """An entry with its sort key. Entries of one instant follow the order of their moments."""

    at: int
    moment_index: int
    entry: Entry
    is_event: bool = False
    """Whether it follows the moment with that index, and is not the moment's own entry."""


class _WordedStep(NamedTuple):
    """A step with its heading and its events."""

    step: Step
    moment_indices: Sequence[int]
    heading: str
    answer: str
    """The response to a change that the step requested, if that did not succeed or has received records."""
    events: Sequence[Event]


class Course(NamedTuple):
    """The steps that a report shows, in words, from which both `event_list` and `by_step` are made."""

    overview: Overview
    steps: Sequence[_WordedStep]
    moments: Sequence[Moment]
    verbose: bool
    omitted_faults: int = 0

    def event_list(self) -> Timeline:
        """Return the steps, their events and the asides, each at its own time."""
        placed = []
        covered: set[int] = set()
        for worded in self.steps:
            step = worded.step
            if step.faults or _is_notable_repair(step):
                entry = Entry(instant(step.time.start), worded.heading, (), worded.answer)
                placed.append(_PlacedEntry(step.time.start, min(worded.moment_indices, default=-1), entry))
                covered.update(worded.moment_indices)
        placed += self._event_entries()
        return self._timeline(placed, covered)

    def _event_entries(self) -> Iterator[_PlacedEntry]:
        last_requests = {
            moment.at: index for index, moment in enumerate(self.moments) if moment.kind is StepKind.REQUEST
        }
        for worded in self.steps:
            # An event follows the commands of its own step, and precedes later faults of the same instant.
            index = max(worded.moment_indices, default=-1)
            for at, service, text in worded.events:
                if service and len(self.overview.experiences) > 1:
                    text = f"{self.overview.label_of(service)}: {text}"
                time = AT_THE_END if at is None else instant(at)
                entry = Entry(time, text, (), is_aside=True)
                if at is None:
                    yield _PlacedEntry(_LAST, index, entry)
                else:  # A request of the same instant may be its cause.
                    yield _PlacedEntry(at, max(index, last_requests.get(at, -1)), entry, is_event=True)

    def by_step(self) -> Timeline:
        """Return an entry for each step, with its incidents and events below it, and the asides between them."""
        placed = []
        covered: set[int] = set()
        for worded in self.steps:
            step = worded.step
            entry = _step_entry(worded, self.overview)
            if step.faults or entry.lines or entry.outcome:
                placed.append(_PlacedEntry(step.time.start, min(worded.moment_indices, default=-1), entry))
                covered.update(worded.moment_indices)
        return self._timeline(placed, covered)

    def _timeline(self, placed: Sequence[_PlacedEntry], covered: Collection[int]) -> Timeline:
        moments = self.moments
        left_out = ""
        if self.omitted_faults:
            covered = {*covered, *(index for index, moment in enumerate(moments) if moment.kind is StepKind.REPAIR)}
            others = counted(self.omitted_faults, "fault")
            left_out = f"Showing the {len(self.steps)} worst periods; use -v to see the other {others}."
        everything = [*placed, *_aside_entries(moments, covered, verbose=self.verbose)]
        everything.sort(key=lambda item: (item.at, item.moment_index, item.is_event))
        entries = [item.entry for item in everything]
        return Timeline(entries, left_out, self.omitted_faults, len(self.overview.experiences) == 1)


# ---------------------------------------------------------------- choosing and ordering the entries


def lost_write_times(result: RunRecord) -> dict[str, Sequence[int]]:
    """Return, by service, when the writes were acknowledged that the checks have found to be lost."""
    lost_at: dict[str, Sequence[int]] = {}
    for check in result.checks:
        if harm_of_check(check.name) == LOST:
            lost_at[check.service] = acknowledged_at(check)
    return lost_at


def unused_nodes(result: RunRecord) -> list[StepWarning]:
    """Return the remarks that stand under an `add node` or a `remove node`; none if the timeline may omit steps."""
    if result.overview is None or result.account is None or len(result.overview.faults) > MOST_STEPS:
        return []
    return [remark for remark in result.shortfalls if place_of(remark, result.account.moments) is not None]


def course_of(
    overview: Overview,
    steps: Sequence[Step],
    moments: Sequence[Moment] = (),
    unused: Sequence[StepWarning] = (),
    assumed: Collection[str] = (),
    *,
    verbose: bool,
) -> Course:
    """Choose the steps to show, and word them.

    `unused` are the remarks of `unused_nodes`. `assumed` are the topics of the assumptions that the report states.
    """
    writer = EventWriter(overview, steps, assumed, verbose=verbose)
    shown = list(steps)
    is_quiet_start = shown[0].is_start and not _is_eventful(shown[0])
    if is_quiet_start and (overview.faults or not overview.has_load):
        del shown[0]

    limit = MOST_STEPS if overview.has_load else MOST_ASIDES
    if sum(bool(step.faults) for step in shown) > limit and not verbose:
        shown = worst_steps(shown)
    omitted_faults = sum(len(step.faults) for step in steps) - sum(len(step.faults) for step in shown)
    worded = [_worded(step, overview, writer, moments, unused) for step in shown]
    return Course(overview, worded, moments, verbose, omitted_faults)


def entries_of(overview: Overview, steps: Sequence[Step]) -> Iterator[Entry]:
    """Yield a verbose entry for every step, including the steps that a timeline omits as uneventful."""
    writer = EventWriter(overview, steps, assumed=(), verbose=True)
    for step in steps:
        yield _step_entry(_worded(step, overview, writer, moments=(), unused=()), overview)


def report_steps(
    overview: Overview, moments: Sequence[Moment], lost_at: Mapping[str, Sequence[int]] | None
) -> list[Step]:
    """Divide a run into the steps that its timeline and its phase table share."""
    places = {span.place for span in _faults_after_asides(moments)}
    apart = {fault for fault in overview.faults if fault.is_command and fault.place in places}
    return steps_of(overview, apart, lost_at)


def _faults_after_asides(moments: Sequence[Moment]) -> Iterator[FaultSpan]:
    """Yield the faults that follow a request or an observation. Each begins a new step, however short the time is."""
    follows_aside = False
    for moment in moments:
        if moment.span and follows_aside:
            yield moment.span
        if moment.kind is not StepKind.REPAIR:
            follows_aside = moment.span is None


def _is_notable_repair(step: Step) -> bool:
    """Return whether a repair needs a line, although the heading of each fault has its duration.

    That duration is for the last of the fault's nodes, and does not show that an incident followed the repair.
    """
    reactions = step.reactions.values()
    is_partial = bool(step.repairs) and not step.ended and any(reaction.is_touched for reaction in reactions)
    has_incidents = any(not incident.is_minor for reaction in reactions for incident in reaction.incidents)
    return step.is_repair and (is_partial or has_incidents)


def _is_eventful(start: Step) -> bool:
    """Return whether the time before the first fault is worth an entry.

    Slow requests do not count: the first ones are often slow, because clients have yet to find their servers.
    """
    if start.impact._replace(delayed=0).weight or start.events:
        return True
    return any(reaction.elected or reaction.load.calm for reaction in start.reactions.values())


def worst_steps(steps: Sequence[Step]) -> list[Step]:
    """Return the `WORST_STEPS` with the most impact, in order of time."""
    worst_first = sorted(steps, key=lambda step: step.impact.severity, reverse=True)
    return sorted(worst_first[:WORST_STEPS], key=lambda step: step.time.start)


def _worded(
    step: Step, overview: Overview, writer: EventWriter, moments: Sequence[Moment], unused: Sequence[StepWarning]
) -> _WordedStep:
    indices = list(_moment_indices(step, moments))
    heading = step_heading(step, overview.until)
    if note := leader_note(step, overview):
        heading += f" ({note})"
    answer = "; ".join(filter(None, (shown_answer(moments[index]) for index in indices)))
    remarks = [remark for remark in member_remarks(unused, moments) if remark.place in indices]
    return _WordedStep(step, indices, heading, answer, writer.events(step, remarks))


def _moment_indices(step: Step, moments: Sequence[Moment]) -> Iterator[int]:
    """Yield the indices of the step's commands among the moments."""
    places = {fault.place for fault in step.faults}
    for index, moment in enumerate(moments):
        is_own_repair = moment.kind is StepKind.REPAIR and any(repair.since == moment.at for repair in step.repairs)
        if is_own_repair or (moment.span and moment.span.place in places):
            yield index


def _aside_entries(moments: Sequence[Moment], covered: Collection[int], *, verbose: bool) -> Iterator[_PlacedEntry]:
    """Word the moments that no step has `covered`. Of too many, one line takes the place of those in the middle."""
    lines = list(asides(moments, covered, verbose))
    if len(lines) > MOST_ASIDES and not verbose:
        kept_at_each_end = MOST_ASIDES // 2
        hidden = lines[kept_at_each_end:-kept_at_each_end]
        hint = f"(-v adds {counted(len(hidden), 'line')} of requests and observations from here on)"
        lines[kept_at_each_end:-kept_at_each_end] = [hidden[0]._replace(text=hint, outcome="")]

    for aside in lines:
        entry = Entry(instant(aside.at), aside.text, lines=(), outcome=aside.outcome, is_aside=True)
        yield _PlacedEntry(aside.at, aside.place, entry)


# ---------------------------------------------------------------- the entry of a step


def _step_entry(worded: _WordedStep, overview: Overview) -> Entry:
    step = worded.step
    lines = [("", _timed(event, step)) for event in worded.events if not event.service]
    for service, reaction in step.reactions.items():
        incidents = [incident for incident in reaction.incidents if is_listed(incident, overview)]
        sentences = [sentence for incident in incidents for sentence in incident_sentences(incident, overview)]
        sentences += [_timed(event, step) for event in worded.events if event.service == service]
        label = overview.label_of(service)
        for sentence in sentences:
            lines.append((label, sentence))
            label = ""

    outcome = worded.answer
    has_impact = bool(step.impact.weight or step.events)
    if overview.has_load and not (has_impact or outcome or step.is_repair):
        outcome = _harmless_outcome(step, overview)
    return Entry(instant(step.time.start), worded.heading, lines, outcome)


def _timed(event: Event, step: Step) -> str:
    """Format an event with its time, unless that is the time of its step."""
    if event.at is not None and instant(event.at) == instant(step.time.start):
        return event.sentence
    return with_time(Dated(event.at, event.sentence))


def _harmless_outcome(step: Step, overview: Overview) -> str:
    """Say what can be said of a step without new harm. That is nothing if it is too short to show any."""
    duration = len(step.time)
    touched = {service: reaction for service, reaction in step.reactions.items() if reaction.is_touched}
    if not touched:
        return "no effect"
    if duration < SLOW_THRESHOLD:
        return ""

    outcome = _calm_words(list(touched.values()), duration)
    if outcome and len(touched) < len(step.reactions):  # The others may suffer from an earlier step.
        return f"{listed([overview.label_of(service) for service in touched])}: {outcome}"
    return outcome


def _calm_words(reactions: Sequence[Reaction], duration: int) -> str:
    if any(reaction.is_harmed_already for reaction in reactions):
        return "no new outage"
    if any(reaction.figures.requests for reaction in reactions):
        if any(reaction.has_older_waits for reaction in reactions):
            return "new requests are served normally"
        return "requests are served normally"
    return "no traffic" if duration >= CLIENT_IDLE_TIME else ""
