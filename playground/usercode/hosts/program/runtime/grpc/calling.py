"""The client's side, as far as the blocking API and that of asyncio share it: a channel and its calls."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial
from itertools import count
from typing import Any, NamedTuple, NoReturn

from playground.usercode.hosts.program.runtime.grpc.poller import POLLER, time_after
from playground.usercode.hosts.program.runtime.grpc.status import LOG, Codec, Pairs, StandIn, StatusCode, missing
from playground.usercode.hosts.program.runtime.grpc.subchannel import Outgoing, Subchannel
from playground.usercode.hosts.program.runtime.grpc.wire import Request, Response, serialized
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER

CANCELLED_HERE = "Locally cancelled by application!"

_numbers = count(1)
_subchannels: dict[object, Subchannel] = {}
"""Open channels with the same target and options share a connection, and so its back-off."""


class Metadatum(NamedTuple):
    key: str
    value: Any


def metadata_of(pairs: Iterable[tuple[str, Any]] | None) -> Pairs:
    """Raises TypeError for a value that is no text, as grpcio does."""
    metadata = tuple(Metadatum(*pair) for pair in pairs or ())
    for _, value in metadata:
        if not isinstance(value, str | bytes):
            raise TypeError(f"Expected str, not {type(value)}")
    return metadata


class Method(NamedTuple):
    name: str
    serializer: Codec
    deserializer: Codec

    def written(self, request: Any) -> bytes | None:
        try:
            return serialized(request, self.serializer)
        except Exception:
            LOG.exception("Exception serializing message!")
            return None

    def read(self, body: bytes) -> Any:
        """None if it cannot be read."""
        try:
            return body if self.deserializer is None else self.deserializer(body)
        except Exception:
            LOG.exception("Exception deserializing message!")
            return None


class CallOptions(NamedTuple):
    """The arguments of a call, after its request."""

    timeout: float | None = None
    metadata: Pairs | None = None
    credentials: object = None
    wait_for_ready: bool | None = None
    compression: object = None


class BaseChannel(StandIn):
    """A channel lives as long as its stubs and its calls do."""

    is_closed = True

    def __init__(self, target: str, options: Pairs | None) -> None:
        if not isinstance(target, str | bytes):
            raise AttributeError(f"'{type(target).__name__}' object has no attribute 'encode'")
        settings = dict(options or ())
        if "grpc.service_config" in settings:
            missing('the option "grpc.service_config"')
        pairs = tuple(sorted(settings.items()))
        self._key = next(_numbers) if settings.get("grpc.use_local_subchannel_pool") else (target, pairs)
        self._name = target if isinstance(target, str) else target.decode()
        self._options = pairs
        self._subchannel: Subchannel | None = None
        self._unfinished: dict[int, Outgoing] = {}
        self.is_closed = False

    @property
    def subchannel(self) -> Subchannel:
        """It is taken at the first use. So a new channel does not inherit the back-off of the one that it replaces."""
        if self._subchannel is None:
            self._subchannel = _subchannels.setdefault(self._key, Subchannel(self._name, self._options))
            self._subchannel.channels += 1
        return self._subchannel

    def begin(self, method: str, body: bytes, options: CallOptions, finish: Callable[[Response], None]) -> Outgoing:
        """Start a call. The poller's thread calls `finish`."""

        def forget_and_finish(response: Response) -> None:
            del self._unfinished[response.call]
            finish(response)

        deadline = None if options.timeout is None else time_after(max(0, options.timeout))
        if deadline is not None:
            SCHEDULER.note_timeout(max(0, deadline - SCHEDULER.shown))
        request = Request(next(_numbers), method, body, metadata_of(options.metadata))
        call = Outgoing(request, deadline, bool(options.wait_for_ready), forget_and_finish)
        self._unfinished[request.call] = call
        POLLER.soon(partial(self.subchannel.begin, call))
        return call

    def cancel(self, number: int, details: str = CANCELLED_HERE) -> None:
        POLLER.soon(partial(self.subchannel.fail, number, StatusCode.CANCELLED, details))

    def release(self) -> None:
        if self.is_closed:
            return
        self.is_closed = True
        if self._subchannel is None:
            return
        for number in list(self._unfinished):
            self.cancel(number, "Channel closed!")
        self.subchannel.channels -= 1
        if not self.subchannel.channels:
            del _subchannels[self._key]
            POLLER.soon(self.subchannel.shut_down)

    __del__ = release

    def unary_stream(self, method: str, *codecs: Codec, **options: object) -> StreamingMethod:
        return StreamingMethod(method)

    stream_unary = stream_stream = unary_stream


class StreamingMethod:
    """A stub makes one for each method with a stream. Only a call of it is refused."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __call__(self, *arguments: object, **options: object) -> NoReturn:
        missing(f"the streaming call {self._name}")

    future = with_call = __call__


def describe(kind: type, code: StatusCode, details: str | None) -> str:
    """grpcio's words for a call that has ended. They are on one line here, which is what a report quotes."""
    return f'<{kind.__name__} of RPC that terminated with: status = {code}, details = "{details}">'
