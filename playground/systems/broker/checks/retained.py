"""Checks that no log loses committed records.

It follows each log by what its broker writes to disk. Only retention, compaction, the deletion of the topic and a
reassignment may remove batches below the high watermark, and a replica that is not in sync may start over. After an
unclean election or a loss of unsynced data, followers may truncate to the new leader's log; the check `lost-write`
reports the acknowledged records that are gone. A follower that is out of sync and has not heard of the latest election
may truncate to a deposed leader's log, and so drop what only the new leader has committed.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from operator import attrgetter

from algorithms.broker.image import Image
from algorithms.broker.messages import DeleteRecordsRequest
from algorithms.broker.records import RecordBatch, Value
from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from algorithms.broker.storage import LOG, retained_bytes
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.machine import Append, Note, Received, Started, TimerFired, Trim
from nodes.observation import Turn
from playground.checks import Findings
from playground.cluster.event_log import note_clause
from playground.systems.broker.checks.power_losses import PowerLosses
from playground.systems.broker.lookup import Log as Log
from playground.text import format_value

COMMITTED_STAYS = "committed-stays"
GUARANTEES = {COMMITTED_STAYS: "no log dropped or changed a committed record, except by intentional deletion"}
NAMES = tuple(GUARANTEES)


SLACK = 1_000
"""How many deleted batches of a log a live session remembers at least before it forgets them."""

_base_offset = attrgetter("base_offset")


def log_of(replica: Replica) -> Log:
    """The log that this replica holds."""
    return replica.partition, replica.topic_id


class BatchIndex:
    """Batches of one log by base offset. It is a sorted list, because a dict would take seven times the memory."""

    __slots__ = ("batches",)

    def __init__(self) -> None:
        self.batches: list[RecordBatch] = []

    def get(self, base_offset: int) -> RecordBatch | None:
        """The batch that begins at this offset; None if there is none."""
        batches = self.batches
        if not batches or batches[-1].base_offset < base_offset:
            return None
        found = batches[bisect_left(batches, base_offset, key=_base_offset)]
        return found if found.base_offset == base_offset else None

    def put(self, batch: RecordBatch) -> None:
        """Add a batch. It replaces one with the same base offset."""
        batches = self.batches
        if not batches or batches[-1].base_offset < batch.base_offset:
            batches.append(batch)
            return
        place = bisect_left(batches, batch.base_offset, key=_base_offset)
        if batches[place].base_offset == batch.base_offset:
            batches[place] = batch
        else:
            batches.insert(place, batch)


class _Journal:
    """One log on a broker's disk; `first` is the number of the first batch."""

    __slots__ = ("batches", "first", "log")

    def __init__(self, log: Log, first: int, batches: Sequence[RecordBatch] = ()) -> None:
        self.log = log
        self.first = first
        self.batches = list(batches)


class RetainedLogs:
    """Follows the logs of one service."""

    def __init__(self, findings: Findings) -> None:
        self._findings = findings
        self.power_losses = PowerLosses()
        self._journals: dict[tuple[str, str], _Journal] = {}
        """By broker and journal."""
        self._committed: defaultdict[Log, BatchIndex] = defaultdict(BatchIndex)
        """The committed batches. Base offset and leader epoch together identify one, even after compaction."""
        self._high_watermarks: defaultdict[Log, dict[int, int]] = defaultdict(dict)
        """By log and leader epoch: how far that leader has committed."""
        self._starts: dict[Log, int] = {}
        """The offset up to which some replica of each log has deleted records, by retention or on request."""
        self.hidden_before: dict[Log, int] = {}
        """The highest start offset that a leader of each log has had. Its successor may have a lower one."""
        self.compacted: dict[Log, None] = {}
        """The logs that some replica has compacted. They keep their gaps when the cleanup policy changes."""
        self._lost_committed: dict[tuple[str, Log], None] = {}
        """Replicas that lost committed batches in a crash."""
        self._excused: dict[Log, int] = {}
        """By log: batches of leader epochs before this one may be missing."""
        self.unclean: dict[tuple[Log, int], None] = {}
        """Leader epochs whose leader was neither in sync when it was elected, nor the last replica that had been."""
        self._image = 0
        """The offset of the newest metadata that have been checked for unclean elections."""
        self._in_sync: dict[Log, tuple[str, ...]] = {}
        """The brokers that may lead each partition without losing records."""
        self._last_known_leaders: dict[Log, str] = {}

    def committed(self, replica: Replica, since: int) -> None:
        """Take the batches between the leader's previous high watermark `since` and its present one."""
        committed = self._committed[log_of(replica)]
        log = replica.log
        self._high_watermarks[log_of(replica)][replica.leader_epoch] = replica.high_watermark
        for batch in log.batches[log.place_of(since) :]:
            if batch.next_offset > replica.high_watermark:
                break
            committed.put(batch)

    def first_copy(self, log: Log, offset: int) -> int:
        """Where the record at `offset` was committed before, if a leader has deleted that copy; otherwise `offset`.

        Such a leader may have forgotten the producer, and then does not recognise a retry of its batch.
        """
        batches = self._committed[log].batches
        place = bisect_right(batches, offset, key=_base_offset) - 1
        if place < 0 or (batch := batches[place]).producer_id < 0:
            return offset
        deleted = batches[: min(place, bisect_left(batches, self.hidden_before.get(log, 0), key=_base_offset))]
        first = next(
            (candidate for candidate in deleted if not candidate.control and _sequence(candidate) == _sequence(batch)),
            batch,
        )
        return offset - batch.base_offset + first.base_offset

    def forget_deleted(self, also_in: Mapping[Log, BatchIndex]) -> None:
        """Forget the batches at offsets that no disk has any more: there is nothing left to lose, or to compare.

        The last batch of a log stays, because it says how far the log was committed.
        """
        for log, index in (*self._committed.items(), *also_in.items()):
            if len(index.batches) <= SLACK:
                continue
            copies = [journal.batches for journal in self._journals.values() if journal.log == log]
            if len(index.batches) > SLACK + sum(map(len, copies)):
                held = {batch.base_offset for batches in copies for batch in batches}
                index.batches[:-1] = [batch for batch in index.batches[:-1] if batch.base_offset in held]

    def observe(self, turn: Turn, state: State) -> None:
        """Take a turn of a broker; `state` is its state afterwards."""
        if type(turn.event) is Started:
            self._begin(turn.node, state)
            return
        if type(turn.event) is Received and type(turn.event.message) is DeleteRecordsRequest:
            self._asked_to_delete(state, turn.event.message)
        if state.image.offset > self._image:
            self._look_for_unclean_elections(state.image)
        self._look_for_last_replicas(turn, state)  # Before the writes, since a new leader may append in this very turn.
        for effect in turn.effects:
            if (type(effect) is Append or type(effect) is Trim) and effect.journal.startswith(LOG):
                self._write(turn, state, effect)

    def elected(self, node: str, replica: Replica) -> None:
        """Take a new leader. If its disk has lost committed batches, its followers lose them, too."""
        self._note_start(replica)
        log = log_of(replica)
        end = replica.log.end_offset
        committed = self._committed[log].batches
        if (node, log) in self._lost_committed and committed and committed[-1].base_offset >= end:
            self._excused[log] = replica.leader_epoch

    def _look_for_last_replicas(self, turn: Turn, state: State) -> None:
        """If the controller had a better choice, or every write was to be synced, a loss is not the power's doing."""
        for log in self.power_losses.short_logs(turn.node):
            replica = state.leading(log[0])
            if replica is None or replica.leading is None or log_of(replica) != log:
                continue
            is_alone = len(replica.leading.in_sync_replicas) == 1
            is_unclean = (log, replica.leader_epoch) in self.unclean
            syncs_all = int(state.topic_setting(log[0].topic, "flush_messages")) == 1
            if is_alone and not is_unclean and not syncs_all:
                self.power_losses.last_replica_leads(turn.node, log, replica.leader_epoch, turn.at)
            self.power_losses.forget(turn.node, log)

    def _look_for_unclean_elections(self, image: Image) -> None:
        self._image = image.offset
        for partition, record in image.partitions.items():
            log = partition, image.topic_id(partition.topic)
            if record.leader and record.leader not in self._in_sync.get(log, record.in_sync_replicas):
                self._excused[log] = record.leader_epoch
                if self._in_sync.get(log) or record.leader != self._last_known_leaders.get(log):
                    self.unclean[log, record.leader_epoch] = None
            self._last_known_leaders[log] = record.last_known_leader
            self._in_sync[log] = (*record.in_sync_replicas, *record.eligible_leader_replicas)

    def _begin(self, node: str, state: State) -> None:
        """After a restart a broker has only what its disk has kept."""
        before = {key: journal for key, journal in self._journals.items() if key[0] == node}
        self._journals = {key: journal for key, journal in self._journals.items() if key[0] != node}
        for replica in state.replicas.values():
            log = replica.log
            where = log_of(replica)
            self._journals[node, log.journal] = _Journal(where, log.first, log.batches)
            had = before.get((node, log.journal))
            if had is not None and any(self._is_committed(where, batch) for batch in had.batches[len(log.batches) :]):
                self._lost_committed[node, where] = None
        self.power_losses.booted(node, self._missing_from_disk(before))

    def _missing_from_disk(self, before: Mapping[tuple[str, str], _Journal]) -> Iterator[tuple[Log, RecordBatch]]:
        """A log need not have become shorter: if a truncation is undone, older batches are back in place of newer."""
        for key, had in before.items():
            has = self._journals.get(key)
            kept = {batch.base_offset: batch for batch in has.batches} if has and has.log == had.log else {}
            yield from ((had.log, batch) for batch in had.batches if kept.get(batch.base_offset) != batch)

    def _write(self, turn: Turn, state: State, effect: Append | Trim) -> None:
        node = turn.node
        journal = self._journals.get((node, effect.journal))
        if isinstance(effect, Trim):
            if journal is not None:
                self._trim(turn, state, journal, effect.first)
        elif journal is None or not journal.batches:
            replica = next(
                (replica for replica in state.replicas.values() if replica.log.journal == effect.journal), None
            )
            if replica is not None:
                self._journals[node, effect.journal] = _Journal(log_of(replica), effect.index, _batches(effect))
                self.power_losses.appended(node, log_of(replica), _batches(effect))
        elif effect.index == journal.first + len(journal.batches):
            batches = _batches(effect)
            journal.batches += batches
            self.power_losses.appended(node, journal.log, batches)
        else:
            self._rewrite(turn, state, journal, effect)

    def _rewrite(self, turn: Turn, state: State, journal: _Journal, effect: Append) -> None:
        """Handle a truncated or compacted log."""
        place = effect.index - journal.first
        before = journal.batches
        journal.batches = [*before[:place], *_batches(effect)]
        if effect.records:
            if "compact" in str(state.topic_setting(journal.log[0].topic, "cleanup_policy")):
                self.compacted[journal.log] = None
            self._compacted(turn.node, journal, before)
        else:
            # A leader that has deleted all of a follower's epochs makes it truncate the records before that start, too.
            dropped = [batch for batch in before[place:] if batch.next_offset > self._starts.get(journal.log, 0)]
            self._missed(turn, journal.log, self._owed(state, journal.log, dropped))

    def _owed(self, state: State, log: Log, dropped: list[RecordBatch]) -> list[RecordBatch]:
        """The batches without those that were committed only in later leader epochs than this follower knows of."""
        replica = state.replicas.get(log[0])
        marks = self._high_watermarks[log]
        if replica is None or state.name in self._in_sync.get(log, ()) or replica.leader_epoch >= max(marks, default=0):
            return dropped
        end = max((mark for epoch, mark in marks.items() if epoch <= replica.leader_epoch), default=0)
        return [batch for batch in dropped if batch.base_offset < end]

    # ------------------------------------------------------------ trimming the front

    def _note_start(self, replica: Replica) -> None:
        if replica.leading is not None and replica.log.start_offset > self.hidden_before.get(log_of(replica), 0):
            self.hidden_before[log_of(replica)] = replica.log.start_offset

    def _asked_to_delete(self, state: State, request: DeleteRecordsRequest) -> None:
        replica = state.leading(request.partition)
        if replica is not None and request.offset <= replica.high_watermark:
            self._note_start(replica)
            self._starts[log_of(replica)] = max(self._starts.get(log_of(replica), 0), request.offset)

    def _trim(self, turn: Turn, state: State, journal: _Journal, first: int) -> None:
        dropped = journal.batches[: first - journal.first]
        del journal.batches[: first - journal.first]
        journal.first = first
        if dropped and not self._may_trim(state, journal.log, dropped):
            self._missed(turn, journal.log, dropped)
        replica = state.replicas.get(journal.log[0])
        if dropped and replica is not None and type(turn.event) is TimerFired and turn.event.name == "retention":
            self._retained(turn, state, replica, dropped)
            self._note_start(replica)

    def _retained(self, turn: Turn, state: State, replica: Replica, dropped: list[RecordBatch]) -> None:
        """Retention deletes only committed records, and only while they are too old or the log is too large."""
        topic = replica.partition.topic
        log = replica.log
        size = retained_bytes(state, topic)
        time = int(state.topic_setting(topic, "retention_time"))
        times = [batch.max_timestamp for batch in dropped if batch.max_timestamp is not None]
        is_due = (size and size <= log.size) or (time and min(times, default=state.clock) < state.clock - time)
        if log.start_offset > replica.high_watermark or not is_due:
            why = "they are not committed" if is_due else "they are within the limits of age and size"
            what = f"the records of {write_partition(replica.partition)} before offset {log.start_offset}"
            sentence = f"retention deleted {what}, though {why}"
            self._findings.add(COMMITTED_STAYS, sentence, (turn.node,))

    def _may_trim(self, state: State, log: Log, dropped: list[RecordBatch]) -> bool:
        partition, topic_id = log
        record = state.image.partitions.get(partition)
        if record is None or state.name not in record.replicas or state.image.topic_id(partition.topic) != topic_id:
            return True
        if _is_due(state, partition.topic, dropped):
            # Compaction may have left a gap after these batches, in which other replicas still have records.
            replica = state.replicas.get(partition)
            kept = replica.log.batches if replica is not None else []
            self._starts[log] = max(self._starts.get(log, 0), kept[0].base_offset if kept else dropped[-1].next_offset)
            return True
        follows = dropped[-1].next_offset <= self._starts.get(log, 0)
        # A follower may start over before the metadata tell it that it is no longer in sync.
        is_in_sync = state.name in record.in_sync_replicas and state.name in self._in_sync.get(log, ())
        return follows or not is_in_sync

    # ------------------------------------------------------------ missing batches

    def _is_committed(self, log: Log, batch: RecordBatch) -> bool:
        known = self._committed[log].get(batch.base_offset)
        return known is not None and known.partition_leader_epoch == batch.partition_leader_epoch

    def _missed(self, turn: Turn, log: Log, dropped: list[RecordBatch]) -> None:
        pardoned = self._excused.get(log, -1)
        committed = (batch for batch in dropped if self._is_committed(log, batch))
        lost = [batch for batch in committed if batch.partition_leader_epoch >= pardoned]
        if lost:
            more = f", and {len(lost) - 1} more batches after it" if len(lost) > 1 else ""
            where = f"offset {lost[0].base_offset} of {write_partition(log[0])}"
            sentence = f"the batch with {words(lost[0])} was committed at {where}, but the log dropped it{more}"
            excuses = [self.power_losses.of_batch(log, batch) for batch in lost]
            excuse = excuses[0] if all(excuses) else None
            why = cause(turn, log[0])
            self._findings.add(COMMITTED_STAYS, sentence, (turn.node,), why, excuse=excuse, topic=log[0].topic)

    def _compacted(self, node: str, journal: _Journal, before: list[RecordBatch]) -> None:
        """A record of an open transaction replaces nothing yet, because the transaction may still abort."""
        committed = [batch for batch in before if self._is_committed(journal.log, batch)]
        undecided = _undecided(before)
        decided = [batch for batch in committed if batch.base_offset not in undecided]
        there = dict.fromkeys(offset for batch in journal.batches for offset in batch.offsets())
        if wrong := _lost_in_compaction(before, journal.batches):
            self._findings.add(COMMITTED_STAYS, f"the compaction of {journal.log[0]} {wrong}", (node,))
        for key, (offset, value) in (*_contents(committed).items(), *_contents(decided).items()):
            if offset not in there:
                where = f"offset {offset} of {write_partition(journal.log[0])}"
                sentence = f"{value} at {where} was committed as the last record of key {key}, but the log dropped it"
                self._findings.add(
                    COMMITTED_STAYS, sentence, (node,), "compaction must keep the last record of each key"
                )
                return


def _batches(effect: Append) -> list[RecordBatch]:
    return [record for record in effect.records if isinstance(record, RecordBatch)]


def _sequence(batch: RecordBatch) -> tuple[int, int, int]:
    return batch.producer_id, batch.producer_epoch, batch.base_sequence


def _is_due(state: State, topic: str, dropped: list[RecordBatch]) -> bool:
    """Whether the topic's retention settings call for deleting these batches."""
    time, size = (int(state.topic_setting(topic, name)) for name in ("retention_time", "retention_bytes"))
    policy = str(state.topic_setting(topic, "cleanup_policy"))
    newest = max((batch.max_timestamp for batch in dropped if batch.max_timestamp is not None), default=None)
    is_old = bool(time) and (newest is None or newest < state.clock - time)
    return "delete" in policy and (bool(size) or is_old)


def _undecided(batches: list[RecordBatch]) -> set[int]:
    """The base offsets of the batches whose transaction has no marker."""
    since: dict[int, list[int]] = {}
    for batch in batches:
        if batch.control:
            since.pop(batch.producer_id, None)
        elif batch.is_transactional:
            since.setdefault(batch.producer_id, []).append(batch.base_offset)
    return {offset for offsets in since.values() for offset in offsets}


def _lost_in_compaction(before: list[RecordBatch], after: list[RecordBatch]) -> str:
    """What else compaction must keep: the tombstones that still matter, and the batches that a restart needs."""
    kept = {batch.base_offset: batch for batch in after}
    last = {batch.producer_id: batch for batch in before if batch.producer_id >= 0}
    for previous, batch in zip([before[0], *before], before, strict=False):
        offset = batch.base_offset
        if offset in kept:
            continue
        if batch.control:
            return f"dropped the transaction marker at offset {offset}"
        if last.get(batch.producer_id) is batch:
            return f"dropped the last batch of producer {batch.producer_id}, at offset {offset}"
        if previous.partition_leader_epoch != batch.partition_leader_epoch:
            return f"dropped the first batch of leader epoch {batch.partition_leader_epoch}, at offset {offset}"
    had = _contents(before)
    revived = next((key for key in _contents(after) if key not in had), None)
    return "" if revived is None else f"gave the deleted key {revived} a value again"


def _contents(batches: list[RecordBatch]) -> dict[str, tuple[int, Value]]:
    """The last record of each key with its offset, without tombstones and aborted records."""
    aborted: dict[int, None] = {}
    since: dict[int, list[int]] = {}
    for batch in batches:
        if batch.control:
            ended = since.pop(batch.producer_id, [])
            aborted.update(dict.fromkeys(ended if batch.control == "ABORT" else ()))
        elif batch.is_transactional:
            since.setdefault(batch.producer_id, []).append(batch.base_offset)
    last: dict[str, tuple[int, Value]] = {}
    for batch in batches:
        if not batch.control and batch.base_offset not in aborted:
            for offset, record in zip(batch.offsets(), batch.records, strict=True):
                if record.key is not None:
                    last[record.key] = offset, record.value
    return {key: found for key, found in last.items() if found[1] is not None}


def cause(turn: Turn, partition: TopicPartition) -> str:
    """What the broker noted about the partition in this turn, as a clause; empty if nothing."""
    notes = (effect for effect in turn.effects if type(effect) is Note)
    note = next(
        (note for note in notes if note.words and str(note.words.values.get("partition")) == str(partition)), None
    )
    return note_clause("broker", turn.node, note) if note else ""


def words(batch: RecordBatch) -> str:
    """The batch's first values, its producer if it is transactional, and its leader epoch."""
    values = (
        record.value if isinstance(record.value, str) else format_value(record.value) for record in batch.records[:2]
    )
    what = batch.control or " ".join(values)
    who = f" of producer {batch.producer_id}, epoch {batch.producer_epoch}," if batch.is_transactional else ""
    return f"{what}{who} of leader epoch {batch.partition_leader_epoch}"
