"""The invariants of producing: a leader keeps each producer's batches in order, and no append is denied (KIP-98).

Clients notice a gap in the sequences only if the missing batch comes later, and a denied append only if the producer
then gives up.
"""

from itertools import islice

from algorithms.broker.client.accumulator import Batch
from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.log.partition_log import PartitionLog
from algorithms.broker.log.producers import SEQUENCES
from algorithms.broker.messages import ProduceRequest
from algorithms.broker.replication.produce import is_lenient
from algorithms.broker.state import State
from algorithms.broker.topics import write_partition
from algorithms.machine import Append
from nodes.observation import Turn
from nodes.world import World
from playground.checks import source_of
from playground.systems.broker.checks.metadata_changes import Broken
from playground.systems.broker.lookup import client_of

LOOK_BACK = 100
"""How many batches are searched for the previous one of a producer."""


class Appends:
    def __init__(self, world: World, service: str, broken: Broken) -> None:
        self._world = world
        self._service = service
        self._broken = broken
        self.awaited: dict[str, tuple[BrokerClient, dict[int, list[Batch]]]] = {}
        """By client node: its machine, and for each request that it still waits for, the batches that were appended."""

    def produced(self, turn: Turn, state: State, request: ProduceRequest) -> None:
        """Check a turn in which a broker has received batches."""
        written = [effect.journal for effect in turn.effects if type(effect) is Append]
        replicas = (state.leading(batch.partition) for batch in request.batches)
        appended = {
            replica.partition: replica.log
            for replica in replicas
            if replica is not None and replica.log.journal in written
        }
        if state.now <= state.settings.producer_id_expiration and state.settings.truncation == "leader_epoch":
            for partition, log in appended.items():
                if wrong := _out_of_order(log, is_lenient(state, log.batches[-1])):
                    where = write_partition(partition)
                    what = f"appends a batch of producer {log.batches[-1].producer_id} to {where} {wrong}"
                    self._broken(turn.node, what, "KIP-98")
        source = source_of(turn)
        number = request.correlation_id
        client = client_of(self._world, source, self._service)
        if client is None or client.session.client_id != request.client_id:
            return
        if (in_flight := client.producer.sender.requests.get(number)) is not None:
            if source not in self.awaited or self.awaited[source][0] is not client:
                self.awaited[source] = client, {}
            requests = self.awaited[source][1]
            # Of two copies of a request, one may be appended and the other rightly refused.
            is_copy = number in requests
            requests[number] = [] if is_copy else [batch for batch in in_flight.batches if batch.partition in appended]

    def client_turn(self, node: str) -> None:
        """Check a turn of a client in `awaited`. It must know that a batch may be written, if it was."""
        client, requests = self.awaited[node]
        for number in [*requests]:
            for batch in () if number in client.producer.sender.requests else requests.pop(number):
                if not batch.is_done and not batch.perhaps_written:
                    where = write_partition(batch.partition)
                    what = f"believes that its batch for {where} was not written, but the leader appended it"
                    self._broken(node, what, "KIP-98")
        if not requests or client_of(self._world, node, self._service) is not client:
            del self.awaited[node]


def _out_of_order(log: PartitionLog, may_begin_anywhere: bool) -> str:
    """How the last batch fails to follow the previous one of its producer; empty if it follows or that is unknown."""
    batch = log.batches[-1]
    if batch.producer_id < 0 or batch.base_sequence < 0:
        return ""
    reached = batch.base_offset
    expected = 0
    for earlier_batch in islice(reversed(log.batches), 1, LOOK_BACK):
        if earlier_batch.next_offset != reached:
            return ""
        reached = earlier_batch.base_offset
        if earlier_batch.producer_id != batch.producer_id:
            continue
        if earlier_batch.producer_epoch > batch.producer_epoch:
            return (
                f"with producer epoch {batch.producer_epoch}, after a batch with epoch {earlier_batch.producer_epoch}"
            )
        if earlier_batch.producer_epoch < batch.producer_epoch:
            reached = log.start_offset
            break
        if not earlier_batch.control and earlier_batch.base_sequence >= 0:
            reached = 0
            expected = earlier_batch.last_sequence + 1
            break
    is_free = not expected and (log.start_offset > 0 or may_begin_anywhere)
    is_wrong = not reached and not is_free and batch.base_sequence != expected % SEQUENCES
    return f"with sequence number {batch.base_sequence}, though {expected} comes next" if is_wrong else ""
