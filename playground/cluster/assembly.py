"""Builds the world that a spec describes: its nodes, their machines and their disks."""

from nodes.draws import Draw, Draws, typical
from nodes.faults import Constant, Latency
from nodes.node import Factory
from nodes.observation import Observer, Watch
from nodes.world import World
from playground.config import (
    REAL_GRACE,
    application_retry_policy,
    parts_of,
    settings_in_zones,
    under_load,
    work_queues,
    zoning_with_clients,
)
from playground.model import ServiceSpec, Spec, random_rate, senders, with_workload
from playground.system_api import system_of


def build_world(
    spec: Spec, seed: int | str, observers: tuple[Observer | Watch, ...] = (), drawn: list[Draw] | None = None
) -> World:
    """Build the cluster of `spec` and boot it. Observers also receive the boot, and `drawn` every draw."""
    world = World(seed, _as_drawn(spec, spec.network.latency), spec.shuffle_ties)
    if spec.network.between_zones is not None:
        world.network.zoning = zoning_with_clients(spec)
        world.network.between_zones = _as_drawn(spec, spec.network.between_zones)
    world.network.tcp_nodes = spec.gateways if spec.network.tcp else ()
    world.start_time = spec.start_time
    if spec.production:
        _add_tcp(world, spec)
        world.grace = REAL_GRACE
        world.exit_times = {service.name: part.exit_time for service, part in parts_of(spec)}
    if spec.quiet or spec.draws or drawn is not None:
        world.draws = Draws(
            spec.draws,
            spec.quiet,
            {service.name: system_of(service.kind).messaging.payload for service in spec.services},
        )
        world.draws.made = drawn
    for observer in observers:
        world.add_observer(observer)
    for node in spec.nodes:
        add_server(world, spec, node)
    for client in spec.clients:
        machines = {service.name: _client(spec, under_load(spec, service), client, seed) for service in spec.services}
        world.add_node(client, machines, spec.disk.sync, spec.service_time)
    _preset(spec, world)
    for service in spec.services:
        system_of(service.kind).user_code.connect(world, service, spec)
    world.now = -spec.head_start
    world.start()
    return world


def _add_tcp(world: World, spec: Spec) -> None:
    from nodes.tcp.transport import Service, Transport  # The first screen does not need it.

    services = {
        service.name: Service(part.channel_of, resets=getattr(service.settings, "kill_resets_connections", True))
        for service, part in parts_of(spec)
        if part.channel_of
    }
    world.transport = Transport(world, services, spec.clients, spec.gateways, spec.production)


def _as_drawn(spec: Spec, latency: Latency) -> Latency:
    return Constant(typical(latency)) if spec.quiet else latency


def add_server(world: World, spec: Spec, node: str) -> None:
    """Add a node that is down, with a server of every service. It need not be in the spec."""
    servers = {service.name: _server(spec, under_load(spec, service), node, world.seed) for service in spec.services}
    added = world.add_node(node, servers, spec.disk.sync, spec.service_time)
    added.work = work_queues(spec, node, world.seed)


def reinstall(world: World, spec: Spec, node: str) -> None:
    """Prepare the next boots of a node whose disk was wiped, as its operator would."""
    if node in spec.clients:
        return
    for service in spec.services:
        if factory := system_of(service.kind).machines.after_wipe(world, service.name, node):
            world.node(node).factories[service.name] = factory
    for service, part in parts_of(spec):
        if part.guard_start and spec.production:
            part.guard_start(world, service.name, node)


def _server(spec: Spec, service: ServiceSpec, node: str, seed: int | str) -> Factory:
    kind = system_of(service.kind)
    settings = settings_in_zones(spec, service)
    return kind.machines.in_cluster(
        kind.machines.server(node, spec.members(service.name), settings),
        service,
        spec,
        f"{seed}:{service.name}",
    )


def _client(spec: Spec, service: ServiceSpec, client: str, seed: int | str) -> Factory:
    kind = system_of(service.kind)
    if client in spec.gateways and kind.adapter:
        return kind.load_adapter().gateway(client, spec.nodes, service.client_settings(client))
    servers = kind.machines.contacts(spec.members(service.name), service.settings) or spec.nodes
    machine = kind.machines.client(client, servers, service.client_settings(client))
    work = spec.work(service.name)
    machine = kind.machines.in_cluster(machine, service, spec, f"{seed}:{service.name}")
    if work is None or client not in senders(spec, service.name):
        return machine
    rate = work.own_rates().get(client) or random_rate(spec, service.name)
    work = work.of(client)
    operations = kind.workloads.operations_for(work, service.settings)
    retry_policy = application_retry_policy(spec, service)
    return with_workload(machine, work, client, f"{seed}:{service.name}", operations, rate, retry_policy)


def _preset(spec: Spec, world: World) -> None:
    for service in spec.services:
        settings = settings_in_zones(spec, service)
        for node, save in system_of(service.kind).machines.preload(spec.members(service.name), settings):
            world.node(node).disk.durable.do(service.name, save)
    for preset in spec.presets:
        service = spec.service_of(preset)
        for write in system_of(service.kind).machines.preset(preset):
            world.node(preset.node).disk.write(service.name, write)
