"""Checks consumers and consumer groups (Kafka's group protocols, and the transactional commits of KIP-98).

`GroupRules` verifies that every partition has exactly one owner in a stable group, that committed offsets never move
backwards, that offsets are committed only on request or by auto commit, and that no consumer reads above the high
watermark. `BrokerChecker` passes it each *turn* (one machine's handling of one event) to check polls and commits, and
calls `look` at most ten times per virtual second to check ownership.

A committed offset may legitimately move backwards after a seek or an offset reset (which `Seeks` tracks), after it was
deleted or has expired, or after a new leader truncated the partition. Any other such move is a *finding*. A finding has
an *excuse* if a fault outside the system's guarantees, such as a power loss, explains it.

A *real* consumer is an external Kafka client, whose state cannot be inspected. An *orphan* is a partition without an
owner. A `Log` is a partition with its topic's id, because a later topic may have the same name. A *generation* numbers
a group's assignments. `Group.consumer` is set for the consumer protocol (KIP-848), and None for the classic protocol.
Times are simulated microseconds, unaffected by the nodes' clock errors.
"""

from collections.abc import Callable, Iterable
from functools import partial
from typing import NamedTuple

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
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.machine import Answer, Asked, Invoke, Received, Record, Send
from algorithms.units import SECOND
from nodes.observation import Booted, Observation, Turn
from nodes.world import World
from playground.checks import Findings
from playground.systems.broker import lookup
from playground.systems.broker.checks.replication import Replication
from playground.systems.broker.checks.retained import Log
from playground.systems.broker.checks.seeks import Seeks

REAL_METADATA_AGE = 300 * SECOND
"""Kafka's default metadata.max.age.ms, within which a real consumer learns of a new partition."""
REPORTED = -1
"""Replaces the time at which a partition lost its owner, so that the orphan is reported only once."""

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


class _KnownOffset(NamedTuple):
    """A group's committed offset in one log, and the time since which the checker has known it."""

    offset: int
    since: int


_NO_OFFSET = _KnownOffset(offset=0, since=0)


class GroupRules:
    """Checks the consumers and groups of one service, and adds each violation to `findings`.

    An offset passes through three stages. It is *requested* when a commit is sent (`_seeks`), *committed* when the
    coordinator has it and its log is fully replicated (`_offsets`), and *confirmed* when a client gets the response
    (`_confirmed`). Only confirmed offsets must survive a restart, so `_offsets` falls back to them when a node boots.

    `replication` must see each turn of a broker first, because its high watermarks and elections are read here.
    """

    def __init__(
        self, world: World, service: str, clients: tuple[str, ...], replication: Replication, findings: Findings
    ) -> None:
        self._world = world
        self._service = service
        self._findings = findings
        self._clients = dict.fromkeys(clients)
        self._replication = replication

        # Ownership.
        self._owners: dict[tuple[str, int, TopicPartition], tuple[str, str]] = {}
        """By group, generation and partition: the first client seen to own it, and that client's member identity."""
        self._orphaned_since: dict[tuple[str, int, TopicPartition], int] = {}
        """By group, generation and partition: the time since which it has had no owner, or `REPORTED`."""

        # Committed offsets.
        self._offsets: dict[tuple[str, Log], _KnownOffset] = {}
        """By group and log: the committed offset that the coordinator's is compared with."""
        self._last_compared: dict[str, list[CommittedOffset]] = {}
        """By group: its offsets when they were last compared with `_offsets`. Few turns change either."""
        self._backward_commits: dict[tuple[str, Log], str] = {}
        """A sentence about the last member that tried to commit a lower offset than the group has."""
        self._confirmed: dict[tuple[str, Log], _KnownOffset] = {}
        """By group and log: the highest offset whose commit was confirmed to a member, and when."""
        self._epochs: dict[TopicPartition, int] = {}
        """The newest leader epoch of each partition of the offsets topic, to recognize a deposed coordinator."""
        self._commits_for: dict[str, str] = {}
        """By client: the group of its last commit. It may have left that group when the response arrives."""

        # Reasons for an offset to move backwards.
        self._seeks = Seeks()
        self._before_log_start: set[tuple[str, TopicPartition]] = set()
        """Each client and partition for which a fetch reported a log start above the group's committed offset."""
        self._last_requested: dict[tuple[str, TopicPartition], int] = {}
        """By group and partition: the offset in the last commit request of a real consumer."""

    def observe(self, observation: Observation) -> None:
        """Check the turn of a client or a broker, or note that a node has booted."""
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
                self._note_request(turn.event)
            self._check_coordinator(state)

    # ------------------------------------------------------------ seeks, commit requests and results

    def _client_turn(self, turn: Turn) -> None:
        """Record a client's seeks and commit requests, and check its results.

        `Asked` is a command from the application, `Answer` its result, and `Invoke` a command that the client starts
        by itself.
        """
        if type(turn.event) is Asked and type(seek := turn.event.command) is Seek:
            group, committed = self._group_and_offset_of(turn.node, seek.partition)
            self._seeks.record_seek((group, seek.partition), seek.offset, committed)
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
                self._check_unrequested_commit(turn.node, effect.command.group)

    def _follow_resets(self, client: str, message: Record) -> None:
        """Track offset resets, which can move a committed offset backwards as a seek does.

        A consumer whose records were deleted looks up the start of the log. A new leader may have deleted fewer
        records, so the consumer can resume below its committed offset.
        """
        if type(message) is FetchResponse:
            for fetched in message.partitions:
                if fetched.error is not Error.OFFSET_OUT_OF_RANGE:
                    continue
                group, committed = self._group_and_offset_of(client, fetched.partition)
                if fetched.log_start_offset > committed:
                    self._before_log_start.add((client, fetched.partition))
                if fetched.diverging is not None:  # The position is beyond the log's end.
                    self._seeks.reset((group, fetched.partition), fetched.diverging.end_offset)
        elif type(message) is ListOffsetsResponse:
            for listed in message.partitions:
                if listed.error is not Error.NONE:
                    continue
                group, committed = self._group_and_offset_of(client, listed.partition)
                # A higher commit may still be in flight.
                committed = max(committed, self._seeks.highest((group, listed.partition)))
                if (client, listed.partition) in self._before_log_start and listed.offset < committed:
                    self._seeks.record_seek((group, listed.partition), listed.offset, committed)
                self._seeks.reset((group, listed.partition), listed.offset)
                self._before_log_start.discard((client, listed.partition))

    def _group_and_offset_of(self, client: str, partition: TopicPartition) -> tuple[str, int]:
        """Return the client's group, and that group's committed offset in the partition (0 if it has none)."""
        machine = lookup.client_of(self._world, client, self._service)
        group = machine.consumer.group if machine is not None else ""
        offsets = []  # There are several if the topic was recreated.
        for (name, log), known in self._offsets.items():
            committed_in, _ = log
            if name == group and committed_in == partition:
                offsets.append(known.offset)
        return group, max(offsets, default=0)

    def _check_unrequested_commit(self, client: str, group: str) -> None:
        """Report a commit that the client started by itself although auto commit is off.

        The application may not have finished with those records, for example if its transaction aborts.
        """
        machine = lookup.client_of(self._world, client, self._service)
        if machine is not None and not machine.session.settings.enable_auto_commit:
            sentence = f"{client} committed offsets of group {group} automatically, although auto commit is off"
            self._findings.add(COMMITTED_OFFSETS, sentence, (client,))

    def _note_request(self, event: Received) -> None:
        """Record a commit or a deletion that a coordinator receives, to explain an offset that moves backwards."""
        request = event.message
        if type(request) is OffsetCommitRequest or type(request) is TxnOffsetCommitRequest:
            self._seeks.requested(request)
            self._infer_seeks(request)
        if type(request) is DeleteGroupsRequest or type(request) is OffsetDeleteRequest:
            self._forget_deleted(request)
        if type(request) is OffsetCommitRequest:
            for entry in request.offsets:
                key = request.group, (entry.partition, entry.topic_id)
                committed = self._offsets.get(key, _NO_OFFSET).offset
                if entry.offset < committed:
                    self._backward_commits[key] = (
                        f"{event.source} committed {entry.offset} as a member of generation {request.generation}"
                    )

    def _forget_deleted(self, request: DeleteGroupsRequest | OffsetDeleteRequest) -> None:
        """Forget the offsets that an administrator deletes. Any that the coordinator keeps are recorded again."""
        for group, log in tuple(self._offsets):
            partition, _ = log
            if group == request.group and (isinstance(request, DeleteGroupsRequest) or partition in request.partitions):
                del self._offsets[group, log]
                self._last_compared.pop(group, None)
                self._confirmed.pop((group, log), None)

    def _infer_seeks(self, request: OffsetCommitRequest | TxnOffsetCommitRequest) -> None:
        """Treat a real consumer's lower commit as a seek, which cannot be observed, unless the consumer is a zombie.

        A zombie is a member that commits for partitions that may have been reassigned since its generation.
        """
        external = [offset for offset in request.offsets if isinstance(offset, ExternalOffset)]
        if not external:
            return
        coordinated = lookup.group_and_coordinator(self._world, self._service, request.group)
        if coordinated is None:
            return
        group, _ = coordinated
        image = lookup.newest_image(self._world, self._service)
        if image is None or _is_from_zombie(group, request):
            return

        for entry in external:
            key = (request.group, entry.partition)
            log = (entry.partition, image.topic_id(entry.partition.topic))
            committed = self._offsets.get((request.group, log), _NO_OFFSET).offset
            if entry.offset < max(committed, self._last_requested.get(key, 0)):
                self._seeks.record_seek(key, entry.offset, committed)
            self._last_requested[key] = entry.offset

    def _forget_unconfirmed(self) -> None:
        """Keep only the confirmed offsets after a node has booted.

        A coordinator that was the only in-sync replica may lose commits that it had neither synced nor confirmed.
        """
        self._offsets = dict(self._confirmed)
        self._last_compared = {}

    def _answered(self, client: str, answer: Answer) -> None:
        """Record the commits that a client's result confirms, and check that the records it read are committed."""
        result = answer.result
        # A checker that was attached late may not have seen the request.
        is_group_known = client in self._commits_for and lookup.client_of(self._world, client, self._service)
        if isinstance(result, OffsetsCommitted) and is_group_known:
            for commit in result.offsets:
                key = self._commits_for[client], (commit.partition, commit.topic_id)
                confirmed = _KnownOffset(commit.offset, since=self._world.now)
                self._confirmed[key] = max(self._confirmed.get(key, _NO_OFFSET), confirmed)

        records = result.records if isinstance(result, Polled) else ()
        if isinstance(result, Transacted):
            records = result.polled
        for record in records:
            highest_watermark = self._replication.committed.get((record.partition, record.topic_id), 0)
            if record.offset >= highest_watermark:
                value = record.value
                offset = record.offset
                where = write_partition(record.partition)
                sentence = f"{client} read the uncommitted record {value} at offset {offset} of {where}"
                self._findings.add(COMMITTED_READS, sentence, (client,))

    # ------------------------------------------------------------ ownership

    def look(self) -> None:
        """Record a finding for each partition that has two owners, or has been without an owner for too long."""
        for name, client in lookup.clients(self._world, self._service).items():
            self._check_simulated_member(name, client)
        groups = lookup.groups(self._world, self._service)
        for group in groups.values():
            if group.consumer is None:
                self._check_real_members(group)
            else:
                self._check_consumer_protocol_group(group)
        self._look_for_orphans(groups)

    def _check_simulated_member(self, client: str, machine: BrokerClient) -> None:
        """Check that no other member has owned one of this client's partitions in the same generation."""
        consumer = machine.consumer
        if consumer.state_word != "stable" or not consumer.group:
            return
        for entry in consumer.consumed_view():
            key = consumer.group, consumer.generation, entry.partition
            # Clients with the same instance id are one member: the older reads until it learns that it is fenced.
            member = consumer.instance_id or client
            owner, owning_member = self._owners.setdefault(key, (client, member))
            if owning_member != member:
                where = write_partition(entry.partition)
                sentence = f"{owner} and {client} both own {where} in generation {consumer.generation}"
                # A coordinator that has lost the record of a generation reuses its number.
                is_generation_record = partial(_is_generation, consumer.group, consumer.generation)
                excuse = self._replication.power_losses.of_any(is_generation_record)
                self._findings.add(ONE_OWNER, f"{sentence} of group {consumer.group}", (owner, client), excuse=excuse)

    def _check_real_members(self, group: Group) -> None:
        """Check a classic group's assignment for overlaps that involve a real consumer.

        A real consumer cannot be inspected, so it is taken to own what the coordinator has assigned to it.
        """
        if group.state != STABLE:
            return
        owners: dict[TopicPartition, Member] = {}
        for member in group.members.values():
            for partition in member.assignment:
                owner = owners.setdefault(partition, member)
                if owner is not member and (_is_real_consumer(member, group) or _is_real_consumer(owner, group)):
                    overlap = f"{owner.member_id} and {member.member_id} both own {write_partition(partition)}"
                    sentence = f"{overlap} in generation {group.generation} of group {group.name}"
                    cause = f"the group's leader {group.leader} has assigned the partition twice"
                    self._findings.add(ONE_OWNER, sentence, _clients_of(owner, member), cause)

    def _check_consumer_protocol_group(self, group: Group) -> None:
        """Check that no two members own a partition at the same time, whatever their epochs (KIP-848).

        A simulated member's own state counts if it agrees with the coordinator on its epoch. For any other member,
        the coordinator's assignment counts.
        """
        owners: dict[TopicPartition, Member] = {}
        for member in group.members.values():
            client = lookup.client_in_step(self._world, self._service, group, member)
            owned: Iterable[TopicPartition] = member.assignment
            if client:
                owned = [entry.partition for entry in client.consumer.consumed_view()]
            for partition in owned:
                owner = owners.setdefault(partition, member)
                if owner is not member:
                    where = write_partition(partition)
                    sentence = f"{owner.client} and {member.client} both own {where} in group {group.name}"
                    cause = "the coordinator has assigned the partition before its last owner gave it up"
                    self._findings.add(ONE_OWNER, sentence, _clients_of(owner, member), cause)

    def _look_for_orphans(self, groups: dict[str, Group]) -> None:
        """Report the partitions that a stable group has left without an owner for longer than `_orphan_timeout`."""
        previous = self._orphaned_since  # It is rebuilt, so the timer restarts for any partition that is skipped below.
        self._orphaned_since = {}
        images = [broker.image for broker in lookup.brokers(self._world, self._service).values()]
        for name, group in groups.items():
            leader = group.members.get(group.leader)
            if group.state != STABLE or (leader is None and group.consumer is None):
                continue

            timeout = self._orphan_timeout(leader, group)
            # Any broker's metadata will do, because only partitions that all brokers know are considered.
            for partition in without_owner(group, partial(_partitions_in, images[0])):
                if self._cannot_rebalance(name) or not all(partition in image.partitions for image in images):
                    continue
                key = name, group.generation, partition
                since = previous.get(key, self._world.now)
                if since != REPORTED and self._world.now - since > timeout:
                    self._report_orphan(group, leader, partition, timeout)
                    since = REPORTED
                self._orphaned_since[key] = since

    def _report_orphan(self, group: Group, leader: Member | None, partition: TopicPartition, timeout: int) -> None:
        where = write_partition(partition)
        sentence = f"no member of the stable group {group.name} has owned {where} for {timeout // SECOND} s"
        if leader is None:
            cause = f"the coordinator has not assigned it in epoch {group.generation}"
            self._findings.add(NO_ORPHANS, sentence, (), cause)
        else:
            cause = f"{leader.client}, which leads generation {group.generation}, has not assigned it"
            self._findings.add(NO_ORPHANS, sentence, (leader.client,), cause)

    def _cannot_rebalance(self, name: str) -> bool:
        """Return whether the group's coordinator can neither admit nor remove members.

        That is so while it is paused or loading its log, and with the consumer protocol also while it cannot write to
        that log.
        """
        coordinated = lookup.group_and_coordinator(self._world, self._service, name)
        assert coordinated is not None, f"{name} has no coordinator."
        group, coordinator = coordinated
        state = lookup.brokers(self._world, self._service)[coordinator]
        partition = partition_of(state, GROUP, name)
        replica = state.leading(partition) if partition is not None else None

        cannot_write = group.consumer is not None and replica is not None and not state.enough_in_sync(replica)
        is_loading = partition in state.groups.read_up_to
        return cannot_write or is_loading or self._world.node(state.name).paused

    def _orphan_timeout(self, leader: Member | None, group: Group) -> int:
        """Return how long a partition may have no owner: until the group's leader learns of it or is replaced."""
        if leader is None:  # The next heartbeat of any member makes the coordinator look at the topics.
            return 2 * max(member.session_timeout for member in group.members.values())
        if _is_real_consumer(leader, group):
            return REAL_METADATA_AGE + leader.session_timeout
        client = lookup.client_of(self._world, leader.client, self._service)
        settings = client.session.settings if client is not None else BrokerClientSettings()
        return settings.metadata_max_age + max(leader.session_timeout, settings.default_api_timeout)

    # ------------------------------------------------------------ committed offsets

    def _check_coordinator(self, state: State) -> None:
        """Check the committed offsets of every group that this broker coordinates."""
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
                offsets = [*group.offsets.values()]
                if offsets != self._last_compared.get(name):
                    self._last_compared[name] = offsets
                    for entry in offsets:
                        self._check_offset(state.name, name, (entry.partition, entry.topic_id), entry.offset)

    def _forget_expired(self, group: str, retention: int) -> None:
        """Forget the group's offsets that are old enough to have expired, so that it may commit lower ones."""
        for (name, log), (_, since) in tuple(self._offsets.items()):
            if name == group and self._world.now - since >= retention:
                del self._offsets[name, log]
                self._confirmed.pop((name, log), None)

    def _check_offset(self, coordinator: str, group: str, log: Log, offset: int) -> None:
        """Record a group's committed offset, and report a move backwards that no seek or truncation explains."""
        previous, since = self._offsets.get((group, log), _NO_OFFSET)
        if offset == previous:
            return
        if offset < previous:
            self._confirmed.pop((group, log), None)  # The confirmation no longer counts.
            partition, _ = log
            follows_seek = self._seeks.use((group, partition), previous, offset)  # This uses the seek up.
            # `previous - 1` is the last record that the group had read. A new leader may have truncated it.
            if not follows_seek and not self._replication.why_lost(log, previous - 1, since):
                self._report_move_backwards(coordinator, group, log, previous, offset)

        # Only elections after `since` explain a later move backwards. An offset above the high watermark may stem from
        # before a truncation, so it keeps the older time.
        if not self._is_above_high_watermark(log, offset):
            since = self._world.now
        self._offsets[group, log] = _KnownOffset(offset, since)

    def _report_move_backwards(self, coordinator: str, group: str, log: Log, previous: int, offset: int) -> None:
        partition, _ = log
        where = write_partition(partition)
        sentence = f"the committed offset of group {group} in {where} went back from {previous} to {offset}"
        cause = self._backward_commits.get((group, log), "")
        # A power loss may have taken the commit from the offsets topic, or the record it refers to from the partition.
        losses = self._replication.power_losses
        excuse = losses.of_any(partial(_is_commit, group, partition, previous)) or losses.of_offset(log, previous - 1)
        self._findings.add(COMMITTED_OFFSETS, sentence, (coordinator,), cause, excuse=excuse, topic=partition.topic)

    def _is_above_high_watermark(self, log: Log, offset: int) -> bool:
        """Return whether the offset is above the leader's high watermark, or the partition has no leader.

        A member commits such an offset if it has not noticed a truncation yet.
        """
        partition, _ = log
        replica = lookup.leading_replica(self._world, self._service, partition)
        return replica is None or offset > replica.high_watermark


def _is_commit(group: str, partition: TopicPartition, offset: int, value: object) -> bool:
    """Return whether a value in the offsets topic records this commit."""
    if not isinstance(value, OffsetStored):
        return False
    return (value.group, value.committed.partition, value.committed.offset) == (group, partition, offset)


def _is_generation(group: str, generation: int, value: object) -> bool:
    """Return whether a value in the offsets topic records this generation (or KIP-848 epoch) of the group."""
    if isinstance(value, ConsumerGroup):
        return (value.group, value.epoch) == (group, generation)
    return isinstance(value, GroupStored) and (value.group, value.generation) == (group, generation)


def _is_from_zombie(group: Group, request: OffsetCommitRequest | TxnOffsetCommitRequest) -> bool:
    """Return whether a commit names another generation, in which its sender is not known to have had the partitions."""
    if request.generation <= NO_GENERATION or request.generation == group.generation:
        return False
    member = group.members.get(request.member_id)
    if member is None or member.consumer is None:
        return True
    partitions = (offset.partition for offset in request.offsets)
    return not member.consumer.has_held(partitions, request.generation)


def _clients_of(*members: Member) -> tuple[str, ...]:
    """Return the members' client nodes without duplicates."""
    return tuple(dict.fromkeys(member.client for member in members))


def _is_real_consumer(member: Member, group: Group) -> bool:
    subscription = member.subscription(group.protocol)
    return isinstance(subscription, ExternalSubscription) and subscription.protocol_type == CONSUMER


def without_owner(group: Group, partitions_of: Callable[[str], Iterable[TopicPartition]]) -> list[TopicPartition]:
    """Return the partitions of the group's subscribed topics that no member owns.

    `partitions_of` returns the partitions to consider for a topic.
    """
    owned = set(group.assigned())
    topics: list[str] = []
    for member in group.members.values():
        topics += member.subscription(group.protocol).topics

    orphans = []
    for topic in dict.fromkeys(topics):
        orphans += [partition for partition in partitions_of(topic) if partition not in owned]
    return orphans


def _partitions_in(image: Image, topic: str) -> list[TopicPartition]:
    return [record.partition for record in image.of_topic(topic)]
