"""What work costs in the ring: each replica pays for its copy. To coordinate a request is free."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import Fetch, FetchKeys, KeysFetched, ReplicaBusy, Store
from nodes.work import ONE_COPY, PASSING_ON, Cost, Prices
from playground.session.plugin.capacity import Capacity, busy_client_values
from playground.session.spec import ServiceSpec, Spec
from playground.systems.ring.workload import RingWorkload

EVEN_TOKENS = 64


def _copy(message: Store | Fetch, machine: RingMachine) -> Cost:
    if type(message) is Store and message.gives_way:
        return Cost(bulk=PASSING_ON)
    settings = machine.state.settings
    if not settings.tells_busy_from_dead:
        return ONE_COPY
    # Jobs can take longer than their mean, and the answer has yet to travel.
    return Cost(copies=1, waits=True, if_late=ReplicaBusy(message.operation), late_after=settings.replica_timeout // 2)


def _streamed(message: FetchKeys | KeysFetched, _: object) -> Cost:
    return Cost(bulk=PASSING_ON * len(message.keys))


def _has_driver(client: Any) -> bool:
    return bool(client.retry_policy == "driver")


class RingCapacity(Capacity):
    """A busy replica gets no stand-in, and its requests no retry. Both would multiply the work of a full ring."""

    prices = Prices(
        receiving={Store: _copy, Fetch: _copy, FetchKeys: _streamed, KeysFetched: _streamed},
        sending={FetchKeys: _streamed, KeysFetched: _streamed},
    )
    workload = RingWorkload(keys=240, get=1, put=1, delete=0)

    def timeout(self, service: ServiceSpec) -> int:
        settings: Any = service.settings
        return int(settings.operation_timeout)

    def server_values(self, service: ServiceSpec, spec: Spec) -> Mapping[str, Any]:
        return {"hints_give_way": True, "tells_busy_from_dead": not _has_driver(service.client)}

    def client_values(self, client: Any, service: ServiceSpec, spec: Spec) -> Mapping[str, Any]:
        return {} if _has_driver(client) else busy_client_values(spec.load)

    def even_start(self, service: ServiceSpec, spec: Spec, asked: Mapping[str, Any]) -> Iterator[str]:
        """No favourite keys, and many hashed tokens in place of the two that suit a picture."""
        settings: Any = service.settings
        yield f"workload.{service.name}.skew=0"
        if settings.initial_tokens and f"{service.name}.initial_tokens" not in asked:
            yield f"{service.name}.virtual_nodes={EVEN_TOKENS}"
            yield f"{service.name}.initial_tokens=[]"

    def why_ignored(self, key: str, service: ServiceSpec) -> str:
        if key in ("retries", "retry_budget") and _has_driver(service.client):
            return 'the Cassandra driver does not retry timed-out requests; try it without "use production"'
        return ""


CAPACITY = RingCapacity()
