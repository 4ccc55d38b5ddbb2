"""Tells a request to the ring: the key's hash, its replicas, the quorum, hints and repair."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.machine import Asked, Received, Record
from algorithms.placement.fixed_buckets import TOP
from algorithms.ring.commands import AddNode, Delete, Found, Read, RemoveNode, SetWeight, Write
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import (
    READ_TIMEOUT,
    UNAVAILABLE,
    WRITE_TIMEOUT,
    Fetch,
    Fetched,
    ReadRequest,
    RingResponse,
    Store,
    Stored,
    WriteRequest,
)
from algorithms.ring.rules import FORMER_OWNER
from algorithms.ring.state import State
from algorithms.ring.storage import PREFIX as KEY_CELL
from algorithms.ring.versions import Versions, covers, join, live_values
from nodes.observation import Turn
from playground.session.plugin.followed import Remark, Tone
from playground.session.plugin.following import Following, Reaction, Tracer, Trail, sends, shown
from playground.status.story import cites
from playground.status.words import lasting, listed, they
from playground.systems.ring.lookup import newest
from playground.systems.ring.narration.fault_walkthrough.walk import RingReaction
from playground.systems.ring.workload import unpadded


def values_of(versions: Versions) -> str:
    """`5`, `5 and 6`, `nothing`."""
    return listed([shown(unpadded(value)) for value in live_values(versions)]) or "nothing"


def content_of(versions: Versions) -> str:
    """As `values_of`, for what a node has. A client is not told of a tombstone."""
    found = ["a tombstone" if version.deleted else shown(unpadded(version.value)) for version in versions.siblings]
    return listed(found) or "nothing"


class RingTracer(Tracer):
    """What reads and writes share: the client's tries, and the coordinator's way to the replicas."""

    noun = ""

    def __init__(self, trail: Trail, command: Read | Write | Delete) -> None:
        super().__init__(trail)
        self.key = command.key
        self._request: ReadRequest | WriteRequest | None = None
        self._operation = ("", 0)
        """The coordinator of the latest try, and its number for it."""
        self._wanted = 0
        """R or W."""
        self._heard: dict[str, None] = {}
        self._earlier: dict[tuple[str, int], dict[str, None]] = {}
        """Who has answered each operation. The coordinator of an earlier try may still succeed."""
        self._asked: dict[tuple[str, int], list[tuple[str, ...]]] = {}
        """Whom each operation has asked at first, and then whom it has turned to after waiting for those in vain."""
        self._is_answered = False
        self._sent_at = 0

    def _state(self, node: str) -> State:
        state: State = self.trail.machine(node).state
        return state

    def _is_response(self, message: Record) -> bool:
        if not isinstance(message, RingResponse) or self._request is None:
            return False
        return (message.client_id, message.sequence) == (self._request.client_id, self._request.sequence)

    def take(self, turn: Turn) -> None:
        if turn.node == self.trail.client:
            self._at_client(turn)
        elif isinstance(self.trail.machine(turn.node), RingMachine):
            self._look_for_operation(turn.node)
            self._return_to_earlier(turn)
            self._at_server(turn)
            for _, response in sends(turn, RingResponse):
                if self._is_response(response):
                    self._responds(turn.node, response)

    def _at_client(self, turn: Turn) -> None:
        client = turn.node
        for target, message in sends(turn, Record):
            if self._request is None and type(turn.event) is Asked and isinstance(message, ReadRequest | WriteRequest):
                self._request = message
                self._sent_at = turn.at
                text = f"{client} sends the {self.noun} to {target}. There is no leader: any node can coordinate."
                self.trail.tell(text, client, target)
            elif message == self._request:
                waited = lasting(turn.at - self._sent_at)
                text = f"{client} has had no success for {waited}, so it sends the same {self.noun} to {target}."
                self.trail.tell_once(("retry", target), text, client, target, tone="waiting")

    def _look_for_operation(self, node: str) -> None:
        """A coordinator begins a new operation for each try, and whenever the ring changes."""
        state = self._state(node)
        operation = next(
            (candidate for candidate in state.operations.values() if candidate.request == self._request), None
        )
        if operation is None:
            return
        if rounds := self._asked.get((node, operation.number)):
            if more := tuple(name for name in operation.asked if not any(name in targets for targets in rounds)):
                rounds.append(more)
                others = [name for name in more if name != node]
                addressees = ["itself", *others] if node in more else others
                whom = listed(addressees, 5)
                self.trail.tell(f"{node} has too few answers in time, so it turns to {whom}.", node, *more)
            return
        self._operation = (node, operation.number)
        self._wanted = operation.wanted
        self._heard = self._earlier.setdefault(self._operation, {})
        self._is_answered = False
        self._asked[self._operation] = [tuple(operation.asked)]
        self._place(node, state, operation.owners)
        homes = dict.fromkeys((*operation.owners, *(operation.next_owners if self.is_write else ())))
        if skipped := [name for name in homes if name not in operation.asked and not state.is_alive(name)]:
            rest = f" {they([*operation.stand_ins], 'stands', 'stand')} in." if operation.stand_ins else ""
            text = f"{node} does not ask {listed(skipped)}, which it considers down.{rest}"
            self.trail.tell_once(text, text, node)
        letter = "W" if self.is_write else "R"
        asked = listed(list(operation.asked), 5)
        action = f"sends the write to {asked}" if self.is_write else f"asks {asked}"
        whom = "the key's old replicas, and as many of its new ones," if operation.next_owners else "them"
        text = f"{node} {action}, and waits for {letter}={operation.wanted} of {whom} to answer."
        self.trail.tell(text, node)

    def _return_to_earlier(self, turn: Turn) -> None:
        """The story goes on with whichever coordinator acts, so that it never counts the answers to another one."""
        message = turn.event.message if type(turn.event) is Received else None
        own = [attempt for attempt in self._earlier if attempt[0] == turn.node][-1:]
        is_reply = isinstance(message, Stored | Fetched) and own == [(turn.node, message.operation)]
        if own and (is_reply or any(self._is_response(response) for _, response in sends(turn, RingResponse))):
            self._operation = own[0]
            self._heard = self._earlier[own[0]]

    def _is_waiting(self) -> bool:
        """Whether the coordinator still needs answers before it can give its own."""
        node, number = self._operation
        operation = self._state(node).operations.get(number) if node and self.trail.machine(node) else None
        return operation is not None and operation.request == self._request and not operation.answered

    def _place(self, node: str, state: State, owners: tuple[str, ...]) -> None:
        key = shown(self.key)
        ring = state.hash_ring
        self.position = ring.position(self.key)
        self.replicas = owners
        copies = f"{listed(owners, 5)}: {'its replica' if len(owners) == 1 else f'its N={len(owners)} replicas'}"
        if len(owners) != len(state.preference_list(self.key)):
            copies += f" for this request (the store has N={state.settings.n})"
        if state.settings.placement == "modulo":
            bucket = ring.range_of(self.position)
            hashed = f"{node} hashes {key} into bucket {bucket} of {len(ring.bounds)}."
            rule = f" modulo {len(ring.nodes)} nodes" if all(member.weight == 1 for member in ring.members) else ""
            walked = f"Bucket {bucket}{rule} leads to {copies}."
        else:
            hashed = f"{node} hashes {key} to a point {self.position / TOP:.0%} of the way round the ring."
            walked = f"Walking clockwise from there, it meets {copies}."
        self.trail.tell_once("hashed", hashed, node)
        self.trail.tell_once(("walked", owners), walked, *owners)

    def _reply(self, turn: Turn) -> tuple[str, Stored | Fetched] | None:
        """The sender and the message, if this turn takes a replica's answer to the operation."""
        event = turn.event
        if type(event) is not Received or not isinstance(event.message, Stored | Fetched):
            return None
        return (event.source, event.message) if (turn.node, event.message.operation) == self._operation else None

    def _responds(self, node: str, response: RingResponse) -> None:
        if response.status == "ok":
            self._is_answered = True
            self._succeeds(node, response)
            return
        if response.error == UNAVAILABLE:
            settings = self._state(node).settings
            is_sloppy = settings.sloppy_quorum and (settings.hinted_handoff or not self.is_write)
            replicas = "replicas and stand-ins" if is_sloppy else "replicas"
            text = f"{node} sees too few {replicas} alive and rejects the {self.noun}."
        elif response.error in (READ_TIMEOUT, WRITE_TIMEOUT):
            text = f"{node} stops waiting: too few of the replicas that it needs have answered."
        else:
            text = f"{node} rejects the {self.noun}: {response.reason}."
        self.trail.tell_once(text, text, node, tone="waiting")

    def _at_server(self, turn: Turn) -> None:
        raise NotImplementedError

    def _succeeds(self, node: str, response: RingResponse) -> None:
        raise NotImplementedError

    def _count(self) -> str:
        """Not every answer counts: a key that is moving needs a quorum of its old replicas and one of its new ones."""
        is_moving = {*self._state(self._operation[0]).coming_list(self.key, len(self.replicas))} - {*self.replicas}
        if is_moving or len(self._heard) + self._is_waiting() > self._wanted:
            return ""
        return f" That is {len(self._heard)} of {'W' if self.is_write else 'R'}={self._wanted}."

    def _without(self) -> str:
        silent = [replica for replica in self._asked.get(self._operation, [()])[-1] if replica not in self._heard]
        return f" without waiting for {listed(silent)}" if silent else ""

    def carried(self, source: str, target: str, message: Record) -> str | None:
        if message == self._request:
            return self.label
        if isinstance(message, RingResponse) and self._is_response(message):
            if message.status != "ok":
                return "refused"
            return "ok" if self.is_write else values_of(message.versions)
        return None

    def ahead(self) -> Sequence[str]:
        stages = (
            (not self.replicas, "The coordinator hashes the key to find its replicas."),
            (not self._is_answered, "The coordinator waits until enough replicas have answered."),
            (True, "The client receives the response."),
        )
        return [text for is_open, text in stages if is_open and self.trail.outcome is None]


class WriteTracer(RingTracer):
    """A server has the write once its clock of the key covers the write's dot."""

    noun = "write"

    def __init__(self, trail: Trail, command: Write | Delete) -> None:
        super().__init__(trail, command)
        key = shown(command.key)
        self.label = f"{key}={shown(command.value)}" if isinstance(command, Write) else f"del {key}"
        self._holders: dict[str, None] = {}
        self._hints: dict[str, list[str]] = {}
        """By server: the replicas for which it keeps the write as a hint."""

    def _is_in(self, versions: Versions) -> bool:
        return isinstance(self._request, WriteRequest) and covers(versions.clock, self._request.version.dot)

    def _at_server(self, turn: Turn) -> None:
        self._look_at_storage(turn)
        self._look_at_hints(turn)
        reply = self._reply(turn)
        if reply is None or reply[0] in self._heard:
            return
        self._heard[reply[0]] = None
        if self._is_waiting() and self.trail.outcome is None:  # The coordinator of an earlier try may wake up later.
            what = "hint" if reply[0] in self._hints and reply[0] not in self._holders else "write"
            self.trail.tell(f"{reply[0]} confirms the {what}.{self._count()}", reply[0], turn.node)

    def _look_at_storage(self, turn: Turn) -> None:
        node = turn.node
        event = turn.event
        versions = self._state(node).storage.get(self.key)
        if not self._is_in(versions):
            if node in self._holders:
                del self._holders[node]
                if node in self._state(node).homes(self.key):
                    self.trail.tell(f"{node} no longer has the write.", node, tone="waiting")
            return
        if node in self._holders:
            return
        self._holders[node] = None
        if type(event) is Received:
            self._tell_conflict(node, versions)
            text = self._arrival(node, event.source, event.message) if self._is_kept(versions) else ""
            self.trail.tell_write(turn, text, event.source)

    def _is_kept(self, versions: Versions) -> bool:
        return isinstance(self._request, WriteRequest) and self._request.version in versions.siblings

    def _tell_conflict(self, node: str, versions: Versions) -> None:
        if not self._is_kept(versions):
            text = f"{node} has a version that wins over this write, and keeps that one."
            self.trail.tell_once("loses", text, node, tone="waiting")
        elif len(versions.siblings) > 1:
            kept = f"{'all' if versions.siblings[2:] else 'both'}: {content_of(versions)}"
            text = f"{node} has a version that the writer had not seen, and keeps {kept}."
            self.trail.tell_once("siblings", text, node, tone="waiting")

    def _arrival(self, node: str, source: str, message: Record) -> str:
        """How the write has come; empty if the coordinator still waits, since its steps say that."""
        if not isinstance(message, Store):
            how = "takes over keys from" if self._state(node).moving is not None else "compares its keys with"
            return f"{node} {how} {source}, and copies the write."
        if (source, message.operation) in self._earlier:
            return f"{node} now gets the write too." if self._is_answered else ""
        if node in self._hints.get(source, ()):
            return f"{source} delivers its hint, so {node} has the write."
        return f"{node} gets the write from {source}, as a repair."

    def _hinted(self, node: str) -> list[str]:
        hints = self._state(node).hints
        return [name for name in hints.targets() if (hint := hints.get(name, self.key)) and self._is_in(hint.versions)]

    def _look_at_hints(self, turn: Turn) -> None:
        node = turn.node
        targets = self._hinted(turn.node)
        for target in targets:
            if target not in self._hints.get(node, ()):
                if node not in self._holders:  # A hint that its disk refuses does not take its own copy away.
                    self.trail.note_write(turn)
                text = f"{target} lacks the write, and {node} keeps it for {target} as a hint."
                if target in self.holders():
                    text = f"{node} keeps a hint for {target}, and does not know that {target} has the write."
                if not self.trail.can_write(node):
                    text = f"{node} should keep a hint for {target}, but cannot store it on disk."
                self.trail.tell_once(("hint", node, target), text, node, tone="waiting")
        self._hints = {name: kept for name, kept in (self._hints | {node: targets}).items() if kept}

    def _succeeds(self, node: str, response: RingResponse) -> None:
        count = they(list(self._heard), "has", "have")
        text = f"{count} confirmed it: W={self._wanted} is reached, so {node} answers{self._without()}."
        self.trail.tell_once(("answers", node), text, node, *self._heard, tone="good")

    def carried(self, source: str, target: str, message: Record) -> str | None:
        if isinstance(message, Store) and message.key == self.key and self._is_in(message.versions):
            return None if target in self._holders else self.label
        if isinstance(message, Stored) and (target, message.operation) == self._operation:
            return "ack"
        return super().carried(source, target, message)

    def success(self, outcome: Record) -> tuple[str, str]:
        if self.trail.has_told("loses"):
            return "ok", "But another version has superseded it."
        if self._wanted < 2:
            return "ok", "W=1 promises only one copy on disk."
        return "ok", f"That promises {self._wanted} copies on disk, enough to survive the loss of {self._wanted - 1}."

    def assurance(self) -> Tone:
        return "waiting" if self._wanted < 2 or self.trail.has_told("loses") else "good"

    def loss(self) -> str:
        coordinated = (it for name in self.trail.running(RingMachine) for it in self._state(name).operations.values())
        if any(map(self._keeps, (*self._holders, *self._hints))) or self._request in [it.request for it in coordinated]:
            return ""
        sent = (packet.message for _, packet in self.trail.world.in_flight() if isinstance(packet.message, Store))
        return "" if any(store.key == self.key and self._is_in(store.versions) for store in sent) else "no node has it"

    def _keeps(self, node: str) -> bool:
        """Whether a node that had the write or a hint still does. A disk can lose it while its node takes no turns."""
        if self.trail.machine(node):
            return True
        cells = self.trail.world.node(node).disk.saved(self.trail.service).cells
        own = (getattr(cell.value, "versions", cell.value) for cell in cells if cell.name.endswith(f"/{self.key}"))
        return any(isinstance(value, Versions) and self._is_in(value) for value in own)

    def holders(self) -> tuple[str, ...]:
        return tuple(name for name in self._holders if self._keeps(name) and not self.trail.is_refused(name))

    def remarks(self) -> Sequence[Remark]:
        concerned = dict.fromkeys((*self.replicas, *self._holders, *self._hints, self._operation[0]))
        return [remark for name in concerned if name and self.trail.machine(name) and (remark := self._remark(name))]

    def _remark(self, node: str) -> Remark | None:
        """It is read from the node, since it stays on the screen after the last step."""
        if self.trail.is_syncing(node):
            return Remark(node, "writing to disk" if self.trail.can_write(node) else "not on disk", "waiting")
        if self._is_in(held := self._state(node).storage.get(self.key)):
            return Remark(node, f"{self.label} on disk", "good") if self._is_kept(held) else Remark(node, "superseded")
        if targets := self._hinted(node):
            return Remark(node, f"as {len(targets)} hints" if targets[1:] else f"hint for {targets[0]}", "waiting")
        if node in self.replicas and node in self._state(node).homes(self.key):
            return Remark(node, "replica")
        if node == self._operation[0] and self._is_waiting():
            needed = f" of {self._wanted}" if self._count() else ""
            return Remark(node, f"{len(self._heard)}{needed} confirmed", "waiting")
        return Remark(node, "has answered") if self.trail.has_told(("answers", node)) else None

    def unfinished(self) -> str:
        """A change of members can relieve a replica of the key."""
        homes = self.replicas
        state = newest(self.trail.world, self.trail.service)
        if homes and state is not None:
            homes = state.hash_ring.homes(self.key, len(homes))
        lacking = [name for name in homes if name not in self.holders()]
        if not lacking or not (self._holders or self._hints):
            return ""
        keepers = [name for name, targets in self._hints.items() if {*targets} & {*lacking} and self._keeps(name)]
        how = f" {they(keepers, 'keeps', 'keep')} it as a hint." if keepers else ""
        return f"{they(lacking, 'lacks', 'lack')} the write.{how}"


class ReadTracer(RingTracer):
    """The answer is the join of what R replicas have; replicas with less are repaired."""

    noun = "read"
    is_write = False

    def __init__(self, trail: Trail, command: Read) -> None:
        super().__init__(trail, command)
        self.label = f"{shown(command.key)}?"
        self._before = {name: self._held(name) for name in trail.world.names}
        self._repairing: dict[str, None] = {}

    def _held(self, node: str) -> Versions:
        """With its hints. A node that is down still has its disk."""
        saved = self.trail.world.node(node).disk.durable.cells.get((self.trail.service, KEY_CELL + self.key))
        held = saved if isinstance(saved, Versions) else Versions()
        if not isinstance(self.trail.machine(node), RingMachine):
            return held
        state = self._state(node)
        return join(held, state.hints.for_key(self.key, state.last_write_wins), state.last_write_wins)

    def _at_server(self, turn: Turn) -> None:
        reply = self._reply(turn)
        event = turn.event
        if type(event) is Received and cites(turn, FORMER_OWNER) and self.carried(event.source, "", event.message):
            text = f"{turn.node} does not answer: a former owner of the key may have writes that it lacks."
            self.trail.tell_once(text, text, turn.node, tone="waiting")
        if reply is not None and isinstance(reply[1], Fetched) and reply[0] not in self._heard:
            self._heard[reply[0]] = None
            if self._is_waiting() or any(self._is_response(response) for _, response in sends(turn, RingResponse)):
                text = f"{reply[0]} has {content_of(reply[1].versions)}.{self._count()}"
                self.trail.tell(text, reply[0], turn.node)
        elif reply is not None and isinstance(reply[1], Stored):
            self._repairing.pop(reply[0], None)
        for target, message in sends(turn, Store):
            if (turn.node, message.operation) == self._operation:
                self._repairing[target] = None
                text = f"{target} was behind, so {turn.node} sends it what it lacked (read repair)."
                self.trail.tell_once(("repair", target), text, turn.node, target)
        if type(turn.event) is Received and turn.node in self._repairing:
            self._look_for_repair(turn, turn.event.source, turn.event.message)

    def _look_for_repair(self, turn: Turn, source: str, message: Record) -> None:
        if isinstance(message, Store) and (source, message.operation) == self._operation:
            del self._repairing[turn.node]
            held = content_of(self._state(turn.node).storage.get(self.key))
            self.trail.tell_write(turn, f"{turn.node} applies the repair and now has {held}.")

    def _succeeds(self, node: str, response: RingResponse) -> None:
        found = response.versions
        wins = self._state(node).last_write_wins
        how = ("finds no version", "takes the newest of these versions", "finds versions of which none is the newest")
        text = f"{node} {how[min(2, len(found.siblings))]}, and answers {values_of(found)}{self._without()}."
        self.trail.tell_once(("answers", node), text, node)
        joined = {name: live_values(join(found, versions, wins)) for name, versions in self._before.items()}
        if newer := [name for name, values in joined.items() if values != live_values(found)]:
            text = f"That answer misses a write that {listed(newer)} had before the read began."
            self.trail.tell_once("stale", text, *newer, tone="bad")

    def carried(self, source: str, target: str, message: Record) -> str | None:
        if isinstance(message, Fetch | Store) and (source, message.operation) == self._operation:
            return self.label if isinstance(message, Fetch) else "repair"
        if isinstance(message, Fetched) and (target, message.operation) == self._operation:
            return values_of(message.versions)
        return super().carried(source, target, message)

    def success(self, outcome: Record) -> tuple[str, str]:
        values = outcome.values if isinstance(outcome, Found) else ()
        siblings = "These writes were concurrent, so the client must choose." if len(values) > 1 else ""
        return listed([shown(unpadded(value)) for value in values]) or "nothing", siblings

    def remarks(self) -> Sequence[Remark]:
        running = [name for name in self.replicas if self.trail.machine(name)]
        return [Remark(name, f"has {content_of(self._state(name).storage.get(self.key))}") for name in running]

    def unfinished(self) -> str:
        node, number = self._operation
        is_open = bool(node) and self.trail.machine(node) is not None and number in self._state(node).operations
        if self._repairing:
            return f"The repair has not reached {listed(list(self._repairing))}."
        silent = self._state(node).operations[number].silent if is_open else []
        return f"{node} still waits for {listed(silent)}, to repair any stale copies." if silent else ""


class RingFollowing(Following):
    def tracer(self, trail: Trail) -> Tracer | None:
        if isinstance(trail.command, Write | Delete):
            return WriteTracer(trail, trail.command)
        if isinstance(trail.command, AddNode | RemoveNode | SetWeight):
            return RingReaction(trail)
        return ReadTracer(trail, trail.command) if isinstance(trail.command, Read) else None

    def reaction(self, trail: Trail) -> Reaction:
        return RingReaction(trail)


FOLLOWING = RingFollowing()
