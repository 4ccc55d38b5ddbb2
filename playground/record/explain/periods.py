"""Groups the intervals that one fault has taken down into periods. Times are microseconds of true time.

This is the only grouping of intervals. Each group becomes one `Incident`, which adds the faults and the requests, and
the metrics list the same groups. It needs only the instants at which faults struck, because reading the commands
would slow down a sweep of random faults.
"""

from collections.abc import Hashable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from msgspec.structs import replace

from playground.health import CLIENT_IDLE_TIME, LONG, OVERLOADED, Missing, Reason
from playground.record.explain.causes import all_phases_of, common_phases, main_cause, phases_of
from playground.record.explain.lateness import series_in, series_phases
from playground.record.figures import CausePhase, Period
from playground.record.measured.intervals import NEARLY_ALL, Interval, Part, by_part, joined, times_of
from playground.record.measured.service_context import ServiceContext
from playground.record.measured.summary import OutageLog, kind_of, named

MOST_PERIODS = 20
"""So many stay in the figures of a whole run, which sweeps keep."""


class IntervalGroup(NamedTuple):
    """A `period`, with the intervals that it stands for and the causes of each."""

    period: Period
    phases: Mapping[Interval, Sequence[CausePhase]]


def groups_in(log: OutageLog) -> list[IntervalGroup]:
    """Group everything that was down for the service or for single clients, in the order of the starts."""
    asked = [part for interval in log.outages for part in _apart_from_startup(interval, log)]
    found = list(_groups(sorted(asked, key=lambda interval: interval.since), log))
    for period, phases in _groups(log.unasked, log._replace(clients=())):
        found.append(IntervalGroup(replace(period, is_asked=False), phases))
    for client, own in log.of_clients.items():
        for period, phases in _groups(own, log.as_seen_by(client)):
            found.append(IntervalGroup(replace(period, client=client), phases))
    return sorted(found, key=lambda group: group.period.since)


def gravest_periods(log: OutageLog) -> tuple[Period, ...]:
    """Return the periods of a whole run, divided by cause: all that last to its end, and the longest of the others."""
    periods = [period for group in groups_in(log) for period in split_by_reason(group)]
    gravest = sorted(periods, key=lambda period: (period.lasts, period.longest), reverse=True)[:MOST_PERIODS]
    return tuple(period for period in periods if period.lasts or period in gravest)


def lasting_shards(log: OutageLog) -> frozenset[str]:
    """The shards of the periods that last at the end of the log, without those that only one client misses."""
    without_clients = log._replace(clients=())
    asked = (outage for outage in log.outages if _lasts(outage, log))
    unasked = (outage for outage in log.unasked if _lasts(outage, without_clients))
    return frozenset(outage.shard for outage in (*asked, *unasked) if not outage.is_presumed)


def split_by_reason(group: IntervalGroup) -> list[Period]:
    """Divide a group whose shards were down for different main reasons into a period for each."""
    by_reason: dict[Hashable, list[Interval]] = {}
    for interval, phases in group.phases.items():
        by_reason.setdefault(_main_reason(interval, phases), []).append(interval)
    if len(by_reason) == 1 or group.period.pauses:
        return [group.period]

    whole = group.period
    periods = []
    for intervals in by_reason.values():
        phases = _with_steady_overloads(common_phases([group.phases[interval] for interval in intervals]))
        part = replace(_period_of(intervals), phases=tuple(phases))
        periods.append(replace(part, only=whole.only, lasts=whole.lasts, client=whole.client, is_asked=whole.is_asked))
    return periods


def _main_reason(interval: Interval, phases: Sequence[CausePhase]) -> Reason | None:
    main = main_cause(phases, length=0)
    return main.reason if main else None


def _apart_from_startup(interval: Interval, log: OutageLog) -> list[Interval]:
    """Split an outage of the cluster's start where a fault prolongs it, so that the fault gets only its part."""
    context = log.context
    if not context.struck_at or not log.is_at_start(interval.since):
        return [interval]
    first_fault = context.struck_at[0]
    phases = phases_of(interval, context, log.clients)
    starts = (max(phase.since, first_fault) for phase in phases if phase.cause.missing and phase.until > first_fault)
    at = next(starts, None)
    if at is None or at - interval.since < context.slow_threshold:
        return [interval]
    halves = (replace(interval, until=at, is_open=False), replace(interval, since=at))
    return [half for half in halves if half.length >= context.slow_threshold]


def _groups(intervals: Sequence[Interval], log: OutageLog) -> Iterator[IntervalGroup]:
    """Group the intervals that the clients of the `log` have met."""
    intervals = [interval for interval in intervals if not interval.is_presumed]  # A sentence names only what was seen.
    late: set[Interval] = set()
    for series in series_in(intervals, log):
        late.update(series)
        of_series = series_phases(series, log)
        kinds = {interval.is_read for interval in series}
        only = kind_of(*kinds) if len(kinds) < log.kinds else ""
        period = replace(_period_of(series), only=only, phases=of_series, pauses=len(joined(times_of(series))))
        yield IntervalGroup(period, {interval: _during(interval, of_series) for interval in series})

    others = [interval for interval in intervals if interval not in late]
    phases = {interval: all_phases_of(interval, log.context, log.clients) for interval in others}
    parts = by_part(others)
    alike: dict[tuple[str, bool, Hashable], list[Interval]] = {}
    for interval in others:
        twin = _twin(interval, parts, log.context.slow_threshold)
        only = kind_of(interval.is_read) if log.kinds > 1 and twin is None else ""
        model = twin if twin and interval.is_read else interval  # The reads of a shard are told with its writes.
        faults = _fault_times(model, phases[model], log.context)
        alike.setdefault((only, _lasts(interval, log), faults), []).append(interval)

    for (only, lasts, _), own in alike.items():
        for group in (part for together in _simultaneous(own) for part in _by_length(together)):
            own_phases = {interval: phases[interval] for interval in group}
            common = _with_steady_overloads(common_phases(list(own_phases.values())))
            yield IntervalGroup(replace(_period_of(group), only=only, lasts=lasts, phases=tuple(common)), own_phases)


def _fault_times(interval: Interval, phases: Sequence[CausePhase], context: ServiceContext) -> tuple[int, int]:
    """Return when the fault struck after which a shard went down, and when the one did that kept it down for longest.

    Shards share a period only if both times are the same, so that a new fault starts a new period.
    """
    opening = context.last_fault(interval.since)
    decisive = opening
    if phases and 2 * (phases[0].since - interval.since) < interval.length:  # Its start may have no known cause.
        decisive = context.last_fault(phases[0].since)
    for earlier, later in pairwise(phases):
        is_in_first_half = 2 * (later.since - interval.since) < interval.length
        has_new_nodes = not later.cause.nodes <= earlier.cause.nodes
        if is_in_first_half and has_new_nodes and not later.cause.keeps_up(earlier.cause):
            decisive = context.last_fault(later.since)
    return opening, decisive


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


def _lasts(interval: Interval, log: OutageLog) -> bool:
    """Whether it goes on at the last step. Once its cause is gone, that takes a request that waits or fails anew."""
    if not interval.is_open or log.until - interval.until > CLIENT_IDLE_TIME:
        return False
    phases = phases_of(replace(interval, until=log.until), log.context, log.clients)
    if not phases or log.until in (interval.until, phases[-1].until):
        return True
    return log.last_failed >= phases[-1].until


def _twin(interval: Interval, parts: Mapping[Part, Sequence[Interval]], slow_threshold: int) -> Interval | None:
    """The outage of the shard's other kind of requests, if both have nearly the same time."""
    for other in parts.get((interval.shard, not interval.is_read), ()):
        longer = max(interval.length, other.length)
        slack = max((1 - NEARLY_ALL) * longer, min(LONG * slow_threshold, longer // 2))
        if longer - other.overlap(interval.since, interval.until) <= slack:
            return other
    return None


def _during(interval: Interval, phases: Sequence[CausePhase]) -> list[CausePhase]:
    cut = (CausePhase(it.cause, max(interval.since, it.since), min(interval.until, it.until)) for it in phases)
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
