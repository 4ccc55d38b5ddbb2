"""Tells a request of a `LogClient`: its tries, and the servers' part of a write or a read of a replicated log."""

from abc import abstractmethod
from collections.abc import Sequence
from itertools import pairwise

from algorithms import kv
from algorithms.machine import Answer, Note, Ok, Received, Record, Send, SetTimer, TimerFired
from algorithms.replicated import rules
from algorithms.replicated.client_request import Identity
from algorithms.replicated.messages import ClientCommand, ClientRequest, ClientResponse
from nodes.observation import Turn
from playground.health import cites
from playground.system_api import Following, Remark, Tone, Tracer, Trail, sends, shown
from playground.systems.replicated.narration.quorum_write import Logs, QuorumWrite
from playground.text import lasting


def label_of(command: kv.Command) -> str:
    """`x=5`, `x?`."""
    match command:
        case kv.Get(key):
            return f"{shown(key)}?"
        case kv.Append(key, value):
            return f"{shown(key)}+={shown(value)}"
        case kv.CompareAndSet(key, _, value):
            return f"try {shown(key)}={shown(value)}"
        case kv.Put(key, value):
            return f"{shown(key)}={shown(value)}"
    raise AssertionError(f"{command} is no command of a store")


def noun_of(command: Record) -> str:
    """A compare-and-set may turn out to be no write."""
    return "read" if isinstance(command, kv.Get) else "request" if isinstance(command, kv.CompareAndSet) else "write"


def effect_of(command: kv.Command) -> str:
    """What a server does when it applies the command."""
    if isinstance(command, kv.Put):
        return f"sets {shown(command.key)} to {shown(command.value)}"
    return f"reads {shown(command.key)}" if isinstance(command, kv.Get) else f"applies the {noun_of(command)}"


def holds(key: str, value: kv.Value) -> str:
    """`x is 5`."""
    return f"{shown(key)} has no value" if value is None else f"{shown(key)} is {shown(value)}"


class Tries:
    """The client's part: which server it asks, and why it asks again. `role` is what it calls the one in charge."""

    def __init__(self, trail: Trail, role: str) -> None:
        self._trail = trail
        self._role = role
        self._noun = noun_of(trail.command)
        self._identities: set[Identity] = set()
        self._server = ""
        """Where the latest try went."""
        self._sent_at = 0
        self._was_refused = False

    def is_ours(self, record: object) -> bool:
        """Whether this is the command, a request with it, or a response to it."""
        inner = record.request if isinstance(record, ClientRequest) else record
        if not isinstance(inner, ClientCommand | ClientResponse):
            return False
        return (inner.client_id, inner.sequence) in self._identities

    def take(self, turn: Turn, leaders: list[str]) -> None:
        trail = self._trail
        event = turn.event
        target = self._new_try(turn)
        client = trail.client
        told = len(trail.steps)
        if type(event) is Received and isinstance(event.message, ClientResponse) and self.is_ours(event.message):
            gives_up = any(type(effect) is Answer and effect.request_id == trail.request_id for effect in turn.effects)
            if event.message.status == "not_leader" and trail.outcome is None and not gives_up:
                self._turned_away(event.source, event.message.leader_hint, target, event.source in leaders)
        elif target and not self._server:
            known = f"the {self._role}, {target}" if [target] == leaders else target
            trail.tell(f"{client} sends the {self._noun} to {known}.", client, target)
        elif target and type(event) is TimerFired and not self._was_refused:
            silence = f"{client} has no response from {self._server} after {lasting(turn.at - self._sent_at)}"
            text = (
                f"{silence}, so it sends the same {self._noun} {'again' if target == self._server else f'to {target}'}."
            )
            trail.tell_once(("silent", self._server), text, client, tone="waiting")
        if target and not trail.steps[told:]:
            text = f"{client} sends the {self._noun} to {target}."
            if target in leaders and not trail.has_told(("leader", target)):
                trail.tell_once(("leader", target), text, client, target)
            else:
                trail.tell_once("gap", f"{text} From here on, repeated steps are omitted.", client, target)
        if target:
            self._server = target
            self._sent_at = turn.at
            self._was_refused = False

    def _new_try(self, turn: Turn) -> str:
        """The server that this turn asks, if any. A try's message is followed by the timer that names its request."""
        for effect, timer in pairwise(turn.effects):
            is_try = type(timer) is SetTimer and timer.name == f"try {self._trail.request_id}"
            if is_try and type(effect) is Send and isinstance(effect.message, ClientRequest):
                self._identities.add((effect.message.request.client_id, effect.message.request.sequence))
                return effect.target
        return ""

    def _turned_away(self, server: str, hint: str | None, target: str, leads: bool) -> None:
        """The client may know better than the hint, or may not follow it. A late refusal changes nothing."""
        client = self._trail.client
        refusal = f"{server} is not the {self._role}, and {f'points to {hint}' if hint else 'knows of none'}."
        if leads:  # It is handing over, or has been elected since.
            refusal = f"{server} has rejected the {self._noun}."
        if target:
            self._trail.tell_once(("redirected", target), f"{refusal} So {client} asks {target}.", client, server)
        elif server == self._server:
            self._was_refused = True
            text = f"{refusal} {client} waits briefly and retries."
            self._trail.tell_once("no leader", text, client, server, tone="waiting")

    def take_detour(self, turn: Turn) -> None:
        """Tell if a server that does not lead forwards the request, or holds it."""
        node = turn.node
        trail = self._trail
        if targets := [target for target, request in sends(turn, ClientRequest) if self.is_ours(request)]:
            text = f"{node} is not the {self._role}, so it forwards the {self._noun} to {targets[0]}."
            trail.tell_once(("forwards", node, targets[0]), text, node, targets[0])
        elif type(turn.event) is Received and self.is_ours(turn.event.message) and cites(turn, rules.HOLD_REQUEST):
            text = f"{node} knows no {self._role}, so it holds the {self._noun}."
            trail.tell_once(("no leader", node), text, node, tone="waiting")

    def carried(self, message: Record, label: str) -> str | None:
        if not self.is_ours(message):
            return None
        if not isinstance(message, ClientResponse):
            return label
        if message.status != "ok":
            return "not me" if message.status == "not_leader" else "refused"
        return shown(message.value) if self._noun == "read" else "no match" if message.value is False else "ok"


class StoreLogs(Logs):
    """Reads the logs and the messages of a consensus whose servers are `LogMachine`s."""

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        self.tries = Tries(trail, "leader")

    def committed(self, node: str) -> int:
        index: int = self.trail.machine(node).state.commit_index
        return index

    @abstractmethod
    def payloads(self, message: Record) -> Sequence[Record]:
        """What the entries in a message hold."""

    @abstractmethod
    def confirms(self, message: Record, place: int) -> bool:
        """Whether the message tells a leader that its sender has this place on disk."""

    @abstractmethod
    def round_of(self, message: Record) -> int:
        """The heartbeat round that a message begins or answers; 0 for other messages."""

    def carries(self, message: Record) -> bool:
        return any(map(self.tries.is_ours, self.payloads(message)))

    def leaders(self) -> list[str]:
        """The servers that think that they lead."""
        return [name for name in self.trail.running(self.machine) if self.leadership(name)]


class WriteTracer(Tracer):
    """A command that goes through the log."""

    def __init__(self, logs: StoreLogs, command: kv.Command) -> None:
        super().__init__(logs.trail)
        self._logs = logs
        self._command = command
        self.key = command.key
        self.label = label_of(command)
        self.is_write = not isinstance(command, kv.Get)
        self._write = QuorumWrite(logs, self.label, effect_of(command), noun_of(command))

    def take(self, turn: Turn) -> None:
        if turn.node == self.trail.client:
            self._logs.tries.take(turn, self._logs.leaders())
        elif isinstance(self.trail.machine(turn.node), self._logs.machine):
            self._logs.tries.take_detour(turn)
            self._write.take(turn)
            self.index = self._write.place
            self.places = self._write.places

    def carried(self, source: str, target: str, message: Record) -> str | None:
        logs = self._logs
        write = self._write
        if logs.carries(message):
            return self.label
        is_awaited = target == write.leader != source and not write.is_committed and source not in write.confirmed
        if is_awaited and write.place is not None and logs.confirms(message, write.place):
            return "on disk"
        return logs.tries.carried(message, self.label)

    def success(self, outcome: Record) -> tuple[str, str]:
        value = outcome.value if isinstance(outcome, Ok) else None
        if isinstance(self._command, kv.Get):
            return shown(value), ""
        if value is False:
            return "no match", f"{shown(self.key)} did not have the expected value, so nothing has changed."
        return "ok", self._write.guarantee()

    def assurance(self) -> Tone:
        return "good" if self._write.guarantee() and self.trail.outcome != Ok(False) else "plain"

    def loss(self) -> str:
        return self._write.loss()

    def holders(self) -> tuple[str, ...]:
        return self._write.holders()

    def remarks(self) -> Sequence[Remark]:
        return self._write.remarks()

    def ahead(self) -> Sequence[str]:
        return self._write.ahead()

    def unfinished(self) -> str:
        return self._write.unfinished()


class ReadTracer(Tracer):
    """A read that a server serves from its store: at once, under a lease, or after a round of heartbeats."""

    is_write = False

    def __init__(self, logs: StoreLogs, command: kv.Get) -> None:
        super().__init__(logs.trail)
        self._logs = logs
        self._command = command
        self.key = command.key
        self.label = label_of(command)
        states = [self.trail.machine(name).state for name in self.trail.running(logs.machine)]
        newest = max(states, key=lambda state: state.commit_index, default=None)
        self._newest: tuple[int, kv.Value] = (newest.commit_index, newest.store.apply(command)) if newest else (0, None)
        """The commit index and the value when the read began. An answer from an earlier index may be stale."""
        self._leader = ""
        """The leader that holds the read until a quorum has answered `_round`."""
        self._round = 0

    def take(self, turn: Turn) -> None:
        node = turn.node
        tries = self._logs.tries
        if node == self.trail.client:
            tries.take(turn, self._logs.leaders())
            return
        if not isinstance(self.trail.machine(node), self._logs.machine):
            return
        tries.take_detour(turn)
        message = turn.event.message if type(turn.event) is Received else None
        if type(message) is ClientResponse:  # The leader's answer, on its way back.
            return
        cited = {effect.rule for effect in turn.effects if type(effect) is Note}
        responses = [response for _, response in sends(turn, ClientResponse) if tries.is_ours(response)]
        if responses and responses[0].status == "ok":
            self._answers(node, responses[0].value, cited)
        elif responses:
            self._leader = ""
        elif tries.is_ours(message) and rules.FORWARD_REQUEST.id not in cited:
            self._holds(node, cited)

    def _holds(self, node: str, cited: set[str]) -> None:
        leading = self.trail.machine(node).state.leading
        self._leader = node
        if rules.HELD_READ.id in cited:
            self._round = leading.round + 1
            text = f"{node} is a new leader, and holds the read until it knows what is committed."
        else:
            self._round = leading.reads.waiting[-1].round
            text = (
                f"{node} may have been replaced without knowing it, so it first asks the others whether it still leads."
            )
        self.trail.tell_once(("holds", node), text, node)

    def _answers(self, node: str, value: kv.Value, cited: set[str]) -> None:
        found = holds(self.key, value)
        (index, newest) = self._newest
        if rules.LOCAL_READ.id in cited:
            text = f"{node} responds from its own store, without asking the others: {found}."
        elif rules.LEASE_READ.id in cited:
            text = f"{node} holds a lease, so it responds from its store without asking the others: {found}."
        elif [*self._logs.voters(node)] == [node]:
            text = f"{node} is the only voter, so it responds from its store: {found}."
        else:
            text = f"Enough servers have confirmed that {node} still leads, so it responds from its store: {found}."
        self._leader = ""
        self.trail.tell_once(("answers", node), text, node)
        if self._logs.committed(node) < index and not kv.same(value, newest):
            text = f"That is stale: before the read began, a newer write was committed, and {holds(self.key, newest)}."
            self.trail.tell_once(("stale", node), text, node, tone="bad")

    def carried(self, source: str, target: str, message: Record) -> str | None:
        if self._leader in (source, target) and self._logs.round_of(message) == self._round:
            return "lead?" if source == self._leader else "yes"
        return self._logs.tries.carried(message, self.label)

    def success(self, outcome: Record) -> tuple[str, str]:
        return shown(outcome.value if isinstance(outcome, Ok) else None), ""

    def remarks(self) -> Sequence[Remark]:
        names = self.trail.running(self._logs.machine)
        values = {name: self.trail.machine(name).state.store.apply(self._command) for name in names}
        return [Remark(name, holds(self.key, value)) for name, value in values.items()]

    def ahead(self) -> Sequence[str]:
        return ["The client receives the response."] if self.trail.outcome is None else []


class LogFollowing(Following):
    """For a consensus whose logs `logs` reads."""

    def __init__(self, logs: type[StoreLogs]) -> None:
        self._logs = logs

    def tracer(self, trail: Trail) -> Tracer | None:
        command = trail.command
        if not isinstance(command, kv.Command):
            return None
        logs = self._logs(trail)
        is_logged = any(trail.machine(name).state.settings.reads == "log" for name in trail.running(logs.machine))
        return (
            ReadTracer(logs, command) if isinstance(command, kv.Get) and not is_logged else WriteTracer(logs, command)
        )
