"""A client's requests to brokers, and what it knows of the cluster: leaders and coordinators.

Each request has a correlation id of its own and ends once, with its response or its timeout. The client
machine passes either to the part that sent the request (`owner`); the session does not interpret answers.
"""

from __future__ import annotations

import msgspec

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.errors import Error
from algorithms.broker.fetch_window import next_fetch_timeout
from algorithms.broker.messages import (
    FetchRequest,
    FindCoordinatorRequest,
    FindCoordinatorResponse,
    MetadataRequest,
    MetadataResponse,
    ProduceRequest,
    Request,
    Response,
)
from algorithms.broker.messages.data import PartitionMetadata, PartitionProduceResponse
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition
from algorithms.lives import Uptime
from algorithms.machine import CancelTimer, Effect, Explaining, Record, Send, SetTimer

CARRIERS = FetchRequest | ProduceRequest
"""Requests that carry records, or whose answers do."""


class Pending(Record, frozen=True):
    """An unanswered request. `owner` is `producer`, `transactions`, `consumer`, `administration` or `session`;
    `purpose` is the owner's own word for it. `asked_at` is local time (us)."""

    target: str
    request: Request
    owner: str
    purpose: str
    asked_at: int


class Session(Explaining):
    """The part of a client that all its other parts share."""

    def __init__(self, name: str, servers: tuple[str, ...], settings: BrokerClientSettings) -> None:
        self.name = name
        self.settings = settings
        self.client_id = ""
        self.uptime = Uptime()
        self.now = 0
        """Time since this life began (us), for deadlines."""
        self.clock = 0
        """The node's wall clock (us), which may be wrong, for the timestamps of records."""
        self.effects: list[Effect] = []
        self.brokers = servers
        """The brokers that are up, by the latest metadata; at first all servers."""
        self.controller = ""
        self.topics: dict[str, tuple[PartitionMetadata, ...]] = {}
        """The latest metadata of each topic in use."""
        self.topic_ids: dict[str, int] = {}
        """The newest id seen for each name."""
        self.unknown_topics: dict[str, None] = {}
        """Topics in use that do not exist, by the latest metadata."""
        self._servers = servers
        self._wanted: dict[str, None] = {}
        self._correlation = 0
        self._turn = 0
        self._pending: dict[int, Pending] = {}
        self._late: dict[int, Pending] = {}
        """Requests that carry records and have timed out. A late answer still counts."""
        self._fetch_timeouts: dict[str, int] = {}
        """How long each broker may take to answer a request that carries records (us)."""
        self._coordinators: dict[tuple[str, str], str] = {}
        self._seek_from = 0
        """No coordinator is looked up again before this local time."""
        self._refreshes_soon = False
        """Whether the timer `session refresh` is set."""

    # ------------------------------------------------------------ asking

    def ask(self, target: str, request: Request, owner: str, purpose: str = "", timeout: int = 0) -> int:
        """Send `request` and return its correlation id. Its timer `request N` expires after `timeout` (us; 0:
        `request_timeout`, or longer for records on a slow link)."""
        self._correlation += 1
        number = self._correlation
        request = msgspec.structs.replace(request, client_id=self.client_id, correlation_id=number)
        self._pending[number] = Pending(target, request, owner, purpose, self.now)
        if isinstance(request, CARRIERS):
            timeout = timeout or self._fetch_timeouts.get(target, 0)
        timeout = timeout or self.settings.request_timeout
        self._transmit(target, request, timeout)
        return number

    def send_unanswered(self, target: str, request: ProduceRequest) -> None:
        """Send a request with acks=0, which gets no response."""
        self.effects.append(Send(target, request))

    def _transmit(self, target: str, request: Request, timeout: int) -> None:
        self.effects += [
            Send(target, request),
            SetTimer(f"request {request.correlation_id}", timeout, timeout),
        ]

    def _end(self, number: int) -> Pending | None:
        return self._pending.pop(number, None)

    def is_ready(self, broker: str) -> bool:
        """Whether a request to the broker would leave at once. If not, the session connects to it when it may."""
        return True

    def answered(self, response: Response) -> Pending | None:
        """The request that `response` answers; None if that has ended, perhaps in an earlier life."""
        if response.client_id != self.client_id:
            return None
        number = response.correlation_id
        pending = self._end(number)
        if pending is not None:
            self.effects.append(CancelTimer(f"request {number}"))
        else:
            pending = self._late.get(number)
        if pending is not None and isinstance(pending.request, CARRIERS):
            self._learn(number, pending)
        return pending

    def _learn(self, number: int, answered: Pending) -> None:
        """Learn how slow the link is. Links keep the order of packets, so an earlier request that is still unanswered
        is lost."""
        target = answered.target
        purpose = answered.purpose
        before = self._fetch_timeouts.get(target, 0)
        took = self.now - answered.asked_at
        self._fetch_timeouts[target] = next_fetch_timeout(self.settings.request_timeout, before, took)
        if self._late:
            late = self._late.items()
            self._late = {
                request_id: it
                for request_id, it in late
                if request_id > number or (it.target, it.purpose) != (target, purpose)
            }

    def timed_out(self, number: int) -> Pending | None:
        """The request with this number, which has timed out. If it carries records a late answer still counts: on a
        slow link every answer may be late."""
        pending = self._end(number)
        if pending is not None and isinstance(pending.request, CARRIERS):
            self._late[number] = pending
        return pending

    def expired(self, number: int) -> list[Pending]:
        """Timer `request N`. Returns the requests that end without an answer."""
        pending = self.timed_out(number)
        return [pending] if pending is not None else []

    def withdraw(self, owner: str, purposes: tuple[str, ...]) -> None:
        """Drop the owner's requests with these purposes, and ignore their answers."""
        for number, request in tuple(self._pending.items()):
            if request.owner == owner and request.purpose in purposes:
                self._end(number)
                self.effects.append(CancelTimer(f"request {number}"))

    def is_asking(self, owner: str, purpose: str) -> bool:
        """Whether such a request is unanswered."""
        return any((request.owner, request.purpose) == (owner, purpose) for request in self._pending.values())

    def any_broker(self, but: str = "") -> str:
        """The brokers in turn; `but` only if there is no other."""
        self._turn += 1
        among = tuple(broker for broker in self.brokers or self._servers if broker != but) or self._servers
        return among[self._turn % len(among)]

    def metadata_sources(self) -> tuple[str, ...]:
        """Return the brokers among which `any_broker` chooses at present, for observers."""
        return self.brokers

    def close_idle(self) -> None:
        """Close the idle connections, at the start of a turn. This session has no connections."""

    def timer(self, name: str, wait: int) -> None:
        """Set a timer. The first word of its name is the part that handles it."""
        self.effects.append(SetTimer(name, wait, wait))

    # ------------------------------------------------------------ who leads what

    def want(self, topic: str) -> None:
        """Include the topic in metadata requests, the first of which is sent at once."""
        if topic not in self._wanted:
            if not self._wanted:
                self.timer("session age", self.settings.metadata_max_age)
            self._wanted[topic] = None
            self.refresh()

    def refresh(self) -> None:
        """Request metadata from any broker, unless a request is under way."""
        if not any(request.purpose == "metadata" for request in self._pending.values()):
            self.ask(self.any_broker(), MetadataRequest("", 0, tuple(self._wanted)), "session", "metadata")

    def refresh_soon(self) -> None:
        """Request metadata after `retry_backoff` (timer `session refresh`), once for any number of calls."""
        if not self._refreshes_soon:
            self._refreshes_soon = True
            self.timer("session refresh", self.settings.retry_backoff)

    def on_timer(self, timer: str) -> None:
        """Timers `session refresh`, and `session age` when the metadata are old. `session coordinators` only makes a
        turn, at whose end each part looks up the coordinators it needs."""
        if timer == "session refresh":
            self._refreshes_soon = False
        if timer == "session age":
            self.timer(timer, self.settings.metadata_max_age)
        if timer != "session coordinators":
            self.refresh()

    def take_metadata(self, response: MetadataResponse) -> None:
        """Take over the metadata, unless the broker is not ready yet."""
        if response.error is not Error.NONE:
            self.refresh_soon()
            return
        self.brokers = response.brokers or self._servers
        self.controller = response.controller
        for topic in response.topics:
            if topic.partitions and topic.topic_id < self.topic_id(topic.topic):
                self.refresh_soon()  # The broker does not know yet that this topic was deleted.
            elif topic.partitions:
                self.topics[topic.topic] = topic.partitions
                self.topic_ids[topic.topic] = topic.topic_id
                self.unknown_topics.pop(topic.topic, None)
            else:
                self.topics.pop(topic.topic, None)
                self.unknown_topics[topic.topic] = None

    def take_hint(self, answer: PartitionProduceResponse) -> None:
        """A refusal may name the new leader (KIP-951). This session waits for the metadata."""

    def partitions(self, topic: str) -> tuple[TopicPartition, ...]:
        """All partitions of the topic; none without metadata."""
        return tuple(metadata.partition for metadata in self.topics.get(topic, ()))

    def has_heard_of(self, topic: str) -> bool:
        """Whether there is metadata for the topic, if only that it does not exist."""
        return topic in self.topics or topic in self.unknown_topics

    def topic_id(self, topic: str) -> int:
        """The id of the newest known topic of this name."""
        return self.topic_ids.get(topic, NO_TOPIC_ID)

    def known(self, partition: TopicPartition) -> PartitionMetadata | None:
        of_topic = self.topics.get(partition.topic, ())
        number = partition.partition
        return of_topic[number] if 0 <= number < len(of_topic) else None

    def leader(self, partition: TopicPartition) -> str:
        """The partition's leader; empty if there is none, or no metadata."""
        known = self.known(partition)
        return known.leader if known is not None else ""

    # ------------------------------------------------------------ who coordinates whom

    def coordinator(self, key_type: str, key: str) -> str:
        """The coordinator of a group (`GROUP`) or transactional id (`TRANSACTION`); empty while it is being looked
        up."""
        found = self.known_coordinator(key_type, key)
        if not found:
            self._seek(key_type, key)
        return found

    def known_coordinator(self, key_type: str, key: str) -> str:
        """Return the `coordinator` without starting a lookup, for observers; empty if none is known."""
        return self._coordinators.get((key_type, key), "")

    def lose_coordinator(self, key_type: str, key: str) -> None:
        """Forget a coordinator that did not answer, or is no longer one."""
        self._coordinators.pop((key_type, key), None)

    def take_coordinator(self, request: FindCoordinatorRequest, response: FindCoordinatorResponse) -> bool:
        """Take over the answer. Returns whether there is a coordinator."""
        if response.hint:
            self._coordinators[request.key_type, request.key] = response.hint
        else:
            self._seek_from = self.now + self.settings.retry_backoff
        return bool(response.hint)

    def _seek(self, key_type: str, key: str) -> None:
        purpose = f"coordinator {key_type} {key}"
        if self.now >= self._seek_from and not any(request.purpose == purpose for request in self._pending.values()):
            self.ask(self.any_broker(), FindCoordinatorRequest("", 0, key, key_type), "session", purpose)
