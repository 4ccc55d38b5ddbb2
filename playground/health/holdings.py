"""Who holds what in a service, and what has moved. Times are microseconds of true time.

Each system reads its servers into `Holding`s, and a `Move` is the difference of two. All figures, sentences, tables and
bars on balance come from these.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from enum import StrEnum
from itertools import chain
from typing import Any, NamedTuple

from algorithms.machine import Record
from nodes.observation import Turn

Placed = Mapping[str, tuple[str, ...]]
"""By item, such as a key or a partition: the nodes that hold it."""


class Held(StrEnum):
    """What is held."""

    COPIES = "copies"
    """Of keys."""
    REPLICAS = "replicas"
    """Of Kafka's partitions."""
    LEADERS = "leaders"
    PARTITIONS = "partitions"
    """The partitions that the members of one consumer group read."""
    VOTES = "votes"
    SESSIONS = "sessions"
    LOCKS = "locks"
    WORKERS = "workers"
    """The places in a balancer's rotation."""
    JOBS = "jobs"

    @property
    def noun(self) -> str:
        """The plural to display in reports. JSON keeps "copies" for the replicas of a ring's keys."""
        return "replicas" if self is Held.COPIES else self.value

    @property
    def is_data(self) -> bool:
        """Whether a move must copy it."""
        return self in (Held.COPIES, Held.REPLICAS)

    @property
    def has_imbalance(self) -> bool:
        """Whether its service's imbalance is measured by it. Leaders are too few: six on five give 167% at best."""
        return self.is_data or self is Held.JOBS


def imbalance(amounts: Collection[float]) -> int | None:
    """The largest of these amounts in percent of their mean; None if all are 0."""
    return round(100 * max(amounts) * len(amounts) / sum(amounts)) if any(amounts) else None


class Shares(Record, frozen=True):
    """How much of one kind each member holds. `counts` also has the members that hold nothing."""

    kind: Held
    counts: dict[str, int]
    group: str = ""
    """The consumer group, for `PARTITIONS`."""
    down: tuple[str, ...] = ()
    """The members that do not run. The data on their disks still counts."""
    unheld: tuple[str, ...] = ()
    """The items that nobody holds."""
    unpreferred: int = 0
    """How many partitions are led by another broker than their preferred one."""
    range_imbalance: int | None = None
    """What the `imbalance` of a ring would be with very many keys."""
    placed_by_hand: bool = False
    """Whether some tokens of a ring come from its settings, and not from a hash."""
    widest_topic: int = 0
    """If a group's assignor divides each of several topics by itself: the most partitions that one of them has."""
    is_fully_replicated: bool = False
    """Whether a ring has so few members that each is a replica of every key."""

    @property
    def name(self) -> tuple[Held, str]:
        return self.kind, self.group

    @property
    def is_worth_a_row(self) -> bool:
        """Of votes or locks, a holder has about one, and a sentence says all."""
        return bool(self.total) and (self.kind.has_imbalance or self.kind in (Held.LEADERS, Held.PARTITIONS))

    def label_in(self, service: str) -> str:
        """`ring replicas`, or `billing partitions` for a group."""
        return f"{self.group or service} {self.kind.noun}"

    @property
    def total(self) -> int:
        return sum(self.counts.values())

    @property
    def imbalance(self) -> int | None:
        return imbalance(self.counts.values())

    @property
    def idle(self) -> list[str]:
        """The members that run and hold nothing."""
        return [name for name, count in self.counts.items() if not count and name not in self.down]


class Belongings(Record, frozen=True):
    """What ends with a session, as paths."""

    locks: tuple[str, ...]
    """The locks that it holds, and the elections that it leads."""
    queues: tuple[str, ...]
    """The locks and elections for which it waits."""
    ephemerals: tuple[str, ...]
    """Its other znodes."""


class Holding(NamedTuple):
    """Who holds each item of one kind now."""

    shares: Shares
    holders: Placed
    coming: Placed | None = None
    """Who will hold the items after the move that is under way; None if there is no such move."""
    absent: Collection[tuple[str, str]] = ()
    """Each item and node, of the `holders` or the `coming` ones, whose copy has not arrived."""
    layout: Any = None
    """What decides the holders, if the system's `Holders` need it later."""
    belongings: Mapping[str, Belongings] = {}
    """By session, for those that have any."""
    leaving: tuple[str, ...] = ()
    """The members that the move under way takes out of the service."""

    @classmethod
    def of(cls, kind: Held, members: Iterable[str], holders: Placed, **details: Any) -> Holding:
        """For items that need no time to arrive. The `details` are further fields of `Shares`."""
        unheld = tuple(item for item, nodes in holders.items() if not nodes)
        return cls(Shares(kind, counts_of(members, holders), unheld=unheld, **details), holders)

    @classmethod
    def of_members(cls, kind: Held, members: Sequence[str]) -> Holding:
        """For something that each member has once, such as a vote."""
        return cls(Shares(kind, dict.fromkeys(members, 1)), holders={})


def counts_of(members: Iterable[str], holders: Placed) -> dict[str, int]:
    """How many items each node holds."""
    return dict.fromkeys(members, 0) | Counter(chain.from_iterable(holders.values()))


def gains(before: Placed, after: Placed) -> list[tuple[str, str]]:
    """Each item that had a holder, with each node that is a new holder of it."""
    changed = (item for item, nodes in after.items() if before.get(item) and before[item] != nodes)
    return [(item, node) for item in changed for node in after[item] if node not in before[item]]


class HandOver(Record, frozen=True):
    """An item that passes from the `old` holder to the `new` one. Either is empty if there is none."""

    item: str
    old: str
    new: str
    belongings: Belongings | None = None
    """What a session that has expired took with it."""


class MemberChange(Record, frozen=True):
    """One node's join, departure or change of weight, with the part of a ring's move that it has caused."""

    node: str
    since: int
    is_automatic: bool
    """Whether the ring has removed an unreachable node by itself, or has taken such a node back."""
    gained: dict[str, int]
    """Its part of `Move.gained`."""
    pending: int
    """Its part of `Move.pending`."""


class Move(Record, frozen=True):
    """The difference between two holdings of one kind."""

    since: int
    until: int
    before: Shares
    after: Shares
    gained: dict[str, int]
    """By node: of how many items it is a new holder."""
    total: int
    """How many could have moved: the copies or replicas of the items that existed at the beginning."""
    pending: int = 0
    """How many of the gained ones have not arrived."""
    hand_overs: tuple[HandOver, ...] = ()
    """For all but copies, which are too many. An item that only loses its holder is here too."""
    by_modulo: int | None = None
    """How many copies hash mod n would move, if the members of a ring have changed."""
    is_open: bool = False
    leaving: tuple[str, ...] = ()
    """The members that will be gone when this open move ends."""
    changes: tuple[MemberChange, ...] = ()
    """The changes that have caused a ring's move, oldest first. A later change can redirect a move in progress."""

    @property
    def kind(self) -> Held:
        return self.after.kind

    @property
    def moved(self) -> int:
        """How many have got a new holder. While the move goes on, only those count that have arrived."""
        return sum(self.gained.values()) - (self.pending if self.is_open else 0)

    @property
    def transfer_time(self) -> int:
        """How long replicas were moving; 0 if the move involves no data, like that of a leadership."""
        return self.until - self.since if self.kind.is_data and self.gained else 0

    @property
    def share(self) -> float:
        """What has moved, in percent of all."""
        return 100 * self.moved / self.total if self.total else 0.0

    @property
    def joined(self) -> list[str]:
        return [name for name in self.after.counts if name not in self.before.counts]

    @property
    def left(self) -> list[str]:
        return [name for name in self.before.counts if name not in self.after.counts or name in self.leaving]


class UnderReplication(Record, frozen=True, tag="Shortage"):
    """A time in which some data lacked a running copy that had caught up."""

    kind: Held
    since: int
    until: int
    count: int
    """The most items that were counted at once; while it `is_open`, how many they are now."""
    nodes: tuple[str, ...]
    """Whose copies those lacked."""
    widened_at: int
    """When the last of these nodes was first missed."""
    is_open: bool = False
    replaced_after: int = 0
    """For how long a node must count as dead until the service replaces its copies; 0 if it never does."""
    copies: tuple[int, int] | None = None
    """If too few members are left: how many copies of each item they can hold, and how many it should have."""
    shrunk_at: int = 0
    """Since when so few are left."""

    @property
    def length(self) -> int:
        return self.until - self.since


class Holders:
    """Reads who holds what from the servers of one service. It is pickled with its world, and never changes that."""

    data = Held.COPIES
    """What it is `lacking`."""
    replaced_after = 0
    """See `UnderReplication`."""
    changes_with_faults = True
    """Whether a fault alone can change its holdings, before any machine has had a turn."""

    def holdings(self) -> Iterable[Holding]:
        """One for each kind of thing that its nodes hold. It may take time in proportion to the data."""
        return ()

    def notices(self, turn: Turn) -> bool:
        """Whether this turn may have given something a new holder. It gets every turn, so it must be quick."""
        return False

    def with_new_items(self, earlier: Holding, now: Holding) -> Holding:
        """The earlier holding as it would be with the present items, if these can come without being noticed."""
        return earlier

    def by_modulo(self, before: Holding, after: Holding) -> int | None:
        """How many copies hash mod n would move for the same change of members."""
        return None

    def changes(self, before: Holding, after: Holding, gained: Sequence[tuple[str, str]]) -> tuple[MemberChange, ...]:
        """Divide the `gained` pairs of item and node among the membership changes that have caused them, if known."""
        return ()

    def lacking(self, among: Collection[str] | None = None) -> Iterator[tuple[str, str]]:
        """Each item, of these or of all, with each holder whose copy is out of reach or has not caught up.

        The holder is empty for a copy that no member is left to hold.
        """
        return iter(())

    def too_few_copies(self) -> tuple[int, int] | None:
        """See `UnderReplication.copies`."""
        return None

    def suspects(self, lacked: Sequence[str]) -> Collection[str] | None:
        """The items to examine at a routine look, which are those that have `lacked` a copy if there are any.

        None if only a fault, or a turn that it `notices`, can change what is `lacking`.
        """
        return None

    def workers_in(self, turn: Turn) -> Collection[str]:
        """The servers to which a server hands a client's request in this turn."""
        return ()

    def workers_behind(self, server: str, is_read: bool) -> Collection[str]:
        """In place of `workers_in`: the servers that have worked on a request which this one has just answered."""
        return ()
