"""The events of the ring in the event log: their sorts, and its chapter of `playground events`.

The log also keeps the recent writes and the latest change of members, which the ring's tile draws.
"""

from collections import deque
from typing import ClassVar

from msgspec import Struct

from algorithms.machine import Record, Save
from algorithms.placement.ring import Member
from algorithms.ring import rules
from algorithms.ring.commands import Delete, Read, Write
from algorithms.ring.messages import (
    ChangeRequest,
    ReadRequest,
    RepairRequest,
    RingResponse,
    WriteRequest,
)
from algorithms.ring.storage import PREFIX as KEY_CELL
from algorithms.ring.table import Ring
from algorithms.ring.versions import Versions
from nodes.observation import Turn
from playground.cluster.event_log import GATEWAYS
from playground.model import Chapter, Sort, rules_in
from playground.system_api import ServiceNotes

RING = Chapter(
    "ring",
    rules_in(rules),
    "A store like Dynamo or Cassandra. Consistent hashing divides the keys into ranges, and several nodes own "
    "each range. A hint is a write that a node keeps for an owner that does not respond. Anti-entropy is a "
    "background repair that compares two nodes' data, and a tombstone marks a deleted key. The nodes agree on "
    "each membership change with Paxos, and each change starts a new ring epoch.",
    {
        "change": "n4 joins",
        "file": "photo.jpg",
        "flags": "",
        "held": 2,
        "owner": "n2",
        "owners": ("n1", "n2"),
        "stand_in": "n3",
        "weight": 2,
        "proposer": "n1",
        "peer": "n2",
        "members": ("n1", "n2", "n5"),
    },
    of_clients=(rules.RETRY, rules.MARKED_DOWN, rules.OUTCOME),
)


MAX_WRITES = 300
MAX_KEYS = 200


class Written(Struct, frozen=True):
    """A node has written a key to its disk."""

    at: int
    node: str
    key: str


class Rebalance(Struct):
    """The latest change of members, also if it has got a new goal on its way."""

    before: tuple[Member, ...]
    ended: int | None = None


class RingLog(ServiceNotes):
    """A ring store has no leaders."""

    chapters = (RING, GATEWAYS)
    routine_under_load = (rules.READ, rules.WRITE, rules.ANTI_ENTROPY)
    requests = (ReadRequest, WriteRequest, ChangeRequest, RepairRequest)
    responses = (RingResponse,)
    notes = dict.fromkeys((rules.SUSPECTED, rules.DEAD, rules.ALIVE), Sort.SUSPICION)
    openings: ClassVar = {rules.HINTS_DELIVERED: "@ has kept hints for {peer}, and sends them to it."}
    retractions: ClassVar = {rules.ALIVE: rules.SUSPECTED}
    failures = (rules.RETRY_LATER, rules.RETRY_AT_ONCE, rules.OUTCOME, rules.UNKNOWN_OUTCOME)

    def __init__(self) -> None:
        super().__init__()
        self.writes: deque[Written] = deque(maxlen=MAX_WRITES)
        self.rebalance: Rebalance | None = None
        self._newest = (1, "")
        self.on_save = {Versions: self.saved, Ring: self.epoch}

    def saved(self, turn: Turn, save: Save) -> None:
        """A key was written to the node's disk."""
        if not save.cell.startswith(KEY_CELL):
            return
        key = save.cell.removeprefix(KEY_CELL)
        self.writes.append(Written(turn.at, turn.node, key))

    def asks(self, command: Record) -> None:
        """The user reads or changes a key."""
        if isinstance(command, Read | Write | Delete):
            self.asked = command.key
            self.times_asked += 1

    def epoch(self, turn: Turn, save: Save) -> Sort | None:
        """A node saves a ring. If it is the newest, its turn is the start or the end of a move."""
        ring = save.value
        assert isinstance(ring, Ring), "Entered in `on_save` for rings only."
        name = (ring.epoch, ring.proposer)
        if name <= self._newest:
            return None
        self._newest = name
        latest = self.rebalance
        if ring.coming and (latest is None or latest.ended is not None or latest.before != ring.members):
            self.rebalance = Rebalance(ring.members)
        elif not ring.coming and latest is not None and latest.ended is None:
            latest.ended = turn.at
        return Sort.MOVE if ring.coming else Sort.EPOCH
