"""The invariant of a producer's retries: a leader must be able to recognise a batch that it has appended (KIP-98).

Clients notice a changed retry only if the first attempt was really appended. This check needs only the doubt.
"""

from __future__ import annotations

from algorithms.broker.client.accumulator import Batch
from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.errors import Error
from algorithms.broker.messages import ProduceRequest, ProduceResponse
from algorithms.broker.records import RecordBatch
from algorithms.machine import Event, Received, TimerFired

APPENDED = (Error.REQUEST_TIMED_OUT, Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND)
NOT_IN_THE_LOG = (Error.OUT_OF_ORDER_SEQUENCE_NUMBER, Error.UNKNOWN_PRODUCER_ID, Error.INVALID_PRODUCER_EPOCH)


class Attempts:
    """Follows the batches of one life of a client."""

    def __init__(self, machine: BrokerClient) -> None:
        self._machine = machine
        self.requests: dict[int, tuple[Batch, ...]] = {}
        """By correlation id: the batches of requests that have not ended."""
        self._sent: dict[Batch, RecordBatch] = {}
        """The last attempt of each batch."""
        self._unanswered: set[Batch] = set()
        """The batches with an attempt that may have been appended."""
        self._turned_away: set[Batch] = set()
        """The batches that a broker has refused, though it may have appended a duplicate while it led."""

    def sends(self, request: ProduceRequest) -> str:
        """What is wrong with this attempt; empty if nothing is."""
        in_flight, wrong = self._machine.producer.sender.requests.get(request.correlation_id), ""
        if in_flight is None:
            return wrong
        self.requests[request.correlation_id] = in_flight.batches
        for batch, each in zip(in_flight.batches, request.batches, strict=True):
            before, self._sent[batch] = self._sent.get(batch), each.batch
            if before is None or before == each.batch:
                continue
            if before.records != each.batch.records:
                wrong = f"retries a batch for {each.partition} with different records"
            elif batch in self._unanswered or batch in self._turned_away:
                wrong = f"gives a new sequence number to a batch for {each.partition} that may have been written"
        return wrong

    def take_end(self, event: Event) -> None:
        """Note the request that this event ends, by its first answer or by its timeout."""
        if type(event) is TimerFired and event.name.startswith("request "):
            self._unanswered.update(self.requests.pop(int(event.name.removeprefix("request ")), ()))
        elif type(event) is Received and type(response := event.message) is ProduceResponse:
            is_own = response.client_id == self._machine.session.client_id
            batches = self.requests.pop(response.correlation_id, ()) if is_own else ()
            for batch, answer in zip(batches, response.partitions, strict=False):
                if answer.error is Error.NONE:
                    self._sent.pop(batch, None)
                elif answer.error in APPENDED or answer.base_offset >= 0:
                    self._unanswered.add(batch)
                elif answer.error in NOT_IN_THE_LOG:
                    self._turned_away.discard(batch)
                elif answer.error is not Error.NOT_ENOUGH_REPLICAS:
                    self._turned_away.add(batch)
