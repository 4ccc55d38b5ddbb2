"""The settle phase of a Raft cluster whose leaders append no no-op."""

from __future__ import annotations

from algorithms.raft.state import State
from playground.systems.replicated.settling import LogSettling
from playground.systems.replicated.views import log_state


class RaftSettling(LogSettling):
    def _waits_for_a_write(self, leader: str) -> bool:
        """Without an entry of its own term, a leader does not learn what its predecessor committed (Raft 5.4.2)."""
        state = log_state(self._session.world, self._service, leader)
        if not isinstance(state, State) or state.settings.no_op_on_election:
            return False
        return state.log.last_term < state.current_term and state.commit_index < self._reached
