"""Commitment: what a leader concludes from its followers' answers (Figure 2, "Leaders"; sections 5.3 and 5.4).

The leader keeps a `Progress` for each follower. A successful answer raises its `match_index`, and once a majority has
an entry, `advance_commit_index` commits it. Everything else waits for that: clients, reads, configuration changes and
transfers. A refusal lowers the follower's `next_index`, and the leader tries again from there.

Each answer also repeats the number of a heartbeat *round*, which proves that this server still led when it began.
"""

from __future__ import annotations

from algorithms.raft import rules
from algorithms.raft.log import agreed
from algorithms.raft.membership import after_commit, learner_advanced, voters_answered
from algorithms.raft.messages import AppendEntriesResponse, InstallSnapshotResponse, LogSaved
from algorithms.raft.replication import apply_committed, replicate
from algorithms.raft.snapshots import send_lost_again, take_acknowledgement
from algorithms.raft.state import LeaderState, Progress, State, see_newer_term
from algorithms.replicated.requests import advance_transfer, confirm_reads, release_held_reads

# ---------------------------------------------------------------- answers


def append_entries_response(state: State, source: str, message: AppendEntriesResponse) -> None:
    """On success, update nextIndex and matchIndex; if the logs disagree, go back and try again (section 5.3)."""
    if message.term != state.current_term or state.leading is None:
        _from_another_term(state, source, message.term)
        return
    leading = state.leading
    progress = leading.progress.get(source)
    if progress is None:
        return

    # Even a refusal shows that the follower accepts this leader, so it counts for reads and configuration changes.
    progress.unheard = 0
    is_new_round = message.round > progress.round
    if is_new_round:
        progress.round = message.round
        if leading.reads.waiting or leading.reads.rounds_begun:
            confirm_reads(state, leading)
        if leading.change is not None:
            voters_answered(state, leading)

    if progress.transmission is not None:  # The follower is being sent a snapshot.
        send_lost_again(state, leading, source, progress, message.round)
    elif not message.success:
        _back_up(state, leading, source, progress, message, is_new_round)
    elif message.match_index > progress.match_index or progress.window.sent or progress.probing:
        progress.accepted(message.match_index, state.now)
        _follower_advanced(state, leading, source, progress)


def install_snapshot_response(state: State, source: str, message: InstallSnapshotResponse) -> None:
    """Send the next chunks, or, once the snapshot is installed, the entries that follow it."""
    if message.term != state.current_term or state.leading is None:
        _from_another_term(state, source, message.term)
        return
    leading = state.leading
    progress = leading.progress.get(source)
    if progress is None:
        return

    progress.unheard = 0
    progress.round = max(progress.round, message.round)
    confirm_reads(state, leading)
    voters_answered(state, leading)

    if take_acknowledgement(state, leading, source, progress, message):
        _follower_advanced(state, leading, source, progress)


def log_saved(state: State, source: str, message: LogSaved) -> None:
    """Count the leader's own copy of the log like a follower's, now that it is on disk (dissertation 10.2.1)."""
    leading = state.leading
    if leading is not None and message.term == state.current_term:
        leading.own.match_index = message.match_index
        advance_commit_index(state, leading)


def _from_another_term(state: State, source: str, term: int) -> None:
    """Adopt the sender's term if it is newer. An answer to an earlier term's message tells nothing else."""
    if term > state.current_term:
        see_newer_term(state, term, source)


def _follower_advanced(state: State, leading: LeaderState, source: str, progress: Progress) -> None:
    """Commit and send what is possible, now that a follower's log agrees further or its window has room again."""
    if progress.match_index > state.commit_index:
        advance_commit_index(state, leading)
    if state.leading is not leading:
        return  # It has committed a configuration without itself, and has stepped down.

    replicate(state, leading, source, progress)
    if leading.change is not None:
        learner_advanced(state, leading, source, progress)
    if leading.transfer is not None and leading.transfer.target == source:
        advance_transfer(state, leading)


# ---------------------------------------------------------------- where the logs disagree


def _back_up(
    state: State,
    leading: LeaderState,
    source: str,
    progress: Progress,
    message: AppendEntriesResponse,
    is_new_round: bool,
) -> None:
    """Decrement nextIndex and retry, unless the refusal is out of date.

    In a refusal, `message.match_index` is the index at which the consistency check failed.
    """
    if not _is_current_refusal(progress, message, is_new_round):
        return

    next_index = _next_index_after_refusal(state, message)
    if message.match_index > progress.match_index:
        # The logs are known to agree up to `progress.match_index`, so there is no need to go back beyond it.
        next_index = max(next_index, progress.match_index + 1)

    state.explain(rules.BACK_UP, follower=source, index=message.match_index, next_index=next_index)
    progress.refused(next_index)
    replicate(state, leading, source, progress)


def _is_current_refusal(progress: Progress, message: AppendEntriesResponse, is_new_round: bool) -> bool:
    """Whether a refusal says something about the follower's log as it is now.

    One at or below match_index was overtaken by an acknowledgement, unless it answers a newer round than any answer
    before. Then the follower has lost entries that it had acknowledged, as after a disk that lied or was wiped.
    """
    if message.match_index == 0:  # All logs agree there: what was refused is a term that this server led earlier.
        return False
    if progress.probing:
        return message.match_index == progress.next_index - 1
    return is_new_round or message.match_index > progress.match_index


def _next_index_after_refusal(state: State, message: AppendEntriesResponse) -> int:
    """Choose the next index to try, skipping the follower's conflicting term as a whole.

    That is after the leader's own last entry of that term or, if it has none, before the follower's first one.
    """
    last_of_conflict_term = state.log.last_of_term(message.conflict_term, message.match_index)
    if last_of_conflict_term is not None:
        return last_of_conflict_term + 1
    return min(message.conflict_index, message.match_index)


# ---------------------------------------------------------------- committing


def advance_commit_index(state: State, leading: LeaderState) -> None:
    """If a majority has N on disk and log[N].term == currentTerm, set commitIndex = N."""
    index = agreed(state.log.configuration, leading.match_indexes())
    if index <= state.commit_index or not _may_commit(state, index):
        return

    state.commit_index = index
    state.explain(rules.COMMIT, index=index)
    apply_committed(state)
    release_held_reads(state, leading)
    after_commit(state, leading)


def _may_commit(state: State, index: int) -> bool:
    """Whether counting replicas may commit this entry: only if it is of the leader's own term (section 5.4.2).

    Such an entry commits all before it.

    In Figure 8, a leader of term 4 brings an entry of term 2 to a majority and fails. A server whose log ends in term 3
    can still win the next election, for term 3 beats term 2, and overwrite the entry everywhere. With an entry of term
    4 on a majority, that server could not have won. `commit_only_current_term = false` lets the loss happen.
    """
    return state.log.term_at(index) == state.current_term or not state.settings.commit_only_current_term
