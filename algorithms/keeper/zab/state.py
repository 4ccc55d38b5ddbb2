"""What one Zab server knows, and the few ways in which it acts on the world.

The epochs, the log and the snapshot are on disk too; everything else is lost in a crash. A server is electing, leading
or following, and has a part of its state for each. The last two are discarded as a whole when a new election begins, so
nothing of one leadership leaks into the next.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Literal, NamedTuple

from algorithms.channels.channels import Channels
from algorithms.channels.segment import ChannelSettings, Segment
from algorithms.keeper.settings import KeeperSettings
from algorithms.keeper.zab.application import Application
from algorithms.keeper.zab.log import Log
from algorithms.keeper.zab.messages import (
    AckEpoch,
    Durable,
    Epochs,
    FollowerInfo,
    Notification,
    PeerSegment,
    Role,
    Snapshot,
    Transaction,
    Vote,
)
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Append, CancelTimer, Effect, Explaining, Record, Save, Send, SetTimer

Phase = Literal["election", "discovery", "synchronisation", "broadcast"]

LABEL = "zab channel"
EPOCHS = "zab epochs"
SNAPSHOT = "zab snapshot"
LOG = "zab log"
LIFE = "zab life"


class PeerChannels(Channels):
    """The channels between a leader and its learners."""

    def wrap(self, segment: Segment) -> Record:
        """Mark the segment as Zab's: clients have channels to the same node."""
        return PeerSegment(segment)


# ---------------------------------------------------------------- electing, leading, following


class Electing:
    """The election under way, or the last one. `round`, the logical clock, only grows within one life."""

    __slots__ = ("backoff", "finalizing", "heard", "received", "round", "settled", "vote")

    def __init__(self) -> None:
        self.round = 0
        self.vote: Vote | None = None
        self.received: dict[str, Vote] = {}
        """The votes of this round by voter, our own included."""
        self.settled: dict[str, Notification] = {}
        """The last notifications of servers that already have a leader, whatever their round."""
        self.heard: dict[str, int] = {}
        """When each voter's vote last arrived (local time), in this election or before it."""
        self.backoff = 0
        """How long to wait before the vote is repeated, us."""
        self.finalizing = False
        """Whether a quorum agrees with our vote, and we only wait for a better one that may be under way."""

    def begin(self, vote: Vote | None, backoff: int) -> None:
        """Start a new round."""
        self.round += 1
        self.received.clear()
        self.settled.clear()
        self.vote = vote
        self.backoff = backoff
        self.finalizing = False


class Learner:
    """A follower or observer, as its leader sees it."""

    __slots__ = ("acked", "connection", "epoch", "heard_at", "info", "sent")

    def __init__(self, connection: int, info: FollowerInfo, half_tick: int) -> None:
        self.connection = connection
        self.info = info
        self.heard_at = half_tick
        """The half tick in which it was last heard."""
        self.epoch: AckEpoch | None = None
        self.sent: Zxid | None = None
        """The end of the initial history that it was sent; None before synchronisation."""
        self.acked: Zxid | None = None
        """The newest zxid that it has on disk; None before it has acknowledged NEWLEADER."""


class LeaderState:
    """A server's time as leader, from the end of the election. `learners` is in the order of arrival."""

    __slots__ = ("accepted", "acked", "counter", "epoch", "half_tick", "initial", "learners", "number")

    def __init__(self, number: int) -> None:
        self.number = number
        self.epoch = 0
        """0 until a quorum has reported its accepted epochs."""
        self.accepted = False
        """Whether our own disk has the epoch as accepted."""
        self.initial = ZERO
        """The end of the history with which the epoch begins."""
        self.acked: Zxid | None = None
        """The newest zxid that our own disk has; None before it has the current epoch."""
        self.counter = 0
        self.half_tick = 0
        self.learners: dict[str, Learner] = {}

    def voters_acked(self, name: str, voters: tuple[str, ...]) -> dict[str, Zxid]:
        """The newest zxid on the disk of each synchronised voter; `name` is the leader itself."""
        acked = {}
        for voter in voters:
            learner = self.learners.get(voter)
            if learner is not None and learner.acked is not None:
                acked[voter] = learner.acked
        if self.acked is not None:
            acked[name] = self.acked
        return acked


class Following:
    """A learner's time with one leader."""

    __slots__ = ("connection", "leader")

    def __init__(self, leader: str, connection: int) -> None:
        self.leader = leader
        self.connection = connection


class Proposal(NamedTuple):
    """A transaction that is not committed yet, with the voters that have it on disk."""

    txn: Record
    acks: tuple[str, ...]


# ---------------------------------------------------------------- the whole


class State(Explaining):
    """One server. Onlookers may read it at any time; only Zab's rules write to it."""

    as_zookeeper = False
    """Whether it runs over TCP, and times its steps as ZooKeeper does."""

    def __init__(
        self, name: str, ensemble: tuple[str, ...], settings: KeeperSettings, application: Application
    ) -> None:
        self.name = name
        self.settings = settings
        self.application = application
        self.observers = settings.observers
        self.voters = tuple(server for server in ensemble if server not in settings.observers)
        assert self.voters, "an ensemble needs a voter"
        # On disk.
        self.accepted_epoch = 0
        self.current_epoch = 0
        self.log = Log()
        self.snapshot: Snapshot | None = None
        self.log_first = 1
        """The journal number at which the present history begins."""
        # In memory only.
        self.phase: Phase = "election"
        self.role: Role = "looking"
        self.leader: str | None = None
        self.last_committed = ZERO
        """The last transaction that was delivered to the application."""
        self.electing = Electing()
        self.leading: LeaderState | None = None
        self.following: Following | None = None
        self.leaderships = 0
        """Counts the times at which this server began to lead, follow or look for a leader."""
        self.needs_whole = False
        """Whether our history cannot be aligned with the leader's, so that only a snapshot helps."""
        self.early: dict[str, tuple[int, FollowerInfo]] = {}
        """Servers that came to follow us before our own election had ended, with their connections."""
        tick = settings.tick_time
        channel_settings = ChannelSettings(longest_retry=tick, give_up=settings.init_limit * tick)
        self.channels = PeerChannels(name, channel_settings, LABEL)
        # The turn under way.
        self.now = 0
        self.effects: list[Effect] = []

    # ------------------------------------------------------------ reading it

    def is_quorum(self, names: Collection[str]) -> bool:
        """Whether more than half of the voters are among `names`."""
        return 2 * len(set(self.voters).intersection(names)) > len(self.voters)

    @property
    def vote(self) -> Vote | None:
        """Our vote, or after the election the elected one. An observer has none while it looks for a leader."""
        return self.electing.vote

    @property
    def votes(self) -> bool:
        """Whether this server is a voter rather than an observer."""
        return self.name in self.voters

    @property
    def last_logged(self) -> Zxid:
        """The end of the log, synced or not."""
        return self.log.last_zxid

    @property
    def first_logged(self) -> Zxid:
        """The oldest transaction in the log; `ZERO` if the log is empty."""
        return self.log.first_zxid

    @property
    def snapshot_zxid(self) -> Zxid:
        """The last transaction that the snapshot covers; `ZERO` without a snapshot."""
        return self.snapshot.zxid if self.snapshot else ZERO

    @property
    def in_sync(self) -> tuple[str, ...]:
        """On the leader: the synchronised voters and observers, itself included."""
        leading = self.leading
        if leading is None or leading.acked is None:
            return ()
        synced = {name for name, learner in leading.learners.items() if learner.acked is not None} | {self.name}
        return tuple(name for name in (*self.voters, *self.observers) if name in synced)

    @property
    def proposals(self) -> dict[Zxid, Proposal]:
        """On the leader: the transactions in the log that are not committed yet, in order."""
        leading = self.leading
        if leading is None or leading.acked is None:
            return {}
        acked = leading.voters_acked(self.name, self.voters)
        return {
            transaction.zxid: Proposal(
                transaction.txn, tuple(name for name, zxid in acked.items() if zxid >= transaction.zxid)
            )
            for transaction in self.log.between(self.last_committed, self.last_logged)
        }

    def time_left(self, peer: str, connection: int, ticks: int) -> int:
        """How long to keep waiting for a peer (us) if something large is being transferred.

        Each fragment may take `ticks`. 0 or less: time is up, or nothing large is under way.
        """
        moved_at = self.channels.moved_at(peer, connection)
        return moved_at + ticks * self.settings.tick_time - self.now if moved_at is not None else 0

    # ------------------------------------------------------------ acting

    def send(self, target: str, message: Record) -> None:
        """Send a plain message, without waiting for the disk."""
        self.effects.append(Send(target, message, True))

    def set_timer(self, name: str, duration: int) -> None:
        """Set one of Zab's timers, in us."""
        self.effects.append(SetTimer(f"zab {name}", duration, duration))

    def cancel_timers(self, *names: str) -> None:
        self.effects.extend([CancelTimer(f"zab {name}") for name in names])

    def save_epochs(self) -> None:
        """Write both epochs. Everything sent later in the turn waits until they are on disk."""
        self.effects.append(Save(EPOCHS, Epochs(self.accepted_epoch, self.current_epoch)))

    def append(self, transactions: tuple[Transaction, ...]) -> None:
        """Add to the log, in memory and on disk."""
        index = self.log.next_index
        self.log.append(transactions)
        self.effects.append(Append(LOG, index, transactions))

    def send_to_self(self, message: Durable) -> None:
        """Have `message` arrive here once everything written so far is on disk."""
        self.effects.append(Send(self.name, message))

    def send_to_leader(self, following: Following, message: Record, at_once: bool = False) -> None:
        """Send on the channel to the leader; `at_once` does not wait for the disk."""
        self.channels.send(following.leader, following.connection, message, at_once)
