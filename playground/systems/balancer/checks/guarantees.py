"""Checks that what balancers and clients say is true, and that pools and limits hold.

The evidence is the messages and the disks. What a balancer remembers is compared with that, and never believed.
"""

from collections import Counter
from collections.abc import Callable
from typing import NamedTuple

from algorithms.balancer.balancer import RESERVE, RETRY_COST, TRY, Balancer
from algorithms.balancer.client import BalancerClient
from algorithms.balancer.messages import Busy, Finished, Healthy, Job, Pool, Probe, Request, Response
from algorithms.balancer.worker import Worker
from algorithms.machine import Answer, Failed, Ok, Received, Save, Send, SetTimer, Started, TimerFired, counted
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import Amnesia, CheckResult, Findings, call_in, client_of, never

TRUE_ANSWERS = "answers-are-true"
POOL_HOLDS = "pool-holds"
LIMITS_HOLD = "limits-hold"

GUARANTEES = {
    TRUE_ANSWERS: "a request is reported as done only if it was done, and as failed only if every attempt was rejected",
    POOL_HOLDS: "a confirmed pool is on the disk of every balancer, and jobs go only to its healthy workers",
    LIMITS_HOLD: "retries keep to `retries` and `retry_budget`, and queues to `queue_limit`",
}
"""What each check guarantees, in the order of a report."""

REFUSALS = ("overloaded", "no healthy worker")
"""The statuses which say that nothing was done."""


class Tries:
    """What has become of one request's jobs."""

    __slots__ = ("awaited", "finished", "unrefused", "workers")

    def __init__(self) -> None:
        self.workers: list[str] = []
        self.awaited: int | None = None
        """The number of the latest try, until it is refused or times out."""
        self.unrefused: set[int] = set()
        """The numbers of the tries that a worker may have done."""
        self.finished: set[str | None] = set()


class BalancerIncarnation:
    """One life of a balancer."""

    def __init__(self, pool: tuple[str, ...]) -> None:
        self.missed = dict.fromkeys(pool, 0)
        """For each worker of the pool, the probes since its last answer."""
        self.tries: dict[str, Tries] = {}
        self.requests = self.retries = 0

    def outstanding(self) -> Counter[str]:
        """Count the awaited jobs of each worker. A request has none during its backoff."""
        return Counter(tries.workers[-1] for tries in self.tries.values() if tries.awaited is not None)


class Call(NamedTuple):
    """A client's request in progress, and the balancers that must answer it."""

    request: str
    balancers: tuple[str, ...]


class GuaranteeChecker:
    """Checks one service. It leaves out the machines that it has not seen in their first state."""

    names = tuple(GUARANTEES)

    def __init__(self, world: World, service: str, balancers: tuple[str, ...]) -> None:
        self._world = world
        self._service = service
        self._balancers = balancers
        self._findings = Findings(world)
        self._amnesia = Amnesia(world)
        self._machines: dict[str, object] = {}
        self._fronts: dict[str, BalancerIncarnation] = {}
        self._calls: dict[str, dict[int, Call]] = {}
        """By client, and the number under which the request was asked for."""
        self._responses: dict[str, dict[str, str]] = {}
        """By request in progress: the status with which each balancer has answered."""
        self._arrived: set[str] = set()
        """The ids of the requests that have reached a balancer."""
        self._pools: dict[str, int] = {}
        """By request id: the place of each pool in the order in which clients sent them."""
        self._newest: dict[tuple[str, str], int] = {}
        """By balancer and client: the highest place of a pool that it has saved."""
        for name in world.names if world.now == 0 else ():
            if isinstance(machine := world.machine(name, service), Balancer):
                self._fronts[name] = BalancerIncarnation(tuple(machine.pool))
                self._fronts[name].missed.update(machine.pool)

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            self._amnesia.observe(seen)
            return
        if seen.service != self._service:
            return
        machine = self._machines.get(seen.node)
        if machine is None or type(seen.event) is Started:
            machine = self._machines[seen.node] = client_of(self._world, seen.node, self._service)
        if type(machine) is Worker:
            if 0 < machine.limit < len(machine.queue):
                self._fail(LIMITS_HOLD, seen, f"has {len(machine.queue)} jobs, but its limit is {machine.limit}")
        elif type(machine) is Balancer:
            if type(seen.event) is Started:
                self._boots(seen, seen.event, machine)
            if seen.node in self._fronts:
                self._balancer(seen, self._fronts[seen.node], machine)
        elif type(machine) is BalancerClient:
            self._client(seen)

    def look(self, world: World) -> None:
        """Nothing to do: every turn is observed."""

    def results(self, world: World, expired: Callable[[], bool] = never) -> tuple[CheckResult, ...]:
        """The verdicts so far."""
        return tuple(self._findings.result(name, promise) for name, promise in GUARANTEES.items())

    def _fail(self, check: str, turn: Turn, what: str) -> None:
        self._findings.add(check, f"{turn.node} {what}", (turn.node,))

    # ------------------------------------------------------------ balancers

    def _boots(self, turn: Turn, event: Started, machine: Balancer) -> None:
        saved = event.saved.cell("pool")
        self._fronts[turn.node] = BalancerIncarnation(saved.workers if isinstance(saved, Pool) else tuple(machine.pool))

    def _balancer(self, turn: Turn, front: BalancerIncarnation, machine: Balancer) -> None:
        event = turn.event
        if type(event) is Received:
            self._receives(turn, front, machine, event)
        elif type(event) is TimerFired and (tries := front.tries.get(event.name.removeprefix(TRY))) is not None:
            tries.awaited = None
        for effect in turn.effects:
            if type(effect) is not Send:
                continue
            message = effect.message
            if type(message) is Probe and effect.target in front.missed:
                front.missed[effect.target] += 1
            elif type(message) is Job:
                self._sends(turn, front, machine, effect.target, message)
            elif type(message) is Response:
                self._responds(turn, front, machine, message)
        if type(event) is Started or (type(event) is TimerFired and event.name == "probe"):
            is_set = any(type(effect) is SetTimer and effect.name == "probe" for effect in turn.effects)
            if machine.settings.health_checks and not is_set:
                self._fail(POOL_HOLDS, turn, "has stopped probing its workers")

    def _receives(self, turn: Turn, front: BalancerIncarnation, machine: Balancer, event: Received) -> None:
        message = event.message
        if type(message) is Healthy and event.source in front.missed:
            front.missed[event.source] = 0
        elif type(message) is Request:
            self._arrived.add(message.id)
            if isinstance(message.command, Pool):
                self._changes_pool(turn, front, event.source, message.id, message.command)
            else:
                front.requests += 1
        elif isinstance(message, Finished | Busy) and (tries := front.tries.get(message.job.id)) is not None:
            if isinstance(message, Busy):
                tries.unrefused.discard(message.job.attempt)
            else:
                tries.finished.add(event.source)
            if message.job.attempt == tries.awaited:
                tries.awaited = None
            elif turn.effects:
                self._fail(TRUE_ANSWERS, turn, f"mistakes a late reply from {event.source} for the reply to a retry")

    def _changes_pool(self, turn: Turn, front: BalancerIncarnation, client: str, request: str, pool: Pool) -> None:
        """A balancer may confirm a pool without saving it only if it has had a later one of the same client."""
        place = self._pools.get(request, -1)
        newest = self._newest.get((turn.node, client), -1)
        is_synced = False
        for effect in turn.effects:
            if type(effect) is Save and effect.cell == "pool":
                is_synced = effect.sync and effect.value == pool
                front.missed = {name: front.missed.get(name, 0) for name in pool.workers}
                self._newest[turn.node, client] = max(place, newest)
            elif type(effect) is Send and (effect.at_once or not is_synced):
                is_overtaken = place < newest or place < 0 or self._amnesia.happened
                if not is_overtaken:
                    self._fail(POOL_HOLDS, turn, f"confirms the pool {', '.join(pool.workers)}, but has not synced it")

    def _sends(self, turn: Turn, front: BalancerIncarnation, machine: Balancer, worker: str, job: Job) -> None:
        settings = machine.settings
        tries = front.tries.setdefault(job.id, Tries())
        tries.workers.append(worker)
        tries.awaited = len(tries.workers)
        tries.unrefused.add(len(tries.workers))
        if worker not in front.missed:
            self._fail(POOL_HOLDS, turn, f"sends a job to {worker}, which is not in its pool")
        elif front.missed[worker] > settings.unhealthy_after:
            self._fail(POOL_HOLDS, turn, f"sends a job to {worker}, which has not responded to its probes")
        if len(tries.workers) == 1:
            return
        front.retries += 1
        if len(tries.workers) > settings.retries + 1:
            self._fail(LIMITS_HOLD, turn, f"tries request {job.id} {len(tries.workers)} times, which exceeds `retries`")
        elif settings.retry_budget and front.retries * RETRY_COST > RESERVE + front.requests * settings.retry_budget:
            what = f"makes {front.retries} retries for {counted(front.requests, 'request')}"
            self._fail(LIMITS_HOLD, turn, f"{what}, which exceeds `retry_budget`")
        elif +machine.outstanding != front.outstanding():
            self._fail(LIMITS_HOLD, turn, "has a wrong count of the unanswered jobs of some worker")

    def _responds(self, turn: Turn, front: BalancerIncarnation, machine: Balancer, response: Response) -> None:
        tries = front.tries.pop(response.id, None) or Tries()
        status = response.status
        if status == "ok":
            if (tries.workers or response.worker) and response.worker not in tries.finished:
                self._fail(TRUE_ANSWERS, turn, f"reports request {response.id} as done, but no worker has said so")
        elif status in REFUSALS and tries.unrefused:
            worker = tries.workers[min(tries.unrefused) - 1]
            self._fail(TRUE_ANSWERS, turn, f"reports request {response.id} as failed, but {worker} may still serve it")
        elif status == "no healthy worker" and min(front.missed.values()) <= machine.settings.unhealthy_after:
            self._fail(POOL_HOLDS, turn, "finds no healthy worker, though one responds to its probes")

    # ------------------------------------------------------------ clients

    def _client(self, turn: Turn) -> None:
        event = turn.event
        calls = self._calls.setdefault(turn.node, {})
        if type(event) is Started:
            calls.clear()
        elif (asked := call_in(turn)) is not None:
            self._asks(turn, asked.request_id, calls)
        elif type(event) is Received and type(event.message) is Response and event.message.id in self._responses:
            self._responses[event.message.id].setdefault(event.source, event.message.status)
        for effect in turn.effects:
            if type(effect) is Answer and (call := calls.pop(effect.request_id, None)) is not None:
                self._ends(turn, call, effect)

    def _asks(self, turn: Turn, number: int, calls: dict[int, Call]) -> None:
        sends = [effect for effect in turn.effects if type(effect) is Send]
        if not sends or not isinstance(request := sends[0].message, Request):
            return
        if request.id in self._arrived and not self._amnesia.happened:
            self._fail(TRUE_ANSWERS, turn, f"reuses the id {request.id}, so a balancer may ignore it as a duplicate")
        if not any(type(effect) is SetTimer and effect.name == request.id for effect in turn.effects):
            self._fail(TRUE_ANSWERS, turn, f"sets no timeout for request {request.id}, so it may wait forever")
        self._responses[request.id] = {}
        if isinstance(request.command, Pool):
            self._pools[request.id] = len(self._pools)
        balancers = self._balancers if isinstance(request.command, Pool) else (sends[0].target,)
        calls[number] = Call(request.id, balancers)

    def _ends(self, turn: Turn, call: Call, answer: Answer) -> None:
        heard = self._responses.pop(call.request, {})
        if not isinstance(answer.result, Ok | Failed):
            return
        outcome, statuses = ("done", ("ok",)) if isinstance(answer.result, Ok) else ("failed", REFUSALS)
        if name := next((balancer for balancer in call.balancers if heard.get(balancer) not in statuses), None):
            self._fail(TRUE_ANSWERS, turn, f"reports request {call.request} as {outcome}, but {name} did not say so")
