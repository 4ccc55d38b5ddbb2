"""The short answer of `why` is a few sentences in the order of time, and reaches the state behind a decision."""

import json
import re

import pytest

from algorithms.replicated import rules
from algorithms.ring.commands import Found
from playground.cli.handlers.causes import as_json, explain
from playground.cluster.event_log.log import EventLog, merged
from playground.cluster.session import Session
from playground.config.default_cluster import showcase
from playground.debugger.time_travel.keyframes import Keyframe
from playground.debugger.why.absence import delayed_by, lost_by
from playground.debugger.why.graph import Graph
from playground.debugger.why.sentences import outcome_words
from playground.debugger.why.summary import MOST_LINES
from playground.debugger.why.why import explain_subject, of_line
from playground.io.errors import BadInput
from playground.model.log_line import LogLine, Sort
from playground.model.spec import Spec
from playground.scripts.files.scenario import load, read_scenario
from playground.system_api.planted_bugs.mutation import Mutation, planted

READ_AFTER_A_TRANSFER = """
title = "A read after a transfer of leadership that came to nothing"
steps = '''
wait until leader(raft) within 1s
transfer n1 on c1
wait until answer() == done within 1s
wait 200ms
cut n1 -> n3
transfer n3 on c1
wait 250ms
get k1 on c2
wait 600ms
'''

[cluster]
nodes = 3
clients = 2

[cluster.raft]
reads = "lease"

[expect]
may_fail = ["steps"]
"""

LEASE_SURVIVES = Mutation(
    name="lease-survives-transfer",
    forgets="A leader keeps its lease after it has told a successor to campaign.",
    breaks="It serves reads while the successor may lead.",
    source="a test",
    rule=rules.TIMEOUT_NOW,
    target="algorithms.replicated.requests:advance_transfer",
    old="    leading.lease_given_up = True\n",
    new="",
    checks=("lemmas",),
)


def told(answer):
    return [each.said for each in answer.story]


@pytest.mark.slow
def test_a_stale_lease_read_leads_to_the_transfer_its_abort_and_the_lease():
    with planted(LEASE_SURVIVES):
        lines = told(explain(read_scenario(READ_AFTER_A_TRANSFER, "t", "t.toml"), "lemmas", None))
    for words in ("Cut the link from n1 to n3", "transfer leadership to n3", "lease began", "did not take over"):
        assert any(words in each for each in lines), lines
    assert "under its leader lease" in lines[-1]
    assert not any("retr" in each for each in lines)


def test_the_state_behind_an_answer_is_found_where_no_message_leads_to_it():
    lines = told(explain(load("primary-backup-lost-write"), "violation", None))
    assert any("n2 takes over as primary" in each for each in lines), lines


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "subject"),
    [
        ("raft-leader-crash", "leader(raft)"),
        ("raft-deposed-leader-read", "violation"),
        ("ring-sloppy-quorum-stale-read", "violation"),
        ("broker-acks-1-loss", "violation"),
        ("keeper-leader-crash", "leader(keeper)"),
    ],
)
def test_the_short_answer_is_a_few_sentences_from_the_fault_on(name, subject):
    answer = explain(load(name), subject, None)
    story = json.loads(as_json(answer))["summary"]
    assert 3 <= len(story) <= MOST_LINES
    assert [each["at"] for each in story] == sorted(each["at"] for each in story)
    assert any(each["text"].startswith(("Killed", "Cut", "Partitioned")) for each in story)
    assert [each["text"] for each in story if not each["text"].endswith(".") or re.search(r"#\d|→", each["text"])] == []


def after(commands, subject, service):
    session = Session(showcase(), 1)
    for each in (500_000, *commands):
        session.run_until(session.world.now + each) if isinstance(each, int) else session.do(each)
    return told(explain_subject(session.recording(), subject, service))


@pytest.mark.slow
def test_a_heartbeat_leads_to_the_decision_that_it_passes_on():
    lines = after(("kill n3", 901_000), "n4", "broker")
    assert lines[0] == "Killed n3."
    assert any("fences broker n3" in each and "leader from n3 to n4" in each for each in lines), lines
    assert not any("election" in each or "orders/3" in each for each in lines), lines


@pytest.mark.slow
def test_a_leader_steps_down_because_of_the_cut():
    assert after(("isolate n3", 1_000_000), "role(n3, raft)", "raft")[0].startswith("Partitioned n3")


@pytest.mark.slow
def test_a_machine_whose_service_is_stopped_is_not_called_down():
    lines = after(("stop raft on n3", 500_000), "leader(raft)", "raft")
    assert any(each.endswith("from n3, where raft is stopped.") for each in lines), lines


def test_a_read_without_a_value_has_found_nothing():
    assert outcome_words(Found()) == "found nothing"
    assert outcome_words(Found(("a",))) == 'found ["a"]'


def struck(fault):
    """A run with a fault of Raft's leader at 1 s, that leader, and the event log."""
    log = EventLog(Spec().services)
    session = Session(Spec(), 1, (log,))
    session.run_until(1_000_000)
    leader = session.leader("raft")
    session.do(f"{fault} {leader}")
    session.run_until(2_000_000)
    return session.recording(), leader, log


@pytest.mark.slow
def test_a_line_about_a_cut_is_explained_by_the_cut_and_not_by_an_earlier_turn():
    run, leader, _ = struck("isolate")
    line = LogLine(0, 1_000_000, Sort.NOTE, leader, "The leader is cut off.", service="raft")
    assert [each.said.split()[:2] for each in of_line(Graph.of(run), line).story] == [["Partitioned", leader]]
    assert "from follower to pre-candidate" in explain_subject(run, f"role({leader}, raft)").heading


def test_a_line_about_a_loss_is_explained_by_that_message():
    run, leader, log = struck("kill")
    line = next(each for each in log.lines if each.sort is Sort.LOST)
    assert f"to {leader}, lost" in of_line(Graph.of(run), line).heading


def test_a_peer_is_found_by_the_name_that_the_inspector_shows():
    run, leader, _ = struck("pause")
    peer = next(name for name in run.spec.nodes if name != leader)
    assert "changed from 0 to 1" in explain_subject(run, f"{leader}.raft.peers.{peer}.match_index").heading


def played(spec, *commands):
    session = Session(spec, 1)
    for each in commands:
        session.do(each)
        session.run_until(session.world.now + 300_000)
    return session


def test_a_node_that_died_before_the_graph_begins_is_explained():
    session = played(Spec(), "kill n1")
    graph = Graph.of(session.recording(), Keyframe(session))
    assert [each.said for each in explain_subject(session.recording(), "n1", graph=graph).story] == ["Killed n1."]


@pytest.mark.slow
def test_the_stop_of_another_service_loses_no_message():
    graph = Graph.of(played(showcase(), "stop raft on n1", "stop ring on n1").recording())
    lost = [each for each in graph.flights.values() if each.loss and each.sender.service == "raft"]
    assert {lost_by(graph, each).command for each in lost} == {"stop raft on n1"}


def test_the_end_of_a_delay_delays_nothing():
    graph = Graph.of(played(Spec(), "slow * -- * 1ms", "slow * -- * off").recording())
    assert {delayed_by(graph, each, each.at) for each in graph.flights.values() if each.at > 300_000} == {None}


@pytest.fixture(scope="module")
def all_systems():
    return Graph.of(played(showcase(), "heal").recording())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("subject", "service", "heading"),
    [
        ("role(n1)", "paxos", "n1's role in paxos "),
        ("not commit(n1) + 1 > 9", "paxos", "not commit(n1, paxos) + 1 > 9 "),
        ("leader() == n5", "keeper", "leader(keeper) == n5 changed from false to true"),
        ("epoch(n1)", "keeper", "epoch(n1, ring) is 1"),
    ],
)
def test_a_question_is_about_the_selected_service_and_the_answer_names_it(all_systems, subject, service, heading):
    assert explain_subject(all_systems.recording, subject, service, graph=all_systems).heading.startswith(heading)


@pytest.mark.parametrize("subject", ["epoch(n1)", "primary(raft)", "leader == n1", "role(n1) == leading"])
def test_a_question_that_the_system_cannot_answer_is_refused(subject):
    with pytest.raises(BadInput):
        explain_subject(played(Spec(), "heal").recording(), subject)


def test_shared_lines_keep_the_order_of_each_node():
    votes = [("n3", "votes for n4"), ("n1", "votes for n3"), ("n1", "votes for n4")]
    lines = [LogLine(at, at, Sort.NOTE, *each, service="keeper") for at, each in enumerate(votes)]
    assert merged(lines) == lines


def said_of_the_leader(fault, wait, repair):
    session = Session(Spec(), 1)
    for command, time in (("heal", 500_000), (fault, wait), (repair, 600_000)):
        session.do(command)
        session.run_until(session.world.now + time)
    return " ".join(each.said for each in explain_subject(session.recording(), "term(raft)").reasons)


def test_the_repair_between_a_fault_and_its_outcome_is_told():
    assert "Healed the network." in said_of_the_leader("partition n1 n2 | n3 n4 | n5", 1_000_000, "heal")


def test_a_node_that_is_back_is_not_said_to_be_down():
    assert "which was down" in said_of_the_leader("kill n3", 1_000, "restart n3")
