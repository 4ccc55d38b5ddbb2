"""What a class gets from Python's library during its turn, in place of the real clock, threads and logs.

Only the modules that its files import are changed, so most turns pay nothing. The changes last for one turn, and other
threads never notice them.
"""

from __future__ import annotations

import builtins
import io
import logging
import os
import re
import stat
import sys
import threading
import time
import traceback
import warnings
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import lru_cache
from typing import Any

from playground.checks import Remark
from playground.io import Source, bare_code, brief, is_guarded
from playground.usercode.hosts.maelstrom.guests.real_io import USE_SAVE, RealIO, install_guard, is_by_user, is_scratch

EPOCH = 1_700_000_000
"""What `time.time()` returns when a run begins."""
NO_WAITING = "a handler cannot wait, so use self.set_timer, or self.call with a function for the reply"


class Misuse(BaseException):
    """Ends a server that does what no class can. Its text follows the server's name."""


class Turn:
    """A turn at local time `now` (us). `is_own` tells the user's files from others."""

    def __init__(self, now: int, is_own: Callable[[str], bool], files: dict[str, bool]) -> None:
        self.now = now
        self.is_own = is_own
        self._files = files
        """By path, for all turns of the class: whether it writes that file, or else reads it."""
        self.remarks: list[Remark] = []

    def caller(self) -> str:
        """The file and line that have called a stand-in; empty if that was a library."""
        frame = sys._getframe(3)
        if frame.f_code.co_filename.startswith("<") and frame.f_back:  # The constructor of a dataclass.
            frame = frame.f_back
        file = frame.f_code.co_filename
        return f"{file}, line {frame.f_lineno}" if self.is_own(file) else ""

    def note_file(self, path: Any, is_written: bool) -> None:
        """Raises RealIO if the class both writes and reads the file, which is then no mere log."""
        if self._files.setdefault(os.path.abspath(os.fsdecode(path)), is_written) != is_written:
            raise RealIO(f"keeps data in the real file {os.fsdecode(path)}", USE_SAVE)

    def note_traceback(self, error: BaseException | None) -> None:
        if error is not None:
            places = [(frame.f_code.co_filename, line) for frame, line in traceback.walk_tb(error.__traceback__)]
            place = next((f" ({file}, line {line})" for file, line in reversed(places) if self.is_own(file)), "")
            fact = f"a server caught and logged {type(error).__name__}: {brief(str(error), 120)}{place}"
            self.remarks.append(Remark("traceback", fact, "to see the steps that led to it, let the handler raise it"))


_current = threading.local()


class Patch:
    """During a turn, `owner.name(...)` becomes `stand_in(turn, real, ...)`."""

    def __init__(self, owner: object, name: str, stand_in: Callable[..., Any]) -> None:
        self.owner = owner
        self.name = name
        self.real = getattr(owner, name)

        def patched(*arguments: Any, **keywords: Any) -> Any:
            turn = getattr(_current, "turn", None)
            if turn is None:
                return self.real(*arguments, **keywords)
            return stand_in(turn, self.real, *arguments, **keywords)

        self.patched = patched


def _clock(turn: Turn, real: Any) -> Any:
    if not (place := turn.caller()):
        return real()
    fact = f"a class has no real clock, so time.{real.__name__}() ({place}) returns simulated time"
    turn.remarks.append(Remark("real-clock", fact, "use self.now"))
    microseconds = turn.now + (EPOCH * 10**6 if real.__name__.startswith("time") else 0)
    return microseconds * 1_000 if real.__name__.endswith("_ns") else microseconds / 1e6


def _sleep(turn: Turn, real: Any, seconds: float) -> None:
    if place := turn.caller():
        turn.remarks.append(Remark("sleep", f"time.sleep() ({place}) does not advance time in a class", NO_WAITING))
    else:
        real(seconds)


def _start_thread(turn: Turn, real: Any, thread: threading.Thread) -> None:
    raise Misuse("started a thread, which a class cannot have; use self.set_timer for what must happen later")


def _log(turn: Turn, real: Any, logger: logging.Logger, record: logging.LogRecord) -> None:
    print(logging.Formatter("%(levelname)s %(message)s").format(record))


def _show_exception(turn: Turn, real: Any, *arguments: Any, **keywords: Any) -> Any:
    turn.note_traceback(next((given for given in arguments if isinstance(given, BaseException)), None))
    return real(*arguments, **keywords)


def _open(turn: Turn, real: Any, file: Any, mode: str = "r", *arguments: Any, **keywords: Any) -> Any:
    is_written = "r" not in mode
    if {*mode} & {"+", "x"} or not _may_be_shared(file):
        return real(file, mode, *arguments, **keywords)
    try:
        if is_scratch(file, is_created=is_written):
            return real(file, mode, *arguments, **keywords)
    except RealIO:
        if not is_written:  # Otherwise it may be a log in the folder for temporary files.
            raise
    turn.note_file(file, is_written)
    if is_written:
        fact = f"a test never changes real files, so the class's writes to {os.path.basename(file)} were discarded"
        turn.remarks.append(Remark("discarded-file", fact, "use print for a log, and self.save for data"))
    return real(os.devnull if is_written else file, mode, *arguments, **keywords)


def _stat(turn: Turn, real: Any, path: Any, **keywords: Any) -> Any:
    if _may_be_shared(path):
        found = None
        with suppress(OSError):
            found = real(path, **keywords)
        # That a folder exists tells nothing about other servers.
        if not (found and stat.S_ISDIR(found.st_mode)) and not is_scratch(path):
            turn.note_file(path, is_written=False)
    return real(path, **keywords)


def _make_folder(turn: Turn, real: Any, path: Any, *arguments: Any, **keywords: Any) -> None:
    """Any folder but a scratch folder is for logs, which are discarded."""
    with suppress(RealIO):
        if not _may_be_shared(path) or is_scratch(path, is_created=True):
            real(path, *arguments, **keywords)


def _may_be_shared(file: Any) -> bool:
    return not isinstance(file, int) and os.fsdecode(file) != os.devnull and is_by_user(sys._getframe())


def _syncs(may_find_logs: bool) -> list[Patch]:
    """A synced file is more than a log if the class lists folders, since it would look for that file in vain."""

    def sync(turn: Turn, real: Any, file: Any) -> None:
        descriptor = file if isinstance(file, int) else file.fileno()
        if not stat.S_ISCHR(os.fstat(descriptor).st_mode):  # A discarded file is the null device.
            real(descriptor)
        elif may_find_logs:
            raise RealIO("keeps data in a real file", USE_SAVE)

    return [Patch(os, name, sync) for name in ("fsync", "fdatasync") if hasattr(os, name)]


FILES = [
    *(Patch(owner, "open", _open) for owner in (builtins, io)),
    Patch(os, "stat", _stat),
    Patch(os, "mkdir", _make_folder),
]
"""These let a guarded class keep a log file. Without them, `real_io` would refuse it."""
OPENS_FILES = re.compile(r"\b(open|write_text|write_bytes|mkdir|makedirs)\(|FileHandler")
LISTS_FILES = re.compile(r"\b(listdir|scandir|iterdir|walk|[ir]?glob)\(")
CLOCKS = [f"{name}{unit}" for name in ("time", "monotonic", "perf_counter") for unit in ("", "_ns")]
TRACEBACKS = [Patch(traceback, name, _show_exception) for name in ("print_exception", "format_exception")]
PATCHES = {
    "time": [Patch(time, "sleep", _sleep), *(Patch(time, name, _clock) for name in CLOCKS)],
    "threading|concurrent|asyncio": [Patch(threading.Thread, "start", _start_thread)],
    # Loggers belong to the whole process. Their handlers would outlive the server, and write to another's turn.
    "logging": [
        Patch(logging.Logger, "handle", _log),
        Patch(logging.Logger, "isEnabledFor", lambda *_: True),
        Patch(logging.Logger, "addHandler", lambda *_: None),
        Patch(logging, "basicConfig", lambda *_, **__: None),
    ],
    "logging|traceback": TRACEBACKS,
}
"""By the modules whose import calls for them."""


_bare_code = lru_cache(maxsize=64)(bare_code)


class Surroundings:
    """The stand-ins that a class needs, by the code in its `files`."""

    def __init__(self, files: Sequence[Source], is_own: Callable[[str], bool]) -> None:
        text = "\n".join(_bare_code(file.content) for file in files)
        self._is_own = is_own
        imported = {name for file in files for name in file.packages}
        self._patches = [patch for names in PATCHES if imported & {*names.split("|")} for patch in PATCHES[names]]
        self._files: dict[str, bool] = {}
        if is_guarded():
            install_guard()
            self._patches += FILES if OPENS_FILES.search(text) else ()
            self._patches += _syncs(may_find_logs=bool(LISTS_FILES.search(text))) if "sync" in text else ()
        self._has_coroutines = bool(re.search(r"\basync +def\b", text))
        self.are_needed = bool(self._patches) or self._has_coroutines
        self.remarks: list[Remark] = []
        """What the text alone shows."""
        if found := re.search(r"\b(datetime\.(now|utcnow|today))\(", text):
            fact = f"{found[1]}() reads the real clock, so runs may not be reproducible"
            self.remarks.append(Remark("real-clock", fact, "use self.now"))

    @contextmanager
    def at(self, now: int, remarks: list[Remark]) -> Iterator[None]:
        """A turn at this local time (us), which adds to `remarks`. Raises `Misuse`."""
        turn = _current.turn = Turn(now, self._is_own, self._files)
        for patch in self._patches:
            setattr(patch.owner, patch.name, patch.patched)
        try:
            if self._has_coroutines:
                with _awaiting_all():
                    yield
            else:
                yield
        finally:
            _current.turn = None
            for patch in self._patches:
                setattr(patch.owner, patch.name, patch.real)
            remarks += turn.remarks


@contextmanager
def _awaiting_all() -> Iterator[None]:
    """Python tells of a coroutine that never ran only by a warning."""
    with warnings.catch_warnings(record=True, action="always", category=RuntimeWarning) as caught:
        yield
    for warning in caught:
        if found := re.fullmatch(r"coroutine '(?:.*\.)?(.*)' was never awaited", str(warning.message)):
            raise Misuse(f'never ran {found[1]}, because nothing awaits an "async def"; write "def": {NO_WAITING}')
