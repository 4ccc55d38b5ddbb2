"""Pairs the invocations and completions of a history into operations.

Events are in the order in which they happened; `time` (nanoseconds) must not contradict it. The invocation carries the
arguments (a cas as [old, new]), and the `ok` carries the result. A process performs one operation at a time. After an
`info` its operation stays open for ever, and the process may continue under the same name or a new one. Violations of
these rules are refused with the number of the line. Only transactions may overlap, if their steps tell them apart.

| the file has | result |
| --- | --- |
| a field that no model uses, or a line that is not an event | a note |
| a misnamed field, such as `val` for `value`, or a damaged event | refused |
| both the keyword `:a` and the string `"a"` as values | refused |
| a `time` that steps back slightly, as between Jepsen's threads | a note; the order of the file counts |
| a `time` or `index` that contradicts the order of the file, as in concatenated logs | refused without `--order` |
| a write of 1 whose `ok` has the value 2 | refused without `--ignore-write-results` |
| a write whose `ok` has another kind of value | a note; the `invoke`'s counts, unless reads return that of the `ok` |
| a transaction whose `ok` has different steps from its `invoke` | the anomaly `altered-steps` |
"""

from collections import defaultdict
from functools import lru_cache
from sys import intern
from typing import Any, BinaryIO

import msgspec

from playground.checks.histories.chronology import LATEST, Chronology, in_order_of
from playground.checks.histories.encodings import text_lines
from playground.checks.histories.events import Events, Line, Remarks
from playground.checks.histories.formats import detect
from playground.checks.histories.history import Argument, Details, Key, Operation, Process, Value
from playground.checks.histories.stores import StoreFacts
from playground.checks.histories.values import NEMESIS, NO_KEY, BadLine, as_argument, as_key, as_value, plain, shown
from playground.io import brief, nearest, tick

TYPES = ("invoke", "ok", "fail", "info")
WRITES = frozenset(("put", "write", "cas", "append"))
FINAL = ("final", True)
"""The detail of a read at the end of a test."""
REBALANCED = ("rebalanced", True)
"""The detail of a poll during which partitions changed hands."""
REWOUND = ("seek-to-beginning?", True)
"""The detail of an assignment that starts from the beginning."""
OF_LOGS = frozenset(("send", "poll", "txn"))
"""Operations whose completion may tell offsets although they did not succeed."""
OF_COMMITS = frozenset(("commit_offsets", "list_committed_offsets"))
"""Operations for which it matters which server answered."""
OFFSETS = "offsets"
"""The name of the detail that says where a poll asked to begin."""


class History(msgspec.Struct):
    """The operations of each service, ordered by invocation. Events without a service belong to the service "".

    Positions are line numbers. `notes` say what was taken for what, and `stated` what the file says about its test.
    """

    format: str
    services: dict[str, list[Operation]]
    notes: list[str]
    stated: StoreFacts = StoreFacts()


def read_history(
    source: BinaryIO, name: str, only: str | None = None, order: str | None = None, verbatim: bool = False
) -> History:
    """The history in a file of any format; with `only`, just that service. Raises BadInput, mostly as BadLine.

    `order` is `time` or `index` to sort the events by that field, or `file` to disregard both. With `verbatim`, the
    result of a write is kept even if it only repeats the invocation.
    """
    remarks = Remarks()
    format, events = detect(text_lines(source, name, remarks.notes), remarks)
    if order in ("time", "index"):
        events = in_order_of(order, events, remarks)
    return paired(format, events, only, remarks, order is not None, verbatim)


def paired(
    format: str,
    events: Events,
    only: str | None = None,
    remarks: Remarks | None = None,
    trusts_order: bool = False,
    verbatim: bool = False,
) -> History:
    """The history of numbered events. Raises BadLine."""
    reader = _Reader(verbatim)
    remarks = remarks or Remarks()
    skipped = 0
    for number, line in events:
        tick()
        if line.process == NEMESIS:
            skipped += 1
        elif only is None or line.service == only:
            try:
                reader.take(number, line)
            except RecursionError:
                raise BadLine(number, "its value is nested too deeply") from None
    notes = [*remarks.sentences(), *reader.notes]
    for service, operations in () if trusts_order else reader.operations.items():
        notes += reader.chronologies[service].notes(operations)
    if skipped:
        notes.append(f"Events of the nemesis are skipped: {skipped:,}.")
    return History(remarks.format or format, reader.operations, notes, remarks.stated)


class _Reader:
    def __init__(self, verbatim: bool) -> None:
        self._writes = frozenset[str]() if verbatim else WRITES
        self.operations: dict[str, list[Operation]] = {}
        self.notes: dict[str, None] = {}
        self.chronologies: defaultdict[str, Chronology] = defaultdict(Chronology)
        self._open: dict[tuple[str, Process], int] = {}
        """By service and process, the place of the operation in progress. A client can have one on each service."""
        self._overtaken: dict[tuple[str, Process], dict[Value, int]] = {}
        """By their steps: open transactions whose process has begun another."""
        self._names: dict[Key, Key] = {}
        """One object for each key and process, however often it occurs."""
        self._number = self._position = 0
        self._micros: int | None = None
        self._details: Details = ()
        """Like the three before it, of the event that is being taken."""
        self._has_processes = False

    def take(self, number: int, line: Line) -> None:
        self._number = number
        if number <= self._position:
            number = self._position + 1
            self.notes["Several events share a line; they are numbered as if each had its own."] = None
        self._position = number
        process = line.process
        if process is None:
            process = self._only_process()
        else:
            self._has_processes = True
        f = line.f or self._implied_f(line)
        time = line.time
        chronology = self.chronologies[line.service]
        if time is not None:
            chronology.times.add(number, time)
        if line.index is not None:
            chronology.indexes.add(number, line.index)
        self._micros = int(time // 1_000) if time is not None and 0 <= time < LATEST else None
        is_marked = line.final or line.is_final or line.rebalances or line.offsets or line.rewinds
        self._details = _details(line) if is_marked else ()
        if f in OF_COMMITS and line.node is not None:
            self._details += (("node", as_value(line.node)),)
        if line.type == "invoke":
            self._invoke(line, process, f)
        else:
            self._complete(line, process, f)

    def _bad(self, what: str) -> BadLine:
        return BadLine(self._number, what)

    def _only_process(self) -> Process:
        if self._has_processes:
            raise self._bad('"process" is missing')
        self.notes["Events without a process are taken to be of process 0."] = None
        return 0

    def _implied_f(self, line: Line) -> str:
        if not isinstance(line.value, list):
            raise self._bad('"f" is missing')
        return "txn"

    def _invoke(self, line: Line, process: Process, f: str) -> None:
        operations = self.operations.setdefault(line.service, [])
        place = self._open.setdefault((line.service, process), len(operations))
        if place < len(operations) or self._overtaken:
            place = self._overtake(line, process, f, place)
        if place < len(operations):
            earlier = f"{brief(operations[place].f)} of line {operations[place].began}"
            raise self._bad(f"process {shown(process)} invokes {brief(f)} while its {earlier} is open")
        if line.value is msgspec.UNSET and f in self._writes:
            raise self._bad(f'an invocation of {f} needs a "value"')
        key = as_key(line.key)
        names = self._names
        operation = Operation(
            names.setdefault(process, process),
            intern(f),
            names.setdefault(key, key),
            None if line.value is msgspec.UNSET else as_argument(f, line.value),
            "info",
            None,
            self._position,
            None,
            self._micros,
            None,
            self._details,
        )
        operations.append(operation)

    def _overtake(self, line: Line, process: Process, f: str, place: int) -> int:
        """Set the open transaction aside, if there is one. Returns the place of the operation that is open then."""
        who = (line.service, process)
        operations = self.operations[line.service]
        steps = _asked(f, line.value)
        if steps in self._overtaken.get(who, ()):
            return self._overtaken[who][steps]
        if steps is None or place == len(operations):
            return place
        call = operations[place]
        if (earlier := _asked(call.f, plain(call.argument))) in (None, steps):
            return place
        self.notes["A transaction that is open when its process begins another counts as a process of its own."] = None
        operations[place] = msgspec.structs.replace(call, process=f"{process}@{call.began}")
        self._overtaken.setdefault(who, {})[earlier] = place
        self._open[who] = len(operations)
        return len(operations)

    def _close_by_steps(self, line: Line, process: Process, f: str) -> int:
        """The place of the transaction that ends, of a process that has had several open."""
        who = (line.service, process)
        steps = _asked(f, line.value)
        if steps in self._overtaken[who]:
            return self._overtaken[who].pop(steps)
        place = self._open.pop(who, None)
        if place is None or steps != _asked(f, plain(self.operations[line.service][place].argument)):
            raise self._bad(f"transactions of process {shown(process)} overlap, and no open one has these steps")
        return place

    def _complete(self, line: Line, process: Process, f: str) -> None:
        if line.type not in TYPES:
            hint = nearest(line.type, TYPES)
            raise self._bad(f'"type" is {shown(line.type)}, and it must be invoke, ok, fail or info{hint}')
        who = line.service, process
        overlaps = self._overtaken and self._overtaken.get(who)
        place = self._close_by_steps(line, process, f) if overlaps else self._open.pop(who, None)
        if place is None:
            self._complete_alone(line, process, f)
            return
        operations = self.operations[line.service]
        call = operations[place]
        if f != call.f or (line.key != call.key and line.key is not None and as_key(line.key) != call.key):
            raise self._bad(
                f"process {shown(process)} ends {_named(f, as_key(line.key))}, "
                f"but began {_named(call.f, call.key)} in line {call.began}"
            )
        operations[place] = Operation(
            call.process,
            call.f,
            call.key,
            call.argument,
            "refused" if line.refused and line.type == "fail" and f == "cas" else intern(line.type),
            self._result(line, call),
            call.began,
            self._position,
            call.invoked_at,
            self._micros,
            call.details + self._details,
        )

    def _complete_alone(self, line: Line, process: Process, f: str) -> None:
        """Elle accepts transactions without invocations. Such an operation has one position for both of its ends."""
        if f == "txn":
            self.notes["A transaction without an invocation may have begun at any earlier time."] = None
            self._invoke(line, process, f)
            self._complete(line, process, f)
        elif line.type == "info" and f not in WRITES:
            self.notes["Events of the type info that complete nothing are skipped."] = None
        else:
            raise self._bad(f"process {shown(process)} ends a {brief(f)} ({line.type}) and has none open")

    def _result(self, line: Line, call: Operation) -> Value:
        f = call.f
        if line.type != "ok":
            told = as_value(line.value) if f in OF_LOGS and _has_steps_of_logs(line.value) else None
            return None if told == call.argument else told
        if f in self._writes:  # Its result is only kept if it says something else than the invocation.
            is_echo = line.value is msgspec.UNSET or as_argument(f, line.value) == call.argument
            return None if is_echo else as_value(line.value)
        if line.value is not msgspec.UNSET:
            return as_value(line.value)
        if f in ("get", "read"):
            raise self._bad(f'an ok of a {f} needs the "value" that was read (null if the key was never written)')
        return None


def _named(f: str, key: Key) -> str:
    return brief(f) if key == NO_KEY else f"{brief(f)} of {shown(key)}"


def _asked(f: str, value: Any) -> Value:
    """The steps of a transaction on lists or registers, without what it read. None for anything else."""
    steps: list[Any] = value if f == "txn" and isinstance(value, list) else [None]
    if not all(isinstance(step, list) and step and step[0] in ("r", "w", "append") for step in steps):
        return None
    return as_value([step[:2] if step[0] == "r" else step for step in steps])


def _has_steps_of_logs(value: Any) -> bool:
    return isinstance(value, list) and any(
        isinstance(step, list) and step[:1] in (["send"], ["poll"]) for step in value
    )


def _details(line: Line) -> Details:
    details: Details = (FINAL,) if line.final or line.is_final else ()
    if isinstance(line.offsets, dict):
        details += ((OFFSETS, as_value(line.offsets)),)
    return details + ((REBALANCED,) if line.rebalances else ()) + ((REWOUND,) if line.rewinds else ())


# ---------------------------------------------------------------- keys in values


def has_keys_in_values(operations: list[Operation]) -> bool:
    """Whether every value is a pair [key, value], as `jepsen.independent` writes them.

    Pairs of plain values do not prove it, since they may be the values themselves. A read's [key, null] does, unless
    every read returns a list that is not a pair.
    """
    proved = False
    if any(operation.key != NO_KEY for operation in operations):
        return False
    for f, argument in {(operation.f, operation.argument) for operation in operations}:
        pair: Any = plain(argument)
        if not _is_pair(pair) or (f == "cas" and not _is_pair(pair[1])):
            return False
        if f not in WRITES and isinstance(pair[0], list) and pair[1] is not None:  # A transaction's two steps.
            return False
        proved = proved or pair[1] is None or isinstance(pair[1], list)
    read = (
        [operation.result for operation in operations if operation.f == "read" and operation.outcome == "ok"]
        if proved
        else []
    )
    return any(_is_pair(result) or not isinstance(result, list) for result in map(plain, read)) if read else proved


def take_keys_from_values(operations: list[Operation]) -> None:
    """Split each pair into the operation's key and value, in place. Raises BadLine."""
    halves = lru_cache(maxsize=1 << 16)(_halves)
    for place, operation in enumerate(operations):
        key, argument = halves(operation.f, operation.argument)
        same_key, result = (key, None) if operation.result is None else halves("", operation.result)
        if same_key is None and operation.f in WRITES:  # An acknowledgement such as "OK".
            result = operation.result
        elif same_key != key:
            raise BadLine(
                operation.ended or 0, f"the value must be [{shown(key)}, result], not {shown(plain(operation.result))}"
            )
        operations[place] = msgspec.structs.replace(operation, key=key, argument=argument, result=result)


def _halves(f: str, value: Argument) -> tuple[Key | None, Argument]:
    pair = plain(value)
    return (as_key(pair[0]), as_argument(f, pair[1])) if _is_pair(pair) else (None, None)


def _is_pair(value: Any) -> bool:
    return value.__class__ is list and len(value) == 2
