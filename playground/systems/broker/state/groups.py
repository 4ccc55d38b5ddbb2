"""Describes one consumer group at one moment: its members, its lag, and what keeps it from reading.

`PartitionState.groups` creates a `GroupState` for each group. The status of the broker service and the event log are
built from them. A `GroupState` combines the coordinator's record of the group with the state of the simulated
consumers and of the network, so it knows of a failed member before the coordinator does.

The *consumer protocol* is the rebalance protocol of KIP-848, which `Group.consumer` is set for. The other one is the
*classic* protocol. A consumer's *position* is the next offset that it will read. A *real* consumer is an external Kafka
client, whose state cannot be inspected, so only its committed offsets are known. Times are simulated microseconds.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import cached_property

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.groups.group import ASSIGNING, COMPLETING, REBALANCING, Group, Member
from algorithms.broker.messages.consumer_group import ConsumerMember
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from algorithms.machine import counted
from playground.health import DETECTING, Health, Past, Status
from playground.systems.broker.language.consumers import subscribed_topics
from playground.systems.broker.lookup import client_of
from playground.systems.broker.state.brokers import Brokers
from playground.text import listed

FALL_BEHIND_AGE = 1_500_000
"""A group falls behind if it has not read what was readable this long ago (us)."""
CATCH_UP_AGE = 500_000
"""A group stays behind until it has read what was readable this long ago (us). A single limit would make it flap."""
IGNORED_LAG = 5
"""A lag of up to this many records is ignored, because an open transaction alone causes a small lag."""
CANNOT_REBALANCE = 'The group "{}" cannot rebalance: too few in-sync replicas.'


class GroupState:
    """A consumer group at one moment, valid until the simulation advances.

    Args:
        timeline: The service's history, with earlier ends of the partitions and the groups that were behind.
        servers: Which nodes really run and can reach each other, whatever the coordinator believes.
        group: The coordinator's record of the group.
        coordinator: The state of the broker that leads `home`.
        home: The internal partition that stores the group.
        ends: The start offset and the high watermark of each partition.
    """

    def __init__(
        self, timeline: Past, servers: Brokers, group: Group, coordinator: State, home: TopicPartition,
        ends: Mapping[TopicPartition, tuple[int, int]],
    ) -> None:  # fmt: skip
        self._timeline = timeline
        self._servers = servers
        self._coordinator = coordinator
        self._ends = ends
        self.home = coordinator.replicas[home]
        """The coordinator's replica of the partition that stores the group."""
        self.group = group
        self.name = group.name
        self.coordinator = coordinator.name
        """The coordinator's node. Its state is `_coordinator`."""
        self.members = sorted(member.client for member in group.members.values())
        """The client node of each member that the coordinator lists, whether it is running or not."""

    @cached_property
    def absent(self) -> list[str]:
        """The members whose messages do not reach the coordinator; empty if the coordinator is not running."""
        if not self._servers.runs(self.coordinator):
            return []
        return [name for name in dict.fromkeys(self.members) if not self._servers.hears(self.coordinator, name)]

    @property
    def former(self) -> list[str]:
        """The members whose clients have restarted since they joined, each named like `the old c1`."""
        # Only such a member has a display name that is not a node's name.
        names = {self.display_name(member) for member in self.group.members.values()}
        return sorted(names.difference(self.members))

    @property
    def restarted(self) -> list[str]:
        """The client nodes of the `former` members."""
        members = self.group.members.values()
        return sorted({member.client for member in members if self.display_name(member) != member.client})

    @property
    def departed(self) -> list[str]:
        """The members whose running clients have given up that membership, which the coordinator has not learned."""
        departed = []
        for member in self.group.members.values():
            client = self._client(member.client)
            if client is None or self.display_name(member) != member.client:
                continue
            consumer = client.consumer
            if consumer.group != self.name or consumer.member_id not in ("", member.member_id):
                departed.append(member.client)
        return sorted(set(departed))

    @property
    def cannot_rebalance(self) -> bool:
        """Whether a rebalance cannot finish, because the `home` partition has too few in-sync replicas."""
        return self.group.state in REBALANCING and not self._coordinator.enough_in_sync(self.home)

    @property
    def awaited_replicas(self) -> Sequence[str]:
        """The in-sync replicas of the `home` partition while a write to it, such as a commit, is not yet replicated."""
        if self.home.high_watermark >= self.home.log.end_offset:
            return ()
        return self.home.leading.in_sync_replicas if self.home.leading else ()

    @property
    def is_sending_assignments(self) -> bool:
        """Whether a reachable member has not yet received the partitions that it was just assigned."""
        for member in self.group.members.values():
            client = self._client(member.client)
            if client is None or client.consumer.member_id != member.member_id or member.client in self.absent:
                continue
            consumer = client.consumer
            awaits_partitions = self.group.consumer is not None and consumer.partition_count < len(member.assignment)
            if awaits_partitions or consumer.state_word == "syncing":
                return True
        return False

    def _client(self, node: str) -> BrokerClient | None:
        """Return the simulated client on this node; None if there is none that is up."""
        return client_of(self._servers.world, node, self._servers.service)

    @property
    def is_finding_offsets(self) -> bool:
        """Whether a member that reaches all running brokers has no position yet in one of its partitions."""
        running = [broker for broker in self._servers if self._servers.runs(broker)]
        for name in self.members:
            if not all(self._servers.talk(name, broker) for broker in running):
                continue
            client = self._client(name)
            if client and len(client.consumer.reading()) < client.consumer.partition_count:
                return True
        return False

    @cached_property
    def positions(self) -> dict[TopicPartition, int]:
        """The next offset to read in each partition: the owner's position, or the committed offset, or the start.

        A new group with `auto.offset.reset=latest` starts at the end instead, so that earlier records are no lag.
        """
        topics = self._topics()
        clients = [client for name in self.members if (client := self._client(name)) is not None]
        policies = {client.session.settings.auto_offset_reset for client in clients}
        starts_at_end = policies == {"latest"} and not self.group.offsets
        positions = {}
        for partition, (start, end) in self._ends.items():
            if partition.topic in topics:
                positions[partition] = end if starts_at_end else start

        # Later entries override earlier ones. A negative offset means that the position is not known yet.
        offsets = [(partition, commit.offset) for partition, commit in self.group.offsets.items()]
        for client in clients:
            offsets += [(entry.partition, entry.position) for entry in client.consumer.consumed_view()]
        for partition, offset in offsets:
            if partition in positions and offset >= 0:
                positions[partition] = offset
        return positions

    def _topics(self) -> set[str]:
        """Return the group's topics: those assigned or committed, or else subscribed to, or else configured."""
        group = self.group
        topics = {partition.topic for partition in (*group.assigned(), *group.offsets)}
        if topics:
            return topics
        for member in group.members.values():
            for protocol in member.protocols:
                topics.update(protocol.subscription.topics)
        return topics or set(subscribed_topics(self._timeline.spec, self.name))

    @cached_property
    def lag(self) -> int:
        """The number of readable records not yet read. A failed member's uncommitted records count as unread again."""
        return sum(map(self._lag_in, self.positions))

    def _lag_in(self, partition: TopicPartition) -> int:
        if partition not in self.positions:
            return 0
        _, end = self._ends[partition]
        return max(0, end - self._first_unread(partition))

    def _first_unread(self, partition: TopicPartition) -> int:
        """Return the group's position, or the start of the log if the records at that position were deleted."""
        start, _ = self._ends[partition]
        return max(start, self.positions[partition])

    @property
    def is_behind(self) -> bool:
        """Whether the group lags behind the producers. See `FALL_BEHIND_AGE`, `CATCH_UP_AGE` and `IGNORED_LAG`."""
        was_behind = self.name in self._timeline.behind
        max_age = CATCH_UP_AGE if was_behind else FALL_BEHIND_AGE
        earlier_ends = self._timeline.progress_before(max_age)
        if self.lag <= IGNORED_LAG:
            return False
        return any(self._first_unread(partition) < earlier_ends.get(partition, 0) for partition in self.positions)

    def rebalance(self) -> Status | None:
        """Return the status while the group is rebalancing or has a failed member; otherwise None."""
        if self.cannot_rebalance:
            return Status(Health.DEGRADED, "rebalance is stuck", CANNOT_REBALANCE.format(self.name))

        # A restarted client is listed twice, and only its last entry counts here.
        latest = {member.client: member for member in self.group.members.values()}
        # The session of a member that is waiting for the rebalance does not expire.
        expiring = [member for member in latest.values() if member.client in self.absent and not member.is_waiting]
        if expiring:
            return self._session_timeout_status(expiring)

        if self.group.state in REBALANCING:
            sentence = _describe_rebalance(self.group, self.display_name)
            due = self._next_heartbeat_due()
            return Status(Health.DEGRADED, "group is rebalancing", sentence, episode="rebalance", due=due)
        if self.former:
            sentence = f'The group "{self.name}" still includes {listed(self.former, most=2)}.'
            return Status(Health.DEGRADED, "a member is gone", sentence, episode="rebalance")
        return None

    def _session_timeout_status(self, expiring: list[Member]) -> Status:
        """Return a status that counts down to the first session expiry among these unreachable members."""
        first = min(expiring, key=lambda member: member.deadline)
        sentence, due = self._servers.describe_session_timer(
            role="Coordinator",
            name=self.coordinator,
            awaited=first.client,
            deadline=first.deadline,
            timeout=first.session_timeout,
        )
        headline = self._servers.short_absence(sorted(member.client for member in expiring))
        episode = "rebalance" if self.group.state in REBALANCING else DETECTING
        return Status(Health.DEGRADED, headline, sentence, episode, due=due)

    def display_name(self, member: ConsumerMember | Member) -> str:
        """Return a member's display name: its node, or `the old c1` if that client has restarted since it joined.

        A restarted consumer is a member twice, until the session of its previous incarnation expires.
        """
        client = self._client(member.client)
        # A simulated client's id starts with its node's name, and changes when it restarts.
        is_simulated = member.client_id.startswith(f"{member.client}.")
        has_restarted = is_simulated and client is not None and client.session.client_id != member.client_id
        return f"the old {member.client}" if has_restarted else member.client

    def _next_heartbeat_due(self) -> int:
        """Return the time of the next heartbeat that advances a rebalance of the consumer protocol, or else 0."""
        if self.group.consumer is None:
            return 0
        times = []
        for member in self.group.consumer.members:
            if member.has_reached(self.group.generation):
                continue
            timer = self._servers.world.timer(member.client, self._servers.service, "consumer heartbeat")
            if timer is not None:
                times.append(timer.due)
        return min(times, default=0)

    def why_blocked(self, leaders: Mapping[TopicPartition, str], names: Callable[[list[TopicPartition]], str]) -> str:
        """Return a sentence about a member that cannot fetch its unread records; empty if all members can.

        `leaders` has the working leader of each partition, or "" if it has none. `names` formats a list of partitions.
        """
        servers = self._servers
        for member in self.group.members.values():
            node = member.client
            client = self._client(node)
            if client is None or not servers.runs(node):
                continue

            lagging = [partition for partition in member.assignment if self._lag_in(partition)]
            for partition in sorted(lagging, key=self._lag_in, reverse=True):
                leader = leaders.get(partition, "")
                assumed_leader = client.session.leader(partition)
                # An outdated leader is no obstacle if it is active and in touch with the real one.
                is_active = self._coordinator.image.is_active(assumed_leader)
                can_redirect = is_active and servers.talk(assumed_leader, leader)
                if leader and assumed_leader not in ("", leader) and not can_redirect:
                    return f"{node} still treats {assumed_leader} as the leader of {names([partition])}."
                if leader and not servers.talk(node, leader):
                    return f"{servers.gap(node, leader)}, the leader of {names([partition])}."
        return ""

    def backlog(self) -> Status | None:
        """Return the status while the group is behind, or has unread records but no members; otherwise None."""
        behind = f"is {counted(self.lag, 'record')} behind."
        if not self.members and self.lag:
            return Status(Health.DEGRADED, "no consumers", f'The group "{self.name}" has no consumers and {behind}')
        if self.is_behind:
            return Status(Health.DEGRADED, "consumers lagging", f'The group "{self.name}" {behind}')
        return None


def awaited_members(group: Group) -> Sequence[ConsumerMember | Member]:
    """Return the members whose next request a rebalance needs; none while the next step is the coordinator's own."""
    if group.state not in REBALANCING or group.state == ASSIGNING:
        return ()
    if group.consumer is not None:
        members = group.consumer.members
        epoch = group.consumer.assignment_epoch
        revoking = [member for member in members if member.revoking]
        behind = [member for member in members if not member.has_reached(epoch)]
        # A member in the new epoch is only waiting for the partitions that those in an older one still have.
        return revoking or [member for member in behind if member.epoch != epoch] or behind
    if group.state != COMPLETING:
        return [member for member in group.members.values() if member.joining is None]
    return [group.members[group.leader]] if group.leader in group.members and not group.is_writing else ()


def _describe_rebalance(group: Group, name_of: Callable[[ConsumerMember | Member], str]) -> str:
    """Return a sentence about what the group's rebalance is waiting for."""
    awaited = listed(sorted({name_of(member) for member in awaited_members(group)}), most=3)

    # The consumer protocol: the coordinator computes a target assignment, and members reach it through heartbeats.
    if group.state == ASSIGNING:
        return f'The group "{group.name}" needs a heartbeat to get a new target.'
    if group.consumer is not None:
        if any(member.revoking for member in group.consumer.members):
            return f'The group "{group.name}" needs {awaited} to revoke partitions.'
        return f'The group "{group.name}" needs a heartbeat from {awaited}.'

    # The classic protocol: all members rejoin, and then the group's leader assigns the partitions.
    if group.state == COMPLETING and group.is_writing:
        return f'The group "{group.name}" is replicating its new assignment.'
    if group.state == COMPLETING:
        return f'The group "{group.name}" is waiting for {awaited or "a member"} to assign partitions.'
    if awaited:
        return f'The group "{group.name}" is waiting for {awaited} to rejoin.'
    return f'The group "{group.name}" is waiting briefly for more members.'
