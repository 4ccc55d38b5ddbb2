"""A note's nodes come from its values, and from its text only if it has nothing else."""

import pytest
from helpers.scripted import script_run

from algorithms.ballots import Ballot
from algorithms.broker import rules as broker_rules
from algorithms.machine import Note, Rule
from algorithms.replicated import rules
from playground.cluster.event_log.mentions import mentioned_nodes
from playground.cluster.event_log.sentences import note_sentence
from playground.debugger.why.graph import Graph
from playground.language.names import words_in

NODES = ("a", "no", "the", "n1", "n2", "kafka-1", "alice")
OWN = Rule("token.pass", "", "@ pass[es] the token to {heir}, and skip[s] {skipped}.")


def test_a_word_of_the_sentence_is_no_node():
    note = broker_rules.FENCE.note(broker="n2")
    assert {"a", "no"} <= set(note.words.sentence("n1").split())
    assert mentioned_nodes(note, NODES) == ["n2"]


def test_a_value_names_a_node_whatever_the_node_is_called():
    assert mentioned_nodes(OWN.note(heir="the", skipped=("no", "a")), NODES) == ["a", "no", "the"]


def test_a_key_or_a_stored_value_is_no_node_although_one_has_its_name():
    request = rules.PUT.words(key="n1", value="a")
    note = rules.NO_LEADER_KNOWN.note(request=request, server="n2")
    assert mentioned_nodes(note, NODES) == ["n2"]


def test_a_clause_and_a_ballot_name_their_nodes():
    reason = rules.ANSWERED.words(server="a", obstacle="no")
    note = Rule("", "", "@ give[s] up ballot {ballot}: {reason}.").note(ballot=Ballot(2, "n1"), reason=reason)
    assert mentioned_nodes(note, NODES) == ["a", "n1"]


def test_a_plain_text_names_the_nodes_that_are_not_words_of_any_sentence():
    note = Note("has no response from alice or kafka-1 for a while, so n12 gets the token")
    assert mentioned_nodes(note, NODES) == ["kafka-1", "alice"]


@pytest.mark.parametrize(
    ("note", "sentence"),
    [
        (Note("passes the token"), "a: passes the token."),
        (Note("has a token"), "a: has a token."),
        (Rule("", "", "The token has a new holder.").note(), "a: The token has a new holder."),
        (OWN.note(heir="n1", skipped="n2"), "a passes the token to n1, and skips n2."),
    ],
)
def test_a_sentence_says_whose_note_it_is(note, sentence):
    assert note_sentence("raft", "a", note) == sentence


@pytest.mark.slow
@pytest.mark.parametrize("service", ["raft", "ring", "broker", "keeper"])
def test_the_note_of_a_timeout_lists_every_node_that_its_text_names(service):
    steps = "at 600ms kill n1 n2; at 700ms isolate app1; wait 3500ms"
    run = script_run(f'set services=["{service}"]; set nodes=3; {steps}').play()
    graph = Graph.of(run.recording_before_settling)
    listed = 0
    for point in graph.points:
        for note in point.notes if point.timer else ():
            named = set(words_in(note.text)) & set(graph.nodes) - {point.node}
            assert named <= set(mentioned_nodes(note, graph.nodes)), note.text
            listed += len(named)
    assert listed


@pytest.mark.slow
def test_the_note_of_a_new_ring_lists_the_node_that_joins():
    run = script_run('set services=["ring"]; set nodes=3; add node n9; wait 100ms').play()
    graph = Graph.of(run.recording_before_settling)
    notes = [note for point in graph.points for note in point.notes if "n9 joins" in note.text]
    assert graph.mentioned_in(notes) == ["n9"]
