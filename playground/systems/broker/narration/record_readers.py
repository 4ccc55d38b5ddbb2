"""Traces one record from the log to its consumers, for the dashboard's step-by-step walkthrough.

Once a leader has appended the record, `ProduceTracer` passes each *turn* of a client (one machine's handling of one
event) to `Readers`, which adds a sentence to the walkthrough with `Trail.tell`. A *reader* is a consumer group, or a
consumer outside any group. A group is done with the record when it has committed an offset after it.
"""

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.commands import Polled, ProduceRecord
from algorithms.broker.errors import Error
from algorithms.broker.messages import OffsetCommitRequest, OffsetCommitResponse
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Answer, Received, Record
from nodes.observation import Turn
from playground.system_api import Trail, sends, shown
from playground.systems.broker.lookup import leading_replica
from playground.systems.broker.narration.record_copies import format_partition
from playground.systems.broker.state.brokers import Brokers


class Readers:
    """Reports which consumers receive the traced record, and when their groups commit an offset after it."""

    def __init__(self, trail: Trail, command: ProduceRecord) -> None:
        self._trail = trail
        self._command = command
        self.groups: dict[str, str] = {}
        """The group of each consumer that has received the record; empty for a consumer outside any group."""
        self.committed: dict[str, str] = {}
        """For each group that has committed an offset after the record: the consumer that committed it."""
        self._initial_subscribers = self._subscribers()
        """The topic's subscribers when the record was sent. They are still expected while they are down."""
        self._commits: dict[tuple[str, int], tuple[str, int]] = {}
        """By client and correlation id: the group and the offset of each commit that covers the record."""

    def take(self, turn: Turn, partition: TopicPartition, offset: int, last: int) -> None:
        """Report a delivery or a commit of the record in a client's turn.

        The record is at `offset` in `partition`. `last` is the offset of its last duplicate, or else its own.
        """
        if self._delivers_record(turn, partition, offset):
            self._report_delivery(turn.node)

        for _, request in sends(turn, OffsetCommitRequest):
            for entry in request.offsets:
                if entry.partition == partition and entry.offset > offset:
                    self._commits[turn.node, request.correlation_id] = request.group, entry.offset

        event = turn.event
        if type(event) is Received and isinstance(event.message, OffsetCommitResponse):
            self._report_commit(turn.node, event.source, event.message, last)

    def _delivers_record(self, turn: Turn, partition: TopicPartition, offset: int) -> bool:
        """Return whether a poll returns the traced record to the application in this turn."""
        traced = (partition, offset, self._command.key, self._command.value)
        for effect in turn.effects:
            if type(effect) is Answer and isinstance(effect.result, Polled):
                for record in effect.result.records:
                    if (record.partition, record.offset, record.key, record.value) == traced:
                        return True
        return False

    def _report_commit(self, node: str, coordinator: str, response: OffsetCommitResponse, last_offset: int) -> None:
        """Report a group's first successful commit of an offset after the record, and ignore any other response."""
        commit = self._commits.pop((node, response.correlation_id), None)
        if commit is None or response.error is not Error.NONE:
            return
        group, position = commit
        if group in self.committed:
            return
        self.committed[group] = node

        was_read = group in self.groups.values()
        if position <= last_offset:
            consequence = "has not yet passed the duplicate"
        elif was_read:
            consequence = "is done with this record"
        else:
            consequence = "skips this record"
        text = f"{node} commits offset {position}, the next to read, so {shown(group)} {consequence}."
        self._trail.tell(text, node, coordinator, tone="good" if was_read else "plain")

    def _report_delivery(self, node: str) -> None:
        group = self._trail.machine(node).consumer.group
        if group and group in self.groups.values():
            self._trail.tell(f"{node} gets the record a second time for {shown(group)}.", node, tone="waiting")
        else:
            member = f" of the group {shown(group)}" if group else ""
            self._trail.tell(f"Consumer {node}{member} processes the record, which it has fetched.", node)
        self.groups[node] = group

    def is_commit(self, source: str, message: Record) -> bool:
        """Return whether the message is a group's first commit of an offset after the record."""
        if not isinstance(message, OffsetCommitRequest):
            return False
        return (source, message.correlation_id) in self._commits and message.group not in self.committed

    def expected(self) -> list[str]:
        """Return the groups, and the consumers outside any group, that read the topic and still await the record."""
        receiving_groups = [group for group in self.groups.values() if group]
        served = {*self.groups, *self.committed, *receiving_groups}
        subscribers = dict.fromkeys((*self._initial_subscribers, *self._subscribers()))
        return [name for name in subscribers if name not in served]

    def _subscribers(self) -> list[str]:
        """Return the group, or else the node, of each consumer that is subscribed to the topic.

        Subscriptions count, and not assignments, because a consumer has no partitions during a rebalance.
        """
        subscribers = []
        for name in self._trail.running(BrokerClient):
            consumer = self._trail.machine(name).consumer
            is_consuming = bool(consumer.state_word)
            if is_consuming and self._command.topic in consumer.topics:
                subscribers.append(consumer.group or name)
        return subscribers

    def why_blocked(self, reader: str, partition: TopicPartition, offset: int) -> str:
        """Return a sentence about why an `expected` group or consumer has not read the record; empty if unknown."""
        trail = self._trail
        partition_name = format_partition(partition)
        nodes = Brokers(trail.world, trail.service, clients=())
        replica = leading_replica(trail.world, trail.service, partition)
        if replica is None or not nodes.runs(replica.leader):
            return f"{partition_name} has no working leader."
        leader = replica.leader

        name = self._find_consumer(reader, partition, nodes)
        if name is None:
            return f"No running consumer reads {partition_name} for {shown(reader)}."
        if not nodes.talk(name, leader):
            return f"{nodes.gap(name, leader)}, the leader of {partition_name}."

        client = trail.machine(name)
        assumed_leader = client.session.leader(partition)
        if assumed_leader not in ("", leader):
            return f"{name} still considers {assumed_leader} the leader of {partition_name}."

        position = next(entry.position for entry in client.consumer.consumed_view() if entry.partition == partition)
        if position > offset:
            return f"{name} has skipped it."
        if client.session.settings.isolation_level == "read_committed" and replica.last_stable_offset <= offset:
            return f"An open transaction holds {name} back."
        if 0 <= position < offset:  # A negative position is not known yet.
            return f"{name} has older records to read first."
        return ""

    def _find_consumer(self, reader: str, partition: TopicPartition, nodes: Brokers) -> str | None:
        """Return the running client that reads the partition for `reader`, which is a group or a client."""
        for name in filter(nodes.runs, self._trail.running(BrokerClient)):
            consumer = self._trail.machine(name).consumer
            if reader in (name, consumer.group) and partition in consumer.reading():
                return name
        return None

    def uncommitted(self) -> list[str]:
        """Return the groups that have received the record, but have not committed an offset after it."""
        return [group for group in dict.fromkeys(self.groups.values()) if group and group not in self.committed]
