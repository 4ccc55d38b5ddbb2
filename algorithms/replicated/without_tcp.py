"""etcd's client, with connections that are imitated by messages. Only clusters without TCP need it."""

from __future__ import annotations

from algorithms.machine import Record, Send, SetTimer
from algorithms.replicated.client_request import Request
from algorithms.replicated.messages import Connect
from algorithms.replicated.round_robin import FIRST_PAUSE, JITTER, RECONNECT, GrpcClient
from algorithms.without_tcp import ConnectionReset


class RoundRobinClient(GrpcClient):
    """It takes a server for connected until a reset comes. Nothing tells it that an attempt has failed."""

    def _on_response(self, source: str, message: Record) -> None:
        if type(message) is ConnectionReset:
            self._connect(source, FIRST_PAUSE)
            self._abort_requests(source)
        else:
            super()._on_response(source, message)

    def _add_endpoint(self, server: str) -> None:
        self._effects.append(Send(server, Connect()))

    def _connect(self, server: str, pause: int) -> None:
        self._pauses[server] = pause
        spread = round(JITTER * pause)
        self._effects += [Send(server, Connect()), SetTimer(f"{RECONNECT} {server}", pause - spread, pause + spread)]

    def _repeat_read(self, request: Request) -> None:
        self._try(request)
