"""Outages in words: what was down, for how long, and why. Sentences are in the present tense, as in a timeline."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import islice

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.health.cause_words import in_words
from playground.health.causes import Cause
from playground.health.slow_threshold import SLOW_THRESHOLD
from playground.io.escaping import visible
from playground.record.explain.causes import LEAST_SHARE, main_cause
from playground.record.figures import CausePhase, Outage, Period
from playground.text.phrases import MOST_NAMES, at_least, in_tenths, lasting, listed

NO_CAUSE = "no server-side cause was found"
SAME_CAUSE = ", for the same reason"
MOST_CAUSES = 3
NOTICEABLE = 300_000
"""Two instants that are closer than this are told as one (us)."""


def instant(at: int) -> str:
    return f"{at / SECOND:,.1f} s"


def extent_of(outage: Outage, noun: str) -> str:
    """What was down, as in `4 of 6 partitions` or `writes only`; empty if all was. `noun` is that of a shard."""
    shards = _share(outage, noun)
    if not outage.only:
        return shards
    return _requests_to(outage.only, shards) if shards else f"{outage.only} only"


def what_is_down(outage: Outage, noun: str) -> str:
    """Name what an outage affects: `4 of 6 partitions unavailable`, `writes unavailable`, or just `unavailable`."""
    what = extent_of(outage, noun) if _share(outage, noun) else outage.only
    return f"{what} unavailable" if what else "unavailable"


def _share(outage: Outage, noun: str) -> str:
    shards = f"{outage.width:,} of {counted(outage.shard_count, noun)}"
    if outage.varies:
        return f"up to {shards}" if outage.shards else f"up to all {counted(outage.shard_count, noun)}"
    return shards if outage.shards else ""


def _requests_to(only: str, shards: str) -> str:
    return f"{only} {'from' if only == 'reads' else 'to'} {shards}"


def of_period(
    period: Period,
    noun: str,
    window: range | None = None,
    known: Sequence[Cause] = (),
    above: Cause | None = None,
    *,
    has_label: bool = False,
) -> str:
    """The period as a sentence that begins in lower case.

    In the `window` of a step, a beginning with that step goes without saying, and so do the causes that are `known`.
    `above` is the only cause of the sentence before. If the sentence `has_label`, such as `raft:`, its cause starts a
    new sentence instead of following a second colon.
    """
    if period.pauses:
        return _of_series(period, noun)
    what = _subject(period, noun)
    with_start = window is None or not -SLOW_THRESHOLD < period.since - window.start < NOTICEABLE
    remark = "" if period.is_asked else " (no traffic at the time)"
    if period.has_all_asked and not period.client:
        remark = " (the others have no traffic)"
    if period.slow_shards:
        remark = f", and are slow on {period.slow_shards:,} more"
    window = window or range(period.since, period.until)
    time = range(window.start if period.is_earlier else period.since, min(window.stop, period.until))
    return f"{what}{_time(period, with_start)}{remark}{_why(period, time, known, above, has_label)}"


def of_divided_period(period: Period, parts: Sequence[Period], noun: str) -> str:
    """Format a period to follow a label. If its `parts` were down for different reasons, give the main one of each."""
    if len(parts) < 2:
        return of_period(period, noun, has_label=True)
    remark = "" if period.is_asked else " (no traffic at the time)"
    text = f"{_subject(period, noun)}{_time(period, with_start=True)}{remark}"
    for part in parts:
        place = f"on {counted(len(part.shards) or part.shard_count, noun)}"
        phase = max(main_phases(part), key=lambda phase: phase.length, default=None)
        if phase is None:
            text += cause_ending(NO_CAUSE, place)
            continue
        if period.until - phase.until >= NOTICEABLE:
            place = f"until {instant(phase.until)} {place}"
        if phase.since - period.since >= NOTICEABLE:
            place = f"from {instant(phase.since)} {place}"
        text += cause_ending(in_words(phase.cause), place)
    return f"{text}."


def _of_series(period: Period, noun: str) -> str:
    answers = f"{period.client}'s responses" if period.client else "responses"
    if period.shards:
        answers += f" from {_shards_of(period, noun)}"
    end = "the end of the run" if period.is_open else instant(period.until)
    if period.is_earlier:
        return f"{answers} remain delayed until {end}."
    pauses = f"{period.pauses:,} pauses of up to {lasting(period.longest)}"
    cause = main_cause(period.phases, length=0)
    ending = cause_ending(in_words(cause), "") if cause else f"; {NO_CAUSE}"
    return f"{answers} are delayed from {instant(period.since)} to {end}, with {pauses}{ending}."


def _shards_of(period: Period, noun: str) -> str:
    """Format the period's shards, as in `2 of 6 partitions (orders/1 and orders/4)`; empty if it has all of them."""
    if not period.shards:
        return ""
    shards = f"{len(period.shards):,} of {counted(period.shard_count, noun)}"
    # Without traffic, only the names show which topic is affected.
    needs_names = len(period.shards) <= MOST_NAMES or not period.is_asked
    if needs_names and noun == "partition":  # The name of a ring's range tells a reader nothing.
        shards += f" ({visible(listed(period.shards))})"
    return shards


def _subject(period: Period, noun: str) -> str:
    unavailable = _what_is_unavailable(period, noun)
    return f"{unavailable} to {period.client}" if period.client else unavailable


def _what_is_unavailable(period: Period, noun: str) -> str:
    still = "still " if period.is_earlier else ""
    shards = _shards_of(period, noun)
    requests = _requests_to(period.only or "requests", shards) if shards else period.only or "requests"
    if period.only:
        return f"{requests} are {still}unavailable"
    if shards:
        return f"{shards} {'is' if len(period.shards) == 1 else 'are'} {still}unavailable"
    if period.shard_count > 1:
        return f"all {counted(period.shard_count, noun)} are {still}unavailable"
    return f"{still}unavailable"


def _time(period: Period, with_start: bool) -> str:
    if period.is_earlier:
        has_several_shards = period.shard_count > 1 and len(period.shards) != 1 and not period.client
        until = instant(period.until)
        recovery = f" (the last recovers at {until})" if has_several_shards else f" until {until}"
        return " when the run ends" if period.lasts else recovery
    if period.lasts:
        return f" from {instant(period.since)} to the end of the run"
    since = f", starting at {instant(period.since)}" if with_start else ""
    if period.is_open:
        return f" for at least {at_least(period.longest)}{since}"
    if in_tenths(period.shortest) == in_tenths(period.longest):
        return f" for {lasting(period.longest)}{since}"
    return f" for {period.shortest / SECOND:,.1f} to {in_tenths(period.longest)}{since}"


def main_phases(period: Period) -> list[CausePhase]:
    """The few causes that have held for long, in order. The first stays too if it names the nodes that began it."""
    total = sum(phase.length for phase in period.phases)
    named = (phase for phase in period.phases if phase.cause.missing and phase.length >= SLOW_THRESHOLD)
    trigger = [] if period.is_earlier else list(islice(named, 1))
    longest_first = sorted(period.phases, key=lambda phase: -phase.length)
    long = [phase for phase in longest_first if phase.length >= min(LEAST_SHARE * total, SECOND)]
    kept = list(dict.fromkeys([*trigger, *(long or longest_first[:1])]))[:MOST_CAUSES]
    found: list[CausePhase] = []
    for phase in sorted(kept, key=lambda phase: phase.since):
        is_resumed = bool(found) and found[-1].cause.is_like(phase.cause) and phase.since - found[-1].until < NOTICEABLE
        found.append(CausePhase(phase.cause, found.pop().since, phase.until) if is_resumed else phase)
    return found


def told_phases(period: Period, known: Sequence[Cause]) -> list[CausePhase]:
    """The `main_phases`, but of an outage that has begun earlier only the new ones."""
    phases = main_phases(period)
    if not period.is_earlier:
        return phases
    return [phase for phase in phases if phase.length >= NOTICEABLE and not any(map(phase.cause.is_like, known))]


def cause_ending(cause: str, interval: str, *, is_next: bool = False) -> str:
    """Format a cause for appending to the sentence about its effect, without the final full stop.

    `interval` is empty if the cause held throughout. `is_next` means that an earlier cause precedes this one.
    """
    if interval or is_next:
        return f". {(interval or 'after that').capitalize()}, {visible(cause)}"
    return f": {visible(cause)}"


def _why(period: Period, time: range, known: Sequence[Cause], above: Cause | None, has_label: bool) -> str:
    """The end of the sentence: each cause with its own time, unless one has held nearly throughout."""
    phases = told_phases(period, known)
    if not phases:
        return "." if period.is_earlier else f"; {NO_CAUSE}."
    text = ""
    reached = time.start
    for phase in phases:
        when = []
        if phase.since - reached >= NOTICEABLE:
            when.append(f"from {instant(phase.since)}")
        if phase != phases[-1] or period.until - phase.until >= NOTICEABLE:
            when.append(f"until {instant(phase.until)}")
        interval = " ".join(when)
        if above is not None and not text and phase.cause.is_like(above):
            text = f". {interval.capitalize()}, the cause is the same as above" if interval else SAME_CAUSE
        elif has_label and not interval and not text:
            text = f". Cause: {visible(in_words(phase.cause))}"
        else:
            text += cause_ending(in_words(phase.cause), interval, is_next=bool(text))
        reached = phase.until
    last = period.phases[-1].until
    if time.stop - last >= max(NOTICEABLE, len(time) // 2):
        text += f". After {instant(last)}, {NO_CAUSE}"
    return f"{text}."
