"""Tells the way of one record: its partition, the leader, the followers' fetches, the high watermark, its consumers."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client.partitioner import partition_of_key
from algorithms.broker.commands import Consume, Polled, Produced, ProduceRecord, ReadPartition, StopConsuming
from algorithms.broker.errors import Error
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import (
    FetchRequest,
    FetchResponse,
    OffsetCommitRequest,
    OffsetCommitResponse,
    ProduceRequest,
    ProduceResponse,
)
from algorithms.broker.topics import INTERNAL, TopicPartition
from algorithms.machine import Answer, Asked, Received, Record, counted
from nodes.observation import Turn
from nodes.world import World
from playground.session.events.sentences import in_all
from playground.session.plugin.followed import Remark, Tone
from playground.session.plugin.following import ONLY_SENT, Following, Reaction, Tracer, Trail, sends, shown
from playground.status.words import listed, they
from playground.systems.broker.lookup import leading_replica, record_of
from playground.systems.broker.narration.fault_walkthrough.walk import BrokerReaction
from playground.systems.broker.narration.record_copies import ALL, Copies, named
from playground.systems.broker.state.brokers import Brokers

SAMPLE_KEY = "x"


def _leader(trail: Trail, name: str, partition: TopicPartition) -> str:
    """`n3, the leader of orders/2`. A client's metadata can be out of date."""
    replica = leading_replica(trail.world, trail.service, partition)
    leads = replica is not None and replica.leader == name
    return f"{name}, {'' if leads else 'which it considers '}the leader of {named(partition)}"


class Readers:
    """Tells which consumers get the record, and when their groups commit an offset after it."""

    def __init__(self, trail: Trail, command: ProduceRecord) -> None:
        self._trail = trail
        self._command = command
        self.groups: dict[str, str] = {}
        """By consumer that has got the record: its group."""
        self.committed: dict[str, str] = {}
        """By group that is past the record: the consumer that has committed that."""
        self._first = self._subscribers()
        """The readers of the topic when the record was sent. They are still expected while they are down."""
        self._commits: dict[tuple[str, int], tuple[str, int]] = {}
        """By client and correlation id: the group and the offset of each commit that covers the record."""

    def take(self, turn: Turn, partition: TopicPartition, offset: int, last: int) -> None:
        """Take a turn of any client. `last` is the offset of the record's last duplicate, or else its own."""
        node = turn.node
        event = turn.event
        wanted = (partition, offset, self._command.key, self._command.value)
        polls = [
            effect.result for effect in turn.effects if type(effect) is Answer and isinstance(effect.result, Polled)
        ]
        if any(
            (record.partition, record.offset, record.key, record.value) == wanted
            for poll in polls
            for record in poll.records
        ):
            self._delivered(node)
        for _, request in sends(turn, OffsetCommitRequest):
            for offset_commit in request.offsets:
                if offset_commit.partition == partition and offset_commit.offset > offset:
                    self._commits[node, request.correlation_id] = request.group, offset_commit.offset
        if type(event) is Received and isinstance(event.message, OffsetCommitResponse):
            commit = self._commits.pop((node, event.message.correlation_id), None)
            if commit is not None and event.message.error is Error.NONE and commit[0] not in self.committed:
                self.committed[commit[0]] = node
                group = shown(commit[0])
                position = commit[1]
                was_read = commit[0] in self.groups.values()
                effect = "is done with this record" if was_read else "skips this record"
                effect = "has not yet passed the duplicate" if position <= last else effect
                text = f"{node} commits offset {position}, the next to read, so {group} {effect}."
                self._trail.tell(text, node, event.source, tone="good" if was_read else "plain")

    def _delivered(self, node: str) -> None:
        group = self._trail.machine(node).consumer.group
        if group and group in self.groups.values():
            self._trail.tell(f"{node} gets the record a second time for {shown(group)}.", node, tone="waiting")
        else:
            member = f" of the group {shown(group)}" if group else ""
            self._trail.tell(f"Consumer {node}{member} processes the record, which it has fetched.", node)
        self.groups[node] = group

    def is_commit(self, source: str, message: Record) -> bool:
        """Whether this is the first commit of an offset after the record."""
        if not isinstance(message, OffsetCommitRequest):
            return False
        return (source, message.correlation_id) in self._commits and message.group not in self.committed

    def expected(self) -> list[str]:
        """The groups, and the consumers outside any, that read the topic and have yet to get the record."""
        served = {*self.groups, *self.committed, *filter(None, self.groups.values())}
        return [name for name in dict.fromkeys((*self._first, *self._subscribers())) if name not in served]

    def _subscribers(self) -> list[str]:
        """In a rebalance a consumer has no partition, and will read the record all the same."""
        consumers = ((name, self._trail.machine(name).consumer) for name in self._trail.running(BrokerClient))
        return [it.group or name for name, it in consumers if it.state_word and self._command.topic in it.topics]

    def why_blocked(self, reader: str, partition: TopicPartition, offset: int) -> str:
        """A sentence on what keeps one of the `expected` from the record; empty if nothing seems to."""
        trail = self._trail
        where = named(partition)
        nodes = Brokers(trail.world, trail.service, ())
        replica = leading_replica(trail.world, trail.service, partition)
        if replica is None or not nodes.runs(leader := replica.leader):
            return f"{where} has no working leader."
        for name in filter(nodes.runs, trail.running(BrokerClient)):
            client = trail.machine(name)
            if reader not in (name, client.consumer.group) or partition not in client.consumer.reading():
                continue
            if not nodes.talk(name, leader):
                return f"{nodes.gap(name, leader)}, the leader of {where}."
            if (asked := client.session.leader(partition)) not in ("", leader):
                return f"{name} still considers {asked} the leader of {where}."
            position = next(
                progress.position for progress in client.consumer.consumed_view() if progress.partition == partition
            )
            if position > offset:
                return f"{name} has skipped it."
            if client.session.settings.isolation_level == "read_committed" and replica.last_stable_offset <= offset:
                return f"An open transaction holds {name} back."
            if 0 <= position < offset:
                return f"{name} has older records to read first."
            return ""
        return f"No running consumer reads {where} for {shown(reader)}."

    def uncommitted(self) -> list[str]:
        """The groups that have got the record, and are not past it."""
        return [group for group in dict.fromkeys(self.groups.values()) if group and group not in self.committed]


class ProduceTracer(Tracer):
    """One record, from its producer to its consumers."""

    def __init__(self, trail: Trail, command: ProduceRecord) -> None:
        super().__init__(trail)
        self._command = command
        self._readers = Readers(trail, command)
        self.topic = command.topic
        self.key = command.key or ""
        self.label = f"{shown(command.key)}={shown(command.value)}" if command.key else shown(command.value)
        self._copies: Copies | None = None
        self._tries: set[int] = set()
        """The correlation ids of the requests with the record."""
        self._target = ""
        self._acks: str = command.acks or trail.machine(trail.client).session.settings.acks

    def take(self, turn: Turn) -> None:
        machine = self.trail.machine(turn.node)
        copies = self._copies
        if turn.node == self.trail.client:
            self._at_producer(turn)
        if copies is None:
            return
        copies.look_at_disks()
        if isinstance(machine, BrokerMachine):
            copies.take(turn)
            self.index = copies.offset
            self.places = copies.offsets
            known = machine.state.image.partitions.get(copies.partition)
            if known is not None and turn.node == copies.leader:
                self.replicas = tuple(sorted(known.replicas, key=lambda name: name != known.leader))
        elif isinstance(machine, BrokerClient) and copies.offset is not None and copies.leader:
            self._readers.take(turn, copies.partition, copies.offset, copies.offsets.get(copies.leader, (0,))[-1])

    def _at_producer(self, turn: Turn) -> None:
        client = turn.node
        event = turn.event
        if type(event) is Received and self._is_response(client, event.message):
            self._look_for_refusal(event.source, event.message)
        for target, request in sends(turn, ProduceRequest):
            self._look_for_record(target, request)
        if type(event) is Asked and self._copies is None and not any(type(effect) is Answer for effect in turn.effects):
            text = f"{client} holds the record until it can send a batch of {shown(self.topic)} to its leader."
            self.trail.tell_once("holds", text, client)

    def _look_for_record(self, target: str, request: ProduceRequest) -> None:
        client = self.trail.client
        command = self._command
        if self._copies is not None:
            if self._copies.is_in([entry.batch for entry in request.batches]):
                self._tries.add(request.correlation_id)
                whom = (
                    f"{target} again" if target == self._target else _leader(self.trail, target, self._copies.partition)
                )
                text = f"{client} has no acknowledgement, so it sends the record to {whom}."
                self.trail.tell_once(("retry", target), text, client, target, tone="waiting")
                self._target = target
            return
        for entry in request.batches:
            for record in reversed(entry.batch.records):
                if (entry.partition.topic, record.key, record.value) == (command.topic, command.key, command.value):
                    self._copies = Copies(
                        self.trail, entry.partition, record, request.acks, entry.batch.is_transactional
                    )
                    self._first_try(target, request, entry.partition)
                    return

    def _first_try(self, target: str, request: ProduceRequest, partition: TopicPartition) -> None:
        client = self.trail.client
        command = self._command
        self.partition = partition.partition
        self._target = target
        self._tries.add(request.correlation_id)
        session = self.trail.machine(client).session
        known = session.known(partition)
        self.replicas = tuple(dict.fromkeys((target, *(known.replicas if known is not None else ()))))
        if command.partition is None and command.key is not None:
            count = len(session.partitions(command.topic))
            where = f"partition {partition.partition} of the {count} in {shown(command.topic)}"
            text = f"{client} has hashed the key {shown(command.key)}, which puts the record into {where}."
            self.trail.tell(text, client, target)
        self._acks = "all" if request.acks == ALL else str(request.acks)
        text = f"{client} sends it to {_leader(self.trail, target, partition)}, with acks={self._acks}."
        self.trail.tell(text, client, target)

    def _is_response(self, target: str, message: Record) -> bool:
        is_ours = isinstance(message, ProduceResponse) and message.correlation_id in self._tries
        return is_ours and target == self.trail.client

    def _error_in(self, message: Record) -> Error:
        assert isinstance(message, ProduceResponse), f"{message} answers no record."
        assert self._copies is not None, "The record has not been sent."
        own = (entry.error for entry in message.partitions if entry.partition == self._copies.partition)
        return next(own, message.error)

    def _look_for_refusal(self, source: str, message: Record) -> None:
        if (error := self._error_in(message)) is not Error.NONE:
            text = f"{source} answers: {in_all(error.value)}."
            self.trail.tell_once(("error", error), text, source, tone="waiting")

    def carried(self, source: str, target: str, message: Record) -> str | None:
        copies = self._copies
        if copies is None:
            return None
        match message:
            case ProduceRequest() if source == self.trail.client and message.correlation_id in self._tries:
                return self.label
            case ProduceResponse() if self._is_response(target, message):
                return "ack" if self._error_in(message) is Error.NONE else "error"
            case FetchResponse(partitions=fetched) if any(copies.is_in(partition.batches) for partition in fetched):
                return self.label
            case FetchRequest(partitions=wanted) if source in copies.offsets and not copies.is_committed:
                return "has it" if any(entry.partition == copies.partition for entry in wanted) else None
            case _:
                return "commit" if self._readers.is_commit(source, message) else None

    def success(self, outcome: Record) -> tuple[str, str]:
        copies = self._copies
        if not isinstance(outcome, Produced) or copies is None or outcome.offset < 0:
            return ONLY_SENT, "With acks=0 it waits for no answer, and cannot notice a loss."
        if copies.in_transaction:
            return f"offset {outcome.offset}", "It counts only if its transaction commits."
        record = record_of(self.trail.world, self.trail.service, copies.partition)  # It may have changed since.
        having = [it for it in (record.in_sync_replicas if record else ()) if it in copies.offsets]
        if copies.is_safe and having[1:]:
            synced = sum(copies.synced[name] for name in having)
            disks = f"{synced} synced to disk" if synced else "but no broker waited for its disk"
            return f"offset {outcome.offset}", f"It is on {len(having)} in-sync replicas, {disks}."
        lacks_copies = any(name not in copies.offsets for name in self.replicas)
        risk = " A new leader without it would lose it." if lacks_copies else ""
        return f"offset {outcome.offset}", f"It is on {listed(self.holders(), 5)}.{risk}" if copies.offsets else ""

    def assurance(self) -> Tone:
        return "good" if self._copies is not None and self._copies.is_safe else "waiting"

    def loss(self) -> str:
        copies = self._copies
        if copies is None or copies.offset is None or copies.is_deleted:
            return ""
        copies.look_at_disks()
        # Only a leader's log decides. Without one, a copy may be on its way, or on the disk of the next.
        replica = leading_replica(self.trail.world, self.trail.service, copies.partition)
        if replica is None or replica.leader != copies.newest or copies.newest in copies.offsets:
            return ""
        why = f"the leader {copies.newest} does not have it, and only another leader could bring it back"
        return why if copies.offsets else "no broker has it"

    def holders(self) -> tuple[str, ...]:
        return tuple(self._copies.offsets) if self._copies is not None else ()

    def remarks(self) -> Sequence[Remark]:
        copies = self._copies
        readers = self._readers
        if copies is None or copies.offset is None or copies.is_deleted:
            return ()
        found = []
        for name in filter(copies.replica, self.trail.world.names):
            if copies.offset in (held := copies.held_by(name)):
                found.append(Remark(name, f"has {self.label}", "good"))
            else:
                found.append(Remark(name, "earlier try" if held else "lacks it"))
        done = readers.committed.values()
        found += [Remark(it, "committed" if it in done else f"read {self.label}", "good") for it in readers.groups]
        return found

    def ahead(self) -> Sequence[str]:
        copies = self._copies
        is_read = bool(self._readers.expected())
        if self._acks == "0" and not (self.holders() or self.trail.machine(self._target)):
            return []  # Nobody sends it again.
        answer = self.trail.outcome is None and self._acks != "0", "The client gets its acknowledgement."
        watermark = (
            copies is None or not copies.is_committed,
            "The high watermark moves once all in-sync replicas have it.",
        )
        is_orphaned = copies and not copies.is_committed and not self.trail.machine(copies.newest or self._target)
        stages = (
            (is_orphaned, "The partition needs a new leader."),
            (copies is None or copies.offset is None, "The leader appends the record to the partition's log."),
            *((watermark, answer) if self._acks == "all" else (answer, watermark)),
            (is_read, "A consumer fetches the record."),
            (is_read or bool(self._readers.uncommitted()), "The consumer commits its group's position."),
        )
        return [text for is_open, text in stages if is_open]

    def unfinished(self) -> str:
        copies = self._copies
        if copies is None or copies.is_deleted:
            return ""
        if copies.offset is None or not copies.offsets:
            return "No broker has the record." if isinstance(self.trail.outcome, Produced) else ""
        if not copies.leader:
            return f"Only {they(self.holders(), 'has', 'have')} the record, and must drop it to follow the new leader."
        if not copies.is_committed:
            return f"The record is above the high watermark. It is on {listed(self.holders(), 5)}."
        if readers := self._readers.expected():
            who = they([shown(consumer) for consumer in readers], "has", "have")
            why = self._readers.why_blocked(readers[0], copies.partition, copies.offset)
            return f"The record is below the high watermark, but {who} not read it. {why}".rstrip()
        groups = [shown(group) for group in self._readers.uncommitted()]
        return (
            f"{they(groups, 'has', 'have')} not committed the offset, and may read the record again." if groups else ""
        )


class ReadTracer(Tracer):
    """One read of a partition, outside any group."""

    is_write = False
    label = "fetch"

    def __init__(self, trail: Trail, command: ReadPartition) -> None:
        super().__init__(trail)
        self._command = command
        self.topic = command.partition.topic
        self.partition = command.partition.partition
        self._fetches: set[int] = set()

    def take(self, turn: Turn) -> None:
        client = self.trail.client
        partition = self._command.partition
        if self.trail.outcome is not None:
            return
        for target, request in sends(turn, FetchRequest):
            # A consumer's own fetches wait for records; a single read does not.
            if turn.node == client and not request.max_wait and request.partitions[0].partition == partition:
                self._fetches.add(request.correlation_id)
                self.index = request.partitions[0].fetch_offset
                text = f"{client} asks {_leader(self.trail, target, partition)}, for offset {self.index} onward."
                self.trail.tell_once(("asks", target), text, client, target)
        for target, response in sends(turn, FetchResponse):
            if self.carried(turn.node, target, response):
                self._answers(turn.node, response)
        if turn.node == client and not self._fetches:
            self.trail.tell_once(
                "looks", f"{client} first finds the leader of {named(partition)}, and where to begin.", client
            )

    def _answers(self, node: str, response: FetchResponse) -> None:
        for partition in response.partitions:
            if partition.error is not Error.NONE:
                self.trail.tell_once(partition.error, f"{node} answers: {partition.error.value}.", node, tone="waiting")
                continue
            offsets = (offset for batch in partition.batches if not batch.control for offset in batch.offsets())
            records = counted(sum(offset >= (self.index or 0) for offset in offsets), "record")
            text = f"{node} returns {records}, and none from the high watermark ({partition.high_watermark}) on."
            self.trail.tell_once(("returns", node), f"{text} The log keeps them.", node)

    def carried(self, source: str, target: str, message: Record) -> str | None:
        if not isinstance(message, FetchRequest | FetchResponse) or message.correlation_id not in self._fetches:
            return None
        if self.trail.client not in (source, target):
            return None
        return self.label if isinstance(message, FetchRequest) else "records"

    def success(self, outcome: Record) -> tuple[str, str]:
        records = outcome.records if isinstance(outcome, Polled) else ()
        last = [
            f"The last is {shown(record.key)}={shown(record.value)}, at offset {record.offset}."
            for record in records[-1:]
        ]
        return counted(len(records), "record"), "".join(last)


class BrokerFollowing(Following):
    def tracer(self, trail: Trail) -> Tracer | None:
        if isinstance(trail.command, ProduceRecord):
            return ProduceTracer(trail, trail.command)
        if isinstance(trail.command, StopConsuming) or (isinstance(trail.command, Consume) and trail.command.group):
            return BrokerReaction(trail)
        return ReadTracer(trail, trail.command) if isinstance(trail.command, ReadPartition) else None

    def reaction(self, trail: Trail) -> Reaction:
        return BrokerReaction(trail)

    def sample(self, world: World, service: str, is_write: bool, number: int) -> str:
        """A record with the key x in the first topic, or the last records of that key's partition."""
        machines = (world.machine(name, service) for name in world.names)
        states = [machine.state for machine in machines if isinstance(machine, BrokerMachine)]
        image = max((state.image for state in states), key=lambda image: image.offset, default=None)
        topic = next((name for name in image.topics if name not in INTERNAL), "") if image is not None else ""
        if image is None or not topic:
            return f"produce orders {SAMPLE_KEY} {number}" if is_write else "consume orders/0"
        if is_write:
            return f'produce "{topic}" {SAMPLE_KEY} {number}'
        partition = TopicPartition(topic, partition_of_key(SAMPLE_KEY, len(image.of_topic(topic))))
        replicas = [state.replicas[partition] for state in states if partition in state.replicas]
        offset = max((max(replica.log.start_offset, replica.high_watermark - 3) for replica in replicas), default=0)
        return f"consume {topic}/{partition.partition} --offset {offset}"


FOLLOWING = BrokerFollowing()
