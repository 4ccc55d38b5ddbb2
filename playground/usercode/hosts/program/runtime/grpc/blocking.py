"""The API of the module `grpc`: calls that block or return a future, and a server on the program's thread pool."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable
from concurrent.futures import Executor
from functools import partial
from types import TracebackType
from typing import Any, NoReturn, Self
from weakref import proxy, ref

from playground.usercode.hosts.program.runtime.grpc.calling import (
    CANCELLED_HERE,
    BaseChannel,
    CallOptions,
    Method,
    describe,
    metadata_of,
)
from playground.usercode.hosts.program.runtime.grpc.handling import (
    BaseContext,
    BaseServer,
    GenericRpcHandler,
    Reply,
    Router,
    RpcMethodHandler,
)
from playground.usercode.hosts.program.runtime.grpc.listener import Incoming
from playground.usercode.hosts.program.runtime.grpc.poller import POLLER, Callbacks, Work, seconds_until
from playground.usercode.hosts.program.runtime.grpc.status import (
    LOG,
    ChannelConnectivity,
    Codec,
    FutureCancelledError,
    FutureTimeoutError,
    Pairs,
    RpcError,
    StandIn,
    StatusCode,
)
from playground.usercode.hosts.program.runtime.grpc.wire import Response, serialized
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER, always

NO_DEADLINE = float(1 << 63)
"""What a handler is told of the time that remains if its call has no deadline, in seconds."""

# ---------------------------------------------------------------- the client


class Future(StandIn):
    """Something that is under way on a channel."""

    def __init__(self, channel: Channel) -> None:
        self._channel: Channel | None = channel
        """None when it is done, so that an error which the program keeps holds no channel open."""
        self._is_cancelled = False
        self._value: Any = None
        self._callbacks: list[Work] = []

    def done(self) -> bool:
        return SCHEDULER.poll(lambda: self._channel is None)  # A loop may be waiting for the answer to change.

    def running(self) -> bool:
        return not self.done()

    def cancelled(self) -> bool:
        return self._is_cancelled

    def cancel(self) -> bool:
        if self._channel is None:
            return False
        self._is_cancelled = True
        self._complete()
        return True

    def exception(self, timeout: float | None = None) -> Exception | None:
        self._wait(timeout)
        if self._is_cancelled:
            raise FutureCancelledError
        return None

    def traceback(self, timeout: float | None = None) -> TracebackType | None:
        return None if (error := self.exception(timeout)) is None else error.__traceback__

    def result(self, timeout: float | None = None) -> Any:
        if (error := self.exception(timeout)) is not None:
            raise error
        return self._value

    def add_done_callback(self, fn: Callable[[Self], object]) -> None:
        if not self.add_callback(partial(fn, self)):
            fn(self)

    def add_callback(self, callback: Work) -> bool:
        if self._channel is not None:
            self._callbacks.append(callback)
        return self._channel is not None

    def _wait(self, timeout: float | None = None) -> None:
        # The thread keeps its last condition. If that held an error, its traceback would keep a dropped channel open.
        this = proxy(self)
        if self._channel is not None and not SCHEDULER.wait(lambda: this._channel is None, timeout):
            raise FutureTimeoutError

    def _complete(self) -> None:
        channel = self._channel
        self._channel = None
        while channel is not None and self._callbacks:
            channel.callbacks.add(self._callbacks.pop(0))


class ReadyFuture(Future):
    """It is done when the channel is connected."""

    def __init__(self, channel: Channel) -> None:
        super().__init__(channel)
        self._subchannel = channel.subchannel
        self._subchannel.watchers.append(self._look)
        POLLER.soon(self._subchannel.connect)
        self._look()

    def _look(self) -> None:
        if self._subchannel.state is ChannelConnectivity.READY:
            self._subchannel.watchers.remove(self._look)
            self._complete()


class Call(Future, RpcError):
    """As in grpcio, a call is its own future, and its own exception if it fails."""

    _number = 0

    def __init__(self, channel: Channel, method: Method, request: Any, options: CallOptions) -> None:
        super().__init__(channel)
        self.args = ()
        self._method = method
        self._deadline = None
        if (body := method.written(request)) is None:
            self._finish(Response(0, StatusCode.INTERNAL.name, "Exception serializing request!"))
            raise self
        if channel.is_closed:
            raise ValueError("Cannot invoke RPC on closed channel!")
        call = channel.begin(method.name, body, options, partial(_finish_if_kept, ref(self), self._callbacks))
        self._number = call.request.call
        self._deadline = call.deadline

    def __del__(self) -> None:
        if self._number and self._channel is not None:
            POLLER.soon(partial(self._channel.subchannel.abandon, self._number))

    def _finish(self, response: Response) -> None:
        if self._is_cancelled:
            return
        if response.code is StatusCode.OK:
            self._value = self._method.read(response.body)
            if self._value is None:
                response = Response(0, StatusCode.INTERNAL.name, "Exception deserializing response!")
        self._response = response
        self._complete()

    def _ended(self) -> Response:
        self._wait()
        return self._response

    def cancel(self) -> bool:
        if self._channel is not None:
            self._response = Response(0, StatusCode.CANCELLED.name, CANCELLED_HERE)
            self._channel.cancel(self._number)
        return super().cancel()

    def exception(self, timeout: float | None = None) -> Exception | None:
        super().exception(timeout)
        return None if self.code() is StatusCode.OK else self

    def code(self) -> StatusCode:
        return self._ended().code

    def details(self) -> str:
        return self._ended().details

    def initial_metadata(self) -> Pairs:
        return metadata_of(self._ended().initial_metadata)

    def trailing_metadata(self) -> Pairs:
        return metadata_of(self._ended().trailing_metadata)

    def time_remaining(self) -> float | None:
        return seconds_until(self._deadline)

    def __repr__(self) -> str:
        if self._channel is not None:
            return f"<{type(self).__name__} object>"
        return describe(type(self), self.code(), self.details())

    __str__ = __repr__
    debug_error_string = details
    is_active = Future.running


def _finish_if_kept(kept: ref[Call], callbacks: list[Work], response: Response) -> None:
    """Only the program keeps a call alive, or its `callbacks` do, which is why they are here."""
    if (call := kept()) is not None:
        call._finish(response)


class _InactiveRpcError(Call):
    """A blocking call. Programs catch it by this private name."""

    __module__ = "grpc._channel"


class _MultiThreadedRendezvous(Call):
    """A call that `future` has made."""

    __module__ = "grpc._channel"


class UnaryUnaryMultiCallable(StandIn):
    def __init__(self, channel: Channel, method: Method) -> None:
        self._channel = channel
        self._method = method

    def __call__(self, request: Any, *options: Any, **named: Any) -> Any:
        return self.with_call(request, *options, **named)[0]

    def with_call(self, request: Any, *options: Any, **named: Any) -> tuple[Any, Call]:
        call = _InactiveRpcError(self._channel, self._method, request, CallOptions(*options, **named))
        if call.code() is StatusCode.OK:
            return call.result(), call
        try:
            raise call
        finally:
            del call  # A cycle through this frame would keep a dropped channel, and its back-off, alive.

    def future(self, request: Any, *options: Any, **named: Any) -> Call:
        return _MultiThreadedRendezvous(self._channel, self._method, request, CallOptions(*options, **named))


class CoreChannel(StandIn):
    """The private `_channel` of a channel. Many programs ask it for the state, which has no public accessor."""

    def __init__(self, channel: Channel) -> None:
        self._owner = channel

    def check_connectivity_state(self, try_to_connect: bool) -> int:
        if self._owner.is_closed:
            raise ValueError("Cannot invoke RPC: Channel closed!")
        subchannel = self._owner.subchannel
        SCHEDULER.poll(always)  # A loop may be waiting for the answer to change.
        if try_to_connect:
            POLLER.soon(subchannel.connect)
        return subchannel.state.value[0]


class Channel(BaseChannel):
    def __init__(self, target: str, options: Pairs | None = None, compression: object = None) -> None:
        super().__init__(target, options)
        self.callbacks = Callbacks()
        self._subscribed: dict[object, Work] = {}

    @property
    def _channel(self) -> CoreChannel:
        return CoreChannel(self)

    def unary_unary(
        self, method: str, request_serializer: Codec = None, response_deserializer: Codec = None, **hints: object
    ) -> UnaryUnaryMultiCallable:
        return UnaryUnaryMultiCallable(self, Method(method, request_serializer, response_deserializer))

    def subscribe(self, callback: Callable[[ChannelConnectivity], object], try_to_connect: bool = False) -> None:
        def tell() -> None:
            self.callbacks.add(partial(callback, self.subchannel.state))

        self.unsubscribe(callback)
        self._subscribed[callback] = tell
        self.subchannel.watchers.append(tell)
        tell()
        if try_to_connect:
            POLLER.soon(self.subchannel.connect)

    def unsubscribe(self, callback: object) -> None:
        if callback in self._subscribed:
            self.subchannel.watchers.remove(self._subscribed.pop(callback))

    def close(self) -> None:
        for callback in list(self._subscribed):
            self.unsubscribe(callback)
        self.release()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


# ---------------------------------------------------------------- the server


class ServicerContext(BaseContext):
    def is_active(self) -> bool:
        return SCHEDULER.poll(lambda: self._call.is_active)

    def time_remaining(self) -> float:
        return NO_DEADLINE if (seconds := super().time_remaining()) is None else seconds

    def cancel(self) -> None:
        POLLER.soon(partial(self._call.reject, StatusCode.CANCELLED, "CANCELLED"))

    def add_callback(self, callback: Work) -> bool:
        self._call.on_end.append(partial(Callbacks().add, callback))
        return self._call.is_active

    def details(self) -> bytes | None:
        return None if self._reply.details is None else self._reply.details.encode()

    def send_initial_metadata(self, initial_metadata: Pairs) -> None:
        self._reply.initial_metadata = metadata_of(initial_metadata)

    def abort(self, code: StatusCode, details: str) -> NoReturn:
        self._reply.abort(code, details)

    def abort_with_status(self, status: Any) -> NoReturn:
        self.set_trailing_metadata(status.trailing_metadata)
        self.abort(status.code, status.details)


def _handle(call: Incoming, handler: RpcMethodHandler) -> None:
    if not call.is_active:  # It has waited too long for a thread of the pool.
        return
    reply = Reply(call)
    try:
        request = handler.read(call.request.body)
    except Exception as error:
        reply.send_exception(error, StatusCode.INTERNAL, "Exception deserializing request!")
        return
    try:
        response = handler.behavior(request, ServicerContext(reply))
    except Exception as error:
        reply.send_exception(error, StatusCode.UNKNOWN, f"Exception calling application: {error}")
        return
    try:
        reply.send(body=serialized(response, handler.response_serializer))
    except Exception:
        mistake = TypeError(f"{call.request.method} returned a {type(response).__name__} in place of its response")
        reply.send_exception(mistake, StatusCode.INTERNAL, "Failed to serialize response!")


class Server(BaseServer):
    def __init__(
        self,
        thread_pool: Executor,
        handlers: Iterable[GenericRpcHandler] | None = None,
        interceptors: object = None,
        options: Pairs | None = None,
        maximum_concurrent_rpcs: int | None = None,
        compression: object = None,
    ) -> None:
        def start(call: Incoming, handler: RpcMethodHandler) -> None:
            try:
                thread_pool.submit(_handle, call, handler).add_done_callback(router.done)
            except RuntimeError:  # The pool is shut down, as after the main thread's end. grpcio never answers then.
                LOG.exception("The server's pool takes no more calls")

        router = Router(maximum_concurrent_rpcs, start)
        super().__init__(router, handlers, interceptors, options)
        self._stopped = threading.Event()
        self._listener.on_stop.append(self._stopped.set)

    def start(self) -> None:
        if self._listener.has_started:
            raise ValueError("Cannot start already-started server!")
        self._listener.start()

    def stop(self, grace: float | None) -> threading.Event:
        self._listener.stop(grace)
        SCHEDULER.wait(lambda: self._listener.is_stopping)  # Its ports are free when this returns.
        if grace is None:
            self._stopped.wait()
        return self._stopped

    def wait_for_termination(self, timeout: float | None = None) -> bool:
        """Returns whether the wait has timed out."""
        return not self._stopped.wait(timeout)
