"""The ring's automatic operator: when it removes a node, when it holds back, and what the user reads."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched
from helpers.screen.hunting import MS, Hunt, spec_of

from algorithms.ring import eviction
from playground.experiments.sweeps.unmeasured import without_unused_meters
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario

pytestmark = pytest.mark.slow

ALL = "n1 n2 n3 n4 n5"
SETTINGS = {"preloaded_keys": 40, "remove_dead_after": 1_000 * MS, "transfer_rate": 400}
SCENARIO = '''
title = "The operator"
steps = """
wait 500ms
{steps}
"""
[cluster]
services = ["ring"]
[cluster.ring]
virtual_nodes = 2
preloaded_keys = 40
transfer_chunk = 16
transfer_rate = 400
sloppy_quorum = false
remove_dead_after = "1s"
[workload]
keys = 40
rate = 4
[expect]
settle = "20s"
'''
MOVING = "wait until moving(ring) within 5s"


def outcome_of(steps):
    """The newest table once everything is healed, and the checks that have not passed."""
    scenario = read_scenario(SCENARIO.format(steps=steps.replace("; ", "\n")), "operator", "operator")
    run = Run(without_unused_meters(scenario), 1)
    result = run.play().result()
    return run.session.state("ring").ring, [each for each in result.checks if each.verdict != "pass"]


@pytest.mark.parametrize(
    ("steps", "members", "epoch"),
    [
        ("kill n3; wait 1700ms; restart n3; wait 3s", ALL, 1),
        ("kill n3; wait 5s; expect not member(n3)", ALL, 5),
        ("kill n3; wait 5s; disk n3 wipe", ALL, 5),
        ("pause n3; wait 5s; expect not member(n3)", ALL, 5),
        ("partition n3 | rest; wait 5s; expect not member(n3)", ALL, 5),
        ("partition n1 n2 | rest; wait 5s; heal; wait 3s", ALL, 1),
        ("cut n1 -- n3; wait 5s", ALL, 1),
        ("kill n3; wait 1900ms; kill n4; wait 4s", ALL, 1),
        ("kill n3 n4; wait 4s; restart n4; wait 5s; expect not member(n3)", ALL, 5),
        ("kill n3; wait 5s; kill n4; wait 5s; kill n5; wait 4s; expect member(n5) and not member(n4)", ALL, 9),
        (f"kill n3; {MOVING}; kill n4; restart n3; wait 1500ms; expect member(n3) and not moving(ring)", ALL, 3),
        (f"kill n3; {MOVING}; power-loss n1 n2 n4 n5; restart n1 n2 n4 n5; wait 6s", ALL, 5),
        (f"add node n6; {MOVING}; kill n6; wait 4s; expect not moving(ring)", f"{ALL} n6", 5),
        ("kill n3; wait 1500ms; add node n6; wait 8s; expect member(n6) and not member(n3)", f"{ALL} n6", 7),
        ("kill n3; remove node n3; wait 4s; restart n3; wait 3s", "n1 n2 n4 n5", 3),
        ("kill n3; wait 5s; remove node n3; wait 2s; restart n3; wait 3s", "n1 n2 n4 n5", 4),
        (f"kill n3; {MOVING}; remove node n3; wait 4s; restart n3; wait 3s", "n1 n2 n4 n5", 4),
    ],
)
def test_the_operator_makes_only_the_changes_that_are_needed_and_loses_nothing(steps, members, epoch):
    """A change takes two epochs, whether it is completed or taken back."""
    ring, failed = outcome_of(steps)
    assert (" ".join(ring.names), ring.epoch, ring.evicted, failed) == (members, epoch, (), [])


def test_a_node_returns_with_its_weight():
    ring, failed = outcome_of("weight n3 2; wait 2s; kill n3; wait 6s; expect not member(n3)")
    assert ([each.weight for each in ring.members], failed) == ([1, 1, 2, 1, 1], [])


def test_an_operator_that_leaves_too_few_nodes_is_caught(monkeypatch):
    monkeypatch.setattr(eviction, "obstacle", lambda *_: None)
    _, failed = outcome_of("kill n3; wait 5s; kill n4; wait 5s; kill n5; wait 4s")
    assert any("leaves fewer nodes than replicas" in each.detail for each in failed)


@pytest.mark.parametrize(
    ("commands", "settings", "sentence"),
    [
        (["kill n3"], {}, "n3 was removed as dead, but can rejoin later."),
        (["kill n3 n4"], {}, "n3 and n4 are not removed: that could lose writes."),
        (["partition n1 n2 | rest"], {}, "n1 and n2 are not removed: that could lose writes."),
        (["kill n3"], {"w": 1}, "n3 is not removed: that could lose writes."),
        (["kill n3 n4"], {"w": 3}, "n3 and n4 are not removed: all others must be up."),
        (["kill n1 n2 n3"], {}, "Some keys are offline. No node is removed: a majority is required."),
        (["kill n3", "kill n4", "kill n5"], {}, "n5 is not removed: each key needs 3 nodes."),
    ],
)
def test_the_status_says_what_became_of_dead_nodes(commands, settings, sentence):
    hunt = Hunt("ring", **SETTINGS, **settings)
    for command in commands:
        hunt.do(command, then=4_500 * MS)
    assert (hunt.monitor.status("ring").sentence, hunt.wrong) == (sentence, [])


def test_the_tile_counts_down_and_then_the_prompt_offers_the_key_that_brings_the_node_back():
    with closing(Watched(spec_of("ring", tuple(SETTINGS.items())))) as board:
        board.view.keys = {"kill": "x", "shrink": "N"}
        board.do("kill n3", then=1_800 * MS)
        assert re.search(r"removing n3(.*\n.*)? in 1 s", board.text("ring", (40, 20)))
        board.do(then=3_000 * MS)
        assert re.search(r"n3.*\bx\b", board.text("prompt", (80, 1)))


def test_the_key_that_removes_a_node_adds_it_again():
    with closing(Watched(spec_of("ring", tuple(SETTINGS.items())))) as board:
        board.view.keys = {"shrink": "N"}
        press, world = board.run.log.displays["ring"].actions["shrink"], board.run.session.world
        board.do(press(world, "ring", "n3", ()), then=3_000 * MS)
        assert re.search(r"n3.*\bN\b", board.text("prompt", (80, 1)))
        assert press(world, "ring", "n3", ()) == "add node n3"
