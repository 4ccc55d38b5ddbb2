"""The cluster as the user sees it while typing, and which lines it would accept now."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from msgspec.structs import replace

from nodes import faults
from nodes.random_streams import RandomStream
from playground.cluster import Session, condition_of, in_view, title_of, why_void
from playground.io import BadInput
from playground.language import description_of, faults_of, language, names_of, parse, resolve_command
from playground.model import Ask, Command, Form, OnNodes, names_in, nodes_of, verb_of
from playground.model.catalogue import system_called


@dataclass(frozen=True, slots=True)
class Situation:
    """The cluster for which a line is typed. `service` is the selected one."""

    session: Session
    service: str
    machines: Sequence[str]
    """The servers and clients on the screen."""
    tiles: Sequence[str]
    """The services on the screen."""
    forms: Sequence[Form] = ()
    """The screen's own commands that can be used now."""
    keys: Mapping[str, str] = field(default_factory=dict)
    """The name of each action's key."""

    @property
    def services(self) -> list[str]:
        """The selected one first."""
        return sorted((service.name for service in self.session.spec.services), key=lambda name: name != self.service)

    @property
    def servers(self) -> list[str]:
        return [name for name in self.machines if name not in self.session.spec.clients]

    def title(self, service: str) -> str:
        """`Raft`, `the ring`."""
        return title_of(self.session.spec, service)

    def condition(self, name: str) -> str:
        return condition_of(self.session.world.node(name))

    def service_called(self, word: str) -> str:
        """The service that a person means by its name, its kind or a product such as Kafka; empty if there is none."""
        kinds = {service.name: service.kind for service in self.session.spec.services}
        named = [name for name in self.services if name.casefold() == word.casefold()]
        return next(iter(named or (name for name in self.services if kinds[name] == system_called(word))), "")

    def forms_of(self, verb: str) -> list[Form]:
        """The ways to write a command of the cluster or of the screen."""
        return [form for form in (*language().commands, *self.forms) if form.verb == verb]

    def owners(self, forms: Sequence[Form]) -> list[str]:
        """The services that take a request of one of these forms."""
        asks = [Ask(ask.request) for form in forms if isinstance(ask := example_of(form), Ask)]
        system = self.session.system
        return [name for name in self.services if any(not system(name).refuses(ask, name) for ask in asks)]

    def is_the_screens(self, line: str) -> bool:
        """Whether the line begins with a verb of the screen. `load` is the cluster's as well."""
        return any(form.verb == line.partition(" ")[0] != "load" for form in self.forms)

    def resolved(self, line: str) -> Command:
        """What the line would do now. It draws from a random stream of its own. Raises BadInput."""
        session = self.session
        names = replace(names_of(session.spec), nodes=tuple(session.world.names))
        command = parse(in_view(session, line, self.service), names=names)
        return resolve_command(command, session.world, session.spec, RandomStream(session.seed, "key"))

    def accepts(self, line: str) -> bool:
        """Whether the line would be carried out and have a point. The screen's commands must be well formed."""
        if line.startswith("follow "):
            return self.is_the_screens(line) and self.accepts(line.removeprefix("follow "))
        if self.is_the_screens(line):
            return line != "go before" or any(intervention.at for intervention in self.session.interventions)
        try:
            return not self.why_pointless(self.resolved(line))
        except BadInput:
            return False

    def why_pointless(self, command: Command) -> str:
        """Why a resolved command would be taken, but would not do what it is for; empty if it would."""
        world = self.session.world
        if isinstance(command, OnNodes):
            for name in names_in(command.nodes):
                if not description_of(command).suits(world.node(name)):
                    return f"{name} is {self.condition(name)}"
        if isinstance(command, Ask) and command.service and verb_of(command.request) == "transfer":
            for name in names_in(nodes_of(command.request)):
                if world.machine(name, command.service) is None or world.node(name).paused:
                    return f"{self.title(command.service)} is not running on {name}"
                if name == self.session.leader(command.service):
                    return f"{name} already leads {self.title(command.service)}"
        # Any other command that changes nothing is harmless, and help would lose its examples.
        struck = faults_of(command) if isinstance(command, OnNodes) else ()
        whys = [
            why_void(fault, self.session)
            for fault in struck
            if isinstance(fault, faults.LifeFault | faults.ServiceFault)
        ]
        return whys[0] if whys and all(whys) else ""


def example_of(form: Form) -> Command | None:
    """None for a command of the screen, and for an example with placeholders."""
    try:
        return parse(form.example)
    except BadInput:
        return None


class Advice(NamedTuple):
    """A text, and the lines to type that it offers. Each of these stands in the text between backquotes."""

    text: str
    lines: tuple[str, ...] = ()


def sentence(text: str) -> str:
    """The text with `capital` and a full stop."""
    return capital(text) + ("" if text.endswith((".", "?", "!", "`")) else ".")


def capital(text: str) -> str:
    """The text with a capital, unless it may begin with a name."""
    return text[0].upper() + text[1:] if text.partition(" ")[0] in _OPENERS else text


_OPENERS = (
    "the", "there", "this", "that", "a", "an", "no", "only", "one", "write", "something", "message", "replicas",
    "healing",
)  # fmt: skip
"""A message may also begin with the name of a command, a machine or a service, which must keep its spelling."""
