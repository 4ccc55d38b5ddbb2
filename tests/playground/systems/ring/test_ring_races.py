"""Each of the ring's races makes a bug visible to clients, and a correct ring survives it."""

from __future__ import annotations

import pytest
from helpers.races import FIXED, choose, failed, play_only

from playground.experiments.sweeps.unmeasured import without_unused_meters
from playground.nemesis.picker import Picker
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug

pytestmark = pytest.mark.slow

COMMON = ["kill", "power-loss", "halves", "cut", "reorder", "slow-disk"]
KINDS = [*COMMON, "add-node", "remove-node", "weight"]
STRICT, SHORT_GRACE = "sloppy_quorum = false", 'tombstone_grace = "200ms"'


def scenario(settings="", nodes=3, kinds=KINDS, steps=""):
    text = f"""title = "t"
        steps = "{steps}"
        [cluster]
        services = ["ring"]
        nodes = {nodes}
        clients = 1
        quiet = true
        [cluster.ring]
        virtual_nodes = 8
        {settings}
        [chaos]
        start = "100ms"
        duration = "20s"
        only = {kinds}
        fixed = {FIXED}"""
    return without_unused_meters(read_scenario(text, "t", "t").with_profile("rounds"))


def stage(monkeypatch, only=""):
    """Let a run have each of the ring's races once, or only one. Returns the names of those that have ended."""
    ended = []

    def play(rounds):
        own = {each.func.__name__: each for each in rounds._races if ".ring." in each.func.__module__}
        for name in [only] if only else own:
            yield from own[name]()
            yield from rounds._injector.end()
            ended.append(name)

    play_only(monkeypatch, play)
    choose(monkeypatch, chances_above=0.4)
    monkeypatch.setattr(Picker, "between", lambda _, least, most: most)
    return ended


@pytest.mark.parametrize(
    ("race", "settings", "bug", "check"),
    [
        ("_remove_the_targets_of_hints", "", "hints-of-the-departed-dropped", "acknowledged-writes"),
        ("_join_without_the_former_owner", STRICT, "any-owner-is-source-enough", "strict-reads"),
        ("_overwrite_strays_under_way", STRICT, "stray-erased-early", "acknowledged-writes"),
        ("_keep_a_copy_beyond_the_grace_time", SHORT_GRACE, "others-not-asked-about-tombstones", "no-resurrection"),
    ],
)
def test_a_race_lets_clients_see_a_bug_of_the_ring(monkeypatch, race, settings, bug, check):
    stage(monkeypatch, race)
    assert failed(Run(scenario(settings), 1)) == set()
    with with_bug(bug):
        assert check in failed(Run(scenario(settings), 1))


@pytest.mark.parametrize("bug", ["vote-on-the-ring-not-saved", "accepted-ring-ignored"])
def test_a_second_proposer_meets_a_table_that_is_chosen_already(monkeypatch, bug):
    stage(monkeypatch, "_propose_after_a_hidden_choice")
    assert failed(Run(scenario(), 1)) == set()
    with with_bug(bug), pytest.raises(Exception, match="agreed twice"):
        failed(Run(scenario(), 1))


def test_members_change_only_if_the_scenario_permits_it(monkeypatch):
    ended = stage(monkeypatch)
    run = Run(scenario(SHORT_GRACE, nodes=5, kinds=COMMON), 1).play()
    assert ended == ["_overwrite_strays_under_way", "_keep_a_copy_beyond_the_grace_time"]
    assert run.session.world.view("n1", "ring").ring.epoch == 1


def test_there_is_no_race_if_the_members_do_not_agree_on_tables(monkeypatch):
    ended = stage(monkeypatch)
    Run(scenario('membership = "gossip"'), 1).play()
    assert ended == []


@pytest.mark.parametrize(
    ("settings", "nodes", "steps"),
    [
        ("n = 1\nr = 1\nw = 1", 1, ""),
        (f"{STRICT}\nn = 5\nr = 3\nw = 3", 5, ""),
        (f'{STRICT}\nplacement = "modulo"', 4, ""),
        ("", 3, "kill n1 n2 n3"),
        (STRICT, 5, "at 300ms kill n2"),
    ],
)
def test_the_races_cope_with_other_clusters(monkeypatch, settings, nodes, steps):
    ended = stage(monkeypatch)
    assert failed(Run(scenario(f"{SHORT_GRACE}\n{settings}", nodes, steps=steps), 1)) == set()
    assert len(ended) == 4


def test_no_copy_is_held_beyond_the_grace_time_once_the_ring_changes(monkeypatch):
    def restarts(steps):
        faults = Run(scenario(SHORT_GRACE, nodes=5, steps=steps), 1).play().result().faults
        return sum(each.text.startswith("restart") for each in faults)

    stage(monkeypatch, "_keep_a_copy_beyond_the_grace_time")
    assert (restarts(""), restarts("at 250ms remove node n5")) == (3, 0)
