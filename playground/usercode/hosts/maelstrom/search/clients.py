"""The clients of one run of a search.

Each stays with one server and waits for its reply as long as there are faults, so a run takes as many as it needs.
That is the most that a workload promises to a node, and a node may rely on all of it.
"""

from collections import Counter
from operator import attrgetter
from random import Random
from typing import Any, NamedTuple

from algorithms.machine import Answer, Asked, Event, Failed, Record, Send, Started, Unknown
from algorithms.maelstrom.protocol import OWN, encode
from nodes.observation import Turn
from playground.checks import HistoryRecorder
from playground.usercode.hosts.maelstrom.client import Call, ClientLives, MaelstromClient, WindDown
from playground.usercode.hosts.maelstrom.retrying import Words, is_served, own_words
from playground.usercode.hosts.maelstrom.rules.declared import declared_in
from playground.usercode.hosts.maelstrom.settings import SERVICES_NODE, Setup
from playground.usercode.hosts.maelstrom.shared import Shared
from playground.usercode.hosts.maelstrom.workloads import MaelstromTranslator, is_refusal, json_of, positions_after

NAMES = (*(f"c{number}" for number in range(1, 41)), SERVICES_NODE)
READ = "read"
WRITE = "write"
CAS = "cas"
FIRST_VALUE = 101
"""Values are larger than terms and indexes, so that a story cannot confuse them."""
_LAST_REQUEST = attrgetter("last_request")


class Request(NamedTuple):
    """A request in terms that fit every workload. No two write the same `value`.

    The details depend on the answers so far, so that it stays a valid request when steps before it are removed.
    """

    kind: str
    key: int
    value: int
    parts: tuple[tuple[str, int, int], ...] = ()
    """The kind, key and value of each step of a transaction."""
    may_give_up: bool = False
    """Whether a client that still waits for an answer may give up, and make this request instead."""


class Caller:
    """A client, and what its answers have told it."""

    def __init__(self, name: str, server: str, nodes: tuple[str, ...], setup: Setup, shared: Shared) -> None:
        self.name = name
        self.server = server
        self.machine: MaelstromClient = ClientLives(name, nodes, setup, shared)()
        self.machine.handle(Started(), 0)
        self.call: Call | None = None
        """The request in progress."""
        self.outcome: Record | None = None
        """The outcome of its last request, once that has ended."""
        self.last_request = 0
        """The number of that request among those of all clients."""
        self.may_hold_lock = False
        self.positions: dict[str, int] = {}


class Clients:
    """All clients of a run, with their history."""

    def __init__(self, service: str, nodes: tuple[str, ...], setup: Setup, shared: Shared) -> None:
        self._service = service
        self._nodes = nodes
        self._setup = setup
        self._shared = shared
        self._workload = setup.settings.workload
        self.callers: dict[str, Caller] = {}
        self.history = HistoryRecorder(service, NAMES, MaelstromTranslator())
        self._requests: list[tuple[Request, Call]] = []
        self._values: dict[Any, Any] = {}
        """By key: the value that was read or written last."""
        self.newest: object = None
        """The value that an answer has last shown to be stored."""
        self.made: Counter[str] = Counter()
        self.succeeded: Counter[str] = Counter()
        """Both count requests by type."""
        self.worked: Counter[tuple[str, int]] = Counter()
        """The requests that were served, by kind and key."""
        self.last_value = FIRST_VALUE - 1
        self.has_given_up = False
        """Whether a client has stopped waiting for an answer."""
        self.is_over = False
        """Whether reads count as final."""

    @property
    def last_call(self) -> Call | None:
        return self._requests[-1][1] if self._requests else None

    def named(self, name: str, server: str = "") -> Caller:
        """The client of this name, which boots when it is first needed."""
        if name not in self.callers:
            self.callers[name] = Caller(name, server, self._nodes, self._setup, self._shared)
        return self.callers[name]

    def begin(self, server: str, request: Request, now: int) -> tuple[Caller, Record] | None:
        """Let a client of this server make the request. Returns it with its message; None if no client can."""
        caller = self._free(server, request)
        if caller is None:
            return None
        if self.is_over:
            caller.machine.handle(Asked(0, WindDown()), now)
        self.has_given_up |= caller.call is not None
        self.last_value = max(self.last_value, request.value, *(value for _, _, value in request.parts))
        call = Call(server, *self._words(caller, request))
        self._requests.append((request, call))
        caller.call = call
        caller.outcome = None
        caller.last_request = len(self._requests)
        self.made[call.request] += 1
        return caller, self.turn(caller, Asked(caller.last_request, call), now)[0].message

    def _free(self, server: str, request: Request) -> Caller | None:
        """A client of this server that can make the request, perhaps a new one; None if there is none.

        Of several, it is the one that has been quiet for longest, so that each gets to release its lock.
        """
        releases = self._workload == "lock" and request.kind == READ
        own = sorted((caller for caller in self.callers.values() if caller.server == server), key=_LAST_REQUEST)
        for caller in own:
            if caller.call is None and caller.may_hold_lock == releases:
                return caller
            if caller.call is not None and releases and request.may_give_up:  # It gives up its `acquire`.
                return caller
        if releases:
            return None
        count = len(self.callers) - (SERVICES_NODE in self.callers)
        if NAMES[count] != SERVICES_NODE:  # There is a name left for a new client.
            return self.named(NAMES[count], server)
        return own[0] if own and request.may_give_up else None

    def turn(self, caller: Caller, event: Event, now: int) -> list[Send]:
        """Give a client its turn. Returns what it sends."""
        effects = caller.machine.handle(event, now)
        self.history.observe(Turn(now, caller.name, self._service, event, tuple(effects)))
        for effect in effects:
            if type(effect) is Answer:
                self._learn(caller, effect.request_id, effect.result)
        return [effect for effect in effects if type(effect) is Send]

    def _learn(self, caller: Caller, number: int, outcome: Record) -> None:
        request, call = self._requests[number - 1]
        if number == caller.last_request:
            caller.call = None
            caller.outcome = outcome
        if is_served(self._workload, call.request, outcome):
            for kind, key, *_ in request.parts or (request,):
                self.worked[call.request if self._workload == OWN else kind, key] += 1
        if self._workload == "lock" and call.request == "acquire":
            caller.may_hold_lock = not isinstance(outcome, Failed) and not is_refusal(outcome)
        if isinstance(outcome, Failed | Unknown):
            return
        self.succeeded[call.request] += 1
        if self._workload == OWN:
            return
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
        kind, key, value, parts, _ = request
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
            case "own":
                return self._of_own_workload(request)
            case "kafka":
                polled = max(other.positions.get(str(key), 0) for other in self.callers.values())
                return _of_logs(caller, request, polled)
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

    def _of_own_workload(self, request: Request) -> Words:
        """The request as one of the user's own types. In place of a read, any will do that brings no new value."""
        settings = self._setup.settings
        kind = request.kind
        types = declared_in(settings).requests
        if kind not in types:
            fitting = [
                name for name in types if all(type(field) is list for field in types[name].values()) == (kind == READ)
            ]
            kind = Random(request.value).choice(fitting or [*types])
        keys = types[kind].get("key")
        return own_words(settings, kind, request.value, keys[request.key % len(keys)] if type(keys) is list else None)


def _of_logs(caller: Caller, request: Request, polled: int) -> tuple[Any, ...]:
    """The request in the workload `kafka`. `polled` is how far any client has got in the log."""
    key = str(request.key)
    position = caller.positions.get(str(request.key), 0)
    if request.kind == WRITE:
        return "send", key, request.value
    if request.kind == READ:
        return "poll", encode({key: position if request.value % 2 else 0})
    if polled and request.value % 3:
        return "commit_offsets", encode({key: (position or polled) - 1})
    return "list_committed_offsets", encode([key])
