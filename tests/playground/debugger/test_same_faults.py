"""A person's commands, repeated under other settings, mean what they meant."""

import pytest

from playground.cluster.session import Session, play_again
from playground.debugger.time_travel.branches import Branches
from playground.language import parse
from playground.model.spec import Spec
from playground.model.values import names_in

SECOND = 1_000_000


def repeated(lines, settings, seed=1):
    """The branch in which the lines are given again. They come a second apart, and {leader} is the first leader."""
    session, branches = Session(Spec(), seed), Branches(Spec())
    session.run_until(SECOND)
    leader = session.leader("raft")
    for place, line in enumerate(lines):
        branches.current.typed[place] = line.format(leader=leader)
        session.do(branches.current.typed[place])
        session.run_until(session.world.now + SECOND)
    branches.current.extend_to(session)
    return branches.repetition(session, settings, False, "raft").finish()


@pytest.mark.slow
def test_who_has_killed_the_leader_kills_the_leader_again_even_if_it_is_elected_later():
    renamed = 0
    for seed in range(1, 5):
        settings = ["nodes=7", "raft.election_timeout_shortest=1s"]
        branch = repeated(["kill {leader}", "restart {leader}"], settings, seed)
        (kill, restart), again = branch.interventions, Session(branch.spec, seed)
        play_again(again, branch.recording(seed).up_to(kill.at - 1), kill.at - 1)
        assert (kill.text, restart.text) == (f"kill {again.leader('raft')}", f"restart {again.leader('raft')}")
        assert (kill.at > SECOND, restart.at - kill.at) == (True, SECOND)
        renamed += bool(branch.remarks)
    assert renamed


def test_further_nodes_join_the_larger_side_and_do_not_bridge_a_partition():
    (partition,) = repeated(["partition n1 n2 | n3 n4 n5"], ["nodes=7"]).interventions
    assert [len(names_in(side)) for side in parse(partition.text).groups] == [2, 5]


def test_a_smaller_cluster_takes_as_many_deaths_as_it_can_and_the_rest_is_reported():
    branch = repeated(["kill n5", "kill n4", "kill n3", "kill n2"], ["nodes=3"])
    assert sorted(command.text for command in branch.interventions) == ["kill n1", "kill n2", "kill n3"]
    assert '"kill n2" is left out' in branch.remarks[-1]
