"""Log compaction: snapshots are taken, sent in chunks, and installed (section 7, Figure 13).

A snapshot holds only committed entries, so none of it is ever taken back. It is sent as JSON, one character a byte.
"""

from __future__ import annotations

import msgspec

from algorithms.machine import Append, Save, Trim
from algorithms.raft import rules
from algorithms.raft.messages import InstallSnapshot, InstallSnapshotResponse, Snapshot
from algorithms.raft.state import Incoming, LeaderState, Progress, State, Transmission


def encode(snapshot: Snapshot) -> str:
    """The bytes of a snapshot, one character each."""
    return msgspec.json.encode(snapshot).decode("latin-1")


def decode(data: str) -> Snapshot:
    """The snapshot that `encode` was given."""
    return msgspec.json.decode(data.encode("latin-1"), type=Snapshot)


# ---------------------------------------------------------------- taking one


def take_if_due(state: State) -> None:
    """Take a snapshot once enough entries were applied since the last one.

    Nothing waits for the disk here: the log is cut after the snapshot is written, and the disk keeps writes in order.
    """
    due = state.settings.snapshot_after
    if due and state.last_applied - state.snapshot_index >= due and state.last_applied <= state.log.last_index:
        _take(state)


def _take(state: State) -> None:
    log = state.log
    index = state.last_applied
    contents = state.state_machine.contents()
    state.snapshot = Snapshot(index, log.term_at(index), log.configuration_at(index), contents)
    state.effects.append(Save("snapshot", state.snapshot, sync=False))
    cut = _not_needed(state, index)
    if cut > log.base_index:
        log.compact(cut)
        state.effects.append(Trim("log", cut + 1, sync=False))
    state.explain(rules.TAKE_SNAPSHOT, index=index, first=log.first_index)


def _not_needed(state: State, index: int) -> int:
    """Up to where the log may be cut after a snapshot that ends at `index`.

    Entries that a follower needs next are kept, up to `max_kept_entries`. Without them it would need the next snapshot
    as soon as it has this one, and never catch up.
    """
    settings = state.settings
    cut = index - state.settings.keep_entries
    if state.leading is not None:
        for _, progress in state.leading.peers:
            if progress.is_reachable:
                transmission = progress.transmission
                has = transmission.snapshot.last_included_index if transmission else progress.match_index
                cut = min(cut, max(has, index - settings.max_kept_entries))
    return cut


# ---------------------------------------------------------------- sending one


def begin_transmission(state: State, leading: LeaderState, name: str, progress: Progress) -> None:
    """Send the snapshot to a follower that lacks entries which are no longer in the log."""
    snapshot = state.snapshot
    assert snapshot is not None, "a log that does not begin at 1 has a snapshot before it"
    progress.transmission = Transmission(snapshot, encode(snapshot))
    progress.window.clear()
    index = snapshot.last_included_index
    first = state.log.first_index
    state.explain(rules.SEND_SNAPSHOT, follower=name, index=index, needed=progress.next_index, first=first)
    _send_chunks(state, leading, name, progress, progress.transmission)


def _send_chunks(state: State, leading: LeaderState, name: str, progress: Progress, transmission: Transmission) -> None:
    """Send the next chunks, as far as the window has room."""
    snapshot = transmission.snapshot
    data = transmission.data
    window = progress.window
    index = snapshot.last_included_index
    term = snapshot.last_included_term
    while size := window.piece(len(data) - transmission.sent, state.settings.snapshot_chunk):
        offset = transmission.sent
        transmission.sent = end = offset + size
        done = end == len(data)
        chunk = data[offset:end]
        message = InstallSnapshot(state.current_term, state.name, index, term, offset, chunk, done, leading.round)
        state.send_at_once(name, message)
        window.add(end, size, state.now, leading.round)


def is_being_sent(state: State, progress: Progress) -> bool:
    """Whether a chunk was sent so recently that it is probably still in flight. It serves as a heartbeat."""
    window = progress.window
    lately = max(state.settings.heartbeat_interval, window.usual)
    return bool(window.sent) and 0 <= state.now - window.sent[-1].at < lately


def send_lost_again(state: State, leading: LeaderState, name: str, progress: Progress, round: int) -> None:
    """A follower has answered heartbeat `round`: send again the chunks that were sent before it and are unanswered.

    Links keep order, so these were lost. Nothing is sent twice before that is certain: on a thin link a chunk takes
    long, and copies of it would take longer.
    """
    transmission = progress.transmission
    if transmission is None or not progress.window.is_lost(round):
        return
    progress.window.lose()
    if transmission.offset == 0 and transmission.snapshot is not state.snapshot:
        begin_transmission(state, leading, name, progress)  # Nothing has arrived yet, so the newest one will do.
    else:
        transmission.sent = transmission.offset
        _send_chunks(state, leading, name, progress, transmission)


def take_acknowledgement(
    state: State, leading: LeaderState, name: str, progress: Progress, message: InstallSnapshotResponse
) -> bool:
    """Continue after what has arrived; True once the follower has installed the snapshot."""
    transmission = progress.transmission
    if transmission is None or message.last_included_index != transmission.snapshot.last_included_index:
        return False
    if message.installed:
        progress.transmission = None
        progress.window.clear()
        progress.accepted(message.last_included_index, state.now)
        state.explain(rules.SNAPSHOT_SENT, follower=name, index=message.last_included_index)
        return True
    if message.next_offset > transmission.offset:
        transmission.offset = message.next_offset
        transmission.sent = max(transmission.sent, transmission.offset)
        progress.window.answered(message.next_offset, state.now)
        _send_chunks(state, leading, name, progress, transmission)
    elif message.next_offset == 0:
        transmission.offset = 0  # The follower has restarted, and has lost its chunks.
    send_lost_again(state, leading, name, progress, message.round)
    return False


# ---------------------------------------------------------------- receiving one


def receive_chunk(state: State, source: str, message: InstallSnapshot) -> None:
    """InstallSnapshot, receiver rules 2 to 8. The sender is known to lead."""
    index = message.last_included_index
    if index <= state.commit_index:
        state.incoming = None
        _acknowledge(state, source, message, 0, installed=True)
        return
    if state.incoming is not None and (message.term, index) < state.incoming.of:
        return  # A late chunk of a snapshot that the leader has replaced by a newer one.
    incoming = _incoming_for(state, message)
    if message.offset == incoming.length:
        incoming.chunks.append(message.data)
        incoming.length += len(message.data)
        if message.done:
            _install(state, "".join(incoming.chunks))
    _acknowledge(state, source, message, incoming.length, installed=state.incoming is None)


def _incoming_for(state: State, message: InstallSnapshot) -> Incoming:
    """The chunks received so far. Two leaders' snapshots up to the same entry may differ in their bytes."""
    incoming = state.incoming
    index = message.last_included_index
    if incoming is None or incoming.of != (message.term, index):
        incoming = state.incoming = Incoming(message.term, index)
        state.explain(rules.RECEIVE_SNAPSHOT, leader=message.leader_id, index=index)
    return incoming


def _acknowledge(state: State, source: str, message: InstallSnapshot, offset: int, installed: bool) -> None:
    index = message.last_included_index
    state.send(source, InstallSnapshotResponse(state.current_term, index, offset, installed, message.round))


def _install(state: State, data: str) -> None:
    """Rules 6 to 8: keep the entries that follow the snapshot if the log has its last one, else discard the log.

    The snapshot is written first. After a crash in between, the next boot does the rest.
    """
    snapshot = decode(data)
    index = snapshot.last_included_index
    term = snapshot.last_included_term
    log = state.log
    state.incoming = None
    state.snapshot = snapshot
    state.effects.append(Save("snapshot", snapshot))
    if log.term_at(index) == term:
        log.compact(index)
        state.effects.append(Trim("log", index + 1, sync=False))
        rule = rules.INSTALL_AND_KEEP
    else:
        discard_log_on_disk(state, log.last_index, index)
        log.reset(index, term, snapshot.configuration)
        rule = rules.INSTALL_SNAPSHOT
    state.state_machine.restore(snapshot.contents)
    state.commit_index = state.last_applied = index
    state.explain(rule, snapshot=index, index=log.last_index)


def discard_log_on_disk(state: State, last: int, snapshot_index: int) -> None:
    """Empty the journal, which ends at `last`, and let it begin after the snapshot, which is on disk already.

    The entries from the snapshot's last index on are dropped first. If the others went first and the server crashed in
    between, the next boot could take the rest for the snapshot's continuation.
    """
    if last >= snapshot_index:
        state.effects.append(Append("log", snapshot_index, (), sync=False))
    state.effects.append(Trim("log", snapshot_index + 1, sync=False))
