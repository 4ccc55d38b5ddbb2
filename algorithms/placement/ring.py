"""The hash ring with virtual nodes (Karger et al. 1997; Dynamo 4.2).

Keys and nodes are hashed onto a circle of the positions 0 to 2**64 - 1. A node has many positions there, its tokens. A
key belongs to the node of the first token at its position or clockwise after it. So a node that comes or goes only
moves keys between itself and its neighbours; and because it has many tokens, it has many neighbours to share the load.

The sorted tokens are `bounds`. Range i holds the positions in (bounds[i-1], bounds[i]] and belongs to the node of token
i. Range 0 wraps around the top.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter, deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from fractions import Fraction
from functools import lru_cache
from itertools import islice
from math import ceil, inf

from algorithms.placement.hashing import hash_named
from algorithms.placement.members import Member, check_removable, checked_length, checked_members

__all__ = ["HashRing", "InitialTokens", "Member", "ring_of"]

MAX_RINGS = 64
"""How many rings `ring_of` keeps."""
MAX_TOKENS = 1_000_000
"""The most tokens of one member, so that a mistyped weight does not fill the memory."""
KEPT_HOMES = 256
"""For how many keys a ring remembers the preference list."""

InitialTokens = tuple[tuple[str, tuple[int, ...]], ...]
"""Nodes, each with the positions that replace its first hashed tokens."""


@dataclass(frozen=True, slots=True, repr=False)
class HashRing:
    """An immutable ring. Rings of the same members are equal, in whatever order these are given.

    A member has round(virtual_nodes * weight) tokens, at least one. With `zones`, the nodes of a preference list are in
    different zones while there are enough. With a `load_bound` c, `assign` gives no node more than ceil(c * its fair
    share) of the keys; `owner` and `preference_list` ignore loads. With a `replication_factor`, zones
    count as racks do in Cassandra.
    """

    members: tuple[Member, ...]
    virtual_nodes: int = 64
    hash: str = "blake2b"
    load_bound: float | None = None
    zones: bool = True
    initial_tokens: InitialTokens = ()
    replication_factor: int = 0
    nodes: tuple[str, ...] = field(init=False, compare=False)
    """All nodes, by name."""
    position: Callable[[str], int] = field(init=False, compare=False)
    """The function from keys to positions."""
    bounds: tuple[int, ...] = field(init=False, compare=False)
    """The tokens, ascending."""
    _owners: tuple[str, ...] = field(init=False, compare=False)
    """The node of each token, and after the last the first again."""
    _zones: Zones | None = field(init=False, compare=False)
    """None if all nodes are in one zone."""
    _lists: dict[int, list[tuple[str, ...] | None]] = field(init=False, compare=False)
    """By length and range: the preference lists that were computed already."""
    _homes: dict[tuple[str, int], tuple[str, ...]] = field(init=False, compare=False)
    """By key and length: the latest results of `homes`."""

    def __post_init__(self) -> None:
        members = sorted(checked_members(self.members), key=lambda member: member.name)
        if self.virtual_nodes < 1:
            raise ValueError(f"a node has at least 1 virtual node, not {self.virtual_nodes}")
        if self.load_bound is not None and not 1 < self.load_bound < inf:
            raise ValueError(f"the load bound must be greater than 1, not {self.load_bound:g}; try 1.25")
        bounds, owners = continuum([(member.name, self.positions_of(member)) for member in members])
        self._keep("members", tuple(members))
        self._keep("nodes", tuple(member.name for member in members))
        self._keep("position", hash_named(self.hash).of)
        self._keep("bounds", bounds)
        self._keep("_owners", owners)
        self._keep("_zones", zones_of(self.members) if self.zones else None)
        self._keep("_lists", {})
        self._keep("_homes", {})

    def positions_of(self, member: Member) -> tuple[int, ...]:
        """The tokens that the member has in this ring."""
        if member.tokens:
            return member.tokens
        count = self.tokens_of(member)
        given = dict(self.initial_tokens).get(member.name, ())[:count]
        return (*given, *islice(hash_named(self.hash).tokens(member.name, count), len(given), None))

    def _keep(self, name: str, value: object) -> None:
        object.__setattr__(self, name, value)

    def __repr__(self) -> str:
        return f"<HashRing of {len(self.members)} nodes, {len(self.bounds)} tokens, {self.hash}>"

    def __reduce__(self) -> tuple[Callable[..., HashRing], tuple[object, ...]]:
        """Pickle only what the ring was made from. Loading it returns the ring that the process has already."""
        return ring_of, (self.members, *self._options)

    @property
    def _options(self) -> tuple[int, str, float | None, bool, InitialTokens, int]:
        return self.virtual_nodes, self.hash, self.load_bound, self.zones, self.initial_tokens, self.replication_factor

    # ---------------------------------------------------------------- keys

    def owner(self, key: str) -> str:
        """The node of the first token at the key's position or after it."""
        return self._owners[bisect_left(self.bounds, self.position(key))]

    def preference_list(self, key: str, n: int) -> tuple[str, ...]:
        """`n` distinct nodes clockwise from the key, its owner first (Dynamo 4.3)."""
        return self.preference_list_at(self.range_of(self.position(key)), checked_length(n, self.nodes))

    def homes(self, key: str, n: int) -> tuple[str, ...]:
        """The preference list, or all nodes if they are fewer. It is kept, as each replica of a write asks for it."""
        found = self._homes.get((key, n))
        if found is None:
            if len(self._homes) >= KEPT_HOMES:
                self._homes.clear()
            found = self._homes[key, n] = self.preference_list_at(self.range_of(self.position(key)), n)
        return found

    def assign(self, keys: Sequence[str]) -> tuple[str, ...]:
        """The node of each key, in the order of the keys.

        With a load bound the keys are placed one by one, each on the first node clockwise that has room (Mirrokni,
        Thorup and Zadimoghaddam 2016, "Consistent Hashing with Bounded Loads").
        """
        if self.load_bound is None:
            return tuple(map(self.owner, keys))
        room = room_for(len(keys), self.members, self.load_bound)
        return tuple(_take(self.clockwise(self.range_of(self.position(key))), room) for key in keys)

    # ---------------------------------------------------------------- ranges

    def range_of(self, position: int) -> int:
        """The number of the range that contains the position."""
        number = bisect_left(self.bounds, position)
        return number if number < len(self.bounds) else 0

    def owner_of_range(self, number: int) -> str:
        """The node that owns the range."""
        return self._owners[number]

    def preference_list_at(self, number: int, n: int) -> tuple[str, ...]:
        """The first `n` nodes of `walk(number)`, or all if there are fewer."""
        lists = self._lists.get(n)
        if lists is None:
            lists = self._lists[n] = [None] * len(self.bounds)
        found = lists[number]
        if found is None:
            found = lists[number] = tuple(islice(self.walk(number), n))
        return found

    def walk(self, number: int) -> Iterator[str]:
        """All nodes clockwise from this range, its owner first. With zones, each round has one node of each zone."""
        nodes = self.clockwise(number)
        if self._zones is None:
            return nodes
        if self.replication_factor:
            return self._zones.spread_as_racks(nodes, self.replication_factor)
        return self._zones.spread(nodes)

    def clockwise(self, number: int) -> Iterator[str]:
        """All nodes in the order of their next tokens from this range, whatever their zones."""
        return clockwise(self._owners, number, len(self.bounds), len(self.nodes))

    # ---------------------------------------------------------------- other rings

    def tokens_of(self, member: Member) -> int:
        """The number of tokens that the member has in this ring."""
        count = self.virtual_nodes * member.weight
        if count > MAX_TOKENS:
            raise ValueError(f'"{member.name}" would have {count:,.0f} tokens; {MAX_TOKENS:,} are the most')
        return max(1, round(count))

    def with_node(self, node: str, weight: float = 1.0, zone: str = "") -> HashRing:
        """The ring with one more node. Keys move only to it."""
        return self._of((*self.members, Member(node, weight, zone)))

    def without_node(self, node: str) -> HashRing:
        """The ring without the node. Only its keys move."""
        check_removable(node, self.nodes)
        return self._of(tuple(member for member in self.members if member.name != node))

    def _of(self, members: tuple[Member, ...]) -> HashRing:
        return HashRing(members, *self._options)


def ring_of(
    members: tuple[Member, ...],
    virtual_nodes: int = 64,
    hash: str = "blake2b",
    load_bound: float | None = None,
    zones: bool = True,
    initial_tokens: InitialTokens = (),
    replication_factor: int = 0,
) -> HashRing:
    """The ring of these members. All callers share one value, because hundreds of machines may need it.

    The lookup compares every member, so keep the ring where it is needed for each key.
    """
    return _made(members, virtual_nodes, hash, load_bound, zones, initial_tokens, replication_factor)


_made = lru_cache(MAX_RINGS)(HashRing)


# ---------------------------------------------------------------- points on a circle

Points = tuple[str, Iterable[int]]
"""A node and its points."""


def continuum(nodes: Sequence[Points]) -> tuple[tuple[int, ...], tuple[str, ...]]:
    """All points in ascending order, and the node of each. A point that two nodes share belongs to the first of them.

    The first owner is repeated after the last, so that a lookup need not check for the top of the circle.
    """
    owner_of: dict[int, str] = {}
    for node, points in reversed(nodes):
        owner_of.update(dict.fromkeys(points, node))
    bounds = tuple(sorted(owner_of))
    return bounds, (*map(owner_of.__getitem__, bounds), *(owner_of[first] for first in bounds[:1]))


def clockwise(owners: Sequence[str], start: int, size: int, distinct: int) -> Iterator[str]:
    """The distinct owners of `size` points, from number `start` once around; it stops after `distinct` of them."""
    seen: dict[str, None] = {}
    for at in range(start, start + size):
        node = owners[at if at < size else at - size]
        if node not in seen:
            yield node
            seen[node] = None
            if len(seen) == distinct:
                return


# ---------------------------------------------------------------- zones


@dataclass(frozen=True, slots=True)
class Zones:
    """The zones of the nodes. No zone comes a second time before every zone that has a node left has come."""

    zone_of: dict[str, str]
    rounds: tuple[int, ...]
    """The number of zones in each round: round i has those with more than i nodes."""

    def spread(self, nodes: Iterator[str]) -> Iterator[str]:
        """The nodes in rounds with one of each zone, otherwise in their order.

        It reads `nodes` only as far as necessary: three replicas among a thousand nodes take a few steps.
        """
        came: Counter[str] = Counter()
        waiting = [deque[str]() for _ in self.rounds]
        for number, zones in enumerate(self.rounds):
            for _ in range(zones):
                while not waiting[number]:
                    node = next(nodes)
                    zone = self.zone_of[node]
                    waiting[came[zone]].append(node)
                    came[zone] += 1
                yield waiting[number].popleft()

    def spread_as_racks(self, nodes: Iterator[str], replicas: int) -> Iterator[str]:
        """The replicas by Cassandra's NetworkTopologyStrategy, and then the other nodes in their order.

        The first node of each zone is a replica. Further nodes are only while there are more replicas than zones.
        """
        repeats = replicas - self.rounds[0]
        seen: set[str] = set()
        skipped: list[str] = []
        for node in nodes:
            if self.zone_of[node] in seen:
                if repeats <= 0:
                    skipped.append(node)
                    continue
                repeats -= 1
            seen.add(self.zone_of[node])
            yield node
            replicas -= 1
            if not replicas:
                break
        yield from skipped
        yield from nodes


def zones_of(members: tuple[Member, ...]) -> Zones | None:
    """The zones of these members, None if there is only one."""
    zone_of = {member.name: member.zone for member in members}
    sizes = Counter(zone_of.values())
    if len(sizes) == 1:
        return None
    return Zones(zone_of, tuple(sum(size > number for size in sizes.values()) for number in range(max(sizes.values()))))


# ---------------------------------------------------------------- bounded loads


def room_for(keys: int, members: tuple[Member, ...], bound: float) -> dict[str, int]:
    """How many of `keys` keys each node may take. `bound` is the paper's c = 1 + epsilon.

    Floats are read as they are written: 1.1 is 11/10, so 1.1 * 10 is 11 and not a little more.
    """
    weights = {member.name: Fraction(repr(float(member.weight))) for member in members}
    share = Fraction(repr(float(bound))) * keys / sum(weights.values())
    return {name: ceil(share * weight) for name, weight in weights.items()}


def _take(nodes: Iterable[str], room: dict[str, int]) -> str:
    """The first node that has room. Its room shrinks by one."""
    node = next((node for node in nodes if room[node] > 0), "")
    assert node, "Together the nodes have room for more than all keys."
    room[node] -= 1
    return node
