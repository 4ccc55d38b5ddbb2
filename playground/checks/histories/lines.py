"""Writes histories as JSON lines in Jepsen's format: one line for each invocation and one for each completion."""

from collections.abc import Iterable, Iterator
from typing import Any

import msgspec

from playground.checks.histories.history import Compound, NotDone, Operation, VerbatimOperation
from playground.checks.histories.values import NEMESIS


def write_lines(operations: Iterable[Operation], service: str = "") -> Iterator[str]:
    """The lines of a history, without line endings; `read_history` restores the same operations.

    An operation without an end gets no completion, unless its process goes on after a crash: then it gets an `info`.
    Positions become line numbers. With a `service`, each line names it.
    """
    events: list[tuple[int, bool, Operation]] = []
    for operation in operations:
        if operation.began != operation.ended:
            events.append((operation.began, False, operation))
        if operation.ended is not None:
            events.append((operation.ended, True, operation))
    events.sort(key=lambda event: event[0])
    abandoned: dict[object, Operation] = {}
    for _, ends, operation in events:
        yield from write_event(operation, ends, abandoned, service)


def write_event(operation: Operation, ends: bool, unfinished: dict[object, Operation], service: str) -> Iterator[str]:
    """Yield the lines for an invocation or a completion. Updates the `unfinished` operations, which are by process."""
    if operation.process in unfinished:
        yield _line(unfinished.pop(operation.process), True, service)
    if operation.ended is None:
        unfinished[operation.process] = operation
    yield _line(operation, ends, service)


def write_histories(histories: dict[str, tuple[Operation, ...]], not_done: Iterable[NotDone] = ()) -> Iterator[str]:
    """The lines of one history. With several services, each line has its `service`, and the services follow one
    another.

    Where a store keeps siblings, the value of a get's `ok` is the list of the values found, which may be empty. The
    last lines are the scenario's own commands that were refused or have an unknown outcome, under the nemesis process.
    """
    for service, operations in histories.items():
        yield from write_lines(operations, service if len(histories) > 1 else "")
    for command in not_done:
        told = {"process": NEMESIS, "type": "info", "f": command.outcome, "key": "", "value": command.command}
        yield msgspec.json.encode(told | {"error": command.reason, "time": command.at * 1_000}).decode()


def _line(operation: Operation, ends: bool, service: str) -> str:
    refused = ends and operation.outcome == "refused"
    value: Any = operation.argument
    is_verbatim = type(operation) is VerbatimOperation and operation.outcome == "ok"
    if ends and (operation.f == "get" or is_verbatim or operation.result is not None):
        value = operation.result
    at = operation.ended_at if ends else operation.invoked_at
    line: dict[str, Any] = {
        "process": operation.process,
        "type": ("fail" if refused else operation.outcome) if ends else "invoke",
        "f": operation.f,
        "key": operation.key,
        "value": _json(value),
    }
    if refused:
        line["refused"] = True
    if at is not None:
        line["time"] = at * 1_000
    if ends:
        line |= {name: _json(value) for name, value in operation.details}
    if service:
        line["service"] = service
    return msgspec.json.encode(line).decode()


def _json(value: Any) -> Any:
    if isinstance(value, tuple):
        return [_json(item) for item in value]
    return msgspec.Raw(value.text.encode()) if isinstance(value, Compound) else value
