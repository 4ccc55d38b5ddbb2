"""gRPC's status codes, states and errors."""

from __future__ import annotations

import logging
import re
from collections.abc import Callable
from enum import Enum, IntEnum
from typing import TYPE_CHECKING, Any, NoReturn

from playground.usercode.hosts.program.runtime.ending import refuse
from playground.usercode.hosts.program.runtime.stand_ins import GAP
from playground.usercode.hosts.program.runtime.uncaught import CallFailed

Pairs = tuple[tuple[str, Any], ...]
"""Metadata or options, each as a key and a value."""
Codec = Callable[[Any], Any] | None
"""A serializer or a deserializer. Without one, a message is bytes."""

LACKING = re.compile(r"_\w+|read|write|next|start|target|close|watch_connectivity_state|\w+_(call|event|handle|fork)")
"""The members of grpcio's objects that the stand-ins may lack: private ones, and those of its core and of streams."""

LOG = logging.getLogger("grpc")
LOG.addHandler(logging.NullHandler())


class StatusCode(Enum):
    OK = 0, "ok"
    CANCELLED = 1, "cancelled"
    UNKNOWN = 2, "unknown"
    INVALID_ARGUMENT = 3, "invalid argument"
    DEADLINE_EXCEEDED = 4, "deadline exceeded"
    NOT_FOUND = 5, "not found"
    ALREADY_EXISTS = 6, "already exists"
    PERMISSION_DENIED = 7, "permission denied"
    RESOURCE_EXHAUSTED = 8, "resource exhausted"
    FAILED_PRECONDITION = 9, "failed precondition"
    ABORTED = 10, "aborted"
    OUT_OF_RANGE = 11, "out of range"
    UNIMPLEMENTED = 12, "unimplemented"
    INTERNAL = 13, "internal"
    UNAVAILABLE = 14, "unavailable"
    DATA_LOSS = 15, "data loss"
    UNAUTHENTICATED = 16, "unauthenticated"


class ChannelConnectivity(Enum):
    IDLE = 0, "idle"
    CONNECTING = 1, "connecting"
    READY = 2, "ready"
    TRANSIENT_FAILURE = 3, "transient failure"
    SHUTDOWN = 4, "shutdown"


class Compression(IntEnum):
    """Accepted, but nothing is compressed."""

    NoCompression = 0
    Deflate = 1
    Gzip = 2


class RpcError(CallFailed):
    """A call has ended with a status other than OK."""


class FutureTimeoutError(CallFailed):
    """The wait for a future has timed out. Its call goes on."""


class FutureCancelledError(Exception):
    """The result of a cancelled future was asked for."""


class BaseError(Exception):
    """The base of the errors of `grpc.aio` that are no status."""


class UsageError(BaseError):
    """A closed channel or a stopped server was used."""


class InternalError(BaseError):
    """Programs may catch it, but nothing here raises it."""


class AbortError(BaseError):
    """Ends a handler that has called `abort`."""


def missing(feature: str) -> NoReturn:
    """End the run, because the program uses a part of gRPC that the stand-in lacks."""
    refuse(f"uses {feature} of gRPC", remedy="the simulated gRPC has unary calls over insecure channels")


class StandIn:
    """The base of an object in place of grpcio's. If a member that only the real one has is needed, that is our gap."""

    if not TYPE_CHECKING:  # mypy would take any name for valid.

        def __getattr__(self, name: str) -> NoReturn:
            error = AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}", name=name, obj=self)
            if LACKING.fullmatch(name):
                vars(error)[GAP] = f"uses the member {name} of gRPC"
            raise error
