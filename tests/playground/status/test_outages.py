"""What counts as an outage, and how requests are counted in slices of time."""

from __future__ import annotations

import pytest

from algorithms.kv import Get
from algorithms.machine import Answer, Failed, Invoke, Ok, TimerFired
from nodes.faults import Constant
from nodes.observation import Turn
from playground.checks.histories.history import KvReading
from playground.status.outages import PATIENCE, patience_on
from playground.status.requests import MAX_BUCKETS, Requests
from playground.status.state import ServiceState
from playground.status.values import RequestCounts

MS = 1_000
OK, FAILED = Ok(None), Failed("no leader")


def observed(requests):
    """Each request is (client, began, ended, result), in ms; `ended` is None for one that stays open."""
    found = Requests(KvReading(), ServiceState, PATIENCE)
    turns = [(began, client, Invoke(began, Get("x"))) for client, began, _, _ in requests]
    turns += [(ended, client, Answer(began, result)) for client, began, ended, result in requests if ended is not None]
    for at, client, effect in sorted(turns, key=lambda each: each[0]):
        found.observe(Turn(at * MS, client, "s", TimerFired("work"), (effect,)))
    return found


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
    assert observed(requests).outages.longest(1_000 * MS) == outage * MS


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
