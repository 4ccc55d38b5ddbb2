"""Puts the cause of a consumer group's lag into a clause."""

from playground.health import Cause, LinkGap, Unavailability, UnavailableNodes, in_words, so, state_label, together
from playground.systems.broker.state.lag_causes import LagCause, LagReason
from playground.text import lasting, listed, they

CLAUSES = {
    LagReason.NO_MEMBER: "the group has no members",
    LagReason.MEMBERS_STOPPED: "{faults}",
    LagReason.NO_COORDINATOR: "{so}the group has no coordinator",
    LagReason.OLD_COORDINATOR: "{faults_and}{client} is still waiting for its old coordinator {awaited}",
    LagReason.UNKNOWN_COORDINATOR: "some consumers have not yet found the group's coordinator",
    LagReason.MEMBER_ABSENT: "{so}the group is waiting for {awaited}",
    LagReason.MEMBER_RESTARTED: "{awaited_have} restarted, and the group is waiting for {former}",
    LagReason.MEMBER_DEPARTED: (
        "the coordinator does not know that {awaited_have} left, so the group is waiting for a session to expire"
    ),
    LagReason.CANNOT_REBALANCE: "{so}the group's offsets partition has too few in-sync replicas for a rebalance",
    LagReason.ASSIGNMENT_UNREPLICATED: "{so}the group is waiting for its new assignment to be replicated",
    LagReason.OFFSETS_UNREPLICATED: "{so}the group's rebalance is waiting for a write to its offsets partition",
    LagReason.INITIAL_DELAY: "the group is delaying its initial rebalance so that more members can join",
    LagReason.REBALANCE: "the group is rebalancing",
    LagReason.REBALANCE_AWAITS_BATCH: (
        "{slowed_and}the group is rebalancing, and is waiting for {awaited} to finish its batch"
    ),
    LagReason.UNKNOWN_PARTITION: "consumers discover a new partition only when they refresh their metadata",
    LagReason.UNKNOWN_PARTITION_SKIPPED: (
        "a new partition is unknown to the consumers before their next metadata refresh, so they will skip its first "
        "records (auto.offset.reset: latest)"
    ),
    LagReason.UNOWNED: "no consumer is reading the partition",
    LagReason.LEADER_OUT_OF_REACH: "{faults}, the leader",
    LagReason.OLD_LEADER: "{faults_and}{client} still treats {awaited} as the leader",
    LagReason.OLD_LEADER_GONE: "{faults_and}{client} still treats it as the leader",
    LagReason.OLD_LEADER_ANSWERS: (
        "{faults_and}{client} still treats it as the leader, and has not yet fetched metadata from another broker"
    ),
    LagReason.OLD_METADATA_SOURCE: (
        "{faults_and}{client} still treats it as the leader; a refresh does not help, because {client} is connected "
        "to no broker with current metadata"
    ),
    LagReason.FETCH_TIMEOUT: "{client}'s fetch times out{request_timeout} before an idle broker responds",
    LagReason.FETCH_MIN_BYTES: "{client}'s fetch is waiting for fetch.min.bytes",
    LagReason.FETCH: "{client} is waiting for a fetch response",
    LagReason.POLL_TOO_LONG: "{slowed_and}a batch takes too long to process, so its consumer leaves the group",
    LagReason.SLOWED: "{slowed}",
    LagReason.BUSY: "{client} is still processing earlier records{of_hot}",
    LagReason.BUSY_WITH_REPEATS: "{client} is processing redelivered records",
    LagReason.HIGH_WATERMARK: "the high watermark is waiting for the in-sync replicas to catch up",
    LagReason.OPEN_TRANSACTION: "{so}read_committed consumers are blocked by {whose} open transaction",
}


def lag_in_words(cause: Cause | Unavailability | LagCause, hot_partition: str = "") -> str:
    """Format a cause as a clause. That of an outage or an unavailability reads as it does there.

    `hot_partition` is the lagging partition, if it receives far more than its share of the records.
    """
    if isinstance(cause, Cause):
        return in_words(cause)
    if isinstance(cause, Unavailability):
        return cause.cause
    clauses = [_fault_clause(fault) for fault in cause.faults]
    faults = together(clauses)
    slowed = ""
    if cause.slowed_to is not None:
        slowed = f"{cause.client} is slowed down to {lasting(cause.slowed_to)} per record"
    clause = CLAUSES[cause.reason].format(
        faults=faults,
        so=so(clauses, ""),
        faults_and=f"{faults}, and " if faults else "",
        slowed=slowed,
        slowed_and=f"{slowed}; " if slowed else "",
        client=cause.client,
        of_hot=f" of the hot partition {hot_partition}" if hot_partition else "",
        whose=f"{cause.client}'s" if cause.client else "an",
        awaited=listed(cause.awaited, 3),
        awaited_have=they(cause.awaited, "has", "have", 3),
        former=listed([f"the old {name}" for name in cause.awaited], 3),
        request_timeout=_in_brackets(cause.request_timeout),
    )
    return clause + _in_brackets(cause.timeout)


def _fault_clause(fault: UnavailableNodes | LinkGap) -> str:
    """Format a fault in the same terms as the cause of an outage."""
    if isinstance(fault, LinkGap):
        return fault.clause
    label = state_label(fault.trouble)
    return fault._replace(trouble=label).clause


def _in_brackets(timeout: str) -> str:
    return f" ({timeout})" if timeout else ""
