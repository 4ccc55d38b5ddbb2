"""Maglev hashing (Eisenbud et al. 2016, section 3.4).

Even loads come first, keys that stay in place second. Each node has its own order of all entries of a table, and the
nodes take turns to claim their next free entry. So the numbers of entries differ by at most one; but when a node comes
or goes, a few keys of the other nodes move, too.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Final

from algorithms.placement.hashing import hash_named
from algorithms.placement.members import check_removable, checked_length, checked_names
from algorithms.placement.ring import clockwise

TABLE_SIZE: Final = 65_537
"""The paper's default. The size is a prime, ideally at least a hundred times the number of nodes."""
MAX_SIZE: Final = 10_000_000


def populate(permutations: Sequence[tuple[int, int]], size: int) -> list[int]:
    """The paper's pseudocode 1: the node of each of `size` entries. A node's order is given by (offset, skip)."""
    entry: list[int] = [-1] * size
    following = [offset for offset, _ in permutations]
    free = size
    while True:
        for node, (_, skip) in enumerate(permutations):
            at = following[node]
            while entry[at] >= 0:
                at = (at + skip) % size
            entry[at] = node
            following[node] = (at + skip) % size
            free -= 1
            if not free:
                return entry


@dataclass(frozen=True, slots=True)
class Maglev:
    """A table that all load balancers fill alike: the nodes take turns by name, in whatever order they are given."""

    nodes: tuple[str, ...]
    table_size: int = TABLE_SIZE
    hash: str = "blake2b"
    table: tuple[str, ...] = field(init=False, compare=False, repr=False)
    """The node of each entry."""
    _of: Callable[[str], int] = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        nodes = tuple(sorted(checked_names(self.nodes)))
        size = checked_size(self.table_size, len(nodes))
        of = hash_named(self.hash).of
        permutations = [(of(f"{node}#offset") % size, of(f"{node}#skip") % (size - 1) + 1) for node in nodes]
        object.__setattr__(self, "nodes", nodes)
        object.__setattr__(self, "table", tuple(map(nodes.__getitem__, populate(permutations, size))))
        object.__setattr__(self, "_of", of)

    def __reduce__(self) -> tuple[type[Maglev], tuple[tuple[str, ...], int, str]]:
        return Maglev, (self.nodes, self.table_size, self.hash)

    def owner(self, key: str) -> str:
        """The node of the key's entry."""
        return self.table[self._of(key) % self.table_size]

    def preference_list(self, key: str, n: int) -> tuple[str, ...]:
        """The owner and the nodes of the next entries.

        The paper has no replicas. Neighbouring entries are filled independently, so the table can be read like a ring.
        """
        start = self._of(key) % self.table_size
        return tuple(clockwise(self.table, start, self.table_size, checked_length(n, self.nodes)))

    def with_node(self, node: str) -> Maglev:
        """The table with one more node. Most of the keys that move go to it, but not all."""
        return Maglev((*self.nodes, node), self.table_size, self.hash)

    def without_node(self, node: str) -> Maglev:
        """The table without this node. Its keys move, and a few others."""
        check_removable(node, self.nodes)
        return Maglev(tuple(other for other in self.nodes if other != node), self.table_size, self.hash)


def checked_size(size: int, nodes: int) -> int:
    """The table size, if it is a prime and gives every node an entry."""
    if not 2 <= size <= MAX_SIZE:
        raise ValueError(f"the table size is {size:,}; it must be a prime from 2 to {MAX_SIZE:,}")
    if not prime(size):
        greater = next(candidate for candidate in range(size, 2 * size) if prime(candidate))
        raise ValueError(f"the table size is {size:,}; it must be a prime, and the next one is {greater:,}")
    if nodes > size:
        raise ValueError(f"a table of {size:,} entries has no room for {nodes:,} nodes")
    return size


def prime(number: int) -> bool:
    """Whether the number is a prime, by trial division."""
    return number > 1 and all(number % divisor for divisor in range(2, int(number**0.5) + 1))
