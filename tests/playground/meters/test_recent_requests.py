"""The latest requests of a service, as the screen needs them."""

import pytest
from helpers.measured import MS, MadeUp, feed

from algorithms.kv import Append
from algorithms.machine import Failed, Ok
from playground.health.values import RequestCounts
from playground.meters.recent import BUCKET, MAX_BUCKETS, RecentRequests
from playground.record.measured.requests import End, Request

OK = Ok(None)
FAILED = Failed("no leader")


def observed(requests):
    recent = RecentRequests(meter := MadeUp().meter())
    for request in feed(meter, requests):
        recent.add(request)
    return recent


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
    found = observed([])
    for at in range(0, (MAX_BUCKETS + 1) * BUCKET, BUCKET):
        found.add(Request("c1", at, at, End.OK))
        found.add(Request("c2", at, at + BUCKET - 1, End.OK))
    assert sum(each.ok for each in found.served(at, 100, 1_000 * MS)) == 2 * MAX_BUCKETS


def test_a_request_is_slow_from_the_patience_on():
    found = observed([("c1", 0, 99, OK), ("c2", 0, 100, OK)])
    assert found.served(150 * MS, 2, 100 * MS) == (RequestCounts(ok=1, waiting=1), RequestCounts(slow=1))


def test_a_wait_that_has_ended_before_the_slices_is_in_none():
    found = observed([("c1", 0, 150, OK), ("c1", 0, 250, OK), ("c1", 0, 350, OK)])
    assert found.served(350 * MS, 2, 100 * MS) == (RequestCounts(slow=1, waiting=1), RequestCounts(slow=1))


def test_a_blocking_request_is_counted_but_is_never_slow_and_says_nothing_about_its_client():
    found = observed([("c1", 0, 500, OK, Append("x", "y")), ("c2", 0, 510, FAILED, Append("x", "y"))])
    assert found.served(550 * MS, 2, 100 * MS) == (RequestCounts(), RequestCounts(ok=1, failed=1))
    assert (found.succeeded, found.failing(550 * MS)) == (0, [])


def test_an_abandoned_request_has_waited_but_has_not_failed():
    found = observed([])
    found.add(Request("c1", 0, 150 * MS, End.WAITING))
    assert found.served(150 * MS, 2, 100 * MS) == (RequestCounts(waiting=1), RequestCounts())
    assert found.failing(150 * MS) == []


def test_the_last_success_and_the_newest_failure_are_known_by_their_beginnings():
    found = observed([("c1", 1, 5, OK), ("c2", 2, 9, OK), ("c1", 4, 6, FAILED), ("c1", 3, 7, FAILED)])
    assert (found.succeeded, found.last_client, found.last_served, found.last_failed) == (2, "c2", 2 * MS, 4 * MS)


def test_clients_are_unserved_while_they_wait_or_have_failed_since_the_last_success_began():
    requests = [("c1", 0, 9, FAILED), ("c2", 0, 10, FAILED), ("c1", 10, 20, OK), ("c3", 30, None, OK)]
    found = observed(requests)
    assert found.unserved(1_010 * MS) == ["c2", "c3"]
    assert found.unserved(30 * MS) == ["c2", "c3"]
    assert found.unserved(1_011 * MS) == ["c3"]


def test_a_client_waits_as_long_as_its_oldest_overdue_request():
    found = observed([("c1", 0, None, OK), ("c1", 10, None, OK), ("c2", 50, None, OK), ("c3", 51, None, OK)])
    assert found.waiting(150 * MS) == {"c1": 150 * MS, "c2": 100 * MS}


def test_a_client_is_failing_for_half_a_second_unless_it_is_forgotten():
    found = observed([("c2", 0, 10, FAILED), ("c1", 0, 11, FAILED)])
    assert (found.failing(509 * MS), found.failing(510 * MS)) == (["c1", "c2"], ["c1"])
    found.forget("c1")
    assert found.failing(509 * MS) == ["c2"]


@pytest.mark.parametrize(
    ("requests", "since", "told"),
    [
        ([], 0, "0 requests are pending."),
        ([("c1", 0, None, OK)], 500, "1 request is pending."),
        ([("c1", 0, None, OK), ("c2", 0, None, OK)], 491, "2 requests are pending."),
        ([("c1", 0, None, OK)], 0, "0 of 1 request was served in the last 500 ms."),
        (
            [("c1", 0, 99, OK), ("c1", 0, 100, OK), ("c1", 0, 120, FAILED)],
            91,
            "1 of 2 requests was served in the last 400 ms.",
        ),
        (
            [("c1", 0, 1, OK), ("c1", 0, 200, OK), ("c1", 0, None, OK)],
            0,
            "2 of 3 requests were served in the last 500 ms.",
        ),
    ],
)
def test_the_tally_counts_whole_buckets_and_the_open_requests(requests, since, told):
    assert observed(requests).tally(500 * MS, since * MS) == told
