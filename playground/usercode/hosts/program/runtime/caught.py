"""Reports the exceptions that pass through the program's own code, even if it swallows them.

That takes Python's tracing, which is slow. So only a dry run asks for it, to see whether the program can use its input.
"""

from __future__ import annotations

import sys
import threading
from contextlib import suppress
from types import FrameType
from typing import Any

from playground.io import is_own
from playground.usercode.hosts.program.calls import Caught, Launch
from playground.usercode.hosts.program.failures import place, sentence
from playground.usercode.hosts.program.runtime.levels import is_routine
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER

MOST = 1_000
"""A program that raises more uses exceptions for its ordinary work."""


class Tracer:
    """`clients` are the libraries whose exceptions speak of a service, and not of the input."""

    def __init__(self, clients: tuple[str, ...]) -> None:
        self._clients = clients
        self._own_files: dict[str, bool] = {}
        self._reported = 0

    def enter(self, frame: FrameType, event: str, argument: object) -> Any:
        file = frame.f_code.co_filename
        if file not in self._own_files:
            self._own_files[file] = is_own(file)
        if not self._own_files[file]:
            return None
        frame.f_trace_lines = False
        return self._follow

    def _follow(self, frame: FrameType, event: str, argument: Any) -> Any:
        if event == "exception" and self._reported < MOST and self._may_be_about_input(error := argument[1]):
            self._reported += 1
            with suppress(Exception):  # The exception's own `__str__` may fail.
                SCHEDULER.calls.append(Caught(sentence(error) + place([(frame.f_code.co_filename, frame.f_lineno)])))
        return self._follow

    def _may_be_about_input(self, error: BaseException) -> bool:
        library = type(error).__module__.partition(".")[0]
        return not (is_routine(error) or isinstance(error, OSError) or library in self._clients)


def begin(launch: Launch) -> None:
    if launch.tells_caught:
        tracer = Tracer(launch.clients)
        threading.settrace(tracer.enter)
        sys.settrace(tracer.enter)
