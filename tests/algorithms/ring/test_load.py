"""The load of a replica: its requests, and the hottest keys in bounded memory."""

from __future__ import annotations

from collections import Counter

from helpers.few_examples import few_examples
from helpers.ring.values import at_random
from hypothesis import given

from algorithms.ring.load import COUNTERS, SHOWN, Load

SECOND = 1_000_000


def test_reads_and_writes_are_counted() -> None:
    load = Load()
    load.served(0, "x", True)
    load.served(0, "x", False)
    load.served(0, "y", False)
    assert (load.reads, load.writes) == (2, 1)


def test_the_rate_is_that_of_the_last_whole_second() -> None:
    load = Load()
    for at in (0, 10, SECOND - 1, SECOND):
        load.served(at, "x", False)
    assert load.per_second(SECOND) == 3
    assert load.per_second(2 * SECOND - 1) == 3
    assert load.per_second(2 * SECOND) == 1


def test_a_second_without_requests_has_the_rate_0() -> None:
    load = Load()
    load.served(0, "x", False)
    assert load.per_second(2 * SECOND) == 0
    load.served(5 * SECOND, "x", False)
    assert load.per_second(5 * SECOND) == 0


def test_the_hottest_keys_come_first_and_ties_are_sorted_by_name() -> None:
    load = Load()
    for key in "bbaaacddefg":
        load.served(0, key, False)
    assert load.hottest() == [("a", 3), ("b", 2), ("d", 2), ("c", 1), ("e", 1)]
    assert len(load.hottest()) == SHOWN


@few_examples
@given(at_random(lambda rng: [rng.randrange(rng.choice([5, 200])) for _ in range(rng.randrange(250))]))
def test_a_frequent_key_is_never_missed_and_never_counted_too_low(requests: list[int]) -> None:
    """A key with more than 1/`COUNTERS` of all requests has a counter (Space-Saving, 2005, theorem 2)."""
    load = Load()
    for key in requests:
        load.served(0, f"k{key}", False)
    counted, real = dict(load.hottest(1_000)), Counter(f"k{key}" for key in requests)
    assert len(counted) <= COUNTERS
    for key, count in real.items():
        if count > len(requests) / COUNTERS:
            assert counted[key] >= count


def test_a_new_key_inherits_the_count_of_the_key_it_displaces() -> None:
    load = Load()
    for number in range(COUNTERS):
        load.served(0, f"k{number:02d}", False)
        load.served(0, f"k{number:02d}", False)
    load.served(0, "new", False)
    assert load.hottest(1) == [("new", 3)]
    assert "k00" not in dict(load.hottest(1_000))


def test_many_rare_keys_do_not_hide_a_hot_one() -> None:
    load = Load()
    for number in range(2_000):
        load.served(0, f"cold{number}", False)
        if number % 10 == 0:
            load.served(0, "hot", False)
    assert load.hottest()[0][0] == "hot"
    assert len(load.hottest(1_000)) == COUNTERS
