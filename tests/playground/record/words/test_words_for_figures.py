"""Figures as values and as sentences."""

import pytest
from helpers.measured import MS, SECOND
from msgspec.structs import replace

from playground.health.backlog import Unread
from playground.health.causes import Cause, Reason
from playground.health.phases import Phase
from playground.model.metrics import DECLARED
from playground.record.figures import CausePhase, GroupFigures, Outage, Period, ServiceFigures
from playground.record.words.labels import adds_nothing, measure_of, numbers_of, value_of, written
from playground.record.words.outages import extent_of, of_period, what_is_down
from playground.record.words.sentences import sentences_of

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


@pytest.mark.parametrize("figure", DECLARED, ids=lambda figure: figure.field)
def test_a_metric_has_its_declared_label_which_no_other_metric_has(figure):
    assert measure_of(figure.field).label == figure.label
    assert [
        other
        for other in DECLARED
        if set(other.spellings) & set(figure.spellings) and other.question != figure.question
    ] == []


def test_more_is_better_only_for_served_requests_and_recovery_work_is_labelled_after_its_name():
    assert all(measure_of(name).is_more_better for name in ("availability", "served_in_time", "throughput", "ceiling"))
    costs = ("longest_outage", "latency_p99", "lost_writes", "moved_share", "imbalance", "utilization", "copied-keys")
    assert not any(measure_of(name).is_more_better for name in costs)
    assert measure_of("copied-keys").label == "copied keys"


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
        ("", "", "", "unavailable"),
        ("ab", "", "2 of 6 ranges", "2 of 6 ranges unavailable"),
        ("", "writes", "writes only", "writes unavailable"),
        ("a", "reads", "reads from 1 of 6 ranges", "reads from 1 of 6 ranges unavailable"),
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


PERIOD = Period(SECOND, 3 * SECOND, shortest=2 * SECOND, longest=2 * SECOND)


def phase(text, since=1, until=3):
    return CausePhase(Cause(Reason.STATED, subject=text), round(since * SECOND), round(until * SECOND))


@pytest.mark.parametrize(
    ("phases", "why"),
    [
        ((), "; no server-side cause was found."),
        ((phase("A\n"),), ". Cause: A\\x0a."),
        ((phase("A", 1, 2), phase("B", 2, 3)), ". Until 2.0 s, A. After that, B."),
        ((phase("A", 2, 3),), ". From 2.0 s, A."),
        ((phase("A", 1, 1.5),), ". Until 1.5 s, A. After 1.5 s, no server-side cause was found."),
    ],
)
def test_each_cause_is_told_for_its_own_time(phases, why):
    assert sentences(periods=[replace(PERIOD, phases=phases)]) == [f"unavailable for 2 s, starting at 1.0 s{why}"]


@pytest.mark.parametrize(
    ("fields", "told"),
    [
        ({}, "unavailable for 2 s"),
        ({"is_open": True, "lasts": True}, "unavailable from 1.0 s to the end of the run"),
        ({"is_open": True, "shortest": SECOND, "longest": 1_975 * MS}, "unavailable for at least 1.9 s"),
        (
            {"shards": ("a", "b"), "shard_count": 6, "shortest": SECOND},
            "2 of 6 ranges are unavailable for 1.0 to 2.0 s",
        ),
        (
            {"shards": ("a", "b"), "shard_count": 6, "shortest": SECOND, "is_open": True},
            "2 of 6 ranges are unavailable for 1 s to at least 2 s",
        ),
        ({"shards": ("a",), "shard_count": 6, "only": "writes"}, "writes to 1 of 6 ranges are unavailable for 2 s"),
        ({"client": "c1"}, "unavailable to c1 for 2 s"),
    ],
)
def test_an_outage_is_told_with_its_extent_and_its_length(fields, told):
    period = replace(PERIOD, phases=(phase("A"),), **fields)
    assert of_period(period, "range").startswith(told)


@pytest.mark.parametrize(
    ("figures", "told"),
    [
        ({}, None),
        ({"slow": 2}, None),
        ({"slow": 2, "longest_wait": SECOND}, "2 of 10 requests are slow (up to 1 s)."),
        ({"failed": 1, "error": "no\nleader"}, '1 of 10 requests fails ("no\\x0aleader").'),
        ({"failed": 1, "error": "x" * 101}, f'1 of 10 requests fails ("{"x" * 97}...").'),
        ({"waiting": 1, "slow": 2, "failed": 4}, "4 of 10 requests fail, 1 still waits and 2 are slow."),
    ],
)
def test_requests_without_an_outage_are_counted_unless_a_few_were_a_little_slow(figures, told):
    assert sentences(**figures) == ([f"no outage, but {told}"] if told else [])


def lagging(longest, behind=None, **figures):
    groups = {"other": GroupFigures(0, None, None), "g": GroupFigures(5, longest, behind)}
    return sentences(groups=groups, unread_for=longest.length, **figures)


@pytest.mark.parametrize(
    ("until", "outage", "is_told"),
    [(3_000, None, True), (2_999, None, False), (4_000, OUTAGE, True), (3_999, OUTAGE, False)],
)
def test_a_backlog_is_told_if_a_second_of_it_lies_outside_the_outage(until, outage, is_told):
    assert len(lagging(Unread("g", "a", 2 * SECOND, until * MS, False), outage=outage)) == is_told


def test_a_backlog_is_told_for_all_the_time_in_which_the_group_was_behind():
    longest = Unread("g", "a", 2 * SECOND, 5 * SECOND, False)
    assert lagging(longest) == ['the group "g" lags from 2.0 s to 5.0 s, by up to 3 s.']
    behind = Unread("g", "a", SECOND, 9 * SECOND, True, cause="B", phases=A_THEN_B)
    assert lagging(longest, behind, at_least=("unread_for",)) == [
        'the group "g" lags from 1.0 s onward, by ≥ 3 s. Until 2.0 s, A. After that, B.'
    ]
