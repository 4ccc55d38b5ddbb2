"""Each race of Multi-Paxos makes a bug visible to clients, and a correct cluster survives it."""

from __future__ import annotations

import pytest
from helpers.races import FIXED, after_a_rest, choose, failed, if_listed, keep_on_power_loss
from helpers.tiers import cases

from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug
from playground.systems.paxos.faults import races
from playground.systems.replicated.lookup import log_views

pytestmark = pytest.mark.slow

KINDS = ["kill", "power-loss", "pause", "halves", "cut", "reorder", "slow-disk", "members"]
BUGS = {
    "_cut_the_power_after_a_choice": "leader-counted-early",
    "_report_two_values": "first-report-adopted",
    "_prepare_the_same_round": "proposers-name-not-compared",
    "_overtake_a_change": "alpha-skipped",
}


def play(monkeypatch, race, nodes=3, clients=2, kinds=KINDS, steps=""):
    """A run with only this race, if it is listed. Its choices are pinned, and a power loss spares no write."""
    after_a_rest(monkeypatch, if_listed(races, race))
    choose(monkeypatch, chances_above=1)
    keep_on_power_loss(monkeypatch, 0)
    text = f"""title = "t"
        steps = "{steps}"
        [cluster]
        services = ["paxos"]
        nodes = {nodes}
        clients = {clients}
        quiet = true
        [chaos]
        start = "500ms"
        duration = "3s"
        only = {kinds}
        fixed = {FIXED}"""
    return Run(read_scenario(text, "t", "t").with_profile("rounds"), 1).play()


@pytest.mark.parametrize("nodes", cases(slow=[3], long=[5]))
@pytest.mark.parametrize(("race", "bug"), BUGS.items())
def test_a_race_lets_clients_see_a_bug_of_paxos(monkeypatch, race, bug, nodes):
    assert failed(play(monkeypatch, race, nodes)) == set()
    with with_bug(bug):
        assert "linearizable" in failed(play(monkeypatch, race, nodes))


def test_the_acceptors_are_restored_after_an_overtaken_change(monkeypatch):
    world = play(monkeypatch, "_overtake_a_change").session.world
    assert {each.voters for each in log_views(world, "paxos").values()} == {("n1", "n2", "n3")}


@pytest.mark.parametrize("race", BUGS)
@pytest.mark.parametrize("unfit", [{"nodes": 2}, {"clients": 1}, {"kinds": ["kill"]}, {"steps": "kill n3"}], ids=str)
def test_a_race_gives_up_where_it_does_not_fit(monkeypatch, race, unfit):
    run = play(monkeypatch, race, **unfit)
    assert [each.text for each in run.result().faults if each.text != "kill n3"] == []
