"""Each race of the keeper makes a bug visible to clients, and the correct keeper survives it."""

from __future__ import annotations

import pytest
from helpers.races import FIXED, after_a_rest, choose, failed, keep_on_power_loss
from helpers.tiers import cases

from playground.experiments.sweeps.unmeasured import without_unused_meters
from playground.nemesis.rounds import Rounds
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug
from playground.systems.keeper import lookup
from playground.systems.keeper.faults.races import KeeperRaces

pytestmark = pytest.mark.slow

KINDS = ["kill", "power-loss", "pause", "cut", "reorder", "slow-disk"]
WORKLOAD = '[workload]\nkind = "closed"\nthink = "300ms"\nkeys = 1\nuntil = "4s"'


def scenario(nodes=3, clients=2, settings="", steps="", workload=WORKLOAD, kinds=KINDS):
    text = f"""title = "t"
        steps = '''{steps}'''
        [cluster]
        services = ["keeper"]
        nodes = {nodes}
        clients = {clients}
        {settings}
        {workload}
        [chaos]
        start = "500ms"
        duration = "3s"
        only = {kinds}
        fixed = {FIXED}"""
    return without_unused_meters(read_scenario(text, "t", "t").with_profile("rounds"))


def stage(monkeypatch, race, kept):
    """Let a run have this one race. Every choice is the first, and a power loss keeps this many unsynced writes."""
    after_a_rest(monkeypatch, lambda stage, _: getattr(KeeperRaces(stage, "keeper"), race)())
    choose(monkeypatch)
    keep_on_power_loss(monkeypatch, kept)


@pytest.mark.parametrize("nodes", cases(slow=[3], long=[5]))
@pytest.mark.parametrize(
    ("race", "kept", "bug", "check"),
    [
        ("return_to_a_deposed_leader", 0, "clients-zxid-not-compared", "monotone-reads"),
        ("lose_power_during_the_diff", 1, "epoch-saved-before-the-history", "reads-of-the-tree"),
        ("lose_power_after_newleader", 0, "new-leader-acknowledged-early", "reads-of-the-tree"),
        ("elect_a_server_that_forgets", 0, "newer-history-ignored", "reads-of-the-tree"),
    ],
)
def test_a_race_lets_clients_see_a_bug_of_the_keeper(monkeypatch, race, kept, bug, check, nodes):
    stage(monkeypatch, race, kept)
    source = scenario(nodes, clients=3)
    assert failed(Run(source, 1)) == set()
    with with_bug(bug):
        assert check in failed(Run(source, 1))


@pytest.fixture
def only_own_races(monkeypatch):
    def play(rounds):
        rounds._staging = 1
        yield from rounds._stage_races()

    monkeypatch.setattr("playground.nemesis.rounds.general_races", lambda _: [])
    monkeypatch.setattr(Rounds, "play", play)


@pytest.mark.usefixtures("only_own_races")
@pytest.mark.parametrize(
    "cluster",
    [
        {"nodes": 4},
        {"settings": 'keeper.observers = ["n2", "n3"]'},
        {"steps": "kill n1"},
        {"steps": "kill c1 c2\nwait 3s\nrestart c1 c2"},
        {"steps": "wait 700ms\nevery 300ms for 2s restart n2"},
        {"kinds": ["bounce", "cut"]},
    ],
    ids=["an even ensemble", "one voter", "a server is down", "no client is up", "scripted restarts", "few kinds"],
)
def test_the_races_do_no_harm_where_they_do_not_fit(cluster):
    assert failed(Run(scenario(**cluster), 1)) == set()


@pytest.mark.usefixtures("only_own_races")
def test_the_races_create_no_znode_unless_the_workload_does():
    run = Run(scenario(workload=""), 1)
    assert failed(run) == set()
    state = lookup.furthest(run.session.world, "keeper")
    assert state.zab.state.current_epoch > 1
    assert not [each.path for each in state.tree.walk() if each.path.startswith("/race-")]
