"""Removing the rule that a shipped scenario demonstrates makes its check fail."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from playground.runner.run import Run
from playground.scripts.files.scenario import load
from playground.systems.keeper.checks.names import ACCESS


def broken(name: str) -> dict[str, str]:
    """The failed checks with their details."""
    run = Run(load(name))
    for _ in run.go_on():
        pass
    return {each.name: each.detail for each in run.result().checks if each.verdict == "fail"}


def watches_ignore_acls(patch: pytest.MonkeyPatch) -> None:
    """The behaviour of ZooKeeper before 3.8.4."""
    patch.setattr("algorithms.keeper.delivery.allows", lambda acl, permissions, credentials: True)


@pytest.mark.parametrize(
    ("name", "plant", "check", "sentence"),
    [
        (
            "keeper-watch-asks-the-acl",
            watches_ignore_acls,
            ACCESS,
            'c2 got the watch event "created" for /patients/4711 at',
        ),
    ],
)
def test_a_removed_rule_makes_its_check_fail(
    name: str, plant: Callable[[pytest.MonkeyPatch], None], check: str, sentence: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert broken(name) == {}
    plant(monkeypatch)
    assert sentence in broken(name)[check]
