"""One life of one program: its script, the requests that it is given, and how it ends."""

import inspect
import sys
import traceback
from collections.abc import Iterable
from functools import partial
from pathlib import Path
from types import FrameType

import trio
from msgspec.structs import astuple

from algorithms import kv
from algorithms.machine import Answer, Effect, Failed, Note, Ok, Record, Saved, Unknown
from playground.io import Mask, brief, with_secrets
from playground.usercode.hosts.program import FUNCTIONS, Interface, compiled, first_of, sentence
from playground.usercode.hosts.trio_program.folder import FOLDER, Folder
from playground.usercode.hosts.trio_program.process import Killed, Process
from playground.usercode.hosts.trio_program.surroundings import Surroundings

LONGEST_LINE = 300
FRAMES = 6
"""How much of a traceback goes into the event log."""


class Program:
    """Runs the script `arguments[0]` as Python would. With `timeout` (us) for requests, it stays to carry them out."""

    def __init__(self, arguments: list[str], interface: Interface, saved: Saved, seed: int, timeout: int) -> None:
        self.process = Process(self._main, interface)
        self.failure = ""
        """What has ended it, if that was an exception or an exit code other than 0."""
        self._script = arguments[0]
        self._timeout = timeout
        self._folder = Folder(saved) if any(FOLDER in argument for argument in arguments) else None
        if self._folder is not None:
            arguments = [argument.replace(FOLDER, str(self._folder.path)) for argument in arguments]
        self._surroundings = Surroundings(self.process, [*map(with_secrets, arguments)], seed)
        self._answers: list[Answer] = []
        self._mask = Mask()

    def ask(self, request_id: int, command: Record) -> None:
        """Have a request carried out when the program continues."""
        self.process.jobs.append(partial(self._carry_out, request_id, command))

    def resume(self, wall: int) -> list[Effect]:
        """Let it run until it waits; its wall clock shows `wall` (us). Returns its writes, its output and answers."""
        self._surroundings.wall = wall
        try:
            with self._surroundings.in_place():
                self.process.resume()
        except TimeoutError as error:
            stack = traceback.walk_stack(sys._current_frames().get(self.process.thread.ident or 0))
            self.failure = f"{error}{self._place(reversed(list(stack)))}"
        lines = self._surroundings.take_lines()
        if self.process.has_ended:
            self.process.interface.close()
            lines.append(f"the program has failed: {self.failure}" if self.failure else "the program has ended")
        answers = self._answers
        self._answers = []
        writes = self._folder.changes() if self._folder is not None else ()
        return [*writes, *(Note(brief(self._mask(line), LONGEST_LINE)) for line in lines), *answers]

    def kill(self) -> None:
        """End it. Nothing that it does while it is cancelled reaches the network or the disk."""
        with self._surroundings.in_place():
            self.process.kill()
        if self._folder is not None:
            self._folder.remove()

    # ------------------------------------------------------------ in the program's thread

    def _main(self) -> None:
        self._surroundings.move_in()
        try:
            exec(compiled(self._script), vars(self._surroundings.main))
            if self._timeout and any(map(self.has, FUNCTIONS)):
                self.process.run(trio.sleep_forever)
        except Killed:
            raise
        except BaseException as error:
            first = first_of(error)
            if not isinstance(first, SystemExit) or first.code:
                for frame in traceback.extract_tb(first.__traceback__)[1:][-FRAMES:]:
                    print(f"{'/'.join(Path(frame.filename).parts[-2:])}, line {frame.lineno}: {frame.line}")
                self.failure = f"{self._mask(sentence(first))}{self._place(traceback.walk_tb(first.__traceback__))}"

    def _place(self, frames: Iterable[tuple[FrameType, int]]) -> str:
        """The last of the frames that is in the program's own code."""
        beside = self._surroundings.beside
        own = [entry for entry in frames if str(entry[0].f_globals.get("__name__")).partition(".")[0] in beside]
        return f" ({Path(own[-1][0].f_code.co_filename).name}, line {own[-1][1]})" if own else ""

    def has(self, command: type[Record]) -> bool:
        """Whether the script has a function for such commands."""
        return inspect.iscoroutinefunction(getattr(self._surroundings.main, FUNCTIONS[command], None))

    async def _carry_out(self, request_id: int, command: Record) -> None:
        """After an exception the outcome is unknown: only the script could know that nothing was sent before."""
        name = FUNCTIONS[type(command)]
        outcome: Record = Failed(f"{Path(self._script).name} has no async function {name}")
        if self.has(type(command)):
            outcome = Unknown("no answer in time")
            try:
                with trio.move_on_after(self._timeout / 1e6):
                    outcome = _outcome(command, await getattr(self._surroundings.main, name)(*astuple(command)))
            except Exception as error:
                # The message may have an address in memory, so it goes into a note, which is no part of the digest.
                first = first_of(error)
                print(f"{name} has raised {sentence(first)}{self._place(traceback.walk_tb(first.__traceback__))}")
                outcome = Unknown(type(first).__name__)
        self._answers.append(Answer(request_id, outcome))


def _outcome(command: Record, result: object) -> Record:
    if isinstance(result, Ok | Failed | Unknown):
        return result
    if isinstance(command, kv.Put | kv.Append):
        return Ok()
    if not isinstance(result, kv.Value):
        raise TypeError(f"the result must be a text, a number, a truth value or None, not {type(result).__name__}")
    return Ok(result)
