"""What the event log remembers of a broker cluster: recent changes of partition leaders and of readers.

A new leader counts from the moment at which a controller writes it to its log.
"""

from __future__ import annotations

from typing import Any, ClassVar

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.messages import ExternalSyncGroupResponse, MetadataQuorum, SyncGroupResponse
from algorithms.broker.metadata import MetadataRecords, PartitionRecord
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Append, Record
from algorithms.raft import rules as raft
from algorithms.raft.messages import AppendEntries, Entry
from algorithms.replicated.messages import Carried
from nodes.observation import Turn
from playground.session.events.happening import Sort
from playground.session.events.service_log import ServiceLog
from playground.systems.broker.sentences import BROKER

MAX_ENTRIES = 2_000
"""How many partitions, and pairs of client and partition, are remembered."""


class BrokerLog(ServiceLog):
    """Its reigns are those of the active controllers, which lead the metadata quorum."""

    sentences = BROKER
    routine = (
        raft.FOLLOW, raft.STALE_TERM, raft.CONSISTENCY_CHECK, raft.BACK_UP, raft.TRUNCATE, raft.BOOT, raft.NO_VOTER,
        raft.TAKE_SNAPSHOT, raft.SEND_SNAPSHOT, raft.SNAPSHOT_SENT, raft.RECEIVE_SNAPSHOT, raft.INSTALL_SNAPSHOT,
        raft.ADOPT_CONFIGURATION,
    )  # fmt: skip
    notes: ClassVar = {
        raft.COMMIT: Sort.COMMIT, raft.LEARN_COMMIT: Sort.COMMIT, raft.TRUNCATE: Sort.MOVE,
        rules.ACTIVATE: Sort.LEADER, rules.RESIGN: Sort.ELECTION, rules.FENCE: Sort.SUSPICION,
        rules.FENCED: Sort.SUSPICION, rules.ELECT: Sort.LEADER, rules.OFFLINE: Sort.TROUBLE,
        rules.REBALANCE: Sort.MOVE,
    }  # fmt: skip
    journal = "metadata log"  # The name in algorithms/broker/quorum.py.

    def __init__(self) -> None:
        super().__init__()
        self.on_send = {
            SyncGroupResponse: self.assigned,
            ExternalSyncGroupResponse: self.assigned,
            MetadataQuorum: self._quorum_sent,
        }
        self.handed: dict[TopicPartition, tuple[int, int, str]] = {}
        """For each partition: when its leader changed, in which epoch, and the new leader (empty for none)."""
        self.gained: dict[tuple[str, TopicPartition], int] = {}
        """When each client received a partition that it did not have before."""
        self._assigned: dict[str, tuple[TopicPartition, ...]] = {}

    def _quorum_sent(self, turn: Turn, _: str, message: MetadataQuorum) -> None:
        if isinstance(message.message, AppendEntries):
            term = message.message.term
            self.crown(turn, (term, ""), f"epoch {term}")

    def appended(self, turn: Turn, append: Append) -> None:
        """Take records that a controller writes to the metadata log."""
        for record in append.records:
            for each in _partitions(record):
                self._note_leader(turn.at, each)

    def _note_leader(self, at: int, record: PartitionRecord) -> None:
        """Remember a newer leader. Followers write the same record a little later, which is ignored."""
        before = self.handed.get(record.partition)
        if before is not None and (record.leader_epoch <= before[1] or record.leader == before[2]):
            return
        self.handed.pop(record.partition, None)
        self.handed[record.partition] = (at, record.leader_epoch, record.leader)
        _bound(self.handed)

    def assigned(self, turn: Turn, client: str, response: SyncGroupResponse) -> None:
        """Take an assignment that a member receives."""
        if response.error is not Error.NONE:
            return
        before = self._assigned.get(client, ())
        self._assigned[client] = response.partitions
        for partition in response.partitions:
            if partition not in before:
                self.gained.pop((client, partition), None)
                self.gained[client, partition] = turn.at
        _bound(self._assigned)
        _bound(self.gained)


def carried(message: Record) -> Record:
    """See `Messaging.payload`."""
    return message.message if isinstance(message, MetadataQuorum) else message


def _partitions(record: Record) -> tuple[PartitionRecord, ...]:
    if type(record) is not Entry or type(record.payload) is not Carried:
        return ()
    carried = record.payload.record
    found = carried.records if isinstance(carried, MetadataRecords) else ()
    return tuple(each for each in found if type(each) is PartitionRecord)


def _bound(memory: dict[Any, Any]) -> None:
    """Forget the oldest entry."""
    if len(memory) > MAX_ENTRIES:
        del memory[next(iter(memory))]
