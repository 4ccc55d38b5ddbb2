"""Says in one sentence how the effect of a fault differs between two runs. `old` is the user's, and `new` the other.

Any change of a setting also changes who happens to win an election, so a difference counts only if it is large.
The outages come from the record of incidents, and its ranking orders the differences.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import IntEnum
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import MS
from playground.experiments import differ_much
from playground.health import LaneState, Unread
from playground.record import LoadWindow, Outage, Weight, measure_of, named, outage_time, unread_times, what_is_down
from playground.text import at_least, lasting
from tui.live.effects import Effect
from tui.systems.what_if import FULLEST, MOVED_COPIES, SERVED_REQUESTS, STOPPED, STOPPED_PARTITIONS, Count

LEAST_UNREAD = 300 * MS
LEAST_PAUSE = 100 * MS
LEAST_LATENCY = 2 * MS
LEAST_COUNT = 5
"""By so much two figures must differ, besides their ratio."""
LEAST_THROUGHPUT = 0.05
"""By this share two rates must differ. That of a full server depends little on chance."""
FEWEST_REQUESTS = 10
"""Fewer cannot show that two runs are alike."""


class Topic(IntEnum):
    """What a difference is about. An answer has at most one difference of each topic."""

    HARM = 0
    WAITING = 1
    READING = 2
    LATENCY = 3
    RECOVERY = 4


class Difference(NamedTuple):
    """`clause` says it. It `is_worse` if the new run has more of it."""

    topic: Topic
    clause: str
    is_worse: bool
    amounts: tuple[str, str] = ("", "")
    """Of the old and the new run, if a strip of requests cannot show them."""
    weight: Weight = Weight.CHANGE
    sizes: tuple[float, float] | None = None
    """The `amounts` as numbers, if they are one quantity. The answer then draws them instead of the requests."""


def differences(old: Effect, new: Effect, count: Count | None = None) -> list[Difference]:
    """The gravest difference of each topic, the gravest first. A `count` that was asked about comes before all."""
    if count == SERVED_REQUESTS and old.load and new.load:
        return [_throughput(old.load, new.load)]  # Other counts would mislead: who serves fewer has fewer slow ones.
    asked: list[Difference] = []
    if count == MOVED_COPIES:
        asked = [_moved(old, new)]
    elif count == STOPPED_PARTITIONS:
        asked = [_pauses(old, new)]
    elif count:
        asked = list(_recovery(old, new, count))
    if _trades_stale_reads(old, new):
        clause = _count_change(old.figures.failed, new.figures.failed, "failed requests")
        failures = Difference(Topic.WAITING, clause, new.figures.failed > old.figures.failed, weight=Weight.ERRORS)
        asked += (*_harm(old, new), failures)
    others = (
        difference
        for kind in old.figures.recovery
        for difference in _recovery(old, new, Count(kind, measure_of(kind).label))
    )
    of_clients = (*_harm(old, new), *_waiting(old, new), *_reading(old, new), *_latency(old, new))
    moved = _recovery(old, new, MOVED_COPIES)
    found: dict[Topic, Difference] = {}
    gravest_first = sorted(of_clients, key=lambda difference: difference.weight, reverse=True)
    for difference in (*asked, *gravest_first, *moved, *others):
        found.setdefault(difference.topic, difference)
    return list(found.values())


def sentence(old: Effect, new: Effect, found: list[Difference]) -> str:
    """The first difference, with its price or its reward if it has one. Without any, what both runs have in common."""
    if not found:
        return _alike(old, new)
    first, *others = found
    opposite = [
        difference
        for difference in others
        if difference.is_worse != first.is_worse and difference.topic is not Topic.RECOVERY
    ]
    text = ", but ".join(difference.clause for difference in (first, *opposite[:1]))
    return f"{text[0].upper()}{text[1:]}."


def longest_unread(effect: Effect) -> Unread | None:
    """The longest time for which a record lay unread."""
    return max(effect.unread, key=lambda wait: wait.length, default=None)


def _alike(old: Effect, new: Effect) -> str:
    watched = lasting(new.length)
    if old.outages and new.outages and (old.is_still_down or new.is_still_down):
        if old.is_still_down and new.is_still_down:
            return f"No difference in {watched}: the outage is ongoing in both runs."
        return f"Too soon to tell: after {watched}, the outage has ended in only one of the runs."
    requests = min(effect.figures.requests for effect in (old, new))
    if requests < FEWEST_REQUESTS:
        return f"Not enough data: clients sent {counted(requests, 'request')} in {watched}."
    if old.outages and new.outages:
        times = dict.fromkeys((_downtime(old), _downtime(new)))
        return f"No clear difference: in both runs, the outage lasts {' or '.join(times)}."
    if _unserved(old) or _unserved(new):
        return f"No clear difference in {watched}: in both runs, some requests do not succeed."
    return f"No clear difference in {watched}: both runs serve every request."


# ---------------------------------------------------------------- the differences, by topic


def _harm(old: Effect, new: Effect) -> Iterator[Difference]:
    """One lost write proves that a design allows them, so any number differs from none."""
    kinds = (
        (old.figures.lost_writes or 0, new.figures.lost_writes or 0, "acknowledged write", "lost", Weight.LOSS),
        (old.figures.stale_reads or 0, new.figures.stale_reads or 0, "read", "stale", Weight.ERRORS),
    )
    for before, after, noun, harm, weight in kinds:
        if bool(before) != bool(after) or differ_much(before, after, LEAST_COUNT):
            amounts = (f"{before:,} {harm}", f"{after:,} {harm}")
            sizes: tuple[int, int] | None = (before, after)
            if _trades_stale_reads(old, new):
                sizes = None
                amounts = (
                    f"{amounts[0]}, {old.figures.failed:,} failed",
                    f"{amounts[1]}, {new.figures.failed:,} failed",
                )
            clause = _count_change(before, after, f"{harm} {noun}s")
            yield Difference(Topic.HARM, clause, after > before, amounts, weight, sizes)


def _trades_stale_reads(old: Effect, new: Effect) -> bool:
    """Whether only one run has stale reads, and more requests fail in the other."""
    fresh, stale = sorted((old, new), key=lambda effect: effect.figures.stale_reads or 0)
    return (
        not fresh.figures.stale_reads
        and bool(stale.figures.stale_reads)
        and fresh.figures.failed > stale.figures.failed
    )


def _waiting(old: Effect, new: Effect) -> Iterator[Difference]:
    if _downtimes_differ(old, new):
        yield _outage(old, new)
    counts = (
        (_unserved(old), _unserved(new), "unserved", Weight.ERRORS),
        (old.figures.slow, new.figures.slow, "slow", Weight.DELAY),
    )
    for before, after, state, weight in counts:
        if differ_much(before, after, LEAST_COUNT):
            clause = _count_change(before, after, f"{state} requests")
            yield Difference(Topic.WAITING, clause, after > before, weight=weight)


def _downtimes_differ(old: Effect, new: Effect) -> bool:
    """An outage that has not ended may go on for any time, so it cannot be the smaller one."""
    better, worse = sorted((old, new), key=lambda effect: effect.outage_impact.severity)
    if not better.outages:
        return bool(worse.outages)
    # No request can tell a smaller difference than this on one shard.
    least = old.history.slow_threshold // max(1, better.outages[0].period.shard_count)
    return not better.is_still_down and differ_much(better.outage_impact.downtime, worse.outage_impact.downtime, least)


def _outage(old: Effect, new: Effect) -> Difference:
    before = f"{_down(old)} for {_downtime(old)}" if old.outages else "no outage"
    after = f"{_down(new)} for {_downtime(new)}" if new.outages else "no outage"
    if old.outages and new.outages and _down(old) == _down(new):
        before = _downtime(old)
    is_worse = new.outage_impact.severity > old.outage_impact.severity
    return Difference(Topic.WAITING, f"{after} instead of {before}", is_worse, weight=Weight.OUTAGE)


def _throughput(old: LoadWindow, new: LoadWindow) -> Difference:
    if abs(new.served - old.served) <= LEAST_THROUGHPUT * old.served:
        served = "throughput is about the same"
        is_worse = new.peak > old.peak
    else:
        is_worse = new.served < old.served
        rates = f"{new.served:,.0f} req/s instead of {old.served:,.0f}"
        served = f"throughput is {'lower' if is_worse else 'higher'}: {rates}"
    contrast = "in both runs" if round(new.peak) == round(old.peak) else f"instead of {old.peak:,.0f}%"
    clause = f"{served}. The highest utilization is {new.peak:,.0f}% {contrast}"
    before, after = (f"{load.served:,.0f} of {load.asked:,.0f} req/s" for load in (old, new))
    return Difference(Topic.WAITING, clause, is_worse, (before, after), sizes=(old.served, new.served))


def _pauses(old: Effect, new: Effect) -> Difference:
    """Compare how many partitions consumers stop reading and for how long, even if both are alike."""
    before = _count_released(old)
    after = _count_released(new)
    clause = "1 partition stops" if after == 1 else f"{after or 'no'} partitions stop"
    clause += " in both runs" if before == after else f" instead of {before or 'none'}"
    if not before and not after:
        clause = f"no partition stops within {lasting(new.length)} in either run"
    elif after:
        time = _longest_pause(new)
        clause += f", for {time}" if new.is_still_paused else f", for up to {time}"
        if before and _longest_pause(old) != time:
            clause += f" instead of {_longest_pause(old)}"
    if kept := new.count(STOPPED) - after:
        longest = max(pause.length for pause in new.pauses if pause.state is LaneState.BLOCKED)
        verb = "waits" if kept == 1 else "wait"
        clause += f"; {kept:,} more {verb} up to {lasting(longest)} for the rebalance listener"

    old_total, new_total = (sum(pause.length for pause in effect.pauses) for effect in (old, new))
    return Difference(Topic.READING, clause, new_total > old_total, weight=Weight.DELAY)


def _count_released(effect: Effect) -> int:
    """Count the partitions that stopped for another reason than their consumer's rebalance listener."""
    released = [[pause for pause in record.pauses if pause.state is not LaneState.BLOCKED] for record in effect.groups]
    return sum(len(unread_times(pauses)) for pauses in released)


def _longest_pause(effect: Effect) -> str:
    if effect.is_still_paused:
        return f"at least {at_least(effect.longest_pause)}"
    return lasting(effect.longest_pause)


def _pauses_differ(old: Effect, new: Effect) -> bool:
    """A pause that has not ended may go on for any time, so it cannot be the shorter one."""
    shorter, longer = sorted((old, new), key=lambda effect: effect.longest_pause)
    if differ_much(old.count(STOPPED), new.count(STOPPED), 1):
        return longer.longest_pause >= LEAST_PAUSE
    return not shorter.is_still_paused and differ_much(shorter.longest_pause, longer.longest_pause, LEAST_PAUSE)


def _reading(old: Effect, new: Effect) -> Iterator[Difference]:
    if _pauses_differ(old, new):
        yield _pauses(old, new)
    before = longest_unread(old)
    after = longest_unread(new)
    if not _last_differently(before, after, LEAST_UNREAD):
        return
    if after is not None:
        instead = _time(before) if before else "keeping up"
        clause = f"consumers lag for {_time(after)} instead of {instead}"
        yield Difference(Topic.READING, clause, after.length > _length(before), weight=Weight.DELAY)
    elif before is not None:
        clause = f"consumers keep up instead of lagging for {_time(before)}"
        yield Difference(Topic.READING, clause, is_worse=False, weight=Weight.DELAY)


def _latency(old: Effect, new: Effect) -> Iterator[Difference]:
    before = old.figures.latency_p50
    after = new.figures.latency_p50
    if before and after and differ_much(before, after, LEAST_LATENCY):
        clause = f"median latency is {lasting(after)} instead of {lasting(before)}"
        amounts = f"{lasting(before)} each", f"{lasting(after)} each"
        yield Difference(Topic.LATENCY, clause, after > before, amounts, Weight.DELAY, (before, after))


def _moved(old: Effect, new: Effect) -> Difference:
    """Compare the replicas that move, even if they are as many. A move that a fault delays counts in full."""
    before, _ = old.reassigned_replicas()
    after, pending = new.reassigned_replicas()
    verb = "have to move" if pending else "move"
    if differ_much(before, after, LEAST_COUNT):
        clause = f"{after or 'no'} replicas {verb} instead of {before or 'none'}"
    elif before or after:
        clause = f"about as many replicas {verb}: {after} instead of {before}"
    else:
        clause = f"no replicas move within {lasting(new.length)} in either run"
    amounts = counted(before, "replica"), counted(after, "replica")
    return Difference(Topic.RECOVERY, clause, after > before, amounts, sizes=(before, after))


def _recovery(old: Effect, new: Effect, count: Count) -> Iterator[Difference]:
    before = old.count(count.kind)
    after = new.count(count.kind)
    if count.kind == FULLEST:
        if before and after:
            other = "in both runs" if before == after else f"instead of {before}%"
            clause = f"the largest node holds {after}% {count.noun} {other}"
            amounts = f"largest {before}%", f"largest {after}%"
            yield Difference(Topic.RECOVERY, clause, after > before, amounts, sizes=(before, after))
    elif differ_much(before, after, LEAST_COUNT):
        clause = f"{after or 'no'} {count.noun} {count.verb} instead of {before or 'none'}"
        amounts = f"{before:,} {count.noun}", f"{after:,} {count.noun}"
        yield Difference(Topic.RECOVERY, clause, after > before, amounts, sizes=(before, after))


# ---------------------------------------------------------------- comparing and wording


def _last_differently(one: Unread | None, other: Unread | None, least: int) -> bool:
    """What has not ended may go on for any time, so it cannot be the shorter one."""
    shorter, longer = sorted((one, other), key=_length)
    return not (shorter and shorter.is_open) and differ_much(_length(shorter), _length(longer), least)


def _length(time: Unread | None) -> int:
    return time.length if time else 0


def _time(time: Unread) -> str:
    return f"at least {outage_time(time)}" if time.is_open else outage_time(time)


def _unserved(effect: Effect) -> int:
    return effect.figures.requests - effect.figures.served


def _down(effect: Effect) -> str:
    """Name all that an outage affected, as in `unavailable` or `4 of 6 partitions unavailable`."""
    periods = [outage.period for outage in effect.outages]
    shard_count = max(period.shard_count for period in periods)
    shards = {interval.shard for outage in effect.outages for interval in outage.intervals}
    kinds = {period.only for period in periods}
    only = kinds.pop() if len(kinds) == 1 else ""
    extent = Outage(0, 0, shards=named(sorted(shards), shard_count), shard_count=shard_count, only=only)
    return what_is_down(extent, effect.figures.shard_noun)


def _downtime(effect: Effect) -> str:
    """Format for how long it was down, as the impact table does."""
    from playground.report import downtime_text  # The first screen needs nothing of the reports.

    return downtime_text([outage.period for outage in effect.outages])


def _count_change(before: int, after: int, subject: str) -> str:
    """Describe how a count differs between the runs, as in `stale reads rise from 0 to 3`."""
    verb = "rise" if after > before else "drop"
    return f"{subject} {verb} from {before:,} to {after:,}"
