"""The questions "what if" that a system offers, and what it knows when it chooses them."""

from __future__ import annotations

from enum import Enum, auto
from typing import TYPE_CHECKING

from msgspec import Struct

from playground.model import ServiceSpec

if TYPE_CHECKING:
    from playground.record import RunRecord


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


class SeenEpisode(Struct, frozen=True):
    """What a service's tile shows of the latest episode, which began with `fault`."""

    fault: LastFault
    record: RunRecord
    time: range
    """The time that the `record` covers (us)."""


class Question(Struct, frozen=True):
    """`words` go on from "What if", and `settings` are as `--set` takes them."""

    words: str
    settings: tuple[str, ...]
    values: tuple[str, str] = ("", "")
    """What is changed, in a word or two: as it is, and as it would be."""
    service: str = ""
    """The one that the answer is about; empty for the one that differs most."""
    metric: str = ""
    """The name of the metric that it is about, if that is not what the clients get."""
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
