"""Records a consumer group's coordinators, members and rebalances. Times are microseconds of true time."""

from collections import deque
from collections.abc import Callable, Collection
from typing import NamedTuple

from algorithms.broker import rules
from algorithms.broker.client.consumer import Consumer
from algorithms.broker.discovery import GROUP, partition_of
from algorithms.broker.errors import Error
from algorithms.broker.groups.group import REBALANCING, Group
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Note, TimerFired
from nodes.observation import Turn
from playground.health import (
    LONG_UNREAD,
    MOST_ENTRIES,
    Change,
    Coordinator,
    FatalError,
    GroupHistory,
    MemberEvent,
    Rebalance,
    RebalanceWait,
)
from playground.systems.broker.narration.commit_log import CommitLog
from playground.systems.broker.narration.lane_log import UnreadTimes
from playground.systems.broker.state.groups import awaited_members

_MISSED_REBALANCE = (rules.NOT_JOINED.id, rules.NOT_REVOKED.id)
_OF_TOPICS = (Error.OFFSET_OUT_OF_RANGE, Error.UNKNOWN_TOPIC_OR_PARTITION)
"""The fatal errors that do not come from a group's coordinator."""


class _Member(NamedTuple):
    """What is remembered of a member for when the coordinator has removed it."""

    client: str
    session_timeout: int


class GroupLog:
    """The history of one group, which is read from the brokers after their turns.

    A group whose consumers start with the cluster is *forming* until they all have their partitions, or until a member
    is added or lost. Its rebalances until then are part of the cluster's start.
    """

    def __init__(self, group: str, lanes: UnreadTimes, formed_at: int | None) -> None:
        self.group = group
        self._lanes = lanes
        self.commits = CommitLog()
        self.formed_at = formed_at
        self.rebalance_count = 0
        self.process_time = 0
        self.overdue_members: set[str] = set()
        """The clients that are leaving the group because they have exceeded the maximum poll interval."""
        self._is_settled: dict[str, bool] = {}
        """By client, while the group is forming: whether it is stable and reads all its partitions."""

        self._metadata_offset = -1
        """The offset of the newest metadata so far. A broker that lags may still name an earlier coordinator."""
        self._home: TopicPartition | None = None
        """The internal partition that stores the group, and whose leader is its coordinator."""
        self._coordinator = ""
        self._coordinators: deque[Coordinator] = deque(maxlen=MOST_ENTRIES)
        self._is_rebalancing = False
        self._rebalances: deque[Rebalance] = deque(maxlen=MOST_ENTRIES)
        self._awaited_since: dict[str, int] = {}
        """By client that the present rebalance is waiting for."""
        self._rebalance_waits: deque[RebalanceWait] = deque(maxlen=MOST_ENTRIES)
        self._seen: tuple[str, int, int] | None = None
        """The group's state, generation and size at the last look. No member comes or goes while these stay."""
        self._record: Group | None = None
        """The coordinator's record of the group. It is another object once it has been loaded from the log again."""
        self._members: dict[str, _Member] = {}
        """By member id, or by instance id for a static member."""
        self._member_events: deque[MemberEvent] = deque(maxlen=MOST_ENTRIES)
        self._stopped: dict[str, FatalError] = {}
        """By client that is not consuming because of an error."""
        self._past_errors: deque[FatalError] = deque(maxlen=MOST_ENTRIES)

    # ------------------------------------------------------------ the clients

    def follow_errors(self, client: str, consumer: Consumer, now: int) -> None:
        """Record that an error has stopped a member, or that it has subscribed again since."""
        error = consumer.fatal_error
        if client in self._stopped:
            if consumer.group:
                self._past_errors.append(self._stopped.pop(client)._replace(until=now))
        elif error is not Error.NONE:
            self._stopped[client] = FatalError(client, error.name, error.value, error not in _OF_TOPICS, now)

    def follow_start(self, client: str, consumer: Consumer | None, now: int) -> None:
        """Read a member of a forming group. `consumer` is None if the client is down or paused."""
        if consumer is None:
            self.formed_at = now
            return
        is_stable = consumer.state_word == "stable"
        self._is_settled[client] = is_stable and len(consumer.reading()) == consumer.partition_count
        self._end_start_if_settled(now)

    def _end_start_if_settled(self, now: int) -> None:
        if self._record is None or self._is_rebalancing or not all(self._is_settled.values()):
            return
        if 0 < self._lanes.count_read(self.group) == len(self._record.assigned()):
            self.formed_at = now

    # ------------------------------------------------------------ the brokers

    def count_assignment(self) -> None:
        """Record that the coordinator has made a new assignment."""
        if self.formed_at is not None:
            self.rebalance_count += 1

    def observe(self, broker: State, turn: Turn) -> None:
        """Read a broker's state after one of its turns."""
        if broker.image.offset > self._metadata_offset:
            self._metadata_offset = broker.image.offset
            self._follow_coordinator(broker, turn.at)
        if broker.name != self._coordinator or self._home is None:
            return

        groups = broker.groups.coordinated.get(self._home)
        group = groups.get(self.group) if groups else None
        if group is None:
            return
        seen = (group.state, group.generation, len(group.members))
        if seen != self._seen or group is not self._record:
            self._seen = seen
            self._follow_members(group, turn)
            self._follow_rebalance(group, turn.at)
        if self._is_rebalancing or self._awaited_since:
            self._await({member.client for member in awaited_members(group)}, turn.at)

    def _follow_coordinator(self, broker: State, now: int) -> None:
        self._home = partition_of(broker, GROUP, self.group)
        record = broker.image.partitions.get(self._home) if self._home is not None else None
        leader = record.leader if record is not None else ""
        if leader != self._coordinator:
            self._await((), now)
            self._coordinator = leader
            self._coordinators.append(Coordinator(now, leader))

    def _follow_members(self, group: Group, turn: Turn) -> None:
        earlier = self._members
        self._members = {
            member.instance_id or member.member_id: _Member(member.client, member.session_timeout)
            for member in group.members.values()
        }
        is_reloaded = self._record is not None and group is not self._record
        self._record = group
        if is_reloaded and earlier:  # Its log may be older or newer than the last coordinator's memory.
            return

        for key, member in earlier.items():
            if key not in self._members:
                self._remove(member, turn)
        for key, member in self._members.items():
            if key not in earlier:
                self._member_events.append(MemberEvent(turn.at, member.client, Change.JOINED, member.session_timeout))

    def _remove(self, member: _Member, turn: Turn) -> None:
        client = member.client
        is_former = any(other.client == client for other in self._members.values())
        change = self._why_removed(client, turn)
        self._member_events.append(MemberEvent(turn.at, client, change, member.session_timeout, is_former))
        self._lanes.release(self.group, client, turn.at)
        self.overdue_members.discard(client)
        if self.formed_at is None:
            self.formed_at = turn.at

    def _why_removed(self, client: str, turn: Turn) -> Change:
        if client in self.overdue_members:
            return Change.EVICTED
        notes = (effect for effect in turn.effects if type(effect) is Note and effect.rule in _MISSED_REBALANCE)
        if any(note.words is not None and note.words.values["client"] == client for note in notes):
            return Change.DROPPED
        return Change.EXPIRED if type(turn.event) is TimerFired else Change.LEFT

    def _follow_rebalance(self, group: Group, now: int) -> None:
        if self._is_rebalancing == (group.state in REBALANCING):
            return
        self._is_rebalancing = not self._is_rebalancing
        if self._is_rebalancing:
            self._rebalances.append(Rebalance(now, None))
        else:
            self._rebalances[-1] = Rebalance(self._rebalances[-1].since, now)
        if self.formed_at is None:
            self._end_start_if_settled(now)

    def _await(self, clients: Collection[str], now: int) -> None:
        """Record which clients the rebalance is waiting for from now on."""
        self._rebalance_waits += (wait for wait in self._open_waits(now) if wait.member not in clients)
        self._awaited_since = {client: self._awaited_since.get(client, now) for client in sorted(clients)}

    def _open_waits(self, now: int) -> list[RebalanceWait]:
        waits = (RebalanceWait(client, since, now) for client, since in self._awaited_since.items())
        return [wait for wait in waits if now - wait.since >= LONG_UNREAD]

    # ------------------------------------------------------------ the result

    def history(
        self, now: int, topics: Collection[str] | None, name_of: Callable[[TopicPartition], str]
    ) -> GroupHistory:
        """Return the history so far, with the lanes of the `topics` that still exist, or of all if that is unknown."""
        lanes = self._lanes.lanes(self.group)
        kept = [partition for partition in lanes if topics is None or partition.topic in topics]
        return GroupHistory(
            group=self.group,
            coordinators=tuple(self._coordinators),
            rebalances=tuple(self._rebalances),
            member_events=tuple(self._member_events),
            lanes={name_of(partition): lanes[partition] for partition in kept},
            commit_stalls=self.commits.stalls(now),
            formed_at=self.formed_at,
            rebalance_count=self.rebalance_count,
            process_time=self.process_time,
            fatal_errors=(*self._past_errors, *self._stopped.values()),
            rebalance_waits=(*self._rebalance_waits, *self._open_waits(now)),
        )
