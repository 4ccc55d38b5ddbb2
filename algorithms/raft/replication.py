"""Log replication: AppendEntries, as leaders send it and as followers receive it (Figure 2; section 5.3).

The leader adds an entry in `append_entry`, and `replicate` sends each follower what it lacks, as far as that follower's
*window* of unanswered messages has room. `begin_round` sends a numbered *round* of heartbeats. A follower checks and
stores entries in `append_entries`, and every server applies the committed ones in `apply_committed`.

A leader never waits for its own disk before it sends (`at_once`): its term and vote were durable before it could win,
and entries that it has not written itself yet it does not count (dissertation 10.2.1). A follower acknowledges only
what is on its disk. What a leader makes of the answers is in `commitment.py`.

With `sync_delays_heartbeats`, a leader works like etcd's, where one loop sends a batch of entries and then syncs it.
The batch still travels while the disk writes, but every later message waits for that sync.
"""

from __future__ import annotations

from algorithms.machine import Append, Send
from algorithms.raft import rules
from algorithms.raft.log import in_words
from algorithms.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    Configuration,
    Entry,
    InstallSnapshot,
    InstallSnapshotResponse,
    LogSaved,
)
from algorithms.raft.snapshots import begin_transmission, is_being_sent, receive_chunk, take_if_due
from algorithms.raft.state import LeaderState, Progress, State, become_follower, see_newer_term
from algorithms.replicated.messages import Carried, ClientCommand, NoOp, Publish
from algorithms.replicated.window import size_of

FROM_THE_START = 1
"""All logs agree before their first entry, so a heartbeat with this next index is never refused."""

# ---------------------------------------------------------------- leaders: sending


def append_entry(
    state: State, leading: LeaderState, payload: ClientCommand | Configuration | NoOp | Carried | Publish
) -> int:
    """Append an entry to the leader's log, and send it to all followers while the disk writes it. Returns its index."""
    log = state.log
    entry = Entry(state.current_term, payload)
    log.append((entry,))
    index = log.last_index
    if type(payload) is Configuration:
        leading.adopt(payload, index)

    # The message to itself waits for the sync, and so tells the leader when its own copy is durable.
    write = Append("log", index, (entry,))
    confirmation = Send(state.name, LogSaved(state.current_term, index))

    # Where every message waits for earlier writes, the entry goes out first. Otherwise it would wait for its own sync.
    sends_first = state.settings.sync_delays_heartbeats
    if not sends_first:
        state.effects += (write, confirmation)
    for name, progress in leading.peers:
        replicate(state, leading, name, progress)
    if sends_first:
        state.effects += (write, confirmation)
    return index


def begin_round(state: State, leading: LeaderState) -> None:
    """Send a heartbeat to all followers. An answer proves that this server still led when the round began.

    A heartbeat is an AppendEntries without entries. Its consistency check also finds out where entries were lost. Most
    followers are at the same index, so most get the same message.
    """
    leading.round += 1
    if state.settings.reads == "lease":
        began_at = state.lease_time(state.now, state.wall_offset)
        leading.reads.rounds_begun.append((leading.round, began_at))

    base_index = state.log.base_index
    heartbeat = None
    for name, progress in leading.peers:
        if progress.transmission is not None:  # The follower is being sent a snapshot.
            if is_being_sent(state, progress):
                continue
            next_index = FROM_THE_START
        elif progress.next_index <= base_index:  # The entries that it lacks are only in the snapshot.
            begin_transmission(state, leading, name, progress)
            continue
        else:
            next_index = progress.next_index

        may_overtake_entries = state.heartbeats_overtake and not progress.probing
        if may_overtake_entries and base_index <= progress.match_index < next_index:
            next_index = progress.match_index + 1  # Later entries may still be on their way.

        if heartbeat is None or heartbeat.prev_log_index != next_index - 1:
            heartbeat = _build_message(state, leading, next_index, ())
        state.send_at_once(name, heartbeat)


def replicate(state: State, leading: LeaderState, name: str, progress: Progress) -> None:
    """Send a follower the entries that it lacks, as far as its window has room."""
    log = state.log
    settings = state.settings
    if progress.transmission is not None:
        return  # The snapshot must arrive first.

    while progress.next_index <= log.last_index and progress.has_room(settings.max_in_flight):
        if progress.next_index <= log.base_index:
            begin_transmission(state, leading, name, progress)
            return

        batch = _next_batch(state, leading, progress)
        if batch is None:
            return
        message, size = batch
        state.send_at_once(name, message)
        last_sent = message.prev_log_index + len(message.entries)
        progress.sent(last_sent, size, state.now)


def _next_batch(state: State, leading: LeaderState, progress: Progress) -> tuple[AppendEntries, int] | None:
    """Return a follower's next AppendEntries and its size in bytes; None if the window has no room for an entry.

    An entry larger than the window is sent when nothing else is in flight. If the last message fits, it is used again.
    """
    next_index = progress.next_index
    window = progress.window
    room = window.room_for(state.settings.max_batch_bytes)

    if leading.last_batch is not None:
        last_message, last_size = leading.last_batch
        if last_size <= room and _can_reuse(state, leading, last_message, next_index):
            return leading.last_batch

    entries = state.log.slice(next_index, state.settings.max_batch)
    count = 0
    size = 0
    for entry in entries:
        entry_size = size_of(entry)
        if size + entry_size > room and (count or window.sent):
            break
        count += 1
        size += entry_size
    if not count:
        return None

    message = _build_message(state, leading, next_index, entries[:count])
    leading.last_batch = (message, size)
    return leading.last_batch


def _can_reuse(state: State, leading: LeaderState, message: AppendEntries, next_index: int) -> bool:
    """Whether an earlier message says all that a new one for `next_index` would."""
    if message.prev_log_index != next_index - 1:
        return False
    if message.round != leading.round or message.leader_commit != state.commit_index:
        return False

    count = len(message.entries)
    is_full = count == state.settings.max_batch
    return is_full or next_index + count > state.log.last_index


def _build_message(state: State, leading: LeaderState, next_index: int, entries: tuple[Entry, ...]) -> AppendEntries:
    """Build the message that carries `entries`, the first of which has the index `next_index`."""
    prev_index = next_index - 1
    prev_term = state.log.term_at(prev_index)
    term = state.current_term
    return AppendEntries(term, state.name, prev_index, prev_term, entries, state.commit_index, leading.round)


# ---------------------------------------------------------------- followers: receiving


def append_entries(state: State, source: str, message: AppendEntries) -> None:
    """Receive AppendEntries: check the term and the log, store the entries, and acknowledge them.

    The consistency check compares a single entry, the one before the new ones. That is enough: an entry was itself only
    accepted after one that agreed, so by induction two logs that agree in one entry agree in all before it.
    """
    is_from_known_leader = message.term == state.current_term and message.leader_id == state.leader
    if not is_from_known_leader and not accept_leader(state, message):
        _refuse_term(state, source, message)
        return
    state.heard_at = state.now
    state.effects.append(state.election_timer)

    log = state.log
    prev_index = message.prev_log_index
    prev_term = log.last_term if prev_index == log.last_index else log.term_at(prev_index)
    # What lies before the snapshot's end is committed, so it agrees with every leader's log.
    if prev_term != message.prev_log_term and prev_index >= log.base_index:
        _refuse_mismatch(state, source, message)
        return

    match_index = prev_index
    if message.entries:
        match_index += len(message.entries)
        _store(state, message)
    response = AppendEntriesResponse(state.current_term, True, match_index, message.round)
    state.effects.append(Send(source, response))  # It follows the write, so it waits for the sync.

    # Entries after `match_index` may be a former leader's, so this message commits none of them.
    if message.leader_commit > state.commit_index and match_index > state.commit_index:
        _learn_commit_index(state, min(message.leader_commit, match_index))


def install_snapshot(state: State, source: str, message: InstallSnapshot) -> None:
    """Receive InstallSnapshot: refuse an old term (receiver rule 1). `snapshots.py` has the other rules."""
    if accept_leader(state, message):
        state.heard_at = state.now
        state.effects.append(state.election_timer)
        receive_chunk(state, source, message)
    else:
        # As in `_refuse_term`, the reply tells the newer term and nothing else.
        term = state.current_term
        refusal = InstallSnapshotResponse(term, last_included_index=0, next_offset=0, installed=False, round=0)
        state.send(source, refusal)


def accept_leader(state: State, message: AppendEntries | InstallSnapshot) -> bool:
    """Whether the sender leads the current term or a newer one. If so, this server follows it."""
    term = message.term
    leader = message.leader_id
    if term < state.current_term:
        return False

    if term > state.current_term:
        see_newer_term(state, term, leader)
    elif state.role == "leader":
        state.explain(rules.TWO_LEADERS, leader=leader, term=term)
        return False
    elif state.role != "follower":
        become_follower(state, term, rules.LOSE.words(leader=leader, term=term))

    if state.leader != leader:
        state.leader = leader
        state.explain(rules.FOLLOW, leader=leader, term=term)
    return True


def _refuse_term(state: State, source: str, message: AppendEntries) -> None:
    """Receiver rule 1: reply false if the sender's term is old. The reply tells it the newer one, and nothing else.

    The sender may lead the newer term too, and would then take the reply for an answer to that term's messages. Rounds
    begin at 1 in every term, so an old round could confirm reads and leases that no follower has confirmed.
    """
    term = state.current_term
    state.explain(rules.STALE_TERM, leader=source, old_term=message.term, term=term)
    state.send(source, AppendEntriesResponse(term, success=False, match_index=0, round=0))


def _refuse_mismatch(state: State, source: str, message: AppendEntries) -> None:
    """Receiver rule 2: reply false if the log does not have the entry before the new ones.

    With `fast_backup` the reply says which term is in the way and where it begins, so that the leader can go back by
    whole terms and not entry by entry (section 5.3, end).
    """
    log = state.log
    index = message.prev_log_index
    our_term = log.term_at(index)  # 0 if the log has no entry there.
    rule = rules.CONSISTENCY_CHECK if our_term else rules.ENTRIES_MISSING
    state.explain(rule, leader=source, index=index, term=message.prev_log_term, old_term=our_term, last=log.last_index)

    if not state.settings.fast_backup:
        conflict_term = 0
        conflict_index = index
    elif our_term:
        conflict_term = our_term
        conflict_index = log.first_of_term_at(index)
    else:
        conflict_term = 0
        conflict_index = log.last_index + 1
    response = AppendEntriesResponse(state.current_term, False, index, message.round, conflict_term, conflict_index)
    state.send(source, response)


def _store(state: State, message: AppendEntries) -> None:
    """Receiver rules 3 and 4: drop what conflicts, append what is missing.

    Entries that are here already stay, and so does what follows them. The message may be an old one, sent before
    entries that this server has acknowledged since; dropping those could undo a commitment.
    """
    log = state.log
    index = message.prev_log_index + 1

    # Skip what the snapshot covers, and then what the log already has.
    skip = 0 if index > log.base_index else log.first_index - index
    while skip < len(message.entries) and log.term_at(index + skip) == message.entries[skip].term:
        skip += 1
    entries = message.entries[skip:]
    index += skip
    if not entries:
        return

    old_configuration = log.configuration
    if index <= log.last_index:
        _truncate(state, index, message)
    log.append(entries)
    state.effects.append(Append("log", index, entries))
    if log.configuration != old_configuration:
        state.explain(rules.ADOPT_CONFIGURATION, configuration=in_words(log.configuration))


def _truncate(state: State, index: int, message: AppendEntries) -> None:
    """Delete the conflicting entry at `index` and all that follow it."""
    log = state.log
    leader = message.leader_id
    if index <= state.commit_index:
        state.explain(rules.LOST_COMMIT, leader=leader, index=index)
    state.explain(rules.TRUNCATE, index=index, leader=leader)
    log.truncate(index)


def _learn_commit_index(state: State, index: int) -> None:
    """Receiver rule 5: what the leader has committed is committed here, as far as this log is known to agree."""
    state.commit_index = index
    state.explain(rules.LEARN_COMMIT, index=index, leader=state.leader)
    apply_committed(state)


# ---------------------------------------------------------------- all servers: applying


def apply_committed(state: State) -> None:
    """If commitIndex > lastApplied, apply the entries between them, in log order."""
    while state.last_applied < state.commit_index:
        index = state.last_applied + 1
        state.apply(state.log.entry(index).payload, index)
        state.last_applied = index
    take_if_due(state)
