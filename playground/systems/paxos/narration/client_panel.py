"""Paxos's column in the dashboard's client panel."""

from collections.abc import Iterable

from algorithms.machine import Record
from algorithms.paxos.state import State
from algorithms.replicated.server import Server
from playground.systems.replicated import LogColumn


class PaxosColumn(LogColumn):
    """The uncommitted values are in the proposals that a server has accepted, but does not know to be chosen."""

    def uncommitted(self, state: Server) -> Iterable[Record]:
        if not isinstance(state, State):
            return ()
        return (proposal.value for slot, proposal in state.acceptor.accepted.items() if slot > state.commit_index)


COLUMN = PaxosColumn
