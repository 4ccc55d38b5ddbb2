"""What is counted from a list of intervals. Times are in ms; 100 is slow."""

import pytest
from helpers.measured import MS, SHARDS
from helpers.outage_histories import (
    during,
    interval,
    log_of,
    told,
)
from msgspec.structs import replace

from playground.health.unavailability import MissingResource, Unavailability, Work
from playground.record.measured.intervals import joined, within
from playground.record.measured.summary import is_missing_from_outages, longest_of, peak_of, present_outage

BOTH_KINDS = log_of(sent=[False, True])


@pytest.mark.parametrize(
    ("since", "until", "meets"),
    [(0, 100, False), (0, 101, True), (150, 150, True), (199, 300, True), (200, 300, False)],
)
def test_an_interval_does_not_meet_a_time_that_it_only_touches(since, until, meets):
    assert interval("a", 100, 200).meets(since * MS, until * MS) == meets


def test_a_window_cuts_intervals_and_leaves_open_those_that_outlast_it():
    intervals = interval("a", 0, 100), interval("b", 0, 500), interval("c", 200, 501)
    assert within(intervals, 100 * MS, 500 * MS) == [interval("b", 100, 500), interval("c", 200, 500, is_open=True)]


def test_times_with_less_than_the_pause_between_them_are_one():
    assert joined([range(14, 20), range(10), range(2, 3), range(25, 30)], pause=5) == [range(20), range(25, 30)]


def test_a_service_is_wholly_down_while_each_kind_of_each_shard_is():
    intervals = [interval(shard, 0, 500) for shard in SHARDS] + [
        interval(shard, 100, 300, is_read=True) for shard in SHARDS
    ]
    assert log_of(*intervals, sent=[False, True]).wholly_down(0, 900 * MS) == [during(100, 300)]


@pytest.mark.parametrize(
    ("is_a_open", "is_b_open", "shards"), [(True, True, "ab"), (True, False, "a"), (False, True, "a")]
)
def test_a_shard_that_was_last_asked_earlier_shares_the_longest_outage_if_neither_has_ended(
    is_a_open, is_b_open, shards
):
    intervals = interval("a", 0, 900, is_open=is_a_open), interval("b", 0, 800, is_open=is_b_open)
    assert told(longest_of(intervals, log_of())) == (0, 900, shards)


@pytest.mark.parametrize(("log", "only"), [(log_of(), ""), (BOTH_KINDS, "writes")])
def test_a_kind_is_named_only_if_clients_send_the_other_too(log, only):
    down = [interval("a", 0, 900, is_open=True)]
    assert {longest_of(down, log).only, peak_of(down, log).only, present_outage(down, log.kinds).only} == {only}


@pytest.mark.parametrize(("reads", "only"), [(249, "writes"), (250, "")])
def test_the_peak_is_of_one_kind_if_the_other_was_down_for_less_than_a_quarter_as_long(reads, only):
    assert peak_of([interval("a", 0, 1_000), interval("a", 0, reads, is_read=True)], BOTH_KINDS).only == only


@pytest.mark.parametrize(("since", "varies"), [(200, False), (201, True)])
def test_the_peak_varies_if_fewer_shards_were_down_for_more_than_two_slow_requests(since, varies):
    assert peak_of([interval("a", 0, 900), interval("b", since, 900)], log_of()).varies == varies


@pytest.mark.parametrize(
    ("changes", "is_new"),
    [
        ({}, True),
        ({"until": 999 * MS}, False),
        ({"lack": MissingResource.NOTHING}, False),
        ({"work": Work.READS}, True),
        ({"work": Work.WRITES}, False),
        ({"work": Work.WRITES, "has_fenced_leader": True}, True),
    ],
)
def test_a_stoppage_adds_to_the_outages_if_it_lasts_and_no_request_can_show_it(changes, is_new):
    stoppage = Unavailability(Work.COMMITS, MissingResource.LEADER, "", until=1_000 * MS)
    assert is_missing_from_outages(replace(stoppage, **changes), log_of()) == is_new
