"""What a session counts of balancers and workers over all their lives, and the report's section on it."""

from collections import Counter

from algorithms.balancer import Worker
from algorithms.balancer.messages import Busy, Finished, Job, Pool, Response
from algorithms.balancer.view import BalancerView
from algorithms.machine import Asked, Record, Send
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.health import imbalance
from playground.system_api import Section


def views[V: Record](world: World, service: str, kind: type[V]) -> dict[str, V]:
    """The views of this kind, by node. Nodes that are down have none."""
    return {name: view for name in world.names if isinstance(view := world.view(name, service), kind)}


class BalancerLedger:
    """Jobs by worker, and retries and error responses by balancer."""

    def __init__(self, world: World, service: str, clients: tuple[str, ...]) -> None:
        self._world = world
        self.service = service
        self._sent: Counter[str] = Counter()
        self.served: Counter[str] = Counter()
        self.shed: Counter[str] = Counter()
        self.retries: Counter[str] = Counter()
        self.errors: Counter[str] = Counter()
        self.longest_queue = 0
        self.first_servers = tuple(name for name in world.names if name not in clients)
        self.asked_pool: tuple[str, ...] = ()
        """The workers of the latest `members`."""

    def observe(self, observation: Observation) -> None:
        if not isinstance(observation, Turn):
            return
        if type(observation.event) is Asked and isinstance(observation.event.command, Pool):
            self.asked_pool = observation.event.command.workers
        if isinstance(machine := self._world.machine(observation.node, self.service), Worker):
            self.longest_queue = max(self.longest_queue, len(machine.queue))
        for effect in observation.effects:
            match effect:
                case Send(worker, Job(_, attempt)):
                    self._sent[worker] += 1
                    self.retries[observation.node] += attempt > 1
                case Send(_, Finished()):
                    self.served[observation.node] += 1
                case Send(_, Busy()):
                    self.shed[observation.node] += 1
                case Send(_, Response(_, status)) if status != "ok":
                    self.errors[observation.node] += 1
                case _:
                    pass

    def jobs(self) -> dict[str, int]:
        """The jobs sent to each worker that has had one or is in a pool now."""
        pooled = {
            backend.name for view in views(self._world, self.service, BalancerView).values() for backend in view.pool
        }
        return {name: self._sent[name] for name in self._world.names if name in pooled or self._sent[name]}


class BalancerFacts(Record, frozen=True):
    """The facts about one service. `imbalance` is the most jobs of a worker in percent of the mean."""

    jobs: tuple[tuple[str, int], ...]
    imbalance: int | None
    longest_queue: int
    retries: int
    shed: int


def section(world: World, service: str, ledger: BalancerLedger) -> Section:
    """The section at the end of a run."""
    jobs = ledger.jobs()
    facts = BalancerFacts(
        tuple(jobs.items()), imbalance(jobs.values()), ledger.longest_queue, ledger.retries.total(), ledger.shed.total()
    )
    line = f"longest queue {facts.longest_queue:,}, retries {facts.retries:,}, shed {facts.shed:,}"
    return Section(service, (line,), facts, brief=())
