"""The invariants of transaction coordinators and of markers (KIP-98, KIP-890).

The records of a transactional id follow Kafka's state machine, one committed step at a time. Every answer and every
request for markers rests on a committed record, and a transaction completes only when all its markers are confirmed.
"""

from typing import NamedTuple

from algorithms.broker.discovery import GROUP, TRANSACTION, partition_of
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AddOffsetsToTxnRequest,
    AddOffsetsToTxnResponse,
    AddPartitionsToTxnRequest,
    AddPartitionsToTxnResponse,
    AllocateProducerIdsResponse,
    EndTxnRequest,
    EndTxnResponse,
    InitProducerIdRequest,
    InitProducerIdResponse,
    Response,
    WriteTxnMarkersRequest,
    WriteTxnMarkersResponse,
)
from algorithms.broker.records import RecordBatch
from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.broker.transactions.transaction import (
    COMPLETE_ABORT,
    COMPLETE_COMMIT,
    EMPTY,
    LAST_EPOCH,
    ONGOING,
    PREPARE_ABORT,
    PREPARE_COMMIT,
    TransactionState,
    marker_sequence,
)
from nodes.observation import Turn
from nodes.world import World
from playground.systems.broker.checks.coordinator_logs import (
    Answering,
    Broken,
    Receiving,
    committed_when_sent,
    has_deleted_topics,
    last_record,
    received,
    replica_for,
)

ANSWERS = (
    InitProducerIdResponse,
    AddPartitionsToTxnResponse,
    AddOffsetsToTxnResponse,
    EndTxnResponse,
    WriteTxnMarkersResponse,
)
NEXT_STATES = {
    **dict.fromkeys((EMPTY, COMPLETE_COMMIT, COMPLETE_ABORT), (EMPTY, ONGOING)),
    ONGOING: (ONGOING, PREPARE_COMMIT, PREPARE_ABORT),
    PREPARE_COMMIT: (COMPLETE_COMMIT,),
    PREPARE_ABORT: (COMPLETE_ABORT,),
}
MARKED = (Error.NONE, Error.INVALID_PRODUCER_EPOCH)
"""The answers that confirm a marker. A partition that knows a later epoch of the producer needs none."""
IN_DOUBT = (Error.NOT_COORDINATOR, Error.REQUEST_TIMED_OUT)
"""The errors with which a coordinator may answer a request that it has written to its log. All others deny that."""


class _Markers(NamedTuple):
    """The markers of one decision: the correlation ids of the requests, and the partitions that have confirmed."""

    decision: tuple[int, int]
    asked: set[int]
    confirmed: set[TopicPartition]


class TransactionInvariants:
    """Checks the transaction coordinators of one service, and the leaders that write their markers."""

    def __init__(self, world: World, service: str, broken: Broken) -> None:
        self._world = world
        self._service = service
        self._broken = broken
        self._markers: dict[tuple[str, int], _Markers] = {}
        """By coordinator and producer id."""
        self.receiving: Receiving = {WriteTxnMarkersResponse: self._markers_confirmed}
        self.sending: Receiving = {WriteTxnMarkersRequest: self._requests_markers}
        self.answering: Answering = {
            InitProducerIdRequest: _gives_an_epoch,
            AddPartitionsToTxnRequest: _adds,
            AddOffsetsToTxnRequest: _adds,
            EndTxnRequest: _ends,
            WriteTxnMarkersRequest: _confirms_markers,
        }

    def appends(self, turn: Turn, state: State, replica: Replica, batch: RecordBatch) -> None:
        """Check a new record of the coordinator against the last one of its transactional id."""
        for record in batch.records:
            now = record.value
            last, end = last_record(replica, record.key or "", batch.base_offset)
            if not isinstance(now, TransactionState) or not isinstance(last, TransactionState):
                continue
            name = f"transactional id {now.transactional_id}"
            if end > replica.high_watermark:
                self._broken(turn.node, f"changes {name} before its previous change is committed", "KIP-98")
            elif wrong := _wrong_step(last, now, state.settings.transaction_version):
                self._broken(turn.node, f"moves {name} from {last.state} to {now.state}{wrong}", "KIP-98")
            elif now.state in (COMPLETE_COMMIT, COMPLETE_ABORT):
                self._completes(state, last)

    def _completes(self, state: State, decided: TransactionState) -> None:
        markers = self._markers.pop((state.name, decided.producer_id), None)
        is_same = markers is not None and markers.decision == (decided.producer_epoch, marker_sequence(decided))
        missing = [
            partition
            for partition in decided.partitions
            if not (markers and is_same and partition in markers.confirmed)
        ]
        if missing and not has_deleted_topics(state):
            what = f"completes the transaction of {decided.transactional_id} without a marker in {missing[0]}"
            self._broken(state.name, what, "KIP-98")

    def _requests_markers(self, turn: Turn, state: State, request: WriteTxnMarkersRequest) -> None:
        key = (turn.node, request.producer_id)
        decision = (request.producer_epoch, request.sequence)
        if key not in self._markers or self._markers[key].decision != decision:
            self._markers[key] = _Markers(decision, set(), set())
        self._markers[key].asked.add(request.correlation_id)
        name = state.transactions.markers_out.get(request.correlation_id)
        if name is not None:
            now = _committed(turn, state, name, request)
            wanted = PREPARE_COMMIT if request.committed else PREPARE_ABORT, request.producer_id, request.producer_epoch
            if now is None or (now.state, now.producer_id, now.producer_epoch) != wanted:
                what = f"requests {'commit' if request.committed else 'abort'} markers for the transaction of {name}"
                self._broken(turn.node, f"{what}, but {_on_record(now)}", "KIP-98")

    def _markers_confirmed(self, turn: Turn, state: State, response: WriteTxnMarkersResponse) -> None:
        done = [entry.partition for entry in response.partitions if entry.error in MARKED]
        for (coordinator, _), markers in self._markers.items():
            is_own = coordinator == turn.node and response.client_id == state.client_id
            if is_own and response.correlation_id in markers.asked:
                markers.confirmed.update(done)

    def checked(self, state: State) -> None:
        """The coordinator has just looked for transactions that take too long."""
        for partition, coordinated in state.transactions.coordinated.items():
            replica = state.leading(partition)
            if coordinated.is_loading or replica is None or not state.enough_in_sync(replica):
                continue
            for name, transaction in coordinated.transactions.items():
                if (
                    transaction.now.state == ONGOING
                    and not transaction.is_pending
                    and state.now - transaction.began > transaction.now.timeout
                ):
                    self._broken(state.name, f"leaves the transaction of {name} open after its timeout", "KIP-98")

    def look(self, state: State) -> None:
        """Check that something will end each transaction, even if its producer is dead and messages are lost."""
        for partition, coordinated in state.transactions.coordinated.items():
            replica = state.leading(partition)
            if replica is None:
                what = f"coordinates the transactions in {write_partition(partition)}, but no longer leads it"
                self._broken(state.name, what, "KIP-98")
                continue
            is_written = replica.high_watermark >= replica.log.end_offset
            for name, transaction in coordinated.transactions.items():
                if coordinated.is_loading or transaction.is_pending:
                    if is_written:
                        what = f"still waits for a record of transactional id {name}, but its whole log is committed"
                        self._broken(state.name, what, "KIP-98")
                elif transaction.is_decided and not self._world.timer(state.name, self._service, "transaction markers"):
                    self._broken(state.name, f"has no timer to request the markers of {name} again", "KIP-98")
                elif not self._world.timer(state.name, self._service, "transaction check"):
                    self._broken(state.name, f"has no timer for the transaction timeout of {name}", "KIP-98")


def _wrong_step(last: TransactionState, now: TransactionState, version: int) -> str:
    """What is wrong with one record following the other, as the end of a sentence; empty if nothing is."""
    had = (last.producer_id, last.producer_epoch)
    has = (now.producer_id, now.producer_epoch)
    if now.state not in NEXT_STATES[last.state]:
        return ", which is not a valid transition"
    if now.state == EMPTY:
        is_right = has > had if has[0] == had[0] else last.producer_epoch >= LAST_EPOCH
    elif now.state in (PREPARE_COMMIT, PREPARE_ABORT):
        may_keep_epoch = version == 1 or marker_sequence(now) > marker_sequence(last)
        is_right = has == (had[0], had[1] + 1) or (has == had and may_keep_epoch)
    else:
        is_right = has == last.given
    if not is_right:
        return f", but epoch {has[1]} of producer {has[0]} must not follow epoch {had[1]} of producer {had[0]}"
    dropped = [partition for partition in last.partitions if last.state == ONGOING and partition not in now.partitions]
    return f" and forgets its partition {dropped[0]}" if dropped else ""


# ---------------------------------------------------------------- answers


def _committed(turn: Turn, state: State, transactional_id: str, message: object) -> TransactionState | None:
    """The last record of this id that was committed when the coordinator sent the message."""
    replica = replica_for(state, TRANSACTION, transactional_id)
    if replica is None:
        return None
    found, _ = last_record(replica, f"transaction {transactional_id}", committed_when_sent(turn, replica, message))
    return found if isinstance(found, TransactionState) else None


def _on_record(now: TransactionState | None) -> str:
    if now is None:
        return "it has no committed record of that transactional id"
    return f"the last committed state is {now.state}, in epoch {now.producer_epoch} of producer {now.producer_id}"


def _gives_an_epoch(
    turn: Turn, state: State, request: InitProducerIdRequest, response: InitProducerIdResponse
) -> str | None:
    if response.error is not Error.NONE or not request.transactional_id:
        return None
    now = _committed(turn, state, request.transactional_id, response)
    is_right = now is not None and now.given == (response.producer_id, response.producer_epoch) and now.state != ONGOING
    return None if is_right else f"to use producer epoch {response.producer_epoch}, but {_on_record(now)}"


def _adds(
    turn: Turn, state: State, request: AddPartitionsToTxnRequest | AddOffsetsToTxnRequest, response: Response
) -> str | None:
    if response.error is not Error.NONE:
        return None
    now = _committed(turn, state, request.transactional_id, response)
    if now is None or (now.state, *now.given) != (ONGOING, request.producer_id, request.producer_epoch):
        return f"that its transaction is open in epoch {request.producer_epoch}, but {_on_record(now)}"
    added = (
        request.partitions
        if isinstance(request, AddPartitionsToTxnRequest)
        else (partition_of(state, GROUP, request.group),)
    )
    for partition in added:
        if partition not in now.partitions:
            where = write_partition(partition) if partition else "the group's offsets partition"
            return f"that {where} is part of its transaction, but has no committed record of that"
    return None


def _ends(turn: Turn, state: State, request: EndTxnRequest, response: EndTxnResponse) -> str | None:
    if response.error is not Error.NONE:
        has_waited = type(received(turn)) not in (EndTxnRequest, AllocateProducerIdsResponse)
        if has_waited and response.error not in IN_DOUBT:
            return f"that it refuses to end the transaction ({response.error.name}), but has written the decision"
        return None
    now = _committed(turn, state, request.transactional_id, response)
    who = request.producer_id, request.producer_epoch
    states = (PREPARE_COMMIT, COMPLETE_COMMIT) if request.committed else (PREPARE_ABORT, COMPLETE_ABORT)
    if now is not None and now.state in states and now.given == (response.producer_id, response.producer_epoch):
        keeps_epoch = state.settings.transaction_version == 1 or request.keeps_epoch
        if who == now.last or (keeps_epoch and who == now.given):
            return None
    ended = "committed" if request.committed else "aborted"
    return f"that its transaction of epoch {request.producer_epoch} is {ended}, but {_on_record(now)}"


def _confirms_markers(
    turn: Turn, state: State, request: WriteTxnMarkersRequest, response: WriteTxnMarkersResponse
) -> str | None:
    """While a response waits for one partition, another may lose its records, or get the next marker."""
    is_direct = received(turn) == request
    for entry in response.partitions if is_direct or len(response.partitions) == 1 else ():
        replica = state.replicas.get(entry.partition)
        if replica is None or entry.error is not Error.NONE:
            continue
        if replica.producers.epoch_of(request.producer_id) < request.producer_epoch:
            where = write_partition(entry.partition)
            return f"that {where} has the marker of producer {request.producer_id}, but has not written it"
        for batch in replica.log.batches[replica.log.place_of(replica.high_watermark) :]:
            identity = batch.producer_id, batch.producer_epoch, batch.base_sequence
            is_it = batch.control and identity == (request.producer_id, request.producer_epoch, request.sequence)
            if is_it and state.settings.transaction_version == 2:
                producer = request.producer_id
                where = write_partition(entry.partition)
                return f"that {where} has the marker of producer {producer}, but it is not committed"
    return None
