"""Checks the invariants of single-decree Paxos during a live run."""

from nodes.observation import Booted, Observation
from nodes.world import World
from playground.systems.synod.checks import NAMES, SynodRules
from playground.systems.synod.lookup import views


class SynodWatcher:
    """Watches one service, from the moment at which a running server shows the size of a quorum."""

    rules = len(NAMES)

    def __init__(self, world: World, service: str) -> None:
        self._world = world
        self._service = service
        self._rules: SynodRules | None = None
        self._begin()

    def _begin(self) -> None:
        there = next(iter(views(self._world, self._service).values()), None)
        if there is not None:
            self._rules = SynodRules(self._world, self._service, there.quorums)

    @property
    def violations(self) -> tuple[str, ...]:
        """A sentence for each violation."""
        return self._rules.findings.sentences() if self._rules is not None else ()

    def observe(self, observation: Observation) -> None:
        """Take one observation. Disks are checked when a node boots, because that shows what they have lost."""
        if self._rules is None:
            self._begin()
        if self._rules is not None:
            self._rules.observe(observation)
            if isinstance(observation, Booted):
                self._rules.look()
