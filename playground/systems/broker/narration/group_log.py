"""Records who coordinated each consumer group, and when it was rebalancing. Times are microseconds of true time."""

from __future__ import annotations

from collections import deque

from algorithms.broker.discovery import GROUP, partition_of
from algorithms.broker.groups.group import REBALANCING
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from playground.status.group_history import Coordinator, GroupHistory, Rebalance

MOST_ENTRIES = 1_000
"""A long run keeps only this many of each group's latest coordinators and rebalances."""


class GroupLog:
    """The history of one group, which is read from the brokers after their turns."""

    def __init__(self, group: str) -> None:
        self._group = group
        self._metadata_offset = -1
        """The offset of the newest metadata so far. A broker that lags may still name an earlier coordinator."""
        self._home: TopicPartition | None = None
        """The internal partition that stores the group, and whose leader is its coordinator."""
        self._coordinator = ""
        self._coordinators: deque[Coordinator] = deque(maxlen=MOST_ENTRIES)
        self._is_rebalancing = False
        self._rebalances: deque[Rebalance] = deque(maxlen=MOST_ENTRIES)

    def observe(self, broker: State, now: int) -> None:
        """Read a broker's state after one of its turns."""
        if broker.image.offset > self._metadata_offset:
            self._metadata_offset = broker.image.offset
            self._follow_coordinator(broker, now)
        if broker.name == self._coordinator:
            self._follow_rebalance(broker, now)

    def _follow_coordinator(self, broker: State, now: int) -> None:
        self._home = partition_of(broker, GROUP, self._group)
        record = broker.image.partitions.get(self._home) if self._home is not None else None
        leader = record.leader if record is not None else ""
        if leader != self._coordinator:
            self._coordinator = leader
            self._coordinators.append(Coordinator(now, leader))

    def _follow_rebalance(self, coordinator: State, now: int) -> None:
        groups = coordinator.groups.coordinated.get(self._home) if self._home is not None else None
        group = groups.get(self._group) if groups else None
        if group is None or self._is_rebalancing == (group.state in REBALANCING):
            return
        self._is_rebalancing = not self._is_rebalancing
        if self._is_rebalancing:
            self._rebalances.append(Rebalance(now, None))
        else:
            self._rebalances[-1] = Rebalance(self._rebalances[-1].since, now)

    def history(self) -> GroupHistory:
        """Return the history so far."""
        return GroupHistory(self._group, tuple(self._coordinators), tuple(self._rebalances))
