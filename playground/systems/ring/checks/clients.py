"""The invariants of a ring's client: how it names its writes, what they replace, and which outcome it reports."""

from collections.abc import Iterator

from algorithms.machine import Answer, Failed, Ok, Received, Send, Started
from algorithms.ring.commands import Found, GetFile, PutFile
from algorithms.ring.messages import ChangeRequest, ReadRequest, RingResponse, WriteRequest
from algorithms.ring.versions import Dot, VectorClock, Version
from nodes.observation import Turn
from playground.checks import call_in, source_of
from playground.systems.ring.checks.dots import knows, within
from playground.systems.ring.checks.part import Part

Message = ReadRequest | WriteRequest | ChangeRequest
NAMES = "Dynamo 4.4"
OUTCOMES = "outcomes of requests"


class Open:
    """A request in progress, which is not part of a file."""

    __slots__ = ("message", "unrefused")

    def __init__(self, message: Message) -> None:
        self.message = message
        self.unrefused = 0
        """Its tries without those that were refused."""


class ClientIncarnation:
    def __init__(self) -> None:
        self.open: dict[int, Open] = {}
        """By the id under which it was asked for."""
        self.numbered: dict[int, Open] = {}
        """The open requests by sequence."""
        self.read: dict[str, VectorClock] = {}
        """By key: the clock of the last read."""
        self.written: dict[str, WriteRequest] = {}
        """By key: the last write."""


class Clients(Part):
    """Follows the requests of all clients."""

    def begin(self) -> None:
        self._lives: dict[str, ClientIncarnation] = {}
        self.requests: dict[tuple[str, int], Message] = {}
        """By client id and sequence: those that have reached a server."""
        self._versions: dict[tuple[str, Dot], Version] = {}

    def arrives(self, turn: Turn, state: object, request: Message) -> None:
        """A server receives a request. Only then is the client's life certain to be on its disk."""
        is_same = self.requests.setdefault((request.client_id, request.sequence), request) is request
        if type(request) is WriteRequest:
            is_same &= self._versions.setdefault((request.key, request.version.dot), request.version) is request.version
        if not is_same and not self.amnesia.happened and self._differs(request):
            self.broken(source_of(turn), "uses the same id for two different requests", NAMES)

    def _differs(self, request: Message) -> bool:
        if self.requests[request.client_id, request.sequence] != request:
            return True
        return type(request) is WriteRequest and self._versions[request.key, request.version.dot] != request.version

    def timers(self) -> Iterator[tuple[str, str]]:
        """The clients and timers without which a request would not end."""
        for name, life in self._lives.items():
            yield from ((name, f"{what} {number}") for number in life.numbered for what in ("try", "deadline"))

    def turn(self, turn: Turn) -> None:
        event = turn.event
        life = self._lives.get(turn.node)
        if life is None or type(event) is Started:
            life = self._lives[turn.node] = ClientIncarnation()
        response = event.message if type(event) is Received and type(event.message) is RingResponse else None
        if response is not None and response.status == "refused" and response.sequence in life.numbered:
            life.numbered[response.sequence].unrefused -= 1
        call = call_in(turn)
        for effect in turn.effects:
            if type(effect) is Send and isinstance(message := effect.message, Message):
                if call is not None and not isinstance(call.command, PutFile | GetFile):
                    life.open[call.request_id] = life.numbered[message.sequence] = Open(message)
                    if type(message) is WriteRequest:
                        self._writes(turn.node, life, message)
                if message.sequence in life.numbered:
                    life.numbered[message.sequence].unrefused += 1
            elif type(effect) is Answer and (request := life.open.pop(effect.request_id, None)) is not None:
                life.numbered.pop(request.message.sequence, None)
                self._ends(turn.node, life, request, effect.result, response)

    def _writes(self, name: str, life: ClientIncarnation, write: WriteRequest) -> None:
        read = life.read.pop(write.key, None)
        last = life.written.get(write.key)
        life.written[write.key] = write
        seen = (read, last.context if last else None)
        lacks = any(clock is not None and not within(clock, write.context) for clock in seen)
        if lacks or (last is not None and not knows(write.context, last.version.dot)):
            self.broken(name, f"writes {write.key} without replacing all versions that it has read or written", NAMES)

    def _ends(
        self, name: str, life: ClientIncarnation, request: Open, result: object, response: RingResponse | None
    ) -> None:
        message = request.message
        if type(result) is Failed and type(message) is not ReadRequest and request.unrefused > 0:
            self.broken(name, "reports a request as failed, though one of its attempts was not refused", OUTCOMES)
        if type(result) is not Ok and type(result) is not Found:
            return
        expected = message.client_id, message.sequence, "ok"
        if response is None or (response.client_id, response.sequence, response.status) != expected:
            self.broken(name, "reports a success that no server has confirmed", OUTCOMES)
        elif type(result) is Found and type(message) is ReadRequest:
            life.read[message.key] = response.versions.clock
            values = [version.value for version in response.versions.siblings if not version.deleted]
            if any(value not in result.values for value in values) or any(
                value not in values for value in result.values
            ):
                self.broken(name, f"reports values of {message.key} that differ from the server's reply", OUTCOMES)
