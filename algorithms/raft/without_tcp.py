"""A member of etcd that imitates its connections with messages. Only clusters without TCP need it.

It runs outside `production` if a cluster has one of etcd's settings. `member.py` has the member on TCP.
"""

from __future__ import annotations

from algorithms.machine import Saved, Send, handlers
from algorithms.raft.etcd import EtcdServer, ForwardingMachine, meet, take_request
from algorithms.raft.settings import RaftSettings
from algorithms.replicated.messages import ClientRequest, Connect, Connected
from algorithms.without_tcp import ConnectionReset


def connect_by_request(state: EtcdServer, source: str, message: ClientRequest) -> None:
    """Whoever sends a request counts as connected for the rest of this life."""
    state.clients[source] = None
    take_request(state, source, message)


def connect(state: EtcdServer, source: str, message: Connect) -> None:
    """Accept the connection of a client or of a member that has just started."""
    state.effects.append(Send(source, state.voters, at_once=True))
    state.clients[source] = None
    if source in state.configuration.voters:
        meet(state, source)


def connected(state: EtcdServer, source: str, message: Connected) -> None:
    """Another member runs."""
    meet(state, source)


def connection_reset(state: EtcdServer, source: str, message: ConnectionReset) -> None:
    """A member takes no notice of another's end. It waits for its election timeout."""


class EtcdMachine(ForwardingMachine):
    """A Raft server with any of the settings that `imitates_etcd` names."""

    on_message = ForwardingMachine.on_message | handlers(connect_by_request, connect, connected, connection_reset)

    def boot(self, saved: Saved) -> None:
        """Restore what the last life saved, and connect to the other voters."""
        super().boot(saved)
        state = self.state
        if state.settings.initial_tick_advance:
            state.effects += [Send(name, Connect()) for name in state.configuration.voters if name != state.name]

    def reset_connections_at_exit(self) -> list[Send]:
        """See `HasConnections`."""
        clients = self.state.clients if self.state.settings.kill_resets_connections else ()
        return [Send(client, ConnectionReset()) for client in clients]


def imitates_etcd(settings: RaftSettings) -> bool:
    """Whether a server with these settings must be an `EtcdMachine`."""
    has_timing = settings.election_ticks or settings.initial_tick_advance
    return has_timing or settings.forward_requests or settings.kill_resets_connections
