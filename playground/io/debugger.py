"""Python's debugger for code that runs inside a simulation. It sees only the user's frames, and needs no terminal."""

import pdb
import sys
import traceback
from collections.abc import Callable
from types import FrameType, TracebackType
from typing import Any


class _Dialogue:
    """Both streams of the debugger. What it writes is kept until it wants a command."""

    def __init__(self, ask: Callable[[str], str]) -> None:
        self._ask = ask
        self._text = ""

    def write(self, text: str) -> int:
        self._text += text
        return len(text)

    def flush(self) -> None:
        pass

    def readline(self) -> str:
        text = self._text
        self._text = ""
        return f"{self._ask(text)}\n"


class Debugger(pdb.Pdb):
    """`ask` shows a text that ends in the prompt, and returns the command. `is_own` tells the user's files.

    The code runs in turns and on several threads, so each of them has to `attach`.
    """

    def __init__(self, ask: Callable[[str], str], is_own: Callable[[str], bool]) -> None:
        dialogue: Any = _Dialogue(ask)
        super().__init__(stdin=dialogue, stdout=dialogue, nosigint=True, readrc=False)
        self.wanted: Callable[[FrameType], bool] | None = None
        """It stops at the first line of the user's for which this is true."""
        self._is_own = is_own

    def attach(self) -> None:
        """Trace this thread, unless there is nothing to stop at."""
        is_stepping = getattr(self, "stoplineno", -1) != -1
        if self.wanted is not None or is_stepping or self.breaks:
            for frame, _ in traceback.walk_stack(sys._getframe()):
                frame.f_trace = self.trace_dispatch
            sys.settrace(self.trace_dispatch)

    def trace_dispatch(self, frame: FrameType, event: str, arg: Any) -> Any:
        if not self._is_own(frame.f_code.co_filename):
            return None
        if self.wanted is not None:
            if event != "line" or not self.wanted(frame):
                return self.trace_dispatch
            self.set_trace(frame)
        return super().trace_dispatch(frame, event, arg)

    def set_trace(self, frame: FrameType | None = None, **options: Any) -> None:
        self.wanted = None
        super().set_trace(frame)

    def get_stack(self, f: FrameType | None, t: TracebackType | None) -> tuple[list[tuple[FrameType, int]], int]:
        stack, place = super().get_stack(f, t)
        own = [entry for entry in stack if entry is stack[place] or self._is_own(entry[0].f_code.co_filename)]
        return own, own.index(stack[place])

    def _cmdloop(self) -> None:
        """The usual one swallows Ctrl-C."""
        self.cmdloop()
