"""What the brokers cannot do: writes to any topic, and the work that Kafka keeps in its internal topics."""

from collections.abc import Iterator, Sequence
from functools import cached_property

from msgspec.structs import replace

from algorithms.broker.client.sender import transactional_id
from algorithms.broker.discovery import GROUP, TRANSACTION, partition_of
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.topics import INTERNAL, TopicPartition, write_partition
from algorithms.machine import counted
from playground.health import MissingResource, Reason, Unavailability, Work, common_cause, in_words
from playground.systems.broker.lookup import client_of
from playground.systems.broker.state.causes import why_down, why_no_broker
from playground.systems.broker.state.partitions import PartitionState

FACTORS = {
    Work.COMMITS: "offsets.topic.replication.factor",
    Work.TRANSACTIONS: "transaction.state.log.replication.factor",
}
"""The work that needs an internal topic, and the setting for that topic's replicas."""


class AllPartitions(PartitionState):
    """The partitions of all topics, also the internal ones, as a client finds them that connects now."""

    @cached_property
    def partitions(self) -> list[PartitionRecord]:
        return list(self.image.partitions.values())

    @cached_property
    def zombies(self) -> dict[TopicPartition, str]:
        """None count, since a fenced leader loses each client that asks another broker for metadata."""
        return {}

    def unavailabilities(self) -> list[Unavailability]:
        shards = tuple(write_partition(key) for key in sorted(self.image.partitions) if key.topic not in INTERNAL)
        if cause := why_no_broker(self):
            return [
                Unavailability(
                    Work.WRITES,
                    MissingResource.LEADER,
                    in_words(cause),
                    shards=shards,
                    shard_count=len(shards),
                    why=cause,
                )
            ]
        alike: dict[Unavailability, list[PartitionRecord]] = {}
        for key in sorted(self.stuck):
            record = self.image.partitions[key]
            for work, group in self._stopped_by(record):
                alike.setdefault(self._outline(record, work, group), []).append(record)
        return [self._filled_in(outline, records, len(shards)) for outline, records in alike.items()]

    @cached_property
    def _leaderless(self) -> set[TopicPartition]:
        return {record.partition for record in self.leaderless()}

    def _is_blocked(self, record: PartitionRecord) -> bool:
        """Otherwise a stuck partition has too few replicas in sync."""
        return record.partition in self._leaderless or bool(self.awaited(record))

    def _stopped_by(self, record: PartitionRecord) -> list[tuple[Work, str]]:
        """The work that a stuck partition stops, each with its group."""
        key = record.partition
        if key.topic in INTERNAL:
            return list(dict.fromkeys((work, group) for home, work, group in self._homes() if home == key))
        if self.waits_for_replicas(record) or key in self._leaderless:
            return [(Work.WRITES, "")]
        # The leader acknowledges by itself, but consumers get nothing beyond the high watermark.
        is_strict = self.settings.strict_min_isr or self.settings.eligible_leader_replicas_enable
        return [(Work.READS, "")] if is_strict or self._is_blocked(record) else []

    def _homes(self) -> Iterator[tuple[TopicPartition | None, Work, str]]:
        """The internal partitions that the simulated clients need, and what for."""
        newest = max(self.states.values(), key=lambda state: state.image.offset)
        for _, group in self.consumers.values():
            yield partition_of(newest, GROUP, group), Work.COMMITS, group
        for name in self.servers.clients:
            client = client_of(self.world, name, self.service)
            if client and (producer := transactional_id(client.session)):
                yield partition_of(newest, TRANSACTION, producer), Work.TRANSACTIONS, ""

    def _outline(self, record: PartitionRecord, work: Work, group: str) -> Unavailability:
        """What partitions must have in common to be told together."""
        if not self._is_blocked(record):
            lack = MissingResource.REPLICAS
        elif not self.can_fail_over:
            voters = len(self.voters)
            return Unavailability(
                work, MissingResource.MAJORITY, "", group=group, replicas=voters, needed=voters // 2 + 1
            )
        elif not record.leader:
            lack = MissingResource.LEADER
        else:
            return Unavailability(work, MissingResource.NOTHING, "", group=group)
        return Unavailability(work, lack, "", group=group, replicas=len(record.replicas), needed=self.needed(record))

    def _filled_in(
        self, outline: Unavailability, records: Sequence[PartitionRecord], shard_count: int
    ) -> Unavailability:
        cause = common_cause(why_down(self, record) for record in records)
        design = _design(outline) if outline.lack else ""
        is_said = cause.reason is Reason.NO_CONTROLLER or (
            cause.reason is Reason.NO_REPLICA and outline.work not in FACTORS
        )
        words = f"{in_words(cause)}; {design}" if design and not is_said else in_words(cause)
        unavailability = replace(outline, cause=words, design=design, why=cause)
        if outline.work in FACTORS:
            return unavailability
        shards = tuple(write_partition(record.partition) for record in records)
        leaderless = [record.partition for record in records if not record.leader]
        is_served = bool(leaderless) and not PartitionState(self.timeline).zombies.keys().isdisjoint(leaderless)
        return replace(unavailability, shards=shards, shard_count=shard_count, has_fenced_leader=is_served)


def _design(unavailability: Unavailability) -> str:
    """The numbers that decide how many faults the work survives."""
    if unavailability.lack is MissingResource.MAJORITY:
        return f"the cluster has {counted(unavailability.replicas, 'controller')}"
    factor = f"{FACTORS.get(unavailability.work, 'the replication factor')} is {unavailability.replicas}"
    if unavailability.lack is MissingResource.LEADER:
        return factor
    return f"{factor} and min.insync.replicas requires {unavailability.needed}"
