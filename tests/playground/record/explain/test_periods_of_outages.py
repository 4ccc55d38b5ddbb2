"""Which intervals make one period, and to which window that belongs. Times are in ms; 100 is slow."""

import pytest
from helpers.measured import MS
from helpers.outage_histories import (
    ELECTION,
    NO_MAJORITY,
    interval,
    log_of,
    servers,
)

from playground.record.explain.periods import MOST_PERIODS, gravest_periods, periods_in
from playground.record.figures import CausePhase


def periods(*intervals, window=(0, 10_000), **fields):
    return periods_in(log_of(*intervals, **fields), window[0] * MS, window[1] * MS)


@pytest.mark.parametrize(
    ("a", "b", "are_one"),
    [
        ((0, 500), (499, 900), True),
        ((0, 500), (500, 900), False),
        ((0, 2_000), (1_000, 2_000), True),
        ((0, 2_000), (1_001, 2_000), False),
        ((0, 500), (0, 2_500), True),
        ((0, 500), (0, 2_501), False),
        ((0, 3_000), (0, 6_000), True),
        ((0, 3_000), (0, 6_001), False),
    ],
)
def test_shards_share_a_period_if_they_overlap_begin_within_a_second_and_last_about_as_long(a, b, are_one):
    found = periods(interval("a", *a), interval("b", *b))
    assert ["".join(each.shards) for each in found] == (["ab"] if are_one else ["a", "b"])


@pytest.mark.parametrize(("since", "shards"), [(0, ["a", "b"]), (1, ["ab"])])
def test_shards_with_different_reasons_are_apart_only_in_the_window_in_which_they_go_down(since, shards):
    looks = {0: servers(down_for_writes={"a": ELECTION, "b": NO_MAJORITY})}
    found = periods(interval("a", 0, 500), interval("b", 0, 500), looks=looks, window=(since, 900))
    assert ["".join(each.shards) for each in found] == shards


@pytest.mark.parametrize(
    ("writes", "reads", "are_one"),
    [
        (4_000, 3_000, True),
        (4_000, 2_999, False),
        (800, 500, True),
        (800, 499, False),
        (400, 200, True),
        (400, 199, False),
    ],
)
def test_reads_and_writes_share_a_period_if_they_are_down_for_nearly_the_same_time(writes, reads, are_one):
    found = periods(interval("a", 0, writes), interval("a", 0, reads, is_read=True), sent=[False, True])
    assert [each.only for each in found] == ([""] if are_one else ["reads", "writes"])


def test_reads_go_with_their_writes_even_if_they_have_another_reason():
    looks = {0: servers("a", down_for_reads={"a": NO_MAJORITY})}
    assert (
        len(periods(interval("a", 0, 500), interval("a", 0, 500, is_read=True), sent=[False, True], looks=looks)) == 1
    )


def test_no_kind_is_named_if_clients_send_only_one():
    assert [each.only for each in periods(interval("a", 0, 500))] == [""]


@pytest.mark.parametrize(
    ("until", "is_open", "lasts"), [(9_000, True, True), (8_999, True, False), (10_000, False, False)]
)
def test_a_period_lasts_if_it_was_open_in_the_last_second(until, is_open, lasts):
    assert [each.lasts for each in periods(interval("a", 0, until, is_open=is_open))] == [lasts]


@pytest.mark.parametrize(
    ("looks", "onset"),
    [
        ({300: servers("a")}, 300),
        ({0: servers("a"), 300: servers(isolated=["c1"])}, 300),
        ({500: servers("a")}, 99),
    ],
)
def test_an_outage_belongs_to_the_window_of_its_early_cause_or_else_to_that_in_which_it_became_slow(looks, onset):
    windows = (0, onset), (onset, onset + 1), (onset + 1, 900), (900, 1_000)
    found = [periods(interval("a", 0, 900), looks=looks, window=each) for each in windows]
    assert [[each.is_earlier for each in own] for own in found] == [[], [False], [True], []]


@pytest.mark.parametrize("window", [(200, 600), (300, 500)])
def test_a_period_has_only_the_causes_of_its_window_and_the_last_keeps_its_end(window):
    looks = {0: servers("a"), 200: servers("a", NO_MAJORITY), 600: servers("a")}
    (period,) = periods(interval("a", 0, 900), looks=looks, window=window)
    assert period.phases == (CausePhase(NO_MAJORITY, window[0] * MS, 600 * MS),)


def test_a_cause_that_comes_after_the_window_does_not_part_its_shards():
    found = periods(interval("a", 0, 900), interval("b", 0, 900), looks={600: servers("a")}, window=(0, 600))
    assert [each.shards for each in found] == [("a", "b")]


def test_unasked_shards_and_single_clients_have_periods_of_their_own():
    found = periods(unasked=[interval("a", 0, 2_000)], of_clients={"c2": [interval("b", 0, 2_000)]})
    assert [(each.shards, each.is_asked, each.client) for each in found] == [(("a",), False, ""), (("b",), True, "c2")]


def test_a_run_keeps_its_longest_periods_and_the_one_that_lasts():
    ended = [interval("a", 400 * number, 400 * number + 200 + number) for number in range(MOST_PERIODS)]
    last = interval("a", 9_900, 10_000, is_open=True)
    log = log_of(*ended, last, looks={0: servers("a")})
    assert [each.since for each in gravest_periods(log)] == [each.since for each in (*ended[1:], last)]
