"""Zab's messages, and the records that its servers keep on disk.

Names are the paper's and ZooKeeper's (Junqueira, Reed, Serafini 2011, section 4). Votes are plain
messages and may be lost. Everything else passes between a leader and one learner through a channel: in order, and once.
A learner is either a follower, whose acknowledgements count towards a quorum, or an observer, whose do not.
"""

from __future__ import annotations

from typing import Literal

from algorithms.channels.segment import Segment
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Record

Role = Literal["looking", "following", "leading", "observing"]

# ---------------------------------------------------------------- on disk


class Epochs(Record, frozen=True):
    """The two epochs of a server, always written together.

    `accepted` (f.p in the paper) is that of the last NEWEPOCH it acknowledged; it never follows a leader of an older
    one. `current` (f.a) is that of the last NEWLEADER; the log is a prefix of that leader's history.
    """

    accepted: int = 0
    current: int = 0


class Transaction(Record, frozen=True):
    """One record of the log."""

    zxid: Zxid
    txn: Record


class Snapshot(Record, frozen=True):
    """The application's state after `zxid`, which is record number `index` of the journal.

    Records before number `log_first` belong to a history that the server has discarded.
    """

    zxid: Zxid
    index: int
    log_first: int
    contents: Record


# ---------------------------------------------------------------- fast leader election


class Vote(Record, frozen=True):
    """A vote for `leader`, with the current epoch and the last zxid by which votes are compared."""

    leader: str
    current_epoch: int
    zxid: Zxid


class Notification(Record, frozen=True):
    """The sender's vote in `round`, its logical clock; after the election, the leader it has elected.

    An observer asks without a vote. `heard` lists the voters that the sender has recently heard; only they count its
    vote.
    """

    round: int
    role: Role
    vote: Vote | None
    heard: tuple[str, ...] = ()


# ---------------------------------------------------------------- phase 1: discovery


class FollowerInfo(Record, frozen=True):
    """CEPOCH in the paper; FOLLOWERINFO, or OBSERVERINFO with `observes`, in ZooKeeper. A learner's first message."""

    accepted_epoch: int
    observes: bool = False


class LeaderInfo(Record, frozen=True):
    """NEWEPOCH (LEADERINFO): `epoch` is newer than every epoch that a quorum has accepted."""

    epoch: int


class AckEpoch(Record, frozen=True):
    """ACKEPOCH: the learner promises not to follow an older epoch, and says how far its history goes.

    `counts` is false if the learner had accepted the epoch before, because it may have promised it to another server.
    `whole` asks for a snapshot: the learner could not truncate its log where the leader asked it to.
    """

    current_epoch: int
    zxid: Zxid
    counts: bool = True
    whole: bool = False


# ---------------------------------------------------------------- phase 2: synchronisation


class Diff(Record, frozen=True):
    """DIFF: the next transactions of the leader's history. A long difference comes in several of these."""

    transactions: tuple[Transaction, ...]


class Trunc(Record, frozen=True):
    """TRUNC: drop every transaction after `zxid`; none of them was committed."""

    zxid: Zxid


class Snap(Record, frozen=True):
    """SNAP: the application's state after `zxid`, which replaces the learner's whole history."""

    zxid: Zxid
    contents: Record


class NewLeader(Record, frozen=True):
    """NEWLEADER: the history sent so far is the one with which `epoch` begins."""

    epoch: int


class AckNewLeader(Record, frozen=True):
    """The learner has that history, and then `epoch`, on disk."""

    epoch: int


class UpToDate(Record, frozen=True):
    """UPTODATE: everything up to `zxid` is committed, and the learner may serve clients."""

    zxid: Zxid


# ---------------------------------------------------------------- phase 3: broadcast


class Propose(Record, frozen=True):
    """PROPOSAL: append `transaction` to the log."""

    transaction: Transaction


class Ack(Record, frozen=True):
    """ACK: everything up to `zxid` is on the sender's disk."""

    zxid: Zxid


class Commit(Record, frozen=True):
    """COMMIT: everything up to `zxid` is on the disks of a quorum."""

    zxid: Zxid


class Inform(Record, frozen=True):
    """INFORM: a committed transaction, for an observer."""

    transaction: Transaction


class Ping(Record, frozen=True):
    """The leader's heartbeat. `zxid` is the last transaction it has committed."""

    zxid: Zxid = ZERO


class Pong(Record, frozen=True):
    """A learner's answer to a `Ping`. `zxid` is the last transaction it has delivered."""

    zxid: Zxid = ZERO


class Forwarded(Record, frozen=True):
    """A message between the applications of two servers."""

    message: Record


# ---------------------------------------------------------------- what carries them


class PeerSegment(Record, frozen=True):
    """A segment of the channel between a leader and a learner."""

    segment: Segment

    @property
    def payload(self) -> int:
        """See `Segment.payload`."""
        return self.segment.payload


class Durable(Record, frozen=True):
    """A leader's message to itself, sent after a write: its own disk has `what`.

    `leadership` numbers its times as a leader within one life, so that a late message is not taken for a newer one's.
    """

    leadership: int
    what: Literal["accepted epoch", "current epoch", "log"]
    zxid: Zxid


Message = Notification | PeerSegment | Durable
FromLeader = (
    LeaderInfo | Diff | Trunc | Snap | NewLeader | UpToDate | Propose | Commit | Inform | Ping | Forwarded
)  # fmt: skip
FromLearner = AckEpoch | AckNewLeader | Ack | Pong | Forwarded
"""After its first message, which is a `FollowerInfo`."""
