"""Finds out how deleted data came back.

If a version reaches a node that has already forgotten its replacement, it came from some cell: a copy that missed the
delete, a hint, or a stray copy. That cell is the cause, not the replica on which the version is read later.
"""

from algorithms.machine import Received
from algorithms.ring.versions import Dot, Versions
from nodes.observation import Turn
from playground.systems.ring.checks.dots import knows
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.ledger import Written
from playground.systems.ring.checks.sentences import as_hint, moment


class Revivals:
    """The first reappearance of each replaced version."""

    def __init__(self, evidence: Evidence) -> None:
        self.evidence = evidence
        self._how: dict[tuple[str, Dot], str] = {}
        """By key and dot."""

    def held(self, turn: Turn, key: str, before: Versions | None, held: Versions) -> None:
        """A node stores this copy."""
        for version in held.siblings:
            if before is not None and knows(before.clock, version.dot):
                continue
            for by in self.evidence.ledger.frontier.get(key, ()):
                came_back = version.dot != by.dot and knows(by.clock, version.dot)
                if came_back and (key, version.dot) not in self._how and self.is_forgotten(by):
                    self._how[key, version.dot] = self._from_where(turn, key, version.dot)

    def is_forgotten(self, by: Written) -> bool:
        """Whether a home node has collected the tombstone, or no node has it any more."""
        return bool(by.forgotten) or not self.is_remembered(by)

    def is_remembered(self, by: Written) -> bool:
        """Whether any cell contains or knows this write."""
        return any(knows(held.clock, by.dot) for _, _, held in self.evidence.holdings.cells_of(by.key))

    def _from_where(self, turn: Turn, key: str, dot: Dot) -> str:
        """The origin of a version. A hint for the node itself is more likely than the sender's own copy."""
        event = turn.event
        to = f"to {turn.node} at {moment(turn.at)}"
        source = event.source if isinstance(event, Received) else turn.node
        cells = [
            cell
            for node, cell, held in self.evidence.holdings.cells_of(key)
            if node == source != turn.node and _has(held, dot)
        ]
        cell = min(cells, key=lambda cell: (not cell.startswith(f"hint/{turn.node}/"), cell), default="")
        return f"{source} brought the old value back {to}{as_hint(cell)}"

    def cause(self, dot: Dot, by: Written) -> str:
        """How this version, which `by` replaced, can have come back; empty if `by` is still stored."""
        if not self.is_forgotten(by):
            return ""
        forgotten = (
            f"the tombstone was dropped by {by.forgotten}" if by.forgotten else "no disk remembers what replaced it"
        )
        return f"{forgotten}, and {self._how.get((by.key, dot)) or self._asleep(by.key, dot)}"

    def _asleep(self, key: str, dot: Dot) -> str:
        """The version was never gone: some cell missed its replacement."""
        cells = self.evidence.holdings.cells_of(key)
        found = (f"{node} still has the old value{as_hint(cell)}" for node, cell, held in cells if _has(held, dot))
        return next(found, "nobody has the old value any more")


def _has(held: Versions, dot: Dot) -> bool:
    return any(version.dot == dot for version in held.siblings)
