"""How programs fit into a cluster: their nodes' gateways, and the addresses and variables that they are given."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from ipaddress import IPv4Address
from typing import TYPE_CHECKING

from msgspec.structs import replace

from playground.io import Table, brief, referenced_name, secrets_in
from playground.io.fresh.commands import command_called
from playground.io.fresh.libraries import HARMLESS, libraries_of, with_later_imports
from playground.model import ClientSpec
from playground.system_api import system_of
from playground.usercode.hosts.program.calls import NEXT_TERMINAL, Launch
from playground.usercode.hosts.program.checks.rules import rules_in
from playground.usercode.hosts.program.env import with_values
from playground.usercode.hosts.program.settings import (
    ClientSettings,
    ServerSettings,
    is_module_or_command,
    programs,
    scripts,
)
from playground.usercode.hosts.program.start_line import CURL, parse_start_line

if TYPE_CHECKING:
    from playground.model import ServiceSpec, Spec
    from playground.system_api import Adapter

ADMIN = "admin"
CURL_MODULE = "playground.usercode.hosts.program.curl"
ALSO_AT = {6379: (26379,)}
"""Further ports that lead to a service. At that of Sentinel, Redis can then say that there is none."""


def addresses(nodes: Iterable[str], clients: Iterable[str]) -> dict[str, str]:
    """By name: servers have 10.0.0.1 and those after it, clients 10.1.0.1 and those after it."""
    ranges = (nodes, IPv4Address("10.0.0.1")), (clients, IPv4Address("10.1.0.1"))
    return {name: str(first + number) for names, first in ranges for number, name in enumerate(names)}


def served(spec: Spec) -> dict[int, tuple[str, Adapter]]:
    """By port: the service that programs find there on every server. A second one of a protocol gets the next port."""
    found: dict[int, tuple[str, Adapter]] = {}
    for service in spec.services if spec.gateways else ():
        if (system := system_of(service.kind)).adapter:
            adapter = system.load_adapter()
            port = next(each for each in range(adapter.port, 1 << 16) if each not in found)
            found[port] = service.name, adapter
    return found


def complete(table: Table, service: ServiceSpec, spec: Spec) -> Spec:
    """Give a gateway to each client that has a program, if the cluster has a system that real clients can reach."""
    assert isinstance(service.settings, ServerSettings), "These are the system's settings."
    for each in service.settings.hosts:
        if not all(alias := _alias(each)) or alias[1] not in (*spec.nodes, *spec.clients):
            sentence = (
                f'each "hosts" entry must be a name and its node, like "db: {spec.nodes[0]}", not "{brief(each)}"'
            )
            raise table.table(service.name).wrong("hosts", sentence)
    for key in ("ends", "in_turn"):
        table.table(service.name).all_of(key, (*spec.nodes, *spec.clients), ())
    table.table(service.name).all_of("writers", spec.clients, ())
    for each in service.settings.typed:
        if _alias(each)[0] not in (*spec.nodes, *spec.clients):
            sentence = (
                f'each "typed" entry must be a node and a line, like "{spec.nodes[0]}: set x 1", not "{brief(each)}"'
            )
            raise table.table(service.name).wrong("typed", sentence)
    running = [client for client in spec.clients if getattr(service.client_settings(client), "program", "")]
    if set(running) <= set(spec.gateways) or not any(
        system_of(service_spec.kind).adapter for service_spec in spec.services
    ):
        return spec
    if spec.clients[0] in running:
        spec = _with_admin(spec)
    gateways = tuple(client for client in spec.clients if client in (*running, *spec.gateways))
    return replace(
        spec,
        gateways=gateways,
        services=tuple(_for_real_clients(table, service_spec) for service_spec in spec.services),
    )


def _alias(text: str) -> tuple[str, str]:
    name, _, node = text.partition(":")
    return name.strip(), node.strip()


def _with_admin(spec: Spec) -> Spec:
    """The first client carries out the scenario's commands, which a gateway cannot. So a new one takes that place."""
    name = next(each for number in range(1_000) if (each := f"{ADMIN}{number or ''}") not in spec.nodes + spec.clients)
    services = [
        replace(service, special=(ClientSpec(name, replace(service.client, program="")), *service.special))
        if isinstance(service.client, ClientSettings) and service.client.program
        else service
        for service in spec.services
    ]
    return replace(spec, clients=(name, *spec.clients), services=tuple(services))


def _for_real_clients(table: Table, service: ServiceSpec) -> ServiceSpec:
    """The service with the limits of the real system, such as its longest session, unless the scenario states them."""
    if not (system := system_of(service.kind)).adapter:
        return service
    stated = table.values.get(service.name, {})
    usual = {name: value for name, value in system.load_adapter().settings.items() if name not in stated}
    return replace(service, settings=replace(service.settings, **usual))


def situated(launch: Launch, service: ServiceSpec, spec: Spec, seed: str) -> Launch:
    """The launch with all that follows from the cluster."""
    settings = service.settings
    ports = served(spec) if launch.node in spec.gateways else {}
    assert isinstance(settings, ServerSettings), "These are the system's settings."
    aliases = {name: spec.nodes[0] for own, adapter in ports.values() for name in (own, adapter.protocol)}
    return launch._replace(
        variables=(*_variables(launch.node, spec, ports), *_given_variables(launch, settings, spec)),
        service=service.name,
        seed=seed,
        addresses=addresses(spec.nodes, spec.clients),
        aliases=aliases | dict(map(_alias, settings.hosts)),
        served={answering: name for port, (name, _) in ports.items() for answering in (port, *ALSO_AT.get(port, ()))},
        servers=spec.nodes,
        libraries=_libraries(service) if launch.arguments else (),
        clients=tuple(library for service in spec.services for library in system_of(service.kind).client_libraries),
        command=_command(launch.arguments[0]) if launch.arguments else None,
        start=settings.start + launch.start + (_turn_of(launch.node, spec) if settings.one_host else 0),
        restart=settings.restart,
        shuffle_tasks=settings.shuffle_tasks,
        real_connections=settings.real_connections,
        compute_limit=settings.compute_limit,
        one_host=settings.one_host,
        typed=tuple(each.partition(":")[2].lstrip(" ") for each in settings.typed if _alias(each)[0] == launch.node),
        is_writer=launch.node in settings.writers,
        typing_start=settings.typing_start,
        write_gap=settings.write_gap,
        after=settings.in_turn[: settings.in_turn.index(launch.node)] if launch.node in settings.in_turn else (),
        ports_of_clients=_ports_of_clients(spec, ports),
        servers_have_programs=bool(settings.program or settings.on),
        holder="" if launch.is_writer else settings.holder,
        wanted=tuple(sorted(rules_in(settings.rules_path).named)) if settings.rules else (),
    )


def _ports_of_clients(spec: Spec, ports: dict[int, tuple[str, Adapter]]) -> dict[str, int]:
    """A library may be named after its protocol. Of two services with one protocol, the first counts."""
    kinds = {service.name: service.kind for service in spec.services}
    return {
        library: port
        for port, (name, adapter) in reversed(ports.items())
        for library in (adapter.protocol.lower(), *system_of(kinds[name]).client_libraries)
    }


def _turn_of(node: str, spec: Spec) -> int:
    """A person starts one terminal after the other, so a later program finds the ports of an earlier one open."""
    names = (*spec.nodes, *spec.clients)
    return NEXT_TERMINAL * names.index(node) if node in names else 0


def _variables(node: str, spec: Spec, ports: dict[int, tuple[str, Adapter]]) -> list[str]:
    """The addresses have the names that `playground serve` gives them."""
    found = {"PLAYGROUND_SIMULATED": "1", "PLAYGROUND_NODE": node, "PLAYGROUND_NODES": ",".join(spec.nodes)}
    for port, (service, adapter) in ports.items():
        hosts = [f"{host}:{port}" for host in spec.nodes]
        found = adapter.environment(hosts) | found
        found[f"PLAYGROUND_{service.upper()}_HOSTS"] = ",".join(hosts)
    return [f"{name}={value}" for name, value in found.items()]


def _given_variables(launch: Launch, settings: ServerSettings, spec: Spec) -> Iterator[str]:
    """Yield the user's variables with their values. The placeholders in a withheld value are filled in here."""
    entries = (*settings.env, *launch.variables)
    assigned = [entry.partition("=")[0] for entry in entries]
    # The arguments may need a secret too, whose absence is then reported in the same way.
    entries += tuple(name for name in secrets_in(" ".join(launch.arguments)) if name not in assigned)
    for entry, assignment in zip(entries, with_values(entries), strict=True):
        yield for_node(assignment, launch.node, spec.nodes) if referenced_name(entry) else assignment


def for_node(word: str, node: str, nodes: tuple[str, ...]) -> str:
    """Fill in the placeholders of a word of a command line."""
    return word.replace("{node}", node).replace("{nodes}", ",".join(nodes))


def _libraries(service: ServiceSpec) -> tuple[str, ...]:
    """The libraries of all its programs, which then share one warm parent."""
    lines = [parse_start_line(each).words for each in programs(service)]
    modules = [words[1] if words[0] == "-m" else words[0] for words in lines if is_module_or_command(words[0])]
    imported = (name for each in dict.fromkeys(scripts(service)) for name in libraries_of(str(each)))
    ours = [CURL_MODULE] if CURL in modules else []
    return with_later_imports({*imported, *ours, *(module for module in modules if module in HARMLESS)})


def _command(word: str) -> tuple[str, str, str] | None:
    if word == CURL:
        return CURL_MODULE, "main", ""
    return None if word == "-m" else command_called(word)
