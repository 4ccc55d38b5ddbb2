"""The checks of a keeper. Each one is a guarantee of ZooKeeper or Zab; a violation names the node that broke it.

Start with `names`, which lists the guarantees, and `checker`, which passes each turn to the parts. Most parts compare
what they see with the `sequence` of committed transactions. `invariants` checks the steps of Zab's proof. A check never
reads the service's state or story, so a mistake in those cannot hide a bug.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from nodes.world import World
from playground.systems.keeper.checks.names import GUARANTEES, NAMES

if TYPE_CHECKING:
    from playground.systems.keeper.checks.checker import KeeperChecker
    from playground.systems.keeper.checks.invariants import KeeperInvariants

__all__ = ["GUARANTEES", "NAMES", "checkers"]


def checkers(world: World, service: str, clients: tuple[str, ...]) -> tuple[KeeperChecker, KeeperInvariants]:
    """Checkers that follow `service` from now on; `clients` are the nodes that run its clients."""
    from playground.systems.keeper.checks.checker import KeeperChecker
    from playground.systems.keeper.checks.invariants import KeeperInvariants

    invariants = KeeperInvariants(world, service)
    return KeeperChecker(world, service, clients, invariants.broken), invariants
