"""The sentences on moves state each fact with its own time, and only the comparisons and names that are wanted."""

import pytest
from helpers.measured import script

from playground.figures.words.moves import move_sentences


def text_of(figures, **keywords):
    return " ".join(move_sentences(figures, figures.moves, range(10**9), **keywords))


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
