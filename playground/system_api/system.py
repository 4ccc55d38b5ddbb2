"""Defines `System`, the interface between the playground and a distributed system such as Raft.

Every system, whether built in or a plug-in, exports one `System` value named `SYSTEM`. A *service* is a named instance
of a system in a cluster. Code that handles several services goes through their `System`, and knows none by name.

A system consists of a few *parts*, such as `machines` and `checking`. Each part is a class whose methods have defaults,
so a system overrides only what it supports. Parts are stateless, because a cluster may run several services of one
system; their methods receive the world (the simulator) and the service instead. This module re-exports the classes of
the parts.

A request (`Ask`) is parsed either by a rule of the grammar, or generically as a `PluginRequest`: a verb and its
arguments, as in `token: pass n2 5`. `System.refuses` validates a request, and `System.command_of` later converts it to
the record that the client's state machine receives.

An *adapter* serves a real wire protocol, such as Kafka's, to real client programs. A system with one also accepts
*socket commands*, which record what those clients did, and *wire commands*, which inject faults into their connections.
"""

from __future__ import annotations

from collections.abc import Mapping
from difflib import get_close_matches
from importlib import import_module
from typing import TYPE_CHECKING

import msgspec

from algorithms.machine import Record, type_name
from playground.io import BadInput, closest, how_to_install, unsupported
from playground.language import is_namesake_for
from playground.model import SOCKET_COMMANDS, WIRE_COMMANDS, Ask, PluginRequest, usage, verb_of, wire_arguments
from playground.model.catalogue import API_VERSION
from playground.system_api.checking import Checking
from playground.system_api.faults import FaultModel
from playground.system_api.inspection import Inspection, Messaging
from playground.system_api.machines import Machines, UserCode
from playground.system_api.production import Production
from playground.system_api.requests import NoWorkloads, Requests, Unanswered, Workloads
from playground.system_api.showing import Demo
from playground.system_api.timings import RealTimings

if TYPE_CHECKING:
    from playground.system_api.adapter import Adapter
    from playground.system_api.running import Running
    from playground.system_api.speech import Speech


_TYPO_SIMILARITY = 0.8
"""How similar (from 0 to 1) an unknown verb must be to a wire command to be reported as a typo of that command."""


class System(msgspec.Struct, frozen=True, kw_only=True):
    """The definition of a simulated system, such as Raft: its name and its components. Every component has a default,
    but a system needs `machines` to run.
    """

    name: str
    """The value of `kind` that selects this system in a cluster, and the name of its packages."""
    guarantee: str = ""
    """One line on what the system guarantees to its clients, and at what cost."""
    glossary: Mapping[str, str] = {}
    """The terms that only this system uses, each with a one-line definition."""
    api_version: int = API_VERSION
    """The version of the plug-in interface that the system was written for."""

    # The parts. Each is documented in its own class.
    machines: Machines = Machines()  # Creates the state machines of servers and clients.
    requests: Requests = Requests()  # Validates commands, and converts them to client requests.
    workloads: Workloads = NoWorkloads()  # The requests that clients generate on their own.
    messaging: Messaging = Messaging()  # Describes messages, for logs, statistics and faults.
    inspection: Inspection = Inspection()  # Reads the state of a service.
    checking: Checking = Checking()  # Creates the correctness checks.
    fault_model: FaultModel = FaultModel()  # The faults that the system is built to survive.
    user_code: UserCode = UserCode()  # For a system that runs its users' programs.
    demo: Demo = Demo()  # Whether and how the system appears in the demo clusters.

    # Optional features. A field that names a module holds its import path, or is empty if the feature is missing.
    following: str = ""
    """The module whose `FOLLOWING` describes one request step by step. Without it, the request's messages are shown."""
    replicas: str = ""
    """The module whose `KEY_OBSERVER` lets a lesson draw the replicas of one key."""
    client_panel: str = ""
    """The module whose `COLUMN` is the system's column in the client panel. A store with `put` and `get` needs none."""
    capacity: str = ""
    """The module whose `CAPACITY` defines the cost of the system's work. Without it, all work is free."""
    reporting: str = ""
    """The module whose `REPORTING` adds the system's own metrics, findings and summary rows to all reports."""
    has_own_queues: bool = False
    """Whether the servers can saturate even in a cluster without a capacity, so that their load is always measured."""
    adapter: str = ""
    """The module whose `ADAPTER` serves a real wire protocol to real clients.

    It is imported only for a cluster with *gateways*, the client nodes that relay the traffic of real clients.
    """
    typed_client: str = ""
    """The module whose `CLIENT` a test gets as the cluster's attribute with this system's name."""
    client_libraries: tuple[str, ...] = ()
    """Python client packages for the adapter's protocol. `playground test` starts the system if a program uses one."""
    real_timings: RealTimings | None = None
    """The timings of the real system, if the simulated system's defaults are shorter."""
    script_timings: RealTimings | None = None
    """Real timings for scripts and the dashboard only. TOML scenarios keep using `real_timings`."""
    production: Production | None = None
    """The system's configuration in the preset cluster `production`, which has only built-in systems."""

    def __post_init__(self) -> None:
        machines = type(self.machines)
        if machines.server is Machines.server or machines.client is Machines.client:
            raise TypeError(f"the system {self.name} needs `machines` with the methods `server` and `client`")

    @property
    def timings_in_scripts(self) -> RealTimings | None:
        """The timings that the setting `real_timings = true` selects in a script and on the dashboard."""
        return self.script_timings or self.real_timings

    @property
    def speech(self) -> Speech:
        """The descriptions of this system's messages, for display."""
        from playground.system_api.speech import Speech  # Imported late, as most commands display no messages.

        return Speech(self.messaging.sayings, self.messaging.payload)

    def message_name(self, message: Record) -> str:
        """Return the display name of a message: the type of its payload, or its own type if it has no payload."""
        return type_name(self.messaging.payload(message) or message)

    def load_adapter(self) -> Adapter:
        """Import and return the wire protocol adapter. Raises BadInput if it needs a library that is not installed."""
        try:
            adapter: Adapter = import_module(self.adapter).ADAPTER
        except ModuleNotFoundError as error:
            advice = how_to_install("serve")
            raise BadInput(f"real clients of {self.name} need the package {error.name}; {advice}") from None
        return adapter

    @property
    def _commands_by_verb(self) -> Mapping[str, type[Record]]:
        """The record type of each verb. A system with an adapter also has the verbs for sockets and wire faults."""
        if self.adapter:
            return {**self.requests.commands, **SOCKET_COMMANDS, **WIRE_COMMANDS}
        return self.requests.commands

    def refuses(self, ask: Ask, service: str) -> str:
        """Return why no service of this system can ever execute the request, or "" if one can.

        `service` is the name of the service, for use in the message.
        """
        request = ask.request
        if isinstance(request, PluginRequest):
            if request.verb in self._commands_by_verb:
                return self._check_arguments(request)
            if self.adapter and get_close_matches(request.verb, WIRE_COMMANDS, cutoff=_TYPO_SIMILARITY):
                return unsupported(service, request.verb, meant=closest(request.verb, WIRE_COMMANDS))

        refusal = self.requests.refusal(ask, service)
        if not refusal and is_namesake_for(self.name, request):
            # A plug-in and a built-in system share this verb, and the line was parsed as the other one's command.
            return f'invalid arguments for "{verb_of(request)}" on {service}; see "help" for usage'

        # A request for a path has a verb such as "get PATH". This system may have the same verb for keys.
        verb, _, argument_kind = verb_of(request).partition(" ")
        if refusal and argument_kind == "PATH" and verb in self.requests.verbs:
            return f'{service} has keys, not paths; quote a key that starts with a slash, as in {verb} "/a"'
        return refusal

    def _check_arguments(self, request: PluginRequest) -> str:
        """Return why the arguments of the request are invalid for its verb, or "" if they are valid."""
        verb = request.verb
        try:
            command = self._build_command(request)
        except (msgspec.ValidationError, ValueError) as error:
            if self.adapter and verb in WIRE_COMMANDS:
                return usage(verb)
            placeholders = [field.upper() for field in self._commands_by_verb[verb].__struct_fields__]
            syntax = " ".join((verb, *placeholders))
            return f'invalid arguments for "{verb}"; usage: {syntax} ({error})'

        if isinstance(command, Unanswered) and verb in WIRE_COMMANDS:
            # Only the adapter can tell whether the fault exists in its protocol.
            return self.load_adapter().vocabulary.why_not(command.message)
        return ""

    def _build_command(self, request: PluginRequest) -> Record:
        """Convert a verb and its arguments to the verb's record. Raises ValueError or msgspec.ValidationError."""
        command_type = self._commands_by_verb[request.verb]

        # Arguments fill the record's fields in order. A wire command has its own syntax, as in `client NAME`.
        fields: Mapping[str, object] = dict(zip(command_type.__struct_fields__, request.arguments, strict=False))
        if command_type is WIRE_COMMANDS.get(request.verb):
            fields = wire_arguments(command_type, request.arguments)
        elif len(fields) < len(request.arguments):
            raise ValueError(f"got {len(request.arguments)} arguments, expected at most {len(fields)}")

        command: Record = msgspec.convert({"type": command_type.__name__, **fields}, type=command_type)
        if request.verb in self.requests.commands:
            return command
        return Unanswered(command)  # Socket events and wire faults get no response.

    def command_of(self, ask: Ask, session: Running) -> Record:
        """Return the command that the client's state machine receives for a resolved request.

        The request must have passed `refuses`, or a `PluginRequest` can raise KeyError or a validation error here.
        """
        if isinstance(ask.request, PluginRequest):
            return self._build_command(ask.request)
        return self.requests.request(ask, session)
