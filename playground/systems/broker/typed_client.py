"""`cluster.broker`: the client with which a test creates topics, produces records and reads them."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import suppress
from typing import Literal

from algorithms.broker import commands
from algorithms.broker.errors import Error
from algorithms.broker.topics import TopicConfig, TopicPartition, is_topic_name, write_partition
from algorithms.units import SECOND
from playground.io import COUNT, NODES, BadInput
from playground.systems.broker import lookup
from playground.systems.broker.language.verbs import OFFSETS
from playground.systems.broker.settings import PARTITIONS
from playground.systems.broker.typed_consumer import Consumer, TopicRecord, record_of, settings_of
from playground.typed_clients import LEADER_WAIT, RequestFailed, ServiceClient, block, checked_number, checked_text

LONGEST_START = 5 * SECOND
"""A broker that has not registered by then is kept from it by a fault."""


class BrokerClient(ServiceClient):
    """The client in `cluster.broker`, which acts as a Kafka admin client, idempotent producer and consumer. Keys and
    values are strings.
    """

    kind = "broker"

    async def create_topic(
        self, topic: str, *, partitions: int = 1, replicas: int | None = None, min_insync_replicas: int | None = None
    ) -> None:
        """Create a topic. Arguments that are None default to the brokers' settings. Fails with `TOPIC_ALREADY_EXISTS`
        if the topic exists.
        """
        if min_insync_replicas is not None:
            min_insync_replicas = checked_number(min_insync_replicas, "min_insync_replicas", NODES)
        request = commands.CreateTopic(
            topic=_topic(topic),
            partitions=checked_number(partitions, "partitions", PARTITIONS),
            replicas=0 if replicas is None else checked_number(replicas, "replicas", NODES),
            config=TopicConfig(min_insync_replicas=min_insync_replicas),
        )
        await self._brokers_started()
        await self._caller.request(request)

    async def produce(
        self,
        topic: str,
        value: str | None,
        *,
        key: str = "",
        partition: int | None = None,
        acks: Literal[0, 1, "all"] | None = None,
    ) -> TopicRecord:
        """Produce a record to `partition`, or else to the partition of its key. Returns the record with its offset (-1
        with acks=0). All records without a key go to the same partition.
        """
        if acks is not None and str(acks) not in ("0", "1", "all"):
            raise BadInput(f'acks must be 0, 1 or "all", not {acks!r}')
        request = commands.ProduceRecord(
            topic=_topic(topic),
            key=checked_text(key, "a key"),
            value=None if value is None else checked_text(value, "a record's value"),
            partition=None if partition is None else checked_number(partition, "partition", COUNT),
            acks="" if acks is None else str(acks),
        )
        await self._brokers_started()
        produced = await self._caller.request(request)
        return record_of(commands.Consumed(produced.partition, produced.offset, request.key, request.value))

    async def fetch(self, topic: str, partition: int = 0, *, offset: int | None = None) -> list[TopicRecord]:
        """Read one partition from `offset`, or from its start, up to its high watermark. It needs no consumer group,
        and waits for a failover to complete.
        """
        place = _partition(topic, partition)
        position = -1 if offset is None else checked_number(offset, "offset", OFFSETS)
        records: list[TopicRecord] = []
        await self._brokers_started()
        while True:
            polled = await self._read(commands.ReadPartition(place, position))
            records += map(record_of, polled.records)
            if len(polled.records) < settings_of(self._caller).max_poll_records:
                return records
            position = records[-1].offset + 1

    async def _read(self, request: commands.ReadPartition) -> commands.Polled:
        """The machine gives up sooner than a fail-over ends, while Kafka's consumer waits for `default_api_timeout`."""
        deadline = self._host.now + settings_of(self._caller).default_api_timeout
        while True:
            try:
                polled: commands.Polled = await self._caller.read(request)
                return polled
            except RequestFailed as error:
                if self._host.now >= deadline or error.reason != Error.LEADER_NOT_AVAILABLE.words():
                    raise

    @block
    async def consumer(self, *topics: str, group: str | None = None) -> AsyncIterator[Consumer]:
        """Consume topics for the duration of the block, as a member of `group` or as a standalone consumer. The block
        starts once partitions are assigned.
        """
        if not topics:
            raise BadInput('a consumer needs a topic, as in consumer("orders", group="billing")')
        name = "" if group is None else checked_text(group, "a group")
        kind = commands.ConsumeWithoutAutoStore if name else commands.Consume
        subscription = kind(tuple(map(_topic, topics)), name)
        await self._brokers_started()
        consumer = Consumer(self._caller, subscription)
        async with consumer.running():
            yield consumer

    async def committed(self, group: str, topic: str, partition: int = 0) -> int | None:
        """Return the group's committed offset for a partition, or None if the group has not committed one or currently
        has no coordinator.
        """
        place = _partition(topic, partition)
        await self._host.sleep(0)
        found = lookup.group_and_coordinator(self._session.world, self.service, checked_text(group, "a group"))
        committed = found[0].offsets.get(place) if found else None
        return committed.offset if committed else None

    async def leader(
        self, topic: str, partition: int = 0, *, other_than: str | None = None, within: float = LEADER_WAIT
    ) -> str:
        """Wait until a running broker leads the partition, and return it. Raises TimeoutError."""
        place = _partition(topic, partition)
        world = self._session.world

        def running_leader() -> str | None:
            record = lookup.record_of(world, self.service, place)
            if record is None or lookup.leading_replica(world, self.service, place) is None:
                return None
            return record.leader

        return await self._leader(running_leader, write_partition(place), other_than, within)

    async def _brokers_started(self) -> None:
        """Before the first topic, wait for the running brokers to register, as the setup of a test with Kafka would.

        A topic that is created during the boot has only one replica in sync, so its first fail-over finds no leader.
        """
        world = self._session.world

        def have_started() -> bool:
            image = lookup.newest_image(world, self.service)
            if image is None:
                return False
            running = [name for name, state in lookup.brokers(world, self.service).items() if state.is_broker]
            return bool(image.topics) or all(broker in image.active_brokers() for broker in running)

        if world.now < LONGEST_START:
            with suppress(TimeoutError):
                await self._host.until(have_started, LONGEST_START - world.now)


def _topic(topic: object) -> str:
    name = checked_text(topic, "a topic")
    if not is_topic_name(name):
        raise BadInput(f'{name!r} is no name for a topic; Kafka allows up to 249 letters, digits, ".", "_" and "-"')
    return name


def _partition(topic: str, partition: int) -> TopicPartition:
    return TopicPartition(_topic(topic), checked_number(partition, "partition", COUNT))


CLIENT = BrokerClient
