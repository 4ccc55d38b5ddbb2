"""Bugs that the brokers' logs once had. Each is flagged for old recordings."""

from __future__ import annotations

import pytest
from helpers.broker.drilled import Drilled

from algorithms.broker.log.cleaner import compacted
from algorithms.broker.log.epochs import EpochStart
from algorithms.broker.log.partition_log import PartitionLog, Roll
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.topics import TopicPartition
from algorithms.corrections import listening
from playground.systems.broker import overview


def test_a_follower_copies_a_log_that_begins_in_the_middle_of_a_batch() -> None:
    cluster, marks = Drilled(), []
    cluster.do("kill n3", 1_500, *(f"produce orders a {each} --partition 0 on c2" for each in range(3)), 500)
    with listening(lambda release, clause: marks.append(clause)):
        cluster.do("delete records orders/0 1", 200, "restart n3", 1_500, "restart n3", 1_500)
    log = overview.brokers(cluster.world, "broker")["n3"].replicas[TopicPartition("orders", 0)].log
    assert (log.batches[0].base_offset, log.start_offset, log.end_offset) == (0, 1, 3)
    assert (overview.unrest(cluster.world, "broker"), cluster.failed(), len(marks)) == ("", {}, 1)


def cleaned_after_each_write(epochs: tuple[int, ...]) -> tuple[PartitionLog, list[str]]:
    """A log with a record of the same key in each of these epochs, and the corrections that have shaped it."""
    log, marks = PartitionLog("log t-0", Roll(1, 0)), []
    with listening(lambda release, clause: marks.append(clause)):
        for offset, epoch in enumerate(epochs):
            log.append(RecordBatch((KeyValue("a", str(offset), 0),), offset, epoch), False)
            if found := compacted(log, log.end_offset, 0, 0):
                log.replace(found.batches)
    return log, marks


@pytest.mark.parametrize("stale", [(), (EpochStart(0, 0),), (EpochStart(0, 0), EpochStart(1, 2))])
def test_a_compacted_log_tells_where_its_epochs_end_whatever_the_checkpoint_says(stale: tuple[EpochStart, ...]) -> None:
    log, marks = cleaned_after_each_write((0, 0, 4, 4, 5, 5, 5, 5))
    restored = PartitionLog("log t-0", Roll(1, 0))
    restored.restore(1, tuple(log.batches), stale, 0)
    assert [restored.epochs.end_of(each, 8) for each in range(6)] == [log.epochs.end_of(each, 8) for each in range(6)]
    assert marks


def test_compaction_within_one_epoch_leaves_no_empty_batch() -> None:
    log, marks = cleaned_after_each_write((0,) * 5)
    assert ([each.base_offset for each in log.batches], marks) == ([3, 4], [])
