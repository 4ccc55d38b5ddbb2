"""A small HTTP server on Trio for a loopback port. h11 reads and writes the protocol.

Only programs on this computer that know the token get through. A browser names the page's origin in the requests that
a page can cause, and a page that has rebound its own name to loopback still sends that name as the host.
"""

import json
import secrets
import socket
from collections.abc import Awaitable, Callable
from contextlib import suppress
from http import HTTPStatus
from typing import Any

import h11
import trio

from playground.serve.ports import LOOPBACK

LARGEST_HEAD = 16 << 10
LARGEST_BODY = 1 << 20
MOST_UNKNOWN = 100
"""The most connections that have not shown the token yet."""
MOST_KNOWN = 100
"""The most connections that have shown it."""
REQUEST_TIMEOUT = 10.0
"""Seconds in which a request must arrive, and in which its reply must be read."""
HALF_CLOSED = 1.0
"""Seconds after a client has stopped sending until the server finds out whether it has left."""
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
    """Answers one request on each connection, if it has the `token`."""

    def __init__(self, handler: Handler, token: str) -> None:
        self._handler = handler
        self._token = token
        self._unknown: dict[trio.CancelScope, None] = {}
        self._known = 0

    def run(self, listening: socket.socket, closed: socket.socket) -> None:
        """Serve until `closed` is readable, and then send the replies that are ready."""
        trio.run(self._serve, listening, closed)

    async def _serve(self, listening: socket.socket, closed: socket.socket) -> None:
        listener = trio.SocketListener(trio.socket.from_stdlib_socket(listening))
        async with trio.open_nursery() as connections:
            async with listener, trio.open_nursery() as accepting:
                accepting.start_soon(self._accept, listener, connections)
                await trio.lowlevel.wait_readable(closed)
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
            with trio.fail_after(REQUEST_TIMEOUT):
                request = await _next_event(stream, protocol)
                if not isinstance(request, h11.Request):
                    raise Refused(HTTPStatus.BAD_REQUEST, "the request is empty")
                self._admit(request)
                self._unknown.pop(own, None)
                self._known += 1
            try:
                with trio.fail_after(REQUEST_TIMEOUT):
                    body = await _body(stream, protocol)
                method = request.method.decode("latin-1")
                path = request.target.decode("latin-1")
                return await _unless_abandoned(stream, protocol, self._handler(method, path, body))
            finally:
                self._known -= 1
        except Refused as refused:
            return refused.status, {"error": str(refused)}
        except h11.RemoteProtocolError as error:
            return error.error_status_hint, {"error": "this is not a valid request of HTTP/1.1"}
        except ValueError:  # h11 lets `int` refuse a length with thousands of digits.
            return HTTPStatus.BAD_REQUEST, {"error": "this is not a valid request of HTTP/1.1"}
        except trio.TooSlowError:
            return HTTPStatus.REQUEST_TIMEOUT, {"error": f"the request did not arrive within {REQUEST_TIMEOUT:g} s"}

    def _admit(self, request: h11.Request) -> None:
        headers = dict(request.headers)
        if b"origin" in headers or b"sec-fetch-site" in headers:
            raise Refused(HTTPStatus.FORBIDDEN, "the control API is closed to web pages")
        if headers.get(b"host", b"").lower().partition(b":")[0] not in (LOOPBACK.encode(), b"localhost"):
            raise Refused(HTTPStatus.FORBIDDEN, f"the header Host must name {LOOPBACK} or localhost")
        scheme, _, token = headers.get(b"authorization", b"").partition(b" ")
        if scheme.lower() != b"bearer" or not secrets.compare_digest(token.strip(), self._token.encode()):
            raise Refused(
                HTTPStatus.UNAUTHORIZED, 'the request needs this run\'s token, as "Authorization: Bearer TOKEN"'
            )
        if self._known >= MOST_KNOWN:
            raise Refused(HTTPStatus.SERVICE_UNAVAILABLE, f"{MOST_KNOWN} requests are under way, which is the limit")


async def _unless_abandoned(
    stream: trio.SocketStream, protocol: h11.Connection, handling: Awaitable[Any]
) -> tuple[int, Any]:
    """Status and value of the reply. A request is dropped if its client leaves, or waits would use up all places."""
    answer: tuple[int, Any] = HTTPStatus.REQUEST_TIMEOUT, {"error": "the client has closed its connection"}
    async with trio.open_nursery() as nursery:
        nursery.start_soon(_cancel_if_gone, stream, protocol, nursery.cancel_scope)
        try:
            answer = HTTPStatus.OK, await handling
        except Refused as refused:
            answer = refused.status, {"error": str(refused)}
        nursery.cancel_scope.cancel()
    return answer


async def _cancel_if_gone(stream: trio.SocketStream, protocol: h11.Connection, scope: trio.CancelScope) -> None:
    """A client that has stopped sending may still read. Only one that has left answers an interim reply by a reset."""
    with suppress(trio.BrokenResourceError):
        while await stream.receive_some(LARGEST_HEAD):
            pass
        await trio.sleep(HALF_CLOSED)
        await _send_continue(stream, protocol)
        while not stream.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
            await trio.sleep(0.1)
    scope.cancel()


async def _send_continue(stream: trio.SocketStream, protocol: h11.Connection) -> None:
    await stream.send_all(protocol.send(h11.InformationalResponse(status_code=HTTPStatus.CONTINUE, headers=[])))


async def _next_event(stream: trio.SocketStream, protocol: h11.Connection) -> object:
    while (event := protocol.next_event()) is h11.NEED_DATA:
        protocol.receive_data(await stream.receive_some(LARGEST_HEAD))
    return event


async def _body(stream: trio.SocketStream, protocol: h11.Connection) -> bytes:
    if protocol.they_are_waiting_for_100_continue:
        await _send_continue(stream, protocol)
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
    if status == HTTPStatus.UNAUTHORIZED:
        headers.append(("www-authenticate", "Bearer"))
    with trio.move_on_after(REQUEST_TIMEOUT):
        head = h11.Response(status_code=int(status), headers=headers, reason=HTTPStatus(status).phrase)
        await stream.send_all(protocol.send(head))
        await stream.send_all(protocol.send(h11.Data(body)))
        await stream.send_eof()
    with trio.move_on_after(1):
        while await stream.receive_some(LARGEST_HEAD):
            pass
