"""What the active controller is about to decide: records, and the image as it will be once they are committed.

Each decision in a draft takes the earlier ones into account.
"""

from __future__ import annotations

import msgspec

from algorithms.broker import rules
from algorithms.broker.image import Image
from algorithms.broker.metadata import MetadataRecord, PartitionRecord
from algorithms.broker.settings import BrokerSettings
from algorithms.machine import Note, Rule


class Draft:
    """One draft. Its records will have `offset` in the metadata log."""

    def __init__(self, image: Image, offset: int, settings: BrokerSettings, nodes: tuple[str, ...]) -> None:
        self.image = image.copy()
        self.offset = offset
        self.settings = settings
        self.nodes = nodes
        self.is_starting = False
        """Whether the controller has booted so recently that a fenced broker is probably about to be unfenced."""
        self.placement_seed: str | None = None
        """Decides the order in which racks take their turns. With None, the brokers take turns instead."""
        self.records: list[MetadataRecord] = []
        self.notes: list[Note] = []

    def put(self, record: MetadataRecord) -> None:
        self.records.append(record)
        self.image.apply(record, self.offset)

    def change(self, before: PartitionRecord, after: PartitionRecord) -> None:
        """Change a partition. The partition epoch goes up, and with a new leader the leader epoch.

        The leader epoch also goes up if a broker gets back a replica that it has lost in this epoch. Otherwise a fetch
        for its old, deleted log could bring it into the ISR. Kafka raises the epoch whenever it removes a replica.
        """
        if after == before:
            return
        moved = after.leader != before.leader
        added = (replica for replica in after.replicas if replica not in before.replicas)
        returns = not moved and any(self.image.may_have_left(after.partition, replica) for replica in added)
        self.put(
            msgspec.structs.replace(
                after,
                partition_epoch=before.partition_epoch + 1,
                leader_epoch=before.leader_epoch + (1 if moved or returns else 0),
            )
        )
        if moved:
            is_given_back = after.leader == after.replicas[0] and before.leader in after.in_sync_replicas
            rule = rules.ELECT_PREFERRED if is_given_back else rules.ELECT
            rule = rule if before.leader else rules.ELECT_FOR_OFFLINE
            rule = rule if after.leader else rules.OFFLINE
            self.explain(rule, partition=after.partition, leader=after.leader, previous=before.leader)

    def explain(self, rule: Rule, /, **values: object) -> None:
        """Note a decision, if the draft is proposed."""
        self.notes.append(rule.note(None, **values))

    def setting(self, topic: str, name: str) -> int | bool:
        """A setting of the topic: its own, or the cluster's."""
        record = self.image.topics.get(topic)
        own = getattr(record.config, name) if record is not None else None
        value: int | bool = getattr(self.settings, name) if own is None else own
        return value
