"""Writing to standard output and standard error.

A reader that closes the pipe, a full disk under standard error, or a locale without check marks changes neither the
work nor the exit code. Control characters in texts from outside are escaped, and so is what a build server would take
for a command.
"""

import codecs
import errno
import json
import os
import re
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, TextIO

from playground.io.escaping import visible_json, visible_lines
from playground.io.notices import listening
from playground.io.progress import LIVE_LINE

IN_ASCII = {"✓": "v", "✗": "x", "│": "|", "├": "|", "┤": "|", "─": "-", "┄": "-", "█": "#", "●": "o", "…": "~"}
IN_ASCII |= dict.fromkeys("┌┐└┘", "+") | {"▇": "#", "▄": "=", "░": ":", "·": ".", "≥": ">", "→": ">"}
IN_ASCII |= {"≤": "<", "–": "-"}
"""The symbols of reports, for a locale that has only ASCII; those of the screen are in `tui.drawing.glyphs`."""


def _in_ascii(error: UnicodeError) -> tuple[str | bytes, int]:
    """Replaces a character that the stream's encoding lacks: a known symbol by ASCII, any other by its escape."""
    assert isinstance(error, UnicodeEncodeError), "Only what is written is replaced."
    sign = IN_ASCII.get(error.object[error.start])
    error.end = error.start + 1
    return (sign, error.end) if sign else codecs.backslashreplace_errors(error)


codecs.register_error("playground", _in_ascii)


WORKFLOW_COMMAND = re.compile(r"^([^\S\n]*):(?=:)", re.MULTILINE)
"""GitHub Actions obeys a line that begins with `::`, however far it is indented."""


class WorkflowCommand(str):
    """A line that the playground itself means as a command for GitHub Actions. `say` and `tell` let it through."""


class Outlet:
    """A standard stream that accepts text even after its reader has closed the pipe."""

    def __init__(self, stream: TextIO | None, must_arrive: bool) -> None:
        self._stream = stream or open(os.devnull, "w", encoding="utf-8")  # noqa: SIM115 - open until the process ends
        self._must_arrive = must_arrive
        self._is_at_line_start = True
        self.has_reader = stream is not None
        if hasattr(self._stream, "reconfigure"):
            self._stream.reconfigure(errors="playground")

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)

    def isatty(self) -> bool:
        """Whether it is a terminal."""
        return _is_terminal(self._stream)

    def write(self, text: str) -> int:
        """The number of characters in `text`, whether they arrived or not."""
        LIVE_LINE.make_way_for(text)
        with self._spared():
            self._stream.write(text if isinstance(text, WorkflowCommand) else self._defused(text))
        _, line_end, last = text.rpartition("\n")
        self._is_at_line_start = (self._is_at_line_start or bool(line_end)) and not last.strip()
        return len(text)

    def _defused(self, text: str) -> str:
        """Texts from outside are escaped where they enter a sentence. This catches one that is a line by itself."""
        if "::" in text:
            before = "" if self._is_at_line_start else "."
            text = WORKFLOW_COMMAND.sub(r"\1\\x3a", before + text)[len(before) :]
        # The older form of these commands counts anywhere in a line. In JSON, the escape keeps the text's meaning.
        return text.replace("##[", "##\\u005b") if "##[" in text and os.environ.get("GITHUB_ACTIONS") else text

    def flush(self) -> None:
        """Raises OSError only if the text must arrive."""
        with self._spared():
            self._stream.flush()

    @contextmanager
    def _spared(self) -> Iterator[None]:
        """A closed pipe is not an error: its reader, such as `head`, has read enough."""
        try:
            yield
        except OSError as error:
            self.has_reader = False
            _discard(self._stream)
            if self._must_arrive and not _is_closed_pipe(error):
                raise


def _is_closed_pipe(error: OSError) -> bool:
    return isinstance(error, BrokenPipeError) or (sys.platform == "win32" and error.errno == errno.EINVAL)


def _discard(stream: TextIO) -> None:
    """Send the rest of the stream's buffer to /dev/null, so that Python does not report an error when it exits."""
    nowhere = os.open(os.devnull, os.O_WRONLY)
    os.dup2(nowhere, stream.fileno())
    os.close(nowhere)


_STANDARD_OUTPUT = ContextVar[Outlet | TextIO | None]("standard_output", default=None)
"""The outlet of standard output, while a command runs."""


@contextmanager
def outlets() -> Iterator[None]:
    """Replace standard output and standard error by outlets inside the block. A full disk raises OSError."""
    before = sys.stdout, sys.stderr
    sys.stdout = Outlet(before[0], True)
    sys.stderr = Outlet(before[1], False)
    errors = sys.stderr
    held = list[str]()

    def notice(sentence: str) -> None:
        """While the screen is open it has taken over standard error, so the sentence waits until the end."""
        (tell if sys.stderr is errors else held.append)(f"playground: {sentence}")

    try:
        with listening(notice), _STANDARD_OUTPUT.set(sys.stdout):
            yield
        sys.stdout.flush()
    finally:
        for line in held:
            tell(line)
        sys.stderr.flush()
        sys.stdout, sys.stderr = before


def reserve_standard_output() -> Outlet | TextIO:
    """Return standard output. Until the command ends, everything else that is printed goes to standard error."""
    outlet = _STANDARD_OUTPUT.get()
    if outlet is None:
        return sys.stdout
    outlet.flush()
    sys.stdout = sys.stderr
    return outlet


def _is_terminal(stream: TextIO | None) -> bool:
    """Windows' own answer is yes for NUL, too."""
    if stream is None or not stream.isatty():
        return False
    if sys.platform == "win32":
        from playground.io.windows import is_console

        return is_console(stream.fileno())
    return True


def has_reader() -> bool:
    """False once a write has shown that nobody reads standard output any more."""
    return not isinstance(sys.stdout, Outlet) or sys.stdout.has_reader


def can_show_screen() -> bool:
    """Whether the screen has somewhere to draw and keys to read. At the end of a file it would ask for keys forever."""
    return is_served() or (sys.stdout.isatty() and _is_terminal(sys.stdin))


def is_served() -> bool:
    """Whether this process shows its screen in a browser, as a child of `playground web`."""
    return os.environ.get("TEXTUAL_DRIVER", "").endswith(":WebDriver")


def say(text: str) -> None:
    """Print lines on standard output."""
    _print(text, sys.stdout)


def say_json(text: str) -> None:
    """Print one JSON value on one line of standard output, in ASCII unless the stream is in UTF-8."""
    print(_escaped_json(text, needs_ascii=not _is_utf8(sys.stdout)), flush=True)


def say_file(text: str) -> None:
    """Print the lines of a file, such as a scenario or a picture. If they are redirected, they are in UTF-8."""
    with _redirected_as_utf8(sys.stdout):
        say(text)


def print_file(pieces: Iterable[str], stream: Outlet | TextIO) -> None:
    """Print an output file on a standard stream. JSON is escaped as by `say_json`, and the rest only for a terminal."""
    is_json = None
    needs_ascii = not _is_utf8(stream)
    with _redirected_as_utf8(stream):
        for piece in pieces:
            if is_json is None:
                is_json = piece.startswith("{")
            if is_json:
                stream.write(_escaped_json(piece, needs_ascii))
            else:
                stream.write(visible_lines(piece) if stream.isatty() else piece)
        stream.flush()


def _escaped_json(piece: str, needs_ascii: bool) -> str:
    if needs_ascii:
        piece = re.sub(r"[^\x00-\x7f]+", lambda found: json.dumps(found[0])[1:-1], piece)
    return "\n".join(map(visible_json, piece.split("\n")))


@contextmanager
def _redirected_as_utf8(stream: Outlet | TextIO) -> Iterator[None]:
    """Windows would use a code page such as 1252 for a redirected stream, which the readers of a file do not expect."""
    before = stream.encoding
    if _is_utf8(stream) or stream.isatty() or not hasattr(stream, "reconfigure"):
        yield
        return
    stream.reconfigure(encoding="utf-8", errors=stream.errors)
    try:
        yield
    finally:
        stream.reconfigure(encoding=before, errors=stream.errors)


def _is_utf8(stream: Outlet | TextIO) -> bool:
    return codecs.lookup(stream.encoding or "utf-8").name == "utf-8"


def tell(text: str) -> None:
    """Print lines on standard error."""
    _print(text, sys.stderr)


def _print(text: str, stream: TextIO) -> None:
    lines = f"{visible_lines(text)}\n"
    stream.write(WorkflowCommand(lines) if isinstance(text, WorkflowCommand) else lines)
    stream.flush()


def confirm(sentence: str) -> bool:
    """Ask whether to allow what the sentence says. Without a person at a terminal the answer is no."""
    if not (_is_terminal(sys.stdin) and sys.stderr.isatty()) or _is_screen_open():
        return False
    print(f"playground: {visible_lines(sentence)}. Allow that? [y/N] ", end="", file=sys.stderr, flush=True)
    return sys.stdin.readline().strip().lower() in ("y", "yes")


def _is_screen_open() -> bool:
    """Return whether Textual has replaced standard error by its own, which claims to be a terminal."""
    try:
        return sys.stderr.fileno() < 0
    except OSError:
        return False
