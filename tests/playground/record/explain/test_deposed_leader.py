"""Without pre-vote, a returning follower deposes the leader (Raft dissertation, 9.6)."""

import pytest
from helpers.measured import lean_script

from playground.health.causes import Reason
from playground.record.explain.causes import main_cause

pytestmark = pytest.mark.slow

RAFT = ('services=["raft"]', "nodes=3")
OFF = "raft.pre_vote=false"


def outages(steps, *settings, seed=1):
    _, result = lean_script(steps, *RAFT, *settings, seed=seed)
    return result, [outage for outage in result.overview.incidents["raft"].outages if not outage.is_startup]


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_follower_that_returns_with_a_higher_term_is_the_cause(seed):
    steps = "use production\nwait 2s\nisolate follower for 6s\nwait 12s"
    result, found = outages(steps, OFF, "workload.rate=5", seed=seed)
    (isolation,) = result.overview.faults
    outage = next(outage for outage in found if outage.period.since >= isolation.until)
    cause = main_cause(outage.period.phases, outage.period.longest)
    assert (cause.reason, cause.nodes) == (Reason.LEADER_DEPOSED, {*isolation.targets})
    assert cause.subject == result.leaders[0].node
    assert outage.faults == (isolation,)
    assert outage.trigger.is_end


def test_with_pre_vote_the_follower_deposes_nobody():
    result, found = outages("wait 1s\nisolate follower for 2s\nwait 2s")
    assert (len(result.leaders), found) == (1, [])


@pytest.mark.parametrize("fault", ["restart leader", "kill leader", "pause leader for 1s", "isolate leader for 1s"])
def test_an_election_after_a_fault_of_the_leader_is_not_blamed_on_a_follower_that_is_still_isolated(fault):
    _, found = outages(f"wait 1s\nisolate follower\nwait 1s\n{fault}\nwait 2s", OFF)
    reasons = {phase.cause.reason for outage in found for phase in outage.period.phases}
    assert reasons
    assert Reason.LEADER_DEPOSED not in reasons
