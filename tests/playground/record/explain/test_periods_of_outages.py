"""Which intervals make one period. Times are in ms; 100 is slow."""

import pytest
from helpers.measured import MS
from helpers.outage_histories import (
    ELECTION,
    NO_MAJORITY,
    interval,
    log_of,
    servers,
)

from playground.record.explain.periods import MOST_PERIODS, gravest_periods, groups_in


def periods(*intervals, struck_at=(), **fields):
    log = log_of(*intervals, **fields)
    context = log.context._replace(struck_at=[at * MS for at in struck_at])
    return [group.period for group in groups_in(log._replace(context=context))]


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


@pytest.mark.parametrize(
    ("struck_at", "shards"),
    [
        pytest.param([1_000], ["ab"], id="one fault"),
        pytest.param([1_000, 1_300], ["a", "b"], id="a new fault"),
        pytest.param([1_000, 1_200], ["ab"], id="a fault without effect"),
    ],
)
def test_a_new_fault_starts_a_new_period(struck_at, shards):
    looks = {1_000: servers("a"), 1_300: servers("ab")}
    found = periods(interval("a", 1_000, 3_000), interval("b", 1_300, 3_000), looks=looks, struck_at=struck_at)
    assert ["".join(period.shards) for period in found] == shards


def test_a_shard_that_a_later_fault_keeps_down_has_its_own_period():
    looks = {1_000: servers("ab"), 1_200: servers(down_for_writes={"a": ELECTION, "b": NO_MAJORITY})}
    found = periods(interval("a", 1_000, 2_000), interval("b", 1_000, 3_000), looks=looks, struck_at=[1_000, 1_200])
    assert [period.shards for period in found] == [("a",), ("b",)]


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
    assert [each.only for each in found] == ([""] if are_one else ["writes", "reads"])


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


def test_unasked_shards_and_single_clients_have_periods_of_their_own():
    found = periods(unasked=[interval("a", 0, 2_000)], of_clients={"c2": [interval("b", 0, 2_000)]})
    assert [(each.shards, each.is_asked, each.client) for each in found] == [(("a",), False, ""), (("b",), True, "c2")]


def test_a_run_keeps_its_longest_periods_and_the_one_that_lasts():
    ended = [interval("a", 400 * number, 400 * number + 200 + number) for number in range(MOST_PERIODS)]
    last = interval("a", 9_900, 10_000, is_open=True)
    log = log_of(*ended, last, looks={0: servers("a")})
    assert [each.since for each in gravest_periods(log)] == [each.since for each in (*ended[1:], last)]
