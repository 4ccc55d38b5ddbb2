"""A Maelstrom program in Python, unchanged, on the runtime for programs: its threads and timers run in virtual time.

Each life is a fresh process. If the runtime refuses the program, that life and all later ones run in real time.
"""

from __future__ import annotations

import linecache
import marshal
import os
import platform
import re
import shlex
import shutil
import sys
import warnings
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import astuple

from algorithms.machine import Append, Journal, Saved
from algorithms.maelstrom.protocol import DISK, MALFORMED, OPERATOR, encode
from algorithms.units import SECOND
from playground.checks import Remark
from playground.cluster import passed_over
from playground.io import (
    BadInput,
    Mask,
    as_argument,
    inform,
    long_limit,
    own_sources,
    size_with_unit,
    split_interpreter,
    use_environment,
)
from playground.io.fresh.libraries import HARMLESS
from playground.usercode.hosts.maelstrom.guests.guest import (
    Guest,
    Input,
    Output,
    log_lines,
    masked_unless_message,
    status_lines,
)
from playground.usercode.hosts.maelstrom.guests.program import MOST_BYTES, START_TIMEOUT, Command, Program
from playground.usercode.hosts.program import (
    JOURNAL,
    Process,
    Refused,
    Tracebacks,
    calls,
    exception_of,
    is_own_import_mistake,
)
from playground.usercode.hosts.program import Journal as FileJournal
from playground.usercode.hosts.program.calls import COMPUTE_LIMIT, EPOCH, Launch, Piped
from playground.usercode.hosts.variables import VariableSnapshot
from playground.usercode.hosts.variables.names import AUTO, may_be_raft

MOST_FRAMES = 8
"""Of an exception in a task or a thread. Python prints no traceback for a task that the program keeps."""
LATER_IMPORTS = ("concurrent.futures.thread", "json")
CANNOT_LOAD = ("ModuleNotFoundError", "ImportError", "SyntaxError", "IndentationError", "TabError")
UNDER_OURS = f"under the playground's Python {platform.python_version()}"
FILES = "files of the program"
"""The journal on the server's disk that holds the changes of the program's files."""


class Invocation(NamedTuple):
    """What follows the interpreter in a command. The script may be `-m` and a module."""

    arguments: tuple[str, ...]
    interpreter: str = ""
    """The Python that the command or the script's first line asks for; empty for a file that ends in `.py`."""

    @property
    def has_another_python(self) -> bool:
        """Whether that is installed elsewhere than ours, and so may have another version and other libraries."""
        found = shutil.which(self.interpreter) if self.interpreter else None
        return found is not None and os.path.dirname(os.path.abspath(found)) != os.path.dirname(sys.executable)


def invocation_of(command: str) -> Invocation | None:
    """None unless the command runs a script or a module of Python, with no option that matters."""
    try:
        words = [command] if os.path.isfile(command) else [os.path.expanduser(word) for word in shlex.split(command)]
    except ValueError:
        return None
    interpreter, words = split_interpreter(words)
    if interpreter:
        is_script = bool(words) and (os.path.isfile(words[0]) or (words[0] == "-m" and len(words) > 1))
        return Invocation(tuple(words), interpreter) if is_script else None
    if not words or not os.path.isfile(words[0]):
        return None
    if words[0].lower().endswith(".py"):
        return Invocation(tuple(words))
    with suppress(OSError), open(words[0], "rb") as file:
        if found := re.match(rb"#!.*?(\S*\bpython[\d.]*)(\s|$)", file.readline(1_000)):
            return Invocation(tuple(words), os.fsdecode(found[1]))
    return None


class PythonProgram:
    """How the lives of one command are started. Creating it runs nothing."""

    def __init__(self, command: str, invocation: Invocation, lockstep: bool = False) -> None:
        self._command = command
        self._invocation = invocation
        self._lockstep = lockstep
        self.script = _script_of(invocation.arguments)
        self._files = own_sources([Path(os.path.realpath(self.script))])
        self.sources = tuple(file.content.decode(errors="replace") for file in self._files)
        """The texts of the script, and of the modules beside it that it imports."""
        self.refusal = ""
        """Why it runs in real time; empty while it does not."""

    @cached_property
    def launch(self) -> Launch:
        """A life may last only a few turns, so its libraries are imported ahead and its files are compiled."""
        try:
            use_environment(Path(self.script), self._invocation.interpreter)
        except BadInput:
            if not self._invocation.has_another_python:  # Otherwise that one can run it, in real time.
                raise
        imported = {name for file in self._files for name in file.libraries}
        ahead = (name for name in imported if name.partition(".")[0] in (*HARMLESS, *sys.stdlib_module_names))
        with warnings.catch_warnings(action="ignore"):
            compiled = {file.content: _compiled(file.content, file.path) for file in self._files}
        return Launch(
            "",
            self._invocation.arguments,
            variables=("PLAYGROUND_SIMULATED=1",),
            libraries=tuple(sorted({*ahead, *LATER_IMPORTS})),
            compute_limit=COMPUTE_LIMIT,
            real_connections=True,
            is_piped=True,
            holder=AUTO if may_be_raft(self.sources) else "",
            compiled={content: code for content, code in compiled.items() if code},
        )

    @cached_property
    def real_command(self) -> Command:
        """Raises BadInput."""
        return Command(self._command, self._lockstep, max(START_TIMEOUT, long_limit()))

    def guest(self) -> Guest:
        """A life in virtual time, for as long as that is possible."""
        return _WithFallback(self)

    def simulated(self) -> SimulatedProgram:
        """A life that never leaves virtual time."""
        return SimulatedProgram(self.launch, self._command)

    def try_out(self) -> None:
        """Send it `init`, and fall back to real time if it cannot start in virtual time.

        Raises BadInput if a module is missing or does not compile. That is no bug for a check to find.
        """
        try:
            output = self.greeting()
        except Refused as refused:
            self.fall_back(refused.reason)
            return
        if output.exception in CANNOT_LOAD and not self.falls_back_after(output):
            script = calls.script_of(self._invocation.arguments)
            if self._is_own_mistake(output):
                raise BadInput(f"{script} {output.end}")
            other = as_argument(shlex.join(("/path/to/python", *self._invocation.arguments)))
            raise BadInput(f"{script} {output.end} {UNDER_OURS}; if it needs another one, give the command {other}")

    def falls_back_after(self, output: Output) -> bool:
        """Fall back if the turn could not load a module, which the Python that the command names may have."""
        if output.exception in CANNOT_LOAD and self._invocation.has_another_python and not self._is_own_mistake(output):
            self.fall_back(f"{output.end} {UNDER_OURS}")
        return bool(self.refusal)

    def _is_own_mistake(self, output: Output) -> bool:
        folder = Path.cwd() if self._invocation.arguments[0] == "-m" else Path(os.path.realpath(self.script)).parent
        return is_own_import_mistake(output.end, folder)

    def greeting(self) -> Output:
        """Its first turn with output, or else its last one within a second. Raises Refused."""
        body = {"type": "init", "msg_id": 1, "node_id": "n0", "node_ids": ["n0"]}
        guest = self.simulated()
        try:
            output = guest.react(Input(encode({"id": 0, "src": OPERATOR, "dest": "n0", "body": body}), 0, 0))
            while not output.lines and output.wake is not None and output.wake <= SECOND:
                output = guest.react(Input("", output.wake, 0))
        finally:
            guest.close()
        if not output.end:
            guest.refuse_slow_start()
        return output

    def fall_back(self, reason: str) -> None:
        """Run in real time from now on. `reason` follows the program's name."""
        self.refusal = f"{calls.script_of(self._invocation.arguments)} {reason}"
        inform(
            f"{self.refusal}. It therefore runs in real time, where runs are not reproducible and cannot be searched."
        )


def _script_of(arguments: tuple[str, ...]) -> str:
    if arguments[0] != "-m":
        return arguments[0]
    module = os.path.join(*arguments[1].split("."))
    return os.path.join(module, "__main__.py") if os.path.isdir(module) else f"{module}.py"


def _compiled(content: bytes, path: Path) -> bytes:
    """Empty if it does not compile, which the program's own process then reports."""
    try:
        return marshal.dumps(compile(content, path, "exec", dont_inherit=True))
    except SyntaxError, ValueError, RecursionError:
        return b""


class SimulatedProgram(Guest):
    """One life. Unlike other guests it raises Refused, if the program does what cannot be simulated."""

    def __init__(self, launch: Launch, command: str) -> None:
        self._launch = launch
        self._command = command
        self._process: Process | None = None
        self._booted_at = self._now = 0
        self._wall_offset = 0
        self._tracebacks = Tracebacks()
        self._reading = self._settled = VariableSnapshot()
        """Its variables now, and when they were last not midway."""
        self._mask = Mask()
        self._written = bytearray()
        """Standard output that is no whole line yet."""

    def react(self, given: Input) -> Output:
        line = given.line
        turn = _Turn()
        self._now = max(self._now, given.now)
        self._wall_offset = given.wall_offset
        if self._process is None:
            self._process, line = self._boot(given, turn)
            self._exchange(self._process, [], turn)
        if not turn.end:
            self._exchange(self._process, [Piped(f"{line}\n".encode())] if line else [], turn)
        if self._journal.has_news:
            turn.lines.append(_as_line(self._journal.write(sync=False)))
        if not self._reading.is_midway and not self._reading.is_locked:
            turn.lines += status_lines(self._settled, self._reading)
            self._settled = self._reading
        if turn.traceback and not turn.end:
            turn.remarks += (Remark("traceback", f"a server logged a traceback: {turn.traceback}"),)
        wake = None if turn.due is None or turn.end else self._booted_at + turn.due
        log = log_lines("\n".join(turn.log)) if turn.log else ()
        return Output(
            tuple(turn.lines),
            log,
            turn.end,
            wake=wake,
            has_unread=turn.has_unread,
            errors=turn.errors,
            remarks=turn.remarks,
            exception=turn.exception,
        )

    def refuse_slow_start(self) -> None:
        """Raises Refused after a long computation. A search starts hundreds of lives, and each would repeat it."""
        if self._process is not None and self._process.has_computed_for_long:
            reason = f"computes for more than {self._launch.compute_limit / 1e6:g} s when it starts"
            raise self._process.refusal(calls.Refuse(reason))

    def _boot(self, given: Input, turn: _Turn) -> tuple[Process, str]:
        """Also returns `init` without the program's files, which it finds in its file system instead."""
        init = msgspec.json.decode(given.line)
        journals = init["body"].get("journals", {})
        stored = journals.pop(FILES, None)
        if not journals:
            init["body"].pop("journals", None)
        self._journal = FileJournal(_saved(stored["values"]) if stored else Saved())
        self._booted_at = given.now
        turn.lines += [_as_line(write) for write in self._journal.recover() if type(write) is Append]
        process = Process(self._launch._replace(node=init["dest"]), str(given.key), self._journal.files())
        return process, encode(init) if stored else given.line

    def _exchange(self, process: Process, news: list[calls.News], turn: _Turn) -> None:
        """A sync is answered at once: the server holds back what follows it until the disk has the data."""
        while True:
            turn.due, made = process.ask((self._now - self._booted_at, EPOCH + self._now + self._wall_offset, news))
            for call in made:
                if type(call) is calls.Variables:
                    self._reading = self._reading.after(*astuple(call))
                else:
                    self._carry_out(process, call, turn)
            news = [call for call in made if type(call) is calls.Sync]
            if not news or turn.end:
                return

    def _carry_out(self, process: Process, call: calls.Call, turn: _Turn) -> None:
        match call:
            case Piped(data):
                self._take_output(data, turn)
            case calls.Print(_, line):
                self._take_log(line, turn)
            case calls.Switched():
                turn.log.append(call.sentence)
            case calls.Unread():
                turn.has_unread = True
            case calls.Raised():
                turn.take_exception(call)
            case calls.PassedOver(place):
                turn.remarks += (passed_over(place, self._command),)
            case calls.Store(change):
                self._journal.add(change)
                turn.take_change(change)
            case calls.Sync():
                turn.lines.append(_as_line(self._journal.write(sync=True)))
            case calls.Exit(failure):
                turn.end = _ending(failure)
                turn.exception = exception_of(failure)
            case calls.Refuse():
                raise process.refusal(call)
            case calls.Port() | calls.Hidden() | calls.Used() | calls.Connect() | calls.Packet():
                reason = "opens a socket, although a node is reached only through its standard input"
                raise process.refusal(calls.Refuse(reason))

    def _take_log(self, line: str, turn: _Turn) -> None:
        turn.log.append(line)
        if not self._tracebacks.first and self._tracebacks.take(line) and self._tracebacks.first:
            turn.traceback = self._tracebacks.first

    def _take_output(self, data: bytes, turn: _Turn) -> None:
        self._written += data
        if b"\n" in data:
            *lines, self._written = self._written.split(b"\n")
            texts = (line.decode(errors="replace") for line in lines if line.strip())
            turn.lines += [masked_unless_message(text, self._mask) for text in texts]
        if len(self._written) > MOST_BYTES:
            turn.end = f"wrote more than {size_with_unit(MOST_BYTES)} at once"

    def variables(self) -> dict[str, Any]:
        return self._reading.variables()

    def close(self) -> None:
        if self._process is not None:
            self._process.close()


class _Turn(msgspec.Struct):
    """An `Output` while it is collected."""

    lines: list[str] = []
    log: list[str] = []
    end: str = ""
    exception: str = ""
    due: int | None = None
    has_unread: bool = False
    errors: tuple[str, ...] = ()
    remarks: tuple[Remark, ...] = ()
    traceback: str = ""
    """The first that this life has logged, unless it is that of an exception which is reported anyway."""

    def take_change(self, change: calls.Change) -> None:
        """Standard output is taken, so people log to a file, and then look for it."""
        names = change.names if type(change) is calls.Renamed else ()
        if created := next((name for name, file in names if file > 0), ""):
            fact = f"{created} was written to the simulated disk, so it is not in your directory"
            advice = "add --real-time to get real files, or log to standard error"
            self.remarks += (Remark("simulated-file", fact, advice),)

    def take_exception(self, raised: calls.Raised) -> None:
        """A handler that gives up when its call to a peer times out has done nothing wrong."""
        if raised.is_own and not raised.is_network:
            frames = "".join(
                f"\n    line {line}, in {function}: {linecache.getline(file, line).strip()}"
                for file, line, function in raised.own_frames[-MOST_FRAMES:]
            )
            self.errors += (f"raised {raised.failure} in a {raised.what}{frames}",)
        else:
            whose = "" if raised.is_own else " of a library"
            self.remarks += (Remark(f"{raised.what}-ended", f"a {raised.what}{whose} raised {raised.failure}"),)
        self.traceback = ""


def _ending(failure: str) -> str:
    if not failure:
        return "exited, although its input has not ended"
    return f"raised {failure}" if exception_of(failure) else f"has ended: {failure}"


def _as_line(write: Append) -> str:
    """A request to the service `disk`."""
    body = {"type": "append", "name": FILES, "index": write.index, "values": write.records, "sync": write.sync}
    return msgspec.json.encode({"dest": DISK, "body": body}).decode()


def _saved(values: list[object]) -> Saved:
    """The changes up to the first that a power loss has torn."""
    changes: list[calls.Change] = []
    with suppress(*MALFORMED):
        for value in values:
            changes.append(msgspec.convert(value, calls.Change))
    return Saved(journals=(Journal(JOURNAL, 0, tuple(changes)),))


class _WithFallback(Guest):
    def __init__(self, program: PythonProgram) -> None:
        self._program = program
        self._guest: Guest = program.simulated()
        self._inputs: list[Input] = []
        """The lines so far, which a real process would have to be given."""

    def react(self, given: Input) -> Output:
        if isinstance(self._guest, Program):
            output = self._guest.react(given)
            self.slowdown = self._guest.slowdown
            self.has_own_timers = self._guest.has_own_timers
            return output
        if not self._program.refusal:
            try:
                output = self._guest.react(given)
            except Refused as refused:
                self._program.fall_back(refused.reason)
            else:
                if not self._program.falls_back_after(output):
                    if given.line:
                        self._inputs.append(given)
                    return output
        return self._leave_virtual_time(given)

    def _leave_virtual_time(self, given: Input) -> Output:
        self._guest.close()
        try:
            self._guest = Program(self._program.real_command)
        except BadInput as error:
            return Output(end=str(error))
        for earlier in self._inputs:
            self._guest.recall(earlier)
        return self.react(given)._replace(refusal=self._program.refusal)

    def variables(self) -> dict[str, Any]:
        return self._guest.variables()

    def pause(self) -> None:
        self._guest.pause()

    def close(self) -> None:
        self._guest.close()
