"""Gives measured intervals their causes, from what the servers lacked at the time. It changes no interval.

For the times in which they lacked nothing, `request_causes` adds the obstacles that requests met.
Times are microseconds of true time.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from itertools import pairwise

from msgspec.structs import replace

from playground.health import (
    CLIENT_IDLE_TIME,
    CUT_OFF,
    DISCONNECTED,
    ELECTIONS,
    OVERLOADED,
    WHOLE,
    Cause,
    Missing,
    Reason,
    common_cause,
)
from playground.record.explain.request_causes import election_obstacle, with_obstacles
from playground.record.figures import CausePhase, Outage
from playground.record.measured.diagnosis import Diagnosis
from playground.record.measured.intervals import Interval
from playground.record.measured.service_context import ServiceContext
from playground.record.measured.summary import OutageLog, kind_of

LEAST_SHARE = 0.2
"""A cause that holds for less of an outage is not its main one."""


def phases_of(interval: Interval, context: ServiceContext, clients: Collection[str]) -> list[CausePhase]:
    """The causes of an outage that these clients had, in order. There are pauses where it had none."""
    phases: list[CausePhase] = []
    first: Diagnosis | None = None
    """The one in which the servers first could not serve it."""
    cut_off: set[str] = set()
    for time, diagnosis in context.diagnoses.between(interval.since, interval.until):
        if first is None and diagnosis.of_servers(*interval.part):
            first = diagnosis
        cause = _cause_in(diagnosis, interval, clients)
        if cause is not None:
            cut_off.update(absence.node for absence in cause.missing if absence.state == CUT_OFF)
        elif diagnosis.is_backing_off and _has_reconnected(cut_off, diagnosis):
            cause = Cause(Reason.TCP_BACKOFF)
        if cause is not None:
            _extend(phases, CausePhase(cause, time.start, time.stop))
        elif first is not None:
            timeout = context.timeout_of(clients)
            until = min(time.stop, interval.since + timeout.length + CLIENT_IDLE_TIME)
            if time.start < interval.since + timeout.length and (old := _silent_leader(interval, first, diagnosis)):
                _extend(phases, CausePhase(replace(old, timeout=timeout.words), time.start, until))
    return phases or _hold_ups(interval, context) or _full_queues(interval, context)


def all_phases_of(interval: Interval, context: ServiceContext, clients: Collection[str]) -> list[CausePhase]:
    """Return the `phases_of` an outage, together with the slow disks, nodes and links that explain the rest of it."""
    phases = [_with_course_of_election(phase, context) for phase in phases_of(interval, context, clients)]
    return with_obstacles(phases, interval, context, clients)


def _with_course_of_election(phase: CausePhase, context: ServiceContext) -> CausePhase:
    """Add what has prolonged an election: split votes, and any obstacle that lasted for a good part of it."""
    if phase.cause.reason not in ELECTIONS:
        return phase
    split_votes = sum(phase.since <= at < phase.until for at in context.split_votes)
    obstacle = election_obstacle(context, range(phase.since, phase.until))
    hindrance = obstacle.cause if obstacle and obstacle.length >= LEAST_SHARE * phase.length else None
    return replace(phase, cause=replace(phase.cause, split_votes=split_votes, hindrance=hindrance))


def _has_reconnected(cut_off: set[str], diagnosis: Diagnosis) -> bool:
    """Return whether the links of any of these servers and clients work again."""
    still_missing = {absence.node for absence in diagnosis.missing}
    return bool(cut_off - still_missing - {*diagnosis.isolated})


def _full_queues(interval: Interval, context: ServiceContext) -> list[CausePhase]:
    """Servers that drop nothing can be so far behind that each answer comes too late."""
    full = tuple(Missing(name, OVERLOADED) for name in context.congested(range(interval.since, interval.until)))
    return [CausePhase(Cause(Reason.OVERLOAD, full), interval.since, interval.until)] if full else []


def _hold_ups(interval: Interval, context: ServiceContext) -> list[CausePhase]:
    """What the clients show. After any fail-over they need a moment, so it is told only if nothing else was lacking."""
    phases: list[CausePhase] = []
    for time, diagnosis in context.diagnoses.between(interval.since, interval.until):
        cause = diagnosis.held_up.get(interval.shard) or diagnosis.held_up.get(WHOLE)
        if cause is not None and not interval.is_read:
            _extend(phases, CausePhase(cause, time.start, time.stop))
    return phases if main_cause(phases, interval.length) else []


def _cause_in(diagnosis: Diagnosis, interval: Interval, clients: Collection[str]) -> Cause | None:
    """To clients that cannot reach the cluster, it does not matter what the servers lack."""
    cut_off = diagnosis.of_clients(clients, *interval.part)
    if cut_off and cut_off.reason is Reason.CLIENT_CUT_OFF and (len(clients) == 1 or diagnosis.isolated):
        return cut_off
    if cause := diagnosis.of_servers(*interval.part) or cut_off:
        return cause
    if clients and {*clients} <= {*diagnosis.disconnected}:
        waiting = (Missing(name, DISCONNECTED) for name in diagnosis.present)
        return Cause(Reason.NOT_RECONNECTED, (*diagnosis.missing, *waiting))
    if clients and all(client in diagnosis.stranded for client in clients):
        return common_cause(diagnosis.stranded[client] for client in clients)
    return diagnosis.overloaded.get(interval.shard) or diagnosis.overloaded.get(WHOLE)


def _silent_leader(interval: Interval, first: Diagnosis, now: Diagnosis) -> Cause | None:
    """The cause if the leader at the beginning of the outage neither answers nor refuses its clients."""
    cause = first.of_servers(*interval.part)
    if cause is None or interval.shard not in now.contacts:
        return None
    old = cause.missing[0].node if cause.reason is Reason.LEADER_LOST else first.contacts.get(interval.shard)
    silent = tuple(absence for absence in now.missing if absence.node == old and old not in now.refusing)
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


def common_phases(of_intervals: Sequence[Sequence[CausePhase]]) -> tuple[CausePhase, ...]:
    """At each time, the common cause of the intervals that have one."""
    distinct = Counter(phase for own in of_intervals for phase in own)
    instants = sorted({at for phase in distinct for at in (phase.since, phase.until)})
    found: list[CausePhase] = []
    for since, until in pairwise(instants):
        causes = [phase.cause for phase in distinct.elements() if phase.since <= since < phase.until]
        if causes:
            _extend(found, CausePhase(common_cause(causes), since, until))
    return tuple(found)


def phases_of_outage(outage: Outage, log: OutageLog, client: str = "") -> tuple[CausePhase, ...]:
    """The common causes of the shards in an outage of the service, or of one client."""
    shards = outage.shards or log.context.diagnoses.shards_at(outage.since) or (WHOLE,)
    intervals = (Interval(shard, outage.only == kind_of(True), outage.since, outage.until) for shard in shards)
    return common_phases(
        [all_phases_of(interval, log.context, [client] if client else log.clients) for interval in intervals]
    )


def overloads_in(log: OutageLog) -> Iterator[CausePhase]:
    """The times after the start in which requests had to pass an overloaded server."""
    for time, diagnosis in log.context.diagnoses.between(log.ready_at, log.until):
        if diagnosis.overloaded:
            yield CausePhase(common_cause(diagnosis.overloaded.values()), time.start, time.stop)
