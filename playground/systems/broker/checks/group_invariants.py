"""The invariants of group coordinators (KIP-62, KIP-345, KIP-447, KIP-848).

A coordinator serves only the members of the current generation. What it confirms is committed in its log, and the next
coordinator would rebuild the same groups from there.
"""

from copy import copy
from typing import Any

from algorithms.broker.discovery import GROUP, partition_of
from algorithms.broker.errors import Error
from algorithms.broker.groups import coordinator
from algorithms.broker.groups.group import (
    COMPLETING,
    EMPTY,
    NEVER,
    PREPARING,
    STABLE,
    Group,
    Groups,
    GroupStored,
    OffsetStored,
)
from algorithms.broker.groups.offsets import fetch_offsets
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    HeartbeatRequest,
    HeartbeatResponse,
    JoinGroupRequest,
    JoinGroupResponse,
    OffsetCommitRequest,
    OffsetCommitResponse,
    OffsetFetchRequest,
    OffsetFetchResponse,
    Response,
    SyncGroupRequest,
    SyncGroupResponse,
    TxnOffsetCommitRequest,
    TxnOffsetCommitResponse,
    WriteTxnMarkersRequest,
)
from algorithms.broker.messages.consumer_group import ConsumerGroup, partitions_of
from algorithms.broker.messages.external import ExternalSyncGroupResponse
from algorithms.broker.messages.group import NO_GENERATION
from algorithms.broker.records import RecordBatch
from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.broker.transactions.markers import write_markers
from algorithms.machine import Send
from nodes.observation import Turn
from nodes.world import World
from playground.systems.broker.checks.consumer_groups import answers_heartbeat, is_committed, wrong_record
from playground.systems.broker.checks.coordinator_logs import (
    Answering,
    Broken,
    before,
    has_deleted_topics,
    last_record,
    received,
    replica_for,
)
from playground.systems.broker.checks.late_copies import spare_of
from playground.systems.broker.checks.transaction_invariants import IN_DOUBT
from playground.text import difference

ANSWERS = (
    ConsumerGroupHeartbeatResponse,
    HeartbeatResponse,
    JoinGroupResponse,
    SyncGroupResponse,
    ExternalSyncGroupResponse,
    OffsetCommitResponse,
    TxnOffsetCommitResponse,
    OffsetFetchResponse,
)
ABORTS = 3
"""How many transactions are aborted on trial."""
GROWTH = 1.3
"""A log is replayed again when it has grown by this factor, so all replays cost as much as a few of the last one."""

Commit = OffsetCommitRequest | TxnOffsetCommitRequest


class GroupInvariants:
    """Checks the group coordinators of one service."""

    def __init__(self, world: World, service: str, broken: Broken) -> None:
        self._world = world
        self._service = service
        self._broken = broken
        self._replayed: dict[TopicPartition, int] = {}
        """The end of each log when it was last replayed."""
        self._aborts = 0
        self.answering: Answering = {
            ConsumerGroupHeartbeatRequest: answers_heartbeat,
            HeartbeatRequest: _keeps,
            JoinGroupRequest: _admits,
            SyncGroupRequest: _assigns,
            OffsetCommitRequest: _confirms_offsets,
            TxnOffsetCommitRequest: _confirms_offsets,
            OffsetFetchRequest: _tells_offsets,
        }

    # ------------------------------------------------------------ new records

    def appends(self, turn: Turn, state: State, replica: Replica, batch: RecordBatch) -> None:
        """Check a new batch of the coordinator."""
        request = received(turn)
        if isinstance(request, Commit) and (group := _group(state, request.group)) is not None:
            if wrong := _wrong_commit(state, replica, group, request, batch):
                what = f"stores offsets of group {group.name} from client {request.client_id}, {wrong}"
                self._broken(turn.node, what, "KIP-447")
            if batch.is_transactional and batch.next_offset > replica.high_watermark:
                self._try_a_stable_fetch(state, group, batch)
                self._try_an_abort(state, replica, group, batch)
        for record in batch.records:
            if isinstance(now := record.value, GroupStored):
                last, _ = last_record(replica, record.key or "", batch.base_offset)
                if isinstance(last, GroupStored) and not _follows(last, now):
                    what = f"stores a new assignment for generation {now.generation} of group {now.group}"
                    self._broken(turn.node, f"{what}, but has one for generation {last.generation} already", "KIP-62")
            elif isinstance(now, ConsumerGroup):
                last, _ = last_record(replica, record.key or "", batch.base_offset)
                if wrong := wrong_record(last, now, request):
                    self._broken(turn.node, wrong, "KIP-848")

    def _try_a_stable_fetch(self, state: State, group: Group, batch: RecordBatch) -> None:
        """A partition seldom moves in the moment before a marker arrives, so its next owner's request is tried out."""
        for record in batch.records:
            if isinstance(record.value, OffsetStored):
                spare = _spare(state)
                partition = record.value.committed.partition
                fetch_offsets(spare, group, "", OffsetFetchRequest("", 0, group.name, (partition,), True))
                answers = (effect.message for effect in spare.effects if type(effect) is Send)
                if any(isinstance(response, Response) and response.error is Error.NONE for response in answers):
                    what = f"would report the offset of group {group.name} in {write_partition(partition)} as stable"
                    self._broken(state.name, f"{what}, though an open transaction may change it", "KIP-447")

    def _try_an_abort(self, state: State, replica: Replica, group: Group, batch: RecordBatch) -> None:
        """A transaction that has sent its offsets nearly always commits, so its abort is tried out a few times."""
        if self._aborts >= ABORTS or replica.high_watermark < batch.base_offset:
            return
        self._aborts += 1
        spare = spare_of(state, [replica.partition])
        who = (batch.producer_id, batch.producer_epoch + 1)
        write_markers(spare, "", WriteTxnMarkersRequest("", 0, "", NEVER, *who, False, (replica.partition,)))
        groups = spare.groups.coordinated[replica.partition]
        if groups[group.name].offsets != group.offsets:
            what = f"would apply the pending offsets of group {group.name} even if their transaction aborted"
            self._broken(state.name, what, "KIP-98")
        self._replay(spare, spare.replicas[replica.partition], groups, ", if the open transaction aborts")

    # ------------------------------------------------------------ time

    def checked(self, state: State) -> None:
        """The coordinator has just looked for sessions and phases that are over."""
        for partition, groups in state.groups.coordinated.items():
            for group in groups.values() if partition not in state.groups.read_up_to else ():
                for member in group.members.values():
                    if not member.is_waiting and member.deadline <= state.now:
                        what = f"keeps {member.client} in group {group.name}, although its session has expired"
                        self._broken(state.name, what, "KIP-62")
                    if member.revoke_by <= state.now:
                        what = f"keeps {member.client} in group {group.name}, although its rebalance timeout has passed"
                        self._broken(state.name, what, "KIP-848")

    def look(self, state: State) -> None:
        """Check that no group can get stuck, and now and then that its log says the same as the memory."""
        for partition, groups in state.groups.coordinated.items():
            replica = state.leading(partition)
            if replica is None:
                self._broken(
                    state.name,
                    f"coordinates the groups in {write_partition(partition)}, but no longer leads it",
                    "KIP-62",
                )
                continue
            for group in groups.values():
                if stuck := self._why_stuck(state, group):
                    self._broken(state.name, stuck, "KIP-62")
            end = replica.log.end_offset
            if replica.high_watermark == end > GROWTH * self._replayed.get(partition, 0):
                self._replayed[partition] = end
                self._replay(state, replica, groups)

    def _why_stuck(self, state: State, group: Group) -> str:
        if group.state in (PREPARING, COMPLETING) and group.deadline == NEVER:
            return f"has set no deadline for the rebalance of group {group.name}"
        if group.state in (COMPLETING, STABLE) and group.consumer is None and group.leader not in group.members:
            return (
                f"does not rebalance group {group.name}, although the leader of generation {group.generation} has left"
            )
        for member in group.members.values():
            if member.deadline == NEVER:
                return f"has started no session timeout for {member.client} in group {group.name}"
            if member.consumer is not None and member.consumer.revoking and member.revoke_by == NEVER:
                return f"has started no rebalance timeout for {member.client} in group {group.name}"
        is_timed = self._world.timer(state.name, self._service, "group check") is not None
        if group.next_deadline() < (state.groups.timer_at if is_timed else NEVER):
            return f"has no timer for the next deadline of group {group.name}"
        return ""

    def _replay(self, state: State, replica: Replica, groups: dict[str, Group], condition: str = "") -> None:
        """Offsets that were deleted while a commit was under way may differ, so such a log is not compared."""
        values = (record.value for batch in replica.log.batches if not batch.control for record in batch.records)
        if replica.log.purged_offset or has_deleted_topics(state) or any(value is None for value in values):
            return
        spare = _spare(state)
        spare.groups = Groups()
        coordinator.elected(spare, replica.partition, replica.leader_epoch)
        is_whole = sum(len(batch.records) for batch in replica.log.batches) == replica.log.end_offset
        for name, group in groups.items():
            rebuilt = _summary(spare.groups.coordinated[replica.partition].get(name) or Group(name))
            for what, kept in _summary(group).items():
                if kept != rebuilt[what] and _is_comparable(what, group, is_whole):
                    place, one, other = difference(kept, rebuilt[what])
                    where = f"the {what} of group {name}" + (f" at {place}" if place else "")
                    sentence = f"has {one} as {where}, but its log gives {other}{condition}"
                    self._broken(state.name, sentence, "derived values")


def _spare(state: State) -> State:
    """A copy of the broker whose effects go nowhere. It shares everything else."""
    spare = copy(state)
    spare.effects = []
    return spare


def _summary(group: Group) -> dict[str, Any]:
    members = {name: (member.instance_id, member.assignment) for name, member in group.members.items()}
    offsets = {str(partition): committed.offset for partition, committed in group.offsets.items()}
    pending_offsets = {
        f"{write_partition(partition)} of producer {producer}": commit.committed.offset
        for producer, pending in group.pending.items()
        for partition, commit in pending.items()
    }
    committers = {str(partition): committer for partition, committer in group.written_by.items()}
    return {
        "offsets": offsets,
        "pending offsets": pending_offsets,
        "last committers": committers,
        "membership": {"state": group.state, "generation": group.generation, "leader": group.leader, **members},
        "epochs and targets": group.consumer,
    }


def _is_comparable(what: str, group: Group, is_whole: bool) -> bool:
    """A rebalance is not in the log until it ends, and compaction drops the commits of aborted transactions."""
    if what == "membership":
        return group.state == STABLE and all(member.is_recorded for member in group.members.values())
    if what == "epochs and targets":
        return group.consumer is not None
    return is_whole or what != "last committers"


def _group(state: State, name: str) -> Group | None:
    partition = partition_of(state, GROUP, name)
    return state.groups.coordinated.get(partition, {}).get(name) if partition is not None else None


def _follows(last: GroupStored, now: GroupStored) -> bool:
    """Within a generation only the ids of static members change."""
    had, has = ([(member.instance_id, member.assignment) for member in group.members] for group in (last, now))
    return now.generation > last.generation or (now.generation == last.generation and had == has)


def _stranger(group: Group, request: Commit | HeartbeatRequest | SyncGroupRequest) -> str:
    """Why the sender is no member of the current generation, as a relative clause; empty if it is one."""
    if request.member_id not in group.members:
        return "which is not a member"
    if (member := group.members[request.member_id].consumer) is not None:
        is_current = request.generation == member.epoch
        return "" if is_current else f"which is in member epoch {request.generation} instead of {member.epoch}"
    if request.generation != group.generation:
        return f"which is in generation {request.generation} instead of {group.generation}"
    return ""


def _wrong_commit(state: State, replica: Replica, group: Group, request: Commit, batch: RecordBatch) -> str:
    if batch.is_transactional and replica.producers.epoch_of(batch.producer_id) > batch.producer_epoch:
        return f"whose producer epoch {batch.producer_epoch} is fenced"
    if batch.is_transactional != isinstance(request, TxnOffsetCommitRequest):
        return "but not as part of its transaction"
    if _is_overtaken(replica, batch) and not has_deleted_topics(state):
        return "and thereby overwrites a later commit of that client"
    if request.generation <= NO_GENERATION:
        is_unchecked = not state.settings.fence_old_generations
        return "" if batch.is_transactional or group.state == EMPTY or is_unchecked else "which is not a member"
    if not state.settings.fence_old_generations:
        return ""
    is_early = group.state == COMPLETING and not batch.is_transactional
    wrong = _stranger(group, request) or ("which has no assignment in this generation yet" if is_early else "")
    # The search comes last, because it passes every commit since the group's last rebalance.
    return wrong if wrong and not _has_kept_its_partitions(replica, request, batch) else ""


def _has_kept_its_partitions(replica: Replica, request: Commit, batch: RecordBatch) -> bool:
    """Whether the log shows that the member has had the batch's partitions ever since the request's epoch (KIP-1251).

    The search ends where compaction may have removed earlier records.
    """
    partitions = [
        record.value.committed.partition for record in batch.records if isinstance(record.value, OffsetStored)
    ]
    offset = batch.base_offset
    has_them = False
    while True:
        stored, end = last_record(replica, f"group {request.group}", offset)
        members = stored.members if isinstance(stored, ConsumerGroup) else ()
        member = next((member for member in members if member.member_id == request.member_id), None)
        if member is None:
            return has_them
        if not set(partitions) <= set(partitions_of(member.held)):
            return False
        if member.epoch <= request.generation:
            return has_them or member.epoch == request.generation
        offset = end - 1
        has_them = True


def _is_overtaken(replica: Replica, batch: RecordBatch) -> bool:
    """Return whether a record of the batch overwrites a later commit of the same client.

    Only a key's previous record counts, so the search ends where compaction may have removed that.
    """
    unmatched: dict[object, list[OffsetStored]] = {}
    for record in batch.records:
        if isinstance(record.value, OffsetStored):
            unmatched.setdefault(record.key, []).append(record.value)

    offset = batch.base_offset
    for earlier in before(replica, offset):
        if not unmatched or earlier.base_offset + len(earlier.records) != offset:
            return False
        offset = earlier.base_offset
        for record in earlier.records:
            commits = unmatched.pop(record.key, ())
            if commits and isinstance(record.value, OffsetStored):
                last = record.value.written_by
                if any(last[0] == now.written_by[0] and last[1] > now.written_by[1] for now in commits):
                    return True
    return False


# ---------------------------------------------------------------- answers


def _is_loading(state: State, group: str) -> str | None:
    replica = replica_for(state, GROUP, group)
    if replica and replica.leading and replica.high_watermark < replica.leading.epoch_start_offset:
        where = write_partition(replica.partition)
        return f"the state of group {group}, which it has loaded from uncommitted records of {where}"
    return None


def _keeps(turn: Turn, state: State, request: HeartbeatRequest, response: HeartbeatResponse) -> str | None:
    group = _group(state, request.group)
    if response.error is not Error.NONE or group is None:
        return None if response.error is not Error.UNKNOWN_MEMBER_ID else _is_loading(state, request.group)
    if stranger := _stranger(group, request):
        return f"that group {group.name} accepts the heartbeat of {request.member_id}, {stranger}"
    if group.state == PREPARING:
        return f"that its heartbeat has succeeded, but not that group {group.name} is rebalancing"
    if group.members[request.member_id].deadline < state.now + group.members[request.member_id].session_timeout:
        return f"that its session in group {group.name} is renewed, but has not renewed it"
    return _is_loading(state, request.group)


def _admits(turn: Turn, state: State, request: JoinGroupRequest, response: JoinGroupResponse) -> str | None:
    """A member that joins a stable group without a rebalance must be known to the next coordinator."""
    group = _group(state, request.group)
    replica = replica_for(state, GROUP, request.group)
    if response.error is not Error.NONE or group is None or replica is None or group.state != STABLE:
        return None
    if group.consumer is not None:
        is_known = is_committed(turn, replica, response, request.group, response.member_id, response.generation)
        return None if is_known else f"that it has joined group {group.name}, but that is not committed"
    records = (record.value for batch in before(replica, replica.log.end_offset) for record in batch.records)
    stored = (record for record in records if isinstance(record, GroupStored) and record.group == group.name)
    if any(member.member_id == response.member_id for record in stored for member in record.members):
        return _is_loading(state, request.group)
    return f"that it has joined group {group.name} as {response.member_id}, but has not written that member to its log"


def _assigns(turn: Turn, state: State, request: SyncGroupRequest, response: SyncGroupResponse) -> str | None:
    replica = replica_for(state, GROUP, request.group)
    if response.error is not Error.NONE or replica is None:
        return None
    stored, _ = last_record(replica, f"group {request.group}", replica.high_watermark)
    if isinstance(stored, GroupStored) and stored.generation == request.generation:
        for member in stored.members:
            is_it = member.member_id == request.member_id or "" != member.instance_id == request.instance_id
            if is_it and member.assignment == response.partitions:
                return None
    if is_committed(turn, replica, response, request.group, request.member_id, request.generation, response.partitions):
        return None
    what = f"its partitions in generation {request.generation} of group {request.group}"
    return f"{what}, but that assignment is not committed"


def _confirms_offsets(turn: Turn, state: State, request: Commit, response: Response) -> str | None:
    """A commit whose topics do not exist is answered at once, and writes nothing."""
    replica = replica_for(state, GROUP, request.group)
    is_direct = received(turn) == request
    if response.error is not Error.NONE:
        may_be_late = response.error is Error.COORDINATOR_NOT_AVAILABLE
        if not is_direct and response.error not in IN_DOUBT and not may_be_late:
            return f"that it refuses the offsets of group {request.group} ({response.error.name}), but has written them"
        return None
    is_known = any(0 < offset.topic_id == state.image.topic_id(offset.partition.topic) for offset in request.offsets)
    if replica is None or (is_direct and not is_known):
        return None
    header = request.client_id, request.correlation_id
    values = (record.value for batch in before(replica, replica.high_watermark) for record in batch.records)
    if any(isinstance(value, OffsetStored) and value.written_by == header for value in values):
        return None
    return f"that the offsets of group {request.group} are stored, but their record is not committed"


def _tells_offsets(turn: Turn, state: State, request: OffsetFetchRequest, response: OffsetFetchResponse) -> str | None:
    group = _group(state, request.group)
    if response.error is not Error.NONE or group is None:
        return None
    for partition in request.partitions:
        if partition in group.offsets and group.offsets[partition] not in response.offsets:
            where = write_partition(partition)
            return f"the offsets of group {group.name}, but leaves out the committed offset of {where}"
    return _is_loading(state, request.group)
