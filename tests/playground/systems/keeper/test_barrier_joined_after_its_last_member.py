"""No client joins a barrier's round once it is empty, because another client may be about to end that round."""

from __future__ import annotations

from playground.runs.run import run
from playground.runs.scenario import read_scenario

SCENARIO = '''title = "t"
steps = """
wait until leader(keeper) within 2s
wait 500ms
expect leader(keeper) == n3
barrier enter /b 2 on c1
barrier enter /b 2 on c2
wait 200ms
close session on c2
wait 100ms
# c3 and c4 find c1 inside, and ask to join. Their server's messages to the leader are held back.
hold n1 -> n3
barrier enter /b 2 on c3
barrier enter /b 2 on c4
wait 40ms
# c1 goes. c5 gets a list without anybody, but only after the two requests have reached the leader.
close session on c1
wait 40ms
hold n3 -> c5
barrier enter /b 2 on c5
wait 20ms
release n1 -> n3
wait 80ms
release n3 -> c5
wait 200ms
barrier leave /b on c3
wait 200ms
"""
[cluster]
services = ["keeper"]
nodes = 3
clients = 5
keeper.client.c1.server = "n3"
keeper.client.c3.server = "n1"
keeper.client.c4.server = "n1"
keeper.client.c5.server = "n3"
'''


def test_a_newcomer_does_not_end_a_round_that_others_have_joined_after_its_last_member_went():
    checks = run(read_scenario(SCENARIO, "t", "t"), 1).checks
    assert {each.name: each.detail for each in checks if each.verdict != "pass"} == {}
