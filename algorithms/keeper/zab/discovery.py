"""Phase 1, discovery: the elected server finds an epoch newer than all others, and a quorum promises it.

A server that has accepted epoch 5 never again follows a leader of epoch 4 or older. So once a quorum has promised an
epoch, no older leader can reach a quorum, even if it has not noticed yet that it was replaced (Junqueira, Reed,
Serafini 2011, section 4, phase 1).

Two servers may propose the same epoch if each has asked a different quorum. Therefore a promise counts only for the
leader to which it was first made. Two quorums share a server, which promises to one leader only, so at most one of them
gets its quorum.
"""

from __future__ import annotations

from algorithms.keeper import rules
from algorithms.keeper.zab import synchronisation
from algorithms.keeper.zab.broadcast import hear
from algorithms.keeper.zab.election import leave
from algorithms.keeper.zab.messages import AckEpoch, Durable, FollowerInfo, LeaderInfo
from algorithms.keeper.zab.state import Following, LeaderState, Learner, State
from algorithms.keeper.zxid import ZERO

# ---------------------------------------------------------------- the leader


def begin_leading(state: State) -> None:
    """A quorum has elected this server. Some followers may have been quicker and have connected already."""
    settings = state.settings
    state.role = "leading"
    state.phase = "discovery"
    state.leader = state.name
    state.leaderships += 1
    leading = state.leading = LeaderState(state.leaderships)
    state.cancel_timers("notification", "finalize")
    state.set_timer("limit", settings.init_limit * settings.tick_time)
    state.set_timer("ping", settings.tick_time // 2)
    state.explain(rules.ELECTED, round=state.electing.round)
    for name, (connection, info) in state.early.items():
        leading.learners[name] = Learner(connection, info, leading.half_tick)
    state.early.clear()
    _choose_epoch(state, leading)


def follower_info(state: State, leading: LeaderState, name: str, connection: int, info: FollowerInfo) -> None:
    """CEPOCH: a server wants to follow us, in whatever phase we are."""
    if leading.epoch and info.accepted_epoch > leading.epoch and not info.observes:
        # It has promised not to follow us, so only a leader of a newer epoch can take it in.
        state.channels.close(name, connection)
        leave(state, rules.NEWER_PROMISE.words(follower=name, epoch=info.accepted_epoch))
        return
    leading.learners[name] = Learner(connection, info, leading.half_tick)
    if leading.epoch:
        state.channels.send(name, connection, LeaderInfo(leading.epoch))
    else:
        _choose_epoch(state, leading)


def _choose_epoch(state: State, leading: LeaderState) -> None:
    """NEWEPOCH, once a quorum has reported its accepted epochs. Our own disk has it before anybody hears of it."""
    infos = {name: learner.info for name, learner in leading.learners.items()}
    if leading.epoch or not state.is_quorum((*infos, state.name)):
        return
    newest = max([state.accepted_epoch, *(info.accepted_epoch for info in infos.values())])
    leading.epoch = state.accepted_epoch = newest + 1
    state.save_epochs()
    state.send_to_self(Durable(leading.number, "accepted epoch", state.last_logged))
    for name, learner in leading.learners.items():
        state.channels.send(name, learner.connection, LeaderInfo(leading.epoch))
    state.explain(rules.NEW_EPOCH, epoch=leading.epoch)


def ack_epoch(state: State, leading: LeaderState, name: str, learner: Learner, message: AckEpoch) -> None:
    """ACKEPOCH: a promise, with the end of the follower's history.

    If that is newer than ours, it may hold committed transactions that we lack, and we must not lead. The election
    prefers the newest history, but it ends with the votes of a quorum, and a server outside of that may be ahead.
    """
    learner.epoch = message
    if state.phase != "discovery":
        synchronisation.synchronise(state, leading, name, learner)
        return
    ours = (state.current_epoch, state.last_logged)
    if name in state.voters and message.counts and (message.current_epoch, message.zxid) > ours:
        leave(state, rules.NEWER_HISTORY.words(follower=name, zxid=message.zxid, epoch=message.current_epoch))
        return
    count_promises(state, leading)


def count_promises(state: State, leading: LeaderState) -> None:
    """Once a quorum has promised the epoch, our own disk included, it begins with our history."""
    if state.phase != "discovery" or not leading.accepted:
        return
    promised = [
        name for name, learner in leading.learners.items() if learner.epoch is not None and learner.epoch.counts
    ]
    if state.is_quorum((*promised, state.name)):
        synchronisation.begin(state, leading)


# ---------------------------------------------------------------- a learner


def begin_following(state: State, leader: str) -> None:
    """Another server is elected: connect to it, and send away those who had expected us to lead."""
    settings = state.settings
    state.role = "following" if state.votes else "observing"
    state.phase = "discovery"
    state.leader = leader
    state.leaderships += 1
    for name, (connection, _) in state.early.items():
        state.channels.close(name, connection)
    state.early.clear()
    state.cancel_timers("notification", "finalize")
    state.set_timer("limit", settings.init_limit * settings.tick_time)
    following = state.following = Following(leader, state.channels.connect(leader))
    state.explain(rules.FOLLOW, leader=leader, round=state.electing.round)
    hear(state)
    state.send_to_leader(following, FollowerInfo(state.accepted_epoch, observes=not state.votes))


def leader_info(state: State, following: Following, epoch: int) -> None:
    """NEWEPOCH: promise it, unless a newer one was promised already. An observer's promise does not count.

    So an observer may follow an older epoch than it has accepted, but none older than its history: that leader is
    deposed, and would make it drop committed transactions.
    """
    if epoch < state.accepted_epoch and state.votes:
        leave(state, rules.OLD_EPOCH.words(old_epoch=epoch, epoch=state.accepted_epoch))
        return
    joined = max(state.current_epoch, state.last_logged.epoch)
    if epoch < joined and not state.votes:
        # An observer that followed a deposed leader would give up history that its clients have seen.
        leave(state, rules.OLD_EPOCH.words(old_epoch=epoch, epoch=joined))
        return
    counts = epoch > state.accepted_epoch
    if counts:
        state.accepted_epoch = epoch
        state.save_epochs()
    state.phase = "synchronisation"
    state.set_timer("limit", state.settings.init_limit * state.settings.tick_time)
    last = ZERO if state.needs_whole else state.last_logged
    state.send_to_leader(following, AckEpoch(state.current_epoch, last, counts and state.votes, state.needs_whole))
    hear(state)
