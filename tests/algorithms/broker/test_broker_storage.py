"""What a broker writes to its disk and when: syncs, checkpoints, retention and compaction; and what a boot finds."""

import pytest
from helpers.broker.talk import MS, NODES, ORDERS, SECOND, Talk, batch, leading

from algorithms.broker.log.epochs import EpochStart
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import DeleteRecordsRequest
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.storage import Checkpoint
from algorithms.broker.topics import ExternalTopicConfig, TopicConfig
from algorithms.machine import Append, Cell, Erase, Journal, Save, Saved, Started, TimerFired, Trim

ONE_BATCH = 64
"""A segment of this size is full after any batch."""


def checkpoints(effects):
    return [each.value for each in effects if isinstance(each, Save) and isinstance(each.value, Checkpoint)]


def syncs(effects):
    return any(each.sync for each in effects if isinstance(each, Append | Save))


def offsets(talk):
    return [offset for each in talk.replica.log.batches for offset in each.offsets()]


def with_three(config, **settings):
    """A leader with three committed records of one key, written at 1, 2 and 3 s."""
    talk = leading(config, **settings)
    for number in (1, 2, 3):
        talk.send_batch(RecordBatch((KeyValue("k", "v", number * SECOND),)))
    return talk


def test_the_log_is_synced_with_every_so_many_records():
    talk = leading(flush_messages=3)
    assert [syncs(talk.produce(*values)) for values in ("ab", "c", "d", "e", "fg")] == [False, True, False, False, True]


def test_the_log_is_synced_when_a_segment_is_closed():
    talk = leading(segment_bytes=ONE_BATCH)
    assert not syncs(talk.produce("a"))
    assert syncs(talk.produce("b"))


def test_a_checkpoint_is_written_only_if_it_has_changed():
    talk = leading(epoch=3)
    talk.produce("a", "b")
    assert checkpoints(talk.fire("checkpoint")) == [Checkpoint(ORDERS, 2, 0, (EpochStart(3, 0),))]
    assert checkpoints(talk.fire("checkpoint")) == []


def test_a_new_leader_writes_its_epoch_to_the_checkpoint():
    talk = leading()
    talk.produce("a")
    (written,) = checkpoints(talk.partition(epoch=2))
    assert written.epochs == (EpochStart(0, 0), EpochStart(2, 1))


def test_the_new_start_of_a_log_is_on_disk_before_its_segments_are_dropped():
    talk = with_three(TopicConfig(segment_bytes=ONE_BATCH))
    effects = talk.hear("c1", DeleteRecordsRequest("c1.1", 9, ORDERS, 2))
    saved, trimmed = (each for each in effects if isinstance(each, Save | Trim))
    assert (saved.value.log_start_offset, trimmed) == (2, Trim("log orders-0", 3, sync=False))


def booted(checkpoint, *batches):
    machine = BrokerMachine("n1", NODES, BrokerSettings(retention_time=1))
    journals = (Journal("log orders-0", 1, batches),) if batches else ()
    machine.handle(Started(Saved((Cell("checkpoint orders-0", checkpoint),), journals)), 0)
    return machine


@pytest.mark.parametrize(("saved", "restored"), [(0, 1), (2, 2), (9, 3)])
def test_after_a_boot_the_high_watermark_lies_within_the_log(saved, restored):
    machine = booted(Checkpoint(ORDERS, saved, 1, ()), batch("a", "b", "c", epoch=0))
    assert machine.state.replicas[ORDERS].high_watermark == restored


def test_after_a_boot_a_replica_knows_its_producers_again():
    machine = booted(
        Checkpoint(ORDERS, 0, 0, ()), batch("a", epoch=0, producer_id=7, producer_epoch=2, base_sequence=0)
    )
    assert machine.state.replicas[ORDERS].producers.epoch_of(7) == 2


def test_a_log_is_not_cleaned_before_the_settings_of_its_topic_are_known():
    machine = booted(Checkpoint(ORDERS, 2, 0, ()), batch("a" * 70_000, epoch=0), batch("b", base=1, epoch=0))
    machine.handle(TimerFired("retention"), SECOND)
    assert machine.state.replicas[ORDERS].log.start_offset == 0


# ---------------------------------------------------------------- retention and compaction


@pytest.mark.parametrize(
    ("policy", "start", "left"), [("delete", 1, [1, 2]), ("compact", 0, [1, 2]), ("keep all", 0, [0, 1, 2])]
)
def test_the_policy_of_the_topic_decides_how_its_log_is_cleaned(policy, start, left):
    talk = with_three(TopicConfig(cleanup_policy=policy, segment_bytes=ONE_BATCH, retention_time=SECOND))
    talk.at(3 * SECOND).fire("retention")
    assert (talk.replica.log.start_offset, offsets(talk)) == (start, left)


def test_retention_empties_an_idle_log():
    talk = with_three(TopicConfig(retention_time=SECOND))
    assert syncs(talk.at(9 * SECOND).fire("retention"))
    assert (talk.replica.log.start_offset, offsets(talk)) == (3, [])
    assert not syncs(talk.fire("retention"))


def test_retention_that_leaves_records_does_not_close_their_segment():
    talk = with_three(TopicConfig(retention_time=SECOND, segment_bytes=ONE_BATCH))
    talk.at(3 * SECOND).fire("retention")
    assert [each.base_offset for each in talk.replica.log.segments] == [1, 2]


@pytest.mark.parametrize(("size", "text", "start"), [(1, "0", 3), (1, "1", 2), (999, "0", 0)])
def test_a_real_clients_retention_bytes_of_0_keeps_nothing(size, text, start):
    config = ExternalTopicConfig(retention_bytes=size, segment_bytes=ONE_BATCH, unused=(("retention.bytes", text),))
    talk = with_three(config)
    talk.fire("retention")
    assert talk.replica.log.start_offset == start


@pytest.mark.parametrize(("now", "left"), [(3 * SECOND - 1, [0, 1, 2]), (3 * SECOND, [1, 2])])
def test_a_record_replaces_nothing_before_the_minimal_compaction_lag(now, left):
    lag = (("min.compaction.lag.ms", "1000"),)
    talk = with_three(ExternalTopicConfig(cleanup_policy="compact", segment_bytes=ONE_BATCH, unused=lag))
    talk.at(now).fire("retention")
    assert offsets(talk) == left


@pytest.mark.parametrize(("policy", "time"), [("compact", 5 * MS), ("delete", SECOND)])
def test_the_maximal_compaction_lag_closes_the_segments_of_a_compacted_topic_sooner(policy, time):
    config = ExternalTopicConfig(cleanup_policy=policy, segment_time=SECOND, unused=(("max.compaction.lag.ms", "5"),))
    assert leading(config).replica.log.roll.segment_time == time


def test_a_follower_compacts_its_own_log():
    talk = with_three(TopicConfig(cleanup_policy="compact", segment_bytes=ONE_BATCH))
    talk.partition(leader="n2", epoch=1)
    (written,) = [each for each in talk.fire("retention") if isinstance(each, Append)]
    assert [each.base_offset for each in written.records] == offsets(talk) == [1, 2]
    assert not any(isinstance(each, Append) for each in talk.fire("retention"))


def test_a_broker_boots_with_a_log_whose_records_were_all_deleted():
    machine = BrokerMachine("n1", NODES, BrokerSettings(cleanup_policy="compact"))
    checkpoint = Cell("checkpoint orders-0", Checkpoint(ORDERS, 5, 5, ()))
    machine.handle(Started(Saved((checkpoint,), (Journal("log orders-0", 4, ()),))), 0)
    log = machine.state.replicas[ORDERS].log
    assert (log.start_offset, log.end_offset, log.first) == (5, 5, 4)


def test_a_new_replica_has_a_checkpoint_before_it_has_a_log():
    talk = Talk()
    talk.topic(topic_id=4)
    assert checkpoints(talk.partition(leader="n2")) == [Checkpoint(ORDERS, 0, 0, (), topic_id=4)]


def test_a_replica_that_comes_back_continues_the_numbers_of_its_erased_journal():
    talk = with_three(TopicConfig())
    effects = talk.partition(leader="n2", epoch=1, isr=("n2",), replicas=("n2",))
    assert [each for each in effects if isinstance(each, Trim | Erase)] == [
        Trim("log orders-0", 4, sync=False),
        Erase("checkpoint orders-0", sync=False),
    ]
    talk.partition(epoch=2, isr=("n1",))
    assert [each.index for each in talk.produce("a") if isinstance(each, Append)] == [4]


def test_after_a_boot_a_log_has_the_epochs_and_the_purged_offset_of_its_checkpoint_as_far_as_it_reaches():
    epochs = EpochStart(1, 0), EpochStart(2, 3), EpochStart(5, 9)
    machine = booted(Checkpoint(ORDERS, 9, 7, epochs, purged_offset=2), batch("a", base=3, epoch=2))
    log = machine.state.replicas[ORDERS].log
    assert (tuple(log.epochs.entries), log.purged_offset, log.start_offset) == (epochs[:2], 2, 4)


def test_new_settings_of_a_topic_apply_to_its_logs():
    talk = with_three(TopicConfig())
    talk.topic(TopicConfig(segment_bytes=ONE_BATCH))
    assert len(talk.replica.log.segments) == 3


def test_a_compaction_lag_does_not_let_an_open_transaction_replace_a_record():
    lag = (("min.compaction.lag.ms", "1"),)
    talk = leading(ExternalTopicConfig(cleanup_policy="compact", segment_bytes=ONE_BATCH, unused=lag))
    talk.produce("k")
    talk.produce("k", producer_id=7, producer_epoch=0, base_sequence=0, is_transactional=True)
    talk.produce("other")
    talk.at(SECOND).fire("retention")
    assert offsets(talk) == [0, 1, 2]
