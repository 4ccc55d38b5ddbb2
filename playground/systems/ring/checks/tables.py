"""Tracks the ring's tables as nodes know them, and checks that each epoch has only one.

There must be one owner for each range in each epoch. The newest table seen determines the location of keys. If two
tables have the same epoch, which should not happen, the one of the later proposer counts, as for the nodes themselves.
"""

from functools import lru_cache

from algorithms.machine import counted
from algorithms.placement.ring import HashRing, Member
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring, placement
from playground.checks import CheckResult, Finding
from playground.systems.ring.checks.sentences import moment, more, table

ONE_OWNER = "one-owner"
WHOLE = 1 << 64
"""The number of positions on the ring."""


class Tables:
    """All tables seen so far."""

    def __init__(self, settings: RingSettings) -> None:
        self.settings = settings
        self.newest: Ring | None = None
        self.was_small = False
        """Whether the ring has ever had fewer members than a key has replicas."""
        self.has_skipped = False
        """Whether a move has ever gone on without a member that was down."""
        self._hash_ring: HashRing | None = None
        self._first: dict[int, tuple[str, int, Ring]] = {}
        """By epoch: the first table seen, its node, and the time."""
        self._believed: dict[str, Ring] = {}
        self._conflict: Finding | None = None
        self._conflicts: dict[int, None] = {}

    def saw(self, node: str, ring: Ring, at: int) -> bool:
        """Record that `node` has this table. Returns whether it is newer than any seen so far."""
        if self._believed.get(node) is ring:
            return False
        self._believed[node] = ring
        self.was_small |= len(ring.members) < self.settings.n
        self.has_skipped |= bool(ring.skipped)
        first = self._first.setdefault(ring.epoch, (node, at, ring))
        if first[2] != ring and not _same(first[2], ring):
            self._differ(first, node, ring, at)
        newest = self.newest
        if newest is not None and (ring.epoch, ring.proposer) <= (newest.epoch, newest.proposer):
            return False
        self.newest = ring
        self._hash_ring = placement(ring.members, self.settings)
        return True

    @property
    def expelled(self) -> tuple[str, ...]:
        """The nodes that were removed by force. What is on their disks is no copy any more."""
        return self.newest.expelled if self.newest is not None else ()

    @property
    def is_moving(self) -> bool:
        """Whether ranges move. A power loss may have taken `newest` from the only node that had it."""
        return bool(max(self._believed.values(), key=lambda ring: ring.epoch).coming)

    def homes(self, key: str) -> tuple[str, ...]:
        """The home nodes of the key according to the newest table; empty while none is known."""
        ring = self._hash_ring
        return _list(ring, key, self.settings.n) if ring is not None else ()

    def homes_for(self, node: str, key: str, n: int) -> tuple[str, ...]:
        """The home nodes of the key according to this node's table."""
        ring = self._believed.get(node)
        return _homes_among(ring.members, self.settings, key, n) if ring is not None else ()

    def _differ(self, first: tuple[str, int, Ring], node: str, ring: Ring, at: int) -> None:
        self._conflicts[ring.epoch] = None
        if self._conflict:
            return
        who, when, other = first
        a, b = (other.members, ring.members) if other.members != ring.members else (other.goal, ring.goal)
        sentence = (
            f"epoch {ring.epoch} has two tables: {who} had {table(other)} at {moment(when)}, and {node} has "
            f"{table(ring)} at {moment(at)}; {share_apart(a, b, self.settings):.0%} of the ring would have two owners"
        )
        self._conflict = Finding(sentence, at, (who, node))

    def result(self) -> CheckResult:
        """The current verdict."""
        if self._conflict:
            detail = f"{self._conflict.sentence}{more(len(self._conflicts))}"
            return CheckResult(ONE_OWNER, "fail", detail, (self._conflict,))
        if self.newest is None:
            return CheckResult(ONE_OWNER, "unknown", "no table of the ring was seen")
        epochs = len(self._first)
        newest = f", up to {self.newest.epoch}" if self.newest.epoch != epochs else ""
        per_epoch = " each" if epochs > 1 else ""
        return CheckResult(ONE_OWNER, "pass", f"{counted(epochs, 'epoch')}{newest}, one ownership table{per_epoch}")


def _same(one: Ring, other: Ring) -> bool:
    """Whether both tables assign every range to the same owners, regardless of their proposers."""
    return sorted(one.members, key=_name) == sorted(other.members, key=_name) and sorted(
        one.coming, key=_name
    ) == sorted(other.coming, key=_name)


def _name(member: Member) -> str:
    return member.name


def _list(ring: HashRing, key: str, n: int) -> tuple[str, ...]:
    return ring.preference_list_at(ring.range_of(ring.position(key)), n)


@lru_cache(maxsize=1_024)  # Every response is checked, and finding the ring and hashing the key would dominate that.
def _homes_among(members: tuple[Member, ...], settings: RingSettings, key: str, n: int) -> tuple[str, ...]:
    return _list(placement(members, settings), key, n)


def share_apart(one: tuple[Member, ...], other: tuple[Member, ...], settings: RingSettings) -> float:
    """The share of the ring whose owners differ between these two sets of members."""
    a = placement(one, settings)
    b = placement(other, settings)
    bounds = sorted({*a.bounds, *b.bounds})
    apart = sum(
        (last - first) % WHOLE
        for first, last in zip((bounds[-1], *bounds), bounds, strict=False)
        if a.owner_of_range(a.range_of(last)) != b.owner_of_range(b.range_of(last))
    )
    return apart / WHOLE
