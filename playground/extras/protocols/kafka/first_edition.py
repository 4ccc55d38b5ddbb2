"""What the gateway of release 0.2.0 answered where today's answers as Kafka does. Only its stored runs use this.

Nothing here may change, because every byte of a reply is part of a run's digest.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from types import SimpleNamespace
from typing import Any

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    DescribeClusterRequest,
    DescribeClusterResponse,
    JoinGroupResponse,
    Request,
    Response,
)
from algorithms.broker.messages.group import NO_GENERATION, UNKNOWN_MEMBER
from algorithms.broker.records import ExternalBatch
from algorithms.broker.topics import ExternalTopicConfig, TopicConfig
from playground.extras.protocols.kafka import broker_settings, cluster, configs, data, groups, topics, transactions
from playground.extras.protocols.kafka.administration import limited
from playground.extras.protocols.kafka.batches import BadBatch, BatchReader, IncompleteBatch
from playground.extras.protocols.kafka.call import BLANK, Call, Edition
from playground.extras.protocols.kafka.codec import Fields
from playground.extras.protocols.kafka.operations import Producer
from playground.extras.protocols.kafka.topic_settings import (
    AS_TEXT,
    AT_START,
    CHOICES,
    PATTERNS,
    SETTINGS,
    Values,
    entry,
    must_exist,
    type_of,
    value_of,
)

KEYS = (0, 1, 2, 3, *range(8, 17), *range(18, 27), 28, 32, 33, 37, *range(42, 48), 60, 68, 75)
"""The APIs that it offered."""


# ---------------------------------------------------------------- records


class Produce(data.Produce):
    """It neither checked nor replaced timestamps."""

    tells_date = False

    def read(self, reader: BatchReader, data: bytes) -> ExternalBatch:
        try:
            return super().read(reader, data)
        except IncompleteBatch:
            raise BadBatch(Error.CORRUPT_MESSAGE) from None
        except BadBatch as bad:
            raise BadBatch(Error.INVALID_RECORD if bad.error is Error.INVALID_TIMESTAMP else bad.error) from None

    def not_added(self, producer: Producer) -> Error:
        return Error.INVALID_TXN_STATE


class Fetch(data.Fetch):
    """Without a wait it left out the partitions without news, and it told offsets beside an error."""

    shortest_wait = 0
    without_offsets = ()


# ---------------------------------------------------------------- groups and transactions


class JoinGroup(groups.JoinGroup):
    """It gave a new member its id without asking the coordinator."""

    def ask(self) -> Sequence[Request | JoinGroupResponse]:
        return [JoinGroupResponse(*BLANK, Error.MEMBER_ID_REQUIRED)] if self.needs_member_id else super().ask()


class SyncGroup(groups.SyncGroup):
    """It did not require the protocol's name."""

    def ask(self) -> Sequence[Request]:
        return self.sync()


class ConsumerGroupHeartbeat(Call[Response]):
    """It offered the consumer protocol only to refuse it, since a client that misses it may wait in silence."""

    key = 68
    versions = (0, 1)
    refusal = "group.protocol=consumer (KIP-848) is not served; set group.protocol=classic in the client"

    def ask(self) -> Sequence[Request]:
        return ()

    def answer(self, responses: Sequence[Response]) -> Fields:
        return {"error_code": Error.UNSUPPORTED_VERSION, "error_message": self.refusal}


class OffsetFetch(groups.OffsetFetch):
    """It did not pass on who asks."""

    def member(self, part: SimpleNamespace) -> tuple[str, int]:
        return UNKNOWN_MEMBER, NO_GENERATION


class InitProducerId(transactions.InitProducerId):
    """It took the empty transactional id for none."""

    def ask(self) -> Sequence[Any]:
        self.body.transactional_id = self.body.transactional_id or None
        return super().ask()


class AddPartitionsToTxn(transactions.AddPartitionsToTxn):
    """It called all partitions unknown if one was."""

    def follow_up(self, responses: Sequence[Response]) -> Sequence[Request]:
        return ()


class TxnOffsetCommit(transactions.TxnOffsetCommit):
    """It had one error for all offsets outside a transaction."""

    def not_added(self) -> Error:
        return Error.INVALID_TXN_STATE


# ---------------------------------------------------------------- administration


class _WithRepetitions(topics.ChangeOfTopics):
    def each_once(self, topics: list[SimpleNamespace]) -> list[SimpleNamespace]:
        return limited(topics)


class CreateTopics(_WithRepetitions, topics.CreateTopics):
    """It created what Kafka finds contradictory."""

    def contradiction(self, topic: SimpleNamespace) -> None:
        return None


class CreatePartitions(_WithRepetitions, topics.CreatePartitions):
    """A topic could be named twice."""


class DeleteTopics(_WithRepetitions, topics.DeleteTopics):
    """A topic could be named twice."""


class AlterPartitionReassignments(cluster.AlterPartitionReassignments):
    """It had one version."""

    versions = 0, 0


class DescribeConfigs(configs.DescribeConfigs):
    """Brokers had fewer settings, and groups none."""

    def ask(self) -> Sequence[Request]:
        return [DescribeClusterRequest(*BLANK)]

    def entries(self, cluster: DescribeClusterResponse, kind: int, name: str) -> list[Fields] | None:
        if kind != configs.BROKER or not configs.is_broker(self.context, cluster, name):
            return None
        texts = broker_settings.simulated(cluster, name) if name else {}
        return [entry(each, {AT_START: text}, read_only=True) for each, text in sorted(texts.items())]


class IncrementalAlterConfigs(configs.IncrementalAlterConfigs):
    """Brokers could not be altered."""

    def alter_broker(self, cluster: DescribeClusterResponse, resource: SimpleNamespace) -> Response:
        what = "only topics can be altered; give the brokers their settings with playground serve --with"
        return Response(*BLANK, Error.INVALID_REQUEST, what)


class AlterConfigs(IncrementalAlterConfigs, configs.AlterConfigs):
    """Brokers could not be altered."""


def _config_of(values: Values) -> TopicConfig:
    """It had bounds and sentences of its own."""
    used = {}
    unused = {}
    for name, value in values:
        must_exist(name)
        if name in SETTINGS:
            used[SETTINGS[name]] = _setting(name, (value or "").replace(" ", "").lower())
        else:
            unused[name] = _unused(name, (value or "").strip())
    return ExternalTopicConfig(**used, unused=tuple(unused.items())) if unused else TopicConfig(**used)


def _unused(name: str, text: str) -> str:
    default = AS_TEXT[name]
    if name in CHOICES and text not in CHOICES[name]:
        raise ValueError(f"{name} must be one of {', '.join(CHOICES[name])}")
    if not re.fullmatch(PATTERNS.get(type_of(name, default), ".*"), text):
        raise ValueError(f"{name} must be a value such as {default}")
    return text


def _setting(name: str, text: str) -> Any:
    if name == "cleanup.policy":
        return text and value_of(name, text)
    if name.endswith(".enable"):
        if text not in ("true", "false"):
            raise ValueError(f"{name} must be true or false")
    elif not re.fullmatch("-1|[0-9]{1,19}" if name.startswith("retention.") else "[0-9]{1,19}", text):
        raise ValueError(f"{name} must be a whole number, 0 or more")
    elif name == "max.message.bytes" and not int(text):
        return 0
    return value_of(name, text)


REPLACED: tuple[type[Call[Any]], ...] = (
    Produce, Fetch, JoinGroup, SyncGroup, InitProducerId, AddPartitionsToTxn, TxnOffsetCommit, CreateTopics,
    CreatePartitions, DeleteTopics, AlterPartitionReassignments, DescribeConfigs, IncrementalAlterConfigs, AlterConfigs,
    ConsumerGroupHeartbeat, OffsetFetch,
)  # fmt: skip


def edition(today: Mapping[int, type[Call[Any]]]) -> Edition:
    """The first edition, which shares the rest of today's calls."""
    return Edition(
        calls={key: today[key] for key in KEYS} | {each.key: each for each in REPLACED},
        config_of=_config_of,
        cluster_id="cluster-playground",
        nameless_group="",
        of_all_brokers=(),
        tells_operations=False,
        reports_missing=False,
        tells_old_commits=False,
        shares_broker_settings=False,
    )
