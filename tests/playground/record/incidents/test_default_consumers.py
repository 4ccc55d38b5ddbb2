"""Consumers follow Kafka's rules in a script that sets nothing about rebalances, whatever its layout."""

import pytest
from helpers.measured import SECOND, lean_scenario, lean_script, script

from algorithms.broker.topics import TopicPartition
from playground.runner.run import Run
from playground.systems.broker.lookup import client_of

pytestmark = pytest.mark.slow
BROKER = 'set services=["broker"]\n'


def test_eager_members_that_join_and_leave_cleanly_cause_no_duplicates():
    """Each finishes its batch and commits before it gives up a partition, however busy it is."""
    steps = ("load 3", "add consumer", "remove consumer", "shut down c1", "restart c1")
    _, result = lean_script(BROKER + "".join(f"{step}\nwait 2s\n" for step in steps), "nodes=3")
    (group,) = result.overview.incidents["broker"].groups
    assert group.history.rebalance_count >= 4
    assert (result.verdict, result.figures["broker"].read_twice) == ("pass", 0)


def test_a_slow_consumer_starves_no_partition():
    """It drains each fetch before it fetches again, so partitions with the same load advance at a similar rate."""
    run = Run(lean_scenario(BROKER + "set process_time=40ms\nset max.poll.records=3\nload 4\nwait 10s\n"), 1)
    next(now for now in run.go_on() if now >= 8 * SECOND)
    consumer = client_of(run.session.world, "c1", "broker").consumer
    positions = {entry.partition: entry.position for entry in consumer.consumed_view()}
    assert set(positions) == {TopicPartition("orders", number) for number in range(3)}
    assert consumer.is_busy
    assert min(positions.values()) >= max(positions.values()) / 2


def test_a_blank_line_does_not_change_the_consumers():
    header = BROKER + "set nodes=3\nset process_time=200ms\nset revoke_time=1s\nseed 1\n"
    steps = "at 2s add consumer\nwait 4s\n"
    compact, spaced = (script(header + gap + steps)[1] for gap in ("", "\n"))
    assert compact.digest == spaced.digest
    assert compact.figures["broker"].read_twice == 0
