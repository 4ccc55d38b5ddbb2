"""Tells a request to a primary and its backups."""

from collections.abc import Sequence

from algorithms import kv
from algorithms.machine import Ok, Received, Record, Started
from algorithms.primary_backup import rules
from algorithms.primary_backup.machine import PrimaryBackupMachine
from algorithms.primary_backup.messages import StateUpdate
from algorithms.replicated.messages import ClientRequest, ClientResponse
from nodes.observation import Turn
from playground.health import cites
from playground.system_api import Following, Remark, Tone, Tracer, Trail, sends, shown
from playground.systems.replicated import Tries, effect_of, holds, label_of, noun_of
from playground.text import listed, they


class PrimaryTracer(Tracer):
    """A state has the write if its table of sessions has seen the command."""

    def __init__(self, trail: Trail, command: kv.Command) -> None:
        super().__init__(trail)
        self._command = command
        self._tries = Tries(trail, "primary")
        self.key = command.key
        self.label = label_of(command)
        self.is_write = not isinstance(command, kv.Get)
        self._noun = noun_of(command)
        self._identity = ("", 0)
        self._holders: dict[str, int] = {}
        """By server: the first version of its state that had the write."""
        self._order = (0, "", 0)
        """That of the newest state with the write. A primary with a smaller one will give way to it."""
        self._servers: list[str] = []

    def _leading(self) -> list[str]:
        return [name for name in self.trail.running(PrimaryBackupMachine) if self.trail.machine(name).is_primary]

    def _has_it(self, state: StateUpdate) -> bool:
        client_id, sequence = self._identity
        session = next((candidate for candidate in state.contents.sessions if candidate.client_id == client_id), None)
        if session is None or not self.is_write:
            return False
        return session.first_unanswered > sequence or any(result.sequence == sequence for result in session.results)

    def take(self, turn: Turn) -> None:
        node = turn.node
        event = turn.event
        machine = self.trail.machine(turn.node)
        if node == self.trail.client:
            self._tries.take(turn, self._leading())
        if not isinstance(machine, PrimaryBackupMachine):
            return
        if type(event) is Received and isinstance(event.message, ClientRequest) and self._tries.is_ours(event.message):
            self._identity = event.message.request.client_id, event.message.request.sequence
        if machine.takeover_delay:  # A machine that was added later takes no part.
            self._servers = sorted((node, *machine.others))
        if cites(turn, rules.TAKE_OVER):
            lacks = f" It does not have the {self._noun}." if self._holders and node not in self._holders else ""
            self.trail.tell(f"{node} hears no primary, and takes over.{lacks}", node, tone="bad" if lacks else "plain")
        self._look_at_state(turn, machine)
        for _, response in sends(turn, ClientResponse):
            if self._tries.is_ours(response) and response.status == "ok":
                self._answers(node, response)

    def _look_at_state(self, turn: Turn, machine: PrimaryBackupMachine) -> None:
        node = turn.node
        has_it = self._has_it(machine.state)
        if has_it:
            self._order = max(self._order, machine.state.order)
        if has_it and node not in self._holders:
            self._holders[node] = machine.state.version
            text = f"{node} gets the primary's state with the {self._noun}, and saves it."
            if machine.is_primary:
                text = f"{node} {effect_of(self._command)} at once, and saves its state."
            self.trail.tell_write(turn, text)
        elif node in self._holders and not has_it:
            del self._holders[node]
            lost = "" if self._holders else " No server has it now."
            text = f"{node} adopts the new primary's state, and drops the {self._noun}."
            if type(turn.event) is Started:
                text = f"{node} is back without the {self._noun}: its disk has not kept it."
            self.trail.tell(text + lost, node, tone="bad")

    def _answers(self, node: str, response: ClientResponse) -> None:
        """The primary goes by its acknowledgements. Its answer leaves only after its own disk has synced."""
        if self.trail.world.node(node).disk.peek(self.trail.service).blocked or self.trail.is_refused(node):
            return
        backups = self.trail.machine(node).backups
        holders = filter(None, map(self.trail.machine, self.holders()))
        is_alone = self.is_write and all(holder.is_primary for holder in holders)  # A dead predecessor is no backup.
        if not self.is_write:
            text = f"{node} responds from its own state: {holds(self.key, response.value)}."
        elif is_alone:
            text = f"{node} decides to respond although no backup has the {self._noun}."
        elif silent := [name for name, backup in backups.items() if backup.version < self._holders.get(node, 0)]:
            text = f"{node} decides to respond without waiting for {listed(silent)}."
        else:
            text = f"{they(sorted(backups), 'has', 'have')} saved the {self._noun} too, so {node} decides to respond."
        self.trail.tell_once(("answers", node), text, node, tone="waiting" if is_alone else "plain")
        for rival in () if self.is_write else self._leading():
            value = self.trail.machine(rival).state_machine.store.apply(self._command)
            if rival != node and not kv.same(value, response.value):
                text = f"{rival} acts as primary too, and there {holds(self.key, value)}."
                self.trail.tell_once("rival", text, rival, tone="bad")

    def carried(self, source: str, target: str, message: Record) -> str | None:
        if isinstance(message, StateUpdate) and target not in self._holders and self._has_it(message):
            return self.label
        return self._tries.carried(message, self.label)

    def success(self, outcome: Record) -> tuple[str, str]:
        value = outcome.value if isinstance(outcome, Ok) else None
        if not self.is_write:
            return shown(value), ""
        if value is False:
            return "no match", ""
        if self._lacking():
            return "ok", "A write is lost if a server that lacks it takes over."
        return "ok", "Every server has the write." if self._servers[1:] else ""

    def _lacking(self) -> list[str]:
        return [name for name in self._servers if name not in self.holders()]

    def assurance(self) -> Tone:
        if self.trail.outcome == Ok(False):
            return "plain"
        return "waiting" if self._lacking() or len(self._servers) < 2 else "good"

    def loss(self) -> str:
        """A primary that is cut off or paused still has the write until it gives way."""
        primaries = {name: self.trail.machine(name).state for name in self._leading()}
        if not primaries or any(map(self._has_it, primaries.values())):
            return ""
        name = max(primaries, key=lambda primary: primaries[primary].order)
        return f"the primary {name} does not have it" if primaries[name].order > self._order else ""

    def holders(self) -> tuple[str, ...]:
        return tuple(name for name in self._holders if not self.trail.is_refused(name))

    def remarks(self) -> Sequence[Remark]:
        return [Remark(name, f"got {self.label}", "good") for name in self.holders() if self.trail.machine(name)]

    def unfinished(self) -> str:
        lacking = self._lacking()
        return f"{they(lacking, 'lacks', 'lack')} the {self._noun}." if self._holders and lacking else ""


class PrimaryFollowing(Following):
    def tracer(self, trail: Trail) -> Tracer | None:
        return PrimaryTracer(trail, trail.command) if isinstance(trail.command, kv.Command) else None


FOLLOWING = PrimaryFollowing()
