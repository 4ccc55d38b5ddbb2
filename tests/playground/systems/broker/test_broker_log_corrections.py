"""Bugs that the brokers' logs once had."""

from __future__ import annotations

import pytest
from helpers.broker.checked_brokers import USUAL, CheckedBrokers
from msgspec.structs import replace

from algorithms.broker.log.cleaner import compacted
from algorithms.broker.log.epochs import EpochStart
from algorithms.broker.log.partition_log import PartitionLog, Roll
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.topics import TopicPartition
from algorithms.broker.transactions.transaction import COMPLETE_COMMIT
from algorithms.machine import Rule
from playground.system_api.planted_bugs.mutation import Mutation, planted
from playground.systems.broker import lookup
from playground.systems.broker.state.settling import unrest

pytestmark = pytest.mark.slow


def test_a_follower_copies_a_log_that_begins_in_the_middle_of_a_batch() -> None:
    cluster = CheckedBrokers()
    cluster.do("kill n3", 1_500, *(f"produce orders a {each} --partition 0 on c2" for each in range(3)), 500)
    cluster.do("delete records orders/0 1", 200, "restart n3", 1_500, "restart n3", 1_500)
    log = lookup.brokers(cluster.world, "broker")["n3"].replicas[TopicPartition("orders", 0)].log
    assert (log.batches[0].base_offset, log.start_offset, log.end_offset) == (0, 1, 3)
    assert (unrest(cluster.world, "broker"), cluster.failed()) == ("", {})


def cleaned_after_each_write(epochs: tuple[int, ...]) -> PartitionLog:
    """A log with a record of the same key in each of these epochs."""
    log = PartitionLog("log t-0", Roll(1, 0))
    for offset, epoch in enumerate(epochs):
        log.append(RecordBatch((KeyValue("a", str(offset), 0),), offset, epoch), False)
        if found := compacted(log, log.end_offset, 0, 0):
            log.replace(found.batches)
    return log


@pytest.mark.parametrize("stale", [(), (EpochStart(0, 0),), (EpochStart(0, 0), EpochStart(1, 2))])
def test_a_compacted_log_tells_where_its_epochs_end_whatever_the_checkpoint_says(stale: tuple[EpochStart, ...]) -> None:
    log = cleaned_after_each_write((0, 0, 4, 4, 5, 5, 5, 5))
    restored = PartitionLog("log t-0", Roll(1, 0))
    restored.restore(1, tuple(log.batches), stale, 0)
    assert [restored.epochs.end_of(each, 8) for each in range(6)] == [log.epochs.end_of(each, 8) for each in range(6)]


def test_compaction_within_one_epoch_leaves_no_empty_batch() -> None:
    log = cleaned_after_each_write((0,) * 5)
    assert [each.base_offset for each in log.batches] == [3, 4]


def trimmed(transaction_version: int = 2) -> CheckedBrokers:
    """The first record of `orders/0` is deleted with its segment. c2 has written it."""
    cluster = CheckedBrokers(replace(USUAL, segment_bytes=64, transaction_version=transaction_version))
    cluster.do("produce orders k old --partition 0 on c2", 200, "produce orders k kept --partition 0 on c3", 200)
    cluster.do("delete records orders/0 1", 800)
    return cluster


def values(cluster: CheckedBrokers) -> list[object]:
    replica = lookup.leading_replica(cluster.world, "broker", TopicPartition("orders", 0))
    assert replica is not None
    return [record.value for each in replica.log.batches if not each.control for record in each.records]


def test_a_lost_first_batch_is_written_although_old_records_were_deleted() -> None:
    cluster = trimmed()
    cluster.do("produce orders k elsewhere --partition 1 on c1", 200)
    cluster.do("cut c1 -> n1 of ProduceRequest", "produce orders k first --partition 0 on c1", 30, "heal")
    cluster.do("produce orders k second --partition 0 on c1", 2_000)
    assert (values(cluster), cluster.failed()) == (["kept", "first", "second"], {})


def test_a_first_batch_that_is_acknowledged_but_never_written_does_not_count_as_deleted() -> None:
    target, only_real = "algorithms.broker.log.producers:_first_verdict", " and type(batch) is ExternalBatch"
    with planted(Mutation("any-first-sequence", "", "", "", Rule("", ""), target, only_real, "", ())):
        cluster = trimmed()
        cluster.do("produce orders k elsewhere --partition 1 on c1", 200)
        cluster.do("cut c1 -> n1 of ProduceRequest", "produce orders k first --partition 0 on c1", 30, "heal")
        cluster.do("produce orders k second --partition 0 on c1", 2_000)
    assert (values(cluster), list(cluster.failed())) == (["kept", "second"], ["lost-write"])
    assert "the record first was acknowledged" in cluster.failed()["lost-write"]


def test_a_transaction_keeps_its_first_batch_although_old_records_were_deleted() -> None:
    cluster = trimmed()
    cluster.do("transaction begin on c4", 300, "produce orders k earlier --partition 0 on c4", 300)
    cluster.do("transaction commit on c4", 300, "transaction begin on c4", 100, "cut c4 -> n1 of ProduceRequest")
    cluster.do("produce orders k first --partition 0 on c4", 100, "heal", "produce orders k second --partition 0 on c4")
    cluster.do(2_000, "transaction commit on c4", 300)
    assert (values(cluster), cluster.failed()) == (["kept", "earlier", "first", "second"], {})


def test_a_producer_that_every_replica_has_forgotten_goes_on_in_a_new_epoch() -> None:
    cluster = trimmed()
    cluster.do("restart n1 n2 n3", 2_500, "produce orders k first --partition 0 on c2", 1)
    cluster.do("produce orders k second --partition 0 on c2", 2_000)
    client = lookup.clients(cluster.world, "broker")["c2"]
    assert (values(cluster), cluster.failed(), client.producer.identity.epoch) == (["kept", "first", "second"], {}, 1)


@pytest.mark.parametrize("version", [1, 2])
def test_a_producer_that_is_forgotten_within_a_transaction_goes_on_with_the_next(version: int) -> None:
    cluster = trimmed(transaction_version=version)
    cluster.do("transaction begin on c4", 300, "produce orders k deleted --partition 0 on c4", 300)
    cluster.do("produce orders k last --partition 0 on c3", 200, "delete records orders/0 3", 700)
    cluster.do("restart n1 n2 n3", 1_500, "produce orders k refused --partition 0 on c4", 1_500)
    cluster.do("transaction abort on c4", 1_500, "transaction begin on c4", 1_500)
    cluster.do("produce orders k next --partition 0 on c4", 500, "transaction commit on c4", 500)
    assert (values(cluster), cluster.failed()) == (["last", "next"], {})


def test_a_late_question_of_a_leader_opens_no_transaction() -> None:
    cluster = trimmed()
    cluster.do("reassign orders/0 n2 n3 n1", 200, "elect orders/0", 300, "transaction begin on c4", 300)
    cluster.do("slow n2 -> n1 2s of AddPartitionsToTxnRequest", "produce orders k new --partition 0 on c4", 200)
    assert values(cluster) == ["kept"]
    cluster.do("heal", 300, "transaction commit on c4", 2_500)
    (coordinated,) = (
        each.transactions["app-c4"]
        for each in lookup.brokers(cluster.world, "broker")["n1"].transactions.coordinated.values()
        if each.transactions
    )
    assert (values(cluster), coordinated.now.state, cluster.failed()) == (["kept", "new"], COMPLETE_COMMIT, {})


def test_a_late_batch_opens_no_transaction_after_its_abort_marker_is_deleted_and_forgotten() -> None:
    cluster = trimmed()
    cluster.do("cut c4 -> n1 n2 n3 of ProduceRequest", "transaction begin on c4", 300)
    cluster.do("produce orders k late --partition 0 on c4", 7_200, "produce orders k last --partition 0 on c3", 200)
    cluster.do("delete records orders/0 3", 700, "restart n1 n2 n3", 1_500)
    assert lookup.clients(cluster.world, "broker")["c4"].producer.has_unfinished
    cluster.do("heal", 2_000)
    assert (values(cluster), cluster.failed()) == (["last"], {})
    cluster.do("transaction abort on c4", 1_500, "transaction begin on c4", 1_500)
    cluster.do("produce orders k next --partition 0 on c4", 1_500, "transaction commit on c4", 500)
    assert (values(cluster), cluster.failed()) == (["last", "next"], {})


def test_a_leader_asks_the_coordinator_again_if_the_answer_is_lost() -> None:
    cluster = trimmed()
    cluster.do("reassign orders/0 n2 n3 n1", 200, "elect orders/0", 300)  # n1 is the coordinator.
    cluster.do("transaction begin on c4", 300, "cut n1 -> n2 of AddPartitionsToTxnResponse")
    cluster.do("produce orders k new --partition 0 on c4", 300)
    assert values(cluster) == ["kept"]
    cluster.do("heal", 300, "transaction commit on c4", 300)
    assert (values(cluster), cluster.failed()) == (["kept", "new"], {})
