"""Requests to single-decree Paxos: read, written, completed, and refused."""

from __future__ import annotations

import pytest

from algorithms.synod.commands import Learn, Propose
from algorithms.synod.settings import SynodClientSettings, SynodSettings
from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.language import complete_word, parse, write_command
from playground.language.names import Names
from playground.model.spec import ServiceSpec, Spec
from playground.model.values import Ask

SYNOD = ServiceSpec("synod", "synod", SynodSettings(), SynodClientSettings())
SPEC = Spec(("n1", "n2", "n3"), ("c1", "c2"), (SYNOD,))


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ('propose "red"', Ask(Propose("red"))),
        ('propose "red" at n1', Ask(Propose("red", "n1"))),
        ('synod: propose "two words" at n2 on c2', Ask(Propose("two words", "n2"), "c2", "synod")),
        ("learn", Ask(Learn())),
        ("synod: learn at n3 on c1", Ask(Learn("n3"), "c1", "synod")),
    ],
)
def test_a_sentence_is_read_and_written(text: str, value: Ask) -> None:
    assert parse(text) == value
    assert write_command(value) == text


def test_numbers_and_truths_are_proposed_as_texts() -> None:
    assert parse("propose 7") == Ask(Propose("7"))
    assert parse("propose true at n1") == Ask(Propose("true", "n1"))


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("propose red at n7", 'unknown node "n7"'),
        ("propose", "unexpected end of line"),
        ("propose red to n1", 'unexpected "to"'),
        ("learn n1", 'unexpected "n1"'),
        ("prpose red", 'unknown command "prpose"; did you mean "propose"?'),
    ],
)
def test_a_mistake_is_reported(text: str, sentence: str) -> None:
    with pytest.raises(BadInput) as caught:
        parse(text, names=Names(("n1", "n2", "n3"), ("synod",)))
    assert sentence in str(caught.value)


def test_a_name_that_was_given_can_be_asked() -> None:
    session = Session(SPEC, 1)
    with pytest.raises(BadInput, match="c2 does not run synod"):
        session.do("propose red at c2")
    with pytest.raises(BadInput, match=r"n9 does not run synod .*; did you mean"):
        session.do("learn at n9")


def test_nodes_are_offered_behind_at() -> None:
    text = "propose red at "
    assert complete_word(text, len(text), SPEC) == ["n1", "n2", "n3"]
    assert "at" in complete_word("learn ", 6, SPEC)
    assert "propose" in complete_word("pro", 3, SPEC)
