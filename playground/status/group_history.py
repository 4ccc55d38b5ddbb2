"""The coordinators and rebalances of a consumer group over time. Times are microseconds of true time."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple


class Coordinator(NamedTuple):
    """The server that coordinates a group from `since` on. An empty name means that the group has none."""

    since: int
    node: str


class Takeover(NamedTuple):
    """A change of a group's coordinator from the `old` server to the `new` one."""

    at: int
    old: str
    new: str


class Rebalance(NamedTuple):
    """A time in which a group's coordinator was reassigning its partitions."""

    since: int
    until: int | None
    """None if it has not ended."""


class GroupHistory(NamedTuple):
    """What has happened to one consumer group, in order."""

    group: str
    coordinators: Sequence[Coordinator]
    rebalances: Sequence[Rebalance]

    def coordinator_before(self, at: int) -> str:
        """Return the coordinator just before the commands of the instant `at`; empty if there was none."""
        earlier = [coordinator.node for coordinator in self.coordinators if coordinator.since <= at]
        return earlier[-1] if earlier else ""

    @property
    def takeovers(self) -> list[Takeover]:
        """The changes of the coordinator, without the times in which the group had none."""
        takeovers = []
        previous = ""
        for coordinator in self.coordinators:
            if previous and coordinator.node not in ("", previous):
                takeovers.append(Takeover(coordinator.since, previous, coordinator.node))
            previous = coordinator.node or previous
        return takeovers
