"""Each race of single-decree Paxos makes a bug visible to clients, and a correct cluster survives it."""

from __future__ import annotations

import pytest

from nodes.disk import Disk
from playground.runs.chaos.rounds import Rounds
from playground.runs.chaos.stage import Stage
from playground.runs.chaos.swarm import Swarm
from playground.runs.run import Run
from playground.runs.scenario import read_scenario
from playground.session.planted_bugs.catalogue import with_bug
from playground.systems.synod import races

FIXED = ["nodes", "clients", "network", "disk", "settings", "kinds", "core", "duration"]
BUGS = {
    "_restart_the_proposer": "round-not-saved",
    "_delay_the_promises": "old-promise-counted",
    "_report_two_values": "first-report-taken",
}
LOSE_POWER = Disk.lose_power


def play(monkeypatch, race, nodes=5, steps="", settings=""):
    """A run with only this race, if it is listed. Its choices are pinned, and a power loss spares no write."""

    def one_race(rounds):
        injector = rounds._injector
        listed = races.races(Stage(injector, rounds.steps), injector.swarm.session.spec.services[0])
        for each in [each for each in listed if each.func is getattr(races, race)][:1]:
            yield from each()
        yield from injector.end()
        injector.until = 0

    monkeypatch.setattr(Rounds, "play", one_race)
    monkeypatch.setattr(Swarm, "any", lambda _, among: among[0])
    monkeypatch.setattr(Swarm, "sometimes", lambda _, probability: False)
    monkeypatch.setattr(Swarm, "shuffled", lambda _, names: names)
    monkeypatch.setattr(Disk, "lose_power", lambda disk, dice, _: LOSE_POWER(disk, dice, lambda *_: (0, None)))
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


def failed(run):
    return {each.name for each in run.result().checks if each.verdict != "pass"}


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
