"""The controller's steps in a fail-over: its own election, missed heartbeats, fencing, and new leaders (KIP-631).

A controller notes a decision when it proposes it, and one without a majority never commits it. So decisions are read
from the committed metadata instead.
"""

from collections.abc import Callable, Sequence

from algorithms.broker import rules
from algorithms.broker.image import Image, RegisteredBroker
from algorithms.broker.messages import MetadataQuorum
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Rule, TimerFired, counted
from algorithms.raft import rules as raft
from nodes.observation import Turn
from playground.system_api import SparingReaction, notes, sends, values
from playground.systems.broker import lookup
from playground.systems.broker.narration.fault_walkthrough.replicas import ReplicaSteps
from playground.systems.broker.narration.fault_walkthrough.waiting import controller_with_majority, overdue
from playground.systems.broker.narration.fault_walkthrough.wording import several, users_first
from playground.systems.broker.narration.record_copies import format_partition
from playground.text import lasting, listed, they

ELECTIONS = {
    rules.ELECT: "The controller picks a new leader from the ISR, which has every committed record: {choices}.",
    rules.ELECT_FOR_OFFLINE: "A replica in the ISR can lead again, so the controller makes it the leader: {choices}.",
    rules.ELECT_ELIGIBLE: "No replica in the ISR can lead, so the controller picks an eligible leader (ELR): "
    "{choices}.",
    rules.ELECT_LAST_KNOWN: "No replica is in sync or eligible, so the controller picks the last leader: {choices}.",
    rules.ELECT_UNCLEAN: "No replica in the ISR can lead, so an unclean election picks a leader that may lack records: "
    "{choices}.",
    rules.OFFLINE: "No replica in the ISR can lead, so the controller leaves {partitions} without a leader.",
    None: "The preferred leader is in the ISR, so the controller returns leadership to it: {choices}.",
}
"""By the rule of the election; None for a leader that could have stayed."""


class ControllerSteps:
    """Tells each committed decision once, for all partitions together."""

    def __init__(self, walk: SparingReaction, replicas: ReplicaSteps) -> None:
        self._walk = walk
        self._trail = walk.trail
        self._replicas = replicas
        self._image = Image()
        self._is_current = False
        """Whether `_image` is up to date. Brokers that have all restarted apply their whole history again."""
        self._elections: dict[tuple[TopicPartition, str], Rule] = {}
        """By partition and leader: the rule of the last proposal to elect it from outside the ISR."""

    def begin_anew(self) -> None:
        """What was decided before an action is no news, even if the walk was over then and has not told it."""
        world = self._trail.world
        service = self._trail.service
        newest = lookup.newest_image(world, service)
        if newest is not None and newest.offset > self._image.offset:
            self._image = newest.copy()
        self._is_current = bool(lookup.controllers(world, service))

    def take(self, turn: Turn, state: State) -> None:
        self._tell_own_election(turn, state)
        if turn.event == TimerFired("controller") and state.active.epoch:
            self._tell_silence(state)
        for note in notes(turn, rules.ELECT_ELIGIBLE, rules.ELECT_LAST_KNOWN, rules.ELECT_UNCLEAN):
            assert note.words is not None, "It cites a rule."
            self._elections[values(note)["partition"], values(note)["leader"]] = note.words.rule
        if state.image.offset > self._image.offset:
            before = self._image
            self._image = state.image.copy()
            if self._is_current:
                fenced = self._tell_brokers(state, before)
                self._tell_leaders(state, before, fenced)
                self._replicas.take_metadata(state, before)
        self._is_current |= bool(state.active.epoch)

    def _tell_own_election(self, turn: Turn, state: State) -> None:
        node = state.name
        walk = self._walk
        has_timed_out = type(turn.event) is TimerFired
        if has_timed_out and any(notes(turn, raft.PRE_VOTE, raft.CAMPAIGN)):
            votes = list(sends(turn, MetadataQuorum))
            if votes and controller_with_majority(self._trail) is None and self._trail.is_first("campaign"):
                text = f"{node} hears from no active controller, so it asks the other metadata log voters for votes."
                walk.tell(text, node, sent=votes, tone="waiting")
        if has_timed_out and any(notes(turn, rules.RESIGN)) and self._trail.is_first("resign", node):
            text = f"{node} no longer hears from a majority of the voters, so it steps down as the active controller."
            walk.tell(text, node, tone="waiting", rule=rules.RESIGN.id)
        for note in notes(turn, rules.ACTIVATE):
            if self._trail.is_first("active", node):
                text = (
                    f"A majority has voted for {node} (Raft), so it is the active controller of epoch "
                    f"{values(note)['epoch']}, and restarts every broker's session."
                )
                walk.tell(text, node, rule=note.rule)

    def _tell_silence(self, state: State) -> None:
        silences = overdue(state)
        timeout = state.settings.broker_session_timeout
        if timeout // 2 < max(silences.values(), default=0) <= timeout and self._trail.is_first("silence", state.name):
            silence = self._walk.timeout(state.name, min(silences.values()))
            text = (
                f"Controller {state.name} has had no BrokerHeartbeat from {listed(sorted(silences))} for {silence}, "
                f"but waits, since a session lasts {lasting(timeout)}."
            )
            self._walk.tell(text, state.name, *silences, tone="waiting")

    # ------------------------------------------------------------ brokers

    def _tell_brokers(self, state: State, before: Image) -> list[str]:
        """Returns the brokers whose fencing it has told."""
        fenced = []
        for name, now in self._image.brokers.items():
            old = before.brokers.get(name)
            if old is None or old.broker_epoch != now.broker_epoch:
                self._gather(rules.REGISTER, name, _registered, lambda own, known: own.incarnation == known.incarnation)
            elif now.is_shutting_down and not old.is_shutting_down:
                text = f"{name} asks in its BrokerHeartbeat to shut down, so the controller moves its work to others."
                self._walk.tell(text, name, state.name, rule=rules.MOVE_LEADERSHIPS.id)
            elif now.is_fenced and old.is_active and self._trail.is_first("fenced", name):
                fenced.append(name)
            elif old.is_fenced and not now.is_fenced:
                self._gather(rules.UNFENCE, name, _unfenced, lambda _, known: not known.is_fenced)
        if fenced:
            self._tell_fencing(state, before, sorted(fenced))
        return fenced

    def _gather(
        self,
        rule: Rule,
        name: str,
        sentence: Callable[[Sequence[str]], str],
        is_done: Callable[[State, RegisteredBroker], bool],
    ) -> None:
        """One step for all brokers that come back together."""

        def is_complete() -> bool:
            states = lookup.brokers(self._trail.world, self._trail.service)
            known = self._image.brokers
            near = [
                broker for broker in states.values() if broker.is_broker and self._trail.can_talk(name, broker.name)
            ]
            return all(broker.name in known and is_done(broker, known[broker.name]) for broker in near)

        if self._trail.is_first(rule, name):
            self._trail.gather(rule, name, sentence, is_complete, rule=rule.id)

    def _tell_fencing(self, state: State, before: Image, fenced: list[str]) -> None:
        shrunk = sum(
            any(name in old.in_sync_replicas and name not in now.in_sync_replicas for name in fenced)
            for old, now in lookup.changed_partitions(before, self._image)
        )
        them = "them" if fenced[1:] else "it"
        timeout = state.settings.broker_session_timeout
        text = (
            f"No BrokerHeartbeat has come from {listed(fenced)} for {self._walk.timeout(state.name, timeout)}, "
            f"so the controller fences {them}"
        )
        if shrunk:
            text += f", and takes {them} out of the in-sync replicas (ISR) of {counted(shrunk, 'partition')}"
        self._walk.tell(f"{text}.{self._why_silent(fenced)}", state.name, *fenced, tone="waiting", rule=rules.FENCE.id)

    def _why_silent(self, names: Sequence[str]) -> str:
        """A broker with a full disk runs and has its links, so its silence needs a reason."""
        full = [name for name in names if self._trail.is_working(name) and self._trail.world.node(name).disk.full]
        return f" {they(full, 'is', 'are')} silent because of a full disk." if full else ""

    # ------------------------------------------------------------ leaders

    def _tell_leaders(self, state: State, before: Image, fenced: list[str]) -> None:
        """Brokers that restart together pass the partitions around, so only a fencing repeats a kind of election."""
        elected: dict[Rule | None, list[PartitionRecord]] = {}
        for old, now in lookup.changed_partitions(before, self._image):
            if old.leader != now.leader:
                elected.setdefault(self._rule_of(old, now), []).append(now)
        for rule, records in elected.items():
            if not self._trail.is_first("election", rule, *fenced):
                continue
            records.sort(key=lambda record: users_first(record.partition))
            choices = listed([f"{record.leader} for {format_partition(record.partition)}" for record in records], 3)
            text = ELECTIONS[rule].format(choices=choices, partitions=several(record.partition for record in records))
            leaders = [record.leader for record in records if record.leader]
            is_bad = rule in (rules.OFFLINE, rules.ELECT_UNCLEAN)
            cited = (rule or rules.ELECT).id
            self._walk.tell(text, state.name, *leaders, tone="bad" if is_bad else "plain", rule=cited)
            self._replicas.show(records[0], is_fail_over=rule not in (None, rules.OFFLINE))

    def _rule_of(self, old: PartitionRecord, now: PartitionRecord) -> Rule | None:
        if not now.leader:
            return rules.OFFLINE
        if now.leader not in old.in_sync_replicas and (now.partition, now.leader) in self._elections:
            return self._elections.pop((now.partition, now.leader))
        if not old.leader:
            return rules.ELECT_FOR_OFFLINE
        could_stay = old.leader in now.in_sync_replicas and self._image.is_active(old.leader)
        return None if could_stay and now.leader == now.replicas[0] else rules.ELECT


def _registered(names: Sequence[str]) -> str:
    started = they(names, "has started, so it registers", "have started, so they register", 6)
    return f"{started} with the controller (BrokerRegistration), fenced at first."


def _unfenced(names: Sequence[str]) -> str:
    caught_up = they(names, "has", "have", 6)
    them = "them" if names[1:] else "it"
    return f"A BrokerHeartbeat shows that {caught_up} caught up with the metadata, so the controller unfences {them}."
