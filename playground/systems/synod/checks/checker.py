"""Checks the rules of single-decree Paxos during a run, and gives verdicts at the end.

The checker belongs to one world and is not pickled with it.
"""

from collections.abc import Callable

from algorithms.ballots import Quorums
from nodes.observation import Observation
from nodes.world import World
from playground.checks import CheckResult, never
from playground.systems.synod.checks.rules import GUARANTEES, NAMES, SynodRules


class SynodChecker:
    """All checks of one service. Attach it with `world.add_observer(checker.observe)`."""

    names = NAMES

    def __init__(self, world: World, service: str, quorums: Quorums) -> None:
        self.rules = SynodRules(world, service, quorums)

    def observe(self, observation: Observation) -> None:
        self.rules.observe(observation)

    def look(self, world: World) -> None:
        self.rules.look()

    def results(self, world: World, expired: Callable[[], bool] = never) -> tuple[CheckResult, ...]:
        self.rules.look()
        return tuple(self.rules.findings.result(name, GUARANTEES[name]) for name in NAMES)
