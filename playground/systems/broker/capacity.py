"""What work costs among brokers: each replica pays for its copy, and the leader for each follower and consumer.

Brokers drop nothing. A producer sends a broker only a few records at a time, so the queue builds up in the producer.
"""

from collections.abc import Iterator, Mapping
from math import ceil
from typing import Any

from algorithms.broker.messages.data import FetchResponse, ProduceRequest, TransferDone
from algorithms.broker.replication.catch_up import count_records
from algorithms.units import MS, SECOND
from nodes.work import PASSING_ON, Context, Cost, Prices
from playground.model import ServiceSpec, Spec, senders_to
from playground.system_api import Capacity, stated
from playground.systems.broker.gauges import BrokerGauges
from playground.systems.broker.workload import BrokerWorkload

FEWEST_IN_FLIGHT = 3
IN_FLIGHT_SHARE = 6
"""The records in flight at one broker are the work for one part in this many of the `request_timeout`. With more, the
followers' fetches would queue behind them until requests time out, and are sent again."""
LONGEST_IN_FLIGHT = 300 * MS
"""A limit on that work, for the long timeouts of production."""
SMALLEST_BUFFER = 30
BUFFER_SHARE = 6
"""A producer's buffer holds a broker's work for one part in this many of the `delivery_timeout`."""


def _produced(message: ProduceRequest, context: Context) -> Cost:
    return Cost(copies=sum(len(part.batch.records) for part in message.batches), waits=True)


def _copied(message: FetchResponse, context: Context) -> Cost:
    new, old = count_records(message.partitions)
    return Cost(copies=new, bulk=PASSING_ON * old, waits=new > 0)


def _served(message: FetchResponse, context: Context) -> Cost:
    new, old = count_records(message.partitions)
    if context.is_peer_a_server:
        return Cost(passing_on=PASSING_ON * new, bulk=PASSING_ON * old)
    return Cost(passing_on=PASSING_ON * (new + old))


def _transfer_done(message: TransferDone, context: Context) -> Cost:
    return Cost(waits_for_bulk=True)


class BrokerCapacity(Capacity):
    prices = Prices(
        receiving={ProduceRequest: _produced, FetchResponse: _copied, TransferDone: _transfer_done},
        sending={FetchResponse: _served},
    )
    applies_throttle_itself = True  # Only a broker knows which of its transfers belong to a reassignment.
    gauges = BrokerGauges
    workload = BrokerWorkload(keys=240)

    def server_values(self, service: ServiceSpec, spec: Spec) -> Mapping[str, Any]:
        """A response to a replica that is catching up has a fifth of a second's work."""
        records_per_second = spec.load.capacity / PASSING_ON
        values = {"catch_up_records": ceil(records_per_second / 5)}
        if spec.load.transfer_throttle:
            values["reassignment_records"] = spec.load.transfer_throttle
        return values

    def client_values(self, client: Any, service: ServiceSpec, spec: Spec) -> Mapping[str, Any]:
        capacity = spec.load.capacity
        producers = max(1, senders_to(spec, service.name))
        time_in_flight = min(client.request_timeout // IN_FLIGHT_SHARE, LONGEST_IN_FLIGHT)
        in_flight = max(FEWEST_IN_FLIGHT, capacity * time_in_flight // (SECOND * producers))
        buffer = max(SMALLEST_BUFFER, capacity * client.delivery_timeout // (SECOND * BUFFER_SHARE))
        return stated(
            records_in_flight=client.records_in_flight or in_flight,
            buffer_records=client.buffer_records or buffer,
            retries=spec.load.retries,
            retry_backoff=spec.load.retry_backoff,
        )

    def even_start(self, service: ServiceSpec, spec: Spec, asked: Mapping[str, Any]) -> Iterator[str]:
        """Consumers that take no time. If the user has chosen the keys, those choose the partitions."""
        yield f"{service.name}.client.process_time=0ms"
        yield f"{service.name}.client.max_poll_records=500"
        if any(f"workload.{service.name}.{name}" in asked for name in ("keys", "skew")):
            yield f"workload.{service.name}.round_robin=0"

    def why_ignored(self, key: str, service: ServiceSpec) -> str:
        if key in ("shed_after", "retry_budget"):
            return "brokers apply backpressure to producers instead of dropping requests"
        return ""


CAPACITY = BrokerCapacity()
