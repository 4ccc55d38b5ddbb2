"""Records which member of each consumer group was reading each partition. Times are microseconds of true time."""

from collections.abc import Sequence
from typing import NamedTuple

from algorithms.broker.client.consumer import Consumer
from algorithms.broker.topics import TopicPartition
from playground.health import LaneState, Stretch, pauses_in

Place = tuple[str, TopicPartition]
"""A group's name and a partition."""


class _Reading(NamedTuple):
    """The partitions that one client reads. A client in no group has an empty name."""

    group: str = ""
    partitions: Sequence[TopicPartition] = ()
    is_static: bool = False
    blocked: Sequence[TopicPartition] = ()
    """The partitions that it keeps, but cannot read during its rebalance listener."""


class UnreadTimes:
    """The lanes of all groups, and from these how long each partition had no active consumer.

    An active consumer is a simulated member that is up and not paused, owns the partition, and has a position in it.
    It is not active during its rebalance listener, or while it waits to give up all its partitions.
    A partition is measured from when it first had one, whether or not records were waiting.
    """

    def __init__(self) -> None:
        self._reading: dict[str, _Reading] = {}
        self._generations: dict[Place, dict[str, int]] = {}
        """The active consumers of each partition, each with the generation in which it started or resumed."""
        self._lanes: dict[str, dict[TopicPartition, list[Stretch]]] = {}

    def look(self, client: str, consumer: Consumer | None, now: int) -> bool:
        """Record which partitions a client is reading now, and return whether that has changed.

        `consumer` is None if the client is down or paused.
        """
        group = consumer.group if consumer is not None else ""
        partitions: Sequence[TopicPartition] = ()
        blocked: Sequence[TopicPartition] = ()
        if consumer is not None and group and not consumer.is_releasing_all:
            partitions = consumer.reading()
            if consumer.is_revoking:
                partitions, blocked = (), partitions
        previous = self._reading.get(client, _Reading())
        if group == previous.group and partitions == previous.partitions and blocked == previous.blocked:
            return False

        is_static = consumer is not None and bool(consumer.instance_id)
        self._reading[client] = _Reading(group, partitions, is_static, blocked)
        # A static member that closes does not leave its group.
        is_absent = consumer is None or (previous.is_static and (consumer.is_closing or group != previous.group))
        vacancy = Stretch(now, LaneState.ABSENT if is_absent else LaneState.UNOWNED, client)
        for partition in previous.partitions:
            if group != previous.group or partition not in partitions:
                del self._generations[previous.group, partition][client]
                stretch = vacancy._replace(state=LaneState.BLOCKED) if partition in blocked else vacancy
                self._update(previous.group, partition, stretch)
        for partition in previous.blocked:
            if partition not in blocked and partition not in partitions:
                self._update(previous.group, partition, vacancy)
        for partition in partitions:
            assert consumer is not None, "Only a running consumer reads partitions."
            self._generations.setdefault((group, partition), {}).setdefault(client, consumer.generation)
            self._update(group, partition, vacancy)
        return True

    def _update(self, group: str, partition: TopicPartition, vacancy: Stretch) -> None:
        """Extend a lane by its present reader, or else by the `vacancy`."""
        stretch = vacancy
        if generations := self._generations[group, partition]:
            # A member that has been removed may not know it yet, so the newest generation has the last word.
            stretch = Stretch(vacancy.since, LaneState.READ, max(generations, key=generations.__getitem__))
        lane = self._lanes.setdefault(group, {}).setdefault(partition, [])
        if not lane or (lane[-1].state, lane[-1].member) != (stretch.state, stretch.member):
            lane.append(stretch)

    def release(self, group: str, client: str, now: int) -> None:
        """Record that the coordinator has removed a member, so that the group no longer waits for it."""
        for lane in self._lanes.get(group, {}).values():
            if lane[-1].state is LaneState.ABSENT and lane[-1].member == client:
                lane.append(Stretch(now, LaneState.UNOWNED, client))

    def lanes(self, group: str) -> dict[TopicPartition, tuple[Stretch, ...]]:
        """Return the lane of each partition that the group has ever read, sorted."""
        lanes = self._lanes.get(group, {})
        return {partition: tuple(lanes[partition]) for partition in sorted(lanes)}

    def count_read(self, group: str) -> int:
        """Count the partitions that the group is reading now."""
        return sum(lane[-1].state is LaneState.READ for lane in self._lanes.get(group, {}).values())

    def of(self, group: str, start: int, now: int) -> dict[TopicPartition, int]:
        """Return the time without a consumer since `start`, for each partition that the group has ever read, sorted."""
        totals = {}
        for partition, lane in self.lanes(group).items():
            pauses = pauses_in(lane, str(partition), now)
            totals[partition] = sum(pause.until - max(pause.since, start) for pause in pauses if pause.until > start)
        return totals
