"""Of two coordinators of a transactional id, the checks believe the newer one."""

from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario

SCENARIO = '''
title = "A paused coordinator does not know of the transaction that its successor has begun"
steps = """
wait 1s
transaction begin on c1
wait until producer-epoch(c1) == 0 within 2s
transaction abort on c1
let old = transaction-coordinator(app-c1)
pause old
wait 2s
transaction begin on c1
produce orders k v on c1
wait until open-transactions(orders/0) == 1 within 4s
"""

[cluster]
services = ["broker"]
nodes = 3
clients = 1

[cluster.broker]
initial_topics = ["orders"]
transaction_topic_num_partitions = 5

[cluster.broker.client]
transactional_id = "app"

[expect]
settle = "0s"
'''


def test_a_transaction_does_not_hang_because_a_deposed_coordinator_has_not_heard_of_it():
    checks = {each.name: each.verdict for each in run(read_scenario(SCENARIO, "t", "t"), 1).checks}
    assert (checks["steps"], checks["hanging-transaction"]) == ("pass", "pass")
