"""What a ring store goes through: the sorts of its events, its recent writes, and its story."""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass
from typing import Any, ClassVar

from algorithms.machine import Record, Save, counted
from algorithms.placement.ring import Member
from algorithms.ring import rules
from algorithms.ring.commands import Delete, Read, Write
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import (
    Accept,
    Accepted,
    ChangeRequest,
    Fetched,
    ReadRequest,
    RingResponse,
    Store,
    WriteRequest,
)
from algorithms.ring.table import Ring
from algorithms.ring.versions import Versions
from nodes.agenda import Arrival
from nodes.observation import Turn
from playground.session.events.chapter import Chapter, rules_in
from playground.session.events.common_sentences import GATEWAYS
from playground.session.events.happening import Sort
from playground.session.events.service_log import ServiceNotes
from playground.status.story import Narrator
from playground.status.values import Health
from playground.status.words import lasting, listed, they
from playground.systems.ring.state import RingState

RING = Chapter(
    "ring",
    rules_in(rules),
    "A store like Dynamo or Cassandra. Consistent hashing divides the keys into ranges, and several nodes own "
    "each range. A hint is a write that a node keeps for an owner that does not answer. Anti-entropy is a "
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
    of_clients=(
        rules.RETRY,
        rules.MARKED_DOWN,
        rules.OUTCOME,
    ),
)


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


class RingLog(ServiceNotes):
    """A ring store has no leaders."""

    chapters = (RING, GATEWAYS)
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


class RingNarrator(Narrator):
    """Tells of suspicions, hints, and ranges that move."""

    cues = (rules.SUSPECTED, rules.DEAD, rules.ALIVE, rules.HINTS_DELIVERED, rules.EPOCH)
    episodes: ClassVar = dict.fromkeys((Accept, Accepted), "rebalance")

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._ring = RingState(self.timeline).ring
        self._copies = 0
        """The copies that move in this epoch."""
        self._suspected: list[str] = []
        self._dead: list[str] = []
        self._hinted: list[str] = []
        """The nodes that have missed writes, until they have them."""
        self._owed = 0
        """How many hints there were when these nodes came back."""

    def episode_of(self, packet: Arrival, payload: Record) -> str:
        """A hint travels like any other write, but under the number of its parcel."""
        sender = self.world.machine(packet.source, self.service)
        if type(packet.message) is Store and isinstance(sender, RingMachine):
            parcel = sender.state.hints.parcels.get(packet.target)
            return "hand-off" if parcel is not None and parcel.number == packet.message.operation else ""
        return super().episode_of(packet, payload)

    def narrate(self, state: RingState, turn: Turn | None) -> None:
        self._tell_epoch(state, turn)
        self._tell_beliefs(state)
        self._tell_hints(state)

    def _tell_epoch(self, state: RingState, turn: Turn | None) -> None:
        before, ring = self._ring, state.ring
        if ring.epoch <= before.epoch:
            return
        by = (turn.node,) if turn is not None else ()
        if ring.coming:
            change = self.timeline.memory = state.change()  # The picture must show the same figures.
            self._copies, total = change.movement.moved, change.movement.copies
            moves = f", so {self._copies:,} of the {total:,} copies of keys must move" if total > 1 else ""
            self.say(f"{_change(ring)}{moves}.", by, Health.DEGRADED)
        elif before.coming and ring.members == before.members:
            self.say("The change of members is taken back, and the ring stays as it was.", by, is_outcome=True)
        elif before.coming:
            moved = "1 copy has" if self._copies == 1 else f"{self._copies:,} copies have"
            self.say(f"The keys are on {counted(len(ring.members), 'node')} now; {moved} moved.", by, is_outcome=True)
        self._ring = ring

    def _tell_beliefs(self, state: RingState) -> None:
        """Nodes that go missing together share their lines."""
        for name, watcher in state.suspected.items():
            if name not in (*self._suspected, *self._dead) and (name in state.missing or not self._hinted):
                if not self._suspected:
                    self.say(f"{name} answers no probe, so {watcher} suspects it.", (watcher, name), Health.DEGRADED)
                self._suspected.append(name)
        dead = [name for name in state.ring.everyone if name in self._suspected and name in state.dead]
        if dead and len(dead) == len(self._suspected):
            silent = f"{they(dead, 'has', 'have')} not answered for {lasting(self.settings.suspicion_time)}"
            text = f"{silent}, so the ring declares {'it' if len(dead) == 1 else 'them'} dead."
            self.say(text, (state.dead[self._suspected[-1]], *dead), Health.DEGRADED, is_outcome=True)
            self._suspected, self._dead = [], [*self._dead, *dead]
        doubted = (*state.missing, *state.suspected, *state.dead)
        if back := [name for name in state.present if name in self._dead and name not in (*doubted, *self._hinted)]:
            self.say(f"{they(back, 'answers', 'answer')} again, and the whole ring knows it.", back, is_outcome=True)
        self._suspected = [name for name in self._suspected if name in doubted]
        self._dead = [name for name in self._dead if name in doubted]

    def _tell_hints(self, state: RingState) -> None:
        hinted = [name for name in state.missing if state.hints[name]]
        if hinted and not self._hinted:
            stand_ins = f"{they(state.holders, 'stands', 'stand', 3)} in for {listed(state.missing, 3)}"
            text = f"Writes go on: {stand_ins}, and the missed writes are kept as hints."
            self.say(text, (*state.holders, *state.missing), Health.DEGRADED)
        self._hinted = [name for name in state.ring.everyone if name in (*self._hinted, *hinted)]
        back = [name for name in self._hinted if name in state.present]
        self._owed = max(self._owed, sum(state.hints[name] for name in state.owed)) if back else 0
        if back and not state.owed:
            text = f"{they(back, 'is', 'are')} back, and the ring has handed over {counted(self._owed, 'hint')}."
            self.say(text, back, is_outcome=True)
            self._hinted = [name for name in self._hinted if name not in back]
            self._dead = [name for name in self._dead if name not in back]


def _change(ring: Ring) -> str:
    """What a ring with coming members is about to do."""
    coming = [member.name for member in ring.coming]
    joining = [name for name in coming if name not in ring.names]
    leaving = [name for name in ring.names if name not in coming]
    if joining and leaving:
        return f"{they(joining, 'joins', 'join')} the ring and {they(leaving, 'leaves', 'leave')} it"
    if joining:
        return f"{they(joining, 'joins', 'join')} the ring"
    if leaving:
        return f"{they(leaving, 'leaves', 'leave')} the ring"
    return "The weights of the nodes change"
