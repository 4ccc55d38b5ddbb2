"""The reads and writes of the client panel's key, with each service's response and its verdict.

They are derived from the run's history, so they include requests that were typed or came from a script. A *row* is one
request of a client, which usually goes to several services at the same instant.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from enum import IntEnum
from typing import TYPE_CHECKING, NamedTuple

from algorithms.machine import Failed, Record, Unknown
from playground.checks import Harm, TracedLoss
from playground.system_api import KEY, Operation, PanelColumn, column_of
from tui.capture.sent_requests import Reach
from tui.live.live import LiveRun

if TYPE_CHECKING:
    from playground.health import Cause
    from playground.record import Incident, Request

SLOW = 500_000
"""The panel shows the latency of a request only from this duration on (us)."""

_CAUSE_STAYS = 250_000
"""A cause is used again for this long (us), because the record is too costly to build for every frame."""
_CAUSE_SETTLES = 2_000_000
"""For this long after a response, later requests can still decide whether it met an outage (us)."""

_TIMEOUT_TOLERANCE = 0.9
"""The fraction of its timeout after which a request counts as timed out. The client's clock may run fast."""


class Verdict(IntEnum):
    """How a request ended. A higher value needs an explanation more urgently."""

    OK = 0
    CONCURRENT = 1
    """A read that does not show a write which overlapped it. That is correct, but looks stale."""
    WAITING = 2
    BEHIND = 3
    """A read that returned an earlier value than an acknowledged write's, and that no checker considers stale."""
    EMPTY = 4
    """A read that found nothing after an acknowledged write, and that no checker considers stale."""
    FAILED = 5
    UNKNOWN = 6
    """A write that may have taken effect, and ended for another reason than a timeout."""
    TIMED_OUT = 7
    CONFLICT = 8
    STALE = 9
    LOST = 10


class Response(NamedTuple):
    """One request to one service, and what has become of it. Times are microseconds."""

    number: int
    """The request's position among all requests of the session."""
    service: str
    client: str
    operation: Operation
    sent_at: int
    ended_at: int | None
    """None if the request is pending, or if its client stopped before a response arrived."""
    reach: Reach | None
    """None until the client has started the request."""
    verdict: Verdict
    values: tuple[str, ...] = ()
    """What a read returned."""
    detail: str = ""
    """The error of a failure, the cause of a loss, or the value of the write that a read does not show."""
    started_at: int | None = None
    """When the client started the request, which is later than `sent_at` if it was busy or paused."""
    is_overwritten: bool = False
    """For a stale read: whether the write that it missed came after those whose values it returned."""

    @property
    def is_read(self) -> bool:
        return self.operation.written is None

    @property
    def is_slow(self) -> bool:
        """Whether the response took so long that its latency is worth showing."""
        return self.ended_at is not None and self.ended_at - self.sent_at >= SLOW

    @property
    def was_acknowledged(self) -> bool:
        """Whether this is a write whose client was told that it succeeded."""
        return not self.is_read and self.verdict in (Verdict.OK, Verdict.LOST)


class Row(NamedTuple):
    """The responses to one request of a client, by service."""

    client: str
    written: str | None
    sent_at: int
    responses: dict[str, Response]


class Responses:
    """Reads the requests for one key from one run.

    A broker's read names a partition and no key. `keys_sent` has the key for which the panel sent a request, by the
    request's number and time, so that such a read does not count for the other keys of its partition.
    """

    def __init__(self, run: LiveRun, key: str = KEY, keys_sent: Mapping[tuple[int, int], str] | None = None) -> None:
        self.run = run
        self.key = key
        self._keys_sent = {} if keys_sent is None else keys_sent
        session = run.session
        columns = {spec.name: column_of(session.world, spec, key) for spec in session.spec.services}
        self.columns: dict[str, PanelColumn] = {name: column for name, column in columns.items() if column is not None}
        """The column of each service that has one."""
        self._operations: dict[int, Operation] = {}
        """The requests that were recognized, by id. A column may not recognize them again, as after a topic change."""
        self._classified = 0
        self._causes: dict[int, tuple[object, Cause | None]] = {}
        """By the number of a response: the moment for which its cause was looked up, and that cause."""

    def with_columns(self, services: Iterable[str]) -> list[str]:
        """Return those of the services that have a column."""
        return [service for service in services if service in self.columns]

    def able_to_store(self, services: Iterable[str]) -> list[str]:
        """Return those of the services that have a column, and for which the key is valid."""
        return [service for service in self.with_columns(services) if not self.columns[service].why_unusable()]

    def losses(self, service: str) -> dict[str, TracedLoss]:
        """Return the acknowledged writes of the key that the service has lost, by value."""
        return self.run.monitor.services[service].harm.losses_of(self.key)

    def read_commands(self, services: Sequence[str], client: str) -> dict[str, str]:
        """Return the command with which the client reads the value, for each service that can store one now."""
        commands = {service: self.columns[service].read_command_for(client) for service in self.able_to_store(services)}
        return {service: command for service, command in commands.items() if command}

    def all_rows(self) -> list[Row]:
        """Return the requests to any service, whether or not it is visible."""
        return self.rows(tuple(self.columns))

    def rows(self, services: Sequence[str]) -> list[Row]:
        """Return the requests to any of the services, in the order in which they were sent."""
        rows: list[Row] = []
        for response in self.of(services):
            request = response.client, response.operation.written, response.sent_at
            is_same_request = bool(rows) and rows[-1][:3] == request and response.service not in rows[-1].responses
            if not is_same_request:
                rows.append(Row(*request, responses={}))
            rows[-1].responses[response.service] = response
        return rows

    def of(self, services: Sequence[str]) -> list[Response]:
        """Return the responses of the services, in the order of their requests."""
        received = list(self._as_received(services))
        responses = []
        for service in services:
            own = [response for response in received if response.service == service]
            can_be_behind = service in self.columns and bool(self.columns[service].why_behind())
            responses += _with_verdicts(own, self.run.monitor.services[service].harm, can_be_behind, self.key)
        return sorted(responses, key=lambda response: response.number)

    def cause_of(self, response: Response) -> Cause | None:
        """Return why a request failed or is slow, according to the record of incidents; None if that has no cause."""
        run = self.run
        at = run.now if response.ended_at is None else min(run.now, response.ended_at + _CAUSE_SETTLES)
        moment = response.sent_at, response.ended_at, at // _CAUSE_STAYS
        known = self._causes.get(response.number)
        if known is None or known[0] != moment:
            known = self._causes[response.number] = moment, _recorded_cause(run, response)
        return known[1]

    def _as_received(self, services: Sequence[str]) -> Iterator[Response]:
        """Yield the responses as their clients saw them, without the checkers' verdicts."""
        session = self.run.session
        answers = session.answers
        answers.copy_outcomes_from(session.world)
        self._classify_new_requests()
        places = {request_id: place for place, request_id in answers.ids_by_place().items()}
        sent = self.run.log.sent

        for number, (request_id, ask) in enumerate(answers.requests.items()):
            if request_id not in self._operations or ask.service is None or ask.service not in services:
                continue
            sent_at = session.interventions[places[request_id]].at
            if self._keys_sent.get((number, sent_at), self.key) != self.key:
                continue
            response = Response(
                number=number,
                service=ask.service,
                client=ask.client or "",
                operation=self._operations[request_id],
                sent_at=sent_at,
                ended_at=sent.ended_at.get(request_id),
                reach=sent.reach.get(request_id),
                verdict=Verdict.WAITING,
                started_at=sent.started_at.get(request_id),
            )
            outcome = answers.outcome(request_id)
            yield response if outcome is None else _with_outcome(response, outcome, self.columns[ask.service])

    def _classify_new_requests(self) -> None:
        requests = list(self.run.session.answers.requests.items())
        for request_id, ask in requests[self._classified :]:
            column = self.columns.get(ask.service or "")
            if column is not None and (operation := column.operation(ask)) is not None:
                self._operations[request_id] = operation
        self._classified = len(requests)


def _recorded_cause(run: LiveRun, response: Response) -> Cause | None:
    """Find the request in the record of incidents, and return its cause."""
    from playground.live_report import incidents_since  # The first screen needs nothing of the reports.

    if response.started_at is None:
        return None
    wanted = response.client, response.started_at, response.is_read
    for incident in incidents_since(run.recorder, response.service, response.started_at):
        for request in incident.requests:
            if (request.client, request.began, request.is_read) == wanted:
                return _longest_cause(request, incident)
    return None


def _longest_cause(request: Request, incident: Incident) -> Cause | None:
    """Return the cause of an incident that held for longest while the request was pending."""
    periods = incident.by_cause
    in_scope = [period for period in periods if not period.shards or {*period.shards} & {*request.shards}]
    phases = [phase for period in in_scope or periods for phase in period.phases if phase.since <= request.ended]
    longest = max(phases, key=lambda it: min(it.until, request.ended) - max(it.since, request.began), default=None)
    return longest.cause if longest else None


def _with_outcome(response: Response, outcome: Record, column: PanelColumn) -> Response:
    """Complete a pending response with the outcome that its client received."""
    values = column.values_read(outcome) if response.is_read else None
    if values is not None:
        return response._replace(verdict=Verdict.OK, values=values)
    if not isinstance(outcome, Failed | Unknown):
        return response._replace(verdict=Verdict.OK)
    if response.is_read or isinstance(outcome, Failed):
        return response._replace(verdict=Verdict.FAILED, detail=outcome.reason)

    timeout = column.timeout(response.client)
    waited = 0 if response.ended_at is None else response.ended_at - response.sent_at
    has_timed_out = timeout is not None and waited >= _TIMEOUT_TOLERANCE * timeout
    return response._replace(verdict=Verdict.TIMED_OUT if has_timed_out else Verdict.UNKNOWN, detail=outcome.reason)


def _with_verdicts(
    responses: Sequence[Response], harm: Harm, can_be_behind: bool = False, key: str = KEY
) -> list[Response]:
    """Add the findings of one service's checkers to its responses."""
    writes = [response for response in responses if response.was_acknowledged]
    causes = {}
    for value, loss in harm.losses_of(key).items():
        # A typed value can repeat. The finding is then about the last write of it before the loss.
        candidates = [write for write in writes if write.operation.written == value and write.sent_at <= loss.at]
        if candidates:
            causes[candidates[-1].number] = loss.cause

    checked = []
    for response in responses:
        if response.number in causes:
            checked.append(response._replace(verdict=Verdict.LOST, detail=causes[response.number]))
        elif response.is_read and response.verdict is Verdict.OK:
            checked.append(_classify_read(response, writes, harm, can_be_behind))
        else:
            checked.append(response)
    return checked


def _classify_read(read: Response, writes: Sequence[Response], harm: Harm, can_be_behind: bool) -> Response:
    """Classify a successful read. `writes` are the service's acknowledged writes."""
    ended_at = read.ended_at or read.sent_at
    earlier = [write for write in writes if (write.ended_at or 0) < read.sent_at]
    shown = [write for write in writes if write.operation.written in read.values and write.sent_at <= ended_at]
    shown_until = max((write.ended_at or 0 for write in shown), default=0)
    newer = [write.operation.written or "" for write in earlier if write.sent_at >= shown_until]

    missed = harm.traced_stale_reads.get((read.client, ended_at))
    if missed is not None:
        # A checker that names no value has found the read stale by the order of the writes.
        is_overwritten = bool(read.values)
        if missed:
            is_overwritten = bool(shown) and missed in newer
        return read._replace(verdict=Verdict.STALE, detail=missed, is_overwritten=is_overwritten)
    if len(read.values) > 1:
        return read._replace(verdict=Verdict.CONFLICT)
    if newer and not read.values:
        return read._replace(verdict=Verdict.EMPTY, detail=newer[-1])
    if newer and shown and can_be_behind:
        return read._replace(verdict=Verdict.BEHIND, detail=newer[-1])

    overlapping = [write for write in writes if write.number < read.number and write not in earlier]
    for write in reversed(overlapping):
        # A write that the returned value has replaced is not missing.
        is_replaced = any((write.ended_at or 0) <= (other.ended_at or 0) for other in shown)
        if not is_replaced:
            return read._replace(verdict=Verdict.CONCURRENT, detail=write.operation.written or "")
    return read
