"""A seek excuses the step back that it causes, and no other."""

from __future__ import annotations

import pytest
from helpers.broker.checked_brokers import USUAL, CheckedBrokers
from msgspec.structs import replace

from algorithms.broker.topics import TopicPartition
from playground.systems.broker import lookup

pytestmark = pytest.mark.slow

HOLD, RELEASE = (f"{verb} c2 -> n1 n2 n3 of OffsetCommitRequest" for verb in ("hold", "release"))


def produce(cluster: CheckedBrokers, *values: str) -> None:
    cluster.do(*(f"produce orders k {each} --partition 0 on c1" for each in values), 100)


def committed(cluster: CheckedBrokers) -> int:
    return lookup.groups(cluster.world, "broker")["g"].offsets[TopicPartition("orders", 0)].offset


def group_at_3() -> CheckedBrokers:
    """Its coordinator accepts the commits of former members."""
    cluster = CheckedBrokers(replace(USUAL, fence_old_generations=False))
    produce(cluster, "a", "b", "c")
    cluster.do("group g add c2 orders", 1_500)
    assert committed(cluster) == 3
    return cluster


def test_a_seek_without_a_step_back_does_not_excuse_a_late_commit_of_newer_offsets() -> None:
    cluster = group_at_3()
    cluster.do("seek orders/0 0 on c2", 1_000, HOLD)
    produce(cluster, "d")
    cluster.do("consume stop on c2", "group g add c3 orders", 1_000)
    produce(cluster, "e")
    cluster.do(1_000, RELEASE, 50)
    assert "went back from 5 to 4" in cluster.failed()["committed-offsets"]


def test_a_seek_does_not_excuse_a_step_back_beyond_the_place_sought() -> None:
    cluster = group_at_3()
    cluster.do(HOLD)
    produce(cluster, "d")
    cluster.do("consume stop on c2", "group g add c3 orders", 1_000)
    produce(cluster, "e", "f")
    cluster.do(1_000, "seek orders/0 5 on c3", 1_000, RELEASE, 50)
    assert "went back from 6 to 4" in cluster.failed()["committed-offsets"]


def test_a_seek_excuses_a_step_back_from_a_commit_that_was_still_under_way() -> None:
    cluster = group_at_3()
    cluster.do(HOLD)
    produce(cluster, "d", "e")
    cluster.do("group g commit on c2", "cut n1 -> c2 of FetchResponse", "seek orders/0 4 on c2", RELEASE, 50)
    assert committed(cluster) == 5
    cluster.do("group g commit on c2", 50)
    assert (committed(cluster), cluster.failed()) == (4, {})


def test_a_seek_beyond_the_end_excuses_the_step_back_to_the_end() -> None:
    cluster = group_at_3()
    cluster.do("seek orders/0 9 on c2", "group g commit on c2", 200)
    assert committed(cluster) == 9
    cluster.do("group g commit on c2", 50)
    assert (committed(cluster), cluster.failed()) == (3, {})
