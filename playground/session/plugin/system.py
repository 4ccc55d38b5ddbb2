"""The interface between the playground and a system: one value, `SYSTEM`, for each.

A system consists of a few parts. Each part is a class whose methods have defaults, so a system overrides only what it
has. Parts keep no state: a cluster may run several services of one system, so their methods get the world and the
service. Code that handles several services asks their systems and knows none of them by name.
"""

from __future__ import annotations

from collections.abc import Mapping
from difflib import get_close_matches
from importlib import import_module
from typing import TYPE_CHECKING, Any

import msgspec

from algorithms.machine import Record, type_name
from cluster_playground.compat.flat_systems import AcceptsFlatKeywords
from playground.io.errors import BadInput, closest, how_to_install
from playground.io.problems import unsupported
from playground.io.release import Release
from playground.session.language.namesakes import is_namesake_for
from playground.session.language.requests import verb_of
from playground.session.language.sockets import SOCKET_COMMANDS
from playground.session.language.values import Ask, PluginRequest
from playground.session.language.wire import WIRE_COMMANDS, usage, wire_arguments
from playground.session.plugin.catalogue import API_VERSION
from playground.session.plugin.checking import AllUp, Checker, Checking, Settling, Watcher
from playground.session.plugin.faults import FaultModel
from playground.session.plugin.inspection import Consumer, Holdings, Inspection, Ledger, Messaging, Section, Welcome
from playground.session.plugin.machines import Machines, UserCode
from playground.session.plugin.production import Production
from playground.session.plugin.requests import AtServer, NoWorkloads, Requests, Unanswered, Workloads
from playground.session.plugin.showing import Demo, Showing
from playground.session.plugin.timings import RealTimings

if TYPE_CHECKING:
    from playground.session.plugin.adapter import Adapter
    from playground.session.plugin.running import Running
    from playground.session.plugin.speech import Speech

__all__ = [
    "API_VERSION", "AllUp", "AtServer", "Checker", "Checking", "Consumer", "Demo", "FaultModel", "Holdings",
    "Inspection", "Ledger", "Machines", "Messaging", "NoWorkloads", "Requests", "Section", "Settling", "Showing",
    "System", "Unanswered", "UserCode", "Watcher", "Welcome", "Workloads",
]  # fmt: skip


class System(msgspec.Struct, frozen=True, kw_only=True, metaclass=AcceptsFlatKeywords):
    """One system: its name and its parts. Only `machines` is required."""

    name: str
    """The word for it in a cluster's `kind`, and the name of its packages."""
    guarantee: str = ""
    """The guarantee for its clients, and its price, in one line."""
    glossary: Mapping[str, str] = {}
    """The terms that only this system uses, each with its meaning in one line."""
    api_version: int = API_VERSION

    machines: Machines = Machines()
    requests: Requests = Requests()
    workloads: Workloads = NoWorkloads()
    messaging: Messaging = Messaging()
    inspection: Inspection = Inspection()
    checking: Checking = Checking()
    fault_model: FaultModel = FaultModel()
    user_code: UserCode = UserCode()
    demo: Demo = Demo()

    following: str = ""
    """The module whose `FOLLOWING` tells a followed request step by step. Without one, its messages are told."""
    replicas: str = ""
    """The module whose `KEY_OBSERVER` lets a lesson draw the replicas of one key."""
    capacity: str = ""
    """The module whose `CAPACITY` says what its work costs. Without one, its servers do any amount at once."""
    has_own_queues: bool = False
    """Whether its servers can be full even in a cluster without a capacity, so that their load is always measured."""
    adapter: str = ""
    """The module whose `ADAPTER` speaks a real protocol to real clients. Only a cluster with gateways imports it."""
    typed_client: str = ""
    """The module whose `CLIENT` a test gets as the cluster's attribute with this system's name."""
    client_libraries: tuple[str, ...] = ()
    """The Python packages that speak that protocol. `playground test` starts the system if a program uses one."""
    real_timings: RealTimings | None = None
    """The timings of the real system, if its own are shorter."""
    script_timings: RealTimings | None = None
    """Real timings that only scripts and the dashboard take. TOML files have had `real_timings` without them."""
    production: Production | None = None
    """Its part of the cluster `production`. Only built-in systems are there."""
    earlier_gateway: Mapping[str, Any] = {}
    """Client settings with which its gateways act as they did before these settings existed, for stored runs."""
    settings_before: Mapping[str, Mapping[str, Any]] = {}
    """By a version of the playground: the settings with which its servers act as in runs stored before that version."""
    client_settings_before: Mapping[str, Mapping[str, Any]] = {}
    """The same for its clients."""

    @property
    def timings_in_scripts(self) -> RealTimings | None:
        """What `real_timings = true` gives the system in a script and on the dashboard."""
        return self.script_timings or self.real_timings

    def settings_in(self, release: Release) -> dict[str, Any]:
        """The defaults that differ for a run which that release has stored."""
        return _in_release(self.settings_before, release)

    def client_settings_in(self, release: Release) -> dict[str, Any]:
        """The same for its clients."""
        return _in_release(self.client_settings_before, release)

    @property
    def speech(self) -> Speech:
        """What its messages say."""
        from playground.session.plugin.speech import Speech  # Most commands show no message.

        return Speech(self.messaging.sayings, self.messaging.payload)

    def message_name(self, message: Record) -> str:
        """What a message is called: the type of what it carries."""
        return type_name(self.messaging.payload(message) or message)

    def load_adapter(self) -> Adapter:
        """Import the adapter. Raises BadInput if it needs a library that is not installed."""
        try:
            adapter: Adapter = import_module(self.adapter).ADAPTER
        except ModuleNotFoundError as error:
            how = how_to_install("serve")
            raise BadInput(f"real clients of {self.name} need the package {error.name}; {how}") from None
        return adapter

    @property
    def _own_commands(self) -> Mapping[str, type[Record]]:
        """The commands by verb. A system that serves real clients also has those for sockets and wire faults."""
        if self.adapter:
            return {**self.requests.commands, **SOCKET_COMMANDS, **WIRE_COMMANDS}
        return self.requests.commands

    def refuses(self, ask: Ask, service: str) -> str:
        """Why no service of this kind can ever do what is asked; empty if it can."""
        if isinstance(ask.request, PluginRequest) and ask.request.verb in self._own_commands:
            return self._misfit(ask.request)
        verb = ask.request.verb if isinstance(ask.request, PluginRequest) else ""
        if self.adapter and get_close_matches(verb, WIRE_COMMANDS, cutoff=0.8):
            return unsupported(service, verb, meant=closest(verb, WIRE_COMMANDS))
        refusal = self.requests.refusal(ask, service)
        if not refusal and is_namesake_for(self.name, ask.request):
            return f'invalid arguments for "{verb_of(ask.request)}" on {service}; see "help" for usage'
        word, _, kind = verb_of(ask.request).partition(" ")
        if refusal and kind == "PATH" and word in self.requests.verbs:
            return f'{service} has keys, not paths; quote a key that starts with a slash, as in {word} "/a"'
        return refusal

    def _misfit(self, said: PluginRequest) -> str:
        """Why the arguments do not fit the command; empty if they do."""
        try:
            command = self._command(said)
        except (msgspec.ValidationError, ValueError) as error:
            if self.adapter and said.verb in WIRE_COMMANDS:
                return usage(said.verb)
            fields = " ".join(field.upper() for field in self._own_commands[said.verb].__struct_fields__)
            return f'invalid arguments for "{said.verb}"; usage: {said.verb} {fields}'.rstrip() + f" ({error})"
        if isinstance(command, Unanswered) and said.verb in WIRE_COMMANDS:
            return self.load_adapter().vocabulary.why_not(command.message)
        return ""

    def _command(self, said: PluginRequest) -> Record:
        kind = self._own_commands[said.verb]
        given: Mapping[str, object] = dict(zip(kind.__struct_fields__, said.arguments, strict=False))
        if kind is WIRE_COMMANDS.get(said.verb):
            given = wire_arguments(kind, said.arguments)
        elif len(given) < len(said.arguments):
            raise ValueError(f"got {len(said.arguments)} arguments, expected at most {len(given)}")
        found: Record = msgspec.convert({"type": kind.__name__, **given}, type=kind)
        return found if said.verb in self.requests.commands else Unanswered(found)

    def command_of(self, ask: Ask, session: Running) -> Record:
        """The command for the client machine, of a resolved request."""
        if isinstance(ask.request, PluginRequest):
            return self._command(ask.request)
        return self.requests.request(ask, session)


def _in_release(settings_before: Mapping[str, Mapping[str, Any]], release: Release) -> dict[str, Any]:
    found: dict[str, Any] = {}
    for version, former in settings_before.items():
        if release.is_before(version):
            found = {**former, **found}
    return found
