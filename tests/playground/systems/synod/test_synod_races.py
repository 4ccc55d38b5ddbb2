"""Each race of single-decree Paxos makes a bug visible to clients, and a correct cluster survives it."""

from __future__ import annotations

import pytest
from helpers.races import FIXED, choose, failed, if_listed, keep_on_power_loss, play_only, setting_of

from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug
from playground.systems.synod.faults import races

BUGS = {
    "_restart_the_proposer": "round-not-saved",
    "_delay_the_promises": "old-promise-counted",
    "_report_two_values": "first-report-taken",
}


def play(monkeypatch, race, nodes=5, steps="", settings=""):
    """A run with only this race, if it is listed. Its choices are pinned, and a power loss spares no write."""
    play_only(monkeypatch, lambda rounds: if_listed(races, race)(*setting_of(rounds)))
    choose(monkeypatch, chances_above=1)
    keep_on_power_loss(monkeypatch, 0)
    text = f"""title = "t"
        steps = "{steps}"
        [cluster]
        services = ["synod"]
        nodes = {nodes}
        clients = 2
        [cluster.synod]
        {settings}
        [chaos]
        start = "100ms"
        duration = "3s"
        only = ["power-loss", "cut", "reorder"]
        fixed = {FIXED}"""
    return Run(read_scenario(text, "t", "t").with_profile("rounds"), 1).play()


def told(run):
    return {each.result for each in run.operations if each.outcome == "ok"}


@pytest.mark.parametrize("nodes", [3, 5])
@pytest.mark.parametrize(("race", "bug"), BUGS.items())
def test_a_race_lets_clients_hear_of_two_values(monkeypatch, race, bug, nodes):
    run = play(monkeypatch, race, nodes)
    assert (failed(run), told(run)) == (set(), {"late"})
    with with_bug(bug):
        run = play(monkeypatch, race, nodes)
        assert "agreement" in failed(run)
        assert told(run) == {"early", "late"}


@pytest.mark.parametrize("race", BUGS)
@pytest.mark.parametrize("unfit", [{"nodes": 2}, {"steps": "propose red"}, {"settings": "backoff = false"}], ids=str)
def test_a_race_gives_up_where_it_does_not_fit(monkeypatch, race, unfit):
    assert play(monkeypatch, race, **unfit).result().faults == ()
