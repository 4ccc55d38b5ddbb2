"""Lets real Kafka clients talk to the simulated brokers, by translating Kafka's wire protocol.

A *gateway* is the simulated machine that holds the client connections. It decodes each request into a `Call` (one
subclass per Kafka API), sends the call's messages to the broker at whose port the request arrived, and encodes the
responses as one reply. Like a Kafka broker, it processes the requests of a connection one at a time. It does not track
partition leaders: finding the right broker and retrying after an error are up to the client.

The simulated network loses packets that TCP would retransmit, so the gateway resends messages that get no response,
provided that a duplicate is harmless. If a response stays overdue for too long, the gateway closes the connection.

`ADAPTER` is the entry point that the broker system refers to. Times are microseconds.
"""

import struct
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cache, partial
from itertools import chain
from typing import Any

import msgspec
from kio.index import load_request_schema, load_response_schema
from kio.schema.index import api_key_map

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.errors import Error
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import Request, Response
from algorithms.broker.view import BrokerClientView
from algorithms.machine import CancelTimer, Machine, Record, Send, SetTimer
from nodes.node import Factory
from playground.io import write_duration
from playground.model import SocketOpened
from playground.protocols.kafka import (
    cluster,
    configs,
    consumer_groups,
    data,
    faults,
    group_administration,
    groups,
    topics,
    transactions,
)
from playground.protocols.kafka.call import Brokers, Call, Context, Memory
from playground.protocols.kafka.codec import Fields, Reader, encode
from playground.protocols.kafka.observer import KafkaObserver
from playground.protocols.kafka.operations import Operations
from playground.serve import Connection, Gateway, ProtocolError, Slot, framed
from playground.system_api import Adapter, Vocabulary
from playground.systems.broker import REAL_TIMINGS, FirstBatches

LARGEST_REQUEST = 8 << 20
"""The maximum size of a Produce request, in bytes (socket.request.max.bytes)."""
LARGEST_WITHOUT_RECORDS = 1 << 20
"""The maximum size of any other request, in bytes."""
LONGEST_CLIENT_ID = 100
"""The length to which a client id is truncated in the name of its connection."""
REQUEST_PREFIX = struct.Struct(">hhi")
"""Every request starts with its API key, its version and its correlation id."""
FIRST_REPEAT = 500_000
"""The initial backoff before a message is resent."""
SLOWEST_REPEAT = 4_000_000
"""The backoff doubles at each timeout, until it has reached or passed this value."""
RESPONSE_TIMEOUT = 30_000_000
"""How long a response may be overdue before its connection is closed."""
MOST_FORWARDS = 3
"""How many redirects to the controller are allowed per message. The messages of one round share the total."""
SHORTEST_SESSION = REAL_TIMINGS.settings["group_min_session_timeout"]
"""The shortest session timeout that a real Kafka broker accepts."""
UNANSWERED = 0
"""The correlation id of messages with acks=0. A response to one means that it was rejected."""

_TIMER_PREFIX = "connection "
"""Each connection has one timer, whose name is this prefix followed by the connection's number."""


class ApiVersions(Call[Response]):
    """The request for the supported API versions. The gateway responds without contacting a broker."""

    key = 18
    versions = (0, 4)
    newest_of_2_3 = 3
    """The newest version that is offered when the gateway poses as Kafka 2.3."""

    def ask(self) -> Sequence[Request]:
        return ()

    def answer(self, responses: Sequence[Response]) -> Fields:
        return _api_versions_fields(self.context.kafka_version)


PURPOSES: dict[str, tuple[type[Call[Any]], ...]] = {
    "connecting": (ApiVersions, topics.Metadata, groups.FindCoordinator),
    "records": data.CALLS,
    "groups": (*groups.CALLS, consumer_groups.ConsumerGroupHeartbeat),
    "idempotence, transactions": transactions.CALLS,
    "administration of topics": (*topics.CALLS, *configs.CALLS),
    "administration of groups": (*group_administration.CALLS, consumer_groups.ConsumerGroupDescribe),
    "administration of the cluster": cluster.CALLS,
}
"""The supported APIs, grouped by purpose."""

_CALL_TYPES = sorted(chain(*PURPOSES.values()), key=lambda call_type: call_type.key)
CALLS = {call_type.key: call_type for call_type in _CALL_TYPES}
"""The supported APIs, by API key in ascending order."""


def _supported_versions(call_type: type[Call[Any]], kafka_version: str) -> tuple[int, int] | None:
    """Return the oldest and newest version of an API that are offered as `kafka_version`; None if there are none."""
    if kafka_version != "2.3":
        return call_type.versions
    if call_type.newest_of_2_3 is None:
        return None
    oldest, _ = call_type.versions
    return oldest, call_type.newest_of_2_3


def _api_versions_fields(kafka_version: str) -> Fields:
    """Build the body of an ApiVersions response."""
    api_keys = []
    for key, call_type in CALLS.items():
        versions = _supported_versions(call_type, kafka_version)
        if versions is not None:
            oldest, newest = versions
            api_keys.append({"api_key": key, "min_version": oldest, "max_version": newest})
    return {"api_keys": api_keys}


_request_schema = cache(load_request_schema)
_response_schema = cache(load_response_schema)


@dataclass(slots=True)
class _Exchange:
    """The state of a call that is in flight between the gateway and the brokers."""

    call: Call[Any]
    correlation_id: int
    """The client's id for the request. Each message to a broker has a separate id, assigned by the gateway."""
    slot: Slot
    """The place that is reserved for the reply on the connection."""
    backoff: int
    """How long to wait before resending, beyond the call's `usual_wait` (the time that a healthy broker holds it)."""
    waiting: dict[int, Request] = field(default_factory=dict)
    """The messages that have no response yet, by their correlation ids."""
    responses: dict[int, Response] = field(default_factory=dict)
    """The responses so far, by the same ids."""
    forwards: int = 0
    """How many times the current messages have been redirected to the controller."""


class KafkaConnection(Connection):
    """A client's connection, which has at most one request in flight."""

    exchange: _Exchange | None = None
    """The call in flight; None while the connection is idle."""
    delay = 0
    """How late the last response was. On a slow link, resending records early would only lengthen the queue."""


class KafkaGateway(Gateway[KafkaConnection]):
    """The machine that serves all Kafka connections on one node.

    A broker sends *responses* to the gateway, and the gateway sends a *reply* to the client. A call goes through:

    1. `take` decodes it. `_begin` gets its messages from `Call.ask`, and stores an `_Exchange` on the connection.
    2. `_start_round` sends the messages (a *round*). `on_message` collects the responses, and `on_timer` resends.
    3. `_finish_round` starts another round if `Call.follow_up` has more messages. Otherwise it builds the reply with
       `Call.answer`, and the connection is idle again.

    The base class buffers the sockets' bytes, and calls `take` whenever a connection is idle. It provides:

    - `now`, and `effects`: the output of the event that is being handled;
    - `epoch`: the Unix time at virtual time 0, or 0 if that is unknown;
    - `expect`, which reserves a slot for a reply, and `reply`, which fills the slot;
    - `admit`, which applies the injected faults in `self.faults` (the module `faults` has their Kafka-specific parts);
    - records for the run's report: `lacks` (unsupported requests), `without_effect` (ignored settings), `experiences`
      (what happened to each client) and `intake` (what the clients read).
    """

    most_drift = 1_000_000
    """How far `epoch` may drift before it is set again. Leaders compare the timestamps of records with the date."""

    def __init__(self, name: str, nodes: tuple[str, ...], kafka_version: str = "4.0") -> None:
        super().__init__(name)
        self.kafka_version = kafka_version
        self.memory = Memory()
        """The ids that clients were given and will use in later requests, such as those of topics."""
        self.brokers = Brokers(nodes, self.ports)
        self.operations = Operations()
        """The calls' reads and writes, for the checkers. Run `_flush_operations` after a call has added to them."""
        self._correlation = UNANSWERED
        """The correlation id of the latest message. It is incremented before use, so it never yields `UNANSWERED`."""

    def accept(self, opened: SocketOpened) -> KafkaConnection:
        """Create the state of a new connection."""
        return KafkaConnection(opened)

    @property
    def first_batches(self) -> FirstBatches:
        """The producers' first batches, which the `lost-write` check needs."""
        return self.operations.first_batches

    def view(self) -> BrokerClientView:
        """Summarize the activity of all connections as if they were one simulated client.

        Fields that only make sense for a single producer or consumer are empty, or -1 for numbers that identify one.
        """
        exchanges = (connection.exchange for connection in self.connections.values())
        calls = [exchange.call for exchange in exchanges if exchange is not None]
        produces_in_flight = sum(isinstance(call, data.Produce) for call in calls)
        return BrokerClientView(
            name=self.name,
            client_id=self.name,
            producer_id=-1,
            producer_epoch=-1,
            transaction="",
            buffered=0,
            in_flight=produces_in_flight,
            group="",
            member_id="",
            generation=-1,
            consumer_state="",
            consumed=(),
            produced_records=self.operations.produced,
            consumed_records=self.operations.consumed,
            done=self.operations.done,
            failed=self.operations.failed,
            unknown=self.operations.unknown,
        )

    # ------------------------------------------------------------ requests

    def take(self, connection: KafkaConnection) -> bool:
        """Start the next request in the connection's buffer. Return False if no complete request has arrived.

        Raises ProtocolError if the request is malformed, or if its API or version is not supported.
        """
        frame = connection.frame(LARGEST_REQUEST)
        if frame is None:
            return False
        if len(frame) < REQUEST_PREFIX.size:
            raise ProtocolError(f"a request of {len(frame)} bytes is too short for its header")
        key, version, correlation_id = REQUEST_PREFIX.unpack_from(frame)

        call_type = CALLS.get(key)
        versions = None if call_type is None else _supported_versions(call_type, self.kafka_version)
        if call_type is None or versions is None:
            if api_name := api_key_map.get(key):
                self.lacks(api_name.title().replace("_", ""))
            raise ProtocolError(f"Kafka's API {key} is not served")

        oldest, newest = versions
        if oldest <= version <= newest:
            call = self._decode(connection, call_type, version, frame)
            self._begin(connection, call, correlation_id)
        elif call_type is ApiVersions:
            # Every client can read version 0, and finds in it the version to try next (KIP-511).
            fields = {**_api_versions_fields(self.kafka_version), "error_code": Error.UNSUPPORTED_VERSION}
            self.write(connection, _encode_reply(key, version=0, correlation_id=correlation_id, fields=fields))
        else:
            api_name = call_type.__name__
            client = "a newer client" if version < oldest else "a client that asks for the versions"
            self.lacks(f"{api_name} version {version}", instead=f"use {client}, for versions {oldest} to {newest}")
            raise ProtocolError(f"{api_name} is served in versions {oldest} to {newest}, not {version}")
        return True

    def _decode(self, connection: KafkaConnection, call_type: type[Call[Any]], version: int, frame: bytes) -> Call[Any]:
        """Decode a request into a call, and name the connection after the client id in its header."""
        if len(frame) > LARGEST_WITHOUT_RECORDS and not issubclass(call_type, data.Produce):
            raise ProtocolError(
                f"{call_type.__name__} of {len(frame):,} bytes, and the limit is {LARGEST_WITHOUT_RECORDS:,}"
            )

        reader = Reader(frame)
        schema = _request_schema(call_type.key, version)
        header = reader.read(schema.__header_schema__)
        _, newest_version = call_type.versions
        newest_schema = _request_schema(call_type.key, newest_version)
        body = reader.read(schema, newest_schema)

        client_name = (header.client_id or "")[:LONGEST_CLIENT_ID]
        connection.client = client_name if client_name and client_name.isprintable() else self.name
        context = Context(
            # `on_message` finds the connection of a response by the number at the end of this id.
            client_id=f"{connection.client}-{connection.number}",
            host=connection.host,
            now=self.now,
            brokers=self.brokers,
            operations=self.operations,
            memory=self.memory,
            kafka_version=self.kafka_version,
            date=self.epoch + self.now if self.epoch else 0,
        )
        return call_type(body, version, context)

    def _begin(self, connection: KafkaConnection, call: Call[Any], correlation_id: int) -> None:
        """Send a new call's messages to the broker, unless an injected fault intercepts the call."""
        if not self._admit(connection, call, correlation_id):
            return
        messages = call.ask()
        self._flush_operations()

        if not _expects_reply(call):
            for message in messages:
                self.effects.append(Send(connection.server, _with_header(message, call, UNANSWERED)))
            call.answer(())  # Completes the call without responses. The reply is discarded.
            self._flush_operations()
            return

        delay = connection.delay if isinstance(call, data.Produce | data.Fetch) else 0
        backoff = min(FIRST_REPEAT + delay, RESPONSE_TIMEOUT // 2)
        reply_slot = self.expect(connection)
        exchange = _Exchange(call, correlation_id, reply_slot, backoff)
        connection.exchange = exchange
        faults.before_request(exchange.slot, call)
        self._start_round(connection, exchange, messages)

    def _start_round(
        self, connection: KafkaConnection, exchange: _Exchange, messages: Sequence[Request | Response]
    ) -> None:
        """Send one round of a call's messages.

        A `Response` among the `messages` takes the place of a request that the call has already rejected.
        """
        call = exchange.call
        exchange.responses = {}
        exchange.forwards = 0
        for message in messages:
            self._correlation += 1
            if isinstance(message, Request):
                exchange.waiting[self._correlation] = _with_header(message, call, self._correlation)
            else:
                exchange.responses[self._correlation] = message

        if exchange.waiting:
            self._send(connection, exchange)
        else:
            self._finish_round(connection, exchange)

    def _admit(self, connection: KafkaConnection, call: Call[Any], correlation_id: int) -> bool:
        """Apply any injected request fault to the call, and return whether the call should still be executed."""

        def reject(error: str) -> bytes:
            call.refused(faults.is_retriable(error))
            fields = faults.refusal(call, _response_schema(call.key, call.version), error)
            return _encode_reply(call.key, call.version, correlation_id, fields)

        refusal = reject if _expects_reply(call) else None
        api_name = type(call).__name__
        # The topics only serve to match a pending fault.
        topic_names = faults.topics_of(call) if self.faults.waiting else ()
        admitted = self.admit(connection, api_name, refusal, subjects=faults.subjects_of(call), topics=topic_names)
        return bool(admitted)

    def _send(self, connection: KafkaConnection, exchange: _Exchange) -> None:
        """Send, or resend, the messages that have no response yet, and restart the connection's timer."""
        self.effects += [Send(connection.server, request) for request in exchange.waiting.values()]
        self._set_timer(connection, exchange.call.usual_wait + exchange.backoff)

    def _set_timer(self, connection: KafkaConnection, wait: int) -> None:
        self.effects.append(SetTimer(_timer_name(connection), shortest=wait, longest=wait))

    def note_intake(self, kind: str, reply: bytes) -> None:
        """Record in `intake` which topics the clients poll, and whether they have consumed or produced records."""
        if kind == "Fetch":
            self.intake.poll = kind
            self.intake.topics = self.operations.fetched_topics
        self.intake.has_job = self.operations.consumed > 0
        self.intake.has_data = self.operations.produced > 0

    def _flush_operations(self) -> None:
        """Move the effects that the calls have recorded in `operations` to the gateway's own effects."""
        self.effects += self.operations.effects
        self.operations.effects.clear()

    # ------------------------------------------------------------ responses

    def on_message(self, source: str, message: Record) -> None:
        """Route a broker's response to its call. Ignore duplicates, and responses for connections that have closed."""
        assert isinstance(message, Response), f"{source} sent a gateway {message}"
        _, _, connection_number = message.client_id.rpartition("-")
        connection = self.connections.get(int(connection_number))
        if connection is None:
            return

        correlation_id = message.correlation_id
        exchange = connection.exchange
        if correlation_id == UNANSWERED:
            self._hang_up(connection, "has refused records that were sent with acks=0")
        elif exchange is not None and correlation_id in exchange.waiting and exchange.call.accepts(message):
            self._take_response(connection, exchange, message)

    def _take_response(self, connection: KafkaConnection, exchange: _Exchange, response: Response) -> None:
        """Store a response or follow its redirect, and finish the round once every message has a response."""
        correlation_id = response.correlation_id
        message_count = len(exchange.waiting) + len(exchange.responses)
        may_forward = exchange.forwards < MOST_FORWARDS * message_count
        if response.error is Error.NOT_CONTROLLER and response.hint and may_forward:
            exchange.forwards += 1  # A Kafka broker forwards such a request to the controller itself (KIP-590).
            self.effects.append(Send(response.hint, exchange.waiting[correlation_id]))
            return

        del exchange.waiting[correlation_id]
        exchange.responses[correlation_id] = response
        if exchange.waiting:
            return

        if exchange.call.reply_delay:
            self._set_timer(connection, exchange.call.reply_delay)
        else:
            self.effects.append(CancelTimer(_timer_name(connection)))
            self._finish_round(connection, exchange)

    def _finish_round(self, connection: KafkaConnection, exchange: _Exchange) -> None:
        """End a round of messages: start the next round if the call needs one, and otherwise reply to the client."""
        call = exchange.call
        # Correlation ids increase, so sorting restores the order of the call's messages.
        responses = [exchange.responses[correlation_id] for correlation_id in sorted(exchange.responses)]
        if follow_ups := call.follow_up(responses):
            self._start_round(connection, exchange, follow_ups)
            return

        connection.exchange = None
        faults.before_reply(exchange.slot, call, responses)
        fields = call.answer(responses)
        self._flush_operations()
        elapsed = self.now - call.context.now
        connection.delay = max(0, elapsed - call.usual_wait)
        self._record_session_timeout(connection, call.session_timeout)
        self.reply(connection, exchange.slot, _encode_reply(call.key, call.version, exchange.correlation_id, fields))
        self._after_reply(connection, call)

    def _after_reply(self, connection: KafkaConnection, call: Call[Any]) -> None:
        """Record what a finished call used that is not simulated, and close the connection if the call requires it."""
        self.without_effect |= dict.fromkeys(call.ignored)
        if call.gap:
            missing_feature, workaround = call.gap
            self.lacks(missing_feature, instead=workaround)
        if call.refusal:
            self.close(connection, call.refusal)

    def _record_session_timeout(self, connection: KafkaConnection, timeout: int) -> None:
        """Store the session timeout that a request specified, if any, and flag one that real Kafka would reject."""
        if timeout:
            connection.timeout = timeout
        if 0 < timeout < SHORTEST_SESSION:
            requested = write_duration(timeout)
            minimum = write_duration(SHORTEST_SESSION)
            experience = self.experiences[connection.client]
            experience.unreal_timeout = (
                f"a session timeout of {requested}, but Kafka rejects values below {minimum} (INVALID_SESSION_TIMEOUT)"
            )

    # ------------------------------------------------------------ timeouts and disconnects

    def on_timer(self, timer: str) -> None:
        """Handle a connection's timer: send a delayed reply, resend messages, keep waiting, or time out."""
        connection = self.connections.get(int(timer.removeprefix(_TIMER_PREFIX)))
        if connection is None or connection.exchange is None:
            return

        exchange = connection.exchange
        call = exchange.call
        if exchange.backoff < SLOWEST_REPEAT:
            exchange.backoff *= 2

        elapsed = self.now - call.context.now
        if not exchange.waiting:  # The timer was set for the call's `reply_delay`.
            self._finish_round(connection, exchange)
        elif connection.has_ended or elapsed > call.longest_wait + RESPONSE_TIMEOUT:
            # `has_ended` means that the client has closed its side of the connection.
            self._hang_up(connection, f"has not answered {type(call).__name__}")
        elif call.is_repeatable:
            call.repeated()
            self._send(connection, exchange)
        else:  # A duplicate could do harm, so only keep waiting.
            self._set_timer(connection, FIRST_REPEAT)

    def _hang_up(self, connection: KafkaConnection, reason: str) -> None:
        """Close a connection for a reason that is not the client's fault."""
        self.note_closing(connection, f"{connection.server} {reason}")
        connection.progress.is_broken = True
        self.close(connection)

    def on_close(self, connection: KafkaConnection) -> None:
        """Abandon the call that was in flight on a closed connection, if there was one."""
        if connection.exchange is not None:
            connection.exchange.call.abandoned()
            self._flush_operations()


def _timer_name(connection: KafkaConnection) -> str:
    return f"{_TIMER_PREFIX}{connection.number}"


def _expects_reply(call: Call[Any]) -> bool:
    """Return whether the client waits for a reply. Only a Produce request with acks=0 gets none."""
    return not isinstance(call, data.Produce) or call.body.acks != 0


def _with_header(request: Request, call: Call[Any], correlation_id: int) -> Request:
    """Return a copy of a message to a broker, with its client id and correlation id filled in."""
    return msgspec.structs.replace(request, client_id=call.context.client_id, correlation_id=correlation_id)


def _encode_reply(key: int, version: int, correlation_id: int, fields: Fields) -> bytes:
    """Encode a reply for the wire, including its header and length prefix."""
    schema = _response_schema(key, version)
    header = correlation_id.to_bytes(4, signed=True)
    if schema.__header_schema__.__flexible__:
        header += b"\0"  # The number of tagged fields.
    return framed(header + encode(schema, fields))


def gateway(name: str, nodes: tuple[str, ...], settings: BrokerClientSettings) -> Factory:
    """Return a factory of gateways. Only `kafka_version` is used, because real clients bring their own settings."""
    return partial(KafkaGateway, name, nodes, settings.kafka_version)


def is_serving(server: Machine) -> bool:
    """Return whether a server accepts clients. A shut-down broker still votes on metadata, but accepts none."""
    return isinstance(server, BrokerMachine) and not server.state.is_shut_down


SETTINGS = {
    "auto_create_topics_enable": True,
    "num_partitions": 3,
    "transaction_max_timeout": 900_000_000,
    "group_max_session_timeout": 1_800_000_000,
}
"""Broker settings for real clients. The limits are Kafka's own, as those clients do not scale down their timeouts."""

_CALLS_BY_NAME = {call_type.__name__: call_type for call_type in CALLS.values()}


def _can_return_error(api_name: str) -> bool:
    """Return whether the newest version of an API's response can carry an error."""
    call_type = _CALLS_BY_NAME[api_name]
    _, newest_version = call_type.versions
    return faults.has_error(_response_schema(call_type.key, newest_version))


VOCABULARY = Vocabulary(_CALLS_BY_NAME, faults.ERRORS, _can_return_error, with_topics=faults.WITH_TOPICS)
"""The names of the requests and errors that injected request faults can refer to."""

ADAPTER = Adapter(
    protocol="Kafka",
    port=9092,
    gateway=gateway,
    example="kcat -b {addresses} -L",
    settings=SETTINGS,
    is_serving=is_serving,
    vocabulary=VOCABULARY,
    variables={"KAFKA_BOOTSTRAP_SERVERS": "{addresses}"},
    witness=KafkaObserver,
    remedies={
        "duplicate": "set enable.idempotence=true in the producer",
        "nonmonotonic-send": "set enable.idempotence=true in the producer",
        "lost-write": "use acks=all and min.insync.replicas=2, and wait for a producer's first record in a partition",
    },
    durable={"min_insync_replicas": 2},
)
