"""Says in one sentence how the effect of a fault differs between two runs. `old` is the user's, and `new` the other.

Any change of a setting also changes who happens to win an election, so a difference counts only if it is large.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import IntEnum
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import MS
from playground.debug.reports.comparison_rows import LARGE
from playground.figures.record import LoadWindow, Outage
from playground.figures.words.cost import outage_time
from playground.figures.words.labels import measure_of
from playground.figures.words.outages import what_is_down
from playground.status.backlog import Unread
from playground.status.words import lasting
from tui.live.effects import Effect
from tui.systems.what_if import FULLEST, MOVED_COPIES, SERVED_REQUESTS, STOPPED, STOPPED_PARTITIONS, Count

LEAST_OUTAGE = 100 * MS
LEAST_UNREAD = 300 * MS
LEAST_LATENCY = 2 * MS
LEAST_COUNT = 5
"""By so much two figures must differ, besides their ratio."""
LEAST_THROUGHPUT = 0.05
"""By this share two rates must differ. That of a full server depends little on chance."""
FEWEST_REQUESTS = 10
"""Fewer cannot show that two runs are alike."""


class Topic(IntEnum):
    """What a difference is about, the gravest first."""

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


def differences(old: Effect, new: Effect, count: Count | None = None) -> list[Difference]:
    """The gravest difference of each topic, the gravest first. A `count` that was asked about comes before all."""
    if count == SERVED_REQUESTS and old.load and new.load:
        return [_throughput(old.load, new.load)]  # Other counts would mislead: who serves fewer has fewer slow ones.
    asked: Iterable[Difference] = _recovery(old, new, count) if count else ()
    if count == MOVED_COPIES:
        asked = (_moved(old, new),)
    others = (
        difference
        for kind in old.figures.recovery
        for difference in _recovery(old, new, Count(kind, measure_of(kind).label))
    )
    of_clients = (*_harm(old, new), *_waiting(old, new), *_reading(old, new), *_latency(old, new))
    moved = (difference for kind in (MOVED_COPIES, STOPPED_PARTITIONS) for difference in _recovery(old, new, kind))
    found: dict[Topic, Difference] = {}
    for difference in (*asked, *of_clients, *moved, *others):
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
    if old.outage and new.outage and (old.outage.is_open or new.outage.is_open):
        if old.outage.is_open and new.outage.is_open:
            return f"No difference in {watched}: the outage is ongoing in both runs."
        return f"Too soon to tell: after {watched}, the outage has ended in only one of the runs."
    requests = min(effect.figures.requests for effect in (old, new))
    if requests < FEWEST_REQUESTS:
        return f"Not enough data: clients sent {counted(requests, 'request')} in {watched}."
    if old.outage and new.outage:
        times = dict.fromkeys((_time(old.outage), _time(new.outage)))
        return f"No clear difference: in both runs, the outage lasts {' or '.join(times)}."
    if _unserved(old) or _unserved(new):
        return f"No clear difference in {watched}: both runs leave some requests unserved."
    return f"No clear difference in {watched}: both runs serve every request."


# ---------------------------------------------------------------- the differences, by topic


def _harm(old: Effect, new: Effect) -> Iterator[Difference]:
    """One lost write proves that a design allows them, so any number differs from none."""
    kinds = (
        (old.figures.lost_writes or 0, new.figures.lost_writes or 0, "acknowledged write", "lost"),
        (old.figures.stale_reads or 0, new.figures.stale_reads or 0, "read", "stale"),
    )
    for before, after, noun, harm in kinds:
        if bool(before) != bool(after) or _differ(before, after, LEAST_COUNT):
            amounts = (f"{before:,} {harm}", f"{after:,} {harm}")
            if _trades_stale_reads(old, new):
                amounts = (
                    f"{amounts[0]}, {old.figures.failed:,} failed",
                    f"{amounts[1]}, {new.figures.failed:,} failed",
                )
            yield Difference(Topic.HARM, _count_change(before, after, f"{harm} {noun}s"), after > before, amounts)


def _trades_stale_reads(old: Effect, new: Effect) -> bool:
    """Whether only one run has stale reads, and more requests fail in the other."""
    fresh, stale = sorted((old, new), key=lambda effect: effect.figures.stale_reads or 0)
    return (
        not fresh.figures.stale_reads
        and bool(stale.figures.stale_reads)
        and fresh.figures.failed > stale.figures.failed
    )


def _waiting(old: Effect, new: Effect) -> Iterator[Difference]:
    if _trades_stale_reads(old, new):
        clause = _count_change(old.figures.failed, new.figures.failed, "failed requests")
        yield Difference(Topic.WAITING, clause, new.figures.failed > old.figures.failed)
    if _last_differently(old.outage, new.outage, LEAST_OUTAGE):
        yield _outage(old, new)
    counts = ((_unserved(old), _unserved(new), "unserved"), (old.figures.slow, new.figures.slow, "slow"))
    for before, after, state in counts:
        if _differ(before, after, LEAST_COUNT):
            yield Difference(Topic.WAITING, _count_change(before, after, f"{state} requests"), after > before)


def _outage(old: Effect, new: Effect) -> Difference:
    before = f"{_down(old)} for {_time(old.outage)}" if old.outage else "no outage"
    after = f"{_down(new)} for {_time(new.outage)}" if new.outage else "no outage"
    if old.outage and new.outage and _down(old) == _down(new):
        before = _time(old.outage)
    return Difference(Topic.WAITING, f"{after} instead of {before}", _length(new.outage) > _length(old.outage))


def _throughput(old: LoadWindow, new: LoadWindow) -> Difference:
    if abs(new.served - old.served) <= LEAST_THROUGHPUT * old.served:
        served = "throughput is about the same"
        is_worse = new.peak > old.peak
    else:
        is_worse = new.served < old.served
        rates = f"{new.served:,.0f} req/s instead of {old.served:,.0f}"
        served = f"throughput is {'lower' if is_worse else 'higher'}: {rates}"
    clause = f"{served}. The highest utilization is {new.peak:,.0f}% instead of {old.peak:,.0f}%"
    before, after = (f"{load.served:,.0f} of {load.asked:,.0f} served" for load in (old, new))
    return Difference(Topic.WAITING, clause, is_worse, (before, after))


def _reading(old: Effect, new: Effect) -> Iterator[Difference]:
    before = longest_unread(old)
    after = longest_unread(new)
    if not _last_differently(before, after, LEAST_UNREAD):
        return
    if after is not None:
        instead = _time(before) if before else "keeping up"
        clause = f"consumers lag for {_time(after)} instead of {instead}"
        yield Difference(Topic.READING, clause, after.length > _length(before))
    elif before is not None:
        clause = f"consumers keep up instead of lagging for {_time(before)}"
        yield Difference(Topic.READING, clause, is_worse=False)


def _latency(old: Effect, new: Effect) -> Iterator[Difference]:
    before = old.figures.latency_p50
    after = new.figures.latency_p50
    if before and after and _differ(before, after, LEAST_LATENCY):
        clause = f"median latency is {lasting(after)} instead of {lasting(before)}"
        yield Difference(Topic.LATENCY, clause, after > before, (f"{lasting(before)} each", f"{lasting(after)} each"))


def _moved(old: Effect, new: Effect) -> Difference:
    """Compare the replicas that move, even if they are as many. A move that a fault delays counts in full."""
    before, _ = old.reassigned_replicas()
    after, pending = new.reassigned_replicas()
    verb = "have to move" if pending else "move"
    if _differ(before, after, LEAST_COUNT):
        clause = f"{after or 'no'} replicas {verb} instead of {before or 'none'}"
    elif before or after:
        clause = f"about as many replicas {verb}: {after} instead of {before}"
    else:
        clause = f"no replicas move within {lasting(new.length)} in either run"
    return Difference(Topic.RECOVERY, clause, after > before, (counted(before, "replica"), counted(after, "replica")))


def _recovery(old: Effect, new: Effect, count: Count) -> Iterator[Difference]:
    before = old.count(count.kind)
    after = new.count(count.kind)
    if count.kind == FULLEST:
        if before and after:
            other = "in both runs" if before == after else f"instead of {before}%"
            clause = f"the largest node holds {after}% {count.noun} {other}"
            yield Difference(Topic.RECOVERY, clause, after > before, (f"largest {before}%", f"largest {after}%"))
    elif _differ(before, after, 1 if count.kind == STOPPED else LEAST_COUNT):
        subject = f"{after or 'no'} {count.noun} {count.verb}"
        clause = (
            f"{'1 partition stops' if (count.kind, after) == (STOPPED, 1) else subject} instead of {before or 'none'}"
        )
        yield Difference(
            Topic.RECOVERY, clause, after > before, (f"{before:,} {count.noun}", f"{after:,} {count.noun}")
        )


# ---------------------------------------------------------------- comparing and wording


def _differ(one: int, other: int, least: int) -> bool:
    return abs(one - other) >= least and max(one, other) > LARGE * min(one, other)


def _last_differently(one: Outage | Unread | None, other: Outage | Unread | None, least: int) -> bool:
    """What has not ended may go on for any time, so it cannot be the shorter one."""
    shorter, longer = sorted((one, other), key=_length)
    return not (shorter and shorter.is_open) and _differ(_length(shorter), _length(longer), least)


def _length(time: Outage | Unread | None) -> int:
    return time.length if time else 0


def _time(time: Outage | Unread) -> str:
    return f"at least {outage_time(time)}" if time.is_open else outage_time(time)


def _unserved(effect: Effect) -> int:
    return effect.figures.requests - effect.figures.served


def _down(effect: Effect) -> str:
    """`down`, `4 of 6 partitions down`: the words of the tile."""
    outage = effect.figures.peak
    return what_is_down(outage, effect.figures.shard_noun) if outage else "down"


def _count_change(before: int, after: int, subject: str) -> str:
    """Describe how a count differs between the runs, as in `stale reads rise from 0 to 3`."""
    verb = "rise" if after > before else "drop"
    return f"{subject} {verb} from {before:,} to {after:,}"
