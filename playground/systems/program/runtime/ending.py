"""The ways in which a program ends at once: it exits, or it tries something that cannot be simulated."""

from __future__ import annotations

import sys
import traceback
from typing import NoReturn

from playground.systems.program.calls import Exit, Refuse
from playground.systems.program.failures import ALTERNATIVE, Frame, first_of, place, sentence
from playground.systems.program.runtime import output
from playground.systems.program.runtime.edition import EDITION
from playground.systems.program.runtime.grpc import stubs
from playground.systems.program.runtime.scheduler import SCHEDULER


class NotSimulated(ModuleNotFoundError):
    """Raised by the import of a library that does its own I/O. A program that can do without it catches this."""

    def __init__(self, module: str, library: str) -> None:
        super().__init__(f"No module named {module!r} in a simulation", name=module)
        self.action = f"imports {module}, in which {library} does its own I/O"


def end(failure: str = "") -> NoReturn:
    """End all threads. Files that Python has not flushed lose their last bytes, as after `os._exit`."""
    output.finish()
    SCHEDULER.finish(Exit(failure))


def refuse(action: str, where: str = "", remedy: str = "", needs_another_process: bool = False) -> NoReturn:
    """End the run. `action` follows the program's name, as in "starts a subprocess"."""
    output.finish()
    reason = f"{action}{where or here()}, which cannot be simulated"
    SCHEDULER.finish(Refuse(reason, remedy or ALTERNATIVE, needs_another_process))


def here() -> str:
    """The place in the program from which this was called."""
    return place([(frame.f_code.co_filename, line) for frame, line in traceback.walk_stack(sys._getframe())][::-1])


def frames_of(error: BaseException) -> list[Frame]:
    return [(frame.f_code.co_filename, line) for frame, line in traceback.walk_tb(error.__traceback__)]


def described(error: BaseException) -> str:
    """As in `KeyError: 'x' (server.py, line 5)`."""
    first = first_of(error)
    return f"{sentence(first)}{place(frames_of(first))}"


def refuse_if_needed(error: BaseException) -> None:
    """End the run if nobody has caught the import of a library that cannot be simulated, or of missing stubs."""
    first = first_of(error)
    for each in (first, first.__cause__):
        if isinstance(each, NotSimulated):
            refuse(each.action, place(frames_of(first)))
    if not EDITION.is_first and (refusal := stubs.refusal_for(first, frames_of(first))):
        output.finish()
        SCHEDULER.finish(refusal)
