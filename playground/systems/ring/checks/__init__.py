"""The checks of a ring store. Each is one guarantee of the paper, and its findings name the nodes that violated it.

Start with `checker`, then read the `evidence` that its parts share: the `ledger` of what clients saw, and the
`holdings` of the disks. `invariants` checks the rules on which the guarantees rest. A check never reads the service's
state or story, so a mistake in those cannot hide a bug.
"""

from algorithms.ring.settings import RingSettings
from nodes.world import World
from playground.systems.ring.checks.checker import GUARANTEES, NAMES, RingChecker

__all__ = ["GUARANTEES", "NAMES", "RingChecker", "checkers"]


def checkers(world: World, service: str, settings: RingSettings, clients: tuple[str, ...]) -> tuple[RingChecker, ...]:
    """The checkers of `service` in this world, starting now; `clients` are the nodes with client machines."""
    return (RingChecker(world, service, settings, clients),)
