"""A client's connection to one target: it connects on demand, stays connected, and backs off after a failure.

The back-off is that of `doc/connection-backoff.md` in gRPC's repository, with grpcio's first delay of one second. While
it lasts, calls fail at once, also if the server is back. That is why a restarted Raft server often hears no leader for
a while. All of this runs in the poller's thread.
"""

from __future__ import annotations

import socket
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field

from playground.usercode.hosts.program.runtime.grpc.poller import POLLER, Timer, Work, seconds_until, time_after
from playground.usercode.hosts.program.runtime.grpc.status import ChannelConnectivity as State
from playground.usercode.hosts.program.runtime.grpc.status import Pairs, StatusCode
from playground.usercode.hosts.program.runtime.grpc.wire import (
    Cancel,
    Connection,
    Frame,
    Ping,
    Request,
    Response,
    address_of,
    excess,
)
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER

MULTIPLIER = 1.6
JITTER = 0.2
SHORTEST_BACKOFF = 0.1
DEFAULTS = {
    "grpc.initial_reconnect_backoff_ms": 1_000,
    "grpc.max_reconnect_backoff_ms": 120_000,
    "grpc.min_reconnect_backoff_ms": 20_000,  # Despite its name, this is the time that one attempt gets.
    "grpc.keepalive_timeout_ms": 20_000,
}


@dataclass(slots=True)
class Outgoing:
    """A call that has not ended. `finish` is called once."""

    request: Request
    deadline: int | None
    waits_for_ready: bool
    finish: Callable[[Response], None]
    timer: Timer = field(default_factory=Timer)


class Subchannel:
    """Its calls are all sent if it is READY, and all unsent otherwise."""

    def __init__(self, target: str, options: Pairs) -> None:
        self.state = State.IDLE
        self.watchers: list[Work] = []
        """Each is called after a change of `state`."""
        self.channels = 0
        self._target = target
        self._options = DEFAULTS | dict(options)
        self._calls: dict[int, Outgoing] = {}
        self._connection: Connection | None = None
        self._timer = Timer()
        """Ends an attempt, begins the next one, or keeps a connection alive."""
        self._backoff = 0.0
        self._next_attempt = 0
        self._failure = ""

    # ------------------------------------------------------------ calls

    def begin(self, call: Outgoing) -> None:
        number = call.request.call
        self._calls[number] = call
        call.timer = POLLER.at(
            call.deadline, lambda: self.fail(number, StatusCode.DEADLINE_EXCEEDED, "Deadline Exceeded")
        )
        if self.state is State.IDLE:
            self.connect()
        else:
            self._advance(call)

    def fail(self, number: int, code: StatusCode, details: str) -> None:
        """End a call on this side, unless it has ended. Its handler may still run."""
        if number in self._calls and self.state is State.READY:
            self._send(Cancel(number))
        self._finish(Response(number, code.name, details))

    def abandon(self, number: int) -> None:
        """The program has dropped the call. grpcio cancels it, but a request that has left nearly always is served."""
        if self.state is not State.READY:
            self.fail(number, StatusCode.CANCELLED, "Cancelled upon garbage collection!")

    def _advance(self, call: Outgoing) -> None:
        request = call.request
        if details := excess(request.body, self._options, is_sent=True):
            self.fail(request.call, StatusCode.RESOURCE_EXHAUSTED, details)
        elif any(key != key.lower() for key, _ in request.metadata):
            self.fail(request.call, StatusCode.INTERNAL, "Invalid metadata")
        elif self.state is State.READY:
            request.timeout = seconds_until(call.deadline)
            self._send(request)
        elif self.state is State.TRANSIENT_FAILURE and not call.waits_for_ready:
            self.fail(request.call, StatusCode.UNAVAILABLE, self._failure)

    def _finish(self, response: Response) -> None:
        if (call := self._calls.pop(response.call, None)) is not None:
            call.timer.cancel()
            if details := excess(response.body, self._options, is_sent=False):
                response = Response(response.call, StatusCode.RESOURCE_EXHAUSTED.name, details)
            call.finish(response)

    # ------------------------------------------------------------ the connection

    def connect(self) -> None:
        if self.state is State.IDLE:
            self._backoff = max(SHORTEST_BACKOFF, self._seconds("grpc.initial_reconnect_backoff_ms"))
            self._become(State.CONNECTING)
            self._attempt()

    def shut_down(self) -> None:
        self._become(State.SHUTDOWN)
        self._timer.cancel()
        self._hang_up("Channel closed")

    def _attempt(self) -> None:
        """After a failure, the state stays TRANSIENT_FAILURE until an attempt succeeds."""
        longest = max(SHORTEST_BACKOFF, self._seconds("grpc.max_reconnect_backoff_ms"))
        delay = min(self._backoff, longest) * SCHEDULER.rng.uniform(1 - JITTER, 1 + JITTER)
        self._next_attempt = time_after(delay)
        self._backoff = min(self._backoff * MULTIPLIER, longest)
        gives_up = max(self._next_attempt, time_after(self._seconds("grpc.min_reconnect_backoff_ms")))
        self._set_timer(gives_up, lambda: self._hang_up("Timeout occurred"))
        link = socket.socket()
        self._connection = Connection(link, self._on_frame, self._on_close)
        try:
            with suppress(BlockingIOError):
                link.connect(address_of(self._target))
        except (OSError, ValueError) as error:
            self._hang_up(str(error))

    def _on_frame(self, frame: Frame) -> None:
        self._keep_alive()
        if isinstance(frame, Response):
            self._finish(frame)
        elif self.state is not State.READY:
            self._become(State.READY)

    def _on_close(self, reason: str) -> None:
        self._timer.cancel()
        if self.state is State.READY:
            lost = list(self._calls)
            self._become(State.IDLE)
            for number in lost:
                self.fail(number, StatusCode.UNAVAILABLE, reason)
        elif self.state is not State.SHUTDOWN:
            self._failure = f"failed to connect to all addresses; last error: {self._target}: {reason}"
            SCHEDULER.note_timeout(max(0, self._next_attempt - SCHEDULER.now))  # Recovery may take so long.
            self._set_timer(self._next_attempt, self._attempt)
            if self.state is State.CONNECTING:
                self._become(State.TRANSIENT_FAILURE)

    def _keep_alive(self) -> None:
        self._timer.cancel()
        if self._options.get("grpc.keepalive_time_ms"):
            self._set_timer(time_after(self._seconds("grpc.keepalive_time_ms")), self._ping)

    def _ping(self) -> None:
        if self._calls or self._options.get("grpc.keepalive_permit_without_calls"):
            self._send(Ping())
            gives_up = time_after(self._seconds("grpc.keepalive_timeout_ms"))
            self._set_timer(gives_up, lambda: self._hang_up("ping timeout"))
        else:
            self._keep_alive()

    def _become(self, state: State) -> None:
        self.state = state
        for call in list(self._calls.values()):
            self._advance(call)
        for watcher in list(self.watchers):
            watcher()

    def _send(self, frame: Frame) -> None:
        assert self._connection is not None, "It is READY."
        self._connection.send(frame)

    def _hang_up(self, reason: str) -> None:
        if self._connection is not None:
            self._connection.close(reason)

    def _set_timer(self, due: int, work: Work) -> None:
        self._timer.cancel()
        self._timer = POLLER.at(due, work)

    def _seconds(self, option: str) -> float:
        return float(self._options[option]) / 1e3
