"""The acceptor: it promises ballots and accepts proposals (Paxos Made Simple, section 2.2), for all slots at once.

A promise and an acceptance are on disk before they are reported.
"""

from __future__ import annotations

from algorithms.ballots import NO_BALLOT, Ballot
from algorithms.machine import Send
from algorithms.paxos import rules
from algorithms.paxos.learner import ask, learn_accepted
from algorithms.paxos.log import describe
from algorithms.paxos.messages import (
    Accept,
    Accepted,
    Heartbeat,
    HeartbeatReply,
    Prepare,
    PrePrepare,
    PrePromise,
    Promise,
    Proposal,
    Refused,
)
from algorithms.paxos.snapshots import first_part
from algorithms.paxos.state import State, become_follower, promise_ballot

# ---------------------------------------------------------------- phase 1


def pre_prepare(state: State, source: str, message: PrePrepare) -> None:
    """Report whether this server misses a leader too. Nothing is promised.

    Only acceptors are asked this. So an outsider that has stopped asking may have missed a configuration.
    """
    if state.relieved and not state.may_count():
        ask(state, source)
    granted = True
    if _hears_leader(state):
        granted = False
        rule = rules.ANSWER_PRE_PREPARE if state.leader else rules.MAY_STILL_LEAD
        state.explain(rule, candidate=source, leader=state.leader)
    elif _expects_leader(state, source):
        granted = False
        state.explain(rules.JUST_PROMISED, candidate=source, promised=state.promised)
    state.send(source, PrePromise(message.attempt, granted, state.promised, state.commit_index))


def prepare(state: State, source: str, message: Prepare) -> None:
    """Phase 1b: promise a ballot that is higher than all before, and report what was accepted.

    A second copy of the request is answered again. With `leader_stickiness`, a server in contact with a leader ignores
    the request, which is what leases rely on; only the leader itself may ask for its successor.
    """
    ballot = message.ballot
    promised = state.promised
    if ballot < promised:
        state.explain(rules.P1A, candidate=ballot.proposer, ballot=ballot, promised=promised)
        state.send(source, Refused(ballot, promised))
        return
    if not message.first_slot:
        if ballot == promised and state.role == "follower":
            state.effects.append(state.election_timer)
        return
    if ballot > promised:
        if max(state.commit_index, message.first_slot - 1) < state.joins_at:
            # Its empty log could complete a quorum of a configuration that has been replaced.
            state.explain(rules.WIPED, candidate=source, ballot=ballot)
            return
        if state.settings.leader_stickiness and _hears_leader(state) and not _is_handed_over(state, message):
            state.explain(rules.STICKINESS, candidate=source, ballot=ballot, leader=state.leader)
            return
        become_follower(state, rules.HIGHER_BALLOT.words(other=source, promised=ballot))
        state.leader = None
        promise_ballot(state, ballot)
        state.explain(rules.PHASE_1B, ballot=ballot)
        state.effects.append(state.election_timer)
    answer = _promise(state, message)
    if ballot == promised and answer.next_slot and state.role == "follower":
        # A long report may take more than an election timeout. A new ballot would only begin it again, for ever.
        state.promised_at = state.now
        state.effects.append(state.election_timer)
    state.send(source, answer)


def _hears_leader(state: State) -> bool:
    return state.role == "leader" or state.heard_lately()


def _is_handed_over(state: State, message: Prepare) -> bool:
    """Whether the leader that this server follows has asked for the ballot. An earlier leader's request is void."""
    return state.promised != NO_BALLOT and message.handover == state.promised


def _expects_leader(state: State, source: str) -> bool:
    """Whether another proposer is in phase 1, and should have the time to finish it."""
    lately = 0 <= state.now - state.promised_at < state.settings.election_timeout_shortest
    return lately and state.promised.proposer != source


def _promise(state: State, message: Prepare) -> Promise:
    """Everything accepted from `first_slot` on, or the first part of it."""
    acceptor = state.acceptor
    first = message.first_slot
    accepted = tuple(acceptor.proposals(first, acceptor.last_slot))
    part = first_part(accepted[: state.settings.max_batch], state.settings.snapshot_chunk)
    next_slot = part[-1].slot + 1 if len(part) < len(accepted) else 0
    return Promise(message.ballot, first, part, next_slot, state.commit_index)


# ---------------------------------------------------------------- phase 2


def accept(state: State, source: str, message: Accept) -> None:
    """Phase 2b, for several slots at once: accept the values unless a higher ballot was promised."""
    ballot = message.ballot
    first = message.first_slot
    if (ballot != state.acceptor.promised or state.leader != source) and not _follow(state, source, ballot):
        return
    state.heard_at = state.now
    state.effects.append(state.election_timer)
    state.write(_news(state, message))
    if message.commit_index > state.commit_index:
        learn_accepted(state, ballot, message.commit_index)
    state.effects.append(Send(source, Accepted(ballot, first, first + len(message.values) - 1)))


def heartbeat(state: State, source: str, message: Heartbeat) -> None:
    """The leader is alive, and reports what is chosen.

    If this server has not reached the commit index of the heartbeat before, or is further than alpha behind, it has
    missed something and asks for it.
    """
    ballot = message.ballot
    commit_index = message.commit_index
    if (ballot != state.acceptor.promised or state.leader != source) and not _follow(state, source, ballot):
        return
    state.heard_at = state.now
    state.effects.append(state.election_timer)
    if commit_index > state.commit_index:
        learn_accepted(state, ballot, commit_index)
        if state.commit_index < max(state.told_commit, commit_index - state.settings.alpha):
            ask(state, source)
        state.told_commit = commit_index
    state.effects.append(Send(source, HeartbeatReply(ballot, state.commit_index, message.round)))


def _follow(state: State, source: str, ballot: Ballot) -> bool:
    """Whether `source` may lead in `ballot`. If so, promise the ballot and follow."""
    promised = state.promised
    if ballot < promised:
        state.explain(rules.REFUSE_LEADER, candidate=source, ballot=ballot, promised=promised)
        state.send(source, Refused(ballot, promised))
        return False
    if ballot == state.ballot:
        state.explain(rules.LOST_DISK, leader=source, ballot=ballot)
        return False
    become_follower(state, rules.OTHER_LEADS.words(other=source, promised=ballot))
    if ballot > promised:
        promise_ballot(state, ballot)
        state.question = None  # A new leader may have restarted and forgotten it.
    state.leader = source
    state.told_commit = 0
    state.relieved = False
    state.explain(rules.FOLLOW, leader=source, ballot=ballot)
    return True


def _news(state: State, message: Accept) -> tuple[Proposal, ...]:
    """The proposals that are not accepted in this ballot yet. Slots known to be chosen need no writing."""
    accepted = state.acceptor.accepted
    ballot = message.ballot
    commit_index = state.commit_index
    news: list[Proposal] = []
    for slot, value in enumerate(message.values, message.first_slot):
        ours = accepted.get(slot)
        if slot <= commit_index:
            if ours is not None and ours.value != value:
                state.explain(rules.TWO_VALUES, slot=slot, chosen=describe(ours.value), proposed=describe(value))
        elif ours is None or ours.ballot != ballot:
            news.append(Proposal(slot, ballot, value))
    return tuple(news)
