"""A client that imitates its connections. Only a cluster without TCP needs it, with `keep_connections`.

A request waits for its connection. A reset or a timeout ends the connection with its requests, and the client then
looks for other leaders. So it notices a killed broker at once, and a silent one after `request_timeout`. TCP repeats
lost packets meanwhile, which takes three messages here: `Overdue`, `PacketLost`, and the request again.
"""

from __future__ import annotations

from itertools import takewhile

from algorithms.broker.client.backoff import backoff_timer
from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client.metadata import MetadataSession
from algorithms.broker.client.session import Pending
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.messages import (
    ApiVersionsRequest,
    ApiVersionsResponse,
    ConnectionReset,
    FetchRequest,
    GroupRequest,
    Overdue,
    PacketLost,
    ProduceResponse,
    Request,
    Response,
)
from algorithms.machine import CancelTimer, Record, Send

RETRANSMISSION = 200_000
"""TCP's shortest retransmission timeout on Linux (us). It doubles with each attempt."""
CLOSED = "closed"
BACKING_OFF = "backing off"
CONNECTING = "connecting"
READY = "ready"


class Connection:
    """The connection to one broker."""

    __slots__ = ("failures", "state", "unsent")

    def __init__(self) -> None:
        self.state = CLOSED
        self.failures = 0
        """How often it has ended since it was last ready."""
        self.unsent: list[int] = []
        """The correlation ids of the requests that wait for it."""


class ConnectedSession(MetadataSession):
    def __init__(self, name: str, servers: tuple[str, ...], settings: BrokerClientSettings) -> None:
        super().__init__(name, servers, settings)
        self._connections: dict[str, Connection] = {}
        self._waits: dict[int, tuple[int, int]] = {}
        """By correlation id: the request's deadline (local us), and its retransmission timeout."""
        self._early: dict[int, Response] = {}
        """By correlation id: answers to produce requests that have overtaken an earlier one's."""

    # ------------------------------------------------------------ requests

    def _transmit(self, target: str, request: Request, timeout: int) -> None:
        number = request.correlation_id
        self._waits[number] = self.now + timeout, RETRANSMISSION
        held = request.max_wait if type(request) is FetchRequest else 0
        self.timer(f"request {number}", min(timeout, held + RETRANSMISSION))
        if type(request) is ApiVersionsRequest or self.is_ready(target):
            self.effects.append(Send(target, request))
        else:
            self._connections[target].unsent.append(number)

    def _end(self, number: int) -> Pending | None:
        self._waits.pop(number, None)
        self._early.pop(number, None)
        return super()._end(number)

    def in_order(self, response: Response) -> list[Response]:
        """Kafka answers the requests of a connection in their order. So a batch that cannot be committed holds up the
        producer's other partitions on that broker."""
        pending = self._pending.get(response.correlation_id)
        if type(response) is not ProduceResponse or response.client_id != self.client_id or pending is None:
            return [response]
        self._early.setdefault(response.correlation_id, response)
        sent = (key for key, it in self._pending.items() if (it.target, it.purpose) == (pending.target, "produce"))
        return [self._early[number] for number in takewhile(self._early.__contains__, sent)]

    def expired(self, number: int) -> list[Pending]:
        pending = self._pending.get(number)
        if pending is None:
            return []
        if self.now < self._waits[number][0]:
            self._ask_after(number, pending.target)
            return []
        if _is_apart(pending):
            self._end(number)
            return [pending]
        return self._close(pending.target, everything=False)

    def _ask_after(self, number: int, target: str) -> None:
        deadline, wait = self._waits[number]
        self._waits[number] = deadline, 2 * wait
        self.timer(f"request {number}", min(2 * wait, deadline - self.now))
        if number not in self._connections[target].unsent and number not in self._early:
            self.effects.append(Send(target, Overdue(self.client_id, number)))

    def retransmit(self, lost: Response) -> None:
        """Send a request again that was lost, or whose answer was."""
        if pending := self._pending.get(lost.correlation_id):
            self.effects.append(Send(pending.target, pending.request))

    # ------------------------------------------------------------ connections

    def is_ready(self, broker: str) -> bool:
        connection = self._connections.get(broker) or self._connections.setdefault(broker, Connection())
        if connection.state == CLOSED:
            connection.state = CONNECTING
            self.ask(broker, ApiVersionsRequest("", 0), "session", "connection")
        return connection.state == READY

    def connected(self, broker: str) -> None:
        """The handshake is complete."""
        connection = self._connections[broker]
        unsent = connection.unsent
        connection.unsent = []
        connection.state = READY
        connection.failures = 0
        self.effects += [Send(broker, self._pending[number].request) for number in unsent if number in self._pending]

    def reset(self, broker: str) -> list[Pending]:
        """The broker has reset or refused the connection. Returns the requests that end with it."""
        connection = self._connections.get(broker)
        is_open = connection is not None and connection.state in (CONNECTING, READY)
        return self._close(broker, everything=True) if is_open else []

    def _close(self, broker: str, everything: bool) -> list[Pending]:
        connection = self._connections[broker]
        settings = self.settings
        waits = settings.reconnect_backoff, settings.reconnect_backoff_max
        self.effects.append(backoff_timer(f"session reconnect {broker}", *waits, connection.failures))
        connection.state = BACKING_OFF
        connection.failures += 1
        own = {number: request for number, request in self._pending.items() if request.target == broker}
        ended = {number: request for number, request in own.items() if everything or not _is_apart(request)}
        for number, request in ended.items():
            self._end(number)
            self.effects.append(CancelTimer(f"request {number}"))
            if request.purpose == "metadata":
                self._keep_quiet()
        connection.unsent = [number for number in connection.unsent if number in self._pending]
        self.refresh()
        return list(ended.values())

    def any_broker(self, but: str = "") -> str:
        """The broker with the fewest open requests, if possible one that is connected (`leastLoadedNode`)."""
        self._turn += 1
        among = [broker for broker in self.brokers if broker != but] or list(self._servers)
        if all(self._state(broker) == BACKING_OFF for broker in among):
            among = [*among, *self._servers]  # The bootstrap servers (KIP-899).
        first = self._turn % len(among)
        return min(among[first:] + among[:first], key=self._load)

    def _state(self, broker: str) -> str:
        connection = self._connections.get(broker)
        return connection.state if connection is not None else CLOSED

    def _load(self, broker: str) -> tuple[int, int]:
        requests = sum(request.target == broker and not _is_apart(request) for request in self._pending.values())
        return (READY, CLOSED, CONNECTING, BACKING_OFF).index(self._state(broker)), requests

    def on_timer(self, timer: str) -> None:
        if timer.startswith("session reconnect "):
            broker = timer.rpartition(" ")[2]
            self._connections[broker].state = CLOSED
            if self._connections[broker].unsent:
                self.is_ready(broker)
        else:
            super().on_timer(timer)


class ClientWithoutTcp(BrokerClient):
    session_type = ConnectedSession
    session: ConnectedSession

    def _receive(self, source: str, message: Record) -> None:
        assert isinstance(message, Response), f"{source} sent a broker client {message}"
        session = self.session
        if message.client_id != session.client_id:
            return
        if isinstance(message, ConnectionReset):
            self._unanswered(session.reset(source))
        elif isinstance(message, PacketLost):
            session.retransmit(message)
        elif not isinstance(message, ApiVersionsResponse):
            for response in session.in_order(message):
                super()._receive(source, response)
        elif session.answered(message) is not None:
            session.connected(source)


def _is_apart(pending: Pending) -> bool:
    """Whether Kafka would send the request over a connection of its own, whose timeouts concern no other request."""
    return pending.owner == "administration" or isinstance(pending.request, GroupRequest)
