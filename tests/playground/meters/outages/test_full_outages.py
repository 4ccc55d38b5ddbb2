"""What counts as a full outage and as a latency."""

from __future__ import annotations

from collections import Counter

import pytest
from helpers.measured import MS, MadeUp, feed

from algorithms.machine import Failed, Ok
from nodes.faults import Constant
from playground.health.slow_threshold import slow_threshold_for
from playground.meters.outages.full_outages import FullOutages
from playground.record.measured.latencies import Latencies, Percentile, percentile, percentiles_of

OK, FAILED = Ok(None), Failed("no leader")


def figures_of(requests, now=1_000):
    feed(meter := MadeUp().meter(), requests)
    return meter.figures(now * MS)


@pytest.mark.parametrize(
    ("requests", "outage"),
    [
        pytest.param([("c1", 0, 10, OK), ("c1", 900, 910, OK)], 0, id="nobody asks in between"),
        pytest.param([("c1", 100, 199, OK)], 0, id="a request is nearly slow"),
        pytest.param([("c1", 100, 400, OK)], 300, id="the only request waits"),
        pytest.param([("c1", 100, None, OK)], 900, id="it still waits"),
        pytest.param([("c1", 0, 1, FAILED), ("c1", 200, 201, FAILED), ("c1", 400, 410, OK)], 410, id="all fail"),
        pytest.param([("c1", 100, 102, FAILED)], 0, id="one fails, and nobody asks again"),
        pytest.param([("c1", 0, None, OK), ("c2", 950, 960, OK)], 0, id="one is lost and the next is served"),
        pytest.param([("c1", 0, 900, FAILED), ("c1", 950, 960, OK)], 960, id="the client has waited for the lost one"),
        pytest.param([("c1", 0, 1, FAILED), ("c1", 950, 960, OK)], 0, id="it has not waited for it"),
        pytest.param(
            [("c2", 0, 5, OK), ("c1", 10, None, OK), ("c1", 20, None, OK), ("c1", 30, None, OK)],
            0,
            id="the other client has not tried",
        ),
        pytest.param([("c2", 0, 5, OK), ("c1", 10, None, OK), ("c2", 500, None, OK)], 990, id="it has tried too"),
        pytest.param([("c2", 0, 5, OK), ("c1", 10, None, OK), ("c2", 990, None, OK)], 0, id="it has only just tried"),
        pytest.param(
            [("c1", 10, None, OK), ("c1", 20, None, OK), ("c2", 500, 510, OK)], 500, id="a newcomer is served first"
        ),
    ],
)
def test_an_outage_lasts_from_the_first_request_in_vain_to_the_next_success(requests, outage):
    figures = figures_of(requests)
    assert figures.longest_outage == figures.longest_full_outage == outage * MS


def test_an_outage_ends_with_its_last_failure_if_nobody_asks_for_an_hour():
    assert figures_of([("c1", 0, 500, FAILED), ("c1", 3_600_000, 3_600_010, OK)], 3_600_010).longest_outage == 500 * MS


@pytest.mark.parametrize(
    ("last", "p99", "is_lower_bound"),
    [
        pytest.param(("c1", 100, 400, OK), 300, False, id="it is answered late"),
        pytest.param(("c1", 100, 400, FAILED), 300, True, id="it fails after a wait"),
        pytest.param(("c1", 100, None, OK), 900, True, id="it still waits"),
        pytest.param(("c1", 100, 101, FAILED), 10, False, id="it is refused at once"),
        pytest.param(("c1", 999, None, OK), 10, False, id="it has only just begun"),
    ],
)
def test_a_request_enters_the_latency_with_the_time_that_it_has_waited(last, p99, is_lower_bound):
    figures = figures_of([("c1", 0, 10, OK), ("c1", 20, 30, OK), last])
    assert (figures.latency_p99, "latency_p99" in figures.at_least) == (p99 * MS, is_lower_bound)
    assert (figures.latency_p50, "latency_p50" in figures.at_least) == (10 * MS, False)


def test_failed_requests_are_told_from_waiting_ones():
    figures = figures_of([("c1", 0, 10, OK), ("c1", 20, 30, FAILED), ("c1", 40, None, OK), ("c1", 50, None, OK)])
    assert (figures.requests, figures.served, figures.failed, figures.waiting) == (4, 1, 1, 2)


def test_a_slow_network_gets_more_patience():
    assert (slow_threshold_for(Constant(2 * MS)), slow_threshold_for(Constant(80 * MS))) == (100 * MS, 1_200 * MS)


@pytest.mark.parametrize(
    ("requests", "now", "outage"),
    [
        pytest.param([("c1", 0, 100, OK)], 100, 100, id="a success is just slow"),
        pytest.param([("c1", 0, None, OK)], 100, 100, id="a wait is just slow"),
        pytest.param([("c1", 0, None, OK), ("c1", 1, None, OK), ("c1", 90, 99, OK)], 99, 0, id="it is too short"),
        pytest.param([("c1", 0, 100, FAILED), ("c1", 200, 201, OK)], 300, 201, id="a failure is just slow"),
        pytest.param([("c1", 0, 99, FAILED), ("c1", 200, 201, OK)], 300, 0, id="a failure is nearly slow"),
        pytest.param([("c1", 0, None, OK), ("c1", 50, 200, OK)], 200, 200, id="the very next request waits"),
        pytest.param([("c1", 0, 10, OK), ("c1", 0, 300, OK)], 300, 0, id="a straggler follows a success"),
        pytest.param([("c2", 0, 1, OK), ("c1", 10, 210, OK)], 300, 200, id="a success has waited, whoever else asks"),
        pytest.param(
            [("c2", 0, 1, OK), ("c1", 10, None, OK), ("c1", 20, None, OK), ("c2", 200, 201, OK)],
            300,
            0,
            id="the other client is served at once",
        ),
        pytest.param([("c2", 0, 1, OK), ("c1", 10, None, OK), ("c2", 150, None, OK)], 200, 190, id="half a patience"),
        pytest.param([("c2", 0, 1, OK), ("c1", 10, None, OK), ("c2", 151, None, OK)], 200, 0, id="a little less"),
        pytest.param([("c2", 0, 1, OK), ("c1", 10, None, OK)], 1_001, 0, id="the other client may still ask"),
        pytest.param([("c2", 0, 1, OK), ("c1", 10, None, OK)], 1_002, 992, id="the other client is gone"),
        pytest.param([("c1", 0, None, OK), ("c2", 100, None, OK)], 120, 120, id="a newcomer cannot undo it"),
        pytest.param([("c1", 0, None, OK), ("c2", 99, None, OK)], 120, 0, id="it came just in time"),
        pytest.param([("c1", 0, 200, FAILED), ("c1", 1_200, 1_201, OK)], 1_300, 1_201, id="a pause of a second"),
        pytest.param([("c1", 0, 200, FAILED), ("c1", 1_201, 1_202, OK)], 1_300, 200, id="a longer pause"),
        pytest.param([("c1", 0, None, OK), ("c1", 2_000, None, OK)], 2_100, 2_100, id="a wait is no pause"),
        pytest.param([("c1", 0, 300, OK), ("c1", 400, 600, OK), ("c1", 700, None, OK)], 850, 300, id="the longest"),
    ],
)
def test_a_full_outage_at_its_edges(requests, now, outage):
    assert figures_of(requests, now).longest_full_outage == outage * MS


def test_a_stretch_is_no_outage_before_the_patience_is_over_even_if_the_servers_are_down():
    full = FullOutages()
    full.begin("c1", 0)
    full.confirm()
    assert (full.longest(99 * MS), full.longest(100 * MS)) == (0, 100 * MS)


def test_each_stretch_without_a_success_is_judged_by_itself():
    full = FullOutages()
    full.begin("c1", 0)
    full.confirm()
    full.end("c1", 0, 200 * MS, is_served=False)
    full.begin("c2", 300 * MS)
    assert full.end("c2", 300 * MS, 301 * MS, is_served=True) == range(301 * MS)
    full.begin("c1", 400 * MS)
    assert (full.asked, full.unserved) == (1, ["c1"])
    assert not full.present(600 * MS)
    full.confirm()
    assert full.present(600 * MS) == range(400 * MS, 600 * MS)
    full.begin("c1", 600 * MS)
    assert not full.end("c1", 600 * MS, 601 * MS, is_served=True)


@pytest.mark.parametrize(("regulars", "is_outage"), [((), False), (("c1",), True), (("c3",), False)])
def test_a_client_that_has_carried_one_command_does_not_hide_the_outage_of_the_regulars(regulars, is_outage):
    full = FullOutages(regulars=regulars)
    full.begin("c2", 0)
    full.end("c2", 0, MS, is_served=True)
    full.begin("c1", 10 * MS)
    assert bool(full.present(500 * MS)) == is_outage


def test_an_outage_that_nobody_asks_about_is_no_longer_present_but_stays_unfinished():
    full = FullOutages()
    full.begin("c2", 0)
    full.end("c2", 0, 0, is_served=True)
    full.begin("c1", 2_000 * MS)
    full.end("c1", 2_000 * MS, 2_200 * MS, is_served=False)
    outage = range(2_000 * MS, 2_200 * MS)
    assert full.present(3_200 * MS) == outage
    assert full.present(3_201 * MS) == range(0)
    assert full.unfinished(9_000 * MS) == outage
    assert (full.users(1_000 * MS), full.users(9_000 * MS)) == (["c2", "c1"], ["c1"])


# ---------------------------------------------------------------- percentiles


@pytest.mark.parametrize(("percent", "value"), [(0, 0), (49.9, 99), (50, 100), (99, 198), (100, 199)])
def test_a_percentile_has_its_share_of_the_values_before_it(percent, value):
    assert percentile(range(200), percent) == value
    assert percentiles_of(Counter(reversed(range(200))), [percent]) == [value]


def test_equal_values_count_as_often_as_they_occur():
    assert percentiles_of(Counter({9: 1, 5: 99}), [98, 99]) == [5, 9]


def test_without_requests_there_are_no_percentiles():
    assert Latencies().percentiles([50]) is None


@pytest.mark.parametrize("unanswered", [(20, 30), (30, 20)])
def test_percentiles_are_lower_bounds_from_the_shortest_unanswered_request_on(unanswered):
    latencies = Latencies()
    for took in (10, *unanswered, 40):
        latencies.add(took, is_answered=took not in unanswered)
    assert latencies.percentiles([0, 25, 75]) == [Percentile(10, False), Percentile(20, True), Percentile(40, True)]
    assert latencies.percentiles([0], waits=[5]) == [Percentile(5, True)]
    assert latencies.percentiles([0]) == [Percentile(10, False)]
