"""The grammar of the command language, and the parser's tables, which are made from it in advance.

`language.lark` has what is common; the rooms of the systems add their sentences (`forms.py`). Making the tables takes a
fifth of a second, so they are shipped as text, and nothing is ever read from a folder that others may write to. Tables
of another grammar, or of another version of Lark, are not used. `make tables`, which `make test` begins with, writes
them.
"""

from __future__ import annotations

import json
import re
from functools import cache
from hashlib import sha256
from importlib.resources import files
from pathlib import Path
from typing import Any

import lark
from lark import Lark
from lark.grammar import Rule
from lark.lexer import TerminalDef

from playground.session.plugin.registry import forms

GRAMMAR, TABLES = "language.lark", "language.json"


@cache
def grammar() -> str:
    """The whole grammar, in Lark's notation."""
    common = files(__package__).joinpath(GRAMMAR).read_text(encoding="utf-8")
    rooms = forms().values()
    requests = "\n     | ".join(form.grammar for room in rooms for form in room.commands if form.grammar)
    rules = "\n".join(room.rules for room in rooms if room.rules)
    return f"{common.replace('%REQUESTS%', requests)}\n{rules}"


@cache
def owners() -> dict[str, str]:
    """The room that builds each rule which the common grammar does not have, by the rule's name or alias."""
    found = {}
    for name, room in forms().items():
        text = "\n".join((room.rules, *(form.grammar for form in room.commands)))
        for rule in re.findall(r"->\s*(\w+)|^[?!]?([a-z_]+):", text, re.MULTILINE):
            found[rule[0] or rule[1]] = name
    return found


def load_parser() -> Lark:
    """The parser, made from the grammar if its tables are not there."""
    source = grammar()
    found = _shipped()
    return _restored(found) if found.get("of") == fingerprint(source) else make_parser(source)


def _shipped() -> dict[str, Any]:
    tables = files(__package__).joinpath(TABLES)
    found: dict[str, Any] = json.loads(tables.read_text(encoding="utf-8")) if tables.is_file() else {}
    return found


def make_parser(source: str) -> Lark:
    """The lexer marks a keyword wherever it stands; `keywords.read` finds those that are meant as names."""
    return Lark(
        source,
        parser="lalr",
        lexer="basic",
        start=["command", "step", "condition"],
        maybe_placeholders=True,
        propagate_positions=True,
        g_regex_flags=re.ASCII,
    )


def fingerprint(source: str) -> str:
    """Which grammar and which Lark the tables are of."""
    return sha256(f"{lark.__version__}\n{source}".encode()).hexdigest()


def _restored(found: dict[str, Any]) -> Lark:
    """JSON has turned the numbers of states and of what they share into texts."""
    automaton = found["data"]["parser"]["parser"]
    automaton["states"] = {int(number): state for number, state in automaton["states"].items()}
    memo = {int(number): each for number, each in found["memo"].items()}
    return Lark.load({"data": found["data"], "memo": memo})


def write_tables() -> None:
    """Write them beside the grammar, if it has changed."""
    if _shipped().get("of") == fingerprint(grammar()):
        return
    data, memo = make_parser(grammar()).memo_serialize([TerminalDef, Rule])
    tables = json.dumps({"of": fingerprint(grammar()), "data": data, "memo": memo}, separators=(",", ":"))
    (Path(__file__).parent / TABLES).write_text(f"{tables}\n", encoding="utf-8")
