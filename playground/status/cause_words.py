"""Puts a `Cause` into words: first the nodes that are missing, and then what follows from that."""

from __future__ import annotations

from collections.abc import Iterable

from algorithms.machine import counted
from playground.status.causes import OUT_OF_SYNC, Cause, Missing, Reason
from playground.status.faults import together
from playground.status.words import are_needed, listed

CLAUSES = {
    Reason.STATED: "{subject}",
    Reason.NO_SERVER: "no {subject} is running",
    Reason.NO_ROOM: "{so}too few servers can save a write",
    Reason.NO_MAJORITY: "{so}only {present} of {total} {subject} can work together, and {are_needed}",
    Reason.MEMBERS_DIFFER: "{so}no voter reaches enough of the {subject} that its log names",
    Reason.ELECTION: "no leader is elected yet",
    Reason.LEADER_LOST: "the leader {missing}, and no other is elected yet",
    Reason.NO_QUORUM: "{so}a request cannot get {needed} of its key's {replicas}",
    Reason.TOO_FEW_NODES: "{so}a request lacks the {nodes} that it needs",
    Reason.NO_COORDINATOR: "{so}no node takes requests",
    Reason.NO_CONTROLLER: "{so}no controller has the majority ({needed} of {total}) to replace lost brokers",
    Reason.CONTROLLER_UNHEARD: "{missing}, and the controller {subject} reaches no broker",
    Reason.NO_REPLICA: "{so}no replica is left to lead (the replication factor is {total})",
    Reason.NO_REPLICA_IN_SYNC: "{so}no in-sync replica is left to lead",
    Reason.TOO_FEW_IN_SYNC: "{so}fewer than {needed} replicas are in sync{error}",
    Reason.NOT_FENCED: "the controller has yet to give up on {awaited}",
    Reason.NOT_REPLACED: "{missing}, and no new leader is named yet",
    Reason.STILL_IN_SYNC: "{missing}, and the in-sync replicas have not shrunk yet",
    Reason.OVERLOAD: "{missing}",
    Reason.RETRY_OVERLOAD: "{missing}, and kept so by retries: requests queue for longer than clients wait",
    Reason.FULL_QUEUES: "{missing}, so jobs queue for longer than the balancer waits",
    Reason.CLIENT_CUT_OFF: "{missing}",
    Reason.LEADER_OUT_OF_REACH: "{missing}, where the requests must go",
    Reason.CLIENT_TIMEOUT: "clients still wait for the old leader {awaited}",
    Reason.NOT_RECONNECTED: "{missing}",
    Reason.TCP_BACKOFF: "the links work again, but TCP has yet to retransmit (it doubles its wait after each loss)",
    Reason.NO_TOPIC: "the topic does not exist yet",
    Reason.LEADER_UNKNOWN: "clients have yet to learn of the new leader",
    Reason.BEHIND_STUCK_WRITE: "writes queue behind a stuck one to the same broker",
    Reason.OWN_SERVER_LOST: "requests still go to {awaited}",
    Reason.RECONNECTING: "clients pause before each attempt to reconnect",
}


def in_words(cause: Cause | None) -> str:
    """The cause as a clause; empty if there is none."""
    if cause is None:
        return ""
    missing = together(_states(cause.missing))
    clause = CLAUSES[cause.reason].format(
        missing=missing,
        so=f"{missing}, so " if missing else "",
        awaited=", and on ".join(_states(cause.missing, ", which")),
        subject=cause.subject,
        error=f" ({cause.subject})" if cause.subject else "",
        present=cause.present,
        total=cause.total,
        needed=cause.needed,
        are_needed=are_needed(cause.needed),
        replicas=counted(cause.total, "replica"),
        nodes=counted(cause.needed, "node"),
    )
    if cause.lacks_controller:
        clause += ", and no controller has a majority either"
    return f"{clause} ({cause.timeout})" if cause.timeout else clause


def _states(missing: Iterable[Missing], joint: str = "") -> list[str]:
    """A clause for the nodes that are down, one for those that are cut off, and so on. `joint` follows names."""
    alike: dict[tuple[str, tuple[str, ...]], list[str]] = {}
    for each in missing:
        alike.setdefault((each.state, each.peers), []).append(each.node)
    clauses = []
    for (state, peers), nodes in alike.items():
        clause = f"{listed(nodes)}{joint} {'is' if len(nodes) == 1 else 'are'} {state}"
        preposition = "with" if state == OUT_OF_SYNC else "from"
        clauses.append(f"{clause} {preposition} {listed(peers)}" if peers else clause)
    return clauses
