"""The partitions as the broker's shards: which ones a request needs."""

from collections.abc import Iterator

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client.partitioner import partition_of_key
from algorithms.broker.commands import ProduceRecord, ProduceRecords, ReadPartition, Transact
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.machine import Record
from playground.health import Past
from playground.systems.broker.lookup import client_of


def partitions_of(timeline: Past, client: str, request_id: int, command: Record) -> tuple[str, ...]:
    """The partitions that a request needs, as far as they are known when it begins."""
    records: tuple[ProduceRecord, ...]
    match command:
        case ReadPartition(partition):
            return (write_partition(partition),)
        case ProduceRecord():
            records = (command,)
        case ProduceRecords(records) | Transact(records):
            pass
        case _:
            return ()
    found = [partition for record in records for partition in _chosen(timeline, record)]
    machine = client_of(timeline.servers.world, client, timeline.servers.service)
    if machine is not None and len(found) < len(records):
        found += _placed(machine, request_id)
    return tuple(dict.fromkeys(map(write_partition, found)))


def _chosen(timeline: Past, record: ProduceRecord) -> Iterator[TopicPartition]:
    """The partition that the record names, or that its key chooses. The timeline remembers the newest metadata."""
    count = len(timeline.memory.of_topic(record.topic)) if timeline.memory is not None else 0
    if record.partition is not None and record.partition < count:
        yield TopicPartition(record.topic, record.partition)
    elif record.partition is None and record.key is not None and count:
        yield TopicPartition(record.topic, partition_of_key(record.key, count))


def _placed(client: BrokerClient, request_id: int) -> Iterator[TopicPartition]:
    """Where the producer has just put the records of a request. Without a key, that is its own choice."""
    accumulator = client.producer.accumulator
    for batches in (*accumulator.queues.values(), *accumulator.in_flight.values()):
        if batches and batches[-1].asks[-1].request_id == request_id:
            yield batches[-1].partition
