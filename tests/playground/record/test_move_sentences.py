"""The sentences on moves state each fact with its own time, and only the comparisons and names that are wanted."""

import pytest
from helpers.measured import lean_script, script

from playground.record.words.moves import MoveOptions, dated_moves, with_time
from playground.record.words.outages import instant
from playground.text.values import join_with_and


def sentences_of(figures, moves, time, **options):
    return map(with_time, dated_moves(figures, moves, time, MoveOptions(**options)))


def text_of(figures, **options):
    return " ".join(sentences_of(figures, figures.moves, range(10**9), **options))


def test_the_comparison_with_modulo_can_be_omitted():
    figures = script("add node", 'services=["ring"]')[1].figures["ring"]
    comparison = f"; hash mod n would move {figures.moves[0].by_modulo}"
    assert comparison in text_of(figures)
    assert text_of(figures, compares_modulo=False) == text_of(figures).replace(comparison, "")


@pytest.mark.parametrize("steps", ["add node", "kill n2\nwait 2s"])
def test_the_broker_is_called_kafka_only_on_request(steps):
    figures = script(steps, 'services=["broker"]')[1].figures["broker"]
    named = text_of(figures)
    assert "Kafka" in named
    assert text_of(figures, names_product=False).lower() == named.lower().replace("kafka", "the broker")


@pytest.mark.slow
@pytest.mark.parametrize("later", ["add node", "kill n3", "restart n2\nwait 5s"])
def test_each_leader_change_has_its_own_time(later):
    figures = lean_script(f"kill n2\nwait 2s\n{later}\nwait 3s", 'services=["broker"]', "nodes=5")[1].figures["broker"]
    moves = [move for move in figures.moves if move.kind == "leaders"]
    gains = {}
    for move in moves:
        for handover in move.hand_overs:
            if handover.new not in ("", handover.old):
                gains.setdefault((instant(move.until), handover.new), []).append(handover.item)

    sentences = list(sentences_of(figures, moves, range(0)))
    assert sum(sentence.count("now leads") for sentence in sentences) == len(gains) > 0
    for (at, node), partitions in gains.items():
        clause = f"{node} now leads {join_with_and(sorted(partitions))}"
        assert any(at in sentence and clause in sentence for sentence in sentences)
