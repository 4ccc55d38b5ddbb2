"""The load of a cluster: a factor on the rates of all workloads, which the command `load` sets.

It is kept on the clients' disks, so that it also reaches a client that is down, and outlasts a restart.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from algorithms.machine import Save
from algorithms.units import SECOND
from nodes.lifted_faults import shorten_timer
from playground.io import TRAFFIC, BadInput
from playground.model.workload import LOAD, LOOP_TIMER, Load, Workload, WorkloadSpec

if TYPE_CHECKING:
    from nodes.world import World
    from playground.model.spec import Spec

NO_CAPACITY = 'the servers have no capacity limit to change; set one first, for example with "set capacity=100"'


def busy_clients(spec: Spec) -> list[tuple[str, str]]:
    """Each client machine that runs a workload, as its node and its service."""
    return [(client, service.name) for service in spec.services for client in senders(spec, service.name)]


def senders(spec: Spec, service: str) -> list[str]:
    """List the clients that run the service's workload."""
    work = spec.work(service)
    if work is None:
        return []
    own_rates = work.own_rates()
    return [name for name in work.clients or spec.clients if name not in spec.gateways and own_rates.get(name) != 0]


def _usual_senders(spec: Spec, service: str, work: WorkloadSpec) -> int:
    """Count the clients that have no rate of their own."""
    return len(set(senders(spec, service)).difference(work.own_rates()))


def senders_to(spec: Spec, service: str) -> int:
    """Count the clients that run the service's workload."""
    return len(senders(spec, service))


def usual_rate(spec: Spec, service: str) -> float:
    """The most requests a second that all clients send to the service at the load 1."""
    work = spec.work(service)
    if work is None:
        return 0
    own_rates = sum(work.own_rates().values())
    clients = _usual_senders(spec, service, work)
    if not clients:
        return own_rates
    if work.kind == "open":
        return own_rates + (spec.load.traffic or clients * work.rate)
    if not work.think:
        return float("inf")  # A trickle does not slow such a loop down.
    return own_rates + clients * work.concurrency * SECOND / work.think


def random_rate(spec: Spec, service: str) -> float:
    """Return each client's requests a second, if they arrive at random; otherwise 0.

    They do in an open loop with a capacity or a traffic. Regular arrivals would hide how queues grow below the limit.
    """
    work = spec.work(service)
    if work is None or work.kind != "open":
        return 0
    if spec.load.traffic:
        return spec.load.traffic / max(1, _usual_senders(spec, service, work))
    return work.rate if spec.load.capacity and not spec.load.regular_arrivals else 0


def open_rate(spec: Spec, service: str) -> float:
    """Return the requests per second that all clients send to the service regardless of its responses."""
    work = spec.work(service)
    if work is None:
        return 0
    return usual_rate(spec, service) if work.kind == "open" else sum(work.own_rates().values())


def _busiest(spec: Spec, factor: float) -> tuple[int, str]:
    """Return the highest traffic to any service at this load, in requests per second, and that service."""
    # Rounded, because a topic's rate is divided among its producers.
    return max((round(factor * open_rate(spec, service.name)), service.name) for service in spec.services)


def reject_excess_traffic(spec: Spec, where: str) -> None:
    """Raise BadInput if the rates of a service's clients add up to more than the limit."""
    traffic, service = _busiest(spec, factor=1)
    work = spec.work(service)
    if work is None or traffic in TRAFFIC:
        return
    total = f"{traffic:,} req/s"
    own_rates = round(sum(work.own_rates().values()))
    if 0 < own_rates < traffic:
        total += f" ({own_rates:,} from the topics' traffic settings, {traffic - own_rates:,} from the other producers)"
    advice = "Every request is simulated, so scale all rates and the capacity down by the same factor."
    raise BadInput(
        f"{where}: the traffic to {service} adds up to {total}; the limit is {TRAFFIC.most:,} req/s. {advice}"
    )


def why_too_heavy(spec: Spec, factor: float) -> str:
    """Say why this load is past the limit on the traffic; empty if it is not."""
    traffic, _ = _busiest(spec, factor)
    if traffic in TRAFFIC or factor <= 1:  # A step that adds no load is valid, even in a cluster above the limit.
        return ""
    return f"this load would raise traffic to {traffic:,} req/s; the limit is {TRAFFIC.most:,} req/s"


def set_load(world: World, spec: Spec, factor: float) -> None:
    """Scale every workload. A pause that has begun keeps its length, unless a low load has stretched it."""
    before = load_of(world, spec)
    was_stretched = before < min(factor, 1)
    for client, service in busy_clients(spec):
        world.node(client).disk.durable.do(service, Save(LOAD, Load(factor)))
        if isinstance(machine := world.machine(client, service), Workload):
            machine.load = factor
            if was_stretched and world.now >= machine.spec.start:
                _shorten_pauses(world, client, service, before / factor)


def _shorten_pauses(world: World, client: str, service: str, factor: float) -> None:
    node = world.node(client)
    for owner, name in list(node.timers):
        if owner == service and name.startswith(LOOP_TIMER):
            shorten_timer(world, node, service, name, factor)


def load_of(world: World, spec: Spec) -> float:
    """The present factor; 1 until a command changes it."""
    cells = (world.node(client).disk.durable.cells.get((service, LOAD)) for client, service in busy_clients(spec))
    return next((cell.factor for cell in cells if isinstance(cell, Load)), 1.0)
