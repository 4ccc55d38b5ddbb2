"""The API of the module `grpc.aio`: calls that are awaited, and a server that runs each handler as a task."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Callable, Generator, Iterable, Iterator
from concurrent.futures import Executor
from contextlib import suppress
from functools import partial
from typing import Any, NoReturn, Self

from playground.usercode.hosts.program.runtime.grpc import blocking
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
from playground.usercode.hosts.program.runtime.grpc.poller import POLLER, seconds_until
from playground.usercode.hosts.program.runtime.grpc.status import (
    AbortError,
    ChannelConnectivity,
    Codec,
    Pairs,
    RpcError,
    StandIn,
    StatusCode,
    UsageError,
    missing,
)
from playground.usercode.hosts.program.runtime.grpc.wire import Response, serialized


def _in_this_loop(function: Callable[..., object]) -> Callable[..., None]:
    """A function for the poller's thread, which has the current event loop make the call."""
    loop = asyncio.get_event_loop()

    def pass_on(*arguments: object) -> None:
        with suppress(RuntimeError):  # The loop is closed, so nobody waits.
            loop.call_soon_threadsafe(function, *arguments)

    return pass_on


class Metadata:
    """Pairs, among which a key may repeat."""

    def __init__(self, *pairs: tuple[str, Any]) -> None:
        self._pairs = [(key, value) for key, value in pairs]

    def add(self, key: str, value: Any) -> None:
        self._pairs.append((key, value))

    def get_all(self, key: str) -> list[Any]:
        return [value for name, value in self._pairs if name == key]

    def get(self, key: str, default: Any = None) -> Any:
        return next(iter(self.get_all(key)), default)

    def __getitem__(self, key: str) -> Any:
        return dict(reversed(self._pairs))[key]

    def __contains__(self, key: str) -> bool:
        return bool(self.get_all(key))

    def __iter__(self) -> Iterator[tuple[str, Any]]:
        return iter(self._pairs)

    def __len__(self) -> int:
        return len(self._pairs)

    def items(self, *arguments: object) -> NoReturn:
        missing("a method of Metadata other than add, get, get_all and keys")

    values = set_all = delete_all = __setitem__ = __delitem__ = items

    def keys(self) -> Iterable[str]:
        return dict(self._pairs).keys()


# ---------------------------------------------------------------- the client


class AioRpcError(RpcError):
    __module__ = "grpc.aio"  # Tracebacks show this.

    def __init__(
        self,
        code: StatusCode,
        initial_metadata: Metadata | None = None,
        trailing_metadata: Metadata | None = None,
        details: str | None = None,
        debug_error_string: str | None = None,
    ) -> None:
        super().__init__(describe(type(self), code, details))
        self._code = code
        self._details = details
        self._initial_metadata = initial_metadata
        self._trailing_metadata = trailing_metadata

    def code(self) -> StatusCode:
        return self._code

    def details(self) -> str | None:
        return self._details

    def initial_metadata(self) -> Metadata | None:
        return self._initial_metadata

    def trailing_metadata(self) -> Metadata | None:
        return self._trailing_metadata

    debug_error_string = details


class Call(StandIn):
    """It is under way as soon as it is made, also if nobody awaits it."""

    def __init__(self, channel: Channel, method: Method, request: Any, **options: Any) -> None:
        if channel.is_closed:
            raise UsageError("Channel is closed.")
        self._method = method
        self._response: asyncio.Future[Response] = asyncio.get_event_loop().create_future()
        body = method.written(request) or b""  # grpcio sends an empty message for one that it cannot serialize.
        call = channel.begin(method.name, body, CallOptions(**options), _in_this_loop(self._finish))
        self._channel = channel
        self._number = call.request.call
        self._deadline = call.deadline
        self._is_cancelled_here = False
        channel.calls[self._number] = self

    def _finish(self, response: Response) -> None:
        if not self.done():
            del self._channel.calls[self._number]
            self._response.set_result(response)

    async def _ended(self) -> Response:
        return await asyncio.shield(self._response)

    def __await__(self) -> Generator[Any, None, Any]:
        try:
            response = yield from self._ended().__await__()
        except asyncio.CancelledError:
            self.cancel()
            raise
        if self._is_cancelled_here:
            raise asyncio.CancelledError
        if response.code is not StatusCode.OK:
            metadata = Metadata(*response.initial_metadata), Metadata(*response.trailing_metadata)
            raise AioRpcError(response.code, *metadata, response.details)
        return self._method.read(response.body)

    def done(self) -> bool:
        return self._response.done()

    def cancelled(self) -> bool:
        return self.done() and self._response.result().code is StatusCode.CANCELLED

    def cancel(self) -> bool:
        if self.done():
            return False
        self._is_cancelled_here = True
        self._channel.cancel(self._number)
        self._finish(Response(self._number, StatusCode.CANCELLED.name, CANCELLED_HERE))
        return True

    def add_done_callback(self, callback: Callable[[Self], object]) -> None:
        self._response.add_done_callback(lambda _: callback(self))

    def time_remaining(self) -> float | None:
        return seconds_until(self._deadline)

    async def code(self) -> StatusCode:
        return (await self._ended()).code

    async def details(self) -> str:
        return (await self._ended()).details

    async def initial_metadata(self) -> Metadata:
        return Metadata(*(await self._ended()).initial_metadata)

    async def trailing_metadata(self) -> Metadata:
        return Metadata(*(await self._ended()).trailing_metadata)

    async def wait_for_connection(self) -> None:
        await self

    debug_error_string = details


class Channel(BaseChannel):
    def __init__(
        self, target: str, options: Pairs | None = None, compression: object = None, interceptors: object = None
    ) -> None:
        if interceptors:
            missing("interceptors")
        super().__init__(target, options)
        self.calls: dict[int, Call] = {}

    def unary_unary(
        self, method: str, request_serializer: Codec = None, response_deserializer: Codec = None, **hints: object
    ) -> Callable[..., Call]:
        return partial(Call, self, Method(method, request_serializer, response_deserializer))

    def get_state(self, try_to_connect: bool = False) -> ChannelConnectivity:
        state = ChannelConnectivity.SHUTDOWN if self.is_closed else self.subchannel.state
        if try_to_connect:
            POLLER.soon(self.subchannel.connect)
        return state

    async def wait_for_state_change(self, last_observed_state: ChannelConnectivity) -> None:
        if self.is_closed:
            raise UsageError("Channel is closed.")
        changed = asyncio.Event()
        self.subchannel.watchers.append(watcher := _in_this_loop(changed.set))
        try:
            if self.get_state() is last_observed_state:
                await changed.wait()
        finally:
            self.subchannel.watchers.remove(watcher)

    async def channel_ready(self) -> None:
        while (state := self.get_state(try_to_connect=True)) is not ChannelConnectivity.READY:
            await self.wait_for_state_change(state)

    async def close(self, grace: float | None = None) -> None:
        if grace and self.calls:
            await asyncio.wait([asyncio.create_task(call.code()) for call in self.calls.values()], timeout=grace)
        for call in list(self.calls.values()):
            call.cancel()
        self.release()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()


# ---------------------------------------------------------------- the server


class ServicerContext(BaseContext):
    def done(self) -> bool:
        return not self._call.is_active

    def cancelled(self) -> bool:
        return self._call.is_cancelled

    def add_done_callback(self, callback: Callable[[Self], object]) -> None:
        self._call.on_end.append(_in_this_loop(partial(callback, self)))

    def details(self) -> str:
        return self._reply.details or ""

    async def send_initial_metadata(self, initial_metadata: Pairs) -> None:
        self._reply.initial_metadata = metadata_of(initial_metadata)

    async def abort(self, code: StatusCode, details: str = "", trailing_metadata: Pairs = ()) -> NoReturn:
        self.set_trailing_metadata(trailing_metadata or self.trailing_metadata())
        self._reply.abort(code, details or self.details())

    async def abort_with_status(self, status: Any) -> None:
        await self.abort(status.code, status.details, status.trailing_metadata)


async def _handle(call: Incoming, handler: RpcMethodHandler, pool: Executor | None) -> None:
    """The task is cancelled at its current `await` when the caller gives up, as in grpcio."""
    task = asyncio.current_task()
    reply = Reply(call)
    if task is None or not call.is_active:
        return
    call.on_end.append(cancel := _in_this_loop(task.cancel))
    try:
        request = handler.read(call.request.body)
        if inspect.iscoroutinefunction(handler.behavior):
            response = await handler.behavior(request, ServicerContext(reply))
        else:
            context = blocking.ServicerContext(reply)
            response = await task.get_loop().run_in_executor(pool, handler.behavior, request, context)
        is_ok = reply.code in (None, StatusCode.OK)
        reply.send(body=serialized(response, handler.response_serializer) if is_ok else b"")
    except Exception as error:
        if not isinstance(error, AbortError):
            reply.details = None  # Unlike the blocking server, this one keeps only the code that the handler has set.
        reply.send_exception(error, StatusCode.UNKNOWN, f"Unexpected {type(error)}: {error}")
    finally:
        with suppress(ValueError):  # The call has ended before its handler.
            call.on_end.remove(cancel)


class Server(BaseServer):
    def __init__(
        self,
        migration_thread_pool: Executor | None = None,
        handlers: Iterable[GenericRpcHandler] | None = None,
        interceptors: object = None,
        options: Pairs | None = None,
        maximum_concurrent_rpcs: int | None = None,
        compression: object = None,
    ) -> None:
        def start(call: Incoming, handler: RpcMethodHandler) -> None:
            asyncio.create_task(_handle(call, handler, migration_thread_pool)).add_done_callback(router.done)

        router = Router(maximum_concurrent_rpcs, _in_this_loop(start))
        super().__init__(router, handlers, interceptors, options)
        self._stopped = asyncio.Event()
        self._listener.on_stop.append(_in_this_loop(self._stopped.set))

    async def start(self) -> None:
        if self._listener.is_stopping:
            raise UsageError("Server not in ready state")
        if not self._listener.has_started:
            self._listener.start()

    async def stop(self, grace: float | None) -> None:
        self._listener.stop(grace)
        await self._stopped.wait()

    async def wait_for_termination(self, timeout: float | None = None) -> bool:
        """Returns whether the wait has timed out."""
        with suppress(TimeoutError):
            await asyncio.wait_for(self._stopped.wait(), timeout)
        return not self._stopped.is_set()
