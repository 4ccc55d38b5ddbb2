"""Topics, partitions and the settings of a topic.

Partitions are numbered from 0. A setting that a topic does not have is the cluster's. A deleted topic's name
can be used again, its id cannot (KIP-516). Kafka's ids are random; here they count from 1, so the smaller one is older.
"""

from __future__ import annotations

from algorithms.machine import Microseconds, Record
from algorithms.wording import display_form

OFFSETS_TOPIC = "__consumer_offsets"
"""The internal compacted topic of committed offsets and groups."""
TRANSACTIONS_TOPIC = "__transaction_state"
"""The internal compacted topic of transactions."""
INTERNAL = (OFFSETS_TOPIC, TRANSACTIONS_TOPIC)
NO_TOPIC_ID = 0
"""In a request: the topic that has the name now."""
KEEP_ALL = "keep all"
"""Stands for Kafka's empty cleanup policy, which neither deletes nor compacts."""
LONGEST_NAME = 249
"""Maximum characters of a topic name, as in Kafka."""


class TopicPartition(Record, frozen=True, order=True, cache_hash=True):
    """One partition. `str` gives the name of its directory in Kafka, `orders-0`."""

    topic: str
    partition: int

    def __str__(self) -> str:
        return f"{self.topic}-{self.partition}"


def write_partition(partition: TopicPartition) -> str:
    """Format a partition as commands accept it: `orders/0`."""
    return f"{partition.topic}/{partition.partition}"


display_form.register(TopicPartition, write_partition)


class TopicConfig(Record, frozen=True):
    """Settings of one topic (KIP-226's names with underscores). None: the cluster's. Times are microseconds."""

    min_insync_replicas: int | None = None
    cleanup_policy: str | None = None
    """`delete`, `compact` or `compact,delete`."""
    retention_time: Microseconds | None = None
    retention_bytes: int | None = None
    segment_bytes: int | None = None
    segment_time: Microseconds | None = None
    delete_retention_time: Microseconds | None = None
    max_message_bytes: int | None = None
    unclean_leader_election_enable: bool | None = None
    flush_messages: int | None = None


class ExternalTopicConfig(TopicConfig, frozen=True):
    """`unused` are settings that a real client has set, with Kafka's names and as text: those without a field here,
    and those whose field cannot tell how they were written."""

    unused: tuple[tuple[str, str], ...] = ()


def unused_settings(config: TopicConfig) -> dict[str, str]:
    """The settings of a topic that are stored as text, by Kafka's names."""
    return dict(config.unused) if isinstance(config, ExternalTopicConfig) else {}


def is_topic_name(name: str) -> bool:
    """Kafka's rule: letters, digits, `.`, `_` and `-`; not `.` or `..`; at most 249 characters."""
    legal = all(char.isascii() and (char.isalnum() or char in "._-") for char in name)
    return 0 < len(name) <= LONGEST_NAME and legal and name not in (".", "..")
