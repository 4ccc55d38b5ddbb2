"""How long leaders keep acknowledged records from consumers. Times are microseconds of true time.

A consumer with `read_committed` gets nothing beyond the first open transaction. And with acks=1, a record is
acknowledged before the high watermark passes it. Such records are not readable, so they are no lag.

As in `backlog`, the modules that explain and word a wait are loaded only once there is one.
"""

from __future__ import annotations

from collections import Counter, deque
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.broker.commands import Produced, ProduceRecord
from algorithms.broker.replica import Replica
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.machine import Answer, Asked
from nodes.observation import Turn
from playground.health import LONG_UNREAD, Past, Phase, Unavailability, Unread
from playground.systems.broker.lookup import client_of, leading_replica
from playground.systems.broker.state.unavailability import AllPartitions
from playground.systems.broker.topic_settings import TopicSettings

if TYPE_CHECKING:
    from playground.systems.broker.state.lag_causes import LagCause

SAMPLE = 100_000
LOOK = 2 * SAMPLE
"""The time between two searches for the cause in one partition. Sentences give its times, so it is short."""
MOST_MARKS = 2_000


class _Held:
    """The records of one partition that one group cannot get yet."""

    def __init__(self, group: str, shard: str, now: int) -> None:
        self._group = group
        self._shard = shard
        self.seen = 0
        """The end of the acknowledged records at the last sample."""
        self.marks: deque[tuple[int, int]] = deque()
        """Offsets of such records, each with the sample that found it."""
        self.causes: Counter[Unavailability | LagCause] = Counter()
        self.times: dict[Unavailability | LagCause, tuple[int, int]] = {}
        """The first and the last look at which each of the `causes` was seen."""
        self.next_look = now + LOOK

    def add_cause(self, cause: Unavailability | LagCause, now: int) -> None:
        self.causes[cause] += 1
        first, _ = self.times.get(cause, (now, now))
        self.times[cause] = first, now

    def follow_log(self, replica: Replica, readable: int, acknowledged: int, now: int) -> None:
        log = replica.log
        for batch in log.batches[log.place_of(max(self.seen, readable)) :]:
            # A transaction's own records are owed to nobody until it commits.
            is_owed = batch.control == "COMMIT" or not (batch.is_transactional or batch.control)
            if is_owed and batch.base_offset < acknowledged and len(self.marks) < MOST_MARKS:
                self.marks.append((batch.base_offset, now))
                break
        self.seen = acknowledged

    def wait(self, now: int, is_open: bool) -> Unread:
        wait = Unread(self._group, self._shard, self.marks[0][1], now, is_open)
        if not self.causes:
            return wait
        from playground.systems.broker.narration.lag import lag_in_words
        from playground.systems.broker.state.lag_causes import first_fault

        why, why_at = first_fault(self.causes, {cause: first for cause, (first, _) in self.times.items()})
        main = max(self.causes, key=self.causes.__getitem__)
        cause = lag_in_words(main)
        phases = (Phase(cause, *self.times[main]),) if len(self.causes) > 1 else ()
        return replace(wait, cause=cause, phases=phases, why=why, why_at=why_at)


class HeldBack:
    """It reads no log of a topic whose producers wait for all replicas, unless a consumer has `read_committed`."""

    def __init__(self, timeline: Past) -> None:
        self._timeline = timeline
        self._servers = timeline.servers
        self._topics = TopicSettings(timeline.spec, timeline.workload, self._servers.clients)
        self._early_requests: set[tuple[str, int]] = set()
        """The pending commands that produce with acks=1, by client and id. They can differ from the workload."""
        self._early_ends: dict[TopicPartition, int] = {}
        """The offset after the latest record that such a command has had acknowledged."""
        self._held: dict[tuple[str, TopicPartition], _Held] = {}
        self._longest: dict[str, Unread] = {}
        self._producers: dict[int, str] = {}
        """The transactional clients by producer id. A client that is killed no longer knows its own."""
        self._next_sample = 0

    def waits(self, now: int) -> list[Unread]:
        """Each group's longest that has ended, and those that have not. All last `LONG_UNREAD` or more."""
        unfinished = (held.wait(now, is_open=True) for held in self._held.values() if held.marks)
        return [wait for wait in (*self._longest.values(), *unfinished) if wait.length >= LONG_UNREAD]

    def note_command(self, name: str, asked: Asked) -> None:
        """Record a command that this client has been given, if its record is acknowledged before it is replicated."""
        if isinstance(asked.command, ProduceRecord):
            acks = asked.command.acks or self._timeline.spec.client_settings(name).acks
            if acks == "1":
                self._early_requests.add((name, asked.request_id))

    def observe(self, turn: Turn) -> None:
        """Take a client's turn. Call it at least for each turn that has an answer."""
        name = turn.node
        now = turn.at
        if self._early_requests:
            self._note_early_answers(turn)
        client = client_of(self._servers.world, name, self._servers.service)
        if client and client.session.settings.transactional_id:
            self._producers[client.producer.identity.producer_id] = name
        if now >= self._next_sample and self._timeline.memory is not None:
            self._next_sample = now + SAMPLE
            self._sample(now)

    def _note_early_answers(self, turn: Turn) -> None:
        for effect in turn.effects:
            if type(effect) is Answer and (turn.node, effect.request_id) in self._early_requests:
                self._early_requests.remove((turn.node, effect.request_id))
                if isinstance(effect.result, Produced):
                    self._early_ends[effect.result.partition] = effect.result.offset + 1

    def _acknowledged_end(self, partition: TopicPartition, replica: Replica) -> int:
        """Return the offset after the last acknowledged record in the leader's log."""
        if self._topics.acknowledges_early(partition.topic):
            return replica.log.end_offset
        early_end = self._early_ends.get(partition, 0)
        if replica.high_watermark < early_end <= replica.log.end_offset:
            return early_end
        self._early_ends.pop(partition, None)  # The record is replicated, or lost.
        return replica.high_watermark

    def _sample(self, now: int) -> None:
        image = self._timeline.memory
        wanted: dict[tuple[str, TopicPartition], bool] = {}
        for name in self._servers.clients:
            client = client_of(self._servers.world, name, self._servers.service)
            if client is None or not client.consumer.group:
                continue
            reads_committed = client.session.settings.isolation_level == "read_committed"
            for topic in client.consumer.topics:
                if reads_committed or self._can_acknowledge_early(topic):
                    keys = ((client.consumer.group, record.partition) for record in image.of_topic(topic))
                    wanted |= dict.fromkeys(keys, reads_committed)
        for key in [key for key in self._held if key not in wanted]:
            self._end_wait(self._held.pop(key), now)
        if not wanted:
            return
        state = AllPartitions(self._timeline)  # It keeps what it works out, so the partitions share that cost.
        for key, reads_committed in wanted.items():
            if replica := leading_replica(self._servers.world, self._servers.service, key[1], image):
                self._follow(key, replica, reads_committed, state, now)

    def _can_acknowledge_early(self, topic: str) -> bool:
        return self._topics.acknowledges_early(topic) or any(key.topic == topic for key in self._early_ends)

    def _follow(
        self, key: tuple[str, TopicPartition], replica: Replica, reads_committed: bool, state: AllPartitions, now: int
    ) -> None:
        group, partition = key
        readable = replica.last_stable_offset if reads_committed else replica.high_watermark
        acknowledged = self._acknowledged_end(partition, replica)
        if key in self._held:
            self._release(self._held[key], readable, replica.log.end_offset, now)
        if readable >= acknowledged:
            self._held.pop(key, None)
            return
        held = self._held.setdefault(key, _Held(group, write_partition(partition), now))
        held.follow_log(replica, readable, acknowledged, now)
        if held.marks and now >= held.next_look:
            from playground.systems.broker.state.lag_causes import why_held_back

            held.next_look = now + LOOK
            cause = why_held_back(state, partition, replica, readable, self._producers)
            held.add_cause(cause, now)

    def _release(self, held: _Held, readable: int, log_end: int, now: int) -> None:
        while held.marks and held.marks[-1][0] >= log_end:  # A new leader lacks these records, so they are lost.
            held.marks.pop()
        if held.marks and held.marks[0][0] < readable:
            self._end_wait(held, now)
            held.marks = deque(mark for mark in held.marks if mark[0] >= readable)

    def _end_wait(self, held: _Held, now: int) -> None:
        if not held.marks:
            return
        wait = held.wait(now, is_open=False)
        if wait.group not in self._longest or wait.length > self._longest[wait.group].length:
            self._longest[wait.group] = wait
