"""Chaos scripts that compare one setting of one system in the default cluster, drawn by a seed."""

from __future__ import annotations

from random import Random

SETTINGS = {
    "raft": (
        "raft.pre_vote=true,false",
        "raft.check_quorum=true,false",
        "raft.election_timeout_shortest=150ms,300ms,600ms",
        "workload.raft.keys=1,30",
    ),
    "ring": ("ring.w=1,2,3", "ring.r=1,2", "ring.sloppy_quorum=true,false", "ring.operation_timeout=100ms,250ms"),
    "broker": (
        "acks=1,all",
        "min.insync.replicas=1,2,3",
        "broker.broker_session_timeout=500ms,1s",
        "broker.num_partitions=6,12",
    ),
}
FAULTS = (
    "kill {node}",
    "kill {node} for 1s",
    "isolate {node} for 1s",
    "pause {node} for 800ms",
    "kill leader",
    "kill random for 2s",
    "partition minority | rest for 1s",
)


def drawn_comparison(seed: int) -> tuple[str, str]:
    """The compared service, and the script. The seeds take the services in turn."""
    rng = Random(seed)
    service = list(SETTINGS)[seed % len(SETTINGS)]
    setting = rng.choice(SETTINGS[service])
    fault = rng.choice(FAULTS).format(node=f"n{rng.randint(1, 5)}")
    return service, f"compare {setting}\n{fault}\nwait {rng.randint(1, 3)}s\n"
