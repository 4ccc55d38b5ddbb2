"""What is on the screen of a ring store, as values.

Positions on the ring are fractions of a turn in [0, 1), clockwise from the top of the circle.
"""

from __future__ import annotations

from bisect import bisect_left
from enum import Enum

from msgspec import Struct

# The values of `KeyFace.verb`.
LIVES_ON = "lives on"
DELETED_ON = "deleted on"
BELONGS_ON = "belongs on"


class Circle(Struct, frozen=True, eq=False):
    """A ring of tokens: owners[i] owns (bounds[i-1], bounds[i]], and owners[0] also owns the range after the last
    bound.

    It is compared by identity; there is one for each table of members.
    """

    bounds: tuple[float, ...]
    owners: tuple[str, ...]

    def owner_at(self, place: float) -> str:
        number = bisect_left(self.bounds, place % 1.0)
        return self.owners[number if number < len(self.bounds) else 0]


class Copy(Enum):
    """What a node has of a key. The value is the word for it."""

    WHOLE = "has it"
    BEHIND = "lacks a write"
    NOTHING = "has nothing"
    DOWN = "down"
    IDLE = "is not running"
    HINT = "hint for"
    STRAY = "is not an owner"


class Replica(Struct, frozen=True):
    """A node's copy of the chosen key. `token` is where the walk from the key finds the node; None if the node is no
    replica.
    """

    node: str
    copy: Copy
    values: tuple[str, ...]
    """The values of the siblings, as they are typed."""
    token: float | None = None
    target: str = ""
    """The node that a hint is for."""


class KeyFace(Struct, frozen=True):
    """The chosen key: its position, the number of its values on all nodes together, and each replica."""

    key: str
    place: float
    siblings: int
    verb: str
    """`lives on` if every replica has a value, `deleted on` if every one has a tombstone, or else `belongs on`."""
    replicas: tuple[Replica, ...]
    coming: tuple[str, ...] = ()
    """The future owners, while ranges are moving; else empty."""
    stops: tuple[tuple[str, str, float], ...] = ()
    """Where the walk finds nodes: a sign, the node, and its token. The sign is a replica's number, `✕` for one that is
    down, `+` for a future one, and empty for a stand-in."""


def marks_for(names: tuple[str, ...]) -> dict[str, str]:
    """One character for each node: the last one of its name, or a free letter if that is taken."""
    taken: dict[str, str] = {}
    free = iter("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ")
    for name in names:
        mark = name[-1:]
        while mark != "?" and mark in taken.values():
            mark = next(free, "?")
        taken[name] = mark
    return taken
