"""The table of bug fixes that changed a run or its verdict, by release.

A recording from an earlier release may replay differently if it uses a system that has been fixed since. When a replay
diverges, `corrected_since` lists the fixes that could explain the difference. The list is only a hint for the
user: nothing here changes how a run is replayed.

A stored recording must replay identically in every later release. The only exception is a bug fix, and only for the
runs that the bug affected. When you fix such a bug:

- Add a row to `CORRECTIONS`, with a comment that describes the failure that the fix prevents.
- If the fix also changes other runs, put it behind a setting or an *edition* (a numbered version of the behavior).
  `System.settings_before` or `client_settings_before` gives older recordings the old value, which
  `test_released_chaos.py` verifies.
- If the fix changes `tests/digests.json`, name the bug in the commit message.
"""

from __future__ import annotations

from typing import NamedTuple

from playground.io.release import Release
from playground.session import editions
from playground.session.spec import Spec


class Correction(NamedTuple):
    """A bug fix that can change how an older recording replays."""

    release: str
    """The first release that has the fix."""
    systems: tuple[str, ...]
    """The kinds of service that the fix affects, as in `ServiceSpec.kind`."""
    what: str
    """A short phrase for the corrected behavior, which users see in a list."""
    real_clients: bool = False
    """Whether the fix affects only runs with real client libraries, as opposed to simulated clients."""
    production_edition: int = editions.PRODUCTION_1
    """The edition of the `production` preset (the real systems' defaults) that introduced the fix.

    Runs of an earlier edition do not get the fix, and the default matches every run. A recording stores its edition, so
    a new edition affects only files that specify only `use production`.
    """


# The rows are in order of release, which is also the order in which users see them. A comment describes the bugs of the
# single row below it.
CORRECTIONS = (
    Correction("0.2.0", ("balancer",), "retries that stuck to one worker"),
    Correction("0.2.0", ("balancer",), "an older pool that replaced a newer one"),
    Correction("0.2.0", ("broker",), "duplicates of requests"),
    Correction("0.2.0", ("broker",), "failures whose outcome was unknown"),
    Correction("0.2.0", ("broker",), "consumers' offsets after rebalances and transactions"),
    Correction("0.2.0", ("broker",), "static and cooperative members"),
    Correction("0.2.0", ("broker",), "logs after deletion and compaction"),
    Correction("0.2.0", ("broker",), "the placement of replicas"),
    Correction("0.2.0", ("broker",), "Kafka's error codes and topic settings", real_clients=True),
    Correction("0.2.0", ("keeper",), "locks, semaphores, groups and barriers"),
    Correction("0.2.0", ("keeper",), "lost watch events"),
    Correction("0.2.0", ("keeper",), "read-only servers and observers"),
    Correction("0.2.0", ("keeper",), "the requests of ZooKeeper's Java client", real_clients=True),
    Correction("0.2.0", ("raft", "paxos"), "changes of members"),
    Correction("0.2.0", ("raft", "paxos"), "wiped servers and clients"),
    Correction("0.2.0", ("raft", "paxos"), "leases"),
    Correction("0.2.0", ("paxos",), "promises that need several messages"),
    Correction("0.2.0", ("ring",), "the delivery of hints"),
    Correction("0.2.0", ("ring",), "blocking read repair"),
    Correction("0.2.0", ("ring",), "refused writes whose outcome was unknown"),
    Correction("0.2.0", ("ring",), "wipes and power losses during a change of members"),
    Correction("0.2.0", ("raft", "paxos", "ring"), "Redis' expiry, patterns and options", real_clients=True),
    Correction("0.3.0", ("ring",), "writes that were refused just before their deadline"),
    Correction("0.3.0", ("broker",), "the check of aborts with an unknown outcome"),
    Correction("0.3.0", ("maelstrom",), "the liveness probe, and servers that store nothing"),
    Correction("0.3.0", ("broker",), "min.insync.replicas that changes or exceeds the replicas"),
    Correction("0.3.0", ("broker",), "unclean elections that are allowed later"),
    Correction("0.3.0", ("broker",), "late batches of expired producers"),
    Correction("0.3.0", ("broker",), "a single controller after a pause"),
    Correction("0.3.0", ("broker",), "deleted records found by their time"),
    Correction("0.3.0", ("broker",), "topic names that collide"),
    Correction("0.3.0", ("keeper",), "the error for a simulated client's invalid ACL"),
    Correction("0.4.0", ("redis_server",), "scripts that reach their limit of memory or steps"),
    Correction("0.4.0", ("ring",), "refused changes of members whose outcome was unknown"),
    Correction("0.4.0", ("raft", "paxos"), "changes of members or of the leader that no server accepted in time"),
    Correction("0.4.0", ("broker",), "the check of a consumer whose fetches are held back, cut or throttled"),
    Correction("0.4.0", ("broker",), "the check of lost writes just after a leader has restarted without its log"),
    Correction("0.4.0", ("ring",), "the check of resurrections while the newer write waits in a hint"),
    Correction("0.5.0", ("redis_server",), "the check of lost writes, for changes that the append-only file lacks"),
    Correction("0.5.0", ("broker",), "snapshots of the metadata with a client's topic settings", real_clients=True),
    Correction("0.5.0", ("maelstrom",), "the checks of unanswered requests, assertions and locks"),
    Correction("0.5.0", ("program",), "exceptions in threads and tasks, and a put that returns False"),
    Correction("0.6.0", ("broker",), "the check of lost writes, for a record that its leader has not committed yet"),
    Correction("0.6.0", ("ring",), "the check of the settle phase's own read under a sloppy quorum"),
    Correction("0.6.0", ("maelstrom",), "servers that shared a package's globals, and rules that read old values"),
    # Both bugs made correct programs fail the `no-crash` check.
    Correction(
        "0.7.0", ("maelstrom", "program"), "long computations, and tasks that are asked late for their exception"
    ),
    Correction("0.7.0", ("program",), "starts that wait for a lease to run out, and messages to many subscribers"),
    Correction("0.7.0", ("ring", "broker"), "the zone or rack of a node that is added, or is no first member"),
    Correction("0.7.0", ("broker",), "the order of reassignments of one partition that wait for new brokers"),
    Correction("0.7.0", ("program",), "gRPC's back-off of new channels, its dropped futures and its reuse of ports"),
    # Incorrect programs passed.
    Correction("0.7.0", ("program",), "the checks of Raft's leaders, votes and logs, and tasks that lack a file"),
    # PSETEX rounded down to a whole second, so a lease could end early.
    Correction("0.8.0", ("redis_server",), "PSETEX, RESTORE, COMMAND, errors of arity and other replies of fakeredis"),
    # A checker or the terminal UI modified a machine while inspecting it, so a saved run did not replay identically.
    Correction("0.9.0", ("ring",), "the order in which keys are handed over, which depended on who watched the run"),
    Correction("0.9.0", ("broker",), "a former follower's last stable offset, which depended on who watched the run"),
    # At 5% packet loss, requests failed that a real cluster only delays.
    Correction(
        "0.9.0",
        ("raft", "ring", "broker"),
        "production's connections; production_edition=1 gives the old run",
        production_edition=editions.PRODUCTION_2,
    ),
    Correction(
        "1.0.0",
        ("raft", "ring", "broker"),
        "production's random faults, full disks and head start; production_edition=2 gives the run of 0.9.0",
        production_edition=editions.PRODUCTION_3,
    ),
    # Pausing the leader caused an outage of 0.6 s, compared with 11 to 20 s in ZooKeeper.
    Correction(
        "1.1.0",
        ("keeper",),
        "production's timeouts and clients; production_edition=3 gives the run of 1.0.0",
        production_edition=editions.PRODUCTION_4,
    ),
    # An isolated member failed six times as many writes as in etcd.
    Correction(
        "1.1.0",
        ("raft",),
        "production's writes at a member without a leader; production_edition=3 gives the run of 1.0.0",
        production_edition=editions.PRODUCTION_4,
    ),
    # A slow consumer starved its last partitions.
    Correction(
        "1.1.0",
        ("broker",),
        "the order in which production's consumers read; production_edition=3 gives the run of 1.0.0",
        production_edition=editions.PRODUCTION_4,
    ),
    # A correct script failed the check `lemmas`.
    Correction("1.2.0", ("ring",), "production's refusal of a join that the same node had already proposed"),
    # A removed etcd leader kept leading, and the fullest Cassandra node held 128% of the mean instead of 102%.
    Correction(
        "1.2.0",
        ("raft", "ring", "broker"),
        "production's changes of members and placement of data; production_edition=4 gives the run of 1.1.0",
        production_edition=editions.PRODUCTION_5,
    ),
    # Two Cassandra nodes joined at the same time, and a read at ONE cost a server with a capacity up to three replicas.
    Correction(
        "1.3.0",
        ("raft", "ring", "broker"),
        "production's load and Cassandra's changes of members; production_edition=5 gives the run of 1.2.0",
        production_edition=editions.PRODUCTION_6,
    ),
    # A throttle delayed in-sync replicas, a read speculated at all replicas, and a new etcd member served too early.
    Correction(
        "1.4.0",
        ("raft", "ring", "broker"),
        "production's throttles, speculative reads and etcd's readiness; production_edition=6 gives the run of 1.3.0",
        production_edition=editions.PRODUCTION_7,
    ),
    # A join under a backlog paused a group for 25 ms and caused 166 duplicates, instead of 4 to 7 s and none.
    Correction(
        "1.4.0",
        ("broker",),
        "production's consumers that rebalanced during a batch; production_edition=6 gives the run of 1.3.0",
        production_edition=editions.PRODUCTION_7,
    ),
    # A run that lost a SQLite row passed, because the check searched the file's raw bytes.
    Correction("1.4.0", ("program",), "the check of output files that are databases or in another binary format"),
)


def corrected_since(release: Release, spec: Spec) -> str:
    """Describe the fixes made after `release` that could affect the cluster `spec`.

    `release` is the one that made the recording. The fixes are grouped by system, as in
    `raft (leases) and ring (blocking read repair)`. The result is empty if there are none.
    """
    corrections = [correction for correction in CORRECTIONS if _may_affect(correction, release, spec)]
    systems = dict.fromkeys(service.kind for service in spec.services)  # Each kind once, in the order of the services.

    descriptions = []
    for system in systems:
        fixes = [correction.what for correction in corrections if system in correction.systems]
        if fixes:
            descriptions.append(f"{system} ({'; '.join(fixes)})")
    return " and ".join(descriptions)


def _may_affect(correction: Correction, release: Release, spec: Spec) -> bool:
    """Return whether the fix is newer than `release` and applies to the cluster's clients and edition."""
    if not release.is_before(correction.release):
        return False
    if correction.real_clients and not spec.gateways:  # Real clients connect through gateways.
        return False
    return spec.production_edition >= correction.production_edition
