"""Reads how much work each server of a service was asked for, and how much still waits. Times are microseconds."""

from typing import NamedTuple

from algorithms.retry_budget import RetryBudget
from nodes.world import World
from playground.checks import client_of


class Gauge(NamedTuple):
    """One server. The first three fields are the time that all work so far takes, whether it was done or not."""

    copies: float = 0
    passing_on: float = 0
    bulk: float = 0
    dropped: int = 0
    """How many requests it has dropped so far."""
    wait: float = 0
    """How long a new request would wait now."""
    copy_time: float = 0
    """How long one copy takes now."""
    runs: bool = False
    transfers: float = 0
    """The time of all data transfers so far. `bulk` is the part of it for which requests had to wait."""
    held_back: float = 0
    """The time for the requests that clients have held back during an outage, and that it is now working off."""

    @property
    def asked(self) -> float:
        return self.copies + self.passing_on + self.bulk


class Gauges:
    """Reads the world's queues. A meter keeps one for the whole run, since a machine's counts end with its life."""

    def __init__(self, world: World, service: str) -> None:
        self.world = world
        self.service = service
        self._retries: dict[tuple[str, int], int] = {}
        """By node and life."""

    def read(self) -> dict[str, Gauge]:
        """Return the gauge of each server."""
        gauges = {}
        for name, node in self.world.nodes.items():
            if queue := node.work.get(self.service):
                gauges[name] = Gauge(
                    copies=queue.time_for_copies,
                    passing_on=queue.time_for_passing_on,
                    bulk=queue.time_for_bulk,
                    dropped=queue.dropped,
                    wait=queue.wait,
                    copy_time=queue.time_for(1),
                    runs=self.runs(name),
                    transfers=max(queue.time_for_transfers, queue.time_for_bulk),
                )
        return gauges

    def runs(self, name: str) -> bool:
        node = self.world.nodes[name]
        return self.service in node.machines and not node.paused

    def retries(self) -> int:
        """Return how often requests were retried so far, at busy servers or by applications."""
        for name, node in self.world.nodes.items():
            application = getattr(node.machines.get(self.service), "retries", None)
            budget = getattr(application, "retry_budget", None)
            if budget is None:
                budget = getattr(client_of(self.world, name, self.service), "retry_budget", None)
            if isinstance(budget, RetryBudget):
                self._retries[name, node.life] = budget.retries
        return sum(self._retries.values())
