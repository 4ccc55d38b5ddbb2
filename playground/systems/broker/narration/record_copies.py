"""Tells which brokers have a followed record, and when the high watermark passes it."""

from collections.abc import Sequence

from algorithms.broker.machine import BrokerMachine
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.replica import Replica
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition
from algorithms.machine import Append, Started
from nodes.observation import Turn
from playground.system_api import Trail, shown
from playground.systems.broker.lookup import saved_batches
from playground.text import listed, they

ALL = -1
NOT_KEPT = "it is not on its disk"


def format_partition(partition: TopicPartition) -> str:
    """`orders/2`, as commands name it."""
    return f"{shown(partition.topic)}/{partition.partition}"


class Copies:
    """Tells the brokers' part, which it reads from their logs after each turn."""

    def __init__(
        self, trail: Trail, partition: TopicPartition, record: KeyValue, acks: int, in_transaction: bool
    ) -> None:
        self._trail = trail
        self._record = record
        self._acks = acks
        self.partition = partition
        self.in_transaction = in_transaction
        self._topic_id = NO_TOPIC_ID
        self.is_deleted = False
        """Whether it was removed on purpose, which is no loss."""
        self._unwritten: dict[str, None] = {}
        """The brokers whose disks have not taken the record."""
        self._disks: dict[str, object] = {}
        """By holder without a replica in memory: the state of its disk when that was last searched."""
        self.offsets: dict[str, tuple[int, ...]] = {}
        """By broker that has the record. One that is down keeps its entry as long as its disk does."""
        self.offset: int | None = None
        self.leader = ""
        self.in_sync: tuple[str, ...] = ()
        self.is_committed = False
        self.synced: dict[str, bool] = {}
        """By broker: whether it has waited for its disk when it appended the record."""
        leading = (
            (replica.leader_epoch, replica.leader) for replica in self._replicas() if replica.leading is not None
        )
        self._epoch, self.newest = max(leading, default=(-1, ""))
        """The leader of the newest epoch."""

    def replica(self, node: str) -> Replica | None:
        """The broker's replica of the partition; None if it is down or has none."""
        machine = self._trail.machine(node)
        return machine.state.replicas.get(self.partition) if isinstance(machine, BrokerMachine) else None

    def _replicas(self) -> list[Replica]:
        return [replica for name in self._trail.world.names if (replica := self.replica(name)) is not None]

    @property
    def is_safe(self) -> bool:
        """Whether the record outlives any one broker, and no abort can take it back."""
        is_copied = all(name in self.offsets for name in (*self.in_sync, self.newest))
        return is_copied and len(self.in_sync) > 1 and not self.in_transaction

    def is_in(self, batches: Sequence[RecordBatch]) -> bool:
        """Whether one of these batches has the record."""
        return any(self._record in batch.records for batch in batches)

    def _places_in(self, replica: Replica) -> tuple[int, ...]:
        having = (batch for batch in replica.log.batches if self._record in batch.records)
        return tuple(batch.offsets()[batch.records.index(self._record)] for batch in having)

    def held_by(self, node: str) -> list[int]:
        """Where a running broker has the record now. `offsets` stands still once the story is over."""
        replica = self.replica(node) if node in self.offsets or self._trail.can_write(node) else None
        return [] if replica is None else [it for it in self._places_in(replica) if it >= replica.log.start_offset]

    def take(self, turn: Turn) -> None:
        """Look at the broker that has taken this turn."""
        node = turn.node
        replica = self.replica(turn.node)
        if self._trail.machine(node).state.image.is_deleted(self.partition.topic, self._topic_id):
            self._delete(node, "with its topic")
        if replica is None:
            return
        if node == self.leader and node in self.offsets and replica.log.start_offset > self.offsets[node][-1]:
            self._delete(node, f"as the log now starts at offset {replica.log.start_offset}")
        if replica.leading is not None and replica.leader_epoch > self._epoch:
            self._epoch = replica.leader_epoch
            self.newest = node
            self._takes_over(node, replica.leading.in_sync_replicas)
        written = [
            effect for effect in turn.effects if type(effect) is Append and effect.journal == replica.log.journal
        ]
        if type(turn.event) is Started or written:
            if node not in self.offsets:
                self.synced[node] = any(append.sync for append in written)
            self._look_at_log(node, replica, type(turn.event) is Started)
        if node == self.leader and replica.leading is not None and node in self.offsets and not self.is_committed:
            self._look_at_watermark(node, replica, replica.leading.in_sync_replicas)

    def update_from_disks(self) -> None:
        """A copy can come and go without a turn of its replica: a disk gets room or is wiped, or a replica moves."""
        for node in [broker for broker in self._unwritten if self._trail.can_write(broker)]:
            del self._unwritten[node]
            if (replica := self.replica(node)) is not None:
                self._look_at_log(node, replica, False)
        for node in [broker for broker in self.offsets if self.replica(broker) is None]:
            disk = self._trail.world.node(node).disk
            mark = disk.durable, disk.waiting, [file.written for file in disk.files.values()]
            if self._disks.get(node) == mark:
                continue
            self._disks[node] = mark
            if not self.is_in(saved_batches(self._trail.world, self._trail.service, node, self.partition)):
                self._drop(node, "its replica is deleted" if self._trail.machine(node) else NOT_KEPT)

    def _delete(self, node: str, how: str) -> None:
        if not self.is_deleted:
            self._trail.tell(f"The record is deleted, {how}.", node)
        self.is_deleted = True

    def _drop(self, node: str, why: str) -> None:
        del self.offsets[node]
        gone = "" if self.offsets else " No broker has it now."
        self._trail.tell(f"{node} drops the record: {why}.{gone}", node, tone="waiting")

    def _takes_over(self, node: str, in_sync: tuple[str, ...]) -> None:
        if node == self.leader and node in self.offsets:
            return
        text = f"The controller makes {node} the leader of {format_partition(self.partition)}."
        if node in self.offsets:
            self.leader = node
            self.in_sync = in_sync
            self.offset = self.offsets[node][0]
            text += " It has the record."
        elif self.offsets:
            self.leader = ""
            self.is_committed = False
            text += " It does not have the record."
        self._trail.tell(text, node)

    def _look_at_log(self, node: str, replica: Replica, has_started: bool) -> None:
        before = self.offsets.get(node, ())
        now = self._places_in(replica)
        if now != before and not has_started and not self._trail.can_write(node):
            self._unwritten[node] = None
            if not before:
                text = f"{node} gets the record, but cannot store it on disk."
                self._trail.tell_once(("full", node), text, node, tone="waiting")
            return
        if now:
            self.offsets[node] = now
        if len(now) > len(before):
            self._gained(node, replica, now)
        elif before and not now and before[0] >= replica.log.start_offset:
            if before[0] < replica.log.end_offset and not any(before[0] in it.offsets() for it in replica.log.batches):
                self._delete(node, "by compaction")
                return
            is_retried = replica.leader != node and replica.leader in self.offsets
            why = "it must fetch it from the leader" if is_retried else "the leader's log does not have it"
            self._drop(node, NOT_KEPT if has_started else why)

    def _gained(self, node: str, replica: Replica, offsets: tuple[int, ...]) -> None:
        if replica.leading is None:
            if len(offsets) == 1:
                text = f"Follower {node} gets the record that it has fetched from {replica.leader}, and appends it."
                self._trail.tell(text + self._how_confirmed(node), node, replica.leader)
        elif len(offsets) > 1:
            text = f"{node} gets the record again, and appends a duplicate at offset {offsets[-1]}."
            if replica.log.batches[-1].producer_id < 0:
                text += " Idempotence would have prevented that."
            self._trail.tell(text, node, tone="bad")
        else:
            if self.is_deleted:  # A retry has reached a new topic of the same name.
                self._epoch = replica.leader_epoch
                self.newest = node
                self.is_committed = False
            self._topic_id = replica.topic_id
            self.is_deleted = False
            self.leader = node
            self.offset = offsets[0]
            self.in_sync = replica.leading.in_sync_replicas
            self._trail.tell(f"{node} appends the record at offset {self.offset}. {self._promise(node)}", node)

    def _how_confirmed(self, follower: str) -> str:
        is_last = follower in self.in_sync and all(replica in self.offsets for replica in self.in_sync)
        leaders = self.replica(self.leader) if self.leader else None
        is_awaited = not self.is_committed and leaders is not None and leaders.leading is not None
        return " Followers confirm by fetching again." if is_last and is_awaited else ""

    def _promise(self, node: str) -> str:
        followers = [replica for replica in self.in_sync if replica != node]
        if not followers:
            return "No other replica is in sync."
        if self._acks == ALL:
            return f"With acks=all, it waits for the in-sync followers: {listed(followers)}."
        return "With acks=1, it does not wait for a follower." if self._acks else "Nobody else has it."

    def _look_at_watermark(self, node: str, replica: Replica, in_sync: tuple[str, ...]) -> None:
        if left := [broker for broker in self.in_sync if broker not in in_sync]:
            text = f"{they(left, 'is', 'are')} no longer in sync, so {node} stops waiting for {listed(left)}."
            self._trail.tell(text, node, tone="waiting")
        self.in_sync = in_sync
        if replica.high_watermark > self.offsets[node][0]:
            self.is_committed = True
            have = "Every in-sync replica has confirmed" if len(in_sync) > 1 else f"Only {node} is in sync"
            safe = "its transaction decides whether it counts" if self.in_transaction else "it is committed"
            text = f"{have}, so the high watermark moves past the record: {safe}."
            self._trail.tell(text, *in_sync, tone="good" if self.is_safe else "waiting")
