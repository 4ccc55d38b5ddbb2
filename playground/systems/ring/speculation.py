"""Explains why Cassandra's reads time out although enough replicas are up: the coordinators query the wrong ones."""

from collections.abc import Mapping

from algorithms.ring.settings import RingSettings
from algorithms.ring.state import State
from playground.health import Cause, Reason, Servers, missing_among


def why_reads_miss_quorum(
    servers: Servers, states: Mapping[str, State], settings: RingSettings, client_timeout: int
) -> Cause | None:
    """Return a cause if more replicas are unreachable, and not yet marked down, than a read queries in reserve.

    This only explains a measured outage. Whether a read does fail depends on the order of its coordinator's snitch.
    """
    coordinators = [state for name, state in states.items() if servers.runs(name) and state.is_cassandra]
    if not coordinators or settings.sloppy_quorum:
        return None
    read_timeout = settings.read_timeout or settings.operation_timeout
    delay = max(settings.speculative_retry, settings.speculative_retry_min)
    extra = 1 if delay < min(read_timeout, client_timeout) else 0
    if settings.r + extra >= settings.n:  # Every replica is queried.
        return None

    undetected = [
        name
        for name in servers.missing(tuple(coordinators[0].everyone))
        if any(name not in state.membership.dead for state in coordinators if state.name != name)
    ]
    if len(undetected) <= extra:
        return None
    return Cause(Reason.REPLICAS_NOT_MARKED_DOWN, missing_among(servers, undetected), needed=settings.r + extra)
