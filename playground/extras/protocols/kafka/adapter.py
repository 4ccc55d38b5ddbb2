"""The gateway for Kafka's protocol: it turns each request into messages to the broker at whose port it arrived.

It knows no leaders and makes no decisions; finding the right broker and trying again after an error are up to the
client. Like a Kafka broker, it carries out the requests of a connection one at a time.

The simulated network loses packets, where TCP would send them again. So a request without a response is repeated if a
second copy does no harm. Otherwise, and in the end, its connection is closed.
"""

from __future__ import annotations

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
from playground.extras.protocols.kafka import (
    cluster,
    configs,
    consumer_groups,
    data,
    faults,
    first_edition,
    group_administration,
    groups,
    topics,
    transactions,
)
from playground.extras.protocols.kafka.call import Brokers, Call, Context, Edition, Memory
from playground.extras.protocols.kafka.codec import Fields, Reader, encode
from playground.extras.protocols.kafka.observer import KafkaObserver
from playground.extras.protocols.kafka.operations import Operations
from playground.extras.protocols.kafka.topic_settings import config_of
from playground.extras.serving.gateway import Connection, Gateway, ProtocolError, Slot, framed
from playground.session import editions
from playground.session.language import write_duration
from playground.session.language.sockets import SocketOpened
from playground.session.plugin.adapter import Adapter
from playground.session.plugin.vocabulary import Vocabulary
from playground.systems.broker.checks.first_batches import FirstBatches
from playground.systems.broker.settings import REAL_TIMINGS

LARGEST_REQUEST = 8 << 20
"""The most bytes of a Produce request (socket.request.max.bytes)."""
LARGEST_WITHOUT_RECORDS = 1 << 20
"""The most bytes of any other request."""
LONGEST_CLIENT_ID = 100
"""Characters of a client's id that go into the name of its connection."""
START = struct.Struct(">hhi")
"""Every request begins with its API key, its version and its correlation id."""
FIRST_REPEAT = 500_000
"""The time before a request is repeated (us). It doubles up to `SLOWEST_REPEAT`."""
SLOWEST_REPEAT = 4_000_000
RESPONSE_TIMEOUT = 30_000_000
"""How long a response may be overdue before its connection is closed (us)."""
MOST_FORWARDS = 3
"""How often a message follows a broker's hint at the controller."""
SHORTEST_SESSION = REAL_TIMINGS.settings["group_min_session_timeout"]
UNANSWERED = 0
"""The correlation id of messages with acks=0. A response to one means that it was refused."""


class ApiVersions(Call[Response]):
    """The versions that are served. The gateway answers this by itself."""

    key = 18
    versions = (0, 4)
    newest_of_2_3 = 3

    def ask(self) -> Sequence[Request]:
        return ()

    def answer(self, responses: Sequence[Response]) -> Fields:
        return _listed(self.context.edition, self.context.kafka_version)


PURPOSES: dict[str, tuple[type[Call[Any]], ...]] = {
    "connecting": (ApiVersions, topics.Metadata, groups.FindCoordinator),
    "records": data.CALLS,
    "groups": (*groups.CALLS, consumer_groups.ConsumerGroupHeartbeat),
    "idempotence, transactions": transactions.CALLS,
    "administration of topics": (*topics.CALLS, *configs.CALLS),
    "administration of groups": (*group_administration.CALLS, consumer_groups.ConsumerGroupDescribe),
    "administration of the cluster": cluster.CALLS,
}
CALLS = {each.key: each for each in sorted(chain(*PURPOSES.values()), key=lambda each: each.key)}
EDITIONS = {
    editions.PROTOCOL_1: first_edition.edition(CALLS),
    editions.PROTOCOL_2: Edition(CALLS, config_of, tells_old_commits=False, shares_broker_settings=False),
    editions.PROTOCOL_3: Edition(CALLS, config_of, shares_broker_settings=False),
    editions.LATEST_PROTOCOL: Edition(CALLS, config_of),
}


def _versions(call: type[Call[Any]], kafka_version: str) -> tuple[int, int] | None:
    """The oldest and the newest version that are offered; None if the request is not."""
    if kafka_version != "2.3":
        return call.versions
    return None if call.newest_of_2_3 is None else (call.versions[0], call.newest_of_2_3)


def _listed(edition: Edition, kafka_version: str) -> Fields:
    offered = ((key, _versions(call, kafka_version)) for key, call in edition.calls.items())
    return {"api_keys": [{"api_key": key, "min_version": it[0], "max_version": it[1]} for key, it in offered if it]}


_request_schema = cache(load_request_schema)
_response_schema = cache(load_response_schema)


@dataclass(slots=True)
class _Exchange:
    """A call that is under way, with the client's correlation id. The dicts go by those of the messages."""

    call: Call[Any]
    correlation_id: int
    slot: Slot
    backoff: int
    waiting: dict[int, Request] = field(default_factory=dict)
    responses: dict[int, Response] = field(default_factory=dict)
    forwards: int = 0


class KafkaConnection(Connection):
    """A connection with the one request that it has under way."""

    exchange: _Exchange | None = None
    delay = 0
    """How late its last response was (us). On a slow link, repeating records early would only lengthen the queue."""


class KafkaGateway(Gateway[KafkaConnection]):
    """All connections of Kafka clients on one node. Each has one timer, `connection NUMBER`."""

    most_drift = 1_000_000
    """Leaders compare the timestamps of records with the date."""

    def __init__(self, name: str, nodes: tuple[str, ...], kafka_version: str = "4.0") -> None:
        super().__init__(name)
        self.kafka_version = kafka_version
        self.memory = Memory()
        self.brokers = Brokers(nodes, self.ports)
        self.operations = Operations()
        self._correlation = UNANSWERED

    def accept(self, opened: SocketOpened) -> KafkaConnection:
        return KafkaConnection(opened)

    @property
    def first_batches(self) -> FirstBatches:
        """For the check `lost-write`."""
        return self.operations.first_batches

    def view(self) -> BrokerClientView:
        calls = (
            connection.exchange.call for connection in self.connections.values() if connection.exchange is not None
        )
        operations = self.operations
        return BrokerClientView(
            name=self.name, client_id=self.name, producer_id=-1, producer_epoch=-1, transaction="", buffered=0,
            in_flight=sum(isinstance(call, data.Produce) for call in calls), group="", member_id="", generation=-1,
            consumer_state="", consumed=(), produced_records=operations.produced, consumed_records=operations.consumed,
            done=operations.done, failed=operations.failed, unknown=operations.unknown,
        )  # fmt: skip

    # ------------------------------------------------------------ requests

    def take(self, connection: KafkaConnection) -> bool:
        frame = connection.frame(LARGEST_REQUEST)
        if frame is None:
            return False
        if len(frame) < START.size:
            raise ProtocolError(f"a request of {len(frame)} bytes is too short for its header")
        key, version, correlation_id = START.unpack_from(frame)
        kind = EDITIONS[self.edition].calls.get(key)
        if kind is None or (offered := _versions(kind, self.kafka_version)) is None:
            if name := api_key_map.get(key):
                self.lacks(name.title().replace("_", ""))
            raise ProtocolError(f"Kafka's API {key} is not served")
        oldest, newest = offered
        if oldest <= version <= newest:
            self._begin(connection, self._read(connection, kind, version, frame), correlation_id)
        elif kind is ApiVersions:
            # Every client can read version 0, and finds in it the version to try next (KIP-511).
            fields = {**_listed(EDITIONS[self.edition], self.kafka_version), "error_code": Error.UNSUPPORTED_VERSION}
            self.write(connection, _reply(key, 0, correlation_id, fields))
        else:
            client = "a newer client" if version < oldest else "a client that asks for the versions"
            self.lacks(f"{kind.__name__} version {version}", instead=f"use {client}, for versions {oldest} to {newest}")
            raise ProtocolError(f"{kind.__name__} is served in versions {oldest} to {newest}, not {version}")
        return True

    def _read(self, connection: KafkaConnection, kind: type[Call[Any]], version: int, frame: bytes) -> Call[Any]:
        if len(frame) > LARGEST_WITHOUT_RECORDS and not issubclass(kind, data.Produce):
            raise ProtocolError(
                f"{kind.__name__} of {len(frame):,} bytes, and the limit is {LARGEST_WITHOUT_RECORDS:,}"
            )
        reader = Reader(frame)
        schema = _request_schema(kind.key, version)
        name = (reader.read(schema.__header_schema__).client_id or "")[:LONGEST_CLIENT_ID]
        body = reader.read(schema, _request_schema(kind.key, kind.versions[1]))
        connection.client = name if name and name.isprintable() else self.name
        client_id = f"{connection.client}-{connection.number}"
        shared = self.brokers, self.operations, self.memory, self.kafka_version, EDITIONS[self.edition]
        date = self.epoch + self.now if self.epoch else 0
        return kind(body, version, Context(client_id, connection.host, self.now, *shared, date))

    def _begin(self, connection: KafkaConnection, call: Call[Any], correlation_id: int) -> None:
        if not self._admit(connection, call, correlation_id):
            return
        messages = call.ask()
        self._report()
        if isinstance(call, data.Produce) and call.body.acks == 0:
            self.effects += [Send(connection.server, _addressed(message, call, UNANSWERED)) for message in messages]
            call.answer(())
            self._report()
            return
        delay = connection.delay if isinstance(call, data.Produce | data.Fetch) else 0
        backoff = min(FIRST_REPEAT + delay, RESPONSE_TIMEOUT // 2)
        exchange = connection.exchange = _Exchange(call, correlation_id, self.expect(connection), backoff)
        faults.before_request(exchange.slot, call)
        self._ask(connection, exchange, messages)

    def _ask(self, connection: KafkaConnection, exchange: _Exchange, messages: Sequence[Request | Response]) -> None:
        call = exchange.call
        exchange.responses = {}
        exchange.forwards = 0
        for each in messages:
            self._correlation += 1
            if isinstance(each, Request):
                exchange.waiting[self._correlation] = _addressed(each, call, self._correlation)
            else:
                exchange.responses[self._correlation] = each
        if exchange.waiting:
            self._send(connection, exchange)
        else:
            self._finish(connection, exchange)

    def _admit(self, connection: KafkaConnection, call: Call[Any], correlation_id: int) -> bool:
        def refusal(error: str) -> bytes:
            call.refused(faults.is_retriable(error))
            fields = faults.refusal(call, _response_schema(call.key, call.version), error)
            return _reply(call.key, call.version, correlation_id, fields)

        has_reply = not isinstance(call, data.Produce) or call.body.acks != 0
        kind = type(call).__name__
        topics = faults.topics_of(call) if self.faults.waiting else ()
        return bool(
            self.admit(connection, kind, refusal if has_reply else None, faults.subjects_of(call), None, topics)
        )

    def _send(self, connection: KafkaConnection, exchange: _Exchange) -> None:
        self.effects += [Send(connection.server, each) for each in exchange.waiting.values()]
        self._wake(connection, exchange.call.usual_wait + exchange.backoff)

    def _wake(self, connection: KafkaConnection, wait: int) -> None:
        self.effects.append(SetTimer(f"connection {connection.number}", wait, wait))

    def note_intake(self, kind: str, reply: bytes) -> None:
        if kind == "Fetch":
            self.intake.poll = kind
            self.intake.topics = self.operations.fetched_topics
        self.intake.has_job = self.operations.consumed > 0
        self.intake.has_data = self.operations.produced > 0

    def _report(self) -> None:
        self.effects += self.operations.effects
        self.operations.effects.clear()

    # ------------------------------------------------------------ responses

    def on_message(self, source: str, message: Record) -> None:
        assert isinstance(message, Response), f"{source} sent a gateway {message}"
        connection = self.connections.get(int(message.client_id.rpartition("-")[2]))
        if connection is None:
            return
        number = message.correlation_id
        exchange = connection.exchange
        if number == UNANSWERED:
            self._hang_up(connection, "has refused records that were sent with acks=0")
        elif exchange is not None and number in exchange.waiting and exchange.call.accepts(message):
            self._take_response(connection, exchange, message)

    def _take_response(self, connection: KafkaConnection, exchange: _Exchange, response: Response) -> None:
        number = response.correlation_id
        may_forward = exchange.forwards < MOST_FORWARDS * (len(exchange.waiting) + len(exchange.responses))
        if response.error is Error.NOT_CONTROLLER and response.hint and may_forward:
            exchange.forwards += 1  # A Kafka broker passes such a request on by itself (KIP-590).
            self.effects.append(Send(response.hint, exchange.waiting[number]))
            return
        del exchange.waiting[number]
        exchange.responses[number] = response
        if exchange.waiting:
            return
        if exchange.call.reply_delay:
            self._wake(connection, exchange.call.reply_delay)
        else:
            self.effects.append(CancelTimer(f"connection {connection.number}"))
            self._finish(connection, exchange)

    def _finish(self, connection: KafkaConnection, exchange: _Exchange) -> None:
        call = exchange.call
        responses = [exchange.responses[number] for number in sorted(exchange.responses)]
        if messages := call.follow_up(responses):
            self._ask(connection, exchange, messages)
            return
        connection.exchange = None
        faults.before_reply(exchange.slot, call, responses)
        fields = call.answer(responses)
        self._report()
        connection.delay = max(0, self.now - call.context.now - call.usual_wait)
        connection.timeout = call.session_timeout or connection.timeout
        if 0 < call.session_timeout < SHORTEST_SESSION:
            own = write_duration(call.session_timeout)
            least = write_duration(SHORTEST_SESSION)
            what = f"a session timeout of {own}, but Kafka rejects values below {least} (INVALID_SESSION_TIMEOUT)"
            self.experiences[connection.client].unreal_timeout = what
        self.reply(connection, exchange.slot, _reply(call.key, call.version, exchange.correlation_id, fields))
        self.without_effect |= dict.fromkeys(call.ignored)
        if call.gap:
            self.lacks(call.gap[0], instead=call.gap[1])
        if call.refusal:
            self.close(connection, call.refusal)

    # ------------------------------------------------------------ silence

    def on_timer(self, timer: str) -> None:
        connection = self.connections.get(int(timer.removeprefix("connection ")))
        if connection is None or connection.exchange is None:
            return
        exchange = connection.exchange
        call = connection.exchange.call
        if exchange.backoff < SLOWEST_REPEAT:
            exchange.backoff *= 2
        if not exchange.waiting:
            self._finish(connection, exchange)
        elif connection.has_ended or self.now - call.context.now > call.longest_wait + RESPONSE_TIMEOUT:
            self._hang_up(connection, f"has not answered {type(call).__name__}")
        elif call.is_repeatable:
            call.repeated()
            self._send(connection, exchange)
        else:
            self._wake(connection, FIRST_REPEAT)

    def _hang_up(self, connection: KafkaConnection, why: str) -> None:
        """Close a connection for a reason that is not the client's fault."""
        self.note_closing(connection, f"{connection.server} {why}")
        connection.progress.is_broken = True
        self.close(connection)

    def on_close(self, connection: KafkaConnection) -> None:
        if connection.exchange is not None:
            connection.exchange.call.abandoned()
            self._report()


def _addressed(request: Request, call: Call[Any], correlation_id: int) -> Request:
    return msgspec.structs.replace(request, client_id=call.context.client_id, correlation_id=correlation_id)


def _reply(key: int, version: int, correlation_id: int, fields: Fields) -> bytes:
    schema = _response_schema(key, version)
    no_tags = b"\0" if schema.__header_schema__.__flexible__ else b""
    return framed(correlation_id.to_bytes(4, signed=True) + no_tags + encode(schema, fields))


def gateway(name: str, nodes: tuple[str, ...], settings: BrokerClientSettings) -> Factory:
    """A factory of gateways. Real clients bring their own settings."""
    return partial(KafkaGateway, name, nodes, settings.kafka_version)


def is_serving(server: Machine) -> bool:
    """A broker that was shut down keeps its vote on the metadata, but has no clients."""
    return isinstance(server, BrokerMachine) and not server.state.is_shut_down


SETTINGS = {
    "auto_create_topics_enable": True,
    "num_partitions": 3,
    "transaction_max_timeout": 900_000_000,
    "group_max_session_timeout": 1_800_000_000,
}
"""The timeouts are Kafka's own limits, because real clients do not divide theirs by ten."""

_NAMED = {call_type.__name__: call_type for call_type in CALLS.values()}
VOCABULARY = Vocabulary(
    _NAMED,
    faults.ERRORS,
    lambda name: faults.has_error(_response_schema(_NAMED[name].key, _NAMED[name].versions[1])),
    with_topics=faults.WITH_TOPICS,
)

ADAPTER = Adapter(
    "Kafka",
    9092,
    gateway,
    "kcat -b {addresses} -L",
    settings=SETTINGS,
    is_serving=is_serving,
    vocabulary=VOCABULARY,
    variables={"KAFKA_BOOTSTRAP_SERVERS": "{addresses}"},
    witness=KafkaObserver,
    first_edition={"strict_sequences": "all"},
    third_edition={"retention_rolls_segment": True, "offsets_commit_timeout": 500_000, "full_commit_validation": True},
    before_fourth_edition={"flush_on_roll": False},
    fourth_edition={"strict_min_isr": True, "exact_cleaning": True, "static_rejoin_ignores_topics": True},
    remedies={
        "duplicate": "set enable.idempotence=true in the producer",
        "nonmonotonic-send": "set enable.idempotence=true in the producer",
        "lost-write": "use acks=all and min.insync.replicas=2, and wait for a producer's first record in a partition",
    },
    durable={"min_insync_replicas": 2},
)
