"""Reads a spec from the tables [cluster] and [workload] of a scenario."""

import json

import msgspec

from algorithms.machine import Record
from nodes.draws import Draw
from nodes.faults import Latency
from nodes.world import USUAL_LATENCY
from playground.config.capacity import read_load, with_traffic
from playground.config.zones import read_client_zones, read_zones, zone_names
from playground.io import CLIENTS, NODES, PRESET_ENTRIES, SERVICES, TERM, BadInput, Range, Table, read_latency, written
from playground.language import IT, NAME, is_bare, no_such, no_such_zone, read_draw
from playground.migrations import without_foreign_fields
from playground.model import RANGES as WORKLOAD
from playground.model import (
    SERVICE_TIME,
    ClientSpec,
    DiskSpec,
    NetworkSpec,
    PresetSpec,
    ServiceSpec,
    Spec,
    WorkloadSpec,
    check_selected_operations,
)
from playground.model.catalogue import BUILT_IN, check_system
from playground.system_api import System, system_of

TAKEN = (
    "nodes", "clients", "services", "network", "disk", "service_time", "shuffle_ties", "preset", "gateways", "quiet",
    "draws", "real_timings", "script_rules",
)  # fmt: skip
"""Keys of [cluster] that are not tables of services."""

LONGEST_NAME = 40
"""The maximum length of the name of a node or service."""


def read_spec(table: Table) -> Spec:
    """Read a cluster from a scenario's table [cluster]. Raises BadInput."""
    nodes = read_names(table, "nodes", "n", 5, NODES)
    clients = read_names(table, "clients", "c", 1, CLIENTS)
    if shared := [name for name in nodes if name in clients]:
        raise table.wrong("clients", f"{shared[0]} cannot be both a node and a client")
    services = tuple(_service(table, name, nodes, clients) for name in _services(table))
    network = table.table("network")
    disk = table.table("disk")
    spec = Spec(
        nodes,
        clients,
        services,
        NetworkSpec(
            _latency(network, "latency"),
            network.flag("tcp", False),
            _latency(network, "between_zones") if network.has("between_zones") else None,
        ),
        DiskSpec(disk.duration("sync", DiskSpec().sync)),
        table.duration("service_time", SERVICE_TIME),
        table.flag("shuffle_ties", False),
        None,
        tuple(_presets(table.table("preset"), nodes, services)),
        gateways=table.all_of("gateways", clients, ()),
        quiet=table.flag("quiet", False),
        draws=_draws(table, [service.name for service in services]),
        script_rules=table.flag("script_rules", False),
    )
    younger = _without_tables_of_services(table, spec)
    spec = _with_zones(spec, younger, network)
    spec = msgspec.structs.replace(
        spec,
        production=younger.flag("production", False),
        head_start=younger.duration("head_start", 0),
        start_time=younger.duration("start_time", 0),
    )
    spec = msgspec.structs.replace(spec, load=read_load(younger, spec))
    spec = with_traffic(spec)
    if clients and clients[0] in spec.gateways:
        raise table.wrong("gateways", f"{clients[0]} cannot be a gateway: the first client executes the commands")
    for section in (network, disk, table):
        section.finish()
    for place, service in enumerate(services):
        spec = system_of(service.kind).user_code.complete(table, spec.services[place], spec)
    return spec


def _latency(network: Table, key: str) -> Latency:
    latency: Latency = network.amount(key, read_latency, 'a latency such as "1ms..3ms"', USUAL_LATENCY)
    return latency


def _without_tables_of_services(cluster: Table, spec: Spec) -> Table:
    """Some keys are younger than the names of services, so a service may have taken one for its table."""
    services = [service.name for service in spec.services]
    return cluster.with_values({key: value for key, value in cluster.values.items() if key not in services})


def _with_zones(spec: Spec, table: Table, network: Table) -> Spec:
    zones = read_zones(table, spec.nodes)
    is_aware = table.flag("zone_aware", True)
    spec = msgspec.structs.replace(spec, zones=zones, zone_aware=is_aware)
    if spec.network.between_zones is not None and not zone_names(spec):
        raise network.wrong("between_zones", f'"between_zones": {no_such_zone("", ())}')
    if not is_aware and not zones:
        raise table.wrong("zone_aware", '"zone_aware" requires the "zones" setting, such as zones=3')
    return msgspec.structs.replace(spec, client_zones=read_client_zones(table, spec))


def _draws(table: Table, services: list[str]) -> tuple[Draw, ...]:
    lines = table.texts("draws", ())
    try:
        return tuple(read_draw(line, services) for line in lines)
    except BadInput as error:
        raise table.wrong("draws", str(error)) from None


def with_workloads(spec: Spec, table: Table) -> Spec:
    """Add the workloads in a scenario's table [workload].

    Keys directly in [workload] are for the first service, or the one that the table names; [workload.ring] is for the
    service `ring`. Raises BadInput.
    """
    names = [service.name for service in spec.services]
    for key, value in table.values.items():
        if isinstance(value, dict) and key not in names:
            raise table.wrong(key, no_such("service", key, names, names))
    own = {key: value for key, value in table.values.items() if not (key in names and isinstance(value, dict))}
    works = [read_workload(table.table(name), spec, name) for name in names if name in table.values and name not in own]
    if own or not works:
        works.insert(0, read_workload(Table(own, table.where, table.source, table.path), spec))
    asked = [workload.service or names[0] for workload in works]
    if twice := next((name for name in asked if asked.count(name) > 1), None):
        raise table.wrong(twice, f"{twice} has two workloads; [workload] already applies to {names[0]}")
    first = next((workload for workload in works if not workload.service), None)
    others = tuple(workload for workload in works if workload is not first)
    return with_traffic(msgspec.structs.replace(spec, workload=first, workloads=others))


def read_workload(table: Table, spec: Spec, service: str = "") -> WorkloadSpec:
    """Read the workload of one service from a table. If neither the argument nor the table names a service, it is the
    first.

    Raises BadInput.
    """
    names = tuple(service_spec.name for service_spec in spec.services)
    named = table.one_of("service", (service,) if service else names, service or names[0])
    asked = next(service_spec for service_spec in spec.services if service_spec.name == named)
    workloads = system_of(asked.kind).workloads
    default = workloads.default
    table = without_foreign_fields(table, asked.kind, default)
    workload = table.settings(type(default), {**WORKLOAD, **default.RANGES}, default)
    for key in ("clients", *default.CLIENT_FIELDS):
        table.all_of(key, spec.clients, ())
    workloads.validate(table, workload, asked.settings, spec.nodes)
    if wrong := check_selected_operations(workload, spec.clients):
        raise table.wrong("only", wrong)
    return msgspec.structs.replace(workload, service="" if named == names[0] else named)


def read_names(table: Table, key: str, letter: str, usual: int, allowed: Range) -> tuple[str, ...]:
    """Read names, given either as a number of nodes or as a list."""
    named = isinstance(table.values.get(key), list)
    count = len(table.values[key]) if named else table.whole(key, usual)
    if count not in allowed:
        raise table.wrong(key, f'"{key}" must be between {allowed.least} and {allowed.most}, not {count}')
    if not named:
        return tuple(f"{letter}{number}" for number in range(1, count + 1))
    names = table.texts(key)
    if len(set(names)) < len(names):
        raise table.wrong(key, f'"{key}" must not contain duplicates')
    _must_be_names(table, key, names, with_hyphens=key == "nodes")
    return names


def _must_be_names(table: Table, key: str, names: tuple[str, ...], with_hyphens: bool = False) -> None:
    """Refuse names that commands could not refer to."""
    for name in names:
        if not NAME.fullmatch(name) or ("-" in name and not with_hyphens) or len(name) > LONGEST_NAME:
            sentence = f"must contain names of at most {LONGEST_NAME} letters and digits, not {written(name)}"
            raise table.wrong(key, f'"{key}" {sentence}')
        if not is_bare(name) or name == IT:
            raise table.wrong(key, f'"{key}": "{name}" is a reserved word of the command language; choose another name')


def _services(cluster: Table) -> tuple[str, ...]:
    names = cluster.texts("services", (BUILT_IN[0],))
    if len(names) not in SERVICES or len(set(names)) < len(names):
        usual = json.dumps(BUILT_IN[:2])
        sentence = f"must list 1 to {SERVICES.most} distinct names, such as {usual}"
        raise cluster.wrong("services", f'"services" {sentence}')
    if taken := next((name for name in names if name in TAKEN), None):
        raise cluster.wrong("services", f'a service cannot be called "{taken}": [cluster.{taken}] is reserved')
    _must_be_names(cluster, "services", names)
    if unlisted := next((key for key in cluster.values if key in BUILT_IN and key not in names), None):
        line = f"services = {json.dumps([*cluster.texts('services', ()), unlisted])}"
        raise cluster.wrong(unlisted, f'"cluster.{unlisted}" configures an unlisted service; add {line} to [cluster]')
    return names


def _service(cluster: Table, name: str, nodes: tuple[str, ...], names: tuple[str, ...]) -> ServiceSpec:
    table = cluster.table(name)
    word = table.text("kind", name)
    try:
        check_system(word)
        kind = system_of(word)
    except BadInput as error:
        raise (
            table.wrong("kind", str(error)) if table.has("kind") else cluster.wrong("services", str(error))
        ) from None
    if "voters" in table.values and "voters" not in kind.machines.settings.__struct_fields__:
        sentence = f'set the initial nodes of a service with "members", as in members = ["{nodes[0]}"]'
        raise table.wrong("voters", sentence)
    members = table.all_of("members", nodes, ())
    if len(set(members)) < len(members):
        raise table.wrong("members", '"members" must list distinct nodes')
    usual, usual_client = _defaults(kind, cluster.flag("real_timings", False))
    clients = table.table("client")
    special = tuple(_special(clients, client, kind, nodes, usual_client) for client in names if clients.has(client))
    client = clients.settings(kind.machines.client_settings, kind.machines.client_ranges, usual_client)
    settings = table.settings(kind.machines.settings, kind.machines.ranges, usual)
    kind.machines.validate(table, settings, nodes)
    kind.machines.validate(clients, client, nodes)
    settings = kind.user_code.locate(table, settings, nodes)
    client = kind.user_code.locate(clients, client, nodes)
    return ServiceSpec(name, word, settings, client, special, members)


def _defaults(kind: System, is_real: bool) -> tuple[Record | None, Record | None]:
    """The settings of servers and clients with the real system's timings; None for the usual ones."""
    if not is_real or (timings := kind.real_timings) is None:
        return None, None
    return kind.machines.settings(**timings.settings), kind.machines.client_settings(**timings.client)


def _special(clients: Table, name: str, kind: System, nodes: tuple[str, ...], defaults: Record | None) -> ClientSpec:
    """Read the clients with their own settings, as in `[cluster.broker.client.c3]`. Defaults come from
    `[cluster.broker.client]`."""
    own = clients.table(name)
    usual = {key: value for key, value in clients.values.items() if not isinstance(value, dict)}
    table = Table({**usual, **own.values}, own.where, own.source, own.path)
    settings = table.settings(kind.machines.client_settings, kind.machines.client_ranges, defaults)
    kind.machines.validate(table, settings, nodes)
    return ClientSpec(name, kind.user_code.locate(table, settings, nodes))


def _presets(table: Table, nodes: tuple[str, ...], services: tuple[ServiceSpec, ...]) -> list[PresetSpec]:
    kinds = {service.name: service.kind for service in services}
    presets = []
    for node in nodes:
        if table.has(node):
            entry = table.table(node)
            terms = _terms(entry)
            current = entry.whole("current_term", max(terms, default=0), Range(max(terms, default=0), TERM.most))
            commands = entry.texts("commands", ())
            service = entry.one_of("service", tuple(kinds), services[0].name)
            if len(commands) > len(terms):
                raise entry.wrong("commands", f'each of the {len(commands)} "commands" needs an entry in "terms"')
            presets.append(PresetSpec(node, current, terms, commands, "" if service == services[0].name else service))
            entry.finish()
            try:
                system_of(kinds[service]).machines.preset(presets[-1])
            except BadInput as error:
                raise table.wrong(node, str(error)) from None
    table.finish()
    return presets


def _terms(entry: Table) -> tuple[int, ...]:
    """Read the terms of a log, which never decrease (Raft, paper section 5.3)."""
    terms = entry.values.get("terms", ())
    listed = entry.has("terms") and isinstance(terms, list) and all(type(term) is int for term in terms)
    if not listed or terms != sorted(terms) or not all(term in TERM for term in terms):
        raise entry.wrong("terms", '"terms" must be a non-decreasing list of positive integers such as [1, 1, 2]')
    if len(terms) not in PRESET_ENTRIES:
        raise entry.wrong("terms", f'"terms" can have at most {PRESET_ENTRIES.most} entries, not {len(terms)}')
    return tuple(terms)
