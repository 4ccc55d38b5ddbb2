"""How long records lie unread, and how many: the figures of the simulated consumer groups.

A record waits from when its leader would hand it out until a member of the group has delivered it to its application.
A record that is delivered again after a rebalance has been read already. Times are microseconds of true time.

This module measures. `lag_causes` explains and `narration.lag` words; they are loaded once a group falls behind.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.commands import Polled
from algorithms.broker.replica import Replica
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Answer
from nodes.observation import Turn
from playground.status.backlog import LONG_UNREAD, Unread
from playground.status.causes import Cause
from playground.status.patience import LONG
from playground.status.phases import Phases
from playground.status.state import Past
from playground.systems.broker.language.verbs import write_partition
from playground.systems.broker.lookup import client_of, leading_replica
from playground.systems.broker.state.held_back import HeldBack
from playground.systems.broker.state.service import BrokerState

if TYPE_CHECKING:
    from playground.systems.broker.state.lag_causes import LagCause

SAMPLE = 50_000
LOOK = 100_000
"""The longest time between two readings of logs and positions, and the least between two searches for a cause."""
MOST_MARKS = 2_000
MOST_WAITS = 1_000


class _Reader:
    """One group in one partition."""

    def __init__(self, topic_id: int, position: int) -> None:
        self.topic_id = topic_id
        self.position = position
        self.marks: deque[tuple[int, int]] = deque()
        """Each end of the log that lies beyond the position, and when the log reached it."""
        self.causes: Counter[Cause | LagCause] = Counter()
        """What was seen at each look since the group has last kept up."""
        self.phases: Phases[Cause | LagCause] = Phases()

    @property
    def lag(self) -> int:
        return self.marks[-1][0] - self.position if self.marks else 0

    def follow_log(self, replica: Replica, now: int) -> None:
        while self.marks and self.marks[-1][0] > replica.log.end_offset:  # A new leader lacks these records.
            self.marks.pop()
        self.position = max(min(self.position, replica.log.end_offset), replica.log.start_offset)
        if replica.last_stable_offset > self.position + self.lag:
            at = self.marks.pop()[1] if len(self.marks) >= MOST_MARKS else now
            self.marks.append((replica.last_stable_offset, at))


class GroupBacklog:
    """Implements `status.backlog.Backlog`. A group counts from when one of its members first subscribes."""

    def __init__(self, timeline: Past) -> None:
        self._timeline = timeline
        self._servers = timeline.servers
        self._topics: dict[tuple[str, str], bool] = {}
        """By group and topic: whether it begins with the oldest record."""
        self._members: dict[str, dict[str, None]] = {}
        """By group: the clients that have been in it."""
        self._changed = set(self._servers.clients)
        """The clients that have had a turn since the last reading."""
        self._readers: dict[tuple[str, TopicPartition], _Reader] = {}
        self._repeating: set[str] = set()
        """The members whose last poll had mostly records that their group had read already."""
        self._peaks: dict[str, int] = {}
        self._longest: dict[str, Unread] = {}
        self._long: deque[Unread] = deque(maxlen=MOST_WAITS)
        self._held_back = HeldBack(timeline)
        self._next_sample = self._next_look = 0

    @property
    def peak_lags(self) -> Mapping[str, int]:
        return self._peaks

    def waits(self, now: int) -> list[Unread]:
        unfinished = (self._wait(key, reader, now, True) for key, reader in self._readers.items() if reader.marks)
        return [*self._long, *self._longest.values(), *unfinished]

    def held_back(self, now: int) -> list[Unread]:
        return self._held_back.waits(now)

    def observe(self, turn: Turn) -> None:
        """Records become readable just before they are acknowledged, and are read in polls. Both end with an answer."""
        self._changed.add(turn.node)
        if turn.at < self._next_sample and Answer not in map(type, turn.effects):
            return
        self._next_sample = turn.at + SAMPLE
        consumers = self._consumers(name for name in self._servers.clients if name in self._changed)
        self._changed.clear()
        for name, client in consumers.items():
            self._subscribe(name, client)
        if self._follow_logs(turn.at):
            consumers = self._consumers(self._servers.clients)
        self._held_back.observe(turn.node, turn.at)
        if turn.node in consumers:
            self._note_repeats(turn, consumers[turn.node].consumer.group)
        for client in consumers.values():
            group = client.consumer.group
            for read in client.consumer.consumed_view():
                if reader := self._readers.get((group, read.partition)):
                    reader.position = max(reader.position, read.position)
        lags = dict.fromkeys(self._peaks, 0)
        for key, reader in self._readers.items():
            if reader.marks:
                self._end_waits(key, reader, turn.at)
                lags[key[0]] += reader.lag
        self._peaks = {group: max(peak, lags[group]) for group, peak in self._peaks.items()}
        if turn.at >= self._next_look:
            self._look(turn.at)

    def _note_repeats(self, turn: Turn, group: str) -> None:
        for effect in turn.effects:
            if type(effect) is Answer and type(effect.result) is Polled:
                records = effect.result.records
                readers = ((each.offset, self._readers.get((group, each.partition))) for each in records)
                repeats = sum(reader is not None and offset < reader.position for offset, reader in readers)
                if 2 * repeats > len(records):
                    self._repeating.add(turn.node)
                else:
                    self._repeating.discard(turn.node)

    def _consumers(self, names: Iterable[str]) -> dict[str, BrokerClient]:
        consumers = {}
        for name in names:
            client = client_of(self._servers.world, name, self._servers.service)
            if client and client.consumer.group:
                consumers[name] = client
        return consumers

    def _subscribe(self, name: str, client: BrokerClient) -> None:
        group = client.consumer.group
        self._peaks.setdefault(group, 0)
        self._members.setdefault(group, {})[name] = None
        for topic in client.consumer.topics:
            self._topics.setdefault((group, topic), client.session.settings.auto_offset_reset == "earliest")

    def _follow_logs(self, now: int) -> bool:
        """Returns whether a reader is new or was set back, so that it needs the positions of all members again."""
        if (image := self._timeline.memory) is None:
            return False
        needs_positions = False
        for key in [key for key, reader in self._readers.items() if image.is_deleted(key[1].topic, reader.topic_id)]:
            del self._readers[key]
        for (group, topic), is_from_start in self._topics.items():
            for record in image.of_topic(topic):
                partition = record.partition
                replica = leading_replica(self._servers.world, self._servers.service, partition, image)
                if replica is None:
                    continue
                reader = self._readers.get((group, partition))
                if reader is None:
                    position = 0 if is_from_start else replica.last_stable_offset
                    reader = self._readers[group, partition] = _Reader(replica.topic_id, position)
                    needs_positions = True
                if reader.marks or reader.position != replica.log.end_offset:  # Most partitions have nothing new.
                    needs_positions |= reader.position > replica.log.end_offset
                    reader.follow_log(replica, now)
        return needs_positions

    def _end_waits(self, key: tuple[str, TopicPartition], reader: _Reader, now: int) -> None:
        if reader.marks[0][0] > reader.position:
            return
        wait = self._wait(key, reader, now, False)
        if wait.group not in self._longest or wait.length > self._longest[wait.group].length:
            self._longest[wait.group] = wait
        if wait.length >= LONG_UNREAD:
            self._long.append(wait)
        while reader.marks and reader.marks[0][0] <= reader.position:
            reader.marks.popleft()
        if not self._is_behind(reader, now):
            reader.causes.clear()
            reader.phases = Phases()

    def _wait(self, key: tuple[str, TopicPartition], reader: _Reader, now: int, is_open: bool) -> Unread:
        group, partition = key
        wait = Unread(group, write_partition(partition), since=reader.marks[0][1], until=now, is_open=is_open)
        if not reader.causes:
            return wait
        from playground.systems.broker.narration.lag import lag_in_words

        main = max(reader.causes, key=reader.causes.__getitem__)
        return replace(
            wait,
            cause=lag_in_words(main),
            first_cause=lag_in_words(next(iter(reader.causes))),
            phases=reader.phases.told(main, with_first=True, words=lag_in_words),
        )

    def _is_behind(self, reader: _Reader, now: int) -> bool:
        return bool(reader.marks) and now - reader.marks[0][1] >= LONG * self._timeline.patience

    def _look(self, now: int) -> None:
        """Note the present cause for each reader that is behind."""
        behind = {key: reader for key, reader in self._readers.items() if self._is_behind(reader, now)}
        if not behind:
            return
        from playground.systems.broker.state.lag_causes import Members, why_unread

        self._next_look = now + LOOK
        state = BrokerState(self._timeline)
        consumers = self._consumers(self._servers.clients)
        for (group, partition), reader in behind.items():
            present = {name: client for name, client in consumers.items() if client.consumer.group == group}
            cause = why_unread(state, Members(group, present, self._members[group], self._repeating), partition)
            reader.causes[cause] += 1
            reader.phases.add(cause, now)
