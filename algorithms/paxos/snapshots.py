"""Snapshots: they are taken, sent in parts to learners that ask, and installed (Paxos Made Live, section 5.5).

A snapshot holds only what is chosen, so a server that has it needs none of the slots before. A learner asks for each
part, so the server that sends it keeps no state about the learner.
"""

from __future__ import annotations

from collections.abc import Iterable

import msgspec

from algorithms.machine import Save, Trim
from algorithms.paxos import rules
from algorithms.paxos.messages import CatchUp, InstallSnapshot, Proposal, Snapshot
from algorithms.paxos.state import Incoming, State
from algorithms.replicated.window import size_of

LATELY = 4
"""Election timeouts after which a learner that asks for nothing more is done, or gone."""


def encode(snapshot: Snapshot) -> str:
    """The bytes of a snapshot, one character each."""
    return msgspec.json.encode(snapshot).decode("latin-1")


def decode(data: str) -> Snapshot:
    """The snapshot that `encode` was given."""
    return msgspec.json.decode(data.encode("latin-1"), type=Snapshot)


# ---------------------------------------------------------------- taking one


def take_if_due(state: State) -> None:
    """Take a snapshot once enough slots were applied since the last one.

    Nothing waits for the disk here: the log is cut after the snapshot is written, and the disk keeps writes in order.
    """
    due = state.settings.snapshot_after
    if due and state.last_applied - state.snapshot_index >= due:
        _take(state)


def _take(state: State) -> None:
    slot = state.last_applied
    standing = state.configurations.from_slot(slot + 1)
    state.snapshot = Snapshot(slot, standing, state.state_machine.contents())
    state.effects.append(Save("snapshot", state.snapshot, sync=False))
    cut = _not_needed(state, slot)
    if cut > state.acceptor.base_slot:
        _forget(state, cut)
    state.explain(rules.TAKE_SNAPSHOT, slot=slot, first=state.acceptor.base_slot + 1)


def _not_needed(state: State, slot: int) -> int:
    """Up to where the log may be cut after a snapshot that ends at `slot`.

    Slots that a learner needs next are kept, up to `max_kept_slots`. Without them it would need the next snapshot as
    soon as it has this one, and never catch up.
    """
    settings = state.settings
    cut = slot - state.settings.keep_slots
    for knows, asked_at in state.learners.values():
        if 0 <= state.now - asked_at < LATELY * settings.election_timeout_longest:
            cut = min(cut, max(knows, slot - settings.max_kept_slots))
    return cut


def _forget(state: State, slot: int) -> None:
    """Drop the slots up to `slot`. The snapshot that covers them is written before the log is cut."""
    state.configurations.become(state.configurations.from_slot(slot + 1))
    state.effects.append(Trim("log", state.acceptor.forget(slot), sync=False))


# ---------------------------------------------------------------- handing it out


def send_parts(state: State, learner: str, question: CatchUp) -> None:
    """Send a learner the next parts of a snapshot, because what it lacks is no longer in the log.

    It gets the rest of the one that it has a part of, as long as this server's log still continues it.
    """
    served = state.served
    if served is None or served[0] != question.snapshot_slot or served[0] < state.acceptor.base_slot:
        served = _newest(state, learner, question)
    slot, data = served
    state.learners[learner] = slot, state.now
    offset = question.offset if question.snapshot_slot == slot else 0
    end = min(len(data), offset + question.most)
    while offset < end:
        part = data[offset : min(end, offset + state.settings.snapshot_chunk)]
        is_last = offset + len(part) == len(data)
        state.send_at_once(learner, InstallSnapshot(slot, offset, part, is_last, question.asked_at))
        offset += len(part)


def _newest(state: State, learner: str, question: CatchUp) -> tuple[int, str]:
    snapshot = state.snapshot
    first = state.acceptor.base_slot + 1
    assert snapshot is not None, "a log that does not begin at 1 has a snapshot before it"
    slot = snapshot.last_included_slot
    state.explain(rules.SEND_SNAPSHOT, follower=learner, slot=slot, needed=question.first_slot, first=first)
    if state.served is None or state.served[0] != slot:
        state.served = (slot, encode(snapshot))
    return state.served


def first_part(proposals: Iterable[Proposal], limit: int) -> tuple[Proposal, ...]:
    """As many proposals as fit into `limit` bytes, but at least one."""
    part: list[Proposal] = []
    for proposal in proposals:
        limit -= size_of(proposal)
        if part and limit < 0:
            break
        part.append(proposal)
    return tuple(part)


# ---------------------------------------------------------------- receiving one


def receive_part(state: State, source: str, message: InstallSnapshot) -> bool:
    """Add a part to those received so far; False if it is not the next one."""
    slot = message.last_included_slot
    if slot <= state.commit_index:
        state.incoming = None
        return False
    incoming = _incoming_for(state, source, message)
    if incoming is None or message.offset != incoming.length:
        return False
    incoming.chunks.append(message.data)
    incoming.length += len(message.data)
    if message.done:
        install(state, decode("".join(incoming.chunks)))
    return True


def _incoming_for(state: State, source: str, message: InstallSnapshot) -> Incoming | None:
    """The parts received so far. Two servers' snapshots up to the same slot may differ in their bytes."""
    incoming = state.incoming
    slot = message.last_included_slot
    if incoming is not None and incoming.source == source and incoming.last_included_slot >= slot:
        return incoming if incoming.last_included_slot == slot else None
    if message.offset:
        return None
    incoming = state.incoming = Incoming(source, slot)
    state.explain(rules.RECEIVE_SNAPSHOT, leader=source, slot=slot)
    return incoming


def install(state: State, snapshot: Snapshot) -> None:
    """Take over a snapshot, and keep what was accepted in later slots.

    The snapshot is written first. After a crash in between, the next boot drops the slots that it covers.
    """
    slot = snapshot.last_included_slot
    state.incoming = None
    state.snapshot = snapshot
    state.effects.append(Save("snapshot", snapshot))
    restore(state, snapshot)
    state.effects.append(Trim("log", state.acceptor.forget(slot), sync=False))
    state.explain(rules.INSTALL_SNAPSHOT, slot=slot)


def restore(state: State, snapshot: Snapshot) -> None:
    """Everything up to the snapshot's last slot is chosen and applied."""
    state.configurations.become(snapshot.configurations)
    state.state_machine.restore(snapshot.contents)
    state.commit_index = state.last_applied = snapshot.last_included_slot
