"""Where a followed request is in the slots and messages of Multi-Paxos."""

from collections.abc import Sequence

from algorithms.machine import Record
from algorithms.paxos.machine import PaxosMachine
from algorithms.paxos.messages import Accept, Accepted, Chosen, Heartbeat, HeartbeatReply, Promise
from algorithms.paxos.state import State
from playground.system_api import Reaction, Trail
from playground.systems.paxos.narration.fault_walkthrough import PaxosReaction
from playground.systems.replicated import LogFollowing, StoreLogs


class PaxosLogs(StoreLogs):
    """A place is a slot."""

    machine = PaxosMachine
    appends = "proposes the {noun} for {place}"
    sent_with = " with Accept"

    def _state(self, node: str) -> State:
        state: State = self.trail.machine(node).state
        return state

    def places(self, node: str) -> tuple[int, ...]:
        accepted = self._state(node).accepted
        return tuple(sorted(slot for slot, proposal in accepted.items() if self.tries.is_ours(proposal.value)))

    def leadership(self, node: str) -> str:
        state = self._state(node)
        return f"ballot {state.ballot}" if state.leading is not None else ""

    def confirmed(self, leader: str, place: int) -> Sequence[str]:
        leading = self._state(leader).leading
        accepts = leading.accepts.get(place, {}) if leading is not None else {}
        return [name for name in self.voters(leader) if name in accepts]

    def voters(self, node: str) -> Sequence[str]:
        state = self._state(node)
        return state.configuration_for(state.commit_index + 1).acceptors

    def needed(self, node: str) -> int:
        state = self._state(node)
        return state.quorums_for(state.commit_index + 1).phase_2

    def name(self, place: int) -> str:
        return f"slot {place}"

    def payloads(self, message: Record) -> Sequence[Record]:
        match message:
            case Accept(values=values):
                return values
            case Chosen(proposals=proposals) | Promise(accepted=proposals):
                return [proposal.value for proposal in proposals]
            case _:
                return ()

    def confirms(self, message: Record, place: int) -> bool:
        return isinstance(message, Accepted) and message.first_slot <= place <= message.last_slot

    def round_of(self, message: Record) -> int:
        return message.round if isinstance(message, Heartbeat | HeartbeatReply) else 0


class PaxosFollowing(LogFollowing):
    def reaction(self, trail: Trail) -> Reaction:
        return PaxosReaction(trail)


FOLLOWING = PaxosFollowing(PaxosLogs)
