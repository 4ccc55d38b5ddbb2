"""Merkle trees (Dynamo 4.7)."""

from __future__ import annotations

from random import Random

import pytest
from helpers.few_examples import few_examples
from helpers.ring.values import at_random
from hypothesis import given

from algorithms.ring.merkle import LEAVES, ROOT, Tree, children
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import position_of

Content = dict[str, tuple[int, int]]
"""Keys with their positions and digests."""


def some_content(rng: Random) -> Content:
    """At least one key. They crowd into few leaves, and some have the digest 0."""
    positions = [rng.getrandbits(64) for _ in range(8)]
    keys = rng.sample(["", *map(str, range(40))], rng.randint(1, 30))
    return {key: (rng.choice(positions), rng.choice([0, rng.getrandbits(63)])) for key in keys}


CONTENTS = at_random(some_content)


def tree(content: Content) -> Tree:
    return Tree((position, key, digest) for key, (position, digest) in content.items())


def leaves_below(path: int) -> list[int]:
    return [path] if path >= LEAVES else [leaf for child in children(path) for leaf in leaves_below(child)]


PATHS = [ROOT, *children(ROOT), *leaves_below(ROOT)]


@few_examples
@given(CONTENTS)
def test_roots_are_equal_if_the_contents_are_in_whatever_order(content: Content) -> None:
    root = tree(content).digest(ROOT)
    assert tree(dict(reversed(content.items()))).digest(ROOT) == root
    _, held = content.popitem()
    assert tree(content).digest(ROOT) != root
    assert tree(content | {"renamed": held}).digest(ROOT) != root


@few_examples
@given(CONTENTS)
def test_a_changed_key_changes_only_the_digests_above_it(content: Content) -> None:
    key, (position, digest) = next(iter(content.items()))
    before, after = tree(content), tree(content | {key: (position, digest ^ 1)})
    changed = [path for path in PATHS if before.digest(path) != after.digest(path)]
    assert len(changed) == 3
    assert changed[1] in children(changed[0])
    assert changed[2] in children(changed[1])
    assert all(key in dict(after.under(path)) for path in changed)


@few_examples
@given(CONTENTS, CONTENTS)
def test_a_tree_changed_in_steps_equals_one_made_at_once(content: Content, steps: Content) -> None:
    """A step with the digest 0 drops its key."""
    grown = tree(content)
    for key, (drawn, digest) in steps.items():
        position, _ = content.pop(key, (drawn, 0))
        grown.digest(ROOT)  # so that digests are kept that must be forgotten now
        if digest:
            grown.put(position, key, digest)
            content[key] = (position, digest)
        else:
            grown.drop(position, key)
    made = tree(content)
    assert [grown.digest(path) for path in PATHS] == [made.digest(path) for path in PATHS]
    assert [grown.count(path) for path in PATHS] == [made.count(path) for path in PATHS]
    assert grown.under(ROOT) == made.under(ROOT)


def test_all_digests_of_an_empty_tree_are_0() -> None:
    empty = tree({})
    assert empty.digest(ROOT) == 0
    assert empty.under(ROOT) == []


@few_examples
@given(CONTENTS)
def test_the_digest_of_a_key_is_never_0_and_fits_into_63_bits(content: Content) -> None:
    full = tree(content)
    assert all((full.digest(path) != 0) == bool(full.under(path)) for path in (ROOT, *children(ROOT)))
    assert 0 < full.digest(ROOT) < 2**63


@few_examples
@given(CONTENTS)
def test_every_key_is_below_one_leaf_and_every_node_on_the_way_to_it(content: Content) -> None:
    full = tree(content)
    wanted = sorted((key, digest) for key, (_, digest) in content.items())
    assert full.under(ROOT) == wanted
    assert sorted(pair for leaf in leaves_below(ROOT) for pair in full.under(leaf)) == wanted
    for path in (ROOT, *children(ROOT)):
        assert full.count(path) == len(full.under(path))
    for child in children(ROOT):
        assert full.under(child) == sorted(pair for leaf in leaves_below(child) for pair in full.under(leaf))


def test_a_tree_is_as_wide_as_it_should_be() -> None:
    assert [len(children(ROOT)), len(leaves_below(ROOT))] == [16, 256]
    assert len(set(leaves_below(ROOT))) == 256


def test_keys_spread_over_all_leaves() -> None:
    full = tree({f"k{number}": (position_of(RingSettings())(f"k{number}"), 1) for number in range(5_000)})
    held = [len(full.under(leaf)) for leaf in leaves_below(ROOT)]
    assert min(held) >= 5
    assert max(held) <= 50


@pytest.mark.parametrize("position", [0, 2**64 - 1])
def test_the_first_and_the_last_leaf_count_like_all_others(position: int) -> None:
    assert tree({"k": (position, 1)}).digest(ROOT) != tree({"k": (position, 2)}).digest(ROOT)
