"""What work costs in a replicated log: the leader pays for each request, and for passing it to each follower.

A follower takes entries at once, so that heartbeats cannot overtake them, and acknowledges them when the work is done.
"""

from collections.abc import Mapping
from typing import Any

from algorithms import kv
from algorithms.replicated.messages import ClientRequest
from algorithms.replicated.server import Server
from algorithms.units import MS
from nodes.work import AFTER_ALL_WORK, FREE, ONE_COPY, PASSING_ON, Context, Cost, Prices
from playground.health import Gauge, Gauges
from playground.model import KvWorkload, ServiceSpec, Spec
from playground.system_api import Capacity, busy_client_values


def request_cost(message: ClientRequest, server: Server, followers: int) -> Cost:
    """Price a client's request. To name the leader, or to forward to it, is free."""
    request = message.request
    is_read = type(request.command) is kv.Get
    if is_read and server.settings.reads == "local":
        return ONE_COPY
    if server.leading is None:
        return FREE
    if is_read and server.settings.reads != "log":
        return ONE_COPY
    return ONE_COPY._replace(later=PASSING_ON * followers)


def acknowledgement(message: object, context: Context) -> Cost:
    """Price an acknowledgement, which waits for the work that it confirms, including that of catching up."""
    return AFTER_ALL_WORK


class LogGauges(Gauges):
    """Counts an entry as asked of a full follower while the leader holds it back, and cannot commit it."""

    def last_index(self, server: Any) -> int:
        """Return how far a server's log goes."""
        raise NotImplementedError

    def read(self) -> dict[str, Gauge]:
        gauges = super().read()
        machines: dict[str, Any] = {name: self.world.machine(name, self.service) for name in gauges}
        servers = {name: machine.state for name, machine in machines.items() if machine is not None}
        for name, server in servers.items():
            gauge = gauges[name]
            leader = servers.get(server.leader)
            if gauge.wait and leader is not None and leader.leading is not None:
                held_back = self.last_index(leader) - max(leader.commit_index, self.last_index(server))
                time = max(0, held_back) * gauge.copy_time
                gauges[name] = gauge._replace(copies=gauge.copies + time, wait=gauge.wait + time)
        return gauges


class LogCapacity(Capacity):
    """What Raft and Multi-Paxos share. Each has the prices of its own messages."""

    workload = KvWorkload(keys=240, get=1, cas=0, append=0, start=250 * MS)

    def __init__(self, gauges: type[LogGauges], prices: Prices) -> None:
        self.gauges = gauges
        self.prices = prices

    def timeout(self, service: ServiceSpec) -> int:
        client: Any = service.client
        return int(client.request_timeout)

    def client_values(self, client: Any, service: ServiceSpec, spec: Spec) -> Mapping[str, Any]:
        return {} if client.round_robin else busy_client_values(spec.load)

    def leaves_retries_to_application(self, service: ServiceSpec) -> bool:
        client: Any = service.client
        return bool(client.round_robin)

    def why_ignored(self, key: str, service: ServiceSpec) -> str:
        return "a follower catches up as fast as it can" if key == "transfer_throttle" else ""
