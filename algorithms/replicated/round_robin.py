"""A client that asks the servers in turn, as etcd's Go client does. It is for servers that forward requests.

It does not look for the leader, and it waits for a silent server until the request's deadline. It repeats a read after
an error, but never a write that may have taken effect (client/v3/retry.go). Changes of members and of the leader follow
the rules of `LogClient`.
"""

from __future__ import annotations

from algorithms import kv
from algorithms.connections import Channel, Disconnected, close
from algorithms.machine import CancelTimer, Failed, Outcome, Record, Saved, Send, SetTimer, Unknown
from algorithms.replicated.client import LogClient
from algorithms.replicated.client_request import Request
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import ClientResponse, Connect, Connected, GoAway, NotProposed, RequestTimedOut
from algorithms.units import SECOND

RECONNECT = "reconnect"
"""The first word of the timers; the second is the server."""

# The pause between two attempts to connect: gRPC's `backoff.DefaultConfig`.
FIRST_PAUSE = SECOND
LONGEST_PAUSE = 120 * SECOND
GROWTH = 1.6
JITTER = 0.2

CONNECT_TIMEOUT = 20 * SECOND
"""The least time that an attempt gets: gRPC's `minConnectTimeout`."""

REQUESTS = Channel("grpc")
"""The client sends no keep-alives by default, so only Linux ends a silent connection."""
RESPONSES = Channel(REQUESTS.name, is_reply=True)
FROM_SERVERS = frozenset((ClientResponse, Connected, GoAway, NotProposed, RequestTimedOut))


def grpc_channel(message: Record) -> Channel:
    """A client has one connection to each server, for all its requests."""
    return RESPONSES if type(message) in FROM_SERVERS else REQUESTS


class GrpcClient(LogClient):
    """Its turn leaves out the servers to which it has no connection."""

    def __init__(self, name: str, servers: tuple[str, ...], settings: LogClientSettings) -> None:
        super().__init__(name, servers, settings)
        self._pauses: dict[str, int] = {}
        """By server without a connection: the pause before the next attempt."""
        self._connecting: dict[str, None] = {}
        """The servers for which an attempt is under way."""
        self._draining: dict[str, None] = {}
        """The servers whose connections are to be closed after their last request."""
        self._voters_index = -1
        """The `index` of the latest voters that a server has named."""

    # ------------------------------------------------------------ connections

    @property
    def disconnected(self) -> tuple[str, ...]:
        """The servers to which it has no connection."""
        return tuple(self._pauses)

    def _start(self, saved: Saved) -> None:
        super()._start(saved)
        for server in self._servers:
            self._add_endpoint(server)

    def _on_response(self, source: str, message: Record) -> None:
        if type(message) is Disconnected:
            self._lose_connection(source)
        elif type(message) is GoAway:
            self._leave(source)
        elif type(message) is Connected:
            self._gain_connection(source, message)
        elif type(message) is RequestTimedOut or type(message) is NotProposed:
            self._time_out(source, message)
        else:
            super()._on_response(source, message)

    def _on_timer(self, timer: str) -> None:
        what, _, server = timer.partition(" ")
        if what != RECONNECT:
            super()._on_timer(timer)
        elif server in self._connecting:
            self._leave(server)
        elif server in self._servers:
            self._connect(server, min(round(GROWTH * self._pauses[server]), LONGEST_PAUSE))
        else:
            del self._pauses[server]

    def _add_endpoint(self, server: str) -> None:
        self._connect(server, FIRST_PAUSE)

    def _connect(self, server: str, pause: int) -> None:
        """Begin an attempt, after whose failure the client waits for `pause` (`resetTransportAndUnlock`)."""
        self._pauses[server] = pause
        self._connecting[server] = None
        self._draining.pop(server, None)
        timeout = max(pause, CONNECT_TIMEOUT)
        self._effects += [Send(server, Connect()), SetTimer(f"{RECONNECT} {server}", timeout, timeout)]

    def _connect_later(self, server: str) -> None:
        self._connecting.pop(server, None)
        pause = self._pauses.setdefault(server, FIRST_PAUSE)
        spread = 0 if pause == FIRST_PAUSE else round(JITTER * pause)
        self._effects.append(SetTimer(f"{RECONNECT} {server}", pause - spread, pause + spread))

    def _gain_connection(self, server: str, message: Connected) -> None:
        if server in self._draining:
            return
        self._connecting.pop(server, None)
        if self._pauses.pop(server, 0):
            self._effects.append(CancelTimer(f"{RECONNECT} {server}"))
        if message.index > self._voters_index and not self._settings.stick_to:
            self._connect_to_new(message.voters)
            self._servers = message.voters
            self._voters_index = message.index

    def _set_endpoints(self, servers: tuple[str, ...]) -> None:
        self._connect_to_new(servers)
        super()._set_endpoints(servers)

    def _connect_to_new(self, servers: tuple[str, ...]) -> None:
        for server in servers:
            if server not in self._servers:
                self._add_endpoint(server)

    def _leave(self, server: str) -> None:
        """The server is shutting down, or has not accepted the connection in time."""
        self._connect_later(server)
        self._draining[server] = None
        self._close_drained()

    def _close_drained(self) -> None:
        for server in tuple(self._draining):
            if all(request.server != server for request in self._requests.values()):
                del self._draining[server]
                self._effects.append(close(server, REQUESTS.name, self._name))

    def _lose_connection(self, server: str) -> None:
        self._draining.pop(server, None)
        if server in self._connecting:
            self._connect_later(server)
        elif server not in self._pauses:
            self._connect(server, FIRST_PAUSE)
        self._abort_requests(server)

    def _abort_requests(self, server: str) -> None:
        for request in tuple(self._requests.values()):
            if request.server == server and not request.backing_off and not request.is_change:
                self._abort(request, f"Unavailable: the connection to {server} was closed")

    # ------------------------------------------------------------ tries

    def _time_out(self, server: str, message: RequestTimedOut | NotProposed) -> None:
        identity = message.client_id, message.sequence
        request = self._by_identity.get(identity)
        if request is None or not request.awaits(server, identity):
            return
        if type(message) is NotProposed:
            # After a deadline that is not the caller's own, any request is repeated (`unaryClientInterceptor`).
            request.record_response(server, identity)
            self._try(request)
        else:
            self._abort(request, f"etcdserver: request timed out on {server}")

    def _abort(self, request: Request, reason: str) -> None:
        """A try has ended with gRPC's code `Unavailable`, after which only a read is repeated."""
        if type(request.command) is not kv.Get:
            self._end(request, Unknown(reason))
        elif request.home:  # That server would refuse it again at once.
            self._await_connection(request)
        else:
            self._try(request)

    def _try(self, request: Request, redirected: bool = False) -> None:
        has_connection = not self._pauses or any(server not in self._pauses for server in self._servers)
        if has_connection or request.is_change or request.home:
            super()._try(request, redirected)
        else:
            self._await_connection(request)

    def _await_connection(self, request: Request) -> None:
        """Without any connection, a call waits for one (grpc.WaitForReady)."""
        request.backing_off = True
        pause = self._settings.try_timeout
        self._effects.append(SetTimer(request.next_timer, pause, pause))

    def _server_for(self, request: Request) -> str:
        if request.is_change:
            return super()._server_for(request)
        while (server := self._next_server()) in self._pauses:
            continue
        return server

    def _try_timeout(self, request: Request) -> int:
        """The deadline comes before the end of the try."""
        return super()._try_timeout(request) if request.is_change else 2 * self._settings.request_timeout

    def _look_elsewhere(self, request: Request, source: str, hint: str | None) -> None:
        """A leader that hands over or steps down has turned the request away."""
        if request.is_change:
            super()._look_elsewhere(request, source, hint)
        elif type(request.command) is kv.Get:
            self._back_off(request, source)
        else:
            reason = f"raft proposal dropped: {source} cannot take a write now"
            self._end(request, Failed(reason) if self._surely_not_done(request) else Unknown(reason))

    def _give_up(self, request: Request) -> None:
        if request.is_change:
            super()._give_up(request)
            return
        if not request.tries:
            self._end(request, Failed("context deadline exceeded: no server could be reached"))
            return
        request.given_up_on = (request.server,)
        reason = f"context deadline exceeded: no answer from {request.server}"
        self._end(request, Failed(reason) if self._surely_not_done(request) else Unknown(reason))

    def _end(self, request: Request, outcome: Outcome) -> None:
        super()._end(request, outcome)
        if self._draining:
            self._close_drained()
