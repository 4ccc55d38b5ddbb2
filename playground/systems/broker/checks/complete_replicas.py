"""The invariant on which elections rest: a replica that the controller may elect has every committed record (KIP-497).

It compares the replicas' own logs, not what their leader believes of them. A broker that has restarted may have lost
the end of its log, so it does not count until the controller has registered it again.
"""

from collections.abc import Callable, Iterable

from algorithms.broker.errors import Error
from algorithms.broker.image import Image
from algorithms.broker.log.partition_log import PartitionLog
from algorithms.broker.messages import AdministrationResponse, DeleteRecordsRequest, FetchRequest, FetchResponse
from algorithms.broker.messages.data import FetchPartition
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition, write_partition
from nodes.observation import Turn
from playground.checks import sent
from playground.systems.broker.checks.metadata_changes import Broken

REPEATS = 4
"""A follower rightly ignores a late answer, but not this many answers in a row to the same request."""


class CompleteReplicas:
    """Checks one service. `state_of` gives the state of a broker in its latest life."""

    def __init__(self, state_of: Callable[[str], State | None], broken: Broken) -> None:
        self._state_of = state_of
        self._broken = broken
        self._checked: dict[tuple[str, TopicPartition], int] = {}
        """By leader and partition: the high watermark at the last check."""
        self._removed: dict[tuple[str, TopicPartition], int] = {}
        """The leader epoch in which a move has taken a partition away from a broker, which then erases its log."""
        self._repeated: dict[tuple[str, TopicPartition], tuple[FetchPartition, int]] = {}
        """What a follower has asked for right after an answer that told it to truncate, and how often."""
        self._topic_ids: dict[str, dict[Replica, int]] = {}
        """By broker: the topic of each replica at the last look."""
        self._newest: dict[tuple[int, TopicPartition], int] = {}
        """By topic id and partition: the highest partition epoch so far."""

    def led(self, state: State, replica: Replica, newest: Image | None) -> None:
        """Check the leader's high watermark, if it has moved."""
        partition = replica.partition
        if self._checked.get((state.name, partition)) == replica.high_watermark:
            return
        self._checked[state.name, partition] = replica.high_watermark
        if newest is not None and (record := newest.partitions.get(partition)) is not None:
            self._must_be_complete(newest, record, (*record.in_sync_replicas, *record.eligible_leader_replicas))

    def changed(self, image: Image, before: PartitionRecord, after: PartitionRecord) -> None:
        """Check the replicas that have joined the ISR, unless a later change is known and may have removed them."""
        log = image.topic_id(after.partition.topic), after.partition
        newest = self._newest[log] = max(after.partition_epoch, self._newest.get(log, 0))
        for name in before.replicas:
            if name not in after.replicas:
                self._removed[name, after.partition] = after.leader_epoch
        joined = [replica for replica in after.in_sync_replicas if replica not in before.in_sync_replicas]
        if joined and after.partition_epoch == newest and image.partitions.get(after.partition) is after:
            self._must_be_complete(image, after, joined)

    def answered(self, turn: Turn, state: State, response: FetchResponse) -> None:
        """A follower that is told to truncate must ask for something else, or it never catches up (KIP-279)."""
        for told in response.partitions:
            if told.diverging is None:
                continue
            key = turn.node, told.partition
            for asked in (partition for request in sent(turn, FetchRequest) for partition in request.partitions):
                if asked.partition == told.partition:
                    last, times = self._repeated.get(key, (asked, 0))
                    is_in_vain = asked == last and asked.last_fetched_epoch > told.diverging.epoch
                    self._repeated[key] = asked, times + 1 if is_in_vain else 0
                    if is_in_vain and times + 1 == REPEATS:
                        where = write_partition(told.partition)
                        what = f"does not truncate leader epoch {asked.last_fetched_epoch} of {where}"
                        self._broken(turn.node, f"{what}, which its leader lacks", "KIP-279")

    def look(self, state: State) -> None:
        """A log belongs to one topic for good, even if a later topic has the same name."""
        before = self._topic_ids.get(state.name, {})
        now = self._topic_ids[state.name] = {replica: replica.topic_id for replica in state.replicas.values()}
        for replica, topic_id in now.items():
            if before.get(replica, topic_id) != topic_id:
                self._broken(
                    state.name, f"uses the log of a deleted topic for {write_partition(replica.partition)}", "KIP-516"
                )

    def asked_to_delete(self, turn: Turn, state: State, request: DeleteRecordsRequest) -> None:
        """Records that an in-sync replica still has would come back with the next election."""
        replica = state.leading(request.partition)
        is_confirmed = any(response.error is Error.NONE for response in sent(turn, AdministrationResponse))
        if replica is None or replica.leading is None or not is_confirmed:
            return
        for name in replica.leading.in_sync_replicas:
            theirs = self._copy(state.image, name, replica)
            if theirs is not None and theirs.log.start_offset < request.offset <= theirs.log.end_offset:
                what = f"confirms that {write_partition(request.partition)} begins at offset {request.offset}"
                self._broken(turn.node, f"{what}, but the in-sync replica {name} has older records", "KIP-107")

    def _must_be_complete(self, image: Image, record: PartitionRecord, names: Iterable[str]) -> None:
        leader = self._state_of(record.leader)
        partition = record.partition
        replica = leader.leading(partition) if leader is not None else None
        if leader is None or replica is None or leader.settings.truncation != "leader_epoch":
            return
        if (replica.topic_id, replica.leader_epoch) != (image.topic_id(partition.topic), record.leader_epoch):
            return
        for name in names:
            theirs = self._copy(image, name, replica) if name != leader.name else None
            if theirs is not None and not _agrees(theirs.log, replica.log, replica.high_watermark):
                what = f"has committed {write_partition(partition)} up to offset {replica.high_watermark}"
                self._broken(
                    leader.name, f"{what}, but {name} may be elected and lacks some of those records", "KIP-497"
                )

    def _copy(self, image: Image, name: str, original: Replica) -> Replica | None:
        """The broker's replica of the same log; None if it has none, or may rightly have lost records."""
        state = self._state_of(name)
        known = image.brokers.get(name)
        if state is None or known is None or known.incarnation != state.incarnation:
            return None
        if self._removed.get((name, original.partition)) == original.leader_epoch:
            return None
        theirs = state.replicas.get(original.partition)
        return theirs if theirs is not None and theirs.topic_id == original.topic_id else None


def _agrees(copy: PartitionLog, original: PartitionLog, end: int) -> bool:
    """Two logs agree up to an offset if the same leader wrote the record before it."""
    if copy.end_offset < end:
        return False
    one = _epoch_of(copy, end - 1)
    other = _epoch_of(original, end - 1)
    return one is None or other is None or one == other


def _epoch_of(log: PartitionLog, offset: int) -> int | None:
    """None if the record was cleaned away."""
    place = log.place_of(offset)
    batch = log.batches[place] if place < len(log.batches) else None
    return batch.partition_leader_epoch if batch is not None and batch.base_offset <= offset else None
