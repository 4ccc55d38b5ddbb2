"""Reads Porcupine's `Operation` and `Event` records, as Go writes them in JSON.

Porcupine leaves inputs and outputs to each model. Those of its own examples are understood, which most tests copy: an
input has `op`, `key` and `value` (or `arg1` and `arg2`), and an output is the value or has it under `value`.
"""

from collections.abc import Iterable
from typing import Any

from playground.checks.histories.events import Events, Line, Remarks
from playground.checks.histories.values import BadLine, shown

FORMAT = "Porcupine's records"
OPERATION = {"input", "call"}
EVENT = {"kind", "value", "id"}
INPUT = {"op", "key", "value", "arg1", "arg2", "from", "to", "old", "new"}
OUTPUT = {"value", "ok", "exists", "unknown", "err", "error"}
CODES = {"kv": ("get", "put", "append"), "etcd": ("get", "put", "cas"), "register": ("put", "get")}
"""The operations by number in each of Porcupine's example models."""

Record = dict[str, Any]


def _fields(found: Record) -> Record:
    return {name.lower().replace("_", "").replace("-", ""): value for name, value in found.items()}


def is_porcupines(found: Any) -> bool:
    """Whether a decoded value is one of the two kinds of record."""
    names = _fields(found).keys() if isinstance(found, dict) else set()
    return "type" not in names and (names >= OPERATION or names >= EVENT)


def porcupine_events(records: Iterable[tuple[int, Any]], remarks: Remarks) -> Events:
    """The calls and returns in the order in which they happened. Raises BadLine."""
    remarks.format = FORMAT
    remarks.notes["Calls and returns are numbered in the order in which they happened; these are the lines."] = None
    marks: list[tuple[float, bool, int, Line]] = []
    for place, (number, record) in enumerate(_operations(records)):
        began = record.get("call")
        ended = record.get("return")
        if not isinstance(began, int | float) or not isinstance(ended, int | float | None):
            raise BadLine(number, '"Call" and "Return" must be numbers')
        if ended is not None and 0 < ended < began:
            raise BadLine(number, f"this operation returns at {ended}, before its call at {began}")
        call = _call(number, record, remarks)
        marks.append((began, False, place, call))
        if ended is not None and ended >= began:
            marks.append((ended, True, place, _return(number, call, record.get("output"))))
    # Porcupine's intervals are closed, so calls go before returns of the same time. Its clients may overlap themselves.
    processes: dict[int, Any] = {}
    busy = set()
    for number, (_, returns, place, line) in enumerate(sorted(marks, key=lambda mark: mark[:3]), 1):
        if returns:
            line.process = processes.pop(place)
            busy.discard(line.process)
        else:
            line.process = processes[place] = f"{line.process}@{number}" if line.process in busy else line.process
            busy.add(line.process)
        yield number, line


def _operations(records: Iterable[tuple[int, Any]]) -> list[tuple[int, Record]]:
    """The records as operations. The time of an event is its place."""
    operations: list[tuple[int, Record]] = []
    calls: dict[str, Record] = {}
    for place, (number, found) in enumerate(records, 1):
        if not is_porcupines(found):
            raise BadLine(number, "this is not one of Porcupine's records, as those before it are")
        record = _fields(found)
        name = shown(record.get("id"))
        if record.keys() >= OPERATION:
            operations.append((number, record))
        elif str(record["kind"]).lower() in ("false", "0", "call", "callevent") and name not in calls:
            calls[name] = record | {"input": record["value"], "call": place}
            operations.append((number, calls[name]))
        elif str(record["kind"]).lower() in ("true", "1", "return", "returnevent") and name in calls:
            calls.pop(name).update({"output": record["value"], "return": place})
        else:
            raise BadLine(number, f"the events with the id {name} are not one call and then one return")
    return operations


def _known(number: int, found: Record, names: set[str], what: str) -> Record:
    fields = _fields(found)
    if others := sorted(fields.keys() - names):
        raise BadLine(
            number, f"no model knows the field {shown(others[0])} of an {what}, only {', '.join(sorted(names))}"
        )
    return fields


def _call(number: int, record: Record, remarks: Remarks) -> Line:
    given = _known(number, record["input"], INPUT, "input") if isinstance(record["input"], dict) else {}
    f = given.get("op")
    if isinstance(f, int):
        model = "register" if isinstance(f, bool) else "etcd" if "arg1" in given else "kv"
        meanings = ", ".join(f"{code} is {name}" for code, name in enumerate(CODES[model]))
        remarks.notes[f"Operations are numbered as in Porcupine's {model} model: {meanings}."] = None
        f = dict(enumerate(CODES[model])).get(f)
    if not isinstance(f, str):
        raise BadLine(number, f'an input needs an "op" such as "get" or "put", and this is {shown(record["input"])}')
    f = f.lower()
    value = given.get("value", given.get("arg1"))
    if f == "cas":
        pairs = (("arg1", "arg2"), ("from", "to"), ("old", "new"))
        value = next(([given[old], given[new]] for old, new in pairs if old in given and new in given), value)
    client = record.get("clientid", 0)
    process = client if isinstance(client, int | str) else shown(client)
    return Line("invoke", process, f, given.get("key"), None if f in ("get", "read") else value)


def _return(number: int, call: Line, output: Any) -> Line:
    told = _known(number, output, OUTPUT, "output") if isinstance(output, dict) else {"value": output}
    if told.get("unknown") or told.get("err", told.get("error")) not in (None, "", "OK"):
        return Line("info", None, call.f, call.key, call.value)
    if call.f == "cas" and told.get("ok", told.get("value")) is False:
        return Line("fail", None, call.f, call.key, call.value, refused=True)
    if call.value is not None:
        return Line("ok", None, call.f, call.key, call.value)
    return Line("ok", None, call.f, call.key, told.get("value") if told.get("exists", True) else None)
