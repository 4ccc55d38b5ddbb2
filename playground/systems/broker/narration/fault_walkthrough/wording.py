"""Partitions and notes in the sentences of a walk. A partition is named as in commands: `orders/2`."""

from collections.abc import Iterable

from algorithms.broker.errors import Error
from algorithms.broker.topics import INTERNAL, TopicPartition
from algorithms.machine import Note, counted
from algorithms.wording import filled
from playground.system_api import values
from playground.systems.broker.narration.record_copies import format_partition
from playground.text import listed

MOST_PARTITIONS = 3
"""Of more partitions, a sentence gives only the number."""


def users_first(partition: TopicPartition) -> tuple[bool, str, int]:
    """A sort key, by which a step prefers the reader's topics to the brokers' own."""
    return partition.topic in INTERNAL, partition.topic, partition.partition


def several(partitions: Iterable[TopicPartition]) -> str:
    """`orders/0 and orders/1`, `6 partitions`, or `nothing`."""
    names = [format_partition(partition) for partition in sorted(partitions, key=users_first)]
    return counted(len(names), "partition") if len(names) > MOST_PARTITIONS else listed(names) or "nothing"


def worded(note: Note, node: str, sentence: str = "") -> str:
    """This sentence, or else the algorithm's own, filled in with the note's values."""
    assert note.words is not None, "The brokers' notes all cite a rule."
    given = {name: _shown(value) for name, value in values(note).items()}
    return filled(sentence or note.words.rule.sentence, given, node)


def _shown(value: object) -> object:
    if isinstance(value, TopicPartition):
        return format_partition(value)
    if isinstance(value, tuple) and value and isinstance(value[0], TopicPartition):
        return several(value)
    return value.name if isinstance(value, Error) else value
