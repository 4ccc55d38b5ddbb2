"""Picks out what one step of a report says on load: its overloads, and how busy the servers are without them."""

from collections import Counter
from typing import NamedTuple

from algorithms.units import MS, SECOND
from playground.record.figures import LoadWindow, Overload, ServiceFigures
from playground.record.measured.load import FULL, LoadLog

SHORTEST = 400 * MS
"""A shorter window has too few requests for a rate."""
LONG = 3 * SECOND
CLEARLY = 0.15
"""By so much the share that is served must change within a long overload, or one mean stands for all of it."""


class OverloadPart(NamedTuple):
    """The part of an overload that lies in one step."""

    overload: Overload
    window: LoadWindow
    full: tuple[str, ...]
    """The servers that are full for much of this part."""
    begins_late: bool
    ends: bool
    is_news: bool
    """Whether the busiest server was not full before the step."""
    is_draining: bool
    """Whether the servers only work off what an earlier step has queued."""
    changed: LoadWindow | None = None
    """The second half of a long part, if a clearly other share of the requests is served than in the first."""


class StepLoad(NamedTuple):
    """The load of one service in one step."""

    overloads: tuple[OverloadPart, ...] = ()
    calm: LoadWindow | None = None
    """The time after those, if it is long enough to sum up."""
    transferring: LoadWindow | None = None
    """The time from the step's first data transfer to its last."""


def load_in(log: LoadLog, time: range) -> StepLoad:
    """Sum up the load in a step's time."""
    time = range(max(time.start, log.time.start), time.stop)
    parts = [_part(log, overload, time) for overload in log.overloads if _belongs(log, overload, time)]

    calm_since = parts[-1].overload.until if parts else time.start
    if not parts and time.start > log.time.start and len(time) >= 2 * SECOND:
        calm_since += len(time) // 2  # A failover or a join would blur what the step has led to.
    transferring = log.transferring(time)
    if time.stop - calm_since < SHORTEST:
        return StepLoad(tuple(parts), transferring=transferring)
    calm = log.window(calm_since, time.stop)
    return StepLoad(tuple(parts), calm if calm.peak else None, transferring)


def last_part(figures: ServiceFigures) -> OverloadPart:
    """Return the end of an overload that has not ended, for those who have a run's figures and not its log."""
    window = figures.latest_load
    assert window is not None, "An overload is found by measuring the load."
    full = tuple(name for name, share in window.utilization.items() if share > FULL)
    return OverloadPart(
        overload=figures.overloads[-1],
        window=window,
        full=full or (window.busiest,),
        begins_late=False,
        ends=True,
        is_news=True,
        is_draining=False,
    )


def _belongs(log: LoadLog, overload: Overload, time: range) -> bool:
    """A queue may happen to grow just before the step that overloads its server. That is not told."""
    inside = overload.within(time)
    if not inside or overload.until <= time.stop:
        return bool(inside)
    if len(inside) < SHORTEST:
        return False
    return overload.since < time.start or log.window(inside.start, inside.stop).peak > FULL


def _part(log: LoadLog, overload: Overload, time: range) -> OverloadPart:
    inside = overload.within(time)
    window = log.window(inside.start, inside.stop)
    full_for: Counter[str] = Counter()
    for own in log.of_servers:
        full_for[own.servers[0]] += len(own.within(inside))
    certain = {name for name, length in full_for.items() if 2 * length > max(full_for.values())}
    full = [name for name in log.samples[-1].gauges if name in certain or window.utilization.get(name, 0) > FULL]
    just_before = range(time.start - SECOND, time.start - SHORTEST)
    return OverloadPart(
        overload=overload,
        window=window,
        full=tuple(full),
        begins_late=overload.since - time.start >= SHORTEST,
        ends=overload.until <= time.stop,
        is_news=not any(own.servers == (window.busiest,) and own.within(just_before) for own in log.of_servers),
        is_draining=overload.since < time.start and window.peak < FULL,
        changed=_changed_half(log, inside),
    )


def _changed_half(log: LoadLog, time: range) -> LoadWindow | None:
    middle = (time.start + time.stop) // 2
    first = log.window(time.start, middle)
    second = log.window(middle, time.stop)
    if len(time) < LONG or not first.asked or not second.asked:
        return None
    change = second.served / second.asked - first.served / first.asked
    return second if abs(change) >= CLEARLY else None
