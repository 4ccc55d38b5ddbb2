"""A broker client: the one entry point to an application's producer, consumer and administrator.

Each life has a name of its own, which is on disk before any message leaves. Every request ends once.
"""

from __future__ import annotations

from typing import assert_never

from algorithms import pace
from algorithms.broker.client.accumulator import Ask
from algorithms.broker.client.administration import Administration
from algorithms.broker.client.consumer import Consumer
from algorithms.broker.client.outcomes import Outcomes
from algorithms.broker.client.producer import Producer
from algorithms.broker.client.sender import transactional_id
from algorithms.broker.client.session import Pending, Session
from algorithms.broker.client.subscription import Subscription
from algorithms.broker.client.transactions import ProducerTransactions, TransactionCommand
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import (
    AbortHangingTransaction,
    AbortTransaction,
    AlterTopic,
    BeginTransaction,
    BrokerCommand,
    CommitOffsets,
    CommitTransaction,
    Consume,
    CreateTopic,
    DeleteRecords,
    DeleteTopic,
    ElectLeader,
    Poll,
    PollAlone,
    ProduceRecord,
    ProduceRecords,
    ReadPartition,
    Reassign,
    Seek,
    ShutDown,
    StopConsuming,
    StoreOffset,
    Transact,
)
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    FindCoordinatorRequest,
    FindCoordinatorResponse,
    MetadataResponse,
    Response,
)
from algorithms.broker.view import BrokerClientView
from algorithms.lives import Life, next_life
from algorithms.machine import (
    Answer,
    Asked,
    Effect,
    Event,
    Ok,
    Received,
    Record,
    Save,
    Saved,
    Terminate,
    TimerFired,
    WallClock,
)

__all__ = ["BrokerClient", "BrokerClientSettings"]


class BrokerClient(WallClock):
    """The machine of a broker service on a client node. Any number of requests may be outstanding at once."""

    session_type = Session
    consumer_type = Consumer
    processes_records = True

    def __init__(self, name: str, servers: tuple[str, ...], settings: BrokerClientSettings) -> None:
        self.session = self.session_type(name, servers, settings)
        self.outcomes = Outcomes(self.session)
        self.producer = Producer(self.session, self.outcomes)
        self.consumer = self.consumer_type(self.session, self.outcomes)
        self.subscription = Subscription(self.session, self.outcomes, self.consumer)
        self.transactions = ProducerTransactions(self.session, self.outcomes, self.producer, self.consumer)
        self.administration = Administration(self.session, self.outcomes)
        self.hindsight = self.outcomes.hindsight
        self._terminating: int | None = None
        """The id of the `Terminate` that is being carried out."""
        self._is_to_poll_alone = False
        """Whether the consumer resumes its own polls after the last transaction."""

    @property
    def hands_over(self) -> bool:
        """Whether it understands `Terminate`. Only the member of a group has something to hand over."""
        return self.session.settings.close_on_shutdown and bool(self.consumer.group or self._terminating)

    def handle(self, event: Event, now: int) -> list[Effect]:
        """One turn. The first event must be `Started`, which makes this life's name durable."""
        session = self.session
        session.effects = []
        session.clock = now + self.wall_offset
        session.now = session.uptime.read(now)
        session.close_idle()
        if type(event) is Received:
            self._receive(event.source, event.message)
        elif type(event) is TimerFired:
            self._on_timer(event.name)
        elif type(event) is Asked and type(event.command) is Terminate:
            self._terminating = event.request_id
            self.subscription.suspend()
        elif type(event) is Asked:
            self._begin(event.request_id, event.command)
        else:
            self._start(event.saved)
        self._step()
        return session.effects

    def _step(self) -> None:
        """Take every step that is due. A record that has just expired affects its transaction in the same turn."""
        self.transactions.step()
        if self.producer.drain():
            self.transactions.step()
            self.producer.drain()
        if self._is_to_poll_alone and not self.transactions.is_busy:
            self._is_to_poll_alone = False
            self.consumer.hold(False)
        if self._terminating is not None:
            self._close(self._terminating)
        self.consumer.step()
        self.subscription.step()

    def _close(self, request_id: int) -> None:
        """KafkaConsumer.close() after the application's last poll: commit, leave the group, and await the answers."""
        if self.consumer.is_busy or not self.consumer.prepare_to_leave():
            return
        if self.consumer.state_word:
            self.consumer.close()
        if not self.consumer.is_leaving:
            self._terminating = None
            self.session.effects.append(Answer(request_id, Ok()))

    def view(self) -> BrokerClientView:
        """A picture of the client for onlookers."""
        session = self.session
        producer = self.producer
        consumer = self.consumer
        outcomes = self.outcomes
        transaction = (self.transactions.state or "ready") if transactional_id(session) else ""
        return BrokerClientView(
            name=session.name,
            client_id=session.client_id,
            producer_id=producer.identity.producer_id,
            producer_epoch=producer.identity.epoch,
            transaction=transaction,
            buffered=producer.accumulator.buffered,
            in_flight=producer.requests_out,
            group=consumer.group,
            member_id=consumer.member_id,
            generation=consumer.generation,
            consumer_state=consumer.state_word,
            consumed=consumer.consumed_view(),
            produced_records=producer.produced,
            consumed_records=consumer.consumed_records,
            done=outcomes.done,
            failed=outcomes.failed,
            unknown=outcomes.unknown,
        )

    def _start(self, saved: Saved) -> None:
        life = next_life(saved, self.session.clock)
        self.session.client_id = f"{self.session.name}.{life}"
        self.session.effects.append(Save("life", Life(life)))
        self.subscription.start(saved)

    # ------------------------------------------------------------ what is asked for

    def _begin(self, request_id: int, command: Record) -> None:
        assert self.session.client_id, f"{self.session.name} was asked for something before it started"
        assert isinstance(command, BrokerCommand), f"a broker client cannot ask for {command}"
        match command:
            case ProduceRecord() | ProduceRecords():
                self._produce(request_id, command)
            case Consume() | ReadPartition() | StopConsuming() | CommitOffsets() | Seek() | StoreOffset():
                if isinstance(command, StopConsuming) and not self.transactions.is_busy:
                    self.consumer.hold(False)
                self.subscription.told(command)
                self.consumer.begin(request_id, command)
            case BeginTransaction() | CommitTransaction() | AbortTransaction() | Transact():
                self._transact(request_id, command)
            case CreateTopic() | DeleteTopic() | AlterTopic() | Reassign() | ElectLeader() | ShutDown():
                self.administration.begin(request_id, command)
            case PollAlone():
                self._is_to_poll_alone = True
                self.outcomes.answer(request_id, command, Ok())
            case AbortHangingTransaction() | DeleteRecords():
                self.administration.begin(request_id, command)
            case Poll():
                raise AssertionError("a consumer polls by itself")
            case _:
                assert_never(command)

    def _produce(self, request_id: int, command: ProduceRecord | ProduceRecords) -> None:
        if transactional_id(self.session) and not self.transactions.takes_records:
            what = "a transactional producer can produce only within a transaction; begin one first"
            self.outcomes.fail(request_id, command, Error.INVALID_TXN_STATE, what)
        elif isinstance(command, ProduceRecords):
            self.producer.produce_all(request_id, command)
        else:
            self.producer.produce(Ask(request_id, command))

    def _transact(self, request_id: int, command: TransactionCommand) -> None:
        """Suspend the consumer's own polls while transactions poll, until one is begun by hand or consuming stops."""
        if isinstance(command, Transact) and command.poll:
            self._is_to_poll_alone = False
            self.consumer.hold(True)
        elif isinstance(command, BeginTransaction) and not self.transactions.is_busy:
            self.consumer.hold(False)  # Not after a refused begin: it would poll past the open transaction.
        self.transactions.begin(request_id, command)

    # ------------------------------------------------------------ answers

    def _receive(self, source: str, message: Record) -> None:
        assert isinstance(message, Response), f"{source} sent a broker client {message}"
        pending = self.session.answered(message)
        if pending is None:
            return  # The request has ended, perhaps in an earlier life.
        match pending.owner:
            case "producer":
                self.producer.take(pending, message)
            case "consumer":
                self.consumer.take(pending, message)
            case "transactions":
                self.transactions.take(pending, message)
            case "administration":
                self.administration.take(pending, message)
            case _:
                self._take_shared(pending, message)

    def _take_shared(self, pending: Pending, message: Response) -> None:
        """Answers that all parts share: metadata and coordinators."""
        match message:
            case MetadataResponse():
                self.session.take_metadata(message)
                self.producer.metadata_changed()
                self.consumer.metadata_changed()
            case FindCoordinatorResponse():
                assert isinstance(pending.request, FindCoordinatorRequest)
                if not self.session.take_coordinator(pending.request, message):
                    self.session.timer("session coordinators", self.session.settings.retry_backoff)
            case _:
                raise AssertionError(f"no request is answered by {message}")

    # ------------------------------------------------------------ timers

    def _on_timer(self, timer: str) -> None:
        what, _, rest = timer.partition(" ")
        match what:
            case "request":
                self._unanswered(self.session.expired(int(rest)))
            case "session":
                self.session.on_timer(timer)
            case "producer":
                self.producer.on_timer(timer)
            case pace.PACE_TIMER:
                self.consumer.slow_down(pace.process_time_in(timer))
            case "consumer":
                self.consumer.on_timer(timer)
            case "transactions":
                self.transactions.on_timer(timer)
            case "administration":
                self.administration.on_timer(timer)
            case "subscription":
                self.subscription.subscribe()
            case _:
                raise AssertionError(f"a broker client has no timer {timer}")

    def _unanswered(self, requests: list[Pending]) -> None:
        for pending in requests:
            self._give_back(pending)

    def _give_back(self, pending: Pending) -> None:
        match pending.owner:
            case "producer":
                self.producer.unanswered(pending)
            case "consumer":
                self.consumer.unanswered(pending)
            case "transactions":
                self.transactions.unanswered(pending)
            case "administration":
                self.administration.unanswered(pending)
            case _ if pending.purpose == "metadata":
                self.session.refresh()
            case _:
                pass  # The part that needs the coordinator looks it up again.
