"""Words a run like the timeline of an incident: each fault in order, and what each service did after it.

`incident` divides the run into *steps*. A step begins with a fault or a repair, and has each service's *reaction*: its
outages, elections and failed requests. This file turns each step into an `Entry`, and `layout` prints the entries.

A *period* is a group of outages that one sentence describes. A *moment* is a command or an observation of the scenario.
The moments that belong to no step, such as typed requests, become *asides*: one-line entries between the steps.

`timeline_of` chooses the steps to show, has `_StepWriter` word them, and merges in the asides. Two rules keep the
result short: nothing is said twice, and without -v a long run shows only its worst steps. Times are microseconds.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.figures.measure.service_context import SEVERAL
from playground.figures.record import Period
from playground.figures.words.load import busiest_sentence, step_sentences
from playground.figures.words.moves import REASSIGNMENT, has_reassignment, move_sentences
from playground.figures.words.outages import instant, main_phases, of_period, told_phases
from playground.figures.words.sentences import (
    LONGEST_ERROR,
    behind_words,
    format_unavailability,
    held_back_words,
    request_words,
)
from playground.io.escaping import brief, visible
from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.commands.step_warnings import StepWarning
from playground.runs.playing.account import Kind, Moment
from playground.runs.playing.overview import Overview
from playground.runs.playing.result import RunResult
from playground.runs.playing.weaknesses import HARMS, LOST
from playground.runs.reports.incident import Reaction, Step, steps_of
from playground.runs.reports.member_remarks import MemberRemark, member_remarks, place_of
from playground.runs.reports.moments import asides, refusal
from playground.status.causes import Cause, Reason
from playground.status.slow_threshold import CLIENT_IDLE_TIME, SLOW_THRESHOLD
from playground.status.words import lasting, listed

MOST_STEPS = 8
"""The most steps with faults that a brief report of a run under load shows, and the most faults in a heading."""
WORST_STEPS = 5
"""How many steps it shows of a run that has more."""
MOST_PERIODS = 4
"""The most sentences in one step on the outages of a service, or on the cluster's own events. The rest is summed up."""
MOST_NAMED = 3
"""How many faults a heading names, where it has too many to name all."""
STOPPING_COMMANDS = ("kill ", "power-loss ", "shut down ")
"""Prefixes of the commands that take a node down."""
MOST_ASIDES = 40
"""The most asides in a brief report. Of more, only the first and the last ones are shown.

A run without load has a line or two for each step, so this is also its limit in place of `MOST_STEPS`."""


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


class Timeline(NamedTuple):
    """The entries of a run, in order of time."""

    entries: Sequence[Entry]
    left_out: str = ""
    """A sentence on the steps that have no entry."""


class _PlacedEntry(NamedTuple):
    """An entry with its sort key. Entries of one instant follow the order of their moments."""

    at: int
    moment_index: int
    entry: Entry


# ---------------------------------------------------------------- choosing and ordering the entries


def timeline_of_run(result: RunResult, verbose: bool) -> Timeline:
    """Build the timeline of a finished run, with its lost writes. It is empty for programs and real clients."""
    if result.overview is None:
        return Timeline(())
    moments = result.account.moments if result.account else ()
    assumed = [assumption.topic for assumption in result.assumptions]
    return timeline_of(result.overview, verbose, moments, _lost_writes(result), unused_nodes(result), assumed)


def _lost_writes(result: RunResult) -> dict[str, Sequence[int]]:
    """Return, by service, when the writes were acknowledged that the checks have found to be lost."""
    lost_at: dict[str, Sequence[int]] = {}
    for check in result.checks:
        name_without_service = check.name.rpartition(":")[2]
        if HARMS.get(name_without_service) != LOST:
            continue
        if check.began_at:
            lost_at[check.service] = check.began_at
        else:
            lost_at[check.service] = [finding.at for finding in check.findings if finding.lasting and finding.at]
    return lost_at


def unused_nodes(result: RunResult) -> list[StepWarning]:
    """Return the remarks that stand under an `add node` or a `remove node`; none if the timeline may omit steps."""
    if result.overview is None or result.account is None or len(result.overview.faults) > MOST_STEPS:
        return []
    return [remark for remark in result.shortfalls if place_of(remark, result.account.moments) is not None]


def timeline_of(
    overview: Overview,
    verbose: bool,
    moments: Sequence[Moment] = (),
    lost_at: Mapping[str, Sequence[int]] | None = None,
    unused: Sequence[StepWarning] = (),
    assumed: Collection[str] = (),
) -> Timeline:
    """Build the timeline from a run's steps, with the other `moments` as asides between them.

    `lost_at` says, by service, when lost writes were acknowledged. `unused` are the remarks of `unused_nodes`.
    `assumed` are the topics of the assumptions that the report states above the timeline.
    """
    steps = steps_of(overview, set(_faults_after_asides(moments)), lost_at)
    writer = _StepWriter(overview, steps, assumed, verbose=verbose)

    is_quiet_start = steps[0].is_start and not _is_eventful(steps[0])
    if is_quiet_start and (overview.faults or not overview.has_load):
        del steps[0]

    left_out = ""
    limit = MOST_STEPS if overview.has_load else MOST_ASIDES
    steps_with_faults = [step for step in steps if step.faults]
    if len(steps_with_faults) > limit and not verbose:
        steps, left_out = _keep_worst(steps)
        moments = [moment for moment in moments if moment.kind is not Kind.REPAIR]

    placed, moments_in_steps = _step_entries(steps, writer, moments, unused)
    placed += _aside_entries(moments, moments_in_steps, verbose=verbose)
    placed.sort(key=lambda item: (item.at, item.moment_index))
    return Timeline([item.entry for item in placed], left_out)


def _faults_after_asides(moments: Sequence[Moment]) -> Iterator[FaultSpan]:
    """Yield the faults that follow a request or an observation. Each begins a new step, however short the time is."""
    follows_aside = False
    for moment in moments:
        if moment.span and follows_aside:
            yield moment.span
        if moment.kind is not Kind.REPAIR:
            follows_aside = moment.span is None


def _is_eventful(start: Step) -> bool:
    """Return whether the time before the first fault is worth an entry.

    Slow requests do not count: the first ones are often slow, because clients have yet to find their servers.
    """
    has_lasting_harm, longest_outage, _ = start.harm
    if has_lasting_harm or longest_outage or start.events:
        return True
    return any(
        reaction.figures.failed or reaction.figures.stale_reads or reaction.elected or reaction.load.calm
        for reaction in start.reactions.values()
    )


def _keep_worst(steps: Sequence[Step]) -> tuple[list[Step], str]:
    """Return the most harmful steps in order of time, and a sentence on the others."""
    worst_first = sorted(steps, key=lambda step: step.harm, reverse=True)
    kept = sorted(worst_first[:WORST_STEPS], key=lambda step: step.time.start)
    other_faults = sum(len(step.faults) for step in worst_first[WORST_STEPS:])
    return kept, f"Showing the {len(kept)} worst periods; use -v to see the other {counted(other_faults, 'fault')}."


def _step_entries(
    steps: Sequence[Step], writer: _StepWriter, moments: Sequence[Moment], unused: Sequence[StepWarning]
) -> tuple[list[_PlacedEntry], set[int]]:
    """Word the steps. Returns their entries, and the indices of the moments that these cover."""
    remarks = member_remarks(unused, moments)
    placed = []
    covered: set[int] = set()
    for step in steps:
        indices = list(_moment_indices(step, moments, covered))
        own_remarks = [remark for remark in remarks if remark.place in indices]
        entry = writer.entry(step, [moments[index] for index in indices], own_remarks)
        if step.is_repair and not entry.lines and not entry.outcome:
            continue  # The heading of its fault, or an aside, says all.
        covered.update(indices)

        is_empty_start = step.is_start and not entry.lines and not entry.outcome
        if not is_empty_start:
            placed.append(_PlacedEntry(step.time.start, min(indices, default=-1), entry))
    return placed, covered


def _moment_indices(step: Step, moments: Sequence[Moment], covered: Collection[int]) -> Iterator[int]:
    """Yield the indices of the step's commands among the moments.

    One command can be given twice at one instant, so each fault takes only one moment, and none that is `covered`.
    """
    unmatched_faults = list(step.faults)
    for index, moment in enumerate(moments):
        if moment.kind is Kind.REPAIR and any(repair.since == moment.at for repair in step.repairs):
            yield index
        elif moment.span in unmatched_faults and index not in covered:
            unmatched_faults.remove(moment.span)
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


# ---------------------------------------------------------------- wording a step


class _StepWriter:
    """Words steps in their order, and remembers enough to leave out what earlier entries have said."""

    def __init__(self, overview: Overview, steps: Sequence[Step], assumed: Collection[str], *, verbose: bool) -> None:
        self._overview = overview
        self._verbose = verbose
        self._dated_losses: Counter[str] = Counter()
        """By service: how many of its lost writes belong to some step."""
        for service in overview.experiences:
            self._dated_losses[service] = sum(len(step.reactions[service].lost) for step in steps)

        # What the entries so far have said.
        self._previous_causes: dict[str, list[Cause]] = {service: [] for service in overview.experiences}
        """By service: the causes of the outages in the previous entry."""
        self._previous_end = dict.fromkeys(overview.experiences, 0)
        """By service: when its previous reaction ended."""
        self._named_timeouts: set[tuple[str, str]] = set()
        """Each service with each timeout setting that has been named for it."""
        self._is_reassignment_known = REASSIGNMENT in assumed
        """Whether the reader has been told that Kafka moves no replica by itself."""
        self._troubled: set[str] = set()
        """The services whose latest reaction has some harm."""

    def entry(self, step: Step, commands: Sequence[Moment], remarks: Sequence[MemberRemark]) -> Entry:
        """Word the next step. Only the services to which something happens, or that have a remark, get a line."""
        run_end = self._overview.until
        lines = [("", sentence) for sentence in _event_sentences(step.events, run_end)]
        has_harm = bool(lines)
        # This asks which outages are news, so it must come before the writer remembers their causes.
        returned = self._return_words(step) if step.is_repair and self._overview.has_load else ""

        for service, reaction in step.reactions.items():
            sentences: list[str] = []
            if reaction.is_touched:
                harm = list(self._harm_sentences(service, reaction, reaction.time))
                has_harm |= bool(harm)
                sentences = [*harm, *self._move_sentences(service, reaction)]
                if reaction.load.calm:
                    sentences.append(busiest_sentence(reaction.load.calm))
                self._remember(service, reaction, has_harm=bool(harm))

            own_remarks = [remark.sentence for remark in remarks if remark.service == service]
            if own_remarks and not sentences and not self._moves_from(service, step):
                own_remarks[0] = f"No effect: {own_remarks[0]}"
            lines += _labelled(service, [*sentences, *own_remarks])

        heading = _heading(step, run_end)
        refusals = [refusal(command) for command in commands]
        outcome = "; ".join(text for text in (*refusals, returned) if text)
        if has_harm:
            heading += _still_in_force(_unrepaired(step))
        elif self._overview.has_load and not outcome and not step.is_repair:
            outcome = _harmless_outcome(step, self._troubled)
        return Entry(instant(step.time.start), heading, lines, outcome)

    def _remember(self, service: str, reaction: Reaction, *, has_harm: bool) -> None:
        self._previous_causes[service] = _main_causes(reaction.figures.periods)
        self._previous_end[service] = reaction.time.stop
        self._is_reassignment_known |= has_reassignment(reaction.moves)
        if has_harm or reaction.is_harmed_already:
            self._troubled.add(service)
        else:
            self._troubled.discard(service)

    def _moves_from(self, service: str, step: Step) -> bool:
        """Return whether data moves in the service from this step on, if only under a later one."""
        moves = self._overview.figures[service].moves
        return any(move.kind.is_data and move.gained and move.until >= step.time.start for move in moves)

    def _move_sentences(self, service: str, reaction: Reaction) -> Iterator[str]:
        figures = self._overview.figures[service]
        return move_sentences(figures, reaction.moves, reaction.time, self._verbose, self._is_reassignment_known)

    def _return_words(self, repair: Step) -> str:
        """Say how soon after a repair the outages end, apart from those whose own sentence says when."""
        waits = []
        for service, reaction in repair.reactions.items():
            earlier = (period for period in reaction.figures.periods if period.is_earlier)
            if reaction.back_at is None or any(self._is_news(service, period, reaction.time) for period in earlier):
                continue
            wait = lasting(reaction.back_at - reaction.time.start)
            waits.append(f"{wait} ({service})" if len(repair.reactions) > 1 else wait)
        return f"service recovers after {listed(waits, len(waits))}" if waits else ""

    def _harm_sentences(self, service: str, reaction: Reaction, time: range) -> Iterator[str]:
        """Yield what went wrong in one service during one step: lost writes, outages, backlogs, and then counts."""
        if reaction.lost:
            lost_in_run = self._overview.figures[service].lost_writes
            are_all_dated = lost_in_run is None or self._dated_losses[service] >= lost_in_run
            yield _lost_writes_sentence(reaction.lost, is_exact=are_all_dated)

        yield from self._outage_sentences(service, reaction, time)
        yield from step_sentences(reaction.load)
        for backlog in reaction.behind:
            yield _capitalised(behind_words(backlog))
        for backlog in reaction.held_back:
            yield _capitalised(held_back_words(backlog))

        counts = list(_election_sentences(reaction))
        if not self._has_only_typed_requests(service):
            counts += _request_sentences(reaction)
        if stale_reads := reaction.figures.stale_reads:
            verb = "is" if stale_reads == 1 else "are"
            counts.append(f"{counted(stale_reads, 'read')} {verb} stale.")
        if counts:
            yield " ".join(counts)

    def _has_only_typed_requests(self, service: str) -> bool:
        """Return whether the service has no workload. Each request then has an aside, which says how long it took."""
        return not self._overview.has_load and service in self._overview.unloaded

    def _outage_sentences(self, service: str, reaction: Reaction, time: range) -> Iterator[str]:
        """Yield a sentence for each outage and unavailability that is news, and one that sums up the minor outages."""
        run_figures = self._overview.figures[service]
        known_causes = self._previous_causes[service]

        periods = [period for period in reaction.figures.periods if self._is_news(service, period, time)]
        if self._has_only_typed_requests(service):
            periods = [period for period in periods if period.phases or period.lasts]
        minor_periods = [] if self._verbose else _minor_periods(periods)
        major_periods = [period for period in periods if period not in minor_periods]

        # Each sentence is told the cause that the one above it has named, so that it need not repeat that.
        sole_cause_above = None
        for period in major_periods:
            abridged = self._without_named_timeouts(service, period)
            sentence = of_period(abridged, run_figures.shard_noun, time, known_causes, sole_cause_above)
            # A client's name, such as c1, keeps its spelling at the start of a sentence.
            yield sentence if period.client else _capitalised(sentence)

            phases = told_phases(period, known_causes)
            sole_cause_above = phases[0].cause if len(phases) == 1 else None

        last_cause_above: list[Cause] = []
        if major_periods and not major_periods[-1].is_earlier:
            causes_of_last_period = _main_causes([major_periods[-1]])
            last_cause_above = causes_of_last_period[-1:]
        for unavailability in reaction.unavailabilities:
            yield _capitalised(format_unavailability(unavailability, run_figures, last_cause_above))

        if minor_periods:
            yield _minor_periods_sentence(minor_periods)

    def _is_news(self, service: str, period: Period, time: range) -> bool:
        """Return whether an outage gets a sentence in this step.

        It is reported where it begins, with its whole length, and again only if it gets a new cause.
        """
        if not period.is_earlier:
            return True

        follows_hidden_step = self._previous_end[service] < time.start
        if follows_hidden_step:
            return period.lasts or period.until - time.start >= SLOW_THRESHOLD
        return bool(told_phases(period, self._previous_causes[service]))

    def _without_named_timeouts(self, service: str, period: Period) -> Period:
        """Return the period without the timeout settings that earlier sentences have named, and note its own."""
        phases = []
        for phase in period.phases:
            if (service, phase.cause.timeout) in self._named_timeouts:
                phase = replace(phase, cause=replace(phase.cause, timeout=""))
            phases.append(phase)

        for phase in told_phases(period, self._previous_causes[service]):
            self._named_timeouts.add((service, phase.cause.timeout))
        return replace(period, phases=tuple(phases))


def _labelled(service: str, sentences: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Turn a service's sentences into lines of an entry. Only the first has the service's name."""
    label = service
    for sentence in sentences:
        yield label, sentence
        label = ""


def _main_causes(periods: Sequence[Period]) -> list[Cause]:
    causes: list[Cause] = []
    for period in periods:
        causes += [phase.cause for phase in main_phases(period)]
    return causes


def _minor_periods(periods: Sequence[Period]) -> list[Period]:
    """Return the outages that are only summed up, if there are too many for a sentence each.

    Of several with the same causes, only the most severe keeps its sentence.
    """
    if len(periods) <= MOST_PERIODS:
        return []

    def severity(period: Period) -> tuple[bool, bool, int]:
        return not period.is_earlier, period.lasts, period.longest

    most_major = MOST_PERIODS - 1  # The last sentence sums up the rest.
    major: dict[frozenset[Reason], Period] = {}
    for period in sorted(periods, key=severity, reverse=True):
        if len(major) < most_major:
            reasons = frozenset(phase.cause.reason for phase in main_phases(period))
            major.setdefault(reasons, period)
    return [period for period in periods if period not in major.values()]


# ---------------------------------------------------------------- an entry's first line


def _heading(step: Step, run_end: int) -> str:
    """Name what is done at the beginning of a step, in order."""
    if step.is_start:
        return "start of the run"

    repaired_at = {repair.since for repair in step.repairs}
    timed_out = [fault for fault in step.ended if fault.until not in repaired_at]
    actions = [(fault.until, _fault_ending(fault, step)) for fault in timed_out]
    actions += [(repair.since, visible(repair.command)) for repair in step.repairs]
    for fault in step.faults:
        text = _as_typed(fault)
        if fault.since < fault.until < run_end:
            text += f" for {lasting(fault.until - fault.since)}"
        actions.append((fault.since, text))
    faults = [text for _, text in sorted(actions, key=lambda action: action[0])]

    if len(faults) > MOST_STEPS:
        unnamed = len(faults) - MOST_NAMED
        faults = [*faults[:MOST_NAMED], f"{unnamed:,} more faults"]
    return "; ".join(faults)


def _fault_ending(fault: FaultSpan, step: Step) -> str:
    """Describe the end of a timed fault. Stopped nodes restart then, unless another fault keeps them down."""
    stops = [other for other in (*step.earlier, *step.faults) if other.command.startswith(STOPPING_COMMANDS)]
    still_down = {node for other in stops if other.until > fault.until for node in other.targets}
    restarts = fault.command.startswith(STOPPING_COMMANDS) and still_down.isdisjoint(fault.targets)
    event = "restart after" if restarts else "end of"
    return f'{event} "{visible(fault.command)}"'


def _as_typed(fault: FaultSpan) -> str:
    """Return the command. One that went to several services is recorded under the first, which would mislead here."""
    if len(fault.services) > 1:
        return visible(fault.command.removeprefix(f"{fault.services[0]}: "))
    return visible(fault.command)


def _unrepaired(step: Step) -> list[FaultSpan]:
    """Return the earlier faults without those that the step has partly ended, as `restart n1` does `kill n1 n2`."""
    repaired = {node for repair in step.repairs for node in repair.targets}
    return [fault for fault in step.earlier if repaired.isdisjoint(fault.targets)]


def _still_in_force(earlier_faults: Sequence[FaultSpan]) -> str:
    """Return the end of a heading that recalls the earlier faults which have not ended."""
    if not earlier_faults:
        return ""
    if len(earlier_faults) > MOST_NAMED:
        return f" ({len(earlier_faults):,} earlier faults are still active)"
    commands = "; ".join(visible(fault.command) for fault in earlier_faults)
    return f" (still active: {commands})"


def _harmless_outcome(step: Step, troubled: Collection[str]) -> str:
    """Say what can be said of a step without new harm. That is nothing if it is too short to show any."""
    duration = len(step.time)
    if duration < SLOW_THRESHOLD:
        return ""

    touched = {service: reaction for service, reaction in step.reactions.items() if reaction.is_touched}
    outcome = _calm_words(list(touched.values()), duration)
    if outcome and any(service not in touched for service in troubled):  # Those suffer from an earlier step.
        return f"{listed(list(touched))}: {outcome}" if touched else ""
    return outcome


def _calm_words(reactions: Sequence[Reaction], duration: int) -> str:
    if any(reaction.is_harmed_already for reaction in reactions):
        return "no new outage"
    if any(reaction.figures.requests for reaction in reactions):
        if any(reaction.has_older_waits for reaction in reactions):
            return "new requests are served normally"
        return "requests are served normally"
    return "no traffic" if duration >= CLIENT_IDLE_TIME else ""


# ---------------------------------------------------------------- the sentences below it


def _event_sentences(events: Sequence[FaultSpan], run_end: int) -> Iterator[str]:
    """Yield what the cluster did to its own nodes, such as removing one."""
    for event in events[:MOST_PERIODS]:
        sentence = f"At {instant(event.since)}, {visible(event.command)}"
        if event.setting:
            sentence += f" ({event.setting})"
        if event.since < event.until < run_end:
            sentence += f"; it comes back at {instant(event.until)}"
        yield f"{sentence}."

    if further_events := events[MOST_PERIODS:]:
        yield f"This happens {counted(len(further_events), 'more time')}."


def _lost_writes_sentence(acknowledged_at: Sequence[int], *, is_exact: bool) -> str:
    first = instant(min(acknowledged_at))
    last = instant(max(acknowledged_at))
    when = f"at {first}" if first == last else f"from {first} to {last}"

    writes = counted(len(acknowledged_at), "write")
    if not is_exact:
        writes = f"At least {writes}"
    verb = "is" if len(acknowledged_at) == 1 else "are"
    return f"{writes} acknowledged {when} {verb} later lost."


def _minor_periods_sentence(periods: Sequence[Period]) -> str:
    since = instant(min(period.since for period in periods))
    until = instant(max(period.until for period in periods))
    longest = lasting(max(period.longest for period in periods))

    # An outage of all clients has an empty `client`.
    clients = sorted({period.client for period in periods})
    whose = f" affecting {listed(clients)}" if all(clients) else ""
    return f"{len(periods):,} more outages{whose} (up to {longest} each) occur between {since} and {until}; see -v."


def _election_sentences(reaction: Reaction) -> Iterator[str]:
    if not reaction.elected:
        return
    last = reaction.elected[-1]
    if len(reaction.elected) == 1:
        yield f"{last.node} is elected at {instant(last.since)}."
    else:
        yield f"{len(reaction.elected):,} leaders are elected, the last at {instant(last.since)}."


def _request_sentences(reaction: Reaction) -> Iterator[str]:
    """Yield how many requests failed in the step's outages, and how those fared that met no outage."""
    if not reaction.has_requests:
        yield "Request counts are no longer available for this period."
        return

    # An outage's sentence says already that requests had to wait. This names their error, since people search for that.
    figures = reaction.figures
    if failed := reaction.failed_in_outages:
        errors = Counter(request.error for request in failed)
        commonest_error, _ = errors.most_common(1)[0]
        quotation = f' ("{brief(commonest_error, LONGEST_ERROR)}")' if commonest_error else ""
        verb = "fails" if len(failed) == 1 else "fail"
        yield f"{counted(len(failed), 'request')} {verb}{quotation}."
        if figures.error == commonest_error:
            figures = replace(figures, error="")  # The next sentence need not quote it again.

    has_outage = bool(figures.periods)
    if reaction.unexplained and not has_outage:
        yield _capitalised(request_words(figures))
    elif figures.failed or reaction.unexplained >= SEVERAL:
        yield f"Apart from outages, {request_words(figures)}"


def _capitalised(sentence: str) -> str:
    """Raise the first letter. Unlike `str.capitalize`, this leaves the others as they are."""
    return sentence[0].upper() + sentence[1:]
