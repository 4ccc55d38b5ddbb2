"""The ring in the cluster that `playground` opens."""

from __future__ import annotations

from algorithms.ring.preload import VALUE_SIZE
from playground.session.plugin.showing import Showing
from playground.systems.ring.workload import RingWorkload

KEYS = 240

SHOWING = Showing(
    place=1,
    # Only writes: with sloppy quorums a read during a fault can be stale, and the check `fresh-reads` would say so.
    workload=RingWorkload(keys=KEYS, value_size=VALUE_SIZE, get=0, put=1, delete=0, start=250_000),
    settings={
        # Few enough tokens that each has its name on the smallest tile. So few hashed ones would be uneven, and
        # some would touch. These give the founders equal shares, and each of the next nodes halves two arcs.
        "virtual_nodes": 2,
        "initial_tokens": (
            "n1=0 50", "n2=10 80", "n3=20 60", "n4=30 90", "n5=40 70", "n6=25 75", "n7=35 85", "n8=15 65",
        ),
        "remove_dead_after": 3_000_000,
        "hash": "md5",
        "preloaded_keys": KEYS,
        # A joining node fetches four keys at a time, and needs about a second for its share.
        "transfer_chunk": 32,
        "transfer_rate": 1_600,
        "operation_timeout": 250_000,
    },
    client={"try_timeout": 300_000, "avoid_down_nodes": True},
)  # fmt: skip
