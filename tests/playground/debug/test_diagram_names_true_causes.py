"""After several faults, a diagram blames only those that matter. Runs without a fault show whether it does."""

from __future__ import annotations

from random import Random

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

from playground.cli.handlers.causes import traced
from playground.debug.causes.absence import absences
from playground.debug.causes.graph import Graph
from playground.debug.causes.why import why
from playground.debug.sequence.arranging import arranged
from playground.debug.sequence.formats import as_text
from playground.debug.sequence.reaction import latest_reaction
from playground.debug.travel.keyframes import Keyframes
from playground.runs.scenarios.scenario import load
from playground.session.session import Session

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
        others = tuple(each for each in recording.interventions if each.at != fault.at)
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
    assert "Still in force from 0.500 s: Cut" in text
    assert "times out" not in text


@pytest.mark.parametrize("seed", cases(quick=[0], slow=range(1, 6), long=range(6, 60)))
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
    assert text.count("Still in force") == (1 if last == "heal" else 2)


def test_trace_draws_the_reaction_to_the_faults_unless_it_is_given_a_beginning(tmp_path):
    recording = after(*started(tmp_path, "raft"), ["kill {0}", "calm"])
    usual, whole = (traced(recording, "mermaid", since, None, "") for since in (None, "0s"))
    assert (usual.count("wins the election"), whole.count("wins the election")) == (1, 2)
    assert "Ended all faults" in whole
    assert "Ended all faults" not in usual


def test_a_follower_that_is_cut_off_with_its_leader_times_out_because_that_has_stepped_down(tmp_path):
    session, nodes = started(tmp_path, "raft")
    story = [each.said for each in why(after(session, nodes, ["partition {0} {1} | *"]), nodes[1]).story]
    assert story[0].startswith("Cut")
    assert any(f"{nodes[0]} steps down" in each for each in story)


def test_an_earlier_faults_timeouts_do_not_end_the_diagram_before_the_reaction(tmp_path):
    text = as_text([diagram_after(tmp_path, "partition {1} {2} | *", "cut {0} -- {3}")])
    assert "steps down" in text
