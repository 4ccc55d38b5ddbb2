"""What the general invariants mean for Raft: what its answers claim, what is persistent (Figure 2), what is derived."""

from collections.abc import Iterator, Mapping

from algorithms.machine import Received
from algorithms.raft.log import describe
from algorithms.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    Configuration,
    Entry,
    HardState,
    InstallSnapshotResponse,
    LogSaved,
    RequestVoteResponse,
    Snapshot,
)
from algorithms.raft.state import State
from nodes.observation import Turn
from playground.checks import Derived, Held
from playground.systems.replicated import replayed

# ---------------------------------------------------------------- acknowledgements


def _votes(turn: Turn, state: State, disk: Held, answer: RequestVoteResponse) -> str | None:
    is_synced = state.voted_for is not None and disk.cell("hard_state") == HardState(answer.term, state.voted_for)
    if answer.vote_granted and not answer.pre_vote and not is_synced:
        return f"that it has its vote in term {answer.term}, but has not synced that vote"
    return None


def _matches(turn: Turn, state: State, disk: Held, answer: AppendEntriesResponse) -> str | None:
    request = turn.event.message if type(turn.event) is Received else None
    if not answer.success or type(request) is not AppendEntries:
        return None
    saved = disk.cell("hard_state")
    if type(saved) is not HardState or saved.current_term < answer.term:
        return f"that it follows in term {answer.term}, but has not synced that term"
    index = answer.match_index
    last = request.prev_log_index + len(request.entries)
    if index > last:
        return f"that their logs agree up to entry {index}, but has compared them only up to {last}"
    term = request.entries[-1].term if request.entries else request.prev_log_term
    return _lacks(disk, index, term if index == last and index > state.log.base_index else None)


def _installs(turn: Turn, state: State, disk: Held, answer: InstallSnapshotResponse) -> str | None:
    # After a forced recovery or a loss of disks, a leader may have cut committed entries off this log.
    is_checked = answer.installed and state.commit_index <= state.log.last_index
    return _lacks(disk, answer.last_included_index, None) if is_checked else None


def _saves(turn: Turn, state: State, disk: Held, message: LogSaved) -> str | None:
    return _lacks(disk, message.match_index, message.term)


def _lacks(disk: Held, index: int, term: int | None) -> str | None:
    entry = disk.record("log", index)
    if not index or (type(entry) is Entry and (term is None or entry.term == term)):
        return None
    snapshot = disk.cell("snapshot")
    if type(snapshot) is Snapshot and snapshot.last_included_index >= index:
        return None
    if type(entry) is Entry:
        return f"that it has entry {index} of term {term}, but its disk has one of term {entry.term} there"
    return f"that it has entry {index}, but has not synced that entry"


CLAIMS = {
    RequestVoteResponse: _votes,
    AppendEntriesResponse: _matches,
    InstallSnapshotResponse: _installs,
    LogSaved: _saves,
}

# ---------------------------------------------------------------- recovery and derived values


def persistent(state: State) -> Mapping[str, object]:
    """Term, vote, snapshot and log."""
    log = state.log
    snapshot = state.snapshot
    found: dict[str, object] = {"term": state.current_term, "vote": state.voted_for, "snapshot": snapshot}
    # A boot rightly discards a log that contradicts the snapshot, as one may after a forced recovery.
    if snapshot is None or log.term_at(snapshot.last_included_index) == snapshot.last_included_term:
        found["log"] = {index: entry for index, entry in _entries(state) if index > state.snapshot_index}
        found["configuration"] = describe(state.configuration)
    return found


def derived(state: State, has_all_applied: bool) -> Iterator[Derived]:
    """`has_all_applied`: whether the entries that the server has applied are still those in its log."""
    log = state.log
    entries = _entries(state)
    yield Derived("last index", log.last_index, log.base_index + len(entries))
    yield Derived("last term", log.last_term, entries[-1][1].term if entries else log.base_term)
    changes = [(index, entry.payload) for index, entry in entries if type(entry.payload) is Configuration]
    if changes or log.configuration_index > log.base_index:
        index, configuration = changes[-1] if changes else (None, None)
        yield Derived("index of the configuration", log.configuration_index, index)
        yield Derived("configuration", log.configuration, configuration)
    if has_all_applied:
        applied = [
            (index, entry.payload) for index, entry in entries if state.snapshot_index < index <= state.last_applied
        ]
        yield from replayed(state, state.snapshot.contents if state.snapshot else None, applied)


def _entries(state: State) -> list[tuple[int, Entry]]:
    return list(enumerate(state.log.entries, state.log.first_index))
