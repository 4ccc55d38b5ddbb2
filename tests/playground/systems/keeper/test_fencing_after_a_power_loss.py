"""A resource that loses a token in a power loss breaks its promise only if a client was told of that token."""

from __future__ import annotations

import pytest

from nodes.disk import Disk
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario

SCENARIO = '''title = "t"
steps = """
wait until leader(keeper) within 2s
wait until session(c1) == connected and session(c2) == connected within 2s
lock /a on c1
wait until believers(/a) == c1 within 1s
lock /b on c2
wait until believers(/b) == c2 within 1s
disk n1 {disk}
guarded /b ledger new on c2
wait 20ms
cut c2 -> n1
power-loss n1
disk n1 ok
restart n1
guarded /a ledger old on c1
wait until resource(ledger) == old within 1s
"""
[cluster]
services = ["keeper"]
nodes = 5
clients = 2
keeper.client.server = "n2"
'''


@pytest.mark.parametrize(("disk", "verdict"), [("slow 500ms", "pass"), ("lie", "fail")])
def test_an_older_token_may_follow_a_lost_one_unless_that_was_acknowledged(monkeypatch, disk, verdict):
    lose_power = Disk.lose_power
    monkeypatch.setattr(Disk, "lose_power", lambda disk, rng, _=None: lose_power(disk, rng, lambda *_: (0, None)))
    checks = run(read_scenario(SCENARIO.format(disk=disk), "t", "t"), 1).checks
    verdicts = {each.name: each.verdict for each in checks}
    assert (verdicts["steps"], verdicts["fencing-order"]) == ("pass", verdict)
