"""The partitions that have another leader, or another reader, than they had before the latest episode."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from algorithms.broker.topics import TopicPartition
from playground.systems.broker.narration.since_fault import Duties, duties_of
from playground.systems.broker.state.service import BrokerState
from tui.systems.broker.readers import Group


class HandOver(NamedTuple):
    """Whoever had the partition between these two is left out."""

    former: str
    present: str


class HandOvers(NamedTuple):
    leaders: Mapping[TopicPartition, HandOver]
    readers: Mapping[TopicPartition, HandOver]


def hand_overs_of(state: BrokerState, before: object, group: Group) -> HandOvers:
    """`before` is the scene's. The tile's outcome compares with it too, so the two name the same machines."""
    if not isinstance(before, Duties):
        return HandOvers({}, {})
    now = duties_of(state)
    leaders: dict[TopicPartition, HandOver] = {}
    for key, record in now.records.items():
        former = before.records.get(key, record).leader
        if former and record.leader and former != record.leader:
            leaders[key] = HandOver(former, record.leader)
    readers: dict[TopicPartition, HandOver] = {}
    for key, present in now.readers.items():
        former = before.readers.get(key, present)
        reader = group.reader_of(key)  # It takes the partition up a moment after the coordinator has given it.
        if former != present and reader is not None and reader.name == present:
            readers[key] = HandOver(former, present)
    return HandOvers(leaders, readers)
