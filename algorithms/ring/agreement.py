"""How the members agree on the ring of the next epoch: one instance of single-decree Paxos for each epoch.

The acceptors are the members of the present epoch, so each ring decides by majority which ring succeeds it. One ring is
chosen in each epoch; by induction, all nodes agree on the acceptors of the next one. (Lamport, "Paxos Made Simple",
2001, section 2.2. Configurations that choose their successor are from Lynch and Shvartsman, "RAMBO", 2002.)

Promises and acceptances are on disk before they are sent.
"""

from __future__ import annotations

from algorithms.ring import rules
from algorithms.ring.messages import Accept, Accepted, Ballot, Prepare, Promise, RingIs, WhichRing
from algorithms.ring.proposal import NO_BALLOT, Acceptor, Proposal
from algorithms.ring.state import State
from algorithms.ring.table import Ring


def order(ballot: Ballot) -> tuple[int, str]:
    """The sort key of ballots: by round, then by proposer."""
    return ballot.round, ballot.proposer


# ---------------------------------------------------------------- proposer


def propose(state: State, ring: Ring) -> None:
    """Phase 1a: ask the members for promises, in a higher round than any that was reported.

    The ballot is saved first, as a promise to oneself. Otherwise a server could propose two rings under one ballot, in
    two lives, or as a node that is not a member and so never promises anything.
    """
    acceptor = _acceptor(state)
    last = state.proposal.highest.round if state.proposal else 0
    state.proposal = Proposal(ring, Ballot(max(last, acceptor.promised.round) + 1, state.name))
    state.transition.proposed[ring.changes] = None
    _save(state, Acceptor(ring.epoch, state.proposal.ballot, acceptor.accepted_ballot, acceptor.accepted))
    for member in state.ring.names:
        state.send(member, Prepare(ring.epoch, state.proposal.ballot))
    timeout = state.settings.exchange_timeout
    state.set_timer("proposal", timeout, 3 * timeout)


def promise(state: State, source: str, message: Promise) -> None:
    """Phase 2a, after a majority of promises: ask the members to accept a ring."""
    proposal = state.proposal
    if proposal is None or not _answers(message, proposal) or proposal.accepting:
        return
    if not message.granted:
        _outbid(state, source, message.promised)
        return
    proposal.promises[source] = message
    if _is_majority(state, len(proposal.promises)):
        proposal.accepting = True
        proposal.ring = _safe_ring(state, proposal)
        for member in state.ring.names:
            state.send(member, Accept(proposal.ballot, proposal.ring))


def accepted(state: State, source: str, message: Accepted) -> Ring | None:
    """Count an acceptance; returns the ring if a majority has accepted it, which means that it is chosen."""
    proposal = state.proposal
    if proposal is None or not _answers(message, proposal) or not proposal.accepting:
        return None
    if not message.granted:
        _outbid(state, source, message.promised)
        return None
    proposal.accepts[source] = None
    return proposal.ring if _is_majority(state, len(proposal.accepts)) else None


def _answers(message: Promise | Accepted, proposal: Proposal) -> bool:
    """Rounds start again in each epoch, so a late answer from an earlier epoch may carry the same ballot."""
    return (message.epoch, message.ballot) == (proposal.ring.epoch, proposal.ballot)


def _safe_ring(state: State, proposal: Proposal) -> Ring:
    """The ring that may be proposed: the one accepted under the highest ballot, or the server's own if there is none.

    An earlier proposer may have had its ring chosen without anybody here knowing. Then a majority has accepted it, and
    every majority of promises includes one of these members. Proposing the reported ring again can only confirm the
    choice; proposing another one could undo it.
    """
    found = [
        promise for promise in proposal.promises.values() if promise.accepted is not None and promise.accepted_ballot
    ]
    if not found:
        return proposal.ring
    best = max(found, key=lambda promise: order(promise.accepted_ballot or NO_BALLOT))
    assert best.accepted is not None, "Only promises with a ring were considered."
    state.explain(rules.ADOPTED, proposer=best.accepted.proposer)
    return best.accepted


def _outbid(state: State, source: str, promised: Ballot) -> None:
    """Remember the higher ballot. The timer of the proposal tries again above it, after a random time."""
    assert state.proposal is not None, "Only a proposer can be outbid."
    if order(promised) > order(state.proposal.highest):
        state.proposal.highest = promised
        state.explain(rules.OUTBID, peer=source, proposer=promised.proposer, round=promised.round)


def _is_majority(state: State, count: int) -> bool:
    return 2 * count > len(state.ring.members)


# ---------------------------------------------------------------- acceptor


def prepare(state: State, source: str, message: Prepare) -> None:
    """Phase 1b: promise to accept nothing under a lower ballot, unless a higher one has the promise already."""
    if not _is_next(state, source, message.epoch):
        return
    acceptor = _acceptor(state)
    granted = order(message.ballot) >= order(acceptor.promised)
    if granted and message.ballot != acceptor.promised:
        _save(state, Acceptor(message.epoch, message.ballot, acceptor.accepted_ballot, acceptor.accepted))
    answer = Promise(
        message.epoch,
        message.ballot,
        granted,
        state.acceptor.promised,
        state.acceptor.accepted_ballot,
        state.acceptor.accepted,
    )
    state.send(source, answer)


def accept(state: State, source: str, message: Accept) -> None:
    """Phase 2b: accept the ring, unless a higher ballot has the promise."""
    if not _is_next(state, source, message.ring.epoch):
        return
    acceptor = _acceptor(state)
    granted = order(message.ballot) >= order(acceptor.promised)
    if granted:
        _save(state, Acceptor(message.ring.epoch, message.ballot, message.ballot, message.ring))
    state.send(source, Accepted(message.ring.epoch, message.ballot, granted, state.acceptor.promised))


def _is_next(state: State, source: str, epoch: int) -> bool:
    """Only the epoch after the present one can be voted on. A proposer with an older or a newer ring is brought up to
    date, or asked for its ring."""
    if epoch <= state.ring.epoch:
        state.send(source, RingIs(state.ring))
    elif epoch > state.ring.epoch + 1:
        state.send(source, WhichRing(state.ring.epoch))
    return epoch == state.ring.epoch + 1


def _acceptor(state: State) -> Acceptor:
    """The votes for the next epoch. Votes for an earlier one do not bind."""
    if state.acceptor.epoch != state.ring.epoch + 1:
        state.acceptor = Acceptor(state.ring.epoch + 1)
    return state.acceptor


def _save(state: State, acceptor: Acceptor) -> None:
    state.acceptor = acceptor
    state.save("acceptor", acceptor)
