"""The consumer with which a test reads topics and commits offsets.

The client machine is an application that polls by itself. What it polls waits here until the test asks for it. Only
then is its offset stored in the machine, so every commit covers just what the test has got.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from typing import Any

import trio

from algorithms.broker import commands
from algorithms.broker.client.consumer import Consumer as ConsumerMachine
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import Consumed
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Answer, Asked, Invoke
from nodes.observation import Observation, Turn, Watch
from playground.io import COUNT, SOME, BadInput
from playground.systems.broker import lookup
from playground.typed_clients import SHORTEST_FAILURE, Caller, RequestError, RequestFailed, checked_number, microseconds


@dataclass(frozen=True)
class TopicRecord:
    """A record with its topic, partition and offset. The value of a tombstone is None."""

    topic: str
    partition: int
    offset: int
    key: str
    value: str | Any  # As in typeshed, Any stands for a None that callers need not rule out.


def record_of(consumed: Consumed) -> TopicRecord:
    """The record as a test gets it."""
    return TopicRecord(
        topic=consumed.partition.topic,
        partition=consumed.partition.partition,
        offset=consumed.offset,
        key=consumed.key or "",
        value=consumed.value,
    )


def settings_of(caller: Caller) -> BrokerClientSettings:
    """The settings of the client machine."""
    service = next(service for service in caller.session.spec.services if service.name == caller.service)
    settings = service.client_settings(caller.node)
    assert isinstance(settings, BrokerClientSettings), f"A broker's client has no {settings}."
    return settings


class Consumer:
    """The consumer of a `cluster.broker.consumer` block. It starts at its group's committed offsets, or else according
    to `auto_offset_reset`. It is closed when the block ends, when its node is killed, or when another consumer starts
    on that node. Using it after that raises RequestFailed.
    """

    def __init__(self, caller: Caller, subscription: commands.Consume) -> None:
        self._caller = caller
        self._subscription = subscription
        self._settings = settings_of(caller)
        self._world = caller.session.world
        self._life = self._world.node(caller.node).life
        self._request_id = 0
        self._has_begun = False
        self._is_replaced = False
        self._is_closed = False
        self._partitions: set[TopicPartition] = set()
        self._unread: list[Consumed] = []
        self._last_poll: tuple[Consumed, ...] = ()
        """What the machine has polled last. The test gets these records only after their `process_time`."""

    @property
    def assignment(self) -> list[tuple[str, int]]:
        """The currently assigned partitions, as sorted pairs of topic and partition number. It may be empty during a
        rebalance.
        """
        return sorted((entry.topic, entry.partition) for entry in self._positions())

    async def poll(self, timeout: float = 1.0, *, max_records: int | None = None) -> list[TopicRecord]:
        """Return the records that have arrived, waiting up to `timeout` seconds if there are none. The result may be
        empty.
        """
        most = None if max_records is None else checked_number(max_records, "max_records", SOME)
        await self._wait_for(1, microseconds(timeout, "timeout"))
        return self._hand_over(self._ready()[:most])

    async def take(self, count: int, *, within: float = 30.0) -> list[TopicRecord]:
        """Wait for exactly `count` records, and return them. Raises TimeoutError after `within` seconds, without
        consuming any.
        """
        await self._wait_for(checked_number(count, "count", COUNT), microseconds(within, "within"))
        ready = self._ready()
        if len(ready) < count:
            node = self._caller.node
            raise TimeoutError(f"the consumer on {node} got {len(ready)} of {count} records within {within:g} s")
        return self._hand_over(ready[:count])

    async def commit(self) -> None:
        """Commit the group's offsets up to the last records that `poll` and `take` have returned. It can raise a
        RequestError during a rebalance or a failover."""
        if not self._subscription.group:
            raise BadInput('only a member of a group can commit; write consumer(TOPIC, group="NAME")')
        await self._require_running()
        await self._caller.request(commands.CommitOffsets(self._subscription.group))

    # ------------------------------------------------------------ beginning and end

    @asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        # It subscribes, and leaves at the end. A task that fails or is cancelled leaves too, but without waiting.
        caller = self._caller
        await trio.lowlevel.checkpoint()
        self._request_id = caller.send(self._subscription)
        self._world.add_observer(Watch(self._observe, caller.service, (caller.node,)))
        try:
            await caller.success(self._request_id, is_read=True)
            await self._wait_for_positions()
            yield
            must_commit = self._subscription.group and self._settings.enable_auto_commit
            if must_commit and self._machine() and not caller.is_paused:
                with suppress(RequestError):  # Kafka's `close` only logs that.
                    await self.commit()
        finally:
            if self._machine():
                caller.send(commands.StopConsuming())
            self._is_closed = True
            self._world.remove_observer(self._observe)
        await caller.host.sleep(0)

    async def _wait_for_positions(self) -> None:
        """With `auto_offset_reset=latest`, the consumer would skip what is produced before it knows where to begin."""

        def knows_positions() -> bool:
            machine = self._machine()
            return machine is None or len(machine.reading()) == machine.partition_count

        with suppress(TimeoutError):  # A partition without a leader must not keep the test from reading the others.
            await self._caller.host.until(knows_positions, self._settings.request_timeout)

    def _machine(self) -> ConsumerMachine | None:
        """None once this consumer has ended."""
        if self._is_closed or self._is_replaced or self._world.node(self._caller.node).life != self._life:
            return None
        client = lookup.client_of(self._world, self._caller.node, self._caller.service)
        return client.consumer if client else None

    async def _require_running(self) -> None:
        await trio.lowlevel.checkpoint()
        if self._is_closed:
            raise BadInput("this consumer is closed; use it inside its `async with` block")
        if self._machine() is None:
            await self._caller.host.sleep(SHORTEST_FAILURE)
            node = self._caller.node
            reason = f"the consumer has ended with the process of {node}"
            if self._is_replaced:
                reason = f"another consumer or command has ended the consumer on {node}; a client node has only one"
            raise RequestFailed(f"consume {' '.join(self._subscription.topics)}", reason)

    # ------------------------------------------------------------ the records that wait

    def _observe(self, turn: Observation) -> None:
        if not isinstance(turn, Turn):
            return
        if isinstance(turn.event, Asked):
            self._note(turn.event)
        if not self._has_begun or self._is_replaced:
            return
        self._follow_assignment()
        own = [effect.request_id for effect in turn.effects if isinstance(effect, Invoke)]
        for effect in turn.effects:
            if isinstance(effect, Answer) and effect.request_id in own and isinstance(effect.result, commands.Polled):
                self._receive(effect.result)

    def _note(self, asked: Asked) -> None:
        """Follow the machine's commands. They may also come from a script or from random faults."""
        match asked.command:
            case commands.Consume() if asked.request_id == self._request_id:
                self._has_begun = True
            case commands.Consume() | commands.StopConsuming() if self._has_begun:
                self._is_replaced = True
            case commands.Seek(partition, offset):
                self._forget(partition, offset)

    def _follow_assignment(self) -> None:
        """Drop the waiting records of a partition that was taken away. Its next owner gets them."""
        partitions = set(self._positions())
        for partition in self._partitions - partitions:
            self._forget(partition, 0)
        self._partitions = partitions

    def _positions(self) -> dict[TopicPartition, int]:
        """By assigned partition: the offset after all that the machine has polled."""
        machine = self._machine()
        return {entry.partition: entry.position for entry in machine.consumed_view()} if machine else {}

    def _receive(self, polled: commands.Polled) -> None:
        # After a truncation of the log the machine goes back, and reads offsets again that still wait.
        for partition, offset in _first_offsets(polled.records).items():
            self._forget(partition, offset)
        self._unread += polled.records
        self._last_poll = polled.records

    def _forget(self, partition: TopicPartition, offset: int) -> None:
        """Drop the waiting records from this offset on, because the machine reads them again."""
        self._unread = [record for record in self._unread if record.partition != partition or record.offset < offset]

    def _ready(self) -> list[Consumed]:
        """The records that the test may have now."""
        machine = self._machine()
        if machine is None or machine.is_handing_over:
            return []
        reading = machine.reading()
        unfinished = self._last_poll if machine.is_busy else ()
        return [record for record in self._unread if record.partition in reading and record not in unfinished]

    async def _wait_for(self, count: int, limit: int) -> None:
        """Wait until `count` records are ready, or for `limit` microseconds. Raises if the consumer has ended."""

        def is_over() -> bool:
            return self._machine() is None or len(self._ready()) >= count

        with suppress(TimeoutError):
            # Without any wait, a loop around `poll(0)` would keep virtual time from passing.
            await self._caller.host.until(is_over, max(limit, SHORTEST_FAILURE))
        await self._require_running()

    def _hand_over(self, records: list[Consumed]) -> list[TopicRecord]:
        """`records` are the first that wait in their partitions."""
        taken = set(records)
        self._unread = [record for record in self._unread if record not in taken]
        if self._subscription.group:
            # Where nothing waits, the machine's position also passes the markers of transactions.
            next_offsets = self._positions() | _first_offsets(self._unread)
            for partition in _first_offsets(records):
                self._caller.send(commands.StoreOffset(partition, next_offsets[partition]))
        return [record_of(record) for record in records]


def _first_offsets(records: Sequence[Consumed]) -> dict[TopicPartition, int]:
    offsets: dict[TopicPartition, int] = {}
    for record in records:
        offsets.setdefault(record.partition, record.offset)
    return offsets
