"""A node that joins a ring with hand-placed tokens gets a fair share, however it is added."""

import pytest

from algorithms.ring.table import placement
from algorithms.units import SECOND
from playground.cluster.session import Session
from playground.runner.run import Run
from playground.scripts.files.scenario import script_scenario
from playground.systems.ring.fair_share import ENOUGH
from playground.systems.ring.lookup import table
from playground.systems.ring.movement import shares_of
from tui.input.actions import add_machine

RING = """set services=["ring"]
set nodes=3
set ring.virtual_nodes=2
set ring.hash=md5
set ring.preloaded_keys=0
set ring.initial_tokens=["n1=0 50", "n2=16 66", "n3=33 83"]
"""


def scenario_of(step):
    return script_scenario(f"{RING}{step}\nwait 1s", "test.chaos", "test.chaos")


def members_after(step):
    return table(Run(scenario_of(step)).play().session.world, "ring").members


@pytest.mark.slow
def test_the_key_and_a_script_give_the_same_weight():
    spec = scenario_of("").spec
    session = Session(spec, 1)
    for line in add_machine(session).commands:
        session.do(line)
    session.run_until(SECOND)
    members = table(session.world, "ring").members

    assert members == members_after("add node")
    assert members[-1].weight > 1
    assert shares_of(placement(members, spec.services[0].settings))["n4"] >= ENOUGH / 4


def test_a_stated_weight_of_1_stays():
    assert members_after("add node --weight 1")[-1].weight == 1
