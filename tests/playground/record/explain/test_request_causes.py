"""A cause names the disk, node or link that requests had to pass, and no other."""

import pytest
from helpers.measured import MS, lean_scenario, scenario_of, toml_scenario
from helpers.outage_histories import NO_MAJORITY, interval, servers, witness_of

from algorithms.units import SECOND
from playground.health.causes import DEGRADED, Cause, Missing, Reason
from playground.health.request_paths import Obstacle
from playground.health.state import WHOLE
from playground.record.explain.causes import all_phases_of
from playground.record.explain.request_causes import request_cause
from playground.record.measured.diagnosis import ObstacleLog
from playground.runner.run import Run

DISK = Cause(Reason.SLOW_DISK, (Missing("n1", DEGRADED),))
LINK = Cause(Reason.DEGRADED_LINK, (Missing("n1", DEGRADED, ("n2",)),))
ETCD = 'use production\nset services=["etcd"]\nset nodes=3\n'
KAFKA = 'use production\nset services=["kafka"]\nset nodes=3\n'
RAFT = 'set services=["raft"]\nset nodes=3\n'


def phases(samples, looks=None):
    """Explain an outage of 5 s. `samples` has c1's cause and its delay, or None, by time. Times are in ms."""
    log = ObstacleLog()
    for at, sample in samples.items():
        log.add({"c1": {WHOLE: Obstacle(sample[0], sample[1] * MS)}} if sample else {}, at * MS)
    found = all_phases_of(interval("a", 0, 5_000), witness_of(looks or {}, obstacles=log), ["c1"])
    return [(phase.cause, phase.since // MS, phase.until // MS) for phase in found]


def played(text, seconds):
    """Run a script, whose steps start at 1 s, for so many seconds of its steps."""
    run = Run(scenario_of(text))
    run.play_to((1 + seconds) * SECOND)
    return run


def cause_for(run, client):
    (experience,) = run.experiences().values()
    return request_cause(experience.log, client, SECOND, experience.log.until)


def named(cause):
    return {absentee.node for absentee in cause.missing}


def test_a_cause_lasts_across_short_pauses_and_ends_at_a_long_one():
    samples = {0: (DISK, 500), 1_000: None, 1_200: (DISK, 500), 2_000: None, 4_000: (LINK, 500)}
    assert phases(samples) == [(DISK, 0, 2_000), (LINK, 4_000, 5_000)]


def test_a_short_delay_does_not_explain_a_long_outage():
    assert phases({0: (LINK, 10)}) == []


def test_an_obstacle_explains_only_the_time_in_which_the_servers_lack_nothing():
    looks = {0: servers("a", NO_MAJORITY), 2_000: servers()}
    assert phases({0: (DISK, 500)}, looks) == [(NO_MAJORITY, 0, 2_000), (DISK, 2_000, 5_000)]


def test_one_slow_follower_of_three_servers_is_no_cause():
    assert cause_for(played(f"{RAFT}disk follower slow 300ms\nwait 3s", 1), "app1") is None


def test_two_slow_followers_of_three_servers_are_the_cause():
    run = played(f"{RAFT}disk all but leader slow 60ms\nwait 3s", 1)
    cause = cause_for(run, "app1")
    assert (cause.reason, named(cause)) == (Reason.SLOW_DISK, {"n1", "n2", "n3"} - {run.session.state("raft").leader})


def test_a_server_without_a_vote_does_not_stand_in_for_slow_followers():
    run = played(f"{RAFT}disk all but leader slow 60ms\nadd node\nwait 3s", 1)
    assert cause_for(run, "app1").reason is Reason.SLOW_DISK


@pytest.mark.parametrize("added", ["", "add node\n"])
def test_loss_between_the_last_two_voters_is_the_cause_and_not_the_dead_server_that_clients_then_try(added):
    faults = f"seed 4937\n{RAFT}at 1500ms kill n3\n{added}at 3369ms isolate n2 for 700ms\n"
    without_loss = Run(scenario_of(f"{faults}wait 3s")).play().figures()["raft"]
    assert without_loss.periods[-1].until < 4_700 * MS

    run = Run(scenario_of(f"{faults}at 3551ms lose n1 -- * 50%\nwait 2s")).play()
    log = run.experiences()["raft"].log
    for client in ("app1", "app2"):
        cause = request_cause(log, client, 4_700 * MS, log.until)
        assert (cause.reason, cause.unavailable) == (Reason.DEGRADED_LINK, (Missing("n3", "down"),))


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_an_election_is_the_cause_until_the_instant_at_which_it_is_won(seed):
    run = played(f"seed {seed}\n{RAFT}kill leader\nwait 2s", 2)
    (period,) = run.figures()["raft"].periods
    election = period.phases[0]
    assert (election.cause.reason, election.until) == (
        Reason.LEADER_LOST,
        run.session.timelines["raft"].elected[1].since,
    )


def test_a_slow_link_of_one_client_is_no_cause_for_another():
    run = played(f"{ETCD}slow app1 -- * 60ms\nwait 3s", 1)
    assert named(cause_for(run, "app1")) == {"app1"}
    assert cause_for(run, "app2") is None


def test_a_client_that_keeps_sending_to_an_unreachable_member_has_that_as_its_cause():
    cause = cause_for(played(f"{ETCD}cut app2 -- n3\nwait 3s", 2), "app2")
    assert (cause.reason, named(cause)) == (Reason.OWN_SERVER_LOST, {"n3"})


def test_an_etcd_leader_with_a_stalled_disk_is_named():
    run = played(f"{ETCD}disk leader slow 10s\nwait 4s", 3)
    old_leader = run.session.timelines["raft"].elected[0].node
    cause = run.figures()["raft"].periods[0].phases[0].cause
    assert (cause.reason, named(cause)) == (Reason.SLOW_LEADER_DISK, {old_leader})


def test_paused_workers_are_named():
    cluster = '[cluster]\nnodes = 5\nservices = ["balancer"]\n[workload]\nrate = 50'
    run = Run(toml_scenario("wait 1s\npause n3 n4\nwait 2s\n", cluster))
    run.play_to(2 * SECOND)
    cause = cause_for(run, "")
    assert (cause.reason, named(cause)) == (Reason.OWN_SERVER_LOST, {"n3", "n4"})


@pytest.mark.slow
def test_consumers_that_wait_for_their_old_coordinator_name_it():
    """The coordinator dies while the members are revoking their partitions, so they send it their JoinGroup."""
    steps = "add consumer\nwait 3500ms\npower-loss coordinator\nwait 35s"
    run = played(f"{KAFKA}set workload.rate=2\nset broker.client.revoke_time=4s\n{steps}", 34)
    (dead,) = (name for name, node in run.session.world.nodes.items() if name[0] == "n" and not node.up)
    assert f"old coordinator {dead}" in run.figures()["broker"].groups["billing"].behind.cause


@pytest.mark.slow
@pytest.mark.parametrize("setting", ["", "set log.flush.interval.messages=1\n"])
def test_the_page_cache_is_mentioned_exactly_if_a_slow_disk_has_no_impact_on_kafka(setting):
    result = Run(lean_scenario(f"{KAFKA}set consumers=0\n{setting}disk n3 slow 1s for 1s\n")).play().result()
    is_mentioned = "page-cache" in [warning.topic for warning in result.shortfalls]
    assert is_mentioned == (result.figures["broker"].slow == 0) == (not setting)
