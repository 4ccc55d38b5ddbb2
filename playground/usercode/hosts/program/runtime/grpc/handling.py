"""The server's side, as far as the blocking API and that of asyncio share it: handlers, and the context of a call."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Any, NamedTuple, NoReturn

from playground.usercode.hosts.program.runtime.grpc.calling import metadata_of
from playground.usercode.hosts.program.runtime.grpc.listener import Incoming, Listener
from playground.usercode.hosts.program.runtime.grpc.poller import POLLER, seconds_until
from playground.usercode.hosts.program.runtime.grpc.status import (
    LOG,
    AbortError,
    Codec,
    Pairs,
    StandIn,
    StatusCode,
    missing,
)
from playground.usercode.hosts.program.runtime.grpc.wire import Response
from playground.usercode.hosts.program.runtime.uncaught import note_uncaught


class RpcMethodHandler(NamedTuple):
    behavior: Callable[..., Any]
    request_deserializer: Codec = None
    response_serializer: Codec = None
    has_stream: bool = False

    def read(self, body: bytes) -> Any:
        return body if self.request_deserializer is None else self.request_deserializer(body)


class HandlerCallDetails(NamedTuple):
    method: str
    invocation_metadata: Pairs


class GenericRpcHandler:
    """Finds the handler of a call."""

    def service(self, handler_call_details: HandlerCallDetails) -> RpcMethodHandler | None:
        raise NotImplementedError


class ServiceHandlers(GenericRpcHandler):
    def __init__(self, service: str, method_handlers: Mapping[str, RpcMethodHandler]) -> None:
        self._handlers = {f"/{service}/{name}": handler for name, handler in method_handlers.items()}

    def service(self, handler_call_details: HandlerCallDetails) -> RpcMethodHandler | None:
        return self._handlers.get(handler_call_details.method)


class Router:
    """Passes each call with its handler to `start`, which must call `done` when the handler has ended."""

    def __init__(self, most_calls: int | None, start: Callable[[Incoming, RpcMethodHandler], None]) -> None:
        self.services: list[GenericRpcHandler] = []
        self._most_calls = most_calls
        self._start = start
        self._running = 0

    def serve(self, call: Incoming) -> None:
        details = HandlerCallDetails(call.request.method, metadata_of(call.request.metadata))
        handler = next(filter(None, (service.service(details) for service in self.services)), None)
        if handler is None:
            call.reject(StatusCode.UNIMPLEMENTED, "Method not found!")
        elif handler.has_stream:
            missing(f"the streaming call {details.method}")
        elif self._running == self._most_calls:
            call.reject(StatusCode.RESOURCE_EXHAUSTED, "Concurrent RPC limit exceeded!")
        else:
            self._running += 1
            self._start(call, handler)

    def done(self, future: object) -> None:
        self._running -= 1


class BaseServer(StandIn):
    """Nothing that serves calls refers to this object, because a server stops when the program drops it."""

    def __init__(
        self, router: Router, handlers: Iterable[GenericRpcHandler] | None, interceptors: object, options: Pairs | None
    ) -> None:
        if interceptors:
            missing("interceptors")
        self._router = router
        self._listener = Listener(options, router.serve)
        self.add_generic_rpc_handlers(handlers or ())

    def __del__(self) -> None:
        if hasattr(self, "_listener"):
            self._listener.stop(None)

    def add_generic_rpc_handlers(self, generic_rpc_handlers: Iterable[GenericRpcHandler]) -> None:
        self._router.services += generic_rpc_handlers

    def add_registered_method_handlers(
        self, service_name: str, method_handlers: Mapping[str, RpcMethodHandler]
    ) -> None:
        self._router.services.insert(0, ServiceHandlers(service_name, method_handlers))

    def add_insecure_port(self, address: str) -> int:
        return self._listener.bind(address)

    def add_secure_port(self, address: str, server_credentials: object) -> NoReturn:
        missing("TLS")


class Reply:
    """What a handler has said of its call so far. A code or details that it has set replace the usual ones."""

    def __init__(self, call: Incoming) -> None:
        self.call = call
        self.code: StatusCode | None = None
        self.details: str | None = None
        self.initial_metadata: Pairs = ()
        self.trailing_metadata: Pairs = ()

    def send(self, code: StatusCode = StatusCode.OK, details: str = "", body: bytes = b"") -> None:
        if self.code is not None:
            code = self.code if isinstance(self.code, StatusCode) else StatusCode.UNKNOWN
        details = details if self.details is None else str(self.details)
        metadata = self.initial_metadata, self.trailing_metadata
        POLLER.soon(partial(self.call.end, Response(self.call.request.call, code.name, details, body, *metadata)))

    def abort(self, code: StatusCode, details: str) -> NoReturn:
        self.code, self.details = (StatusCode.UNKNOWN, "") if code is StatusCode.OK else (code, details)
        raise AbortError

    def send_exception(self, error: Exception, code: StatusCode, details: str) -> None:
        """grpcio hides the exception unless logging is set up. It is reported, unless the handler chose a status."""
        if not isinstance(error, AbortError):
            LOG.error(details, exc_info=error)
            note_uncaught("gRPC handler", error, is_handled=self.code is not None)
        self.send(code, details)


class BaseContext(StandIn):
    """A handler's second argument."""

    def __init__(self, reply: Reply) -> None:
        self._reply = reply
        self._call = reply.call

    def peer(self) -> str:
        host, port = self._call.client.peer
        return f"ipv4:{host}:{port}"

    def invocation_metadata(self) -> Pairs:
        return metadata_of(self._call.request.metadata)

    def time_remaining(self) -> float | None:
        return seconds_until(self._call.deadline)

    def set_code(self, code: StatusCode) -> None:
        self._reply.code = code

    def code(self) -> StatusCode | None:
        return self._reply.code

    def set_details(self, details: str) -> None:
        self._reply.details = details

    def set_trailing_metadata(self, trailing_metadata: Pairs) -> None:
        self._reply.trailing_metadata = metadata_of(trailing_metadata)

    def trailing_metadata(self) -> Pairs:
        return self._reply.trailing_metadata

    def set_compression(self, compression: object = None) -> None:
        """Nothing is compressed."""

    def auth_context(self) -> NoReturn:
        missing("authentication")

    disable_next_message_compression = set_compression
    peer_identities = peer_identity_key = auth_context
