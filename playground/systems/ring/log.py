"""What the event log remembers of a ring store: recent writes, and the newest ring."""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass

from algorithms.machine import Record, Save
from algorithms.placement.ring import Member
from algorithms.ring import rules
from algorithms.ring.commands import Delete, Read, Write
from algorithms.ring.messages import ChangeRequest, Fetched, ReadRequest, RingResponse, WriteRequest
from algorithms.ring.table import Ring
from algorithms.ring.versions import Versions
from nodes.observation import Turn
from playground.session.events.happening import Sort
from playground.session.events.service_log import ServiceLog
from playground.systems.ring.sentences import RING

MAX_WRITES = 300
MAX_KEYS = 200
MAX_TABLES = 4

KEY_CELL = "key/"
"""The prefix of the cells with keys (algorithms/ring/state.py)."""


@dataclass(frozen=True, slots=True)
class Written:
    """A node has written a key to its disk, or has read it."""

    at: int
    node: str
    key: str


class RingLog(ServiceLog):
    """A ring store has no leaders."""

    sentences = RING
    requests = (ReadRequest, WriteRequest, ChangeRequest)
    responses = (RingResponse,)
    notes = dict.fromkeys((rules.SUSPECTED, rules.DEAD, rules.ALIVE), Sort.SUSPICION)

    def __init__(self) -> None:
        super().__init__()
        self.writes: deque[Written] = deque(maxlen=MAX_WRITES)
        self.keys: dict[str, None] = {}
        """Keys that were written, the latest last."""
        self.reads: deque[Written] = deque(maxlen=MAX_WRITES)
        self.tables: deque[tuple[Member, ...]] = deque(maxlen=MAX_TABLES)
        """The members of the latest epochs after the first, the newest last."""
        self._newest = (1, "")
        self.on_send = {Fetched: self.read}
        self.on_save = {Versions: self.saved, Ring: self.epoch}

    def saved(self, turn: Turn, save: Save) -> None:
        """A key was written to the node's disk."""
        if save.cell.startswith(KEY_CELL):
            key = save.cell.removeprefix(KEY_CELL)
            self.writes.append(Written(turn.at, turn.node, key))
            self.keys.pop(key, None)
            self.keys[key] = None
            if len(self.keys) > MAX_KEYS:
                del self.keys[next(iter(self.keys))]

    def read(self, turn: Turn, _: str, answer: Fetched) -> None:
        """A replica answers a read."""
        self.reads.append(Written(turn.at, turn.node, answer.key))

    def asks(self, command: Record) -> None:
        """The user reads or changes a key."""
        if isinstance(command, Read | Write | Delete):
            self.asked = command.key
            self.times_asked += 1

    def epoch(self, _: Turn, save: Save) -> Sort | None:
        """A node saves a ring. If it is the newest, its turn is the start or the end of a move."""
        ring = save.value
        assert isinstance(ring, Ring), "Entered in `on_save` for rings only."
        name = (ring.epoch, ring.proposer)
        if name <= self._newest:
            return None
        self._newest = name
        self.tables.append(ring.members)
        return Sort.MOVE if ring.coming else Sort.EPOCH
