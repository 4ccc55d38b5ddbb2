"""The requests of clients and their results: the history that a checker gets.

Positions (`began`, `ended`) order all invocations and completions and start at 1; times are only for display. A
recorder changes nothing in the world that it observes.
"""

from collections.abc import Iterable
from heapq import heappop, heappush
from typing import Protocol

from algorithms import kv
from algorithms.machine import Answer, Asked, Failed, Invoke, Ok, Received, Record, Unknown
from nodes.faults import Kill, PowerLoss, Restart
from nodes.observation import Booted, Crashed, Injected, Observation, Turn


class Compound(Record, frozen=True):
    """A JSON array or object as one value: its canonical text (sorted keys, whole numbers without a decimal point)."""

    text: str


Process = str | int | float
Key = str | int | float
Value = str | int | float | bool | Compound | None


Details = tuple[tuple[str, Value], ...]


class Operation(Record, frozen=True):
    """One operation of one client on one key.

    `f` is `get`, `put`, `cas` or `append`. `argument` is the value that is put or appended, (old, new) for a cas, and
    None for a get. `outcome` is `ok`; `fail` (certainly not done); `refused` (a cas that certainly found a value other
    than the old one); or `info` (done, not done, or still to be done). `result` is the value read by a get. `ended` is
    None while the end is unknown. Times are true time in microseconds, or None if they were not recorded.
    """

    process: Process
    f: str
    key: Key
    argument: Value | tuple[Value, Value]
    outcome: str
    result: Value
    began: int
    ended: int | None
    invoked_at: int | None = None
    ended_at: int | None = None
    details: Details = ()
    """What else is known of its end, by name: the `error`, the `node` that answered, versions, zxids. No checker needs
    it."""

    @property
    def client(self) -> str:
        """The node that has asked. One client may be several processes, such as `c1/2`."""
        return str(self.process).partition("/")[0]


class VerbatimOperation(Operation, frozen=True):
    """An operation for a user's own model. Its `f` means nothing to us, and `result` is the value of its `ok`."""


Argument = Value | tuple[Value, Value]


class OperationTranslator(Protocol):
    """Translates the requests and results of one kind of service into operations."""

    def call(self, command: Record) -> tuple[str, Key, Argument] | None:
        """The operation's `f`, key and argument; None for requests that are not part of a history."""

    def outcome(self, command: Record, result: Record) -> tuple[str, Value]:
        """The operation's `outcome` and `result`."""

    def details(self, command: Record, result: Record, message: Record) -> Details:
        """What the answer `message` says beyond the result, such as a version or a zxid."""
        return ()


class KvTranslator(OperationTranslator):
    """Reads the requests of a store with a single copy of the data."""

    def call(self, command: Record) -> tuple[str, Key, Argument] | None:
        if type(command) is kv.Get:
            return "get", command.key, None
        if type(command) is kv.Put:
            return "put", command.key, command.value
        if type(command) is kv.CompareAndSet:
            return "cas", command.key, (command.old, command.new)
        return ("append", command.key, command.value) if type(command) is kv.Append else None

    def outcome(self, command: Record, result: Record) -> tuple[str, Value]:
        """A compare-and-set answered with `Ok(False)` is `refused`."""
        if not isinstance(result, Ok):
            return without_result(result), None
        if type(command) is kv.CompareAndSet:
            return ("ok" if result.value else "refused"), None
        return "ok", result.value if type(command) is kv.Get else None


def without_result(result: Record) -> str:
    """The outcome of a request that did not succeed."""
    match result:
        case Failed():
            return "fail"
        case Unknown():
            return "info"
        case _:
            raise AssertionError(f"A client's request ends Ok, Failed or Unknown, not {result}.")


class _Open(Record, frozen=True):
    """An operation in progress: the request, its process, its position in the history and its invocation."""

    command: Record
    slot: int
    place: int
    begun: Operation


class HistoryRecorder:
    """Records the operations of `clients` on `service`. Attach it with `World.add_observer(recorder.observe)`.

    Concurrent operations of one client get separate processes: `c1/0`, `c1/1`. When a client crashes, the outcome of
    its open operations stays unknown.
    """

    def __init__(self, service: str, clients: Iterable[str], reading: OperationTranslator | None = None) -> None:
        self.service = service
        self._reading = reading or KvTranslator()
        self.clients = frozenset(clients)
        self._operations: list[Operation] = []
        self._open: dict[str, dict[int, _Open]] = {client: {} for client in sorted(self.clients)}
        self._idle: dict[str, list[int]] = {client: [] for client in self._open}
        """By client: a heap of the numbers of its processes that have no operation in progress."""
        self._position = 0

    @property
    def operations(self) -> tuple[Operation, ...]:
        """The history so far, ordered by invocation. Operations in progress are `info`."""
        return tuple(self._operations)

    def assume(self, command: Record) -> None:
        """Enter a command from before the run, which is in some log already. It may take effect or not."""
        call = self._reading.call(command)
        if call is not None:
            self._position += 1
            self._invoked(Operation(f"preset/{self._position}", *call, "info", None, self._position, None, 0))

    def observe(self, observation: Observation) -> None:
        if type(observation) is not Turn:
            self._forget_crashed(observation)
        elif observation.node in self.clients and observation.service == self.service:
            if type(event := observation.event) is Asked:
                self._begin(observation, event.request_id, event.command)
            for effect in observation.effects:
                if type(effect) is Invoke:
                    self._begin(observation, effect.request_id, effect.command)
                elif type(effect) is Answer:
                    self._end(observation, effect.request_id, effect.result)

    def _forget_crashed(self, observation: Observation) -> None:
        match observation:
            case Injected(_, Kill(node) | PowerLoss(node) | Restart(node)) | Crashed(_, node) | Booted(_, node):
                if node in self.clients:
                    self._open[node].clear()
                    self._idle[node].clear()

    def _begin(self, turn: Turn, request_id: int, command: Record) -> None:
        call = self._reading.call(command)
        if call is None:
            return
        under_way = self._open[turn.node]
        idle = self._idle[turn.node]
        slot = heappop(idle) if idle else len(under_way)
        if request_id in under_way:  # The operation that had this id before can never end.
            heappush(idle, under_way[request_id].slot)
        self._position += 1
        f, key, argument = call
        process = f"{turn.node}/{slot}"
        begun = Operation(process, f, key, argument, "info", None, self._position, None, turn.at)
        under_way[request_id] = _Open(command, slot, self._invoked(begun), begun)

    def _invoked(self, operation: Operation) -> int:
        """Keep an operation that has just started, and return its place. A subclass may keep it in another form."""
        self._operations.append(operation)
        return len(self._operations) - 1

    def _completed(self, place: int, operation: Operation) -> None:
        """Replace the operation at this place by its completion."""
        self._operations[place] = operation

    def _end(self, turn: Turn, request_id: int, result: Record) -> None:
        opened = self._open[turn.node].pop(request_id, None)
        if opened is None:
            return
        self._position += 1
        heappush(self._idle[turn.node], opened.slot)
        begun = opened.begun
        outcome, value = self._reading.outcome(opened.command, result)
        completed = Operation(
            begun.process,
            begun.f,
            begun.key,
            begun.argument,
            outcome,
            value,
            begun.began,
            self._position,
            begun.invoked_at,
            turn.at,
            self._details(turn, opened.command, result),
        )
        self._completed(opened.place, completed)

    def _details(self, turn: Turn, command: Record, result: Record) -> Details:
        """Why it failed or is unknown, and which server answered what."""
        error = (("error", result.reason),) if type(result) is Failed or type(result) is Unknown else ()
        event = turn.event
        if type(event) is not Received:
            return error
        return *error, ("node", event.source), *self._reading.details(command, result, event.message)


class NotDone(Record, frozen=True):
    """A command of the scenario that was `refused`, or whose outcome is unknown, with the reason."""

    line: int
    command: str
    at: int
    outcome: str
    reason: str

    def __str__(self) -> str:
        what = "refused" if self.outcome == "refused" else "outcome unknown"
        return f"{self.command} ({what}): {self.reason}"
