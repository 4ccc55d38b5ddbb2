"""All observers tolerate nodes that crash and restart, clients and servers alike."""

from __future__ import annotations

import pytest

from playground.cluster.session import Session
from playground.model.catalogue import names as systems
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import Scenario, read_scenario
from playground.system_api.registry import system_of

pytestmark = pytest.mark.slow

STEPS = ("kill c1", "restart c1", "kill n1", "kill c1", "restart n1", "calm", "power-loss c1", "power-loss n2", "calm")


def scenario(name: str) -> Scenario:
    steps = "\n".join(f"wait 200ms\n{each}" for each in STEPS)
    cluster = f'[cluster]\nservices = ["{name}"]\nclients = 2'
    return read_scenario(f'title = "T"\nsteps = """\n{steps}\n"""\n{cluster}', "t", "t.toml")


@pytest.mark.parametrize("name", systems())
def test_checkers_cope_with_clients_and_servers_that_come_and_go(name: str) -> None:
    result = run(scenario(name), 1)
    assert [each for each in result.checks if each.verdict == "fail"] == []


@pytest.mark.parametrize("name", systems())
def test_watchers_cope_with_them_too(name: str) -> None:
    session = Session(scenario(name).spec, 1)
    watcher = system_of(name).checking.watcher(session.world, name)
    session.world.add_observer(watcher.observe)
    for each in STEPS:
        session.run_until(session.world.now + 200_000)
        session.do(each)
    assert not watcher.violations
