"""Elections of partition leaders, and what they do to the in-sync replicas (KIP-497, KIP-841, KIP-966).

In Raft the servers vote, because only they know whose log is up to date. Here the metadata already say it: every
in-sync replica has every committed record. So the controller names the first of them that is up, and nobody votes.

A leader comes from the in-sync replicas; if that setting is on, next from the eligible ones; and only where
losing data is allowed, from any replica that is up. Replicas are tried in their own order, the preferred leader first.
"""

from __future__ import annotations

import msgspec

from algorithms.broker import rules
from algorithms.broker.controller.draft import Draft
from algorithms.broker.metadata import PartitionRecord


def elect(draft: Draft, record: PartitionRecord, unclean: bool = False) -> PartitionRecord:
    """The partition with a leader that is up, if one may lead."""
    image = draft.image
    if record.leader in record.in_sync_replicas and image.is_active(record.leader):
        return record
    up = [name for name in record.replicas if image.is_active(name)]
    in_sync = next((name for name in up if name in record.in_sync_replicas), "")
    if in_sync:
        return msgspec.structs.replace(record, leader=in_sync)
    eligible = next((name for name in up if name in record.eligible_leader_replicas), "")
    if eligible:
        draft.explain(rules.ELECT_ELIGIBLE, partition=record.partition, leader=eligible)
        return _lead_alone(draft, record, eligible)
    if not record.in_sync_replicas and not record.eligible_leader_replicas and record.last_known_leader in up:
        draft.explain(rules.ELECT_LAST_KNOWN, partition=record.partition, leader=record.last_known_leader)
        return _lead_alone(draft, record, record.last_known_leader)
    if up and (unclean or draft.setting(record.partition.topic, "unclean_leader_election_enable")):
        draft.explain(rules.ELECT_UNCLEAN, partition=record.partition, leader=up[0])
        return msgspec.structs.replace(
            record, leader=up[0], in_sync_replicas=(up[0],), eligible_leader_replicas=(), last_known_leader=""
        )
    return msgspec.structs.replace(record, leader="")


def _lead_alone(draft: Draft, record: PartitionRecord, name: str) -> PartitionRecord:
    """Make `name` the leader. All in-sync replicas are down, so it is the only one in sync."""
    in_sync = (*(replica for replica in record.in_sync_replicas if draft.image.is_active(replica)), name)
    eligible = tuple(replica for replica in record.eligible_leader_replicas if replica != name)
    return _with_isr(draft, msgspec.structs.replace(record, leader=name, last_known_leader=""), in_sync, eligible)


def _with_isr(
    draft: Draft, record: PartitionRecord, in_sync: tuple[str, ...], eligible: tuple[str, ...]
) -> PartitionRecord:
    """Eligible replicas count only while fewer than min.insync.replicas are in sync: after that, records are committed
    without them."""
    enough = len(in_sync) >= min_in_sync(draft, record)
    return msgspec.structs.replace(
        record, in_sync_replicas=in_sync, eligible_leader_replicas=() if enough else eligible
    )


def min_in_sync(draft: Draft, record: PartitionRecord) -> int:
    """`min.insync.replicas`, but never more than there are replicas."""
    return min(int(draft.setting(record.partition.topic, "min_insync_replicas")), len(record.replicas))


def with_isr(draft: Draft, record: PartitionRecord, in_sync: tuple[str, ...]) -> PartitionRecord:
    """The partition with these replicas in sync. One that leaves while fewer than min.insync.replicas remain stays
    eligible to lead: nothing is committed without it (KIP-966)."""
    if not draft.settings.eligible_leader_replicas_enable:
        return msgspec.structs.replace(record, in_sync_replicas=in_sync)
    known = (*record.eligible_leader_replicas, *record.in_sync_replicas)
    eligible = tuple(name for name in dict.fromkeys(known) if name not in in_sync)
    return _with_isr(draft, record, in_sync, eligible)


def without(draft: Draft, record: PartitionRecord, broker: str, may_lack: bool = False) -> PartitionRecord:
    """The partition without `broker`, which is down. With `may_lack` its log may have lost its end, so it is not
    eligible either.

    Without eligible leader replicas the last in-sync replica stays in the set even while it is down: no other is known
    to have every committed record.
    """
    in_sync = tuple(name for name in record.in_sync_replicas if name != broker)
    if draft.settings.eligible_leader_replicas_enable:
        after = with_isr(draft, record, in_sync)
        if may_lack:
            eligible = tuple(name for name in after.eligible_leader_replicas if name != broker)
            after = msgspec.structs.replace(after, eligible_leader_replicas=eligible)
        if not after.in_sync_replicas and not after.eligible_leader_replicas and not after.last_known_leader:
            after = msgspec.structs.replace(after, last_known_leader=record.leader or broker)
    else:
        after = msgspec.structs.replace(record, in_sync_replicas=in_sync or record.in_sync_replicas)
    return elect(draft, after)


def broker_is_down(draft: Draft, broker: str, may_lack: bool = False) -> None:
    """Remove the broker from the in-sync replicas of every partition, and elect new leaders where it led."""
    for record in tuple(draft.image.partitions.values()):
        known = (*record.in_sync_replicas, record.leader)
        if broker in known or (may_lack and broker in record.eligible_leader_replicas):
            draft.change(record, without(draft, record, broker, may_lack))


def broker_is_up(draft: Draft) -> None:
    """Elect leaders for partitions without one, where a replica may lead now."""
    for record in tuple(draft.image.partitions.values()):
        if not record.leader:
            draft.change(record, elect(draft, record))


def forget_eligible(draft: Draft, topic: str) -> None:
    """The topic has a new min.insync.replicas, so its leaders may commit records that eligible replicas lack (KIP-966).

    A partition without a leader commits nothing, and its eligible replicas are its only way to get one.
    """
    for record in draft.image.of_topic(topic):
        if record.leader:
            draft.change(record, msgspec.structs.replace(record, eligible_leader_replicas=()))


def give_back_to_preferred(draft: Draft) -> None:
    """`auto.leader.rebalance.enable`: the first replica of each partition leads again, if it is in sync."""
    for record in tuple(draft.image.partitions.values()):
        preferred = record.replicas[0]
        may_lead = preferred in record.in_sync_replicas and draft.image.is_active(preferred)
        if may_lead and record.leader not in ("", preferred):
            draft.change(record, msgspec.structs.replace(record, leader=preferred))
