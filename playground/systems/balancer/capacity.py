"""The balancer's workers have queues of their own, so the settings on load only choose values of theirs."""

from collections.abc import Mapping
from typing import Any

from algorithms.balancer.worker import Worker
from algorithms.units import SECOND
from nodes.world import World
from playground.health import Gauge, Gauges
from playground.model import ServiceSpec, Spec
from playground.system_api import Capacity, stated
from playground.systems.balancer.system import SYSTEM


class WorkerGauges(Gauges):
    """Reads the workers' counts. A job is one copy."""

    def __init__(self, world: World, service: str) -> None:
        super().__init__(world, service)
        self._gauges: dict[str, Gauge] = {}
        self._earlier_lives: dict[tuple[str, int], Gauge] = {}
        """By node and life: its gauge when that life began."""

    def read(self) -> dict[str, Gauge]:
        for name, node in self.world.nodes.items():
            worker = node.machines.get(self.service)
            if isinstance(worker, Worker):
                earlier = self._earlier_lives.setdefault((name, node.life), self._gauges.get(name, Gauge()))
                jobs = worker.served + worker.shed + len(worker.queue)
                self._gauges[name] = Gauge(
                    copies=earlier.copies + jobs * worker.work_time,
                    dropped=earlier.dropped + worker.shed,
                    wait=max(0, len(worker.queue) - 1) * worker.work_time,
                    copy_time=worker.work_time,
                    runs=not node.paused,
                )
            elif name in self._gauges:
                self._gauges[name] = self._gauges[name]._replace(wait=0, runs=False)
        return dict(self._gauges)


class BalancerCapacity(Capacity):
    gauges = WorkerGauges
    workload = SYSTEM.workloads.default

    def server_values(self, service: ServiceSpec, spec: Spec) -> Mapping[str, Any]:
        load = spec.load
        work_time = SECOND // load.capacity
        queue_limit = load.shed_after // work_time + 1 if load.shed_after else None
        return stated(
            work_time=work_time,
            queue_limit=queue_limit,
            retries=load.retries,
            retry_budget=load.retry_budget,
            retry_backoff=load.retry_backoff,
        )

    def why_ignored(self, key: str, service: ServiceSpec) -> str:
        if key == "transfer_throttle":
            return "workers hold no data"
        return "a worker's times are always uniform" if key == "work_times" else ""


CAPACITY = BalancerCapacity()
