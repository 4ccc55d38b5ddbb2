"""Allocated tokens even out the load as Cassandra's do, and a change of members moves no other node's tokens.

The real figures come from the allocators of Cassandra 5.0.9, with 16 tokens and 3 replicas.
"""

from itertools import count
from random import Random
from statistics import median

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.placement.fixed_buckets import TOP
from algorithms.placement.ring import Member
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import differences, first_ring, placement, with_member
from playground.systems.ring.movement import shares_of

ALLOCATED = RingSettings(virtual_nodes=16, hash="murmur3", rack_repeats=True, allocate_tokens_for=3)
RANDOM = replace(ALLOCATED, allocate_tokens_for=0)
REAL_FULLEST = 103
"""The most that the fullest of 4 to 9 real nodes holds, in whole percent of the mean."""


def names(size, prefix="n"):
    return tuple(f"{prefix}{number}" for number in range(1, size + 1))


def drawn_names(size, seed):
    """Tokens follow from the names, so other names are another draw."""
    return names(size, prefix=f"host{Random(seed).randrange(10**6)}-")


def loads(members, settings):
    return shares_of(placement(members, settings), settings.n)


def fullest(nodes, settings=ALLOCATED):
    shares = loads(first_ring(nodes, settings).members, settings).values()
    return round(100 * max(shares) * len(shares) / settings.n)


@pytest.mark.parametrize("size", range(4, 10))
def test_the_fullest_node_holds_no_more_than_in_cassandra(size):
    assert fullest(names(size)) <= REAL_FULLEST < fullest(names(size), RANDOM)


@pytest.mark.parametrize("first_seed", cases(slow=[0], long=range(5, 100, 5)))
def test_that_holds_for_other_draws_but_for_a_few_points(first_seed):
    seeds = range(first_seed, first_seed + 5)
    figures = [fullest(drawn_names(size, seed)) for seed in seeds for size in range(4, 10)]
    assert median(figures) <= REAL_FULLEST
    assert max(figures) <= REAL_FULLEST + 3


@pytest.mark.parametrize("size", range(4, 9))
def test_a_join_moves_an_even_share_and_only_to_the_new_node(size):
    """From five nodes to six, Cassandra moves 17%."""
    before = first_ring(names(size), ALLOCATED).members
    after = with_member(before, Member("new"), ALLOCATED)
    moved = 0
    for span, old_owners, new_owners in differences(before, after, ALLOCATED):
        gainers = set(new_owners) - set(old_owners)
        assert gainers <= {"new"}
        moved += len(gainers) * ((span.last - span.first) % TOP)
    assert moved / (3 * TOP) == pytest.approx(1 / (size + 1), abs=0.01)


@pytest.mark.parametrize(("size", "real"), [(4, 133), (5, 167), (6, 103), (7, 120), (8, 137), (9, 103)])
def test_in_three_zones_a_node_shares_only_with_those_of_its_zone(size, real):
    assert fullest(names(size), replace(ALLOCATED, zones=("a", "b", "c"))) == pytest.approx(real, abs=4)


@pytest.mark.parametrize("zones", ["abcd", "abcde"])
def test_allocation_also_helps_with_more_zones_than_replicas(zones):
    nodes = names(2 * len(zones))
    allocated = fullest(nodes, replace(ALLOCATED, zones=tuple(zones)))
    assert allocated < fullest(nodes, replace(RANDOM, zones=tuple(zones)))


def test_a_higher_weight_adds_tokens_for_its_share_and_a_lower_one_takes_them_back():
    members = first_ring(names(8), ALLOCATED).members
    *others, last = members
    heavier = with_member(tuple(others), replace(last, weight=2.0), ALLOCATED)
    assert loads(heavier, ALLOCATED)[last.name] == pytest.approx(3 * 2 / 9, rel=0.03)
    assert with_member(tuple(others), replace(heavier[-1], weight=1.0), ALLOCATED) == members


def test_tokens_that_were_placed_by_hand_stay():
    settings = replace(ALLOCATED, virtual_nodes=2, initial_tokens=("n2=0 50",))
    ring = placement(first_ring(names(5), settings).members, settings)
    assert [ring.owner_of_range(ring.range_of(position)) for position in (0, TOP // 2)] == ["n2", "n2"]


@pytest.mark.parametrize("seed", cases(quick=range(10), long=range(10, 300)))
def test_after_any_changes_each_node_has_all_its_tokens_to_itself(seed):
    chance = Random(seed)
    settings = replace(
        ALLOCATED,
        virtual_nodes=chance.choice((1, 2, 5)),
        allocate_tokens_for=chance.randint(1, 5),
        hash=chance.choice(("murmur3", "md5", "blake2b")),
    )
    zones = "abcde"[: chance.randint(1, 5)]
    new_names = (f"n{number}" for number in count(1))
    members = ()
    for _ in range(15):
        member = Member(next(new_names), zone=chance.choice(zones))
        if members and chance.random() < 0.4:
            member = chance.choice(members)
            members = tuple(other for other in members if other is not member)
        if not (member.tokens and members and chance.random() < 0.5):
            members = with_member(members, replace(member, weight=chance.choice((0.5, 1.0, 3.0))), settings)
        ring = placement(members, settings)
        assert len(ring.bounds) == sum(map(ring.tokens_of, members))
