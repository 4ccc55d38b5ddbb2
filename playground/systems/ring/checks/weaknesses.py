"""What a ring does not guarantee, depending on its settings.

Last-write-wins excuses only the loss of a write that another has beaten.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from algorithms.ring.settings import RingSettings
from algorithms.units import SECOND
from playground.model import Ask, Command, ServiceSpec
from playground.system_api import Checker, Weakness, erases_disks, injects
from playground.systems.ring.checks.acknowledged import (
    ACKNOWLEDGED_WRITES,
    SMALL_QUORUM,
    clocks_in_words,
    has_vanished_writes,
)
from playground.systems.ring.checks.checker import RingChecker
from playground.systems.ring.checks.replicas import waits_for_an_operator
from playground.systems.ring.checks.unsynced import UNSYNCED
from playground.systems.ring.language.verbs import RemoveNode

LOSS = ("acknowledged-writes", "fresh-reads", "no-resurrection")
CLOCK_FAULTS = ("skew", "drift")
LOST_UPDATE = "lost update"
WRONG_CLOCK = "wrong clock"
SKIPPED_NODE = "skipped node"
MISSED_HINT = "missed hint"


def weaknesses(service: ServiceSpec, workload: Any, commands: Sequence[Command]) -> Iterator[Weakness]:
    settings: Any = service.settings
    checks: tuple[str, ...]
    if settings.r + settings.w <= settings.n:
        yield Weakness((), "unless R + W > N, a read can miss an acknowledged write")
    explanation = "unless R + W > N, an acknowledged write may be on too few replicas to survive a failure"
    yield Weakness((ACKNOWLEDGED_WRITES,), explanation, name=SMALL_QUORUM, needs_evidence=True)
    if any(map(_removes_by_force, commands)):
        checks = (*LOSS, "durable-copies", "strict-reads", "monotonic-reads")
        yield Weakness(checks, "a forced removal does not copy the node's keys first")
    if settings.suspects_are_alive and any(map(_removes, commands)):  # Only a ring that imitates Cassandra skips.
        explanation = "removing a dead node does not stream data to or from other nodes that are down"
        checks = (*LOSS, "strict-reads", "monotonic-reads", "replicas-converge", "replicas-placed")
        remedy = 'restart that node first, or run "repair" once it is back'
        yield Weakness(checks, explanation, name=SKIPPED_NODE, real_remedy=remedy)
    if settings.sloppy_quorum:
        explanation = "a sloppy quorum read can miss an acknowledged write"
        is_accepted = workload is not None and workload.accepts_stale_reads
        yield Weakness(("fresh-reads",), explanation, "sloppy_quorum=false", is_accepted=is_accepted)
    if settings.conflicts == "last_write_wins" and not settings.blind_writes:
        explanation = "last-write-wins drops one of two concurrent writes"
        remedy = "in Cassandra, such an update needs a lightweight transaction"
        yield Weakness(LOSS, explanation, "conflicts=vector_clocks", name=LOST_UPDATE, real_remedy=remedy)
    if settings.conflicts == "last_write_wins" and any(injects(commands, fault) for fault in CLOCK_FAULTS):
        explanation = "clock skew lets an earlier write win over a later one"
        remedy = "synchronize the client clocks, for example with NTP"
        yield Weakness(LOSS, explanation, "conflicts=vector_clocks", name=WRONG_CLOCK, real_remedy=remedy)
    if waits_for_an_operator(settings):
        explanation = "a replica that misses a write and its hint stays stale until a read or an operator repairs it"
        checks = ("replicas-converge", "replicas-placed")
        remedy = 'once it is back, run "repair" (the equivalent of `nodetool repair`)'
        yield Weakness(checks, explanation, "anti_entropy=true", name=MISSED_HINT, real_remedy=remedy)
    yield from _disk_weaknesses(settings, commands)
    if settings.membership == "gossip":
        checks = ("one-owner", "least-moved", "durable-copies", *LOSS)
        yield Weakness(checks, "with gossip, each side of a partition forms its own ring", "membership=agreed")
    if settings.tombstone_grace < RingSettings().tombstone_grace:
        cause = "is offline for longer than tombstone_grace"
        if settings.hint_files:  # Cassandra's hints take so long that a much shorter outage is enough.
            cause = "does not receive the delete within gc_grace_seconds"
        yield Weakness(LOSS, f"a deleted key reappears if a replica {cause}")


def _disk_weaknesses(settings: RingSettings, commands: Sequence[Command]) -> Iterator[Weakness]:
    if settings.syncs_periodically:
        period = f"{settings.commitlog_sync_period / SECOND:g} s"
        explanation = f"replicas sync their commit log only every {period}, so a power loss can erase recent writes"
        checks = (*LOSS, "durable-copies", "strict-reads", "monotonic-reads")
        yield Weakness(checks, explanation, "commitlog_sync=batch", name=UNSYNCED, needs_evidence=True)
    if erases_disks(commands):
        yield Weakness((*LOSS, "durable-copies"), "quorum writes can be lost if disks lose synced data")


def as_shown(weakness: Weakness, checkers: Sequence[Checker]) -> Weakness | None:
    """The stamps of the dropped writes tell whether last-write-wins has done harm, and whose clock is to blame."""
    evidence = next(checker.evidence for checker in checkers if isinstance(checker, RingChecker))
    if weakness.name in (LOST_UPDATE, WRONG_CLOCK) and has_vanished_writes(evidence):
        weakness = weakness._replace(checks=tuple(name for name in weakness.checks if name != ACKNOWLEDGED_WRITES))
    if weakness.name == SKIPPED_NODE and not evidence.tables.has_skipped:
        return None
    if weakness.name == MISSED_HINT and evidence.tables.has_skipped:
        return None  # The skipped node lacks whole ranges, and the same repair mends both.
    if weakness.name == MISSED_HINT and evidence.has_lost_unsynced:
        explanation = "a replica that misses a write, or loses it before a sync, stays stale until it is repaired"
        return weakness._replace(explanation=explanation)
    if weakness.name == LOST_UPDATE and not evidence.has_lost_updates:
        return None
    if weakness.name != WRONG_CLOCK:
        return weakness
    if not evidence.wrong_clocks:
        return None
    mechanism = "clients assign the write timestamps, so an earlier write wins over a later one"
    return weakness._replace(explanation=f"{clocks_in_words(evidence.wrong_clocks)} and {mechanism}")


def _removes(command: Command) -> bool:
    return isinstance(command, Ask) and isinstance(command.request, RemoveNode)


def _removes_by_force(command: Command) -> bool:
    return isinstance(command, Ask) and isinstance(command.request, RemoveNode) and command.request.force
