"""Reads and writes the requests to brokers and their clients."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec
from lark import Token

from algorithms import kv
from algorithms.broker import commands
from algorithms.broker.topics import TopicConfig, TopicPartition, write_partition
from algorithms.machine import Record, counted
from playground.io import (
    CLIENTS,
    COUNT,
    NODES,
    SIZE,
    TIME_OR_NONE,
    Range,
    brief,
    range_of,
    whole_in,
    write_duration,
    write_size,
)
from playground.language import GrammarError, Words, only_flags, quote, write_group, write_key, write_place
from playground.model import Ask, Group, Received, Request, Several
from playground.systems.broker.language import consumers
from playground.systems.broker.settings import PARTITIONS, RANGES

if TYPE_CHECKING:
    from playground.systems.broker.narration.ledger import BrokerLedger

CONFIG = {
    "min-isr": "min_insync_replicas",
    "cleanup": "cleanup_policy",
    "retention": "retention_time",
    "retention-bytes": "retention_bytes",
    "segment-bytes": "segment_bytes",
    "segment-time": "segment_time",
    "delete-retention": "delete_retention_time",
    "flush": "flush_messages",
    "max-bytes": "max_message_bytes",
    "unclean": "unclean_leader_election_enable",
}
"""The flags for a topic's settings, with the setting's name."""
TIMES = ("retention", "segment-time", "delete-retention")
OFFSETS = Range(0, 2**63 - 1)
CLEANUP = {"delete": "delete", "compact": "compact", "compact-delete": "compact,delete"}

Flags = dict[str, tuple[Token, Any]]


class Reassign(Record, frozen=True):
    """Move the partition to `replicas`, or cancel the move if there are none.

    `throttle` is in bytes a second; 0 means no limit. A new broker has `wait` to register (us).
    """

    partition: TopicPartition
    replicas: Group
    throttle: int = 0
    wait: int = 0


class LeaveGroup(Record, frozen=True):
    """Make the client leave this group. It is resolved to `StopConsuming`."""

    group: str


class AddConsumer(Record, frozen=True):
    """Make a client join the other consumers. It is resolved to `Consume`."""


class RemoveConsumer(Record, frozen=True):
    """Make a consumer leave. It is resolved to `StopConsuming`."""


class AddPartitions(Record, frozen=True):
    """Give a topic `count` more partitions; without a `topic`, the only one. It is resolved to `AlterTopic`."""

    count: int
    topic: str = ""


class Verbs(Words):
    """Builds requests from parse trees. Each method has the name of a grammar rule."""

    def flags(self, *parts: Any) -> Flags:
        found: Flags = {}
        for token, value in zip(parts[::2], parts[1::2], strict=True):
            name = str(token).removeprefix("--")
            if name in found:
                raise GrammarError(token, f"{token} is specified twice")
            found[name] = token, value
        return found

    def flag_word(self, token: Token) -> str:
        return str(token)

    def flag_all(self) -> str:
        return "all"

    def flag_delete(self) -> str:
        return "delete"

    def topics(self, *names: str) -> tuple[str, ...]:
        return names

    # ------------------------------------------------------------ topics

    def create_topic(self, topic: str, flags: Flags) -> Record:
        known = ("partitions", "replicas", *CONFIG)
        only_flags(flags, "topic create", known)
        partitions = _count(flags, "partitions", PARTITIONS)
        replicas = _count(flags, "replicas", NODES)
        return commands.CreateTopic(topic, partitions, replicas, _config(flags))

    def delete_topic(self, topic: str) -> Record:
        return commands.DeleteTopic(topic)

    def alter_topic(self, topic: str, flags: Flags) -> Record:
        only_flags(flags, "topic alter", ("partitions", *CONFIG))
        return commands.AlterTopic(topic, _config(flags), _count(flags, "partitions", PARTITIONS))

    def add_partitions(self, count: Token, topic: str | None) -> Record:
        return AddPartitions(self._count(count, PARTITIONS, "partitions"), topic or "")

    # ------------------------------------------------------------ producing and consuming

    def produce(self, topic: str, key: str, value: kv.Value, flags: Flags) -> Record:
        only_flags(flags, "produce", ("acks", "partition"))
        token, acks = flags.get("acks", (None, ""))
        if str(acks) not in ("", "0", "1", "all"):
            assert token is not None
            raise GrammarError(token, f"--acks must be 0, 1 or all, not {acks}")
        partition = _count(flags, "partition", OFFSETS) if "partition" in flags else None
        text = kv.text_of(value) if value is not None else None
        return commands.ProduceRecord(topic, key, text, partition, str(acks))

    def tombstone(self, topic: str, key: str, _: Token, flags: Flags) -> Record:
        return self.produce(topic, key, None, flags)

    def seek(self, partition: TopicPartition, offset: Token) -> Record:
        return commands.Seek(partition, self._offset(offset))

    def store_offset(self, partition: TopicPartition, offset: Token) -> Record:
        return commands.StoreOffset(partition, self._offset(offset))

    def delete_records(self, partition: TopicPartition, offset: Token) -> Record:
        return commands.DeleteRecords(partition, self._offset(offset))

    def _offset(self, token: Token) -> int:
        offset = self.integer(token)
        if offset < 0:
            raise GrammarError(token, f"the offset must be at least 0, not {offset}")
        return offset

    def stop_consuming(self) -> Record:
        return commands.StopConsuming()

    def consume(self, topics: tuple[str, ...], flags: Flags) -> Record:
        """Read a partition once, or topics continuously."""
        only_flags(flags, "consume", ("group", "offset", "auto-store"))
        auto_store = _auto_store(flags)
        if len(topics) == 1 and "/" in topics[0]:
            if "group" in flags:
                raise GrammarError(flags["group"][0], "a group subscribes to whole topics; remove the partition number")
            partition = read_partition(topics[0])
            if partition.partition < 0:
                raise GrammarError(
                    self.meta, f"{brief(topics[0])} is not a partition; expected TOPIC/N, such as orders/0"
                )
            offset = _count(flags, "offset", OFFSETS) if "offset" in flags else -1
            return commands.ReadPartition(partition, offset)
        if "offset" in flags:
            raise GrammarError(flags["offset"][0], f"--offset requires one partition, such as {topics[0]}/0")
        token, group = flags.get("group", (None, ""))
        if not isinstance(group, str):
            assert token is not None
            raise GrammarError(token, f"{group} is not a valid group name")
        return commands.Consume(topics, group) if auto_store else commands.ConsumeWithoutAutoStore(topics, group)

    def group_add(self, group: str, client: Token, topics: tuple[str, ...] | None) -> Ask:
        return Ask(commands.Consume(topics or (), group), self._node(client))

    def group_remove(self, group: str, client: Token) -> Ask:
        return Ask(LeaveGroup(group), self._node(client))

    def add_consumer(self, client: Token | None) -> Record:
        return Ask(AddConsumer(), self._node(client)) if client else AddConsumer()

    def remove_consumer(self, client: Token | None) -> Record:
        return Ask(RemoveConsumer(), self._node(client)) if client else RemoveConsumer()

    def add_consumers(self, count: Token) -> Record:
        return Several(AddConsumer(), self._count(count, CLIENTS, "consumers"))

    def remove_consumers(self, count: Token) -> Record:
        return Several(RemoveConsumer(), self._count(count, CLIENTS, "consumers"))

    def group_commit(self, group: str) -> Record:
        return commands.CommitOffsets(group)

    def transaction_end(self, word: Token) -> Record:
        match str(word):
            case "begin":
                return commands.BeginTransaction()
            case "commit":
                return commands.CommitTransaction()
            case _:
                return commands.AbortTransaction()

    def abort_hanging(self, partition: TopicPartition, flags: Flags) -> Record:
        only_flags(flags, "transaction abort", ("offset",))
        offset = _count(flags, "offset", OFFSETS) if "offset" in flags else -1
        return commands.AbortHangingTransaction(partition, offset)

    # ------------------------------------------------------------ partitions and brokers

    def topic_partition(self, token: Token) -> TopicPartition:
        text = self.quoted(token) if token.type == "STRING" else str(token)
        found = read_partition(text)
        if found.partition < 0:
            raise GrammarError(token, f"{token} is not a partition; expected TOPIC/N, such as orders/0")
        return found

    def reassign(self, partition: TopicPartition, replicas: Group, flags: Flags) -> Record:
        only_flags(flags, "reassign", ("throttle", "wait"))
        return Reassign(partition, replicas, _count(flags, "throttle", SIZE), _count(flags, "wait", TIME_OR_NONE))

    def cancel_reassignment(self, partition: TopicPartition) -> Record:
        return Reassign(partition, ())

    def elect(self, partition: TopicPartition, unclean: Token | None) -> Record:
        return commands.ElectLeader(partition, unclean is not None)


def _auto_store(flags: Flags) -> bool:
    if "auto-store" not in flags:
        return True
    token, value = flags["auto-store"]
    if not isinstance(value, bool):
        raise GrammarError(token, f"--auto-store must be true or false, not {value}")
    if "group" not in flags:
        raise GrammarError(token, "--auto-store needs --group, because only a group commits offsets")
    return value


def _count(flags: Flags, name: str, allowed: Range) -> int:
    """The flag's whole number; 0 if the flag is not given."""
    if name not in flags:
        return 0
    return _within(flags[name][0], name, flags[name][1], allowed)


def _within(token: Token, name: str, value: Any, allowed: Range) -> int:
    if not isinstance(value, int) or isinstance(value, bool) or value < allowed.least:
        raise GrammarError(token, f"--{name} must be an integer of at least {allowed.least}, not {brief(str(value))}")
    if value > allowed.most:
        raise GrammarError(token, f"--{name} must be at most {allowed.most}, not {value}")
    return value


def _config(flags: Flags) -> TopicConfig:
    found: dict[str, Any] = {}
    for name, setting in CONFIG.items():
        if name in flags:
            token, value = flags[name]
            found[setting] = _setting(token, name, value)
    return TopicConfig(**found)


def _setting(token: Token, name: str, value: Any) -> Any:
    if name == "cleanup":
        if value not in CLEANUP:
            raise GrammarError(token, f"--cleanup must be one of {', '.join(CLEANUP)}, not {value}")
        return CLEANUP[value]
    if name == "unclean":
        if not isinstance(value, bool):
            raise GrammarError(token, f"--unclean must be true or false, not {value}")
        return value
    return _within(token, name, value, range_of(RANGES, CONFIG[name], name in TIMES))


def read_partition(text: str) -> TopicPartition:
    """Read `orders/0`. The number is -1 if the text is not a partition's name."""
    topic, _, number = text.rpartition("/")
    partition = whole_in(number)
    if not topic or partition is None or partition not in COUNT:
        return TopicPartition(text, -1)
    return TopicPartition(topic, partition)


# ---------------------------------------------------------------- as text


def _partition(partition: TopicPartition) -> str:
    return write_place(write_partition(partition))


def _create(command: commands.CreateTopic) -> str:
    counts = _flag("partitions", command.partitions) + _flag("replicas", command.replicas)
    return f"topic create {write_key(command.topic)}{counts}{_configured(command.config)}"


def _alter(command: commands.AlterTopic) -> str:
    partitions = _flag("partitions", command.partitions)
    return f"topic alter {write_key(command.topic)}{partitions}{_configured(command.config)}"


def _add_partitions(request: AddPartitions) -> str:
    topic = f" {write_key(request.topic)}" if request.topic else ""
    return f"add {counted(request.count, 'partition')}{topic}"


def _produce(command: commands.ProduceRecord) -> str:
    where = f" --partition {command.partition}" if command.partition is not None else ""
    how = f" --acks {command.acks}" if command.acks else ""
    value = quote(command.value) if command.value is not None else "null"
    return f"produce {write_key(command.topic)} {write_key(command.key or '')} {value}{where}{how}"


def _consume(command: commands.Consume) -> str:
    group = f" --group {write_key(command.group)}" if command.group else ""
    return f"consume {' '.join(write_key(topic) for topic in command.topics)}{group}"


def _reassign(command: Reassign) -> str:
    bound = f" --throttle {write_size(command.throttle)}/s" if command.throttle else ""
    bound += f" --wait {write_duration(command.wait)}" if command.wait else ""
    return f"reassign {_partition(command.partition)} {write_group(command.replicas) or 'cancel'}{bound}"


def _flag(name: str, count: int) -> str:
    return f" --{name} {count}" if count else ""


def _offset(offset: int) -> str:
    return f" --offset {offset}" if offset >= 0 else ""


def _configured(config: TopicConfig) -> str:
    values = msgspec.structs.asdict(config)
    return "".join(
        f" --{flag} {_value(flag, values[name])}" for flag, name in CONFIG.items() if values[name] is not None
    )


def _value(flag: str, value: object) -> str:
    match flag, value:
        case "cleanup", _:
            return next(word for word, policy in CLEANUP.items() if policy == value)
        case _, int() if flag in TIMES:
            return write_duration(value)
        case _, bool():
            return "true" if value else "false"
        case _:
            return str(value)


def _received(ledger: BrokerLedger, request_id: int, skipped: int) -> Received:
    return ledger.received.describe(request_id, skipped)


REQUESTS: dict[type[Record], Request] = {
    commands.CreateTopic: Request("topic create", _create, is_administrative=True),
    commands.DeleteTopic: Request(
        "topic delete", lambda command: f"topic delete {write_key(command.topic)}", is_administrative=True
    ),
    commands.AlterTopic: Request("topic alter", _alter, is_administrative=True),
    AddPartitions: Request("add partitions", _add_partitions, is_administrative=True),
    commands.ProduceRecord: Request("produce", _produce),
    commands.Consume: Request(
        "consume",
        _consume,
        with_client=lambda command, client: (
            f"group {write_key(command.group)} add {client}" if not command.topics else ""
        ),
        received=_received,
    ),
    commands.ConsumeWithoutAutoStore: Request(
        "consume", lambda command: f"{_consume(command)} --auto-store false", received=_received
    ),
    commands.ReadPartition: Request(
        "consume", lambda command: f"consume {_partition(command.partition)}{_offset(command.offset)}"
    ),
    commands.Seek: Request("seek", lambda command: f"seek {_partition(command.partition)} {command.offset}"),
    commands.StoreOffset: Request(
        "store offset", lambda command: f"store offset {_partition(command.partition)} {command.offset}"
    ),
    commands.DeleteRecords: Request(
        "delete records",
        lambda command: f"delete records {_partition(command.partition)} {command.offset}",
        is_administrative=True,
    ),
    commands.StopConsuming: Request("consume stop", lambda command: "consume stop"),
    commands.CommitOffsets: Request("group commit", lambda command: f"group {write_key(command.group)} commit"),
    commands.ElectLeader: Request(
        "elect",
        lambda command: f"elect {_partition(command.partition)}{' --unclean' if command.unclean else ''}",
        is_administrative=True,
    ),
    commands.BeginTransaction: Request("transaction begin", lambda command: "transaction begin"),
    commands.CommitTransaction: Request("transaction commit", lambda command: "transaction commit"),
    commands.AbortTransaction: Request("transaction abort", lambda command: "transaction abort"),
    commands.AbortHangingTransaction: Request(
        "transaction abort",
        lambda command: f"transaction abort {_partition(command.partition)}{_offset(command.start_offset)}",
        is_administrative=True,
    ),
    Reassign: Request(
        "reassign",
        _reassign,
        "replicas",
        lambda command, nodes: msgspec.structs.replace(command, replicas=nodes.in_order(command.replicas)),
        is_administrative=True,
    ),
    AddConsumer: Request(
        "add consumer",
        lambda command: "add consumer",
        picks_client=True,
        check_count=lambda count, service, nodes: consumers.check_free(nodes.world, service, count),
    ),
    RemoveConsumer: Request(
        "remove consumer",
        lambda command: "remove consumer",
        picks_client=True,
        check_count=lambda count, service, nodes: consumers.check_running(nodes.world, service, count),
    ),
    LeaveGroup: Request(
        "group remove",
        lambda command: f"group {write_key(command.group)} remove",
        with_client=lambda command, client: f"group {write_key(command.group)} remove {client}",
    ),
}
