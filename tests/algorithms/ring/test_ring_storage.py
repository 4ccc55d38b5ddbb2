"""The keys of a node, by name and by position."""

from __future__ import annotations

import subprocess
import sys

import pytest
from helpers.few_examples import few_examples
from helpers.ring.server_talk import booted, saves
from helpers.ring.values import (
    at_random,
    deleted,
    disk,
    written,
)
from hypothesis import given

from algorithms.machine import Cell, Erase, Save, Saved
from algorithms.ring.settings import RingSettings
from algorithms.ring.storage import Storage, digest_of
from algorithms.ring.table import Span, position_of
from algorithms.ring.versions import NOTHING, Version, Versions, join

POSITION = position_of(RingSettings())
NAMES = ["", "a", "ä", "\U0010ffff", *map(str, range(8))]
KEYS = at_random(lambda rng: rng.choices(NAMES, k=rng.randrange(12)))
PAIRS = at_random(lambda rng: [(rng.choice(NAMES), rng.choice(NAMES)) for _ in range(rng.randrange(12))])
SPANS = at_random(lambda rng: Span(rng.getrandbits(64), rng.getrandbits(64)))


def fresh(held: dict[str, Versions] | None = None):
    state = booted("n1", saved=disk(held or {})).state
    state.effects = []
    return state


def joined(state, key: str, versions: Versions):
    state.effects = []
    return state.join(key, versions), state.effects


def test_a_change_is_saved_once_and_synced() -> None:
    state = fresh()
    assert joined(state, "k", written("x")) == (True, [Save("key/k", written("x"), True)])


def test_known_versions_write_nothing() -> None:
    state = fresh({"k": written("x")})
    assert joined(state, "k", written("x")) == (False, [])
    assert joined(state, "k", NOTHING) == (False, [])


def test_the_join_is_saved() -> None:
    state = fresh({"k": written("x", "c1.1")})
    _, effects = joined(state, "k", written("y", "c2.1"))
    assert saves(effects) == {"key/k": join(written("x", "c1.1"), written("y", "c2.1"))}


def test_with_last_write_wins_only_the_latest_version_is_saved() -> None:
    state = booted("n1", settings=RingSettings(conflicts="last_write_wins")).state
    joined(state, "k", written("x", "c1.1", at=9))
    _, effects = joined(state, "k", written("y", "c2.1", at=5))
    assert [each.value for each in saves(effects)["key/k"].siblings] == ["x"]


def test_a_larger_clock_is_saved_even_if_no_value_changes() -> None:
    """Otherwise the replica would take replaced versions back."""
    old = written("x", "c1.1")
    new = Versions(join(old, written("y", "c2.1")).clock, ())
    changed, effects = joined(fresh({"k": new}), "k", deleted(old))
    assert changed
    assert saves(effects)["key/k"] == join(new, deleted(old))


def test_an_unknown_key_has_no_versions() -> None:
    assert fresh().storage.get("k") == NOTHING


def test_an_erased_key_is_gone_from_memory_and_disk() -> None:
    state = fresh({"k": written("x"), "l": written("yy")})
    state.drop("k")
    assert [each.cell for each in state.effects if isinstance(each, Erase)] == ["key/k"]
    assert list(state.storage.keys) == ["l"]
    assert state.storage.bytes == 2
    assert state.storage.keys_in(Span(0, 0)) == ["l"]


def test_only_keys_are_loaded_whatever_their_names() -> None:
    storage = Storage(RingSettings())
    cells = (
        Cell("key/a/b", written("x")),
        Cell("key/", written("y")),
        Cell("monkey/k", written("z")),
        Cell("key/k", Saved()),
    )
    storage.load(Saved(cells))
    assert list(storage.keys) == ["a/b", ""]


@few_examples
@given(PAIRS.map(dict), PAIRS)
def test_keys_and_bytes_are_counted_correctly(before: dict[str, str], later: list[tuple[str, str]]) -> None:
    state = fresh({key: written(value) for key, value in before.items()})
    for number, (key, value) in enumerate(later):
        if number % 3 == 2 and key in state.storage.keys:
            state.drop(key)
        else:
            state.join(key, written(value, "c2.1", number + 1))
    values = [each.value for held in state.storage.keys.values() for each in held.siblings]
    assert state.storage.bytes == sum(len(value.encode()) for value in values)
    assert len(state.storage) == len(state.storage.keys)


@few_examples
@given(KEYS, SPANS, KEYS)
def test_the_keys_of_a_span_are_in_the_order_of_the_ring(keys: list[str], span: Span, later: list[str]) -> None:
    state = fresh({key: written("x") for key in keys})
    state.storage.keys_in(span)
    for key in later:  # the order is known already, and must be kept up
        if key in state.storage.keys:
            state.drop(key)
        else:
            state.join(key, written("y"))
    inside = [key for key in state.storage.keys if span.has(POSITION(key))]
    assert state.storage.keys_in(span) == sorted(
        inside, key=lambda key: ((POSITION(key) - span.first - 1) % 2**64, key)
    )


@pytest.mark.parametrize("key", ["k", "", "\U0010ffff\U0010ffff"])
def test_a_span_excludes_its_first_position_and_includes_its_last(key: str) -> None:
    storage = fresh({key: written("x")}).storage
    place = POSITION(key)
    assert storage.keys_in(Span(place - 1, place)) == [key]
    assert storage.keys_in(Span(place, place + 1)) == []
    assert storage.keys_in(Span(place, place - 1)) == []
    assert storage.keys_in(Span(place + 1, place)) == [key]
    assert storage.keys_in(Span(place, place)) == [key]


def test_two_adjacent_spans_share_no_key_and_miss_none() -> None:
    storage = fresh({f"k{number}": written("x") for number in range(100)}).storage
    middle = POSITION("k50")
    both = [*storage.keys_in(Span(9, middle)), *storage.keys_in(Span(middle, 9))]
    assert sorted(both) == sorted(storage.keys)


# ---------------------------------------------------------------- digests


def test_a_digest_depends_on_key_and_state() -> None:
    digests = {
        digest_of(key, versions)
        for key in ("k", "l")
        for versions in (written("x"), written("y"), written("x", "c2.1"), deleted(written("x")), written(1), NOTHING)
    }
    assert len(digests) == 12
    assert all(0 <= each < 2**63 for each in digests)


def test_a_larger_clock_has_another_digest() -> None:
    old = written("x")
    grown = Versions(join(old, written("y", "c2.1")).clock, old.siblings)
    assert digest_of("k", old) != digest_of("k", grown)


def test_the_digest_follows_changes() -> None:
    state = fresh({"k": written("x")})
    assert state.storage.digest("k") == digest_of("k", written("x"))
    state.join("k", written("y", "c2.1"))
    assert state.storage.digest("k") == digest_of("k", state.storage.get("k"))
    state.drop("k")
    state.join("k", written("z"))
    assert state.storage.digest("k") == digest_of("k", written("z"))


def test_a_digest_is_the_same_in_every_process() -> None:
    code = (
        "from algorithms.ring.versions import *; "
        "from algorithms.ring.storage import digest_of; "
        "print(digest_of('k', delta(VectorClock(), Version(Dot('c1.1', 1), 'x', 0))))"
    )
    # This process has a random seed for `hash`.
    other = subprocess.run([sys.executable, "-c", code], env={"PYTHONHASHSEED": "1"}, capture_output=True, text=True)
    assert other.stdout.strip() == str(digest_of("k", written("x"))), other.stderr


def test_a_second_try_of_a_write_changes_nothing() -> None:
    """All tries of a write have the same dot."""
    state = fresh({"k": written("x")})
    [version] = state.storage.get("k").siblings
    assert isinstance(version, Version)
    assert joined(state, "k", Versions(state.storage.get("k").clock, (version,))) == (False, [])
