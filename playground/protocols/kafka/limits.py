"""The brokers' rows in the table of limits. This module needs the extra `serve`."""

from algorithms.broker.controller.topics import MOST_PARTITIONS
from playground.io import Limit, size
from playground.protocols.kafka.adapter import LARGEST_REQUEST, LARGEST_WITHOUT_RECORDS
from playground.protocols.kafka.batches import MOST_INFLATED, MOST_RECORDS
from playground.systems.broker import MOST_TOPICS, PARTITIONS

LIMITS = (
    Limit("topics that a script declares", f"{MOST_TOPICS}"),
    Limit("partitions of a topic", f"{PARTITIONS.most:,}"),
    Limit("partitions of a cluster", f"{MOST_PARTITIONS:,}", "The controller rejects the topic."),
    Limit("a request of a Kafka client", size(LARGEST_REQUEST), "The connection is closed."),
    Limit("a Kafka request without records", size(LARGEST_WITHOUT_RECORDS), "The connection is closed."),
    Limit(
        "the records of a Kafka request",
        f"{MOST_RECORDS:,}, and {size(MOST_INFLATED)} uncompressed",
        "The records are rejected.",
    ),
)
