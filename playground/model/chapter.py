"""A group of rules, as `playground events` lists their sentences."""

from collections.abc import Mapping, Sequence
from types import ModuleType
from typing import NamedTuple

from algorithms.machine import Rule


class Chapter(NamedTuple):
    """The sentences of `rules` under a `title`, after a paragraph that introduces their `terms`."""

    title: str
    rules: Sequence[Rule]
    terms: str = ""
    examples: Mapping[str, object] = {}
    """Values by their names, where those of `catalogue.EXAMPLES` are missing or do not fit."""
    of_clients: Sequence[Rule] = ()
    """The rules that clients follow."""


def rules_in(module: ModuleType) -> tuple[Rule, ...]:
    """The rules of a module that have a sentence, in its order."""
    return tuple(rule for rule in vars(module).values() if type(rule) is Rule and rule.sentence)
