"""What counts as a full outage and as a latency, and how requests are counted in slices of time."""

from __future__ import annotations

import pytest
from helpers.measured import MS, feed, healthy_meter

from algorithms.machine import Failed, Ok
from nodes.faults import Constant
from playground.figures.recent import MAX_BUCKETS, RecentRequests
from playground.status.patience import patience_on
from playground.status.values import RequestCounts

OK, FAILED = Ok(None), Failed("no leader")


def figures_of(requests, now=1_000):
    feed(meter := healthy_meter(), requests)
    return meter.figures(now * MS)


def observed(requests):
    recent = RecentRequests(meter := healthy_meter())
    for request in feed(meter, requests):
        recent.add(request)
    return recent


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
    assert (patience_on(Constant(2 * MS)), patience_on(Constant(80 * MS))) == (100 * MS, 1_200 * MS)


def test_requests_count_where_they_end_and_wait_until_then():
    requests = [("c1", 0, 10, OK), ("c1", 110, 120, OK), ("c1", 130, 320, OK), ("c2", 210, 220, FAILED)]
    found = observed([*requests, ("c2", 330, None, OK), ("c1", 440, None, OK)])
    assert found.served(450 * MS, 4, 100 * MS) == (
        RequestCounts(ok=1, waiting=1),
        RequestCounts(failed=1, waiting=1),
        RequestCounts(slow=1, waiting=1),
        RequestCounts(waiting=1),
    )


def test_slices_before_the_start_are_empty():
    assert observed([("c1", 0, 10, OK)]).served(50 * MS, 3, 100 * MS) == (
        RequestCounts(),
        RequestCounts(),
        RequestCounts(ok=1),
    )


def test_old_counts_are_forgotten():
    found = observed([("c1", at * 10, at * 10 + 1, OK) for at in range(2 * MAX_BUCKETS)])
    assert sum(each.ok for each in found.served(20 * MAX_BUCKETS * MS, 100, 1_000 * MS)) == MAX_BUCKETS
