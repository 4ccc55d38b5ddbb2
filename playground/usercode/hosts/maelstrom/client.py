"""The client of servers that speak Maelstrom's protocol. One client node also has the shared services."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

import msgspec

from algorithms import kv
from algorithms.client import Client
from algorithms.machine import (
    Answer,
    CancelTimer,
    Failed,
    Invoke,
    Note,
    Ok,
    Record,
    Rule,
    Saved,
    Send,
    SetTimer,
    Unknown,
)
from algorithms.maelstrom.protocol import DEFINITE, MALFORMED, OWN, WORKLOADS, Body, ErrorCode, Message, Rpc, encode
from nodes.random_streams import RandomStream
from playground.checks import Compound
from playground.io import BadInput, brief, nearest
from playground.usercode.hosts.maelstrom.delivery import Delivery
from playground.usercode.hosts.maelstrom.keys import ActiveKeys
from playground.usercode.hosts.maelstrom.retrying import ERROR_START
from playground.usercode.hosts.maelstrom.rules.declared import requests_of
from playground.usercode.hosts.maelstrom.rules.requests import content_of
from playground.usercode.hosts.maelstrom.server import PROTOCOL, Offence
from playground.usercode.hosts.maelstrom.setting_up import next_look
from playground.usercode.hosts.maelstrom.settings import Setup
from playground.usercode.hosts.maelstrom.shared import Shared
from playground.usercode.hosts.maelstrom.shared_services import Services
from playground.usercode.hosts.maelstrom.workloads import (
    Draw,
    Generator,
    OwnRequest,
    Request,
    json_of,
    request,
    value_of,
)

PER_LIFE = 1_000_000
"""Each life of a client has this many message ids and values to itself."""
FIRST_VALUE = 100
"""Smaller numbers are left to people at the console."""
RETRY = 10_000
"""The pause before the next server is tried, microseconds."""
SETUP = "setup"
"""The timer at which a client looks whether all servers are set up."""

SCHEMAS: dict[str, Any] = {
    "key": str | int,
    "delta": int,
    "offsets": dict[str, int],
    "keys": list[str],
    "txn": list[tuple[str, int | str, int | None]],
}
"""The types of the fields of requests; other fields take anything."""

ENDED = Rule("", "", 'The "{request}" request[|s] from @ to {server} end[s] with the result "{result}".')


class Call(Record, frozen=True):
    """`rpc n0 broadcast 5`: the values are the request's fields in order. A list or an object is JSON in quotes."""

    node: str
    request: str
    first: kv.Value = None
    second: kv.Value = None
    third: kv.Value = None

    def body(self, workload: str, own: Mapping[str, Rpc] | None = None) -> Body:
        """Raises BadInput if the workload has no such request. `own` are the requests of the workload `own`."""
        known, schemas = (own or {}, {"key": str | int | float}) if workload == OWN else (WORKLOADS[workload], SCHEMAS)
        if self.request not in known:
            hint = nearest(self.request, known) or f"; valid requests: {', '.join(known) or 'none'}"
            raise BadInput(f'unknown request "{brief(self.request)}" for workload "{workload}"{hint}')
        fields = known[self.request].fields
        values = [_parsed(each) for each in (self.first, self.second, self.third) if each is not None]
        try:
            for name, value in zip(fields, values, strict=True):
                msgspec.convert(value, str if name == "key" and workload == "kafka" else schemas.get(name, Any))
        except MALFORMED as error:
            why = f" ({error})" if isinstance(error, msgspec.ValidationError) else ""
            raise BadInput(f"write {' '.join(('rpc NODE', self.request, *map(str.upper, fields)))}{why}") from None
        return request(known, self.request, *values)


def _parsed(value: kv.Value) -> Any:
    if isinstance(value, str) and value.startswith(("[", "{")):
        with suppress(*MALFORMED):
            return msgspec.json.decode(value)
    return value


class FinalRead(Record, frozen=True):
    """`final-read n0`: a read that must have everything."""

    node: str


class WindDown(Record, frozen=True):
    """`wind-down`: the client begins no more requests by itself."""


class ClientView(Record, frozen=True):
    """Requests by how they ended, and those that the shared services on this node have `served`."""

    done: int
    outstanding: int
    failed: int
    unknown: int
    served: int | None


class ClientLives:
    """Makes the machine at each boot of a client node, and keeps what outlasts it."""

    def __init__(self, name: str, nodes: tuple[str, ...], setup: Setup, shared: Shared | None = None) -> None:
        self.name = name
        self.nodes = nodes
        self.setup = setup
        self.shared = shared or Shared(setup.settings, nodes)
        """If it is not given, the system replaces it by that of the cluster."""
        self.boots = 0
        self.keys = ActiveKeys(setup.settings)
        """Before the first boot, the system gives all clients the same."""
        self.services = Services(setup.seed)
        self.delivery = Delivery(name, setup.settings)
        self.offences: list[Offence] = []
        """The replies that broke the protocol or a rule."""

    def __call__(self) -> MaelstromClient:
        self.boots += 1
        return MaelstromClient(self)


@dataclass
class _Open:
    """A request in progress. `server` is empty if any will do, and `refusal` is set between two tries."""

    request_id: int
    body: Body
    server: str
    message_id: int = 0
    asked: str = ""
    refusal: Failed | None = None
    number: int = 0
    """Its place among the requests that rules see."""


class MaelstromClient(Client):
    """One life."""

    def __init__(self, lives: ClientLives) -> None:
        super().__init__(lives.name, lives.nodes)
        self.lives = lives
        setup = lives.setup
        self._workload = setup.settings.workload
        self._settings = setup.client
        self._requests = requests_of(setup.settings)
        self._rng = RandomStream(setup.seed, "requests", lives.name, lives.boots)
        self._turn = setup.clients.index(lives.name)
        self._last_id = (lives.boots - 1) * PER_LIFE
        self._place = self._turn
        first = FIRST_VALUE + self._last_id * len(setup.clients) + self._turn
        self._generator = Generator(setup.settings, lives.keys, self._rng, first, len(setup.clients))
        self._generator.may_hold_lock = lives.boots > 1
        self._open: dict[int, _Open] = {}
        self._early: list[tuple[int, Record]] = []
        """The commands that wait until all servers are set up, with their ids."""
        self._is_over = False
        self._served = 0

    def view(self) -> ClientView:
        return ClientView(self._done, len(self._open), self._failed, self._unknown, self._served or None)

    def _start(self, saved: Saved) -> None:
        """Nothing to do: `ClientLives` counts the lives."""

    def _begin(self, request_id: int, command: Record) -> None:
        self._early.append((request_id, command))
        self._begin_if_set_up()

    def _begin_if_set_up(self) -> None:
        """A request begins only then, so a slow start counts against neither its timeout nor its latency."""
        if not self.lives.shared.setting_up.is_over():
            self._effects.append(next_look(SETUP, self._now))
            return
        while self._early:
            self._invoke(*self._early.pop(0))

    def _invoke(self, request_id: int, command: Record) -> None:
        self._is_over |= isinstance(command, WindDown)
        body = self._body(command)
        if body is None:
            self._effects.append(Answer(request_id, Ok()))
            return
        phase = "final" if isinstance(command, FinalRead) else "late" if self._is_over else ""
        opened = self._open[request_id] = _Open(request_id, body, getattr(command, "node", ""))
        timeout = SetTimer(f"timeout {request_id}", self._settings.timeout, self._settings.timeout)
        invoked = (OwnRequest if self._workload == OWN else Request)(Message.of(body), phase)
        self._effects += [Invoke(request_id, invoked), timeout]
        if (referee := self.lives.shared.referee).has_rules:
            opened.number = referee.asked(self._name, body)
        self._try(opened)

    def _body(self, command: Record) -> Body | None:
        """None if there is nothing to send. A client asks about its lock one request at a time."""
        match command:
            case Draw() if not self._is_over and self._requests:
                return None if self._workload == "lock" and self._open else self._generator.draw(command, self._now)
            case Call():
                return command.body(self._workload, self._requests)
            case FinalRead():
                return {"type": "read"}
            case kv.Get() | kv.Put() | kv.CompareAndSet():
                kind = {kv.Get: "read", kv.Put: "write", kv.CompareAndSet: "cas"}[type(command)]
                return request(WORKLOADS["lin-kv"], kind, *msgspec.structs.astuple(command))
            case _:
                return None

    def _try(self, opened: _Open) -> None:
        if self.lives.shared.referee.declared.handles_members:
            self._servers = self.lives.shared.members
        if not self._settings.find_leader:
            self._turn = self._place if self._settings.server == "own" else self._rng.below(len(self._servers))
        self._last_id += 1
        opened.message_id = self._last_id
        opened.refusal = None
        opened.asked = opened.server or self._servers[self._turn % len(self._servers)]
        message = self.lives.delivery.outgoing(Message.of({**opened.body, "msg_id": self._last_id}))
        self._effects.append(Send(opened.asked, message))

    def _on_timer(self, timer: str) -> None:
        if timer == SETUP:
            self._begin_if_set_up()
            return
        purpose, _, number = timer.partition(" ")
        opened = self._open.get(int(number))
        if opened is not None and purpose == "retry":
            self._try(opened)
        elif opened is not None:
            self._turn = self._place_after(opened.asked)
            self._end(opened, Unknown(f"{opened.asked} did not reply") if opened.refusal is None else opened.refusal)

    def _place_after(self, server: str) -> int:
        """The server may have left meanwhile."""
        return self._servers.index(server) + 1 if server in self._servers else 0

    def _on_response(self, source: str, message: Record) -> None:
        assert isinstance(message, Message), "Servers send nothing else."
        body = message.body
        if message.dest:
            self._serve(source, message)
        elif type(body.get("in_reply_to")) is not int:
            self._complain(source, f'sent {self._name} {brief(message.text)} without a number in "in_reply_to"')
        elif opened := next((each for each in self._open.values() if each.message_id == body["in_reply_to"]), None):
            self._take_reply(source, opened, body)

    def _serve(self, source: str, message: Message) -> None:
        if self.lives.delivery.accepts(source, message):
            self._served += 1
            reply = self.lives.services.serve(message.dest, message.src or source, message.body)
            self._effects.append(Send(message.src or source, Message.of(reply, src=message.dest)))

    def _take_reply(self, source: str, opened: _Open, reply: Body) -> None:
        try:
            outcome = _outcome(self._workload, opened.body, reply)
        except MALFORMED as error:
            self._complain(source, f"answered {brief(encode(opened.body))} with {brief(encode(reply), 160)} ({error})")
            outcome = Unknown(f"the reply of {source} is malformed")
        looks_on = self._settings.find_leader and not opened.server
        if looks_on and isinstance(outcome, Failed) and reply["code"] == ErrorCode.TEMPORARILY_UNAVAILABLE:
            opened.refusal = outcome
            self._turn = self._place_after(opened.asked)
            self._effects.append(SetTimer(f"retry {opened.request_id}", RETRY, RETRY))
            return
        self._end(opened, outcome)
        if (referee := self.lives.shared.referee).has_rules:
            self.lives.offences += map(Offence.of, referee.after_reply(opened.number, source, reply))

    def _complain(self, server: str, sentence: str) -> None:
        self.lives.offences.append(Offence(PROTOCOL, server, sentence))

    def _end(self, opened: _Open, outcome: Record) -> None:
        del self._open[opened.request_id]
        self._count(outcome)
        self._generator.learn(opened.body, outcome)
        kind, *values = opened.body.values()
        asked = brief(" ".join((kind, *map(encode, values))), 60)
        result = _words(outcome)
        words = ENDED.words(request=asked, server=opened.asked, result=result)
        note = Note(f"{asked} at {opened.asked}: {result}", words=words)
        self._effects += [CancelTimer(f"timeout {opened.request_id}"), Answer(opened.request_id, outcome), note]


def _words(outcome: Record) -> str:
    if isinstance(outcome, Failed | Unknown):
        return outcome.reason
    return "ok" if outcome == Ok() else brief(encode(json_of(outcome)), 60)


# ---------------------------------------------------------------- replies


def _outcome(workload: str, asked: Body, reply: Body) -> Record:
    """Raises ValueError if the reply is malformed."""
    kind = asked["type"]
    if reply.get("type") == "error":
        return _error({"type": ""} if workload == OWN else asked, reply)
    if reply.get("type") != f"{kind}_ok":
        raise ValueError(f'its type must be "{kind}_ok" or "error"')
    if workload == OWN:
        return _success(content_of(reply))
    rpc = WORKLOADS[workload][kind]
    if not rpc.result:
        return Ok(True if kind == "cas" else None)
    if rpc.result not in reply:
        raise ValueError(f'"{rpc.result}" is missing')
    found = msgspec.convert(reply[rpc.result], rpc.schema)
    if kind == "txn":
        _must_repeat(workload, asked["txn"], found)
    elif kind == "poll":
        found = {key: pairs for key, pairs in found.items() if pairs}
    return _success([] if found is None and rpc.schema is not Any else found)


def _success(result: Any) -> Record:
    value = value_of(result)
    return value if isinstance(value, Compound) else Ok(value)


def _must_repeat(workload: str, asked: list[Any], done: list[Any]) -> None:
    if [(f, key, None if f == "r" else value) for f, key, value in done] != [tuple(each) for each in asked]:
        raise ValueError("it must repeat the transaction, with the values of its reads filled in")
    schema = list[list[int] | None] if workload == "txn-list-append" else list[int | None]
    msgspec.convert([value if f == "r" else None for f, _, value in done], schema)


def _error(asked: Body, reply: Body) -> Record:
    """Some errors are answers that a checker can use: the key has no value, or another one."""
    code = reply.get("code", 0)  # Go leaves a 0 out.
    if type(code) is not int:
        raise ValueError('an error needs a number in "code"')
    if code == ErrorCode.KEY_DOES_NOT_EXIST and asked["type"] == "read" and "key" in asked:
        return Ok(None)
    if code == ErrorCode.KEY_DOES_NOT_EXIST and asked["type"] == "cas" and asked["from"] is not None:
        return Ok(False)
    if code == ErrorCode.PRECONDITION_FAILED and asked["type"] in ("cas", "acquire"):
        return Ok(False)
    name = next((f" ({each.name.lower().replace('_', '-')})" for each in ErrorCode if each == code), "")
    reason = brief(f"{ERROR_START.format(code)}{name}: {reply.get('text') or ''}".removesuffix(": "), 160)
    return Failed(reason) if code in DEFINITE else Unknown(reason)
