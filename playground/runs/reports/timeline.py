"""Tells a run like the timeline of an incident: each fault in order, and what each service did after it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.figures.measure.witness import SEVERAL
from playground.figures.record import Period
from playground.figures.words.moves import move_sentences
from playground.figures.words.outages import instant, main_phases, of_period, told_phases
from playground.figures.words.sentences import (
    LONGEST_ERROR,
    behind_words,
    held_back_words,
    request_words,
    stoppage_words,
)
from playground.io.escaping import brief, visible
from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.commands.shortfalls import NOT_ADDED, Shortfall
from playground.runs.playing.account import Kind, Moment
from playground.runs.playing.overview import Overview
from playground.runs.playing.result import RunResult
from playground.runs.playing.weaknesses import HARMS, LOST
from playground.runs.reports.incident import Reaction, Step, steps_of
from playground.runs.reports.moments import asides, refusal
from playground.runs.reports.moves_by_step import moves_by_step
from playground.session.language.validity import ADD_NODE
from playground.status.causes import Cause, Reason
from playground.status.patience import PATIENCE, SILENCE
from playground.status.words import lasting, listed

MOST_STEPS = 8
"""A run under load with more faults is told by its `WORST_STEPS`, unless the report is verbose."""
WORST_STEPS = 5
MOST_PERIODS = 4
"""Of one service in one step. The shorter ones are summed up."""
MOST_NAMED = 3
MOST_ASIDES = 40
"""Of more lines between the faults, the first and the last are shown, unless the report is verbose."""


class Entry(NamedTuple):
    """One step in words. Each of its `lines` is the name of a service, or empty, and a sentence."""

    time: str
    heading: str
    lines: Sequence[tuple[str, str]]
    outcome: str = ""
    """What fits beside the heading: the answer to a request, or that a fault has done no harm."""
    is_aside: bool = False
    """Whether it is a request or an observation, which lies within the step above it."""

    @property
    def first_line(self) -> str:
        return f"{self.heading} → {self.outcome}" if self.outcome else self.heading


class Timeline(NamedTuple):
    """The entries, and a sentence on the steps that have none."""

    entries: Sequence[Entry]
    left_out: str = ""


def timeline_of_run(result: RunResult, verbose: bool) -> Timeline:
    """The timeline with what only a finished run knows. It is empty for programs and real clients."""
    if result.overview is None:
        return Timeline(())
    lost_at = {
        check.service: check.began_at or [each.at for each in check.findings if each.lasting and each.at]
        for check in result.checks
        if HARMS.get(check.name.rpartition(":")[2]) == LOST
    }
    moments = result.account.moments if result.account else ()
    return timeline_of(result.overview, verbose, moments, lost_at, unused_nodes(result))


def unused_nodes(result: RunResult) -> list[Shortfall]:
    """The remarks that stand under the last `add node`; none if the timeline may leave that step out."""
    if result.overview is None or result.account is None or len(result.overview.faults) > MOST_STEPS:
        return []
    return [each for each in result.shortfalls if each.kind == NOT_ADDED]


def timeline_of(
    overview: Overview,
    verbose: bool,
    moments: Sequence[Moment] = (),
    lost_at: Mapping[str, Sequence[int]] | None = None,
    unused: Sequence[Shortfall] = (),
) -> Timeline:
    """The steps, with the `moments` between them. `lost_at` says, by service, when lost writes were acknowledged."""
    steps = steps_of(overview, set(_after_requests(moments)), lost_at)
    wording = _Wording(overview, steps, verbose)
    if steps[0].is_start and not _is_eventful(steps[0]) and (overview.faults or not overview.has_load):
        del steps[0]
    shown = steps
    left_out = ""
    most = MOST_STEPS if overview.has_load else MOST_ASIDES
    if sum(bool(step.faults) for step in steps) > most and not verbose:
        worst = sorted(steps, key=lambda step: step.harm, reverse=True)[:WORST_STEPS]
        shown = sorted(worst, key=lambda step: step.time.start)
        others = sum(len(step.faults) for step in steps) - sum(len(step.faults) for step in shown)
        left_out = f"These are the {len(shown)} worst times; -v adds the other {counted(others, 'fault')}."
        moments = [each for each in moments if each.kind is not Kind.REPAIR]
    last_added = max((place for place, each in enumerate(moments) if each.verb == ADD_NODE), default=None)
    placed = []
    told: set[int] = set()
    for step in shown:
        places = list(_places_of(step, moments, told))
        told.update(places)
        entry = wording.entry(step, [moments[place] for place in places])
        if last_added in places:
            remarks = ((each.service, f"{each.text}. To change that: {each.remedy}") for each in unused)
            entry = entry._replace(lines=[*entry.lines, *remarks])
        if entry.lines or entry.outcome or not step.is_start:
            placed.append((step.time.start, min(places, default=-1), entry))
    between = list(asides(moments, told, verbose))
    if len(between) > MOST_ASIDES and not verbose:
        middle = slice(MOST_ASIDES // 2, -MOST_ASIDES // 2)
        text = f"(-v adds {counted(len(between[middle]), 'line')} of requests and observations from here on)"
        between[middle] = [between[middle.start]._replace(text=text, outcome="")]
    placed += ((it.at, it.place, Entry(instant(it.at), it.text, (), it.outcome, is_aside=True)) for it in between)
    return Timeline([entry for *_, entry in sorted(placed, key=lambda each: each[:2])], left_out)


def _after_requests(moments: Sequence[Moment]) -> Iterator[FaultSpan]:
    """The faults that a request or an observation separates from the fault before, however short the time is."""
    is_separated = False
    for moment in moments:
        if moment.span and is_separated:
            yield moment.span
        if moment.kind is not Kind.REPAIR:
            is_separated = moment.span is None


def _places_of(step: Step, moments: Sequence[Moment], told: Collection[int]) -> Iterator[int]:
    """Where the step's commands are among the moments. One command can be given twice at one instant."""
    faults = list(step.faults)
    for place, moment in enumerate(moments):
        if moment.kind is Kind.REPAIR and any(each.until == moment.at for each in step.ended):
            yield place
        elif moment.span in faults and place not in told:
            faults.remove(moment.span)
            yield place


def _is_eventful(start: Step) -> bool:
    """The first requests of a run are often slow, because clients have yet to find their servers."""
    is_lasting, longest, _ = start.harm
    reactions = start.reactions.values()
    return bool(is_lasting or longest or start.events) or any(
        each.figures.failed or each.figures.stale_reads or each.elected for each in reactions
    )


class _Wording:
    """Words steps in their order, and leaves out what the entries before have said."""

    def __init__(self, overview: Overview, steps: Sequence[Step], verbose: bool) -> None:
        self._overview = overview
        self._verbose = verbose
        self._lost = {name: sum(len(step.reactions[name].lost) for step in steps) for name in overview.experiences}
        self._causes: dict[str, list[Cause]] = {name: [] for name in overview.experiences}
        """By service: the causes of the outages in the entry before."""
        self._told_until = 0
        self._moves = {name: moves_by_step(figures.moves, steps) for name, figures in overview.figures.items()}
        self._timeouts: set[tuple[str, str]] = set()
        """Each service with each setting that has been named for it."""

    def entry(self, step: Step, commands: Sequence[Moment]) -> Entry:
        """The entry of the next step. Only the services to which something happens get a line."""
        end = self._overview.until
        lines = [("", sentence) for sentence in _events(step.events, end)]
        has_harm = bool(lines)
        for name, reaction in step.reactions.items():
            sentences = list(self._sentences(name, reaction, step.time))
            has_harm |= bool(sentences)
            moves = self._moves[name][step.time]
            sentences += move_sentences(self._overview.figures[name], moves, step.time, self._verbose)
            lines += (("" if number else name, sentence) for number, sentence in enumerate(sentences))
            self._causes[name] = [phase.cause for period in reaction.figures.periods for phase in main_phases(period)]
        self._told_until = step.time.stop
        heading = _heading(step, end)
        outcome = "; ".join(filter(None, map(refusal, commands)))
        if has_harm:
            heading += _in_force(step.earlier)
        elif self._overview.has_load:
            outcome = outcome or _without_news(step)
        return Entry(instant(step.time.start), heading, lines, outcome)

    def _sentences(self, service: str, reaction: Reaction, time: range) -> Iterator[str]:
        whole = self._overview.figures[service]
        known = self._causes[service]
        if reaction.lost:
            yield _loss(reaction.lost, are_all=self._lost[service] >= (whole.lost_writes or 0))
        # Without a workload, each request has its own line, which says how long it took.
        is_typed = not self._overview.has_load and service in self._overview.unloaded
        periods = [each for each in reaction.figures.periods if self._is_news(each, time, known)]
        periods = [each for each in periods if each.phases or each.lasts or not is_typed]
        lesser = [] if self._verbose else _lesser(periods)
        just_told: list[Cause] = []
        only_cause = None
        for period in (each for each in periods if each not in lesser):
            sentence = of_period(self._with_new_timeouts(service, period), whole.shard_noun, time, known, only_cause)
            yield sentence if period.client else _capital(sentence)
            causes = [phase.cause for phase in told_phases(period, known)]
            only_cause = causes[0] if len(causes) == 1 else None
            just_told = [] if period.is_earlier else [phase.cause for phase in main_phases(period)[-1:]]
        yield from (_capital(stoppage_words(each, whole, just_told)) for each in reaction.stoppages)
        if lesser:
            yield _summed_up(lesser)
        yield from (_capital(behind_words(each)) for each in reaction.behind)
        yield from (_capital(held_back_words(each)) for each in reaction.held_back)
        counts = list(_elections(reaction))
        if not is_typed:
            counts += _requests(reaction, has_outage=bool(reaction.figures.periods))
        if stale := reaction.figures.stale_reads:
            counts.append(f"{counted(stale, 'read')} {'is' if stale == 1 else 'are'} stale.")
        if counts:
            yield " ".join(counts)

    def _with_new_timeouts(self, service: str, period: Period) -> Period:
        """The period without the settings that an earlier sentence has named."""
        phases = tuple(
            replace(each, cause=replace(each.cause, timeout=""))
            if (service, each.cause.timeout) in self._timeouts
            else each
            for each in period.phases
        )
        self._timeouts.update((service, each.cause.timeout) for each in told_phases(period, self._causes[service]))
        return replace(period, phases=phases)

    def _is_news(self, period: Period, time: range, known: Sequence[Cause]) -> bool:
        """An outage is told where it begins, with its whole length, and again only if it gets a new cause."""
        if not period.is_earlier:
            return True
        if self._told_until < time.start:
            return period.lasts or period.until - time.start >= PATIENCE
        return bool(told_phases(period, known))


def _loss(acknowledged_at: Sequence[int], are_all: bool) -> str:
    first = instant(min(acknowledged_at))
    last = instant(max(acknowledged_at))
    when = f"at {first}" if first == last else f"from {first} to {last}"
    writes = f"{counted(len(acknowledged_at), 'write')} {'is' if len(acknowledged_at) == 1 else 'are'}"
    return f"{'' if are_all else 'At least '}{writes} acknowledged {when}, and lost later."


def _without_news(step: Step) -> str:
    reactions = step.reactions.values()
    if len(step.time) < PATIENCE:
        return ""
    if any(each.is_harmed_already for each in reactions):
        return "no new outage"
    if any(each.figures.requests for each in reactions):
        which = "new requests" if any(each.has_older_waits for each in reactions) else "requests"
        return f"{which} are served promptly"
    return "no client sends a request" if len(step.time) >= SILENCE else ""


def _heading(step: Step, end: int) -> str:
    if step.is_start:
        return "the start"
    faults = [f"the end of {visible(each.command)}" for each in step.ended]
    faults += (visible(each.command) + _duration(each, end) for each in step.faults)
    if len(faults) > MOST_STEPS:
        faults[MOST_NAMED:] = [f"{len(faults) - MOST_NAMED:,} more faults"]
    return "; ".join(faults)


def _in_force(earlier: Sequence[FaultSpan]) -> str:
    if len(earlier) > MOST_NAMED:
        return f" ({len(earlier):,} earlier faults are still in force)"
    return f" (still in force: {'; '.join(visible(each.command) for each in earlier)})" if earlier else ""


def _duration(span: FaultSpan, end: int) -> str:
    return f" for {lasting(span.until - span.since)}" if span.since < span.until < end else ""


def _events(events: Sequence[FaultSpan], end: int) -> Iterator[str]:
    for event in events[:MOST_PERIODS]:
        setting = f" ({event.setting})" if event.setting else ""
        back = f"; it is back at {instant(event.until)}" if event.since < event.until < end else ""
        yield f"At {instant(event.since)}, {visible(event.command)}{setting}{back}."
    if more := events[MOST_PERIODS:]:
        yield f"That happens {counted(len(more), 'more time')}."


def _lesser(periods: Sequence[Period]) -> list[Period]:
    """If there are too many: those that are only summed up. Of several with the same causes, the gravest is told."""
    if len(periods) <= MOST_PERIODS:
        return []
    told: dict[frozenset[Reason], Period] = {}
    for period in sorted(periods, key=lambda each: (not each.is_earlier, each.lasts, each.longest), reverse=True):
        if len(told) < MOST_PERIODS - 1:
            told.setdefault(frozenset(phase.cause.reason for phase in main_phases(period)), period)
    return [each for each in periods if each not in told.values()]


def _summed_up(periods: Sequence[Period]) -> str:
    since = instant(min(each.since for each in periods))
    until = instant(max(each.until for each in periods))
    longest = lasting(max(each.longest for each in periods))
    clients = sorted({each.client for each in periods})
    whose = f" of {listed(clients)}" if all(clients) else ""
    return f"{len(periods):,} more outages{whose}, of up to {longest}, lie between {since} and {until} (-v)."


def _elections(reaction: Reaction) -> Iterator[str]:
    if len(reaction.elected) == 1:
        yield f"{reaction.elected[0].node} is elected at {instant(reaction.elected[0].since)}."
    elif reaction.elected:
        yield f"{len(reaction.elected):,} leaders are elected, the last at {instant(reaction.elected[-1].since)}."


def _requests(reaction: Reaction, has_outage: bool) -> Iterator[str]:
    if not reaction.has_requests:
        yield "Its requests are too old to be counted here."
        return
    figures = reaction.figures
    # An outage says already that its requests had to wait. It names their error, since people search for that.
    if failed := reaction.failed_in_outages:
        ((error, _),) = Counter(each.error for each in failed).most_common(1)
        quoted = f' ("{brief(error, LONGEST_ERROR)}")' if error else ""
        yield f"{counted(len(failed), 'request')} {'fails' if len(failed) == 1 else 'fail'}{quoted}."
        if figures.error == error:
            figures = replace(figures, error="")
    if not has_outage and reaction.unexplained:
        yield _capital(request_words(figures))
    elif figures.failed or reaction.unexplained >= SEVERAL:
        yield f"Apart from outages, {request_words(figures)}"


def _capital(sentence: str) -> str:
    return sentence[0].upper() + sentence[1:]
