"""Kafka's consumer delivers its fetches in the order of their arrival, so a slow one starves no partition.

In Kafka's source, that is in `FetchCollector.collectFetch` and `AbstractFetch.prepareFetchRequests`.
"""

from __future__ import annotations

from collections.abc import Iterable

from algorithms.broker.client.fetcher import Fetcher
from algorithms.broker.client.positions import Position
from algorithms.broker.tcp.client import JavaClient
from algorithms.broker.tcp.consumer import JavaConsumer


class QueueingFetcher(Fetcher):
    """A partition's buffer holds the records of one fetch at most, which arrived at its `served_at`."""

    def in_order_of_delivery(self) -> Iterable[Position]:
        return sorted(self.positions.values(), key=lambda position: position.served_at)

    def _with_room(self) -> list[Position]:
        """A broker is asked only when all its partitions are drained. Kafka's fetch session would drop the others."""
        positions = self.positions.values()
        busy = [self._source(position) for position in positions if position.buffer and not position.is_revoked]
        return [position for position in positions if self._source(position) not in busy] if busy else list(positions)


class QueueingConsumer(JavaConsumer):
    fetcher_type = QueueingFetcher


class QueueingClient(JavaClient):
    consumer_type = QueueingConsumer
