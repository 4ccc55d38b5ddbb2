"""How etcd's settings are written: as flags, in its configuration file, and as variables."""

from typing import Any

from algorithms.units import MS
from playground.system_api import Changes, Notation, Spelling

UNMODELLED = """
    data-dir wal-dir *-urls initial-cluster-* discovery* force-new-cluster strict-reconfig-check max-learners
    quota-backend-bytes backend-* auto-compaction-* compaction-batch-* compaction-sleep-* *-check-time unsafe-no-fsync
    max-snapshots max-wals max-txn-ops max-request-bytes max-concurrent-streams grpc-keepalive-* keepalive-*
    raft-read-timeout raft-write-timeout watch-progress-* warning-* experimental-* feature-gates
    auth-token* *-file *-cert-auth *auto-tls tls-* cipher-suites logger log-level log-outputs log-format enable-pprof
"""


def completed(changes: Changes) -> dict[str, Any]:
    """etcd waits for up to twice its election timeout. In production, `Production.derived` sees to that."""
    shortest = "election_timeout_shortest"
    longest = "election_timeout_longest"
    if shortest not in changes.real or longest in changes.values or changes.cluster.get("production"):
        return {}
    return {longest: 2 * changes.after(shortest)}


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
        "initial-cluster": "set the number of members, as in nodes=3",
        "command-timeout dial-timeout": "clients use raft.client.request_timeout",
    },
    completed=completed,
)
