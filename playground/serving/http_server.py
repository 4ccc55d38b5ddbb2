"""A small HTTP server on loopback, with Trio in a thread of its own. h11 reads and writes the protocol.

Only programs on this computer that know the token get through. A browser names the page's origin in the requests that
a page can cause, and a page that has rebound its own name to loopback still sends that name as the host.
"""

from __future__ import annotations

import json
import secrets
import socket
import threading
from collections.abc import Awaitable, Callable
from contextlib import suppress
from http import HTTPStatus
from typing import Any

import h11
import trio

from playground.io.errors import BadInput
from playground.serving.ports import LOOPBACK

LARGEST_HEAD, LARGEST_BODY = 16 << 10, 1 << 20
MOST_UNKNOWN, MOST_KNOWN = 100, 100
"""Connections that have not shown the token yet, and those that have."""
PATIENCE = 10.0
"""Seconds in which a request must arrive, and in which its reply must be read."""
LAST_REPLIES = 2.0
"""Seconds for the replies that are under way when the server closes."""

Handler = Callable[[str, str, bytes], Awaitable[Any]]
"""(method, path, body): what to send as JSON. Raises Refused."""


class Refused(Exception):
    """Ends a request with this status. The reply has the sentence as `error`."""

    def __init__(self, status: int, sentence: str) -> None:
        super().__init__(sentence)
        self.status = status


class HttpServer:
    """Serves from its creation until `close`, one request for each connection. Raises BadInput if the port is taken."""

    def __init__(self, handler: Handler, port: int = 0) -> None:
        try:
            self._socket = socket.create_server((LOOPBACK, port), backlog=MOST_UNKNOWN)
        except OSError as error:
            raise BadInput(f"the control API cannot listen at port {port}: {error.strerror or error}") from None
        self.port: int = self._socket.getsockname()[1]
        self.url, self.token = f"http://{LOOPBACK}:{self.port}", secrets.token_hex(16)
        self._handler = handler
        self._unknown: dict[trio.CancelScope, None] = {}
        self._known = 0
        self._closing = trio.Event()
        started: list[trio.lowlevel.TrioToken] = []
        is_started = threading.Event()

        async def main() -> None:
            started.append(trio.lowlevel.current_trio_token())
            is_started.set()
            await self._serve()

        self._thread = threading.Thread(target=trio.run, args=(main,), name="control API", daemon=True)
        self._thread.start()
        is_started.wait()
        self._trio = started[0]

    def close(self) -> None:
        """Send the replies that are ready, and stop. Closing twice is fine."""
        with suppress(trio.RunFinishedError):
            self._trio.run_sync_soon(self._closing.set)
        self._thread.join()

    async def _serve(self) -> None:
        listener = trio.SocketListener(trio.socket.from_stdlib_socket(self._socket))
        async with trio.open_nursery() as connections:
            async with listener, trio.open_nursery() as accepting:
                accepting.start_soon(self._accept, listener, connections)
                await self._closing.wait()
                accepting.cancel_scope.cancel()
            for each in self._unknown:
                each.cancel()
            connections.cancel_scope.deadline = trio.current_time() + LAST_REPLIES

    async def _accept(self, listener: trio.SocketListener, connections: trio.Nursery) -> None:
        while True:
            try:
                connections.start_soon(self._converse, await listener.accept())
            except OSError:  # The process has no file descriptors left for now.
                await trio.sleep(0.1)

    async def _converse(self, stream: trio.SocketStream) -> None:
        """The oldest connection without the token makes room, so idle ones cannot keep a real request out."""
        if len(self._unknown) >= MOST_UNKNOWN:
            oldest = next(iter(self._unknown))
            del self._unknown[oldest]
            oldest.cancel()
        with trio.CancelScope() as scope, suppress(trio.BrokenResourceError, h11.LocalProtocolError, OSError):
            self._unknown[scope] = None
            try:
                async with stream:
                    protocol = h11.Connection(h11.SERVER, LARGEST_HEAD)
                    await _send(stream, protocol, *await self._answer(stream, protocol, scope))
            finally:
                self._unknown.pop(scope, None)

    async def _answer(
        self, stream: trio.SocketStream, protocol: h11.Connection, own: trio.CancelScope
    ) -> tuple[int, Any]:
        try:
            with trio.fail_after(PATIENCE):
                request = await _next_event(stream, protocol)
                if not isinstance(request, h11.Request):
                    raise Refused(HTTPStatus.BAD_REQUEST, "the request is empty")
                self._admit(request)
                self._unknown.pop(own, None)
                self._known += 1
            try:
                with trio.fail_after(PATIENCE):
                    body = await _body(stream, protocol)
                method, path = request.method.decode("latin-1"), request.target.decode("latin-1")
                return HTTPStatus.OK, await self._handler(method, path, body)
            finally:
                self._known -= 1
        except Refused as refused:
            return refused.status, {"error": str(refused)}
        except h11.RemoteProtocolError as error:
            return error.error_status_hint, {"error": "this is not a valid request of HTTP/1.1"}
        except ValueError:  # h11 lets `int` refuse a length with thousands of digits.
            return HTTPStatus.BAD_REQUEST, {"error": "this is not a valid request of HTTP/1.1"}
        except trio.TooSlowError:
            return HTTPStatus.REQUEST_TIMEOUT, {"error": f"the request did not arrive within {PATIENCE:g} s"}

    def _admit(self, request: h11.Request) -> None:
        headers = dict(request.headers)
        if b"origin" in headers or b"sec-fetch-site" in headers:
            raise Refused(HTTPStatus.FORBIDDEN, "the control API is closed to web pages")
        if headers.get(b"host", b"").lower().partition(b":")[0] not in (LOOPBACK.encode(), b"localhost"):
            raise Refused(HTTPStatus.FORBIDDEN, f"the header Host must be {LOOPBACK}:{self.port}")
        scheme, _, token = headers.get(b"authorization", b"").partition(b" ")
        if scheme.lower() != b"bearer" or not secrets.compare_digest(token.strip(), self.token.encode()):
            raise Refused(
                HTTPStatus.UNAUTHORIZED, 'the request needs this run\'s token, as "Authorization: Bearer TOKEN"'
            )
        if self._known >= MOST_KNOWN:
            raise Refused(HTTPStatus.SERVICE_UNAVAILABLE, f"{MOST_KNOWN} requests are under way, which is the limit")


async def _next_event(stream: trio.SocketStream, protocol: h11.Connection) -> object:
    while (event := protocol.next_event()) is h11.NEED_DATA:
        protocol.receive_data(await stream.receive_some(LARGEST_HEAD))
    return event


async def _body(stream: trio.SocketStream, protocol: h11.Connection) -> bytes:
    if protocol.they_are_waiting_for_100_continue:
        await stream.send_all(protocol.send(h11.InformationalResponse(status_code=HTTPStatus.CONTINUE, headers=[])))
    body = bytearray()
    while isinstance(event := await _next_event(stream, protocol), h11.Data):
        body += event.data
        if len(body) > LARGEST_BODY:
            raise Refused(
                HTTPStatus.REQUEST_ENTITY_TOO_LARGE, f"the body of a request has {LARGEST_BODY:,} bytes at most"
            )
    return bytes(body)


async def _send(stream: trio.SocketStream, protocol: h11.Connection, status: int, value: Any) -> None:
    """What the client still sends is read and dropped: closing with unread bytes would reset the reply away."""
    body = json.dumps(value, default=str).encode() + b"\n"
    headers = [("content-type", "application/json"), ("content-length", str(len(body))), ("connection", "close")]
    headers += [("www-authenticate", "Bearer")] * (status == HTTPStatus.UNAUTHORIZED)
    with trio.move_on_after(PATIENCE):
        head = h11.Response(status_code=int(status), headers=headers, reason=HTTPStatus(status).phrase)
        await stream.send_all(protocol.send(head))
        await stream.send_all(protocol.send(h11.Data(body)))
        await stream.send_eof()
    with trio.move_on_after(1):
        while await stream.receive_some(LARGEST_HEAD):
            pass
