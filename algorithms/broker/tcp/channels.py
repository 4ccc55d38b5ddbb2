"""Which connection each message takes. The node that asks opens it, and the answer comes back on it."""

from __future__ import annotations

from typing import get_args

from algorithms.broker import messages as kafka
from algorithms.broker.messages import ApiVersionsRequest, ApiVersionsResponse, MetadataQuorum, Response
from algorithms.connections import Channel
from algorithms.machine import Record
from algorithms.raft.messages import AppendEntriesResponse, InstallSnapshotResponse, RequestVoteResponse
from algorithms.units import SECOND

SETUP_TIMEOUT = 10 * SECOND
"""socket.connection.setup.timeout.ms"""
TRANSACTIONS_TIMEOUT = 30 * SECOND
"""request.timeout.ms. Coordinators repeat their requests anyway, so TCP is left to end a silent connection."""

DATA = "data"
COORDINATOR = "coordinator"
ADMIN = "admin"
REPLICATION = "replication"
HEARTBEAT = "heartbeat"
REGISTRATION = "registration"
QUORUM = "quorum"
QUORUM_REPLIES = (AppendEntriesResponse, InstallSnapshotResponse, RequestVoteResponse)


def _on(name: str, *kinds: type[Record], connect_timeout: int = 0, user_timeout: int = 0) -> dict[type, Channel]:
    return {kind: Channel(name, issubclass(kind, Response), connect_timeout, user_timeout) for kind in kinds}


WRITE = Channel(DATA, mutes=True)
"""A broker reads a connection's next request when it has answered the last (SocketServer). So a write that waits for
replicas holds up the producer's other partitions on that broker."""
UNANSWERED_WRITE = Channel(DATA)
"""A write with acks=0 gets no answer, so it holds up nothing."""

OF_CLIENTS = {
    **_on(
        DATA,
        kafka.ProduceResponse,
        kafka.FetchRequest, kafka.FetchResponse,
        kafka.ListOffsetsRequest, kafka.ListOffsetsResponse,
        kafka.MetadataRequest, kafka.MetadataResponse,
        kafka.FindCoordinatorRequest, kafka.FindCoordinatorResponse,
        *get_args(kafka.TransactionRequest), kafka.InitProducerIdResponse, kafka.AddPartitionsToTxnResponse,
        kafka.AddOffsetsToTxnResponse, kafka.EndTxnResponse,
        kafka.TxnOffsetCommitRequest, kafka.TxnOffsetCommitResponse,
    ),
    **_on(
        COORDINATOR,
        kafka.JoinGroupRequest, kafka.JoinGroupResponse,
        kafka.SyncGroupRequest, kafka.SyncGroupResponse, kafka.ExternalSyncGroupResponse,
        kafka.HeartbeatRequest, kafka.HeartbeatResponse,
        kafka.ConsumerGroupHeartbeatRequest, kafka.ConsumerGroupHeartbeatResponse,
        kafka.LeaveGroupRequest, kafka.LeaveGroupResponse,
        kafka.OffsetCommitRequest, kafka.OffsetCommitResponse,
        kafka.OffsetFetchRequest, kafka.OffsetFetchResponse,
    ),
}  # fmt: skip

OF_BROKERS = {
    **_on(
        REPLICATION,
        kafka.FetchRequest, kafka.FetchResponse,
        kafka.OffsetForLeaderEpochRequest, kafka.OffsetForLeaderEpochResponse,
        connect_timeout=SETUP_TIMEOUT,
    ),
    **_on(HEARTBEAT, kafka.BrokerHeartbeatRequest, kafka.BrokerHeartbeatResponse),
    **_on(REGISTRATION, kafka.BrokerRegistrationRequest, kafka.BrokerRegistrationResponse),
    **_on("alter-partition", kafka.AlterPartitionRequest, kafka.AlterPartitionResponse, connect_timeout=SETUP_TIMEOUT),
    **_on(
        "transactions",
        kafka.WriteTxnMarkersRequest, kafka.WriteTxnMarkersResponse,
        kafka.AddPartitionsToTxnRequest, kafka.AddPartitionsToTxnResponse,
        connect_timeout=SETUP_TIMEOUT,
        user_timeout=TRANSACTIONS_TIMEOUT,
    ),
}  # fmt: skip


def channel_of(message: Record, is_between_brokers: bool) -> Channel:
    """The connection of a message. What no table names is administration, by a client or by a broker."""
    if channel := (OF_BROKERS if is_between_brokers else OF_CLIENTS).get(type(message)):
        return channel
    if type(message) is kafka.ProduceRequest:
        return WRITE if message.acks else UNANSWERED_WRITE
    if type(message) is MetadataQuorum:
        return Channel(QUORUM, type(message.message) in QUORUM_REPLIES)
    if isinstance(message, ApiVersionsRequest | ApiVersionsResponse):
        return Channel(message.channel, isinstance(message, Response))
    return Channel(ADMIN, isinstance(message, Response), SETUP_TIMEOUT)
