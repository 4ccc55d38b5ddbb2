"""What the typed clients of all systems share: sending a request, its two errors, and the checks of arguments.

A system's own client is a subclass in its package, which `System.typed_client` names.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple, Self

import trio

from algorithms.kv import Value
from algorithms.machine import Failed, Record, Unknown
from algorithms.units import MS, SECOND
from playground.io import TIME_OR_NONE, WHOLE, BadInput, Range, brief
from playground.language import write_command
from playground.model import Ask, Reach
from playground.typed_clients.blocks import block_use_in

if TYPE_CHECKING:
    from nodes.host import Host
    from playground.cluster import Session

LEADER_WAIT = 30.0
"""How long a client waits for a leader, in seconds. A fail-over takes up to a third of that in production."""

SHORTEST_FAILURE = MS
"""A dead client node refuses at once. If that took no time, a retry loop would keep virtual time from passing."""

LONGEST_REQUEST = 500
"""The most characters of a request that an error shows, so that a large value does not bury the reason."""


class RequestError(Exception):
    """Raised for a request that did not succeed. It is a `RequestFailed` or an `UnknownOutcome`. Its `reason` is
    part of the message, so `pytest.raises(RequestError, match="NONODE")` works."""

    meaning: ClassVar[str] = "did not succeed"

    def __init__(self, request: str, reason: str) -> None:
        super().__init__(request, reason)
        self.request = request
        """The request as a line of a script."""
        self.reason = reason
        """What the system's client has said, beginning with the real system's name of the error if there is one."""

    def __str__(self) -> str:
        return f"`{brief(self.request, LONGEST_REQUEST)}` {self.meaning}: {self.reason}"


class RequestFailed(RequestError):
    """Raised for a request that was not executed and never will be, so it is safe to retry. A read that gets no
    response also raises it.
    """

    meaning = "has failed"


class UnknownOutcome(RequestError):
    """Raised for a request whose outcome is unknown: it may have been executed, may still be executed later, or may
    never be.
    """

    meaning = "has an unknown outcome"


async def outcome_of(session: Session, host: Host, request_id: int) -> Record:
    """Wait for the outcome of a request, and keep it for the session's recording."""
    outcome = await host.answer(request_id)
    session.answers.ended(request_id, outcome)
    return outcome


class Caller(NamedTuple):
    """Sends requests to the client machine of `service` on `node`, and waits for their outcomes."""

    session: Session
    host: Host
    node: str
    service: str

    @property
    def is_paused(self) -> bool:
        """Whether the node is paused, so that a request would wait until it is resumed."""
        return self.session.world.node(self.node).paused

    def send(self, request: Record, **quorums: int) -> int:
        """Send a request without waiting, which also works in a task that is being cancelled. Returns its id."""
        done = self.session.do(Ask(request, self.node, self.service, Reach(**quorums)))
        assert done.request_id is not None, "A request has an id."
        return done.request_id

    async def outcome(self, request_id: int) -> Record:
        """Wait for the outcome of a request, whatever it is."""
        return await outcome_of(self.session, self.host, request_id)

    async def request(self, request: Record, **quorums: int) -> Any:
        """Send a request and return its successful outcome. Raises a RequestError for any other."""
        await trio.lowlevel.checkpoint_if_cancelled()
        return await self.success(self.send(request, **quorums))

    async def read(self, request: Record, **quorums: int) -> Any:
        """Like `request`, for one that changes nothing. It is always safe to repeat, so its error is RequestFailed."""
        await trio.lowlevel.checkpoint_if_cancelled()
        return await self.success(self.send(request, **quorums), is_read=True)

    async def success(self, request_id: int, is_read: bool = False) -> Any:
        """Wait for the successful outcome of a request. Raises a RequestError for any other."""
        began = self.host.now
        outcome = await self.outcome(request_id)
        if not isinstance(outcome, Failed | Unknown):
            return outcome
        if self.host.now == began:
            await self.host.sleep(SHORTEST_FAILURE)
        error = RequestFailed if is_read or isinstance(outcome, Failed) else UnknownOutcome
        raise error(write_command(self.session.answers.requests[request_id]), outcome.reason)


class ServiceClient:
    """The client of one service on one client node. It keeps no state, so a test can make any number of them."""

    kind: ClassVar[str]
    """The name of its system."""

    def __init__(self, session: Session, host: Host, node: str, service: str | None = None) -> None:
        self._session = session
        self._host = host
        self._block_use = block_use_in(session)
        self._caller = Caller(session, host, _client_node(session, node), _service(session, self.kind, service))

    def __repr__(self) -> str:
        return f"<client of {self.service} on {self.node}>"

    @property
    def node(self) -> str:
        """The client node that sends this client's requests. Requests fail while that node is down, and wait while it
        is paused.
        """
        return self._caller.node

    @property
    def service(self) -> str:
        """The name of the service that this client sends requests to."""
        return self._caller.service

    def on(self, node: str, *, service: str | None = None) -> Self:
        """Return a client that runs on another client node, or that uses another `service` of the same system."""
        return type(self)(self._session, self._host, node, service or self.service)

    async def _leader(self, find: Callable[[], str | None], of: str, other_than: str | None, within: float) -> str:
        """Wait until `find` gives a node besides `other_than`. Raises TimeoutError."""
        limit = microseconds(within, "within")
        await trio.lowlevel.checkpoint()
        try:
            await self._host.until(lambda: find() not in (None, other_than), limit)
        except TimeoutError:
            besides = f" other than {other_than}" if other_than else ""
            raise TimeoutError(f"{of} had no leader{besides} within {within:g} s") from None
        leader = find()
        assert leader is not None, "No time has passed since it was found."
        return leader


def _client_node(session: Session, node: str) -> str:
    clients = session.spec.clients
    if node not in clients:
        more = "for more, give it clients=3"
        raise BadInput(f"{node!r} is not a client node; this cluster has {', '.join(clients) or 'none'}, and {more}")
    return node


def _service(session: Session, kind: str, wanted: str | None) -> str:
    """The wanted service, or else the first one of this kind."""
    names = [service.name for service in session.spec.services if service.kind == kind]
    if not names:
        raise BadInput(f'this cluster runs no {kind}; give it services=["{kind}"]')
    if wanted is not None and wanted not in names:
        raise BadInput(f"{wanted!r} is not a {kind} service; this cluster has {', '.join(names)}")
    return wanted or names[0]


# ---------------------------------------------------------------- arguments
# A recording is text, so these checks accept only what a line of a script gives back unchanged.


def checked_text(text: object, what: str) -> str:
    """The argument `what` as a plain str. Raises BadInput."""
    if not isinstance(text, str):
        remedy = "decode() or hex()" if isinstance(text, bytes | bytearray) else "str() or json.dumps()"
        raise BadInput(f"{what} must be a str, not {_shown(text)}; convert it with {remedy}")
    if any("\ud800" <= letter <= "\udfff" for letter in text):
        raise BadInput(f"{what} must be valid Unicode, and {brief(ascii(text))} has a surrogate")
    return str.__str__(text)  # For a subclass, such as an enum, this gives the plain value.


def checked_value(value: object) -> Value:
    """A value for a key-value store, as a plain one. Raises BadInput."""
    match value:
        case None | bool():
            return value
        case str():
            return checked_text(value, "a value")
        case int():
            return checked_number(value, "an int value", WHOLE)
        case float() if math.isfinite(value):
            return float(value)
        case float():
            raise BadInput(f"a float value must be finite, as in JSON, not {value}")
    remedy = "decode() or hex()" if isinstance(value, bytes | bytearray) else "json.dumps()"
    raise BadInput(f"a value must be a str, int, float, bool or None, not {_shown(value)}; convert it with {remedy}")


def checked_number(number: object, what: str, allowed: Range) -> int:
    """The argument `what` as a plain int. Raises BadInput."""
    if isinstance(number, bool) or not isinstance(number, int) or int(number) not in allowed:
        raise BadInput(f"{what} must be a whole number from {allowed.least} to {allowed.most}, not {_shown(number)}")
    return int(number)


def microseconds(seconds: object, what: str) -> int:
    """The argument `what`, which is given in seconds. Raises BadInput."""
    if isinstance(seconds, bool) or not isinstance(seconds, int | float) or seconds * SECOND not in TIME_OR_NONE:
        raise BadInput(f"{what} must be a number of seconds such as 0.5, not {_shown(seconds)}")
    return round(seconds * SECOND)


def _shown(argument: object) -> str:
    return brief(repr(argument))
