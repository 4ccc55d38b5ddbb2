"""A request as its client lived through it. Times are microseconds of true time."""

from enum import Enum
from typing import NamedTuple

from msgspec.structs import force_setattr

from algorithms.machine import Record
from algorithms.units import SECOND
from playground.health import WHOLE, Cause

DEADLINE = SECOND
"""The deadline of the figure that every report has. A condition can ask for any other."""


class Kind(Enum):
    """What a request means for the figures."""

    PLAIN = "plain"
    BLOCKING = "blocking"
    """It may take any time in a healthy service, as taking a lock does. It counts once it has ended."""
    LOCAL = "local"
    """Its client has carried it out alone, as in ceasing to wait for a lock. It counts, but it ends no outage."""
    UNCOUNTED = "uncounted"
    """No history records it, as for creating a topic. Only the screen shows its end."""


class End(Enum):
    """How a request has ended."""

    OK = "ok"
    REFUSED = "refused"
    """The answer was a proper no, as to a compare-and-set that does not match."""
    FAILED = "failed"
    UNKNOWN = "unknown"
    WAITING = "waiting"
    """It was still open when the figures were taken, or when its client was killed or paused."""


class OpenRequest(Record, frozen=True):
    """A request that has begun. It needs all of its `shards`; there are none if the service is not sharded."""

    client: str
    number: int
    began: int
    command: Record
    kind: Kind = Kind.PLAIN
    shards: tuple[str, ...] = ()
    is_read: bool = False
    topic: str = ""
    parts: tuple[tuple[str, bool], ...] = ()
    """Each shard that it needs, with `is_read`. It is derived once, because the meters read it many times."""

    def __post_init__(self) -> None:
        parts = [(shard, self.is_read) for shard in self.shards or (WHOLE,)]
        force_setattr(self, "parts", tuple(parts))


class RouteObstacle(NamedTuple):
    """An `Obstacle` on the route of one request, and when it was sampled."""

    cause: Cause
    delay: int
    at: int


class Request(NamedTuple):
    """A request that has ended, or that counts as `WAITING` at the instant `ended`."""

    client: str
    began: int
    ended: int
    end: End
    kind: Kind = Kind.PLAIN
    error: str = ""
    ended_outage: int = 0
    """How long the full outage was that its success has ended."""
    shards: tuple[str, ...] = ()
    is_read: bool = False
    topic: str = ""
    """The topic that it names, if it has no `shards` because its client did not know the partitions yet."""
    obstacle: RouteObstacle | None = None
    """What delayed it at first, if the service has routes and a sample has found that."""

    @property
    def took(self) -> int:
        return self.ended - self.began

    @property
    def is_served(self) -> bool:
        return self.end is End.OK or self.end is End.REFUSED

    def is_troubled(self, slow_threshold: int) -> bool:
        """Whether it was slow, or not served at all."""
        return not self.is_served or (self.took >= slow_threshold and self.kind is Kind.PLAIN)

    def has_latency(self, slow_threshold: int) -> bool:
        """Whether its time counts as a latency. A quick refusal is no quick answer, so it does not."""
        return self.is_served or self.took >= slow_threshold

    def meets(self, deadline: int) -> bool | None:
        """Whether it was served within this time. None if it still may be, or if it was free to take any time."""
        if self.is_served:
            return self.took <= deadline if self.kind in (Kind.PLAIN, Kind.LOCAL) else None
        return None if self.end is End.WAITING and self.took <= deadline else False
