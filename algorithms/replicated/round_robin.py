"""A client that asks the servers in turn, as etcd's Go client does. It is for servers that forward requests.

It does not look for the leader, and it waits for a silent server until the request's deadline. It repeats a read after
an error, but never a write that may have taken effect (client/v3/retry.go). Changes of members and of the leader follow
the rules of `LogClient`.
"""

from __future__ import annotations

from algorithms import kv
from algorithms.client import ConnectionReset
from algorithms.machine import CancelTimer, Failed, Record, Saved, Send, SetTimer, Unknown
from algorithms.replicated.client import LogClient
from algorithms.replicated.client_request import Request
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import Connect, Connected
from algorithms.units import SECOND

RECONNECT = "reconnect"
"""The first word of the timers; the second is the server."""
FIRST_PAUSE, LONGEST_PAUSE, GROWTH, JITTER = SECOND, 120 * SECOND, 1.6, 0.2
"""Between two attempts to connect: gRPC's `backoff.DefaultConfig`."""


class RoundRobinClient(LogClient):
    """Its turn leaves out the servers whose connections were reset, until it has connected again."""

    def __init__(self, name: str, servers: tuple[str, ...], settings: LogClientSettings) -> None:
        super().__init__(name, servers, settings)
        self._pauses: dict[str, int] = {}
        """By server without a connection: the pause before the next attempt."""
        self._voters_index = -1
        """The `index` of the latest voters that a server has named."""

    # ------------------------------------------------------------ connections

    def _start(self, saved: Saved) -> None:
        super()._start(saved)
        self._effects += [Send(server, Connect()) for server in self._servers]

    def _on_response(self, source: str, message: Record) -> None:
        if type(message) is ConnectionReset:
            self._lose_connection(source)
        elif type(message) is Connected:
            self._gain_connection(source, message)
        else:
            super()._on_response(source, message)

    def _on_timer(self, timer: str) -> None:
        what, _, server = timer.partition(" ")
        if what != RECONNECT:
            super()._on_timer(timer)
        elif server in self._servers:
            self._connect(server, min(round(GROWTH * self._pauses[server]), LONGEST_PAUSE))
        else:
            del self._pauses[server]

    def _connect(self, server: str, pause: int) -> None:
        self._pauses[server] = pause
        spread = round(JITTER * pause)
        self._effects += [Send(server, Connect()), SetTimer(f"{RECONNECT} {server}", pause - spread, pause + spread)]

    def _gain_connection(self, server: str, message: Connected) -> None:
        if self._pauses.pop(server, 0):
            self._effects.append(CancelTimer(f"{RECONNECT} {server}"))
        if message.index > self._voters_index and not self._settings.stick_to:
            self._effects += [Send(voter, Connect()) for voter in message.voters if voter not in self._servers]
            self._servers = message.voters
            self._voters_index = message.index

    def _lose_connection(self, server: str) -> None:
        self._connect(server, FIRST_PAUSE)
        for request in tuple(self._requests.values()):
            if request.server != server or request.backing_off or request.is_change:
                continue
            if type(request.command) is kv.Get:
                self._try(request)
            else:
                self._end(request, Unknown(f"Unavailable: the connection to {server} was closed"))

    # ------------------------------------------------------------ tries

    def _try(self, request: Request, redirected: bool = False) -> None:
        if request.is_change or request.home or any(server not in self._pauses for server in self._servers):
            super()._try(request, redirected)
            return
        # Without any connection, a call waits for one (grpc.WaitForReady).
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
        reason = f"context deadline exceeded: no answer from {request.server}"
        self._end(request, Failed(reason) if self._surely_not_done(request) else Unknown(reason))
