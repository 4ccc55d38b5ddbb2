"""A broker exits long before it would be killed, whether or not another node can take over from it."""

import pytest
from msgspec.structs import replace

from algorithms.broker.controller.active import QUORUM_SHUTDOWN_TIMEOUT
from algorithms.units import SECOND
from nodes.faults import Kill
from nodes.observation import Injected
from playground.runner.run import Run
from playground.scripts.files.scenario import read_file

pytestmark = pytest.mark.slow


def waits_for_exit(lines: str) -> tuple[list[int], int]:
    """Return how long after the first second each node exits, and the time after which one is killed."""
    text = f'set services=["broker"]; set consumers=0; set workload.broker.rate=1; {lines}; wait 31s'
    seen = []
    scenario = replace(read_file(text.replace("; ", "\n"), "test.chaos"), is_lean=True, is_measured=False)
    run = Run.of(scenario, observers=[seen.append])
    grace = run.session.world.grace
    run.play_to(SECOND + grace)
    return [event.at - SECOND for event in seen if type(event) is Injected and type(event.fault) is Kill], grace


@pytest.mark.parametrize("preset", ["side-by-side", "production"])
@pytest.mark.parametrize(
    ("settings", "nodes"),
    [
        ("set nodes=1", "n1"),
        ("set nodes=2", "n1 n2"),
        ("set nodes=3", "n1 n2 n3"),
        ("set nodes=3; set broker.controllers=1", "n1 n2 n3"),
        ("set nodes=3; set broker.controllers=1; set default.replication.factor=1", "n1"),
    ],
    ids=["only node", "both nodes", "all nodes", "all nodes with one controller", "only controller and replica"],
)
def test_a_broker_without_a_successor_exits_by_itself(preset, settings, nodes):
    waits, grace = waits_for_exit(f"use {preset}; {settings}; wait 1s; shut down {nodes}")
    assert len(waits) == len(nodes.split())
    assert max(waits) < min(grace, QUORUM_SHUTDOWN_TIMEOUT)


def test_a_broker_that_is_still_starting_needs_no_controller_to_exit():
    waits, _ = waits_for_exit("set nodes=3; wait 1s; kill n1 n2 n3; restart n1; shut down n1")
    assert len(waits) == 4
    assert max(waits) < SECOND


def test_a_running_broker_cannot_finish_its_shutdown_without_a_quorum():
    waits, grace = waits_for_exit("set nodes=3; wait 1s; kill n2 n3; shut down n1")
    assert waits[-1] == grace
