"""The leader: a proposer that has completed phase 1, for all slots (Paxos Made Simple, section 3).

It first proposes again what phase 1 has found, then gives each new value the next slot, and decides a slot when a
quorum has accepted its value.
"""

from __future__ import annotations

from algorithms.machine import CancelTimer, SetTimer
from algorithms.paxos import rules
from algorithms.paxos.learner import advance, ask, heard_answer, learn
from algorithms.paxos.log import span
from algorithms.paxos.messages import Accepted, Chosen, HeartbeatReply, InstallSnapshot, Promise
from algorithms.paxos.proposer import (
    ask_the_others,
    assign,
    begin_round,
    is_prepared,
    offer_if_due,
    offer_lost_again,
    send_open,
    take_promise,
)
from algorithms.paxos.reconfiguration import advance_change, after_choice, settle_change, update_peers
from algorithms.paxos.snapshots import receive_part
from algorithms.paxos.state import LeaderState, Preparation, State, become_follower
from algorithms.replicated.messages import KeepAlive, NoOp
from algorithms.replicated.requests import advance_transfer, confirm_reads, release_held_reads
from algorithms.replicated.server import CANCEL_ELECTION
from algorithms.replicated.window import size_of

REMEMBERED = 64
"""For how many chosen slots the leader remembers who has accepted them, for onlookers."""

# ---------------------------------------------------------------- coming to lead


def promise(state: State, source: str, message: Promise) -> None:
    """Phase 1b has come back: lead, if phase 1 is complete by it."""
    whole = take_promise(state, source, message)
    leading = state.leading
    preparation = state.preparation
    if not whole or preparation is None:
        if message.next_slot and leading is None and preparation is not None:
            state.effects.append(state.election_timer)  # A long answer comes in parts, and is progress.
        return
    if leading is None:
        try_to_lead(state)
    else:
        advance_change(state, leading)


def try_to_lead(state: State) -> None:
    """Lead, unless a configuration that was just found needs further promises."""
    preparation = state.preparation
    assert preparation is not None, "only a server in phase 1 can come to lead"
    ask_the_others(state, preparation)
    if not state.may_count():
        become_follower(state, rules.NO_LONGER_ACCEPTOR.words())
    elif is_prepared(state, preparation):
        lead(state, preparation)


def lead(state: State, preparation: Preparation) -> None:
    """Phase 1 is complete: from now on, every value needs only phase 2."""
    promised = len(preparation.promised)
    state.explain(rules.LEAD, ballot=state.ballot, count=promised)
    state.role = "leader"
    state.leader = state.name
    leading = state.leading = LeaderState(state.commit_index + 1, state.settings)
    state.effects += [CANCEL_ELECTION, CancelTimer("prepare"), state.heartbeat_timer]
    if state.settings.check_quorum:
        _set_quorum_timer(state)
    finish_predecessors(state, leading, preparation)
    update_peers(state, leading)
    begin_round(state, leading)
    send_open(state, leading)
    if not leading.values and state.commit_index + 1 < state.configurations.newest.slot:
        # Without this, a chosen configuration would take effect only when some client sends a command.
        after_choice(state, leading, state.commit_index)


def finish_predecessors(state: State, leading: LeaderState, preparation: Preparation) -> None:
    """Propose again, in its own slot, everything that phase 1 has found: an earlier leader may have chosen it.

    Slots without a report in between are holes. Nothing was chosen there, and a no-op fills each, because a slot can be
    applied only after all before it.
    """
    adopted = preparation.adopted
    last = max((slot for slot in adopted if slot >= leading.next_slot), default=leading.next_slot - 1)
    holes = [slot for slot in range(leading.next_slot, last + 1) if slot not in adopted]
    if last >= leading.next_slot:
        state.explain(rules.P2C, slots=span(leading.next_slot, last))
    if holes:
        state.explain(rules.HOLES, holes=tuple(holes))
    for slot in range(leading.next_slot, last + 1):
        assign(leading, adopted[slot].value if slot in adopted else NoOp())
    leading.settled = max(leading.settled, last)
    preparation.adopted = {}


# ---------------------------------------------------------------- choosing values


def accepted(state: State, source: str, message: Accepted) -> None:
    """Count acceptances; a slot is decided once a quorum has accepted its value."""
    leading = state.leading
    if leading is None or message.ballot != state.ballot:
        return
    progress = leading.progress.get(source)
    if progress is not None:
        progress.active = True
        progress.window.answered_alone(message.last_slot, state.now)
    news = False
    for slot in range(message.first_slot, message.last_slot + 1):
        accepts = leading.accepts.get(slot)
        if accepts is None or source in accepts:
            continue
        accepts[source] = None
        if slot > state.commit_index and slot not in leading.decided and is_chosen(state, slot, accepts):
            leading.decided[slot] = None
            news = True
    if news:
        _apply_decided(state, leading)
    if progress is not None and state.leading is leading:
        offer_if_due(state, leading, source, progress)


def is_chosen(state: State, slot: int, accepts: dict[str, None]) -> bool:
    """Whether a quorum of phase 2 has accepted, of the acceptors that count for this slot."""
    configuration = state.configurations.at(slot)
    needed = state.quorums_among(configuration).phase_2
    if len(accepts) < needed:
        return False
    return len(accepts.keys() & configuration.acceptors) >= needed


def _apply_decided(state: State, leading: LeaderState) -> None:
    """Apply the decided slots up to the first hole, then send the values that waited for alpha."""
    before = slot = state.commit_index
    while slot + 1 in leading.decided:
        slot += 1
        del leading.decided[slot], leading.values[slot]
        leading.accepts.pop(slot - REMEMBERED, None)
    if slot == before:
        last = next(reversed(leading.decided))
        state.explain(rules.IN_ORDER, slot=last, earlier=slot + 1)
        return
    state.explain(rules.CHOSEN, slot=slot)
    advance(state, slot)
    after_choice(state, leading, before)
    if state.leading is leading:
        send_open(state, leading)
        release_held_reads(state, leading)
        if leading.transfer is not None:
            advance_transfer(state, leading)


# ---------------------------------------------------------------- in office


def heartbeat_timeout(state: State) -> None:
    """Send heartbeats, so that no election timer fires, and look whether anything that waits can go on."""
    leading = state.leading
    if leading is None:
        return
    state.effects.append(state.heartbeat_timer)
    begin_round(state, leading)
    if leading.reads.waiting or leading.reads.rounds_begun:
        confirm_reads(state, leading)
    if leading.transfer is not None:
        advance_transfer(state, leading)
    if leading.change is not None:
        if not leading.change.proposed:
            leading.change.reassure(state, (leading.progress[name].round for name in leading.change.learning))
        advance_change(state, leading)
    if state.settings.heartbeat_channel:
        state.send_keep_alives(dict(leading.peers), state.promised.round)


def keep_alive(state: State, source: str, message: KeepAlive) -> None:
    """A follower puts its election off and answers; the leader counts the answer for `check_quorum`."""
    if message.term != state.promised.round:
        return
    if source == state.leader:
        state.answer_keep_alive(source, message)
    elif state.leading is not None and source in state.leading.progress:
        state.leading.progress[source].active = True


def heartbeat_reply(state: State, source: str, message: HeartbeatReply) -> None:
    """A server still follows, and reports how far it has learned."""
    leading = state.leading
    if leading is None or message.ballot != state.ballot:
        return
    progress = leading.progress.get(source)
    if progress is None:
        return
    progress.active = True
    if message.round < progress.round:
        return
    progress.round = message.round
    progress.commit_index = message.commit_index
    offer_lost_again(state, leading, source, progress, message.round)
    if leading.reads.waiting or leading.reads.rounds_begun:
        confirm_reads(state, leading)
    if leading.change is not None or leading.leaving or leading.transfer is not None:
        _advance_changes(state, leading)


def _advance_changes(state: State, leading: LeaderState) -> None:
    advance_change(state, leading)
    settle_change(state, leading)
    if state.leading is leading and leading.transfer is not None:
        advance_transfer(state, leading)


def check_quorum(state: State) -> None:
    """Stop leading if no quorum of phase 2 was heard for an election timeout (dissertation 6.2).

    Such a leader can choose nothing, and its clients would wait for it while another one may lead already.
    """
    leading = state.leading
    if leading is None:
        return
    slot = state.commit_index + 1
    heard = {name for name, progress in leading.peers if progress.active} | {state.name}
    count = len(heard.intersection(state.configuration_for(slot).acceptors))
    needed = state.quorums_for(slot).phase_2
    if count >= needed:
        for _, progress in leading.peers:
            progress.active = False
        _set_quorum_timer(state)
    else:
        become_follower(state, rules.CHECK_QUORUM.words(count=count, quorum=needed))


def _set_quorum_timer(state: State) -> None:
    timeout = state.settings.election_timeout_longest
    state.effects.append(SetTimer("check_quorum", timeout, timeout))


# ---------------------------------------------------------------- answers to what this server has asked


def chosen(state: State, source: str, message: Chosen) -> None:
    """Learn what another server knows to be chosen, and ask on if there is more.

    A leader learns only from the acceptances of its own ballot. So where its heartbeats reach, its own proposal is the
    chosen one, on which `learn_accepted` relies.
    """
    heard_answer(state, source, size_of(message), message.asked_at)
    if state.leading is None and learn(state, message.proposals):
        if message.commit_index > state.commit_index:
            ask(state, source)
        _has_learned(state)


def install_snapshot(state: State, source: str, message: InstallSnapshot) -> None:
    """Take another part of a snapshot, and ask on once the answer is complete."""
    if state.leading is not None or not receive_part(state, source, message):
        return
    question = state.question
    if question is not None and question.source == source:
        question.heard += len(message.data)
        if message.done or question.heard >= question.limit:
            heard_answer(state, source, question.heard, message.asked_at)
    ask(state, source)
    _has_learned(state)


def _has_learned(state: State) -> None:
    """Put off the next election, as this server makes progress. What it has learned may complete phase 1."""
    if state.relieved:
        state.relieved = False
    state.effects.append(state.election_timer)
    if state.preparation is not None:
        try_to_lead(state)
