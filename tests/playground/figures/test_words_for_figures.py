"""Figures as values and as sentences."""

import pytest
from helpers.measured import MS, SECOND
from msgspec.structs import replace

from playground.figures.measures import DETAILS, MEASURES, adds_nothing, measure_of, numbers_of, value_of, written
from playground.figures.record import GroupFigures, Outage, ServiceFigures
from playground.figures.wording import extent_of, sentences_of, what_is_down
from playground.status.backlog import Unread
from playground.status.phases import Phase

CALM = ServiceFigures(
    requests=10,
    served=10,
    availability=100,
    longest_outage=0,
    latency_p50=2 * MS,
    latency_p99=9 * MS,
    shard_noun="range",
)
OUTAGE = Outage(SECOND, 3 * SECOND)
A_THEN_B = (Phase("A", SECOND, 2 * SECOND), Phase("B", 2 * SECOND, 3 * SECOND))


def sentences(**figures):
    return [each.removeprefix("db: ") for each in sentences_of("db", replace(CALM, **figures))]


@pytest.mark.parametrize(
    ("name", "value", "text"),
    [
        ("availability", 100, "100%"),
        ("availability", 99.999, "99%"),
        ("availability", 99.6, "99%"),
        ("availability", 0, "0%"),
        ("availability", None, "-"),
        ("longest_outage", 0, "none"),
        ("longest_outage", 1, "1 ms"),
        ("longest_full_outage", 0, "none"),
        ("longest_wait", 1_500 * MS, "1.5 s"),
        ("unread_for", 0, "none"),
        ("latency_p50", 2 * MS, "2 ms"),
        ("latency_p99", 2 * SECOND, "2 s"),
        ("lost_writes", 0, "0"),
        ("stale_reads", 1_234, "1,234"),
        ("peak_lag", 1_234, "1,234"),
        ("copied-keys", 1_234, "1,234"),
    ],
)
def test_a_value_never_looks_better_than_it_is_and_an_unmeasured_one_is_no_zero(name, value, text):
    assert written(name, value) == text


def test_only_a_lower_bound_has_its_sign():
    figures = replace(CALM, at_least=("latency_p99", "lost_writes"))
    assert [value_of(figures, each) for each in ("latency_p50", "latency_p99", "lost_writes")] == [
        "2 ms",
        "≥ 9 ms",
        "-",
    ]


def test_each_figure_is_labelled_after_its_name_and_only_more_served_is_better():
    labels = {"availability": "served", "served_in_time": "served in 1 s", "outage_count": "outages"}
    for name in (*MEASURES, *DETAILS, "copied-keys"):
        label = labels.get(name, name.replace("_", " ").replace("-", " "))
        assert (measure_of(name).label, measure_of(name).is_more_better) == (label, label.startswith("served"))


@pytest.mark.parametrize(
    ("name", "numbers", "is_needless"),
    [
        ("outage_count", {"outage_count": 1, "longest_outage": 4, "total_outage": 9}, True),
        ("outage_count", {"outage_count": 3, "longest_outage": 4, "total_outage": 5}, True),
        ("total_outage", {"outage_count": 2, "longest_outage": 4, "total_outage": 6}, False),
        ("served_in_time", {"availability": 72.9, "served_in_time": 72.1}, True),
        ("served_in_time", {"availability": 100, "served_in_time": 99.9}, False),
        ("never_read", {"never_read": 0}, True),
        ("read_twice", {"read_twice": 1}, False),
        ("lost_writes", {"lost_writes": 0}, False),
    ],
)
def test_a_figure_needs_no_row_if_the_others_say_the_same(name, numbers, is_needless):
    assert adds_nothing(numbers, name) == is_needless


def test_the_numbers_are_the_measures_that_were_taken_and_the_work_of_recovery():
    assert numbers_of(replace(CALM, recovery={"hints": 0}, longest_wait=5)) == {
        "stayed_down_for": 0,
        "availability": 100,
        "longest_outage": 0,
        "latency_p50": 2 * MS,
        "latency_p99": 9 * MS,
        "hints": 0,
    }


@pytest.mark.parametrize(
    ("shards", "only", "extent", "down"),
    [
        ("", "", "", "down"),
        ("ab", "", "2 of 6 ranges", "2 of 6 ranges down"),
        ("", "writes", "writes only", "writes down"),
        ("a", "reads", "reads to 1 of 6 ranges", "reads to 1 of 6 ranges down"),
    ],
)
def test_the_extent_of_an_outage(shards, only, extent, down):
    outage = replace(OUTAGE, shards=tuple(shards), shard_count=6, only=only)
    assert (extent_of(outage, "range"), what_is_down(outage, "range")) == (extent, down)
    assert outage.is_partial == bool(extent)


@pytest.mark.parametrize(("since", "until", "shared"), [(0, 9, 2), (2, 9, 1), (0, 2, 1), (3, 9, 0), (5, 9, 0)])
def test_the_overlap_of_an_outage_is_never_negative(since, until, shared):
    assert OUTAGE.overlap(since * SECOND, until * SECOND) == shared * SECOND


# ---------------------------------------------------------------- sentences


@pytest.mark.parametrize(
    ("outage", "error", "told"),
    [
        ({}, "", "down from 1.0 s for 2 s."),
        ({"is_open": True}, "", "down from 1.0 s on."),
        ({}, "no\nleader", 'down from 1.0 s for 2 s: clients get "no\\x0aleader".'),
        ({}, "x" * 101, f'down from 1.0 s for 2 s: clients get "{"x" * 97}...".'),
        ({"cause": "A\n"}, "timeout", "down from 1.0 s for 2 s: A\\x0a."),
        ({"cause": "A", "first_cause": "A"}, "", "down from 1.0 s for 2 s: A."),
        ({"cause": "B", "phases": A_THEN_B}, "", "down from 1.0 s for 2 s: until 2.0 s, A; then B."),
    ],
)
def test_an_outage_is_told_with_its_time_and_the_servers_cause_or_else_the_clients_error(outage, error, told):
    assert sentences(outage=replace(OUTAGE, **outage), error=error, failed=3) == [told]


def test_two_outages_are_told_in_the_order_of_time():
    longest = Outage(5 * SECOND, 9 * SECOND, shards=("a",), shard_count=6)
    assert sentences(outage=longest, wider_outage=replace(OUTAGE, cause="A")) == [
        "down from 1.0 s for 2 s: A.",
        "1 of 6 ranges down from 5.0 s for 4 s.",
    ]


def test_two_outages_with_one_cause_share_a_sentence():
    longest = Outage(0, 9 * SECOND, shards=("a",), shard_count=6, cause="A")
    assert sentences(outage=longest, wider_outage=replace(OUTAGE, cause="A")) == [
        "1 of 6 ranges down from 0.0 s for 9 s, and all from 1.0 s for 2 s: A."
    ]


@pytest.mark.parametrize(
    ("figures", "told"),
    [
        ({}, None),
        ({"slow": 2}, None),
        ({"hindrance": "n1 is slow"}, None),
        ({"slow": 2, "hindrance": "n1 is slow"}, "2 requests were slow: n1 is slow."),
        ({"failed": 1, "error": "no"}, '1 request failed: clients get "no".'),
        ({"waiting": 1}, "1 request was not answered."),
        ({"waiting": 1, "slow": 2, "failed": 4}, "3 requests were slow and 4 failed."),
    ],
)
def test_trouble_without_an_outage_is_told_unless_requests_were_only_slow_for_no_known_reason(figures, told):
    assert sentences(**figures) == ([f"no outage, but {told}"] if told else [])


def test_a_client_that_was_cut_off_explains_the_failures():
    cut_off = {"c1": replace(OUTAGE, cause="A"), "c2": replace(OUTAGE, only="writes")}
    assert sentences(cut_off=cut_off, failed=3) == [
        "c1 unserved from 1.0 s for 2 s: A.",
        "c2 unserved (writes only) from 1.0 s for 2 s.",
    ]


def lagging(longest, behind=None, **figures):
    groups = {"other": GroupFigures(0, None, None), "g": GroupFigures(5, longest, behind)}
    return sentences(groups=groups, unread_for=longest.length, **figures)


@pytest.mark.parametrize(
    ("until", "outage", "is_told"),
    [(3_000, None, True), (2_999, None, False), (4_000, OUTAGE, True), (3_999, OUTAGE, False)],
)
def test_a_backlog_is_told_if_a_second_of_it_lies_outside_the_outage(until, outage, is_told):
    assert len(lagging(Unread("g", "a", 2 * SECOND, until * MS, False), outage=outage)) == bool(outage) + is_told


def test_a_backlog_is_told_for_all_the_time_in_which_the_group_was_behind():
    longest = Unread("g", "a", 2 * SECOND, 5 * SECOND, False)
    assert lagging(longest) == ['the group "g" is behind from 2.0 s to 5.0 s, by up to 3 s.']
    behind = Unread("g", "a", SECOND, 9 * SECOND, True, cause="B", phases=A_THEN_B)
    assert lagging(longest, behind, at_least=("unread_for",)) == [
        'the group "g" is behind from 1.0 s on, by ≥ 3 s: until 2.0 s, A; then B.'
    ]


def test_a_brief_account_gives_the_cause_that_it_has_left_out_with_an_ended_outage():
    ended = Outage(4 * SECOND, 5 * SECOND, cause="B")
    lasting = Outage(6 * SECOND, 7 * SECOND, is_open=True, cause="B")
    figures = replace(CALM, outage=replace(OUTAGE, cause="A"), further_outages=(ended, lasting))
    first, _, last = sentences_of("db", figures)
    assert last == "db: also down from 6.0 s on, for the same reason."
    assert list(sentences_of("db", figures, is_brief=True)) == [first, "db: also down from 6.0 s on: B."]
