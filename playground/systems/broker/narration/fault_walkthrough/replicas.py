"""The replicas' steps in a fail-over: a new leader epoch, truncation, and leaving and rejoining the ISR (KIP-101)."""

from algorithms.broker import rules
from algorithms.broker.image import Image
from algorithms.broker.messages import AlterPartitionRequest, FetchRequest
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Note
from nodes.observation import Turn
from playground.system_api import SparingReaction, notes, rule_of, sends, values
from playground.systems.broker import lookup
from playground.systems.broker.narration.fault_walkthrough.waiting import outside_the_isr
from playground.systems.broker.narration.fault_walkthrough.wording import several, users_first, worded
from playground.systems.broker.narration.record_copies import format_partition
from playground.text import listed, they

TRUNCATIONS = {
    rules.TRUNCATE_TO_LEADER.id: "the Fetch response shows that epoch {epoch} ends at offset {offset}",
    rules.TRUNCATE_TO_ANSWER.id: "OffsetForLeaderEpoch says that the leader's epoch {epoch} ends at offset {offset}",
    rules.TRUNCATE_TO_HIGH_WATERMARK.id: "it trusts only the records below its own high watermark",
}
"""The reasons, by the rule that the note cites."""

TOLD_AS_NOTED = (
    rules.TORN_BATCH, rules.HAND_OVER, rules.SHUTDOWN_ENDS, rules.REASSIGN, rules.CANCEL_REASSIGNMENT,
    rules.FINISH_REASSIGNMENT,
)  # fmt: skip
"""Rare events, for which the algorithm's own sentence will do."""


class ReplicaSteps:
    """One partition stands for all that go through the same steps. The picture shows its logs."""

    def __init__(self, walk: SparingReaction) -> None:
        self._walk = walk
        self._trail = walk.trail
        self.failed_over: PartitionRecord | None = None
        """The partition whose new leader and followers are told."""
        self._has_told_fetch = False
        self._deposed: dict[TopicPartition, str] = {}
        """The leaders that were replaced while they were fenced, and so may not know it."""
        self._added: set[str] = set()
        """The followers that have been added to some ISR, since the last step about that."""

    def show(self, record: PartitionRecord, is_fail_over: bool) -> None:
        """Go on with this partition, which has just got another leader."""
        self._draw(record.partition)
        self.failed_over = record if is_fail_over else None
        self._has_told_fetch = False

    def _draw(self, partition: TopicPartition) -> None:
        self._walk.topic = partition.topic
        self._walk.partition = partition.partition

    def take(self, turn: Turn, state: State) -> None:
        node = state.name
        walk = self._walk
        for note in sorted(notes(turn), key=_users_first):
            rule = rule_of(note)
            if rule in TOLD_AS_NOTED and self._trail.is_first(rule, node):
                walk.tell(worded(note, node), node, rule=note.rule)
            elif rule == rules.LEAD:
                self._tell_lead(node, note)
            elif rule == rules.CEASE_TO_LEAD:
                self._tell_deposed(node, note)
            elif rule in (rules.TRUNCATE, rules.TRUNCATE_COMMITTED) and self._trail.is_first(rule, node):
                self._tell_truncation(node, note)
            elif (
                rule in (rules.SHRINK_ISR, rules.EXPAND_ISR) and self._leads(node, note) and self._trail.is_first(rule)
            ):
                self._tell_alteration(turn, state, note)
        self._tell_fetch(turn, node)

    # ------------------------------------------------------------ a new leader epoch

    def _tell_lead(self, node: str, note: Note) -> None:
        record = self.failed_over
        given = values(note)
        if record is not None and (record.partition, record.leader_epoch) == (given["partition"], given["epoch"]):
            text = (
                f"{node} sees its election in the metadata log, so it leads {format_partition(record.partition)} "
                f"from offset {given['offset']} on, in the new leader epoch {record.leader_epoch}."
            )
            self._walk.tell(text, node, tone="good", rule=note.rule)

    def _tell_fetch(self, turn: Turn, node: str) -> None:
        record = self.failed_over
        if record is None or self._has_told_fetch or node not in record.in_sync_replicas:
            return
        wanted = record.partition, record.leader_epoch
        for target, fetch in sends(turn, FetchRequest):
            asked = ((entry.partition, entry.current_leader_epoch) for entry in fetch.partitions)
            if target == record.leader and wanted in asked:
                self._has_told_fetch = True
                text = (
                    f"{node} reads in the metadata log that {target} is the leader of "
                    f"{format_partition(record.partition)}, so it sends its Fetch there."
                )
                self._walk.tell(text, node, sent=[(target, fetch)])

    def _tell_deposed(self, node: str, note: Note) -> None:
        given = values(note)
        if self._deposed.pop(given["partition"], "") == node and self._trail.is_first("deposed", node):
            self._draw(given["partition"])
            text = (
                f"{node} reads in the metadata log that {given['leader']} has {format_partition(given['partition'])} "
                f"in leader epoch {given['epoch']}, so it stops leading it."
            )
            self._walk.tell(text, node, given["leader"], rule=note.rule)

    def _tell_truncation(self, node: str, note: Note) -> None:
        given = values(note)
        is_loss = rule_of(note) == rules.TRUNCATE_COMMITTED
        why = TRUNCATIONS[note.rule].format(**given["reason"].values)
        if given["reason"].values.get("epoch", 0) < 0:  # Kafka's UNDEFINED_EPOCH.
            why = rules.NO_COMMON_EPOCH.sentence
        partition_name = format_partition(given["partition"])
        cut = f"{node} truncates {partition_name} from offset {given['before']} back to {given['offset']}"
        self._draw(given["partition"])
        if is_loss:
            cut += ", which is below its high watermark"
        text = f"{cut}, because {why}."
        self._walk.tell(text, node, tone="bad" if is_loss else "waiting", rule=note.rule)

    # ------------------------------------------------------------ the in-sync replicas

    def _leads(self, node: str, note: Note) -> bool:
        """A leader that has been replaced may ask for changes too, and is refused."""
        record = lookup.record_of(self._trail.world, self._trail.service, values(note)["partition"])
        return record is not None and record.leader == node

    def _tell_alteration(self, turn: Turn, state: State, note: Note) -> None:
        node = state.name
        given = values(note)
        partition = format_partition(given["partition"])
        if "follower" in given:
            followers = (given["follower"],)
            why = f"{followers[0]}'s Fetch shows that it has caught up with {partition}"
            change = "add it to"
        else:
            followers = given["followers"]
            lag = self._walk.timeout(node, state.settings.replica_lag_time_max)
            why = f"No Fetch from {listed(followers)} has reached the end of {partition} for {lag}"
            change = f"take {'them' if followers[1:] else 'it'} out of"
        self._draw(given["partition"])
        text = f"{why}, so its leader {node} asks the controller to {change} the ISR (AlterPartition)."
        self._walk.tell(text, node, *followers, sent=sends(turn, AlterPartitionRequest), rule=note.rule)

    def take_metadata(self, state: State, before: Image) -> None:
        """Tell what newly committed metadata change in the in-sync replicas."""
        image = state.image
        small = []
        for old, now in lookup.changed_partitions(before, image):
            if old.leader and old.leader != now.leader and image.brokers[old.leader].is_fenced:
                self._deposed[now.partition] = old.leader
            for name in now.replicas:
                was_in = name in old.in_sync_replicas
                is_in = name in now.in_sync_replicas
                if was_in and not is_in and image.is_active(name) and self._trail.is_first("dropped"):
                    partition_name = format_partition(now.partition)
                    text = f"The controller takes {name} out of the ISR of {partition_name}, as its leader asks."
                    self._walk.tell(text, state.name, name, tone="waiting")
                elif is_in and not was_in and name != now.leader:
                    self._added.add(name)
            needed = min(state.min_in_sync(now.partition.topic), len(now.replicas))
            if now.leader and len(now.in_sync_replicas) < needed <= len(old.in_sync_replicas):
                small.append(now.partition)
        if small and self._trail.is_first("too few"):
            text = (
                f"The ISR of {several(small)} is now below min.insync.replicas, so writes with acks=all are rejected."
            )
            self._walk.tell(text, state.name, tone="bad")
        self._tell_return(state)

    def _tell_return(self, state: State) -> None:
        """One step for all brokers that catch up together."""
        records = state.image.partitions.values()
        outside = {name for record in records for name in record.replicas if name not in record.in_sync_replicas}
        back = sorted(self._added - outside)
        if back and not outside_the_isr(self._trail) and self._trail.is_first("in sync"):
            self._added.clear()
            their = "their" if back[1:] else "its"
            text = (
                f"The controller has agreed, so {they(back, 'is', 'are', 6)} now in the ISR of all {their} partitions."
            )
            self._walk.tell(text, state.name, *back, tone="good")


def _users_first(note: Note) -> tuple[bool, str, int]:
    partition = values(note).get("partition")
    return users_first(partition) if isinstance(partition, TopicPartition) else (False, "", 0)
