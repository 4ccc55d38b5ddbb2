"""Phase 2, synchronisation: the new epoch begins when a quorum has the leader's history on disk.

Why may the leader impose its history on the others? A committed transaction is on the disks of a quorum, and phase 1
has asked a quorum, too. Two quorums share a server, so at least one that was asked has the transaction; and phase 1 has
made sure that none of them is ahead of the leader. So the leader has everything that was ever committed, and what a
learner has beyond that never was (Junqueira, Reed, Serafini 2011, section 4, phase 2).

The history is committed as a whole, with the epoch: a leader never commits single transactions of an older epoch. Raft
reaches the same by committing an entry of the new term first.
"""

from __future__ import annotations

from algorithms.keeper import rules
from algorithms.keeper.zab.broadcast import commit, hear
from algorithms.keeper.zab.election import leave
from algorithms.keeper.zab.history import deliver_up_to, truncate
from algorithms.keeper.zab.messages import (
    AckEpoch,
    AckNewLeader,
    Diff,
    Durable,
    NewLeader,
    Snap,
    Transaction,
    Trunc,
    UpToDate,
)
from algorithms.keeper.zab.state import Following, LeaderState, Learner, State
from algorithms.keeper.zxid import Zxid
from algorithms.machine import Record

PIECE = 100
"""Transactions in one DIFF."""

# ---------------------------------------------------------------- the leader


def begin(state: State, leading: LeaderState) -> None:
    """A quorum has promised the epoch. Like the followers, our own disk must have the history and then the epoch."""
    settings = state.settings
    state.phase = "synchronisation"
    leading.initial = state.last_logged
    leading.counter = settings.initial_zxid if leading.epoch == 1 else 0
    state.current_epoch = leading.epoch
    state.save_epochs()
    state.send_to_self(Durable(leading.number, "current epoch", leading.initial))
    state.set_timer("limit", settings.init_limit * settings.tick_time)
    state.explain(rules.INITIAL_HISTORY, epoch=leading.epoch, zxid=leading.initial)
    for name, learner in tuple(leading.learners.items()):
        synchronise(state, leading, name, learner)


def synchronise(state: State, leading: LeaderState, name: str, learner: Learner) -> None:
    """Send what turns this learner's history into ours, then NEWLEADER. It receives all proposals from here on.

    An observer has to wait until the history is committed, because observers only ever see committed transactions.
    """
    epoch = learner.epoch
    established = state.phase == "broadcast"
    if epoch is None or learner.sent is not None or (learner.info.observes and not established):
        return
    last = state.last_committed if learner.info.observes else state.last_logged
    learner.sent = last
    for message in (*_plan(state, name, epoch, last), NewLeader(leading.epoch)):
        state.channels.send(name, learner.connection, message, at_once=True)


def _plan(state: State, name: str, theirs: AckEpoch, last: Zxid) -> list[Record]:
    """DIFF alone, TRUNC and DIFF, or SNAP and DIFF.

    Both histories are the same up to `common`. The learner drops what it has beyond that, and gets what we have.
    """
    log = state.log
    settings = state.settings
    common = log.at_or_before(theirs.zxid)
    way: list[Record] = []
    if theirs.whole or theirs.zxid < log.floor:
        common = state.last_committed
        way.append(Snap(common, state.application.snapshot()))
        state.explain(rules.SNAP, follower=name, theirs=theirs.zxid, floor=log.floor, zxid=common)
    elif common != theirs.zxid and settings.truncate_on_sync:
        way.append(Trunc(common))
        state.explain(rules.TRUNC, follower=name, theirs=theirs.zxid, zxid=common)
    missing = log.between(common, last)
    pieces = [missing[place : place + PIECE] for place in range(0, len(missing), PIECE)]
    state.explain(rules.DIFF if missing else rules.EMPTY_DIFF, follower=name, zxid=common, count=len(missing))
    return way + [Diff(piece) for piece in pieces or [()]]


def ack_new_leader(state: State, leading: LeaderState, name: str, learner: Learner, message: AckNewLeader) -> None:
    """The learner has our history and our epoch on disk."""
    assert message.epoch == leading.epoch, f"{name} acknowledges epoch {message.epoch}, ours is {leading.epoch}"
    learner.acked = learner.sent
    if state.phase == "broadcast":
        state.channels.send(name, learner.connection, UpToDate(state.last_committed), at_once=True)
        state.explain(rules.UP_TO_DATE, follower=name)
        commit(state, leading)
    else:
        count_acknowledgements(state, leading)


def count_acknowledgements(state: State, leading: LeaderState) -> None:
    """Once a quorum has the initial history on disk, it is committed and the epoch is established."""
    acked = leading.voters_acked(state.name, state.voters)
    if state.phase != "synchronisation" or leading.acked is None or not state.is_quorum(acked):
        return
    state.phase = "broadcast"
    state.cancel_timers("limit")
    state.explain(rules.ESTABLISHED, epoch=leading.epoch, zxid=leading.initial)
    deliver_up_to(state, leading.initial)
    for name, learner in tuple(leading.learners.items()):
        if learner.acked is not None:
            state.channels.send(name, learner.connection, UpToDate(leading.initial), at_once=True)
        synchronise(state, leading, name, learner)
    state.application.established()


# ---------------------------------------------------------------- a learner


def diff(state: State, transactions: tuple[Transaction, ...]) -> None:
    """DIFF: append what the leader has and we lack, which may be nothing."""
    if transactions:
        state.append(transactions)


def trunc(state: State, zxid: Zxid) -> None:
    """TRUNC: drop the end of the log. Where that is impossible, come back and ask for a snapshot."""
    if not truncate(state, zxid):
        state.needs_whole = True
        leave(state, rules.CANNOT_TRUNCATE.words(zxid=zxid))


def new_leader(state: State, following: Following, epoch: int) -> None:
    """NEWLEADER: save the epoch after the history, and acknowledge when both are on disk."""
    state.current_epoch = epoch
    state.save_epochs()
    state.send_to_leader(following, AckNewLeader(epoch))


def up_to_date(state: State, following: Following, zxid: Zxid) -> None:
    """UPTODATE: a quorum has the history, so it is committed, and clients may be served."""
    state.phase = "broadcast"
    state.cancel_timers("limit")
    deliver_up_to(state, zxid)
    hear(state)
    state.explain(rules.IN_SYNC, leader=following.leader, zxid=state.last_committed)
    state.application.following(following.leader)
