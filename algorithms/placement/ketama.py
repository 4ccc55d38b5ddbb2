"""The ring of libketama and of the memcached clients that are compatible with it (Last.fm 2007).

The owners are the same as libketama's, rounding errors included. Points have 32 bits; the MD5 of "server-i" gives four,
each from four bytes in little-endian order, and a server of average weight has 40 digests. Servers are named as in
libketama's file, "10.0.1.1:11211"; libmemcached leaves out the port if it is 11211.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import dataclass, field
from hashlib import md5
from struct import Struct
from typing import Final

from algorithms.placement.members import Member, check_removable, checked_length, checked_members
from algorithms.placement.ring import clockwise, continuum

DIGESTS: Final = 40
"""The number of digests of a server of average weight."""

_four_words = Struct("<4I").unpack
_single = Struct("f")


def ketama_hash(text: str) -> int:
    """ketama_hashi: the first four bytes of the MD5, little-endian."""
    return int.from_bytes(md5(text.encode(), usedforsecurity=False).digest()[:4], "little")


def single(value: float) -> float:
    """The value rounded to a C float. libketama computes with them, which changes the result with 61 equal servers."""
    return float(_single.unpack(_single.pack(value))[0])


def digests_of(member: Member, members: tuple[Member, ...]) -> int:
    """The number of the member's digests, each of four points; 0 if its weight is very small."""
    share = single(single(member.weight) / single(sum(other.weight for other in members)))
    return int(single(share * DIGESTS * len(members)))


def points_of(name: str, digests: int) -> Iterator[int]:
    """The points of a server."""
    for number in range(digests):
        yield from _four_words(md5(f"{name}-{number}".encode(), usedforsecurity=False).digest())


@dataclass(frozen=True, slots=True, repr=False)
class KetamaRing:
    """libketama's ring. The order of `members` matters only for a point that two servers share: the first one has it.

    A server's number of points depends on its share of all weights. So with unequal weights, adding or removing a
    server moves some keys between the others as well.
    """

    members: tuple[Member, ...]
    nodes: tuple[str, ...] = field(init=False, compare=False)
    bounds: tuple[int, ...] = field(init=False, compare=False)
    """The points, ascending."""
    _owners: tuple[str, ...] = field(init=False, compare=False)

    def __post_init__(self) -> None:
        members = checked_members(self.members)
        bounds, owners = continuum(
            [(member.name, points_of(member.name, digests_of(member, members))) for member in members]
        )
        object.__setattr__(self, "nodes", tuple(member.name for member in members))
        object.__setattr__(self, "bounds", bounds)
        object.__setattr__(self, "_owners", owners)

    def __repr__(self) -> str:
        return f"<KetamaRing of {len(self.members)} nodes, {len(self.bounds)} points>"

    def __reduce__(self) -> tuple[type[KetamaRing], tuple[tuple[Member, ...]]]:
        return KetamaRing, (self.members,)

    def owner(self, key: str) -> str:
        """The server of the first point at the key's hash or after it."""
        return self._owners[bisect_left(self.bounds, ketama_hash(key))]

    def preference_list(self, key: str, n: int) -> tuple[str, ...]:
        """`n` distinct servers clockwise. libketama has no replicas; servers without points come last."""
        start = bisect_left(self.bounds, ketama_hash(key))
        found = dict.fromkeys(clockwise(self._owners, start, len(self.bounds), checked_length(n, self.nodes)))
        if len(found) < n:
            found |= dict.fromkeys(self.nodes)
        return tuple(found)[:n]

    def with_node(self, node: str, weight: float = 1.0) -> KetamaRing:
        """The ring with one more server at the end."""
        return KetamaRing((*self.members, Member(node, weight)))

    def without_node(self, node: str) -> KetamaRing:
        check_removable(node, self.nodes)
        return KetamaRing(tuple(member for member in self.members if member.name != node))
