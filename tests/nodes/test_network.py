"""Directed links, and what they do to packets."""

from __future__ import annotations

import pytest
from helpers.toys import Word
from hypothesis import given
from hypothesis import strategies as st

from algorithms.machine import Cell
from nodes.faults import Constant, Cut, Delay, Exponential, HealLink, Hold, Lose, OfKind, Slow, Uniform
from nodes.network import Link, Network

PACKET = Word("hello")


def link() -> Link:
    return Link("a", "b", Constant(1_000), 1)


def disturbed(**disorder: float) -> Link:
    made = link()
    for name, value in disorder.items():
        setattr(made, name, value)
    made.update_plain()
    return made


@given(st.integers(0, 1_000), st.integers(0, 1_000), st.integers())
def test_a_uniform_latency_stays_in_its_range(shortest: int, span: int, seed: int) -> None:
    made = Link("a", "b", Uniform(shortest, shortest + span), seed)
    assert shortest <= made.plain_arrival_time("s", 0) <= shortest + span


def test_an_exponential_latency_has_its_floor_and_about_its_mean() -> None:
    made = Link("a", "b", Exponential(mean=1_000, floor=500), 1)
    times = []
    for _ in range(10_000):
        made.forget_packets()
        times += made.carry("s", 0, PACKET)
    assert min(times) >= 500
    assert 1_450 < sum(times) / len(times) < 1_550


@given(st.integers())
def test_a_link_keeps_order(seed: int) -> None:
    made = Link("a", "b", Uniform(0, 5_000), seed)
    dues = [made.plain_arrival_time("s", at) for at in range(0, 3_000, 100)]
    assert dues == sorted(dues)


def test_services_do_not_delay_each_other_on_a_link() -> None:
    made = disturbed(extra=9_000)
    made.carry("slow", 0, PACKET)
    made.clear_faults()
    assert made.plain_arrival_time("quick", 0) == 1_000


@given(st.integers(), st.lists(st.booleans(), max_size=20))
def test_a_packets_latency_does_not_depend_on_what_happened_to_earlier_ones(seed: int, lossy: list[bool]) -> None:
    usual, troubled = (Link("a", "b", Uniform(0, 5_000), seed) for _ in range(2))
    for loses in lossy:
        usual.plain_arrival_time("s", 0)
        troubled.loss = troubled.duplicate = 0.5 * loses
        troubled.carry("s", 0, PACKET)
    assert usual.plain_arrival_time("s", 10_000) == troubled.plain_arrival_time("s", 10_000)


def test_a_reordering_link_lets_packets_overtake() -> None:
    made = disturbed(reorder=0.5, window=5_000)
    dues = [due for at in range(0, 3_000, 100) for due in made.carry("s", at, PACKET)]
    assert dues != sorted(dues)


def test_a_lossy_link_loses_the_expected_share() -> None:
    made = disturbed(loss=0.3)
    lost = sum(isinstance(made.carry("s", 0, PACKET), str) for _ in range(1_000))
    assert 250 < lost < 350


def test_messages_of_a_kind_with_its_own_latency_are_overtaken_but_keep_their_order() -> None:
    made = link()
    made.disturb(OfKind("Word", Delay("a", "b", Constant(9_000))))
    assert [made.carry("s", at, PACKET) for at in (0, 10)] == [(9_000,), (9_010,)]
    assert made.carry("s", 20, Constant(1)) == (1_020,)


def test_what_slows_all_messages_slows_those_of_a_kind_too() -> None:
    made = link()
    made.disturb(OfKind("Word", Slow("a", "b", 300)))
    made.disturb(Slow("a", "b", 50))
    assert made.carry("s", 0, PACKET) == (1_350,)


def test_a_message_inside_another_one_is_of_its_kind() -> None:
    made = link()
    made.disturb(OfKind("Word", Lose("a", "b", 1.0)))
    assert made.carry("s", 0, Cell("x", PACKET)) == "lost in transit"


def test_a_link_is_plain_again_when_no_kind_has_a_fault() -> None:
    made = link()
    made.disturb(OfKind("Word", Slow("a", "b", 300)))
    assert not made.plain
    made.disturb(OfKind("Word", HealLink("a", "b")))
    assert made.plain


def test_a_duplicating_link_delivers_twice() -> None:
    assert disturbed(duplicate=1.0).carry("s", 0, PACKET) == (1_000, 1_000)


def test_extra_latency_is_added() -> None:
    assert disturbed(extra=300).carry("s", 0, PACKET) == (1_300,)


def test_a_limited_link_takes_time_for_each_byte_and_drops_what_does_not_fit_into_its_queue() -> None:
    made = disturbed(limit=1_000, queue=100)
    arrivals = [made.carry("s", 0, PACKET) for _ in range(5)]
    size = len(b"\x83\xa4type\xa4Word\xa4text\xa5hello\xa6number\x00")
    assert arrivals[0] == (size * 1_000 + 1_000,)
    assert arrivals[1] == (2 * size * 1_000 + 1_000,)
    assert arrivals[-1] == "the link's queue is full"


def test_a_packet_larger_than_the_queue_passes_if_the_queue_is_empty() -> None:
    made = disturbed(limit=1_000, queue=1)
    assert isinstance(made.carry("s", 0, PACKET), tuple)
    assert made.carry("s", 0, PACKET) == "the link's queue is full"
    assert isinstance(made.carry("s", 1_000_000, PACKET), tuple)


def test_a_new_limit_starts_with_an_empty_queue() -> None:
    made = disturbed(limit=10, queue=10_000)
    for _ in range(100):
        made.carry("s", 0, PACKET)
    made.set_limit(1_000_000, 100)
    made.update_plain()
    assert isinstance(made.carry("s", 0, PACKET), tuple)


def test_a_packet_does_not_wait_for_lost_ones() -> None:
    made = disturbed(extra=9_000)
    made.carry("s", 0, PACKET)
    made.forget_packets()
    made.clear_faults()
    assert made.plain_arrival_time("s", 0) == 1_000


def test_a_cut_link_gives_a_reason() -> None:
    assert disturbed(cut=True).carry("s", 0, PACKET) == "the link is cut"
    assert disturbed(parted=True).carry("s", 0, PACKET) == "the network is partitioned"


def test_a_mended_link_is_plain_again() -> None:
    made = disturbed(loss=0.1, cut=True, extra=5)
    assert not made.plain
    made.clear_faults()
    assert made.plain


def network(*nodes: str) -> Network:
    made = Network(Constant(1_000), 1)
    for node in nodes:
        made.add(node)
    return made


def blocked(made: Network) -> list[str]:
    return [f"{link.source}{link.target}" for link in made.links() if link.blocked]


def test_a_partition_separates_groups_and_leaves_other_nodes_alone() -> None:
    made = network("a", "b", "c", "x")
    made.partition((("a",), ("b", "c")))
    assert blocked(made) == ["ab", "ac", "ba", "ca"]


def test_a_node_in_two_groups_is_a_bridge() -> None:
    made = network("a", "b", "c")
    made.partition((("a", "b"), ("b", "c")))
    assert blocked(made) == ["ac", "ca"]


def test_a_new_partition_replaces_the_old_one() -> None:
    made = network("a", "b", "c")
    made.partition((("a",), ("b", "c")))
    assert [f"{each.source}{each.target}" for each in made.partition((("a", "b"), ("c",)))] == ["bc", "cb"]
    assert blocked(made) == ["ac", "bc", "ca", "cb"]


def test_a_link_is_made_when_it_is_first_needed_and_listed_in_the_order_of_the_nodes() -> None:
    made = network("a", "b", "c")
    assert not made.blocked("a", "b")
    assert made.links() == []
    late, early = made.link("a", "c"), made.link("a", "b")
    assert made.links() == [early, late]
    assert made.link("a", "c") is late


@pytest.mark.parametrize("fault", [Cut("a", "b"), Hold("a", "b"), Lose("a", "b", 1.0)], ids=repr)
def test_a_link_carries_packets_until_a_fault_stops_them_all(fault) -> None:
    made = network("a", "b")
    made.link("a", "b").disturb(Lose("a", "b", 0.5))
    assert made.carries("a", "b")
    made.link("a", "b").disturb(fault)
    assert (made.carries("a", "b"), made.carries("b", "a")) == (False, True)
