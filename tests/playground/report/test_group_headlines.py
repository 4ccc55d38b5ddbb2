"""A report answers an operator's questions about a consumer group as Kafka's behaviour or queueing theory does."""

import pytest
from helpers.measured import MS, SECOND, flowing, script

from playground.health.group_history import Coordinator, GroupHistory, LaneState, Pause, Rebalance, Stretch
from playground.health.holdings import Held, Shares
from playground.io.errors import BadInput
from playground.record.incidents.group_record import GroupIncident, GroupIncidentKind, GroupRecord
from playground.record.words.groups import unread_phrases
from playground.record.words.moves import has_spare_consumers
from playground.record.words.outages import instant
from playground.report.headline import headline
from playground.report.lanes import window_of
from playground.systems.broker.narration.lag import CLAUSES
from playground.systems.broker.reporting.group_incidents import EPISODE_BREAK
from playground.systems.broker.reporting.group_sentences import group_headline
from playground.text.phrases import at_least

SHORT_RETENTION = ("retention.ms=1000", "segment.ms=500", "log.retention.check.interval.ms=500")


def run(steps, *settings):
    header = "".join(f"set {setting}\n" for setting in ('services=["broker"]', "nodes=3", *settings))
    _, result = script(f"use production\n{header}{steps}\n")
    return result, result.overview.incidents["broker"].groups


def record_of(*pauses, coordinators=(), rebalances=()):
    lanes = {pause.partition: [Stretch(0, LaneState.READ, "c1")] for pause in pauses}
    history = GroupHistory("g", coordinators, rebalances, lanes=lanes, formed_at=0)
    incidents = [
        GroupIncident("g", GroupIncidentKind.INTERRUPTION, pause.since, pause.until, False, None, [pause])
        for pause in pauses
    ]
    return GroupRecord(history, incidents, (), 60 * SECOND)


def pause(since, length, partition="t/0"):
    return Pause(partition, since, since + length, LaneState.UNOWNED, "c1", "c1")


def test_deleted_records_count_as_lag_until_the_consumer_resets_its_position():
    result, (group,) = run("wait 1s\npause c1 c2 for 6s\nwait 1s", "auto.offset.reset=earliest", *SHORT_RETENTION)
    figures = result.figures["broker"]
    assert figures.never_read
    assert figures.peak_lag == pytest.approx(figures.requests * 6 / 8, rel=0.15)
    assert figures.unread_for == pytest.approx(6 * SECOND, abs=300 * MS)
    lags = [group.history.lag.peak(range(at, at + 100 * MS)) for at in range(SECOND, 7 * SECOND, 500 * MS)]
    assert lags == sorted(lags)
    assert not figures.groups["billing"].is_behind


@pytest.mark.parametrize("step", ["group audit add c2", "seek orders/0 0 on c1"])
def test_records_that_were_deleted_before_a_group_asked_for_them_are_no_lag(step):
    settings = ("partitions=1", "consumers=1", "auto.offset.reset=earliest", "group.initial.rebalance.delay.ms=0")
    result, _ = run(f"wait 8s\n{step}\nwait 1s", *settings, *SHORT_RETENTION)
    figures = result.figures["broker"]
    assert figures.peak_lag < figures.requests / 3


@pytest.mark.parametrize("consumers", [2, 6])
def test_a_hot_partition_is_named_and_more_consumers_do_not_drain_it(consumers):
    settings = ("workload.broker.keys=1", "traffic=40", "process_time=50ms", f"consumers={consumers}")
    result, _ = run("wait 5s", *settings)
    figures = result.figures["broker"]
    assert figures.peak_lag == pytest.approx(figures.requests - 5 * SECOND // (50 * MS), abs=10)
    assert figures.unread.hot_share == 100
    assert figures.unread.shard in figures.unread.cause
    assert figures.unread.shard in headline(result)
    assert f"at least {at_least(figures.unread_for)}" in headline(result)
    assert "almost no effect" not in flowing(result)


@pytest.mark.parametrize("keys", [3, 240])
def test_no_partition_is_hot_if_more_consumers_would_drain_the_lag(keys):
    result, _ = run("wait 5s", f"workload.broker.keys={keys}", "traffic=45", "process_time=40ms", "consumers=1")
    figures = result.figures["broker"]
    assert figures.groups["billing"].is_behind
    assert not figures.unread.hot_share


@pytest.mark.parametrize(
    ("counts", "widest_topic", "is_spare"),
    [((1, 1, 0), 0, True), ((3, 3, 0), 0, False), ((2, 0, 0), 0, False), ((2, 2, 0), 2, True), ((3, 3, 0), 3, False)],
)
def test_a_consumer_is_idle_only_if_a_finished_rebalance_would_leave_it_so(counts, widest_topic, is_spare):
    shares = Shares(Held.PARTITIONS, dict(zip(("c1", "c2", "c3"), counts, strict=True)), widest_topic=widest_topic)
    assert has_spare_consumers(shares) == is_spare


def test_a_rebalance_that_waits_for_a_batch_is_reported_as_unfinished():
    result, (group,) = run("wait 4s\nadd consumer\nwait 1s", "process_time=300ms")
    assert group.rebalancing_since == pytest.approx(4 * SECOND, abs=100 * MS)
    assert instant(group.rebalancing_since) in headline(result)
    assert group.until in window_of([group])
    assert "idle" not in flowing(result)


@pytest.mark.parametrize(("gap", "is_one"), [(EPISODE_BREAK // 2, True), (2 * EPISODE_BREAK, False)])
def test_the_headline_joins_the_pauses_that_the_record_joins(gap, is_one):
    ((_, sentence),) = group_headline(record_of(pause(SECOND, SECOND), pause(2 * SECOND + gap, SECOND)))
    assert ("2 s in total" in sentence) == is_one
    assert ("2 interruptions" in sentence) != is_one


def test_only_a_sum_of_pauses_is_a_total():
    pauses = [pause(0, SECOND), pause(2 * SECOND, SECOND), pause(0, 10 * MS, "t/1")]
    summed, single = unread_phrases(pauses, 2, marks_sums=True)
    assert "in total" in summed
    assert "in total" not in single


@pytest.mark.slow
def test_the_coordinator_fails_over_without_a_rebalance():
    """The new coordinator loads the group from the offsets topic, well within the members' session timeout."""
    result, (group,) = run("wait 1s\nkill coordinator(billing)\nwait 15s")
    (takeover,) = group.history.takeovers
    assert f"from {takeover.old} to {takeover.new} at {instant(takeover.at)}, without a rebalance" in headline(result)


@pytest.mark.parametrize(
    ("since", "until", "outcome"), [(1, 2, "without"), (4, 6, "during"), (4, None, "during"), (8, 9, "8.0 s")]
)
def test_a_coordinator_move_is_related_to_the_rebalances(since, until, outcome):
    coordinators = [Coordinator(0, "n1"), Coordinator(5 * SECOND, "n2")]
    rebalance = Rebalance(since * SECOND, until and until * SECOND)
    *_, (_, sentence) = group_headline(record_of(coordinators=coordinators, rebalances=[rebalance]))
    assert outcome in sentence


@pytest.mark.slow
def test_an_isolated_consumer_is_not_summed_up_by_the_brief_rebalance_that_replaces_it():
    result, (group,) = run("wait 1s\nisolate c1\nwait 12s", "session.timeout.ms=6000")
    assert 0 < group.longest_unread < 100 * MS
    assert result.figures["broker"].unread_for > 3 * SECOND
    assert "unread" not in headline(result)
    assert "session timeout" in headline(result)


def test_the_effect_of_a_request_is_listed_after_it():
    result, _ = run("wait 2s\nseek orders/0 0 on c1\nwait 1s")
    report = flowing(result)
    assert report.rindex("seek orders/0 0") < report.index("replays")


def test_a_cause_of_lag_can_follow_the_time_until_which_it_held():
    assert not [clause for clause in CLAUSES.values() if "until" in clause]


@pytest.mark.parametrize(
    "line",
    [
        "reset-offsets billing --to-earliest",
        "reset offsets billing to earliest",
        "group billing reset offsets",
        "kafka-consumer-groups --group billing --reset-offsets --to-earliest",
        "rewind group billing",
    ],
)
def test_the_example_for_resetting_offsets_replays_records(line):
    with pytest.raises(BadInput) as error:
        run(line)
    example = str(error.value).split('"')[-2]
    _, (group,) = run(f"wait 2s\n{example}\nwait 500ms")
    assert group.count_records(GroupIncidentKind.REPLAY)


@pytest.mark.slow
def test_a_lag_that_does_not_drain_is_given_with_its_trend():
    """20 records/s arrive, and the only consumer processes 10."""
    result, (group,) = run("wait 12s", "traffic=20", "process_time=100ms", "consumers=1")
    ends = (group.until - 5 * SECOND, group.until)
    before, after = (group.history.lag.peak(range(end - SECOND, end)) for end in ends)
    assert after - before == pytest.approx(5 * (20 - 10), abs=20)
    assert f"from {before} to {after} records" in headline(result)
