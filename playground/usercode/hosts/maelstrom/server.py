"""The machine that stands in the world for a guest: events become lines for it, and its lines become effects.

The guest itself is not part of the world. A copy of the world, such as a keyframe, has the inputs of this life instead,
and starts a new guest with them when it first needs one. Turns that are in a transcript need none.
"""

import gc
from collections.abc import Iterable
from functools import lru_cache
from math import ceil, sqrt
from typing import Any, NamedTuple

import msgspec

from algorithms.machine import (
    Append,
    CancelTimer,
    Effect,
    Event,
    Note,
    Received,
    Record,
    Rule,
    Save,
    Saved,
    Send,
    SetTimer,
    Started,
    TimerFired,
    WallClock,
)
from algorithms.maelstrom.examples import EXAMPLES
from algorithms.maelstrom.node import Node
from algorithms.maelstrom.protocol import (
    CONVERGENT,
    DISK,
    INDEPENDENT,
    LOCAL_SERVICES,
    MALFORMED,
    OPERATOR,
    OWN,
    SHARED_SERVICES,
    STATUS,
    TIMER,
    Body,
    Message,
    encode,
)
from algorithms.units import MS, SECOND
from playground.checks import MOST_REMARKS, Remark
from playground.io import BadInput, brief, check_time, nearest, visible, visible_lines
from playground.usercode.hosts.maelstrom.delivery import Delivery
from playground.usercode.hosts.maelstrom.guests.guest import (
    ADMITTED,
    LONGEST_LOG_LINE,
    MOST_LOG_LINES,
    Guest,
    Input,
    Output,
)
from playground.usercode.hosts.maelstrom.guests.python_class import ClassGuest
from playground.usercode.hosts.maelstrom.guests.transcript import Transcript, next_key, shared_transcript
from playground.usercode.hosts.maelstrom.local_services import Disk, Status, Timers, contents, timer_request
from playground.usercode.hosts.maelstrom.rules.declared import ASSERTIONS, Violation
from playground.usercode.hosts.maelstrom.setting_up import next_look
from playground.usercode.hosts.maelstrom.settings import REPEATABLE, Setup
from playground.usercode.hosts.maelstrom.shared import MembersChanged, Shared
from playground.usercode.hosts.variables import value_of

NOT_RECORDED = "cannot go on: the recording ends here, and a recording never starts any code"
"""How a server ends if it is played from a transcript, and gets an input that the saved run did not have."""
NO_CRASH = "no-crash"
PROTOCOL = "protocol"

# The server's own timers. `WAKE` stands for the next timeout of a program in virtual time. At `OTHERS`, it looks
# whether all have answered `init`.
POLL = "(poll)"
HANDSHAKE = "(handshake)"
WAKE = "(wake)"
NEWS = "(members)"
OTHERS = "(others)"

LONGEST_HANDSHAKE = 10 * SECOND
SHORTEST_TO_ITSELF = 100
"""Microseconds that a message to itself takes at least, if it does not arrive at once."""
LATEST_NEWS = 50 * MS
"""A server hears of new members within this time."""
POLL_PER_SERVER = 200
"""Microseconds. The programs of a large cluster are asked less often, or asking would take all the real time."""
LONGEST_POLL = 20 * MS
"""A program in real time is asked for its output after a millisecond, and then ever more rarely, down to this."""
LOCKSTEP_POLL = 100 * MS
"""A program in lockstep is asked after this much silence, in case a timer of its own has made it write."""
FLOOD = 10_000
"""The most lines of one guest in a virtual second. Messages that multiply would otherwise never let a run end."""
DIES, LEADS, RESIGNS = (Rule(f"maelstrom.{word}", "") for word in ("dies", "leads", "resigns"))
REPORTS = Rule("", "", '@ report[s] the role "{role}" in term {term}.')
UNELECTED = Remark(
    "unelected",
    "a server reports that it is the leader, but nothing indicates that "
    "leaders must be unique, so that was not checked",
    "to check it, name the attributes `role` and `term`",
)


class Offence(NamedTuple):
    """What a guest did wrong, for the check of that name. `sentence` follows the node's name."""

    check: str
    node: str
    sentence: str
    last_words: tuple[str, ...] = ()
    """The last lines that the guest has logged, if the offence has ended it."""
    exception: str = ""
    """The name of the exception, if one has ended the guest or a user's rule."""
    is_flood: bool = False
    """Whether the guest has written more than `FLOOD` lines in a second."""
    is_endless: bool = False
    """Whether it passes on one message again and again."""
    is_survived: bool = False
    """Whether it has ended only a thread or a task."""

    @classmethod
    def of(cls, violation: Violation) -> Offence:
        return cls(violation.check, violation.node, visible_lines(violation.sentence), exception=violation.exception)

    @property
    def text(self) -> str:
        """The sentence, with the last words below it."""
        quoted = "".join(f"\n    {line}" for line in self.last_words)
        return f"{self.sentence}\n  last output:{quoted}" if quoted else self.sentence


class ServerView(Record, frozen=True):
    """`role` is `down` once the guest has died."""

    role: str
    term: int | None
    facts: dict[str, str]
    """By name. Each view has a dict of its own, so nothing shares it."""


class _Line(msgspec.Struct):
    dest: str
    body: msgspec.Raw
    src: str | None = None


_LINE = msgspec.json.Decoder(_Line)
_BODY = msgspec.json.Decoder(dict)
_STATUS = msgspec.json.Decoder(Status)
SHORT_LINE = 400
"""Characters. Most lines, such as heartbeats and timers, are short and come again and again."""


def _read(text: str, server: str) -> tuple[str, Any]:
    """The target of a server's line, and its body in the form that the target takes. Raises ValueError."""
    if not text.lstrip().startswith("{"):
        raise ValueError("standard output is for JSON messages only; log to standard error")
    line = _LINE.decode(text)
    if line.dest in (TIMER, DISK):
        return line.dest, timer_request(line.body) if line.dest == TIMER else line.body
    if line.dest in (STATUS, OPERATOR):
        return line.dest, (_STATUS if line.dest == STATUS else _BODY).decode(line.body)
    body = _BODY.decode(line.body)
    service = line.dest if line.dest in SHARED_SERVICES else ""
    alias = "" if line.src == server else line.src or ""
    return line.dest, Message(_brief(str(body.get("type", ""))), encode(body), alias, service)


_read_short = lru_cache(maxsize=4_096)(_read)
_brief = lru_cache(maxsize=256)(brief)


class Lives:
    """Makes the machine at each boot of a server, and keeps what outlasts it."""

    def __init__(self, name: str, nodes: tuple[str, ...], setup: Setup, shared: Shared | None = None) -> None:
        self.name = name
        self.nodes = nodes if name in nodes else (*nodes, name)
        self.setup = setup
        self.shared = shared or Shared(setup.settings, nodes)
        """If it is not given, the system replaces it by that of the cluster."""
        self.known = dict.fromkeys((*self.nodes, *setup.clients, *SHARED_SERVICES))
        """The names that its messages may have as sender and target."""
        self.clients = dict.fromkeys(setup.clients)
        self.boots = 0
        self.messages = 0
        """The messages to servers and shared services, and the replies of the services."""
        self.sent_to_peers = self.sent_to_services = self.heard_from_peers = 0
        self.sent_to_itself = 0
        self.saves = 0
        """The writes of state to its disk. A file that a program never syncs is probably its log."""
        self.sends = 0
        """The requests of clients to append to a log."""
        self.slowdown = 1.0
        """The worst of its guests."""
        self.has_own_timers = False
        self.offences: list[Offence] = []
        self.remarks: dict[str, Remark] = {}
        """The first of each kind."""
        self.wants_attributes = setup.settings.attributes or self.shared.referee.has_rules
        self.delivery = Delivery(name, setup.settings)
        self.transcript: Transcript = {}

    def meet(self, nodes: Iterable[str]) -> None:
        """Learn of servers that were not there in the beginning."""
        self.nodes = tuple(dict.fromkeys((*self.nodes, *nodes)))
        self.known |= dict.fromkeys(self.nodes)

    def __call__(self) -> Server:
        self.boots += 1
        return ServerWithWallClock(self) if self.setup.settings.mode == "virtual-time" else Server(self)


class Server:
    """One life of a server, from a boot to its end. It passes events to the guest, and carries out its lines."""

    wall_offset = 0
    """As in `WallClock`. The world updates it only for a `ServerWithWallClock`."""

    def __init__(self, lives: Lives) -> None:
        self.lives = lives
        self._settings = lives.setup.settings
        self.guest: Guest | None = None
        self.status = Status()
        self.end = ""
        """Why the guest takes no more turns; empty while it does."""
        self.has_flooded = False
        """Whether that is because it has written too many lines."""
        self.has_unread = False
        """Whether the guest has yet to act on its last line, which it does when `WAKE` runs out."""
        self.to_itself: dict[str, Message] = {}
        """Its messages to itself that are under way, by their timers. The simulator has no link for them."""
        self._wake: int | None = None
        """The local time to which `WAKE` is set."""
        self._inputs: list[Input] = []
        self._taken = 0
        """How many of the inputs the guest has had."""
        self._is_polled = False
        self._timers = Timers()
        self._disk = Disk(Saved())
        self._greetings: list[Body] = []
        """The operator's requests that are not answered yet. Those of clients wait for them."""
        self._waiting: list[tuple[str, str]] = []
        self._has_written_to_peer = False
        self._inbox: list[tuple[str, str]] = []
        """Sender and body of what the guest gets in this turn."""
        self._log: tuple[str, ...] = ()
        self._effects: list[Effect] = []
        self._last_facts: dict[str, str] = {}
        """What a copy shows until it has a guest again."""
        self._copies: dict[str, str] = {}
        """Of the attributes: as the turns have reported them, or as they were when the world was copied."""
        self._changed: set[str] = set()
        """The attributes that the referee has yet to hear of."""
        self._has_followed = False
        """Whether it has reported another role than leader."""
        self._reports_itself = False
        self._epochs_told = 0
        self._poll = MS
        self._second = self._lines_in_second = self._received = self._sent = 0

    def __getstate__(self) -> dict[str, Any]:
        shown = {"_last_facts": self._facts(), "_copies": self.attributes()}
        return {**vars(self), "guest": None, "_taken": 0, **shown}

    def attributes(self) -> dict[str, str]:
        """The copies of a class's attributes by name, for `value_of`."""
        if isinstance(self.guest, ClassGuest) and not self.lives.wants_attributes:
            return self.guest.copies()
        return dict(self._copies)

    def store(self) -> dict[str, Any] | None:
        """The guest's `store` with its keys as text, if it has one that is a dict."""
        copy = self.attributes().get("store")
        found = value_of(copy) if copy else self.status.store
        return {str(key): value for key, value in found.items()} if isinstance(found, dict) else None

    def _facts(self) -> dict[str, str]:
        return dict(self.guest.facts()) if self.guest is not None else self._last_facts

    def view(self) -> ServerView:
        """What the guest has reported, and the attributes of a class."""
        if self.end:
            return ServerView("down", None, {"died:": self.end.partition("\n")[0]})
        reported = {"role": self.status.role, "term": self.status.term}
        facts = {name: str(value) for name, value in reported.items() if value}
        facts |= self._facts() | facts  # What it has reported comes first, and overrides attributes of the same name.
        facts |= {"in": str(self._received), "out": str(self._sent)} | ({"said": self._log[-1]} if self._log else {})
        return ServerView(
            visible(self.status.role), self.status.term, {visible(name): brief(facts[name]) for name in facts}
        )

    def handle(self, event: Event, now: int) -> list[Effect]:
        """Take one turn. A dead guest is as silent as a node that is down, until its node is restarted."""
        self._effects = []
        if self._wake is not None and type(event) is TimerFired and event.name == WAKE:
            # A clock that drifts may round down.
            now = max(now, self._wake)
            self._wake = None
        if not self.end:
            self._take(event, now)
        while self._inbox and not self.end:
            self._deliver(*self._inbox.pop(0), now)
        if self.lives.shared.referee.has_rules and not self.end:
            self._apply_rules(now)
        if self._is_polled and not self.end:
            self._effects.append(SetTimer(POLL, self._poll, self._poll))
        return self._effects

    def _take(self, event: Event, now: int) -> None:
        if type(event) is Received and isinstance(event.message, Message):  # A pattern would take a tenth of the turn.
            self._receive(event.source, event.message, now)
            return
        match event:
            case TimerFired(name) if not name.startswith("("):
                self._inbox.append((TIMER, encode(self._timers.fired(name, now))))
            case Received(_, MembersChanged()):
                self._effects.append(SetTimer(NEWS, MS, LATEST_NEWS))
            case TimerFired(name) if name == NEWS:
                self._tell_members()
            case TimerFired(name) if name in (POLL, WAKE):
                self._inbox.append(("", ""))
            case TimerFired(name) if name in self.to_itself:
                self._receive(self.lives.name, self.to_itself.pop(name), now)
            case TimerFired(name) if name == OTHERS:
                self._look_at_others(now)
            case TimerFired(name) if name == HANDSHAKE:
                self._halt(PROTOCOL, f"did not answer {self._greetings[0]['type']} within 10 s")
            case Started(saved):
                self._greet(saved)
                self._tell_members()

    def _receive(self, source: str, message: Message, now: int) -> None:
        lives = self.lives
        alias = message.src
        is_request = (alias or source) in lives.clients
        if is_request and not lives.delivery.accepts(source, message):
            return
        self._received += 1
        if self._settings.workload in CONVERGENT:  # Elsewhere a token may circle, or a request in search of a leader.
            lives.shared.relays.arrived(source, lives.name, message, is_request, now)
        lives.heard_from_peers += source != lives.name and source in lives.nodes
        if is_request and not alias:
            lives.sends += message.type_name == "send"
            self._lines_in_second -= 1  # Its reply is no part of a flood.
        must_wait = self._greetings and (is_request or self._is_early_gossip(source))
        (self._waiting if must_wait else self._inbox).append((alias or source, message.text))

    def _tell_members(self) -> None:
        shared = self.lives.shared
        if not shared.referee.declared.handles_members:
            return
        for epoch in range(self._epochs_told, len(shared.epochs)):
            self._inbox.append((OPERATOR, encode({"type": "members", "members": shared.epochs[epoch], "epoch": epoch})))
            self._epochs_told += 1

    def _apply_rules(self, now: int) -> None:
        lives = self.lives
        changed = self._changed
        self._changed = set()
        lives.shared.referee.take(lives.name, self._copies, changed, now, lives.boots - 1)
        lives.offences += map(Offence.of, lives.shared.referee.apply(lives.name))

    # ------------------------------------------------------------ the handshake

    def _greet(self, saved: Saved) -> None:
        shared = self.lives.shared
        self._disk = Disk(saved)
        nodes = shared.epochs[0] if shared.referee.declared.handles_members else self.lives.nodes
        init = {"type": "init", "msg_id": 1, "node_id": self.lives.name, "node_ids": nodes}
        self._greetings = [{**msgspec.json.decode(self._settings.init), **init, **contents(saved)}]
        if self._settings.workload == "broadcast":
            self._greetings.append(
                {"type": "topology", "msg_id": 2, "topology": topology(self._settings.topology, nodes)}
            )
        self._send_greeting()

    def _send_greeting(self) -> None:
        self._inbox.append((OPERATOR, encode(self._greetings[0])))
        self._effects.append(SetTimer(HANDSHAKE, LONGEST_HANDSHAKE, LONGEST_HANDSHAKE))

    def _look_at_others(self, now: int) -> None:
        if self.lives.shared.setting_up.may_send_topology():
            self._send_greeting()
            return
        self._effects.append(next_look(OTHERS, now))
        if self._is_polled:  # Each turn puts off the next poll.
            self._inbox.append(("", ""))

    def _is_early_gossip(self, source: str) -> bool:
        """Whether a peer's message must wait for the `topology` of a server that a fault has left behind.

        Maelstrom has no such server, so a program need not expect the message. One that has asked a peer does.
        """
        lives = self.lives
        setting_up = self.lives.shared.setting_up
        if not setting_up.is_ordered or self._settings.workload != "broadcast" or self._has_written_to_peer:
            return False
        return source != lives.name and source in lives.nodes and setting_up.is_over()

    def _greeted(self, reply: Body, now: int) -> None:
        """Take the reply to `init` or `topology`. A second reply is ignored, and a wrong one raises ValueError."""
        if not self._greetings or reply.get("in_reply_to") in range(1, self._greetings[0]["msg_id"]):
            return
        request = self._greetings.pop(0)
        if (reply.get("type"), reply.get("in_reply_to")) != (f"{request['type']}_ok", request["msg_id"]):
            raise ValueError(
                f'the reply must have "type": "{request["type"]}_ok" and "in_reply_to": {request["msg_id"]}'
            )
        setting_up = self.lives.shared.setting_up
        if not self._greetings:
            setting_up.note_end(self.lives.name)
            self._inbox += self._waiting
            self._effects.append(CancelTimer(HANDSHAKE))
        elif setting_up.is_over():
            self._inbox.append((OPERATOR, encode(self._greetings[0])))
        else:
            setting_up.note_init(self.lives.name)
            self._effects += [CancelTimer(HANDSHAKE), next_look(OTHERS, now)]

    # ------------------------------------------------------------ the guest's turn

    def _deliver(self, source: str, body: str, now: int) -> None:
        """Give the guest one message, and carry out what it writes. An empty `body` only lets it go on."""
        line = body and f'{{"id":{self._received},"src":"{source}","dest":"{self.lives.name}","body":{body}}}'
        output = self._output(line, now)
        self._is_polled = output.real_time or output.may_wake
        self.has_unread = output.has_unread
        if output.wake != self._wake:
            self._set_wake(output.wake, now)
        if self._is_polled:
            self._poll = self._next_poll(output, is_busy=bool(line or output.lines))
        if output.log:
            self._log = (*self._log, *output.log)[-MOST_LOG_LINES:]
            self._effects += [Note(visible(logged.expandtabs(2))) for logged in output.log]
        if output.remarks or output.attributes:
            self._take_reports(output)
        if now // SECOND != self._second:
            self._second = now // SECOND
            self._lines_in_second = 0
        for error in output.errors:
            self.lives.offences.append(Offence(NO_CRASH, self.lives.name, visible_lines(error), is_survived=True))
        for written in output.lines:
            self._lines_in_second += 1
            try:
                self._obey(written, now)
            except MALFORMED as error:
                ending = f", and {output.end}" if output.end else ""
                self.has_flooded = self._lines_in_second > FLOOD
                self._halt(PROTOCOL, f"wrote {brief(written, 160)} ({error}){ending}", output.exception)
                return
        if output.end:
            is_assertion = output.is_assertion and self.lives.shared.referee.declared.has_assertions
            self._halt(ASSERTIONS if is_assertion else NO_CRASH, output.end, output.exception)

    def _next_poll(self, output: Output, is_busy: bool) -> int:
        """How long to wait until a real process is asked for its output again (us)."""
        if not output.real_time:
            return LOCKSTEP_POLL
        if is_busy:
            return max(MS, POLL_PER_SERVER * len(self.lives.nodes))
        return min(3 * self._poll, LONGEST_POLL)

    def _take_reports(self, output: Output) -> None:
        for remark in output.remarks:
            if remark.kind not in self.lives.remarks and len(self.lives.remarks) < MOST_REMARKS:
                texts = remark.kind, remark.fact, remark.advice
                kind, fact, advice = (visible(text[:LONGEST_LOG_LINE]) for text in texts)
                self.lives.remarks[remark.kind] = Remark(kind, fact, advice)
        for name, copy in output.attributes:
            self._copies[name] = copy
            self._changed.add(name)
            if not copy:
                del self._copies[name]

    def _set_wake(self, wake: int | None, now: int) -> None:
        self._wake = wake
        if wake is None:
            self._effects.append(CancelTimer(WAKE))
        else:
            self._effects.append(SetTimer(WAKE, max(0, wake - now), max(0, wake - now)))

    def _output(self, line: str, now: int) -> Output:
        """The guest's reaction to a line. It comes from the transcript if that has this turn."""
        lives = self.lives
        before = self._inputs[-1].key if self._inputs else (lives.setup.seed, lives.name, lives.boots)
        key = next_key(before, line, now)
        self._inputs.append(Input(line, now, key, lives.wants_attributes, lives.shared.referee.named, self.wall_offset))
        # A real process may act differently a second time, so going back in time must not ask it again.
        is_repeatable = self._settings.mode in REPEATABLE and not self._is_polled
        shared = {} if is_repeatable and not self._settings.transcript else shared_transcript(lives.setup)
        output = shared[key] = shared.get(key) or self._ask_guest()
        if self._settings.node:
            is_for_rules = output.attributes and not self._settings.attributes
            lives.transcript[key] = output._replace(attributes=()) if is_for_rules else output
        return output

    def _ask_guest(self) -> Output:
        """Give the guest the newest input. One that is new, or has missed turns, first gets the earlier inputs."""
        check_time()
        node = self._settings.node
        if self.guest is None:
            if node and node not in ADMITTED:
                return Output(end=NOT_RECORDED)
            if self._settings.mode not in REPEATABLE and self.lives.name == self.lives.nodes[0]:
                gc.collect()  # Ends the programs of abandoned worlds, which are kept alive by cycles of references.
            try:
                self.guest = ADMITTED[node]() if node else ClassGuest(EXAMPLES.get(self._settings.workload, Node))
            except BadInput as error:
                return Output(end=str(error))
        for earlier in self._inputs[self._taken : -1]:
            self.guest.recall(earlier)
        self._taken = len(self._inputs)
        output = self.guest.react(self._inputs[-1])
        if self._settings.mode != "class":
            self.lives.slowdown = max(self.lives.slowdown, self.guest.slowdown)
            self.lives.has_own_timers |= self.guest.has_own_timers
        return output

    def _obey(self, text: str, now: int) -> None:
        """Carry out one line. Raises ValueError."""
        if self._lines_in_second > FLOOD:
            raise ValueError(f"more than {FLOOD:,} messages in a second; do they go round in circles?")
        target, body = (_read_short if len(text) < SHORT_LINE else _read)(text, self.lives.name)
        if type(body) is Message:
            self._send(target, body, now)
        elif target == TIMER:
            self._effects.append(self._timers.take(body))
        elif target == DISK:
            self._effects.append(write := self._disk.take(body))
            is_journal = type(write) is Append and (write.sync or self._settings.mode != "virtual-time")
            self.lives.saves += type(write) is Save or is_journal
        elif target == STATUS:
            self._take_status(body)
        else:
            self._greeted(body, now)

    def _take_status(self, status: Status) -> None:
        if self._settings.mode == "virtual-time":  # What a program says of itself overrides what we read in it.
            self._reports_itself |= not status.is_inferred
            if status.is_inferred and self._reports_itself:
                return
        self._has_followed |= status.role not in ("", "leader")
        if status.is_inferred and status.role == "leader" and status.term is not None and not self._is_elected():
            status = msgspec.structs.replace(status, term=None)  # Only leaders with a term are compared.
            self.lives.remarks.setdefault(UNELECTED.kind, UNELECTED)
        before = self.status
        self.status = status
        if status.role and before.role and (status.role, status.term) != (before.role, before.term):
            rule = ""
            if "leader" in (status.role, before.role):
                rule = LEADS.id if status.role == "leader" else RESIGNS.id
            role = _brief(status.role)
            term = status.term or 0
            self._effects.append(Note(f"is {role} in term {term}", "", rule, REPORTS.words(role=role, term=term)))

    def _is_elected(self) -> bool:
        """Whether "leader" means the one leader of the cluster. Each server may instead lead a shard of its own."""
        workload = self._settings.workload
        needs_agreement = workload not in (*CONVERGENT, *INDEPENDENT)
        return workload in ("election", OWN) or (needs_agreement and self._has_followed)

    def _send(self, target: str, message: Message, now: int) -> None:
        lives = self.lives
        clients = self.lives.setup.clients
        service = message.dest
        for name in (message.src or lives.name, target):
            if name not in lives.known:
                names = (*lives.nodes, *clients, *SHARED_SERVICES, *LOCAL_SERVICES)
                raise ValueError(f'there is no node "{brief(name)}"{nearest(name, names)}')
        if service and not self._settings.shared_services:
            raise ValueError("this scenario has no shared services")
        if service or (message.src and message.src in clients and target in lives.nodes):
            message = lives.delivery.outgoing(message)
        if target == lives.name and self._settings.latency_to_itself:
            self._send_to_itself(message)
        else:
            self._effects.append(Send(lives.setup.services_node if service else target, message))
        self._sent += 1
        if target != lives.name and target in lives.nodes:
            lives.sent_to_peers += 1
            self._has_written_to_peer = True
            if sentence := lives.shared.relays.sent(lives.name, target, message, now):
                lives.offences.append(Offence(PROTOCOL, lives.name, visible(sentence), is_endless=True))
        lives.sent_to_services += bool(service)
        lives.messages += 2 if service else target in lives.nodes  # A service's reply is counted in advance.

    def _send_to_itself(self, message: Message) -> None:
        self.lives.sent_to_itself += 1
        timer = f"(message {self.lives.sent_to_itself} to itself)"
        self.to_itself[timer] = message
        longest = max(SHORTEST_TO_ITSELF, self._settings.latency_to_itself)
        self._effects.append(SetTimer(timer, SHORTEST_TO_ITSELF, longest))

    def _halt(self, check: str, sentence: str, exception: str = "") -> None:
        """End the guest because of an offence against this check."""
        self.guest = None
        self.status = Status()
        self.end = visible_lines(sentence)
        self.lives.shared.setting_up.note_end(self.lives.name)
        last_words = tuple(visible(logged.expandtabs(2)) for logged in self._log)
        self.lives.offences.append(Offence(check, self.lives.name, self.end, last_words, exception, self.has_flooded))
        self._effects.append(Note(self.end.partition("\n")[0], rule=DIES.id))


class ServerWithWallClock(Server, WallClock):
    """A server whose guest is a Python program in virtual time. Other guests have no simulated wall clock."""


def topology(shape: str, nodes: tuple[str, ...]) -> dict[str, list[str]]:
    """The neighbours of each node. A grid is as square as it can be; in `tree3` a node has three children."""
    side = ceil(sqrt(len(nodes)))

    def are_neighbours(low: int, high: int) -> bool:
        if shape == "grid":
            return high - low == side or (high - low == 1 and high % side > 0)
        return shape == "total" or (high - 1) // (1 if shape == "line" else int(shape[-1])) == low

    return {
        name: [other for j, other in enumerate(nodes) if i != j and are_neighbours(min(i, j), max(i, j))]
        for i, name in enumerate(nodes)
    }
