"""Follows each acknowledged record to the groups that read its topic: which do they never get, and which twice?

A group reads each partition in order, so either harm begins where a member's position jumps: when it takes over a
partition, finds its offset out of range, or seeks. The reason for each jump is noted then, and the records are counted
at the end. A record that the log has lost is a lost write, and one that compaction has replaced is no harm at all.

A record that a group never gets is a `Skip`, unless the group itself chose to pass it, by a seek or a commit.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import StrEnum
from typing import TYPE_CHECKING, NamedTuple

from algorithms.broker import rules
from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client.positions import UNKNOWN
from algorithms.broker.commands import CommitOffsets, Consumed, Poll, Polled, Seek, StoreOffset, Transacted
from algorithms.broker.messages import ConsumerGroupHeartbeatRequest, JoinGroupRequest, OffsetCommitRequest
from algorithms.broker.state import State
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition, write_partition
from algorithms.broker.view import ConsumedPartition
from algorithms.machine import Answer, Asked, Failed, Invoke, Note, Record, Send, Unknown
from nodes.observation import Observation, Turn, Watch
from playground.health import BEFORE_START, NEVER_READ, READ_TWICE, REPLAYED, DeliveryAnomaly, Misread
from playground.io import write_bytes
from playground.systems.broker.lookup import brokers, client_of, leading_replica
from playground.systems.broker.narration.ledger import AcknowledgedRecord, BrokerLedger
from playground.text import lasting

if TYPE_CHECKING:
    from playground.cluster import Session

NOTED = frozenset((rules.EXPIRED_OFFSETS.id, rules.RETENTION.id, rules.DELETE_RECORDS.id))
WRITTEN_TWICE = "a producer retry wrote them twice"
CUT_BACK = "the log was truncated below the group's offset"
RECENT_RECORDS = 1_000
"""The dashboard remembers at least this many of the records that a group has read in each partition."""
LATEST_ACKNOWLEDGEMENT = 2_000_000
"""A record that a group has jumped over may be acknowledged to its producer this much later (us)."""


class SkipKind(StrEnum):
    """The ways in which a group misses records without choosing to."""

    DELETED = "deleted before read"
    RESET = "offset reset"
    TRUNCATED = "truncated below the group"


class Skip(NamedTuple):
    """An acknowledged record that a group will never get. `at` is when its position passed the record, if it has."""

    group: str
    member: str
    """The member that has last taken the partition over."""
    record: AcknowledgedRecord
    kind: SkipKind | None
    """None if the group chose to pass the record."""
    cause: str
    at: int | None = None


class Gap(NamedTuple):
    """Offsets that a group has jumped over. Those below `start` had been deleted by then."""

    offsets: range
    start: int
    cause: str
    at: int = 0
    is_chosen: bool = False
    """Whether a member sought past them, or the group had committed the offset after them."""


class Deletion(NamedTuple):
    """A broker has deleted the records before `offset`. `limit` names the retention that did; empty on request."""

    offset: int
    limit: str


class Reader(NamedTuple):
    """A client in one of its lives."""

    name: str
    life: int


@dataclass
class Progress:
    """One group in one partition."""

    first: int
    """The offset from which on the group is owed the records."""
    next: int
    """The offset after the highest one that the group has reached."""
    got: dict[int, str | None] = field(default_factory=dict)
    """By offset: the value that was delivered."""
    got_before_seek: set[tuple[int, str | None]] = field(default_factory=set)
    """The offsets and values that a seek has taken out of `got`. They have been read, even if they never come again."""
    repeats: dict[int, str] = field(default_factory=dict)
    """By offset: why it was delivered again."""
    gaps: list[Gap] = field(default_factory=list)
    why_back: str = ""
    """Why the position has last moved back."""
    reader: Reader | None = None
    """The member that has last been given a record."""
    owner: str = ""
    """The member that has last taken the partition over."""
    jumps: int = 0
    """How often a member has started at a position."""
    redeliveries: dict[tuple[int, str], DeliveryAnomaly] = field(default_factory=dict)
    """The `repeats` with their times, by the number of the jump and the cause."""
    replays: list[DeliveryAnomaly] = field(default_factory=list)
    before_start: Gap | None = None
    """The offsets before `first`, if the group had no committed offset and started at the end of the log."""


def retention_limit(broker: State, note: Note) -> str:
    """Name the limit that made a broker delete segments, with its value. `note` cites `rules.RETENTION`."""
    assert note.words is not None, "The broker's notes are made from rules."
    topic = note.words.values["partition"].topic
    if note.words.values["is_by_age"]:
        return f"retention.ms: {lasting(int(broker.topic_setting(topic, 'retention_time')))}"
    return f"retention.bytes: {write_bytes(int(broker.topic_setting(topic, 'retention_bytes')))}"


def _reset_to(policy: str) -> str:
    return f"started from the {'oldest' if policy == 'earliest' else 'newest'} record (auto.offset.reset: {policy})"


def _why_again(progress: Progress, reader: str) -> str:
    if progress.owner in ("", reader):
        return progress.why_back
    return f"{reader} kept consuming until it detected that it had lost its partitions"


class GroupDeliveries:
    """Implements `health.backlog.Deliveries`. With `is_bounded`, it keeps the `RECENT_RECORDS` of each partition."""

    def __init__(self, session: Session, service: str, is_bounded: bool) -> None:
        self._most = RECENT_RECORDS if is_bounded else None
        self._timeline = session.timelines[service]
        self._servers = self._timeline.servers
        self._world = session.world
        ledger = session.ledgers[service]
        assert isinstance(ledger, BrokerLedger), f"The ledger of {service} is not the brokers'."
        self._ledger = ledger
        self._progress: dict[tuple[str, TopicPartition, int], Progress] = {}
        """By group, partition and the id of its topic."""
        self._prefetched: dict[tuple[str, TopicPartition], list[Consumed]] = {}
        """By consumer without `auto_store`, and partition: what it has polled, and its application has yet to take."""
        self._reading: dict[str, list[TopicPartition]] = {}
        """By client: the partitions in which it knew its position at its last turn."""
        self._partition_counts: dict[tuple[str, str], int] = {}
        """By group and topic: how many partitions there were when the group began to read."""
        self._commits: dict[str, int] = {}
        """By client: its newest automatic commit, until that has ended."""
        self._why_uncommitted: dict[str, str] = {}
        """By client that could not commit what it has read: a clause that says why."""
        self._expired: set[str] = set()
        """The groups whose committed offsets have expired."""
        self._with_real_members: set[str] = set()
        """The groups that a real client has used. What such a member reads is not recorded."""
        self._deletions: dict[TopicPartition, list[Deletion]] = {}
        self._missed: tuple[object, list[DeliveryAnomaly]] = (None, [])
        """The last result of `_missed_records`, after a summary of all that it depends on."""

    def attach(self) -> None:
        """Subscribe to the session."""
        self._world.add_observer(Watch(self._observe, self._servers.service))

    # ------------------------------------------------------------ observing

    def _observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        if seen.node not in self._servers.clients:
            for effect in seen.effects:
                if type(effect) is Note and effect.rule in NOTED:
                    self._take_note(seen, effect)
            return
        client = client_of(self._world, seen.node, seen.service)
        if client is None:
            self._note_real_members(seen)
        if client is None or not client.consumer.group:
            self._reading.pop(seen.node, None)
            return
        self._follow_positions(seen, client)
        if type(seen.event) is Asked and type(seen.event.command) is StoreOffset:
            self._take_stored(seen.node, client, seen.event.command)
        self._follow_effects(seen, client)

    def _note_real_members(self, turn: Turn) -> None:
        for message in (effect.message for effect in turn.effects if type(effect) is Send):
            if isinstance(message, JoinGroupRequest | ConsumerGroupHeartbeatRequest | OffsetCommitRequest):
                self._with_real_members.add(message.group)

    def _follow_effects(self, seen: Turn, client: BrokerClient) -> None:
        is_own_poll = False  # A plain read of a partition is answered in the same form, but not to the group.
        for effect in seen.effects:
            if type(effect) is Invoke:
                is_own_poll = type(effect.command) is Poll
                if type(effect.command) is CommitOffsets:
                    self._commits[seen.node] = effect.request_id
                elif self._commits.get(seen.node) == effect.request_id:  # A restarted client uses its ids again.
                    del self._commits[seen.node]
            elif type(effect) is Note and effect.rule == rules.POLL_LIMIT.id:
                cause = f"{seen.node} exceeded the maximum poll interval"
                cause = self._timeline.decided_by(cause, "client.max_poll_interval", seen.node)
                self._why_uncommitted[seen.node] = cause
            elif type(effect) is Answer and effect.request_id == self._commits.get(seen.node):
                self._take_commit(seen.node, effect.result)
            elif type(effect) is Answer and type(effect.result) is Polled and is_own_poll:
                self._take_polled(seen.node, client, effect.result.records)
                is_own_poll = False
            elif type(effect) is Answer and type(effect.result) is Transacted:
                self._deliver(seen.node, client, effect.result.polled)

    def _take_polled(self, name: str, client: BrokerClient, records: tuple[Consumed, ...]) -> None:
        if client.consumer.auto_store:
            self._deliver(name, client, records)
            return
        for record in records:
            self._prefetched.setdefault((name, record.partition), []).append(record)

    def _take_stored(self, name: str, client: BrokerClient, stored: StoreOffset) -> None:
        records = self._prefetched.get((name, stored.partition), [])
        self._deliver(name, client, tuple(record for record in records if record.offset < stored.offset))
        records[:] = [record for record in records if record.offset >= stored.offset]

    def _take_note(self, turn: Turn, note: Note) -> None:
        assert note.words is not None, "The broker's notes are made from rules."
        values = note.words.values
        if note.rule == rules.EXPIRED_OFFSETS.id:
            self._expired.add(values["group"])
            return
        broker = brokers(self._world, turn.service)[turn.node]
        limit = retention_limit(broker, note) if note.rule == rules.RETENTION.id else ""
        self._deletions.setdefault(values["partition"], []).append(Deletion(values["offset"], limit))

    def _take_commit(self, name: str, result: Record) -> None:
        del self._commits[name]
        if not isinstance(result, Failed | Unknown):
            self._why_uncommitted.pop(name, None)
            return
        self._why_uncommitted.setdefault(name, "commits failed")

    def _follow_positions(self, turn: Turn, client: BrokerClient) -> None:
        reading = client.consumer.reading()
        before = self._reading.get(turn.node, [])
        sought = turn.event.command if type(turn.event) is Asked and type(turn.event.command) is Seek else None
        if reading == before and sought is None:
            return
        self._reading[turn.node] = reading
        added = set(reading).difference(before)
        for view in client.consumer.consumed_view():
            if sought is not None and view.partition == sought.partition:
                self._seek(turn.node, client, view)
            elif view.partition in added:
                self._jump(client, view, self._why_there(client, view), is_chosen=view.position == view.committed)

    def _seek(self, name: str, client: BrokerClient, view: ConsumedPartition) -> None:
        """An application that seeks back asks for these records anew, so getting them is no harm."""
        progress = self._progress_in(client, view.partition, view.position)
        if (count := progress.next - max(view.position, self._start_of(view.partition))) > 0:
            partition = write_partition(view.partition)
            cause = f"{name} seeks to an earlier offset"
            replay = DeliveryAnomaly(client.consumer.group, partition, REPLAYED, self._world.now, count, cause)
            progress.replays.append(replay)
        progress.got_before_seek.update(entry for entry in progress.got.items() if entry[0] >= view.position)
        progress.got = {offset: value for offset, value in progress.got.items() if offset < view.position}
        progress.next = min(progress.next, view.position)
        self._jump(client, view, f"{name} skipped them with an explicit seek", is_chosen=True)

    def _jump(self, client: BrokerClient, view: ConsumedPartition, cause: str, *, is_chosen: bool) -> None:
        self._prefetched.pop((client.session.name, view.partition), None)
        progress = self._progress_in(client, view.partition, view.position)
        progress.owner = client.session.name
        progress.jumps += 1
        start = self._start_of(view.partition)
        if progress.jumps == 1 and view.committed == UNKNOWN and start < progress.first:
            policy = client.session.settings.auto_offset_reset
            progress.before_start = Gap(range(start, progress.first), start, _reset_to(policy), self._world.now)
        if view.position < progress.next:
            progress.why_back = cause
        elif view.position > progress.next:
            progress.gaps.append(Gap(range(progress.next, view.position), start, cause, self._world.now, is_chosen))
            progress.next = view.position

    def _progress_in(self, client: BrokerClient, partition: TopicPartition, position: int) -> Progress:
        """A group is owed what follows its first position, and all of a partition that was added since."""
        group = client.consumer.group
        key = (group, partition, self._topic_id(partition))
        if key not in self._progress:
            count = len(client.session.partitions(partition.topic))
            is_added = partition.partition >= self._partition_counts.setdefault((group, partition.topic), count)
            first = 0 if is_added else position
            self._progress[key] = Progress(first=first, next=first)
        return self._progress[key]

    def _deliver(self, name: str, client: BrokerClient, records: tuple[Consumed, ...]) -> None:
        reader = Reader(name, self._world.node(name).life)
        for record in records:
            progress = self._progress_in(client, record.partition, record.offset)
            is_repeat = record.offset in progress.got and progress.got[record.offset] == record.value
            if is_repeat and record.offset not in progress.repeats:
                self._add_repeat(progress, client.consumer.group, record, _why_again(progress, name))
            progress.got[record.offset] = record.value
            progress.next = max(progress.next, record.offset + 1)
            progress.reader = reader
            if self._most is not None and len(progress.got) > 2 * self._most:
                progress.got = dict(list(progress.got.items())[-self._most :])

    def _add_repeat(self, progress: Progress, group: str, record: Consumed, cause: str) -> None:
        progress.repeats[record.offset] = cause
        none_yet = DeliveryAnomaly(group, write_partition(record.partition), READ_TWICE, self._world.now, 0, cause)
        so_far = progress.redeliveries.get((progress.jumps, cause), none_yet)
        progress.redeliveries[progress.jumps, cause] = so_far._replace(records=so_far.records + 1)

    def _topic_id(self, partition: TopicPartition) -> int:
        image = self._timeline.memory
        return image.topic_id(partition.topic) if image is not None else NO_TOPIC_ID

    def _start_of(self, partition: TopicPartition) -> int:
        """The first offset that the leader has not deleted; 0 without a leader."""
        image = self._timeline.memory
        replica = image and leading_replica(self._world, self._servers.service, partition, image)
        return replica.log.start_offset if replica else 0

    # ------------------------------------------------------------ why a position jumps

    def _why_there(self, client: BrokerClient, view: ConsumedPartition) -> str:
        """Why a member begins where it does."""
        group = client.consumer.group
        reset = _reset_to(client.session.settings.auto_offset_reset)
        if view.committed == UNKNOWN and group in self._expired:
            return f"{self._timeline.decided_by('its offsets expired', 'offsets_retention')}, so it {reset}"
        progress = self._progress.get((group, view.partition, self._topic_id(view.partition)))
        is_overtaken = progress is not None and progress.next < self._start_of(view.partition)
        if is_overtaken or view.committed not in (UNKNOWN, view.position):
            return f"its offset was no longer in the log, so it {reset}"
        fault = self._what_became_of(progress.reader if progress else None)
        if view.committed == UNKNOWN:
            return f"{fault}; the group had no committed offset, so it {reset}"
        return f"{fault}, and the group resumed from its last committed offset"

    def _what_became_of(self, reader: Reader | None) -> str:
        if reader is None:
            return "a partition got its first consumer"
        node = self._world.node(reader.name)
        if not node.up or node.life != reader.life:
            return f"{reader.name} went down"
        if node.paused:
            return f"{reader.name} was paused"
        if not self._servers.reached(reader.name, self._servers.names):
            return f"{reader.name} was partitioned"
        return self._why_uncommitted.get(reader.name, "a rebalance revoked the partitions")

    def _why_deleted(self, record: AcknowledgedRecord) -> str:
        cause = "they were deleted before they were read"
        deletions = self._deletions.get(record.partition, ())
        deletion = next((deletion for deletion in deletions if deletion.offset > record.offset), None)
        return f"{cause} ({deletion.limit})" if deletion and deletion.limit else cause

    # ------------------------------------------------------------ counting

    def misread(self) -> list[Misread]:
        sent = self._ledger.times_sent()
        never_read = [(skip.group, NEVER_READ, skip.cause) for skip in self._never_read(sent)]
        counts = Counter((*never_read, *self._read_twice(sent)))
        return [Misread(group, kind, count, cause) for (group, kind, cause), count in counts.most_common()]

    def unchosen_skips(self) -> list[Skip]:
        """Return the records that groups of simulated consumers have missed without choosing to."""
        skips = self._never_read(self._ledger.times_sent())
        return [skip for skip in skips if skip.kind is not None and skip.group not in self._with_real_members]

    def anomalies(self) -> list[DeliveryAnomaly]:
        """Return the records that each jump of a position has skipped or repeated, in the order of time."""
        repeated = [anomaly for *_, progress in self._present() for anomaly in progress.redeliveries.values()]
        repeated += [replay for *_, progress in self._present() for replay in progress.replays]
        gaps = [gap for *_, progress in self._present() for gap in (*progress.gaps, progress.before_start) if gap]
        if gaps:
            # Counting reads all acknowledged records, which is too slow for every frame of the dashboard.
            inputs = len(gaps), min(self._world.now, max(gap.at for gap in gaps) + LATEST_ACKNOWLEDGEMENT)
            if inputs != self._missed[0] or self._most is None:
                self._missed = inputs, self._missed_records()
            repeated += self._missed[1]
        return sorted(repeated, key=lambda anomaly: anomaly.at)

    def _missed_records(self) -> list[DeliveryAnomaly]:
        """Count the acknowledged records in each gap."""
        progresses = {(group, partition): progress for group, partition, progress in self._present()}
        counts: Counter[tuple[str, TopicPartition, str, int, str]] = Counter()
        for skip in self._never_read(self._ledger.times_sent()):
            if skip.at is not None:
                counts[skip.group, skip.record.partition, NEVER_READ, skip.at, skip.cause] += 1

        acknowledged = self._acknowledged()
        for (group, partition), progress in progresses.items():
            if gap := progress.before_start:
                offsets = [record.offset for record in acknowledged.get(partition, ())]
                missed = sum(offset in gap.offsets and offset not in progress.got for offset in offsets)
                counts[group, partition, BEFORE_START, gap.at, f"it {gap.cause}"] = missed
        return [
            DeliveryAnomaly(group, write_partition(partition), kind, at, count, cause)
            for (group, partition, kind, at, cause), count in counts.items()
            if count
        ]

    def _present(self) -> Iterator[tuple[str, TopicPartition, Progress]]:
        """Without the topics that have been deleted."""
        for (group, partition, topic_id), progress in self._progress.items():
            if topic_id == self._topic_id(partition):
                yield group, partition, progress

    def _acknowledged(self) -> dict[TopicPartition, list[AcknowledgedRecord]]:
        acknowledged: dict[TopicPartition, list[AcknowledgedRecord]] = {}
        for record in self._ledger.acknowledged:
            if record.topic_id in (NO_TOPIC_ID, self._topic_id(record.partition)):
                acknowledged.setdefault(record.partition, []).append(record)
        return acknowledged

    def _never_read(self, sent: Counter[tuple[str, str]]) -> Iterator[Skip]:
        """Yield each record that a group will never get."""
        acknowledged = self._acknowledged()
        for group, partition, progress in self._present():
            # A member still delivers what it has fetched, even if the log has deleted that since.
            deleted = range(max(progress.next, self._fetched(group, partition)), self._start_of(partition))
            read = {*progress.got.items(), *progress.got_before_seek}
            values = {value for _, value in read}
            for record in acknowledged.get(partition, ()):
                # A retry may have put a copy at another offset. Only a value that was sent once tells of that.
                has_copy = record.value in values and sent[partition.topic, record.value or ""] == 1
                was_read = (record.offset, record.value) in read
                is_owed = record.offset >= progress.first and not (was_read or has_copy)
                if is_owed and (skip := self._skip_of(group, record, progress, deleted)):
                    yield skip

    def _skip_of(self, group: str, record: AcknowledgedRecord, progress: Progress, deleted: range) -> Skip | None:
        """Explain an unread record. None if the group may still get it, or if the log has lost or compacted it."""
        gap = next((gap for gap in progress.gaps if record.offset in gap.offsets), None)
        if gap is not None:
            skip = Skip(group, progress.owner, record, SkipKind.RESET, gap.cause, gap.at)
            if record.offset < gap.start or record.offset in deleted:
                skip = skip._replace(kind=SkipKind.DELETED, cause=self._why_deleted(record))
            return skip._replace(kind=None) if gap.is_chosen else skip
        if record.offset in deleted:
            return Skip(group, progress.owner, record, SkipKind.DELETED, self._why_deleted(record))
        if record.offset in progress.got and self._is_in_log(record):
            return Skip(group, progress.owner, record, SkipKind.TRUNCATED, CUT_BACK)
        return None

    def _is_in_log(self, record: AcknowledgedRecord) -> bool:
        """Whether the record has taken the offset of an earlier one, which the group had read."""
        replica = leading_replica(self._world, self._servers.service, record.partition, self._timeline.memory)
        for batch in replica.log.batches if replica else ():
            for offset, stored in zip(batch.offsets(), batch.records, strict=True):
                if offset == record.offset:
                    return stored.value == record.value
        return False

    def _fetched(self, group: str, partition: TopicPartition) -> int:
        clients = (client_of(self._world, name, self._servers.service) for name in self._servers.clients)
        consumers = (client.consumer for client in clients if client is not None and client.consumer.group == group)
        return max((consumer.next_to_fetch(partition) for consumer in consumers), default=UNKNOWN)

    def _read_twice(self, sent: Counter[tuple[str, str]]) -> Iterator[tuple[str, str, str]]:
        for group, partition, progress in self._present():
            for cause in progress.repeats.values():
                yield group, READ_TWICE, cause
            for value, offsets in Counter(progress.got.values()).items():
                if value and offsets > sent.get((partition.topic, value), offsets):
                    yield group, READ_TWICE, WRITTEN_TWICE
