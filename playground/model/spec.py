"""The specification of a cluster: its nodes, services, network, disks and workloads, as immutable records.

`Spec` is the root, and the other records are its parts. A spec, a seed and the commands given during a run determine
that run completely, so every recording stores its spec. `spec_tables` reads a spec from a scenario's TOML tables.

- A *service* is a named instance of a *system*, such as Raft. It runs a state machine on every node.
- A *workload* is the stream of requests that a service's simulated clients generate on their own.
- A *turn* is the handling of one event by one state machine.
- A *gateway* is a client node that relays the traffic of real client programs.
- A *preset cluster*, such as `production`, is a named, built-in spec. It is unrelated to a `PresetSpec`, which is a log
  that is already on a disk.

Field names are the keys of a recording's JSON, and a key that an older file lacks usually gets the field's default. So
renaming a field or changing a default needs a row in `migrations`.

All times are in microseconds.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import zip_longest
from typing import Any

import msgspec
from msgspec.structs import replace

from algorithms.machine import Record
from nodes.draws import Draw, typical
from nodes.faults import Latency
from nodes.world import USUAL_LATENCY
from playground.io import BadInput
from playground.language import parse
from playground.model.catalogue import BUILT_IN, in_use, kind_called
from playground.model.values import Ask
from playground.model.workload import WorkloadSpec

SERVICE_TIME = 20
"""The default CPU time of one turn of a state machine, in microseconds."""

UNIFORM = "uniform"
EXPONENTIAL = "exponential"
WORK_TIMES = (UNIFORM, EXPONENTIAL)
"""The distributions of a job's duration: uniform within 50% of the mean, or exponential as in an M/M/1 queue."""

NOT_FOR_REAL_CLIENTS = "capacity applies only to simulated clients; remove it to run real clients or your own programs"
"""The error message for a cluster that combines a capacity with real clients."""


class ClientSpec(Record, frozen=True):
    """A client whose settings differ from those of the service's other clients."""

    client: str
    settings: Record


class ServiceSpec(Record, frozen=True):
    """One service of a cluster: a server on every node, and a client on every client node.

    `kind` names the system that the service runs. `settings` configures its servers and `client` its clients. The
    types of these two records are defined in the system's own package.
    """

    name: str
    kind: str
    settings: Record
    client: Record
    special: tuple[ClientSpec, ...] = ()
    """The clients whose settings differ from `client`."""
    members: tuple[str, ...] = ()
    """The initial members; empty for all nodes. The other nodes run a server too, and can be added later."""

    def client_settings(self, client: str) -> Record:
        """Return the settings of the named client: its own if it has any, or else those of all clients."""
        for override in self.special:
            if override.client == client:
                return override.settings
        return self.client

    def with_values(
        self, settings: Mapping[str, Any], client: Mapping[str, Any], own_clients: Mapping[str, Mapping[str, Any]]
    ) -> ServiceSpec:
        """Return a copy of the service with some settings changed.

        `settings` applies to the servers, and `client` to all clients. `own_clients` holds further changes by client
        name, and replaces any existing per-client settings.
        """
        client_defaults = replace(self.client, **client)
        special = tuple(ClientSpec(name, replace(client_defaults, **changes)) for name, changes in own_clients.items())
        return replace(self, settings=replace(self.settings, **settings), client=client_defaults, special=special)


def service_of(kind: str, name: str = "") -> ServiceSpec:
    """Return a service of the system `kind` with default settings, named after the system unless `name` is given."""
    kind = kind_called(kind)  # A product name, such as "kafka", stands for the system that imitates it.
    system = in_use(kind)  # This loads the system, and adds the commands of a plug-in to the language.
    machines = system.machines
    return ServiceSpec(name or kind, kind, settings=machines.settings(), client=machines.client_settings())


def _default_services() -> tuple[ServiceSpec, ...]:
    """Return one service of the first built-in system. As a factory, this imports the system only when it is needed."""
    return (service_of(BUILT_IN[0]),)


class NetworkSpec(Record, frozen=True):
    """The properties of the network's links while no fault is active."""

    latency: Latency = USUAL_LATENCY
    tcp: bool = False
    """Whether the links of gateways turn loss, duplication and reordering into delay. On when serving real clients."""
    between_zones: Latency | None = None
    """The latency between nodes of different zones; None if it is the same as within a zone."""

    @property
    def slowest(self) -> Latency:
        """The latency of the slowest links, judged by its mean."""
        return max(self.latency, self.between_zones or self.latency, key=typical)


class DiskSpec(Record, frozen=True):
    """The properties of every node's disk."""

    sync: int = 1_000
    """The duration of a sync, in microseconds."""


class LoadSpec(Record, frozen=True):
    """The capacity of the servers and the load from the clients. Each field is a key of the table [cluster]."""

    capacity: int = 0
    """The number of replicas that each server of each service can store or read per second; 0 means no limit."""
    traffic: int = 0
    """The total requests per second to each service; 0 leaves the rate to the workloads."""
    retries: int | None = None
    """How often a client or its application retries a request that was not served; None uses each system's default."""
    retry_budget: int | None = None
    """The maximum number of those retries, as a percentage of the requests; 0 means no limit."""
    shed_after: int | None = None
    """The longest queueing delay, in microseconds. Requests that would wait longer are shed; 0 sheds none."""
    work_times: str = UNIFORM
    """The distribution of a job's duration: one of `WORK_TIMES`."""
    regular_arrivals: bool = False
    """Whether workloads keep the pacing that they have without a capacity. `traffic` always arrives at random."""
    transfer_throttle: int = 0
    """The most replicas per second that each server sends or receives in data transfers; 0 means no limit."""
    retry_backoff: int | None = None
    """The longest wait before the first retry, in microseconds, which then doubles; None uses each system's default."""


class PresetSpec(Record, frozen=True):
    """The contents of a node's disk before its first boot: a current term and a log."""

    node: str
    current_term: int
    terms: tuple[int, ...]
    """The term of each log entry."""
    commands: tuple[str, ...] = ()
    """The commands of the first entries, in the command language. Empty strings and further entries are no-ops."""
    service: str = ""
    """The service that the log belongs to; empty for the cluster's first service."""

    def entries(self) -> Iterator[tuple[int, int, Record | None]]:
        """Yield the index (from 1), term and command of each log entry. The command of a no-op is None.

        Raises BadInput if a command cannot be parsed.
        """
        for index, (term, text) in enumerate(zip_longest(self.terms, self.commands), 1):
            command = parse(text, f"command {index}") if text else None
            content = command.request if isinstance(command, Ask) else command
            yield index, term, content


class Spec(Record, frozen=True):
    """The specification of a cluster. `service_time` is the CPU time that a node takes to handle one event, in
    microseconds.

    `workload` is the workload of the first service. `workloads` holds those of the other services, and each of them
    names its service. Use `work` to look up either kind.
    """

    nodes: tuple[str, ...] = ("n1", "n2", "n3", "n4", "n5")
    """The names of the server nodes at the start of the run."""
    clients: tuple[str, ...] = ("c1",)
    """The names of the client nodes."""
    services: tuple[ServiceSpec, ...] = msgspec.field(default_factory=_default_services)
    network: NetworkSpec = NetworkSpec()
    disk: DiskSpec = DiskSpec()
    service_time: int = SERVICE_TIME
    shuffle_ties: bool = False
    """Whether the seed decides the order of simultaneous events, to explore different orders."""
    workload: WorkloadSpec | None = None
    presets: tuple[PresetSpec, ...] = ()
    """The logs that are already on the nodes' disks when they first boot."""
    workloads: tuple[WorkloadSpec, ...] = ()
    gateways: tuple[str, ...] = ()
    """The client nodes that relay the traffic of real clients. They run no workload."""
    quiet: bool = False
    """Whether latencies, random timers and the writes that survive a power loss are fixed instead of random."""
    draws: tuple[Draw, ...] = ()
    """Fixed outcomes for individual random choices of the kinds that `quiet` covers. They override the seed."""
    script_rules: bool = False
    """Whether the rules of chaos scripts apply.

    Commands then behave like the dashboard's keys, and a system's expected weaknesses are reported without failing
    the run.
    """
    zones: tuple[str, ...] = ()
    """The zones, assigned to the nodes round-robin. Nodes that are added later continue the cycle."""
    zone_aware: bool = True
    """Whether services spread the replicas of a key or a partition over those zones."""
    client_zones: tuple[str, ...] = ()
    """The zones of individual clients, as in `app1=a`. A client without a zone is near every server."""
    production: bool = False
    """Whether the rules of the preset cluster `production` apply.

    The services that imitate a real system then run over TCP, and follow that system where it departs from its paper.
    A script's implicit waits suit the real timeouts, and a workload setting without a service applies to all.
    """
    head_start: int = 0
    """How long before time 0 the nodes boot, in microseconds. Their clocks show negative times until then."""
    start_time: int = 0
    """The delay between the restart of a process and the moment it runs, in microseconds."""
    load: LoadSpec = LoadSpec()
    """The capacity of the servers and the traffic from the clients."""

    def members(self, service: str) -> tuple[str, ...]:
        """Return the initial members of the named service."""
        service_spec = next(candidate for candidate in self.services if candidate.name == service)
        return service_spec.members or self.nodes

    def service_of(self, preset: PresetSpec) -> ServiceSpec:
        """Return the service that the preset log belongs to."""
        # An empty name matches any service, and so selects the first.
        return next(service for service in self.services if preset.service in ("", service.name))

    def work(self, service: str) -> WorkloadSpec | None:
        """Return the workload of the named service, or None if it has none."""
        if service == self.services[0].name and self.workload is not None:
            return self.workload
        return next((workload for workload in self.workloads if workload.service == service), None)

    def with_application(self, clients: tuple[str, ...], workloads: Sequence[WorkloadSpec]) -> Spec:
        """Return a copy in which `clients` run the `workloads`, which are given in the order of the services.

        They replace all existing workloads, and write plain numbers as values (see `WorkloadSpec.numbered`).
        """
        first, *others = (
            replace(workload, service=service.name, clients=clients, numbered=True)
            for service, workload in zip(self.services, workloads, strict=True)
        )
        return replace(self, workload=replace(first, service=""), workloads=tuple(others))


def with_gateways(spec: Spec) -> Spec:
    """Return the cluster prepared for real clients.

    A gateway named `app` is added unless the cluster already has one. Raises BadInput if the cluster has a capacity.
    """
    if spec.load.capacity:
        raise BadInput(NOT_FOR_REAL_CLIENTS)

    if spec.gateways:
        return spec

    gateway = _unused_gateway_name(spec)
    # The first client sends the requests of the console and of the final recovery phase, so one must be simulated.
    simulated_clients = spec.clients or (f"{gateway}_c1",)
    return replace(spec, clients=(*simulated_clients, gateway), gateways=(gateway,))


def _unused_gateway_name(spec: Spec) -> str:
    """Return the first of `app`, `app1`, `app2` and so on that is not the name of a node or client."""
    name = "app"
    number = 0
    while name in spec.nodes or name in spec.clients:
        number += 1
        name = f"app{number}"
    return name
