"""The story has one whole sentence for each system and phase, and none for routine."""

from __future__ import annotations

import re

import pytest
from helpers.screen.hunting import spec_of

from playground.cluster.session import Session
from playground.config.default_cluster import showcase
from playground.debugger.why.graph import Graph
from playground.debugger.why.why import of_event
from playground.health import timeline
from playground.health.state import ServiceState
from playground.health.values import Health
from playground.meters.recorder.live import LiveRecorder
from playground.model.spec import Spec, service_of
from playground.narration.live import monitor as limits
from playground.narration.live.monitor import Monitor
from playground.narration.live.steps import NextStep, coming_step
from playground.scripts.files.scenario import read_scenario
from playground.scripts.steps.script import Script
from playground.systems.broker.lookup import groups
from playground.systems.synod.state import SynodState
from tui.input.actions import add_machine

MS, SECOND = 1_000, 1_000_000
BROKERS = spec_of("broker", ())
"""The dashboard's cluster without its other services."""


def watched(spec, until=600 * MS):
    session = Session(spec, 1)
    monitor = Monitor(LiveRecorder.unchecked(session))
    session.run_until(until)
    return session, monitor


def after(session, monitor, command, duration=2 * SECOND):
    """The lines that follow a command, by service."""
    told = monitor.told
    session.do(command)
    session.run_until(session.world.now + duration)
    lines = list(monitor.story)[told:]
    return {name: [line.text for line in lines if line.service == name] for name in ("", *monitor.services)}


def assert_told(lines, *patterns):
    assert len(lines) == len(patterns), lines
    assert all(re.fullmatch(pattern, line) for pattern, line in zip(patterns, lines, strict=True)), lines


@pytest.mark.slow
def test_a_killed_leader_and_its_return_are_told_phase_by_phase():
    session, monitor = watched(showcase())
    old = session.leader("raft")
    told = after(session, monitor, f"kill {old}")
    assert_told(
        told["raft"],
        f"The leader {old} is down, so writes are blocked.",
        r"n\d has not heard from a leader for (1[5-9]|2\d)\d ms and starts a pre-vote.",
        f"{session.leader('raft')} wins term 2 with 3 of 5 votes.",
    )
    assert_told(
        sorted(told["ring"], key=lambda line: "hints" not in line),
        rf".* cannot reach {old} and saves writes for later \(hinted handoff\).",
        rf"n\d gets no response from {old} and suspects that it has failed.",
        f"{old} has not responded and is declared dead.",
        f"Unless {old} returns, it will be removed.",
    )
    assert told["broker"][0].startswith(f"{old} is down, but still listed as in sync, which blocks ")
    assert told["broker"][-1].startswith("The controller picks ")
    told = after(session, monitor, f"restart {old}")
    assert_told(told["raft"], f"{old} is following {session.leader('raft')} and has caught up.")
    assert_told(told["ring"], rf"The running nodes have replayed their hints to {old}.")
    assert "All replicas are listed as in sync again." in told["broker"]


def test_a_leader_in_the_minority_steps_down_and_drops_what_it_could_not_commit():
    session, monitor = watched(Spec(), 500 * MS)
    old = session.leader("raft")
    after(session, monitor, "put x 1", 100 * MS)
    session.do(f"partition {old} c1 | {' '.join(name for name in session.spec.nodes if name != old)}")
    told = after(session, monitor, "put x 2", SECOND)["raft"]
    assert not any("still" in line for line in told), "A line stays on the screen when that is no longer so."
    assert f"{old} times out waiting for a majority and steps down." in told
    assert told.count(f"{old} cannot win an election: it can reach only 1 of 5 voters, including itself.") == 1
    told = after(session, monitor, "heal", SECOND)["raft"]
    assert f"{old} replaces its uncommitted entries from index 3 onward with the leader's." in told


@pytest.mark.slow
def test_a_join_says_how_many_copies_move_and_what_the_machine_is_to_the_others():
    told = after(*watched(showcase()), "ring: add node n6")
    assert told[""] == ["Added node n6."]
    assert told["ring"] == [
        "n6 joins the ring, so 122 of 720 replicas must move.",
        "The store now has 6 nodes; 122 replicas were created (370 if placed by hash mod 6 instead of a ring).",
        "Old owners delete moved keys once all replicas have them.",
    ]
    assert told["broker"] == ["n6 is now a broker. Existing partitions move to it only by reassignment."]
    assert told["raft"] == ['n6 has no vote until the command "raft: members n1 n2 n3 n4 n5 n6" adds it.']


@pytest.mark.slow
def test_a_group_tells_who_comes_and_goes_and_who_reads_what():
    session, monitor = watched(BROKERS)
    assert after(session, monitor, "consume orders --group billing on c3", 1_250 * MS)["broker"] == [
        'c3 joins the group "billing", which rebalances.',
        "c1 and c2 have released all partitions (an eager rebalance), and need 750 ms to clean up and rejoin.",
        'The group "billing" is stable: c1 reads p0 and p1; c2 reads p2 and p3; c3 reads p4 and p5.',
    ]
    assert after(session, monitor, "kill c2", 3 * SECOND)["broker"][:2] == [
        'c2 is down, but still in the group "billing", with p2 and p3.',
        'The coordinator times out waiting for c2, so the group "billing" rebalances.',
    ]
    told = after(session, monitor, "consume stop on c3", (750 + 500) * MS)["broker"]  # It runs its listener first.
    assert told[0] == 'c3 leaves the group "billing", which rebalances.'


@pytest.mark.slow
def test_a_reassignment_has_a_beginning_and_an_end():
    session, monitor = watched(showcase())
    after(session, monitor, "ring: add node n6", 500 * MS)
    told = after(session, monitor, "reassign orders/0 n1 n2 n6")["broker"]
    assert re.fullmatch("A reassignment is requested to copy p0 to .*n6.", told[0])
    assert re.fullmatch("The reassignment is complete: p0 is now on n1, n2 and n6.", told[-1])


@pytest.mark.slow
def test_a_replica_that_is_dropped_is_told_with_its_partitions_and_nobody_else_catches_up():
    session, monitor = watched(BROKERS)
    told = after(session, monitor, "cut n2 -- n3", 3 * SECOND)["broker"]
    assert "n3 has fallen behind on p1 and is out of sync (not in the ISR)." in told
    after(session, monitor, "heal")
    assert (
        after(session, monitor, "restart all", 3 * SECOND)["broker"].count("All replicas are listed as in sync again.")
        == 1
    )


@pytest.mark.slow
def test_a_stray_success_is_no_recovery_while_partitions_cannot_commit():
    session, monitor = watched(BROKERS)
    after(session, monitor, "kill n3")
    told = after(session, monitor, "kill n1 n2", 7 * SECOND)["broker"]
    assert not [line for line in told if "served again" in line or "No request" in line]
    assert monitor.status("broker").sentence == "No controller has a majority of the voters (n1, n2, n3, n4 and n5)."


@pytest.mark.slow
def test_a_consumer_that_is_cut_off_does_not_keep_its_group_rebalancing():
    session, monitor = watched(BROKERS)
    after(session, monitor, "cut c1 -- n1 n2 n3 n4 n5", 4 * SECOND)
    assert re.fullmatch(r"c1 cannot reach n\d, the coordinator of \"billing\".", monitor.status("broker").sentence)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "cause"),
    [
        ("cut c1 -- n1", "c1 cannot reach n1, the leader of p0."),
        ("isolate n5", "c2 still treats n5 as the leader of p4."),
    ],
)
def test_a_group_that_falls_behind_is_told_with_the_cause(fault, cause):
    session, monitor = watched(BROKERS)
    told = after(session, monitor, fault, 4 * SECOND)["broker"]
    assert (monitor.status("broker").sentence, told[-1].endswith(cause)) == (cause, True)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "limit"),
    [
        ((("retention_bytes", 64), ("segment_bytes", 64)), "retention.bytes"),
        ((("retention_time", SECOND), ("segment_bytes", 64)), "retention.ms"),
    ],
)
def test_retention_is_told_once_and_only_when_it_deletes_unread_records(settings, limit):
    session, monitor = watched(spec_of("broker", settings))
    assert not [line for line in after(session, monitor, "heal", 3 * SECOND)["broker"] if "Retention" in line]
    (line,) = [line for line in after(session, monitor, "kill c1 c2", 5 * SECOND)["broker"] if "Retention" in line]
    assert limit in line


@pytest.mark.slow
def test_a_rebalance_that_cannot_end_is_told_with_its_cause():
    """With `strict_min_isr`, the new coordinator would not get as far as a rebalance."""
    session, monitor = watched(spec_of("broker", (("strict_min_isr", False),)), 2 * SECOND)
    after(session, monitor, "kill n1 n2", 3 * SECOND)
    after(session, monitor, "kill n4")
    told = after(session, monitor, "restart n1", 7 * SECOND)["broker"]
    cause = 'The group "billing" cannot rebalance: too few in-sync replicas.'
    assert told.count(cause) == 1
    assert monitor.status("broker").sentence == "Writes (acks=all) and the rebalance need more in-sync replicas."


def test_why_explains_the_very_turn_that_a_line_tells_of():
    session, monitor = watched(Spec())
    after(session, monitor, "kill leader(raft)", SECOND)
    graph = Graph.of(session.recording())
    for line, words in zip(list(monitor.story)[-4:], ("kill", "kill", "times out", "wins"), strict=True):
        assert words in of_event(graph, line.at, line.nodes[:1], line.service).heading


@pytest.mark.parametrize(
    ("command", "sentence"),
    [
        ("kill n1 n2", "Killed n1 and n2."),
        ("partition n3 n5 | n1 n2 n4", "Partitioned n3 and n5 from the other servers."),
        ("partition n3 n5 | n1 n2 n4 c1", "Partitioned n3 and n5 from the other servers and c1."),
        ("partition n1 | n1 n2", "No links were cut because all the named nodes are in one group."),
        ("partition n1 n2 n4 | n3 n5 c1", "Partitioned n3, n5 and c1 from the other servers."),
        ("partition n1 | n2 n3", "Partitioned n1 from n2 and n3."),
        ("partition n1 n2 n3 | n3 n4 n5", "Partitioned n1 and n2 from n4 and n5. Both sides can still reach n3."),
        ("partition n1 | n2 n3 | n4 n5", "Partitioned the network into 3 groups: n1; n2 and n3; n4 and n5."),
        (
            "partition n1 n5 | n2 n5 | n3 n5 | n4 n5",
            "Partitioned n1, n2, n3 and n4 from each other. Each can still reach n5.",
        ),
        (
            "partition n1 n2 | n2 n3 | n3 n4 n5",
            "Partitioned the network so that nodes can communicate only within these groups: "
            "n1 and n2; n2 and n3; n3, n4 and n5.",
        ),
        ("partition n1 | n2 n3 | n4", "Partitioned the network into 3 groups: n1; n2 and n3; n4. Not affected: n5."),
        ("cut n1 -- n4", "Cut the link between n1 and n4."),
        ("cut n1 -- n2 n3", "Partitioned n1 from n2 and n3."),
        ("cut n1 -> n2 n3", "Cut the links from n1 to n2 and n3."),
        ("skew n1 +5s --monotonic", "Set n1's clock 5 s ahead, and the monotonic clock too."),
        ("skew n1 n2 -200ms", "Set the clocks of n1 and n2 200 ms behind."),
        ("drift n1 -500ppm", "Made n1's clock run 0.05% slow."),
        ("drift n1 5ppm; drift n1 0ppm", "Made n1's clock run at the right speed."),
        ("disk n1 slow 50ms", "Made n1's disk take 50 ms for each sync."),
        ("slow-node n1 20ms", "Made n1 take 20 ms for each message or timer."),
        ("load 3", "Raised the load to 3 times the usual level."),
    ],
)
def test_a_command_is_one_sentence(command, sentence):
    run = watched(spec_of("raft", ()), MS)
    assert [after(*run, each, 0)[""] for each in command.split("; ")][-1] == [sentence]


def test_a_system_without_a_state_of_its_own_still_has_a_health(monkeypatch):
    monkeypatch.setattr(SynodState, "status", ServiceState.status)
    session, monitor = watched(Spec(services=(service_of("synod"),)), MS)
    assert monitor.status("synod").health is Health.OK
    session.do("kill n2")
    assert (monitor.status("synod").health, monitor.status("synod").sentence) == (Health.DEGRADED, "n2 is down.")
    session.do("pause n1 n3 n4 n5")
    assert monitor.status("synod").health is Health.DOWN


def test_the_story_and_the_lanes_are_bounded_and_keep_the_worst(monkeypatch):
    monkeypatch.setattr(limits, "MAX_LINES", 10)
    monkeypatch.setattr(timeline, "MAX_CHANGES", 8)
    session, monitor = watched(Spec(services=(service_of("synod"),)), MS)
    for command in ("kill all", "calm", *("kill n1", "calm") * 20):
        after(session, monitor, command, MS)
    lane = monitor.lane("synod")
    assert (len(monitor.story), len(lane) <= 8) == (10, True)
    assert (lane[0][1], lane[-1][1]) == (Health.DOWN, Health.OK)


def test_the_next_step_is_the_next_command_with_its_time():
    steps = """
        wait 1s
        let old = leader(raft)
        expect up(old)
        after 500ms kill old then restart old after 200ms
        wait until up(n1) within 1s
        wait 1s
        partition leader(raft) | rest
        wait 2s
    """
    scenario = read_scenario(f'title = "t"\nsteps = """{steps}"""', "t", "t.toml")
    session = Session(scenario.spec, 1)
    script, seen = Script(session, scenario.lines, "t"), []
    while (at := script.next_at()) is not None:
        session.run_until(at)
        script.advance()
        seen.append(coming_step(script))
    old = session.interventions[0].text.split()[1]
    assert list(dict.fromkeys(seen))[1:] == [
        NextStep(f"Kill {old}", 1_500 * MS),
        NextStep(f"Restart {old}", 1_700 * MS),
        NextStep("Cut the leader of raft off from the other servers", 2_700 * MS),
        NextStep("End of the scenario", 4_700 * MS),
        None,
    ]


@pytest.mark.slow
def test_a_group_that_falls_behind_is_degraded_until_it_has_caught_up():
    session, monitor = watched(BROKERS)
    assert "records behind." in after(session, monitor, "load 4", 5 * SECOND)["broker"][0]
    assert monitor.status("broker").headline == "consumers lagging"
    (told,) = after(session, monitor, "load 1", 6 * SECOND)["broker"]
    assert told.startswith('The group "billing" has nearly caught up: its lag is ')
    assert [health for _, health in monitor.lane("broker")][-3:] == [Health.OK, Health.DEGRADED, Health.OK]
    assert monitor.lane("broker")[-3][0] < 600 * MS


@pytest.mark.slow
def test_a_group_without_consumers_is_degraded_while_records_pile_up():
    session, monitor = watched(BROKERS)
    consumers = [each.client for each in groups(session.world, "broker")["billing"].members.values()]
    after(session, monitor, "load 1", 2 * SECOND)
    after(session, monitor, f"kill {' '.join(consumers)}", 8 * SECOND)
    status = monitor.status("broker")
    assert (status.health, status.headline) == (Health.DEGRADED, "no consumers")


def test_one_request_from_the_small_side_does_not_make_the_service_down():
    session, monitor = watched(Spec(clients=("c1", "c2")))
    leader = session.leader("raft")
    small = next(name for name in session.spec.nodes if name != leader)
    session.do(f"partition {small} c1 | {' '.join(name for name in session.spec.nodes if name != small)} c2")
    after(session, monitor, "put x 1 on c1", 500 * MS)
    status = monitor.status("raft")
    assert (status.health, status.sentence) == (Health.DEGRADED, f"{leader} leads, but c1 cannot reach it.")


@pytest.mark.slow
def test_a_dead_broker_that_is_to_get_replicas_does_not_count_as_in_sync():
    session, monitor = watched(showcase(), 2 * SECOND)
    for command in add_machine(session).commands:
        session.do(command)
    while not session.timelines["broker"].state().moving() and session.world.now < 5 * SECOND:
        session.world.run_until(session.world.now + MS)
    after(session, monitor, "kill n6")
    after(session, monitor, "isolate n1", 3 * SECOND)
    assert (
        "All replicas but the new ones are listed as in sync again."
        in after(session, monitor, "heal", 4 * SECOND)["broker"]
    )


@pytest.mark.parametrize(
    ("second", "is_ended"),
    [("n1 | n2 | n3 n4 n5", False), ("n2 | n1 n3 n4 n5", True), ("n1 | n2 n3", True), ("n1 n2 | n2 n3 n4 n5", True)],
)
def test_a_partition_that_opens_links_tells_that_the_earlier_one_has_ended(second, is_ended):
    session, monitor = watched(Spec(), 10 * MS)
    assert len(after(session, monitor, "partition n1 | n2 n3 n4 n5", 0)[""]) == 1
    assert ("Ended the earlier partition." in after(session, monitor, f"partition {second}", 0)[""]) == is_ended


def test_a_machine_that_is_added_during_a_partition_is_said_to_be_outside_it():
    session, monitor = watched(Spec(services=(service_of("ring"),)), 10 * MS)
    assert after(session, monitor, "add node n6", 0)[""] == ["Added node n6."]
    session.do("partition n1 n2 | n3 n4 n5 n6")
    assert after(session, monitor, "add node n7", 0)[""] == ["Added node n7, connected to all nodes."]
