"""The coordinator, which the paper calls the transaction manager: it collects the votes, and decides."""

from __future__ import annotations

from algorithms import kv
from algorithms.machine import (
    Answer,
    Asked,
    CancelTimer,
    Effect,
    Event,
    Failed,
    Ok,
    Received,
    Record,
    Save,
    Saved,
    Send,
    SetTimer,
    Started,
    TimerFired,
    Unknown,
)
from algorithms.two_phase import rules
from algorithms.two_phase.messages import Book, Booking, Decision, Done, Inquiry, Prepare, Prepared, Refused

VOTE_TIMEOUT = 500_000
"""A vote that takes longer counts as no (us)."""


class Standing(Record, frozen=True):
    """A transaction on disk. `commits` is None until the decision, and it `is_over` when all have confirmed that."""

    booking: Booking
    commits: bool | None = None
    is_over: bool = False


class CoordinatorView(Record, frozen=True):
    """Its transactions."""

    transactions: tuple[Standing, ...]


class Coordinator:
    """Makes a transaction of each `put`. Unless it `prepares`, it just tells everyone to book."""

    def __init__(self, name: str, participants: tuple[str, ...], prepares: bool = True) -> None:
        self.name = name
        self.participants = participants
        self.prepares = prepares
        self.transactions: dict[int, Standing] = {}
        self._requests: dict[int, int] = {}
        """By a transaction's number: the request that waits for its decision."""
        self._senders: dict[Prepared | Done, set[str]] = {}

    def handle(self, event: Event, now: int) -> list[Effect]:
        match event:
            case Started(saved):
                return self._recover(saved)
            case Asked(request_id, kv.Put(key, value)):
                return self._begin(request_id, Booking(self.name, len(self.transactions) + 1, key, value))
            case Received(source, Prepared() | Refused() | Done() | Inquiry() as message):
                return self._receive(source, message)
            case TimerFired(number):
                return self._decide(self.transactions[int(number)].booking, Failed("a vote is missing"))
        return []

    def view(self) -> CoordinatorView:
        return CoordinatorView(tuple(self.transactions.values()))

    def _begin(self, request_id: int, booking: Booking) -> list[Effect]:
        if not self.prepares:
            answer = Answer(request_id, Unknown("each participant decides alone"))
            return [self._save(Standing(booking, is_over=True)), *self._tell_all(Book(booking)), answer]
        self._requests[booking.number] = request_id
        timer = SetTimer(str(booking.number), VOTE_TIMEOUT, VOTE_TIMEOUT)
        return [self._save(Standing(booking)), *self._tell_all(Prepare(booking)), timer]

    def _receive(self, source: str, message: Prepared | Refused | Done | Inquiry) -> list[Effect]:
        booking = message.booking
        known = self.transactions.get(booking.number)
        if known is None or known.booking != booking:  # The disk was wiped, so any answer would be a guess.
            return []
        is_open = booking.number in self._requests
        match message:
            case Prepared() if is_open and self._is_last(source, message):
                return self._decide(booking, Ok())
            case Refused() if is_open:
                return self._decide(booking, Failed(f"{source} has voted no"))
            case Inquiry() if known.commits is not None:
                return [Send(source, Decision(booking, known.commits))]
            case Done() if self._is_last(source, message):
                return [self._save(Standing(booking, known.commits, is_over=True))]
        return []

    def _is_last(self, source: str, message: Prepared | Done) -> bool:
        """Count the message, and return whether every participant has now sent it."""
        self._senders.setdefault(message, set()).add(source)
        return self._senders[message].issuperset(self.participants)

    def _decide(self, booking: Booking, outcome: Ok | Failed) -> list[Effect]:
        answer = Answer(self._requests.pop(booking.number), outcome)
        return [CancelTimer(str(booking.number)), *self._announce(booking, isinstance(outcome, Ok)), answer]

    def _announce(self, booking: Booking, commits: bool) -> list[Effect]:
        """The decision is on disk before anybody hears it, so a restart cannot change it."""
        note = rules.DECIDE.note(decision="commit" if commits else "abort")
        return [note, self._save(Standing(booking, commits)), *self._tell_all(Decision(booking, commits))]

    def _recover(self, saved: Saved) -> list[Effect]:
        """Repeat unconfirmed decisions. Without a decision nobody can have committed, so it is safe to abort."""
        found = [cell.value for cell in saved.cells if isinstance(cell.value, Standing)]
        self.transactions = {transaction.booking.number: transaction for transaction in found}
        effects: list[Effect] = []
        for transaction in found:
            if transaction.is_over:
                continue
            if transaction.commits is None:
                effects += self._announce(transaction.booking, commits=False)
            else:
                effects += self._tell_all(Decision(transaction.booking, transaction.commits))
        return effects

    def _save(self, standing: Standing) -> Save:
        self.transactions[standing.booking.number] = standing
        return Save(f"transaction {standing.booking.number}", standing)

    def _tell_all(self, message: Record) -> list[Send]:
        return [Send(participant, message) for participant in self.participants]
