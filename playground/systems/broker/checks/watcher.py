"""The checks of brokers that run during a live session.

They cover only what cannot be repaired later. The check `lost-write` needs a final read, so lost records are only
counted, in `harm`.
"""

from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import Findings, Harm
from playground.systems.broker.checks import groups, isr_joins, replication, stalled_readers
from playground.systems.broker.checks.groups import GroupRules
from playground.systems.broker.checks.isr_joins import Joiners
from playground.systems.broker.checks.lost_records import LostRecords
from playground.systems.broker.checks.real_consumers import RealConsumers
from playground.systems.broker.checks.replication import Replication
from playground.systems.broker.checks.stalled_readers import Readers
from playground.systems.broker.lookup import client_views

LOOK = 500_000
"""The minimum virtual time between two comparisons of logs and groups (us)."""
LOOK_FOR_LOSSES = 50_000


class BrokerWatcher:
    """Watches one broker service."""

    def __init__(self, world: World, service: str) -> None:
        clients = tuple(client_views(world, service))
        self._findings = Findings(world)
        self._replication = Replication(world, service, self._findings)
        self._groups = GroupRules(world, service, clients, self._replication, self._findings)
        self._joiners = Joiners(world, service, self._findings)
        self._real = RealConsumers(service, clients)
        self._readers = Readers(world, service, self._findings, self._real)
        self._world = world
        self.harm = Harm()
        self._lost = LostRecords(world, service, self.harm)
        self._looked_at = self._searched_at = -LOOK
        self.rules = sum(len(module.NAMES) for module in (groups, replication, isr_joins, stalled_readers))

    @property
    def violations(self) -> tuple[str, ...]:
        """A sentence for each violation."""
        return self._findings.sentences()

    def observe(self, observation: Observation) -> None:
        self._replication.observe(observation)
        self._groups.observe(observation)
        self._joiners.observe(observation)
        self._real.observe(observation)
        self.observe_harm(observation)
        if self._world.now >= self._looked_at + LOOK:
            self._looked_at = self._world.now
            self._replication.look()
            self._replication.forget_deleted()
            self._groups.look()
            self._joiners.look()
            self._readers.look()

    def observe_harm(self, observation: Observation) -> None:
        """Count lost records, without checking any rule."""
        if type(observation) is Turn:
            self._lost.observe(observation)
        if self._lost.has_news or self._world.now >= self._searched_at + LOOK_FOR_LOSSES:
            self._searched_at = self._world.now
            self._lost.look()
