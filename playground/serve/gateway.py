"""The machine at which the TCP connections of real clients end. A system's adapter is a subclass of it.

A gateway runs on a client node, so the requests that it makes of a client's bytes cross the simulated network. It is a
machine like any other: it has no sockets, it can be pickled, and the same events give the same effects. What happens on
the sockets comes in as messages from its own node. What it writes leaves as answers to `OUTSIDE`, for whoever observes
its turns; in a replay nobody does.
"""

from abc import ABC, abstractmethod
from collections import Counter, deque
from collections.abc import Callable, Collection, Hashable, Iterator, Sequence

from msgspec.structs import replace

from algorithms.machine import (
    Answer,
    Asked,
    Effect,
    Event,
    Failed,
    Note,
    Received,
    Record,
    Saved,
    SetTimer,
    TimerFired,
    counted,
)
from playground.checks import Remark
from playground.cluster.event_log import CLOSED, CUT_REPLY, DELAYED_REPLY, INJECTED_ERROR, RESET
from playground.io import read_duration
from playground.model import (
    ANY,
    CutNext,
    DelayNext,
    FailNext,
    HealWire,
    RequestFault,
    ResetConnections,
    ResetNext,
    SocketClock,
    SocketData,
    SocketEnded,
    SocketListens,
    SocketOpened,
    SocketReset,
)
from playground.serve.experience import UNNAMED, Admitted, Experience, Experiences, Progress
from playground.serve.intake import Intake
from playground.serve.leases import Leases

OUTSIDE = -1
"""The request id of the answers that are meant for sockets."""

LENGTH = 4
"""Bytes of the length before a frame."""

MOST_UNSERVED = 20

DELAYED = "delayed reply "
"""The timer that ends the delay of a connection's replies has this name, with the connection's number."""


class WireFaults:
    """The faults that have not met all their requests yet, oldest first. A request meets one fault at most."""

    def __init__(self) -> None:
        self.waiting: list[RequestFault] = []

    def take(self, request: str, has_reply: bool, client: str, topics: Collection[str]) -> RequestFault | None:
        """The fault that a request of this name meets now, if any."""
        for place, fault in enumerate(self.waiting):
            is_about_reply = isinstance(fault, CutNext | DelayNext)
            is_meant = fault.client in ("", client) and (not fault.topic or fault.topic in topics)
            if is_meant and fault.request.lower() in (ANY, request.lower()) and (has_reply or not is_about_reply):
                self.waiting[place : place + 1] = [replace(fault, count=fault.count - 1)] if fault.count > 1 else []
                return fault
        return None


class Written(Record, frozen=True):
    """Bytes for the client of a connection."""

    connection: int
    data: bytes


class HungUp(Record, frozen=True):
    """The gateway ends a connection, after what it has written. `why` is empty unless the client broke the protocol."""

    connection: int
    why: str = ""


class Aborted(Record, frozen=True):
    """The connection is about to end with a reset instead of an orderly close."""

    connection: int


class ProtocolError(Exception):
    """Raised by `Gateway.take` for bytes that make no sense. It ends their connection; the message says why."""


class Slot:
    """The place of one reply among those of its connection. `data` is None while the request is under way."""

    __slots__ = ("data", "request")

    def __init__(self, request: Admitted | None = None) -> None:
        self.data: bytes | None = None
        self.request = request


class Connection:
    """One TCP connection to the port of `server`, which the client reached at the IP address `host`."""

    def __init__(self, opened: SocketOpened) -> None:
        self.number = opened.connection
        """Unique in a run."""
        self.server = opened.server
        self.host = opened.host
        self.buffer = bytearray()
        """What has arrived and is not taken yet."""
        self.slots: deque[Slot] = deque()
        """The requests whose replies are not written yet, oldest first."""
        self.timeout = 0
        """The session timeout that the client has named, microseconds; 0 if it has none."""
        self.has_ended = False
        """Whether the client has said that it sends no more. It may still wait for replies."""
        self.is_open = True
        self.client = UNNAMED
        """The name of its client in reports."""
        self.admitted: Admitted | None = None
        """The request that gets the next slot."""
        self.progress = Progress()
        self.delayed: bytearray | None = None
        """A delayed reply, and what was written after it."""

    @property
    def under_way(self) -> list[Admitted]:
        """The requests that wait for their replies."""
        return [slot.request for slot in self.slots if slot.request is not None]

    def frame(self, limit: int) -> bytes | None:
        """Take a frame that follows its length in four bytes; None if it is incomplete. Raises ProtocolError."""
        if len(self.buffer) < LENGTH:
            return None
        size = int.from_bytes(self.buffer[:LENGTH], signed=True)
        if not 0 <= size <= limit:
            raise ProtocolError(f"a frame of {size:,} bytes, and the limit is {limit:,}")
        if len(self.buffer) < LENGTH + size:
            return None
        frame = bytes(self.buffer[LENGTH : LENGTH + size])
        del self.buffer[: LENGTH + size]
        return frame


def framed(data: bytes) -> bytes:
    """The data after its length, as `Connection.frame` takes it."""
    return len(data).to_bytes(LENGTH) + data


class Gateway[C: Connection](ABC):
    """All connections of one client node to one service. `C` is the adapter's own kind of connection."""

    most_under_way = 1
    """How many requests of one connection are carried out at once. Its further bytes wait, in the end in the client."""
    greetings: tuple[str, ...] = ()
    """The requests by which a client tells its name. They do not count, because it has no name yet."""
    most_drift = 0
    """If not 0, the date is set again when a pause has made it wrong by more than this (us)."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.connections: dict[int, C] = {}
        self.ports: dict[str, int] = {}
        """By server: its TCP port."""
        self.epoch = 0
        """The Unix time at which virtual time began, as far as real clients can tell (us)."""
        self.now = 0
        self.effects: list[Effect] = []
        self.faults = WireFaults()
        self.experiences = Experiences()
        self.intake = Intake()
        self.leases = Leases()
        self.last_request: tuple[str, Hashable] = ("", None)
        """The kind and the content of the latest request, as given to `admit`."""
        self.last_request_at = 0
        self.unserved = Counter[tuple[str, bool]]()
        """The requests that the real system has and we lack, each with whether clients usually do without it."""
        self.instead: dict[str, str] = {}
        """For some of them: what a user can do, as a clause."""
        self.without_effect: dict[str, None] = {}
        """The commands and settings that clients have used, and that are accepted but do nothing here."""
        self._ready: deque[C] = deque()
        """The connections that may have a request to take before the turn ends."""

    # ------------------------------------------------------------ what an adapter provides

    @abstractmethod
    def accept(self, opened: SocketOpened) -> C:
        """Make the state of a new connection."""

    @abstractmethod
    def take(self, connection: C) -> bool:
        """Take one request out of the buffer and begin it; False if none is complete. Raises ProtocolError."""

    @abstractmethod
    def on_message(self, source: str, message: Record) -> None:
        """Take a server's message. The connection that it is meant for may have ended, even in an earlier life."""

    @abstractmethod
    def on_timer(self, timer: str) -> None:
        """One of the adapter's timers has run out."""

    @abstractmethod
    def view(self) -> Record:
        """A view of the same type as that of the system's own clients, because panes and reports read it."""

    def on_start(self, saved: Saved) -> None:
        """The node has booted."""

    def on_close(self, connection: C) -> None:
        """A connection has ended, whichever side has ended it."""

    # ------------------------------------------------------------ what an adapter calls

    def admit(
        self,
        connection: C,
        kind: str,
        refusal: Callable[[str], bytes] | None,
        subjects: Sequence[Hashable] = (),
        content: Hashable = None,
        topics: Collection[str] = (),
    ) -> Admitted | None:
        """Count a request, and let it meet the faults at the wire. None means that it must not be carried out.

        `refusal` makes the reply that has the error of this name; it is None for a request that gets no reply.
        `subjects` and `content` are explained in the module `experience`. A fault may be meant for one of the `topics`.
        """
        client = Experience() if kind in self.greetings else self.experiences[connection.client]
        began = connection.progress.began(self.now)
        self.last_request = kind, content
        self.last_request_at = self.now
        request = connection.admitted = Admitted(client, kind, subjects or (kind,), content, began)
        if self.faults.waiting:
            request.fault = self.faults.take(kind, refusal is not None, connection.client, topics)
        fault = request.fault
        if fault is None or isinstance(fault, CutNext | DelayNext):
            return request
        request.has_failed = True
        slot = self.expect(connection)
        if isinstance(fault, FailNext) and refusal is not None:
            request.error = fault.error.upper()
            words = INJECTED_ERROR.words(request=kind, client=connection.client, error=request.error)
            self.effects.append(Note(f"answers {kind} of {connection.client} with {request.error}", words=words))
            self.reply(connection, slot, refusal(request.error))
        else:
            self._abort(connection)
        return None

    def lacks(self, request: str, is_optional: bool = False, instead: str = "") -> None:
        """Count a request that is refused only because the playground does not serve it."""
        if len(self.unserved) < MOST_UNSERVED or (request, is_optional) in self.unserved:
            self.unserved[request, is_optional] += 1
            if instead:
                self.instead[request] = instead

    def is_failure(self, reply: bytes) -> bool:
        """Whether a reply says that the cluster could not serve its request. An adapter may override this."""
        return False

    def note_intake(self, kind: str, reply: bytes) -> None:
        """Enter a reply in the `intake`. An adapter overrides this, or enters its replies before it encodes them."""

    def expect(self, connection: C) -> Slot:
        """Count a request as under way, and reserve the place of its reply."""
        connection.slots.append(Slot(connection.admitted))
        connection.admitted = None
        return connection.slots[-1]

    def reply(self, connection: C, slot: Slot, data: bytes) -> None:
        """End a request. Its reply, which may be empty, is written after those of all earlier requests."""
        slot.data = data
        while connection.slots and (first := connection.slots[0].data) is not None:
            request = connection.slots.popleft().request
            if request is None or not connection.is_open:
                self.write(connection, first)
            else:
                self.note_intake(request.kind, first)
                self._deliver(connection, request, first)
        self.resume(connection)

    def resume(self, connection: C) -> None:
        """Look for further requests of a connection that may have been busy, before this turn ends."""
        self._ready.append(connection)

    def write(self, connection: C, data: bytes) -> None:
        """Write at once, unless the connection has ended."""
        if connection.delayed is not None:
            connection.delayed += data
        elif data and connection.is_open:
            self.effects.append(Answer(OUTSIDE, Written(connection.number, data)))

    def close(self, connection: C, why: str = "") -> None:
        """End a connection, unless it has ended. `why` is for a client that has broken the protocol."""
        if not connection.is_open:
            return
        self._end_delay(connection)
        connection.progress.end(connection.under_way, self.now)
        if connection.progress.is_broken and connection.client in self.experiences:
            self.experiences[connection.client].broken_connections += 1
        connection.is_open = False
        del self.connections[connection.number]
        if why:
            self.note_closing(connection, why)
        self.effects.append(Answer(OUTSIDE, HungUp(connection.number, why)))
        self.on_close(connection)

    def note_closing(self, connection: Connection, why: str) -> None:
        """Tell the event log why the connection is about to be closed."""
        words = CLOSED.words(number=connection.number, failure=why)
        self.effects.append(Note(f"closes connection {connection.number}: {why}", words=words))

    # ------------------------------------------------------------ faults at the wire

    def _deliver(self, connection: C, request: Admitted, data: bytes) -> None:
        fault = request.fault
        arrives = self.now
        if type(fault) is DelayNext:
            delay = read_duration(fault.time)
            arrives += delay
            connection.delayed = connection.delayed or bytearray()
            words = DELAYED_REPLY.words(client=connection.client, time=fault.time)
            self.effects.append(Note(f"delays a reply to {connection.client} by {fault.time}", words=words))
            self.effects.append(SetTimer(f"{DELAYED}{connection.number}", delay, delay))
        request.has_failed = request.has_failed or type(fault) is CutNext or self.is_failure(data)
        request.note_error()
        connection.progress.answer(request, arrives, connection.has_ended)
        if type(fault) is CutNext:
            words = CUT_REPLY.words(client=connection.client)
            self.effects.append(Note(f"cuts a reply to {connection.client} short", words=words))
            self.write(connection, data[: len(data) // 2])
            connection.progress.is_broken = True
            self.close(connection)
        else:
            self.write(connection, data)

    def _end_delay(self, connection: C | None) -> None:
        if connection is not None and connection.delayed is not None:
            data = bytes(connection.delayed)
            connection.delayed = None
            self.write(connection, data)
            self.resume(connection)

    def _abort(self, connection: C) -> None:
        words = RESET.words(number=connection.number, client=connection.client)
        self.effects.append(Note(f"resets connection {connection.number} of {connection.client}", words=words))
        self.effects.append(Answer(OUTSIDE, Aborted(connection.number)))
        connection.delayed = None
        connection.progress.is_broken = True
        self.close(connection)

    def _disturb(self, fault: Record) -> None:
        match fault:
            case FailNext() | ResetNext() | CutNext() | DelayNext():
                self.faults.waiting.append(fault)
            case HealWire():
                self.faults.waiting.clear()
            case ResetConnections(client):
                for each in [
                    connection for connection in self.connections.values() if client in ("", connection.client)
                ]:
                    self._abort(each)

    # ------------------------------------------------------------ turns

    def handle(self, event: Event, now: int) -> list[Effect]:
        self.effects = []
        self.now = now
        if type(event) is Received:
            self._receive(event.source, event.message)
        elif type(event) is TimerFired and event.name.startswith(DELAYED):
            self._end_delay(self.connections.get(int(event.name.removeprefix(DELAYED))))
        elif type(event) is TimerFired:
            self.on_timer(event.name)
        elif type(event) is Asked:
            self.effects.append(Answer(event.request_id, Failed(f"{self.name} only speaks for real clients")))
        else:
            self.on_start(event.saved)
        while self._ready:
            self._take_all(self._ready.popleft())
        return self.effects

    def clients(self) -> dict[str, list[str]]:
        """By the name of each real client that is connected: the servers of its connections."""
        found: dict[str, set[str]] = {}
        for each in self.connections.values():
            found.setdefault(each.client, set()).add(each.server)
        return {client: sorted(found[client]) for client in sorted(found)}

    def stuck_clients(self) -> Iterator[str]:
        """A sentence for each error that a real client has kept getting until now."""
        for client, experience in self.experiences.items():
            for kind, error, count in experience.stuck():
                yield f"{client} kept getting {error}: its last {count:,} {kind} requests had this error."

    def unreal_timeouts(self) -> Iterator[str]:
        """A sentence for each client that has got a timeout which the real system would not give it."""
        clients: dict[str, list[str]] = {}
        for client, experience in self.experiences.items():
            clients.setdefault(experience.unreal_timeout, []).append(client)
        for what, (first, *others) in clients.items():
            who = f"{first} and {counted(len(others), 'other client')} have" if others else f"{first} has"
            if what:
                yield f"{who} {what}. Use --real-timings to enforce this limit."

    def remarks(self) -> Iterator[Remark]:
        """What a pass does not cover."""
        if names := ", ".join(self.without_effect):
            advice = "the manual's page Protocols says what happens instead"
            yield Remark("without-effect", f"used, but without effect here: {names}", advice)

    def epoch_due(self, first: int, present: int) -> int:
        """The epoch that it must be told (Unix ms), or 0: that of the run's `first` client, or the `present` one.

        Most gateways keep the first, because a znode's time must not change.
        """
        if not self.most_drift:
            return 0 if self.epoch else first
        return present if abs(present * 1_000 - self.epoch) > self.most_drift else 0

    @property
    def has_pending(self) -> bool:
        """Whether a client is waiting for a reply."""
        return any(connection.slots for connection in self.connections.values())

    def was_used(self) -> bool:
        """Whether a real client has made a request."""
        return bool(self.experiences)

    def is_busy(self, connection: C) -> bool:
        """Whether the connection's next request has to wait for a reply."""
        return len(connection.slots) >= self.most_under_way

    def _receive(self, source: str, message: Record) -> None:
        if source != self.name:
            self.on_message(source, message)
            return
        match message:
            case SocketData(number, data) if number in self.connections:
                self.connections[number].buffer += data
                self.connections[number].progress.arrive(self.now)
                self._ready.append(self.connections[number])
            case SocketOpened(number) if number not in self.connections:
                self.connections[number] = self.accept(message)
            case SocketEnded(number) if number in self.connections:
                self.connections[number].has_ended = True
                self._ready.append(self.connections[number])
            case SocketReset(number) if number in self.connections:
                self.close(self.connections[number])
            case SocketListens(server, port):
                self.ports[server] = port
            case SocketClock(epoch):
                self.epoch = epoch * 1_000
            case _:
                self._disturb(message)

    def _take_all(self, connection: C) -> None:
        try:
            while connection.is_open and connection.delayed is None and not self.is_busy(connection):
                if not self.take(connection):
                    break
        except ProtocolError as error:
            self.close(connection, str(error))
        if connection.has_ended and not connection.slots and connection.delayed is None:
            self.close(connection)
