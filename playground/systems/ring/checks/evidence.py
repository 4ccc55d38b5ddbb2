"""The evidence shared by all checkers of one ring.

It is collected once, turn by turn. The checkers change neither the evidence nor the world.
"""

from collections.abc import Iterable

from algorithms.ring.settings import RingSettings
from algorithms.ring.versions import Version, Versions
from nodes.world import World
from playground.checks import Amnesia, Harm
from playground.systems.ring.checks.dots import together
from playground.systems.ring.checks.holdings import Holdings
from playground.systems.ring.checks.ledger import Ledger, Written
from playground.systems.ring.checks.tables import Tables


class Evidence:
    """The world, and what has been observed so far."""

    def __init__(self, world: World, service: str, settings: RingSettings, clients: Iterable[str]) -> None:
        self.world = world
        self.service = service
        self.settings = settings
        self.clients = frozenset(clients)
        self.holdings = Holdings(service)
        self.ledger = Ledger(settings)
        self.tables = Tables(settings)
        self.amnesia = Amnesia(world)
        self.harm = Harm(counts_reads=True)
        self.wrong_clocks: dict[str, int] = {}
        """By client whose stamps have let an earlier write win over a later one: how far its clock was ahead (us)."""
        self.has_lost_updates = False
        """Whether last-write-wins has dropped a write for another reason."""
        self.has_lost_unsynced = False
        """Whether any node has lost a write before its periodic sync."""
        self.calm_since: int | None = world.now
        """The time since which there are no faults (us); None while there are some."""
        self.last_write: dict[str, int] = {}
        """By key: when any node last wrote or erased a cell about it."""

    @property
    def last_write_wins(self) -> bool:
        """Whether the store keeps only one of several concurrent versions."""
        return self.settings.conflicts == "last_write_wins"

    def at_home(self, key: str) -> dict[str, Versions]:
        """The versions of the key on its home nodes, by node, without nodes that have none."""
        copies = self.holdings.copies.get(key, {})
        return {node: copies[node] for node in self.tables.homes(key) if node in copies}

    def held(self, key: str) -> tuple[Version, ...]:
        """The siblings in the union of the home nodes' copies."""
        return together(self.at_home(key).values(), self.last_write_wins)

    def forgettable(self, key: str, versions: Iterable[Version]) -> bool:
        """Whether these are only tombstones older than the grace time, as measured by the fastest clock."""
        found = list(versions)
        for version in found:
            if not version.deleted:
                return False
        clocks = (node.clock for name, node in self.world.nodes.items() if name not in self.clients)
        grace = min(clock.duration(self.settings.tombstone_grace) for clock in clocks)
        return all(self.world.now - self._written_at(key, version) >= grace for version in found)

    def _written_at(self, key: str, version: Version) -> int:
        """When the client first sent the write, in true time; for an unobserved write, the time on its client's
        clock."""
        written = self.ledger.writes.get(key, {}).get(version.dot)
        return written.asked_at if written is not None else version.written_at

    def covered(self, written: Written, siblings: Iterable[Version]) -> bool:
        """Whether `siblings` contain the write or a replacement, or the write may be forgotten because it is, or was
        followed by, a sufficiently old delete."""
        known = self.ledger.writes[written.key]
        for version in siblings:
            there = known.get(version.dot)
            if there is written or (there is not None and self.ledger.replaces(there, written)):
                return True
        return any(
            self.ledger.replaces(write, written) and self.forgettable(written.key, (write.version,))
            for write in known.values()
            if write.version.deleted
        )
