"""The steps of a consumer group's rebalance, in the classic protocol and in the consumer protocol (KIP-848)."""

from algorithms.broker import rules
from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.errors import Error
from algorithms.broker.groups.group import PREPARING, Group
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    HeartbeatRequest,
    HeartbeatResponse,
    JoinGroupRequest,
    JoinGroupResponse,
    OffsetCommitResponse,
    OffsetFetchRequest,
    OffsetFetchResponse,
    SyncGroupRequest,
    SyncGroupResponse,
)
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Note, Received, Record, Rule
from nodes.observation import Turn
from nodes.world import World
from playground.system_api import SparingReaction, Tone, notes, rule_of, sends, shown, values
from playground.systems.broker import lookup
from playground.systems.broker.narration.fault_walkthrough.wording import several, worded
from playground.systems.broker.narration.record_copies import format_partition
from playground.text import listed

_EPOCH = ", so coordinator @ raises the epoch of group {group} to {epoch}."
SENTENCES: dict[Rule | None, str] = {
    rules.COORDINATE: "@ now leads {partition}, so it becomes the coordinator of the groups stored there: {groups}.",
    rules.NOT_JOINED: "{client} has sent no JoinGroup within the rebalance timeout, so coordinator @ removes it.",
    rules.EMPTY_GROUP: "No member is left, so coordinator @ marks group {group} as empty.",
    rules.STATIC_RETURN: 'The static member "{instance}" sends JoinGroup, so coordinator @ gives it its old place.',
    rules.LOST_MEMBERSHIP: "@ learns that its membership is over ({error}), so it drops its partitions.",
    rules.REVOKE: "@'s new assignment lacks {partitions}, so it stops reading there.",
    rules.GROUP_EPOCH: "{client} joins with a ConsumerGroupHeartbeat" + _EPOCH,
    rules.EPOCH_AFTER_LEAVE: "{client} says that it leaves" + _EPOCH,
    rules.MEMBER_SESSION: "The session of {client} has expired without a heartbeat" + _EPOCH,
    rules.TARGET: "Epoch {epoch} needs a new target assignment, so coordinator @ computes it ({protocol} assignor).",
    rules.REVOKE_FIRST: "The target takes {partitions} from {client}, so @ responds to its heartbeat with the rest.",
    rules.GIVE_UP: "@ has stopped reading {partitions}, as it was told, and confirms that with a heartbeat.",
    rules.ASSIGN_FREE: "No other member owns {partitions}, so @ lets {client} read there, in a heartbeat response.",
    rules.RECONCILED: "Every member has reached its target for epoch {epoch}, so group {group} is stable.",
}  # fmt: skip
"""The notes that are a step as they stand, in words that give the reason and the message."""

TOLD_AS_NOTED = (
    rules.STATIC_WAIT, rules.STATIC_AWAY, rules.STATIC_BACK, rules.REPLACED_MEMBER, rules.POLL_LIMIT, rules.CONVERT,
    rules.PARTITIONS_CHANGED, rules.EPOCH_AFTER_REMOVAL, rules.EPOCH_AFTER_SUBSCRIBING, rules.EPOCH_AFTER_TOPICS,
    rules.NOT_REVOKED, rules.FENCE_MEMBER, rules.NO_ENTRY,
)  # fmt: skip

ONE_FOR_ALL = (rules.REVOKE, rules.REVOKE_FIRST, rules.GIVE_UP, rules.ASSIGN_FREE)
"""What each member goes through. The first one stands for the others."""

FENCING = (Error.UNKNOWN_MEMBER_ID, Error.ILLEGAL_GENERATION, Error.FENCED_INSTANCE_ID)
MOST_SHARES = 3
MOST_ROUNDS = 4
"""The most rebalances of a group that are told after one action. A slow member can cause them without end."""


class RebalanceSteps:
    """Tells each step once in a round, which lasts until the group is stable. A rebalance that fails is repeated."""

    def __init__(self, walk: SparingReaction) -> None:
        self._walk = walk
        self._trail = walk.trail
        self._rounds: dict[str, int] = {}
        """By group: how often it has become stable since the last action."""
        self._owners: dict[str, dict[TopicPartition, str]] = {}
        """By group and partition: its owner when the group was last stable."""
        self._moved: dict[str, list[TopicPartition]] = {}
        """By group: the partitions that have got another owner then."""
        self._asked: dict[tuple[str, int], OffsetFetchRequest] = {}
        """By client and correlation id."""
        self.addressed: dict[str, str] = {}
        """By client: the broker to which it has last sent a heartbeat or a JoinGroup."""

    @property
    def _where(self) -> tuple[World, str]:
        return self._trail.world, self._trail.service

    def begin_anew(self) -> None:
        """Start from how things stand at an action. The walk may have been over, and have missed what came before."""
        self._rounds.clear()
        self.addressed.clear()
        self._owners |= {name: _owners(group) for name, group in lookup.groups(*self._where).items()}

    def _is_first(self, group: str, *subject: object) -> bool:
        number = self._rounds.get(group, 0)
        return number < MOST_ROUNDS and self._trail.is_first(group, number, *subject)

    def _tell_note(self, turn: Turn, group: str, note: Note, carrier: type[Record]) -> None:
        rule = rule_of(note)
        client = values(note).get("client", turn.node)
        is_told = rule in SENTENCES or rule in TOLD_AS_NOTED
        if is_told and self._is_first(group, rule, "" if rule in ONE_FOR_ALL else client, values(note).get("epoch")):
            sent = sends(turn, carrier) if rule in ONE_FOR_ALL else ()
            text = worded(note, turn.node, SENTENCES.get(rule, ""))
            tone: Tone = "good" if rule == rules.RECONCILED else "plain"
            self._walk.tell(text, turn.node, client, sent=sent, tone=tone, rule=note.rule)

    # ------------------------------------------------------------ the coordinator

    def take_coordinator(self, turn: Turn) -> None:
        """Take a broker's turn."""
        for note in notes(turn):
            rule = rule_of(note)
            name = values(note).get("group", "")
            group = self._group_at(turn.node, name)
            if rule == rules.COORDINATE:
                self._tell_note(turn, "", note, Record)
            elif group is None:
                continue
            elif rule == rules.REBALANCE:
                self._tell_cause(turn, group, note)
            elif rule == rules.GENERATION:
                self._tell_generation(turn, group, note)
            elif rule == rules.STABLE_GROUP:
                self._tell_stable(turn, group, note)
            elif rule in (rules.REFUSE_COMMIT, rules.STALE_COMMIT):
                self._tell_refusal(turn, note)
            else:
                self._tell_note(turn, name, note, ConsumerGroupHeartbeatResponse)
            if group is not None and rule in (rules.STABLE_GROUP, rules.RECONCILED):
                self._end_round(group)
        if type(turn.event) is Received:
            self._tell_call(turn, turn.event)

    def _group_at(self, node: str, name: str) -> Group | None:
        """The group, if this broker coordinates it. What a replaced coordinator still does has no effect."""
        found = lookup.group_and_coordinator(*self._where, name) if name else None
        return found[0] if found is not None and found[1] == node else None

    def _end_round(self, group: Group) -> None:
        before = self._owners.get(group.name, {})
        self._owners[group.name] = _owners(group)
        self._moved[group.name] = [key for key, name in self._owners[group.name].items() if before.get(key) != name]
        self._rounds[group.name] = self._rounds.get(group.name, 0) + 1

    def _tell_cause(self, turn: Turn, group: Group, note: Note) -> None:
        reason = values(note)["reason"]
        node = turn.node
        client = reason.values["client"]
        start = f"starts a rebalance of group {shown(group.name)}"
        request = turn.event.message if type(turn.event) is Received else None
        is_again = isinstance(request, JoinGroupRequest) and bool(request.member_id)
        again = " again" if is_again else ""
        texts = {
            rules.MEMBER_JOINS: f"{client} sends JoinGroup{again}, so coordinator {node} {start}.",
            rules.MEMBER_LEAVES: f"{client} sends LeaveGroup, so coordinator {node} {start}.",
            rules.MEMBER_EXPIRED: f"Coordinator {node} has had no Heartbeat from {client} for a whole session, so it "
            f"removes {client}, and {start}.",
            rules.MEMBER_NOT_SYNCED: f"{client} has sent no SyncGroup in time, so coordinator {node} removes it, and "
            f"{start}.",
        }
        if self._is_first(group.name, "cause", "" if is_again else (reason.rule, client)):
            self._walk.tell(texts[reason.rule], node, client, tone="waiting", rule=note.rule)

    def _tell_call(self, turn: Turn, event: Received) -> None:
        for target, response in sends(turn, HeartbeatResponse):
            name = getattr(event.message, "group", "")
            is_call = response.error is Error.REBALANCE_IN_PROGRESS and self._group_at(turn.node, name)
            if is_call and self._is_first(name, "call"):
                text = (
                    f"Every member must join again, so {turn.node} responds to {target}'s Heartbeat with "
                    "REBALANCE_IN_PROGRESS."
                )
                self._walk.tell(text, turn.node, sent=[(target, response)])

    def _tell_generation(self, turn: Turn, group: Group, note: Note) -> None:
        clients = values(note)["clients"]
        leader = group.members.get(group.leader)
        answers = [
            (target, response) for target, response in sends(turn, JoinGroupResponse) if response.error is Error.NONE
        ]
        if leader is not None and self._is_first(group.name, "generation", clients):
            joined = sorted(target for target, _ in answers)
            text = (
                f"{turn.node} has the JoinGroup of {listed(joined, 6)}, and waits for no other, so it starts "
                f"generation {values(note)['generation']}, with {leader.client} as group {shown(group.name)}'s leader."
            )
            self._walk.tell(text, turn.node, sent=answers, rule=note.rule)

    def _tell_stable(self, turn: Turn, group: Group, note: Note) -> None:
        if self._is_first(group.name, "stable"):
            text = (
                f"{turn.node} has stored the assignment of generation {group.generation}, so it responds to each "
                "SyncGroup with that member's partitions."
            )
            self._walk.tell(text, turn.node, sent=sends(turn, SyncGroupResponse), tone="good", rule=note.rule)

    def _tell_refusal(self, turn: Turn, note: Note) -> None:
        given = values(note)
        client = given["client"]
        error = given["error"]
        if error in FENCING and self._is_first(given["group"], "refused", client):
            number = f"{'generation' if note.rule == rules.REFUSE_COMMIT.id else 'epoch'} {given['generation']}"
            text = f"{client}'s OffsetCommit is from {number}, and its membership is over, so {turn.node} rejects it"
            if error is Error.ILLEGAL_GENERATION:
                text = f"{client}'s OffsetCommit is from {number}, which is over, so {turn.node} rejects it"
            sent = sends(turn, OffsetCommitResponse)
            self._walk.tell(f"{text} ({error.name}).", turn.node, sent=sent, tone="waiting", rule=note.rule)

    # ------------------------------------------------------------ the members

    def take_member(self, turn: Turn, client: BrokerClient) -> None:
        """Take a client's turn."""
        for note in notes(turn):
            self._tell_note(turn, values(note).get("group", client.consumer.group), note, ConsumerGroupHeartbeatRequest)
        for target, request in sends(turn, Record):
            if isinstance(request, JoinGroupRequest | HeartbeatRequest | ConsumerGroupHeartbeatRequest):
                self._tell_other_coordinator(turn.node, request.group, target, request)
            if isinstance(request, JoinGroupRequest):
                self._tell_rejoin(turn.node, client, target, request)
            elif isinstance(request, SyncGroupRequest) and request.assignments:
                self._tell_assignment(turn.node, target, request)
            elif isinstance(request, OffsetFetchRequest):
                self._asked[turn.node, request.correlation_id] = request
        if type(turn.event) is Received and isinstance(response := turn.event.message, OffsetFetchResponse):
            self._tell_offset(turn.node, client, response)

    def _tell_other_coordinator(self, node: str, group: str, target: str, request: Record) -> None:
        before = self.addressed.get(node, target)
        self.addressed[node] = target
        if before != target and self._trail.is_first("found", target):
            text = (
                f"FindCoordinator names {target} for group {shown(group)}, so {node} turns to it instead of {before}."
            )
            self._walk.tell(text, node, sent=[(target, request)])

    def _tell_rejoin(self, node: str, client: BrokerClient, target: str, request: JoinGroupRequest) -> None:
        group = lookup.groups(*self._where).get(request.group)
        member = group.members.get(request.member_id) if group is not None and group.state == PREPARING else None
        if member is None or not member.assignment or not self._is_first(request.group, "rejoin"):
            return
        if client.session.settings.partition_assignment_strategy == "cooperative_sticky":
            text = f"The rebalance is cooperative, so {node} keeps its partitions while it sends JoinGroup again."
        else:
            text = f"The rebalance is eager, so {node} has given up {several(member.assignment)}, and sends JoinGroup."
        self._walk.tell(text, node, sent=[(target, request)])

    def _tell_assignment(self, node: str, target: str, request: SyncGroupRequest) -> None:
        group = lookup.groups(*self._where).get(request.group)
        if group is None or any(assignment.member_id not in group.members for assignment in request.assignments):
            return  # It is out of date, and will be refused.
        shares = sorted(
            (group.members[assignment.member_id].client, assignment.partitions) for assignment in request.assignments
        )
        if self._is_first(request.group, "assignment", *(name for name, _ in shares)):
            parts = [f"{name} gets {several(partitions)}" for name, partitions in shares]
            text = f"As the group's leader, {node} assigns the partitions in its SyncGroup: {_joined(parts)}."
            self._walk.tell(text, node, sent=[(target, request)])

    def _tell_offset(self, node: str, client: BrokerClient, response: OffsetFetchResponse) -> None:
        request = self._asked.pop((node, response.correlation_id), None)
        if request is None or response.error is not Error.NONE:
            return
        held = {entry.partition for entry in client.consumer.consumed_view()}
        moved = [
            partition
            for partition in self._moved.get(request.group, ())
            if partition in request.partitions and partition in held
        ]
        if not moved:
            return
        self._moved[request.group] = []
        offset = next((commit.offset for commit in response.offsets if commit.partition == moved[0]), None)
        if offset is None:
            policy = client.session.settings.auto_offset_reset
            found = f"no committed offset, so auto.offset.reset={policy} decides where it starts"
        else:
            found = f"that the group has committed offset {offset}, so it resumes from there"
        if self._is_first(request.group, "offset"):
            self._walk.tell(
                f"{node} takes over {format_partition(moved[0])}, and its OffsetFetch finds {found}.", node, tone="good"
            )


def _owners(group: Group) -> dict[TopicPartition, str]:
    return {partition: member.client for member in group.members.values() for partition in member.assignment}


def _joined(parts: list[str]) -> str:
    """Semicolons, since a part has commas of its own."""
    text = "; ".join(parts[:MOST_SHARES])
    if len(parts) > MOST_SHARES:
        text += "; and so on"
    return text
