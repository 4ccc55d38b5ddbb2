"""The partitions that have another leader, or another reader, than they had at the latest action."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from algorithms.broker.topics import TopicPartition
from playground.session.language.sockets import is_socket_line
from tui.frame.scene import Scene
from tui.systems.broker.partitions import Partition
from tui.systems.broker.readers import Group, log_of


class HandOver(NamedTuple):
    """Whoever had the partition between these two is left out."""

    former: str
    present: str


class HandOvers(NamedTuple):
    leaders: Mapping[TopicPartition, HandOver]
    readers: Mapping[TopicPartition, HandOver]


def hand_overs_of(scene: Scene, partitions: Sequence[Partition], group: Group) -> HandOvers:
    """They come from the run's past and not from earlier pictures, so a jump in time shows the same ones."""
    actions = (each.at for each in reversed(scene.session.interventions) if not is_socket_line(each.text))
    acted_at = next(actions, scene.world.now)
    leaders: dict[TopicPartition, HandOver] = {}
    readers: dict[TopicPartition, HandOver] = {}
    for partition in partitions:
        key = partition.key
        seat = scene.timeline.shards.get(key)
        if seat is not None and seat.last_at(acted_at) != seat.last == partition.record.leader:
            leaders[key] = HandOver(seat.last_at(acted_at), seat.last)
        seat = log_of(scene).seats.get((group.name, key))
        reader = group.reader_of(key)
        if seat is not None and reader is not None and seat.last_at(acted_at) != seat.last == reader.name:
            readers[key] = HandOver(seat.last_at(acted_at), seat.last)
    return HandOvers(leaders, readers)
