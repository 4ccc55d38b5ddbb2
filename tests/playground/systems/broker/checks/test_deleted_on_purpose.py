"""Deleting records on purpose makes no check fail and does not block consumers."""

from __future__ import annotations

import pytest
from helpers.broker.checked_brokers import USUAL, CheckedBrokers
from msgspec.structs import replace

from algorithms.broker.topics import TopicPartition
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario
from playground.systems.broker.lookup import leading_replica, record_of

CLUSTER = """
[cluster]
services = ["broker"]
clients = 3
[cluster.broker]
delete_retention_time = "500ms"
log_retention_check_interval = "300ms"
[cluster.broker.client.c3]
transactional_id = "app"
[expect]
settle = "15s"
"""
WORK = """
[workload.broker]
clients = ["c1", "c3"]
transactors = ["c3"]
aborted = 30
keys = 4
rate = 20
start = "1s"
until = "5s"
"""

RETENTION = """
topic create orders --partitions 2 --replicas 3 --retention-bytes 600 --segment-bytes 200
wait 1s
group g add c2 orders
wait 5s
expect log-start(orders/0) > 0
expect lost(orders) == 0
"""
COMPACTION = """
topic create orders --partitions 1 --replicas 3 --cleanup compact --segment-bytes 300
wait 1s
produce orders gone secret on c1
wait 1s
produce orders gone null on c1
consume orders on c2
wait 4s
expect lost(orders) == 0
"""
DELETION = """
topic create gone --partitions 2 --replicas 3
topic create orders --partitions 2 --replicas 3
wait 1s
group g add c2 gone orders
wait 2s
topic delete gone
topic delete orders
topic create orders --partitions 1 --replicas 3
wait 4s
wait until lag(g) == 0 and owned(g, c2) == 1 within 5s
expect lost(orders) == 0
"""


@pytest.mark.slow
@pytest.mark.parametrize("steps", [RETENTION, COMPACTION, DELETION], ids=["retention", "compaction", "deletion"])
def test_records_deleted_on_purpose_are_not_reported(steps: str) -> None:
    text = f"title = 'T'\nsteps = '''\nwait 500ms\n{steps}'''\n{CLUSTER}{WORK}"
    result = run(read_scenario(text, "t", "t.toml"))
    assert [(each.name, each.detail) for each in result.checks if each.verdict != "pass"] == []


def test_what_compaction_has_removed_is_not_missed_after_the_policy_has_changed() -> None:
    cluster = CheckedBrokers()
    cluster.do("topic create table --partitions 1 --cleanup compact --segment-bytes 64", 100)
    for key, value in zip("abbb", "0123", strict=True):
        cluster.do(f"produce table {key} {value} on c1", 100)
    cluster.do(400, "topic alter table --cleanup delete", 300)
    replica = leading_replica(cluster.world, "broker", TopicPartition("table", 0))
    assert replica is not None
    assert ([each.base_offset for each in replica.log.batches], cluster.failed()) == ([0, 2, 3], {})


def test_records_are_not_lost_while_the_last_known_leader_is_down() -> None:
    cluster = CheckedBrokers(replace(USUAL, eligible_leader_replicas_enable=True))
    cluster.do("topic create single --partitions 1 --replicas 1", 100, "produce single k v on c1", 200)
    cluster.do("cut n3 -> * of BrokerHeartbeatRequest", "restart n3", 900, "kill n3", 600)
    record = record_of(cluster.world, "broker", TopicPartition("single", 0))
    assert record is not None
    assert (record.in_sync_replicas, record.eligible_leader_replicas, record.last_known_leader) == ((), (), "n3")
    assert cluster.failed() == {}
