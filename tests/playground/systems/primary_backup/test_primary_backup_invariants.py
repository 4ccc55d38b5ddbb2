"""A primary's answers wait for the backups, and a takeover keeps all that the backup had."""

from __future__ import annotations

import pytest

from algorithms.machine import Rule
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.mutation import Mutation, planted

SCENARIO = '''
title = "A backup is given up and returns with a slow disk, and then the primary dies"
steps = """
wait 300ms
put a 1 on c1
get a on c2
wait 200ms
kill n3
wait 300ms
restart n3
wait 200ms
disk n3 slow 40ms
put a 2 on c1
wait 15ms
get a on c2
wait 200ms
kill n1
wait 800ms
"""
[cluster]
services = ["primary_backup"]
nodes = 3
clients = 2
'''

BUGS = [
    ("_acknowledge", "min(heard", "max(heard", "without waiting for"),
    ("_client_request", "Waiting(self.state.version,", "Waiting(self.state.version - 1,", "without waiting for"),
    ("_acknowledgement", "== self.state.epoch", "== self.state.epoch and self.backups[source].silent < 4", "for n3"),
    ("_take_over", "restore(self.state.contents)", "store.restore(self.state.contents.store)", "keys or sessions"),
    ("_state_update", "self._wait_for_heartbeat()", "self.effects.append(CancelTimer('takeover'))", "all stopped"),
    ("_state_update", "update.order > self.state.order", "update.epoch > self.state.epoch", "ignores version"),
]
"""A method of the machine, a piece of it, what replaces that, and what the finding says."""


def findings() -> str:
    checks = Run(read_scenario(SCENARIO, "t", "t")).play().result().checks
    return " ".join(one.sentence for each in checks if each.name == "lemmas" for one in each.findings)


def test_correct_servers_keep_the_invariants() -> None:
    assert not findings()


@pytest.mark.parametrize(("method", "old", "new", "sentence"), BUGS)
def test_an_invariant_names_a_planted_bug(method: str, old: str, new: str, sentence: str) -> None:
    target = f"algorithms.primary_backup.machine:PrimaryBackupMachine.{method}"
    with planted(Mutation("m", "", "", "", Rule("", ""), target, old, new, ())):
        assert sentence in findings()
