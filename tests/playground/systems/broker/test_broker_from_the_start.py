"""Topics and consumers that a spec names, and a reassignment that waits for its broker."""

from collections import deque

import pytest

from playground.io.errors import BadInput
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario

pytestmark = pytest.mark.slow

TOPIC = '[cluster.broker]\ninitial_topics = ["orders"]\nnum_partitions = 6\n'
MEMBER = '[cluster.broker.client.c2]\ngroup_id = "g"\nsubscribe = ["orders"]\n'


def scenario(steps, tables):
    source = f'title = "Start"\nsteps = """\n{steps}\n"""\n[cluster]\nservices = ["broker"]\nclients = 3\n{tables}'
    return read_scenario(source, "start", "start.toml")


def failing(steps, tables):
    run = Run(scenario(steps, tables))
    deque(run.go_on(), maxlen=0)
    return {each.name: each.detail for each in run.result().checks if each.verdict != "pass"}


def test_an_initial_topic_is_created_although_a_broker_never_starts():
    assert failing("kill n5\nwait until count(isr(orders/1)) == 3 within 3s", TOPIC) == {}


def test_an_initial_topic_that_was_deleted_stays_deleted():
    steps = (
        "wait until topics(broker) == 1 within 2s\ntopic delete orders\nwait 100ms\nexpect topics(broker) == 0 for 1s"
    )
    assert failing(steps, TOPIC) == {}


def test_a_deployed_consumer_keeps_trying_until_its_topic_exists():
    assert failing("wait 3s\ntopic create orders\nwait until owned(g, c2) == 1 within 3s", MEMBER) == {}


def test_a_partition_that_a_full_poll_has_no_room_for_is_still_newly_assigned():
    """On rejoining, c2 fetches two partitions from one leader, and its first poll has room for one record."""
    produce = "\n".join(f"produce orders k v{number} --partition {number % 2 * 5}" for number in range(6))
    steps = f"""
        wait until owned(g, c2) == 6 within 3s
        {produce}
        wait until consumed(c2) == 6 within 1s
        remove consumer
        wait 50ms
        add consumer
        wait until consumed(c2) == 12 within 3s
    """
    client = '[cluster.broker.client]\nenable_auto_commit = false\nmax_poll_records = 1\nprocess_time = "10ms"\n'
    assert failing(steps, TOPIC + client + MEMBER) == {}


def test_a_reassignment_waits_for_its_broker_only_as_long_as_it_is_told_to():
    steps = "kill n5\nwait 2500ms\nreassign orders/0 n5 n1 --wait 300ms refused\nwait until refused() within 500ms"
    assert failing(steps, TOPIC) == {}


@pytest.mark.parametrize(
    ("tables", "sentence"),
    [
        ('[cluster.broker]\ninitial_topics = ["a b"]', '"a b" is not a valid topic name'),
        ('[cluster.broker.client]\nsubscribe = ["orders"]', "a client that subscribes needs a group"),
    ],
)
def test_settings_that_cannot_work_are_refused(tables, sentence):
    with pytest.raises(BadInput, match=sentence):
        scenario("wait 1s", tables)
