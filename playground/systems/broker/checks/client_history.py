"""Turns the requests of clients into a history of sends and polls.

Sends are in the order in which a client began them; one that never ended is `info`. A process is one client between
two boots, or one connection of a real client.
"""

from algorithms.broker.commands import (
    AbortTransaction,
    BeginTransaction,
    CommitTransaction,
    Consumed,
    ExternalEnd,
    ExternalPoll,
    ExternalProduce,
    Polled,
    Produced,
    ProducedEach,
    ProduceRecord,
    ProduceRecords,
    ReadPartition,
    Seek,
    Transact,
    Transacted,
)
from algorithms.broker.messages import FetchResponse, ListOffsetsResponse, OffsetFetchResponse
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition, write_partition
from algorithms.machine import Answer, Asked, Failed, Invoke, Ok, Received, Record, Unknown
from nodes.observation import Booted, Observation, Turn
from nodes.world import World
from playground.checks.log_anomalies import Operation, Poll, Send
from playground.systems.broker.checks.processing import Processing
from playground.systems.broker.checks.retained import Log
from playground.systems.broker.lookup import client_of


class _Sending:
    """One record that a client sends; its outcome is filled in later."""

    __slots__ = ("acks", "at", "key", "offset", "outcome", "partition", "process", "topic", "transaction", "value")

    def __init__(self, process: str, command: ProduceRecord, transaction: int) -> None:
        self.process = process
        self.topic = command.topic
        self.transaction = transaction
        self.key = command.key
        self.value = command.value or ""
        self.partition = command.topic
        self.at: int | None = None
        self.offset = -1
        self.outcome = "info"
        self.acks = "all"

    def as_send(self) -> Send:
        """The finished record. With acks=0 an `ok` promises nothing, so it becomes `info`."""
        outcome = "info" if self.outcome == "ok" and self.acks == "0" else self.outcome
        where = self.partition, self.offset
        return Send(self.process, *where, self.value, outcome, self.transaction, self.key, self.at)


def _conclude(sends: list[_Sending], outcome: str) -> None:
    for send in sends:
        send.outcome = outcome


def _new_positions(message: Record) -> list[TopicPartition]:
    """The partitions in which a broker's answer tells a consumer where to continue."""
    if type(message) is FetchResponse:
        return [entry.partition for entry in message.partitions if entry.diverging is not None]
    if type(message) is OffsetFetchResponse:
        return [offset.partition for offset in message.offsets]
    return [entry.partition for entry in message.partitions] if type(message) is ListOffsetsResponse else []


class Collector:
    """Collects the history of one service's clients."""

    def __init__(self, world: World, service: str, clients: tuple[str, ...]) -> None:
        self._world = world
        self._service = service
        self._life = dict.fromkeys(clients, 1)
        self._sends: dict[_Sending, None] = {}
        self._in_doubt: dict[ProduceRecord, list[_Sending]] = {}
        """Sends of real clients that ended as unknown. A retry takes the place of one."""
        self._retries: list[_Sending] = []
        self._polls: list[Poll] = []
        self._fresh: dict[str, dict[TopicPartition, None]] = {}
        """By process: newly assigned partitions without a polled record yet. A full poll may have no room for one."""
        self._open: dict[tuple[str, int], tuple[Record, list[_Sending]]] = {}
        self._transactions = 0
        self._by_hand: dict[str, list[_Sending]] = {}
        """What each client has sent since it began a transaction with `transaction begin`."""
        self._undecided: dict[tuple[str, int], list[_Sending]] = {}
        """By a gateway's life and its number for a transaction: the records that were acknowledged in it."""
        self.logs: dict[str, Log] = {}
        """Each partition by its name in the history."""
        self.sought: dict[TopicPartition, None] = {}
        """The partitions in which a consumer was told where to continue, so that it may have skipped records."""
        self._first: dict[str, int] = {}
        """The id of the first topic with each name."""
        self._repositioned: dict[tuple[str, TopicPartition], int] = {}
        """By client and partition: when the client was last told where to continue, unless it has read there since."""
        self._began_at: dict[tuple[str, int], int] = {}
        """When each open transaction was asked for."""
        self.processing = Processing(world, self.name)

    @property
    def history(self) -> list[Operation]:
        """All sends, then all polls. The input of a transaction that may have committed counts as seen."""
        in_doubt = (
            Poll(client, self.name((record.partition, record.topic_id)), record.offset, record.value or "", fresh=True)
            for (client, _, _), (_, records) in self.processing.undecided.items()
            for record in records
        )
        return [*(send.as_send() for send in self._sends), *self._polls, *in_doubt]

    @property
    def retried(self) -> list[Send]:
        """The sends of real clients that repeat one which was in doubt, and so may be in the log twice."""
        return [retry.as_send() for retry in self._retries]

    @property
    def has_unconfirmed_sends(self) -> bool:
        return any(send.acks == "0" for send in self._sends)

    def topics_sent_with(self, acks: str) -> set[str]:
        """Return the topics to which a record was sent with this value of `acks`."""
        return {send.topic for send in self._sends if send.acks == acks}

    @property
    def count(self) -> int:
        """The number of operations."""
        return len(self._sends) + len(self._polls)

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn:
            if observation.node in self._life and observation.service == self._service:
                self._turn(observation)
        elif isinstance(observation, Booted) and observation.node in self._life:
            self._life[observation.node] = observation.life
            self._by_hand.pop(observation.node, None)
            self._open = {key: entry for key, entry in self._open.items() if key[0] != observation.node}

    def _turn(self, turn: Turn) -> None:
        self.processing.turn(turn, client_of(self._world, turn.node, self._service))
        if type(turn.event) is Asked:
            self._begin(turn.node, turn.event.request_id, turn.event.command)
        elif type(turn.event) is Received:
            for partition in _new_positions(turn.event.message):
                self._repositioned[turn.node, partition] = turn.at
        for effect in turn.effects:
            if type(effect) is Invoke:
                self._begin(turn.node, effect.request_id, effect.command)
            elif type(effect) is Answer:
                self._end(turn.node, effect.request_id, effect.result)

    def name(self, log: Log) -> str:
        """The name of a partition in the history. It includes the topic's id if an earlier topic had the same name.

        A client that does not learn a record's offset (acks=0, a late retry) does not learn the topic's id either.
        """
        partition, topic_id = log
        name = write_partition(partition)
        if topic_id == NO_TOPIC_ID:
            return name
        if topic_id != self._first.setdefault(partition.topic, topic_id):
            name += f" (topic id {topic_id})"
        self.logs[name] = log
        return name

    def _process(self, client: str) -> str:
        life = self._life[client]
        return client if life == 1 else f"{client} after restart {life - 1}"

    # ------------------------------------------------------------ beginning

    def _begin(self, client: str, request_id: int, command: Record) -> None:
        sends: list[_Sending] = []
        match command:
            case ExternalProduce(records, process, _, retries):
                for earlier in filter(None, (self._in_doubt.get(records[index]) for index in retries)):
                    del self._sends[earlier.pop()]
                sends = [self._sending(client, record, 0) for record in records]
                for send in sends:
                    send.process = process
                self._retries += [sends[index] for index in retries]
            case ProduceRecord() | ProduceRecords():
                records = (command,) if isinstance(command, ProduceRecord) else command.records
                sends = [self._sending(client, record, 0) for record in records]
                if client in self._by_hand:
                    self._by_hand[client] += sends
            case Transact(records):
                self._transactions += 1
                self._began_at[client, request_id] = self._world.now
                sends = [self._sending(client, record, self._transactions) for record in records]
            case BeginTransaction():
                self._by_hand[client] = []
        self._open[client, request_id] = command, sends

    def _sending(self, client: str, command: ProduceRecord, transaction: int) -> _Sending:
        send = _Sending(self._process(client), command, transaction)
        machine = client_of(self._world, client, self._service)
        usual = machine.session.settings.acks if machine is not None else "all"
        send.acks = "all" if transaction else command.acks or usual
        self._sends[send] = None
        return send

    # ------------------------------------------------------------ ending

    def _end(self, client: str, request_id: int, result: Record) -> None:
        command, sends = self._open.pop((client, request_id), (None, []))
        if command is None and type(result) is not Polled:  # Such as the bytes that a gateway writes.
            return
        began_at = self._began_at.pop((client, request_id), 0)
        for send in sends:
            send.at = self._world.now
        match command, result:
            case ProduceRecord() | ProduceRecords(), _:
                self._produced(client, command, sends, result)
            case ExternalEnd(), Ok():
                self._ended(client, command)
            case ExternalPoll(_, process, committed), Polled():
                self._add_polls(process, committed, result)
            case Transact(), Transacted(produced):
                self._transacted(sends, produced)
                self._polled(
                    client, Polled(result.polled, fresh=self._may_begin_anywhere(client, result.polled, began_at))
                )
            case Seek(partition), Ok():
                self.sought[partition] = None
                self._repositioned[client, partition] = self._world.now
            case (Transact(), Failed()) | (Transact(abort=True), _):
                _conclude(sends, "fail")
            case CommitTransaction() | AbortTransaction(), _:
                self._decided(client, command, result)
            case _, Polled() if not isinstance(command, ReadPartition):
                self._polled(client, result)
            case _:
                pass

    def _transacted(self, sends: list[_Sending], produced: tuple[Produced, ...]) -> None:
        for send, place in zip(sends, produced, strict=True):
            send.outcome = "ok"
            send.offset = place.offset
            send.partition = self.name((place.partition, place.topic_id))

    def _produced(self, client: str, command: Record, sends: list[_Sending], result: Record) -> None:
        ends = result.ends if isinstance(result, ProducedEach) else (result,) * len(sends)
        for send, end in zip(sends, ends, strict=True):
            self._sent(client, send, end)
        if isinstance(command, ExternalProduce) and isinstance(result, Unknown):
            for record, send in zip(command.records, sends, strict=True):
                self._in_doubt.setdefault(record, []).append(send)
        if isinstance(command, ExternalProduce) and command.transaction and isinstance(result, ProducedEach):
            _conclude(sends, "info")
            self._undecided.setdefault((self._process(client), command.transaction), []).extend(sends)

    def _ended(self, gateway: str, end: ExternalEnd) -> None:
        self._transactions += 1
        for send in self._undecided.pop((self._process(gateway), end.transaction), ()):
            send.transaction = self._transactions
            send.outcome = "ok" if end.committed else "fail"

    def _sent(self, client: str, send: _Sending, result: Record) -> None:
        """Within a transaction an acknowledged record counts only once the transaction is committed."""
        if isinstance(result, Produced):
            send.partition = self.name((result.partition, result.topic_id))
            send.offset = result.offset
            send.outcome = "info" if send in self._by_hand.get(client, ()) else "ok"
        elif isinstance(result, Failed):
            send.outcome = "fail"

    def _decided(self, client: str, command: Record | None, result: Record) -> None:
        """An abort rules out a commit whatever its outcome, unless the client is still waiting for one."""
        if self._is_committing(client):
            return
        sends = self._by_hand.pop(client, [])
        committed = isinstance(command, CommitTransaction) and isinstance(result, Ok)
        aborted = isinstance(result, Failed) or isinstance(command, AbortTransaction)
        self._transactions += 1
        for send in sends:
            if send.offset >= 0 and not aborted:
                send.transaction = self._transactions
            if committed and send.offset >= 0:
                send.outcome = "ok"
            elif aborted:
                send.outcome = "fail"

    def _is_committing(self, client: str) -> bool:
        return any(
            who == client and type(command) is CommitTransaction for (who, _), (command, _) in self._open.items()
        )

    def _may_begin_anywhere(
        self, client: str, polled: tuple[Consumed, ...], began_at: int
    ) -> tuple[TopicPartition, ...]:
        """The partitions in which a transaction's poll may begin anywhere, as `Polled.fresh` says for other polls.

        A position that arrived after the transaction was asked for may only concern the next one, so it is kept.
        """
        fresh = tuple(
            dict.fromkeys(record.partition for record in polled if (client, record.partition) in self._repositioned)
        )
        for partition in fresh:
            if self._repositioned[client, partition] < began_at:
                del self._repositioned[client, partition]
        return fresh

    def _polled(self, client: str, polled: Polled) -> None:
        machine = client_of(self._world, client, self._service)
        committed = machine is not None and machine.session.settings.isolation_level == "read_committed"
        self._add_polls(self._process(client), committed, polled)

    def _add_polls(self, process: str, committed: bool, polled: Polled) -> None:
        fresh = self._fresh.setdefault(process, {})
        at = self._world.now
        fresh.update(dict.fromkeys(polled.fresh))
        for record in polled.records:
            first = record.partition in fresh
            fresh.pop(record.partition, None)
            where = self.name((record.partition, record.topic_id)), record.offset
            self._polls.append(Poll(process, *where, record.value or "", first, committed, at))
