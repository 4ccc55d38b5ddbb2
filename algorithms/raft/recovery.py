"""Crash recovery: a server restarts from what is on its disk (Figure 2's persistent state, and the snapshot).

`boot` reads the term and the vote (the *hard state*), then the snapshot, then the log. commitIndex and lastApplied
begin at the snapshot. A log record that a power loss has torn was never acknowledged, so it is dropped.

When a majority will never boot again, an operator can force the survivors to go on alone, with `force_voters`.
"""

from __future__ import annotations

from algorithms.machine import Answer, Append, Ok, Saved
from algorithms.raft import rules
from algorithms.raft.election import campaign
from algorithms.raft.log import members
from algorithms.raft.messages import Configuration, Entry, HardState, Snapshot
from algorithms.raft.snapshots import discard_log_on_disk
from algorithms.raft.state import State, become_follower
from algorithms.wording import join_with_and

SKIPPED_TERMS = 1_000
"""How many terms a forced recovery skips. The lost servers may have used terms that no survivor has heard of."""


def boot(state: State, saved: Saved) -> None:
    """Restore term, vote, snapshot and log, and start as a follower."""
    hard_state = saved.cell("hard_state")
    if isinstance(hard_state, HardState):
        state.current_term = hard_state.current_term
        state.voted_for = hard_state.voted_for

    snapshot = saved.cell("snapshot")
    if isinstance(snapshot, Snapshot):
        _restore_snapshot(state, snapshot)

    journal = saved.journal("log")
    if journal is not None:
        entries = state.whole_records(journal, Entry, rules.TORN)
        _restore_log(state, journal.first, entries)

    if state.settings.reads == "lease":
        # A leader's lease may rely on a promise to give no votes, which this server has forgotten. So it acts as if it
        # had just heard from a leader.
        state.heard_at = state.now
    state.effects.append(state.election_timer)
    _explain_boot(state)


def _explain_boot(state: State) -> None:
    """Note what was restored, unless the server has never been in a term."""
    if not state.current_term:
        return
    snapshot_index = state.snapshot_index
    rule = rules.BOOT_FROM_SNAPSHOT if snapshot_index else rules.BOOT
    state.explain(rule, term=state.current_term, index=state.log.last_index, snapshot=snapshot_index)


def _restore_snapshot(state: State, snapshot: Snapshot) -> None:
    """Load the snapshot into the state machine, and let the log begin where the snapshot ends."""
    index = snapshot.last_included_index
    state.snapshot = snapshot
    state.state_machine.restore(snapshot.contents)
    state.commit_index = index
    state.last_applied = index
    state.log.reset(index, snapshot.last_included_term, snapshot.configuration)


def _restore_log(state: State, first_index: int, entries: tuple[Entry, ...]) -> None:
    """Keep the entries on disk if they agree with the snapshot, including those that it covers.

    The server may have crashed while it installed the snapshot. If the log does not have the snapshot's last entry, the
    installation was about to discard the log.
    """
    log = state.log
    snapshot_index = log.base_index
    overlap = snapshot_index - (first_index - 1)  # How many indexes the snapshot covers from `first_index` on.
    assert overlap >= 0, f"the log begins at {first_index}, the snapshot ends at {snapshot_index}"
    if overlap == 0:
        log.append(entries)
        return

    has_last_of_snapshot = len(entries) >= overlap and entries[overlap - 1].term == log.base_term
    if has_last_of_snapshot:
        # The term of the entry before the first one is not on disk, so the log begins after the first one.
        log.reset(first_index, entries[0].term, log.configuration)
        log.append(entries[1:])
    else:
        last_on_disk = first_index + len(entries) - 1
        discard_log_on_disk(state, last_on_disk, snapshot_index)


def force_voters(state: State, request_id: int, voters: tuple[str, ...]) -> None:
    """Write a configuration into the log that no majority has agreed to, and campaign in it.

    This is not part of Raft, and gives up its guarantees: what only the lost servers had committed is gone. They
    become learners, so that one that returns after all hears the new leader and takes its log.
    """
    log = state.log
    lost = tuple(name for name in members(state.configuration) if name not in voters)
    lost_names = join_with_and(lost)
    warning = f"whatever {lost_names} committed beyond the log of {state.name}, which ends at {log.last_index}, is lost"

    become_follower(state, state.current_term + SKIPPED_TERMS, rules.BEING_FORCED.words())
    state.explain(rules.FORCED, voters=voters, lost=lost, server=state.name, index=log.last_index)

    configuration = Configuration(voters, old_voters=(), learners=lost)
    entries = (Entry(state.current_term, configuration),)
    log.append(entries)
    state.effects.append(Append("log", log.last_index, entries))
    state.effects.append(Answer(request_id, Ok(warning)))

    # As in a transfer of leadership, the voters must not ignore the request for the sake of a leader they still trust.
    campaign(state, leadership_transfer=True)
