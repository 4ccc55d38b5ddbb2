"""What Raft and Paxos share of their columns in the dashboard's client panel."""

from collections.abc import Iterable

from algorithms import kv
from algorithms.machine import Record
from algorithms.replicated.messages import ClientCommand
from algorithms.replicated.server import Server
from playground.system_api import Operation, PanelColumn, Replica
from playground.systems.replicated.lookup import log_states


class LogColumn(PanelColumn):
    """A server has the value in its store, and possibly newer ones in the uncommitted part of its log."""

    needs_majority = True

    def uncommitted(self, state: Server) -> Iterable[Record]:
        """Return the payloads that follow the server's commit index."""
        return ()

    def replicas(self) -> list[Replica]:
        replicas = []
        for name, state in log_states(self.world, self.spec.name).items():
            stored = state.store.apply(kv.Get(self.key))
            if stored is not None:
                replicas.append(Replica(name, kv.text_of(stored)))
            for payload in self.uncommitted(state):
                command = payload.command if isinstance(payload, ClientCommand) else None
                if isinstance(command, kv.Put) and command.key == self.key:
                    replicas.append(Replica(name, kv.text_of(command.value), "uncommitted"))
        return replicas

    def why_acknowledged(self, operation: Operation) -> str:
        return "a majority of the servers stored it"

    def why_stale(self) -> str:
        return "the server that responded had not applied it"
