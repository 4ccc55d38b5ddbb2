"""Redis as a system of the playground. Nothing here needs fakeredis until a server gets its first request."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, get_args

from algorithms.machine import counted
from algorithms.redis_server.messages import Message
from algorithms.redis_server.settings import RedisSettings
from algorithms.units import MS, SECOND
from nodes.node import Factory
from nodes.world import World
from playground.checks import LINEARIZABLE, HistoryRecorder
from playground.io import NODES, Range
from playground.model import KvWorkload
from playground.protocols.redis_server.checks import LOST_WRITE, LostWrites
from playground.protocols.redis_server.client import RedisClient, RedisClientSettings
from playground.protocols.redis_server.messages import Call, NotPrimary, Reply, Request
from playground.protocols.redis_server.server import RedisServer
from playground.protocols.redis_server.state import RedisState, Settling
from playground.protocols.redis_server.story import RedisNarrator, RedisNotes
from playground.protocols.redis_server.views import RedisView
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
    system_of,
)
from playground.systems.replicated import OneCopy
from playground.usercode.hosts.program import Ack, Data, Fin, Probe, Reset, Syn

if TYPE_CHECKING:
    from playground.model import ServiceSpec, Spec


class RedisMachines(Machines):
    settings = RedisSettings
    client_settings = RedisClientSettings
    ranges = {"down_after": Range(20 * MS, 3_600 * SECOND), "min_replicas_to_write": Range(0, NODES.most)}

    def server(self, name: str, nodes: tuple[str, ...], settings: RedisSettings) -> Factory:
        return partial(RedisServer, name, nodes, settings)

    def client(self, name: str, nodes: tuple[str, ...], settings: RedisClientSettings) -> Factory:
        return partial(RedisClient, nodes, settings)

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        is_server = isinstance(factory, partial) and factory.func is RedisServer
        has_programs = any(system_of(candidate.kind).user_code.has_sockets for candidate in spec.services)
        options = {"seed": f"{seed} {service.name}", "loads_slowly": has_programs}
        return partial(factory, **options) if is_server else factory


class RedisRequests(Requests):
    verbs = ("put", "get", "cas")
    commands = {"call": Call}


class RedisMessaging(Messaging):
    sayings = "playground.protocols.redis_server.speech"
    types = (*get_args(Message), Request, Reply, NotPrimary, Syn, Data, Fin, Ack, Probe, Reset)
    log = RedisNotes


class RedisInspection(Inspection):
    roles = ("primary", "replica")
    state = RedisState
    narrator = RedisNarrator

    def status(self, world: World, service: str) -> tuple[str, ...]:
        views = ((name, world.view(name, service)) for name in world.names)
        return tuple(
            f"{name}: {view.role} in epoch {view.epoch}, {counted(view.offset, 'write')}"
            for name, view in views
            if isinstance(view, RedisView)
        )


class RedisFaultModel(FaultModel):
    def budget(self, settings: RedisSettings) -> int | None:
        """Without a fail-over, everything stands still while the primary is out."""
        return None if settings.failover else 0

    def failover_time(self, settings: RedisSettings) -> int:
        return 2 * settings.down_after if settings.failover else 0


class RedisChecking(Checking):
    names = (LOST_WRITE, LINEARIZABLE)
    watcher = staticmethod(LostWrites)
    settling = staticmethod(Settling)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        return LostWrites(world, service.name), OneCopy(history)


SYSTEM = System(
    name="redis_server",
    guarantee="linearizable while one primary syncs every write; a failover or a lazier sync loses writes",
    machines=RedisMachines(),
    requests=RedisRequests(),
    workloads=Workloads(KvWorkload(append=0)),
    messaging=RedisMessaging(),
    inspection=RedisInspection(),
    checking=RedisChecking(),
    fault_model=RedisFaultModel(),
    adapter="playground.protocols.redis_server.gateway",
    following="playground.protocols.redis_server.following",
)
