"""A walk through a reaction ends with what the service did, what its clients got, and whether the fault goes on."""

import re

import pytest
from helpers.releases import playground
from helpers.tiers import cases
from helpers.walks import Walk, monitored, started

from playground.model.values import Named, OnNodes
from playground.narration.follow.ending import SHORTEST_WHILE_HINDERED
from playground.narration.follow.follower import Follower
from playground.system_api.following import Trail
from playground.text.phrases import as_sentence


def ended(kind, *commands, seed=1):
    session, monitor = monitored(kind, seed)
    walk = Walk(session, monitor=monitor).do(*commands).run(80_000_000)
    assert walk.follower.is_over, walk.texts
    return walk, monitor.services[kind]


KINDS = ("raft", "ring", "broker", "paxos", "keeper")
FAULTS = {
    "kill n3": "n3 is still down",
    "pause n1 n2": "n1 and n2 are still paused",
    "isolate n3": "links are still cut",
    "cut n1 -> n3": "links are still cut",
    "lose n3 -- * 80%": "messages are still being lost",
    "slow n3 -- * 300ms": "links are still disturbed",
    "disk n3 full": "n3 still has a full disk",
    "kill n1 n2 n3 n4 n5": "are still down",
    "restart n3": "No fault is active",
}


@pytest.mark.parametrize(
    ("kind", "fault"),
    cases(
        quick=[("raft", "kill n3"), ("raft", "restart n3")],
        slow=[("raft", "kill n1 n2 n3 n4 n5"), ("paxos", "isolate n3")],
        long=[(kind, fault) for kind in KINDS for fault in FAULTS],
    ),
)
def test_the_last_step_and_no_other_is_the_outcome_of_the_tile_and_names_what_is_still_broken(kind, fault):
    walk, watched = ended(kind, fault)
    outcome = watched.outcome()
    *earlier, last = walk.follower.steps
    assert last.is_outcome
    assert not any(each.is_outcome for each in earlier)
    assert last.text.startswith(as_sentence(outcome.wordings[0]))
    assert last.text.endswith(f"{FAULTS[fault]}.")


def test_a_fail_over_ends_only_once_the_clients_are_served_again():
    walk, watched = ended("raft", "kill leader")
    assert watched.meter.figures(walk.follower.steps[-1].at).longest_outage
    assert not watched.outcome().is_unserved
    assert re.match(r"n\d leads term 2.*\. The checks have found no lost writes\.", walk.texts[-1])


def report_of(script, folder):
    (folder / "walk.chaos").write_text(script, encoding="utf-8")
    return " ".join(playground("run", folder / "walk.chaos").out.split())


def test_a_walk_goes_on_through_the_repair_and_the_report_has_the_cost(tmp_path):
    report = report_of('set services=["raft"]\nwait 1s\nfollow kill leader for 2s\nwait 2s', tmp_path)
    assert re.search(r"n\d leads term 2\. The checks have found no lost writes\. No fault is active\.", report)
    assert re.search(r"unavailable for \d+ ms", report)


@pytest.mark.slow
def test_a_walk_does_not_end_well_while_requests_hang_after_a_new_leader_serves(tmp_path):
    report = report_of('use production\nset services=["raft"]\nwait 1s\nfollow kill leader\nwait 4s', tmp_path)
    assert re.search(r"leads term \d.*, but some .*requests are stalled\. The checks", report)


@pytest.mark.slow
def test_partitions_below_the_least_isr_end_a_walk_with_the_refused_writes():
    walk, _ = ended("broker", "kill n3 n4")
    walk.assert_told(
        "The controller picks a new leader", "are rejected (NOT_ENOUGH_REPLICAS)", "partitions are unavailable"
    )
    assert not any("Every partition has a leader" in each for each in walk.texts)
    assert walk.follower.steps[-1].tone == "waiting", "the other partitions work, so the tile has no cross"


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["raft", "ring"])
def test_a_lossy_link_is_watched_for_seconds_and_is_said_to_go_on(kind):
    walk, _ = ended(kind, "lose n3 -- * 30%")
    assert walk.follower.steps[-1].at - walk.follower.began >= SHORTEST_WHILE_HINDERED
    assert walk.texts[-1].endswith("The fault persists: messages are still being lost.")


@pytest.mark.slow
def test_a_ring_without_its_majority_is_said_to_take_every_write_and_does():
    walk, _ = ended("ring", "kill n1 n2 n3")
    walk.assert_told("still takes every write, since other nodes stand in", "The fault persists")
    assert "a read can miss an acknowledged write" in walk.texts[-2]
    session = walk.session
    requests = [session.do(f"put key{number} 1").request_id for number in range(10)]
    session.run_until(session.world.now + 2_000_000)
    assert {type(session.outcome(each)).__name__ for each in requests} == {"Ok"}


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["ring", "broker"])
def test_the_steps_name_a_full_disk_as_the_cause(kind):
    walk = Walk(started(kind)).do("disk n3 full").run(1_000_000)
    assert any("full" in each for each in walk.texts[1:])


def test_a_request_that_is_an_action_ends_with_the_outcome_and_a_write_with_its_answer():
    session, monitor = monitored("raft")
    other = next(name for name in ("n1", "n2") if name != session.leader("raft"))
    for command, is_action in ((f"transfer {other}", True), ("put x 1", False)):
        follower = Follower(session, session.do(command).request_id, monitor)
        follower.run_until(session.world.now + 1_300_000)
        assert follower.is_over
        assert follower.steps[-1].is_outcome is is_action


def test_a_split_vote_is_named_with_pre_vote_too():
    """Three servers are left, so a winner needs all their votes. With this seed, two of them time out together."""
    walk = Walk(started("raft", seed=4, is_idle=True)).do("kill leader", "kill any 1 of follower").run()
    walk.assert_told("PreVote", "become candidates in term 2", "Term 2 was a split vote", "the leader of term 3")


def test_of_a_rolling_restart_only_the_first_node_has_all_its_steps():
    walk = Walk(started("raft", is_idle=True))
    counts = []
    for name in ("n1", "n2", "n3"):
        told = len(walk.texts)
        walk.do(OnNodes("shut down", (Named(name),))).run(300_000, stops_at_end=False)
        walk.do(f"restart {name}").run(300_000, stops_at_end=False)
        counts.append(len(walk.texts) - told)
    assert counts[0] > 3
    assert counts[1:] == [1, 1]
    assert walk.do("kill n4").texts[-1] == "Killed n4."


def test_a_subject_is_news_once_after_each_action_however_it_is_told():
    trail = Trail(started("raft", until=0).world, "raft")
    for _ in range(2):
        assert trail.is_first("dead", "n1")
        trail.tell_once(("dead", "n1"), "A repetition.")
        assert trail.has_told("dead", "n1")
        assert not trail.has_told("dead", "n2")
        trail.begin_anew()
    assert trail.steps == []
