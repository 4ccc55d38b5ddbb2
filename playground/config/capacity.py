"""Reads a cluster's settings on load, and turns them into queues and into the settings of each system.

A spec stores only what was asked (`LoadSpec`). What follows from it is worked out when the world is built, so another
capacity leaves nothing of the first behind.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from msgspec.structs import asdict, replace

from algorithms.machine import Record
from nodes.random_streams import RandomStream
from nodes.work import NO_THROTTLE, WorkQueue
from playground.io import CAPACITY, RETRIES, THROTTLE, TRAFFIC, Range, Table, plain_rate, write_duration
from playground.model import (
    EXPONENTIAL,
    NOT_FOR_REAL_CLIENTS,
    UNIFORM,
    WORK_TIMES,
    LoadSpec,
    RetryPolicy,
    ServiceSpec,
    Spec,
)
from playground.model.catalogue import HOSTS
from playground.system_api import IN_TIME, Capacity, capacity_of

KEYS = LoadSpec.__struct_fields__
RETRY_KEYS = ("retries", "retry_budget", "retry_backoff")
WITH_CAPACITY = (*RETRY_KEYS, "shed_after", "work_times", "transfer_throttle")
"""The keys that need a capacity, apart from the application's retries in `production`. Without a capacity, the
`RETRY_KEYS` are also short names of Kafka's and the balancer's settings."""
SENDERS = 2
"""How many clients send to a service that had no workload. A script's cluster has nine, and most are consumers."""
LOW_CAPACITY = 30
"""Below that, the few jobs of one request take as long as a demo's timeouts."""
HAVE_CAPACITY = "the ring, Raft, Paxos, the broker and the balancer"


# ---------------------------------------------------------------- reading and writing


def read_load(table: Table, spec: Spec) -> LoadSpec:
    """Read the keys on load in a table [cluster]. Raises BadInput, also for one that no service would heed."""
    capacity = _rate(table, "capacity", CAPACITY)
    traffic = _rate(table, "traffic", TRAFFIC)
    regular_arrivals = table.flag("regular_arrivals", False)
    if capacity and (spec.gateways or any(service.kind in HOSTS for service in spec.services)):
        raise table.wrong("capacity", NOT_FOR_REAL_CLIENTS)
    if not capacity:
        _reject_keys_that_need_capacity(table, spec)

    retries = table.whole("retries", allowed=RETRIES) if table.has("retries") else None
    retry_budget = _percent(table, "retry_budget") if table.has("retry_budget") else None
    retry_backoff = table.duration("retry_backoff") if table.has("retry_backoff") else None
    load = LoadSpec(traffic=traffic, retries=retries, retry_budget=retry_budget, retry_backoff=retry_backoff)
    if not capacity:
        return load

    load = replace(
        load,
        capacity=capacity,
        shed_after=table.duration("shed_after") if table.has("shed_after") else None,
        work_times=table.one_of("work_times", WORK_TIMES, UNIFORM),
        regular_arrivals=regular_arrivals,
        transfer_throttle=table.rate("transfer_throttle", 0, THROTTLE),
    )
    spec = replace(spec, load=load)
    for key in _in_effect(load):
        reasons = [_why_ignored(key, service, spec) for service in spec.services]
        if all(reasons):
            raise table.wrong(key, f'"{key}" does not apply to {spec.services[0].name}: {reasons[0]}')
    return load


def _reject_keys_that_need_capacity(table: Table, spec: Spec) -> None:
    has_retries = spec.production and any(_has_application_retries(service) for service in spec.services)
    for key in filter(table.has, WITH_CAPACITY):
        if not (has_retries and key in RETRY_KEYS):
            raise table.wrong(key, f'"{key}" requires a server capacity, such as capacity=100')


def _rate(table: Table, key: str, allowed: Range) -> int:
    rate = table.rate(key, 0)
    if rate > allowed.most:
        advice = "Every request is simulated, so scale capacity and traffic down by the same factor."
        raise table.wrong(key, f'"{key}" must be at most {allowed.most:,} per second, not {rate:,}. {advice}')
    return table.rate(key, 0, allowed)


def _percent(table: Table, key: str) -> int:
    """Read `10` or "10%". A small share is rounded up, because 0 would lift the limit."""
    if isinstance(table.values[key], str):
        share = table.share(key)
        return max(1, round(100 * share)) if share else 0
    return table.whole(key, allowed=Range(0, 100 * RETRIES.most))


def _in_effect(load: LoadSpec) -> list[str]:
    """List the keys that ask servers or their clients to do something."""
    return [key for key in load_table(load) if key != "traffic" and getattr(load, key)]


def _why_ignored(key: str, service: ServiceSpec, spec: Spec) -> str:
    part = capacity_of(service.kind)
    if part is None:
        return f"only {HAVE_CAPACITY} support a capacity limit"
    if not spec.load.capacity and not part.leaves_retries_to_application(service):
        return "without a capacity, it applies only to the applications of etcd and Cassandra"
    return part.why_ignored(key, service)


def load_table(load: LoadSpec) -> dict[str, Any]:
    """Return the keys of [cluster] that `read_load` needs for this value."""
    usual = LoadSpec()
    table = {key: value for key, value in asdict(load).items() if value != getattr(usual, key)}
    for key in ("shed_after", "retry_backoff"):
        if key in table:
            table[key] = write_duration(table[key])
    return table


def has_capacity(spec: Spec, asked: Mapping[str, Any]) -> bool:
    """Return whether the cluster has a capacity once the `asked` values, which are not validated, apply."""
    capacity = plain_rate(asked.get("capacity", spec.load.capacity))
    return bool(capacity) and not isinstance(capacity, dict)


def load_remarks(spec: Spec, asked: Mapping[str, Any]) -> Iterator[str]:
    """Yield a sentence without its full stop for each setting on load that does less than it seems to."""
    load = spec.load
    if 0 < load.capacity < LOW_CAPACITY:
        yield f"With a capacity below {LOW_CAPACITY}, requests may time out even when no server is saturated"
    for service in spec.services:
        ignored = (key for key in _in_effect(load) if _why_ignored(key, service, spec))
        if key := next(ignored, None):
            yield f"The {key} setting has no effect on {service.name}: {_why_ignored(key, service, spec)}"
        part = part_in_force(spec, service)
        if part and load.shed_after and 0 < part.timeout(service) <= load.shed_after:
            timeout = write_duration(part.timeout(service))
            yield f"Requests to {service.name} time out after {timeout}, so shed_after must be shorter than that"
        work = spec.work(service.name)
        if load.traffic and work and work.kind == "closed":
            yield f"The traffic setting has no effect on {service.name}, whose clients wait for each response"
    if load.retries is None and any(_has_application_retries(service) for service in spec.services):
        if "retries" in asked:
            yield "Without a capacity, the retries setting applies only to Kafka if the cluster includes it"
        elif load.retry_backoff or load.retry_budget:
            yield "The applications of etcd and Cassandra do not retry unless you also set retries, such as retries=3"
    if load.traffic and asked.get("regular_arrivals"):
        yield "The regular_arrivals setting has no effect when traffic is set, because arrivals are then random"
    if load.traffic and any(key.rpartition(".")[2] == "rate" for key in asked):
        yield "The traffic setting overrides the rate of each workload"


# ---------------------------------------------------------------- what follows from them


def with_traffic(spec: Spec) -> Spec:
    """Give a workload to each service that is to get `traffic`, and has none."""
    if not spec.load.traffic:
        return spec
    workloads = []
    for service in spec.services:
        work = spec.work(service.name)
        part = capacity_of(service.kind)
        if work is None and part is not None and part.workload is not None:
            work = replace(part.workload, service=service.name, clients=spec.clients[:SENDERS])
        workloads.append(work)
    first, *others = workloads
    return replace(spec, workload=first and replace(first, service=""), workloads=tuple(filter(None, others)))


def load_spreading_settings(spec: Spec, asked: Mapping[str, Any]) -> Iterator[str]:
    """Yield the settings with which a named cluster spreads its load evenly, when it first gets a capacity."""
    if not spec.script_rules or spec.load.capacity or not has_capacity(spec, asked):
        return
    for service in spec.services:
        part = capacity_of(service.kind)
        if part is not None and spec.work(service.name):
            yield from part.even_start(service, spec, asked)


def part_in_force(spec: Spec, service: ServiceSpec) -> Capacity | None:
    """Return the system's part if the service has a capacity."""
    return capacity_of(service.kind) if spec.load.capacity else None


def under_load(spec: Spec, service: ServiceSpec) -> ServiceSpec:
    """Return the service with the settings that the cluster's capacity gives its servers and clients."""
    part = part_in_force(spec, service)
    if part is None:
        return service

    def adapted(client: Record) -> Record:
        return replace(client, **part.client_values(client, service, spec))

    return replace(
        service,
        settings=replace(service.settings, **part.server_values(service, spec)),
        client=adapted(service.client),
        special=tuple(replace(own, settings=adapted(own.settings)) for own in service.special),
    )


def application_retry_policy(spec: Spec, service: ServiceSpec) -> RetryPolicy | None:
    """Return how the service's workload retries failed requests; None if it does not."""
    load = spec.load
    if not load.retries or not _has_application_retries(service):
        return None
    return RetryPolicy(load.retries, load.retry_budget or 0, load.retry_backoff or 0)


def _has_application_retries(service: ServiceSpec) -> bool:
    part = capacity_of(service.kind)
    return part is not None and part.leaves_retries_to_application(service)


def work_queues(spec: Spec, node: str, seed: int | str) -> dict[str, WorkQueue]:
    """Make a server's queues, by service."""
    load = spec.load
    queues: dict[str, WorkQueue] = {}
    for service in spec.services:
        part = part_in_force(spec, service)
        if part is None or part.prices is None:
            continue
        shed_after = int(IN_TIME * part.timeout(service))
        if shed_after and load.shed_after is not None:
            shed_after = load.shed_after
        rng = RandomStream(seed, "work", node, service.name)
        is_exponential = load.work_times == EXPONENTIAL
        throttle = load.transfer_throttle
        if part.why_ignored("transfer_throttle", service) or part.applies_throttle_itself:
            throttle = NO_THROTTLE
        queues[service.name] = WorkQueue(load.capacity, part.prices, rng, shed_after, is_exponential, throttle)
    return queues
