"""Where the ring of `production` may differ from a user's Cassandra, and when that matters."""

from algorithms.units import MS
from playground.health import MissingResource
from playground.model import ZONE
from playground.system_api import CUTS, STARTS, Assumption, ServiceFacts, data_size

USUAL_REPLICAS = 3
MARKER_INTERVAL = 100 * MS
"""How often Cassandra marks the end of its commit log between two periodic syncs."""


def _may_mean_datacenters(run: ServiceFacts) -> bool:
    """People describe datacenters as zones, or else by a local level and the sum of their replicas or a partition."""
    if len(run.zones) > 1:
        is_far = "network.between_zones" in run.stated
        return is_far or run.most_hit > 1 or MissingResource.REPLICAS in run.lacks or run.names(ZONE)
    is_local = any(str(run.stated.get(path)).upper().startswith(("LOCAL_", "EACH_")) for path in ("r", "w"))
    return is_local and run.most_hit > 1 and (run.settings.n > USUAL_REPLICAS or bool(run.hit_by(*CUTS)))


def _rests_on_quorums(run: ServiceFacts) -> bool:
    """At ONE, fewer replicas would do, and one that has missed writes would give stale reads."""
    if run.settings.n == 1 or run.most_hit >= len(run.servers):
        return False
    return MissingResource.REPLICAS in run.lacks or bool(run.hit_by(*CUTS, *STARTS))


def _kills_a_quorum(run: ServiceFacts) -> bool:
    """Return whether W replicas are killed so close together that none may have marked the same write."""
    if not run.settings.syncs_periodically:
        return False
    kills = run.of_kind("kill")
    for first in kills:
        together = (hit for hit in kills if 0 <= hit.since - first.since < MARKER_INTERVAL)
        if len({server for hit in together for server in hit.servers}) >= run.settings.w:
            return True
    return False


def _level(requests: str, setting: str, *paths: str) -> Assumption:
    return Assumption(
        "consistency",
        f"Assumes that {requests} use QUORUM (the Cassandra driver defaults to LOCAL_ONE)",
        lambda run: _rests_on_quorums(run) and getattr(run.settings, paths[0]) == run.settings.n // 2 + 1,
        unless_stated=paths,
        purpose="use the default",
        settings=(f"{setting}=LOCAL_ONE",),
        decides=lambda run: MissingResource.REPLICAS in run.lacks or run.hit_by(*CUTS),
    )


ASSUMPTIONS = (
    Assumption(
        "one-datacenter",
        "Assumes one Cassandra datacenter with zones as racks, so LOCAL_QUORUM counts all replicas. The results "
        "do not apply to multi-datacenter clusters",
        _may_mean_datacenters,
    ),
    _level("requests", "consistency", "r", "w"),
    _level("reads", "read_consistency", "r"),
    _level("writes", "write_consistency", "w"),
    Assumption(
        "keyspace-replicas",
        "Assumes a keyspace with a replication factor of 3",
        lambda run: MissingResource.REPLICAS in run.lacks and run.most_hit < len(run.servers) and len(run.servers) >= 5,
        unless_stated=("n",),
        purpose="try 5 replicas",
        settings=("ring.replication_factor=5",),
    ),
    Assumption(
        "commit-log-markers",
        "Assumes that a killed node keeps all its writes. Cassandra replays its commit log only up to the last marker, "
        "so a kill can lose the last 100 ms of writes",
        _kills_a_quorum,
    ),
    Assumption(
        "cleanup",
        'Assumes that you run "nodetool cleanup" after a join. Until then, the old replicas keep the moved data',
        lambda run: run.of_kind("add node"),
        decides=lambda run: run.hit_by("disk full"),
    ),
    data_size(lambda run: run.of_kind("add node", "remove node", "weight")),
)
