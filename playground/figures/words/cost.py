"""Words what faults have cost the clients of one service, on a tile and at the end of a walk.

The numbers are the report's own, taken from a `meter.Mark` on. Times are microseconds.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.figures.measure.moves import added_up, by_holding
from playground.figures.record import Cost, Outage, ServiceFigures
from playground.figures.words.outages import extent_of, what_is_down
from playground.status.backlog import LONG_UNREAD, Unread
from playground.status.words import in_tenths, lasting, listed

TENTH = SECOND // 10


class Weight(Enum):
    """How bad a figure is."""

    NOTHING = "nothing"
    NEWS = "news"
    """Something has changed, and no request has suffered."""
    SOME = "some"
    """Some requests have suffered."""
    GRAVE = "grave"
    """Something was down, or data is gone."""


class Figure(NamedTuple):
    """One figure in words, each from long to short. `cells` stand below its `label`, and `phrases` stand alone."""

    weight: Weight
    phrases: tuple[str, ...]
    label: str = ""
    cells: tuple[str, ...] = ()


def main_figures(cost: Cost) -> tuple[Figure, ...]:
    """The four by which systems are compared: the longest outage, failed requests, stale reads and lost writes."""
    stale = cost.figures.stale_reads
    lost = cost.figures.lost_writes
    return (
        _down(cost),
        _failed(cost.figures),
        _count("stale", "read", stale, Weight.SOME),
        _count("lost", "write", lost, Weight.GRAVE),
    )


def moved_figures(cost: Cost) -> tuple[Figure, ...]:
    """What has moved, and how even it is now. There are none if clients have suffered, since that matters more."""
    if cost.figures.cut_off or any(each.weight is not Weight.NOTHING for each in main_figures(cost)):
        return ()
    moves = [added_up(own) for own in by_holding(cost.figures.moves)]
    shown = (
        move
        for move in moves
        if (move.kind.is_data and move.gained) or (move.after.group and move.after.total and not move.after.unheld)
    )
    if (move := max(shown, key=lambda each: each.until, default=None)) is None:
        return ()
    share = f"{move.moved:,} of {move.total:,}" if move.moved <= move.total else f"{move.moved:,}"
    phrases = (f"{share} {move.kind} moved", f"{share} moved")
    moved = Figure(Weight.NEWS, phrases, "moved", (f"{share} {move.kind}", share))
    if move.kind.is_data:
        ratio = f"{move.after.imbalance}%"
        phrases = (f"the fullest node has {ratio} of the mean", f"fullest {ratio} of mean")
        return moved, Figure(Weight.NEWS, phrases, "fullest node", (f"{ratio} of the mean", ratio))
    counts = [count for name, count in move.after.counts.items() if name not in move.after.down]
    span = " to ".join(dict.fromkeys(f"{count:,}" for count in (min(counts), max(counts))))
    return moved, Figure(
        Weight.NEWS, (f"each consumer reads {span}", f"{span} each"), "each consumer", (f"reads {span}",)
    )


def _down(cost: Cost) -> Figure:
    figures = cost.figures
    is_rest_of_start = cost.since > 0 and not figures.total_outage
    if figures.outage is None or is_rest_of_start:
        return Figure(Weight.NOTHING, (), "down", ("-" if figures.longest_outage is None else "0 s",))
    # Rounded down, an outage that has just become the longest would seem shorter than the one before it.
    has_rivals = (figures.outage_count or 0) > 1 or figures.outage.shard_count > 1
    length = figures.outage.length
    time = lasting(length) if has_rivals and length < SECOND else outage_time(figures.outage)
    cells = (time, f"{length // SECOND} s")
    if not (extent := _partial_extent(figures)):
        return Figure(Weight.GRAVE, (f"down for {time}", f"down {time}"), "down", cells)
    phrases = (
        f"{what_is_down(extent, figures.shard_noun)} for {time}",
        f"partly down for {time}",
        f"partly down {time}",
    )
    return Figure(Weight.GRAVE, phrases, "down", cells)


def outage_time(time: Outage | Unread) -> str:
    """Its length as in a report. While it grows, it is rounded down to tenths of a second, and so keeps its unit."""
    return in_tenths(time.length - time.length % TENTH) if time.is_open else lasting(time.length)


def _partial_extent(figures: ServiceFigures) -> Outage | None:
    """The extent of the longest outage, unless everything was down at its worst."""
    peak = figures.peak
    return peak if figures.total_outage and peak and (peak.shards or peak.only) else None


def _failed(figures: ServiceFigures) -> Figure:
    failed = f"{figures.failed:,}"
    share = f"{failed} of {figures.requests:,}"
    phrases = (f"{failed} of {counted(figures.requests, 'request')} failed", f"{share} failed", f"{failed} failed")
    return Figure(Weight.SOME if figures.failed else Weight.NOTHING, phrases, "failed", (share, failed))


def _count(label: str, noun: str, count: int | None, weight: Weight) -> Figure:
    if count is None:
        return Figure(Weight.NOTHING, (), label, ("-",))
    phrases = (counted(count, f"{label} {noun}"), f"{count:,} {label}")
    return Figure(weight if count else Weight.NOTHING, phrases, label, (counted(count, noun), f"{count:,}"))


def partial_outage(cost: Cost) -> Iterator[Figure]:
    """What was down, unless all was. The cell of the time down has no room for that."""
    if outage := _partial_extent(cost.figures):
        extent = extent_of(outage, cost.figures.shard_noun)
        yield Figure(Weight.SOME, (f"the outage hit {extent}", f"outage hit {extent}", "was partly down"))


def further_figures(cost: Cost) -> Iterator[Figure]:
    """What the main ones would hide: further outages, clients that fared worse, waiting requests, and lag."""
    figures = cost.figures
    if figures.total_outage and (count := figures.outage_count or 0) > 1:
        time = lasting(figures.total_outage)
        yield Figure(Weight.SOME, (f"{count:,} outages ({time} in all)", f"{count:,} outages"))
    if figures.cut_off:
        yield _unserved(figures.cut_off)
    if waiting := cost.still_waiting:
        verb = "waits" if waiting == 1 else "wait"
        phrases = (f"{counted(waiting, 'request')} still {verb}", f"{waiting:,} still {verb}", f"{waiting:,} waiting")
        yield Figure(Weight.SOME, phrases)
    if cost.behind_by:
        time = in_tenths(cost.behind_by)
        yield Figure(Weight.SOME, (f"consumers are {time} behind", f"consumers lag {time}"))
    elif figures.unread_for is not None and figures.unread_for >= LONG_UNREAD:
        time = lasting(figures.unread_for)
        yield Figure(Weight.SOME, (f"consumers were {time} behind", f"consumers lagged {time}"))
    if are_only_late(figures):
        yield Figure(Weight.SOME, (counted(figures.slow, "slow request"), f"{figures.slow:,} slow"))


def are_only_late(figures: ServiceFigures) -> bool:
    """Whether slow requests are worth counting: all were served, which would seem to deny that any had to wait."""
    return bool(figures.slow) and figures.served == figures.requests


def _unserved(cut_off: dict[str, Outage]) -> Figure:
    longest = max(cut_off.values(), key=lambda outage: outage.length)
    time = outage_time(longest)
    unserved = "partly unserved" if longest.is_partial else "unserved"
    names = listed(list(cut_off), 2)
    if len(cut_off) == 1:
        phrases = (f"{names} {unserved} for {time}", f"{names} unserved {time}")
    else:
        clients = counted(len(cut_off), "client")
        phrases = (f"{names} {unserved} for up to {time}", f"{clients} unserved {time}")
    return Figure(Weight.SOME, phrases)


def cost_sentence(cost: Cost, goes_on: bool) -> str:
    """All figures that are not zero, as one sentence. It says "so far" if the cost `goes_on`."""
    paid = [each for each in (*main_figures(cost), *further_figures(cost)) if each.weight is not Weight.NOTHING]
    phrases = ", ".join(each.phrases[0] for each in paid) or "no outage, and no failed request"
    return f"The cost since {cost.since / 1e6:.1f} s{', so far' if goes_on else ''}: {phrases}."
