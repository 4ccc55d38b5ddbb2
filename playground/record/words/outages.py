"""Outages in words: what was down, for how long, and why. Sentences are in the present tense, as in a timeline."""

from collections.abc import Sequence
from itertools import islice

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.health import SLOW_THRESHOLD, in_words
from playground.io import visible
from playground.record.explain.causes import LEAST_SHARE, main_cause
from playground.record.figures import CausePhase, Outage, Period
from playground.text import MOST_NAMES, at_least, in_tenths, lasting, listed

NO_CAUSE = "no server-side cause was found"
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


def of_period(period: Period, noun: str, parts: Sequence[Period] = ()) -> str:
    """Format a period to follow a label. If its `parts` were down for different reasons, give the main one of each."""
    if period.pauses:
        return _of_series(period, noun)
    remark = "" if period.is_asked else " (no traffic at the time)"
    if period.has_all_asked and not period.client:
        remark = " (the others have no traffic)"
    text = f"{_subject(period, noun)} {_time(period)}{remark}"
    if len(parts) < 2:
        return f"{text}{_why(period)}"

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
    shards = _shards_of(period, noun)
    requests = _requests_to(period.only or "requests", shards) if shards else period.only or "requests"
    if period.only:
        return f"{requests} are unavailable"
    if shards:
        return f"{shards} {'is' if len(period.shards) == 1 else 'are'} unavailable"
    if period.shard_count > 1:
        return f"all {counted(period.shard_count, noun)} are unavailable"
    return "unavailable"


def _time(period: Period) -> str:
    if period.lasts:
        return f"from {instant(period.since)} to the end of the run"
    return time_of_ended(period)


def time_of_ended(period: Period) -> str:
    """Format the length and the start of an outage that does not last to the end of the run."""
    start = f"starting at {instant(period.since)}"
    is_uniform = in_tenths(period.shortest) == in_tenths(period.longest)
    if period.is_open:
        shortest = "" if is_uniform or period.shard_count < 2 else f"{lasting(period.shortest)} to "
        return f"for {shortest}at least {at_least(period.longest)}, {start}"
    if is_uniform:
        return f"for {lasting(period.longest)}, {start}"
    return f"for {period.shortest / SECOND:,.1f} to {in_tenths(period.longest)}, {start}"


def main_phases(period: Period) -> list[CausePhase]:
    """The few causes that have held for long, in order. The first stays too if it names the nodes that began it."""
    total = sum(phase.length for phase in period.phases)
    named = (phase for phase in period.phases if phase.cause.missing and phase.length >= SLOW_THRESHOLD)
    trigger = list(islice(named, 1))
    longest_first = sorted(period.phases, key=lambda phase: -phase.length)
    long = [phase for phase in longest_first if phase.length >= min(LEAST_SHARE * total, SECOND)]
    kept = list(dict.fromkeys([*trigger, *(long or longest_first[:1])]))[:MOST_CAUSES]
    found: list[CausePhase] = []
    for phase in sorted(kept, key=lambda phase: phase.since):
        is_resumed = bool(found) and found[-1].cause.is_like(phase.cause) and phase.since - found[-1].until < NOTICEABLE
        found.append(CausePhase(phase.cause, found.pop().since, phase.until) if is_resumed else phase)
    return found


def cause_ending(cause: str, interval: str, *, is_next: bool = False) -> str:
    """Format a cause for appending to the sentence about its effect, without the final full stop.

    `interval` is empty if the cause held throughout. `is_next` means that an earlier cause precedes this one.
    """
    if interval or is_next:
        return f". {(interval or 'after that').capitalize()}, {visible(cause)}"
    return f": {visible(cause)}"


def _why(period: Period) -> str:
    """The end of the sentence: each cause with its own time, unless one has held nearly throughout."""
    phases = main_phases(period)
    if not phases:
        return f"; {NO_CAUSE}."
    text = ""
    reached = period.since
    for phase in phases:
        when = []
        if phase.since - reached >= NOTICEABLE:
            when.append(f"from {instant(phase.since)}")
        if phase != phases[-1] or period.until - phase.until >= NOTICEABLE:
            when.append(f"until {instant(phase.until)}")
        interval = " ".join(when)
        if not interval and not text:
            text = f". Cause: {visible(in_words(phase.cause))}"
        else:
            text += cause_ending(in_words(phase.cause), interval, is_next=bool(text))
        reached = phase.until
    last = period.phases[-1].until
    if period.until - last >= max(NOTICEABLE, (period.until - period.since) // 2):
        text += f". After {instant(last)}, {NO_CAUSE}"
    return f"{text}."
