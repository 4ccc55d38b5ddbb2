"""Placement: which nodes hold a key, by consistent hashing and by its rivals.

A placement is an immutable value. Two are equal if they were made from the same nodes and settings, and they then give
the same owners in every process, on every machine. It can be pickled. A mistake is a `ValueError` of one sentence.

Start with `Placement` below, then read `ring`. Nothing here is a machine, or knows a store.
"""

from __future__ import annotations

from typing import Protocol, Self


class Placement(Protocol):
    """What the hash ring and its rivals have in common."""

    @property
    def nodes(self) -> tuple[str, ...]:
        """All nodes, sorted by name unless their order matters to the strategy."""

    def owner(self, key: str) -> str:
        """The node that owns the key."""

    def preference_list(self, key: str, n: int) -> tuple[str, ...]:
        """`n` distinct nodes for the key's replicas, its owner first. A longer list begins with the shorter one."""

    def with_node(self, node: str) -> Self:
        """The placement with one more node. Strategies with weights take one as well."""

    def without_node(self, node: str) -> Self:
        """The placement without this node."""
