"""Work that the servers of a service cannot do, whether or not a client asks for it."""

from enum import StrEnum

from algorithms.machine import Record
from playground.health.causes import Cause


class Work(StrEnum):
    """What has stopped."""

    WRITES = "writes"
    READS = "reads"
    """Only where writes go on."""
    COMMITS = "commits"
    """Of a consumer group's offsets. Such a group cannot rebalance either."""
    TRANSACTIONS = "transactions"


class MissingResource(StrEnum):
    """What the servers would need to go on."""

    NOTHING = ""
    """They only wait for a timeout or an election."""
    MAJORITY = "majority"
    """Of those that elect the leader or the controller."""
    LEADER = "leader"
    """A replica that may lead the shard."""
    REPLICAS = "replicas"
    """As many as a request needs."""


class Unavailability(Record, frozen=True, tag="Stoppage"):
    """One kind of work that has stopped for one `cause`, which is a clause."""

    work: Work
    lack: MissingResource
    cause: str
    shards: tuple[str, ...] = ()
    """The shards whose reads or writes have stopped. Figures name none if those are all."""
    shard_count: int = 0
    group: str = ""
    """The consumer group whose commits have stopped."""
    replicas: int = 0
    """How many servers keep that data, or vote if a majority is lacking; 0 if that is not known."""
    needed: int = 0
    """How many of them the work needs."""
    design: str = ""
    """These numbers under the names of their settings, if the `cause` ends with such a clause."""
    since: int = 0
    """From when to when all of it was seen to be down (true us). The figures add these times."""
    until: int = 0
    why: Cause | None = None
    """The record from which the `cause` was worded."""
    has_fenced_leader: bool = False
    """Whether a leader that cannot be replaced still serves the clients that know it."""
    cause_since: int = 0
    """When it was first seen to have this `cause`. It may have stopped earlier, for another."""
    cause_until: int = 0
    """When it last had this `cause`, if it is over."""
    lack_since: int = 0
    """When it was first seen to have a `lack`, for this cause or an earlier one; 0 if that is not known."""

    @property
    def length(self) -> int:
        return self.until - self.since
