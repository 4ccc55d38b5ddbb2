"""Puts the cause of a consumer group's lag into a clause."""

from __future__ import annotations

from playground.status.cause_words import in_words
from playground.status.causes import Cause
from playground.status.faults import so, together
from playground.status.stoppage import Stoppage
from playground.status.words import listed, they
from playground.systems.broker.state.lag_causes import LagCause, LagReason

CLAUSES = {
    LagReason.NO_MEMBER: "the group has no member",
    LagReason.MEMBERS_STOPPED: "{faults}",
    LagReason.NO_COORDINATOR: "{so}the group has no coordinator",
    LagReason.MEMBER_ABSENT: "{so}the group waits for {awaited}",
    LagReason.MEMBER_RESTARTED: "{awaited_have} restarted, and the group waits for {former}",
    LagReason.CANNOT_REBALANCE: "{so}the group's own log lacks the in-sync replicas for a rebalance",
    LagReason.ASSIGNMENT_UNREPLICATED: "{so}the group waits until its new assignment is replicated",
    LagReason.INITIAL_DELAY: "the empty group waits for more members",
    LagReason.REBALANCE: "the group is rebalancing",
    LagReason.UNKNOWN_PARTITION: "the consumers learn of a new partition only when they refresh their metadata",
    LagReason.UNOWNED: "no member reads the partition",
    LagReason.LEADER_OUT_OF_REACH: "{faults}, the leader",
    LagReason.OLD_LEADER: "{faults_and}{client} still takes {awaited} for the leader",
    LagReason.OLD_LEADER_GONE: "{faults_and}{client} still takes it for the leader",
    LagReason.OLD_LEADER_ANSWERS: (
        "{faults_and}{client} still takes it for the leader until it happens to ask another broker for metadata"
    ),
    LagReason.FETCH_TIMEOUT: "{client} gives up a fetch{request_timeout} before an idle broker answers it",
    LagReason.FETCH_MIN_BYTES: "{client}'s fetch waits for fetch.min.bytes",
    LagReason.FETCH: "{client} waits for its fetch",
    LagReason.POLL_TOO_LONG: "a full poll takes longer than max_poll_interval, which ends the membership",
    LagReason.BUSY: "{client} is busy with earlier records",
    LagReason.BUSY_WITH_REPEATS: "{client} is busy with records that were read before",
    LagReason.HIGH_WATERMARK: "the high watermark waits for the in-sync replicas",
    LagReason.OPEN_TRANSACTION: "{so}read_committed stops at {whose} open transaction",
}


def lag_in_words(cause: Cause | Stoppage | LagCause) -> str:
    """The cause as a clause. That of an outage or a stoppage reads as it does there."""
    if isinstance(cause, Cause):
        return in_words(cause)
    if isinstance(cause, Stoppage):
        return cause.cause
    clauses = [each.clause for each in cause.faults]
    faults = together(clauses)
    clause = CLAUSES[cause.reason].format(
        faults=faults,
        so=so(clauses, ""),
        faults_and=f"{faults}, and " if faults else "",
        client=cause.client,
        whose=f"{cause.client}'s" if cause.client else "an",
        awaited=listed(cause.awaited, 3),
        awaited_have=they(cause.awaited, "has", "have", 3),
        former=listed([f"the old {name}" for name in cause.awaited], 3),
        request_timeout=_in_brackets(cause.request_timeout),
    )
    return clause + _in_brackets(cause.timeout)


def _in_brackets(timeout: str) -> str:
    return f" ({timeout})" if timeout else ""
