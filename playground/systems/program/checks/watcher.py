"""The checks of programs for the screen, which shows a violation as soon as there is one."""

from __future__ import annotations

from nodes.observation import Lost, Observation, Turn
from nodes.world import World
from playground.checks.search import never
from playground.systems.program.checks import NAMES
from playground.systems.program.checks.checker import PromiseChecker
from playground.systems.program.checks.settings import PromiseSettings
from playground.systems.program.no_crash import NoCrash

LOOK = 100_000
"""Virtual time between two looks for a lack of progress (us)."""


class ProgramWatcher:
    """The `Watcher` of a service of programs. The input and the clients' timeouts pass through other services."""

    rules = NoCrash.rules + len(NAMES)
    sees_all = True

    def __init__(self, world: World, service: str, settings: PromiseSettings, clients: tuple[str, ...]) -> None:
        self._world, self._service = world, service
        self._crashes, self._promises = NoCrash(world, service), PromiseChecker(world, service, settings, clients)
        self._looked_at = 0

    @property
    def violations(self) -> tuple[str, ...]:
        broken = (each for each in self._promises.results(self._world, never) if each.findings)
        return (*self._crashes.violations, *(f"{each.name}: {each.findings[0]}" for each in broken))

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn and observation.service != self._service:
            self._promises.observe_client(observation)
        elif type(observation) is not Lost:
            self._crashes.observe(observation)
            self._promises.observe(observation)
        if observation.at >= self._looked_at + LOOK:
            self._looked_at = observation.at
            self._promises.look(self._world)
