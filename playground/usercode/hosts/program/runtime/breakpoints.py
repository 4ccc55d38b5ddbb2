"""Python's debugger in a program. Its dialogue goes to the machine, and meanwhile no other thread runs."""

from __future__ import annotations

import linecache
import os
import re
import sys
from collections.abc import Callable
from functools import cache
from types import FrameType, ModuleType
from typing import TYPE_CHECKING

from playground.io import is_own
from playground.usercode.hosts.program.calls import Debug, PassedOver, Piped, Print, Prompt, Typed
from playground.usercode.hosts.program.runtime.descriptors import TABLE
from playground.usercode.hosts.program.runtime.ending import here
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import after_import

if TYPE_CHECKING:
    from playground.io import Debugger

AROUND_A_TYPE = "(on|do|handle|handler|process|recv|receive|rpc|msg|message|request)"
"""The words that a handler's name has beside the type of its message."""
CPU_TIME_LIMIT = 120.0
"""Processor seconds between two prompts. Without any limit, a loop would outlive the playground."""

_may_stop = False
_passed_over: set[str] = set()
_shown = (0, 0)
"""The time of the last prompt, and how many of that turn's calls were looked at for it."""


@cache
def _debugger() -> Debugger:
    with SCHEDULER.alone():
        from playground.io import Debugger

        class Alone(Debugger):
            def interaction(self, *arguments: object) -> None:
                with SCHEDULER.alone():
                    super().interaction(*arguments)  # type: ignore[arg-type]

        debugger = Alone(_ask, cache(is_own))
    SCHEDULER.on_resume = debugger.attach
    setattr(SCHEDULER.line, "cpu_time_limit", CPU_TIME_LIMIT)  # noqa: B010 - Only the child's end has it.
    return debugger


def _ask(text: str) -> str:
    """What the program has written since the last prompt comes first."""
    global _shown
    calls = SCHEDULER.calls[_shown[1] if _shown[0] == SCHEDULER.now else 0 :]
    _shown = (SCHEDULER.now, len(SCHEDULER.calls))
    written = ""
    for call in calls:
        if isinstance(call, Print | Piped):
            written += f"{call.line}\n" if isinstance(call, Print) else call.data.decode(errors="replace")
    typed = SCHEDULER.ask_aside(Prompt((written + text).encode(errors="replace").decode()))
    assert isinstance(typed, Typed), "That is the answer to a prompt."
    return typed.command


def _set_trace(*arguments: object, **options: object) -> None:
    if _may_stop:
        _debugger().set_trace(sys._getframe(1))
    else:
        _pass_over()


def _breakpoint(*arguments: object, **options: object) -> object:
    chosen = os.environ.get("PYTHONBREAKPOINT", "")
    if chosen != "0" and not _may_stop:
        _pass_over()
    elif chosen in ("", "pdb.set_trace"):
        _debugger().set_trace(sys._getframe(1))
    else:
        return sys.__breakpointhook__(*arguments, **options)
    return None


def _pass_over() -> None:
    if (place := here()) not in _passed_over:
        _passed_over.add(place)
        SCHEDULER.calls.append(PassedOver(place))


def _on_debug(news: Debug) -> None:
    global _may_stop
    _may_stop = True
    if news.stops:
        _debugger().wanted = _handler_of(news.message_type) if news.message_type else bool
        _debugger().attach()


def _handler_of(message_type: str) -> Callable[[FrameType], bool]:
    """A function that is named after the message is its handler. Otherwise the handler is the script's own code, if it
    leaves the reading to a module; and else whatever runs once the line has been read."""
    files = (getattr(module, "__file__", None) or "<none>" for module in list(sys.modules.values()))
    sources = {file: "".join(linecache.getlines(file)) for file in files if is_own(file)}
    script = getattr(sys.modules["__main__"], "__file__", "")
    only_handles = not re.search(r"stdin|\binput\(|\bread\(0|\bopen\(0", sources.get(script, "stdin"))
    kind = re.escape(re.sub(r"[\W_]", "", message_type))
    named = re.compile(f"{AROUND_A_TYPE}+{kind}{AROUND_A_TYPE}*|{kind}{AROUND_A_TYPE}+", re.IGNORECASE)
    functions = (name for source in sources.values() for name in re.findall(r"\bdef (\w+)", source))
    if handlers := {name for name in functions if named.fullmatch(name.replace("_", ""))}:
        return lambda frame: frame.f_code.co_name in handlers
    if only_handles and re.search(rf"\bdef {re.escape(message_type)}\(", sources[script]):
        return lambda frame: (frame.f_code.co_filename, frame.f_code.co_name) == (script, message_type)

    def follows_the_reading(frame: FrameType) -> bool:
        is_read = not getattr(TABLE.get(0), "unread", b"")
        return is_read and (not only_handles or frame.f_code.co_filename == script)

    return follows_the_reading


def _adapt(pdb: ModuleType) -> None:
    vars(pdb)["set_trace"] = _set_trace


def install() -> None:
    sys.breakpointhook = _breakpoint
    after_import("pdb", _adapt)
    SCHEDULER.handlers[Debug] = _on_debug
