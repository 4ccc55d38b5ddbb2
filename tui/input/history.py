"""The lines typed into the console, over all runs.

Screens that run at the same time add to one file without losing each other's lines. If the file cannot be read or
written, only the history is lost.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO

from playground.io import PRIVATE, TEXT, visible

if sys.platform != "win32":
    from fcntl import LOCK_EX, flock

LONGEST = 500
"""Lines kept."""


class TypedLines:
    """The lines, oldest first, and the position of up and down in them."""

    def __init__(self, path: Path | None) -> None:
        self._path = path
        self._lines = _read(path)[-LONGEST:]
        self._at = len(self._lines)
        self._draft = ""

    @property
    def lines(self) -> tuple[str, ...]:
        """Oldest first."""
        return tuple(self._lines)

    def add(self, line: str) -> None:
        """Add `line`, unless it repeats the last one."""
        if line.strip() and self._lines[-1:] != [line]:
            self._lines = [*self._lines, line][-LONGEST:]
            self._append(line)
        self._at = len(self._lines)

    def earlier(self, draft: str) -> str:
        """The previous line. `draft` is the text in the console; `later` returns to it at the end."""
        if self._at == len(self._lines):
            self._draft = draft
        self._at = max(0, self._at - 1)
        return self._lines[self._at] if self._lines else draft

    def later(self) -> str:
        """The next line, or the draft."""
        self._at = min(len(self._lines), self._at + 1)
        return self._lines[self._at] if self._at < len(self._lines) else self._draft

    def beginning_with(self, text: str) -> str | None:
        """The latest line that starts with `text`."""
        return next((line for line in reversed(self._lines) if line.startswith(text) and line != text), None)

    def _append(self, line: str) -> None:
        if self._path is None:
            return
        try:
            self._path.parent.mkdir(parents=True, exist_ok=True)
            self._path.touch(PRIVATE)
            with _locked(self._path) as file:
                file.seek(0, 2)
                file.write(f"{visible(line)}\n".encode())
        except OSError:
            self._path = None


def _read(path: Path | None) -> list[str]:
    """Read the lines of the file. When it has twice as many as are kept, drop the older half."""
    if path is None or not path.is_file():
        return []
    try:
        with _locked(path) as file:
            lines = [visible(line) for line in file.read(TEXT).decode().splitlines() if line.strip()]
            if len(lines) > 2 * LONGEST:
                file.seek(0)
                file.truncate()
                file.write("".join(f"{line}\n" for line in lines[-LONGEST:]).encode())
    except OSError, UnicodeDecodeError:
        return []
    return lines


@contextmanager
def _locked(path: Path) -> Iterator[BinaryIO]:
    """The file, opened for reading and writing, and locked."""
    path.touch()
    with path.open("r+b") as file:
        if sys.platform != "win32":  # Windows has no such locks; there, the screen that trims last wins.
            flock(file.fileno(), LOCK_EX)
        yield file
