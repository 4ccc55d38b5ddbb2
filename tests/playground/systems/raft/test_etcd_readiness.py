"""An etcd member accepts clients only after it has applied its own publish entry."""

import pytest
from helpers.measured import SECOND, lean_script, scenario_of

from algorithms.replicated.messages import Publish
from playground.runner.run import Run
from playground.systems.replicated.lookup import log_state

HEADER = 'use production\nset services=["etcd"]\nset nodes=3'


def members_after(steps):
    run = Run(scenario_of(f"{HEADER}\n{steps}"), 1)
    for _ in run.go_on():
        if run.script.next_at() is None:
            break
    return {name: log_state(run.session.world, "raft", name) for name in ("n1", "n2", "n3")}


def test_each_start_of_a_member_commits_one_entry():
    members = members_after("wait 1s\nrestart n2\nwait 4s")
    publishers = [entry.payload.member for entry in members["n1"].log.entries if isinstance(entry.payload, Publish)]
    assert sorted(publishers) == ["n1", "n2", "n2", "n3"]
    assert all(member.is_ready for member in members.values())


def test_a_member_that_knows_a_leader_without_a_quorum_accepts_no_clients():
    """Heartbeats pass, so the member also applies the publish entry of its previous incarnation."""
    steps = "let lost = follower\nlet back = follower but lost\nkill lost\nkill back\ndisk leader slow 5s\nrestart back"
    members = members_after(f"set raft.sync_delays_heartbeats=false\nwait 1s\n{steps}\nwait 600ms")
    (follower,) = (member for member in members.values() if member and member.leading is None)
    assert follower.leader is not None
    assert not follower.is_ready


@pytest.mark.slow
@pytest.mark.parametrize("steps", ["wait 30s\nadd node", "kill follower for 30s"])
def test_no_request_waits_for_a_member_that_is_catching_up(steps):
    """Catching up takes 30 s * 30 writes per second * 0.2 / 100, or almost 2 s."""
    _, result = lean_script(f"{HEADER}\nset capacity=100\nset traffic=40\n{steps}\nwait 25s")
    assert result.outcome == "pass"
    (experience,) = result.overview.experiences.values()
    assert max(request.took for request in experience.requests if request.began > 29 * SECOND) < SECOND
