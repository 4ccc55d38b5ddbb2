"""What a consumer group looks like now."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import cached_property

from algorithms.broker.groups.group import ASSIGNING, COMPLETING, REBALANCING, Group, Member
from algorithms.broker.messages.consumer_group import ConsumerMember
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from algorithms.machine import counted
from playground.status.state import Past
from playground.status.values import DETECTING, Health, Status
from playground.status.words import listed
from playground.systems.broker.language.consumers import subscribed_topics
from playground.systems.broker.lookup import client_of
from playground.systems.broker.state.brokers import Brokers

LAG = 1_500_000
"""A group falls behind if it has not read what was written this long ago (us)."""
CAUGHT_UP = 500_000
"""It stays behind until it has read what was written this long ago (us). With one limit, the health would flicker."""
FEW = 5
"""So many unread records are no backlog. An open transaction alone holds back a few."""
CANNOT_REBALANCE = 'The group "{}" cannot rebalance: too few in-sync replicas.'


class GroupState:
    """`coordinator` leads `home`, the internal partition that stores the group.

    `ends` has each partition's first and readable end offset.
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
        self.group = group
        self.name = group.name
        self.coordinator = coordinator.name
        self.members = sorted(member.client for member in group.members.values())
        """The clients that the coordinator counts on, whether they run or not."""

    @cached_property
    def absent(self) -> list[str]:
        """The members that a working coordinator does not hear."""
        if not self._servers.runs(self.coordinator):
            return []
        return [name for name in dict.fromkeys(self.members) if not self._servers.hears(self.coordinator, name)]

    @property
    def former(self) -> list[str]:
        """The members whose clients have restarted, as they are `called`."""
        return sorted({*map(self.called, self.group.members.values())} - {*self.members})

    @property
    def restarted(self) -> list[str]:
        """The clients of the `former` members."""
        return sorted({member.client for member in self.group.members.values() if self.called(member) != member.client})

    @property
    def cannot_rebalance(self) -> bool:
        """Whether a rebalance cannot end, because the `home` refuses writes."""
        return self.group.state in REBALANCING and not self._coordinator.enough_in_sync(self.home)

    @property
    def is_telling(self) -> bool:
        """Whether a member is about to hear of partitions that it was just given."""
        servers = self._servers
        group = self.group
        for member in group.members.values():
            client = client_of(servers.world, member.client, servers.service)
            if client is None or client.consumer.member_id != member.member_id or member.client in self.absent:
                continue
            is_short = group.consumer is not None and client.consumer.partition_count < len(member.assignment)
            if is_short or client.consumer.state_word == "syncing":
                return True
        return False

    @property
    def is_finding_offsets(self) -> bool:
        """Whether a member that reaches all brokers has yet to learn where to read one of its partitions."""
        servers = self._servers
        running = list(filter(servers.runs, servers))
        in_reach = (name for name in self.members if all(servers.talk(name, broker) for broker in running))
        clients = filter(None, (client_of(servers.world, name, servers.service) for name in in_reach))
        return any(len(client.consumer.reading()) < client.consumer.partition_count for client in clients)

    @cached_property
    def positions(self) -> dict[TopicPartition, int]:
        """Where the group reads on: at the position of the owner, or else at the committed offset or the start."""
        group = self.group
        servers = self._servers
        topics = {partition.topic for partition in (*group.assigned(), *group.offsets)}
        offers = (offer for member in group.members.values() for offer in member.protocols)
        wanted = (topic for offer in offers for topic in offer.subscription.topics)
        topics = topics or set(wanted) or set(subscribed_topics(self._timeline.spec, self.name))
        found = {key: start for key, (start, _) in self._ends.items() if key.topic in topics}
        known = [(key, commit.offset) for key, commit in group.offsets.items()]
        for client in (client_of(servers.world, name, servers.service) for name in self.members):
            if client is not None:
                known += [(entry.partition, entry.position) for entry in client.consumer.consumed_view()]
        return found | {key: position for key, position in known if key in found and position >= 0}

    @cached_property
    def lag(self) -> int:
        """How many readable records the group has yet to read. Those of a dead member count again unless committed."""
        return sum(map(self._lag_in, self.positions))

    def _lag_in(self, key: TopicPartition) -> int:
        return max(0, self._ends[key][1] - self._first_unread(key)) if key in self.positions else 0

    def _first_unread(self, key: TopicPartition) -> int:
        return max(self._ends[key][0], self.positions[key])

    @property
    def is_behind(self) -> bool:
        """Whether it reads more slowly than others write."""
        timeline = self._timeline
        old = timeline.progress_before(CAUGHT_UP if self.name in timeline.behind else LAG)
        return self.lag > FEW and any(self._first_unread(key) < old.get(key, 0) for key in self.positions)

    def rebalance(self) -> Status | None:
        """What keeps the group from reading; None if nothing does."""
        servers = self._servers
        if self.cannot_rebalance:
            return Status(Health.DEGRADED, "rebalance is stuck", CANNOT_REBALANCE.format(self.name))
        # The session of a member that waits for the rebalance does not run out.
        latest = {member.client: member for member in self.group.members.values()}
        expiring = [member for member in latest.values() if member.client in self.absent and not member.is_waiting]
        if absent := sorted(member.client for member in expiring):
            first = min(expiring, key=lambda member: member.deadline)
            session = first.client, first.deadline, first.session_timeout
            sentence, due = servers.wait("Coordinator", self.coordinator, *session)
            episode = "rebalance" if self.group.state in REBALANCING else DETECTING
            return Status(Health.DEGRADED, servers.short_absence(absent), sentence, episode, due=due)
        if self.group.state in REBALANCING:
            sentence = _phase(self.group, self.called)
            return Status(Health.DEGRADED, "group is rebalancing", sentence, "rebalance", due=self._next_step())
        if self.former:
            sentence = f'The group "{self.name}" still includes {listed(self.former, 2)}.'
            return Status(Health.DEGRADED, "a member is gone", sentence, "rebalance")
        return None

    def called(self, member: ConsumerMember | Member) -> str:
        """A consumer that has restarted is a member twice, until the session of its earlier life ends."""
        client = client_of(self._servers.world, member.client, self._servers.service)
        is_simulated = member.client_id.startswith(f"{member.client}.")
        is_old = is_simulated and client is not None and client.session.client_id != member.client_id
        return f"the old {member.client}" if is_old else member.client

    def _next_step(self) -> int:
        """With the consumer protocol, a rebalance goes on when a member sends its next heartbeat (true us)."""
        world = self._servers.world
        service = self._servers.service
        members = self.group.consumer.members if self.group.consumer is not None else ()
        behind = (member for member in members if not member.has_reached(self.group.generation))
        timers = (world.timer(member.client, service, "consumer heartbeat") for member in behind)
        return min((timer.due for timer in timers if timer is not None), default=0)

    def why_blocked(self, leaders: Mapping[TopicPartition, str], names: Callable[[list[TopicPartition]], str]) -> str:
        """A sentence on a member that cannot fetch unread records from their leader; empty if all can."""
        servers = self._servers
        for member in self.group.members.values():
            name = member.client
            client = client_of(servers.world, member.client, servers.service)
            if client is None or not servers.runs(name):
                continue
            for key in sorted(filter(self._lag_in, member.assignment), key=self._lag_in, reverse=True):
                leader = leaders.get(key, "")
                asked = client.session.leader(key)
                redirects = self._coordinator.image.is_active(asked) and servers.talk(asked, leader)
                if leader and asked not in ("", leader) and not redirects:
                    return f"{name} still treats {asked} as the leader of {names([key])}."
                if leader and not servers.talk(name, leader):
                    return f"{servers.gap(name, leader)}, the leader of {names([key])}."
        return ""

    def backlog(self) -> Status | None:
        """None unless the group is behind, or has records to read while it has no members."""
        behind = f"is {counted(self.lag, 'record')} behind."
        if not self.members and self.lag:
            return Status(Health.DEGRADED, "no consumers", f'The group "{self.name}" has no consumers and {behind}')
        if self.is_behind:
            return Status(Health.DEGRADED, "consumers lagging", f'The group "{self.name}" {behind}')
        return None


def _phase(group: Group, called: Callable[[ConsumerMember | Member], str]) -> str:
    if group.state == ASSIGNING:
        return f'The group "{group.name}" needs a heartbeat to get a new target.'
    if group.consumer is not None:
        members = group.consumer.members
        epoch = group.consumer.assignment_epoch
        if revoking := sorted({called(member): None for member in members if member.revoking}):
            return f'The group "{group.name}" needs {listed(revoking, 3)} to revoke partitions.'
        behind = sorted({called(member): None for member in members if not member.has_reached(epoch)})
        return f'The group "{group.name}" needs a heartbeat from {listed(behind, 3)}.'
    if group.state == COMPLETING and group.is_writing:
        return f'The group "{group.name}" is replicating its new assignment.'
    if group.state == COMPLETING:
        leader = called(group.members[group.leader]) if group.leader in group.members else "a member"
        return f'The group "{group.name}" is waiting for {leader} to assign partitions.'
    late = sorted({called(member): None for member in group.members.values() if member.joining is None})
    if late:
        return f'The group "{group.name}" is waiting for {listed(late, 3)} to rejoin.'
    return f'The group "{group.name}" is waiting briefly for more members.'
