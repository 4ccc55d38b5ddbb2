"""Which partitions have just got another leader, or another reader."""

from __future__ import annotations

from algorithms.broker.topics import TopicPartition
from playground.systems.broker import BrokerLog
from tui.frame.scene import Scene
from tui.systems.broker.partitions import Partition
from tui.systems.broker.readers import Group

NEWS = 1_000_000
"""A hand-over is marked for so much virtual time (us)."""

LEAST_SECONDS = 2.0
"""It is also marked for so long on a running screen, where a fast pace would leave no time to read it."""


def former_leader(scene: Scene, partition: Partition) -> str:
    """The broker from which the partition's leader has taken over, just now or until that one is back in sync."""
    seat = scene.timeline.shards.get(partition.key)
    if seat is None or not seat.leader or seat.leader != partition.record.leader:
        return ""
    record = partition.record
    is_out_of_sync = seat.former in record.replicas and seat.former not in record.in_sync_replicas
    is_missed = is_out_of_sync or seat.former in partition.away
    return seat.former if is_missed or _is_new(scene, seat.since) else ""


def former_reader(scene: Scene, group: Group, partition: TopicPartition, reader: str) -> str:
    """The member of the group from which `reader` has just got the partition; empty if there is none."""
    if group.state is None or not isinstance(scene.log, BrokerLog):
        return ""
    latest = scene.log.hand_overs.get((group.state.name, partition))
    if latest is None or latest.present != reader:
        return ""
    return latest.former if _is_new(scene, latest.at) else ""


def _is_new(scene: Scene, at: int) -> bool:
    return scene.world.now - at < NEWS or scene.is_news(at, LEAST_SECONDS)
