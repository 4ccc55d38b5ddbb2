"""Gives measured intervals their causes, from what the servers lacked at the time. It changes no interval.

Where the servers lacked nothing, an outage has no cause. Times are microseconds of true time.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import pairwise

from msgspec.structs import replace

from playground.figures.measure.diagnosis import Diagnosis
from playground.figures.measure.intervals import NEARLY_ALL, Interval, Part, by_part
from playground.figures.measure.summary import OutageLog, further_than, kind_of, named, wider_than
from playground.figures.measure.witness import Witness
from playground.figures.record import CausePhase, Outage, Period, ServiceFigures
from playground.status.cause_words import in_words
from playground.status.causes import DISCONNECTED, Cause, Missing, Reason, common_cause
from playground.status.patience import LONG, PAUSE, SILENCE
from playground.status.phases import SHORTEST, Phase
from playground.status.servers import CUT_OFF
from playground.status.state import WHOLE
from playground.status.stoppage import Stoppage, Work

LEAST_SHARE = 0.2
"""A cause that holds for less of an outage is not its main one."""
MOST_PERIODS = 20
"""So many stay in the figures of a whole run, which sweeps keep."""


# ---------------------------------------------------------------- one interval


def phases_of(interval: Interval, witness: Witness, clients: Collection[str]) -> list[CausePhase]:
    """The causes of an outage that these clients had, in order. There are pauses where it had none."""
    phases: list[CausePhase] = []
    first: Diagnosis | None = None
    """The one in which the servers first could not serve it."""
    was_cut = False
    for time, diagnosis in witness.diagnoses.between(interval.since, interval.until):
        if first is None and diagnosis.of_servers(*interval.part):
            first = diagnosis
        cause = _cause_in(diagnosis, interval, clients)
        was_cut |= cause is not None and any(each.state == CUT_OFF for each in cause.missing)
        if cause is None and was_cut and diagnosis.is_backing_off:
            cause = Cause(Reason.TCP_BACKOFF)
        if cause is not None:
            _extend(phases, CausePhase(cause, time.start, time.stop))
        elif first is not None:
            timeout = witness.timeout_of(clients)
            until = min(time.stop, interval.since + timeout.length + SILENCE)
            if time.start < interval.since + timeout.length and (old := _silent_leader(interval, first, diagnosis)):
                _extend(phases, CausePhase(replace(old, timeout=timeout.words), time.start, until))
    return phases


def _cause_in(diagnosis: Diagnosis, interval: Interval, clients: Collection[str]) -> Cause | None:
    """To clients that cannot reach the cluster, it does not matter what the servers lack."""
    cut_off = diagnosis.of_clients(clients, interval.shard)
    if cut_off and cut_off.reason is Reason.CLIENT_CUT_OFF and (len(clients) == 1 or diagnosis.isolated):
        return cut_off
    if cause := diagnosis.of_servers(*interval.part) or cut_off:
        return cause
    if clients and {*clients} <= {*diagnosis.disconnected}:
        waiting = (Missing(name, DISCONNECTED) for name in diagnosis.present)
        return Cause(Reason.NOT_RECONNECTED, (*diagnosis.missing, *waiting))
    return diagnosis.overloaded.get(interval.shard) or diagnosis.overloaded.get(WHOLE)


def _silent_leader(interval: Interval, first: Diagnosis, now: Diagnosis) -> Cause | None:
    """The cause if the leader at the beginning of the outage neither answers nor refuses its clients."""
    cause = first.of_servers(*interval.part)
    if cause is None or interval.shard not in now.contacts:
        return None
    old = cause.missing[0].node if cause.reason is Reason.LEADER_LOST else first.contacts.get(interval.shard)
    silent = tuple(each for each in now.missing if each.node == old and old not in now.refusing)
    return Cause(Reason.CLIENT_TIMEOUT, silent) if silent else None


def _extend(phases: list[CausePhase], new: CausePhase) -> None:
    if phases and phases[-1].cause.is_like(new.cause) and phases[-1].until == new.since:
        longer = max(phases[-1], new, key=lambda phase: phase.length)
        phases[-1] = CausePhase(longer.cause, phases[-1].since, new.until)
    else:
        phases.append(new)


def main_cause(phases: Sequence[CausePhase], length: int) -> Cause | None:
    """The cause that has held for longest in an outage of this length, unless none has held for long."""
    lengths: Counter[Cause] = Counter()
    for phase in phases:
        lengths[phase.cause] += phase.length
    if not lengths or lengths.total() < LEAST_SHARE * length:
        return None
    return max(lengths, key=lengths.__getitem__)


def _together(of_intervals: Sequence[Sequence[CausePhase]]) -> tuple[CausePhase, ...]:
    """At each time, the common cause of the intervals that have one."""
    distinct = Counter(phase for own in of_intervals for phase in own)
    instants = sorted({at for phase in distinct for at in (phase.since, phase.until)})
    found: list[CausePhase] = []
    for since, until in pairwise(instants):
        causes = [phase.cause for phase in distinct.elements() if phase.since <= since < phase.until]
        if causes:
            _extend(found, CausePhase(common_cause(causes), since, until))
    return tuple(found)


def with_causes(outage: Outage, log: OutageLog, client: str = "") -> Outage:
    """The outage of the service, or of one client, with the fields that have its causes as clauses."""
    shards = outage.shards or log.witness.diagnoses.shards_at(outage.since) or (WHOLE,)
    intervals = (Interval(shard, outage.only == kind_of(True), outage.since, outage.until) for shard in shards)
    phases = _together([phases_of(each, log.witness, [client] if client else log.clients) for each in intervals])
    main = main_cause(phases, outage.length)
    is_one = len(phases) == 1 and phases[0].length >= NEARLY_ALL * outage.length
    return replace(
        outage,
        cause=in_words(main),
        first_cause=in_words(phases[0].cause) if phases and phases[0].cause != main else "",
        phases=() if is_one else tuple(Phase(in_words(each.cause), each.since, each.until) for each in phases),
    )


# ---------------------------------------------------------------- a window


def periods_in(log: OutageLog, since: int, until: int) -> list[Period]:
    """What was down in this window, in order. A period has its own times, and the causes that held in the window.

    Requests are under way when a fault strikes, so an outage may begin just before the window to which it belongs.
    """
    found = list(_periods(log.outages, log, since, until, log.clients))
    found += (replace(each, is_asked=False) for each in _periods(log.unasked, log, since, until, ()))
    found.sort(key=lambda period: (period.since // log.witness.patience, period.until))
    for client, own in log.of_clients.items():
        found += (replace(each, client=client) for each in _periods(own, log, since, until, [client]))
    return found


def _periods(
    intervals: Sequence[Interval], log: OutageLog, since: int, until: int, clients: Collection[str]
) -> Iterator[Period]:
    near = (each for each in intervals if each.since < until and each.until > since)
    onsets = {each: _onset(each, log.witness, clients) for each in near}
    inside = [each for each, onset in onsets.items() if onset < until]
    phases = {each: _within(phases_of(each, log.witness, clients), since, until) for each in inside}
    parts = by_part(inside)
    alike: dict[tuple[str, bool, bool, Reason | None], list[Interval]] = {}
    for each in inside:
        twin = _twin(each, parts, log.witness.patience)
        only = kind_of(each.is_read) if log.kinds > 1 and twin is None else ""
        model = twin if twin and each.is_read else each  # The reads of a shard are told with its writes.
        is_earlier = onsets[model] < since
        main = None if is_earlier else main_cause(phases[model], length=0)
        lasts = each.is_open and log.until - each.until <= SILENCE
        alike.setdefault((only, is_earlier, lasts, main.reason if main else None), []).append(each)
    for (only, is_earlier, lasts, _), own in alike.items():
        groups = [own] if is_earlier else [part for group in _simultaneous(own) for part in _by_length(group)]
        for group in groups:
            shard_count = max(each.shard_count for each in group)
            yield Period(
                since=min(each.since for each in group),
                until=max(each.until for each in group),
                shortest=min(each.length for each in group),
                longest=max(each.length for each in group),
                shards=named(sorted({each.shard for each in group}), shard_count),
                shard_count=shard_count,
                only=only,
                is_open=any(each.is_open for each in group),
                lasts=lasts,
                is_earlier=is_earlier,
                phases=_together([phases[each] for each in group]),
            )


def _onset(interval: Interval, witness: Witness, clients: Collection[str]) -> int:
    """When it became an outage. Its first request may have been slow already when the cause came."""
    beginning = replace(interval, until=min(interval.until, interval.since + PAUSE * witness.patience))
    phases = phases_of(beginning, witness, clients)
    own = [phase for phase in phases if phase.cause.reason is Reason.CLIENT_CUT_OFF]
    first = own or phases
    return first[0].since if first else interval.since + witness.patience - 1


def _twin(interval: Interval, parts: Mapping[Part, Sequence[Interval]], patience: int) -> Interval | None:
    """The outage of the shard's other kind of requests, if both have nearly the same time."""
    for other in parts.get((interval.shard, not interval.is_read), ()):
        longer = max(interval.length, other.length)
        slack = max((1 - NEARLY_ALL) * longer, min(LONG * patience, longer // 2))
        if longer - other.overlap(interval.since, interval.until) <= slack:
            return other
    return None


def _within(phases: Sequence[CausePhase], since: int, until: int) -> list[CausePhase]:
    inside = (phase for phase in phases if phase.since < until and phase.until > since)
    return [CausePhase(phase.cause, max(since, phase.since), min(until, phase.until)) for phase in inside]


def _simultaneous(intervals: Sequence[Interval]) -> Iterator[list[Interval]]:
    """The intervals, which are in order, in groups that begin within a second and are all down at some instant."""
    group: list[Interval] = []
    first_end = 0
    for each in intervals:
        if group and (each.since >= first_end or each.since - group[0].since > SILENCE):
            yield group
            group = []
        first_end = min(first_end, each.until) if group else each.until
        group.append(each)
    yield group


def _by_length(intervals: Sequence[Interval]) -> list[list[Interval]]:
    """The intervals that end with the first, and those that last far longer, if there are any."""
    shortest = min(each.length for each in intervals)
    limit = max(2 * shortest, shortest + 2 * SILENCE)
    long = [each for each in intervals if each.length > limit]
    short = [each for each in intervals if each.length <= limit]
    return [short, long] if long else [short]


# ---------------------------------------------------------------- a whole run


def explained(figures: ServiceFigures, log: OutageLog) -> ServiceFigures:
    """The figures of a whole run with their causes."""
    periods = periods_in(log, 0, log.until)
    gravest = sorted(periods, key=lambda each: (each.lasts, each.longest), reverse=True)[:MOST_PERIODS]
    wider = wider_than(figures.outage, log)
    further = further_than([each for each in (figures.outage, wider) if each], log)
    cut_off = {client: with_causes(own, log, client) for client, own in figures.cut_off.items()}
    overloads = list(_overloads(log))
    is_late = bool(figures.slow or figures.waiting)
    overload = in_words(main_cause(overloads, length=0))
    why = next((own.cause for own in cut_off.values() if own.cause), overload)
    return replace(
        figures,
        outage=figures.outage and with_causes(figures.outage, log),
        wider_outage=wider and with_causes(wider, log),
        further_outages=tuple(with_causes(each, log) for each in further),
        cut_off=cut_off,
        client_outages={
            client: own and with_causes(own, log, client) for client, own in figures.client_outages.items()
        },
        periods=tuple(each for each in periods if each.lasts or each in gravest),
        further_stoppages=tuple(each for each in (*figures.stayed_down, *figures.came_back) if is_further(each, log)),
        hindrance=overload if is_late else "",
        hindered_for=sum(phase.length for phase in overloads),
        why_slow=why if is_late else "",
        why_failed=why if figures.failed else "",
    )


def _overloads(log: OutageLog) -> Iterator[CausePhase]:
    for time, diagnosis in log.witness.diagnoses.between(log.ready_at, log.until):
        if diagnosis.overloaded:
            yield CausePhase(common_cause(diagnosis.overloaded.values()), time.start, time.stop)


def is_further(stoppage: Stoppage, log: OutageLog) -> bool:
    """Whether no timeout ends it, and the intervals cannot show it: they have only the kinds that clients send."""
    if not stoppage.lack or stoppage.length < SHORTEST:
        return False
    if stoppage.work in (Work.WRITES, Work.READS):
        return stoppage.has_fenced_leader or (stoppage.work is Work.READS) not in log.sent
    return True
