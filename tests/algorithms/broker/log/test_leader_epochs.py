"""The leader-epoch cache, and the two answers to "where does this epoch end?" (KIP-101, KIP-279)."""

from __future__ import annotations

import pytest

from algorithms.broker.log.epochs import EpochCache, EpochStart
from algorithms.broker.messages.data import EpochEnd

CACHE = (EpochStart(1, 0), EpochStart(3, 10), EpochStart(5, 20))


def test_an_epoch_has_one_start_offset() -> None:
    cache = EpochCache(CACHE)
    assert not cache.assign(5, 25)
    assert cache.assign(6, 25)
    assert cache.entries[-1] == EpochStart(6, 25)


def test_an_epoch_without_records_is_replaced_by_the_next() -> None:
    cache = EpochCache(CACHE)
    cache.assign(7, 20)
    assert cache.entries == [EpochStart(1, 0), EpochStart(3, 10), EpochStart(7, 20)]


def test_a_leader_that_wrote_nothing_drops_its_epoch_when_it_follows() -> None:
    cache = EpochCache((EpochStart(0, 0), EpochStart(1, 24)))
    assert not cache.assign(0, 24)
    assert cache.entries == [EpochStart(0, 0)]
    assert cache.end_of(0, 25) == EpochEnd(0, 25)


def test_an_epoch_ends_where_the_next_begins_and_the_last_at_the_end_of_the_log() -> None:
    cache = EpochCache(CACHE)
    assert cache.end_of(3, 30) == EpochEnd(3, 20)
    assert cache.end_of(5, 30) == EpochEnd(5, 30)


def test_kip_279_answers_with_the_largest_epoch_up_to_the_requested_one() -> None:
    assert EpochCache(CACHE).end_of(4, 30) == EpochEnd(3, 20)


def test_kip_101_answers_with_the_start_of_the_next_epoch() -> None:
    """For epoch 4, which it never had, it answers 20, so a follower kept its records of epoch 4 below 20."""
    assert EpochCache(CACHE).end_before_279(4, 30) == 20


def test_the_end_of_an_epoch_before_the_first_one_is_unknown() -> None:
    assert EpochCache(CACHE).end_of(0, 30) is None


def test_a_truncation_removes_the_epochs_after_it() -> None:
    cache = EpochCache(CACHE)
    cache.truncate_from_end(10)
    assert cache.entries == [EpochStart(1, 0)]


def test_the_epoch_of_the_first_record_left_is_still_known() -> None:
    cache = EpochCache(CACHE)
    cache.truncate_from_start(12)
    assert cache.entries == [EpochStart(3, 12), EpochStart(5, 20)]


def test_kip_101_answers_for_a_known_epoch_with_its_end() -> None:
    assert EpochCache(CACHE).end_before_279(3, 30) == 20


def test_a_leaders_first_record_does_not_begin_its_epoch_again() -> None:
    cache = EpochCache(CACHE)
    assert not cache.assign(5, 20)


@pytest.mark.parametrize(("before", "start", "after"), [(CACHE, 10, CACHE[1:]), (CACHE[1:], 5, CACHE[1:]), ((), 5, ())])
def test_deleting_records_drops_the_epochs_that_have_none_left_and_makes_none_begin_sooner(before, start, after):
    cache = EpochCache(before)
    cache.truncate_from_start(start)
    assert tuple(cache.entries) == after
