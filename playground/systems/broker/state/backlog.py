"""Measures consumer lag: how many records each simulated consumer group has yet to read, and for how long.

A record *waits* from when its leader would hand it out until the application of a member starts to process it.
A record that is delivered again after a rebalance has been read already, but a seek makes it unread again. Times are
microseconds of true time.

`GroupBacklog.observe` samples the logs and the consumers' positions. For each group and partition, a `_Reader` notes
when the log grew beyond the group's position. When the position passes that offset, the wait is over.

A *backlog* starts with a wait of `LONG_UNREAD`. It has drained when each partition with such a wait has had no lag.

This module only measures. `lag_causes` finds why a group lags, and `narration.lag` puts that into words. Both are
imported once a group falls behind.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.commands import Consumed, Seek, Transacted
from algorithms.broker.image import Image
from algorithms.broker.replica import Replica
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.machine import Answer, Asked
from algorithms.pace import changes_pace
from nodes.observation import Turn
from playground.health import LONG, LONG_UNREAD, Cause, Drain, EndToEnd, LagHistory, LagRecorder, Past, Phases, Unread
from playground.systems.broker.changed_replicas import ChangedReplicas
from playground.systems.broker.lookup import brokers, client_of, leading_replica
from playground.systems.broker.state.batches import Batch, polled_in
from playground.systems.broker.state.end_to_end import EndToEndDelays
from playground.systems.broker.state.held_back import HeldBack
from playground.systems.broker.state.service import BrokerState

if TYPE_CHECKING:
    from playground.systems.broker.state.lag_causes import LagCause

SAMPLE = 50_000
"""The longest time between two samples of the logs and the positions."""
LOOK = 100_000
"""The least time between two searches for the cause of a lag."""
MOST_MARKS = 2_000
"""How many marks are kept for one group in one partition. Further records extend the newest mark."""
MOST_WAITS = 1_000
"""How many long waits are remembered. The oldest are dropped first."""
HOT_FACTOR = 2
"""A partition is hot if it receives at least this many times an even share of its topic's records."""
LEAST_HOT_RECORDS = 20
"""Fewer records than this can end up in one partition by chance."""

_GroupPartition = tuple[str, TopicPartition]


class _Mark(NamedTuple):
    """Says that the records before `offset` have been readable since the instant `at`."""

    offset: int
    at: int


class _Reader:
    """The progress of one consumer group in one partition."""

    def __init__(self, topic_id: int, position: int, serial: int) -> None:
        self.topic_id = topic_id
        self.serial = serial
        """Orders the readers by their creation."""
        self.position = position
        """The offset of the first record that the group has not read."""
        self.awaits_start = False
        """Whether the group will start at the end of the log, and has not yet. It is owed no earlier record."""
        self.marks: deque[_Mark] = deque()
        """One for each time that the log grew beyond the position, oldest first."""
        self.causes: Counter[Cause | LagCause] = Counter()
        """How often each cause of lag was sampled since the group last kept up."""
        self.phases: Phases[Cause | LagCause] = Phases()
        """The same causes in the order of time."""
        self.first_seen: dict[Cause | LagCause, int] = {}
        self.remembered_until = 0
        """The end of the last long wait that was remembered."""

    @property
    def lag(self) -> int:
        """How many readable records the group has not read."""
        if not self.marks:
            return 0
        return self.marks[-1].offset - self.position

    def follow_log(self, replica: Replica, now: int) -> int:
        """Adjust to the log of the partition's leader, which may have grown, or lost its newest records.

        Returns how many records have become readable.

        As in Kafka, records that retention has deleted remain part of the lag until a member resets its position.
        """
        log = replica.log
        if self.awaits_start:
            self.position = replica.last_stable_offset
            return 0
        while self.marks and self.marks[-1].offset > log.end_offset:  # A new leader lacks these records.
            self.marks.pop()
        self.position = min(self.position, log.end_offset)

        growth = replica.last_stable_offset - (self.position + self.lag)
        if growth > 0:
            readable_since = now
            if len(self.marks) >= MOST_MARKS:
                readable_since = self.marks.pop().at
            self.marks.append(_Mark(replica.last_stable_offset, readable_since))
        return max(0, growth)

    def is_redundant(self, wait: Unread) -> bool:
        """Return whether the last remembered wait is recent, and overlaps that of the next record by a long time.

        In a backlog every record waits long, and remembering them all would push the backlog's start out of memory.
        """
        is_recent = wait.until - self.remembered_until < max(LONG_UNREAD, wait.length // 10)
        return is_recent and bool(self.marks) and self.marks[0].at + LONG_UNREAD <= self.remembered_until

    def rewind(self, offset: int, now: int) -> None:
        """Make the records from `offset` on wait again."""
        if offset < self.position:
            self.marks.appendleft(_Mark(self.position, now))
            self.position = offset


class GroupBacklog:
    """Follows the lag of a broker's consumer groups. It implements `health.backlog.Backlog`.

    A group counts from when one of its members first subscribes.
    """

    def __init__(self, timeline: Past) -> None:
        self._timeline = timeline
        self._servers = timeline.servers

        self._subscriptions: dict[tuple[str, str], bool] = {}
        """By group and topic: whether the group begins with the oldest record."""
        self._started: set[tuple[str, str]] = set()
        """The subscriptions in which a member has had a position. All records of a later partition count as lag."""
        self._members: dict[str, dict[str, None]] = {}
        """By group: the clients that have ever been in it."""
        self._readers: dict[_GroupPartition, _Reader] = {}
        self._created = 0
        """The number of readers so far, including deleted ones."""
        self._due: dict[_GroupPartition, _Reader] = {}
        """The readers whose position has moved since they last followed their logs."""
        self._lags: dict[_GroupPartition, int] = {}
        """The lag of each reader that had marks at the last sample."""
        self._group_lags: Counter[str] = Counter()
        """The sum of the `_lags` of each group."""
        self._changed = ChangedReplicas()
        self._complete_for: object = None
        """The metadata and the number of subscriptions for which every subscribed partition has a reader."""
        self._arrivals: dict[tuple[str, str], Counter[TopicPartition]] = {}
        """By group and topic: how many records have become readable since the topic last gained a partition."""
        self._rereading: set[str] = set()
        """The members whose last poll had mostly records that their group had read already."""
        self._batches: dict[str, Batch] = {}
        """By member whose application has unfinished records."""

        self._peak_lags: dict[str, int] = {}
        self._lag_recorders: dict[str, LagRecorder] = {}
        self._longest_waits: dict[str, Unread] = {}
        """By group: the longest wait that has ended."""
        self._long_waits: deque[Unread] = deque(maxlen=MOST_WAITS)
        self._held_back = HeldBack(timeline)
        self._delays = EndToEndDelays(timeline)
        self._backlogged: dict[_GroupPartition, None] = {}
        """The readers that have had a wait of `LONG_UNREAD`, and have had some lag ever since."""
        self._backlog_starts: dict[str, int] = {}
        """By group with such a reader: when the first of those waits started."""
        self._longest_drains: dict[str, Drain] = {}

        self._active = set(self._servers.clients)
        """The clients that have had a turn since the last sample."""
        self._next_sample = 0
        self._next_cause_search = 0

    # ------------------------------------------------------------ results

    @property
    def peak_lags(self) -> Mapping[str, int]:
        """By group: the most records that were unread at one moment."""
        return self._peak_lags

    def lag_history(self, group: str) -> LagHistory:
        """Return the lag of a group over time."""
        recorder = self._lag_recorders.get(group)
        return recorder.history() if recorder is not None else LagHistory()

    def waits(self, now: int) -> list[Unread]:
        """Return the waits of `LONG_UNREAD` or more, each group's longest, and those that have not ended."""
        waits = [*self._long_waits, *self._longest_waits.values()]
        for key, reader in self._in_order(self._lags):
            waits.append(self._oldest_wait(key, reader, now, is_open=True))
        return waits

    def held_back(self, now: int) -> list[Unread]:
        """Return the long waits of records that were acknowledged, but not yet readable."""
        return self._held_back.waits(now)

    def end_to_end(self, group: str, now: int) -> EndToEnd | None:
        """Return the longest time that a record has taken from its send call to the end of its processing."""
        return self._delays.longest(group, now)

    def drain(self, group: str, now: int) -> Drain | None:
        """Return the group's current backlog, or else the one that took longest to drain; None if it has had none."""
        if group in self._backlog_starts:
            return self._current_drain(group, now, is_open=True)
        return self._longest_drains.get(group)

    def _current_drain(self, group: str, now: int, is_open: bool) -> Drain:
        since = self._backlog_starts[group]
        records, peak_at = self.lag_history(group).last_peak(since)
        return Drain(since, max(since, peak_at), records, now, is_open)

    def _oldest_wait(self, key: _GroupPartition, reader: _Reader, now: int, is_open: bool) -> Unread:
        """Describe the wait of the reader's oldest unread record, with its causes if any were sampled."""
        group, partition = key
        wait = Unread(group, write_partition(partition), since=reader.marks[0].at, until=now, is_open=is_open)
        if not reader.causes:
            return wait
        from playground.systems.broker.narration.lag import lag_in_words
        from playground.systems.broker.state.lag_causes import busy_consumer, first_fault

        why, why_at = first_fault(reader.causes, reader.first_seen)
        main_cause = max(reader.causes, key=reader.causes.__getitem__)
        first_cause = next(iter(reader.causes))
        consumer = busy_consumer(main_cause)
        hot_share = self._hot_share(key) if consumer and self._saturates(reader, consumer, wait) else 0
        words = partial(lag_in_words, hot_partition=wait.shard if hot_share else "")
        return replace(
            wait,
            cause=words(main_cause),
            first_cause=words(first_cause),
            phases=reader.phases.told(main_cause, with_first=True, words=words),
            why=why,
            why_at=why_at,
            hot_share=hot_share,
        )

    def _saturates(self, reader: _Reader, consumer: str, wait: Unread) -> bool:
        """Return whether the records that arrived during a wait would keep a consumer busy without any others."""
        process_time: int = self._timeline.spec.client_settings(consumer).process_time
        return reader.lag * process_time >= wait.length

    def _hot_share(self, key: _GroupPartition) -> int:
        """Return the percentage of its topic's records that a hot partition has received; 0 if it is not hot."""
        group, partition = key
        arrivals = self._arrivals[group, partition.topic]
        own = arrivals[partition]
        if own < LEAST_HOT_RECORDS:
            return 0
        partitions = sum(name == group and other.topic == partition.topic for name, other in self._readers)
        if own * partitions < HOT_FACTOR * arrivals.total():
            return 0
        return 100 * own // arrivals.total()

    def _in_order(self, keys: Iterable[_GroupPartition]) -> list[tuple[_GroupPartition, _Reader]]:
        """Return these keys with their readers, in the order in which the readers were created."""
        return sorted(((key, self._readers[key]) for key in keys), key=lambda entry: entry[1].serial)

    # ------------------------------------------------------------ sampling

    def observe(self, turn: Turn) -> None:
        """Take a client's turn, and sample the lag if the turn has an answer or a sample is due.

        Records become readable just before they are acknowledged, and are read in polls. Both end with an answer.
        """
        now = turn.at
        self._active.add(turn.node)
        if type(turn.event) is Asked:
            self._held_back.note_command(turn.node, turn.event)
        if turn.node in self._batches:
            self._follow_batch(turn)
        if now < self._next_sample and Answer not in map(type, turn.effects):
            self._delays.observe(turn)
            return
        self._next_sample = now + SAMPLE

        # Only a client that has had a turn can have a new subscription or position.
        consumers = self._consumers(name for name in self._servers.clients if name in self._active)
        self._active.clear()
        for name, client in consumers.items():
            self._note_subscriptions(name, client)
        # After a head start, the first turn that is observed can send a record to groups that have long subscribed.
        self._delays.observe(turn)

        if turn.node in consumers and type(turn.event) is Asked and type(turn.event.command) is Seek:
            self._note_seek(turn.node, consumers[turn.node], turn.event.command, now)
        followed = self._take_due()
        needs_all_positions = self._follow_logs(followed, now)
        if needs_all_positions:
            consumers = self._consumers(self._servers.clients)
        self._held_back.observe(turn)

        # Rereads are found by comparing with the old positions, so this comes before those advance.
        if self._batches:
            self._advance_batches(now)
        if turn.node in consumers and (records := polled_in(turn)):
            self._note_poll(turn.node, consumers[turn.node], records, now)
        if turn.node in consumers:
            self._note_transactions(turn, consumers[turn.node])
        self._advance_positions(consumers, now)
        self._update_lags(followed | self._due, now)
        self._follow_backlogs(now)

        if now >= self._next_cause_search:
            self._sample_causes(now)

    def _consumers(self, names: Iterable[str]) -> dict[str, BrokerClient]:
        """Return those of the named clients that are in a consumer group."""
        consumers = {}
        for name in names:
            client = client_of(self._servers.world, name, self._servers.service)
            if client and client.consumer.group:
                consumers[name] = client
        return consumers

    def _note_subscriptions(self, name: str, client: BrokerClient) -> None:
        group = client.consumer.group
        if group not in self._peak_lags:
            self._peak_lags[group] = 0
            self._lag_recorders[group] = LagRecorder()
        members = self._members.setdefault(group, {})
        members[name] = None
        for topic in client.consumer.topics:
            if (group, topic) not in self._subscriptions:
                self._subscriptions[group, topic] = client.session.settings.auto_offset_reset == "earliest"
                self._delays.subscribe(group, topic)

    def _take_due(self) -> dict[_GroupPartition, _Reader]:
        """Return the readers whose position or replica has changed, and start to collect them anew."""
        due = self._due
        self._due = {}
        for state in brokers(self._servers.world, self._servers.service).values():
            for partition in self._changed.take_partitions(state):
                for group in self._members:
                    if reader := self._readers.get((group, partition)):
                        due[group, partition] = reader
        return due

    def _follow_logs(self, due: dict[_GroupPartition, _Reader], now: int) -> bool:
        """Bring the `due` readers up to date with the logs of their leaders. New metadata make all readers due.

        Returns whether a reader is new or was set back, so that it needs the positions of all members again.
        """
        metadata = self._timeline.memory
        if metadata is None:
            return False
        if self._complete_for != (metadata, metadata.offset, len(self._subscriptions)):
            needs_all_positions = self._follow_all_logs(metadata, now)
            due.clear()
            due.update(self._readers)
            return needs_all_positions

        is_set_back = False
        for key in due:
            if replica := leading_replica(self._servers.world, self._servers.service, key[1], metadata):
                is_set_back |= self._follow_log(key, replica, now)
        return is_set_back

    def _follow_all_logs(self, metadata: Image, now: int) -> bool:
        """Follow the log of every subscribed partition, and create and delete readers. Returns as `_follow_logs`."""
        for (group, partition), known in list(self._readers.items()):
            if metadata.is_deleted(partition.topic, known.topic_id):
                del self._readers[group, partition]
                self._group_lags[group] -= self._lags.pop((group, partition), 0)

        is_complete = True
        needs_all_positions = False
        for (group, topic), is_from_start in self._subscriptions.items():
            for record in metadata.of_topic(topic):
                key = group, record.partition
                replica = leading_replica(self._servers.world, self._servers.service, record.partition, metadata)
                if replica is None:
                    is_complete &= key in self._readers
                    continue
                if key not in self._readers:
                    self._add_reader(key, replica, is_from_start, now)
                    needs_all_positions = True
                needs_all_positions |= self._follow_log(key, replica, now)
                is_complete &= not metadata.is_deleted(topic, self._readers[key].topic_id)
        self._complete_for = (metadata, metadata.offset, len(self._subscriptions)) if is_complete else None
        return needs_all_positions

    def _add_reader(self, key: _GroupPartition, replica: Replica, is_from_start: bool, now: int) -> None:
        group, partition = key
        position = replica.log.start_offset if is_from_start else replica.last_stable_offset
        self._created += 1
        reader = self._readers[key] = _Reader(replica.topic_id, position, self._created)
        reader.awaits_start = not is_from_start and (group, partition.topic) not in self._started
        self._arrivals[group, partition.topic] = Counter()
        if is_from_start:
            self._delays.owe_log(group, partition, replica, now)

    def _follow_log(self, key: _GroupPartition, replica: Replica, now: int) -> bool:
        """Bring a reader up to date with its leader's log, and return whether that has set it back."""
        reader = self._readers[key]
        if not reader.marks and reader.position == replica.log.end_offset:
            return False
        group, partition = key
        is_set_back = reader.position > replica.log.end_offset
        self._arrivals[group, partition.topic][partition] += reader.follow_log(replica, now)
        return is_set_back

    def _note_seek(self, name: str, client: BrokerClient, seek: Seek, now: int) -> None:
        reader = self._readers.get((client.consumer.group, seek.partition))
        if reader is None or seek.partition not in client.consumer.reading():
            return
        replica = leading_replica(self._servers.world, self._servers.service, seek.partition, self._timeline.memory)
        first_offset = replica.log.start_offset if replica else 0
        reader.rewind(max(seek.offset, first_offset), now)
        self._due[client.consumer.group, seek.partition] = reader
        if name in self._batches:
            self._batches[name].disregard(seek.partition)

    def _note_poll(self, name: str, client: BrokerClient, records: Sequence[Consumed], now: int) -> None:
        """Note whether a poll has mostly returned records that the group had read, and follow its processing."""
        rereads = 0
        for record in records:
            reader = self._readers.get((client.consumer.group, record.partition))
            if reader is not None and record.offset < reader.position:
                rereads += 1
        if 2 * rereads > len(records):
            self._rereading.add(name)
        else:
            self._rereading.discard(name)

        if name in self._batches:
            self._batches[name].end(now)
            self._advance_batches(now)
        self._batches[name] = Batch(records, client, self._servers.world.node(name).life, now)
        self._advance_batches(now)

    def _note_transactions(self, turn: Turn, client: BrokerClient) -> None:
        """Count the records that a transaction has polled as processed when it commits."""
        for effect in turn.effects:
            if type(effect) is Answer and type(effect.result) is Transacted:
                for record in effect.result.polled:
                    self._delays.note_processed(client.consumer.group, record, turn.at)

    def _follow_batch(self, turn: Turn) -> None:
        """Take a turn of a member that has a batch, in which the batch may have ended or changed its pace."""
        client = client_of(self._servers.world, turn.node, self._servers.service)
        if client is None:
            return
        batch = self._batches[turn.node]
        if not client.consumer.is_busy:
            # This cannot wait for a sample, since the member may commit the batch and then stop.
            batch.end(turn.at)
            self._advance_batches(turn.at)
        elif changes_pace(turn.event):
            self._advance_batches(turn.at)
            batch.replan(client, turn.at)

    def _advance_batches(self, now: int) -> None:
        """Move each reader past the records on which an application has started, and note the finished ones."""
        for name, batch in list(self._batches.items()):
            node = self._servers.world.node(name)
            if not node.up or node.life != batch.life:
                del self._batches[name]
                continue
            batch.note_pause(node.paused, now)
            if node.paused:
                continue
            for record in batch.take_started(now):
                if reader := self._readers.get((batch.group, record.partition)):
                    reader.position = max(reader.position, record.offset + 1)
                    self._due[batch.group, record.partition] = reader
            for record, finished_at in batch.take_finished(now):
                self._delays.note_processed(batch.group, record, finished_at)
            if batch.is_done:
                del self._batches[name]

    def _advance_positions(self, consumers: Mapping[str, BrokerClient], now: int) -> None:
        """Move each reader to the furthest position of any of these members, unless that lies in a waiting batch."""
        for name, client in consumers.items():
            group = client.consumer.group
            batch = self._batches.get(name)
            for consumed in client.consumer.consumed_view():
                reader = self._readers.get((group, consumed.partition))
                if reader is None or (batch is not None and batch.holds(consumed.partition)):
                    continue
                if reader.awaits_start or consumed.position > reader.position:
                    self._due[group, consumed.partition] = reader
                if reader.awaits_start and consumed.position >= 0:
                    reader.awaits_start = False
                    reader.position = consumed.position
                    self._started.add((group, consumed.partition.topic))
                    self._delays.note_start(group, consumed.partition, consumed.position, now)
                reader.position = max(reader.position, consumed.position)

    def _update_lags(self, changed: Iterable[_GroupPartition], now: int) -> None:
        """End the waits of the records that the `changed` readers have read, and record each group's lag."""
        for key, reader in self._in_order(changed):
            group, _ = key
            self._group_lags[group] -= self._lags.pop(key, 0)
            if reader.marks:
                self._end_waits(key, reader, now)
            if reader.marks:
                self._lags[key] = reader.lag
                self._group_lags[group] += reader.lag
        for group, peak in self._peak_lags.items():
            lag = self._group_lags[group]
            self._lag_recorders[group].add(lag, now)
            self._peak_lags[group] = max(peak, lag)

    def _end_waits(self, key: _GroupPartition, reader: _Reader, now: int) -> None:
        """Drop the marks that the reader has passed, and record the wait of the oldest."""
        if reader.marks[0].offset > reader.position:
            return

        wait = self._oldest_wait(key, reader, now, is_open=False)
        longest = self._longest_waits.get(wait.group)
        if longest is None or wait.length > longest.length:
            self._longest_waits[wait.group] = wait

        while reader.marks and reader.marks[0].offset <= reader.position:
            reader.marks.popleft()
        if wait.length >= LONG_UNREAD:
            self._note_backlog(key, wait.since)
        if wait.length >= LONG_UNREAD and not reader.is_redundant(wait):
            self._long_waits.append(wait)
            reader.remembered_until = now
        if not self._is_behind(reader, now):
            reader.causes.clear()
            reader.first_seen.clear()
            reader.phases = Phases()

    def _note_backlog(self, key: _GroupPartition, since: int) -> None:
        """Record that a reader has had a long wait, which started at `since`."""
        group, _ = key
        self._backlogged[key] = None
        self._backlog_starts[group] = min(since, self._backlog_starts.get(group, since))

    def _follow_backlogs(self, now: int) -> None:
        """Start a backlog for each reader whose current wait is long, and end those that have drained."""
        for key in self._lags:
            since = self._readers[key].marks[0].at
            if now - since >= LONG_UNREAD:
                self._note_backlog(key, since)
        if not self._backlog_starts:
            return

        # A large group seldom has no lag in all its partitions at once, even if it keeps up.
        self._backlogged = {key: None for key in self._backlogged if key in self._lags}
        still_behind = {group for group, _ in self._backlogged}
        for group in [group for group in self._backlog_starts if group not in still_behind]:
            drain = self._current_drain(group, now, is_open=False)
            del self._backlog_starts[group]
            longest = self._longest_drains.get(group, drain)
            self._longest_drains[group] = max(longest, drain, key=lambda drain: drain.time or 0)

    def _is_behind(self, reader: _Reader, now: int) -> bool:
        """Return whether the reader's oldest unread record has waited long enough to need a cause."""
        if not reader.marks:
            return False
        return now - reader.marks[0].at >= LONG * self._timeline.slow_threshold

    def _sample_causes(self, now: int) -> None:
        """Note the present cause of lag for each reader that is behind."""
        behind = [key for key in self._lags if self._is_behind(self._readers[key], now)]
        if not behind:
            return
        from playground.systems.broker.state.lag_causes import Members, why_unread

        self._next_cause_search = now + LOOK
        state = BrokerState(self._timeline)
        consumers = self._consumers(self._servers.clients)
        for (group, partition), reader in self._in_order(behind):
            present = {name: client for name, client in consumers.items() if client.consumer.group == group}
            members = Members(group, present, self._members[group], self._rereading)
            cause = why_unread(state, members, partition)
            reader.causes[cause] += 1
            reader.first_seen.setdefault(cause, now)
            reader.phases.add(cause, now)
