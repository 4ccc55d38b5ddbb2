"""The transactional producer (KIP-98, KIP-447, KIP-890).

A record is sent only when its partition is part of the transaction, and the transaction commits only if every
record was acknowledged. `Failed` means that it does not count; a commit without an answer is `Unknown`.
"""

from __future__ import annotations

from typing import NamedTuple

from algorithms.broker import rules
from algorithms.broker.client.accumulator import Ask
from algorithms.broker.client.consumer import Consumer
from algorithms.broker.client.outcomes import Outcomes
from algorithms.broker.client.producer import Producer
from algorithms.broker.client.sender import transactional_id
from algorithms.broker.client.session import Pending, Session
from algorithms.broker.commands import (
    AbortTransaction,
    BeginTransaction,
    CommitTransaction,
    Consumed,
    Produced,
    Transact,
    Transacted,
)
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AddOffsetsToTxnRequest,
    AddPartitionsToTxnRequest,
    EndTxnRequest,
    EndTxnResponse,
    InitProducerIdRequest,
    InitProducerIdResponse,
    Request,
    Response,
    TxnOffsetCommitRequest,
)
from algorithms.broker.messages.group import CommittedOffset
from algorithms.machine import Failed, Ok, Record, Unknown

NONE = ""
READY = "ready"
ONGOING = "ongoing"
COMMITTING = "committing"
ABORTING = "aborting"
FENCED = "fenced"
FENCING = (Error.PRODUCER_FENCED, Error.INVALID_PRODUCER_EPOCH, Error.INVALID_PRODUCER_ID_MAPPING)
TRY_ELSEWHERE = (Error.NOT_COORDINATOR, Error.COORDINATOR_NOT_AVAILABLE, Error.REQUEST_TIMED_OUT)
PERHAPS_DECIDED = (Error.NOT_COORDINATOR, Error.REQUEST_TIMED_OUT)
"""Errors after which the transaction may have been decided. A coordinator that loses its partition while it writes the
decision answers with the first."""

TransactionCommand = BeginTransaction | CommitTransaction | AbortTransaction | Transact


class Waiting(NamedTuple):
    """A transaction that waits to begin, at most until `deadline` (local us)."""

    request_id: int
    command: BeginTransaction | Transact
    deadline: int


# The stages in which a transaction ends, in their order.
FLUSH = "flush"
"""The producer waits until all records are acknowledged."""
GROUP = "group"
"""The group is added to the transaction."""
OFFSETS = "offsets"
"""The group's offsets are written."""
END = "end"
"""The coordinator decides."""


class Positions(NamedTuple):
    """The offsets that a transaction commits for a consumer, and the consumer's membership when it received the
    records.

    If the group is in another generation by the time of the commit, other members may have received the same records,
    and the commit is refused (KIP-447).
    """

    offsets: tuple[CommittedOffset, ...] = ()
    group: str = ""
    generation: int = -1
    member_id: str = ""
    instance_id: str = ""


class Ending:
    """A commit or an abort under way, and the request it belongs to."""

    def __init__(self, request_id: int, command: Record, positions: Positions) -> None:
        self.request_id = request_id
        self.command = command
        self.positions = positions
        self.stage = FLUSH
        self.deadline = 0
        """Local time (us), counted from the end of the first stage."""
        self.is_silent = False
        """Whether a request to commit went unanswered, so that the outcome is unknown."""
        self.was_put_off = False
        """Whether a request to commit was refused for now. Another copy of it may have been accepted."""


class Program:
    """A `Transact` under way."""

    def __init__(self, request_id: int, command: Transact) -> None:
        self.request_id = request_id
        self.command = command
        self.polled: tuple[Consumed, ...] = ()
        self.positions = Positions()
        """The consumer's positions after the records it has polled."""
        self._ends: dict[int, Record] = {}

    def asks(self) -> list[Ask]:
        """A request for each record."""
        return [Ask(self.request_id, record, place) for place, record in enumerate(self.command.records)]

    def take(self, ask: Ask, outcome: Record) -> None:
        """A record has ended."""
        self._ends[ask.part] = outcome

    @property
    def is_complete(self) -> bool:
        """Whether every record has ended."""
        return len(self._ends) == len(self.command.records)

    def outcome(self, end: Record) -> Record:
        """The outcome of the request when the transaction has ended as `end`."""
        if not isinstance(end, Ok):
            return end
        places = tuple(result for _, result in sorted(self._ends.items()) if isinstance(result, Produced))
        return Transacted(places, self.polled)


class ProducerTransactions:
    """Runs the transactions of a producer, one at a time."""

    def __init__(self, session: Session, outcomes: Outcomes, producer: Producer, consumer: Consumer) -> None:
        self._session = session
        self._outcomes = outcomes
        self._producer = producer
        self._consumer = consumer
        self.state = NONE
        self._waiting: list[Waiting] = []
        self._program: Program | None = None
        """The `Transact` under way."""
        self._ending: Ending | None = None
        self._broken = Error.NONE
        """Why the transaction can only be aborted."""
        self._is_at_coordinator = False
        """Whether the coordinator may know of the transaction."""
        self._is_asking = False
        """Whether a request to a coordinator is under way, or waits for `retry_backoff`."""
        self._last_error = Error.COORDINATOR_NOT_AVAILABLE

    @property
    def takes_records(self) -> bool:
        """Whether a transaction was begun by hand and has not ended."""
        return self.state == ONGOING and self._program is None

    @property
    def is_busy(self) -> bool:
        """Whether transactions wait to begin, or a `Transact` is under way."""
        return bool(self._waiting) or self._program is not None

    # ------------------------------------------------------------ what is asked for

    def begin(self, request_id: int, command: TransactionCommand) -> None:
        """Begin a transaction, or end one."""
        error, what = self._why_not(command)
        if error is not Error.NONE:
            self._outcomes.fail(request_id, command, error, what)
        elif isinstance(command, BeginTransaction | Transact):
            deadline = self._session.now + self._session.settings.default_api_timeout
            self._waiting.append(Waiting(request_id, command, deadline))
        else:
            self._end(request_id, command, isinstance(command, CommitTransaction))

    def _why_not(self, command: Record) -> tuple[Error, str]:
        if not transactional_id(self._session):
            return Error.INVALID_TXN_STATE, "this client has no transactional.id; set one in [cluster.broker.client]"
        if self.state == FENCED:
            return Error.PRODUCER_FENCED, ""
        is_open = self.state in (ONGOING, COMMITTING, ABORTING)
        if isinstance(command, BeginTransaction) and (is_open or self._waiting):
            return Error.INVALID_TXN_STATE, "a transaction is already under way"
        if isinstance(command, CommitTransaction | AbortTransaction) and not self.takes_records:
            return Error.INVALID_TXN_STATE, "no transaction is open, or it is already ending"
        return Error.NONE, ""

    def _end(self, request_id: int, command: Record, commits: bool) -> None:
        positions = self._positions() if self._program is None else self._program.positions
        self._ending = Ending(request_id, command, positions)
        self.state = COMMITTING
        if not commits or self._broken is not Error.NONE:
            self._abort()

    def _abort(self) -> None:
        assert self._ending is not None, "only what ends can be aborted"
        self.state = ABORTING
        self._ending.stage = FLUSH
        self._ending.positions = Positions()

    def _positions(self) -> Positions:
        consumer = self._consumer
        who = consumer.group, consumer.generation, consumer.member_id, consumer.instance_id
        return Positions(consumer.positions_to_commit(), *who)

    # ------------------------------------------------------------ the next step

    def step(self) -> None:
        """At the end of each turn: react to records that have failed or ended, then take the next step."""
        if self._producer.fatal is not Error.NONE:
            self._fail(self._producer.fatal)
        elif self._producer.broken is not Error.NONE:
            self._abort_only(self._producer.broken)
        self._take_part_ends()
        self._step()

    def _step(self) -> None:
        if self._is_asking:
            return
        if self.state in (NONE, READY):
            if self._waiting:
                self._next()
        elif self.state == ABORTING or (self.state == COMMITTING and not self._producer.wanted_partitions):
            self._end_step()
        elif self._producer.wanted_partitions and self._broken is Error.NONE:
            self._ask(AddPartitionsToTxnRequest("", 0, *self._names(), tuple(self._producer.wanted_partitions)))

    def _next(self) -> None:
        """Begin the next transaction that waits, once the producer has its id and epoch."""
        late = [request for request in self._waiting if request.deadline <= self._session.now]
        if late:
            self._waiting = [request for request in self._waiting if request.deadline > self._session.now]
            for request in late:
                self._outcomes.fail(request.request_id, request.command, self._last_error, words_of(self._last_error))
        if not self._waiting:
            return
        if self.state == NONE:
            timeout = self._session.settings.transaction_timeout
            self._ask(InitProducerIdRequest("", 0, transactional_id(self._session), timeout))
        else:
            self._open(self._waiting.pop(0))

    def _open(self, waiting: Waiting) -> None:
        self.state = ONGOING
        self._broken = Error.NONE
        self._is_at_coordinator = False
        self._producer.open()
        command = waiting.command
        if isinstance(command, BeginTransaction):
            self._outcomes.answer(waiting.request_id, command, Ok())
            return
        program = self._program = Program(waiting.request_id, command)
        if command.poll:
            program.polled = self._consumer.poll_now()
            program.positions = self._positions()
        for ask in program.asks():
            self._producer.produce(ask)
        self.step()

    def _end_step(self) -> None:
        """Wait for the records under way, then commit the group's offsets, then request the end."""
        ending = self._ending
        assert ending is not None, f"nothing ends in the state {self.state}"
        if self.state == ABORTING:
            why = self._broken if self._broken is not Error.NONE else Error.TRANSACTION_ABORTABLE
            self._producer.fail_all(why, but_flying=True)
        if self._producer.has_unfinished:
            return
        if ending.stage == FLUSH:
            ending.stage = GROUP if ending.positions.offsets else END
            ending.deadline = self._session.now + self._session.settings.default_api_timeout
        if self._session.now >= ending.deadline:
            # The next InitProducerId aborts what may be left of the transaction.
            self._ended(ending, NONE, self._last_error)
            self._next()
        elif ending.stage == GROUP:
            self._ask(AddOffsetsToTxnRequest("", 0, *self._names(), ending.positions.group))
        elif ending.stage == OFFSETS:
            self._ask_offsets(ending)
        elif self._is_at_coordinator:
            self._ask(EndTxnRequest("", 0, *self._names(), self.state == COMMITTING))
        else:
            self._ended(ending, self._state_after)
            self._next()

    @property
    def _state_after(self) -> str:
        return NONE if self._producer.identity.is_broken else READY

    # ------------------------------------------------------------ asking

    def _names(self) -> tuple[str, int, int]:
        return transactional_id(self._session), *self._producer.identity.producer

    def _ask(self, request: Request) -> None:
        """Send a request to the transaction coordinator. While that is being looked up nothing is sent; a later turn
        tries again."""
        coordinator = self._session.coordinator("TRANSACTION", transactional_id(self._session))
        if coordinator:
            self._is_asking = True
            self._is_at_coordinator |= isinstance(request, AddPartitionsToTxnRequest | AddOffsetsToTxnRequest)
            self._session.ask(coordinator, request, "transactions")

    def _ask_offsets(self, ending: Ending) -> None:
        offsets, group, generation, member_id, instance_id = ending.positions
        coordinator = self._session.coordinator("GROUP", group)
        if coordinator:
            self._is_asking = True
            name, producer_id, epoch = self._names()
            member = generation, member_id, instance_id
            request = TxnOffsetCommitRequest("", 0, name, group, producer_id, epoch, *member, offsets)
            self._session.ask(coordinator, request, "transactions")

    def on_timer(self, timer: str) -> None:
        """Timer `transactions again`: the end of this turn sends the request that is due."""
        self._is_asking = False

    # ------------------------------------------------------------ answers

    def take(self, pending: Pending, response: Response) -> None:
        """A coordinator has answered; the end of this turn takes the next step."""
        self._is_asking = False
        error = response.error
        request = pending.request
        if error is Error.NONE:
            self._succeed(request, response)
        elif error in FENCING:
            self._fail(error)
        elif error.is_retriable and not (
            isinstance(request, TxnOffsetCommitRequest) and error is Error.REBALANCE_IN_PROGRESS
        ):
            self._later(request, error)
        elif isinstance(request, InitProducerIdRequest):
            self._fail_waiting(error)
        elif isinstance(request, EndTxnRequest) and self._ending is not None:
            self._ended(self._ending, NONE, error)
        else:
            self._abort_only(error)

    def unanswered(self, pending: Pending) -> None:
        """No answer came."""
        self._later(pending.request, Error.REQUEST_TIMED_OUT)

    def _succeed(self, request: Request, response: Response) -> None:
        match request:
            case InitProducerIdRequest():
                assert isinstance(response, InitProducerIdResponse), f"{response} is no answer to {request}"
                self._producer.identity.become(response.producer_id, response.producer_epoch)
                self.state = READY
            case AddPartitionsToTxnRequest(partitions=partitions):
                self._producer.added(partitions)
            case AddOffsetsToTxnRequest() if self._ending is not None:
                self._ending.stage = OFFSETS
            case TxnOffsetCommitRequest() if self._ending is not None:
                self._ending.stage = END
            case EndTxnRequest() if self._ending is not None:
                assert isinstance(response, EndTxnResponse), f"{response} is no answer to {request}"
                self._producer.identity.become(response.producer_id, response.producer_epoch)
                self._ended(self._ending, self._state_after)
            case _:
                raise AssertionError(f"a transaction does not ask for {request}")

    def _later(self, request: Request, error: Error) -> None:
        """Repeat the request after `retry_backoff`, perhaps to another coordinator."""
        self._last_error = error
        if isinstance(request, EndTxnRequest) and request.committed and self._ending is not None:
            self._ending.is_silent |= error in PERHAPS_DECIDED
            self._ending.was_put_off = True
        if error is Error.UNKNOWN_TOPIC_OR_PARTITION:
            self._session.refresh()  # The topic may have been created again with fewer partitions.
        if error in TRY_ELSEWHERE and isinstance(request, TxnOffsetCommitRequest):
            self._session.lose_coordinator("GROUP", request.group)
        elif error in TRY_ELSEWHERE:
            self._session.lose_coordinator("TRANSACTION", transactional_id(self._session))
        self._is_asking = True
        self._session.timer("transactions again", self._session.settings.retry_backoff)

    # ------------------------------------------------------------ what goes wrong

    def _abort_only(self, error: Error) -> None:
        """The transaction can only be aborted now: give up the records that were not sent."""
        if self._broken is Error.NONE and self.state in (ONGOING, COMMITTING):
            self._broken = error
            self._session.explain(rules.ABORT_ONLY, error=error)
            self._producer.fail_all(error, but_flying=True)
            if self.state == COMMITTING:
                self._abort()

    def _fail(self, error: Error) -> None:
        """The producer is fenced: another one has taken over its transactional.id, or the coordinator has aborted its
        transaction.

        An id that several clients share is lost for good. An id of the client's own gets a new epoch with its next
        transaction (KIP-588).
        """
        shared = self._session.settings.share_transactional_id
        self._session.explain(rules.PRODUCER_FENCED, transactional_id=transactional_id(self._session), error=error)
        self._broken = error
        self._producer.fail_all(Error.PRODUCER_FENCED, but_flying=False)
        self._producer.identity.forget()
        state = FENCED if shared else NONE
        if self._ending is not None:
            self._ended(self._ending, state, Error.PRODUCER_FENCED)
        else:
            self._close(state, self._program, Failed(Error.PRODUCER_FENCED.words()))
        if shared:
            self._fail_waiting(Error.PRODUCER_FENCED)

    def _fail_waiting(self, error: Error) -> None:
        waiting = self._waiting
        self._waiting = []
        for request in waiting:
            self._outcomes.fail(request.request_id, request.command, error)

    # ------------------------------------------------------------ ends

    def _ended(self, ending: Ending, state: str, error: Error = Error.NONE) -> None:
        """The transaction ended as requested, or `error` says why not."""
        if error is not Error.NONE:
            perhaps = ending.is_silent or ending.was_put_off or isinstance(ending.command, AbortTransaction)
            words = error.words(words_of(error))
            outcome: Record = Unknown(words) if perhaps else Failed(words)
        elif self.state == COMMITTING or isinstance(ending.command, AbortTransaction):
            outcome = Ok()
        else:
            why = self._broken if self._broken is not Error.NONE else Error.TRANSACTION_ABORTABLE
            outcome = Failed(why.words("the transaction was aborted"))
        offsets = ending.positions.offsets if self.state == COMMITTING else None
        self._ending = None
        self._close(state, self._program or ending, outcome, offsets)

    def _close(
        self,
        state: str,
        whose: Program | Ending | None,
        outcome: Record,
        offsets: tuple[CommittedOffset, ...] | None = None,
    ) -> None:
        """`offsets` are those that the transaction was to commit; None if it was not to commit."""
        self.state = state
        self._program = None
        self._producer.close()
        if offsets is not None and isinstance(outcome, Ok):
            self._consumer.transaction_committed(offsets)
        elif offsets is not None and isinstance(outcome, Unknown):
            self._consumer.transaction_aborted(in_doubt=offsets)
        else:
            self._consumer.transaction_aborted()
        if isinstance(whose, Program):
            self._outcomes.answer(whose.request_id, whose.command, whose.outcome(outcome))
        elif whose is not None:
            self._outcomes.answer(whose.request_id, whose.command, outcome)

    # ------------------------------------------------------------ whole transactions

    def _take_part_ends(self) -> None:
        """Collect the records of the `Transact` that have ended. After the last one, end the transaction."""
        ends = self._producer.part_ends
        self._producer.part_ends = []
        program = self._program
        if program is None:
            return
        for ask, outcome in ends:
            program.take(ask, outcome)
        if program.is_complete and self._ending is None:
            self._end(program.request_id, program.command, not program.command.abort)


def words_of(error: Error) -> str:
    """The sentence for an error of a coordinator; empty: the error's own."""
    return "the coordinator did not answer in time" if error is Error.REQUEST_TIMED_OUT else ""
