"""Keeps what the monitor says of each service until its inputs change.

In slow motion, most frames show no new turn, and to diagnose the services in each would take a third of its time.
"""

from __future__ import annotations

from functools import cached_property

from nodes.observation import Lost, Observation, Turn
from nodes.world import World
from playground.health import Status
from playground.narration import Monitor, Outcome, ServiceMonitor
from playground.record import RequestHistory

TICK = 10_000
"""The last digit of the header's clock (us). Waits grow without any turn, so a reading ends when that digit changes."""
HISTORY_STAYS = 100_000
"""Less than the time that one bar of a tile's timeline covers (us)."""


class ServiceHealth:
    """How one service is doing. Each part is worked out when it is first asked for."""

    def __init__(self, watched: ServiceMonitor, world: World) -> None:
        self._watched = watched
        self._world = world

    @cached_property
    def status(self) -> Status:
        return self._watched.status()

    @cached_property
    def outcome(self) -> Outcome:
        return self._watched.outcome()

    @cached_property
    def history(self) -> RequestHistory:
        return self._watched.recorder.measurement.history(self._world.now)


class HealthCache:
    """Give it every observation of the world."""

    def __init__(self, monitor: Monitor, world: World) -> None:
        self._monitor = monitor
        self._world = world
        self._kept: dict[str, ServiceHealth] = {}
        self._kept_for: tuple[int, ...] = ()
        self._histories: dict[str, RequestHistory] = {}

    def observe(self, seen: Observation) -> None:
        """A turn outdates the reading of its service, and a fault all of them."""
        if isinstance(seen, Turn | Lost):
            self._kept.pop(seen.service, None)
        else:
            self.forget()

    def forget(self) -> None:
        self._kept.clear()
        self._histories.clear()

    def recent_history(self, service: str) -> RequestHistory:
        """Return the service's history as of at most `HISTORY_STAYS` ago, or since `forget` if that is later."""
        history = self._histories.get(service)
        if history is None or self._world.now - history.until >= HISTORY_STAYS:
            history = self._histories[service] = self.of(service).history
        return history

    def of(self, service: str) -> ServiceHealth:
        """A reading since which nothing has happened in the service."""
        moment = self._world.now // TICK, self._monitor.told, self._monitor.episode.acted_at
        if moment != self._kept_for:
            self._kept_for = moment
            self._kept.clear()
        if service not in self._kept:
            self._kept[service] = ServiceHealth(self._monitor.services[service], self._world)
        return self._kept[service]
