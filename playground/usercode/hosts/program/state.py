"""What the programs of a service look like now, and the story of their ends."""

from functools import cached_property
from typing import Any

from msgspec.structs import replace

from algorithms.machine import Rule
from nodes.observation import Turn
from playground.health import SENTENCE, Health, Member, Narrator, ServiceState, Status
from playground.io import brief
from playground.text import they
from playground.usercode.hosts.program.calls import STDERR, STDOUT, script_of
from playground.usercode.hosts.variables import VariableSnapshot


class ProgramState(ServiceState):
    """Programs on clients count too, and servers without a program do not."""

    @classmethod
    def title_with(cls, settings: Any) -> str:
        """The name of the servers' script, if they all run the same."""
        nodes = ("", *(line.partition(":")[0] for line in settings.on))
        scripts = {script_of(tuple(words)) for node in nodes if (words := settings.words(node))}
        return brief(scripts.pop(), 24) if len(scripts) == 1 else ""

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        reading: VariableSnapshot = getattr(machine, "reading", VariableSnapshot())
        return Member(reading.role, reading.term, leads=reading.leads) if reading.role else super().member(machine)

    @cached_property
    def readings(self) -> dict[str, VariableSnapshot]:
        """The variables of each server whose program runs."""
        running = (node for node in self.servers.names if self.field(node, "role") == "running")
        return {
            node: getattr(self.world.machine(node, self.service), "reading", VariableSnapshot()) for node in running
        }

    @property
    def has_roles(self) -> bool:
        return any(reading.role for reading in self.readings.values())

    @cached_property
    def programs(self) -> dict[str, str]:
        """The role of each node that has a program."""
        spec = self.timeline.spec
        on_servers = [server for server in self.servers.names if self.settings.words(server)]
        on_clients = [client for client in self.servers.clients if getattr(spec.client_settings(client), "program", "")]
        return {node: self.field(node, "role") for node in (*on_servers, *on_clients)}

    @cached_property
    def claims(self) -> dict[str, str]:
        """By node: the last term that its program has said it leads, newest first. None says when it steps down."""
        terms = {node: term for node in self.programs if (term := self.field(node, "leads"))}
        return dict(sorted(terms.items(), key=lambda claim: (len(claim[1]), claim[1]), reverse=True))

    def field(self, node: str, name: str) -> str:
        """A field of the node's view; empty while it is down."""
        return getattr(self.world.view(node, self.service), name, "")

    @property
    def status(self) -> Status:
        roles = self.programs
        if failed := [node for node, role in roles.items() if role == "failed"]:
            health = Health.DOWN if len(failed) == len(roles) else Health.DEGRADED
            sentence = f"{failed[0]} has failed: {self.field(failed[0], 'failure') or 'it will be started again'}"
            return Status(health, "a program has failed", brief(sentence, SENTENCE - 3))
        if not roles or any(node in self.servers for node in roles):
            return self._with_claim(super().status)
        if out := [node for node in roles if not self.servers.runs(node) or not self._is_connected(node)]:
            health = Health.DOWN if len(out) == len(roles) else Health.DEGRADED
            return Status(health, self.servers.short_absence(out), f"{self.servers.absence(out)}.")
        if running := [node for node, role in roles.items() if role == "running"]:
            return Status(Health.OK, "healthy", f"{they(running, 'is', 'are', 3)} running.")
        return Status(Health.OK, "ended", "All programs have ended.")

    def _with_claim(self, status: Status) -> Status:
        rest = "." if status.health is Health.OK else f"; {status.sentence}"
        if self.has_roles and self.leader:
            return replace(status, sentence=f"{self.leader} leads term {self.members[self.leader].term}{rest}")
        if self.has_roles:
            return Status(Health.DOWN, "no leader", f"No running server leads{rest}")
        if not self.claims:
            return status
        node, term = next(iter(self.claims.items()))
        return replace(status, sentence=f"{node} has said that it leads term {brief(term, 12)}{rest}")

    def _is_connected(self, node: str) -> bool:
        others = [server for server in self.servers.names if self.servers.runs(server)]
        return not others or bool(self.servers.reached(node, others))


class ProgramNarrator(Narrator):
    cues = (Rule(STDOUT, ""), Rule(STDERR, ""))

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._roles: dict[str, str] = {}
        self._claims: dict[str, str] = {}

    def narrate(self, state: ProgramState, turn: Turn | None) -> None:
        before = self._roles
        self._roles = state.programs
        for node, role in self._roles.items():
            if role != before.get(node) and role == "ended":
                self.say(f"The program on {node} ended.", (node,))
            elif role != before.get(node) and role == "failed":
                failure = state.field(node, "failure")
                self.say(f"The program on {node} failed{f': {failure}' if failure else ''}.", (node,), Health.DOWN)
        known = self._claims
        self._claims = state.claims
        for node, term in self._claims.items():
            if term != known.get(node):
                verb = "becomes the leader in" if state.has_roles else "says that it leads"
                self.say(f"{node} {verb} term {brief(term, 12)}.", (node,), is_outcome=True)
