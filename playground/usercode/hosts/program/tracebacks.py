"""Finds Python's tracebacks in what a program logs."""

import os
import re
import sysconfig
from collections.abc import Iterable, Iterator

from playground.io import PACKAGES
from playground.usercode.hosts.program.failures import Frame, place

BEGINNING = "Traceback (most recent call last):"
FRAME = re.compile(r'[\s|]+File "(.+)", line (\d+)')
CHAINING = ("During handling of the above exception", "The above exception was the direct cause")
LIBRARIES = (sysconfig.get_path("stdlib"), os.path.join(PACKAGES, "playground", ""))


def outside_libraries(lines: Iterable[str]) -> Iterator[bool]:
    """For each line, whether it is no part of a library's frame. The user's own frames would drown among those."""
    is_hidden = False
    for line in lines:
        if frame := FRAME.match(line):
            is_hidden = frame[1].startswith(("<", *LIBRARIES)) or "-packages" in frame[1]
        elif not line.startswith("    "):
            is_hidden = False
        yield not is_hidden


class Tracebacks:
    """Takes the lines of one program. A chain of exceptions counts once."""

    def __init__(self) -> None:
        self.count = 0
        self.first = ""
        """As in `KeyError: 'x' (server.py, line 5)`."""
        self._lines: list[str] = []
        """The lines of the traceback that is under way."""
        self._is_chained = False

    def take(self, line: str) -> bool:
        """Returns whether the line is part of a traceback."""
        if line.endswith(BEGINNING):  # A logger may put the time before it.
            self.count += not (self._is_chained or self._lines)
            self._lines = [BEGINNING]
            self._is_chained = False
        elif not self._lines:
            self._is_chained = line.startswith(CHAINING)
            return self._is_chained
        elif line[:1].isspace():
            self._lines.append(line)
        else:
            self.first = self.first or f"{line}{place(self._frames())}"
            self._lines = []
        return True

    def _frames(self) -> list[Frame]:
        return [(found[1], int(found[2])) for line in self._lines if (found := FRAME.match(line))]
