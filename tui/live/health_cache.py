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
CALM_TICK = 100_000
"""The same for a healthy service in a calm run (us). The monitor itself examines such a service no more often."""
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
        self._kept_for: dict[str, tuple[int, ...]] = {}
        self._steady: frozenset[str] = frozenset()
        """The services whose readings outlast their turns."""
        self._histories: dict[str, RequestHistory] = {}

    def observe(self, seen: Observation) -> None:
        """A turn outdates the reading of its service, unless that is steady, and a fault outdates all readings."""
        if not isinstance(seen, Turn | Lost):
            self.forget()
        elif seen.service not in self._steady:
            self._kept.pop(seen.service, None)

    def set_calm(self, is_calm: bool) -> None:
        """Choose whether the readings of healthy services last for a `CALM_TICK`. `forget` also ends that."""
        services = self._monitor.services
        steady = frozenset(name for name in services if is_calm and services[name].has_recovered)
        if steady != self._steady:
            self._steady = steady
            self._kept.clear()

    def forget(self) -> None:
        self._steady = frozenset()
        self._kept.clear()
        self._histories.clear()

    def recent_history(self, service: str) -> RequestHistory:
        """Return the service's history as of at most `HISTORY_STAYS` ago, or since `forget` if that is later."""
        history = self._histories.get(service)
        if history is None or self._world.now - history.until >= HISTORY_STAYS:
            history = self._histories[service] = self.of(service).history
        return history

    def of(self, service: str) -> ServiceHealth:
        """Return a reading since which nothing has happened in the service, or only routine work if it is steady."""
        tick = CALM_TICK if service in self._steady else TICK
        moment = self._world.now // tick, self._monitor.told, self._monitor.episode.acted_at
        if service not in self._kept or self._kept_for[service] != moment:
            self._kept[service] = ServiceHealth(self._monitor.services[service], self._world)
            self._kept_for[service] = moment
        return self._kept[service]
