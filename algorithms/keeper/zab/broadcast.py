"""Phase 3, broadcast: the leader proposes, a quorum acknowledges, the leader commits. And who is still there.

This is a two-phase commit without an abort (Junqueira, Reed, Serafini 2011, section 4, phase 3). A follower cannot say
no, so the leader need not wait for all of them: a majority of disks is enough. Links are FIFO, and an acknowledgement
covers everything before it. So one zxid per follower says how much of the log it has on disk, and transactions commit
in the order in which they were proposed.
"""

from __future__ import annotations

from algorithms.keeper import rules
from algorithms.keeper.zab.election import leave
from algorithms.keeper.zab.history import deliver_up_to
from algorithms.keeper.zab.messages import Ack, Commit, Durable, Inform, Ping, Propose, Transaction
from algorithms.keeper.zab.state import Following, LeaderState, Learner, State
from algorithms.keeper.zxid import LAST_COUNTER, ZERO, Zxid
from algorithms.machine import Record, Rule

# ---------------------------------------------------------------- the leader


def propose(state: State, leading: LeaderState, txn: Record) -> Zxid | None:
    """Append `txn` to our log and send it to the followers, in parallel with our own write.

    Returns None if the epoch has no zxid left: this server then steps down, and the next epoch begins.
    """
    if leading.counter >= LAST_COUNTER:
        leave(state, rules.ROLLOVER.words(epoch=leading.epoch))
        return None
    leading.counter += 1
    transaction = Transaction(Zxid(leading.epoch, leading.counter), txn)
    state.append((transaction,))
    state.send_to_self(Durable(leading.number, "log", transaction.zxid))
    proposal = Propose(transaction)
    for name, learner in leading.learners.items():
        if learner.sent is not None and not learner.info.observes:
            state.channels.send(name, learner.connection, proposal, at_once=True)
    return transaction.zxid


def ack(state: State, leading: LeaderState, name: str, learner: Learner, message: Ack) -> None:
    """A follower has everything up to `message.zxid` on disk."""
    assert learner.acked is not None, f"{name} acknowledges {message.zxid} before NEWLEADER"
    if message.zxid > learner.acked:
        learner.acked = message.zxid
    if message.zxid > state.last_committed:
        commit(state, leading)


def commit(state: State, leading: LeaderState) -> None:
    """Commit, in order, what a quorum has on disk.

    With the voters sorted by how far their disks have got, the one in the middle (the lower one, of an even number) and
    all after it are a quorum. Our own disk is one among them: the leader may well be the slowest.
    """
    if state.phase != "broadcast":
        return
    acked = leading.voters_acked(state.name, state.voters)
    reached = sorted([acked.get(name, ZERO) for name in state.voters])[(len(state.voters) - 1) // 2]
    if reached <= state.last_committed:
        return
    for transaction in state.log.between(state.last_committed, reached):
        _announce(leading, state, transaction)
        deliver_up_to(state, transaction.zxid)


def _announce(leading: LeaderState, state: State, transaction: Transaction) -> None:
    """COMMIT to the followers, which have the transaction; INFORM to the observers, which do not."""
    commit = Commit(transaction.zxid)
    for name, learner in leading.learners.items():
        if learner.sent is not None:
            message = Inform(transaction) if learner.info.observes else commit
            state.channels.send(name, learner.connection, message, at_once=True)


# ---------------------------------------------------------------- a learner


def accept_proposal(state: State, following: Following, transaction: Transaction) -> None:
    """Write a proposal to the log. The acknowledgement leaves when it is on disk."""
    state.append((transaction,))
    state.send_to_leader(following, Ack(transaction.zxid))


def inform(state: State, transaction: Transaction) -> None:
    """An observer learns of a transaction when it is committed."""
    state.append((transaction,))
    deliver_up_to(state, transaction.zxid)


# ---------------------------------------------------------------- who is still there


def ping(state: State, leading: LeaderState) -> None:
    """Each half tick: ping the learners, drop the silent ones, and step down without a quorum.

    A leader that is cut off could not commit anything. But it would keep its clients, who would read an old tree.
    """
    settings = state.settings
    leading.half_tick += 1
    state.set_timer("ping", settings.tick_time // 2)
    _drop_silent(state, leading)
    is_counting = leading.half_tick % 2 == 0 or not state.as_zookeeper  # `Leader.lead` counts once a tick.
    if state.phase == "broadcast" and is_counting and not state.is_quorum((*_synchronised(leading), state.name)):
        leave(state, rules.NO_QUORUM.words(ticks=settings.sync_limit))
        return
    message = Ping(state.last_committed)
    for name, learner in leading.learners.items():
        if not state.channels.is_busy(name, learner.connection):
            state.channels.probe(name, learner.connection, message)


def _drop_silent(state: State, leading: LeaderState) -> None:
    """A learner that is silent for too long must connect again."""
    settings = state.settings
    for name, learner in tuple(leading.learners.items()):
        moved_at = state.channels.moved_at(name, learner.connection)
        if moved_at is not None:
            # A learner is not pinged during a large transfer; each fragment that arrives there is a sign of life.
            since = (state.now - moved_at) // (settings.tick_time // 2)
            learner.heard_at = max(learner.heard_at, leading.half_tick - since)
        if leading.half_tick - learner.heard_at > 2 * ticks_allowed(state, learner):
            drop(state, leading, name, rules.LEARNER_SILENT)


def ticks_allowed(state: State, learner: Learner) -> int:
    """How long a learner may be silent. It has more time while it synchronises."""
    return state.settings.init_limit if learner.acked is None else state.settings.sync_limit


def drop(state: State, leading: LeaderState, name: str, why: Rule) -> None:
    """Disconnect a learner that has used up its time."""
    learner = leading.learners.pop(name)
    state.explain(why, follower=name, ticks=ticks_allowed(state, learner))
    state.channels.close(name, learner.connection)


def _synchronised(leading: LeaderState) -> list[str]:
    return [name for name, learner in leading.learners.items() if learner.acked is not None]


def hear(state: State) -> None:
    """The leader has sent something: wait for its next message, longer if that may be a whole history."""
    state.set_timer("silence", _timeout_ticks(state) * state.settings.tick_time)


def leader_is_silent(state: State, following: Following) -> None:
    """The leader has sent no message for long. Leave it, unless it is in the middle of a large one."""
    left = state.time_left(following.leader, following.connection, _timeout_ticks(state))
    if left > 0:
        state.set_timer("silence", left)
    else:
        leave(state, rules.LEADER_SILENT.words())


def _timeout_ticks(state: State) -> int:
    """How many ticks the leader may be silent."""
    if state.as_zookeeper and state.phase == "discovery":
        return state.settings.init_limit
    return state.settings.init_limit if state.phase == "synchronisation" else state.settings.sync_limit
