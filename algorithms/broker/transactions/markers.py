"""Transaction markers: how one decision takes effect in every partition of a transaction (KIP-98, KIP-664, KIP-890).

The records of a transaction are in the logs long before it ends, and only the coordinator knows how it ended. So the
coordinator has a control batch, COMMIT or ABORT, appended to each partition. Readers of committed records stop before
the first transaction without a marker, and skip the records of those whose marker says ABORT. From the decision on
there is no way back: markers are requested until every partition has one, if need be by the next coordinator.

A marker is acknowledged once it is committed.
"""

from __future__ import annotations

import msgspec

from algorithms.broker.errors import Error
from algorithms.broker.groups import coordinator as groups
from algorithms.broker.messages import (
    DescribeProducersRequest,
    DescribeProducersResponse,
    WriteTxnMarkersRequest,
    WriteTxnMarkersResponse,
)
from algorithms.broker.messages.group import PartitionError
from algorithms.broker.messages.transaction import ProducerState
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.replica import MarkersWritten, Replica, WaitingMarkers
from algorithms.broker.replication.leader import append_as_leader, delay
from algorithms.broker.state import State
from algorithms.broker.topics import OFFSETS_TOPIC, TopicPartition
from algorithms.broker.transactions.changes import change, coordinated_by
from algorithms.broker.transactions.transaction import (
    COMPLETE_ABORT,
    COMPLETE_COMMIT,
    PREPARE_COMMIT,
    Changed,
    Coordinated,
    Transaction,
    marker_sequence,
)

RETRY = 100_000
"""How long to wait for markers before they are requested again (us)."""

# ---------------------------------------------------------------- the coordinator's side


def begin_markers(state: State, coordinator_epoch: int, transaction: Transaction) -> None:
    """The transaction is decided: request a marker from each of its partitions."""
    transaction.markers_due = dict.fromkeys(transaction.now.partitions)
    _request_markers(state, coordinator_epoch, transaction)


def _request_markers(state: State, coordinator_epoch: int, transaction: Transaction) -> None:
    """Send one request to each broker that leads partitions without a marker."""
    now = transaction.now
    transaction.asked_at = state.now
    by_leader: dict[str, list[TopicPartition]] = {}
    for partition in tuple(transaction.markers_due):
        known = state.image.partitions.get(partition)
        if known is None:
            del transaction.markers_due[partition]  # Its topic was deleted.
        elif known.leader:
            by_leader.setdefault(known.leader, []).append(partition)
    committed = now.state == PREPARE_COMMIT
    for leader, partitions in by_leader.items():
        number = state.correlation()
        transaction.marker_requests[number] = None
        state.transactions.markers_out[number] = now.transactional_id
        who = state.name, coordinator_epoch, now.producer_id, now.producer_epoch, committed
        request = WriteTxnMarkersRequest(state.client_id, number, *who, tuple(partitions), marker_sequence(now))
        state.send(leader, request)
    _set_timer(state)
    if not transaction.markers_due:
        _complete(state, transaction)


def _set_timer(state: State) -> None:
    """Set the one timer for all transactions, unless it is set: later ones must not put it off."""
    if not state.transactions.is_retrying:
        state.transactions.is_retrying = True
        state.timer("transaction markers", RETRY)


def repeat_requests(state: State, coordinated: Coordinated) -> None:
    """Timer `transaction markers`: request again the markers that did not come in time."""
    decided = [
        transaction
        for transaction in coordinated.transactions.values()
        if transaction.is_decided and not transaction.is_pending
    ]
    for transaction in decided:
        if state.now - transaction.asked_at >= RETRY:
            _request_markers(state, coordinated.epoch, transaction)
    if decided:
        _set_timer(state)


def markers_answered(state: State, source: str, response: WriteTxnMarkersResponse) -> None:
    """A leader has answered. Markers that it refused are requested again, perhaps from another leader, by the timer."""
    number = response.correlation_id
    name = state.transactions.markers_out.pop(number, "") if response.client_id == state.client_id else ""
    coordinated = coordinated_by(state, name)
    transaction = coordinated.transactions.get(name) if coordinated is not None else None
    if transaction is None:
        return
    for result in response.partitions:
        if result.error in (Error.NONE, Error.INVALID_PRODUCER_EPOCH):
            transaction.markers_due.pop(result.partition, None)
        elif result.error is Error.TRANSACTION_COORDINATOR_FENCED:
            return  # A newer coordinator continues.
    if not transaction.markers_due and not transaction.is_pending:
        _complete(state, transaction)


def forget_requests(state: State, transaction: Transaction) -> None:
    """Ignore answers that are still to come: they must not count for the next transaction."""
    for number in transaction.marker_requests:
        state.transactions.markers_out.pop(number, None)
    transaction.marker_requests = {}


def _complete(state: State, transaction: Transaction) -> None:
    """Every partition has its marker."""
    now = transaction.now
    forget_requests(state, transaction)
    completed = COMPLETE_COMMIT if now.state == PREPARE_COMMIT else COMPLETE_ABORT
    producer_id, epoch = now.given
    after = msgspec.structs.replace(
        now, state=completed, partitions=(), producer_id=producer_id, producer_epoch=epoch, next_producer_id=-1
    )
    change(state, transaction, Changed(after))


# ---------------------------------------------------------------- the partitions' side


def write_markers(state: State, source: str, request: WriteTxnMarkersRequest) -> None:
    """Append a marker to each partition of the request."""
    number = state.next_number()
    waiting = state.markers[number] = WaitingMarkers(source, request)
    for partition in request.partitions:
        replica = state.leading(partition)
        error = state.why_not_leading(partition) if replica is None else _why_not(state, replica, request)
        if replica is None or error is not Error.NONE:
            waiting.errors[partition] = error
        else:
            _write(state, replica, request, number)
    _answer_if_complete(state, number)


def _why_not(state: State, replica: Replica, request: WriteTxnMarkersRequest) -> Error:
    who = request.producer_id, request.producer_epoch
    error = replica.producers.marker_verdict(*who, request.coordinator_epoch)
    if error is Error.NONE and _is_new(state, replica, request) and not state.enough_in_sync(replica):
        return Error.NOT_ENOUGH_REPLICAS  # Markers are written with acks=all; the coordinator tries again.
    return error


def _write(state: State, replica: Replica, request: WriteTxnMarkersRequest, number: int) -> None:
    """Append the marker or, if the log already has it, wait until it is committed."""
    partition = replica.partition
    then = MarkersWritten(number, partition)
    if _is_new(state, replica, request):
        append_as_leader(state, replica, _marker(request, state.clock), then)
        if partition.topic == OFFSETS_TOPIC:
            ids = request.producer_id, request.producer_epoch
            groups.transaction_ended(state, partition, *ids, request.committed)
    elif replica.high_watermark >= replica.log.end_offset:
        markers_written(state, then, Error.NONE)
    else:
        delay(state, replica, replica.log.end_offset, -1, then)


def _is_new(state: State, replica: Replica, request: WriteTxnMarkersRequest) -> bool:
    """Whether the log does not have this marker yet.

    A late copy of the last transaction's marker must not end the one that is open now. With transaction version 2 every
    marker raises the producer's epoch, so the copy names an epoch that the log has already seen, and the producer's own
    late batches are refused in the same way. With version 1 nothing tells the two markers apart (KIP-890).
    """
    producers = replica.producers
    producer_id = request.producer_id
    if (
        producers.epoch_of(producer_id) < request.producer_epoch
        or producers.last_marker(producer_id) < request.sequence
    ):
        return True
    return state.settings.transaction_version == 1 and producers.is_open(producer_id)


def _marker(request: WriteTxnMarkersRequest, now: int) -> RecordBatch:
    return RecordBatch(
        (KeyValue(None, None, now),),
        producer_id=request.producer_id,
        producer_epoch=request.producer_epoch,
        base_sequence=request.sequence,
        is_transactional=True,
        control="COMMIT" if request.committed else "ABORT",
        coordinator_epoch=request.coordinator_epoch,
    )


def markers_written(state: State, then: MarkersWritten, error: Error) -> None:
    """A marker is committed, or `error` says why that is unknown."""
    waiting = state.markers.get(then.request)
    if waiting is not None:
        waiting.errors[then.partition] = Error.NONE if error is Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND else error
        _answer_if_complete(state, then.request)


def _answer_if_complete(state: State, number: int) -> None:
    waiting = state.markers.get(number)
    if waiting is None or len(waiting.errors) < len(waiting.request.partitions):
        return
    del state.markers[number]
    request = waiting.request
    results = tuple(PartitionError(partition, waiting.errors[partition]) for partition in request.partitions)
    state.send(waiting.source, WriteTxnMarkersResponse(request.client_id, request.correlation_id, partitions=results))


def describe_producers(state: State, source: str, request: DescribeProducersRequest) -> None:
    """List the open transactions of a partition, for an administrator who looks for one that hangs (KIP-664)."""
    header = (request.client_id, request.correlation_id)
    replica = state.leading(request.partition)
    if replica is None:
        state.send(source, DescribeProducersResponse(*header, state.why_not_leading(request.partition)))
        return
    next_epoch = 1 if state.settings.transaction_version == 2 else 0
    producers = tuple(
        ProducerState(
            transaction.producer_id,
            transaction.producer_epoch,
            transaction.start_offset,
            transaction.coordinator_epoch,
            transaction.producer_epoch + next_epoch,
        )
        for transaction in replica.producers.open_transactions()
    )
    state.send(source, DescribeProducersResponse(*header, producers=producers))
