"""What TCP in `production` means beyond the machines: causes, stored runs, starts and remarks."""

import pytest

from algorithms.connections import Disconnected
from algorithms.machine import Received
from algorithms.units import MS, SECOND
from playground.cluster import recording
from playground.cluster.session import Session
from playground.config.default_cluster import named_cluster
from playground.config.production import longest_reaction
from playground.config.variation import varied
from playground.debugger.why.absence import stalled_by
from playground.debugger.why.graph import Graph
from playground.debugger.why.why import of_message
from playground.health.causes import Reason
from playground.model.spec import Spec
from playground.runner.run import Run
from playground.scripts.files.scenario import script_scenario


def etcd(*settings):
    return varied(named_cluster("production", "the test"), ['services=["raft"]', "nodes=3", *settings])


def played(spec, *steps):
    """A step is a command, or a time to wait."""
    session = Session(spec, 1)
    for step in steps:
        if type(step) is int:
            session.run_until(session.world.now + step)
        else:
            session.do(step)
    return session


@pytest.mark.parametrize("cut", ["cut app1 -> n1", "cut n1 -> app1"])
def test_a_late_message_is_blamed_on_the_cut_even_if_that_took_only_acknowledgements_or_has_ended(cut):
    graph = Graph.of(played(etcd(), SECOND, cut, 2 * SECOND, "heal", 4 * SECOND).recording())
    sent = [each for each in graph.flights.values() if (each.sender.node, each.target) == ("app1", "n1")]
    late = [each for each in sent if each.receiver and each.receiver.at - each.at > 300 * MS]
    assert late
    assert {of_message(graph, each).reasons[0].point.command for each in late} == {cut}
    assert not any(each.loss for each in sent)
    assert stalled_by(graph, sent[-2], sent[-2].receiver.at) is None


def test_a_report_says_why_an_outage_outlasts_the_cut():
    source = 'use production\nset services=["raft"]\nset nodes=3\nisolate app1 app2 for 4s\nwait 4s'
    (period,) = Run(script_scenario(source, "test", "test")).play().result().figures["raft"].periods
    assert [phase.cause.reason for phase in period.phases] == [Reason.CLIENT_CUT_OFF, Reason.TCP_BACKOFF]


def test_the_end_of_a_connection_is_caused_by_the_kill():
    graph = Graph.of(played(etcd(), SECOND, "kill n2", "pause n3", 50 * MS).recording())
    received = [each for each in graph.points if each.at > 0 and each.turn and type(each.turn.event) is Received]
    assert {each.cause.command for each in received if type(each.turn.event.message) is Disconnected} == {"kill n2"}


def test_a_recording_keeps_the_rules_of_production():
    spec = etcd()
    content = recording.save(played(spec).recording())
    assert recording.load(content, "the test").spec == spec


def test_a_mended_disk_finishes_the_sync_that_is_under_way():
    session = played(etcd(), "disk n2 slow 10m", SECOND)
    file = session.world.node("n2").disk.peek("raft")
    written = file.written
    assert file.synced < written
    session.do("disk n2 ok")
    session.run_until(SECOND + 10 * MS)
    assert file.synced >= written


@pytest.mark.parametrize(
    ("steps", "is_up"),
    [
        ((2 * SECOND - 1,), False),
        ((2 * SECOND,), True),
        ((SECOND, "kill n1", 2 * SECOND), False),
        ((SECOND, "restart n1", SECOND), False),
        ((SECOND, "calm", 2 * SECOND), True),
    ],
)
def test_a_process_runs_one_start_time_after_its_last_restart(steps, is_up):
    assert played(Spec(start_time=2 * SECOND), "restart n1", *steps).world.node("n1").up is is_up


def test_a_script_waits_longer_for_the_reaction_to_a_raised_timeout():
    assert longest_reaction(etcd("raft.election_timeout_shortest=20s")) > 40 * SECOND
