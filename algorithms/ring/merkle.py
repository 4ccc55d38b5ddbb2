"""Merkle trees over sets of keys (Dynamo 4.7): two replicas find the keys that differ without listing the others.

Equal sets have equal trees, in whatever order they were built and changed. The last bits of a key's position choose its
leaf. A node of the tree is named by its path: the root is 1, and the children of p are 16 p to 16 p + 15.
"""

from __future__ import annotations

from collections.abc import Iterable
from hashlib import blake2b

ROOT = 1
FANOUT = 16
LEAVES = ROOT * FANOUT**2
"""The first path that is a leaf."""
SMALL = 32
"""Up to this many keys a subtree is compared key by key instead of by its children."""


class Tree:
    """Keys with the digests of their states. Empty nodes are not stored; their digest is 0."""

    __slots__ = ("_counts", "_digests", "_leaves")

    def __init__(self, keys: Iterable[tuple[int, str, int]]) -> None:
        """`keys` are positions, names and digests, in any order."""
        self._leaves: dict[int, dict[str, int]] = {}
        self._counts: dict[int, int] = {}
        """By path above the leaves: the number of keys below it."""
        self._digests: dict[int, int] = {}
        """By path: its digest, as long as nothing below it changes."""
        for position, key, digest in keys:
            self._leaves.setdefault(leaf_of(position), {})[key] = digest
        for leaf, held in self._leaves.items():
            self._count(leaf, len(held))

    def put(self, position: int, key: str, digest: int) -> None:
        """Add the key, or replace its digest."""
        leaf = leaf_of(position)
        held = self._leaves.setdefault(leaf, {})
        self._count(leaf, key not in held)
        held[key] = digest
        self._forget(leaf)

    def drop(self, position: int, key: str) -> None:
        """Remove the key, if it is in the tree."""
        leaf = leaf_of(position)
        held = self._leaves.get(leaf, {})
        if held.pop(key, None) is None:
            return
        self._count(leaf, -1)
        if not held:
            del self._leaves[leaf]
        self._forget(leaf)

    def _count(self, leaf: int, more: int) -> None:
        for path in (leaf // FANOUT, ROOT):
            self._counts[path] = self._counts.get(path, 0) + more

    def _forget(self, leaf: int) -> None:
        for path in (leaf, leaf // FANOUT, ROOT):
            self._digests.pop(path, None)

    def digest(self, path: int) -> int:
        """The digest of a leaf's keys and their digests, or of an inner node's children."""
        found = self._digests.get(path)
        if found is None:
            if not self.count(path):
                return 0
            found = self._digests[path] = self._digest(path)
        return found

    def _digest(self, path: int) -> int:
        if path >= LEAVES:
            return _hash("\n".join([f"{key} {digest}" for key, digest in self.under(path)]))
        held = self._counts if path == ROOT else self._leaves
        return _hash(",".join([str(self.digest(child)) if child in held else "0" for child in children(path)]))

    def cached(self) -> dict[int, int]:
        """For checks: the digests that have been computed, by path."""
        return self._digests

    def count(self, path: int) -> int:
        """The number of keys below this node."""
        return self._counts.get(path, 0) if path < LEAVES else len(self._leaves.get(path, ()))

    def under(self, path: int) -> list[tuple[str, int]]:
        """The keys below this node with their digests, sorted by name."""
        found: list[tuple[str, int]] = []
        for leaf in self._leaves if path == ROOT else children(path) if path < LEAVES else (path,):
            if leaf in self._leaves:
                found += self._leaves[leaf].items()
        found.sort()
        return found


def children(path: int) -> range:
    return range(FANOUT * path, FANOUT * path + FANOUT)


def leaf_of(position: int) -> int:
    """The path of the leaf for keys at this position."""
    first = position % FANOUT
    second = position // FANOUT % FANOUT
    return LEAVES + FANOUT * first + second


def _hash(text: str) -> int:
    """63 bits, never 0, which is the digest of an empty node."""
    return (int.from_bytes(blake2b(text.encode(), digest_size=8).digest(), "big") >> 1) | 1
