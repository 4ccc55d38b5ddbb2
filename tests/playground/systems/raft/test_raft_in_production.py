"""What etcd's connections make of faults. One client sends 30 writes a second to three members in turn."""

from __future__ import annotations

import re

import pytest

from algorithms.units import MS, SECOND
from playground.config.default_cluster import named_cluster
from playground.config.variation import varied
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario, script_scenario

ETCD = """use production
set services=["raft"]
set nodes=3
set workload.raft.clients=["app1"]
set workload.raft.rate=30
set workload.raft.get=0
"""


def result_of(steps):
    result = Run(script_scenario(ETCD + steps, "test.chaos", "test.chaos")).play().result()
    assert result.outcome == "pass"
    return result


def figures_of(steps):
    return result_of(steps).figures["raft"]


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


def test_a_member_that_shuts_down_exits_a_second_after_it_has_stopped_working():
    result = result_of("shut down follower(raft) for 100ms\nwait 100ms")
    (span,) = result.overview.faults
    assert span.until - span.since == pytest.approx(SECOND + 100 * MS, abs=50 * MS)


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


# ---------------------------------------------------------------- requests that expire

FEW = "set workload.raft.rate=5\n"
PATIENT = f"{FEW}set raft.client.request_timeout=9s\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "seconds"),
    [
        ("kill leader(raft)", 7),
        ("disk follower(raft) slow 10m", 7),
        ("set raft.election_timeout_shortest=500ms\nkill leader(raft)", 6),
        ("pause follower(raft)", 9),
    ],
)
def test_a_member_that_runs_gives_a_write_up_after_five_seconds_and_two_election_timeouts(steps, seconds):
    figures = figures_of(f"{PATIENT}{steps}\nwait 11s")
    assert figures.longest_wait == pytest.approx(seconds * SECOND, abs=50 * MS)


@pytest.mark.slow
@pytest.mark.parametrize("pause", ["", "at 9s pause lone for 3s"])
def test_of_an_isolated_members_writes_only_those_fail_that_it_forwarded_before_it_missed_its_leader(pause):
    steps = f"wait 1s\nlet lone = follower(raft)\nisolate lone\n{pause}\nwait 18s"
    figures = figures_of(f"set raft.client.request_timeout=30s\n{steps}")
    rate, longest_election_timeout = 30 / 3, 2
    assert 0 < figures.failed <= rate * longest_election_timeout
    assert figures.longest_wait > 14 * SECOND, "Some retries come to the same member again."


# ---------------------------------------------------------------- wiped members


def wiping(nodes):
    return f"{FEW}kill {nodes}\ndisk {nodes} wipe\nrestart {nodes}\nwait 3s\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    [
        wiping("n1"),
        wiping("n3") + "restart n3\nwait 1s\ncalm\nwait 1s\nkill n2\nwait 1s\n",
        wiping("n2 n3"),
        "set start_time=1s\n" + wiping("n3"),
    ],
)
def test_a_wiped_member_stays_down_until_the_reports_advice_is_followed(steps):
    result = result_of(f'{steps}expect health(raft) != "ok"')
    assert any("already been bootstrapped" in span.command for span in result.overview.faults)
    assert "never-compared" not in [each.topic for each in result.shortfalls]
    (advice,) = (each.text for each in result.shortfalls if each.kind == "blocked move")
    cure = "".join(f"{command}\nwait 3s\n" for command in re.findall(r'"(.+?)"', advice))
    result_of(f'{steps}{cure}expect voter(n1) and voter(n2) and voter(n3)\nexpect health(raft) == "ok"')


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    [
        'set expect.may_fail=["election-safety", "leader-completeness", "state-machine-safety"]\n'
        "kill all\ndisk all wipe\nrestart n2 n3\nwait 3s\nrestart n1\n",
        "kill n3\nraft: members n1 n2\ndisk n3 wipe\nrestart n3\nwait 3s\nraft: members n1 n2 n3\n",
    ],
)
def test_it_starts_in_a_new_cluster_and_if_it_is_being_removed(steps):
    result_of(f"{steps}wait 3s\nexpect voter(n1) and voter(n3) and last(n1) > 0 and last(n3) > 0")


@pytest.mark.slow
def test_the_other_services_of_a_wiped_node_start():
    script = 'use production\nset services=["raft", "ring"]\nset nodes=3\n' + wiping("n3")
    run = Run(script_scenario(script, "test.chaos", "test.chaos")).play()
    assert [*run.session.world.node("n3").machines] == ["ring"]
