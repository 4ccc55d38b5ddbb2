"""The clients of one run. Each stays with one server and waits for its reply for ever, so a run takes as many as it
needs. That is the most that a workload promises to a node, and a node may rely on all of it."""

from __future__ import annotations

from collections import Counter
from typing import Any, NamedTuple

from algorithms.machine import Answer, Asked, Event, Failed, Record, Send, Started, Unknown
from algorithms.maelstrom.protocol import encode
from nodes.observation import Turn
from playground.checks.histories.history import HistoryRecorder
from playground.systems.maelstrom.client import Call, ClientLives, MaelstromClient, WindDown
from playground.systems.maelstrom.settings import SERVICES_NODE, Setup
from playground.systems.maelstrom.workloads import MaelstromReading, is_refusal, json_of, positions_after

NAMES = (*(f"c{number}" for number in range(1, 41)), SERVICES_NODE)
READ, WRITE, CAS = "read", "write", "cas"
FIRST_VALUE = 101
"""Values are larger than terms and indexes, so that a story cannot confuse them."""


class Request(NamedTuple):
    """A request in terms that fit every workload. The details depend on the answers so far, so that it stays a valid
    request when steps before it are removed. No two write the same `value`."""

    kind: str
    key: int
    value: int
    parts: tuple[tuple[str, int, int], ...] = ()
    """The kind, key and value of each step of a transaction."""


class Caller:
    """A client, and what its answers have told it."""

    def __init__(self, name: str, server: str, nodes: tuple[str, ...], setup: Setup) -> None:
        self.name, self.server = name, server
        self.machine: MaelstromClient = ClientLives(name, nodes, setup)()
        self.machine.handle(Started(), 0)
        self.call: Call | None = None
        """The request in progress."""
        self.outcome: Record | None = None
        """That of its last request, once it has ended."""
        self.may_hold_lock = False
        self.positions: dict[str, int] = {}


class Clients:
    """All of them, with their history."""

    def __init__(self, service: str, nodes: tuple[str, ...], setup: Setup) -> None:
        self._service, self._nodes, self._setup = service, nodes, setup
        self._workload = setup.settings.workload
        self.callers: dict[str, Caller] = {}
        self.history = HistoryRecorder(service, NAMES, MaelstromReading())
        self._requests = 0
        self._values: dict[Any, Any] = {}
        """By key: the value that was read or written last."""
        self.newest: object = None
        """The value that an answer has last shown to be stored."""
        self.made: Counter[str] = Counter()
        self.succeeded: Counter[str] = Counter()
        """Both count requests by type."""
        self.is_over = False
        """Whether reads count as final."""

    def named(self, name: str, server: str = "") -> Caller:
        """The client of this name, which boots when it is first needed."""
        if name not in self.callers:
            self.callers[name] = Caller(name, server, self._nodes, self._setup)
        return self.callers[name]

    def begin(self, server: str, request: Request, now: int) -> tuple[Caller, Record] | None:
        """Let a client of this server make the request. Returns it with its message; None if no client can."""
        caller = self._free(server, request)
        if caller is None:
            return None
        if self.is_over:
            caller.machine.handle(Asked(0, WindDown()), now)
        self._requests += 1
        caller.call, caller.outcome = Call(server, *self._words(caller, request)), None
        self.made[caller.call.request] += 1
        return caller, self.turn(caller, Asked(self._requests, caller.call), now)[0].message

    def _free(self, server: str, request: Request) -> Caller | None:
        releases = self._workload == "lock" and request.kind == READ
        for each in self.callers.values():
            if each.server == server and each.call is None and each.may_hold_lock == releases:
                return each
        count = len(self.callers) - (SERVICES_NODE in self.callers)
        return None if releases or NAMES[count] == SERVICES_NODE else self.named(NAMES[count], server)

    def turn(self, caller: Caller, event: Event, now: int) -> list[Send]:
        """Give a client its turn. Returns what it sends."""
        effects = caller.machine.handle(event, now)
        self.history.observe(Turn(now, caller.name, self._service, event, tuple(effects)))
        for each in effects:
            if type(each) is Answer:
                self._learn(caller, each.result)
        return [each for each in effects if type(each) is Send]

    def _learn(self, caller: Caller, outcome: Record) -> None:
        call, caller.call, caller.outcome = caller.call, None, outcome
        assert call is not None, "Only a request is answered."
        if call.request == "acquire":
            caller.may_hold_lock = not isinstance(outcome, Failed) and not is_refusal(outcome)
        if isinstance(outcome, Failed | Unknown):
            return
        self.succeeded[call.request] += 1
        if call.request == "release":
            caller.may_hold_lock = False
        elif call.request == "poll":
            caller.positions |= positions_after(json_of(outcome))
        elif call.request == "send":
            self.newest = call.second
        elif self._workload == "lin-kv" and not is_refusal(outcome):
            value = self._values[call.first] = call.third or call.second or json_of(outcome)
            self.newest = value or self.newest

    def _words(self, caller: Caller, request: Request) -> tuple[Any, ...]:
        """The type and the fields of the request, as the command `rpc` takes them."""
        kind, key, value, parts = request
        match self._workload:
            case "lin-kv" if kind == CAS:
                seen = self._values.get(key)
                return CAS, key, seen if type(seen) is int else 0, value
            case "lin-kv":
                return (READ, key) if kind == READ else (WRITE, key, value)
            case "txn-list-append" | "txn-rw-register":
                write = "append" if self._workload == "txn-list-append" else "w"
                steps = parts or ((kind, key, value),)
                return "txn", encode([("r", key, None) if f == READ else (write, key, new) for f, key, new in steps])
            case "kafka":
                return _of_logs(caller, request)
            case "lock":
                return ("release" if kind == READ else "acquire",)
            case "unique-ids":
                return ("generate",)
            case "echo":
                return "echo", f"Please echo {value}"
            case _ if kind == READ:
                return (READ,)
            case "g-counter" | "pn-counter":
                return "add", 1 + value % 4 if self._workload == "g-counter" else (value % 4 + 1) * (-1) ** (value % 3)
            case _:
                return "add" if self._workload == "g-set" else "broadcast", value


def _of_logs(caller: Caller, request: Request) -> tuple[Any, ...]:
    key, position = str(request.key), caller.positions.get(str(request.key), 0)
    if request.kind == WRITE:
        return "send", key, request.value
    if request.kind == READ:
        return "poll", encode({key: position if request.value % 2 else 0})
    if position and request.value % 3:
        return "commit_offsets", encode({key: position - 1})
    return "list_committed_offsets", encode([key])
