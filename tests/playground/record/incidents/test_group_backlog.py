"""A group's lag is the work that its applications have not started, and the report says what a group did not read."""

import pytest
from helpers.measured import MS, SECOND, flowing, lean_script, script

from playground.health.group_history import LaneState, Pause
from playground.record.incidents.group_record import GroupIncidentKind
from playground.record.words.groups import unread_phrases
from playground.report.strips import Strips
from playground.systems.broker.reporting.group_sentences import group_headline
from playground.systems.broker.state import backlog


def run(steps, *settings):
    header = "".join(f"set {setting}\n" for setting in ('services=["broker"]', *settings))
    _, result = script(f"{header}{steps}\n")
    return result, result.overview.incidents["broker"].groups


@pytest.mark.parametrize("batch", [1, 10, 500])
def test_a_backlog_grows_by_arrivals_minus_service_whatever_the_size_of_a_batch(batch):
    settings = ("consumers=1", "process_time=200ms", f"max.poll.records={batch}", "max.poll.interval.ms=300000")
    result, (group,) = run("wait 8s", *settings)
    first_poll = min(lane[0].since for lane in group.history.lanes.values())
    started = (8 * SECOND - first_poll) // (200 * MS)
    lag_at_end = group.history.lag.peak(range(7_900 * MS, 8 * SECOND))
    assert lag_at_end == pytest.approx(result.figures["broker"].requests - started, abs=5)


def test_a_long_backlog_keeps_its_start(monkeypatch):
    monkeypatch.setattr(backlog, "MOST_WAITS", 30)
    _, (group,) = run("wait 15s", "consumers=1", "partitions=1", "process_time=100ms", "max.poll.interval.ms=300000")
    (lag,) = group.of_kind(GroupIncidentKind.LAG)
    # At twice the service rate, a record that arrives at time t waits for as long again.
    assert lag.since < 2 * SECOND
    assert lag.lasts


def test_seeking_back_makes_the_records_lag_again_but_no_duplicates():
    result, (group,) = run(
        "wait 4s\nseek orders/0 10 on c1\nwait 3s", "consumers=1", "partitions=1", "process_time=10ms"
    )
    sent_before = result.figures["broker"].requests * 4 / 7
    replayed = group.count_records(GroupIncidentKind.REPLAY)
    assert replayed == pytest.approx(sent_before - 10, abs=12)
    assert result.figures["broker"].peak_lag == pytest.approx(replayed, abs=3)
    assert not result.figures["broker"].read_twice


def test_only_a_batch_that_is_too_long_is_blamed_on_the_poll_interval():
    _, (group,) = run(
        "wait 4s", "consumers=1", "process_time=100ms", "max.poll.records=500", "max.poll.interval.ms=40000"
    )
    (lag,) = group.of_kind(GroupIncidentKind.LAG)
    assert "process_time" in lag.wait.cause


@pytest.mark.parametrize(
    ("starts", "in_turn"), [((0, 10, 20), "1 at a time"), ((0, 1, 20), "2 at a time"), ((0, 1, 2), "")]
)
def test_pauses_that_follow_each_other_do_not_read_as_a_full_stop(starts, in_turn):
    pauses = [Pause(f"t/{at}", at * SECOND, (at + 10) * SECOND, LaneState.ABSENT, "c1", "c1") for at in starts]
    (phrase,) = unread_phrases(pauses, 3)
    assert phrase.partition("(")[2].rstrip(")") == in_turn


@pytest.mark.slow
def test_the_headline_has_new_partitions_that_had_no_consumer():
    header = (
        'use production\nset services=["broker"]\nset nodes=3\nset workload.rate=3\nset metadata.max.age.ms=15000\n'
    )
    _, result = lean_script(f"{header}wait 5s\nadd 2 partitions\nwait 20s\n")
    (group,) = result.overview.incidents["broker"].groups
    assert any("2 new partitions" in sentence for _, sentence in group_headline(group))
    _, (group,) = run("wait 1s\nkill c1\nwait 3s", "rebalance_protocol=eager")
    assert not any("new partition" in sentence for _, sentence in group_headline(group))


def test_the_headline_names_the_consumers_for_which_no_partition_is_left():
    result, _ = run("add consumer\nwait 2s", "partitions=2")
    headline, _, _ = flowing(result).partition("cluster:")
    assert "c3 is idle" in headline


def test_the_strip_of_a_group_shows_only_the_outages_of_its_own_partitions():
    topics = ("topic.logs.replicas=1", "topic.logs.min_isr=1", "topic.logs.traffic=20", "topic.logs.group=shipper")
    result, _ = run("kill n2\nwait 6s", *topics)
    strips = {line.plain.split()[0]: line.plain for line in Strips(result.overview, 80).lines()}
    assert strips["shipper"].endswith("░" * 10)
    assert strips["billing"].endswith("▇" * 10)
