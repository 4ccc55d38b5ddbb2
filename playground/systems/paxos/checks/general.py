"""What the general invariants mean for Multi-Paxos: what an acceptor claims, what it must remember, what is derived."""

from collections.abc import Iterator, Mapping

from algorithms.paxos.messages import Accepted, AcceptorState, Chosen, Configuration, Promise, Proposal
from algorithms.paxos.state import State
from nodes.observation import Turn
from playground.checks import Derived, Held
from playground.systems.replicated import replayed


def _promises(turn: Turn, state: State, disk: Held, promise: Promise) -> str | None:
    saved = disk.cell("acceptor")
    if type(saved) is not AcceptorState or saved.promised < promise.ballot:
        return f"that it has promised {promise.ballot}, but has not synced that promise"
    reported = {proposal.slot for proposal in promise.accepted}
    last = (promise.next_slot or state.acceptor.last_slot + 1) - 1
    for slot in range(max(promise.first_slot, promise.commit_index + 1), last + 1):
        if slot in state.accepted and slot not in reported and state.preparation is None:
            return f"that it has accepted nothing in slot {slot}, but has a proposal there"
    return None


def _accepts(turn: Turn, state: State, disk: Held, accepted: Accepted) -> str | None:
    """Slots that the acceptor knows to be chosen need no writing."""
    for slot in range(max(accepted.first_slot, state.commit_index + 1), accepted.last_slot + 1):
        saved = disk.record("log", state.acceptor.places.get(slot, 0))
        if type(saved) is not Proposal or saved.slot != slot or saved.ballot != accepted.ballot:
            return f"that it has accepted slot {slot} in {accepted.ballot}, but has not synced that proposal"
    return None


def _teaches(turn: Turn, state: State, disk: Held, chosen: Chosen) -> str | None:
    last = max([chosen.commit_index, *(proposal.slot for proposal in chosen.proposals)])
    return f"that slot {last} is chosen, but does not know that" if last > state.commit_index else None


CLAIMS = {Promise: _promises, Accepted: _accepts, Chosen: _teaches}


def persistent(state: State) -> Mapping[str, object]:
    """The promise, the snapshot, and the proposals that it does not cover."""
    proposals = {slot: proposal for slot, proposal in state.accepted.items() if slot > state.snapshot_index}
    return {"promise": state.promised, "snapshot": state.snapshot, "log": proposals}


def derived(state: State) -> Iterator[Derived]:
    """The last slot, the newest configuration, and the state machine."""
    acceptor = state.acceptor
    yield Derived("last slot", acceptor.last_slot, max([acceptor.base_slot, *acceptor.accepted]))
    applied = [
        (proposal.slot, proposal.value) for proposal in acceptor.proposals(state.snapshot_index + 1, state.last_applied)
    ]
    if state.snapshot is not None:
        chosen = [value for _, value in applied if type(value) is Configuration]
        newest = chosen[-1] if chosen else state.snapshot.configurations[-1].configuration
        yield Derived("newest configuration", state.configurations.newest.configuration, newest)
    yield from replayed(state, state.snapshot.contents if state.snapshot else None, applied)
