"""A server's boot: it resumes from what its last life left on disk (Figure 2's persistent state, and the snapshot).

commitIndex and lastApplied begin at the snapshot. A record that is torn was never acknowledged, so it is dropped.
When a majority will never boot again, an operator can force the survivors to go on alone.
"""

from __future__ import annotations

from algorithms.machine import Answer, Append, Ok, Saved
from algorithms.raft import rules
from algorithms.raft.election import campaign
from algorithms.raft.log import members
from algorithms.raft.messages import Configuration, Entry, HardState, Snapshot
from algorithms.raft.snapshots import discard_log_on_disk
from algorithms.raft.state import State, become_follower

SKIPPED_TERMS = 1_000
"""By a forced recovery. The lost servers may have used terms that no survivor has heard of."""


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
        _restore_log(state, journal.first, state.whole_records(journal, Entry, rules.TORN))
    if state.settings.reads == "lease":
        # A leader may rely on a promise to give no votes, which this server has forgotten.
        state.heard_at = state.now
    state.effects.append(state.election_timer)
    _note_boot(state)


def _note_boot(state: State) -> None:
    last = state.log.last_index
    snapshot = state.snapshot_index
    if state.current_term:
        rule = rules.BOOT_FROM_SNAPSHOT if snapshot else rules.BOOT
        state.explain(rule, term=state.current_term, index=last, snapshot=snapshot)


def _restore_snapshot(state: State, snapshot: Snapshot) -> None:
    index = snapshot.last_included_index
    state.snapshot = snapshot
    state.state_machine.restore(snapshot.contents)
    state.commit_index = state.last_applied = index
    state.log.reset(index, snapshot.last_included_term, snapshot.configuration)


def _restore_log(state: State, first: int, entries: tuple[Entry, ...]) -> None:
    """Keep the entries if they agree with the snapshot, including those that it covers.

    The server may have crashed while it installed the snapshot. If the log does not have the snapshot's last entry, the
    installation was about to discard the log.
    """
    log = state.log
    before = first - 1
    last = log.base_index
    assert before <= last, f"the log begins at {first}, the snapshot ends at {last}"
    if before == last:
        log.append(entries)
    elif len(entries) >= last - before and entries[last - before - 1].term == log.base_term:
        # The term of the entry before the first one is not on disk, so the log begins after the first one.
        log.reset(first, entries[0].term, log.configuration)
        log.append(entries[1:])
    else:
        discard_log_on_disk(state, before + len(entries), last)


def force_voters(state: State, request_id: int, voters: tuple[str, ...]) -> None:
    """Write a configuration into the log that no majority has agreed to, and campaign in it.

    This is not part of Raft, and gives up its guarantees: what only the lost servers had committed is gone. They
    become learners, so that one that returns after all hears the new leader and takes its log.
    """
    log = state.log
    lost = tuple(name for name in members(state.configuration) if name not in voters)
    risk = (
        f"whatever {' '.join(lost)} committed beyond the log of {state.name}, which ends at {log.last_index}, is lost"
    )
    become_follower(state, state.current_term + SKIPPED_TERMS, rules.BEING_FORCED.words())
    state.explain(rules.FORCED, voters=voters, lost=lost, server=state.name, index=log.last_index)
    entries = (Entry(state.current_term, Configuration(voters, (), lost)),)
    log.append(entries)
    state.effects += [Append("log", log.last_index, entries), Answer(request_id, Ok(risk))]
    campaign(state, leadership_transfer=True)
