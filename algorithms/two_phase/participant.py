"""A participant, which the paper calls a resource manager: it votes, and then obeys the coordinator."""

from __future__ import annotations

from algorithms.machine import (
    CancelTimer,
    Effect,
    Erase,
    Event,
    Received,
    Record,
    Save,
    Send,
    SetTimer,
    Started,
    TimerFired,
)
from algorithms.two_phase import rules
from algorithms.two_phase.messages import Book, Booking, Decision, Done, Inquiry, Prepare, Prepared, Refused

INQUIRY_INTERVAL = 1_000_000
"""How often a prepared participant asks for the decision (us)."""


class Reservation(Record, frozen=True):
    """A key on disk. While it `is_held`, the participant is prepared and does not know the decision."""

    booking: Booking
    is_held: bool


class ParticipantView(Record, frozen=True):
    """The keys that are held or booked."""

    reservations: tuple[Reservation, ...]


class Participant:
    """It refuses the keys that are `taken` from the start. Cells and timers have the names of their keys."""

    def __init__(self, taken: tuple[str, ...] = ()) -> None:
        self.taken = taken
        self.reservations: dict[str, Reservation] = {}

    def handle(self, event: Event, now: int) -> list[Effect]:
        match event:
            case Started(saved):
                self.reservations = {it.name: it.value for it in saved.cells if isinstance(it.value, Reservation)}
                return [_inquire_later(key) for key, reservation in self.reservations.items() if reservation.is_held]
            case Received(_, Prepare(booking)):
                return self._refusal(booking) or self._prepare(booking)
            case Received(source, Decision(booking, commits)):
                return [*self._obey(booking, commits), Send(source, Done(booking))]
            case Received(source, Book(booking)):
                return self._refusal(booking) or [*self._book(booking), Send(source, Done(booking))]
            case TimerFired(key):
                # It must not give up, because the others may have been told to commit.
                booking = self.reservations[key].booking
                return [Send(booking.coordinator, Inquiry(booking)), _inquire_later(key)]
        return []

    def view(self) -> ParticipantView:
        return ParticipantView(tuple(self.reservations.values()))

    def _refusal(self, booking: Booking) -> list[Effect]:
        found = self.reservations.get(booking.key)
        if found is not None and found.booking != booking:
            return [Send(booking.coordinator, Refused(booking, found.is_held))]
        return [Send(booking.coordinator, Refused(booking, is_held=False))] if booking.key in self.taken else []

    def _prepare(self, booking: Booking) -> list[Effect]:
        key = booking.key
        vote = Send(booking.coordinator, Prepared(booking))
        if key in self.reservations:  # The request is a duplicate.
            return [vote]
        return [rules.HOLD.note(key=key), self._reserve(booking, is_held=True), vote, _inquire_later(key)]

    def _obey(self, booking: Booking, commits: bool) -> list[Effect]:
        key = booking.key
        if self.reservations.get(key) != Reservation(booking, is_held=True):
            return []
        if commits:
            return [CancelTimer(key), *self._book(booking)]
        del self.reservations[key]
        return [CancelTimer(key), rules.FREE.note(key=key), Erase(key)]

    def _book(self, booking: Booking) -> list[Effect]:
        return [rules.BOOK.note(key=booking.key, value=booking.value), self._reserve(booking, is_held=False)]

    def _reserve(self, booking: Booking, is_held: bool) -> Save:
        self.reservations[booking.key] = Reservation(booking, is_held)
        return Save(booking.key, self.reservations[booking.key])


def _inquire_later(key: str) -> SetTimer:
    return SetTimer(key, INQUIRY_INTERVAL, INQUIRY_INTERVAL)
