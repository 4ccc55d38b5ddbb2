"""Provides a stage: the nodes of the default cluster with puppets instead of Raft machines, whose views a test can set.

Also provides sessions with a ring or brokers, alone or together with Raft.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import cache, partial
from typing import Any

import msgspec
import pytest
from helpers.linearizable import simulate

from algorithms import kv
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.settings import BrokerSettings
from algorithms.machine import Effect, Event, Record
from algorithms.raft.machine import RaftMachine, RaftServer
from algorithms.raft.messages import Configuration
from algorithms.raft.settings import RaftSettings
from algorithms.raft.state import LeaderState
from algorithms.raft.view import RaftView
from algorithms.ring.client_settings import RingClientSettings
from algorithms.ring.settings import RingSettings
from nodes.world import World
from playground.checks.histories.history import Operation
from playground.cluster.requests import Answers
from playground.cluster.session import Session
from playground.model.spec import ServiceSpec, Spec, service_of
from playground.record.run_record import RunRecord
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import load
from playground.system_api.inspection import Ledger

USUAL = RaftView(
    name="",
    role="follower",
    current_term=1,
    voted_for=None,
    leader=None,
    commit_index=0,
    last_applied=0,
    first_index=1,
    last_index=0,
    last_term=0,
    snapshot_index=0,
    window_first=1,
    window_terms=(),
    configuration=Configuration(Spec().nodes),
    peers=(),
    store=kv.Pairs(),
)


class Puppet(RaftMachine):
    """A machine that does nothing and has the view that the stage gives it."""

    def __init__(self, views: dict[str, RaftView], name: str) -> None:
        self._views, self._name = views, name

    def handle(self, event: Event, now: int) -> Sequence[Effect]:
        """Ignore all events."""
        return ()

    def view(self) -> Record:
        """The view set by the test."""
        return self._views[self._name]

    @property
    def state(self) -> RaftServer:
        """The state of a server that leads if its view says so."""
        server = RaftServer(self._name, Configuration(Spec().nodes), RaftSettings())
        view = self._views[self._name]
        server.role, server.current_term = view.role, view.term
        if view.role == "leader":
            server.leading = LeaderState(self._name, server.configuration, 0, server.settings)
        return server


@dataclass
class Stage:
    """A world of puppets; `set` changes the view of one of them. Conditions can be evaluated on it as on a session."""

    world: World = field(default_factory=lambda: World(0))
    spec: Spec = field(default_factory=Spec)
    views: dict[str, RaftView] = field(default_factory=dict)
    answers: Answers = field(default_factory=Answers)
    ledgers: dict[str, Ledger] = field(default_factory=dict)
    interventions: tuple[()] = ()

    def set(self, node: str, store: dict[str, kv.Value] | None = None, **changes: Any) -> None:
        """Change the view of `node`."""
        pairs = kv.Pairs(tuple(kv.Pair(key, value) for key, value in (store or {}).items()))
        self.views[node] = msgspec.structs.replace(self.views[node], store=pairs, **changes)


@pytest.fixture
def stage() -> Stage:
    """Five servers and a client, all up, all followers in term 1."""
    made = Stage()
    for name in made.spec.nodes:
        made.views[name] = msgspec.structs.replace(USUAL, name=name)
        made.world.add_node(name, {"raft": partial(Puppet, made.views, name)})
    for name in made.spec.clients:
        made.world.add_node(name, {})
    made.world.start()
    return made


RING = ServiceSpec("ring", "ring", RingSettings(), RingClientSettings())


@pytest.fixture
def ring() -> Session:
    """Five ring servers and two clients, half a second after their boot."""
    session = Session(Spec(clients=("c1", "c2"), services=(RING,)), 1)
    session.run_until(500_000)
    return session


@pytest.fixture
def both() -> Session:
    """Raft and a ring on the same nodes; Raft has a leader already."""
    session = Session(Spec(services=(service_of("raft"), RING)), 1)
    session.run_until(1_000_000)
    return session


BROKER = ServiceSpec("broker", "broker", BrokerSettings(), BrokerClientSettings())


@pytest.fixture
def brokers() -> Session:
    """Five brokers and three clients, with a topic of two partitions, two seconds after their boot."""
    session = Session(Spec(clients=("c1", "c2", "c3"), services=(BROKER,)), 1)
    session.run_until(1_000_000)
    session.do("topic create orders --partitions 2 --replicas 3")
    session.run_until(2_000_000)
    return session


Story = Callable[..., RunRecord]


def story_of(name: str, seed: int | None = None) -> RunRecord:
    """The result of a built-in scenario with this seed, or with its own. Each process caches the results."""
    return _result_of(name, seed)


@cache
def _result_of(name: str, seed: int | None) -> RunRecord:
    """Without a default, because the cache would tell `(name)` from `(name, None)`."""
    return run(load(name), seed)


@pytest.fixture(scope="session")
def story() -> Story:
    """`story_of`, which runs each scenario once for all tests."""
    return story_of


@pytest.fixture(name="simulate", scope="session")
def simulate_fixture() -> Callable[..., list[Operation]]:
    return simulate
