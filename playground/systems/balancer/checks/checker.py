"""What balancers and workers promise under any load and any fault.

"Eventually" is not tested with a deadline, which a pause or a slow clock would break. A request or a job is stuck as
soon as its machine has no timer that will move it on, and that is seen in the very turn in which it happens.
"""

from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field

from algorithms.balancer.balancer import REMEMBERED, TRY, Balancer
from algorithms.balancer.messages import Busy, Finished, Job, Pool, Request, Response
from algorithms.balancer.worker import WORK
from algorithms.machine import CancelTimer, Received, Save, Send, SetTimer, Started, TimerFired, counted
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import CheckResult, Findings, never
from playground.systems.balancer.checks import guarantees

ANSWERED_ONCE = "answered-once"
NO_SILENT_LOSS = "no-silent-loss"
QUEUES_DRAIN = "queues-drain"
NEWEST_POOL = "newest-pool"
RETRIES_ROTATE = "retries-rotate"

WATCHED = {
    ANSWERED_ONCE: "a balancer never responds to a request twice between restarts",
    NO_SILENT_LOSS: "a balancer that stays up responds to every request that it receives, if only with an error",
    QUEUES_DRAIN: "a worker with jobs is working, and a balancer counts only the jobs that it still waits for",
    NEWEST_POOL: "a balancer never replaces a client's worker pool with an older one from the same client",
    RETRIES_ROTATE: "a retry does not go to the worker that has just failed while another one is in rotation",
}
"""The checks of this module, which the dashboard also makes."""
GUARANTEES = WATCHED | guarantees.GUARANTEES
"""What each check guarantees, in the order of a report."""


@dataclass(slots=True)
class Account:
    """What went into one machine in its present life, and what came out."""

    timers: set[str] = field(default_factory=set)
    answers: dict[str, int] = field(default_factory=dict)
    """For each of the latest requests that it has received, how often it has answered."""
    jobs: Counter[Job] = field(default_factory=Counter)
    """Received, and neither finished nor refused."""
    miscounts: bool = False
    workers: dict[str, str] = field(default_factory=dict)
    """For each request in progress, the worker of its last try."""
    pools: dict[str, int] = field(default_factory=dict)
    """By client: the place of its newest pool that was saved here, in the order in which the pools were sent."""


class BalancerChecker:
    """Checks a run of one service, and watches it live: a `Checker` and a `Watcher`.

    It may start in the middle of a run, and then leaves out the requests and jobs that it has not seen arrive.
    """

    names = tuple(WATCHED)
    rules = len(WATCHED)

    def __init__(self, world: World, service: str) -> None:
        self.findings = Findings(world)
        self._world = world
        self._service = service
        self._accounts: defaultdict[str, Account] = defaultdict(Account)
        self._pools: dict[str, int] = {}
        """By request id: the place of each pool in the order in which clients sent them."""
        for name in world.names:
            self._accounts[name].timers = {timer for owner, timer in world.node(name).timers if owner == service}
            if isinstance(machine := world.machine(name, service), Balancer):
                self._accounts[name].answers = {
                    request_id: int(request_id not in machine.pending) for request_id in machine.seen
                }

    def observe(self, observation: Observation) -> None:
        if not isinstance(observation, Turn) or observation.service != self._service:
            return
        node = observation.node
        if isinstance(observation.event, Started):
            self._accounts[node] = Account()
        account = self._accounts[node]
        request = self._event(observation, account)
        self._effects(observation, account)
        self._pool(observation, account)
        if account.answers.get(request) == 0 and TRY + request not in account.timers:
            self.findings.add(NO_SILENT_LOSS, f"{node} has dropped request {request} without a response", (node,))
        if account.jobs and WORK not in account.timers:
            self.findings.add(
                QUEUES_DRAIN, f"{node} is idle although it has {counted(account.jobs.total(), 'job')}", (node,)
            )
            account.jobs.clear()
        self._count(node, account)

    def _event(self, turn: Turn, account: Account) -> str:
        """Enter the turn's event. Returns the id of the request that it concerns, if any."""
        match turn.event:
            case Received(_, Request(request)):
                account.answers.setdefault(request, 0)
                if len(account.answers) > REMEMBERED:
                    del account.answers[next(iter(account.answers))]
                return request
            case Received(_, Finished(job) | Busy(job)):
                return job.id
            case Received(_, Job() as job):
                account.jobs[job] += 1
                return ""
            case TimerFired(name):
                account.timers.discard(name)
                return name.removeprefix(TRY)
            case _:
                return ""

    def _effects(self, turn: Turn, account: Account) -> None:
        for effect in turn.effects:
            match effect:
                case SetTimer(name):
                    account.timers.add(name)
                case CancelTimer(name):
                    account.timers.discard(name)
                case Send(_, Finished(job) | Busy(job)):
                    account.jobs[job] -= 1
                    if account.jobs[job] <= 0:
                        del account.jobs[job]
                case Send(_, Request(request, Pool())):
                    self._pools.setdefault(request, len(self._pools))
                case Send(worker, Job(request)):
                    self._try(turn.node, account, request, worker)
                case Send(client, Response(request)) if request in account.answers:
                    account.workers.pop(request, None)
                    account.answers[request] += 1
                    if account.answers[request] == 2:
                        self.findings.add(
                            ANSWERED_ONCE, f"{turn.node} has responded to request {request} twice", (turn.node, client)
                        )
                case _:
                    pass

    def _pool(self, turn: Turn, account: Account) -> None:
        match turn.event:
            case Received(client, Request(request, Pool(workers))) if request in self._pools:
                if not any(isinstance(effect, Save) for effect in turn.effects):
                    return
                if self._pools[request] < account.pools.get(client, 0):
                    sentence = f"{turn.node} went back to the pool {', '.join(workers)}, which {client} had replaced"
                    self.findings.add(NEWEST_POOL, sentence, (turn.node, client))
                account.pools[client] = self._pools[request]

    def _try(self, node: str, account: Account, request: str, worker: str) -> None:
        machine = self._world.machine(node, self._service)
        if account.workers.get(request) == worker and isinstance(machine, Balancer):
            others = [backend.name for backend in machine.view().pool if backend.healthy and backend.name != worker]
            if others:
                sentence = f"{node} sent request {request} to {worker} again, though {others[0]} was in rotation"
                self.findings.add(RETRIES_ROTATE, sentence, (node, worker))
        account.workers[request] = worker

    def _count(self, node: str, account: Account) -> None:
        """A job that is counted for ever makes its worker look busy, and policies that go by load avoid it."""
        machine = self._world.machine(node, self._service)
        if not isinstance(machine, Balancer) or account.miscounts:
            return
        awaited = sum(not request.is_backing_off for request in machine.pending.values())
        if (jobs := machine.outstanding.total()) != awaited:
            account.miscounts = True
            sentence = f"{node} counts {counted(jobs, 'unanswered job')}, but waits for {awaited}"
            self.findings.add(QUEUES_DRAIN, sentence, (node,))

    @property
    def violations(self) -> tuple[str, ...]:
        return self.findings.sentences()

    def look(self, world: World) -> None:
        """Nothing to do: every turn is observed."""

    def results(self, world: World, expired: Callable[[], bool] = never) -> tuple[CheckResult, ...]:
        """The verdicts so far."""
        return tuple(self.findings.result(name, promise) for name, promise in WATCHED.items())
