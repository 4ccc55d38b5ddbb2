"""What `why` and `trace` say does not depend on the names of the nodes, even if they are words of our sentences."""

import dataclasses
from types import SimpleNamespace

import msgspec
import pytest
from helpers.renamed_nodes import both_outputs, drawn_scenario, reaction, scenario_with
from helpers.scripted import script_run
from helpers.tiers import cases

from algorithms.broker import rules as broker_rules
from algorithms.machine import Note, Rule, TimerFired
from algorithms.ring import rules as ring_rules
from nodes import is_compiled
from nodes.observation import Turn
from playground.debugger.sequence.exchanges import around
from playground.debugger.sequence.reaction import _Decisions
from playground.debugger.sequence.rows import Mark, Stretch
from playground.debugger.sequence.wording import action_words
from playground.debugger.why.absence import absences
from playground.debugger.why.graph import Graph, Point
from playground.debugger.why.latest_change import find_latest_change
from playground.debugger.why.reliance import relied_on
from playground.debugger.why.summary import decisive_notes
from playground.debugger.why.why import explain_subject, of_line
from playground.model.catalogue import BUILT_IN
from playground.model.log_line import LogLine, Sort
from playground.system_api.followed import Step

SEEDS = cases(slow=[1], long=range(2, 6))
patches_the_simulator = pytest.mark.skipif(is_compiled(), reason="compiled code cannot be patched")


def graph_after(script):
    return Graph.of(script_run(script).play().recording_before_settling)


def fencings(point):
    return [note for note in point.notes if note.words.rule == broker_rules.FENCE]


def story_of(answer):
    return " ".join(reason.said for reason in answer.story)


@patches_the_simulator
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("system", BUILT_IN)
def test_renaming_the_nodes_changes_only_the_names(system, seed):
    renamed_afterwards, named_by_words = both_outputs(drawn_scenario(system, seed))
    assert named_by_words["turns"] == renamed_afterwards["turns"], "The two runs must be the same."
    assert list(named_by_words) == list(renamed_afterwards)
    for title, output in named_by_words.items():
        assert output.splitlines() == renamed_afterwards[title].splitlines(), title


@patches_the_simulator
@pytest.mark.slow
def test_a_timeout_is_not_drawn_for_a_slow_link_to_a_node_whose_name_is_a_word_of_its_note():
    source = scenario_with("raft", ["wait 600ms", "slow iq -> n7 20ms", "isolate leader", "wait 1s"])
    renamed_afterwards, named_by_words = both_outputs(source, reaction)
    assert "Slowed the link from in to no" in named_by_words["trace text"]
    assert named_by_words == renamed_afterwards


@pytest.mark.slow
def test_a_heartbeat_is_drawn_only_with_a_note_that_is_about_the_node_that_answers_it():
    graph = graph_after('set services=["raft"]; set nodes=["a","b","c"]; transfer b; wait 400ms')
    answers = (point for point in reversed(graph.points) if point.received and point.received.sender.node == "a")
    answered = next(point for point in answers if not point.notes and not point.received.sender.notes)

    def drawn_with(note):
        turn = msgspec.structs.replace(answered.turn, effects=(note,))
        mark = Mark(dataclasses.replace(answered, turn=turn), note=note)
        return around(Stretch(graph, answered.at, answered.at), [mark]).flights

    rule = Rule("", "", "@ has a word with {peer}.")
    assert answered.received in drawn_with(rule.note(peer="a"))
    assert answered.received not in drawn_with(rule.note(peer="c"))


@pytest.mark.slow
def test_an_exchange_gets_its_opening_unless_a_step_is_about_the_same_node():
    graph = graph_after('set services=["ring"]; set nodes=["b","c","d","the"]; at 300ms kill the for 1s; wait 3s')
    rule = ring_rules.HINTS_DELIVERED.id
    delivered = next(point for point in graph.points if any(note.rule == rule for note in point.notes))
    handoff = delivered.received.sender.received.sender
    stretch = Stretch(graph, handoff.at, delivered.at)

    def has_opening(peer):
        step = Step(handoff.at, f"The walk tells the handoff to {peer}.", nodes=(handoff.node, peer), rule=rule)
        walk = SimpleNamespace(steps=[step], turns={0: handoff.turn})
        return any(mark.point is handoff and "has kept" in mark.text for mark in _Decisions(stretch, walk).marks())

    assert has_opening("d")
    assert not has_opening("the")


@pytest.mark.slow
def test_an_entry_for_a_node_is_named_with_its_table_even_if_the_node_is_a_word():
    graph = graph_after('set services=["ring"]; set nodes=["b","c","d","the"]; kill the; wait 1500ms')
    hinting = [point for point in graph.points if any(note.rule == ring_rules.STAND_IN.id for note in point.notes)]
    fields = [str(field) for reliance in relied_on(graph, hinting[-1]) for field in reliance.fields]
    assert "standing[the]" in fields


@pytest.mark.slow
def test_a_timeout_is_not_blamed_on_a_node_whose_name_is_a_word_of_its_note():
    cluster = 'set services=["broker"]; set nodes=["b","c","d","a","e"]'
    graph = graph_after(f"{cluster}; wait 500ms; kill a; wait 1500ms; kill e; wait 1400ms")
    story = story_of(explain_subject(graph.recording, "fenced(e)"))
    assert "Killed e." in story
    assert "Killed a." not in story


@pytest.mark.slow
def test_a_line_about_one_of_two_silent_peers_leaves_out_only_the_other():
    cluster = 'set services=["broker"]; set nodes=["b","c","d","is","a"]'
    graph = graph_after(f"{cluster}; wait 1s; kill is a; wait 1s")
    point = next(each for each in graph.points if len(fencings(each)) == 2)
    for note in fencings(point):
        line = LogLine(0, point.at, Sort.NOTE, point.node, "", service="broker", words=note.words)
        answer = of_line(graph, line)
        silences = [reason.said for reason in answer.story if "stops receiving" in reason.said]
        assert silences == [f"{point.node} stops receiving messages from {note.words.values['broker']}, which is down."]


def test_a_deadline_without_a_note_misses_the_server_of_the_last_try():
    answered = 'set services=["synod"]; propose red on c1; wait 400ms'
    graph = graph_after(f"{answered}; kill all; propose blue on c1; wait 2100ms")
    deadline = next(point for point in graph.points if point.timer.startswith("deadline"))
    last_try = next(point for point in deadline.earlier() if point.sent)
    first_try = deadline.cause
    assert last_try.sent[0].target != first_try.sent[0].target
    assert {absence.nodes[1] for absence in absences(graph, deadline)} == {last_try.sent[0].target}


def test_of_many_notes_those_are_told_whose_values_name_the_peer():
    notes = [ring_rules.DEAD_BY_RUMOUR.note(peer=peer) for peer in ("n1", "n2", "a")]
    notes.insert(0, Note("hears a rumour"))
    turn = Turn(0, "n3", "ring", TimerFired("probe"), tuple(notes))
    point = Point(0, 0, "n3", "ring", turn, system="ring")
    assert decisive_notes(point, about="a") == notes[-1:]


def test_the_latest_change_is_not_about_a_node_that_is_named_like_a_key():
    rule = Rule("", "", "@ moves {key} to {target}.")
    of_node = LogLine(1, 10, Sort.MOVE, "n1", "", service="ring", words=rule.words(key="x", target="a"))
    of_key = LogLine(2, 20, Sort.MOVE, "n1", "", service="ring", words=rule.words(key="a", target="n2"))
    assert find_latest_change([of_node, of_key], "ring", "a").line == of_node


def test_the_leader_is_named_only_beside_a_fault_that_is_aimed_at_it():
    cluster = 'set services=["raft"]; set nodes=["the","n2","n3"]; wait 500ms; transfer the; wait 300ms'
    graph = graph_after(f"{cluster}; partition n2 | rest; wait 1ms; heal; wait 1ms; cut the -- n3; wait 1ms")
    split, healed, cut = (action_words(graph, fault, ["raft"]) for fault in graph.faults)
    assert "the" in split.split()
    assert "leader" not in split + healed
    assert cut.endswith("The leader was the.")
