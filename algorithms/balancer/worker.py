"""A worker does one job at a time, in the order of arrival. Its timer `work` is the time that a job takes."""

from __future__ import annotations

from collections import deque

from algorithms.balancer import rules
from algorithms.balancer.messages import Busy, Finished, Healthy, Job, Probe
from algorithms.balancer.settings import BalancerSettings
from algorithms.balancer.view import WorkerView
from algorithms.machine import Effect, Event, Received, Send, SetTimer, TimerFired

WORK = "work"


class Worker:
    """Its queue is in memory, so a crash loses the jobs in it."""

    def __init__(self, name: str, settings: BalancerSettings) -> None:
        self.limit = settings.queue_limit
        self.is_slow = name in settings.slow_workers
        mean = settings.work_time * (settings.slowdown if self.is_slow else 1)
        self.work_time = mean
        self.work = SetTimer(WORK, mean // 2, mean + mean // 2)
        self.queue: deque[tuple[str, Job]] = deque()
        """Each job with its balancer. The first one is in progress."""
        self.served = self.shed = 0

    def handle(self, event: Event, now: int) -> list[Effect]:
        """Take one turn."""
        match event:
            case Received(balancer, Job() as job):
                return self._accept(balancer, job)
            case Received(balancer, Probe()):
                return [Send(balancer, Healthy())]
            case TimerFired():
                return self._finish()
            case _:
                return []

    def _accept(self, balancer: str, job: Job) -> list[Effect]:
        """A quick refusal is better than an answer that comes after the balancer has stopped waiting."""
        if 0 < self.limit <= len(self.queue):
            self.shed += 1
            return [rules.SHED.note(key=job.key, count=len(self.queue)), Send(balancer, Busy(job))]
        self.queue.append((balancer, job))
        return [self.work] if len(self.queue) == 1 else []

    def _finish(self) -> list[Effect]:
        balancer, job = self.queue.popleft()
        self.served += 1
        answer = Send(balancer, Finished(job))
        return [answer, self.work] if self.queue else [answer]

    def view(self) -> WorkerView:
        """The machine's state for onlookers."""
        return WorkerView("worker", len(self.queue), self.served, self.shed, self.is_slow)
