"""The happened-before relation of a run (Lamport 1978): turns, the messages between them, and faults.

Nothing is recorded while a run is played. A run is deterministic, so the graph comes from playing it again when someone
asks, and a run that nobody asks about pays nothing.
"""

from __future__ import annotations

import pickle
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache
from itertools import groupby
from operator import attrgetter

from algorithms.connections import Disconnected
from algorithms.machine import (
    Answer,
    Asked,
    CancelTimer,
    Invoke,
    Note,
    Received,
    Record,
    Send,
    SetTimer,
    Started,
    TimerFired,
    counted,
)
from nodes.agenda import Arrival
from nodes.faults import Fault, Kill, LinkFault, PowerLoss, Restart, StopService
from nodes.losses import SENT_AGAIN
from nodes.observation import Crashed, Injected, Observation, Turn, Watch
from playground.cluster import Recording, Session, changes_nothing
from playground.cluster.event_log import fault_line, mentioned_nodes, note_clause
from playground.debugger.time_travel import Keyframe, Snapshot
from playground.debugger.why.roles import Roles
from playground.debugger.why.sentences import completion_words, contents_words, request_words
from playground.io import checkpoint
from playground.model import ServiceSpec
from playground.model.catalogue import BUILT_IN, OWN_CODE
from playground.system_api import system_of

ENDS = (Kill, PowerLoss, Restart)
TURNS_PER_STATE = 1_000
"""A machine's state is kept after this many of its turns, so that `evidence` need not repeat its whole life."""

UNTRACED = -1
"""The number of a point that stands for a turn before the graph's keyframe. Faults before it have lower numbers."""

instant = attrgetter("at")


@dataclass(eq=False, slots=True, repr=False)
class Point:
    """A turn of a machine, or else a fault. `number` is its place in `Graph.points`, `at` is true time (us).

    A point with a negative number is older than the graph, and not among its `points`. It is a fault, or the sender of
    a message that was under way at the keyframe, which has no `turn`.
    """

    number: int
    at: int
    node: str
    """Empty for a fault of the network."""
    service: str = ""
    turn: Turn | None = None
    faults: tuple[Fault, ...] = ()
    command: str = ""
    """The intervention behind a fault or a request, or the words for a fault that had none."""
    before: Point | None = None
    """The previous turn of the same service on the same node."""
    cause: Point | None = None
    """The turn that sent its message or set its timer, or the fault that booted it."""
    received: Flight | None = None
    sent: list[Flight] = field(default_factory=list)
    clock: tuple[int, int] = (0, 0)
    """What the node's monotonic clock showed, and the offset of its wall clock."""
    state: Snapshot | None = None
    """For a few turns: the machine afterwards."""
    system: str = ""
    """The kind of its service."""

    @property
    def notes(self) -> list[Note]:
        return [effect for effect in self.turn.effects if type(effect) is Note] if self.turn else []

    @property
    def timer(self) -> str:
        """The name of the timer that ran out; empty for other points."""
        return self.turn.event.name if self.turn and type(self.turn.event) is TimerFired else ""

    @property
    def is_boot(self) -> bool:
        return self.turn is not None and type(self.turn.event) is Started

    @property
    def trigger(self) -> str:
        """The event in words."""
        match self.turn and self.turn.event:
            case Received(source, message):
                what = f"{self.received.kind} #{self.received.number}" if self.received else type(message).__name__
                contents = self.received.contents if self.received else ""
                return f"receives {what} from {source}{contents}"
            case TimerFired(name):
                return f'timer "{name}" expires'
            case Asked(_, command):
                return f"receives the command: {self.command or request_words(command)}"
            case Started():
                return "starts"
            case _:
                return self.command

    @property
    def actions(self) -> list[str]:
        """The notes of the turn, and the operations that it begins and ends."""
        found = []
        for effect in self.turn.effects if self.turn else ():
            if type(effect) is Note:
                found.append(effect.text)
            elif type(effect) is Invoke:
                found.append(f"starts {request_words(effect.command)}")
            elif type(effect) is Answer:
                found.append(f"the request {completion_words(effect.result)}")
        return found

    def __str__(self) -> str:
        if self.turn is None:
            return self.command
        sends = ", ".join(dict.fromkeys(flight.kind for flight in self.sent))
        notes = {note.text: note for note in self.notes}
        told = (
            note_clause(self.system, self.node, notes[action]) if action in notes else action for action in self.actions
        )
        what = "; ".join(told) or (sends and f"sends {sends}")
        return f"{self.node}: {self.trigger}{' → ' if what else ''}{what}"

    def earlier(self) -> Iterator[Point]:
        """The earlier turns of its machine in the same life, newest first."""
        point = self
        while point.before is not None and point.turn is not None and type(point.turn.event) is not Started:
            point = point.before
            yield point


@dataclass(eq=False, slots=True, repr=False)
class Flight:
    """A message on its way. `number` is the one that commands such as `drop #48` use."""

    number: int
    sender: Point
    target: str
    kind: str
    message: Record
    at: int
    """When it left, which is after the sender's turn if it had to wait for the disk."""
    receiver: Point | None = None
    """The first turn that took it."""
    loss: str = ""
    """Why it was lost, at `lost_at`."""
    lost_at: int = 0
    is_own: bool = False
    """Whether a user's code has sent it. That writes no notes as the built-in systems do, so `contents` are shown."""
    has_tcp: bool = False
    setbacks: tuple[int, ...] = ()
    """When packets with it were lost, which TCP was to send again."""

    @property
    def ends(self) -> tuple[str, str]:
        """Its source and its target."""
        return self.sender.node, self.target

    @property
    def contents(self) -> str:
        """What a user's own message says, in parentheses after a space; empty for other messages."""
        words = contents_words(self.message) if self.is_own else ""
        return words and f" ({words})"

    def __str__(self) -> str:
        fate = f", lost: {self.loss}" if self.loss else "" if self.receiver else ", in flight"
        if self.setbacks and not self.loss:
            fate += f", delayed by {counted(len(self.setbacks), 'lost packet')}"
        return f"{self.kind} #{self.number} from {self.sender.node} to {self.target}{self.contents}{fate}"


class Graph:
    """The graph of a recording from the keyframe `start` on, or from the boot. It grows as `play` is iterated.

    `begin` starts the session with the graph's observer. A caller that drives this session itself calls `look_at_all`
    after faults, and sets `recording` at the end. With a `service`, the turns of the others are left out.
    """

    def __init__(
        self,
        recording: Recording,
        start: Keyframe | None = None,
        begin: Callable[[Watch], Session] | None = None,
        service: str = "",
    ) -> None:
        self.recording = recording
        self.start = start
        self.since = start.at if start else -recording.spec.head_start
        self.points: list[Point] = []
        self.faults: list[Point] = []
        """Also those before the keyframe, as far as it knows them."""
        self.timers_at_start: dict[tuple[str, str, str], int] = {}
        """By node, service and name: when each timer was set that ran at the keyframe."""
        self.flights: dict[int, Flight] = {}
        """By number, in the order in which they left."""
        self.roles = Roles(recording.spec)
        self.leaders: dict[tuple[int, str], tuple[str, ...]] = {}
        """By the instant of a command and by service: who took itself for the leader just before, newest first."""
        self.resets: dict[tuple[str, str], dict[str, None]] = {}
        """By service and first word of a timer: the kinds of message that have reset or cancelled it."""
        self._kinds = {service_spec.name: service_spec.kind for service_spec in recording.spec.services}
        self._systems = {name: system_of(kind) for name, kind in self._kinds.items() if service in ("", name)}
        self._own = [service_spec.name for service_spec in recording.spec.services if _is_own(service_spec)]
        self._machines: dict[tuple[str, str], _Life] = {}
        self._requests: dict[int, str] = {}
        self._command = ""
        self._command_point = -1
        self._idle: tuple[Fault, ...] = ()
        """The command's links that it has left as they were. They are told if it changes another."""
        self._is_booted = False
        watch = Watch(self._observe, service or None, tap=self._tap)
        if start is None:
            self.session = begin(watch) if begin else _booted(recording, watch)
        else:
            self.session = start.session()
            self.session.world.add_observer(watch)
            self._recall_faults(start)
            self._recall_unfinished()
        self._is_booted = True
        for point in self.points:
            self._keep_state(point)
        self.look_at_all()

    @classmethod
    def of(cls, recording: Recording, start: Keyframe | None = None) -> Graph:
        """The whole graph, up to the recording's end."""
        return cls(recording, start).complete()

    def complete(self) -> Graph:
        """Play the rest of the recording. Returns the graph itself."""
        for _ in self.play():
            pass
        return self

    def play(self) -> Iterator[Point]:
        """Play the recording. Yields the newest point whenever the world has done all that belongs to it."""
        for intervention in self.recording.interventions[len(self.session.interventions) :]:
            yield from self._run(intervention.at)
            if not intervention.is_request:
                self._note_leaders()
            self._command = intervention.text
            self._command_point = len(self.points)
            request_id = self.session.do(intervention.text, "the recording").request_id
            self._command = ""
            self._idle = ()
            if request_id is not None:
                self._requests[request_id] = intervention.text
            if len(self.points) > self._command_point:
                self.look_at_all()
                yield self.points[self._command_point]
        yield from self._run(self.recording.until)

    def _note_leaders(self) -> None:
        world = self.session.world
        for service, system in self._systems.items():
            inspection = system.inspection
            if "leader" in (*inspection.roles, *inspection.stand_ins):
                self.leaders.setdefault((world.now, service), inspection.meant_by(world, service, "leader"))

    def _run(self, until: int) -> Iterator[Point]:
        world = self.session.world
        points = self.points
        while (at := world.next_at()) is not None and at <= until:
            known = len(points)
            faults = len(self.faults)
            checkpoint(at)
            world.step()
            if len(self.faults) > faults:
                self.look_at_all()
            if len(points) > known:
                yield points[-1]
        world.run_until(until)

    # ------------------------------------------------------------ before the keyframe

    def _recall_faults(self, start: Keyframe) -> None:
        for command, faults in groupby(start.past.faults, attrgetter("command")):
            self._command = "" if command is None else start.interventions[command].text
            self._command_point = len(self.points)
            for fault in faults:
                self._disturb(fault.seen, fault.is_void)
            self._command = ""
            self._idle = ()
        self.points.clear()
        for number, point in enumerate(self.faults, UNTRACED - len(self.faults)):
            point.number = number

    def _recall_unfinished(self) -> None:
        """Note the timers that run, and the messages that are under way or wait for their sender's disk."""
        world = self.session.world
        packets = [*world.agenda.packets(), *world.held, *(world.transport.waiting() if world.transport else ())]
        sender_of = cache(self._untraced)  # The copies of a broadcast have one sender.
        for name, node in world.nodes.items():
            packets += node.queued_packets()
            self.timers_at_start |= {(name, *key): timer.set_at for key, timer in node.timers.items()}
            for service in self._systems:
                sends = [effect for effect in node.waiting.get(service, ()) if type(effect) is Send]
                if service in node.work:
                    sends += node.work[service].sends()
                unsent = [(send, sender_of(world.now, name, service)) for send in sends]
                self._machines[name, service] = _Life(None, unsent=unsent)
        for _, packet in sorted({packet.number: packet for packet in packets}.items()):
            if packet.number and packet.service in self._systems and type(packet.message) is not Disconnected:
                self._add_flight(packet, sender_of(packet.sent, packet.source, packet.service))

    def _untraced(self, at: int, node: str, service: str) -> Point:
        words = f"{node} sends a message, in a turn that was not traced"
        return Point(UNTRACED, at, node, service, command=words, system=self._kinds[service])

    # ------------------------------------------------------------ observing

    def _observe(self, seen: Observation) -> None:
        if type(seen) is Turn:
            self._turn(seen)
        elif type(seen) is Crashed:
            self._disturb(seen, is_idle=False)
        elif type(seen) is Injected:
            self._disturb(seen, self._is_booted and changes_nothing(seen.fault, self.session.world))

    def _disturb(self, seen: Crashed | Injected, is_idle: bool) -> None:
        if isinstance(seen, Crashed):
            self._fault(seen.at, seen.node, f"{seen.node} crashes: {seen.reason}")
        else:
            is_first = not (self._command and self.faults and self.faults[-1].number >= self._command_point)
            if is_idle and (is_first or not isinstance(seen.fault, LinkFault)):  # It must not get the blame.
                self._idle += (seen.fault,) if self._command and isinstance(seen.fault, LinkFault) else ()
                return
            _, node, words = fault_line(seen.fault)
            if is_first:
                self._fault(seen.at, node, self._command or f"{node} {words}".strip())
            self.faults[-1].faults += (*self._idle, seen.fault)
            self._idle = ()

    def _fault(self, at: int, node: str, words: str) -> None:
        self.faults.append(Point(len(self.points), at, node, command=words))
        self.points.append(self.faults[-1])

    def _is_reset(self, message: Record) -> bool:
        """Return whether a message that no turn has sent is a connection reset, because its sender has ended."""
        if type(message) is Disconnected:
            return message.cause in ("closed", "refused")
        return self.session.world.received_message_number > 0  # Without TCP, a machine supplies its own resets.

    def _turn(self, turn: Turn) -> None:
        key = (turn.node, turn.service)
        event = turn.event
        life = self._machines.get(key)
        point = Point(len(self.points), turn.at, *key, turn, before=life.last if life else None)
        point.system = self._kinds[turn.service]
        self.points.append(point)
        if life is None or type(event) is Started:
            life = self._machines[key] = _Life(point)
        if type(event) is Received:
            flight = point.received = self.flights.get(self.session.world.received_message_number)
            if flight is not None:
                point.cause = flight.sender if flight.sender.turn else None
                flight.receiver = flight.receiver or point
                flight.loss = ""
            elif self._is_reset(event.message):
                point.cause = self.last_end(event.source, turn.service, turn.at)
        elif type(event) is TimerFired:
            point.cause = life.timers.pop(event.name, None)
        elif type(event) is Asked:
            point.command = self._requests.pop(event.request_id, "")
        elif self.faults and self.faults[-1].at == turn.at:
            point.cause = self.faults[-1]
        else:  # It has taken its start time.
            point.cause = next((fault for fault in reversed(self.faults) if Restart(turn.node) in fault.faults), None)
        self._effects(turn, point, life)
        if self._is_booted:
            clock = self.session.world.node(turn.node).clock
            point.clock = clock.read(turn.at), clock.wall_offset
            if life.turns % TURNS_PER_STATE == 0:
                self._keep_state(point)
        life.last = point
        life.turns = life.turns + 1

    def _effects(self, turn: Turn, point: Point, life: _Life) -> None:
        for effect in turn.effects:
            if type(effect) is Send:
                life.unsent.append((effect, point))
            elif type(effect) is SetTimer or type(effect) is CancelTimer:
                if life.timers.pop(effect.name, None) and point.received:
                    self.resets.setdefault((turn.service, effect.name.partition(" ")[0]), {})[point.received.kind] = (
                        None
                    )
                if type(effect) is SetTimer:
                    life.timers[effect.name] = point
            elif type(effect) is Note and self._is_booted:
                # A view in every turn would double the time.
                self.roles.look(self.session.world, turn.node, turn.service)

    def _tap(self, packet: Arrival, what: Send | str) -> None:
        if isinstance(what, str):
            flight = self.flights.get(packet.number)
            if flight is not None and what in SENT_AGAIN.values():
                flight.setbacks += (self.session.world.now,)
            elif flight is not None and flight.receiver is None:
                flight.loss = what
                flight.lost_at = self.session.world.now if self._is_booted else 0
            return
        life = self._machines.get((packet.source, packet.service))
        unsent = life.unsent if life else []
        place = next((place for place, (send, _) in enumerate(unsent) if send is what), None)
        if place is not None:  # Otherwise the operating system has sent it, or a service that is left out.
            self._add_flight(packet, unsent.pop(place)[1])

    def _add_flight(self, packet: Arrival, sender: Point) -> None:
        kind = self._systems[packet.service].message_name(packet.message)
        flight = Flight(packet.number, sender, packet.target, kind, packet.message, packet.sent)
        flight.is_own = packet.service in self._own
        flight.has_tcp = packet.socket != 0
        sender.sent.append(flight)
        self.flights[packet.number] = flight

    def _keep_state(self, point: Point) -> None:
        with suppress(pickle.PicklingError, TypeError, AttributeError):  # Such a machine's decisions get no evidence.
            point.state = Snapshot(self.session.world.machine(point.node, point.service))

    def look_at_all(self) -> None:
        """Note the present state of every machine."""
        self.roles.look_at_all(self.session.world, self._systems)

    # ------------------------------------------------------------ looking

    def last_end(self, node: str, service: str, at: int) -> Point | None:
        """The last fault or crash by this instant that has ended the process of a service."""
        ends = *(kind(node) for kind in ENDS), StopService(node, service)
        for fault_point in reversed(self.faults):
            is_crash = not fault_point.faults and fault_point.node == node
            if fault_point.at <= at and (is_crash or any(fault in ends for fault in fault_point.faults)):
                return fault_point
        return None

    def untraced_cause(self, point: Point) -> int | None:
        """When the turn's message was sent or its timer was set, if that was before the keyframe."""
        if point.cause is not None:
            return None
        if point.received is not None:
            return point.received.sender.at
        return self.timers_at_start.get((point.node, point.service, point.timer))

    @property
    def nodes(self) -> list[str]:
        """The servers, then the clients."""
        return sorted(self.session.world.names, key=self.recording.spec.clients.__contains__)

    def mentioned_in(self, notes: Iterable[Note]) -> list[str]:
        """The nodes that any of these notes is about, in the order of `nodes`."""
        nodes = self.nodes
        mentioned = {node for note in notes for node in mentioned_nodes(note, nodes)}
        return [node for node in nodes if node in mentioned]

    def between(self, since: int, until: int) -> list[Point]:
        """The points of these instants, both included."""
        return self.points[bisect_left(self.points, since, key=instant) : bisect_right(self.points, until, key=instant)]

    def bands(self, node: str, service: str) -> Iterator[tuple[int, int, str]]:
        """From when until when the machine was in which state."""
        return self.roles.bands(node, service, self.recording.until)

    def past(self, point: Point, since: int = 0) -> set[Point]:
        """The point, and those from the instant `since` on that happened before it in Lamport's sense."""
        found = {point}
        for candidate in reversed(self.between(since, point.at)):
            if candidate in found:
                found.update(filter(None, (candidate.before, candidate.cause)))
        return found

    def future(self, point: Point, until: int) -> set[Point]:
        """The point, and those up to the instant `until` that it happened before."""
        found = {point}
        for candidate in self.between(point.at, until):
            if candidate.before in found or candidate.cause in found:
                found.add(candidate)
        return found


@dataclass(slots=True)
class _Life:
    """What the graph must remember of a running machine."""

    last: Point | None
    turns: int = 0
    timers: dict[str, Point] = field(default_factory=dict)
    unsent: list[tuple[Send, Point]] = field(default_factory=list)


def _is_own(service: ServiceSpec) -> bool:
    """Whether the service runs a user's code: a plug-in, a Maelstrom node or a program."""
    return (
        service.kind not in BUILT_IN
        or service.kind == OWN_CODE
        or any(system_of(service.kind).user_code.files(service))
    )


def clocks(points: list[Point]) -> Iterator[tuple[Point, int, dict[str, int]]]:
    """Each turn among the points with its Lamport clock and its vector clock by node, both counted from 1.

    Services exchange no messages, so each has clocks of its own.
    """
    known: dict[Point | None, tuple[int, dict[str, int]]] = {}
    for point in points:
        if point.turn is not None:
            (ours, own), (theirs, other) = (known.get(earlier, (0, {})) for earlier in (point.before, point.cause))
            vector = {node: max(own.get(node, 0), other.get(node, 0)) for node in own | other}
            vector[point.node] = vector.get(point.node, 0) + 1
            known[point] = max(ours, theirs) + 1, vector
            yield point, *known[point]


def _booted(recording: Recording, watch: Watch) -> Session:
    return Session(recording.spec, recording.seed, (watch,), stops_at_boot=True)
