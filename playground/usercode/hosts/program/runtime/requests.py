"""Carries out the commands `get`, `put`, `cas` and `append` with the functions of that name in a client's script."""

from __future__ import annotations

import asyncio
import inspect
import sys
import threading
from collections import deque
from contextlib import suppress
from functools import partial
from importlib import import_module
from typing import Any

from playground.io import is_own
from playground.usercode.hosts.program.calls import Launch, Offer, Reply, Request, Value
from playground.usercode.hosts.program.failures import first_of
from playground.usercode.hosts.program.runtime.ending import described, refuse_if_needed
from playground.usercode.hosts.program.runtime.loops import RUNNING
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER, never

FUNCTIONS = ("get", "put", "cas", "append")


class Requests:
    """The machine gives up on a request after the timeout. An async function is also cancelled then."""

    def __init__(self, launch: Launch, script: str) -> None:
        self.names: dict[str, Any] = {}
        """The script's global names."""
        self._launch = launch
        self._script = script
        self._waiting: deque[Request] = deque()
        self._is_dispatching = False
        SCHEDULER.handlers[Request] = self._on_request
        if launch.timeout and not launch.is_writer:
            SCHEDULER.before_rest.append(self.offer)

    def _function(self, name: str) -> Any:
        """Scripts have plain helpers called `get`, so a blocking function counts only if it takes a `key` first."""
        found = self.names.get(name)
        if inspect.iscoroutinefunction(found):
            return found
        is_meant = inspect.isfunction(found) and list(inspect.signature(found).parameters)[:1] == ["key"]
        return found if is_meant and not self._launch.is_for_trio else None

    def offer(self) -> None:
        """Tell the machine which functions there are."""
        SCHEDULER.calls.append(Offer(tuple(name for name in FUNCTIONS if self._function(name))))

    def stay(self) -> None:
        """The script has ended. If it has such functions, go on for ever to carry out requests."""
        functions = [found for name in FUNCTIONS if self._launch.timeout and (found := self._function(name))]
        if not functions:
            return
        self.offer()
        if not any(map(inspect.iscoroutinefunction, functions)):
            SCHEDULER.wait(never)
        elif self._launch.is_for_trio or _uses_trio():
            trio = import_module("trio")
            trio.run(trio.sleep_forever)
        else:
            asyncio.run(asyncio.Event().wait())

    def _on_request(self, request: Request) -> None:
        self._waiting.append(request)
        if not self._is_dispatching:
            self._is_dispatching = True
            SCHEDULER.spawn(self._dispatch)

    def _dispatch(self) -> None:
        while SCHEDULER.wait(lambda: self._waiting):
            request = self._waiting.popleft()
            function = self._function(request.function)
            if function is None:
                kind = "async function" if self._launch.is_for_trio else "function"
                self._reply(request, "Failed", f"{self._script} has no {kind} {request.function}")
            elif not inspect.iscoroutinefunction(function):
                threading.Thread(target=self._call, args=(request, function), daemon=True).start()
            elif RUNNING or SCHEDULER.wait(lambda: RUNNING, self._launch.timeout / 1e6):
                with suppress(RuntimeError):  # The loop is just ending, and the request times out.
                    RUNNING[0](partial(self._await, request, function))

    def _call(self, request: Request, function: Any) -> None:
        try:
            self._succeed(request, function(*request.arguments))
        except Exception as error:
            self._fail(request, error)

    async def _await(self, request: Request, function: Any) -> None:
        seconds = self._launch.timeout / 1e6
        try:
            if asyncio._get_running_loop() is None:
                with sys.modules["trio"].move_on_after(seconds):
                    self._succeed(request, await function(*request.arguments))
            else:
                async with asyncio.timeout(seconds):
                    self._succeed(request, await function(*request.arguments))
        except Exception as error:
            self._fail(request, error)

    def _succeed(self, request: Request, result: Any) -> None:
        kind = type(result).__name__
        if type(result).__module__ == "algorithms.machine" and kind in ("Ok", "Failed", "Unknown"):
            self._reply(request, kind, result.value if kind == "Ok" else result.reason)
        elif request.function in ("put", "append") and result is False:
            self._reply(request, "Unknown", f"{request.function} has returned False")
        elif request.function in ("put", "append"):
            self._reply(request, "Ok", None)
        elif isinstance(result, Value):
            self._reply(request, "Ok", result)
        else:
            raise TypeError(f"the result must be a text, a number, a truth value or None, not {kind}")

    def _fail(self, request: Request, error: Exception) -> None:
        """The outcome is unknown: only the script could know that nothing was sent before the exception.

        The message may have an address in memory, so it goes into the output, which is no part of the digest.
        """
        refuse_if_needed(error)
        print(f"{request.function} has raised {described(error)}")
        self._reply(request, "Unknown", type(first_of(error)).__name__)

    def _reply(self, request: Request, outcome: Any, value: Value) -> None:
        SCHEDULER.calls.append(Reply(request.request_id, outcome, value))


def _uses_trio() -> bool:
    """Whether one of the program's own modules has imported Trio. Libraries import it just in case."""
    trio = sys.modules.get("trio")
    own = (each for each in list(sys.modules.values()) if is_own(getattr(each, "__file__", None) or "<none>"))
    return trio is not None and any(value is trio for module in own for value in vars(module).values())
