"""How long records lie unread, and how many: the figures of the simulated consumer groups.

A record waits from when its leader would hand it out until a member of the group has delivered it to its application.
A record that is delivered again after a rebalance has been read already. Times are microseconds of true time.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable, Mapping
from functools import partial

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.commands import Polled
from algorithms.broker.replica import Replica
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Answer
from nodes.observation import Turn
from playground.status.backlog import LONG_UNREAD, Unread
from playground.status.faults import absences, so, together
from playground.status.patience import LONG
from playground.status.phases import Phases
from playground.status.state import WHOLE, Past
from playground.status.words import listed, they
from playground.systems.broker.language.verbs import write_partition
from playground.systems.broker.lookup import client_of, leading_replica
from playground.systems.broker.state.groups import GroupState
from playground.systems.broker.state.held_back import HeldBack
from playground.systems.broker.state.service import BrokerState

SAMPLE, LOOK = 50_000, 100_000
"""The longest time between two readings of logs and positions, and the least between two searches for a cause."""
MOST_MARKS, MOST_WAITS = 2_000, 1_000


class _Reader:
    """One group in one partition."""

    def __init__(self, topic_id: int, position: int) -> None:
        self.topic_id, self.position = topic_id, position
        self.marks: deque[tuple[int, int]] = deque()
        """Each end of the log that lies beyond the position, and when the log reached it."""
        self.causes: Counter[str] = Counter()
        """What was seen at each look since the group has last kept up."""
        self.phases = Phases()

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
        self._timeline, self._servers = timeline, timeline.servers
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
        cause = max(reader.causes, key=reader.causes.__getitem__, default="")
        return Unread(
            group=group,
            shard=write_partition(partition),
            since=reader.marks[0][1],
            until=now,
            is_open=is_open,
            cause=cause,
            first_cause=next(iter(reader.causes), ""),
            phases=reader.phases.told(cause, with_first=True),
        )

    # ------------------------------------------------------------ why a group does not read

    def _is_behind(self, reader: _Reader, now: int) -> bool:
        return bool(reader.marks) and now - reader.marks[0][1] >= LONG * self._timeline.patience

    def _look(self, now: int) -> None:
        if behind := [key for key, reader in self._readers.items() if self._is_behind(reader, now)]:
            state, self._next_look = BrokerState(self._timeline), now + LOOK
            down = state.down_shards(is_read=True)
            for group, partition in behind:
                cause = (
                    down.get(WHOLE) or down.get(write_partition(partition)) or self._why_unread(state, group, partition)
                )
                self._readers[group, partition].causes[cause] += 1
                self._readers[group, partition].phases.add(cause, now)

    def _why_unread(self, state: BrokerState, group: str, partition: TopicPartition) -> str:
        """What keeps the group from a partition that has a leader."""
        servers = state.servers
        consumers = self._consumers(servers.clients)
        members = {name: client for name, client in consumers.items() if client.consumer.group == group}
        running = [name for name in members if servers.runs(name)]
        absent = [name for name in self._members[group] if not servers.runs(name)]
        if not running:
            return together(absences(servers, absent)) or "the group has no member"
        owners = [name for name in running if partition in members[name].consumer.reading()]
        if owners:
            return self._why_slow(state, owners[0], members[owners[0]], partition)
        if group not in state.groups or state.groups[group].coordinator in state.gone:
            return so(absences(servers, state.gone), "the group has no coordinator")
        known = state.groups[group]
        if cause := self._awaited_session(state, known):
            return cause
        if known.cannot_rebalance:
            mechanism = "the group's own log lacks the in-sync replicas for a rebalance"
            return so(absences(servers, state.gone), mechanism)
        if known.group.is_writing and (faults := absences(servers, state.unfenced)):
            cause = so(faults, "the group waits until its new assignment is replicated")
            return self._timeline.decided_by(cause, "broker_session_timeout")
        if known.group.join_opens > state.states[known.coordinator].now:
            return self._timeline.decided_by("the empty group waits for more members", "group_initial_rebalance_delay")
        member = running[0]
        return self._timeline.decided_by("the group is rebalancing", _pace_of_rebalance(members[member]), member)

    def _awaited_session(self, state: BrokerState, known: GroupState) -> str:
        """The cause if the group counts on a member that is gone, until its session ends; otherwise empty."""
        servers = state.servers
        if awaited := known.absent:
            stopped = [name for name in awaited if not servers.runs(name)]
            faults = absences(servers, stopped) or [servers.gap(known.coordinator, *awaited)]
            cause = so(faults, f"the group waits for {listed(awaited, 3)}")
        elif awaited := known.restarted:
            cause = f"{they(awaited, 'has', 'have', 3)} restarted, and the group waits for {listed(known.former, 3)}"
        else:
            return ""
        if self._timeline.spec.client_settings(awaited[0]).group_protocol == "consumer":
            return self._timeline.decided_by(cause, "group_consumer_session_timeout")
        return self._timeline.decided_by(cause, "client.session_timeout", awaited[0])

    def _why_slow(self, state: BrokerState, name: str, client: BrokerClient, partition: TopicPartition) -> str:
        record = state.image.partitions.get(partition)
        leader, asked = record.leader if record else "", client.session.leader(partition)
        if leader and not state.servers.talk(name, leader):
            return f"{state.servers.gap(name, leader)}, the leader"
        if leader and asked not in ("", leader):
            cause = f"{name} still takes {asked} for the leader"
            if asked in state.gone:
                cause = f"{state.servers.absence([asked])}, and {name} still takes it for the leader"
            elif asked in state.states and not state.servers.talk(asked, leader):
                cause = f"{state.servers.gap(asked, leader)}, and {cause}"
            return self._until_redirected(state, cause, name, asked)
        if not client.consumer.is_busy:
            return self._why_unfetched(name)
        settings = client.session.settings
        if settings.process_time * settings.max_poll_records > settings.max_poll_interval:
            return "a full poll takes longer than max_poll_interval, which ends the membership"
        which = "records that were read before" if name in self._repeating else "earlier records"
        return self._timeline.decided_by(f"{name} is busy with {which}", "client.process_time", name)

    def _until_redirected(self, state: BrokerState, cause: str, name: str, asked: str) -> str:
        """The cause, with what makes a consumer leave a broker that no longer leads."""
        if state.servers.refuses(asked):
            return self._timeline.decided_by(cause, "client.retry_backoff_max", name)
        if not state.servers.talk(name, asked):
            return self._timeline.decided_by(cause, "client.request_timeout", name)
        if asked not in state.gone:
            return cause
        # Its fetches get no error, so it asks only when its metadata are old. It then picks the least loaded of the
        # brokers that it is connected to (NetworkClient.leastLoadedNode), which may be this one again.
        cause += " until it happens to ask another broker for metadata"
        return self._timeline.decided_by(cause, "client.metadata_max_age", name)

    def _why_unfetched(self, name: str) -> str:
        settings = self._timeline.spec.client_settings(name)
        decided_by = partial(self._timeline.decided_by, client=name)
        if settings.request_timeout <= settings.fetch_max_wait:
            gives_up = decided_by(f"{name} gives up a fetch", "client.request_timeout")
            return decided_by(f"{gives_up} before an idle broker answers it", "client.fetch_max_wait")
        if settings.fetch_min_bytes > 1:
            return decided_by(f"{name}'s fetch waits for fetch.min.bytes", "client.fetch_max_wait")
        return f"{name} waits for its fetch"


def _pace_of_rebalance(member: BrokerClient) -> str:
    """The setting that makes a rebalance slow. Members learn of it, and of each further round, by a heartbeat."""
    settings = member.session.settings
    if settings.group_protocol == "consumer":
        return "group_consumer_heartbeat_interval"
    is_eager = settings.partition_assignment_strategy != "cooperative_sticky"
    if is_eager and settings.revoke_time > settings.heartbeat_interval:
        return "client.revoke_time"
    return "client.heartbeat_interval"
