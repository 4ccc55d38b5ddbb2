"""The lines of the event log that the screen shows, and what their signs mean."""

from __future__ import annotations

from msgspec import Struct

from playground.model import LogLine, Sort

SORTS = {
    Sort.ELECTION: "an election is held",
    Sort.LEADER: "a leader is elected",
    Sort.COMMIT: "something is committed",
    Sort.EPOCH: "a new epoch or membership takes effect",
    Sort.MOVE: "data or work moves to another node",
    Sort.SUSPICION: "a node suspects that another has failed",
    Sort.CLIENT: "a client request",
    Sort.DOWN: "a node or a service goes down",
    Sort.UP: "a node or a service starts",
    Sort.TROUBLE: "a fault is injected",
    Sort.HEALED: "a repair",
    Sort.LOST: "a message is lost; further losses on that link may be omitted",
    Sort.WRONG: "something has gone wrong",
}


class LogExcerpt(Struct, frozen=True):
    """The latest lines that match `filter`, of `service` or of all. `total` counts all lines of the run."""

    lines: tuple[LogLine, ...] = ()
    total: int = 0
    filter: str = ""
    service: str = ""
    routine: bool = False
    """Whether routine events are among them."""
