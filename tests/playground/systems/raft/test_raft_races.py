"""Each of Raft's own races makes a bug visible to clients, and a correct Raft survives it."""

from __future__ import annotations

import pytest
from helpers.races import FIXED, failed, play_only, setting_of
from helpers.tiers import cases

from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug
from playground.systems.raft.faults.races import races

pytestmark = pytest.mark.slow

KINDS = ["kill", "pause", "halves", "cut", "reorder", "members", "transfer"]
SMALL = "max_batch = 1\nsnapshot_after = 12\nkeep_entries = 4"


def scenario(nodes=3, clients=2, kinds=KINDS, settings=SMALL, steps=""):
    """There is no workload, so the races' own requests must show the damage."""
    text = f"""title = "t"
        steps = "{steps}"
        [cluster]
        services = ["raft"]
        nodes = {nodes}
        clients = {clients}
        quiet = true
        [cluster.raft]
        {settings}
        [chaos]
        start = "1s"
        duration = "10s"
        only = {kinds}
        fixed = {FIXED}
        [expect]
        settle = "2s"
        """
    return read_scenario(text, "t", "t").with_profile("rounds")


def stage(monkeypatch, *names):
    """Let a run have only these races, or each race once. Returns the names of those that the run permits."""
    permitted = []

    def play(rounds):
        by_name = {each.args[1].__name__: each for each in races(*setting_of(rounds))}
        permitted[:] = by_name
        for name in names or by_name:
            yield from rounds._rest()
            yield from by_name[name]()

    play_only(monkeypatch, play)
    return permitted


@pytest.mark.parametrize("nodes", cases(slow=[3], long=[5]))
@pytest.mark.parametrize(
    ("race", "bug", "check"),
    [
        ("_figure_8", "old-term-committed", "linearizable"),
        ("_return_with_a_long_log", "last-term-not-compared", "linearizable"),
        ("_return_with_a_long_log", "unverified-entries-committed", "linearizable"),
        ("_campaign_in_a_decided_term", "vote-dropped-on-stepping-down", "linearizable"),
        ("_campaign_in_a_decided_term", "vote-not-saved", "linearizable"),
        ("_deliver_old_votes", "old-vote-counted", "linearizable"),
        ("_deliver_old_heartbeats", "old-round-confirmed", "linearizable"),
        ("_cut_off_the_joint_entry", "joint-phase-left-early", "linearizable"),
        ("_rejoin_by_snapshot", "snapshots-voters-ignored", "linearizable"),
        ("_let_two_voters_drift_apart", "pre-vote-in-the-old-term", "liveness"),
        ("_let_two_voters_drift_apart", "old-pre-vote-unanswered", "liveness"),
    ],
)
def test_a_race_lets_clients_see_a_bug(monkeypatch, race, bug, check, nodes):
    stage(monkeypatch, race)
    source = scenario(nodes)
    assert failed(Run(source, 1)) == set()
    with with_bug(bug):
        assert check in failed(Run(source, 1))


def test_a_chosen_candidate_waits_for_the_promise_that_protects_a_lease(monkeypatch):
    stage(monkeypatch, "_return_with_a_long_log")
    source = scenario(settings='reads = "lease"')
    assert failed(Run(source, 1)) == set()
    with with_bug("last-term-not-compared"):
        assert "linearizable" in failed(Run(source, 1))


@pytest.mark.parametrize(
    "changes",
    [{"clients": 1}, {"kinds": KINDS[1:]}, {"settings": 'reads = "local"'}, {"settings": "client.sessions = false"}],
    ids=str,
)
def test_no_race_is_staged_beyond_what_the_scenario_permits_or_raft_promises(monkeypatch, changes):
    permitted = stage(monkeypatch)
    assert (failed(Run(scenario(**changes), 1)), permitted) == (set(), [])


@pytest.mark.parametrize("changes", [{"kinds": KINDS[:-2]}, {"settings": "no_op_on_election = false"}], ids=str)
def test_the_voters_change_only_where_that_is_permitted_and_new_leaders_append_a_no_op(monkeypatch, changes):
    permitted = stage(monkeypatch)
    assert failed(Run(scenario(**changes), 1)) == set()
    assert "_deliver_old_votes" in permitted
    assert not {"_cut_off_the_joint_entry", "_rejoin_by_snapshot", "_let_two_voters_drift_apart"} & {*permitted}


@pytest.mark.parametrize(
    "changes", [{"nodes": 1}, {"nodes": 2}, {"nodes": 4}, {"steps": "kill n3"}, {"steps": "at 1500ms kill c2"}], ids=str
)
def test_the_races_cope_with_any_cluster(monkeypatch, changes):
    stage(monkeypatch)
    assert failed(Run(scenario(**changes), 1)) == set()
