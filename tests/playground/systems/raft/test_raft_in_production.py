"""What etcd's connections make of faults. One client sends 30 writes a second to three members in turn."""

from __future__ import annotations

import pytest

from algorithms.units import MS, SECOND
from playground.runs.playing.run import Run
from playground.runs.scenarios.scenario import read_scenario, script_scenario
from playground.session.default_cluster import named_cluster
from playground.session.variation import varied

ETCD = """use production
set services=["raft"]
set nodes=3
set workload.raft.clients=["app1"]
set workload.raft.rate=30
set workload.raft.get=0
"""


def figures_of(steps):
    result = Run(script_scenario(ETCD + steps, "test.chaos", "test.chaos")).play().result()
    assert result.outcome == "pass"
    return result.figures["raft"]


@pytest.mark.parametrize(
    "fault",
    [
        "lose leader(raft) -- * 5% for 3s",
        "isolate app1 for 300ms",
        "cut follower(raft) -- rest for 2s",
        "pause leader(raft) for 3s",
        "pause follower(raft) for 6s",
    ],
)
def test_loss_short_cuts_and_pauses_make_requests_late_and_fail_none(fault):
    figures = figures_of(f"wait 1s\n{fault}\nwait 3s")
    assert figures.failed + figures.unknown == 0
    assert figures.longest_wait > 50 * MS


def test_a_member_that_shuts_down_answers_its_open_requests_first():
    figures = figures_of("let old = follower(raft)\nslow old -- rest 200ms\nwait 1s\nshut down old\nwait 2s")
    assert figures.failed + figures.unknown == 0


def test_a_member_whose_disk_hangs_answers_nothing_until_it_is_mended():
    figures = figures_of("disk follower(raft) slow 10m for 3s\nwait 1s")
    assert 2 * SECOND < figures.longest_wait < 4 * SECOND


def test_a_member_that_lost_power_need_not_wait_for_its_peers_read_timeout():
    steps = "let old = follower(raft)\npower off old\nwait 100ms\nrestart old\nwait 300ms\nkill follower(raft) but old"
    assert (figures_of(f"{steps}\nwait 3s").longest_outage or 0) < SECOND


@pytest.mark.parametrize(
    ("timeout", "more", "longest", "request_timeout"),
    [
        ("5s", [], 10, 15),
        ("500ms", [], 1, 6),
        ("5s", ["raft.election_timeout_longest=6s", "raft.client.request_timeout=2s"], 6, 2),
        ("500ms", ["production_edition=1"], 2, 7),
    ],
)
def test_an_election_timeout_means_what_the_flag_of_etcd_means(timeout, more, longest, request_timeout):
    settings = ['services=["raft"]', *more, f"raft.election_timeout_shortest={timeout}"]
    (raft,) = varied(named_cluster("production", "test"), settings).services
    assert raft.settings.election_timeout_longest == longest * SECOND
    assert raft.client.request_timeout == request_timeout * SECOND


def test_that_holds_for_a_scenario_in_toml_too():
    source = 'title = "t"\nuse = "production"\nsteps = "wait 1s"\ncluster.raft.election_timeout_shortest = "5s"'
    _, raft, _ = read_scenario(source, "t", "t.toml").spec.services
    assert (raft.settings.election_timeout_longest, raft.client.request_timeout) == (10 * SECOND, 15 * SECOND)
