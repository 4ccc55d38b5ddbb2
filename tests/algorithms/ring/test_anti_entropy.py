"""Anti-entropy in rounds, and the trees that it compares (Dynamo 4.7)."""

from __future__ import annotations

import pytest
from helpers.ring.postman import EVERYWHERE, Held, LoggedPurpose, Postman, two
from helpers.ring.server_talk import NODES, booted, explained, fired, notes, sent, timers, told
from helpers.ring.values import at_random, disk, some_keys, written
from hypothesis import given, settings

from algorithms.machine import Started
from algorithms.placement.ring import Member
from algorithms.ring import rules
from algorithms.ring.machine import RingMachine
from algorithms.ring.merkle import ROOT
from algorithms.ring.messages import Compare, Ping, RingIs, Status, Store
from algorithms.ring.ownership import tree_of
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring, first_ring, placement
from algorithms.ring.versions import NOTHING, join

SETTINGS = RingSettings(virtual_nodes=8)
FIVE = first_ring(NODES, SETTINGS).members
RING = placement(FIVE, SETTINGS)
INTERVAL = SETTINGS.anti_entropy_interval


def homes(key: str) -> tuple[str, ...]:
    return RING.preference_list(key, 3)


def five(held: dict[str, Held]) -> Postman:
    return Postman(*(booted(name, saved=disk(held.get(name, {})), settings=SETTINGS) for name in NODES))


def rounds(post: Postman, count: int) -> None:
    for _ in range(count):
        for name in post.machines:
            post.fire(name, "anti_entropy")
            post.deliver_all()


def peers(machine: RingMachine, count: int) -> list[str]:
    """The peers of the next `count` rounds. None of them answers."""
    found = []
    for _ in range(count):
        effects = fired(machine, "anti_entropy")
        found += [to for to, _ in sent(effects, Compare)]
        for timer in [name for name in timers(effects) if name.startswith("exchange ")]:
            fired(machine, timer)
    return found


# ---------------------------------------------------------------- the next peer


def test_each_round_compares_with_one_peer_and_sets_the_next_one() -> None:
    effects = fired(booted(settings=SETTINGS), "anti_entropy")
    assert len(sent(effects, Compare)) == 1
    assert timers(effects)["anti_entropy"] == (INTERVAL, INTERVAL)


def test_the_first_round_starts_at_a_random_time() -> None:
    effects = RingMachine("n1", NODES, SETTINGS).handle(Started(), 0)
    assert timers(effects)["anti_entropy"] == (0, INTERVAL)


def test_every_peer_has_its_turn() -> None:
    found = peers(booted(settings=SETTINGS), 8)
    assert sorted(found[:4]) == sorted(found[4:]) == ["n2", "n3", "n4", "n5"]


def test_a_peer_that_seems_dead_is_skipped() -> None:
    machine = booted(settings=SETTINGS)
    told(machine, "n2", Ping(1, 1, "", (Status("n3", "dead", 99), Status("n4", "dead", 99))))
    assert sorted(peers(machine, 4)) == ["n2", "n2", "n5", "n5"]


def test_without_a_live_peer_no_comparison_starts() -> None:
    machine = booted(nodes=("n1", "n2"), settings=SETTINGS)
    told(machine, "n9", Ping(1, 1, "", (Status("n2", "dead", 99),)))
    assert peers(machine, 3) == []


def test_a_round_does_not_start_during_another() -> None:
    machine = booted(settings=SETTINGS)
    assert len(sent(fired(machine, "anti_entropy"), Compare)) == 1
    effects = fired(machine, "anti_entropy", INTERVAL)
    assert sent(effects, Compare) == []
    assert "anti_entropy" in timers(effects)


def test_a_ring_of_one_node_has_no_peers() -> None:
    assert peers(booted(nodes=("n1",), settings=SETTINGS), 3) == []


def test_a_node_outside_the_ring_has_no_peers() -> None:
    assert peers(booted("n9", settings=SETTINGS), 3) == []


def test_it_can_be_switched_off() -> None:
    effects = RingMachine("n1", NODES, RingSettings(anti_entropy=False)).handle(Started(), 0)
    assert "anti_entropy" not in timers(effects)


# ---------------------------------------------------------------- repair


@settings(max_examples=8)
@given(at_random(lambda rng: [some_keys(rng, 8) for _ in range(3)]))
def test_all_replicas_are_equal_after_one_rotation(by_place: list[Held]) -> None:
    """The first, second and third home of each key begin with different states."""
    held: dict[str, Held] = {name: {} for name in NODES}
    wanted: dict[str, Held] = {name: {} for name in NODES}
    for place, states in enumerate(by_place):
        for key, versions in states.items():
            held[homes(key)[place]][key] = versions
            for home in homes(key):
                wanted[home][key] = join(wanted[home].get(key, NOTHING), versions)
    post = five(held)
    rounds(post, 4)
    assert {name: post.held(name) for name in NODES} == wanted


def test_replicas_become_equal_within_five_seconds() -> None:
    """With the default interval, every node has compared with each of its four peers after two seconds."""
    assert 4 * INTERVAL <= 5_000_000
    lost = {f"k{number}": written("x") for number in range(200)}
    full = {name: {key: value for key, value in lost.items() if name in homes(key)} for name in NODES}
    post = five(full | {"n2": {}})
    rounds(post, 4)
    assert post.held("n2") == full["n2"]
    assert post.state("n2").repaired >= len(full["n2"])


def test_equal_replicas_exchange_two_messages_and_write_no_note() -> None:
    held = {name: {f"k{each}": written("x") for each in range(300) if name in homes(f"k{each}")} for name in NODES}
    post = five(held)
    for name in NODES:
        post.fire(name, "anti_entropy")
        assert post.deliver_all() == {"Compare": 1, "Differ": 1}
    assert not any(notes(post.state(name).effects) for name in NODES)


def test_a_comparison_leaves_out_keys_that_the_peers_do_not_share() -> None:
    post = five({"n1": {f"k{number}": written("x") for number in range(60)}})
    rounds(post, 4)
    for name in NODES[1:]:
        assert all(name in homes(key) and "n1" in homes(key) for key in post.held(name))


# ---------------------------------------------------------------- kept trees


def shared_root(machine: RingMachine, peer: str) -> int:
    """The root of the tree over the shared keys, made from scratch."""
    state = machine.state
    both = [key for key in state.storage.keys if {state.name, peer} <= {*state.preference_list(key)}]
    return tree_of(state.storage, both).digest(ROOT)


def check_ownership(machine: RingMachine) -> None:
    """Compare kept trees and strays with what the ring's table says about each key."""
    state = machine.state
    for peer in ("n2", "n3", "n6"):
        assert state.ownership.tree_with(peer).digest(ROOT) == shared_root(machine, peer)
    homeless = [key for key in state.storage.keys if "n1" not in state.homes(key)]
    assert sorted(state.ownership.strays) == sorted(homeless)


@settings(max_examples=12)
@given(at_random(lambda rng: [(rng.randrange(5), rng.randrange(12)) for _ in range(30)]))
def test_a_kept_tree_equals_one_made_from_scratch(actions: list[tuple[int, int]]) -> None:
    """Keys are written and erased, and members change, in any order."""
    machine = booted(settings=SETTINGS)
    goals = (FIVE, (*FIVE, Member("n6")), FIVE[:4], FIVE[1:])
    for number, (action, which) in enumerate(actions):
        key, ring = f"k{which}", machine.state.ring
        if action == 0 and key in machine.state.storage.keys:
            machine.state.drop(key)
        elif action == 1:
            told(machine, "n2", RingIs(Ring(ring.epoch + 1, ring.members, goals[which % 4])))
        elif action == 2:
            told(machine, "n2", RingIs(Ring(ring.epoch + 1, ring.goal if which % 3 else ring.members)))
        else:
            told(machine, "n2", Store(machine.state.ring.epoch, 1, key, written("x", f"c{number}.1")))
        if (
            which % 3 == 0 or number == len(actions) - 1
        ):  # at intervals, so that several changes are pending when the tree is used
            check_ownership(machine)


def test_a_key_that_moved_does_not_return_to_its_old_tree() -> None:
    """The key has changed since the tree was last used, and does not belong to it any more."""
    six = (*FIVE, Member("n6"))
    new = placement(six, SETTINGS)
    keys = (f"k{number}" for number in range(1_000))
    key = next(key for key in keys if {"n1", "n2"} <= {*homes(key)} and "n2" not in new.preference_list(key, 3))
    machine = booted(settings=SETTINGS)
    check_ownership(machine)
    told(machine, "n2", Store(1, 1, key, written("x")))
    told(machine, "n2", RingIs(Ring(2, six)))
    check_ownership(machine)


def test_an_erased_key_is_in_no_tree() -> None:
    keys = [f"k{number}" for number in range(30)]
    machine = booted(saved=disk({key: written("x") for key in keys}), settings=SETTINGS)
    check_ownership(machine)
    for key in keys[::2]:
        machine.state.drop(key)
    check_ownership(machine)


def test_a_view_before_the_first_turn_does_not_hide_the_keys() -> None:
    machine = RingMachine("n1", NODES, SETTINGS)
    assert machine.view().strays == 0
    machine.handle(Started(disk({f"k{number}": written("x") for number in range(50)})), 0)
    check_ownership(machine)
    assert machine.view().strays > 0


def test_a_tree_is_made_once_while_nothing_changes() -> None:
    state = booted(saved=disk({f"k{number}": written("x") for number in range(50)}), settings=SETTINGS).state
    assert state.ownership.tree_with("n2") is state.ownership.tree_with("n2")


def test_a_round_that_found_a_difference_is_noted() -> None:
    post = two({}, {"k": written("x")})
    post.fire("n1", "anti_entropy")
    post.deliver_all()
    assert explained(post.state("n1").effects, rules.ANTI_ENTROPY) == [{"peer": "n2"}]


def test_a_range_transfer_does_not_hold_up_the_rounds() -> None:
    post = two({}, {})
    post.begin("n1", "n2", EVERYWHERE, LoggedPurpose())
    assert sent(fired(post.machines["n1"], "anti_entropy"), Compare)
    assert not sent(fired(post.machines["n1"], "anti_entropy"), Compare)


def test_the_peers_are_those_of_the_present_table() -> None:
    machine = booted(settings=SETTINGS)
    peers(machine, 1)
    told(machine, "n2", RingIs(Ring(2, (FIVE[0], Member("n6")))))
    assert peers(machine, 2) == ["n6", "n6"]


@pytest.mark.parametrize("is_indexed", [False, True])
def test_the_index_follows_a_jump_from_one_move_into_another_and_an_erasure(is_indexed: bool) -> None:
    """The spans that the two moves touch overlap, so some keys are sorted twice."""
    machine = booted(saved=disk({f"k{number}": written("x") for number in range(150)}), settings=SETTINGS)
    if is_indexed:
        check_ownership(machine)
    six = (*FIVE, Member("n6"))
    told(machine, "n2", RingIs(Ring(2, FIVE, FIVE[1:])))
    told(machine, "n2", RingIs(Ring(5, six, six[1:])))
    for number in range(50):
        machine.state.drop(f"k{number}")
    check_ownership(machine)
