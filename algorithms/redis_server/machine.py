"""One server's part in replication and fail-over.

Replication is asynchronous: the primary replies without waiting for any replica. A hosted Redis has monitors outside
its servers. Here the replicas do that job: when a majority of them has lost the primary, they promote one that has as
many entries as any of them. Nothing stops the old primary, which takes writes until it hears of the new one.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from algorithms.lives import Life, next_life
from algorithms.machine import CancelTimer, Effect, Explaining, Save, Saved, Send, SetTimer
from algorithms.redis_server import rules
from algorithms.redis_server.log import FSYNC, Log
from algorithms.redis_server.messages import (
    Command,
    Configuration,
    Entry,
    FailoverRequest,
    FailoverVote,
    FullSync,
    Message,
    ReplicaAck,
    Replicate,
)
from algorithms.redis_server.settings import RedisSettings
from algorithms.units import MS

CONFIGURATION = "configuration"
HEARTBEAT = "heartbeat"
DOWN = "down"
TIMERS = (HEARTBEAT, DOWN, FSYNC)


class Replication(Explaining):
    """The state of one life of a server. It adds to the list `effects`, which the server empties."""

    def __init__(
        self, name: str, nodes: tuple[str, ...], settings: RedisSettings, saved: Saved, now: int, effects: list[Effect]
    ) -> None:
        self.name = name
        self.settings = settings
        self.effects = effects
        self.others = [node for node in nodes if node != name]
        self.log = Log(settings.appendfsync, saved, effects)
        stored = saved.cell(CONFIGURATION)
        self.configuration = stored if isinstance(stored, Configuration) else Configuration(1, nodes[0])
        self.life = next_life(saved, now)
        self.acknowledged: dict[str, int] = {}
        """On the primary, by replica: how many entries it has confirmed."""
        self._is_member = name in nodes
        self.quorum = (len(nodes) - 1) // 2 + 1
        self._heard_at: dict[str, int] = {}
        self._primary_heard_at = now
        self._voted_in = self._asked_for = 0
        self._votes: list[str] = []
        """While this server is a candidate for the epoch `_voted_in`."""
        self._full_syncs: dict[str, int] = {}
        """By replica: when it was last sent all data."""
        effects.append(Save("life", Life(self.life)))
        if self.log.entries:
            self.explain(rules.LOAD, count=len(self.log))
        self._begin_role()

    @property
    def is_primary(self) -> bool:
        return self.configuration.primary == self.name

    @property
    def history(self) -> str:
        """The history of the entries which this server writes as the primary."""
        return f"{self.name}.{self.configuration.epoch}.{self.life}"

    def has_enough_replicas(self, now: int) -> bool:
        recent = sum(now - at <= self.settings.down_after for at in self._heard_at.values())
        return recent >= self.settings.min_replicas_to_write

    def write(self, writes: Sequence[tuple[Command, ...]], unix_time: int) -> None:
        """Log what the primary has carried out, and pass it on."""
        offset = len(self.log)
        self.log.append([Entry(self.history, unix_time, commands) for commands in writes])
        for peer in self.others:
            self._replicate(peer, offset)

    def on_timer(self, name: str) -> None:
        if name == FSYNC:
            self.log.sync()
        elif name == HEARTBEAT:
            self._send_heartbeats()
        else:
            self._ask_for_votes()

    def on_message(self, source: str, message: Message, now: int) -> None:
        if not isinstance(message, FailoverVote):
            if message.configuration.is_newer_than(self.configuration):
                self._follow(message.configuration, now)
            elif message.configuration != self.configuration:
                self._acknowledge(source, is_stuck=False)  # This tells the sender of the newer primary.
                return
        match message:
            case Replicate():
                self._take_entries(source, message, now)
            case FullSync():
                self._take_everything(source, message, now)
            case ReplicaAck():
                self._take_acknowledgement(source, message, now)
            case FailoverRequest():
                self._vote(source, message, now)
            case FailoverVote():
                self._count_vote(source, message)
            case _:
                assert_never(message)

    def _begin_role(self) -> None:
        self.acknowledged = {}
        self._heard_at = {}
        self._votes = []
        self.effects.append(CancelTimer(DOWN if self.is_primary else HEARTBEAT))
        if self.is_primary:
            self._send_heartbeats()
        elif self._is_member:
            self._watch_primary()
        else:  # The primary does not know a server that was added, until this one reports.
            self._send_heartbeats()

    # ------------------------------------------------------------ the primary

    def _send_heartbeats(self) -> None:
        for peer in self.others:
            if self.is_primary:
                self._replicate(peer, len(self.log))
            else:
                self._acknowledge(peer, is_stuck=False)
        if self.others:
            wait = self.settings.down_after // 4
            self.effects.append(SetTimer(HEARTBEAT, wait, wait))

    def _replicate(self, replica: str, offset: int) -> None:
        history = self.log.history_at(offset) or ""
        entries = tuple(self.log.entries[offset:])
        self.effects.append(Send(replica, Replicate(self.configuration, offset, history, entries)))

    def _take_acknowledgement(self, replica: str, ack: ReplicaAck, now: int) -> None:
        if not self.is_primary:
            return
        if replica not in self.others:
            self.others.append(replica)
        self._heard_at[replica] = now
        if self.log.history_at(ack.offset) == ack.history:
            self.acknowledged[replica] = ack.offset
            if ack.is_stuck:
                self._replicate(replica, ack.offset)
        elif now >= self._full_syncs.get(replica, now):
            # The replica has writes that the primary lacks, also if the primary has lost them in a power loss.
            self._full_syncs[replica] = now + self.settings.down_after // 4
            self.effects.append(Send(replica, FullSync(self.configuration, self.history, tuple(self.log.entries))))

    # ------------------------------------------------------------ a replica

    def _acknowledge(self, target: str, is_stuck: bool) -> None:
        offset = len(self.log)
        ack = ReplicaAck(self.configuration, offset, self.log.history_at(offset) or "", is_stuck)
        self.effects.append(Send(target, ack))

    def _hear_primary(self, now: int) -> None:
        self._primary_heard_at = now
        self._votes = []
        self._watch_primary()

    def _take_entries(self, primary: str, message: Replicate, now: int) -> None:
        self._hear_primary(now)
        known = min(len(self.log) - message.offset, len(message.entries))
        history = message.entries[known - 1].history if known > 0 else message.history
        fits = known >= 0 and self.log.history_at(message.offset + known) == history
        if fits and message.entries[known:]:
            self.log.append(message.entries[known:])
        self._acknowledge(primary, is_stuck=not fits)

    def _take_everything(self, primary: str, message: FullSync, now: int) -> None:
        self._hear_primary(now)
        # A copy that comes late must not undo the writes that have followed it.
        if self.log.history_at(len(self.log)) != message.history:
            pairs = zip(self.log.entries, message.entries, strict=False)
            if dropped := len(self.log) - sum(own.history == theirs.history for own, theirs in pairs):
                self.explain(rules.FULL_SYNC, primary=primary, count=dropped)
            self.log.replace(message.entries)
        self._acknowledge(primary, is_stuck=False)

    def _follow(self, configuration: Configuration, now: int) -> None:
        if self.is_primary:
            self.explain(rules.DEMOTE, primary=configuration.primary, epoch=configuration.epoch)
        self._primary_heard_at = now
        self._reconfigure(configuration)

    def _reconfigure(self, configuration: Configuration) -> None:
        self.configuration = configuration
        self.effects.append(Save(CONFIGURATION, configuration))
        self._begin_role()

    # ------------------------------------------------------------ fail-over

    def _watch_primary(self) -> None:
        if self.settings.failover and self._is_member:
            wait = self.settings.down_after
            self.effects.append(SetTimer(DOWN, wait, wait + wait // 2))

    def _ask_for_votes(self) -> None:
        old = self.configuration
        if not self._votes:
            self.explain(rules.SUSPECT, primary=old.primary, milliseconds=self.settings.down_after // MS)
        self._voted_in = max(self._voted_in, self._asked_for, old.epoch) + 1
        self._votes = []
        request = FailoverRequest(old, self._voted_in, len(self.log))
        self.effects += [Send(peer, request) for peer in self.others if peer != old.primary]
        self._watch_primary()
        self._count_vote(self.name, FailoverVote(self._voted_in))

    def _vote(self, candidate: str, request: FailoverRequest, now: int) -> None:
        # A stale replica that has campaigned for long would otherwise refuse this one's lower epochs for ever.
        self._asked_for = max(self._asked_for, request.epoch)
        # Half the timeout, because the last heartbeat may have reached this replica a little later.
        has_lost_primary = not self.is_primary and now - self._primary_heard_at >= self.settings.down_after // 2
        if has_lost_primary and request.epoch > self._voted_in and request.offset >= len(self.log):
            self._voted_in = request.epoch
            self._votes = []
            self.effects.append(Send(candidate, FailoverVote(request.epoch)))
            self._watch_primary()

    def _count_vote(self, voter: str, vote: FailoverVote) -> None:
        is_candidate = bool(self._votes) or voter == self.name
        if not is_candidate or vote.epoch != self._voted_in or voter in self._votes:
            return
        self._votes.append(voter)
        if len(self._votes) >= self.quorum:
            self.explain(rules.PROMOTE, primary=self.configuration.primary, epoch=vote.epoch, count=len(self.log))
            self._reconfigure(Configuration(vote.epoch, self.name))
