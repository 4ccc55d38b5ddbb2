"""Thread switches at I/O, where CPython releases its global lock: output, files and sends.

A switch alone would find few races. Computing takes no virtual time, so a thread finishes one request before the next
arrives. So the I/O of a program's own code sometimes takes a moment, as when the operating system runs something else.
"""

from __future__ import annotations

import dis
import os
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache, partial
from types import CodeType, FrameType

from playground.io import is_own
from playground.usercode.hosts.program.calls import Launch, Switched
from playground.usercode.hosts.program.runtime.scheduler import PREEMPTION, SCHEDULER, Strand, always, never

LONGEST_STALL = 2_000
BETWEEN_STALLS = 10_000
"""Microseconds. Without this gap, a loop that prints many lines would be far slower than it really is."""
LONG_SPIN = 300_000
"""Microseconds. If the threads have not waited by themselves for so long, one of them is in a busy loop."""
NAP = 0.05
"""Seconds for which such a thread stalls. A short stall counts as a rest, after which the scheduler lets it spin at
full speed again. A library that polls a hung connection then takes ten real seconds for each virtual one."""
UNINTERRUPTED = ("traceback.py", "promises.py")
"""The checks need tracebacks in one piece, and a promise writes nothing outside a simulation."""

_is_own = cache(is_own)
_next_stall = _stalled = 0
_spun_at_wait = 0
_is_on = True


def at_io() -> None:
    """Perhaps let other threads run. The caller must hold no real lock, such as that of a buffer in C."""
    global _next_stall, _stalled
    if len(SCHEDULER.strands) == 1 or not SCHEDULER.may_switch:
        return
    if SCHEDULER.rng.random() >= PREEMPTION or (frame := _own_frame(sys._getframe())) is None or not _is_on:
        return
    SCHEDULER.on_choice = partial(_report, SCHEDULER.current, frame.f_code, frame.f_lasti, frame.f_lineno)
    if SCHEDULER.now < _next_stall:
        SCHEDULER.wait(always)
    else:
        _next_stall = SCHEDULER.now + BETWEEN_STALLS
        _stalled += 1
        try:
            _stall()
        finally:
            _stalled -= 1


def _stall() -> None:
    spun = SCHEDULER.spun
    SCHEDULER.wait(never, SCHEDULER.rng.randint(1, LONGEST_STALL) / 1e6, is_noted=True)
    have_others_rested = SCHEDULER.spun == spun  # Otherwise the busy loop is in another thread.
    if have_others_rested and spun - _spun_at_wait > LONG_SPIN:
        SCHEDULER.wait(never, NAP, is_noted=True)


def _note_idleness() -> None:
    """A busy loop is over when all threads wait, and none of them only because it is stalled."""
    global _spun_at_wait
    if not _stalled:
        _spun_at_wait = SCHEDULER.spun


def begin(launch: Launch) -> None:
    global _is_on
    _is_on = launch.has_switches
    SCHEDULER.on_idle = _note_idleness


@contextmanager
def without_switches() -> Iterator[None]:
    """Prevent thread switches at I/O within the block."""
    global _is_on
    was_on = _is_on
    _is_on = False
    try:
        yield
    finally:
        _is_on = was_on


def is_stalled() -> bool:
    """Whether a thread is held up at a place where its code does not wait."""
    return _stalled > 0


def _own_frame(frame: FrameType | None) -> FrameType | None:
    """The innermost frame of the program's own code. A library's thread has none."""
    while frame is not None and not frame.f_code.co_filename.endswith(UNINTERRUPTED):
        if _is_own(frame.f_code.co_filename):
            return frame
        frame = frame.f_back
    return None


def _report(interrupted: Strand, code: CodeType, offset: int, line: int, chosen: Strand) -> None:
    """Tell the machine if another thread runs before the interrupted one continues."""
    SCHEDULER.on_choice = None
    if chosen is not interrupted:
        name = getattr(vars(threading)["_active"].get(interrupted.ident), "name", "a thread")
        SCHEDULER.calls.append(Switched(name, os.path.basename(code.co_filename), line, _next_line(code, offset, line)))


@cache
def _next_line(code: CodeType, offset: int, line: int) -> int:
    """The line that runs after the instruction at `offset`; 0 if that depends on a jump or on the caller."""
    for instruction in dis.get_instructions(code):
        if instruction.offset > offset:
            if instruction.positions and (instruction.positions.lineno or 0) > line:
                return instruction.positions.lineno or 0
            if instruction.opcode in dis.hasjrel or instruction.opname.startswith(("RETURN", "RAISE")):
                break
    return 0
