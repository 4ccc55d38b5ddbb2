"""The write that a stale read has missed, and how far it came on its way to the server that answered.

The write is followed by its value, which is looked for in the messages. So this works for every system that sends
values as they are, and needs nothing from its code.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Any

import msgspec

from playground.checks import Finding, HistoryRecorder, Operation, plain
from playground.debugger.why.absence import MissingMessages, fates, stopped_by
from playground.debugger.why.graph import Graph, Point
from playground.debugger.why.roles import DOWN
from playground.io import brief
from playground.system_api import system_of
from playground.text import fields_of, format_value, join_with_and, json_text

READS = ("get", "read")
COUNTER_FIELD = re.compile(
    r"(^|_)(id|key|from|old|in_reply_to)$|term|index|seq|offset|ballot|round|epoch|version|count|time|clock|commit|slot"
    r"|number|length|life|^[nrw]$"
)
"""Names of fields whose numbers belong to a protocol, and are not what a client has written."""
DISTINCTIVE = 4
"""A text of this many characters is taken for the write's value in any field."""


def missed_write(graph: Graph, finding: Finding, service: str) -> Iterator[MissingMessages]:
    """If the finding is about a read that lacks an acknowledged write: what became of that write, newest first."""
    proof = [item for item in finding.evidence if isinstance(item, Operation)]
    operations = proof or _history(graph, finding, service)
    read = next(
        (operation for operation in operations if operation.f in READS and operation.ended_at == finding.at), None
    )
    if read is None:
        return
    missed = [
        operation
        for operation in operations
        if _is_missed(operation, read) and (proof or _is_named(operation, finding))
    ]
    seen = [operation.began for operation in operations if operation.f not in READS and _shows(read, operation)]
    if not isinstance(plain(read.result), list):  # A later write, which the read has seen, may have replaced it.
        missed = [
            operation
            for operation in missed
            if operation.f == "append" or (operation.ended or 0) > max(seen, default=0)
        ]
    if not missed:
        return
    write = max(missed, key=lambda operation: operation.ended or 0)
    begun, done = (_turn(graph, write.client, service, at) for at in (write.invoked_at, write.ended_at))
    answered = _turn(graph, read.client, service, read.ended_at)
    if begun is None or done is None or answered is None:  # The write is older than the graph.
        return
    acknowledger = done.received.sender if done.received else None
    what = f"{write.client}'s write of {_written(write)}"
    how = f"{acknowledger.node} acknowledged" if acknowledger else "was acknowledged"
    yield MissingMessages(f"the read missed {what}, which {how} here", done, said=f"{what} is acknowledged.")
    if acknowledger is not None and answered.received is not None:
        yield from _way(graph, write, begun, acknowledger, answered.received.sender)


def _history(graph: Graph, finding: Finding, service: str) -> tuple[Operation, ...]:
    spec = graph.recording.spec
    kind = next((service_spec.kind for service_spec in spec.services if service_spec.name == service), None)
    if kind is None or not any(node in spec.clients for node in finding.nodes):
        return ()
    recorder = HistoryRecorder(service, spec.clients, system_of(kind).requests.reading)
    for point in graph.between(0, finding.at or 0):
        if point.turn is not None:
            recorder.observe(point.turn)
    return recorder.operations


def _turn(graph: Graph, client: str, service: str, at: int | None) -> Point | None:
    points = graph.between(at, at) if at is not None else ()
    return next((point for point in points if (point.node, point.service) == (client, service) and point.turn), None)


# ---------------------------------------------------------------- operations


def _value(write: Operation) -> Any:
    """What it writes. The argument of a compare-and-set is the old value and the new one."""
    return plain(write.argument[-1] if isinstance(write.argument, tuple) else write.argument)


def _written(write: Operation) -> str:
    key = f" to {brief(str(write.key))}" if write.key != "" else ""
    return f"{brief(format_value(_value(write)))}{key}"


def _is_missed(write: Operation, read: Operation) -> bool:
    """Whether it was acknowledged before the read began, and the read does not show it."""
    if write.f in READS or write.outcome != "ok" or _value(write) is None or (write.ended or 0) > read.began:
        return False
    return write.key == read.key and not _shows(read, write)


def _shows(read: Operation, write: Operation) -> bool:
    value = _value(write)
    result = plain(read.result)
    is_part = write.f == "append" and isinstance(result, str) and str(value) in result
    return write.key == read.key and (is_part or value == result or (isinstance(result, list) and value in result))


def _is_named(write: Operation, finding: Finding) -> bool:
    """Whether the finding may be about this write. One that names no value is about any that its read lacks."""
    return not finding.missed or str(_value(write)) in finding.missed


# ---------------------------------------------------------------- the way of a value


def _way(graph: Graph, write: Operation, begun: Point, acknowledged: Point, answer: Point) -> Iterator[MissingMessages]:
    """Why the server that gave the `answer` did not have the write, or that it had it.

    Of the client's tries only the one that succeeded counts. Another server may have got one, and refused it.
    """
    server = answer.node
    clients = graph.recording.spec.clients
    turns = [point for point in graph.points[begun.number : answer.number] if point.service == answer.service]
    carrying = [flight for turn in turns for flight in turn.sent if _carries(flight.message, write)]
    tries = [
        flight.receiver for flight in carrying if flight.sender.node in clients and flight.target == acknowledged.node
    ]
    taken = [attempt for attempt in tries if attempt and attempt.number <= acknowledged.number]
    if not taken:
        return
    passed_on = [flight for flight in carrying if flight.sender.node not in (*clients, flight.target)]
    passed_on = [flight for flight in passed_on if flight.target not in clients]
    receipts = (flight.receiver for flight in passed_on if flight.receiver and flight.receiver.number <= answer.number)
    holders: dict[str, Point] = {}
    for point in (taken[-1], *sorted(receipts, key=lambda receipt: receipt.number)):
        holders.setdefault(point.node, point)
    if server in holders:
        yield from _after_receiving(graph, holders[server], answer)
        return
    reached = join_with_and(sorted(holders))
    said = f"The write of {_written(write)} reaches only {reached} before {server} responds to the read."
    yield MissingMessages(f"the write had reached only {reached} when {server} responded", taken[-1], said=said)
    coming = [flight for flight in passed_on if flight.target == server]
    yield from fates(graph, coming, answer.at)
    if not coming:
        sender = next((flight.sender for flight in passed_on if flight.sender.node == acknowledged.node), taken[-1])
        yield MissingMessages(f"no server sent the value to {server}; {sender.node} could have sent it here:", sender)
        yield MissingMessages(str(sender), sender)
        later = (
            flight
            for turn in turns
            if turn.node == sender.node and turn.number >= sender.number
            for flight in turn.sent
        )
        yield from fates(graph, [flight for flight in later if flight.target == server and flight.loss], answer.at)


def _after_receiving(graph: Graph, receipt: Point, answer: Point) -> Iterator[MissingMessages]:
    server = answer.node
    starts = (point for point in graph.points[receipt.number : answer.number] if point.node == server and point.is_boot)
    boot = next(starts, None)
    if boot is None:
        said = f"{server} receives the write, but its response to the read will not include it."
        yield MissingMessages(
            f"{server} had received the write in {receipt.received}, but its response did not include it",
            receipt,
            said=said,
        )
    else:
        yield MissingMessages(
            f"{server} had received the write in {receipt.received}", receipt, said=f"{server} receives the write."
        )
        fault = stopped_by(graph, server, boot.at - 1, DOWN, boot.service)
        yield MissingMessages(
            f"{server} has restarted since then",
            boot,
            fault,
            said=f"{server} restarts and recovers its state from disk.",
        )


def _carries(message: object, write: Operation) -> bool:
    """A number such as 2 is in most messages, so it counts only outside counters, and together with its key."""
    value = _value(write)
    leaves = list(_leaves(message, ""))
    names = [name for name, leaf in leaves if type(leaf) is type(value) and leaf == value]
    if isinstance(value, str) and len(value) >= DISTINCTIVE:
        return bool(names)
    key = str(write.key)
    has_key = not key or any(key in (name, str(leaf)) for name, leaf in leaves)
    return has_key and any(name == key or not COUNTER_FIELD.search(name) for name in names)


def _leaves(value: object, name: str) -> Iterator[tuple[str, object]]:
    """The plain values inside a message, each with the name of the nearest field around it."""
    if (text := json_text(value)) is not None:
        value = msgspec.json.decode(text)
    parts = value if isinstance(value, Mapping) else fields_of(value)
    if parts:
        for field, part in parts.items():
            yield from _leaves(part, str(field))
    elif isinstance(value, tuple | list):
        for item in value:
            yield from _leaves(item, name)
    else:
        yield name, value
