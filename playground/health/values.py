"""What a monitor says of a run. Times are microseconds of true time."""

from __future__ import annotations

from enum import Enum

from algorithms.machine import Record
from nodes.faults import Fault

HEADLINE = 22
SENTENCE = 70
"""The most characters in a status's headline and sentence."""


DETECTING = "failure detection"
"""The episode of a service that has yet to notice a missing node."""
RECOVERING = "recovering"
"""The headline of a service that works again, and has not served a client since."""


class Health(Enum):
    """How well a service serves its clients."""

    OK = "ok"
    DEGRADED = "degraded"
    """Some clients or some data are not served, or a copy or a vote is missing."""
    DOWN = "down"
    """No client is served."""

    def is_worse_than(self, other: Health) -> bool:
        return _ORDER.index(self) > _ORDER.index(other)


_ORDER = tuple(Health)


class Offer(Record, frozen=True):
    """A sentence that names a key. On a screen with keys, it takes the place of one that names a command."""

    action: str
    """The name of the key's action, such as `voter`."""
    sentence: str
    """It speaks of one node, and has `{press}` where the screen says "select it and press J"."""
    shorter: tuple[str, ...] = ()
    """Wordings for the header, with `{key}` for the key's name. Without any, the tile's line has the sentence."""


class Status(Record, frozen=True):
    """How one service is doing now."""

    health: Health
    headline: str
    """A few words for the border of a tile, such as "election, term 2"."""
    sentence: str
    """What is going on, such as "n2 needs one more vote."."""
    episode: str = ""
    """What the service is going through, such as "election" or "rebalance"; empty if it has nothing to work out."""
    stalled: int = 0
    """How long the present outage has lasted; 0 if there is none."""
    due: int = 0
    """The instant at which the timer runs out that the episode waits for; 0 if it waits for none."""
    progress: float | None = None
    """How much of the episode's data has moved, from 0 to 1; None unless data is moving."""
    is_starting: bool = False
    """Whether the service is not healthy only because the cluster has just been started."""
    offer: Offer | None = None
    is_countdown: bool = False
    """Whether the sentence counts seconds down. The automatic pace then runs in real time."""
    extent: tuple[str, ...] = ()
    """If the present outage is partial: what is down, as in `4 of 6 partitions down`, and then in fewer words."""


class LineKind(Enum):
    """What a line of the story tells of, where the screen or a program must know."""

    OTHER = ""
    ELECTED = "elected"
    MACHINE_ADDED = "machine added"
    REQUEST = "request"
    """A client's request that was typed. Unlike a fault, it is not what other lines react to."""
    PARTITION_LEADER = "partition leader"
    DECLARED_DEAD = "declared dead"
    REBALANCING = "rebalancing"
    """Keys, replicas, a group's partitions or votes begin to move."""
    REBALANCED = "rebalanced"
    SESSION_EXPIRED = "session expired"
    DATA_LOST = "data lost"
    LEADER_ISOLATED = "leader isolated"
    """A running leader is cut off from its quorum."""
    ENTRIES_REPLACED = "entries replaced"
    CAUGHT_UP = "caught up"
    USER_WRITE = "user write"
    """A stage in the life of a write that a command has sent. Only the screen reports these."""


class Line(Record, frozen=True):
    """One sentence of what happened. `causes.why.of_event(graph, at, nodes, service)` explains it."""

    at: int
    service: str
    """Empty for what the user or the scenario did."""
    text: str
    nodes: tuple[str, ...] = ()
    """The nodes that it is about, beginning with the one that acted."""
    health: Health = Health.OK
    """Its tone: good news, a warning or bad news."""
    is_outcome: bool = False
    """Whether it ends an episode, so that the picture is worth a longer look."""
    actor: str = ""
    """Who acted, if the line's author knows it: such as a `trigger` that was set earlier, or a `node` that crashed."""
    kind: LineKind = LineKind.OTHER
    offer: Offer | None = None
    faults: tuple[Fault, ...] = ()
    """The faults that it tells of."""
    subjects: tuple[str, ...] = ()
    """The nodes to which it has happened, if the one that acted has only decided or noticed that."""
    brief: str = ""
    """An action in a few words, where its `faults` do not give any."""
    is_stage: bool = False
    """Whether it is a stage of an episode that deserves its own stop in a presentation."""

    @property
    def is_stop(self) -> bool:
        """Whether presentation mode stops at it."""
        return self.is_outcome or self.is_stage


class RequestCounts(Record, frozen=True, tag="Served"):
    """The requests of clients in one slice of time.

    `ok`, `slow` and `failed` count those that ended in it. `waiting` counts those that were open at its end and
    turned out to be slow.
    """

    ok: int = 0
    slow: int = 0
    failed: int = 0
    waiting: int = 0
