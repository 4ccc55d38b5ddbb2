"""A server's ports and connections, and the calls that arrive on them."""

from __future__ import annotations

import socket
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from selectors import EVENT_READ

from playground.usercode.hosts.program.runtime.grpc.poller import POLLER, Work, time_after
from playground.usercode.hosts.program.runtime.grpc.status import Pairs, StatusCode
from playground.usercode.hosts.program.runtime.grpc.wire import (
    Cancel,
    Connection,
    Frame,
    Hello,
    Request,
    Response,
    address_of,
    excess,
)
from playground.usercode.hosts.program.runtime.names import Address


class Incoming:
    """A call that a server has received. It is active until it is answered, cancelled or past its deadline."""

    def __init__(self, request: Request, client: Client) -> None:
        self.request = request
        self.client = client
        self.deadline = None if request.timeout is None else time_after(request.timeout)
        self.is_active = True
        self.is_cancelled = False
        self.on_end: list[Work] = []
        self._timer = POLLER.at(self.deadline, self.end)

    def reject(self, code: StatusCode, details: str) -> None:
        self.end(Response(self.request.call, code.name, details))

    def end(self, response: Response | None = None) -> None:
        if not self.is_active:
            return
        self.is_active = False
        self.is_cancelled = response is None
        self._timer.cancel()
        self.client.finish(self.request.call, response)
        while self.on_end:
            self.on_end.pop(0)()


class Client:
    """One connection to a server."""

    def __init__(self, link: socket.socket, peer: Address, listener: Listener) -> None:
        self.peer = peer
        self._listener = listener
        self.calls: dict[int, Incoming] = {}
        self.connection = Connection(link, self._on_frame, self._on_close)
        self.connection.send(Hello())

    def finish(self, number: int, response: Response | None) -> None:
        del self.calls[number]
        if response is not None:
            if details := excess(response.body, self._listener.options, is_sent=True):
                response = Response(number, StatusCode.RESOURCE_EXHAUSTED.name, details)
            self.connection.send(response)
        if self._listener.is_stopping and not self.calls:
            self.connection.close()

    def _on_frame(self, frame: Frame) -> None:
        if isinstance(frame, Request):
            self.calls[frame.call] = call = Incoming(frame, self)
            self._listener.admit(call)
        elif not isinstance(frame, Cancel):
            self.connection.send(Hello())
        elif frame.call in self.calls:
            self.calls[frame.call].end()

    def _on_close(self, reason: str) -> None:
        for call in list(self.calls.values()):
            call.end()
        self._listener.forget(self)


class Listener:
    """The program's threads call `bind`, `start` and `stop`. The rest runs in the poller's, and so does `serve`."""

    def __init__(self, options: Pairs | None, serve: Callable[[Incoming], None]) -> None:
        self.options = dict(options or ())
        self._serve = serve
        self.has_started = self.is_stopping = False
        self.on_stop: list[Work] = []
        self._ports: list[socket.socket] = []
        self._clients: list[Client] = []

    def bind(self, address: str) -> int:
        is_shared = bool(self.options.get("grpc.so_reuseport", True)) and hasattr(socket, "SO_REUSEPORT")
        try:
            self._ports.append(port := socket.create_server(address_of(address), reuse_port=is_shared))
        except (OSError, ValueError) as error:
            raise RuntimeError(f"Failed to bind to address {address}; {error}") from None
        port.setblocking(False)
        return int(port.getsockname()[1])

    def start(self) -> None:
        self.has_started = True
        for port in self._ports:
            POLLER.soon(partial(POLLER.selector.register, port, EVENT_READ, partial(self._accept, port)))

    def stop(self, grace: float | None) -> None:
        """Take no more calls, and give those that are under way `grace` seconds."""
        POLLER.soon(partial(self._stop, time_after(grace or 0)))

    def admit(self, call: Incoming) -> None:
        if self.is_stopping:
            call.reject(StatusCode.UNAVAILABLE, "Server is shutting down")
        elif details := excess(call.request.body, self.options, is_sent=False):
            call.reject(StatusCode.RESOURCE_EXHAUSTED, details)
        else:
            self._serve(call)

    def forget(self, client: Client) -> None:
        self._clients.remove(client)
        self._tell_if_stopped()

    def _tell_if_stopped(self) -> None:
        while self.is_stopping and not self._clients and self.on_stop:
            self.on_stop.pop()()

    def _accept(self, port: socket.socket) -> None:
        with suppress(OSError):
            self._clients.append(Client(*port.accept(), self))

    def _stop(self, deadline: int) -> None:
        self.is_stopping = True
        while self._ports:
            with self._ports.pop() as port, suppress(KeyError):  # It is registered only if the server has started.
                POLLER.selector.unregister(port)
        self._tell_if_stopped()
        for client in self._clients:
            POLLER.at(deadline if client.calls else 0, client.connection.close)
