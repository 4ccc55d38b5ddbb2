"""The ring in the presets `side-by-side` and `dashboard`."""

from algorithms.ring.preload import VALUE_SIZE
from playground.system_api import Showing
from playground.systems.ring.workload import RingWorkload

KEYS = 240

SHOWING = Showing(
    place=1,
    # The clients favour a few keys, so that a read soon meets a write from the other side of a partition.
    workload=RingWorkload(rate=20, keys=KEYS, skew=1.0, value_size=VALUE_SIZE, get=1, put=1, delete=0, start=250_000),
    settings={
        # Few enough tokens that each has its name on the smallest tile. So few hashed ones would be uneven, and
        # some would touch. These give the founders equal shares, and each of the next nodes halves two arcs.
        # From n11 on, a node takes most of an arc from each of two others, which leaves the three about equal.
        "virtual_nodes": 2,
        "initial_tokens": (
            "n1=0 50", "n2=10 80", "n3=20 60", "n4=30 90", "n5=40 70", "n6=25 75", "n7=35 85", "n8=15 65",
            "n9=45 95", "n10=5 55", "n11=8.5 58.5", "n12=28.5 68.5", "n13=48.5 83.5", "n14=13.5 73.5", "n15=3.5 43.5",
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
