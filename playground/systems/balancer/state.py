"""What a load balancer and its workers look like now, and when they count as settled."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING

from algorithms.balancer.balancer import Balancer
from algorithms.balancer.view import BalancerView, WorkerView
from algorithms.machine import counted
from playground.status.state import ServiceState
from playground.status.values import Health, Status
from playground.status.words import listed, they
from playground.systems.balancer.report import views

if TYPE_CHECKING:
    from playground.session.plugin.running import Running


OVERLOAD = 5
"""The workers are overloaded if they owe this many answers each, on average."""


class BalancerState(ServiceState):
    """It follows the first balancer that runs, as the clients do."""

    title = "the balancer"

    @cached_property
    def balancer(self) -> tuple[str, Balancer] | None:
        machines = ((name, self.world.machine(name, self.service)) for name in self.servers.names)
        return next(
            ((name, each) for name, each in machines if isinstance(each, Balancer) and self.servers.runs(name)), None
        )

    def out_of_rotation(self, balancer: Balancer) -> list[str]:
        return [name for name, missed in balancer.pool.items() if missed > self.settings.unhealthy_after]

    @property
    def status(self) -> Status:
        if (found := self.balancer) is None:
            return Status(Health.DOWN, "no balancer", "No balancer is running, so no request reaches a worker.")
        name, balancer = found
        out, working = self.out_of_rotation(balancer), self.servers.reached(name, balancer.pool)
        missing = [each for each in balancer.pool if each not in working]
        if not working:
            return Status(Health.DOWN, "no worker", f"{name} reaches none of its workers.")
        if unnoticed := [each for each in missing if each not in out]:
            sentence = f"{name} cannot reach {listed(unnoticed)}, but still sends jobs there."
            episode = "health check" if self.settings.health_checks else ""
            return Status(Health.DEGRADED, self.servers.short_absence(missing), sentence, episode)
        if len(balancer.pending) >= OVERLOAD * len(working):
            sentence = f"{len(balancer.pending)} requests wait for {counted(len(working), 'worker')}."
            return Status(Health.DEGRADED, "overloaded", sentence)
        if out:
            headline = f"{len(balancer.pool) - len(out)} of {len(balancer.pool)} workers"
            return Status(Health.DEGRADED, headline, f"{they(out, 'is', 'are', 3)} out of rotation.")
        balancers = (self.timeline.spec.members or self.servers.names)[: self.settings.balancers]
        if spares := [each for each in balancers if not self.servers.runs(each)]:
            return Status(Health.DEGRADED, "a balancer is missing", f"{self.servers.absence(spares)}; {name} routes.")
        return Status(Health.OK, "healthy", f"{name} spreads the requests over {counted(len(working), 'worker')}.")


class Settling:
    """Waits until every worker is in rotation and has been idle once. Under load, they are never all idle at once."""

    def __init__(self, session: Running, service: str) -> None:
        self._world, self._service = session.world, service
        self._busy = list(views(self._world, service, WorkerView))

    def look(self) -> str | None:
        workers = views(self._world, self._service, WorkerView)
        self._busy = [name for name in self._busy if name not in workers or workers[name].queue]
        return None if self.why_not() else "every worker was in rotation and had emptied its queue"

    def why_not(self) -> str:
        if self._busy:
            return f"the queue of {', '.join(self._busy)} had not drained"
        pools = (view.pool for view in views(self._world, self._service, BalancerView).values())
        return next((f"{each.name} was out of rotation" for pool in pools for each in pool if not each.healthy), "")
