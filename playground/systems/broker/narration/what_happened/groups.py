"""The story of the consumer groups of a broker service."""

from collections import Counter

from algorithms.broker import rules
from algorithms.broker.groups.group import COMPLETING, EMPTY, PREPARING, STABLE, Group
from algorithms.broker.messages.consumer_group import ConsumerGroup, partitions_of
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Note, counted
from nodes.observation import Turn
from playground.health import NEVER_READ, Health, LineKind, Narrator, cites
from playground.systems.broker.lookup import brokers, client_of
from playground.systems.broker.state.deliveries import retention_limit
from playground.systems.broker.state.groups import CANNOT_REBALANCE, GroupState
from playground.systems.broker.state.service import BrokerState
from playground.text import lasting, listed, they

CUES = (
    rules.REBALANCE, rules.GENERATION, rules.STABLE_GROUP, rules.EMPTY_GROUP, rules.COORDINATE,
    rules.GROUP_EPOCH, rules.MEMBER_SESSION, rules.NOT_REVOKED, rules.TARGET, rules.RELEASE, rules.RECONCILED,
    rules.RETENTION,
)  # fmt: skip

COOPERATIVE = "cooperative_sticky"


class GroupAccount:
    """What the story has said of one group."""

    def __init__(self, coordinator: str) -> None:
        self.coordinator = coordinator
        self.epoch = -1
        """The leader epoch in which the coordinator has read the group from its log."""
        self.members: dict[str, int] = {}
        """By client: when its session ends, on the coordinator's clock."""
        self.lives: Counter[str] = Counter()
        """By client: how often it is a member. One that has restarted is two, until its old session ends."""
        self.absent: list[str] = []
        self.owners: list[str] = []
        """The ids of the members that had partitions in the stable group, until they leave or give them up."""
        self.generation = 0
        """The last one that was stable."""
        self.target = 0
        """With the consumer protocol: the last assignment epoch, and what each client had yet to give up."""
        self.revoking: dict[str, tuple[TopicPartition, ...]] = {}
        self.is_behind = self.cannot_rebalance = False
        self.is_overtaken = False
        """Whether retention has deleted records that it had not read, and it has not moved past them yet."""
        self.skipped: Counter[str] = Counter()
        """By cause: the records that the group has skipped."""
        self.skipped_when_behind = 0
        """How many it had skipped when it last fell behind."""


class GroupNarrator:
    """The part of a `BrokerNarrator` that follows the groups."""

    def __init__(self, narrator: Narrator) -> None:
        self._narrator = narrator
        self._say = narrator.say
        self._known: dict[str, GroupAccount] = {}

    def is_ready(self, state: BrokerState) -> bool:
        """Whether every consumer has its partitions, and the story has said so."""
        told = [name for name, known in self._known.items() if known.generation]
        return all(word == "stable" and group in told for word, group in state.consumers.values())

    def narrate(self, state: BrokerState, turn: Turn | None) -> None:
        for group_state in state.groups.values():
            group = group_state.group
            coordinator = group_state.coordinator
            if not state.servers.runs(coordinator):
                continue  # Nobody hears of what it decides.
            is_new = group.name not in self._known
            known = self._known.setdefault(group.name, GroupAccount(coordinator))
            if is_new and turn is not None and cites(turn, rules.COORDINATE) and group.state == STABLE:
                known.generation = group.generation  # It was stable before the story began.
            if known.coordinator != coordinator and group.members:
                self._say(f'{coordinator} takes over as the coordinator of "{group.name}".', (coordinator,))
            if known.epoch != group_state.home.leader_epoch:
                # It has them from its log, so nobody has joined or left.
                known.members = _sessions(group)
                known.lives = Counter(group_state.members)
            known.coordinator = coordinator
            known.epoch = group_state.home.leader_epoch
            skipped = self._skipped_by(group.name)
            self._tell_lag(state, group_state, known, skipped.total())
            self._tell_deleted(state, group_state, known, turn)
            self._tell_skipped(group_state, known, skipped)
            self._tell_absent(state, group, known)
            self._tell_members(state, group, known, turn)
            if group.consumer is not None:
                self._tell_moves(state, group.consumer, known)
            if group_state.cannot_rebalance and not known.cannot_rebalance:
                self._say(CANNOT_REBALANCE.format(group.name), (coordinator,), Health.DEGRADED, is_outcome=True)
            known.cannot_rebalance = group_state.cannot_rebalance
            if not group_state.cannot_rebalance:
                self._tell_assignment(state, group, known)

    def _skipped_by(self, group: str) -> Counter[str]:
        """Count the records that a group has skipped, by cause."""
        skipped: Counter[str] = Counter()
        for anomaly in self._narrator.anomalies:
            if (anomaly.group, anomaly.kind) == (group, NEVER_READ):
                skipped[anomaly.cause] += anomaly.records
        return skipped

    def _tell_deleted(self, state: BrokerState, group: GroupState, known: GroupAccount, turn: Turn | None) -> None:
        """Report when retention starts to delete unread records. A stopped group skips them only much later."""
        is_retention = turn is not None and cites(turn, rules.RETENTION)
        if not (is_retention or known.is_overtaken):
            return
        overtaken = [partition for partition, at in group.positions.items() if at < state.ends[partition][0]]
        if known.is_overtaken or turn is None:
            known.is_overtaken = bool(overtaken)
            return

        notes = (effect for effect in turn.effects if type(effect) is Note and effect.rule == rules.RETENTION.id)
        if note := next((note for note in notes if note.words and note.words.values["partition"] in overtaken), None):
            known.is_overtaken = True
            limit = retention_limit(brokers(state.servers.world, turn.service)[turn.node], note)
            text = f'Retention is deleting records that the group "{group.name}" has not read ({limit}).'
            self._say(text, (turn.node,), Health.DEGRADED)

    def _tell_skipped(self, group: GroupState, known: GroupAccount, skipped: Counter[str]) -> None:
        for cause, count in (skipped - known.skipped).items():
            records = counted(count, "more record" if known.skipped else "record")
            text = f'The group "{group.name}" skips {records}: {cause}.'
            self._say(text, group.members, Health.DOWN, is_outcome=not known.skipped)
        known.skipped |= skipped

    def _tell_lag(self, state: BrokerState, group: GroupState, known: GroupAccount, skipped_so_far: int) -> None:
        if group.group.state != STABLE or group.absent or group.is_behind == known.is_behind or state.leaderless():
            return
        known.is_behind = not known.is_behind
        if known.is_behind:
            known.skipped_when_behind = skipped_so_far
            text = f'The group "{group.name}" is {counted(group.lag, "record")} behind.'
            text += f" {group.why_blocked(state.shard_leaders, state.names)}"
            self._say(text.rstrip(), group.members, Health.DEGRADED)
        elif (skipped := skipped_so_far - known.skipped_when_behind) > 0:
            text = f'The group "{group.name}" is no longer behind, but it has skipped {counted(skipped, "record")}.'
            self._say(text, group.members, Health.DEGRADED)
        elif all(at >= state.ends[key][0] for key, at in group.positions.items()):  # Deletion lowers the lag too.
            how = f"nearly caught up: its lag is {group.lag}" if group.lag else "caught up"
            self._say(f'The group "{group.name}" has {how}.', group.members)

    def _tell_absent(self, state: BrokerState, group: Group, known: GroupAccount) -> None:
        absent = state.groups[group.name].absent if known.coordinator not in state.gone else []
        if new := [name for name in absent if name not in known.absent]:
            theirs = [key for member in group.members.values() if member.client in new for key in member.assignment]
            share = f", with {state.names(theirs)}" if theirs and group.state == STABLE else ""
            text = f'{state.servers.absence(new)}, but still in the group "{group.name}"{share}.'
            self._say(text, new, Health.DEGRADED, is_stage=True)
        known.absent = absent

    def _tell_members(self, state: BrokerState, group: Group, known: GroupAccount, turn: Turn | None) -> None:
        members = _sessions(group)
        lives = Counter(member.client for member in group.members.values())
        joined = sorted(lives - known.lives)
        known.lives = lives
        left = [name for name in known.members if name not in members]
        # A session that ends during a rebalance leaves no note.
        silent = [name for name in left if known.members[name] <= state.states[known.coordinator].now]
        known.members = members
        by = (known.coordinator,)
        then = "is empty" if group.state == EMPTY else "rebalances"
        kind = LineKind.OTHER if group.state == EMPTY else LineKind.REBALANCING
        if left and turn and (cites(turn, rules.NOT_REVOKED) or cites(turn, rules.NOT_JOINED)):
            clock = state.servers.by_clock(known.coordinator, "the coordinator's")
            why = f"{they(left, 'has', 'have')} missed the rebalance timeout{clock}"
            text = f'{why}, so the group "{group.name}" {then}.'
            self._say(text, (*by, *left), Health.DEGRADED, kind=kind, subjects=left, is_stage=True)
        elif silent:
            why = f"times out waiting for {listed(silent)}{state.servers.by_clock(known.coordinator)}"
            text = f'The coordinator {why}, so the group "{group.name}" {then}.'
            self._say(text, (*by, *left), Health.DEGRADED, kind=kind, subjects=left, is_stage=True)
        elif left and joined and group.state == STABLE:  # They have the same group.instance.id.
            text = f'{they(joined, "replaces", "replace")} {listed(left)} in the group "{group.name}".'
            self._say(text, (*by, *joined, *left), Health.DEGRADED, is_outcome=True)
        elif left:
            text = f'{they(left, "leaves", "leave")} the group "{group.name}", which {then}.'
            self._say(text, (*by, *left), Health.DEGRADED, kind=kind, subjects=left, is_stage=True)
        elif joined and known.generation and group.state != STABLE:
            text = f'{they(joined, "joins", "join")} the group "{group.name}", which rebalances.'
            self._say(text, (*by, *joined), Health.DEGRADED, kind=kind, subjects=joined, is_stage=True)

    def _tell_moves(self, state: BrokerState, group: ConsumerGroup, known: GroupAccount) -> None:
        """The coordinator's plan, and each member that makes way for it."""
        by = (known.coordinator,)
        if group.assignment_epoch > known.target and known.generation:
            moving = {member.client: [it for it in member.target if it not in member.held] for member in group.members}
            if takers := sorted(name for name, partitions in moving.items() if partitions):
                names = state.names(sorted(it.partition for partitions in moving.values() for it in partitions))
                self._say(f"{known.coordinator} plans to move {names} to {listed(takers, 3)}.", (*by, *takers))
        known.target = group.assignment_epoch
        before = known.revoking
        known.revoking = {member.client: partitions_of(member.revoking) for member in group.members}
        for member in group.members:
            if (gone := before.get(member.client)) and gone != known.revoking[member.client]:
                rest = " and keeps the rest" if member.assigned else ""
                self._say(f"{member.client} has released {state.names(gone)}{rest}.", (*by, member.client))

    def _tell_assignment(self, state: BrokerState, group: Group, known: GroupAccount) -> None:
        by = (known.coordinator,)
        known.owners = [member_id for member_id in known.owners if member_id in group.members]
        if group.state == STABLE:
            known.owners = [member.member_id for member in group.members.values() if member.assignment]
        elif group.state in (PREPARING, COMPLETING) and (owners := _given_up(state, group, known.owners)):
            known.owners = []
            pause = _pause(state, owners)
            text = f"{they(owners, 'has', 'have')} released all partitions (an eager rebalance){pause}."
            # A pause gives time to read it, so only a presentation stops for it.
            self._say(text, (*by, *owners), Health.DEGRADED, is_outcome=not pause, is_stage=True)
        is_new = group.state == STABLE and group.generation > known.generation
        if is_new and self._is_about_to_read(state, state.groups[group.name]):
            self._narrator.is_expecting = not known.absent
        elif is_new:
            known.generation = group.generation
            text, kind = _assignment(state, group)
            self._say(text, (*by, *known.members), is_outcome=True, kind=kind, subjects=list(known.members))

    def _is_about_to_read(self, state: BrokerState, group: GroupState) -> bool:
        """Whether it is a moment too early to say who reads what."""
        if group.is_sending_assignments:
            return True
        return self._narrator.awaits_holders and group.is_finding_offsets and not state.blocked()


def _given_up(state: BrokerState, group: Group, ids: list[str]) -> list[str]:
    """The members that have dropped their partitions to join again; none while another one may still read."""
    servers = state.servers
    called = state.groups[group.name].display_name
    owners = [
        member for member in group.members.values() if member.member_id in ids and called(member) == member.client
    ]
    awaited = [member.client for member in owners if group.state == PREPARING and member.joining is None]
    clients = {name: client_of(state.world, name, state.service) for name in awaited}
    late = [name for name, client in clients.items() if client is None or client.view().consumed]
    if group.protocol == COOPERATIVE or any(servers.reached(name, servers.names) for name in late):
        return []
    return sorted({member.client for member in owners} - {*late})


def _pause(state: BrokerState, names: list[str]) -> str:
    """What keeps these consumers from joining again at once; empty if nothing does."""
    clients = (client_of(state.world, name, state.service) for name in names)
    pause = max((client.session.settings.revoke_time for client in clients if client is not None), default=0)
    return f", and need{'' if names[1:] else 's'} {lasting(pause)} to clean up and rejoin" if pause else ""


def _sessions(group: Group) -> dict[str, int]:
    return dict(sorted((member.client, member.deadline) for member in group.members.values()))


def _assignment(state: BrokerState, group: Group) -> tuple[str, LineKind]:
    """A cooperative rebalance takes two generations. In the first, the partitions that change hands have no reader."""
    topics = {topic: None for member in group.members.values() for topic in member.subscription(group.protocol).topics}
    assigned = group.assigned()
    revoked = [
        record.partition
        for topic in topics
        for record in state.image.of_topic(topic)
        if record.partition not in assigned
    ]
    if revoked and group.protocol == COOPERATIVE:
        return f'The members of "{group.name}" release only {state.names(revoked)} and keep the rest.', LineKind.OTHER
    return f'The group "{group.name}" is stable: {_shares(state, group)}.', LineKind.REBALANCED


def _shares(state: BrokerState, group: Group) -> str:
    """Who reads what; only counts if that would not fit into a line."""
    known = state.groups[group.name]
    members = sorted(group.members.values(), key=lambda member: member.client)
    verb = "get" if known.absent or known.former else "read"  # A member can go between joining and its share.
    shares = [
        f"{known.display_name(member)} {verb}s {state.names(member.assignment) or 'nothing'}" for member in members
    ]
    if len(text := "; ".join(shares)) <= 60 and " partitions" not in text:
        return text
    busy = sum(bool(member.assignment) for member in members)
    readers = f"one consumer {verb}s" if busy == 1 else f"{busy} consumers {verb}"
    idle = f", and {len(members) - busy} {'is' if len(members) == busy + 1 else 'are'} idle" if members[busy:] else ""
    old = f", including {listed(known.former, 2)}" if known.former else ""
    return f"{readers} {counted(len(group.assigned()), 'partition')}{idle}{old}"
