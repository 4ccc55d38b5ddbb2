"""The fields that only users' programs read. Times are in ms; 100 is slow."""

from collections import Counter

import pytest
from helpers.measured import MS
from helpers.outage_histories import (
    ELECTION,
    NO_MAJORITY,
    OVERLOAD,
    interval,
    log_of,
    servers,
)
from msgspec.structs import replace

from playground.health.cause_words import in_words
from playground.meters.released_fields import further_than, wider_than, with_causes, with_released_fields
from playground.record.figures import Outage
from playground.record.measured.summary import summary


def filled(log, **fields):
    return with_released_fields(replace(summary(log, 0, log.until, Counter(), slow=0), **fields), log)


@pytest.mark.parametrize(
    ("looks", "main", "first", "phases"),
    [
        ({}, None, None, 0),
        ({250: servers("a")}, ELECTION, None, 0),
        ({251: servers("a")}, ELECTION, None, 1),
        ({0: servers("a"), 900: servers("a", NO_MAJORITY)}, ELECTION, None, 2),
        ({0: servers("a"), 100: servers("a", NO_MAJORITY)}, NO_MAJORITY, ELECTION, 2),
    ],
)
def test_an_outage_has_a_first_cause_and_phases_only_where_its_main_cause_leaves_something_out(
    looks, main, first, phases
):
    outage = with_causes(Outage(0, 1_000 * MS), log_of(looks=looks))
    assert (outage.cause, outage.first_cause, len(outage.phases)) == (in_words(main), in_words(first), phases)


def test_every_outage_that_is_singled_out_has_its_cause():
    intervals = interval("a", 0, 3_000), interval("b", 1_000, 2_000), interval("c", 4_000, 4_500)
    found = filled(log_of(*intervals, looks={0: servers("abc")}), client_outages={"c1": Outage(0, MS), "c2": None})
    outages = found.outage, found.wider_outage, *found.further_outages, found.client_outages["c1"]
    assert [each.cause for each in outages] == [in_words(ELECTION)] * 4
    assert found.client_outages["c2"] is None


@pytest.mark.parametrize(
    ("count", "fields"),
    [("slow", {"hindrance", "why_slow"}), ("waiting", {"hindrance", "why_slow"}), ("failed", {"why_failed"})],
)
def test_an_overload_is_the_cause_only_of_what_has_happened(count, fields):
    found = filled(log_of(looks={100: servers(overloaded={"a": OVERLOAD}), 400: servers()}), **{count: 1})
    assert {name for name in ("hindrance", "why_slow", "why_failed") if getattr(found, name)} == fields
    assert found.hindered_for == 300 * MS


@pytest.mark.parametrize(
    ("since", "until", "is_further"), [(100, 400, True), (99, 400, False), (100, 399, False), (700, 1_001, False)]
)
def test_a_further_outage_is_long_and_overlaps_neither_the_start_nor_a_known_one(since, until, is_further):
    assert len(further_than([Outage(1_000 * MS, 3_000 * MS)], log_of(interval("a", since, until)))) == is_further


def test_no_outage_is_wider_than_one_of_all_shards_even_if_more_were_added_since():
    log = log_of(interval("a", 4_000, 5_000), interval("b", 4_000, 5_000))
    assert wider_than(Outage(0, 3_000 * MS, shard_count=1), log) is None
