"""Where the ring of `production` may differ from a user's Cassandra, and when that matters."""

from __future__ import annotations

from playground.session.language.values import ZONE
from playground.session.plugin.assumptions import CUTS, STARTS, Assumption, ServiceFacts, data_size
from playground.status.unavailability import MissingResource

USUAL_REPLICAS = 3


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
        "commit-log",
        "Assumes that replicas fsync every write. Cassandra syncs its commit log every 10 s, so it is less "
        "sensitive to slow disks but can lose writes on power loss",
        lambda run: run.hit_by("power-loss", "disk slow"),
        # An acknowledged write survives unless all the replicas that have it lose power.
        decides=lambda run: run.hit_by("disk slow") or len(run.hit_by("power-loss")) >= run.settings.w,
    ),
    Assumption(
        "cleanup",
        'Assumes that you run "nodetool cleanup" after a join. Until then, the old replicas keep the moved data',
        lambda run: run.of_kind("add node"),
        decides=lambda run: run.hit_by("disk full"),
    ),
    data_size(lambda run: run.of_kind("add node", "remove node", "weight")),
)
