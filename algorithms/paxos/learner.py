"""The learner: what is chosen is applied slot by slot, and what was missed is asked for (Paxos Made Simple, sections
2.3 and 3; Paxos Made Live, section 5.5).

A slot is applied once it and all before it are known to be chosen; the log then has the chosen value there, whether
this server accepted it or learned it later.
"""

from __future__ import annotations

from algorithms.ballots import Ballot
from algorithms.machine import Microseconds
from algorithms.paxos import rules
from algorithms.paxos.messages import CatchUp, Chosen, Configuration, Proposal
from algorithms.paxos.snapshots import first_part, send_parts, take_if_due
from algorithms.paxos.state import Question, State

SILENCE = 32
"""Heartbeat intervals after which a question is asked again at the latest, unless answers are known to take longer. A
link that carries heartbeats has carried a small answer by then, so the question or its answer was lost."""

# ---------------------------------------------------------------- learning


def learn_accepted(state: State, ballot: Ballot, commit_index: int) -> None:
    """The leader of `ballot` reports that all slots up to `commit_index` are chosen.

    Where this server has accepted the leader's own proposal, that is the chosen value: by P2c, a leader proposes
    nothing else where something is chosen. A value accepted in another ballot may be a different one, so it does not
    count.
    """
    accepted = state.acceptor.accepted
    slot = state.commit_index
    while slot < commit_index:
        proposal = accepted.get(slot + 1)
        if proposal is None or proposal.ballot != ballot:
            break
        slot += 1
    if slot > state.commit_index:
        state.explain(rules.LEARN, slot=slot, leader=state.leader)
        advance(state, slot)


def learn(state: State, chosen: tuple[Proposal, ...]) -> bool:
    """Learn what another server knows to be chosen; True if any of it is new.

    It goes to disk like accepted proposals, so that this server can teach it once the configuration has changed.
    """
    slot = state.commit_index
    news: list[Proposal] = []
    for proposal in chosen:
        if proposal.slot > slot + 1:
            break
        if proposal.slot == slot + 1:
            slot += 1
            ours = state.acceptor.accepted.get(slot)
            if ours is None or ours.value != proposal.value:
                news.append(proposal)
    if slot == state.commit_index:
        return False
    state.write(tuple(news))
    state.explain(rules.CATCH_UP, slot=slot)
    advance(state, slot)
    return True


def advance(state: State, commit_index: int) -> None:
    """All slots up to `commit_index` are chosen, and in this server's log: apply them."""
    accepted = state.acceptor.accepted
    before = state.commit_index
    for slot in range(before + 1, commit_index + 1):
        state.commit_index = slot
        value = accepted[slot].value
        if type(value) is Configuration:
            first = slot + state.settings.alpha
            state.configurations.add(first, value)
            state.explain(rules.CONFIGURATION_CHOSEN, acceptors=value.acceptors, slot=slot, start=first)
        else:
            state.apply(value, slot)
        state.last_applied = slot
    newest = state.configurations.newest
    if before < newest.slot - 1 <= state.commit_index:
        _in_force(state, newest.slot, newest.configuration)
    take_if_due(state)


def _in_force(state: State, first: int, configuration: Configuration) -> None:
    """All slots before the configuration's first are chosen. That goes to disk, because the acceptors that chose them
    may leave now, and without them no server could find it out again (Lamport, Malkhi, Zhou 2010)."""
    state.explain(rules.CONFIGURATION_IN_FORCE, acceptors=configuration.acceptors, start=first)
    state.save_acceptor()


# ---------------------------------------------------------------- asking for what was missed


def ask(state: State, source: str) -> None:
    """Ask `source` what is chosen after the commit index, or for the rest of the snapshot that it is sending.

    A question is repeated only after it has had its time, and then gets twice as long. On a thin link a second answer
    would queue up after the first and delay the next. The doubling has a limit, or a server that was cut off for a
    minute would wait for another one.
    """
    last_slot = _last_missing(state)
    if last_slot == state.commit_index:
        return
    question = state.question
    if question is None or question.source != source:
        question = state.question = Question(source, state.window.size)
    elif state.now < question.again_at <= state.now + state.timeout:  # Otherwise, a clock was set back.
        return
    else:
        state.timeout = max(state.timeout, min(2 * state.timeout, SILENCE * state.settings.heartbeat_interval))
        state.window.shrink()
        question.limit = state.window.size
        question.heard = 0
    question.again_at = state.now + state.timeout
    incoming = state.incoming
    slot = 0
    offset = 0
    if incoming is not None and incoming.source == source:
        slot = incoming.last_included_slot
        offset = incoming.length
    message = CatchUp(state.commit_index + 1, slot, offset, question.limit, last_slot or 0, state.now)
    state.send_at_once(source, message)


def _last_missing(state: State) -> int | None:
    """The last slot before those accepted in the current leader's ballot, for which its next heartbeat will do; None if
    there are none."""
    acceptor = state.acceptor
    first = state.commit_index + 1
    if state.leader is not None:
        for proposal in acceptor.proposals(first, acceptor.last_slot):
            if proposal.ballot == acceptor.promised:
                return proposal.slot - 1
    return None


def heard_answer(state: State, source: str, size: int, asked_at: Microseconds) -> None:
    """An answer of `size` bytes has arrived. The time it took decides how large the next one may be."""
    question = state.question
    window = state.window
    if question is None or question.source != source:
        return
    state.question = None
    window.add(0, size, asked_at, 0)
    window.answered(0, state.now)
    state.timeout = 2 * (max(0, state.now - asked_at) + state.settings.heartbeat_interval)


# ---------------------------------------------------------------- teaching


def catch_up(state: State, source: str, message: CatchUp) -> None:
    """Answer another learner's question, from the log or, if the log begins later, from the snapshot."""
    first = message.first_slot
    acceptor = state.acceptor
    if first <= acceptor.base_slot:
        send_parts(state, source, message)
        return
    state.learners[source] = first - 1, state.now
    last = min(state.commit_index, first + state.settings.max_batch - 1, message.last_slot or state.commit_index)
    proposals = first_part(acceptor.proposals(first, last), message.most)
    state.send_at_once(source, Chosen(proposals, state.commit_index, message.asked_at))
