"""The ways in which a program ends at once: it exits, or it tries something that cannot be simulated."""

from __future__ import annotations

import dis
import sys
import traceback
from typing import NoReturn

from playground.io import is_own
from playground.usercode.hosts.program.calls import Exit, Refuse
from playground.usercode.hosts.program.failures import ALTERNATIVE, Frame, first_of, place, sentence
from playground.usercode.hosts.program.runtime import output
from playground.usercode.hosts.program.runtime.grpc import stubs
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import GAP, REMOVED


class NotSimulated(ModuleNotFoundError):
    """Raised by the import of a library that does its own I/O. A program that can do without it catches this."""

    def __init__(self, module: str, library: str) -> None:
        super().__init__(f"No module named {module!r} in a simulation", name=module)
        self.action = f"imports {module}, in which {library} does its own I/O"


def end(failure: str = "", may_be_early: bool = False) -> NoReturn:
    """End all threads. Files that Python has not flushed lose their last bytes, as after `os._exit`."""
    output.finish()
    SCHEDULER.finish(Exit(failure, may_be_early))


def refuse(
    action: str, where: str = "", remedy: str = "", needs_another_process: bool = False, library: str = ""
) -> NoReturn:
    """End the run. `action` follows the program's name, as in "starts a subprocess"."""
    output.finish()
    reason = f"{action}{where or here()}, which cannot be simulated"
    SCHEDULER.finish(Refuse(reason, remedy or ALTERNATIVE, needs_another_process, library))


def here() -> str:
    """The place in the program from which this was called."""
    return place([(frame.f_code.co_filename, line) for frame, line in traceback.walk_stack(sys._getframe())][::-1])


def frames_of(error: BaseException) -> list[Frame]:
    return [(frame.f_code.co_filename, line) for frame, line in traceback.walk_tb(error.__traceback__)]


def is_deliberate(error: BaseException) -> bool:
    """Whether the program has raised it itself, and not because it could not make sense of some data."""
    frame, _ = [*traceback.walk_tb(error.__traceback__)][-1]
    is_raised = is_own(frame.f_code.co_filename) and frame.f_code.co_code[frame.f_lasti] == dis.opmap["RAISE_VARARGS"]
    return (is_raised or isinstance(error, SystemExit)) and isinstance(error.__context__, OSError | None)


def described(error: BaseException) -> str:
    """As in `KeyError: 'x' (server.py, line 5)`."""
    first = first_of(error)
    return f"{sentence(first)}{place(frames_of(first))}"


def refuse_if_needed(error: BaseException) -> None:
    """End the run if nobody has caught an error that is due to a gap in the simulation, or to missing stubs."""
    first = first_of(error)
    for each in (first, first.__cause__):
        if isinstance(each, NotSimulated):
            refuse(each.action, place(frames_of(first)), library=each.name or "")
        if each is not None and (action := _gap_behind(each)):
            refuse(action, place(frames_of(first)))
    if refusal := stubs.refusal_for(first, frames_of(first)):
        output.finish()
        SCHEDULER.finish(refusal)


def _gap_behind(error: BaseException) -> str:
    """What the program does that would have worked on Linux; empty if the error is its own."""
    for module, name in REMOVED:
        is_missing = isinstance(error, AttributeError) and error.obj is sys.modules.get(module) and error.name == name
        if is_missing or (isinstance(error, ImportError) and error.name == module and repr(name) in str(error)):
            return f"uses {module}.{name}"
    if isinstance(error, TypeError) and "FileMapping" in str(error):  # Only the text names the type that was refused.
        return "uses the mmap of a file of its node as a buffer"
    return str(vars(error).get(GAP, ""))
