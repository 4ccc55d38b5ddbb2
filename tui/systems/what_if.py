"""The questions "what if" that a system offers, and what it knows when it chooses them."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, auto

from msgspec import Struct

from playground.model import ServiceSpec
from playground.record import Cost, Incident, RequestHistory

# The counts that are no recovery work: the replicas that moved, the imbalance after that, and the unread partitions.
MOVED = "moved"
FULLEST = "fullest"
STOPPED = "stopped"


class FaultKind(Enum):
    """What the user did last, as far as that decides which questions are worth asking."""

    NONE = auto()
    KILL = auto()
    """One server is down or paused."""
    KILLS = auto()
    """Several are."""
    PARTITION = auto()
    LINK = auto()
    """Single links are cut, slow or lossy."""
    NODE = auto()
    """A server has joined or left."""
    CONSUMER = auto()
    """A consumer has joined or left its group, or is down or paused."""
    LOAD = auto()
    """The load was raised on servers that have a capacity."""
    OTHER = auto()


class LastFault(Struct, frozen=True):
    """The user's last fault, which began `at` this instant (us). `words` are a clause, such as `n3 was killed`."""

    kind: FaultKind = FaultKind.NONE
    at: int = 0
    words: str = ""
    servers: tuple[str, ...] = ()
    """The servers that are down, cut off from the majority, or at the ends of the links."""


class Situation(Struct, frozen=True):
    """One service at the moment of the last fault. `title` is what sentences call it."""

    fault: LastFault
    service: ServiceSpec
    title: str
    servers: tuple[str, ...]
    """The servers that the service began with."""
    leader: str
    """Who led until the fault; empty if nobody did."""
    has_stale_reads: bool = False
    """Whether it has given any in the latest episode."""

    @property
    def hit_the_leader(self) -> bool:
        return self.leader in self.fault.servers


class Count(Struct, frozen=True):
    """A `kind` of recovery in the service's figures, or a count of moves. `noun` and `verb` follow its number."""

    kind: str
    noun: str
    verb: str = "are needed"


MOVED_COPIES = Count(MOVED, "replicas", "move")
STOPPED_PARTITIONS = Count(STOPPED, "partitions", "stop")
"""How many partitions a consumer group stops reading, and for how long."""
SERVED_REQUESTS = Count("served", "requests")
"""What full servers get done in a second."""


class SeenEpisode(Struct, frozen=True):
    """What a service's tile shows of the latest episode. That began with `fault`, and lasts to the end of `history`."""

    fault: LastFault
    cost: Cost
    history: RequestHistory
    incidents: Sequence[Incident] = ()


class Question(Struct, frozen=True):
    """`words` go on from "What if", and `settings` are as `--set` takes them."""

    words: str
    settings: tuple[str, ...]
    values: tuple[str, str] = ("", "")
    """What is changed, in a word or two: as it is, and as it would be."""
    service: str = ""
    """The one that the answer is about; empty for the one that differs most."""
    count: Count | None = None
    """What it is about, if that is not what the clients get."""
    is_about_stale_reads: bool = False
    """Its answer must cover the `episode` in which the user has seen them."""
    episode: SeenEpisode | None = None
    """Without one, the answer lasts from the last fault until the runs have differed and recovered."""
    watch_for: int = 0
    """For how long after the fault the runs go on, if they need not recover, as under an overload (us)."""
    fault: LastFault | None = None
    """The fault from which the runs are compared, if that is neither the last one nor the first of the `episode`."""
    note: str = ""
    """A sentence that the answer needs in order not to mislead."""
