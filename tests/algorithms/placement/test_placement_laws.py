"""What every placement guarantees, and what only some do."""

from __future__ import annotations

import copy
import pickle

import pytest
from helpers.few_examples import few_examples
from helpers.placements import EVERY, KEYS, MONOTONE, names
from hypothesis import given
from hypothesis import strategies as st

every = st.sampled_from(list(EVERY))
monotone = st.sampled_from(MONOTONE)
counts = st.integers(1, 12)
nodes = st.lists(st.text(max_size=4, alphabet="abcxyz0123-"), min_size=1, max_size=10, unique=True).map(tuple)


@few_examples
@given(every, nodes, st.sampled_from(KEYS))
def test_a_preference_list_has_distinct_nodes_the_owner_first_and_begins_with_the_shorter_one(
    name: str, found: tuple[str, ...], key: str
) -> None:
    placement = EVERY[name](found)
    whole = placement.preference_list(key, len(found))
    assert sorted(whole) == sorted(found)
    assert whole[0] == placement.owner(key)
    assert all(placement.preference_list(key, n) == whole[:n] for n in range(1, len(found)))


@few_examples
@given(monotone, nodes)
def test_keys_move_only_to_a_new_node(name: str, found: tuple[str, ...]) -> None:
    before = EVERY[name](found)
    after = before.with_node("new")
    assert all(after.owner(key) in (before.owner(key), "new") for key in KEYS[:300])


@few_examples
@given(st.sampled_from(["ring", "ketama", "rendezvous"]), nodes, st.data())
def test_only_the_keys_of_a_removed_node_move(name: str, found: tuple[str, ...], data: st.DataObject) -> None:
    before = EVERY[name]((*found, "other"))
    gone = data.draw(st.sampled_from(found))
    after = before.without_node(gone)
    assert all(after.owner(key) == before.owner(key) for key in KEYS[:300] if before.owner(key) != gone)


@few_examples
@given(every, nodes)
def test_adding_and_removing_a_node_changes_nothing(name: str, found: tuple[str, ...]) -> None:
    before = EVERY[name](found)
    assert before.with_node("new").without_node("new") == before


@pytest.mark.slow
@few_examples
@given(every, nodes)
def test_a_placement_is_a_value(name: str, found: tuple[str, ...]) -> None:
    one, other = EVERY[name](found), EVERY[name](found)
    assert one == other
    assert hash(one) == hash(other)
    for again in (pickle.loads(pickle.dumps(one)), copy.deepcopy(one)):
        assert again == one
        assert all(again.preference_list(key, len(found)) == one.preference_list(key, len(found)) for key in KEYS[:5])


@pytest.mark.parametrize("name", EVERY)
def test_all_nodes_are_known_and_used(name: str) -> None:
    placement = EVERY[name](names(8))
    assert sorted(placement.nodes) == sorted(names(8))
    assert {placement.owner(key) for key in KEYS} == set(names(8))


@pytest.mark.parametrize("name", EVERY)
def test_a_mistake_is_one_sentence_whatever_the_strategy(name: str) -> None:
    make = EVERY[name]
    three = make(names(3))
    for mistake, sentence in [
        (lambda: make(()), "there must be at least one node"),
        (lambda: make(("a", "a")), 'the node "a" is named twice'),
        (lambda: three.with_node("n2"), 'the node "n2" is named twice'),
        (lambda: three.without_node("n4"), 'unknown node "n4"; valid nodes: n1, n2, n3'),
        (lambda: make(("n1",)).without_node("n1"), '"n1" is the last node; it cannot be removed'),
        (lambda: three.preference_list("k", 4), "a preference list of 4 nodes is impossible: there are only 3"),
        (lambda: three.preference_list("k", 0), "a preference list has at least 1 node, not 0"),
    ]:
        with pytest.raises(ValueError, match=sentence):
            mistake()
