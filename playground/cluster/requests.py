"""The client requests of a session, and how they ended.

Results are only read here. They remain in the world for the code that waits for them.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from algorithms import kv
from algorithms.hindsight import Declined
from algorithms.machine import Failed, Ok, Record, Unknown
from nodes.world import World
from playground.model import Ask, request_of

if TYPE_CHECKING:
    from playground.system_api import System


class Answers:
    """The requests of one session, by id."""

    def __init__(self) -> None:
        self.requests: dict[int, Ask] = {}
        """By request id, in the order in which they were sent. Ids are ordered only within a service."""
        self._ended: dict[int, Record] = {}
        self._open: dict[int, None] = {}
        self._places: dict[int, int] = {}
        """The number of the session's intervention that sent each request."""

    def copy(self) -> Answers:
        """A copy for a forked session."""
        other = Answers()
        other.requests = dict(self.requests)
        other._ended = dict(self._ended)
        other._open = dict(self._open)
        other._places = dict(self._places)
        return other

    def asked(self, request_id: int, ask: Ask, place: int = 0) -> None:
        """Record that the intervention number `place` sent a request."""
        self.requests[request_id] = ask
        self._places[request_id] = place
        self._open[request_id] = None

    def done_at_once(self, ask: Ask, place: int) -> None:
        """Record a request that no client had to send. Its id is negative, unlike those that the world gives."""
        request_id = -1 - place
        self.asked(request_id, ask, place)
        self.ended(request_id, Ok())

    def ended(self, request_id: int, outcome: Record) -> None:
        """Record an outcome that was taken from the world."""
        if self._open.pop(request_id, 0) is None:
            self._ended[request_id] = outcome

    def copy_outcomes_from(self, world: World) -> None:
        """Record the outcomes that are still in the world."""
        for request_id in [pending_id for pending_id in self._open if pending_id in world.outcomes]:
            self.ended(request_id, world.outcomes[request_id])

    def outcome(self, request_id: int) -> Record | None:
        """The outcome of this request; None while it is in progress."""
        return self._ended.get(request_id)

    @property
    def has_pending(self) -> bool:
        """Whether a request had no outcome when they were last copied from the world."""
        return bool(self._open)

    def ids_by_place(self) -> dict[int, int]:
        """The id of each request, by the number of the intervention that sent it."""
        return {place: request_id for request_id, place in self._places.items()}

    def reasons(self) -> dict[int, str]:
        """Why interventions, by number, were refused or have an unknown outcome."""
        found = {self._places[request_id]: reason_of(outcome) for request_id, outcome in self._ended.items()}
        return {place: reason for place, reason in found.items() if reason is not None}

    def unknown_outcome_indexes(self, with_declined: bool = True) -> set[int]:
        """Return the numbers of the interventions whose requests ended with an unknown outcome.

        Without `with_declined`, a membership change that a server has rejected is not among them.
        """
        indexes = set()
        for request_id, outcome in self._ended.items():
            if isinstance(outcome, Unknown) and (with_declined or not isinstance(outcome, Declined)):
                indexes.add(self._places[request_id])
        return indexes

    def newest(self, world: World, request: Record | None = None, client: str = "") -> tuple[Ask | None, Record | None]:
        """The newest request, with its outcome; each is None if there is none.

        Only requests of `client` and those equal to `request` count, where these are given.
        """
        self.copy_outcomes_from(world)
        found = (
            request_id
            for request_id, ask in reversed(self.requests.items())
            if (request is None or ask.request == request) and client in ("", ask.client)
        )
        newest = next(found, 0)
        return self.requests.get(newest), self._ended.get(newest)


def reason_of(outcome: Record | None) -> str | None:
    """The reason of an outcome that is not a success; otherwise None."""
    return outcome.reason if isinstance(outcome, Failed | Unknown) else None


def comparable(ask: Ask, outcome: Record, system: System) -> kv.Value:
    """An outcome in the form that conditions compare: the value found, `done`, `failed` or `unknown`.

    Concurrent values are joined by `|`; None if nothing was found.
    """
    match outcome:
        case Ok(None) if system.requests.has_no_result(ask.request):
            return "done"
        case Ok(value):
            row = request_of(type(ask.request))
            return row.answer(value) if row is not None else value
        case Failed():
            return "failed"
        case Unknown():
            return "unknown"
        case _:
            return system.requests.answer(outcome)
