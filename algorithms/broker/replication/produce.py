"""Produce requests (KIP-98 for idempotence, KAFKA-1555 for min.insync.replicas).

With idempotence a producer numbers its records in each partition. A request whose answer was lost is sent again, and
the leader knows the batch by producer id, epoch and sequence: it does not append it twice, and answers as it did the
first time.

With acks=1 a record is acknowledged when the leader has it, with acks=all when every in-sync replica has it.

Without TCP, a request can arrive twice. A leader that has refused a batch therefore refuses its duplicate too, but it
remembers only its latest refusals, and none from before a restart.
"""

from __future__ import annotations

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.messages import ProduceRequest, ProduceResponse
from algorithms.broker.messages.data import PartitionBatch, PartitionProduceResponse
from algorithms.broker.records import ExternalBatch, RecordBatch, size_of
from algorithms.broker.replica import Attempt, ProduceWritten, Replica, WaitingProduce
from algorithms.broker.replication.leader import append_as_leader, delay
from algorithms.broker.replication.timestamps import has_invalid_timestamp, stamped, with_stamp
from algorithms.broker.replication.verification import verify
from algorithms.broker.state import State
from algorithms.broker.topics import INTERNAL, TopicPartition

ALL = -1
NOT_WRITTEN = (
    Error.NOT_ENOUGH_REPLICAS,
    Error.OUT_OF_ORDER_SEQUENCE_NUMBER,
    Error.INVALID_PRODUCER_EPOCH,
    Error.MESSAGE_TOO_LARGE,
)
"""The refusals from which a producer concludes that its attempt has written nothing."""
REMEMBERED = 1_000
"""How many of those refusals a broker remembers."""


def produce(state: State, source: str, request: ProduceRequest) -> None:
    """Append each batch or refuse it. The response leaves when every partition has its answer."""
    number = state.next_number()
    waiting = state.produces[number] = WaitingProduce(source, request)
    for batch in request.batches:
        answer = _append(state, number, request, batch)
        if answer is not None:
            waiting.answered[batch.partition] = answer
            if answer.error in NOT_WRITTEN and request.acks != 0:
                _remember_refusal(state, _attempt(request, batch), answer.error)
    _answer_if_complete(state, number)


def _attempt(request: ProduceRequest, part: PartitionBatch) -> Attempt:
    """A real client keeps its id when its gateway restarts and numbers its requests anew. The time tells them apart."""
    return request.client_id, request.correlation_id, part.partition, part.batch.max_timestamp


def _remember_refusal(state: State, attempt: Attempt, error: Error) -> None:
    """A copy that the network made of the request must not be appended after its producer has heard this answer.

    The producer may report the records as failed, or send them again under another sequence. It could instead doubt
    every refusal, but then it would have to give up each batch that follows a lost one. A retry is another request.
    """
    state.refused[attempt] = error
    if len(state.refused) > REMEMBERED:
        del state.refused[next(iter(state.refused))]


def _append(
    state: State, number: int, request: ProduceRequest, part: PartitionBatch
) -> PartitionProduceResponse | None:
    """The answer for one partition; None if `produce_written` gives it, now or later."""
    partition = part.partition
    batch = part.batch
    replica = state.leading(partition)
    if replica is not None and batch.is_transactional and is_lenient(state, batch):
        _note_sequence(replica, batch)
    error = Error.INVALID_REQUIRED_ACKS if request.acks not in (0, 1, ALL) else _why_not(state, replica, request, part)
    is_short = error is Error.NOT_ENOUGH_REPLICAS and batch.producer_id >= 0
    if is_short and replica is not None and isinstance(replica.producers.verdict(batch), int):
        # Another copy of the batch is in the log, and NOT_ENOUGH_REPLICAS would deny that.
        error = Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND
    if error is not Error.NONE or replica is None:
        return _refusal(state, partition, error)
    verdict = _verdict(state, replica, batch) if batch.producer_id >= 0 else None
    if isinstance(verdict, Error):
        state.explain(rules.REFUSE_BATCH, producer_id=batch.producer_id, partition=partition, error=verdict)
        return _refusal(state, partition, verdict)
    deadline = state.now + request.timeout
    if verdict is not None:
        return _append_no_duplicate(state, number, request, replica, batch, verdict, deadline)
    if state.refused and (earlier := state.refused.get(_attempt(request, part))):
        # The producer takes the refusal for certain, so a copy of the same request must not be appended.
        return _refusal(state, partition, earlier)
    if (error := verify(state, replica, request.transactional_id, batch)) is not Error.NONE:
        return _refusal(state, partition, error)
    base = replica.log.end_offset
    then = ProduceWritten(number, partition, base) if request.acks == ALL else None
    append_as_leader(state, replica, stamped(state, partition.topic, batch, request.date), then, deadline)
    return _appended(replica, base) if then is None else None


def is_lenient(state: State, batch: RecordBatch) -> bool:
    """Whether Kafka's own rules for sequence numbers apply to the batch."""
    return isinstance(batch, ExternalBatch) and state.settings.strict_sequences == "simulated"


def _note_sequence(replica: Replica, batch: RecordBatch) -> None:
    """A leader that has turned a transaction's first batch away lets no later one overtake it (KIP-890)."""
    assert replica.leading is not None, f"only a leader takes batches for {replica.partition}"
    lowest = replica.leading.lowest_sequences
    who = (batch.producer_id, batch.producer_epoch)
    if replica.producers.epoch_of(batch.producer_id) < 0:
        lowest[who] = min(batch.base_sequence, lowest.get(who, batch.base_sequence))
    else:
        lowest.pop(who, None)


def _verdict(state: State, replica: Replica, batch: RecordBatch) -> Error | int | None:
    if replica.leading is None or not is_lenient(state, batch):
        return replica.producers.verdict(batch, replica.log.start_offset)
    lowest = replica.leading.lowest_sequences.get((batch.producer_id, batch.producer_epoch), batch.base_sequence)
    if batch.base_sequence > lowest and replica.producers.epoch_of(batch.producer_id) < 0:
        return Error.OUT_OF_ORDER_SEQUENCE_NUMBER
    return replica.producers.lenient_verdict(batch)


def _why_not(state: State, replica: Replica | None, request: ProduceRequest, part: PartitionBatch) -> Error:
    topic = part.partition.topic
    if replica is None:
        return state.why_not_leading(part.partition)
    if topic in INTERNAL:
        return Error.INVALID_TOPIC_EXCEPTION
    limit = int(state.topic_setting(topic, "max_message_bytes"))
    if type(part.batch) is ExternalBatch:
        if len(part.batch.data) > limit:
            return Error.MESSAGE_TOO_LARGE
        needs_keys = "compact" in str(state.topic_setting(topic, "cleanup_policy"))
        if needs_keys and any(record.key is None for record in part.batch.records):
            return Error.INVALID_RECORD
        if has_invalid_timestamp(state, topic, part.batch, request.date):
            return Error.INVALID_TIMESTAMP
    elif any(size_of(record) > limit for record in part.batch.records):
        return Error.MESSAGE_TOO_LARGE
    if request.acks == ALL and not state.enough_in_sync(replica):
        return Error.NOT_ENOUGH_REPLICAS
    return Error.NONE


def _refusal(state: State, partition: TopicPartition, error: Error) -> PartitionProduceResponse:
    """Nothing was written. The answer names the leader, as far as this broker knows it."""
    known = state.image.partitions.get(partition)
    leader, epoch = (known.leader, known.leader_epoch) if known is not None else ("", -1)
    return PartitionProduceResponse(partition, error, -1, -1, leader, epoch)


def _appended(replica: Replica, base: int) -> PartitionProduceResponse:
    offsets = base, replica.log.start_offset
    answer = PartitionProduceResponse(replica.partition, Error.NONE, *offsets, topic_id=replica.topic_id)
    return with_stamp(answer, replica.log)


def _append_no_duplicate(
    state: State,
    number: int,
    request: ProduceRequest,
    replica: Replica,
    batch: RecordBatch,
    base: int,
    deadline: int,
) -> PartitionProduceResponse | None:
    """The log already has the batch, at offset `base`: answer when that copy is committed."""
    end = base + len(batch.records)
    state.explain(rules.DUPLICATE_BATCH, partition=replica.partition, producer_id=batch.producer_id, offset=base)
    if request.acks != ALL or replica.high_watermark >= end:
        return _appended(replica, base)
    delay(state, replica, end, deadline, ProduceWritten(number, replica.partition, base))
    return None


def produce_written(state: State, then: ProduceWritten, error: Error) -> None:
    """The records are committed, or `error` says why that is unknown. They were written, so the offset is sent
    anyway."""
    waiting = state.produces.get(then.request)
    if waiting is not None:
        replica = state.replicas[then.partition]
        answer = PartitionProduceResponse(then.partition, error, then.base_offset, topic_id=replica.topic_id)
        waiting.answered[then.partition] = with_stamp(answer, replica.log) if waiting.request.date else answer
        if len(waiting.answered) == len(waiting.request.batches):
            _answer_if_complete(state, then.request)


def _answer_if_complete(state: State, number: int) -> None:
    """Respond once every partition has its answer, in the order of the request; with acks=0 there is no response."""
    waiting = state.produces.get(number)
    if waiting is None or len(waiting.answered) < len(waiting.request.batches):
        return
    del state.produces[number]
    request = waiting.request
    if request.acks != 0 or _must_hang_up(waiting):
        answers = tuple(waiting.answered[batch.partition] for batch in request.batches)
        state.send(waiting.source, ProduceResponse(request.client_id, request.correlation_id, partitions=answers))


def _must_hang_up(waiting: WaitingProduce) -> bool:
    """Whether a real producer's batch was refused. With acks=0 its gateway then closes the connection, as Kafka does:
    nothing else would make the producer look for the new leader."""
    external = (entry.partition for entry in waiting.request.batches if type(entry.batch) is ExternalBatch)
    return any(waiting.answered[partition].error is not Error.NONE for partition in external)
