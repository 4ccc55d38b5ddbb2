"""Explains why requests waited or failed while the servers were able to serve. Times are microseconds of true time."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from playground.health import (
    CLIENT_IDLE_TIME,
    HOPS,
    LONG,
    VERY_LONG,
    VOTERS,
    WHOLE,
    Cause,
    Reason,
    common_cause,
    rule_of,
)
from playground.record.figures import CausePhase
from playground.record.measured.intervals import Interval, gaps_in, joined, times_of
from playground.record.measured.service_context import ServiceContext
from playground.record.measured.summary import OutageLog


def request_cause(log: OutageLog, client: str, since: int, until: int) -> Cause | None:
    """Return why a client's requests in this window failed or were slow, outside the outages; None if nothing shows it.

    Of several causes, this returns the one that held for longest. An empty `client` stands for all clients. The result
    does not imply that any request was affected, so call this only for a window that has such requests.
    """
    clients = [client] if client else log.clients
    own_outages = [outage for outage in log.of_clients.get(client, ()) if outage.shard == WHOLE]
    # An outage starts with its first request, a moment after its cause. That moment says nothing about other requests.
    margin = LONG * log.context.slow_threshold
    down = [range(time.start - margin, time.stop) for time in (*log.wholly_down(since, until), *times_of(own_outages))]
    phase = waiting_phase(log.context, clients, WHOLE, gaps_in(range(since, until), down))
    return phase.cause if phase else None


def waiting_phase(
    context: ServiceContext, clients: Collection[str], shard: str, times: Sequence[range], *, are_served: bool = False
) -> CausePhase | None:
    """Return the main cause for which the clients' requests to a shard failed or waited in these times, if any."""
    phases: list[CausePhase] = []
    for time in times:
        phases += _obstacle_phases(context, clients, shard, time, context.slow_threshold, prefers_shared=are_served)
    for time in () if phases else times:
        phases += _diagnosed_phases(context, clients, shard, time)
    return _longest_phase(phases) if phases else None


def with_obstacles(
    phases: Sequence[CausePhase], outage: Interval, context: ServiceContext, clients: Collection[str]
) -> list[CausePhase]:
    """Return the phases of an outage, with causes added for the times that they leave unexplained."""
    shortest_gap = LONG * context.slow_threshold if phases else 0
    wait = min(outage.length, VERY_LONG * context.slow_threshold)
    explained = [range(phase.since, phase.until) for phase in phases]
    gaps = gaps_in(range(outage.since, outage.until), explained)

    found = list(phases)
    while gaps:
        gap = gaps.pop()
        if len(gap) < shortest_gap:
            continue
        is_exact = context.has_routes and bool(found)
        is_of_all = len(clients) > 1
        samples = list(
            _obstacle_phases(context, clients, outage.shard, gap, wait, is_exact=is_exact, prefers_shared=is_of_all)
        )
        samples = samples or list(_diagnosed_phases(context, clients, outage.shard, gap))
        if samples:
            phase = _longest_phase(samples)
            found.append(phase)
            gaps += gaps_in(gap, [range(phase.since, phase.until)])
            shortest_gap = LONG * context.slow_threshold
    return sorted(found, key=lambda phase: phase.since)


def election_obstacle(context: ServiceContext, election: range) -> CausePhase | None:
    """Return the main obstacle of the voters in this time, if it is severe enough to explain an election so long."""
    wait = min(len(election), VERY_LONG * context.slow_threshold)
    samples = list(_obstacle_phases(context, [VOTERS], WHOLE, election, wait, prefers_shared=False))
    return _longest_phase(samples) if samples else None


def _obstacle_phases(
    context: ServiceContext,
    clients: Collection[str],
    shard: str,
    time: range,
    wait: int,
    *,
    is_exact: bool = False,
    prefers_shared: bool,
) -> Iterator[CausePhase]:
    """Yield the obstacles of these clients that are severe enough to make a request `wait` for this long.

    An obstacle of the whole service may be on links that the shard does not use. It counts only if the shard has none
    of its own, and never with `is_exact`. With `prefers_shared`, a slow quorum outranks an unreachable server, which
    explains neither an outage of all clients nor the many requests that other servers answer late. So does a quorum
    that stalls without that server, since clients that keep to the leader try others only when it does not answer.
    """
    stalling_delay = VERY_LONG * context.slow_threshold // HOPS
    of_shard: list[CausePhase] = []
    of_service: list[CausePhase] = []
    for part, obstacles in context.obstacles.between(time.start, time.stop):
        for client in clients:
            for key, worst in obstacles.get(client, {}).items():
                is_search = not context.clients_take_turns and worst.quorum_delay >= stalling_delay
                shared = worst.shared if prefers_shared or is_search else None
                obstacle = shared if shared and HOPS * shared.delay >= wait else worst
                if HOPS * obstacle.delay < wait:
                    continue
                if shard in (key, WHOLE):
                    of_shard.append(CausePhase(obstacle.cause, part.start, part.stop))
                elif key == WHOLE and not is_exact:
                    of_service.append(CausePhase(obstacle.cause, part.start, part.stop))

    phases = of_shard or of_service
    # One client's isolation does not explain why the others were not served.
    common = [phase for phase in phases if phase.cause.reason is not Reason.CLIENT_CUT_OFF]
    yield from common if common and len(clients) > 1 else phases


def _diagnosed_phases(
    context: ServiceContext, clients: Collection[str], shard: str, time: range
) -> Iterator[CausePhase]:
    """Yield the causes in the diagnoses that affect any of these clients, however briefly."""
    for part, diagnosis in context.diagnoses.between(time.start, time.stop):
        causes = [diagnosis.stranded[client] for client in clients if client in diagnosis.stranded]
        for by_shard in (diagnosis.down_for_writes, diagnosis.overloaded, diagnosis.held_up):
            causes += _for_shard(by_shard, shard)
        for cause in causes:
            yield CausePhase(cause, part.start, part.stop)


def _for_shard[T](by_shard: Mapping[str, T], shard: str) -> list[T]:
    """Return the values that concern a shard. `WHOLE` stands for all shards, both as a key and as the argument."""
    return [value for key, value in by_shard.items() if WHOLE in (key, shard) or key == shard]


def _longest_mechanism(phases: Iterable[CausePhase]) -> list[CausePhase]:
    """Return the phases of the cause that held for longest, whichever nodes it names."""
    by_mechanism: dict[Cause, list[CausePhase]] = {}
    for phase in phases:
        by_mechanism.setdefault(rule_of(phase.cause), []).append(phase)
    return max(by_mechanism.values(), key=lambda alike: sum(phase.length for phase in alike))


def _longest_phase(samples: Sequence[CausePhase]) -> CausePhase:
    """Join the samples of the main cause across short pauses, because a queue or a disk is idle now and then."""
    alike = _longest_mechanism(samples)
    times = joined((range(phase.since, phase.until) for phase in alike), pause=CLIENT_IDLE_TIME)
    longest = max(times, key=len)
    cause = common_cause(phase.cause for phase in alike if phase.since in longest)
    return CausePhase(cause, longest.start, longest.stop)
