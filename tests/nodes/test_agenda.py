"""The order of the agenda's items."""

from __future__ import annotations

from functools import partial
from heapq import heappop

import pytest
from hypothesis import given
from hypothesis import strategies as st

from nodes.agenda import Agenda, Arrival, Synced, Wake, is_between


def order(agenda: Agenda) -> list[tuple[int, int]]:
    found = []
    while agenda.heap:
        at, _, item = heappop(agenda.heap)
        assert isinstance(item, Wake)
        found.append((at, item.key))
    return found


@pytest.mark.slow
@given(st.lists(st.integers(0, 5)))
def test_items_are_sorted_by_time_and_then_by_planning(instants: list[int]) -> None:
    agenda = Agenda()
    for key, at in enumerate(instants):
        agenda.push(at, Wake(key))
    assert order(agenda) == sorted((at, key) for key, at in enumerate(instants))


def shuffled(seed: int, onlooker: bool = False) -> list[str]:
    """Two packets on each of ten links, all due at one instant, as `source number`."""
    agenda = Agenda(seed)
    for number in range(20):
        if onlooker:
            agenda.push(7, Wake(number))
        agenda.push(7, Arrival(f"n{number % 10}", "b", "s", Wake(number), 0))
    return [f"{packet.source} {packet.message.key}" for _, packet in agenda.arrivals()]  # type: ignore[attr-defined]


def test_the_seed_orders_the_items_of_one_instant_when_ties_are_shuffled() -> None:
    assert shuffled(1) == shuffled(1) != shuffled(2)
    assert sorted(shuffled(1)) == sorted(shuffled(2))


@given(st.integers())
def test_packets_of_one_link_keep_their_order_when_ties_are_shuffled(seed: int) -> None:
    for source in range(10):
        numbers = [int(each.split()[1]) for each in shuffled(seed) if each.startswith(f"n{source} ")]
        assert numbers == [source, source + 10]


def test_wakes_are_not_shuffled() -> None:
    assert shuffled(3, onlooker=True) == shuffled(3)


def test_packets_of_one_link_are_removed_in_order() -> None:
    agenda = Agenda()
    for at in (9, 3, 5):
        agenda.push(at, Arrival("a", "b", "s", Wake(at), 0))
        agenda.push(at, Arrival("b", "a", "s", Wake(at), 0))
    taken = agenda.take_arrivals(partial(is_between, "a", "b"))
    assert [packet.message for packet in taken] == [Wake(3), Wake(5), Wake(9)]
    assert [(at, packet.source) for at, packet in agenda.arrivals()] == [(3, "b"), (5, "b"), (9, "b")]


def test_hurried_syncs_are_only_those_of_the_named_node() -> None:
    agenda = Agenda()
    agenda.push(900, Synced("n1", "raft", 1, 1))
    agenda.push(800, Synced("n2", "raft", 1, 1))
    agenda.hurry(Synced, "n1", 100)
    assert [(at, item.node) for at, _, item in sorted(agenda.heap)] == [(100, "n1"), (800, "n2")]
