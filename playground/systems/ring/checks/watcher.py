"""Checks the invariants of a ring during a live run.

Only permanent violations are reported at once: two tables in one epoch, an acknowledged write on no disk, or a false
quorum. Whether a write is lost or replicas stay different can only be decided at the end of a run.
"""

from algorithms.ring.client import RingClient
from algorithms.ring.machine import RingMachine
from nodes.observation import Observation
from nodes.world import World
from playground.checks import FailedCheck, Harm
from playground.model import Workload
from playground.systems.ring.checks.checker import RingChecker


class RingWatcher:
    """Watches one ring. It does nothing if no server of the ring is up at the beginning."""

    def __init__(self, world: World, service: str) -> None:
        machines = {name: world.machine(name, service) for name in world.names}
        servers = [machine for machine in machines.values() if isinstance(machine, RingMachine)]
        clients = tuple(name for name, machine in machines.items() if isinstance(machine, RingClient | Workload))
        self._checker = RingChecker(world, service, servers[0].state.settings, clients, live=True) if servers else None
        self.rules = 3 if self._checker else 0
        self.harm = self._checker.evidence.harm if self._checker else Harm()

    @property
    def violations(self) -> tuple[str, ...]:
        """A sentence for each violation."""
        if self._checker is None:
            return ()
        checker = self._checker
        results = (checker.evidence.tables.result(), checker.durable.result(), checker.quorums.result())
        return tuple(FailedCheck.of(result, result.detail) for result in results if result.verdict == "fail")

    def observe(self, observation: Observation) -> None:
        if self._checker is not None:
            self._checker.observe(observation)
