"""The trace of a node's full simulation: out of thousands of messages, those that prove the failure."""

from collections.abc import Iterator
from itertools import islice
from typing import NamedTuple

from algorithms.machine import Note, Received, Send
from algorithms.maelstrom.protocol import SHARED_SERVICES, Message
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from playground.checks import Finding, Operation
from playground.cluster import replay
from playground.debugger import what_led
from playground.io import visible
from playground.record import LIVENESS
from playground.usercode.hosts.maelstrom import ASSERTIONS, NO_CRASH, PROTOCOL, Writer, settings_of
from playground.usercode.testing.failed_run import FailedRun
from playground.usercode.testing.run_report import LONGEST_LINE, LONGEST_TRACEBACK, Row

MOST_REQUESTS = 8
MOST_BETWEEN = 6
"""Lines of what a server gets and logs while it works on one request, or before it crashes."""


class Line(NamedTuple):
    """`place` is that of its turn in the run, and `order` its own within the turn."""

    place: int
    order: int
    at: int
    text: str
    style: str = ""


def timeline_rows(failure: FailedRun) -> Iterator[Row]:
    """The requests that prove the failure, or what a server got before it crashed, or else the last events."""
    run = failure.whole or failure.run
    check = failure.check
    finding = next(iter(check.violations), Finding(""))
    proof = [part for part in finding.evidence if isinstance(part, Operation)]
    heading = ""
    lines = set[Line]()
    if proof:
        turns = _turns_of(failure)
        some = f", {MOST_REQUESTS} of {len(proof)}" if len(proof) > MOST_REQUESTS else ""
        heading = f"Conflicting requests and replies{some}:"
        if settings_of(run.spec).workload.endswith("counter"):  # A sum cannot tell which add is missing.
            heading = "The incorrect read, and the most recent adds that it should include:"
        lines = {line for operation in finding.operations(MOST_REQUESTS) for line in _of_request(operation, turns)}
    elif check.name in (NO_CRASH, PROTOCOL, ASSERTIONS) and finding.nodes and finding.at is not None:
        heading = f"The last messages that {finding.nodes[0]} received and logged:"
        lines = {*_before_offence(finding.nodes[0], finding.at, _turns_of(failure))}
    elif check.name == LIVENESS and not failure.faults:
        heading = "The first request without a reply, and what its server received and logged next:"
        lines = {*_first_unanswered(run.spec.clients, _turns_of(failure))}
    yield Row("")
    if not lines:
        yield from map(Row, what_led(run if (finding.at or 0) > failure.run.until else failure.run, (check,)))
        return
    yield Row(heading, "heading")
    for line in sorted(lines):
        yield Row(f"  {line.at / SECOND:8.4f} s  {visible(line.text[:LONGEST_LINE])}", line.style)


def _turns_of(failure: FailedRun) -> list[Turn]:
    turns: list[Turn] = []

    def observe(seen: Observation) -> None:
        if type(seen) is Turn:
            turns.append(seen)

    replay(failure.whole or failure.run, observers=(observe,))
    return turns


def _of_request(operation: Operation, turns: list[Turn]) -> Iterator[Line]:
    """The request, its reply, and the last of what its server has got and logged in between."""
    sent = (
        (place, turn, effect.target, effect.message)
        for place, turn in enumerate(turns)
        if (turn.at, turn.node) == (operation.invoked_at, operation.client)
        for effect in turn.effects
        if type(effect) is Send and isinstance(effect.message, Message)
    )
    if (found := next(sent, None)) is None:
        return
    first, asking, server, request = found
    asks = f"{asking.node} sends to {server}: {_in_words(request)}"
    for place, turn in enumerate(turns[first:], first):
        if (turn.at, turn.node) == (operation.ended_at, asking.node) and (got := _received(turn)):
            yield Line(first, 0, asking.at, asks)
            yield from [*_of_server(server, turns, range(first, place), shows_all=False)][-MOST_BETWEEN:]
            yield Line(place, 0, turn.at, f"{got[0]} replies to {turn.node}: {_in_words(got[1])}")
            return
    yield Line(first, 0, asking.at, f"{asks} (no reply)")


def _first_unanswered(clients: tuple[str, ...], turns: list[Turn]) -> Iterator[Line]:
    """Without faults, no message is lost, so this is where a server has first got stuck."""
    of_clients = [(place, turn) for place, turn in enumerate(turns) if turn.node in clients]
    answered = {(turn.node, got[1].body.get("in_reply_to")) for _, turn in of_clients if (got := _received(turn))}
    for place, turn in of_clients:
        for effect in turn.effects:
            if type(effect) is not Send or not isinstance(request := effect.message, Message) or request.src:
                continue  # It is no request, or the reply of a service.
            if (turn.node, request.body.get("msg_id")) not in answered:
                yield Line(place, 0, turn.at, f"{turn.node} sends to {effect.target}: {_in_words(request)}")
                later = _of_server(effect.target, turns, range(place, len(turns)), shows_all=True)
                yield from islice(later, MOST_BETWEEN)
                return


def _before_offence(server: str, at: int, turns: list[Turn]) -> list[Line]:
    """The server's last turn may have a traceback, so it gets more lines."""
    lines = [line for line in _of_server(server, turns, range(len(turns)), shows_all=True) if line.at <= at]
    last = [line for line in lines if line.at == at]
    return [*lines[: len(lines) - len(last)][-MOST_BETWEEN:], *last[:1], *last[1:][-LONGEST_TRACEBACK:]]


def _of_server(server: str, turns: list[Turn], places: range, shows_all: bool) -> Iterator[Line]:
    """What it logs and gets in these turns. Unless it `shows_all`, the only messages are the replies of services."""
    for place in places:
        turn = turns[place]
        if turn.node != server:
            continue
        if (got := _received(turn)) and (shows_all or got[0] in SHARED_SERVICES):
            yield Line(place, 0, turn.at, f"  {server} receives {_in_words(got[1])} from {got[0]}", "faint")
        for order, effect in enumerate(turn.effects, 1):
            if type(effect) is Note and not effect.rule and effect.words is None:
                yield Line(place, order, turn.at, f"  {server} | {effect.text}", "faint")


def _received(turn: Turn) -> tuple[str, Message] | None:
    if type(turn.event) is Received and isinstance(message := turn.event.message, Message):
        return message.src or turn.event.source, message
    return None


def _in_words(message: Message) -> str:
    return Writer({}, shows_keys=True).message(message.body)
