"""The session of a client with `keep_connections`, which reaches brokers as Kafka's NetworkClient does.

A request waits for its connection. A reset or a timeout ends the connection with its requests, and the client then
looks for other leaders. So it notices a killed broker at once, and a silent one after `request_timeout`. TCP repeats
lost packets meanwhile, which takes three messages here: `Overdue`, `PacketLost`, and the request again.
"""

from __future__ import annotations

from itertools import takewhile

from msgspec.structs import replace

from algorithms.broker.client.backoff import backoff_timer
from algorithms.broker.client.session import Pending, Session
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    ApiVersionsRequest,
    FetchRequest,
    GroupRequest,
    MetadataResponse,
    Overdue,
    ProduceResponse,
    Request,
    Response,
)
from algorithms.broker.messages.data import PartitionMetadata, PartitionProduceResponse, TopicMetadata
from algorithms.machine import CancelTimer, Send

RETRANSMISSION = 200_000
"""TCP's shortest retransmission timeout on Linux (us). It doubles with each attempt."""
CLOSED, BACKING_OFF, CONNECTING, READY = "closed", "backing off", "connecting", "ready"


class Connection:
    """The connection to one broker."""

    __slots__ = ("failures", "state", "unsent")

    def __init__(self) -> None:
        self.state = CLOSED
        self.failures = 0
        """How often it has ended since it was last ready."""
        self.unsent: list[int] = []
        """The correlation ids of the requests that wait for it."""


class ConnectedSession(Session):
    def __init__(self, name: str, servers: tuple[str, ...], settings: BrokerClientSettings) -> None:
        super().__init__(name, servers, settings)
        self._connections: dict[str, Connection] = {}
        self._waits: dict[int, tuple[int, int]] = {}
        """By correlation id: the request's deadline (local us), and its retransmission timeout."""
        self._early: dict[int, Response] = {}
        """By correlation id: answers to produce requests that have overtaken an earlier one's."""
        self._wants_metadata = False
        self._is_quiet = False
        """Whether the timer `session quiet` must run out before the next request for metadata."""
        self._fruitless = 0
        """Requests for metadata in a row that have brought no new leader."""

    # ------------------------------------------------------------ requests

    def _transmit(self, target: str, request: Request, patience: int) -> None:
        number = request.correlation_id
        self._waits[number] = self.now + patience, RETRANSMISSION
        held = request.max_wait if type(request) is FetchRequest else 0
        self.timer(f"request {number}", min(patience, held + RETRANSMISSION))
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
        unsent, connection.unsent = connection.unsent, []
        connection.state, connection.failures = READY, 0
        self.effects += [Send(broker, self._pending[each].request) for each in unsent if each in self._pending]

    def reset(self, broker: str) -> list[Pending]:
        """The broker has reset or refused the connection. Returns the requests that end with it."""
        connection = self._connections.get(broker)
        is_open = connection is not None and connection.state in (CONNECTING, READY)
        return self._close(broker, everything=True) if is_open else []

    def _close(self, broker: str, everything: bool) -> list[Pending]:
        connection, settings = self._connections[broker], self.settings
        waits = settings.reconnect_backoff, settings.reconnect_backoff_max
        self.effects.append(backoff_timer(f"session reconnect {broker}", *waits, connection.failures))
        connection.state = BACKING_OFF
        connection.failures += 1
        own = {number: each for number, each in self._pending.items() if each.target == broker}
        ended = {number: each for number, each in own.items() if everything or not _is_apart(each)}
        for number, each in ended.items():
            self._end(number)
            self.effects.append(CancelTimer(f"request {number}"))
            if each.purpose == "metadata":
                self._keep_quiet()
        connection.unsent = [number for number in connection.unsent if number in self._pending]
        self.refresh()
        return list(ended.values())

    def any_broker(self, but: str = "") -> str:
        """The broker with the fewest open requests, if possible one that is connected (`leastLoadedNode`)."""
        self._turn += 1
        among = [each for each in self.brokers if each != but] or list(self._servers)
        if all(self._state(each) == BACKING_OFF for each in among):
            among = [*among, *self._servers]  # The bootstrap servers (KIP-899).
        first = self._turn % len(among)
        return min(among[first:] + among[:first], key=self._load)

    def _state(self, broker: str) -> str:
        connection = self._connections.get(broker)
        return connection.state if connection is not None else CLOSED

    def _load(self, broker: str) -> tuple[int, int]:
        requests = sum(each.target == broker and not _is_apart(each) for each in self._pending.values())
        return (READY, CLOSED, CONNECTING, BACKING_OFF).index(self._state(broker)), requests

    def on_timer(self, timer: str) -> None:
        if timer.startswith("session reconnect "):
            broker = timer.rpartition(" ")[2]
            self._connections[broker].state = CLOSED
            if self._connections[broker].unsent:
                self.is_ready(broker)
        elif timer == "session quiet":
            self._is_quiet = False
            if self._wants_metadata:
                self.refresh()
        else:
            super().on_timer(timer)

    # ------------------------------------------------------------ metadata

    def refresh(self) -> None:
        """Request metadata, but the less often the longer they have stayed the same (`Metadata.timeToAllowUpdate`)."""
        self._wants_metadata = self._is_quiet
        if not self._is_quiet:
            super().refresh()

    def refresh_soon(self) -> None:
        self.refresh()

    def _keep_quiet(self) -> None:
        waits = self.settings.retry_backoff, self.settings.retry_backoff_max
        self.effects.append(backoff_timer("session quiet", *waits, max(0, self._fruitless - 1)))
        self._is_quiet = True
        self._fruitless += 1

    def want(self, topic: str) -> None:
        if topic not in self._wanted:
            self._is_quiet, self._fruitless = False, 0
        super().want(topic)

    def take_metadata(self, response: MetadataResponse) -> None:
        """Take over the metadata, except for partitions of which this client knows a later leader epoch."""
        topics = tuple(map(self._newest, response.topics))
        if any(map(self._has_news, topics)):
            self._fruitless = 0
        self._keep_quiet()
        super().take_metadata(replace(response, topics=topics))

    def _newest(self, topic: TopicMetadata) -> TopicMetadata:
        if topic.topic_id != self.topic_id(topic.topic):
            return topic
        return replace(topic, partitions=tuple(map(self._newer_of, topic.partitions)))

    def _newer_of(self, told: PartitionMetadata) -> PartitionMetadata:
        known = self.known(told.partition)
        return known if known is not None and known.leader_epoch > told.leader_epoch else told

    def _has_news(self, topic: TopicMetadata) -> bool:
        known = self.topics.get(topic.topic, ())
        return [each.leader_epoch for each in known] != [each.leader_epoch for each in topic.partitions]

    def take_hint(self, answer: PartitionProduceResponse) -> None:
        known = self.known(answer.partition)
        if known is not None and answer.leader and answer.leader_epoch > known.leader_epoch:
            newer = replace(known, error=Error.NONE, leader=answer.leader, leader_epoch=answer.leader_epoch)
            topic = answer.partition.topic
            self.topics[topic] = tuple(newer if each is known else each for each in self.topics[topic])


def _is_apart(pending: Pending) -> bool:
    """Whether Kafka would send the request over a connection of its own, whose timeouts concern no other request."""
    return pending.owner == "administration" or isinstance(pending.request, GroupRequest)
