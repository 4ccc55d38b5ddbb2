"""How a cluster is brought to its first picture, and what its first events are."""

from contextlib import closing

import pytest
from helpers.small_clusters import working

from playground.health.values import Health
from playground.model.spec import Spec
from tui.live.pace import Pace
from tui.live.runs import LONGEST_START, new_cluster_run, run_until_ready

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("seed", [1, 2024])
def test_the_default_screen_begins_when_every_service_has_answered_somebody(seed):
    with closing(new_cluster_run(working(), seed, Pace(1.0), paused=True)) as run:
        run_until_ready(run)
        assert run.now < 3_000_000
        for name, watched in run.monitor.services.items():
            assert run.monitor.status(name).health is Health.OK
            assert watched.meter.figures(run.now).served > 0


def test_a_cluster_that_is_never_ready_begins_all_the_same() -> None:
    run = new_cluster_run(Spec(clients=("c1",)), 7, Pace(1.0), paused=True)
    run.do("kill n1 n2 n3")
    run_until_ready(run)
    run.close()
    assert run.now == LONGEST_START


def test_a_run_that_defers_its_host_has_the_same_history():
    def history(defers_host):
        with closing(new_cluster_run(working(), 1, Pace(1.0), defers_host=defers_host)) as run:
            run_until_ready(run)
            run.do("kill n1")
            run.run_to(run.now + 200_000)
            return run.session.world.turns, [line.text for line in run.log.lines]

    assert history(True) == history(False)


def test_events_are_filtered_by_node_service_and_rule() -> None:
    with closing(new_cluster_run(working(), 1, Pace(1.0), paused=True)) as run:
        run.run_to(1_000_000)
    assert [(each.service, each.node) for each in run.log.log_excerpt("raft n3 wins the").lines] == [("raft", "n3")]
    assert {each.service for each in run.log.log_excerpt("paxos, keeper").lines} == {"paxos", "keeper"}
    assert {each.rule for each in run.log.log_excerpt("raft.5.3.learn_commit").lines} == {"raft.5.3.learn_commit"}
    assert not any("commit" in each.text for each in run.log.log_excerpt("-commit").lines)
