"""What a `capacity` means for one system: what its messages cost, and how it acts when its servers are full."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from importlib import import_module
from typing import TYPE_CHECKING, Any

from nodes.work import Prices
from playground.health import Gauges
from playground.system_api.registry import system_of

if TYPE_CHECKING:
    from playground.model import LoadSpec, ServiceSpec, Spec, WorkloadSpec

IN_TIME = 0.8
"""By default, a server drops a request that would wait for more than this share of its sender's timeout."""


class Capacity:
    """A system's part in overload. `System.capacity` names the module that has it as `CAPACITY`."""

    applies_throttle_itself = False
    """Whether the servers apply `transfer_throttle` by their own rules, instead of in their work queues."""
    prices: Prices | None = None
    """None if the servers keep queues of their own, which `gauges` then reads."""
    gauges: type[Gauges] = Gauges
    workload: WorkloadSpec | None = None
    """What `traffic` consists of, for a service that has no workload."""

    def timeout(self, service: ServiceSpec) -> int:
        """Return how long the sender of a request waits for it (us); 0 if the servers never drop one."""
        return 0

    def server_values(self, service: ServiceSpec, spec: Spec) -> Mapping[str, Any]:
        """Return the settings that the cluster's `load` gives the servers."""
        return {}

    def client_values(self, client: Any, service: ServiceSpec, spec: Spec) -> Mapping[str, Any]:
        """Return the same for a client with the settings `client`."""
        return {}

    def even_start(self, service: ServiceSpec, spec: Spec, asked: Mapping[str, Any]) -> Iterable[str]:
        """Yield the settings, as `--set` takes them, that undo what a named cluster has only for watching."""
        return ()

    def leaves_retries_to_application(self, service: ServiceSpec) -> bool:
        """Return whether the client never repeats a failed request, so that `retries` applies to the workload."""
        return False

    def why_ignored(self, key: str, service: ServiceSpec) -> str:
        """Say why a field of `LoadSpec` does nothing for the service; empty if it does something."""
        return ""


def busy_client_values(load: LoadSpec) -> dict[str, Any]:
    """Return the `client_values` of a client that can tell a busy server from a dead one."""
    return stated(
        tells_busy_from_dead=True,
        busy_retries=load.retries,
        busy_retry_budget=load.retry_budget,
        busy_backoff=load.retry_backoff,
    )


def stated(**values: Any) -> dict[str, Any]:
    """Return the values that are not None."""
    return {name: value for name, value in values.items() if value is not None}


def capacity_of(kind: str) -> Capacity | None:
    """Return a system's part; None if its servers can have no capacity."""
    module = system_of(kind).capacity
    return import_module(module).CAPACITY if module else None
