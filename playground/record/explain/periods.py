"""Groups the intervals that began together and for one reason into periods. Times are microseconds of true time."""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from playground.health.causes import OVERLOADED, Missing, Reason
from playground.health.slow_threshold import CLIENT_IDLE_TIME, LONG, LONG_WAIT_FACTOR
from playground.record.explain.causes import all_phases_of, common_phases, main_cause, phases_of
from playground.record.explain.lateness import series_in, series_phases, with_pauses
from playground.record.figures import CausePhase, Period
from playground.record.measured.intervals import NEARLY_ALL, Interval, Part, by_part
from playground.record.measured.service_context import ServiceContext
from playground.record.measured.summary import OutageLog, kind_of, named

MOST_PERIODS = 20
"""So many stay in the figures of a whole run, which sweeps keep."""


GroupKey = Callable[[Interval, Sequence[CausePhase]], Hashable]
"""Maps an interval and its causes to a value. Only intervals with equal values can be in one group."""


class IntervalGroup(NamedTuple):
    """A `period`, with the intervals that it stands for and the causes of each."""

    period: Period
    phases: Mapping[Interval, Sequence[CausePhase]]


def periods_in(log: OutageLog, since: int, until: int) -> list[Period]:
    """What was down in this window, in order. A period has its own times, and the causes that held in the window.

    The last of those causes keeps its own end, which may lie beyond the window.

    Requests are in flight when a fault strikes, so an outage may begin just before the window to which it belongs.
    """
    found = list(_periods(log.outages, log, since, until, log.clients))
    found += (replace(period, is_asked=False) for period in _periods(log.unasked, log, since, until, ()))
    found.sort(key=lambda period: (period.since // log.context.slow_threshold, period.until))
    for client, own in log.of_clients.items():
        found += (
            replace(period, client=client) for period in _periods(own, log.as_seen_by(client), since, until, [client])
        )
    return found


def lasting_shards(log: OutageLog) -> frozenset[str]:
    """The shards of the periods that last at the end of the log, without those that only one client misses."""
    asked = (outage for outage in log.outages if _lasts(outage, log, log.clients))
    unasked = (outage for outage in log.unasked if _lasts(outage, log, ()))
    return frozenset(outage.shard for outage in (*asked, *unasked) if not outage.is_presumed)


def groups_in(log: OutageLog, key: GroupKey) -> Iterator[IntervalGroup]:
    """Yield everything that was down in the whole log, in groups that went down together and have the same `key`."""
    whole = range(log.until + LONG_WAIT_FACTOR * log.context.slow_threshold)
    yield from _groups(log.outages, log, whole, log.clients, key)
    for period, phases in _groups(log.unasked, log, whole, (), key):
        yield IntervalGroup(replace(period, is_asked=False), phases)
    for client, own in log.of_clients.items():
        for period, phases in _groups(own, log.as_seen_by(client), whole, [client], key):
            yield IntervalGroup(replace(period, client=client), phases)


def split_by_reason(group: IntervalGroup) -> list[Period]:
    """Divide a group whose shards were down for different main reasons into a period for each."""
    by_reason: dict[Hashable, list[Interval]] = {}
    for interval, phases in group.phases.items():
        by_reason.setdefault(_main_reason(interval, phases), []).append(interval)
    if len(by_reason) == 1 or group.period.pauses:
        return [group.period]

    periods = []
    for intervals in by_reason.values():
        phases = _with_steady_overloads(common_phases([group.phases[interval] for interval in intervals]))
        periods.append(replace(_period_of(intervals), phases=tuple(phases)))
    return periods


def _main_reason(interval: Interval, phases: Sequence[CausePhase]) -> Reason | None:
    main = main_cause(phases, length=0)
    return main.reason if main else None


def _periods(
    intervals: Sequence[Interval], log: OutageLog, since: int, until: int, clients: Collection[str]
) -> Iterator[Period]:
    return (group.period for group in _groups(intervals, log, range(since, until), clients, _main_reason))


def _groups(
    intervals: Sequence[Interval], log: OutageLog, window: range, clients: Collection[str], key: GroupKey
) -> Iterator[IntervalGroup]:
    since = window.start
    until = window.stop
    intervals = [interval for interval in intervals if not interval.is_presumed]  # A sentence names only what was seen.
    late: set[Interval] = set()
    for series in series_in(intervals, log, window, clients):
        late.update(series)
        onset = _onset(series[0], log.context, clients)
        if onset < until:
            of_series = series_phases(series, log, window, clients)
            period = replace(_period_of(series), is_earlier=onset < since, phases=of_series)
            own_phases = {interval: _within(of_series, interval.since, interval.until) for interval in series}
            yield IntervalGroup(with_pauses(period, series), own_phases)

    near = (interval for interval in intervals if interval.meets(since, until) and interval not in late)
    onsets = {interval: _onset(interval, log.context, clients) for interval in near}
    inside = [interval for interval, onset in onsets.items() if onset < until]
    phases = {interval: _within(all_phases_of(interval, log.context, clients), since, log.until) for interval in inside}
    parts = by_part(inside)
    alike: dict[tuple[str, bool, bool, Hashable], list[Interval]] = {}
    for interval in inside:
        twin = _twin(interval, parts, log.context.slow_threshold)
        only = kind_of(interval.is_read) if log.kinds > 1 and twin is None else ""
        model = twin if twin and interval.is_read else interval  # The reads of a shard are told with its writes.
        is_earlier = onsets[model] < since
        likeness = None if is_earlier else key(model, _within(phases[model], since, until))
        lasts = _lasts(interval, log, clients)
        alike.setdefault((only, is_earlier, lasts, likeness), []).append(interval)

    for (only, is_earlier, lasts, _), own in alike.items():
        groups = [own] if is_earlier else [part for group in _simultaneous(own) for part in _by_length(group)]
        for group in groups:
            own_phases = {interval: phases[interval] for interval in group}
            common = _with_steady_overloads(common_phases(list(own_phases.values())))
            begun = _begun_before(common, until)
            period = replace(_period_of(group), only=only, lasts=lasts, is_earlier=is_earlier, phases=begun)
            yield IntervalGroup(period, own_phases)


def _with_steady_overloads(phases: Sequence[CausePhase]) -> list[CausePhase]:
    """Joins the brief phases of one overload, and names the nodes that were overloaded throughout.

    A queue near the threshold crosses it at every look. Each crossing would begin a phase that is too brief to be told,
    and the overload would seem to end with the longest of them.
    """
    found: list[CausePhase] = []
    for phase in phases:
        if found and (steady := _overloaded_in_both(found[-1], phase)):
            found[-1] = CausePhase(replace(phase.cause, missing=steady), found[-1].since, phase.until)
        else:
            found.append(phase)
    return found


def _overloaded_in_both(earlier: CausePhase, later: CausePhase) -> tuple[Missing, ...]:
    """Empty unless the two phases are parts of one overload, and one of them is brief."""
    if earlier.cause.reason is not later.cause.reason or earlier.until != later.since:
        return ()
    if min(earlier.length, later.length) >= CLIENT_IDLE_TIME:
        return ()
    return tuple(
        absence for absence in earlier.cause.missing if absence.state == OVERLOADED and absence in later.cause.missing
    )


def _begun_before(phases: Sequence[CausePhase], until: int) -> tuple[CausePhase, ...]:
    """The last of these does not end just because a later fault takes further nodes away."""
    begun = [phase for phase in phases if phase.since < until]
    for later in phases[len(begun) :]:
        if begun and later.since == begun[-1].until and later.cause.keeps_up(begun[-1].cause):
            begun[-1] = replace(begun[-1], until=later.until)
    return tuple(begun)


def _period_of(group: Sequence[Interval]) -> Period:
    shard_count = max(interval.shard_count for interval in group)
    shards = named(sorted({interval.shard for interval in group}), shard_count)
    witnessed = max((interval.witnessed for interval in group), key=len)
    return Period(
        since=min(interval.since for interval in group),
        until=max(interval.until for interval in group),
        shortest=min(interval.length for interval in group),
        longest=max(interval.length for interval in group),
        shards=shards,
        shard_count=shard_count,
        is_open=any(interval.is_open for interval in group),
        has_all_asked=bool(witnessed) and {*witnessed} <= {*shards},
    )


def _lasts(interval: Interval, log: OutageLog, clients: Collection[str]) -> bool:
    """Whether it goes on at the last step. Once its cause is gone, that takes a request that waits or fails anew."""
    if not interval.is_open or log.until - interval.until > CLIENT_IDLE_TIME:
        return False
    phases = phases_of(replace(interval, until=log.until), log.context, clients)
    if not phases or log.until in (interval.until, phases[-1].until):
        return True
    return log.last_failed >= phases[-1].until


def _onset(interval: Interval, context: ServiceContext, clients: Collection[str]) -> int:
    """When it became an outage. Its first request may have been slow already when the cause came."""
    beginning = replace(interval, until=min(interval.until, interval.since + LONG_WAIT_FACTOR * context.slow_threshold))
    phases = phases_of(beginning, context, clients)
    own = [phase for phase in phases if phase.cause.reason is Reason.CLIENT_CUT_OFF]
    first = own or phases
    return first[0].since if first else interval.since + context.slow_threshold - 1


def _twin(interval: Interval, parts: Mapping[Part, Sequence[Interval]], slow_threshold: int) -> Interval | None:
    """The outage of the shard's other kind of requests, if both have nearly the same time."""
    for other in parts.get((interval.shard, not interval.is_read), ()):
        longer = max(interval.length, other.length)
        slack = max((1 - NEARLY_ALL) * longer, min(LONG * slow_threshold, longer // 2))
        if longer - other.overlap(interval.since, interval.until) <= slack:
            return other
    return None


def _within(phases: Sequence[CausePhase], since: int, until: int) -> list[CausePhase]:
    cut = (CausePhase(phase.cause, max(since, phase.since), min(until, phase.until)) for phase in phases)
    return [phase for phase in cut if phase.length > 0]


def _simultaneous(intervals: Sequence[Interval]) -> Iterator[list[Interval]]:
    """The intervals, which are in order, in groups that begin within a second and are all down at some instant."""
    group: list[Interval] = []
    first_end = 0
    for interval in intervals:
        if group and (interval.since >= first_end or interval.since - group[0].since > CLIENT_IDLE_TIME):
            yield group
            group = []
        first_end = min(first_end, interval.until) if group else interval.until
        group.append(interval)
    yield group


def _by_length(intervals: Sequence[Interval]) -> list[list[Interval]]:
    """The intervals that end with the first, and those that last far longer, if there are any."""
    shortest = min(interval.length for interval in intervals)
    limit = max(2 * shortest, shortest + 2 * CLIENT_IDLE_TIME)
    long = [interval for interval in intervals if interval.length > limit]
    short = [interval for interval in intervals if interval.length <= limit]
    return [short, long] if long else [short]


def gravest_periods(log: OutageLog) -> tuple[Period, ...]:
    """The periods of a whole run, in order: all that last to its end, and the longest of the others."""
    periods = periods_in(log, 0, log.until)
    gravest = sorted(periods, key=lambda period: (period.lasts, period.longest), reverse=True)[:MOST_PERIODS]
    return tuple(period for period in periods if period.lasts or period in gravest)
