"""The checks of consumers and their groups (Kafka's group protocol, KIP-98).

Every partition has exactly one owner in a stable group, a group's committed offsets never go back and are committed
only on request or by auto commit, and no consumer reads a record that is not committed. Owners are checked ten times a
second, polls and commits as they happen.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import CommitOffsets, OffsetsCommitted, Polled, Seek, Transacted
from algorithms.broker.discovery import GROUP, partition_of
from algorithms.broker.errors import Error
from algorithms.broker.groups.group import STABLE, Group, GroupStored, Member, OffsetStored
from algorithms.broker.image import Image
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import (
    DeleteGroupsRequest,
    FetchResponse,
    ListOffsetsResponse,
    OffsetCommitRequest,
    OffsetDeleteRequest,
    TxnOffsetCommitRequest,
)
from algorithms.broker.messages.consumer_group import ConsumerGroup
from algorithms.broker.messages.external import CONSUMER, ExternalOffset, ExternalSubscription
from algorithms.broker.messages.group import NO_GENERATION, CommittedOffset
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Answer, Asked, Invoke, Received, Record, Send
from algorithms.units import SECOND
from nodes.observation import Booted, Observation, Turn
from nodes.world import World
from playground.checks.findings import Findings
from playground.systems.broker import lookup
from playground.systems.broker.checks.replication import Replication
from playground.systems.broker.checks.retained import Log

Place = tuple[str, TopicPartition]
"""A group and a partition."""


class Seeks:
    """A seek excuses one step back: from an offset that was committed before it, to the place sought or beyond.

    It need not cause any, because the member may read on before it commits.
    """

    def __init__(self) -> None:
        self._unused: dict[Place, list[range]] = {}
        """For each seek, oldest first: the offsets between which the step may be."""
        self._highest: dict[Place, int] = {}
        """The highest offset in any request to commit one. That request may still be under way."""

    def requested(self, request: OffsetCommitRequest | TxnOffsetCommitRequest) -> None:
        for entry in request.offsets:
            where = request.group, entry.partition
            self._highest[where] = max(self.highest(where), entry.offset)

    def highest(self, where: Place) -> int:
        """The highest offset that the group has asked to commit; 0 if there is none."""
        return self._highest.get(where, 0)

    def sought(self, where: Place, offset: int, committed: int) -> None:
        """Take a seek to `offset` by a group that has `committed` another."""
        highest = max(offset, committed, self.highest(where))
        self._unused.setdefault(where, []).append(range(offset, highest + 1))

    def reset(self, where: Place, offset: int) -> None:
        """The place sought may be outside the log. The member then continues at `offset` instead."""
        if where in self._unused:
            self._unused[where] = [range(min(span.start, offset), span.stop) for span in self._unused[where]]

    def use(self, where: Place, before: int, after: int) -> bool:
        """Whether a seek excuses this step back. It then excuses no other."""
        unused = self._unused.get(where, [])
        found = next((span for span in unused if before in span and after in span), None)
        if found is not None:
            unused.remove(found)
        return found is not None


REAL_METADATA_AGE = 300 * SECOND
"""Kafka's metadata.max.age.ms, after which a real consumer has heard of a new partition."""
REPORTED = -1
"""Replaces the time since which a partition has had no owner once that has been reported."""

ONE_OWNER = "one-owner-a-generation"
NO_ORPHANS = "no-orphaned-partition"
COMMITTED_OFFSETS = "committed-offsets"
COMMITTED_READS = "committed-reads"
NAMES = (ONE_OWNER, NO_ORPHANS, COMMITTED_OFFSETS, COMMITTED_READS)
GUARANTEES = {
    ONE_OWNER: "no partition had two owners in one generation of a group",
    NO_ORPHANS: "no stable group left a partition of its topics without an owner",
    COMMITTED_OFFSETS: "no committed offset moved backwards, and no consumer made an unrequested commit",
    COMMITTED_READS: "no consumer read a record above the high watermark",
}


class GroupRules:
    """Checks the consumers of one service."""

    def __init__(
        self, world: World, service: str, clients: tuple[str, ...], replication: Replication, findings: Findings
    ) -> None:
        self._world = world
        self._service = service
        self._findings = findings
        self._clients = dict.fromkeys(clients)
        self._replication = replication
        self._owners: dict[tuple[str, int, TopicPartition], tuple[str, str]] = {}
        self._orphans: dict[tuple[str, int, TopicPartition], int] = {}
        """By group, generation and partition: the time since which it has had no owner (true us)."""
        self._offsets: dict[tuple[str, Log], tuple[int, int]] = {}
        """The committed offset of each group, and the time since which it has been known (true us)."""
        self._compared: dict[str, list[CommittedOffset]] = {}
        """By group: its offsets when they were last compared with `_offsets`. Few turns change either."""
        self._late: dict[tuple[str, Log], str] = {}
        """A sentence about the last member that tried to commit a lower offset than the group has."""
        self._confirmed: dict[tuple[str, Log], tuple[int, int]] = {}
        """The offsets whose commit was confirmed to a member, with the time (true us)."""
        self._commits_for: dict[str, str] = {}
        """By client: the group of its last commit. It may have left that group when the answer arrives."""
        self._seeks = Seeks()
        self._behind_the_start: set[tuple[str, TopicPartition]] = set()
        """The clients that were told that a partition's log begins after their group's committed offset."""
        self._requested: dict[tuple[str, TopicPartition], int] = {}
        """By group and partition: the offset in the last request to commit one."""
        self._epochs: dict[TopicPartition, int] = {}
        """The newest leader epoch of each partition of the offsets topic."""

    def observe(self, observation: Observation) -> None:
        """Take one observation: a client's answer, or any turn of a coordinator."""
        if type(observation) is not Turn:
            if isinstance(observation, Booted):
                self._forget_unconfirmed()
            return
        if observation.service != self._service:
            return
        if observation.node in self._clients:
            self._client_turn(observation)
        else:
            machine = self._world.nodes[observation.node].machines.get(self._service)
            if isinstance(machine, BrokerMachine):
                self.broker_turn(observation, machine.state)

    def broker_turn(self, turn: Turn, state: State) -> None:
        """Check a turn of a broker; `state` is its state afterwards."""
        if state.groups.coordinated:
            if type(turn.event) is Received:
                self._hear(turn.event)
            self._look_at_coordinator(state)

    def _client_turn(self, turn: Turn) -> None:
        if type(turn.event) is Asked and type(seek := turn.event.command) is Seek:
            group, committed = self._committed_by(turn.node, seek.partition)
            self._seeks.sought((group, seek.partition), seek.offset, committed)
        elif type(turn.event) is Received:
            self._follow_resets(turn.node, turn.event.message)
        for effect in turn.effects:
            if type(effect) is Answer:
                self._answered(turn.node, effect)
            elif type(effect) is Send and type(effect.message) is OffsetCommitRequest:
                self._commits_for[turn.node] = effect.message.group
                self._seeks.requested(effect.message)
            elif type(effect) is Send and type(effect.message) is TxnOffsetCommitRequest:
                self._seeks.requested(effect.message)
            elif type(effect) is Invoke and type(effect.command) is CommitOffsets:
                self._commits_by_itself(turn.node, effect.command.group)

    def _follow_resets(self, client: str, message: Record) -> None:
        """A consumer whose records were deleted asks where the log begins. A new leader may have deleted fewer, and
        the reset then counts as a seek."""
        if type(message) is FetchResponse:
            for found in (
                partition for partition in message.partitions if partition.error is Error.OFFSET_OUT_OF_RANGE
            ):
                if found.log_start_offset > self._committed_by(client, found.partition)[1]:
                    self._behind_the_start.add((client, found.partition))
                if found.diverging is not None:  # The position is beyond the log's end.
                    group, _ = self._committed_by(client, found.partition)
                    self._seeks.reset((group, found.partition), found.diverging.end_offset)
        elif type(message) is ListOffsetsResponse:
            for listed in (partition for partition in message.partitions if partition.error is Error.NONE):
                group, committed = self._committed_by(client, listed.partition)
                committed = max(committed, self._seeks.highest((group, listed.partition)))  # It may be under way.
                if (client, listed.partition) in self._behind_the_start and listed.offset < committed:
                    self._seeks.sought((group, listed.partition), listed.offset, committed)
                self._seeks.reset((group, listed.partition), listed.offset)
                self._behind_the_start.discard((client, listed.partition))

    def _committed_by(self, client: str, partition: TopicPartition) -> tuple[str, int]:
        """The client's group, and the offset that this has committed; 0 if it has none."""
        machine = lookup.client_of(self._world, client, self._service)
        group = machine.consumer.group if machine is not None else ""
        offsets = (commit[0] for (name, log), commit in self._offsets.items() if (name, log[0]) == (group, partition))
        return group, max(offsets, default=0)

    def _commits_by_itself(self, client: str, group: str) -> None:
        """The application may not be done with these records, as when its transaction aborts."""
        machine = lookup.client_of(self._world, client, self._service)
        if machine is not None and not machine.session.settings.enable_auto_commit:
            sentence = f"{client} committed offsets of group {group}, though nobody asked it to and auto commit is off"
            self._findings.add(COMMITTED_OFFSETS, sentence, (client,))

    def _hear(self, event: Received) -> None:
        """Remember which member is to blame if an offset goes back."""
        request = event.message
        if type(request) is OffsetCommitRequest or type(request) is TxnOffsetCommitRequest:
            self._seeks.requested(request)
            self._infer_seeks(request)
        if type(request) is DeleteGroupsRequest or type(request) is OffsetDeleteRequest:
            self._forget_deleted(request)
        if type(request) is OffsetCommitRequest:
            for entry in request.offsets:
                key = request.group, (entry.partition, entry.topic_id)
                if entry.offset < self._offsets.get(key, (0, 0))[0]:
                    self._late[key] = (
                        f"{event.source} committed {entry.offset} as a member of generation {request.generation}"
                    )

    def _forget_deleted(self, request: DeleteGroupsRequest | OffsetDeleteRequest) -> None:
        """A group begins anew where an administrator deletes its offsets. Those that stay are seen again at once."""
        for group, log in tuple(self._offsets):
            if group == request.group and (isinstance(request, DeleteGroupsRequest) or log[0] in request.partitions):
                del self._offsets[group, log]
                self._compared.pop(group, None)
                self._confirmed.pop((group, log), None)

    def _infer_seeks(self, request: OffsetCommitRequest | TxnOffsetCommitRequest) -> None:
        """A real consumer seeks unseen. If it commits a lower offset and is no zombie, that is taken as its intent."""
        external = [offset for offset in request.offsets if isinstance(offset, ExternalOffset)]
        found = lookup.group_and_coordinator(self._world, self._service, request.group) if external else None
        image = lookup.newest_image(self._world, self._service) if found else None
        if found is None or image is None or _is_of_a_zombie(found[0], request):
            return
        for entry in external:
            key = (request.group, entry.partition)
            log = (entry.partition, image.topic_id(entry.partition.topic))
            known, _ = self._offsets.get((request.group, log), (0, 0))
            if entry.offset < max(known, self._requested.get(key, 0)):
                self._seeks.sought(key, entry.offset, known)
            self._requested[key] = entry.offset

    def _forget_unconfirmed(self) -> None:
        """A coordinator that was the only in-sync replica may lose commits that it had neither synced nor confirmed."""
        self._offsets = dict(self._confirmed)
        self._compared = {}

    def _answered(self, client: str, answer: Answer) -> None:
        result = answer.result
        # A checker that was attached late may not have seen the request.
        is_known = client in self._commits_for and lookup.client_of(self._world, client, self._service)
        if isinstance(result, OffsetsCommitted) and is_known:
            for where in result.offsets:
                key = self._commits_for[client], (where.partition, where.topic_id)
                self._confirmed[key] = max(self._confirmed.get(key, (0, 0)), (where.offset, self._world.now))
        records = result.records if isinstance(result, Polled) else ()
        if isinstance(result, Transacted):
            records = result.polled
        for record in records:
            if record.offset >= self._replication.committed.get((record.partition, record.topic_id), 0):
                value = record.value
                offset = record.offset
                sentence = f"{client} read the uncommitted record {value} at offset {offset} of {record.partition}"
                self._findings.add(COMMITTED_READS, sentence, (client,))

    def look(self) -> None:
        """Check which client owns each partition."""
        for name, client in lookup.clients(self._world, self._service).items():
            self._look_at_member(name, client)
        groups = lookup.groups(self._world, self._service)
        for group in groups.values():
            if group.consumer is None:
                self._look_at_real_members(group)
            else:
                self._look_at_readers(group)
        self._look_for_orphans(groups)

    def _look_at_member(self, client: str, machine: BrokerClient) -> None:
        consumer = machine.consumer
        if consumer.state_word != "stable" or not consumer.group:
            return
        for entry in consumer.consumed_view():
            key = consumer.group, consumer.generation, entry.partition
            # Clients with one instance id are one member: the older reads on until it hears that it is fenced.
            member = consumer.instance_id or client
            owner, as_member = self._owners.setdefault(key, (client, member))
            if as_member != member:
                sentence = f"{owner} and {client} both own {entry.partition} in generation {consumer.generation}"
                # A coordinator that has lost the record of a generation gives out its number again.
                is_its_record = partial(_is_generation, consumer.group, consumer.generation)
                excuse = self._replication.power_losses.of_any(is_its_record)
                self._findings.add(ONE_OWNER, f"{sentence} of group {consumer.group}", (owner, client), excuse=excuse)

    def _look_at_real_members(self, group: Group) -> None:
        """A real consumer cannot be asked, so it owns what the coordinator has passed on to it."""
        owners: dict[TopicPartition, Member] = {}
        for member in group.members.values() if group.state == STABLE else ():
            for partition in member.assignment:
                other = owners.setdefault(partition, member)
                if other is not member and (_is_real_consumer(member, group) or _is_real_consumer(other, group)):
                    both = f"{other.member_id} and {member.member_id} both own {partition}"
                    sentence = f"{both} in generation {group.generation} of group {group.name}"
                    cause = f"the group's leader {group.leader} has assigned the partition twice"
                    self._findings.add(ONE_OWNER, sentence, tuple(dict.fromkeys((other.client, member.client))), cause)

    def _look_at_readers(self, group: Group) -> None:
        """With the consumer protocol, no two members have a partition at one time, whatever their epochs (KIP-848).

        A simulated member is asked, if it agrees with the coordinator on its epoch. Any other has what it was given.
        """
        owners: dict[TopicPartition, Member] = {}
        for member in group.members.values():
            client = lookup.client_in_step(self._world, self._service, group, member)
            own = [entry.partition for entry in client.consumer.consumed_view()] if client else member.assignment
            for partition in own:
                if (other := owners.setdefault(partition, member)) is not member:
                    sentence = f"{other.client} and {member.client} both own {partition} in group {group.name}"
                    cause = "the coordinator has assigned the partition before its last owner gave it up"
                    self._findings.add(ONE_OWNER, sentence, tuple(dict.fromkeys((other.client, member.client))), cause)

    def _look_for_orphans(self, groups: dict[str, Group]) -> None:
        """A partition may have no owner until the group's leader has learned of it, or has been replaced."""
        before = self._orphans
        self._orphans = {}
        images = [broker.image for broker in lookup.brokers(self._world, self._service).values()]
        for name, group in groups.items():
            leader = group.members.get(group.leader)
            if group.state != STABLE or (leader is None and group.consumer is None):
                continue
            timeout = self._timeout(leader, group)
            for partition in without_owner(group, partial(_partitions_in, images[0])):
                if self._cannot_rebalance(name) or not all(partition in image.partitions for image in images):
                    continue
                key = name, group.generation, partition
                since = self._orphans[key] = before.get(key, self._world.now)
                if 0 <= since < self._world.now - timeout:
                    sentence = f"no member of the stable group {name} has owned {partition} for"
                    cause = f"the coordinator has not assigned it in epoch {group.generation}"
                    if leader is not None:
                        cause = f"{leader.client}, which leads generation {group.generation}, has not assigned it"
                    nodes = (leader.client,) if leader is not None else ()
                    self._findings.add(NO_ORPHANS, f"{sentence} {timeout // SECOND} s", nodes, cause)
                    self._orphans[key] = REPORTED

    def _cannot_rebalance(self, group: str) -> bool:
        """A coordinator that is paused, or is still loading its log, neither admits members nor removes any. With the
        consumer protocol, nor does one that cannot write to its log."""
        found = lookup.group_and_coordinator(self._world, self._service, group)
        assert found is not None, f"{group} has no coordinator."
        state = lookup.brokers(self._world, self._service)[found[1]]
        partition = partition_of(state, GROUP, group)
        replica = state.leading(partition) if partition is not None else None
        is_stuck = found[0].consumer is not None and replica is not None and not state.enough_in_sync(replica)
        return is_stuck or self._world.node(state.name).paused or partition in state.groups.read_up_to

    def _timeout(self, leader: Member | None, group: Group) -> int:
        if leader is None:  # The next heartbeat of any member makes the coordinator look at the topics.
            return 2 * max(member.session_timeout for member in group.members.values())
        if _is_real_consumer(leader, group):
            return REAL_METADATA_AGE + leader.session_timeout
        client = lookup.client_of(self._world, leader.client, self._service)
        settings = client.session.settings if client is not None else BrokerClientSettings()
        return settings.metadata_max_age + max(leader.session_timeout, settings.default_api_timeout)

    def _look_at_coordinator(self, state: State) -> None:
        for partition, groups in state.groups.coordinated.items():
            replica = state.leading(partition)
            if replica is None or replica.leader_epoch < self._epochs.get(partition, -1):
                continue  # It has been deposed but does not know it yet.
            self._epochs[partition] = replica.leader_epoch
            if replica.high_watermark < replica.log.end_offset:
                continue  # Part of its log is not committed and may still be lost.
            for name, group in groups.items():
                if not group.offsets:
                    self._forget_expired(name, state.settings.offsets_retention)
                if (offsets := [*group.offsets.values()]) != self._compared.get(name):
                    self._compared[name] = offsets
                    for entry in group.offsets.values():
                        self._committed(state.name, name, (entry.partition, entry.topic_id), entry.offset)

    def _forget_expired(self, group: str, retention: int) -> None:
        """A group without offsets may begin anew, if those that it had were old enough to expire."""
        for key, (_, since) in tuple(self._offsets.items()):
            if key[0] == group and self._world.now - since >= retention:
                del self._offsets[key]
                self._confirmed.pop(key, None)

    def _committed(self, coordinator: str, group: str, log: Log, offset: int) -> None:
        known, since = self._offsets.get((group, log), (0, 0))
        if offset == known:
            return
        if offset < known:
            self._confirmed.pop((group, log), None)  # The confirmation no longer counts.
            is_sought = self._seeks.use((group, log[0]), known, offset)
            if not is_sought and not self._replication.why_lost(log, known - 1, since):  # Or it follows a truncation.
                sentence = f"the committed offset of group {group} in {log[0]} went back from {known} to {offset}"
                cause = self._late.get((group, log), "")
                losses = self._replication.power_losses
                # The offsets topic has lost the commit, or the partition has lost the record that it refers to.
                excuse = losses.of_any(partial(_is_commit, group, log[0], known)) or losses.of_offset(log, known - 1)
                self._findings.add(COMMITTED_OFFSETS, sentence, (coordinator,), cause, excuse=excuse)
        self._offsets[group, log] = offset, since if self._is_beyond(log, offset) else self._world.now

    def _is_beyond(self, log: Log, offset: int) -> bool:
        """Whether the offset is above the leader's high watermark: the member has not noticed a truncation yet."""
        replica = lookup.leading_replica(self._world, self._service, log[0])
        return replica is None or offset > replica.high_watermark


def _is_commit(group: str, partition: TopicPartition, offset: int, value: object) -> bool:
    """Whether a value in the offsets topic is this commit."""
    if not isinstance(value, OffsetStored):
        return False
    return (value.group, value.committed.partition, value.committed.offset) == (group, partition, offset)


def _is_generation(group: str, generation: int, value: object) -> bool:
    """Whether a value in the offsets topic is this generation of a group, or this epoch with the consumer protocol."""
    if isinstance(value, ConsumerGroup):
        return (value.group, value.epoch) == (group, generation)
    return isinstance(value, GroupStored) and (value.group, value.generation) == (group, generation)


def _is_of_a_zombie(group: Group, request: OffsetCommitRequest | TxnOffsetCommitRequest) -> bool:
    if request.generation <= NO_GENERATION or request.generation == group.generation:
        return False
    member = group.members[request.member_id].consumer if request.member_id in group.members else None
    return member is None or not member.has_held((offset.partition for offset in request.offsets), request.generation)


def _is_real_consumer(member: Member, group: Group) -> bool:
    subscription = member.subscription(group.protocol)
    return isinstance(subscription, ExternalSubscription) and subscription.protocol_type == CONSUMER


def without_owner(group: Group, partitions_of: Callable[[str], Iterable[TopicPartition]]) -> list[TopicPartition]:
    """Partitions of the group's topics that no member owns. `partitions_of` lists those of a topic that count."""
    owned = dict.fromkeys(group.assigned())
    topics = dict.fromkeys(
        topic for member in group.members.values() for topic in member.subscription(group.protocol).topics
    )
    return [partition for topic in topics for partition in partitions_of(topic) if partition not in owned]


def _partitions_in(image: Image, topic: str) -> list[TopicPartition]:
    return [record.partition for record in image.of_topic(topic)]
