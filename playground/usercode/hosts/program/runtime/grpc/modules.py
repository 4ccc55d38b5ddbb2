"""The modules that a program gets in place of grpcio's, and what each of them has."""

from __future__ import annotations

import re
from functools import partial
from types import GenericAlias, ModuleType
from typing import Any, NoReturn

from playground.usercode.hosts.program.runtime.grpc import aio, blocking, handling, status

VERSION = "1.86.1"
"""The release of grpcio with which the stand-in was compared."""
NOT_SIMULATED = re.compile(
    r".*(credentials|certificate|intercept|stream|AuthMetadata|MultiCallable).*|secure_channel|protos.*|services"
    r"|ClientCallDetails|LocalConnectionType|ChannelArgumentType|EOF|unary_unary|.*_grpc_aio",
    re.IGNORECASE,
)
"""grpcio's other names. Any name beyond these is an AttributeError, as it is there."""


class Missing:
    """Stands for a class or function that is not simulated. Annotations may name it; only a call is refused."""

    def __new__(cls, *arguments: object, **options: object) -> NoReturn:
        status.missing(next(kind.__name__ for kind in cls.__mro__ if Missing in kind.__bases__))

    def __class_getitem__(cls, parameters: Any) -> GenericAlias:
        return GenericAlias(cls, parameters)


def _module(name: str, **members: object) -> ModuleType:
    def other(member: str) -> type:
        if not NOT_SIMULATED.fullmatch(member):
            raise AttributeError(f"module {name!r} has no attribute {member!r}")
        return type(member, (Missing,), {})

    module = ModuleType(name)
    vars(module).update(members, __getattr__=other, __path__=[])
    return module


def _from(module: ModuleType, *names: str) -> dict[str, object]:
    return {name: getattr(module, name) for name in names}


_streaming_handler = partial(handling.RpcMethodHandler, has_stream=True)
_aio = _module(
    "grpc.aio",
    **_from(status, "AbortError", "BaseError", "InternalError", "UsageError"),
    **_from(aio, "AioRpcError", "Call", "Channel", "Metadata", "Server", "ServicerContext"),
    RpcContext=aio.Call,
    UnaryUnaryCall=aio.Call,
    insecure_channel=aio.Channel,
    server=aio.Server,
)
_channel = _module(
    "grpc._channel",
    **_from(blocking, "Channel", "_InactiveRpcError", "_MultiThreadedRendezvous"),
    _Rendezvous=blocking._MultiThreadedRendezvous,
)
_server = _module("grpc._server", _Server=blocking.Server, _Context=blocking.ServicerContext)
_experimental = _module("grpc.experimental", aio=_aio)
# Generated stubs ask this whether the library is older than they are.
_utilities = _module("grpc._utilities", first_version_is_lower=lambda ours, theirs: False)
_grpc = _module(
    "grpc",
    **_from(status, "ChannelConnectivity", "Compression", "StatusCode"),
    **_from(status, "FutureCancelledError", "FutureTimeoutError", "RpcError"),
    **_from(blocking, "Call", "Channel", "Future", "Server", "ServicerContext", "UnaryUnaryMultiCallable"),
    **_from(handling, "GenericRpcHandler", "HandlerCallDetails", "RpcMethodHandler"),
    RpcContext=blocking.ServicerContext,
    ServiceRpcHandler=handling.GenericRpcHandler,
    Status=type("Status", (), {}),
    insecure_channel=blocking.Channel,
    channel_ready_future=blocking.ReadyFuture,
    server=blocking.Server,
    method_handlers_generic_handler=handling.ServiceHandlers,
    unary_unary_rpc_method_handler=handling.RpcMethodHandler,
    unary_stream_rpc_method_handler=_streaming_handler,
    stream_unary_rpc_method_handler=_streaming_handler,
    stream_stream_rpc_method_handler=_streaming_handler,
    aio=_aio,
    experimental=_experimental,
    _channel=_channel,
    _server=_server,
    __version__=VERSION,
)

MODULES = {module.__name__: module for module in (_grpc, _aio, _channel, _server, _experimental, _utilities)}
