"""Keeps a class under `playground test` from changing real files, and from reaching sockets and other programs.

A search starts thousands of servers, and each would find the files of the others. So a file that is only written, like
a log, is discarded, and an audit hook (PEP 578) stops all the rest. This guards against mistakes, not against attacks.
"""

from __future__ import annotations

import os
import sys
import traceback
from collections.abc import Callable
from functools import cache
from typing import Any

from nodes.world import Unsimulable
from playground.io.errors import BadInput
from playground.io.python_sources import is_own
from playground.io.run_limits import is_guarded
from playground.io.sandbox import CHANGING, FILE_EVENTS, HARMLESS_DATABASE, PROCESS_EVENTS

USE_SAVE = "a class keeps data with self.save(name, value) and self.load(name), which use the simulated disk"
USE_SEND = "a class talks to others with self.send and self.call, which use the simulated network"
SOCKET_EVENTS = ("connect", "bind", "sendto", "sendmsg", "getaddrinfo", "gethostbyname", "gethostbyaddr")
EVENTS = {
    **dict.fromkeys((*FILE_EVENTS, "open", "sqlite3.connect"), ("changes a real file", USE_SAVE)),
    **{f"socket.{name}": ("uses the real network", USE_SEND) for name in SOCKET_EVENTS},
    **dict.fromkeys(PROCESS_EVENTS, ("starts another process", "a class must do its work in its handlers")),
}
"""By audit event: what it means, and what to do instead."""


class RealIO(BaseException):
    """Raised in the class, where `except Exception` does not catch it. Its arguments are as in `EVENTS`."""


class Untestable(BadInput, Unsimulable):
    """What `RealIO` becomes outside the class. It ends the run, and no check has failed."""


@cache
def install_guard(is_in_a_turn: Callable[[], bool]) -> None:
    """An audit hook cannot be removed, so it asks each time whether it applies."""

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if event in EVENTS and is_in_a_turn() and is_guarded() and not _is_harmless(event, arguments) and is_by_user():
            raise RealIO(*EVENTS[event])

    sys.addaudithook(audit)


def _is_harmless(event: str, arguments: tuple[Any, ...]) -> bool:
    if event == "open":
        return not arguments[2] & CHANGING or isinstance(arguments[0], int) or arguments[0] == os.devnull
    return event == "sqlite3.connect" and bool(HARMLESS_DATABASE.search(os.fsdecode(arguments[0])))


def is_by_user() -> bool:
    """False within the import of a library, which caches bytecode and may probe for IPv6, and within the debugger."""
    for frame, _ in traceback.walk_stack(sys._getframe()):
        if is_own(frame.f_code.co_filename):
            break
        if frame.f_globals.get("__name__") in ("importlib._bootstrap", "bdb"):
            return False
    return True
