"""A packed list returns what it was given, and needs little room for it."""

from __future__ import annotations

import pickle

import pytest

from playground.io.packed_list import BLOCK, PackedList


def packed(count: int) -> PackedList[tuple[str, int]]:
    found: PackedList[tuple[str, int]] = PackedList()
    for number in range(count):
        found.append((f"the value {number}", number))
    return found


@pytest.mark.parametrize("count", [0, 1, BLOCK - 1, BLOCK, 2 * BLOCK + 1])
def test_all_items_come_back_in_order(count: int) -> None:
    items = packed(count)
    assert (len(items), list(items)) == (count, [(f"the value {number}", number) for number in range(count)])


def test_similar_items_take_a_few_bytes_each() -> None:
    assert len(pickle.dumps(packed(2 * BLOCK))) < 10 * 2 * BLOCK
