"""What a load balancer and its workers look like now, and when they count as settled."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping
from functools import cached_property
from typing import TYPE_CHECKING, Any

from algorithms.backoff import backoff_limit
from algorithms.balancer.balancer import Balancer
from algorithms.balancer.client import BalancerClient
from algorithms.balancer.view import BalancerView, WorkerView
from algorithms.balancer.worker import Worker
from algorithms.machine import counted
from playground.checks import client_of
from playground.health import OVERLOADED, Cause, Health, Hop, Missing, Past, Reason, ServiceState, Status
from playground.systems.balancer.report import views
from playground.text import listed, they

if TYPE_CHECKING:
    from nodes.world import World
    from playground.model import ServiceSpec
    from playground.system_api import Running


OVERLOAD = 5
"""The workers are overloaded if they have this many jobs each, on average."""


def _most_workers(waits: Mapping[str, int], least: int) -> tuple[Missing, ...]:
    """The workers at which a job waits at least this long (us); none unless they are more than half of all."""
    busy = tuple(Missing(name, OVERLOADED) for name, wait in waits.items() if wait >= least)
    return busy if 2 * len(busy) > len(waits) else ()


class BalancerState(ServiceState):
    """Each balancer has its own opinion of the workers. The status is that of the first one in trouble."""

    title = "the balancer"

    @cached_property
    def balancers(self) -> dict[str, Balancer]:
        """The balancers that run, by name."""
        machines = ((name, self.world.machine(name, self.service)) for name in self.servers.names)
        return {
            name: machine for name, machine in machines if isinstance(machine, Balancer) and self.servers.runs(name)
        }

    def out_of_rotation(self, balancer: Balancer) -> list[str]:
        return [name for name, missed in balancer.pool.items() if missed > self.settings.unhealthy_after]

    def queues(self, workers: Iterable[str]) -> dict[str, int]:
        """The jobs at each that is up. The balancer's count has those on slow links, and none that timed out."""
        machines = {worker: self.world.machine(worker, self.service) for worker in workers}
        return {worker: len(it.queue) for worker, it in machines.items() if isinstance(it, Worker)}

    def is_drained(self, name: str) -> bool:
        """Whether the pool has a running worker, and no worker has more than one job, even outside the pool."""
        return bool(self.queues(self.balancers[name].pool)) and max(self.queues(self.servers).values()) <= 1

    def backlog(self, name: str) -> str:
        """A sentence if the workers that this balancer reaches are overloaded; otherwise empty."""
        queues = self.queues(self.servers.reached(name, self.balancers[name].pool))
        busy = [worker for worker, jobs in queues.items() if jobs >= OVERLOAD]
        return f"Requests pile up at {listed(busy)}." if busy and sum(queues.values()) >= OVERLOAD * len(queues) else ""

    def why_overloaded(self) -> Cause | None:
        """Most workers in the pools have so many jobs that a new one times out, or at least is slow."""
        pooled = {name for balancer in self.balancers.values() for name in balancer.pool}
        queues = self.queues(name for name in self.servers.names if name in pooled and self.servers.runs(name))
        # The first job of a queue is in progress, and one long job is no overload.
        waits = {name: (jobs - 1) * self._work_time(name) for name, jobs in queues.items()}
        if late := _most_workers(waits, self.settings.try_timeout):
            return Cause(Reason.FULL_QUEUES, late, timeout=self.timeline.timeout("try_timeout"))
        slow = _most_workers(waits, self.timeline.slow_threshold)
        return Cause(Reason.OVERLOAD, slow) if slow else None

    @property
    def spare_replicas(self) -> int:
        """All servers, because a job is not replicated."""
        return len(self.servers)

    @classmethod
    def pending_hops(cls, timeline: Past, client: str) -> list[Hop]:
        """Return the hop to the client's balancer, and those to the workers that have the client's jobs."""
        world = timeline.servers.world
        service = timeline.servers.service
        machine = client_of(world, client, service)
        if not isinstance(machine, BalancerClient):
            return []
        name = machine.view().balancer
        balancer = world.machine(name, service)
        jobs = balancer.pending.values() if isinstance(balancer, Balancer) else ()
        workers = {job.tried[-1] for job in jobs if job.client == client and job.tried and not job.is_backing_off}
        return [(client, name), *((name, worker) for worker in sorted(workers))]

    def _work_time(self, worker: str) -> int:
        """The mean time of a job (us)."""
        factor = self.settings.slowdown if worker in self.settings.slow_workers else 1
        return int(factor * self.settings.work_time)

    @classmethod
    def inputs(cls, machine: object) -> object:
        """What `why_overloaded` reads."""
        if isinstance(machine, Worker):
            return len(machine.queue)
        return tuple(machine.pool) if isinstance(machine, Balancer) else None

    @property
    def status(self) -> Status:
        if not self.balancers:
            return Status(Health.DOWN, "no balancer", "No balancer is running.")
        if trouble := next(filter(None, map(self._trouble, self.balancers)), None):
            return trouble
        running = list(self.balancers)
        named = (self.timeline.spec.members or self.servers.names)[: self.settings.balancers]
        workers = counted(len({worker for it in self.balancers.values() for worker in it.pool}), "worker")
        sentence = f"{they(running, 'spreads', 'spread')} requests over {workers}."
        if spares := [worker for worker in named if worker not in running]:
            return Status(Health.DEGRADED, "a balancer is missing", f"{self.servers.absence(spares)}; {sentence}")
        return Status(Health.OK, "healthy", sentence)

    def _trouble(self, name: str) -> Status | None:
        balancer = self.balancers[name]
        out = self.out_of_rotation(balancer)
        working = self.servers.reached(name, balancer.pool)
        missing = [worker for worker in balancer.pool if worker not in working]
        if not working:
            is_alone = not any(self.servers.reached(other, peer.pool) for other, peer in self.balancers.items())
            health = Health.DOWN if is_alone else Health.DEGRADED
            return Status(health, f"no worker for {name}", f"{name} can talk to none of its workers.")
        if unnoticed := [worker for worker in missing if worker not in out]:
            them = "them" if unnoticed[1:] else "it"
            sentence = f"{name} gets no response from {listed(unnoticed, 3)}, but keeps {them} in rotation."
            episode = "health check" if self.settings.health_checks else ""
            return Status(Health.DEGRADED, self.servers.short_absence(missing), sentence, episode)
        if backlog := self.backlog(name):
            return Status(Health.DEGRADED, "overloaded", backlog)
        if out:
            headline = f"{len(balancer.pool) - len(out)} of {len(balancer.pool)} workers"
            where = f" at {name}" if self.settings.balancers > 1 else ""
            return Status(Health.DEGRADED, headline, f"{they(out, 'is', 'are', 3)} out of rotation{where}.")
        return None


def queued_jobs(world: World, service: str) -> dict[Hashable, int]:
    """By worker: how many jobs it has yet to finish."""
    return {name: worker.queue for name, worker in views(world, service, WorkerView).items()}


class Settling:
    """Waits until every worker is in rotation and has been idle once. Under load, they are never all idle at once."""

    def __init__(self, session: Running, service: str) -> None:
        self._world = session.world
        self._service = service
        self._busy = list(views(self._world, service, WorkerView))

    def look(self) -> str | None:
        workers = views(self._world, self._service, WorkerView)
        self._busy = [name for name in self._busy if name not in workers or workers[name].queue]
        return None if self.why_not() else "every worker was in rotation and had emptied its queue"

    def begin_overtime(self, spec: ServiceSpec) -> int:
        """The workers do every job that they have, also one that nobody waits for any more.

        A request that a balancer still waits for may be tried again, and all those tries may go to one worker.
        """
        settings: Any = spec.settings
        workers = views(self._world, self._service, WorkerView).values()
        balancers = views(self._world, self._service, BalancerView).values()
        longest_queue = max((worker.queue for worker in workers), default=0)
        retries = settings.retries * sum(balancer.pending for balancer in balancers)
        longest_job = settings.work_time * 3 // 2
        if settings.slow_workers:
            longest_job *= settings.slowdown
        timeouts = settings.retries * settings.try_timeout + 2 * settings.probe_interval
        backoffs = sum(backoff_limit(settings.retry_backoff, retry) for retry in range(1, settings.retries + 1))
        return int((longest_queue + retries + 1) * longest_job + timeouts + backoffs)

    def why_not(self) -> str:
        if self._busy:
            return f"{listed(self._busy)} still had jobs queued"
        pools = (view.pool for view in views(self._world, self._service, BalancerView).values())
        return next(
            (f"{backend.name} was out of rotation" for pool in pools for backend in pool if not backend.healthy), ""
        )
