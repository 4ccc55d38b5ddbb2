"""Tells a long computation in a turn of a class from an endless loop.

In general only waiting can tell, so a turn gets the long limit. It is ended early if its loop plainly has no way out,
or if the same calls have used up that limit before: every server of every run would otherwise spin for as long.
"""

from __future__ import annotations

import sys
import traceback
from itertools import takewhile
from time import monotonic
from types import CodeType, FrameType

from playground.io import (
    LONG_COMPUTATIONS,
    EndlessTurn,
    are_allowed,
    how_to_get_more_time,
    is_in_endless_loop,
    long_limit,
)
from playground.usercode.hosts.maelstrom.guests.own_modules import current_modules

_endless: set[tuple[CodeType, ...]] = set()
"""The calls that were under way all the time in a turn that has used up the long limit, the outermost first."""


def frames_of_class() -> list[FrameType]:
    """The calls of the user's functions in the current turn, the outermost first; none outside a turn."""
    if (modules := current_modules()) is None:
        return []
    names = {*modules.by_name, *modules.sought}
    frames = [frame for frame, _ in traceback.walk_stack(sys._getframe()) if frame.f_globals.get("__name__") in names]
    return [frame for frame in reversed(frames) if modules.folder.is_own(frame.f_code.co_filename)]


class LongTurn:
    """A turn that the timer has found at work. Its outermost `frame` identifies it."""

    def __init__(self, frames: list[FrameType]) -> None:
        self.frame = frames[0]
        self._calls = tuple(frame.f_code for frame in frames)
        self._seconds = 0.0
        self._began = monotonic()
        self._is_long = False
        """Whether it has been given the long limit."""

    def look(self, frames: list[FrameType], seconds: float, usual_limit: float) -> None:
        """Count `seconds` more of processor time. Raises EndlessTurn."""
        self._seconds += seconds
        calls = tuple(frame.f_code for frame in frames)
        if self._seconds < usual_limit:
            self._calls = calls
            return
        pairs = takewhile(lambda pair: pair[0] is pair[1], zip(self._calls, calls, strict=False))
        self._calls = tuple(call for call, _ in pairs)
        too_long = f"no return after {long_limit()} s of processor time; {how_to_get_more_time()}"
        if any(calls[: len(known)] == known for known in _endless):
            raise EndlessTurn(too_long)
        if not self._is_long:
            if not are_allowed() or _is_plainly_endless(frames[-1]):
                raise EndlessTurn(f"no return after {usual_limit:g} s of processor time")
            self._is_long = LONG_COMPUTATIONS.are_needed = True
        if self._seconds >= long_limit():
            _endless.add(self._calls)
            LONG_COMPUTATIONS.give_up(monotonic() - self._began)
            raise EndlessTurn(too_long)


def _is_plainly_endless(frame: FrameType) -> bool:
    modules = current_modules()
    source = modules.folder.content_of(frame.f_code.co_filename) if modules else b""
    return is_in_endless_loop(source, frame.f_lineno or 0)
