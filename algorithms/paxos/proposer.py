"""The proposer: phase 1 once for all slots, then phase 2 for each value (Paxos Made Simple, sections 2.2 and 3).

A ballot is first this server's own promise, on disk before any other server hears of it, so no ballot is made twice.
Its own promise and its own acceptances count like any other's: once they are durable.
"""

from __future__ import annotations

from algorithms.ballots import NO_BALLOT, Ballot
from algorithms.machine import Send, SetTimer
from algorithms.paxos import rules
from algorithms.paxos.learner import ask, learn
from algorithms.paxos.messages import (
    Accept,
    Accepted,
    Configuration,
    Heartbeat,
    Prepare,
    Promise,
    Proposal,
    Refused,
    Value,
)
from algorithms.paxos.state import LeaderState, Preparation, Progress, State, become_follower, promise_ballot, see
from algorithms.replicated.window import size_of

# ---------------------------------------------------------------- phase 1: prepare requests


def make_ballot(state: State, handover: Ballot = NO_BALLOT) -> None:
    """Phase 1a: send Prepare with a ballot above all known ones, for all slots that are not known to be chosen."""
    become_follower(state, rules.OWN_HIGHER_BALLOT.words())
    ballot = Ballot(state.highest_round + 1, state.name)
    first = state.commit_index + 1
    state.role = "preparing"
    state.leader = None
    state.ballot = ballot
    promise_ballot(state, ballot)
    preparation = state.preparation = Preparation(ballot, handover, state.settings.heartbeat_interval, state.now)
    for proposal in state.acceptor.proposals(first, state.acceptor.last_slot):
        preparation.adopt(proposal)
    state.effects.append(state.election_timer)
    state.explain(rules.PHASE_1A, ballot=ballot, slot=first)
    preparation.asked[state.name] = first
    state.send(state.name, Promise(ballot, first, (), 0, state.commit_index))
    ask_the_others(state, preparation)
    _set_prepare_timer(state, preparation)


def _configurations(state: State, preparation: Preparation) -> tuple[Configuration, ...]:
    """The configurations that count after the commit index, or may turn out to, because an acceptor has reported
    them."""
    commit_index = state.commit_index
    found = [slot for slot in sorted(preparation.adopted) if slot > commit_index]
    values = [preparation.adopted[slot].value for slot in found]
    known = state.configurations.since(commit_index + 1)
    return (*known, *(value for value in values if isinstance(value, Configuration)))


def ask_the_others(state: State, preparation: Preparation) -> None:
    """Send Prepare to every acceptor that was not asked yet."""
    for configuration in _configurations(state, preparation):
        for name in configuration.acceptors:
            if name not in preparation.asked:
                ask_one(state, preparation, name, state.commit_index + 1)


def ask_one(state: State, preparation: Preparation, name: str, first_slot: int) -> None:
    """Send Prepare to `name`."""
    preparation.asked[name] = first_slot
    state.send(name, Prepare(preparation.ballot, first_slot, preparation.handover))


def prepare_timeout(state: State) -> None:
    """The timer `prepare` fired: ask the acceptors again whose answers are missing."""
    preparation = state.preparation
    if preparation is None or state.role != "preparing":
        return
    for name, first_slot in list(preparation.asked.items()):
        if first_slot and name != state.name:
            ask_one(state, preparation, name, first_slot)
    if preparation.known > state.commit_index:
        ask(state, preparation.who_knows)
    preparation.timeout *= 2
    _set_prepare_timer(state, preparation)


def _set_prepare_timer(state: State, preparation: Preparation) -> None:
    state.effects.append(SetTimer("prepare", preparation.timeout, preparation.timeout))


# ---------------------------------------------------------------- phase 1: promises


def take_promise(state: State, source: str, message: Promise) -> bool:
    """Take an answer to Prepare; True once the whole answer of `source` is here.

    In each slot the proposal with the highest ballot is adopted (P2c; `synod/agents.py` explains why that is safe). An
    acceptor that promises a leader was added later. It cannot report anything that matters: no leader gets further than
    alpha ahead of what is chosen, so nothing was ever proposed in the slots for which the new acceptor counts.
    """
    preparation = state.preparation
    if preparation is None or message.ballot != preparation.ballot:
        return False
    if preparation.asked.get(source) != message.first_slot:
        return False
    if state.leading is None:
        for proposal in message.accepted:
            preparation.adopt(proposal)
        _learn_from(state, preparation, source, message)
    if message.next_slot:
        ask_one(state, preparation, source, message.next_slot)
        _send_keepalives(state, preparation)
        return False
    preparation.asked[source] = 0
    preparation.promised[source] = None
    return True


def _send_keepalives(state: State, preparation: Preparation) -> None:
    """Keep the acceptors that have answered in full from timing out, while a long answer arrives in parts.

    Each of them would start a higher ballot, whose phase 1 takes just as long, and so on for ever. With `pre_prepare`
    they cannot: they are no quorum, and the acceptors that are still answering advise against it.
    """
    settings = state.settings
    if settings.pre_prepare or state.leading is not None:
        return
    waiting = [name for name in preparation.promised if name != state.name]
    if waiting and state.now - preparation.told_at >= settings.heartbeat_interval:
        # A long promise takes many messages. The other acceptors would time out meanwhile, and preempt this ballot.
        preparation.told_at = state.now
        for name in waiting:
            state.send(name, Prepare(preparation.ballot, 0))


def _learn_from(state: State, preparation: Preparation, source: str, message: Promise) -> None:
    """A promise also reports what is known to be chosen. What the acceptor has only in its snapshot must be asked
    for."""
    commit_index = message.commit_index
    if commit_index <= state.commit_index:
        return
    learn(state, tuple([proposal for proposal in message.accepted if proposal.slot <= commit_index]))
    if commit_index > state.commit_index:
        preparation.known = max(preparation.known, commit_index)
        preparation.who_knows = source
        if not message.next_slot:
            ask(state, source)


def is_prepared(state: State, preparation: Preparation) -> bool:
    """Whether phase 1 is complete: this server knows all that the acceptors know to be chosen, and has the promises of
    a quorum of every configuration that counts or may turn out to."""
    if state.commit_index < preparation.known:
        return False
    return all(has_promised(state, preparation, config) for config in _configurations(state, preparation))


def has_promised(state: State, preparation: Preparation, configuration: Configuration) -> bool:
    """Whether a quorum of phase 1 of these acceptors has promised."""
    count = sum(name in preparation.promised for name in configuration.acceptors)
    return count >= state.quorums_among(configuration).phase_1


def refused(state: State, source: str, message: Refused) -> None:
    """An acceptor has promised a higher ballot: another proposer leads or is about to."""
    see(state, message.promised)
    if state.preparation is not None and message.ballot == state.ballot and message.promised > state.ballot:
        become_follower(state, rules.OTHER_HAS_PROMISED.words(other=source, promised=message.promised))


# ---------------------------------------------------------------- phase 2


def assign(leading: LeaderState, value: Value) -> int:
    """Give `value` the next slot, without sending it yet. No slot ever gets two values in one ballot."""
    slot = leading.next_slot
    leading.next_slot = slot + 1
    leading.values[slot] = value
    return slot


def propose(state: State, leading: LeaderState, value: Value) -> int:
    """Give `value` the next slot, and send it as soon as alpha allows. Returns the slot."""
    slot = assign(leading, value)
    send_open(state, leading)
    return slot


def send_open(state: State, leading: LeaderState) -> None:
    """Phase 2a for every slot that has a value, up to alpha slots after the commit index.

    Beyond that, it is not known yet which acceptors count. The others get the values while this server's own disk
    writes them.
    """
    last = min(leading.next_slot - 1, state.commit_index + state.settings.alpha)
    if leading.sent < last:
        _accept_own(state, leading, leading.sent + 1, last)
    for name, progress in leading.peers:
        offer_if_due(state, leading, name, progress)


def offer_if_due(state: State, leading: LeaderState, name: str, progress: Progress) -> None:
    """Send new values, unless this acceptor is far behind. Then they would only delay what it has to learn, so it gets
    those that are still not chosen at the next heartbeat."""
    if progress.next_slot > leading.sent:
        return
    is_behind = progress.round > 0 and progress.commit_index + state.settings.alpha < state.commit_index
    if not is_behind:
        offer(state, leading, name, progress)


def _accept_own(state: State, leading: LeaderState, first: int, last: int) -> None:
    ballot = state.ballot
    slots = range(first, last + 1)
    state.write(tuple([Proposal(slot, ballot, leading.values[slot]) for slot in slots]))
    state.effects.append(Send(state.name, Accepted(ballot, first, last)))
    for slot in slots:
        leading.accepts[slot] = {}
    leading.sent = last


def offer(state: State, leading: LeaderState, name: str, progress: Progress) -> None:
    """Send an acceptor the values that it was not sent yet, as far as its window has room."""
    window = progress.window
    while progress.next_slot <= leading.sent and window.room:
        first = progress.next_slot if progress.next_slot > state.commit_index else state.commit_index + 1
        while first <= leading.sent and not _is_missing(leading, first, name):
            first += 1
        progress.next_slot = first
        batch = _batch(state, leading, name, progress) if first <= leading.sent else None
        if batch is None:
            return
        message, size = batch
        state.effects.append(Send(name, message, True))
        progress.next_slot = first + len(message.values)
        window.add(progress.next_slot - 1, size, state.now, leading.round)


def _is_missing(leading: LeaderState, slot: int, name: str) -> bool:
    return slot not in leading.decided and name not in leading.accepts[slot]


def _batch(state: State, leading: LeaderState, name: str, progress: Progress) -> tuple[Accept, int] | None:
    """The next values for an acceptor and their size in bytes; None if the window has no room for the first.

    A value larger than the window is sent when nothing else is in flight. If the last message fits, it is used again.
    """
    first = progress.next_slot
    window = progress.window
    settings = state.settings
    limit = window.room_for(settings.max_batch_bytes)
    last = leading.last_batch
    if last is not None and last[1] <= limit and _is_same(state, leading, last[0], first, name):
        return last
    values: list[Value] = []
    size = 0
    for slot in range(first, min(leading.sent, first + settings.max_batch - 1) + 1):
        more = size_of(leading.values[slot])
        if not _is_missing(leading, slot, name) or (size + more > limit and (values or window.sent)):
            break
        values.append(leading.values[slot])
        size += more
    if not values:
        return None
    leading.last_batch = Accept(state.ballot, first, tuple(values), state.commit_index), size
    return leading.last_batch


def _is_same(state: State, leading: LeaderState, last: Accept, first: int, name: str) -> bool:
    count = len(last.values)
    return (
        last.first_slot == first
        and last.commit_index == state.commit_index
        and (count == state.settings.max_batch or first + count > leading.sent)
        and (count == 1 or all(_is_missing(leading, slot, name) for slot in range(first + 1, first + count)))
    )


def offer_lost_again(state: State, leading: LeaderState, name: str, progress: Progress, round: int) -> None:
    """An acceptor has answered heartbeat `round`: send again the values that were sent before it and are unanswered.

    Links keep order, so these were lost. Nothing is sent twice before that is certain: on a thin link a value takes
    long, and copies of it would take longer.
    """
    if progress.window.sent and progress.window.is_lost(round):
        progress.window.lose()
        progress.next_slot = state.commit_index + 1
    if progress.next_slot <= leading.sent:
        offer(state, leading, name, progress)


# ---------------------------------------------------------------- heartbeats


def begin_round(state: State, leading: LeaderState) -> None:
    """Send a heartbeat to all peers.

    An acceptor that answers has promised no higher ballot so far. If a quorum of phase 2 has answered, then no other
    proposer had a quorum of phase 1 when the round began, so this server still led.
    """
    leading.round += 1
    if state.settings.reads == "lease":
        leading.reads.rounds_begun.append((leading.round, state.lease_time(state.now, state.wall_offset)))
    heartbeat = Heartbeat(state.ballot, state.commit_index, leading.round)
    for name, _ in leading.peers:
        state.effects.append(Send(name, heartbeat, True))


def confirmed_round(state: State, leading: LeaderState) -> int:
    """The latest round that a quorum has answered; the leader answers itself at once.

    It is 0 until everything that phase 1 has found is chosen: among that may be the configuration that counts.
    """
    if state.commit_index < leading.settled:
        return 0
    configuration = state.configurations.at(state.commit_index + 1)
    rounds = []
    for name in configuration.acceptors:
        if name == state.name:
            rounds.append(leading.round)
        elif name in leading.progress:
            rounds.append(leading.progress[name].round)
    rounds.sort()
    needed = state.quorums_among(configuration).phase_2
    return rounds[-needed] if len(rounds) >= needed else 0
