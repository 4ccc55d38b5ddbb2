"""`SYSTEM`: how the playground builds, asks, inspects, checks and disturbs load balancers in front of workers."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, get_args

from algorithms.balancer import Balancer, BalancerClient, BalancerClientSettings, BalancerSettings, Worker
from algorithms.balancer.messages import Message, Pool
from algorithms.balancer.view import BalancerView, WorkerView
from algorithms.machine import Record, counted
from nodes.node import Factory
from nodes.world import World
from playground.checks import HistoryRecorder
from playground.io import NODES, SOME, TIME_OR_NONE, BadInput, Range
from playground.language import no_such
from playground.model import Ask, Named, Reach, WorkloadSpec
from playground.system_api import (
    Checker,
    Checking,
    FaultModel,
    Inspection,
    Machines,
    Messaging,
    Requests,
    System,
    Workloads,
)
from playground.systems.balancer.checks.checker import GUARANTEES, BalancerChecker
from playground.systems.balancer.checks.guarantees import GuaranteeChecker
from playground.systems.balancer.holders import BalancerHolders, farewell, left_outside, welcome
from playground.systems.balancer.report import BalancerLedger, section, views
from playground.systems.balancer.state import BalancerState, Settling, queued_jobs
from playground.systems.balancer.story import BalancerLog, BalancerNarrator
from playground.systems.replicated import Members

if TYPE_CHECKING:
    from playground.io import Table
    from playground.model import ServiceSpec
    from playground.system_api import Running

VERBS = ("get", "members")


def balancers(nodes: tuple[str, ...], settings: Record) -> tuple[str, ...]:
    """The balancers among a service's first members."""
    assert isinstance(settings, BalancerSettings)
    return nodes[: settings.balancers]


def _pool(members: Members, service: ServiceSpec, world: World) -> Pool:
    """The balancers stay what they are, whether the command names them or not."""
    staying = balancers(service.members or world.names, service.settings)
    return Pool(tuple(name for name in world.names if Named(name) in members.voters and name not in staying))


class BalancerMachines(Machines):
    settings = BalancerSettings
    client_settings = BalancerClientSettings
    ranges = {
        "balancers": NODES,
        "load_bound": Range(100, 10_000),
        "slowdown": Range(1, 1_000),
        "retries": Range(0, 100),
        "retry_backoff": TIME_OR_NONE,
        "unhealthy_after": SOME,
    }
    contacts = staticmethod(balancers)

    def server(self, name: str, nodes: tuple[str, ...], settings: BalancerSettings) -> Factory:
        if name in nodes[: settings.balancers]:
            return partial(Balancer, nodes[settings.balancers :], settings)
        return partial(Worker, name, settings)

    def client(self, name: str, nodes: tuple[str, ...], settings: BalancerClientSettings) -> Factory:
        return partial(BalancerClient, name, nodes, settings)

    def validate(self, table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
        if not isinstance(settings, BalancerSettings):
            return
        members = table.all_of("members", nodes, ()) or nodes
        if settings.balancers >= len(members):
            among = f"{counted(settings.balancers, 'balancer')} among {counted(len(members), 'node')}"
            raise table.wrong("balancers", f"with {among}, no worker is left")
        workers = [name for name in nodes if name not in balancers(members, settings)]
        for name in settings.slow_workers:
            if name not in workers:
                raise table.wrong("slow_workers", no_such("worker", name, workers, workers))


class BalancerRequests(Requests):
    verbs = VERBS
    resizes_alone = True

    def refusal(self, ask: Ask, service: str) -> str:
        quorums = f"{service} has no --n and --r: one worker serves a request"
        return super().refusal(ask, service) or (quorums if ask.reach != Reach() else "")

    def resolve(self, ask: Ask, service: ServiceSpec, world: World) -> Ask:
        if isinstance(ask.request, Members) and not _pool(ask.request, service, world).workers:
            raise BadInput(f"{service.name} needs at least one worker, and these nodes are its balancers")
        return ask

    def request(self, ask: Ask, session: Running) -> Record:
        if not isinstance(ask.request, Members):
            return ask.request
        return _pool(
            ask.request,
            next(service for service in session.spec.services if service.name == ask.service),
            session.world,
        )


class BalancerWorkload(WorkloadSpec, frozen=True):
    """Every request is a get."""

    MIX = ("get",)

    get: int = 1


class BalancerMessaging(Messaging):
    sayings = "playground.systems.balancer.speech"
    types = get_args(Message)
    log = BalancerLog


class BalancerInspection(Inspection):
    roles = ("balancer", "worker")
    state = BalancerState
    narrator = BalancerNarrator
    holders = staticmethod(BalancerHolders)
    welcome = staticmethod(welcome)
    farewell = staticmethod(farewell)
    left_outside = staticmethod(left_outside)
    ledger = staticmethod(BalancerLedger)
    section = staticmethod(section)

    def status(self, world: World, service: str) -> tuple[str, ...]:
        fronts = views(world, service, BalancerView)
        workers = views(world, service, WorkerView)
        return (
            *(f"{name}: balancer, {counted(view.pending, 'request')} in progress" for name, view in fronts.items()),
            *(f"{name}: worker, {counted(view.queue, 'job')}" for name, view in workers.items()),
        )


class BalancerChecking(Checking):
    names = tuple(GUARANTEES)
    planted_bugs = "playground.systems.balancer.checks.planted_bugs"
    watcher = staticmethod(BalancerChecker)
    settling = staticmethod(Settling)
    backlog = staticmethod(queued_jobs)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        fronts = balancers(service.members or world.names, service.settings)
        return BalancerChecker(world, service.name), GuaranteeChecker(world, service.name, fronts)


class BalancerFaultModel(FaultModel):
    rare_variations = (("retries=0", "retry_budget=0"), ("try_timeout=50ms",), ("unhealthy_after=1",))
    small_variations = (("", "queue_limit=1"), ("", "work_time=150ms"))
    rare_requests = ("{service}: members all", "{service}: members all then {service}: members all after 20ms")


SYSTEM = System(
    name="balancer",
    guarantee="stores nothing; a request is served while one balancer and one free worker can be reached",
    glossary={
        "balancer": "A server that passes each request on to a worker.",
        "worker": "A server that does jobs one at a time, and stores nothing.",
        "job": "One try of a request on one worker.",
        "pool": "The workers among which a balancer chooses.",
        "backoff": "A wait before a retry, which grows with each retry of the same request.",
        "jitter": "Randomness in a wait, so that requests that failed together are not retried together.",
        "retry budget": "A limit on retries, as a share of the requests.",
        "load shedding": "Refusing work at once that could not be done in time.",
    },
    capacity="playground.systems.balancer.capacity",
    has_own_queues=True,
    machines=BalancerMachines(),
    requests=BalancerRequests(),
    workloads=Workloads(BalancerWorkload()),
    messaging=BalancerMessaging(),
    inspection=BalancerInspection(),
    checking=BalancerChecking(),
    fault_model=BalancerFaultModel(),
)
