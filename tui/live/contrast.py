"""Says in one sentence how the effect of a fault differs between two runs. `old` is the user's, and `new` the other.

Any change of a setting also changes who happens to win an election, so a difference counts only if it is large.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import IntEnum
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import MS
from playground.debug.reports.comparison_table import LARGE
from playground.figures.measures import measure_of
from playground.figures.record import Outage
from playground.status.backlog import Unread
from playground.status.words import at_least, in_tenths, lasting
from tui.live.effects import Effect
from tui.systems.questions import Count

LEAST_OUTAGE = 100 * MS
LEAST_UNREAD = 300 * MS
LEAST_LATENCY = 2 * MS
LEAST_COUNT = 5
"""By so much two figures must differ, besides their ratio."""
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
    asked = _recovery(old, new, count) if count else ()
    others = (each for kind in old.recovery for each in _recovery(old, new, Count(kind, measure_of(kind).label)))
    found: dict[Topic, Difference] = {}
    for each in (*asked, *_harm(old, new), *_waiting(old, new), *_reading(old, new), *_latency(old, new), *others):
        found.setdefault(each.topic, each)
    return list(found.values())


def sentence(old: Effect, new: Effect, found: list[Difference]) -> str:
    """The first difference, with its price or its reward if it has one. Without any, what both runs have in common."""
    if not found:
        return _alike(old, new)
    first, *others = found
    opposite = [each for each in others if each.is_worse != first.is_worse and each.topic is not Topic.RECOVERY]
    text = ", but ".join(each.clause for each in (first, *opposite[:1]))
    return f"{text[0].upper()}{text[1:]}."


def longest_unread(effect: Effect) -> Unread | None:
    """The longest time for which a record lay unread."""
    return max(effect.unread, key=lambda wait: wait.length, default=None)


def _alike(old: Effect, new: Effect) -> str:
    watched = lasting(new.length)
    if old.outage and new.outage and (old.outage.is_open or new.outage.is_open):
        if old.outage.is_open and new.outage.is_open:
            return f"No difference in {watched}: {_stopped(new.outage)} stop in both runs, and have not resumed."
        return f"Too soon to tell: after {watched}, {_stopped(new.outage)} are still stopped in one of the runs."
    requests = min(each.served + each.unserved for each in (old, new))
    if requests < FEWEST_REQUESTS:
        return f"Too little to tell: clients sent {counted(requests, 'request')} in {watched}."
    if old.outage and new.outage:
        times = dict.fromkeys((_time(old.outage), _time(new.outage)))
        return f"No clear difference: in both runs, {_stopped(new.outage)} stop for {' or '.join(times)}."
    if old.unserved or new.unserved:
        return f"No clear difference in {watched}: both runs leave some requests unserved."
    return f"No clear difference in {watched}: both runs serve every request."


# ---------------------------------------------------------------- the differences, by topic


def _harm(old: Effect, new: Effect) -> Iterator[Difference]:
    """One lost write proves that a design allows them, so any number differs from none."""
    kinds = (
        (old.lost_writes, new.lost_writes, "acknowledged write", "lost"),
        (old.stale_reads, new.stale_reads, "read", "stale"),
    )
    for before, after, noun, harm in kinds:
        if bool(before) != bool(after) or _differ(before, after, LEAST_COUNT):
            amounts = (f"{before:,} {harm}", f"{after:,} {harm}")
            if _trades_stale_reads(old, new):
                amounts = (f"{amounts[0]}, {old.failed:,} failed", f"{amounts[1]}, {new.failed:,} failed")
            yield Difference(Topic.HARM, _so_many(before, after, noun, harm), after > before, amounts)


def _trades_stale_reads(old: Effect, new: Effect) -> bool:
    """Whether only one run has stale reads, and more requests fail in the other."""
    fresh, stale = sorted((old, new), key=lambda effect: effect.stale_reads)
    return fresh.stale_reads == 0 < stale.stale_reads and fresh.failed > stale.failed


def _waiting(old: Effect, new: Effect) -> Iterator[Difference]:
    if _trades_stale_reads(old, new):
        subject = counted(new.failed, "request") if new.failed else "no request"
        clause = f"{subject} {'fail' if new.failed > 1 else 'fails'} instead of {old.failed or 'none'}"
        yield Difference(Topic.WAITING, clause, new.failed > old.failed)
    if _last_differently(old.outage, new.outage, LEAST_OUTAGE):
        yield _stop(old.outage, new.outage)
    if _differ(old.unserved, new.unserved, LEAST_COUNT):
        clause = _so_many(old.unserved, new.unserved, "request", "left unserved")
        yield Difference(Topic.WAITING, clause, new.unserved > old.unserved)
    if _differ(old.slow, new.slow, LEAST_COUNT):
        yield Difference(Topic.WAITING, _so_many(old.slow, new.slow, "request", "slow"), new.slow > old.slow)


def _stop(old: Outage | None, new: Outage | None) -> Difference:
    if new is None:
        assert old is not None, "Two runs without an outage do not differ in it."
        return Difference(Topic.WAITING, f"requests go on instead of stopping for {_time(old)}", is_worse=False)
    instead = _time(old) if old else "going on"
    clause = f"{_stopped(new)} stop for {_time(new)} instead of {instead}"
    return Difference(Topic.WAITING, clause, old is None or new.length > old.length)


def _reading(old: Effect, new: Effect) -> Iterator[Difference]:
    before = longest_unread(old)
    after = longest_unread(new)
    if not _last_differently(before, after, LEAST_UNREAD):
        return
    if after is not None:
        instead = _time(before) if before else "being read at once"
        clause = f"records lie unread for {_time(after)} instead of {instead}"
        yield Difference(Topic.READING, clause, after.length > _length(before))
    elif before is not None:
        clause = f"records are read at once instead of lying unread for {_time(before)}"
        yield Difference(Topic.READING, clause, is_worse=False)


def _latency(old: Effect, new: Effect) -> Iterator[Difference]:
    if old.latency and new.latency and _differ(old.latency, new.latency, LEAST_LATENCY):
        before = lasting(old.latency)
        after = lasting(new.latency)
        clause = f"a typical request takes {after} instead of {before}"
        yield Difference(Topic.LATENCY, clause, new.latency > old.latency, (f"{before} each", f"{after} each"))


def _recovery(old: Effect, new: Effect, count: Count) -> Iterator[Difference]:
    before = old.recovery.get(count.kind, 0)
    after = new.recovery.get(count.kind, 0)
    if _differ(before, after, LEAST_COUNT):
        clause = f"{after or 'no'} {count.noun} {count.verb} instead of {before or 'none'}"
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
    """In tenths of a second, like the time that it is compared with. A lower bound is rounded down."""
    if not time.is_open:
        return in_tenths(time.length)
    whole_tenths = time.length - time.length % 100_000
    return f"at least {in_tenths(whole_tenths) if whole_tenths else at_least(time.length)}"


def _stopped(outage: Outage) -> str:
    """`requests`, `some writes`."""
    noun = outage.only or "requests"
    return f"some {noun}" if outage.shards else noun


def _so_many(before: int, after: int, noun: str, state: str) -> str:
    """`3 reads are stale instead of none`."""
    subject = counted(after, noun) if after else f"no {noun}"
    return f"{subject} {'are' if after > 1 else 'is'} {state} instead of {before or 'none'}"
