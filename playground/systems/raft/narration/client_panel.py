"""Raft's column in the dashboard's client panel."""

from collections.abc import Iterable

from algorithms.machine import Record
from algorithms.raft.state import State
from algorithms.replicated.server import Server
from playground.systems.replicated import LogColumn


class RaftColumn(LogColumn):
    """The uncommitted values are in the entries at the end of a server's log."""

    def uncommitted(self, state: Server) -> Iterable[Record]:
        if not isinstance(state, State):
            return ()
        indexes = range(state.commit_index + 1, state.log.last_index + 1)
        return (state.log.entry(index).payload for index in indexes)


COLUMN = RaftColumn
