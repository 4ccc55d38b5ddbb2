"""The ring's table, its spans, and the differences between two tables."""

from __future__ import annotations

from itertools import product

from helpers.ring.change_talk import FIVE, FOUR, JOINING, LEAVING, SIX, SMALL, STEADY, members
from msgspec.structs import replace

from algorithms.placement.ring import Member
from algorithms.ring.preload import preloaded
from algorithms.ring.ranges import Moving, Unheard, Unit
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring, Span, differences, first_ring, partners, placement, span_of
from algorithms.ring.versions import live_values

QUARTER = 2**62
TOKENS = RingSettings(n=2, virtual_nodes=1, initial_tokens=("n1=0", "n2=25", "n3=50", "n4=75"))


def positions(span):
    """Those of a ring of five positions: clockwise from the one after `first`, up to `last`."""
    length = (span.last - span.first) % 5 or 5
    return {(span.first + step) % 5 for step in range(1, length + 1)}


SPANS = [Span(first, last) for first, last in product(range(5), repeat=2)]


def test_a_span_has_the_positions_after_its_first_up_to_its_last_and_may_wrap_around():
    for span in SPANS:
        assert set(filter(span.has, range(5))) == positions(span), span


def test_spans_overlap_if_they_share_a_position():
    for one, other in product(SPANS, repeat=2):
        assert one.overlaps(other) == bool(positions(one) & positions(other)), (one, other)


def test_a_range_ends_at_its_token():
    ring = placement(FOUR, TOKENS)
    assert [span_of(ring, 0), span_of(ring, 1)] == [Span(3 * QUARTER, 0), Span(0, QUARTER)]


def test_while_ranges_move_the_members_own_and_the_coming_ones_are_the_goal():
    assert [ring.goal for ring in (STEADY, JOINING, LEAVING)] == [FIVE, SIX, FOUR]
    assert JOINING.names == LEAVING.everyone == ("n1", "n2", "n3", "n4", "n5")
    assert JOINING.everyone == (*JOINING.names, "n6")


def test_the_first_table_has_the_nodes_by_name_and_in_their_zones():
    ring = first_ring(("n2", "n1"), RingSettings(zones=("n1=east", "n2=west")))
    assert ring == Ring(1, (Member("n1", 1.0, "east"), Member("n2", 1.0, "west")))


def test_modulo_placement_deals_its_buckets_to_the_nodes_in_turn():
    ring = placement(members(1, 2, 3), replace(SMALL, placement="modulo", buckets=6))
    assert [ring.preference_list_at(each, 1) for each in range(len(ring.bounds))] == [("n1",), ("n2",), ("n3",)] * 2


def test_the_differences_are_the_spans_with_other_owners_from_old_to_new():
    assert differences(FOUR, FOUR, TOKENS) == ()
    assert differences(FOUR, members(1, 2, 3), TOKENS) == (
        (Span(QUARTER, 2 * QUARTER), ("n3", "n4"), ("n3", "n1")),
        (Span(2 * QUARTER, 3 * QUARTER), ("n4", "n1"), ("n1", "n2")),
    )


def test_spans_with_the_same_change_are_joined_only_if_they_touch():
    settings = RingSettings(n=1, virtual_nodes=3, initial_tokens=("n1=0 62.5 87.5", "n2=25 50 75"))
    spans = [span for span, _, _ in differences(members(1), members(1, 2), settings)]
    assert spans == [Span(0, 2 * QUARTER), Span(5 * QUARTER // 2, 3 * QUARTER)]


def test_partners_are_the_other_nodes_that_share_a_range():
    neighbours = {"n1": ("n2", "n4"), "n2": ("n1", "n3"), "n3": ("n2", "n4"), "n4": ("n1", "n3")}
    assert partners(FOUR, TOKENS) == neighbours


def test_a_move_is_loaded_as_it_was_saved():
    units = (Unit(Span(0, 1), ("n1",), "n1"),) * 6
    moving = Moving(2, units)
    moving.held = [True, True, False, False, True, False]
    moving.unheard = (Unheard("n1", Span(0, 1), 2),)
    assert moving.saved().held == "13"
    loaded = Moving(2, units)
    loaded.load(moving.saved())
    assert (loaded.held, loaded.unheard, loaded.done) == (moving.held, moving.unheard, False)


def test_preloaded_keys_count_from_1_and_have_values_of_eight_bytes():
    assert {key: live_values(held) for key, held in preloaded(2).items()} == {"k1": ("v1......",), "k2": ("v2......",)}
