"""Actions on one system, or by one client, do not affect the others.

Systems share a node's processor and the bandwidth of links, so turns take no time here and links have no limit.
"""

from __future__ import annotations

import pytest
from helpers.small_clusters import side_by_side
from msgspec.structs import replace

from algorithms.machine import Invoke
from nodes.observation import Observation, Turn
from playground.cluster.session import Session
from playground.model.catalogue import BUILT_IN, SIDE_BY_SIDE
from playground.system_api.registry import system_of

SECOND = 1_000_000

SPEC = replace(side_by_side(), service_time=0)

COMMANDS = {
    "raft": "raft: put y 1",
    "ring": "ring: put y 1",
    "paxos": "paxos: put y 1",
    "broker": "produce orders k1 v1",
    "keeper": "keeper: create /y 1",
}


def turns(commands: dict[int, str], seed: int = 3) -> dict[str, list[Turn]]:
    """The turns of each service, while `commands` are carried out at their times and Raft's leader crashes after a
    second."""
    found: dict[str, list[Turn]] = {service.name: [] for service in SPEC.services}

    def observe(seen: Observation) -> None:
        if isinstance(seen, Turn):
            found[seen.service].append(seen)

    session = Session(SPEC, seed, (observe,))
    for at, command in sorted({**commands, SECOND: "kill leader(raft)"}.items()):
        session.run_until(at)
        session.do(command)
    session.run_until(2 * SECOND)
    return found


@pytest.fixture(scope="module")
def undisturbed() -> dict[str, list[Turn]]:
    return turns({})


@pytest.mark.parametrize("service", COMMANDS)
def test_a_command_to_one_system_changes_no_turn_of_another(service: str, undisturbed: dict[str, list[Turn]]) -> None:
    disturbed = turns({900_000: COMMANDS[service]})
    assert [name for name in disturbed if disturbed[name] != undisturbed[name]] == [service]


@pytest.mark.slow
@pytest.mark.parametrize("service", ["raft", "ring"])
def test_an_operation_of_one_client_changes_nothing_that_another_client_draws(service: str) -> None:
    """The requests meet at the servers, so the answers may be delayed; but their content and times do not depend on
    other clients."""
    work = replace(system_of(service).workloads.default, service=service, rate=50, clients=("c1", "c2"))
    spec = replace(SPEC, workloads=(work,))

    def asked(*commands: str) -> list[tuple[int, object]]:
        found: list[tuple[int, object]] = []

        def observe(seen: Observation) -> None:
            if isinstance(seen, Turn) and seen.node == "c2":
                found.extend((seen.at, each) for each in seen.effects if isinstance(each, Invoke))

        session = Session(spec, 5, (observe,))
        session.run_until(SECOND)
        for command in commands:
            session.do(command)
        session.run_until(3 * SECOND)
        return found

    assert asked() == asked(f"{service}: put k1 mine on c1")


def test_the_registry_knows_which_systems_run_side_by_side() -> None:
    assert tuple(each for each in BUILT_IN if system_of(each).demo.workload is not None) == SIDE_BY_SIDE
