"""The checks of a keeper's servers that run during a live session."""

from nodes.observation import Observation
from nodes.world import World
from playground.checks import Findings
from playground.systems.keeper.checks.names import OF_SERVERS
from playground.systems.keeper.checks.servers import ServerRules

LOOK = 500_000
"""The minimum virtual time between two comparisons of trees (us)."""


class KeeperWatcher:
    rules = len(OF_SERVERS)

    def __init__(self, world: World, service: str) -> None:
        self._findings = Findings(world)
        self._servers = ServerRules(world, service, self._findings, histories=False)
        self._world = world
        self._looked_at = -LOOK

    @property
    def violations(self) -> tuple[str, ...]:
        """A sentence for each violation."""
        return self._findings.sentences()

    def observe(self, observation: Observation) -> None:
        self._servers.observe(observation)
        if self._world.now >= self._looked_at + LOOK:
            self._looked_at = self._world.now
            self._servers.look()
