"""A server's boot: it resumes from what its last life left on disk (Paxos Made Simple, section 2.5).

Its promise and its accepted proposals are as they were reported. A record that is torn was never reported, so it is
dropped.
"""

from __future__ import annotations

from algorithms.machine import Answer, Journal, Ok, Saved
from algorithms.paxos import rules
from algorithms.paxos.learner import advance
from algorithms.paxos.messages import AcceptorState, Configuration, ConfigurationFrom, Proposal, Snapshot
from algorithms.paxos.proposer import make_ballot
from algorithms.paxos.snapshots import install, restore
from algorithms.paxos.state import State, become_follower, see
from algorithms.wording import join_with_and

SKIPPED = 1_000_000
"""The slots that a forced recovery skips. The lost acceptors may have used some that no survivor has heard of."""


def boot(state: State, saved: Saved) -> None:
    """Restore promise, snapshot and log, and start as a follower. Slots after the commit index may be chosen or not."""
    cell = saved.cell("acceptor")
    snapshot = saved.cell("snapshot")
    journal = saved.journal("log")
    remembered = cell if isinstance(cell, AcceptorState) else AcceptorState()
    state.acceptor.promised = remembered.promised
    see(state, remembered.promised)
    if isinstance(snapshot, Snapshot):
        state.snapshot = snapshot
        restore(state, snapshot)
    if journal is not None:
        _replay(state, journal)
    state.acceptor.forget(state.snapshot_index)
    _learn_again(state, remembered.commit_index)
    if state.settings.reads == "lease":
        # A leader may rely on a promise to make no ballots, which this server has forgotten.
        state.heard_at = state.now
    state.effects.append(state.election_timer)
    _note_boot(state)


def _replay(state: State, journal: Journal) -> None:
    """Accept again what was accepted, in the same order."""
    proposals = state.whole_records(journal, Proposal, rules.TORN)
    state.acceptor.next_number = journal.first
    state.acceptor.take(proposals)


def _learn_again(state: State, commit_index: int) -> None:
    """Apply the slots that were known to be chosen, as far as the log has their values."""
    slot = state.commit_index
    while slot < commit_index and slot + 1 in state.acceptor.accepted:
        slot += 1
    if slot > state.commit_index:
        advance(state, slot)


def _note_boot(state: State) -> None:
    last = state.acceptor.last_slot
    snapshot = state.snapshot_index
    if state.promised.round:
        rule = rules.BOOT_FROM_SNAPSHOT if snapshot else rules.BOOT
        state.explain(rule, promised=state.promised, slot=last, snapshot=snapshot)


def force_acceptors(state: State, request_id: int, acceptors: tuple[str, ...]) -> None:
    """After the loss of a quorum: take everything accepted here for chosen, and go on with new acceptors.

    This is not part of Paxos, and gives up its guarantees. The result is a snapshot far beyond every log, so that the
    other servers take it in place of their own.
    """
    become_follower(state, rules.BEING_FORCED.words())
    last = max(state.acceptor.last_slot, state.commit_index)
    lost = [name for name in state.configuration_for(state.commit_index + 1).acceptors if name not in acceptors]
    risk = f"whatever {join_with_and(lost)} chose beyond the log of {state.name}, which ends at {last}, is lost"
    state.explain(rules.FORCED, acceptors=acceptors, lost=tuple(lost), server=state.name, slot=last)
    for proposal in state.acceptor.proposals(state.commit_index + 1, last):
        state.apply(proposal.value, proposal.slot)
    configuration = ConfigurationFrom(last + SKIPPED + 1, Configuration(acceptors))
    install(state, Snapshot(last + SKIPPED, (configuration,), state.state_machine.contents()))
    state.effects.append(Answer(request_id, Ok(risk)))
    make_ballot(state)
