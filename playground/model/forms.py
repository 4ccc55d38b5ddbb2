"""Describes the command language: the form of each command, selector and question, its help and an example.

A system declares all that it adds in one `Forms`, from which grammar, help and completion are made. A built-in system
has it as `FORMS` in its module `forms`, which imports no algorithm, so that the language loads quickly. A plug-in has
it as `Requests.forms`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal

from algorithms.machine import Record


class Form(Record, frozen=True):
    """A command, step or selector. In `form`, capitals are placeholders, and parts in brackets are optional."""

    verb: str
    form: str
    help: str
    example: str
    grammar: str = ""
    """The alternatives of the grammar's rule `client_request` that read it, each with an alias after its arrow. Empty
    if the alternative of another form reads this one too."""


class Gives(Record, frozen=True):
    """What the answers to a question can be. A condition that compares one with anything else is a mistake."""

    kind: Literal["anything", "number", "truth", "node", "role", "word"] = "anything"
    words: tuple[str, ...] = ()
    """All answers of the kind `word`; for `anything`, the usual ones, so that a misspelling is noticed."""


ANYTHING = Gives()
NUMBER = Gives("number")
TRUTH = Gives("truth")
NODE = Gives("node")


class Question(Record, frozen=True):
    """A function for conditions, with its minimum and maximum number of arguments."""

    name: str
    least: int
    most: int
    form: str
    help: str
    example: str
    only: tuple[str, ...] = ()
    """The only arguments that it takes, where a later question of the same name takes all others."""
    gives: Gives = ANYTHING


class Flags(Record, frozen=True):
    """What completion offers for one kind of flags. Amounts in capitals are placeholders, as in `Forms.names`."""

    behind: Mapping[str, tuple[str, ...]]
    """The flags that can follow some words of a sentence, each with an example of its amount."""
    amounts: Mapping[str, tuple[str, ...]] = {}
    """The amounts that each flag can have."""
    excludes: Mapping[str, tuple[str, ...]] = {}
    """The flags that each flag excludes."""


class Forms(Record, frozen=True):
    """What one system adds to the language."""

    commands: tuple[Form, ...] = ()
    selectors: tuple[Form, ...] = ()
    questions: tuple[Question, ...] = ()
    roles: tuple[str, ...] = ()
    """Selectors whose argument is a service: `leader(raft)`."""
    places: tuple[str, ...] = ()
    """Selectors with another argument: `owner(x)`."""
    rules: str = ""
    """Additional rules and terminals of the grammar, in Lark's notation."""
    terminals: Mapping[str, str] = {}
    """Names of these terminals for error messages."""
    names: Mapping[str, tuple[str, ...]] = {}
    """What completion offers after some words of a sentence; of several matches, the longest counts.

    `"group NAME add": ("CLIENT",)` offers clients. Capitals in a key are a terminal of the grammar; `_` is any word.
    Capitals in a value are placeholders for names, as in forms; `Inspection.completions` has those of a single system.
    """
    flags: Mapping[str, Flags] = {}
    """What completion offers for flags, by their terminal."""
    verbs: str = ""
    """The module that implements the commands. Its class `Verbs`, a subclass of `language.words.Words`, has a method
    for each rule and alias of the grammar. Its table `REQUESTS` has a `language.requests.Request` for each record that
    those methods return."""
    answers: str = ""
    """The module whose table `ANSWERS` has a function for each question; see `scripts.conditions.inquiry.Answer`."""
