"""What a server remembers on the way to the next epoch: its votes, its own proposal, and the changes to propose."""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.ring.commands import AddNode, RemoveNode
from algorithms.ring.messages import Ballot, ChangeRequest, Promise
from algorithms.ring.table import Ring
from algorithms.ring.versions import VectorClock

NO_BALLOT = Ballot(0, "")
"""Lower than every ballot that is proposed."""


class Acceptor(Record, frozen=True):
    """What the server has promised and accepted for the ring of `epoch`. It is on disk."""

    epoch: int = 0
    promised: Ballot = NO_BALLOT
    accepted_ballot: Ballot | None = None
    accepted: Ring | None = None


class Proposal:
    """An attempt to have `ring` chosen under `ballot`."""

    __slots__ = ("accepting", "accepts", "ballot", "highest", "promises", "ring")

    def __init__(self, ring: Ring, ballot: Ballot) -> None:
        self.ring = ring
        self.ballot = ballot
        self.promises: dict[str, Promise] = {}
        """By member."""
        self.accepting = False
        """Whether a majority has promised, and phase 2 has begun."""
        self.accepts: dict[str, None] = {}
        """The members that have accepted the ring."""
        self.highest = ballot
        """The highest ballot that any member has reported."""


class PendingChange:
    """A change of members that a client has asked for and that is not in the ring yet."""

    __slots__ = ("request", "source", "until")

    def __init__(self, source: str, request: ChangeRequest, until: int) -> None:
        self.source = source
        self.request = request
        self.until = until


class OperatorPlan:
    """A change of members that the server wants to make without a request (`eviction`)."""

    __slots__ = ("answers", "change", "is_confirmed", "poll")

    def __init__(self, change: AddNode | RemoveNode) -> None:
        self.change = change
        self.poll = 0
        """The number of the latest poll; 0 during the countdown."""
        self.answers: dict[str, bool] = {}
        """By member: whether it takes the node for dead."""
        self.is_confirmed = False
        """Whether the answers support the change, so that it may be proposed."""


class Transition:
    """The intended content of the next epoch. None of it is on disk: clients and members ask again."""

    __slots__ = ("held", "pending", "plan", "proposed", "settling", "waits_until")

    def __init__(self) -> None:
        self.pending: list[PendingChange] = []
        """In the order in which they were asked for."""
        self.proposed: dict[VectorClock, None] = {}
        """`Ring.changes` of each table that the server has proposed in this epoch."""
        self.plan: OperatorPlan | None = None
        self.held: dict[str, None] = {}
        """The nodes that hold everything that they gain in this epoch."""
        self.settling = False
        """Whether all of them do, and this server will propose to end the move."""
        self.waits_until = 0
        """The move does not end before this time, because a node that leaves is still passing on hints."""
