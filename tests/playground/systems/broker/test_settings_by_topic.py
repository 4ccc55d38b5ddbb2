"""A setting that a topic or a client has of its own means the same as one that the whole service has."""

import pytest
from helpers.measured import lean_scenario

from algorithms.units import SECOND
from playground.health.unavailability import Work
from playground.runner.run import played

CLICKS = """set services=["broker"]
set nodes=4
set topic.orders.partitions=1
set topic.clicks.partitions=1
set topic.clicks.replicas=2
set topic.clicks.traffic=10
set topic.clicks.group=analytics
"""
TIMEOUTS = "set broker_session_timeout=3s; set replica_lag_time_max=10s"
WEAK = ["acks=1", "topic.clicks.acks=1", "workload.acks=1"]
STRONG = ["acks=all", "acks=1; set topic.clicks.acks=all"]


def result_of(text):
    return played(lean_scenario(text.replace("; ", "\n"))).result()


def held_back(result):
    wait = result.figures["broker"].groups["analytics"].held_back
    return wait.length if wait else 0


@pytest.mark.slow
@pytest.mark.parametrize("setting", WEAK + STRONG)
def test_acknowledged_records_wait_for_a_dead_follower_unless_the_topic_has_acks_all(setting):
    """The high watermark stalls until the follower is fenced, which takes the session timeout."""
    settings = f"set topic.clicks.min_isr=1; {TIMEOUTS}; set {setting}"
    result = result_of(f"{CLICKS}{settings}; at 2s kill follower(clicks/0); wait 5s")
    if setting in WEAK:
        assert held_back(result) == pytest.approx(3 * SECOND, abs=SECOND)
    else:
        assert held_back(result) == 0


@pytest.mark.slow
@pytest.mark.parametrize("setting", WEAK + STRONG)
def test_too_few_replicas_stop_only_the_writes_of_a_topic_with_acks_all(setting):
    result = result_of(f"{CLICKS}set topic.clicks.min_isr=2; set {setting}; at 2s kill follower(clicks/0); wait 3s")
    down = result.figures["broker"].stayed_down
    stops_writes = any(entry.work is Work.WRITES and "clicks/0" in entry.shards for entry in down)
    assert stops_writes == (setting in STRONG)


@pytest.mark.slow
def test_a_single_record_with_its_own_acks_waits_for_a_dead_follower_too():
    settings = f"set topic.clicks.min_isr=1; {TIMEOUTS}"
    steps = "at 2s kill follower(clicks/0); produce clicks k v --acks 1 on app1; wait 5s"
    assert held_back(result_of(f"{CLICKS}{settings}; {steps}")) == pytest.approx(3 * SECOND, abs=SECOND)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "topic", "is_assumed"),
    [
        ("set topic.clicks.acks=1", "unreplicated-records", True),
        ("set acks=1; set topic.clicks.acks=all; set topic.orders.acks=all", "unreplicated-records", False),
        ("set topic.orders.replicas=3; set topic.orders.min_isr=2", "topic-defaults", True),
        ("set broker.client.app3.enable_idempotence=false", "duplicates", True),
    ],
)
def test_an_assumption_covers_every_topic_with_traffic(settings, topic, is_assumed):
    cluster = 'use production; set services=["broker"]; set nodes=4; set topic.clicks.traffic=1'
    result = result_of(f"{cluster}; set topic.orders.traffic=1; {settings}; kill n4 for 100ms; wait 100ms")
    assert (topic in {warning.topic for warning in result.shortfalls}) == is_assumed
