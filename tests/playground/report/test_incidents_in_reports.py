"""The headline, the tables and the summary state what the record of incidents has."""

import pytest
from helpers.measured import MS, SECOND, flowing, lean_script, script
from msgspec.structs import replace

from playground.record.figures import Period
from playground.record.words.outages import instant
from playground.report.client_recovery import MIN_NORMAL_REQUESTS, RecoveryState
from playground.report.cost_cells import Present, cell_of
from playground.report.headline import headline
from playground.report.phases import combined_outage
from playground.report.report import report_of
from playground.report.timeline import AT_THE_END

RAFT = 'services=["raft"]'
BROKER = 'services=["broker"]'
IDLE_TOPIC = "topic create clicks --partitions 3 --replicas 2 --min-isr 2\nwait 1s\n{}kill n3 for 5s\nwait 2s\n"


def results_of(*given):
    return report_of(script(*given)[1]).results


def summary_value(results, label, service):
    (row,) = (row for row in results.summary if row.label == label)
    return row.values[service]


@pytest.mark.slow
@pytest.mark.parametrize("before", ["", "produce clicks k v\n"])
def test_the_downtime_of_a_topic_without_traffic_is_an_outage(before):
    """With two replicas and a minimum ISR of two, a partition takes no writes for as long as a replica is down."""
    _, result = lean_script(IDLE_TOPIC.format(before) + "expect outage(broker) < 3s", BROKER, "nodes=3")
    assert result.outcome == "fail"
    assert result.figures["broker"].longest_outage == pytest.approx(5 * SECOND, abs=500 * MS)
    assert "in clicks" in report_of(result).headline[0]


@pytest.mark.slow
def test_a_rarely_used_partition_of_the_workload_is_not_an_idle_topic():
    _, result = lean_script("wait 1s\nkill n3 for 2s\nwait 1s", BROKER, "workload.rate=1")
    log = result.overview.experiences["broker"].log
    assert log.counted == log.outages


def test_a_row_of_the_request_table_does_not_pair_one_outages_extent_with_anothers_length():
    long = Period(0, 5 * SECOND, 5 * SECOND, 5 * SECOND, ("a",), shard_count=6)
    short = Period(0, 4 * SECOND, 4 * SECOND, 4 * SECOND, ("b", "c"), shard_count=6)
    outage = combined_outage([short, long])
    assert (outage.length, outage.shards) == (5 * SECOND, ("a",))


@pytest.mark.slow
def test_partitions_that_were_down_for_different_times_get_a_range():
    results = results_of("wait 1s\nkill n3 n1 for 4s\nwait 2s", BROKER)
    reaction = results.steps[1].reactions["broker"]
    lengths = [interval.length for outage in reaction.incidents for interval in outage.intervals]
    worst, *_ = cell_of(reaction, "partition", Present(results.overview.until, False, False))
    assert max(lengths) > 2 * min(lengths)
    assert f"{min(lengths) / SECOND:.1f}–{max(lengths) / SECOND:.1f} s" in worst.wordings[0]


@pytest.mark.slow
def test_partitions_that_fail_at_different_times_are_no_outage_of_the_whole_broker():
    _, result = lean_script("at 2s pause n3 for 500ms\nat 2300ms isolate n2 for 1500ms\nwait 2s", BROKER, "nodes=5")
    assert not result.overview.experiences["broker"].log.wholly_down(3 * SECOND, 4 * SECOND)
    assert not headline(result).startswith("The broker was unavailable")


@pytest.mark.slow
def test_the_failure_rate_covers_only_the_time_of_the_failures():
    _, result = lean_script("wait 1s\nkill n1 n2 n3 for 4s\nwait 6s", RAFT)
    requests = result.overview.experiences["raft"].requests
    failed = [request.began for request in requests if not request.is_served]
    sent = [request for request in requests if min(failed) <= request.began <= max(failed)]
    assert f"({round(100 * len(failed) / len(sent))}% of the requests in that time)" in headline(result)


@pytest.mark.slow
def test_events_are_listed_in_order_of_their_own_times():
    results = results_of("wait 1s\nkill n2\nwait 200ms\nskew n4 +1ms\nwait 4s", BROKER)
    clock = [instant(at) for at in range(0, results.overview.until + SECOND, MS)]
    times = [entry.time for entry in results.events.entries if entry.time != AT_THE_END]
    assert times == sorted(times, key=clock.index)
    moves = [move for move in results.overview.figures["broker"].moves if move.kind == "leaders"]
    changes = [move.until for move in moves if any(hand_over.new for hand_over in move.hand_overs)]
    assert next(entry.time for entry in results.events.entries if "leads" in entry.heading) == instant(changes[0])


@pytest.mark.slow
def test_an_error_is_quoted_in_full():
    _, result = lean_script("wait 1s\nkill n1 n3\nwait 4s", BROKER)
    assert result.figures["broker"].error in flowing(result)


@pytest.mark.slow
def test_the_summary_has_the_last_failure_and_the_end_of_the_last_under_replication():
    results = results_of("wait 1s\nkill n1 n3 for 4s\nwait 2s\nkill n2 for 1s\nwait 3s", BROKER)
    failed = [request for request in results.overview.experiences["broker"].requests if not request.is_served]
    assert summary_value(results, "last failure", "broker").number == max(request.ended for request in failed)
    restored_at = max(period.until for period in results.overview.figures["broker"].shortages)
    assert restored_at > 8 * SECOND  # n2 is down until then.
    assert instant(restored_at) in summary_value(results, "replication", "broker").text


@pytest.mark.slow
def test_the_summary_counts_the_records_that_were_written_twice():
    results = results_of("wait 1s\nlose * -- * 20% for 2s\nwait 2s", BROKER, "enable.idempotence=false")
    assert "written twice" in summary_value(results, "duplicates", "broker").text


@pytest.mark.slow
def test_a_recovery_needs_normal_requests_after_it_however_long_the_run_goes_on():
    results = results_of("wait 1s\nkill leader\nwait 350ms\nload 0.01\nwait 3s", RAFT, "workload.rate=6")
    recovery = results.recoveries["raft"]
    later = [it for it in results.overview.experiences["raft"].requests if it.began > recovery.at]
    assert len(later) < MIN_NORMAL_REQUESTS
    assert recovery.state is RecoveryState.UNCONFIRMED


@pytest.mark.slow
def test_one_request_that_is_slow_by_chance_does_not_postpone_the_recovery():
    _, result = lean_script("wait 1s\nkill leader\nwait 5s", RAFT)
    expected = report_of(result).results.recoveries["raft"]
    experience = result.overview.experiences["raft"]
    *earlier, late = experience.requests[:-20]
    slowed = [*earlier, late._replace(ended=late.began + 150 * MS), *experience.requests[-20:]]
    overview = replace(result.overview, experiences={"raft": experience._replace(requests=slowed)})
    assert report_of(replace(result, overview=overview)).results.recoveries["raft"] == expected
