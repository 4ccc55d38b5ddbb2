"""Fast leader election (ZooKeeper's FastLeaderElection).

Every server begins by voting for itself and sends its vote to all others. Whoever receives a better vote adopts it and
sends it on, so the best vote spreads until a quorum agrees. The best one names the server with the newest history: the
leader will make all others' histories like its own, and the newer it is, the less there is to send.

Zab's safety does not depend on this. A bad choice costs time only: phase 1 finds out, and the election begins again.

ZooKeeper sends votes over TCP, where a server that can send can also hear. Here a vote is a single packet, and a server
that can send but hears nothing would be elected again and again. Therefore each notification lists the voters that its
sender has heard lately, and a voter that is not on the list answers it but does not count the vote.
"""

from __future__ import annotations

from algorithms.keeper import rules
from algorithms.keeper.zab.messages import Notification, Vote
from algorithms.keeper.zab.state import State
from algorithms.machine import Words
from algorithms.units import MS

CONNECT_RETRY = 100 * MS
"""ZooKeeper's pause between two attempts to connect to a leader (leaderConnectDelayDuringRetryMs)."""

# ---------------------------------------------------------------- beginning


def leave(state: State, why: Words) -> None:
    """Stop leading or following, and look for a leader."""
    what = rules.STEP_DOWN if state.role == "leading" else rules.STOP_FOLLOWING
    state.effects.append(what.note(why.rule, leader=state.leader, reason=why))
    look(state)


def look(state: State) -> None:
    """Begin an election. What was proposed and not committed stays in the log; the next leader decides about it."""
    end_role(state)
    _begin_round(state)


def end_role(state: State) -> None:
    """Stop leading or following, and close the connections to all peers."""
    served = state.phase == "broadcast"
    state.role = "looking"
    state.phase = "election"
    state.leader = None
    state.leading = state.following = None
    state.leaderships += 1
    state.early.clear()
    state.channels.close_all()
    state.cancel_timers("limit", "ping", "silence", "finalize")
    if served:
        state.application.lost()


def _begin_round(state: State) -> None:
    """Vote for ourselves in a new round. An observer has no vote and only asks."""
    own = _own_vote(state) if state.votes else None
    state.electing.begin(own, state.settings.notification_timeout_shortest)
    if own is not None:
        state.electing.received[state.name] = own
    _send_to_all(state)
    _consider_end(state)


def repeat(state: State) -> None:
    """There is no result yet: send the vote again, and wait twice as long for the next time."""
    electing = state.electing
    longest = state.settings.notification_timeout_longest
    electing.backoff = min(2 * electing.backoff, longest)
    _send_to_all(state)


def _own_vote(state: State) -> Vote:
    return Vote(state.name, state.current_epoch, state.last_logged)


def _send_to_all(state: State) -> None:
    message = _notification(state)
    for name in state.voters:
        if name != state.name:
            state.send(name, message)
    state.set_timer("notification", state.electing.backoff)


def _notification(state: State) -> Notification:
    electing = state.electing
    heard = tuple(name for name in state.voters if _hears(state, name)) if state.role == "looking" else ()
    return Notification(electing.round, state.role, electing.vote, heard)


def _hears(state: State, name: str) -> bool:
    """Whether a vote of `name` has arrived lately. After a clock change this is false until the next vote."""
    heard_at = state.electing.heard.get(name)
    if state.as_zookeeper:  # It is forgotten when its connection ends.
        return heard_at is not None
    return heard_at is not None and 0 <= state.now - heard_at <= 2 * state.settings.notification_timeout_longest


# ---------------------------------------------------------------- votes of others


def is_better(vote: Vote, than: Vote, voters: tuple[str, ...]) -> bool:
    """Whether `vote` replaces `than`.

    The newest current epoch wins, then the longest history, then the last place in the ensemble, so that there is
    never a tie (FastLeaderElection.totalOrderPredicate).
    """
    return _rank(vote, voters) > _rank(than, voters)


def _rank(vote: Vote, voters: tuple[str, ...]) -> tuple[int, int, int, int]:
    return (vote.current_epoch, vote.zxid.epoch, vote.zxid.counter, voters.index(vote.leader))


def notification(state: State, source: str, message: Notification) -> str | None:
    """Take a vote. Returns the elected leader if the election ends with it."""
    if state.role != "looking":
        if message.role == "looking" and state.role != "observing":
            state.send(source, _notification(state))
        return None
    if source not in state.voters or message.vote is None or message.vote.leader not in state.voters:
        return None
    if message.role != "looking":
        return _settled_vote_received(state, source, message, message.vote)
    if state.votes:
        _vote_received(state, source, message, message.vote)
    return None


def _vote_received(state: State, source: str, message: Notification, vote: Vote) -> None:
    """Take the vote of a server that is looking for a leader, too.

    Votes of different rounds do not count together: a newer round ends ours, and a vote of an older one is answered so
    that its sender catches up. A sender that we had not heard lately is also answered, because it waits to hear that.
    """
    electing = state.electing
    is_old = message.round < state.electing.round
    if is_old or not _hears(state, source):
        electing.heard[source] = state.now
        state.send(source, _notification(state))
    electing.heard[source] = state.now
    is_deaf = state.name not in message.heard and not state.as_zookeeper
    if is_old or is_deaf:
        return
    if message.round > electing.round:
        _join_round(state, message.round, vote)
    elif electing.vote is None or is_better(vote, electing.vote, state.voters):
        _vote_for(state, vote)
    electing.received[source] = vote
    electing.settled.pop(source, None)
    _consider_end(state)


def _join_round(state: State, number: int, vote: Vote) -> None:
    """Join a newer round, with the better of our own vote and the one that announced it."""
    electing = state.electing
    own = _own_vote(state)
    electing.round = number
    electing.received.clear()
    _vote_for(state, vote if is_better(vote, own, state.voters) else own)


def _vote_for(state: State, vote: Vote) -> None:
    electing = state.electing
    electing.vote = vote
    electing.finalizing = False
    electing.received[state.name] = vote
    electing.backoff = state.settings.notification_timeout_shortest
    state.explain(rules.VOTE, candidate=vote.leader, round=electing.round, zxid=vote.zxid, epoch=vote.current_epoch)
    _send_to_all(state)


def _settled_vote_received(state: State, source: str, message: Notification, vote: Vote) -> str | None:
    """Take the word of a server that has a leader. If a quorum has the same one, and it agrees, join them."""
    electing = state.electing
    leader = vote.leader
    electing.settled[source] = message
    electing.received.pop(source, None)
    same_round = _supporters(state, leader, message.round)
    any_round = [name for name, notification in electing.settled.items() if _elects(notification, leader)]
    if not (state.is_quorum(same_round) or state.is_quorum(any_round)):
        return None
    if not _leads(state, leader, message.round):
        return None
    electing.round = message.round
    electing.vote = vote
    return leader


def _supporters(state: State, leader: str, number: int) -> list[str]:
    """The servers that vote for `leader` in round `number`, or have elected it there."""
    electing = state.electing
    found = [
        name
        for name, notification in electing.settled.items()
        if notification.round == number and _elects(notification, leader)
    ]
    if number == electing.round:
        found += [name for name, vote in electing.received.items() if vote.leader == leader]
    return found


def _leads(state: State, leader: str, number: int) -> bool:
    """Whether the elected server itself says that it leads (FastLeaderElection.checkLeader).

    If that is this server, only the present round counts: an election that it won earlier is over.
    """
    if leader == state.name:
        return state.electing.round == number
    said = state.electing.settled.get(leader)
    return said is not None and said.role == "leading"


def _elects(message: Notification, leader: str) -> bool:
    return message.vote is not None and message.vote.leader == leader


# ---------------------------------------------------------------- the end


def _consider_end(state: State) -> None:
    """Once a quorum agrees, wait a little for a better vote that may still be under way (finalizeWait)."""
    electing = state.electing
    agreed = _agreed(state)
    if agreed and not electing.finalizing:
        # A real leader opens its port after this wait, which it begins last. So a follower needs a second attempt.
        is_refused = state.as_zookeeper and electing.vote is not None and electing.vote.leader != state.name
        state.set_timer("finalize", state.settings.finalize_wait + (CONNECT_RETRY if is_refused else 0))
    electing.finalizing = agreed


def finalize(state: State) -> str | None:
    """The wait is over. Returns the elected leader if the quorum still agrees."""
    electing = state.electing
    electing.finalizing = False
    return electing.vote.leader if electing.vote is not None and _agreed(state) else None


def _agreed(state: State) -> bool:
    """Whether a quorum votes as we do."""
    electing = state.electing
    return electing.vote is not None and state.is_quorum(_supporters(state, electing.vote.leader, electing.round))
