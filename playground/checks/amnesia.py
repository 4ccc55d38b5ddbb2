"""Notices when a disk may have lost writes that it had reported as synced. Few protocols promise to survive that."""

from nodes.faults import LyingDisk, PowerLoss, WipeDisk
from nodes.observation import Crashed, Injected, Observation
from nodes.world import World


class Amnesia:
    """The checks that compare one node with another, or with its own past, end when this has `happened`."""

    def __init__(self, world: World) -> None:
        self.happened = world.now > 0
        """A checker that is attached later does not know the past."""
        self._liars = {name for name, node in world.nodes.items() if node.disk.lying}

    def observe(self, seen: Observation) -> None:
        """Take an observation that is not a turn."""
        event = seen.fault if isinstance(seen, Injected) else seen
        if isinstance(event, LyingDisk):
            self._liars.add(event.node)
        elif isinstance(event, WipeDisk) or (isinstance(event, PowerLoss | Crashed) and event.node in self._liars):
            self.happened = True
