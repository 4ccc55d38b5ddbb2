"""Tells a run like the timeline of an incident: each fault in order, and what each service did after it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.figures.measure.witness import SEVERAL
from playground.figures.record import Period, ServiceFigures
from playground.figures.words.outages import instant, main_phases, of_period
from playground.figures.words.sentences import behind_words, held_back_words, request_words, stoppage_words
from playground.io.escaping import visible
from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.playing.overview import Overview
from playground.runs.reports.incident import Reaction, Step, steps_of
from playground.status.causes import Cause
from playground.status.patience import PATIENCE
from playground.status.words import lasting, listed

MOST_STEPS = 8
"""A run with more faults is told by its `WORST_STEPS`, unless the report is verbose."""
WORST_STEPS = 5
MOST_PERIODS = 4
"""Of one service in one step. The shorter ones are summed up."""
MOST_NAMED = 3


class Entry(NamedTuple):
    """One step in words. Each of its `lines` is the name of a service, or empty, and a sentence."""

    time: str
    heading: str
    lines: Sequence[tuple[str, str]]


class Timeline(NamedTuple):
    """The entries, and a sentence on the steps that have none."""

    entries: Sequence[Entry]
    left_out: str = ""


def timeline_of(overview: Overview, verbose: bool) -> Timeline:
    steps = steps_of(overview)
    if overview.faults and not steps[0].faults and not _is_eventful(steps[0]):
        del steps[0]
    shown = steps
    if len(steps) > MOST_STEPS and not verbose:
        worst = sorted(steps, key=lambda step: step.harm, reverse=True)[:WORST_STEPS]
        shown = sorted(worst, key=lambda step: step.time.start)
    known: dict[str, list[Cause]] = {name: [] for name in overview.experiences}
    entries = [_entry(step, overview, known, verbose) for step in shown]
    if len(shown) == len(steps):
        return Timeline(entries)
    others = sum(len(step.faults) for step in steps) - sum(len(step.faults) for step in shown)
    return Timeline(entries, f"These are the {len(shown)} worst times; -v adds the other {counted(others, 'fault')}.")


def _is_eventful(start: Step) -> bool:
    """The first requests of a run are often slow, because clients have yet to find their servers."""
    _, longest, _ = start.harm
    figures = [each.figures for each in start.reactions.values()]
    return bool(longest or start.events) or any(each.failed or each.stale_reads for each in figures)


def _entry(step: Step, overview: Overview, known: dict[str, list[Cause]], verbose: bool) -> Entry:
    """`known` has the causes that the entry before has given for each service, and gets those of this one."""
    lines = [("", sentence) for sentence in _events(step.events, overview.until)]
    for name, reaction in step.reactions.items():
        first, *others = _sentences(reaction, step.time, overview.figures[name], known[name], verbose)
        lines += [(name, first), *(("", sentence) for sentence in others)]
        known[name] = [phase.cause for period in reaction.figures.periods for phase in main_phases(period)]
    return Entry(instant(step.time.start), _heading(step, overview.until), lines)


def _heading(step: Step, end: int) -> str:
    if not step.faults:
        return "the start"
    faults = [visible(each.command) + _duration(each, end) for each in step.faults]
    if len(faults) > MOST_STEPS:
        faults[MOST_NAMED:] = [f"{len(faults) - MOST_NAMED:,} more faults"]
    heading = "; ".join(faults)
    if len(step.earlier) > MOST_NAMED:
        return f"{heading} ({len(step.earlier):,} earlier faults are still in force)"
    earlier = "; ".join(visible(each.command) for each in step.earlier)
    return f"{heading} (still in force: {earlier})" if earlier else heading


def _duration(span: FaultSpan, end: int) -> str:
    return f" for {lasting(span.until - span.since)}" if span.since < span.until < end else ""


def _events(events: Sequence[FaultSpan], end: int) -> Iterator[str]:
    for event in events[:MOST_PERIODS]:
        setting = f" ({event.setting})" if event.setting else ""
        back = f"; it is back at {instant(event.until)}" if event.since < event.until < end else ""
        yield f"At {instant(event.since)}, {visible(event.command)}{setting}{back}."
    if more := events[MOST_PERIODS:]:
        yield f"That happens {counted(len(more), 'more time')}."


def _sentences(
    reaction: Reaction, time: range, whole: ServiceFigures, known: Sequence[Cause], verbose: bool
) -> list[str]:
    """At least one. `whole` has the figures of the whole run."""
    figures = reaction.figures
    periods = [
        each for each in figures.periods if not each.is_earlier or each.lasts or each.until - time.start >= PATIENCE
    ]
    gravest = sorted(periods, key=lambda each: (not each.is_earlier, each.lasts, each.longest), reverse=True)
    lesser = [] if verbose or len(periods) <= MOST_PERIODS else gravest[MOST_PERIODS - 1 :]
    found = []
    just_told: list[Cause] = []
    for period in (each for each in periods if each not in lesser):
        sentence = of_period(period, figures.shard_noun, time, known)
        found.append(sentence if period.client else _capital(sentence))
        just_told = [] if period.is_earlier else [phase.cause for phase in main_phases(period)[-1:]]
    found += (_capital(stoppage_words(each, whole, just_told)) for each in reaction.stoppages)
    if lesser:
        found.append(_summed_up(lesser))
    found += (_capital(behind_words(each)) for each in reaction.behind)
    found += (_capital(held_back_words(each)) for each in reaction.held_back)
    if brief := " ".join(_counts(reaction, has_outage=bool(periods))):
        found.append(brief)
    return found


def _summed_up(periods: Sequence[Period]) -> str:
    since = instant(min(each.since for each in periods))
    until = instant(max(each.until for each in periods))
    longest = lasting(max(each.longest for each in periods))
    clients = sorted({each.client for each in periods})
    whose = f" of {listed(clients)}" if all(clients) else ""
    return f"{len(periods):,} more outages{whose}, of up to {longest}, lie between {since} and {until} (-v)."


def _counts(reaction: Reaction, has_outage: bool) -> Iterator[str]:
    figures = reaction.figures
    if len(reaction.elected) == 1:
        yield f"{reaction.elected[0].node} is elected at {instant(reaction.elected[0].since)}."
    elif reaction.elected:
        yield f"{len(reaction.elected):,} leaders are elected, the last at {instant(reaction.elected[-1].since)}."
    if not reaction.has_requests:
        yield "Its requests are too old to be counted here."
        return
    # An outage says already that its requests had to wait.
    if not has_outage or figures.failed or reaction.unexplained >= SEVERAL:
        is_explained = has_outage and any(period.phases for period in figures.periods)
        is_error_news = not is_explained or reaction.unexplained >= SEVERAL
        yield _capital(request_words(figures if is_error_news else replace(figures, error="")))
    if stale := figures.stale_reads:
        yield f"{counted(stale, 'read')} {'is' if stale == 1 else 'are'} stale."


def _capital(sentence: str) -> str:
    return sentence[0].upper() + sentence[1:]
