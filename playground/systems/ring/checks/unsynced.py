"""Finds the writes that a node has lost only because it acknowledges them before it syncs its commit log.

With `commitlog_sync=periodic`, a power loss explains a violation only if it took that very write from some node. One
node is enough for a stale read, because the read's quorum may share only that node with the write's quorum.
"""

from collections.abc import Iterable, Mapping

from algorithms.ring.versions import NOTHING, Versions
from algorithms.wording import join_with_and
from playground.checks import Excuse, Lead
from playground.systems.ring.checks.dots import knows
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.holdings import key_of
from playground.systems.ring.checks.ledger import Written

UNSYNCED = "unsynced commit log"
"""The name of the weakness."""


def record_losses(evidence: Evidence, before: Mapping[str, Versions], fault: Lead) -> None:
    """Mark the writes that a node's cells held `before` the fault, and no longer hold."""
    after = evidence.holdings.held_by(fault.node)
    for cell, held in before.items():
        left = after.get(cell, NOTHING)
        if left == held:
            continue
        for written in evidence.ledger.writes.get(key_of(cell) or "", {}).values():
            is_lost = knows(held.clock, written.dot) and not knows(left.clock, written.dot)
            if is_lost and fault not in written.lost_unsynced:
                written.lost_unsynced += (fault,)
                evidence.has_lost_unsynced = True


def excuse_for(writes: Iterable[Written]) -> Excuse | None:
    """Return the faults that took the first of these writes from its nodes; None unless all were lost like that."""
    losses = [written.lost_unsynced for written in writes]
    if not losses or not all(losses):
        return None
    faults = losses[0]
    nodes_by_event: dict[str, list[str]] = {}
    for fault in faults:
        nodes_by_event.setdefault(fault.text.removeprefix(f"{fault.node} "), []).append(fault.node)
    events = join_with_and([f"{join_with_and(nodes)} {event}" for event, nodes in nodes_by_event.items()])
    return Excuse(UNSYNCED, f"{events}, before the write was synced to the commit log", faults[::-1])
