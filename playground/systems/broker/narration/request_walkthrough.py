"""Traces one request through a broker service (modelled on Kafka), for the dashboard's step-by-step walkthrough.

A *tracer* receives each *turn* (one machine's handling of one event), and adds a sentence to a `Trail` whenever the
turn advances its request. `FOLLOWING`, which the broker's `System` names, picks the tracer for a command:

- `ProduceTracer` follows a record from its producer to its consumers. It reports the producer's steps itself, and
  delegates replication and the high watermark to `Copies`, and consumption to `Readers`.
- `ReadTracer` follows one fetch outside any consumer group.
- `BrokerReaction` follows the reaction to a fault, or to a consumer that joins or leaves a group.

`trail.tell` adds a step about the given nodes, and `trail.tell_once` does so only the first time that it gets its
first argument as a key. `trail.client` is the node that made the request, and `trail.outcome` is its result, or None
while it waits. `trail.machine(node)` is None while that node is down. `shown` and `format_partition` format a value
and a partition for a sentence.
"""

from collections.abc import Sequence

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client.partitioner import partition_of_key
from algorithms.broker.commands import Consume, Polled, Produced, ProduceRecord, ReadPartition, StopConsuming
from algorithms.broker.errors import Error
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import (
    FetchRequest,
    FetchResponse,
    ProduceRequest,
    ProduceResponse,
)
from algorithms.broker.topics import INTERNAL, TopicPartition
from algorithms.machine import Answer, Asked, Received, Record, counted
from nodes.observation import Turn
from nodes.world import World
from playground.cluster.event_log import reason_for_all_attempts
from playground.system_api import ONLY_SENT, Following, Reaction, Remark, Tone, Tracer, Trail, sends, shown
from playground.systems.broker.lookup import leading_replica, record_of
from playground.systems.broker.narration.fault_walkthrough.walk import BrokerReaction
from playground.systems.broker.narration.record_copies import ALL, Copies, format_partition
from playground.systems.broker.narration.record_readers import Readers
from playground.text import listed, they

SAMPLE_KEY = "x"
"""The key of the records that the dashboard's sample requests write and read."""
_MAX_NAMED_BROKERS = 5
"""The number of brokers after which a sentence may shorten its list."""
_SAMPLE_RECORDS = 3
"""How far below the high watermark a sample read starts."""


def _describe_leader(trail: Trail, name: str, partition: TopicPartition) -> str:
    """Describe a request's target as `n3, the leader of orders/2`, noting if the client's metadata is out of date."""
    replica = leading_replica(trail.world, trail.service, partition)
    if replica is not None and replica.leader == name:
        return f"{name}, the leader of {format_partition(partition)}"
    return f"{name}, which it considers the leader of {format_partition(partition)}"


class ProduceTracer(Tracer):
    """Traces one record from its producer, through replication, to its consumers.

    Call `take` for every turn; the other public methods describe the progress so far. The record's stage is in
    `_copies`:

    1. Buffered at the producer: `_copies` is None.
    2. Sent: `_copies.offset` is None.
    3. Appended: `_copies.offset` is set, and `_copies.offsets` has the record's offsets at each broker that stores it.
    4. Committed: `_copies.is_committed`.

    `_copies.newest` is the leader of the newest epoch. If that broker took over without the record, `_copies.leader` is
    empty and the record no longer counts as committed. `_copies.is_deleted` means that retention, compaction or topic
    deletion has removed the record, which is not a loss.

    The dashboard reads the inherited attributes `label`, `key`, `topic`, `partition`, `replicas`, `index` (the record's
    offset) and `places` (its offsets by broker).
    """

    def __init__(self, trail: Trail, command: ProduceRecord) -> None:
        super().__init__(trail)
        self._command = command
        self._readers = Readers(trail, command)
        self.topic = command.topic
        self.key = command.key or ""
        self.label = f"{shown(command.key)}={shown(command.value)}" if command.key else shown(command.value)
        self._copies: Copies | None = None
        """Tracks the record's replicas. None until the producer has sent the record."""
        self._attempt_ids: set[int] = set()
        """The correlation ids of the requests that carried the record."""
        self._target = ""
        """The broker to which the record was last sent."""
        self._acks: str = command.acks or trail.machine(trail.client).session.settings.acks

    def take(self, turn: Turn) -> None:
        """Report what a turn of the producer, a broker or a consumer does with the record."""
        machine = self.trail.machine(turn.node)
        copies = self._copies  # Read first, so that the turn that sends the record ends at the return below.
        if turn.node == self.trail.client:
            self._trace_producer(turn)
        if copies is None:
            return

        copies.update_from_disks()  # A replica can change without a turn, for example when a disk is wiped.
        if isinstance(machine, BrokerMachine):
            copies.take(turn)
            self.index = copies.offset
            self.places = copies.offsets
            metadata = machine.state.image.partitions.get(copies.partition)
            if metadata is not None and turn.node == copies.leader:
                leader_first = sorted(metadata.replicas, key=lambda name: name != metadata.leader)
                self.replicas = tuple(leader_first)
        elif isinstance(machine, BrokerClient) and copies.offset is not None and copies.leader:
            offsets_at_leader = copies.offsets.get(copies.leader, (0,))
            last_duplicate = offsets_at_leader[-1]  # Without idempotence, a retry appends the record again.
            self._readers.take(turn, copies.partition, copies.offset, last=last_duplicate)

    def _trace_producer(self, turn: Turn) -> None:
        """Report the producer's steps: buffering the record, sending it, and receiving errors."""
        client = turn.node
        event = turn.event
        if type(event) is Received and self._is_response(client, event.message):
            self._report_any_error(event.source, event.message)
        for target, request in sends(turn, ProduceRequest):
            self._trace_produce_request(target, request)

        # `Asked` is the application's command, and an `Answer` in the same turn is its immediate result.
        is_new_and_unsent = type(event) is Asked and self._copies is None
        if is_new_and_unsent and not any(type(effect) is Answer for effect in turn.effects):
            text = f"{client} holds the record until it can send a batch of {shown(self.topic)} to its leader."
            self.trail.tell_once("holds", text, client)

    def _trace_produce_request(self, target: str, request: ProduceRequest) -> None:
        """Report the request as the first attempt or as a retry, if it carries the traced record."""
        if self._copies is not None:
            if self._copies.is_in([entry.batch for entry in request.batches]):
                self._report_retry(target, request, self._copies.partition)
            return

        command = self._command
        for entry in request.batches:
            for record in reversed(entry.batch.records):  # Of several equal records, trace the newest.
                if (entry.partition.topic, record.key, record.value) == (command.topic, command.key, command.value):
                    in_transaction = entry.batch.is_transactional
                    self._copies = Copies(self.trail, entry.partition, record, request.acks, in_transaction)
                    self._report_first_attempt(target, request, entry.partition)
                    return

    def _report_retry(self, target: str, request: ProduceRequest, partition: TopicPartition) -> None:
        client = self.trail.client
        self._attempt_ids.add(request.correlation_id)
        recipient = f"{target} again" if target == self._target else _describe_leader(self.trail, target, partition)
        text = f"{client} has no acknowledgement, so it sends the record to {recipient}."
        self.trail.tell_once(("retry", target), text, client, target, tone="waiting")
        self._target = target

    def _report_first_attempt(self, target: str, request: ProduceRequest, partition: TopicPartition) -> None:
        """Report how the producer chose the partition, and to which broker it sends the record."""
        client = self.trail.client
        command = self._command
        self.partition = partition.partition
        self._target = target
        self._attempt_ids.add(request.correlation_id)

        session = self.trail.machine(client).session
        metadata = session.known(partition)
        replicas = metadata.replicas if metadata is not None else ()
        self.replicas = tuple(dict.fromkeys((target, *replicas)))

        if command.partition is None and command.key is not None:
            count = len(session.partitions(command.topic))
            where = f"partition {partition.partition} of the {count} in {shown(command.topic)}"
            text = f"{client} has hashed the key {shown(command.key)}, which puts the record into {where}."
            self.trail.tell(text, client, target)
        self._acks = "all" if request.acks == ALL else str(request.acks)
        text = f"{client} sends it to {_describe_leader(self.trail, target, partition)}, with acks={self._acks}."
        self.trail.tell(text, client, target)

    def _is_response(self, target: str, message: Record) -> bool:
        """Return whether a message to `target` is the response to one of the producer's attempts."""
        is_ours = isinstance(message, ProduceResponse) and message.correlation_id in self._attempt_ids
        return is_ours and target == self.trail.client

    def _error_in(self, message: Record) -> Error:
        """Return a response's error for the record's partition, or else the error of the whole response."""
        assert isinstance(message, ProduceResponse), f"{message} answers no record."
        assert self._copies is not None, "The record has not been sent."
        errors = (entry.error for entry in message.partitions if entry.partition == self._copies.partition)
        return next(errors, message.error)

    def _report_any_error(self, source: str, message: Record) -> None:
        if (error := self._error_in(message)) is not Error.NONE:
            text = f"{source} responds: {reason_for_all_attempts(error.value)}."
            self.trail.tell_once(("error", error), text, source, tone="waiting")

    def carried(self, source: str, target: str, message: Record) -> str | None:
        """Return the diagram's label for a message that concerns the record; None for any other message."""
        copies = self._copies
        if copies is None:
            return None
        match message:
            case ProduceRequest() if source == self.trail.client and message.correlation_id in self._attempt_ids:
                return self.label
            case ProduceResponse() if self._is_response(target, message):
                return "ack" if self._error_in(message) is Error.NONE else "error"
            case FetchResponse(partitions=fetched) if any(copies.is_in(partition.batches) for partition in fetched):
                return self.label
            case FetchRequest(partitions=wanted) if source in copies.offsets and not copies.is_committed:
                # A follower confirms the record by fetching again.
                fetches_partition = any(entry.partition == copies.partition for entry in wanted)
                return "has it" if fetches_partition else None
            case _:
                return "commit" if self._readers.is_commit(source, message) else None

    def success(self, outcome: Record) -> tuple[str, str]:
        """Return a short form of the producer's result, and a sentence about how durable the record is."""
        copies = self._copies
        if not isinstance(outcome, Produced) or copies is None or outcome.offset < 0:
            # An unknown offset is taken to mean acks=0.
            return ONLY_SENT, "With acks=0 it waits for no response, and cannot notice a loss."
        return f"offset {outcome.offset}", self._describe_durability(copies)

    def _describe_durability(self, copies: Copies) -> str:
        if copies.in_transaction:
            return "It counts only if its transaction commits."

        # Read the newest metadata, because the in-sync replicas may have changed since the append.
        metadata = record_of(self.trail.world, self.trail.service, copies.partition)
        in_sync = metadata.in_sync_replicas if metadata else ()
        in_sync_holders = [name for name in in_sync if name in copies.offsets]
        if copies.is_safe and len(in_sync_holders) > 1:
            synced = sum(copies.synced[name] for name in in_sync_holders)
            disks = f"{synced} synced to disk" if synced else "but no broker waited for its disk"
            return f"It is on {len(in_sync_holders)} in-sync replicas, {disks}."

        if not copies.offsets:
            return ""
        text = f"It is on {listed(self.holders(), _MAX_NAMED_BROKERS)}."
        if any(name not in copies.offsets for name in self.replicas):
            text += " A new leader without it would lose it."
        return text

    def assurance(self) -> Tone:
        """Return "good" if the record would survive the loss of any one broker, and otherwise "waiting"."""
        return "good" if self._copies is not None and self._copies.is_safe else "waiting"

    def loss(self) -> str:
        """Update the record's replicas from the disks, and return a clause about why it is lost; empty unless it is.

        The update adds a step to the trail if it finds that a broker has dropped or stored the record.
        """
        copies = self._copies
        if copies is None or copies.offset is None or copies.is_deleted:
            return ""
        copies.update_from_disks()

        # Only a leader's log is conclusive. Without one, the record may be in flight or on the next leader's disk.
        replica = leading_replica(self.trail.world, self.trail.service, copies.partition)
        if replica is None or replica.leader != copies.newest or copies.newest in copies.offsets:
            return ""
        if not copies.offsets:
            return "no broker has it"
        return f"the leader {copies.newest} does not have it, and only another leader could bring it back"

    def holders(self) -> tuple[str, ...]:
        """Return the brokers that store the record."""
        return tuple(self._copies.offsets) if self._copies is not None else ()

    def remarks(self) -> Sequence[Remark]:
        """Return the labels to show beside the partition's replicas and the record's consumers."""
        copies = self._copies
        if copies is None or copies.offset is None or copies.is_deleted:
            return ()

        remarks = []
        for broker in filter(copies.replica, self.trail.world.names):
            offsets = copies.held_by(broker)
            if copies.offset in offsets:
                remarks.append(Remark(broker, f"has {self.label}", "good"))
            else:
                remarks.append(Remark(broker, "earlier try" if offsets else "lacks it"))
        for consumer in self._readers.groups:
            has_committed = consumer in self._readers.committed.values()
            remarks.append(Remark(consumer, "committed" if has_committed else f"read {self.label}", "good"))
        return remarks

    def ahead(self) -> Sequence[str]:
        """Return the remaining steps, in the order in which they happen if nothing fails."""
        if self._acks == "0" and not (self.holders() or self.trail.machine(self._target)):
            return []  # No broker has the record, its target is down, and with acks=0 the producer does not retry.

        copies = self._copies
        steps = []
        if copies is not None and not copies.is_committed:
            leader = copies.newest or self._target
            if not self.trail.machine(leader):
                steps.append("The partition needs a new leader.")
        if copies is None or copies.offset is None:
            steps.append("The leader appends the record to the partition's log.")

        acknowledgement = []
        if self.trail.outcome is None and self._acks != "0":
            acknowledgement.append("The client gets its acknowledgement.")
        replication = []
        if copies is None or not copies.is_committed:
            replication.append("The high watermark moves once all in-sync replicas have it.")
        if self._acks == "all":
            steps += replication + acknowledgement
        else:
            steps += acknowledgement + replication

        awaits_consumer = bool(self._readers.expected())
        if awaits_consumer:
            steps.append("A consumer fetches the record.")
        if awaits_consumer or self._readers.uncommitted():
            steps.append("The consumer commits its group's position.")
        return steps

    def unfinished(self) -> str:
        """Return a sentence about what is still pending after the producer's result; empty if nothing is."""
        copies = self._copies
        if copies is None or copies.is_deleted:
            return ""
        if copies.offset is None or not copies.offsets:
            return "No broker has the record." if isinstance(self.trail.outcome, Produced) else ""
        if not copies.leader:
            return f"Only {they(self.holders(), 'has', 'have')} the record, and must drop it to follow the new leader."
        if not copies.is_committed:
            return f"The record is above the high watermark. It is on {listed(self.holders(), _MAX_NAMED_BROKERS)}."

        if readers := self._readers.expected():
            subject = they([shown(consumer) for consumer in readers], "has", "have")
            reason = self._readers.why_blocked(readers[0], copies.partition, copies.offset)
            return f"The record is below the high watermark, but {subject} not read it. {reason}".rstrip()
        groups = [shown(group) for group in self._readers.uncommitted()]
        if groups:
            return f"{they(groups, 'has', 'have')} not committed the offset, and may read the record again."
        return ""


class ReadTracer(Tracer):
    """Traces one read of a partition outside any consumer group. `index` is the offset that it fetches."""

    is_write = False
    label = "fetch"

    def __init__(self, trail: Trail, command: ReadPartition) -> None:
        super().__init__(trail)
        self._command = command
        self.topic = command.partition.topic
        self.partition = command.partition.partition
        self._fetch_ids: set[int] = set()
        """The correlation ids of the read's fetch requests."""

    def take(self, turn: Turn) -> None:
        """Report the read's fetch request or its response, if this turn sends one."""
        if self.trail.outcome is not None:
            return
        client = self.trail.client
        partition = self._command.partition

        for target, request in sends(turn, FetchRequest):
            # A consumer's own fetches wait for records; a single read does not.
            if turn.node == client and not request.max_wait and request.partitions[0].partition == partition:
                self._fetch_ids.add(request.correlation_id)
                self.index = request.partitions[0].fetch_offset
                leader = _describe_leader(self.trail, target, partition)
                text = f"{client} asks {leader}, for offset {self.index} onward."
                self.trail.tell_once(("asks", target), text, client, target)

        for target, response in sends(turn, FetchResponse):
            if self.carried(turn.node, target, response):
                self._report_response(turn.node, response)

        if turn.node == client and not self._fetch_ids:
            text = f"{client} first finds the leader of {format_partition(partition)}, and where to begin."
            self.trail.tell_once("looks", text, client)

    def _report_response(self, node: str, response: FetchResponse) -> None:
        for partition in response.partitions:
            if partition.error is not Error.NONE:
                self.trail.tell_once(
                    partition.error, f"{node} responds: {partition.error.value}.", node, tone="waiting"
                )
                continue

            fetch_offset = self.index or 0
            count = 0
            for batch in partition.batches:
                if not batch.control:
                    count += sum(offset >= fetch_offset for offset in batch.offsets())
            records = counted(count, "record")
            text = f"{node} returns {records}, and none from the high watermark ({partition.high_watermark}) on."
            self.trail.tell_once(("returns", node), f"{text} The log keeps them.", node)

    def carried(self, source: str, target: str, message: Record) -> str | None:
        """Return the diagram's label for the read's request or response; None for any other message."""
        if not isinstance(message, FetchRequest | FetchResponse) or message.correlation_id not in self._fetch_ids:
            return None
        if self.trail.client not in (source, target):
            return None
        return self.label if isinstance(message, FetchRequest) else "records"

    def success(self, outcome: Record) -> tuple[str, str]:
        """Return the number of records read, as text, and a sentence about the last one."""
        records = outcome.records if isinstance(outcome, Polled) else ()
        sentence = ""
        if records:
            last = records[-1]
            sentence = f"The last is {shown(last.key)}={shown(last.value)}, at offset {last.offset}."
        return counted(len(records), "record"), sentence


class BrokerFollowing(Following):
    """Creates the tracers of a broker service, and the sample requests that the dashboard traces."""

    def tracer(self, trail: Trail) -> Tracer | None:
        """Return the tracer for `trail.command`; None if that command has no tracer of its own."""
        command = trail.command
        if isinstance(command, ProduceRecord):
            return ProduceTracer(trail, command)
        if isinstance(command, StopConsuming) or (isinstance(command, Consume) and command.group):
            return BrokerReaction(trail)
        if isinstance(command, ReadPartition):
            return ReadTracer(trail, command)
        return None

    def reaction(self, trail: Trail) -> Reaction:
        """Return the tracer for the reaction to faults and other actions."""
        return BrokerReaction(trail)

    def sample(self, world: World, service: str, is_write: bool, number: int) -> str:
        """Return a command that writes `SAMPLE_KEY` to the first topic, or reads the end of that key's partition.

        `number` counts the sample writes, and is the value written.
        """
        machines = (world.machine(name, service) for name in world.names)
        states = [machine.state for machine in machines if isinstance(machine, BrokerMachine)]
        image = max((state.image for state in states), key=lambda image: image.offset, default=None)
        topics = image.topics if image is not None else ()
        topic = next((name for name in topics if name not in INTERNAL), "")
        if image is None or not topic:  # No topic is known, so use an example name.
            return f"produce orders {SAMPLE_KEY} {number}" if is_write else "consume orders/0"
        if is_write:
            return f'produce "{topic}" {SAMPLE_KEY} {number}'

        partition = TopicPartition(topic, partition_of_key(SAMPLE_KEY, len(image.of_topic(topic))))
        replicas = [state.replicas[partition] for state in states if partition in state.replicas]
        starts = [max(replica.log.start_offset, replica.high_watermark - _SAMPLE_RECORDS) for replica in replicas]
        offset = max(starts, default=0)
        return f"consume {topic}/{partition.partition} --offset {offset}"


FOLLOWING = BrokerFollowing()
