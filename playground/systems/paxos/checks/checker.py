"""Checks the rules of Multi-Paxos during a run, and gives verdicts at the end."""

from collections.abc import Callable

from nodes.observation import Observer
from nodes.world import World
from playground.checks import CheckResult, never
from playground.systems.paxos.checks.rules import GUARANTEES, NAMES, PaxosRules


class PaxosChecker:
    """All rules of one service."""

    names = NAMES

    def __init__(self, world: World, service: str) -> None:
        self.rules = PaxosRules(world, service)
        self.observe: Observer = self.rules.observe

    def look(self, world: World) -> None:
        """Nothing to do: every turn is observed."""

    def results(self, world: World, expired: Callable[[], bool] = never) -> tuple[CheckResult, ...]:
        return tuple(self.rules.findings.result(name, GUARANTEES[name]) for name in NAMES)
