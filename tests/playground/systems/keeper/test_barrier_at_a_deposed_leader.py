"""A client does not enter a barrier with a znode that only a deposed leader still has."""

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
# n2 takes over, and n3 does not notice.
partition n3 | n1 n2
pause n3
restart n1 n2
wait until role(n2) == leading within 2s
wait 200ms
reconnect n2 on c1
wait 30ms
# The znode of c1 is deleted. But c1 gets no reply, gives up, and still finds the znode at n3.
hold n2 -> c1
barrier leave /b on c1
wait 310ms
resume n3
reconnect n3 on c1
barrier enter /b 2 on c1 refused
wait 400ms
"""
[cluster]
services = ["keeper"]
nodes = 3
clients = 2
keeper.client.lock_wait = "300ms"
keeper.client.session_timeout = "4s"
'''


def test_a_client_whose_leave_has_timed_out_does_not_enter_with_the_znode_that_it_has_deleted():
    checks = run(read_scenario(SCENARIO, "t", "t"), 1).checks
    assert {each.name: each.detail for each in checks if each.verdict != "pass"} == {}
