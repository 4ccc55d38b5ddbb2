"""What an operator is advised to type can be typed, and does what was meant."""

import re

import pytest
from helpers.cheap_runs import bare

from playground.io.errors import BadInput
from playground.runner.run import played
from playground.scripts.files.scenario import script_scenario

RING = 'use production; set services=["ring"]; set nodes=4; set hinted_handoff_enabled=false; '
MISSED_WRITES = RING + "kill n1 for 4s; wait 3s; "
ZONES = 'set zones=["dc1","dc2"]; set client_zones={}; wait 1ms'


def read(script):
    return script_scenario(script.replace("; ", "\n"), "test", "test")


def refusal(script):
    with pytest.raises(BadInput) as caught:
        played(read(script))
    return str(caught.value)


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("kill consumer for 1s", "kill c2 for 1s"),
        ("pause consumer", "pause c2"),
        ("restart a consumer", "restart c2"),
        ("cut consumer(billing) -- *", "cut c2 -- *"),
        ("pause producer for 1s", "pause app1 for 1s"),
        ("nodetool repair -full", "repair"),
        ("nodetool -h n2 repair", "repair n2"),
        ("nodetool decommission n2", "remove node n2"),
        ("nodetool assassinate n2", "remove node n2 --force"),
        ("nodetool drain n2", "shut down n2"),
    ],
)
@pytest.mark.slow
def test_a_suggestion_keeps_the_verb_and_runs(typed, meant):
    assert refusal(typed).endswith((f"; did you mean: {meant}", f" Did you mean: {meant}"))
    assert played(bare(read(f"{meant}; wait 100ms"))).result().outcome == "pass"


def test_a_list_of_one_zone_is_that_of_all_clients():
    assert read(ZONES.format('["dc1"]')).spec == read(ZONES.format("dc1")).spec


@pytest.mark.parametrize("wrong", ['["dc2","dc1"]', '["app2"]', '["dc3"]'])
def test_the_example_for_the_zone_of_a_client_is_valid(wrong):
    example = re.search(r'(?:such as|as in) "(.*?)"', refusal(ZONES.format(wrong)))[1]
    assert read(ZONES.format(f'["{example}"]')).spec.client_zones == (example,)


@pytest.mark.slow
def test_the_advised_repair_brings_a_replica_the_writes_that_it_has_missed():
    (finding,) = played(read(MISSED_WRITES)).result().by_design
    advised = re.search(r'run "(.*?)"', finding.explanation)[1]
    for line in (advised, f"{advised} n1"):
        assert played(read(f"{MISSED_WRITES}{line}; wait 1s")).result().held


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps", ["kill n1 for 22s; load 0.01; repair", "kill n1 for 4s; load 0.01; cut n1 -- *; repair; wait 4s; heal"]
)
def test_a_repair_outlasts_a_short_absence(steps):
    assert played(read(f"{RING}{steps}; wait 10s")).result().held


@pytest.mark.slow
def test_a_repair_is_refused_while_a_replica_is_dead():
    (command,) = played(bare(read(RING + "kill n1; wait 25s; repair n2; wait 15s"))).result().not_done
    assert "n1 does not answer" in str(command)


def test_a_node_that_is_down_is_told_to_restart_before_its_repair():
    assert "restart n1" in str(played(read(RING + "kill n1; repair n1; wait 1ms")).result().checks)
