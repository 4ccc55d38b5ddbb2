"""A cluster that sets nothing about them follows Kafka's rules on the minimum ISR and on retention."""

import pytest
from helpers.measured import script, toml
from helpers.scripted import broken

pytestmark = pytest.mark.slow

THREE_BROKERS = """
[cluster]
services = ["broker"]
nodes = 4
clients = 2
broker.controllers = 1
broker.separate_controllers = true
"""


@pytest.mark.parametrize(("setting", "consumed"), [("", 0), ("broker.strict_min_isr = false", 1)])
def test_a_record_is_not_readable_below_the_minimum_isr(setting, consumed):
    steps = f"""
        wait until controller(broker) within 3s
        wait 1s
        topic create orders --replicas 3 --min-isr 2
        wait 500ms
        consume orders on c2
        kill partition-follower(orders/0)
        wait 2s
        kill partition-follower(orders/0)
        wait 2s
        produce orders k v --acks 1 on c1
        wait 1s
        expect consumed(c2) == {consumed}
    """
    assert broken(toml(steps, THREE_BROKERS + setting)) == []


def test_the_last_records_of_an_idle_topic_do_not_outlive_their_retention():
    lines = ("set retention.ms=1000", "wait 1s", "load 0.0001", "wait 3s", "consume orders/0 --offset 0 on c3 refused")
    _, result = script("\n".join(('set services=["broker"]', *lines)))
    assert result.verdict == "pass"
