"""Checks the invariants of a Paxos log during a live run."""

from nodes.observation import Observation
from nodes.world import World
from playground.systems.paxos.checks import NAMES, PaxosRules


class PaxosWatcher:
    rules = len(NAMES)

    def __init__(self, world: World, service: str) -> None:
        self._rules = PaxosRules(world, service)

    @property
    def violations(self) -> tuple[str, ...]:
        """A sentence for each violation."""
        return self._rules.findings.sentences()

    def observe(self, observation: Observation) -> None:
        self._rules.observe(observation)
