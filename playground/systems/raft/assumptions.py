"""Where Raft in `production` may differ from a user's etcd, and when that matters."""

from algorithms.raft.reconfiguration import HEALTH_INTERVAL
from algorithms.units import SECOND
from playground.system_api import CUTS, NO_BATCHING, STARTS, Assumption, ServiceFacts, data_size

KEEP_ALIVE = 40 * SECOND
"""Kubernetes' API server pings after 30 s of silence and waits 10 s (`storagebackend/factory/etcd3.go`)."""
STREAM_TIMEOUT = 5 * SECOND
"""Members close a connection that is silent for so long."""


def _outlasts_keep_alive(run: ServiceFacts) -> bool:
    """A member that is only cut off from its peers answers pings, and a killed one closes its connections."""
    if not any(run.service.client_settings(client).round_robin for client in run.clients):
        return False
    silences = [*run.of_kind("pause", "power-loss"), *(hit for hit in run.of_kind(*CUTS) if hit.clients)]
    long = [hit for hit in silences if hit.is_open or hit.length > KEEP_ALIVE]
    return run.is_harmed and not run.ends_down and any(0 < len(hit.servers) < len(run.servers) / 2 for hit in long)


def _returns_after_long_silence(run: ServiceFacts) -> bool:
    return any(hit.servers and not hit.is_open and hit.length >= STREAM_TIMEOUT for hit in run.of_kind("pause", *CUTS))


def _gains_member(run: ServiceFacts) -> bool:
    return bool(run.of_kind("add node") or (run.of_kind("members") and run.of_kind("disk wipe")))


def _changes_soon_after_a_start(run: ServiceFacts) -> bool:
    """Whether a change comes while a member may be too new to count."""
    arrivals = [hit for hit in run.hits if hit.kind in ("add node", *STARTS) or (hit.length and not hit.is_open)]
    for change in run.of_kind("add node", "remove node", "members"):
        if any(hit is not change and 0 <= change.since - hit.until < HEALTH_INTERVAL for hit in arrivals):
            return True
    return False


ASSUMPTIONS = (
    Assumption(
        "keep-alive",
        "Assumes an etcd client without keep-alive, which keeps sending requests to an unresponsive member. "
        "The Kubernetes client disconnects after 40 s",
        _outlasts_keep_alive,
    ),
    Assumption(
        "quota",
        "Assumes that writes block while the disk is full. etcd's storage quota and NOSPACE alarm are not modelled",
        lambda run: run.hit_by("disk full"),
    ),
    Assumption(
        "health-interval",
        "Assumes that the operator retries a membership change if etcd rejects it because a voter has been "
        "connected for less than 5 s",
        _changes_soon_after_a_start,
        decides=lambda run: run.is_harmed,
    ),
    Assumption(
        "endpoints",
        "Assumes that clients discover new members immediately. A real etcd client needs updated endpoints "
        "or AutoSyncInterval",
        _gains_member,
        decides=lambda run: run.most_hit or run.of_kind("remove node", "members"),
    ),
    NO_BATCHING,
    data_size(_gains_member),
)

DIFFERENCES = (
    Assumption(
        "etcd-cut",
        "After a long pause or network partition, more requests may fail on real etcd than in this simulation",
        _returns_after_long_silence,
    ),
)
