"""A cause names only what the affected requests needed, and a membership change can be one."""

import pytest
from helpers.measured import SECOND, unhealed

from playground.health.causes import DEGRADED, NEW_REPLICA, REMOVED, Cause, Missing, Reason, common_cause
from playground.health.servers import CUT_OFF
from playground.systems.ring.lookup import table
from playground.systems.ring.shards import placement, range_names

slow = pytest.mark.slow


def run_of(text):
    return unhealed(text.replace("; ", "\n"), seed=None)


def incidents(text):
    _, result = run_of(text)
    (record,) = result.overview.incidents.values()
    return [incident for incident in record.all if not incident.is_startup and not incident.is_minor]


def causes(incident):
    return [phase.cause for phase in incident.period.phases]


def test_a_merged_cause_gives_each_node_one_state():
    down = Cause(Reason.OWN_SERVER_LOST, (Missing("n2", "down"),))
    cut = Cause(Reason.OWN_SERVER_LOST, (Missing("n1", CUT_OFF, ("app1",)), Missing("n2", CUT_OFF, ("app1",))))
    assert common_cause([down, cut, down]).missing == (Missing("n1", CUT_OFF, ("app1",)), Missing("n2", "down"))


def test_a_node_that_is_cut_off_from_all_stays_so_in_a_merged_cause():
    alone, from_one = (Cause(Reason.OWN_SERVER_LOST, (Missing("n1", CUT_OFF, peers),)) for peers in ((), ("app1",)))
    assert common_cause([from_one, alone]) == alone


def test_an_isolated_client_does_not_make_the_servers_missing():
    found = incidents(
        'seed 18; set services=["ring"]; set nodes=3; at 1500ms isolate app1 for 1500ms; '
        "at 1922ms slow n1 -- * 200ms for 1500ms; at 2217ms kill n2 for 1500ms; wait 2s"
    )
    named = [it for incident in found for cause in causes(incident) for it in (*cause.missing, *cause.unavailable)]
    states = {(absentee.node, absentee.state) for absentee in named}
    assert states == {("app1", CUT_OFF), ("n1", DEGRADED), ("n2", "down")}


@slow
def test_the_cause_of_a_range_names_only_links_to_its_replicas_or_clients():
    run, result = run_of(
        'set services=["ring"]; set nodes=7; set ring.sloppy_quorum=false; set ring.r=3; set ring.w=3; '
        "wait 1s; slow n1 -- * 600ms; wait 4s"
    )
    settings = run.session.spec.services[0].settings
    placed = placement(table(run.session.world, "ring").members, settings)
    replicas = {name: set(placed.preference_list_at(number, 3)) for number, name in enumerate(range_names(placed))}

    links = []
    for outage in result.overview.incidents["ring"].outages:
        used = set(run.session.spec.clients).union(*(replicas[shard] for shard in outage.period.shards or replicas))
        ends = [end for cause in causes(outage) for end in cause.missing]
        links += [({end.node, peer}, used) for end in ends for peer in end.peers]
    assert links
    assert all(link & used for link, used in links)


def test_an_election_counts_its_split_votes():
    run, result = run_of('set services=["raft"]; set election_timeout_longest=150ms; wait 2s; kill leader; wait 3s')
    (outage,) = (outage for outage in result.overview.incidents["raft"].outages if outage.faults)
    before, after = run.session.timelines["raft"].elected[-2:]
    (cause,) = causes(outage)
    assert cause.split_votes == after.term - before.term - 1 > 1


@slow
@pytest.mark.parametrize("hindrance", ["lose follower -- * 60%", "slow follower -- * 120ms", "disk follower slow 1s"])
@pytest.mark.parametrize(("nodes", "is_needed"), [(3, True), (5, False)])
def test_an_election_needs_the_fault_of_a_voter_only_if_no_quorum_can_avoid_that_voter(hindrance, nodes, is_needed):
    steps = f"at 1s {hindrance} for 3s; at 1500ms kill leader; wait 3s"
    _, result = run_of(f'seed 2; set services=["raft"]; set nodes={nodes}; {steps}')
    outage = next(outage for outage in result.overview.incidents["raft"].outages if outage.faults)
    assert (outage.faults[0].since == SECOND) == is_needed
    assert outage.trigger.fault.verb == "kill"
    assert (causes(outage)[0].hindrance is not None) == is_needed


@slow
def test_a_controller_election_needs_the_latency_between_the_last_two_voters():
    steps = "at 1500ms pause n1 for 3s; at 1557ms slow n2 -- * 200ms; wait 2s"
    found = incidents(f'seed 8941; set services=["broker"]; set nodes=3; {steps}')
    elections = [
        cause for incident in found for cause in causes(incident) if cause.reason is Reason.CONTROLLER_ELECTION
    ]
    assert elections
    assert all(cause.hindrance.nodes == {"n2"} for cause in elections)


def test_candidates_without_a_quorum_do_not_split_a_vote():
    run, _ = run_of('set services=["raft"]; set raft.pre_vote=false; wait 1s; partition n1 n2 | n3 n4 | n5; wait 2s')
    assert not [at for at in run.session.timelines["raft"].split_votes if SECOND < at < 3 * SECOND]


@slow
def test_an_election_among_restarted_servers_does_not_wait_for_tcp():
    found = incidents('use production; set services=["zookeeper"]; wait 2s; power-loss n1 n2 n3 for 20s; wait 4s')
    reasons = [cause.reason for cause in causes(found[0])]
    assert reasons[0] is Reason.NO_MAJORITY
    assert reasons[1] in (Reason.ELECTION, Reason.LEADER_LOST)


@slow
def test_a_coordinator_that_reaches_no_replica_fails_its_requests():
    found = incidents('use production; set services=["cassandra"]; wait 2s; isolate n3; wait 5s')
    assert sum(len(incident.failed) for incident in found) > 0
    assert {cause for incident in found for cause in causes(incident)} == {
        Cause(Reason.OWN_SERVER_LOST, (Missing("n3", CUT_OFF),))
    }


@slow
def test_removing_the_leader_causes_the_election():
    (outage,) = incidents('use production; set services=["etcd"]; wait 6s; remove node leader; wait 4s')
    (fault,) = outage.faults
    assert fault.verb == "remove node"
    assert causes(outage)[0].missing == (Missing(*fault.targets, REMOVED),)


@slow
def test_a_throttled_reassignment_causes_the_stall_of_its_partitions():
    """n5 has caught up before its pause, so the leader awaits it afterwards. The move stays open while n4 is down."""
    move = "reassign orders/0 n1 n2 n3 n4 n5"
    *_, outage = (
        incident
        for incident in incidents(
            'use production; set nodes=5; set services=["kafka"]; set partitions=1; set broker.controllers=1; '
            f"at 1s kill n4; at 1s {move}; at 3s {move} --throttle 100B/s; at 3s pause n5 for 12s; wait 5s"
        )
        if incident.is_outage
    )
    assert "reassign" in [fault.verb for fault in outage.faults]
    assert {absentee.state for cause in causes(outage) for absentee in cause.missing} == {NEW_REPLICA}


@slow
def test_the_session_of_a_dead_controller_starts_to_expire_only_after_the_election():
    """A new KRaft controller starts every broker's session of 9 s anew."""
    outage = incidents('use production; set services=["kafka"]; wait 2s; kill leader; wait 16s')[0]
    lengths = {phase.cause.reason: phase.length for phase in outage.period.phases}
    assert causes(outage)[0].reason is Reason.CONTROLLER_ELECTION
    assert lengths[Reason.NOT_FENCED] == pytest.approx(9 * SECOND, rel=0.15)


@slow
def test_a_removed_member_does_not_make_up_a_quorum():
    """It still counts five voters, three of which run. But the others have four, and reject its stale log."""
    steps = "wait 3s; remove node n5; wait 1s; kill n1; pause n3; wait 5s"
    outage = incidents(f'use production; set services=["raft"]; {steps}')[-1]
    cause = causes(outage)[-1]
    assert (cause.reason, cause.present, cause.total) == (Reason.NO_MAJORITY, 2, 4)
