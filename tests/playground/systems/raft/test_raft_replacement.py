"""Replacing a Raft member as etcd advises, a change that cannot commit, and a leader with a slow disk."""

import pytest
from helpers.scripted import broken, script_run, state_at

pytestmark = pytest.mark.slow

ALONE = 'set cluster.services=["raft"]'
ALL = "raft: members n1 n2 n3 n4 n5"
WITHOUT_N2 = "raft: members n1 n3 n4 n5"
KEPT = "committed-is-kept"


@pytest.mark.parametrize(
    "steps",
    [
        f"kill n2; {WITHOUT_N2}; disk n2 wipe; restart n2; wait 1s; {ALL}",
        f"{WITHOUT_N2}; wait 500ms; kill n2; disk n2 wipe; restart n2; wait 500ms; {ALL}",
        f"{WITHOUT_N2}; wait 500ms; kill n2; disk n2 wipe; {ALL}; wait 300ms; restart n2",
        f"transfer n2; wait 500ms; kill n2; {WITHOUT_N2}; disk n2 wipe; restart n2; wait 1s; {ALL}",
    ],
    ids=["at once", "step by step", "added before it starts", "the leader"],
)
def test_a_member_that_is_removed_before_it_is_wiped_breaks_no_check(steps):
    result = script_run(f"{ALONE}; {steps}; wait 1s").play().result()
    assert (broken(result), result.by_design) == ([], ())


@pytest.mark.parametrize(
    "steps",
    [
        "kill n2; disk n2 wipe; restart n2",
        f"kill n2; disk n2 wipe; restart n2; wait 100ms; {WITHOUT_N2}",
        "kill n2; raft: members n1 n2 n3 n4; disk n2 wipe; restart n2",
        f"kill n1 n2 n4; {WITHOUT_N2}; disk n2 wipe; restart n2",
    ],
    ids=["never removed", "removed too late", "another is removed", "the removal is refused"],
)
def test_a_voter_that_is_wiped_is_caught(steps):
    assert KEPT in broken(script_run(f"{ALONE}; {steps}; wait 1s").play().result())


def test_a_removal_that_is_still_open_at_the_end_excuses_nothing():
    run = script_run(f"{ALONE}; kill n2; {WITHOUT_N2}; disk n2 wipe; restart n2")
    run.play_to(1_000_500)
    assert KEPT in broken(run.result())


def test_a_joint_configuration_without_a_majority_of_the_new_voters_is_blocked():
    steps = f"{ALONE}; transfer n3; wait 300ms; kill n1 n2; raft: members n1 n2 n3 --force; wait 1s"
    assert state_at(steps, "raft", 1.2).blocked_moves() == ()
    assert state_at(steps, "raft", 2).blocked_moves() == (
        "the membership change is waiting for n1 and n2, which are down; "
        "restart n1 n2, or: raft: members n3 n4 n5 --force",
    )


def leaders_after(sync, is_like_etcd):
    """Who leads before the leader's disk becomes slow, and a second later."""
    run = script_run(f"{ALONE}; set raft.sync_delays_heartbeats={is_like_etcd}; disk leader slow {sync}; wait 1s")
    run.play_to(999_000)
    before = run.session.state("raft").leader
    run.play_to(1_999_000)
    return before, run.session.state("raft").leader


@pytest.mark.parametrize(
    ("sync", "is_like_etcd", "is_replaced"), [("2s", "true", True), ("2s", "false", False), ("30ms", "true", False)]
)
def test_a_sync_longer_than_the_election_timeout_deposes_a_leader_that_waits_for_it(sync, is_like_etcd, is_replaced):
    before, after = leaders_after(sync, is_like_etcd)
    assert after
    assert (after != before) == is_replaced


def test_a_leader_that_waits_for_its_disk_still_syncs_while_its_followers_do():
    """A write takes one sync and not two (dissertation 10.2.1)."""
    settings = f'{ALONE}; set raft.sync_delays_heartbeats=true; set workload.raft.start="9s"'
    run = script_run(f"{settings}; raft: put x 1; wait 500ms; disk n1 n2 n3 n4 n5 slow 40ms; raft: put x 2")
    run.play_to(1_700_000)
    _, put = run.histories["raft"]
    assert 40_000 < put.ended_at - put.invoked_at < 80_000
