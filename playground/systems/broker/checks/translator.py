"""Turns the requests of brokers' clients and their results into entries of a history."""

import msgspec

from algorithms import kv
from algorithms.broker.commands import (
    CommitOffsets,
    OffsetsCommitted,
    Poll,
    Polled,
    Produced,
    ProducedEach,
    ProduceRecord,
    ProduceRecords,
    ReadPartition,
    Transact,
    Transacted,
)
from algorithms.broker.topics import write_partition
from algorithms.machine import Failed, Ok, Record, Unknown
from playground import checks


class BrokerTranslator(checks.OperationTranslator):
    """Implements `history.Reading`. Records are listed as `topic/partition@offset`."""

    def call(self, command: Record) -> tuple[str, checks.Key, checks.Argument] | None:
        """The operation's name, key and argument. The key is a topic, a partition or a group."""
        match command:
            case ProduceRecord(topic, _, value):
                return "produce", topic, value
            case Transact(records) | ProduceRecords(records):
                topic = records[0].topic if records else ""
                values = _listed(tuple(record.value or "" for record in records))
                return "transact" if isinstance(command, Transact) else "produce", topic, values
            case ReadPartition(partition):
                return "read", str(partition), None
            case Poll(group):
                return "poll", group, None
            case CommitOffsets(group):
                return "commit", group, None
            case _:
                return None

    def outcome(self, command: Record, result: Record) -> tuple[str, checks.Value]:
        match result:
            case Produced(partition, offset):
                return "ok", f"{partition}@{offset}"
            case ProducedEach(ends):
                return _worst(ends), _listed(tuple(map(_end, ends)))
            case Transacted(produced):
                return "ok", _listed(tuple(f"{record.partition}@{record.offset}" for record in produced))
            case Polled(records):
                return "ok", _listed(tuple(f"{record.partition}@{record.offset} {record.value}" for record in records))
            case OffsetsCommitted(_, offsets):
                return "ok", _listed(tuple(f"{entry.partition}@{entry.offset}" for entry in offsets))
            case Ok():
                return "ok", None
            case _:
                return checks.without_result(result), None

    def details(self, command: Record, result: Record, message: Record) -> checks.Details:
        """Polls and commits of a group belong to one of its generations."""
        match result:
            case Polled(generation=generation) | OffsetsCommitted(generation=generation) if generation:
                return (("generation", generation),)
            case _:
                return ()


def _worst(ends: tuple[Produced | Failed | Unknown, ...]) -> str:
    """The outcome of several records: `info` if one is unknown, `fail` if all failed, otherwise `ok`."""
    if any(isinstance(result, Unknown) for result in ends):
        return "info"
    return "ok" if any(isinstance(result, Produced) for result in ends) else "fail"


def _end(end: Produced | Failed | Unknown) -> str:
    return f"{end.partition}@{end.offset}" if isinstance(end, Produced) else end.reason


def _listed(texts: tuple[str, ...]) -> checks.Compound:
    return checks.Compound(msgspec.json.encode(texts).decode())


def answer(outcome: Record) -> kv.Value:
    """Where a record was appended, or the values that were read, joined by `|`."""
    match outcome:
        case Produced(partition, offset):
            return f"{write_partition(partition)}@{offset}"
        case Polled(records):
            return "|".join(str(record.value) for record in records) or None
        case OffsetsCommitted():
            return "done"
        case _:
            raise AssertionError(f"a request of a broker's client ended with {outcome}")
