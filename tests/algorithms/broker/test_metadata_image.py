"""The metadata image: equal after the same records, and after a snapshot was restored."""

from __future__ import annotations

import msgspec
import pytest
from helpers.broker.controller_talk import cluster, orders
from helpers.few_examples import few_examples
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from algorithms.broker.image import Contents, Image
from algorithms.broker.metadata import (
    BrokerConfigRecord,
    BrokerRegistrationChangeRecord,
    MetadataRecord,
    PartitionRecord,
    ProducerIdsRecord,
    RegisterBrokerRecord,
    RemoveTopicRecord,
    TopicRecord,
)
from algorithms.broker.quorum import MetadataMachine
from algorithms.broker.topics import TopicPartition

BROKERS = ("n1", "n2", "n3")


def records() -> st.SearchStrategy[list[MetadataRecord]]:
    """Registrations of brokers, followed by any records."""
    name, topic = st.sampled_from(BROKERS), st.sampled_from(("a", "b"))
    anything = st.one_of(
        st.builds(BrokerRegistrationChangeRecord, name, st.just(1), st.booleans(), st.booleans()),
        st.builds(TopicRecord, topic),
        st.builds(RemoveTopicRecord, topic),
        st.builds(
            PartitionRecord,
            st.builds(TopicPartition, topic, st.integers(0, 2)),
            st.just(BROKERS),
            st.just(BROKERS),
            name,
            st.integers(0, 9),
        ),
        st.builds(ProducerIdsRecord, name, st.integers(0, 9_999)),
    )
    first: list[MetadataRecord] = [RegisterBrokerRecord(each, 1, "") for each in BROKERS]
    return st.lists(anything, max_size=20).map(lambda rest: [*first, *rest])


def made_of(written: list[MetadataRecord]) -> Image:
    """The image after these records."""
    image = Image()
    for offset, record in enumerate(written, 1):
        image.apply(record, offset)
    return image


@pytest.mark.slow
@few_examples
@given(records())
def test_a_restored_snapshot_equals_the_image(written: list[MetadataRecord]) -> None:
    image, other = made_of(written), Image()
    text = msgspec.json.encode(image.contents())
    other.restore(msgspec.json.decode(text, type=Contents))
    assert other.contents() == image.contents()
    assert other.of_topic("a") == image.of_topic("a")


@pytest.mark.slow
@few_examples
@given(records(), records())
def test_a_copy_is_independent(written: list[MetadataRecord], more: list[MetadataRecord]) -> None:
    image = made_of(written)
    before, copy = image.contents(), image.copy()
    for record in more:
        copy.apply(record, 99)
    assert image.contents() == before


def test_the_epoch_of_a_broker_is_the_offset_of_its_registration() -> None:
    image = made_of([RegisterBrokerRecord("n1", 1, ""), RegisterBrokerRecord("n1", 2, "")])
    assert (image.brokers["n1"].broker_epoch, image.brokers["n1"].is_fenced) == (2, True)


def test_changes_are_reported_once() -> None:
    image = made_of([PartitionRecord(TopicPartition("a", 0), BROKERS, BROKERS, "n1")])
    assert image.take_changed() == (TopicPartition("a", 0),)
    assert image.take_changed() == ()


@pytest.mark.parametrize(("partition_epoch", "may_have_left"), [(5, False), (6, True)])
def test_after_a_snapshot_a_replica_may_have_left_if_a_change_has_kept_the_leader(partition_epoch, may_have_left):
    restored = Image()
    restored.restore(cluster(replace(orders(), partition_epoch=partition_epoch)).contents())
    assert restored.may_have_left(orders().partition, "n4") is may_have_left


def test_a_broker_that_never_registered_is_not_active() -> None:
    assert not cluster().is_active("n9")


def test_a_copy_and_a_snapshot_of_the_quorum_have_all_that_the_image_has() -> None:
    image = cluster(orders())
    for record in (
        TopicRecord("a", topic_id=5),
        TopicRecord("b", topic_id=2),
        ProducerIdsRecord("n1", 1_000),
        BrokerConfigRecord("", ()),
    ):
        image.apply(record, 11)
    restored = cluster(replace(orders(), partition=TopicPartition("gone", 0)))
    restored.take_changed()
    MetadataMachine(restored).restore(MetadataMachine(image).contents())
    assert image.copy().contents() == restored.contents() == image.contents()
    assert (restored.offset, restored.next_topic_id) == (11, 6)
    assert [each.topic for each in restored.take_changed()] == ["gone", "orders"]


def test_a_replica_counts_as_having_left_only_in_the_leader_epoch_in_which_it_did() -> None:
    image, smaller = cluster(orders()), replace(orders(), replicas=("n1", "n2"))
    image.apply(smaller, 11)
    assert image.copy().may_have_left(smaller.partition, "n3")
    image.apply(replace(smaller, leader_epoch=6), 12)
    assert not image.may_have_left(smaller.partition, "n3")
