"""Tells whether a line of output is an error or a warning, by what the program is doing while it writes the line.

It only reads the stack. Wrapping each library of logging would show in tracebacks, and in the callers that they name.
"""

from __future__ import annotations

import logging
import re
import sys
from types import FrameType

from playground.usercode.hosts.program.calls import ERROR, HANDLING, INFO, WARNING

ROUTINE = re.compile(r"Timeout|TooSlow|Cancel|Empty|Full|Stop\w*Iteration|Block|NotFound|NoNode|Exist|ImportError")
"""The names of the exceptions with which a program waits, or asks whether something is there."""
STRUCTLOG = {"warn": WARNING, "warning": WARNING} | dict.fromkeys(
    ("err", "error", "exception", "failure", "critical", "fatal"), ERROR
)
"""By the name of a logger's method."""
WRITERS = {"handle", "emit", "_proxy_to_logger", "_showwarnmsg_impl", "print_exception", "write_lines"}
"""The names of the functions that `_level_of` knows."""
SHORTEST_MESSAGE = 4
"""Characters. A shorter message of an exception could be in any line."""


def level_of(line: str) -> str:
    """As in `calls.Print`, for a line that is being written."""
    logged = _logged_level()
    error = sys.exception()
    if error is None or logged == ERROR or is_routine(error):
        return logged
    if _quotes(line, error):
        return ERROR
    return WARNING if logged == WARNING else HANDLING


def is_routine(error: BaseException) -> bool:
    """Whether it only steers the program. A missing key does, as in a table of seen ids, unless it names a field."""
    if not isinstance(error, Exception):
        return True
    if isinstance(error, KeyError):
        return not any(type(key) is str and key.isidentifier() for key in error.args)
    return any(ROUTINE.search(kind.__name__) for kind in type(error).__mro__)


def _quotes(line: str, error: BaseException) -> bool:
    """`str(error)` could run the program's code, and so change its run."""
    messages = (argument for argument in error.args if type(argument) is str and len(argument) >= SHORTEST_MESSAGE)
    return any(text in line for text in (type(error).__name__, *messages))


def _logged_level() -> str:
    """That of the outermost logger, since one may pass its lines on to another."""
    level = ""
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        if frame.f_code.co_name in WRITERS:
            level = _level_of(frame) or level
        frame = frame.f_back
    return level


def _level_of(frame: FrameType) -> str:
    match frame.f_globals.get("__name__"), frame.f_code.co_name:
        case "logging", "handle":
            return _named(getattr(frame.f_locals.get("record"), "levelno", None))
        case "loguru._handler", "emit":
            return _named(getattr(frame.f_locals.get("record", {}).get("level"), "no", None))
        case "structlog._base", "_proxy_to_logger":
            return STRUCTLOG.get(frame.f_locals.get("method_name", ""), INFO)
        case "warnings" | "_py_warnings", "_showwarnmsg_impl":
            return WARNING
        case "traceback", "print_exception":
            return ERROR
        case (
            "playground.usercode.hosts.program.runtime.output",
            "write_lines",
        ):  # Celery logs every `print` as a warning.
            return INFO
    return ""


def _named(number: object) -> str:
    if not isinstance(number, int):
        return ""
    if number >= logging.ERROR:
        return ERROR
    return WARNING if number >= logging.WARNING else INFO
