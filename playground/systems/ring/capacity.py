"""What work costs in the ring: each replica pays for its copy. To coordinate a request is free."""

from collections.abc import Iterator, Mapping
from typing import Any

from algorithms.ring import strays
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import Fetch, FetchKeys, KeysFetched, ReplicaBusy, Store, TransferProbe, TransferQueued
from algorithms.ring.versions import join
from algorithms.units import SECOND
from nodes.work import FREE, ONE_COPY, PASSING_ON, Context, Cost, Prices
from playground.model import ServiceSpec, Spec
from playground.system_api import Capacity, busy_client_values
from playground.systems.ring.real_setting_names import PERCENTILE_99
from playground.systems.ring.workload import RingWorkload

EVEN_TOKENS = 64
FIRST_SPECULATION = 10
"""Until a coordinator has measured its reads, it speculates after the time of this many jobs."""


def _copy(message: Store | Fetch, machine: RingMachine) -> Cost:
    settings = machine.state.settings
    if not settings.tells_busy_from_dead:
        return ONE_COPY
    # Jobs can take longer than their mean, and the answer has yet to travel.
    return Cost(copies=1, waits=True, if_late=ReplicaBusy(message.operation), late_after=settings.replica_timeout // 2)


def _storing(message: Store, context: Context) -> Cost:
    return _in_bulk(1) if message.gives_way else _copy(message, context.machine)


def _reading(message: Fetch, context: Context) -> Cost:
    """Reading from a pending replica only confirms the ring's epoch. Cassandra would not send that request."""
    state = context.machine.state
    is_pending = state.moving is not None and state.name not in state.preference_list(message.key)
    return FREE if is_pending else _copy(message, context.machine)


def _replaying(message: Store, context: Context) -> Cost:
    return _in_bulk(1) if message.gives_way else FREE


def _sending_keys(message: FetchKeys | KeysFetched, context: Context) -> Cost:
    """Strays are free to send, because their homes nearly always have them. Cassandra's cleanup sends nothing."""
    return FREE if message.exchange == strays.EXCHANGE else _in_bulk(len(message.keys))


def _receiving_keys(message: FetchKeys | KeysFetched, context: Context) -> Cost:
    """Only the keys that change the server's data cost work."""
    state = context.machine.state
    changed = 0
    for key, offered in zip(message.keys, message.versions, strict=True):
        held = state.storage.get(key)
        changed += join(held, offered, state.last_write_wins) != held
    return _in_bulk(changed)


def _probed(message: TransferProbe, context: Context) -> Cost:
    return Cost(if_transferring=TransferQueued(message.exchange))


def _in_bulk(replicas: int) -> Cost:
    return Cost(bulk=PASSING_ON * replicas, waits_for_bulk=True) if replicas else FREE


def _has_driver(client: Any) -> bool:
    return bool(client.retry_policy == "driver")


class RingCapacity(Capacity):
    """A busy replica gets no stand-in, and its requests no retry. Both would multiply the work of a full ring."""

    prices = Prices(
        receiving={
            Store: _storing,
            Fetch: _reading,
            FetchKeys: _receiving_keys,
            KeysFetched: _receiving_keys,
            TransferProbe: _probed,
        },
        sending={Store: _replaying, FetchKeys: _sending_keys, KeysFetched: _sending_keys},
    )
    workload = RingWorkload(keys=240, get=1, put=1, delete=0)

    def timeout(self, service: ServiceSpec) -> int:
        settings: Any = service.settings
        return int(settings.operation_timeout)

    def server_values(self, service: ServiceSpec, spec: Spec) -> Mapping[str, Any]:
        values: dict[str, Any] = {
            "hints_give_way": True,
            "transfers_queue": True,
            "tells_busy_from_dead": not _has_driver(service.client),
        }
        settings: Any = service.settings
        if settings.speculative_retry:
            values["measures_reads"] = True
            if settings.speculative_retry == PERCENTILE_99 and settings.speculative_percentile:
                values["speculative_retry"] = FIRST_SPECULATION * SECOND // spec.load.capacity
            else:
                values["speculative_percentile"] = 0
        return values

    def client_values(self, client: Any, service: ServiceSpec, spec: Spec) -> Mapping[str, Any]:
        return {} if _has_driver(client) else busy_client_values(spec.load)

    def even_start(self, service: ServiceSpec, spec: Spec, asked: Mapping[str, Any]) -> Iterator[str]:
        """No favourite keys, and many hashed tokens in place of the two that suit a picture."""
        settings: Any = service.settings
        yield f"workload.{service.name}.skew=0"
        if settings.initial_tokens and f"{service.name}.initial_tokens" not in asked:
            yield f"{service.name}.virtual_nodes={EVEN_TOKENS}"
            yield f"{service.name}.initial_tokens=[]"

    def leaves_retries_to_application(self, service: ServiceSpec) -> bool:
        return _has_driver(service.client)


CAPACITY = RingCapacity()
