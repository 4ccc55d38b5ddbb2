"""The rules that the notes of all systems cite: ids are for good, and every rule explains something."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path

import pytest

from algorithms.machine import Rule

ALGORITHMS = Path(__file__).parents[2] / "algorithms"
SYSTEMS = [path.parent.name for path in sorted(ALGORITHMS.glob("*/rules.py"))]


def rules_of(system: str) -> dict[str, Rule]:
    """A system's rules by the names of their constants."""
    module = import_module(f"algorithms.{system}.rules")
    return {name: value for name, value in vars(module).items() if isinstance(value, Rule)}


def citations(source: str) -> Iterator[tuple[str, str]]:
    """The system and constant of each rule that a module uses, through `rules` or by its own name."""
    tree, modules = ast.parse(source), {}
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and node.module:
            for each in node.names:
                if each.name == "rules":
                    modules[each.asname or each.name] = node.module.rpartition(".")[2]
                elif node.module.endswith(".rules"):
                    yield node.module.split(".")[-2], each.name
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id in modules:
            yield modules[node.value.id], node.attr


@pytest.mark.parametrize("system", SYSTEMS)
def test_ids_begin_with_the_name_of_their_system(system: str) -> None:
    rules = rules_of(system)
    assert rules
    assert [rule.id for rule in rules.values() if not re.fullmatch(rf"{system}(\.[a-z0-9_-]+)+", rule.id)] == []


def test_no_two_rules_have_the_same_id() -> None:
    """Further sentences of a rule are made with `worded`."""
    sources = [(ALGORITHMS / system / "rules.py").read_text(encoding="utf-8") for system in SYSTEMS]
    ids = [found for each in sources for found in re.findall(r'Rule\(\s*"(.+?)"', each)]
    assert set(ids) == {rule.id for system in SYSTEMS for rule in rules_of(system).values()}
    assert len(ids) == len(set(ids))


@pytest.mark.slow
def test_every_rule_is_cited() -> None:
    sources = (path.read_text(encoding="utf-8") for path in ALGORITHMS.rglob("*.py"))
    cited = {each for source in sources if "rules" in source for each in citations(source)}
    rules = [(system, name) for system in SYSTEMS for name in rules_of(system)]
    assert [rule for rule in rules if rule not in cited] == []
