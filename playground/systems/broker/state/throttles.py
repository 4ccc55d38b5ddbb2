"""Lifts the replication quotas for the final checks, as an operator does by repeating a reassignment at a higher rate.

A throttled reassignment may never finish, because the traffic of the in-sync replicas can use up its quota. That is no
fault of the cluster.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.replication.throttling import UNTHROTTLED, rates_of
from algorithms.broker.topics import TopicPartition
from algorithms.units import SECOND
from playground.language import write_command
from playground.model import Ask, Named
from playground.systems.broker import lookup
from playground.systems.broker.language.verbs import Reassign

if TYPE_CHECKING:
    from playground.system_api import Running

RETRY_INTERVAL = 10 * SECOND
"""A request can fail while the cluster is still recovering, so it is repeated after this time."""


class ThrottleLifter:
    """The requests with which one settle phase lifts the quotas of one service."""

    def __init__(self, session: Running, service: str) -> None:
        self._session = session
        self._service = service
        self._retry_at: dict[TopicPartition, int] = {}

    def lift(self) -> None:
        """Repeat each throttled reassignment without a limit, unless that was requested recently."""
        world = self._session.world
        image = lookup.newest_image(world, self._service)
        if image is None:
            return
        settings = next(iter(lookup.brokers(world, self._service).values())).settings
        for partition, record in image.partitions.items():
            is_throttled = any(rates_of(record, settings))
            if is_throttled and world.now >= self._retry_at.get(partition, world.now):
                self._retry_at[partition] = world.now + RETRY_INTERVAL
                self._repeat(record)

    def _repeat(self, record: PartitionRecord) -> None:
        target = tuple(Named(name) for name in record.replicas if name not in record.removing)
        request = Reassign(record.partition, target, UNTHROTTLED)
        self._session.do(write_command(Ask(request, None, self._service)), "the settle phase")
