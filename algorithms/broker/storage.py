"""The logs on a broker's disk: written, truncated, checkpointed, restored, cleaned and erased.

Nothing waits for a checkpoint, so after a crash it may be older than the log, and a log is never assumed to
reach further than its journal. (Kafka's replication-offset-checkpoint, log-start-offset-checkpoint and
leader-epoch-checkpoint.) Only the checkpoint knows where a log starts, so it is written whenever that changes.
"""

from __future__ import annotations

from algorithms.broker import rules
from algorithms.broker.log.cleaner import KEEP_NOTHING, compacted, first_recent_offset, retention_start
from algorithms.broker.log.epochs import EpochStart
from algorithms.broker.log.partition_log import PartitionLog, Roll
from algorithms.broker.records import RecordBatch, batch_size
from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition, unused_settings
from algorithms.machine import Append, Erase, Journal, Record, Save, Saved, Torn, Trim, Words
from algorithms.units import MS

LOG = "log "
"""A partition's journal is called `log orders-0`."""
CHECKPOINT = "checkpoint "


class Checkpoint(Record, frozen=True):
    """What is saved of one replica beside its log."""

    partition: TopicPartition
    high_watermark: int
    log_start_offset: int
    epochs: tuple[EpochStart, ...]
    topic_id: int = NO_TOPIC_ID
    """Kafka's partition.metadata: the topic that the log belongs to."""
    purged_offset: int = 0


class CleanShutdown(Record, frozen=True):
    """Kafka's .kafka_cleanshutdown: the life that left it had synced everything."""

    incarnation: int


# ---------------------------------------------------------------- writing


def new_log(state: State, partition: TopicPartition) -> PartitionLog:
    """An empty log with the topic's segment settings. Its journal continues the numbers of an earlier one."""
    log = PartitionLog(f"{LOG}{partition}", roll_of(state, partition.topic))
    log.begin_at(0, state.next_numbers.get(log.journal, 1))
    return log


def roll_of(state: State, topic: str) -> Roll:
    """The topic's segment settings, as far as this broker knows them."""
    times = [int(state.topic_setting(topic, "segment_time"))]
    if "compact" in str(state.topic_setting(topic, "cleanup_policy")):  # LogConfig.maxSegmentMs
        times.append(int(_cleaner_settings(state, topic).get("max.compaction.lag.ms", 0)) * MS)
    return Roll(int(state.topic_setting(topic, "segment_bytes")), min(filter(None, times), default=0))


def _cleaner_settings(state: State, topic: str) -> dict[str, str]:
    """What a real client has set for the topic, in Kafka's names and units."""
    record = state.image.topics.get(topic)
    return unused_settings(record.config) if record is not None else {}


def write(state: State, replica: Replica, batch: RecordBatch) -> None:
    """Append a batch that has its offsets, on a leader or a follower. `flush.messages` decides whether it is synced."""
    if replica.log.roll.is_due(replica.log.segments[-1], batch, batch_size(batch)):
        _flush(state, replica)
    replica.unflushed += len(batch.records)
    every = int(state.topic_setting(replica.partition.topic, "flush_messages"))
    sync = bool(every) and replica.unflushed >= every
    if sync:
        replica.unflushed = 0
    state.effects.append(replica.log.append(batch, sync))
    replica.producers.take(batch, state.now)
    state.touched[replica.partition] = None


def _flush(state: State, replica: Replica) -> None:
    """Sync the log, as UnifiedLog.roll does. Otherwise a power loss could bring back offsets of a deleted segment."""
    replica.unflushed = 0
    checkpoint(state, replica, sync=True)


def truncate(state: State, replica: Replica, offset: int, why: Words) -> None:
    """Cut the log off at `offset`, or before the batch that contains it. Epochs and producers go back with the log."""
    log = replica.log
    start = replica.log.start_offset
    end = replica.log.end_offset
    append = log.truncate(offset)
    if append is None:
        log.epochs.truncate_from_end(log.end_offset)  # An epoch in which this broker led and wrote nothing.
        return
    state.effects.append(append)
    replica.producers.rebuild(tuple(log.batches), state.now)
    rule = rules.TRUNCATE_COMMITTED if log.end_offset < replica.high_watermark else rules.TRUNCATE
    replica.high_watermark = min(replica.high_watermark, log.end_offset)
    state.touched[replica.partition] = None
    if log.start_offset < start:
        checkpoint(state, replica)
    state.effects.append(
        rule.note(why.rule, partition=replica.partition, before=end, offset=log.end_offset, reason=why)
    )


def erase(state: State, replica: Replica) -> None:
    """Remove a dropped replica from the disk."""
    log = replica.log
    number = state.next_numbers[log.journal] = log.first + len(log.batches)
    state.effects.append(Trim(log.journal, number, sync=False))
    state.effects.append(Erase(f"{CHECKPOINT}{replica.partition}", sync=False))


# ---------------------------------------------------------------- checkpoints


def checkpoint(state: State, replica: Replica, sync: bool = False) -> None:
    """Save the replica's checkpoint if it has changed, or to `sync` all that was written before it."""
    log = replica.log
    now = replica.high_watermark, log.start_offset, log.epochs.latest, log.purged_offset
    if sync or now != replica.checkpointed:
        replica.checkpointed = now
        offsets = replica.high_watermark, log.start_offset
        value = Checkpoint(replica.partition, *offsets, tuple(log.epochs.entries), replica.topic_id, log.purged_offset)
        state.effects.append(Save(f"{CHECKPOINT}{replica.partition}", value, sync))


def checkpoint_all(state: State) -> None:
    """Save every checkpoint that has changed."""
    for replica in state.replicas.values():
        checkpoint(state, replica)


def checkpoint_is_due(state: State) -> None:
    """Timer `checkpoint`, like Kafka's high watermark checkpoint thread."""
    checkpoint_all(state)
    state.timer("checkpoint", state.settings.replica_high_watermark_checkpoint_interval)


def leave_clean_mark(state: State) -> None:
    """Sync everything, then leave the mark of a clean shutdown."""
    checkpoint_all(state)
    state.effects.append(Save("clean shutdown", CleanShutdown(state.incarnation)))


def take_clean_mark(state: State, saved: Saved) -> bool:
    """Whether the last life left the mark of a clean shutdown, which is removed."""
    found = saved.cell("clean shutdown") is not None
    if found:
        state.effects.append(Erase("clean shutdown"))
    return found


# ---------------------------------------------------------------- restoring


def restore(state: State, saved: Saved) -> None:
    """Read every log on disk. A replica's checkpoint is written before its log, so logs without one were dropped."""
    journals = {journal.name: journal for journal in saved.journals}
    state.next_numbers = {name: journal.first + len(journal.records) for name, journal in journals.items()}
    for cell in saved.cells:
        if isinstance(cell.value, Checkpoint):
            _restore_one(state, cell.value, journals.get(f"{LOG}{cell.value.partition}"))
    state.image.changed.update(dict.fromkeys(state.replicas))  # Some may have been deleted while this broker was down.


def _restore_one(state: State, found: Checkpoint, journal: Journal | None) -> None:
    log = new_log(state, found.partition)
    replica = state.replicas[found.partition] = Replica(found.partition, log, found.topic_id, state.changes)
    first = journal.first if journal is not None else 1
    batches = _whole_batches(state, journal) if journal is not None else ()
    log.restore(first, batches, found.epochs, found.log_start_offset, found.purged_offset)
    replica.high_watermark = max(log.start_offset, min(found.high_watermark, log.end_offset))
    replica.producers.rebuild(tuple(log.batches), state.now)


def _whole_batches(state: State, journal: Journal) -> tuple[RecordBatch, ...]:
    """The journal's batches. A last one that is torn is dropped, also from the disk."""
    records = journal.records
    if records and isinstance(records[-1], Torn):
        torn = journal.first + len(records) - 1
        state.explain(rules.TORN_BATCH, partition=journal.name)
        state.effects.append(Append(journal.name, torn, (), sync=False))
        records = records[:-1]
    batches = tuple(record for record in records if isinstance(record, RecordBatch))
    assert len(batches) == len(records), "only the last record of a log can be torn"
    return batches


# ---------------------------------------------------------------- retention and compaction


def clean_logs(state: State) -> None:
    """Timer `retention`. Each replica cleans its own log by the topic's settings, below the high watermark only."""
    for replica in state.replicas.values():
        policy = str(state.topic_setting(replica.partition.topic, "cleanup_policy"))
        if replica.partition.topic in state.image.topics:
            if "compact" in policy:
                _compact(state, replica)
            if "delete" in policy:
                _delete_segments(state, replica)
    state.timer("retention", state.settings.log_retention_check_interval)


def retained_bytes(state: State, topic: str) -> int:
    """The topic's `retention_bytes`, or `KEEP_NOTHING`. A real client's 0 is stored as 1, beside its text."""
    size = int(state.topic_setting(topic, "retention_bytes"))
    return KEEP_NOTHING if size == 1 and _cleaner_settings(state, topic).get("retention.bytes") == "0" else size


def _delete_segments(state: State, replica: Replica) -> None:
    topic = replica.partition.topic
    log = replica.log
    time = int(state.topic_setting(topic, "retention_time"))
    size = retained_bytes(state, topic)
    start = retention_start(log, state.clock, time, size, replica.high_watermark)
    if start > log.start_offset:
        is_by_age = retention_start(log, state.clock, time, 0, replica.high_watermark) == start
        if start == log.end_offset:
            log.start_segment()  # A log always has a segment (UnifiedLog.deleteSegments).
            _flush(state, replica)
        begin_at(state, replica, start)
        state.explain(rules.RETENTION, partition=replica.partition, offset=start, is_by_age=is_by_age)


def begin_at(state: State, replica: Replica, offset: int) -> None:
    """Delete the records before `offset`. Those of the first segment stay on disk, hidden by the checkpoint."""
    if offset > replica.log.start_offset:
        trim = replica.log.advance_start(offset)
        checkpoint(state, replica)
        if trim is not None:
            state.effects.append(trim)


def _compact(state: State, replica: Replica) -> None:
    keep = int(state.topic_setting(replica.partition.topic, "delete_retention_time"))
    log = replica.log
    before = replica.log.size
    upto = replica.advance_stable_offset()
    if lag := int(_cleaner_settings(state, replica.partition.topic).get("min.compaction.lag.ms", 0)) * MS:
        upto = min(upto, first_recent_offset(log, state.clock - lag))
    found = compacted(log, upto, state.clock, keep, _replicated_offset(state, replica))
    if found is None:
        return
    if found.purged_offset > log.purged_offset:
        log.purged_offset = found.purged_offset
        checkpoint(state, replica)  # Before the log: a crash between the two must not hide that tombstones are gone.
    state.effects.append(log.replace(found.batches))
    state.explain(rules.COMPACTION, partition=replica.partition, before=before, after=log.size)


def _replicated_offset(state: State, replica: Replica) -> int | None:
    """How far every replica on an active broker has got, if this broker leads; None on a follower.

    A replica that is down does not hold tombstones back: if it misses one, it copies the log from its beginning.
    """
    if replica.leading is None:
        return None
    followers = replica.leading.followers.items()
    return min((follower.log_end_offset for name, follower in followers if state.image.is_active(name)), default=None)
