"""Checks Raft: its invariants, whether the stores agree, and whether clients saw a single copy of the data."""

from collections.abc import Callable

from nodes.observation import Observer
from nodes.world import World
from playground.checks import CheckResult
from playground.systems.raft.checks.results import GUARANTEES, Rule, invariant_results, rule_name
from playground.systems.raft.checks.safety import RaftInvariants

RULES = tuple(map(rule_name, Rule))
CHECKS = tuple(GUARANTEES)


class AlwaysTrue:
    """Checks the properties of Figure 3 after every turn that could violate them."""

    names = RULES
    sees_only_servers = True

    def __init__(self, invariants: RaftInvariants) -> None:
        self._invariants = invariants
        self.observe: Observer | None = invariants.observe

    def look(self, world: World) -> None:
        """Nothing to do: every turn is observed."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        return invariant_results(self._invariants.final_violations)
