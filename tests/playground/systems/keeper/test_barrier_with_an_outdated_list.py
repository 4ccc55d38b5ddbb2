"""A client ends a barrier's round only on a list of children in which nobody is left."""

from __future__ import annotations

from playground.runs.run import run
from playground.runs.scenario import read_scenario

SCENARIO = '''title = "t"
steps = """
wait until leader(keeper) within 2s
wait 500ms
barrier enter /b 2 on c1
barrier enter /b 2 on c2
wait 200ms
close session on c2
wait 200ms
# c3 gets a list with c1 alone, but only after c4 has come and c1 has gone.
hold n1 -> c3
barrier enter /b 2 on c3
wait 30ms
barrier enter /b 2 on c4
wait 100ms
barrier leave /b on c1
wait 50ms
release n1 -> c3
wait 300ms
barrier leave /b on c4
wait 200ms
"""
[cluster]
services = ["keeper"]
nodes = 3
clients = 4
keeper.client.server = "n1"
'''


def test_a_newcomer_does_not_end_a_round_that_another_client_has_joined_since_its_list():
    checks = run(read_scenario(SCENARIO, "t", "t"), 1).checks
    assert {each.name: each.detail for each in checks if each.verdict != "pass"} == {}
