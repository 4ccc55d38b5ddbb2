"""A broker's state over TCP, with its requests to the controller (NodeToControllerRequestThread).

Each channel keeps to the controller that it knows until that refuses, hangs up or lets a request time out. So a
controller that falls silent can hold up a change of an ISR long after it has been replaced.
"""

from __future__ import annotations

from typing import Any

from algorithms.broker.errors import Error
from algorithms.broker.machine import CONTROLLER_RETRY
from algorithms.broker.messages import BrokerHeartbeatRequest, Response
from algorithms.broker.replica import Fetcher
from algorithms.broker.state import CONTROLLER_TIMEOUT, State
from algorithms.broker.tcp.channels import HEARTBEAT, QUORUM, REGISTRATION, REPLICATION, channel_of
from algorithms.broker.tcp.connection import Connection
from algorithms.broker.tcp.quorum import KRaft
from algorithms.connections import close
from algorithms.raft.machine import RaftMachine


class TcpState(State):
    replaces_fetches = False
    awaits_rejoining = True
    quorum: KRaft

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        assert isinstance(self.quorum.machine, RaftMachine)
        self.quorum = KRaft(self.quorum.machine, self.settings)
        self.accepted: dict[tuple[str, str], None] = {}
        """The client and the channel of each connection that this life has accepted."""
        self.awaited: dict[int, tuple[str, str]] = {}
        """By correlation id: the controller and the channel of each request in `asked` that is under way."""
        self.heartbeat: BrokerHeartbeatRequest | None = None
        """The one that has no answer yet."""
        self._is_heartbeat_sent = False
        self._heartbeat_connections: dict[str, Connection] = {}
        self._controllers: dict[str, str] = {}
        """By channel: the node that it takes for the controller."""

    def fetch_timeout(self, fetcher: Fetcher) -> int:
        return self.settings.replica_request_timeout

    def stop_listening(self) -> None:
        followers = [(name, REPLICATION) for name in self.image.brokers if name != self.name]
        self.effects += [close(peer, channel, peer) for peer, channel in (*self.accepted, *followers)]

    def connection(self, peer: str, channel: str) -> Connection:
        """This broker's connection for the quorum or for heartbeats. The other channels have no handshake."""
        if channel == QUORUM:
            return self.quorum.peer(peer)
        if peer not in self._heartbeat_connections:
            backoff = (CONTROLLER_RETRY, CONTROLLER_RETRY)
            self._heartbeat_connections[peer] = Connection(self.name, peer, HEARTBEAT, backoff)
        return self._heartbeat_connections[peer]

    # ------------------------------------------------------------ requests that are repeated until they are answered

    def ask_again(self, number: int) -> None:
        request = self.asked[number]
        settings = self.settings
        channel = channel_of(request, True).name
        controller = self._controllers.setdefault(channel, self.controller or self._any_voter())
        self.awaited[number] = controller, channel
        timeout = settings.broker_heartbeat_interval if channel == REGISTRATION else settings.controller_socket_timeout
        self.timer(f"controller {number}", timeout)
        self.send(controller, request)

    def controller_answered(self, response: Response) -> None:
        """End the wait for a request. It is soon repeated, unless the answer settles it."""
        number = response.correlation_id
        if response.client_id == self.client_id and number in self.awaited:
            _, channel = self.awaited.pop(number)
            self.timer(f"controller {number}", CONTROLLER_TIMEOUT)
            if response.error is Error.NOT_CONTROLLER:
                self._controllers.pop(channel, None)

    def leave_controller(self, controller: str, channel: str) -> None:
        """Close the connection, and repeat its requests to whichever node is the controller by then."""
        if controller != self.name:
            self.effects.append(close(controller, channel, self.name))
        for number in [number for number, way in self.awaited.items() if way == (controller, channel)]:
            del self.awaited[number]
            self._controllers.pop(channel, None)
            self.timer(f"controller {number}", CONTROLLER_RETRY)

    # ------------------------------------------------------------ heartbeats, as BrokerLifecycleManager sends them

    def send_heartbeat(self) -> None:
        self.heartbeat = self._next_heartbeat()
        self._is_heartbeat_sent = False
        self.flush_heartbeat()

    def flush_heartbeat(self) -> None:
        """Send the heartbeat that waits for a controller or a connection, if it can leave now."""
        controller = self._controllers.get(HEARTBEAT) or self.quorum.last_leader
        if self.heartbeat is None or self._is_heartbeat_sent or not controller:
            return
        self._controllers[HEARTBEAT] = controller
        if self.connection(controller, HEARTBEAT).ready(self.effects):
            self._is_heartbeat_sent = True
            self.send(controller, self.heartbeat)

    def heartbeat_answered(self, controller: str, response: Response) -> None:
        if self.heartbeat is None or response.correlation_id != self.heartbeat.correlation_id:
            return
        if response.error is Error.NOT_CONTROLLER:
            self.close_heartbeats(controller)
        else:
            self._end_heartbeat()

    def heartbeat_timed_out(self) -> None:
        """Give a heartbeat up after one interval. An attempt to connect goes on."""
        controller = self._controllers.pop(HEARTBEAT, "")
        if self._is_heartbeat_sent:
            self.close_heartbeats(controller)
        self._end_heartbeat()

    def _end_heartbeat(self) -> None:
        """The interval counts from here, so a heartbeat that times out costs two."""
        self.heartbeat = None
        self.timer("heartbeat", self.settings.broker_heartbeat_interval)

    def close_heartbeats(self, controller: str) -> None:
        """Close the connection. An unanswered heartbeat is sent again after the back-off."""
        self.connection(controller, HEARTBEAT).close(self.effects)
        if self._controllers.get(HEARTBEAT) == controller:
            del self._controllers[HEARTBEAT]
            self._is_heartbeat_sent = False
