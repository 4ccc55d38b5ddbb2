"""The parser's tables are shipped: made from the grammar of all systems, and as good as new ones."""

from __future__ import annotations

import json
from importlib.resources import files

import pytest

from playground.language import COMMANDS, STEPS, parser_tables
from playground.language.parser_tables import TABLES, fingerprint, grammar, load_parser, make_parser

FOLDER = files("playground.language")


def test_the_shipped_tables_are_of_the_shipped_grammar() -> None:
    of = json.loads(TABLES.read_text(encoding="utf-8"))["of"]
    assert of == fingerprint(grammar()), "the grammar has changed: run `make tables`"


@pytest.mark.slow
def test_shipped_tables_read_as_new_ones_do() -> None:
    shipped, new = load_parser(), make_parser(grammar())
    for example in dict.fromkeys(each.example for each in (*COMMANDS, *STEPS)):
        assert shipped.parse(example, start="step") == new.parse(example, start="step")


@pytest.mark.slow
def test_tables_of_another_grammar_are_not_used(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(parser_tables, "fingerprint", lambda source: "another")
    assert load_parser().parse("heal", start="command").data == "heal_all"
