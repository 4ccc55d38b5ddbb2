"""How etcd's settings are written: as flags, in its configuration file, and as variables."""

from __future__ import annotations

from algorithms.units import MS
from playground.session.plugin.spelling import Notation, Spelling

UNMODELLED = """
    name data-dir wal-dir *-urls quota-backend-bytes
"""

SPELLING = Spelling(
    prefixes=("etcd",),
    synonyms={"experimental-snapshot-catchup-entries": "keep_entries", "consistency": "reads"},
    notations={
        "heartbeat-interval": Notation(unit=MS),
        "election-timeout": Notation(unit=MS),
        # etcd takes 0 for its default.
        "snapshot-count": Notation({"10000": 10_000, "0": 10_000}),
        "snapshot-catchup-entries": Notation({"5000": 5_000, "0": 5_000}),
        "consistency": Notation(
            {"l": "read_index", "linearizable": "read_index", "s": "local", "serializable": "local"}, only_words=True
        ),
    },
    unmodelled=UNMODELLED,
    instead={
        "initial-cluster": "write the number of members, as in nodes=3",
        "command-timeout dial-timeout": "a client waits for raft.client.request_timeout",
    },
)
