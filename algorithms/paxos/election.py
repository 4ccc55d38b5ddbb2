"""Electing a proposer, by time-outs (Paxos Made Simple, section 2.4).

Safety does not depend on it: any server may make a ballot at any time. But ballots of two proposers overtake each
other, so a server makes one only if a quorum misses the leader too. A server that was cut off then deposes no leader.
"""

from __future__ import annotations

from algorithms.paxos import rules
from algorithms.paxos.learner import ask
from algorithms.paxos.messages import PrePrepare, PrePromise, TakeOver
from algorithms.paxos.proposer import make_ballot
from algorithms.paxos.recovery import SKIPPED
from algorithms.paxos.state import State, become_follower, see
from algorithms.replicated import rules as shared
from algorithms.replicated.server import NEVER


def election_timeout(state: State) -> None:
    """No leader was heard for an election timeout: ask for the office."""
    if state.role == "leader":
        return
    state.heard_at = NEVER
    if not state.may_lead():
        _ask_as_outsider(state)
    elif state.settings.pre_prepare:
        _probe(state)
    else:
        make_ballot(state)


def _probe(state: State) -> None:
    """Ask the acceptors whether they miss a leader too. Nothing changes by asking."""
    become_follower(state, rules.TOO_FEW_PROMISES.words())
    state.role = "probing"
    state.leader = None
    state.granted = {state.name: None}
    state.explain(rules.PRE_PREPARE)
    _ask(state)
    if _has_quorums(state):
        make_ballot(state)


def _ask_as_outsider(state: State) -> None:
    """Ask the acceptors whether this server is still none of them, until a quorum knows no more than it does.

    It may have become one without hearing of it: the acceptors that decided so may no longer count, and no leader may
    be up to report it. An outsider makes no ballots.
    """
    become_follower(state, rules.NO_ACCEPTOR.words())
    state.leader = None
    state.granted = {}
    if state.relieved:
        return
    state.explain(rules.OUTSIDER)
    _ask(state)


def _ask(state: State) -> None:
    state.attempt += 1
    state.effects.append(state.election_timer)
    names = {name: None for config in state.configurations.since(state.commit_index + 1) for name in config.acceptors}
    for name in names:
        if name != state.name:
            state.send(name, PrePrepare(state.attempt))


def _has_quorums(state: State) -> bool:
    """Whether a quorum of phase 1 has answered, of every configuration that counts after the commit index."""
    for configuration in state.configurations.since(state.commit_index + 1):
        count = sum(name in state.granted for name in configuration.acceptors)
        if count < state.quorums_among(configuration).phase_1:
            return False
    return True


def pre_promise(state: State, source: str, message: PrePromise) -> None:
    """An acceptor reports whether it misses a leader."""
    see(state, message.promised)
    if message.attempt != state.attempt:
        return
    if message.commit_index - state.commit_index > SKIPPED // 2:
        ask(state, source)  # The others may have gone on without this server, by a forced recovery.
    elif state.role == "probing" and message.granted:
        state.granted[source] = None
        if _has_quorums(state):
            make_ballot(state)
    elif state.leader is None and not state.may_lead():
        _hear_commit_index(state, source, message.commit_index)


def _hear_commit_index(state: State, source: str, commit_index: int) -> None:
    """An acceptor reports to an outsider up to where it knows what is chosen.

    An acceptor that has not learned its own configuration will make no ballot. If the outsiders left it alone, no
    server might ever lead again.
    """
    if commit_index > state.commit_index:
        ask(state, source)
        return
    if commit_index < state.configurations.newest.slot - state.settings.alpha:
        # If it stopped asking now, the new acceptors might never learn that they count, and nobody would lead.
        return
    state.granted[source] = None
    state.relieved = _has_quorums(state)


def take_over(state: State, source: str, message: TakeOver) -> None:
    """The leader hands over: make the next ballot at once, without asking (dissertation 3.10)."""
    see(state, message.ballot)
    if state.role != "leader" and message.ballot >= state.promised and state.may_lead():
        state.explain(shared.TAKE_OVER, leader=source)
        make_ballot(state, handover=message.ballot)
