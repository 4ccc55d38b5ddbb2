"""The workload's shares `recipes` and `unusual` reach the commands that its other operations leave out."""

from __future__ import annotations

from typing import get_args

from algorithms.keeper import commands
from algorithms.machine import Ok, Record
from playground.systems.keeper.workload import KeeperOperations, KeeperWorkload


def made(workload: KeeperWorkload, f: str) -> list[Record]:
    """Many operations, each of which succeeds at once."""
    operations, found = KeeperOperations(workload), []
    for number in range(500):
        found.append(operations.operation(f, "k1", f"c1.{number}"))
        operations.learn(found[-1], Ok(None))
    return found


def test_the_steps_go_through_every_recipe() -> None:
    assert {*map(type, made(KeeperWorkload(), "recipes"))} >= {*get_args(commands.Recipe)}


def test_a_recipe_that_waits_is_interrupted() -> None:
    operations = KeeperOperations(KeeperWorkload())
    first, second = (operations.operation("recipes", "k1", value) for value in ("c1.1", "c1.2"))
    assert type(first) is commands.Join
    assert type(second) in (commands.Reconnect, commands.CloseSession)


def test_only_the_listed_clients_log_in_and_all_set_watches() -> None:
    workload = KeeperWorkload(logins=("c2",))
    for client, logs_in in ("c1", False), ("c2", True):
        found = made(workload.of(client), "unusual")
        assert any(type(each) is commands.AddAuth for each in found) == logs_in
        assert any(type(each) is commands.AddWatch or getattr(each, "watch", False) for each in found)
