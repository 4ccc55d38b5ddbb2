"""The sorts of a broker cluster's events, which readers have taken over a partition, and where records flow."""

from typing import Any, ClassVar, NamedTuple

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    ExternalSyncGroupResponse,
    FetchResponse,
    ProduceRequest,
    SyncGroupRequest,
    SyncGroupResponse,
)
from algorithms.broker.messages.consumer_group import partitions_of
from algorithms.broker.topics import TopicPartition
from algorithms.raft import rules as raft
from nodes.observation import Turn
from playground.cluster.event_log import GATEWAYS
from playground.model import Chapter, Sort, rules_in
from playground.system_api import EarlierNote, Reversal, ServiceNotes
from playground.systems.replicated import raft_chapter

MAX_ENTRIES = 2_000
"""How many clients, and pairs of client and partition, are remembered."""

RULES = rules_in(rules)
BROKER = Chapter(
    "broker",
    RULES,
    "A log like Kafka in KRaft mode. orders-0 is partition 0 of the topic orders. The controllers replicate their "
    "metadata log with Raft, so the events of raft occur here too. The controller fences a broker to keep it from "
    "leading partitions.",
    {
        "broker_epoch": 7, "error": Error.UNKNOWN_MEMBER_ID, "factor": 3, "failure": Error.NOT_COORDINATOR.words(),
        "followers": ("n2", "n3"), "generation": 2, "group": "billing", "groups": ("billing", "audit"),
        "incarnation": 3, "instance": "host-a", "instance_id": "host-a", "leader_epoch": 2, "member_id": "c1-2",
        "offset": 40, "old": ("n1", "n2"), "partition": "orders-0", "partitions": ("orders-0", "orders-1"),
        "policy": "earliest", "previous": "n2", "producer_id": 7, "protocol": "range", "replicas": ("n3", "n4"),
        "request": "poll", "successor": "n2", "topic": "orders", "transactional_id": "app", "after": 30,
    },
    of_clients=RULES[RULES.index(rules.REQUEST_FAILED) :],
)  # fmt: skip


class HandOver(NamedTuple):
    """A partition's latest change of reader within one group. `former` is empty for its first reader."""

    former: str
    present: str
    at: int


class BrokerLog(ServiceNotes):
    chapters = (BROKER, raft_chapter(raft), GATEWAYS)
    reworded: ClassVar = {
        raft.CAMPAIGN: "@ start[s] a controller election for term {term}.",
        raft.WIN: "@ win[s] the controller election for term {term} with {votes} votes.",
    }
    routine = (
        raft.FOLLOW, raft.STALE_TERM, raft.CONSISTENCY_CHECK, raft.BACK_UP, raft.TRUNCATE, raft.BOOT, raft.NO_VOTER,
        raft.TAKE_SNAPSHOT, raft.SEND_SNAPSHOT, raft.SNAPSHOT_SENT, raft.RECEIVE_SNAPSHOT, raft.INSTALL_SNAPSHOT,
        raft.ADOPT_CONFIGURATION,
    )  # fmt: skip
    notes: ClassVar = {
        raft.COMMIT: Sort.COMMIT, raft.LEARN_COMMIT: Sort.COMMIT, raft.TRUNCATE: Sort.MOVE,
        rules.ACTIVATE: Sort.LEADER, rules.RESIGN: Sort.ELECTION, rules.FENCE: Sort.SUSPICION,
        rules.FENCED: Sort.SUSPICION, rules.ELECT: Sort.LEADER, rules.OFFLINE: Sort.TROUBLE,
        rules.REBALANCE: Sort.MOVE, rules.GROUP_EPOCH: Sort.MOVE, rules.MEMBER_SESSION: Sort.MOVE,
        rules.NOT_REVOKED: Sort.MOVE,
    }  # fmt: skip
    reversals: ClassVar = {
        rules.ELECT_PREFERRED: Reversal(
            undoes=EarlierNote(rules.ELECT, {"partition": "partition", "previous": "leader"}),
            waits_for=(
                EarlierNote(rules.EXPAND_ISR, {"partition": "partition", "follower": "leader"}),
                EarlierNote(rules.UNFENCE, {"broker": "leader"}),
            ),
            remark="At intervals, the controller gives each partition to its preferred leader, if that is in sync.",
        )
    }
    leader_title = "controller"

    def __init__(self) -> None:
        super().__init__()
        self.on_send = {
            SyncGroupRequest: self.seeks_assignment,
            ConsumerGroupHeartbeatRequest: self.seeks_assignment,
            SyncGroupResponse: self.assigned,
            ExternalSyncGroupResponse: self.assigned,
            ConsumerGroupHeartbeatResponse: self._reconciled,
            ProduceRequest: self._produces,
            FetchResponse: self._fetched,
        }
        self.producers: dict[str, None] = {}
        """The clients that have sent records."""
        self.read: dict[tuple[str, TopicPartition], int] = {}
        """By machine and partition: when a broker last sent it records."""
        self.hand_overs: dict[tuple[str, TopicPartition], HandOver] = {}
        """By group and partition."""
        self._groups: dict[str, str] = {}
        """The group of each client. An assignment does not name it."""

    def _produces(self, turn: Turn, broker: str, request: ProduceRequest) -> None:
        self.producers[turn.node] = None

    def _fetched(self, turn: Turn, reader: str, response: FetchResponse) -> None:
        for fetched in response.partitions:
            if fetched.batches:
                self.read[reader, fetched.partition] = turn.at
                _bound(self.read)

    def seeks_assignment(
        self, turn: Turn, broker: str, request: SyncGroupRequest | ConsumerGroupHeartbeatRequest
    ) -> None:
        """Take a member's request for its assignment."""
        self._groups[turn.node] = request.group
        _bound(self._groups)

    def assigned(self, turn: Turn, client: str, response: SyncGroupResponse) -> None:
        """Take an assignment that a member receives."""
        if response.error is Error.NONE:
            self._take(turn, client, response.partitions)

    def _reconciled(self, turn: Turn, client: str, response: ConsumerGroupHeartbeatResponse) -> None:
        if response.assignment is not None:
            self._take(turn, client, partitions_of(response.assignment))

    def _take(self, turn: Turn, client: str, partitions: tuple[TopicPartition, ...]) -> None:
        group = self._groups.get(client, "")
        for partition in partitions:
            latest = self.hand_overs.get((group, partition))
            former = latest.present if latest else ""
            if former != client:
                self.hand_overs[group, partition] = HandOver(former, client, turn.at)
                _bound(self.hand_overs)


def _bound(memory: dict[Any, Any]) -> None:
    """Forget the oldest entry."""
    if len(memory) > MAX_ENTRIES:
        del memory[next(iter(memory))]
