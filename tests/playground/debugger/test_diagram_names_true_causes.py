"""After several faults, a diagram blames only those that matter. Runs without a fault show whether it does."""

from __future__ import annotations

import re
from itertools import permutations
from random import Random

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.broker.rules import ELECT, ELECT_PREFERRED, FENCE
from playground.cli.handlers.causes import traced
from playground.cluster.session import Session
from playground.debugger.sequence.arranging import arranged
from playground.debugger.sequence.formats import as_text
from playground.debugger.sequence.reaction import latest_reaction, reaction_in
from playground.debugger.sequence.reasons import of_answer
from playground.debugger.time_travel.keyframes import Keyframes
from playground.debugger.why.absence import absences
from playground.debugger.why.graph import Graph
from playground.debugger.why.latest_change import find_latest_change
from playground.debugger.why.why import explain_subject, of_event, of_line
from playground.model.log_line import LogLine, Sort
from playground.scripts.files.scenario import load

NODES = ["n1", "n2", "n3", "n4", "n5"]
GAP = 1_000_000


def started(folder, service, seed=1):
    """A session, and its servers with the leader first."""
    script = folder / "cluster.chaos"
    script.write_text(f'use side-by-side\nset services=["{service}"]\nwait 1s\n')
    session = Session(load(str(script)).spec, seed)
    session.run_until(GAP // 2)
    return session, sorted(NODES, key=lambda each: each != session.timelines[service].leader)


def after(session, nodes, commands):
    for each in commands:
        session.do(each.format(*nodes))
        session.run_until(session.world.now + GAP)
    return session.recording()


def diagram_after(folder, *commands):
    return arranged(*latest_reaction(after(*started(folder, "raft"), commands), Keyframes(), "raft"))


def assert_named_faults_matter(recording):
    """Tries each fault that `d` or `w` can name for a timeout of a server, and returns their commands."""
    graph, blamed = Graph.of(recording), {}
    for point in graph.points:
        if point.timer and point.notes and point.node in NODES:
            for each in absences(graph, point):
                if each.fault and each.said:
                    blamed.setdefault(each.fault, []).append((point, each.said))
    for fault, timeouts in blamed.items():
        # A later command that repeats the whole fault, as an isolation repeats a cut, would take its place.
        repeated_at = {each.at for each in graph.faults if each.at >= fault.at and {*fault.faults} <= {*each.faults}}
        others = tuple(each for each in recording.interventions if each.at not in repeated_at)
        without = Graph.of(replace(recording, interventions=others))
        for point, said in timeouts:
            then = [(each.node, each.timer, each.notes) for each in without.between(point.at, point.at)]
            assert (point.node, point.timer, point.notes) not in then, f"{fault}: {said} {point}"
    return [each.command for each in blamed]


@pytest.mark.parametrize("first", ["isolate {1}", "partition {1} {2} | *"])
def test_a_kill_does_not_explain_the_timeouts_of_a_node_that_was_cut_off_before(tmp_path, first):
    recording = after(*started(tmp_path, "raft"), [first, "kill {2}"])
    assert assert_named_faults_matter(recording) == [recording.interventions[0].text]
    text = as_text([arranged(*latest_reaction(recording, Keyframes(), "raft"))])
    assert "Still active since 0.500 s: Partitioned" in text
    assert "times out" not in text


@pytest.mark.parametrize("seed", cases(quick=[0], slow=[1, 2], long=range(3, 60)))
def test_without_the_fault_that_a_row_names_its_timeout_does_not_come_at_that_instant(tmp_path, seed):
    random, service = Random(seed), ("raft", "ring", "broker")[seed % 3]
    session, nodes = started(tmp_path, service, seed)
    silencing = ["kill {0}", "pause {0}", "isolate {0}", "partition {0} {1} | *"]
    others = [*silencing, "cut {0} -- {1}", "cut {0} -> {1}", "slow {0} -- {1} 200ms", "lose {0} -- {1} 20%", "heal"]
    commands = [random.choice(silencing), *(random.choice(others).format(*random.sample(NODES, 2)) for _ in range(2))]
    assert assert_named_faults_matter(after(session, nodes, commands))


def test_the_lost_messages_below_an_action_are_its_own(tmp_path):
    diagram = diagram_after(tmp_path, "kill {1}", "kill {2}")
    assert {each.target for each in diagram.arrows()} == {diagram.rows[0].point.node}


@pytest.mark.parametrize("last", ["heal", "cut {3} -- {4}", "isolate {1}", "kill {1}"])
def test_an_action_that_meets_no_message_gets_a_sentence_and_no_arrows(tmp_path, last):
    diagram = diagram_after(tmp_path, "slow {2} -- {3} 200ms", "kill {1}", last)
    text = as_text([diagram])
    assert not list(diagram.arrows())
    assert "no server made a new decision" in text
    assert ("changed nothing" in text) == (last == "kill {1}")
    assert text.count("Still active") == (1 if last == "heal" else 2)


def test_trace_draws_the_reaction_to_the_faults_unless_it_is_given_a_beginning(tmp_path):
    recording = after(*started(tmp_path, "raft"), ["kill {0}", "calm"])
    usual, whole = (traced(recording, "mermaid", since, None, "") for since in (None, "0s"))
    assert (usual.count("wins the election"), whole.count("wins the election")) == (1, 2)
    assert "Cleared all process, network and disk faults" in whole
    assert "Cleared all process, network and disk faults" not in usual


def test_a_follower_that_is_cut_off_with_its_leader_times_out_because_that_has_stepped_down(tmp_path):
    session, nodes = started(tmp_path, "raft")
    story = [each.said for each in explain_subject(after(session, nodes, ["partition {0} {1} | *"]), nodes[1]).story]
    assert story[0].startswith("Partitioned")
    assert any(f"{nodes[0]} steps down" in each for each in story)


def test_an_earlier_faults_timeouts_do_not_end_the_diagram_before_the_reaction(tmp_path):
    text = as_text([diagram_after(tmp_path, "partition {1} {2} | *", "cut {0} -- {3}")])
    assert "steps down" in text


@pytest.mark.parametrize(("service", "title"), [("raft", "leader"), ("broker", "controller")])
def test_an_action_says_whether_it_has_hit_the_leader(tmp_path, service, title):
    session, nodes = started(tmp_path, service)
    recording = after(session, nodes, ["pause {0}", "resume {0}", "kill {0}"])
    marks = reaction_in(recording, Keyframes(), service, GAP // 2).choice.marks
    pause, resume, kill = (each.text for each in marks if each.point.faults and not each.is_remark)
    assert f"It was the {title}" in pause
    assert f"{session.timelines[service].leader} had replaced it" in resume
    assert title not in kill


def words_after(session, service):
    """The diagram's text two gaps later, without lifelines and line breaks."""
    session.run_until(session.world.now + 2 * GAP)
    text = as_text([arranged(*latest_reaction(session.recording(), Keyframes(), service))])
    return " ".join(word for word in text.split() if word.isascii())


def test_a_slow_link_shows_its_hints_and_whose_life_a_helper_confirms(tmp_path):
    session, _ = started(tmp_path, "ring")
    session.do("slow n5 -- n2 200ms")
    text = words_after(session, "ring")
    assert "as a hint" in text
    assert "no running node has a hint" not in text.rpartition("as a hint")[0]
    assert re.search(r"n[134]: n[25] has responded to me", text)


def test_a_handoff_that_ends_in_the_diagram_begins_there(tmp_path):
    session, nodes = started(tmp_path, "ring")
    after(session, nodes, ["pause n5"])
    session.run_until(session.world.now + GAP)
    session.do("resume n5")
    text = words_after(session, "ring")
    ends = [pair for pair in permutations(NODES, 2) if "{} has delivered all its hints to {}".format(*pair) in text]
    assert ends
    for keeper, owner in ends:
        assert re.search(rf"{keeper} (has kept|keeps \d+) hints? for {owner}", text)


def test_a_rebalance_from_before_the_action_stands_above_it(tmp_path):
    session, nodes = started(tmp_path, "broker")
    after(session, nodes, ["slow {1} -- {2} 1ms", "kill c1"])
    earlier = session.fork()
    session.run_until(session.world.now + 2 * GAP)
    points = Graph.of(session.recording()).between(earlier.world.now - GAP, session.world.now)
    began = next(each.at for each in points if "starts a rebalance" in str(each))
    earlier.run_until(max(earlier.world.now, began + 1))
    earlier.do("restart c1")
    assert f"Before the action, at {began / 1e6:.3f} s: Coordinator" in words_after(earlier, "broker")


def test_a_partition_returns_because_its_preferred_leader_is_unfenced_and_has_caught_up(tmp_path):
    session, nodes = started(tmp_path, "broker")
    after(session, nodes, ["cut {0} -- {1}", "heal"])
    session.run_until(session.world.now + 2 * GAP)
    graph = Graph.of(session.recording())
    point = next(it for it in graph.points if any(note.words.rule == ELECT_PREFERRED for note in it.notes))
    answer = of_event(graph, point.at, (point.node,), "broker")
    story = " ".join(each.said for each in answer.story)
    assert re.search(rf"^Cut.* fences.*Healed.*unfences broker {nodes[1]}.*{nodes[1]} has caught up.*preferred", story)
    assert [each.flight.kind for each in arranged(*of_answer(answer, True)).arrows()] == ["BrokerHeartbeatRequest"]


def test_a_partition_moves_because_of_its_own_leaders_silence_and_a_new_controller(tmp_path):
    graph = Graph.of(after(*started(tmp_path, "broker"), ["partition {0} {1} | *", "slow {2} -- {3} 1ms"]))
    point = next(it for it in graph.points if sum(note.rule == FENCE.id for note in it.notes) == 2)
    moves = {each.words.values["previous"]: each for each in point.notes if each.rule == ELECT.id}
    assert len(moves) == 2
    for previous, note in moves.items():
        answer = of_line(graph, LogLine(1, point.at, Sort.LEADER, point.node, note.text, service="broker"))
        story = " ".join(each.said for each in answer.story)
        assert re.search(rf"becomes the active controller.*fences broker {previous}.*leader from {previous}", story)
        assert {each.source for each in arranged(*of_answer(answer, True)).arrows()} == {previous}
    leads = next(
        it for it in graph.points[point.number :] if "becomes the leader of" in str(it) and it.node != point.node
    )
    assert point in [each.point for each in of_event(graph, leads.at, (leads.node,), "broker").reasons]


def test_an_old_leader_truncates_because_of_an_election_and_not_of_the_latest_write(tmp_path):
    graph = Graph.of(after(*started(tmp_path, "raft"), ["cut {0} -- {1} {2} {3} {4}", "heal"]))
    point = next(each for each in graph.points if "truncates" in str(each))
    answer = of_event(graph, point.at, (point.node,), "raft")
    assert any("wins the election" in each.said for each in answer.story)
    assert set(arranged(*of_answer(answer, True)).nodes) <= set(NODES)


def test_a_silence_begins_with_the_kill(tmp_path):
    kill, silence, *_ = diagram_after(tmp_path, "kill {0}").rows
    assert "stops receiving messages" in silence.marks[0].text
    assert silence.at == kill.at


def test_an_old_decision_that_a_broker_catches_up_on_is_not_told_as_new(tmp_path):
    session, nodes = started(tmp_path, "broker")
    after(session, nodes, ["cut {0} -- {1}", "heal"])
    text = words_after(session, "broker")
    assert "Catch up on metadata" in text
    assert f"Store that {nodes[1]} is fenced" not in text


def test_a_coordinator_that_is_cut_off_is_seen_to_fail_its_clients(tmp_path):
    session, _ = started(tmp_path, "ring")
    session.do("cut n1 -- n2 n3 n4 n5")
    assert re.search("TimeoutException.*UnavailableException", words_after(session, "ring"))


def test_a_suspicion_that_ends_in_the_diagram_begins_there(tmp_path):
    session, _ = started(tmp_path, "ring")
    session.do("slow n5 -- n4 200ms")
    session.do("partition n5 n4 | *")
    text = words_after(session, "ring")
    ends = {pair: text.find("{} no longer suspects {}".format(*pair)) for pair in permutations(NODES, 2)}
    assert max(ends.values()) >= 0
    for (node, suspect), place in ends.items():
        assert place < 0 or re.search(rf"{node} (suspects|hears) that {suspect} is", text[:place])


def test_a_diagram_does_not_deny_the_decisions_that_it_folds(tmp_path):
    session, nodes = started(tmp_path, "broker")
    session.do(f"slow {nodes[0]} -- {nodes[1]} 200ms")
    text = words_after(session, "broker")
    assert any("pre-vote" in str(each) for each in Graph.of(session.recording()).points if each.at > 500_000)
    assert "no server made" not in text


def test_a_heading_names_only_the_node_that_has_acted_at_its_time():
    line = LogLine(1, 1_000, Sort.SUSPICION, "n4 n1", "gives up", service="ring")
    assert "n1" not in find_latest_change([line], "ring", "n5").words("the ring")
