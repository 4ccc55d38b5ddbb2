"""The APIs that write and read partitions: Produce, Fetch, ListOffsets, OffsetForLeaderEpoch and DeleteRecords."""

from collections.abc import Iterable, Sequence
from types import SimpleNamespace

from msgspec.structs import asdict

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    DeleteRecordsRequest,
    FetchRequest,
    FetchResponse,
    ListOffsetsRequest,
    ListOffsetsResponse,
    OffsetForLeaderEpochRequest,
    OffsetForLeaderEpochResponse,
    ProduceRequest,
    ProduceResponse,
    Request,
    Response,
)
from algorithms.broker.messages.data import (
    EARLIEST,
    LATEST,
    EpochAsked,
    FetchedPartition,
    OffsetAsked,
    OffsetListed,
    PartitionBatch,
    PartitionProduceResponse,
    StampedProduceResponse,
)
from algorithms.broker.messages.external import MAX_TIMESTAMP, ExternalFetchPartition, ExternalOffsetAsked
from algorithms.broker.records import ExternalBatch
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition
from algorithms.units import MS
from playground.protocols.kafka.batches import LATEST_TIME, BadBatch, BatchReader, sequence_of, write_batch
from playground.protocols.kafka.call import (
    BLANK,
    USUAL,
    Call,
    by_partition,
    by_topic,
    microseconds,
    topic_id_of,
    uuid_of,
)
from playground.protocols.kafka.codec import Fields
from playground.protocols.kafka.transactions import why_not_added
from playground.systems.broker import Sequenced

READ_COMMITTED = 1
LARGEST_FETCH = 1 << 20
"""Bytes of records after which a reply takes no further batch (the broker's fetch.max.bytes)."""
LONGEST_POLL = 60_000_000
"""A broker remembers a fetch until it answers, even if the client is gone; so it answers after this long (us)."""

# In place of a time. Without tiered storage every record is local (KIP-405, KIP-1005).
EARLIEST_LOCAL = -4
LATEST_TIERED = -5

FIRST_VERSION_WITH = {EARLIEST: 0, LATEST: 0, MAX_TIMESTAMP: 7, EARLIEST_LOCAL: 8, LATEST_TIERED: 9}
MOVED = Error.NOT_LEADER_OR_FOLLOWER, Error.FENCED_LEADER_EPOCH
"""The errors that come with the new leader (KIP-951)."""


class Produce(Call[ProduceResponse]):
    """One batch for each of some partitions. Those that cannot be read never reach the broker."""

    key = 0
    versions = (3, 11)
    newest_of_2_3 = 7
    was_repeated = False

    def ask(self) -> Sequence[Request]:
        body = self.body
        context = self.context
        reader = BatchReader()
        self.answers: dict[TopicPartition, PartitionProduceResponse] = {}
        batches = []
        for partition, each in self._arrive().items():
            try:
                batches.append(PartitionBatch(partition, self._batch(reader, partition, each.records or b"")))
                self.answers[partition] = PartitionProduceResponse(partition, Error.NONE)
            except BadBatch as bad:
                self.answers[partition] = PartitionProduceResponse(partition, bad.error)
        self.sent = {
            batch.partition: context.operations.attempt(context.client_id, batch, body.acks) for batch in batches
        }
        self.is_repeatable = all(entry.batch.producer_id >= 0 for entry in batches)
        self.longest_wait = microseconds(body.timeout)
        name = body.transactional_id or ""
        if not batches:
            return []
        return [ProduceRequest(*BLANK, body.acks, self.longest_wait, name, tuple(batches), context.date)]

    def _arrive(self) -> dict[TopicPartition, SimpleNamespace]:
        parts = by_partition(self.body.topic_data, "name", "partition_data", "index")
        found = ((partition, sequence_of(each.records or b"")) for partition, each in parts.items())
        self.sequenced = [Sequenced(partition, *each) for partition, each in found if each]
        for each in self.sequenced:
            self.context.operations.first_batches.sent(each)
        return parts

    def refused(self, is_retriable: bool) -> None:
        self._arrive()
        for each in self.sequenced if is_retriable else ():
            self.context.operations.first_batches.postponed(each)

    def _batch(self, reader: BatchReader, partition: TopicPartition, data: bytes) -> ExternalBatch:
        batch = reader.read(data, self.context.now)
        producer = batch.producer_id, batch.producer_epoch
        if batch.is_transactional and not self.context.operations.is_added(producer, partition):
            raise BadBatch(why_not_added(self.context, producer, knows_abortable=self.version >= 11))
        return batch

    def own_errors(self) -> Iterable[Error]:
        return (response.error for response in self.answers.values())

    def answer(self, responses: Sequence[ProduceResponse]) -> Fields:
        self.answers |= {result.partition: result for response in responses for result in response.partitions}
        for partition, sending in self.sent.items():
            self.context.operations.answered(sending, self.answers[partition])
        self._follow_sequences()
        found = {
            partition: {
                "error_code": each.error,
                "base_offset": each.base_offset if each.error is Error.NONE else -1,
                "log_start_offset": each.log_start_offset,
                "log_append_time": each.log_append_time // MS if type(each) is StampedProduceResponse else -1,
                "error_message": each.error.value or None,
                "current_leader": each.error in MOVED and self.context.leader(each.leader, each.leader_epoch),
            }
            for partition, each in self.answers.items()
        }
        leaders = self.context.addresses([result.leader for result in self.answers.values() if result.error in MOVED])
        return {"responses": by_topic(found, "name", "partition_responses", "index"), "node_endpoints": leaders}

    def _follow_sequences(self) -> None:
        first_batches = self.context.operations.first_batches
        client = self.context.client_id.rpartition("-")[0]
        for each in self.sequenced:
            answer = self.answers[each.partition]
            if answer.error is Error.NONE:
                first_batches.acknowledged(each, client, self.context.now)
            elif answer.error.is_retriable and answer.base_offset < 0 and not self.was_repeated:
                first_batches.postponed(each)

    def repeated(self) -> None:
        self.was_repeated = True
        for sending in self.sent.values():
            sending.attempts += 1

    def abandoned(self) -> None:
        for sending in self.sent.values():
            self.context.operations.doubt(sending, "the connection ended")


class Fetch(Call[FetchResponse]):
    """A consumer's long poll. The reply opens no fetch session (KIP-227), so each request names all its partitions."""

    key = 1
    versions = (4, 17)
    newest_of_2_3 = 11
    shortest_wait = 1
    """A broker names the partitions without news only at the end of a wait, and `kcat -e` needs their ends (us)."""
    without_offsets: tuple[Error, ...] = (Error.OFFSET_OUT_OF_RANGE,)
    """A simulated broker tells its offsets with these errors, and Kafka does not."""

    def ask(self) -> Sequence[Request | FetchResponse]:
        body = self.body
        self.unknown: list[Fields] = []
        """The replies for topic ids that the gateway does not know."""
        self.topic_ids: dict[str, int] = {}
        if self.version >= 13:
            self._name_topics()
        partitions = tuple(
            ExternalFetchPartition(
                partition,
                each.fetch_offset,
                each.current_leader_epoch,
                each.last_fetched_epoch,
                topic_id=self.topic_ids.get(partition.topic, NO_TOPIC_ID),
                max_bytes=max(1, each.partition_max_bytes),
            )
            for partition, each in by_partition(body.topics, "topic", "partitions", "partition").items()
        )
        waits = body.min_bytes > 0 and partitions and not self.unknown
        self.longest_wait = self.usual_wait = min(microseconds(body.max_wait), LONGEST_POLL) if waits else 0
        self.request = FetchRequest(
            *BLANK,
            replica="",
            broker_epoch=-1,
            max_wait=max(self.longest_wait, self.shortest_wait),
            min_bytes=body.min_bytes,
            max_bytes=max(1, min(body.max_bytes, LARGEST_FETCH)),
            read_committed=body.isolation_level == READ_COMMITTED,
            rack=body.rack_id,
            partitions=partitions,
        )
        if body.session_epoch > 0 and self.context.kafka_version != "2.3":
            return [FetchResponse(*BLANK, Error.FETCH_SESSION_ID_NOT_FOUND)]
        return [self.request]

    def _name_topics(self) -> None:
        """Give the request's topics their names. Of two ids for one name, the older belongs to a deleted topic."""
        names = self.context.memory.topic_names
        asked = [(topic_id_of(it.topic_id), it) for it in self.body.topics]
        self.topic_ids = {names[each]: each for each in sorted(each for each, _ in asked) if each in names}
        self.body.topics = []
        for topic_id, topic in asked:
            topic.topic = names.get(topic_id, "")
            if self.topic_ids.get(topic.topic) == topic_id:
                self.body.topics.append(topic)
            else:
                refusal = {"error_code": Error.UNKNOWN_TOPIC_ID, "high_watermark": -1, "records": b""}
                partitions = [{"partition_index": entry.partition, **refusal} for entry in topic.partitions]
                self.unknown.append({"topic_id": topic.topic_id, "partitions": partitions})

    def answer(self, responses: Sequence[FetchResponse]) -> Fields:
        (response,) = responses
        self.context.operations.fetched(self.context.client_id, self.request, response)
        found = {result.partition: self._partition(result) for result in response.partitions}
        topics = by_topic(found, "topic", "partitions", "partition_index")
        if self.topic_ids:
            topics = [{**topic, "topic_id": uuid_of(self.topic_ids[topic["topic"]])} for topic in topics]
        leaders = self.context.addresses([result.leader for result in response.partitions if result.error in MOVED])
        return {"error_code": response.error, "responses": topics + self.unknown, "node_endpoints": leaders}

    def _partition(self, fetched: FetchedPartition) -> Fields:
        aborted = [{"producer_id": each.producer_id, "first_offset": each.first_offset} for each in fetched.aborted]
        error = fetched.error
        diverging = fetched.diverging
        if self.topic_ids and error in (Error.UNKNOWN_TOPIC_OR_PARTITION, Error.INCONSISTENT_TOPIC_ID):
            error = Error.UNKNOWN_TOPIC_ID
        if error in self.without_offsets:
            fetched = FetchedPartition(fetched.partition, error)
        is_moved = error in MOVED and self.version >= 16
        return {
            "error_code": error,
            "current_leader": is_moved and self.context.leader(fetched.leader, fetched.leader_epoch),
            "diverging_epoch": error is Error.NONE and diverging and asdict(diverging),
            "high_watermark": fetched.high_watermark,
            "last_stable_offset": fetched.last_stable_offset,
            "log_start_offset": fetched.log_start_offset,
            "aborted_transactions": aborted if self.request.read_committed else None,
            "preferred_read_replica": self.context.brokers.id_of(fetched.preferred_read_replica),
            "records": b"".join(map(write_batch, fetched.batches)),
        }


class ListOffsets(Call[ListOffsetsResponse]):
    """The first or last offset of partitions, or the one for a timestamp."""

    key = 2
    versions = (1, 10)
    newest_of_2_3 = 3

    def ask(self) -> Sequence[Request]:
        self.asked = by_partition(self.body.topics, *USUAL)
        asked = tuple(self._question(partition, each) for partition, each in self.asked.items())
        return [ListOffsetsRequest(*BLANK, self.body.isolation_level == READ_COMMITTED, asked)]

    def _question(self, partition: TopicPartition, asked: SimpleNamespace) -> OffsetAsked:
        time = EARLIEST if asked.timestamp in (EARLIEST_LOCAL, LATEST_TIERED) else asked.timestamp
        if self.context.kafka_version == "2.3":
            return OffsetAsked(partition, time if time in (EARLIEST, LATEST) else microseconds(min(time, LATEST_TIME)))
        time = time if time in FIRST_VERSION_WITH else microseconds(min(time, LATEST_TIME))
        return ExternalOffsetAsked(partition, time, asked.current_leader_epoch)

    def answer(self, responses: Sequence[ListOffsetsResponse]) -> Fields:
        return {
            "topics": by_topic({result.partition: self._listed(result) for result in responses[0].partitions}, *USUAL)
        }

    def _listed(self, listed: OffsetListed) -> Fields:
        time = self.asked[listed.partition].timestamp
        error = listed.error
        if time < 0 and (time not in FIRST_VERSION_WITH or self.version < FIRST_VERSION_WITH[time]):
            error = Error.UNSUPPORTED_VERSION
        elif error is Error.OFFSET_NOT_AVAILABLE and self.version < 5:
            error = Error.LEADER_NOT_AVAILABLE
        if error is not Error.NONE or time == LATEST_TIERED:
            return {"error_code": error}
        return {
            "offset": listed.offset,
            "timestamp": listed.timestamp // MS,
            "leader_epoch": listed.leader_epoch,
        }


class OffsetForLeaderEpoch(Call[OffsetForLeaderEpochResponse]):
    """Where an epoch ends. After a change of leader, a consumer asks whether what it has read is still there."""

    key = 23
    versions = (2, 4)
    names = "topic", "partitions", "partition"

    def ask(self) -> Sequence[Request]:
        asked = by_partition(self.body.topics, *self.names).items()
        epochs = tuple(EpochAsked(partition, each.current_leader_epoch, each.leader_epoch) for partition, each in asked)
        return [OffsetForLeaderEpochRequest(*BLANK, "", epochs)]

    def answer(self, responses: Sequence[OffsetForLeaderEpochResponse]) -> Fields:
        found = {
            result.partition: {
                "error_code": result.error,
                "leader_epoch": result.leader_epoch,
                "end_offset": result.end_offset,
            }
            for result in responses[0].partitions
        }
        return {"topics": by_topic(found, *self.names)}


class DeleteRecords(Call[Response]):
    """Lets partitions begin at a later offset; -1 stands for the high watermark (KIP-107).

    The gateway first asks where the logs begin and end. Then it repeats the deletion until the followers have made it
    too, or the client's time is up. A new leader's high watermark may still be behind records that its predecessor has
    acknowledged, so the gateway waits for it, as ListOffsets makes a consumer wait (KIP-207).
    """

    key = 21
    versions = (0, 2)

    def ask(self) -> Sequence[Request]:
        self.offsets = {partition: each.offset for partition, each in by_partition(self.body.topics, *USUAL).items()}
        self.errors: dict[TopicPartition, Error] = {}
        self.open: list[TopicPartition] = []
        self.longest_wait = self.time_left = min(microseconds(self.body.timeout), LONGEST_POLL)
        return self._ask_for_ends()

    def _ask_for_ends(self) -> Sequence[Request]:
        return [
            ListOffsetsRequest(
                *BLANK, False, tuple(ExternalOffsetAsked(partition, time, -1) for partition in self.offsets)
            )
            for time in (EARLIEST, LATEST)
        ]

    def follow_up(self, responses: Sequence[Response]) -> Sequence[Request]:
        match responses:
            case ListOffsetsResponse(partitions=starts), ListOffsetsResponse(partitions=ends):
                self.time_left -= self.reply_delay
                self.reply_delay = 50_000
                if self.time_left > 0 and any(end.error is Error.OFFSET_NOT_AVAILABLE for end in ends):
                    return self._ask_for_ends()
                for start, end in zip(starts, ends, strict=True):
                    self._resolve(start, end)
            case _:
                self.errors |= {partition: each.error for partition, each in zip(self.open, responses, strict=True)}
                self.time_left -= self.reply_delay
                unfinished = [each for each in self.open if self.errors[each] is Error.REQUEST_TIMED_OUT]
                self.open = unfinished if self.time_left > 0 else []
        return [DeleteRecordsRequest(*BLANK, each, self.offsets[each]) for each in self.open]

    def _resolve(self, start: OffsetListed, end: OffsetListed) -> None:
        partition = start.partition
        offset = self.offsets[start.partition]
        if end.error is Error.OFFSET_NOT_AVAILABLE:
            self.errors[partition] = Error.REQUEST_TIMED_OUT
        elif start.error is not Error.NONE or end.error is not Error.NONE:
            self.errors[partition] = end.error if start.error is Error.NONE else start.error
        elif offset < -1:
            self.errors[partition] = Error.OFFSET_OUT_OF_RANGE
        else:
            self.offsets[partition] = end.offset if offset == -1 else max(offset, start.offset)
            self.open.append(partition)

    def answer(self, responses: Sequence[Response]) -> Fields:
        found = {
            partition: {"error_code": error, "low_watermark": self.offsets[partition] if error is Error.NONE else -1}
            for partition, error in self.errors.items()
        }
        return {"topics": by_topic(found, *USUAL)}


CALLS = Produce, Fetch, ListOffsets, OffsetForLeaderEpoch, DeleteRecords
