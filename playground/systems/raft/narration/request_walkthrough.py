"""Where a followed request is in Raft's logs and messages."""

from collections.abc import Sequence

from algorithms.machine import Record
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import AppendEntries, AppendEntriesResponse
from algorithms.raft.state import State
from algorithms.replicated.messages import ChangeConfiguration, TransferLeadership
from playground.system_api import Reaction, Tracer, Trail
from playground.systems.raft.narration.fault_walkthrough.walk import RaftReaction
from playground.systems.replicated import LogFollowing, StoreLogs


class RaftLogs(StoreLogs):
    """A place is an index."""

    machine = RaftMachine
    sent_with = " with AppendEntries"

    def _state(self, node: str) -> State:
        state: State = self.trail.machine(node).state
        return state

    def places(self, node: str) -> tuple[int, ...]:
        log = self._state(node).log
        entries = enumerate(log.entries, log.first_index)
        return tuple(index for index, entry in entries if self.tries.is_ours(entry.payload))

    def leadership(self, node: str) -> str:
        state = self._state(node)
        return f"term {state.current_term}" if state.leading is not None else ""

    def confirmed(self, leader: str, place: int) -> Sequence[str]:
        leading = self._state(leader).leading
        reached = leading.match_indexes() if leading is not None else {}
        return [name for name in self.voters(leader) if reached.get(name, 0) >= place]

    def deciding(self, leader: str, place: int) -> int:
        """Copies of an older term's entry prove nothing (Raft 5.4.2, figure 8)."""
        state = self._state(leader)
        entries = enumerate(state.log.entries, state.log.first_index)
        own = (index for index, entry in entries if index >= place and entry.term == state.current_term)
        return next(own, state.log.last_index + 1)

    def voters(self, node: str) -> Sequence[str]:
        configuration = self._state(node).configuration
        return sorted({*configuration.voters, *configuration.old_voters})

    def quorums(self, node: str) -> Sequence[tuple[Sequence[str], int]]:
        configuration = self._state(node).configuration
        return [(voters, len(voters) // 2 + 1) for voters in (configuration.old_voters, configuration.voters) if voters]

    def has_another(self, node: str, place: int) -> bool:
        return place >= self._state(node).log.first_index and place not in self.places(node)

    def payloads(self, message: Record) -> Sequence[Record]:
        return [entry.payload for entry in message.entries] if isinstance(message, AppendEntries) else ()

    def confirms(self, message: Record, place: int) -> bool:
        return isinstance(message, AppendEntriesResponse) and message.success and message.match_index >= place

    def round_of(self, message: Record) -> int:
        return message.round if isinstance(message, AppendEntries | AppendEntriesResponse) else 0


class RaftFollowing(LogFollowing):
    """Requests are told like those of any replicated log, and reactions in Raft's own terms."""

    def tracer(self, trail: Trail) -> Tracer | None:
        """A handover or a change of members matters for what the servers do about it."""
        is_action = isinstance(trail.command, TransferLeadership | ChangeConfiguration)
        return RaftReaction(trail) if is_action else super().tracer(trail)

    def reaction(self, trail: Trail) -> Reaction:
        return RaftReaction(trail)


FOLLOWING = RaftFollowing(RaftLogs)
