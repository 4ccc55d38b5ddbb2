"""The ring in the cluster that `playground` opens."""

from __future__ import annotations

from playground.histories.workload import WorkloadSpec
from playground.systems.showing import Showing

KEYS = 240

SHOWING = Showing(
    place=1,
    # Sloppy quorums cannot promise fresh reads during a partition, so reads do not pay for a quorum either.
    workload=WorkloadSpec(keys=KEYS, get=1, put=3, cas=0, append=0, r=1, start=250_000),
    settings={
        "virtual_nodes": 6,  # Few enough that each arc can be seen.
        "preloaded_keys": KEYS,
        # A joining node fetches four keys at a time, and needs about a second for its share.
        "transfer_chunk": 32,
        "transfer_rate": 1_600,
        "operation_timeout": 250_000,
    },
    client={"try_timeout": 300_000},
)
