"""Keeps a class under `playground test` from changing real files, and from reaching sockets and other programs.

A search starts thousands of servers, and each would find the files of the others. So a file that is only written, like
a log, is discarded, `scratch_files` are left alone, and an audit hook (PEP 578) stops all the rest. This guards against
mistakes, not against attacks.

A class that asks `platform` or `uuid` about the computer, or looks up localhost, gets the real answers, even where
Python starts a program for them.
"""

from __future__ import annotations

import os
import socket
import sys
import traceback
from functools import cache
from ipaddress import ip_address
from types import FrameType
from typing import Any

from nodes.world import Unsimulable
from playground.io import BadInput, is_guarded, is_own
from playground.io.sandbox import CHANGING, FILE_EVENTS, HARMLESS_DATABASE, PROCESS_EVENTS
from playground.usercode.hosts.maelstrom.guests import scratch_files
from playground.usercode.hosts.maelstrom.guests.own_modules import current_modules

USE_SAVE = "a class keeps data with self.save(name, value) and self.load(name), which use the simulated disk"
USE_SEND = "a class talks to others with self.send and self.call, which use the simulated network"
SOCKET_EVENTS = ("connect", "bind", "sendto", "sendmsg", "getaddrinfo", "gethostbyname", "gethostbyaddr")
EVENTS = {
    **dict.fromkeys((*FILE_EVENTS, "open", "sqlite3.connect"), ("changes a real file", USE_SAVE)),
    **{f"socket.{name}": ("uses the real network", USE_SEND) for name in SOCKET_EVENTS},
    **dict.fromkeys(PROCESS_EVENTS, ("starts another process", "a class must do its work in its handlers")),
}
"""By audit event: what it means, and what to do instead."""
RANDOM_NAMES = ("tempfile.mkstemp", "tempfile.mkdtemp")
WITH_TWO_PATHS = ("os.rename", "os.link", "os.symlink")
LOOK_UPS = ("socket.getaddrinfo", "socket.gethostbyname", "socket.gethostbyaddr")
TRUSTED = {
    "importlib._bootstrap",  # It caches bytecode, and a library may probe for IPv6 when it is imported.
    "bdb",
    "tempfile",
    *("platform", "uuid", "ctypes.util", "sysconfig"),  # They start programs such as `uname` to ask about the computer.
    scratch_files.__name__,
}
"""The modules whose own I/O leaves nothing behind that another server could find."""


class RealIO(BaseException):
    """Raised in the class, where `except Exception` does not catch it. Its arguments are as in `EVENTS`."""


class Untestable(BadInput, Unsimulable):
    """What `RealIO` becomes outside the class. It ends the run, and no check has failed."""


@cache
def install_guard() -> None:
    """An audit hook cannot be removed, so it asks each time whether it applies."""

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if (event in EVENTS or event in RANDOM_NAMES) and (life := current_modules()) and is_guarded():
            if event in RANDOM_NAMES:
                scratch_files.take_random(arguments[0], life)
            elif is_by_user(sys._getframe(1)) and not _is_harmless(event, arguments):
                raise RealIO(*EVENTS[event])

    sys.addaudithook(audit)


def _is_harmless(event: str, arguments: tuple[Any, ...]) -> bool:
    """Raises RealIO for the scratch file of another server."""
    first: Any = arguments[0] if arguments else None
    if event == "open":
        flags = arguments[2]
        is_free = isinstance(first, int) or os.fsdecode(first) == os.devnull
        return is_free or is_scratch(first, is_created=bool(flags & os.O_CREAT)) or not flags & CHANGING
    if event == "sqlite3.connect":
        name = os.fsdecode(first)
        path = name.removeprefix("file:").partition("?")[0]
        return bool(HARMLESS_DATABASE.search(name)) or is_scratch(path, is_created=True)
    if event in WITH_TWO_PATHS:
        return is_scratch(first) and is_scratch(arguments[1], is_created=True)
    if event in FILE_EVENTS:
        # A descriptor that can change a file is one of a scratch file.
        return isinstance(first, int) or is_scratch(_tree_being_removed() or first, is_created=event == "os.mkdir")
    return event in LOOK_UPS and _needs_no_name_server(first, is_reverse=event == "socket.gethostbyaddr")


def is_scratch(path: Any, is_created: bool = False) -> bool:
    """Whether only the current server uses this file or folder. Raises RealIO if it is another's."""
    life = current_modules()
    try:
        return life is not None and scratch_files.is_scratch(path, life, is_created)
    except scratch_files.Shared as shared:
        raise RealIO(f"shares the real file {shared} with other servers or runs", USE_SAVE) from None


def _tree_being_removed() -> Any:
    """The argument of `shutil.rmtree`, if that is running. It names each file only relative to its folder."""
    frames = (frame for frame, _ in traceback.walk_stack(sys._getframe()))
    of_shutil = (frame for frame in frames if frame.f_globals.get("__name__") == "shutil")
    return next((frame.f_locals["path"] for frame in of_shutil if frame.f_code.co_name == "rmtree"), None)


def _needs_no_name_server(host: Any, is_reverse: bool) -> bool:
    """Whether the host is this computer, or an address that is only parsed."""
    name = os.fsdecode(host or "localhost")
    try:
        return ip_address(name).is_loopback or not is_reverse
    except ValueError:
        return name in ("localhost", socket.gethostname())


def is_by_user(caller: FrameType) -> bool:
    """Whether a call comes from the user's code without passing through a `TRUSTED` module."""
    for frame, _ in traceback.walk_stack(caller):
        if is_own(frame.f_code.co_filename):
            break
        if frame.f_globals.get("__name__") in TRUSTED:
            return False
    return True
