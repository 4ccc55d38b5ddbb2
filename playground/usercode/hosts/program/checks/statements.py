"""What a line of a program's output states: by a call of `cluster_playground.promises`, or by matching a pattern."""

import json
import re
from collections.abc import Iterator
from contextlib import suppress
from typing import NamedTuple

from playground.checks import Lead
from playground.io import Mask, brief
from playground.usercode.hosts.program.calls import ERROR, HANDLING
from playground.usercode.hosts.program.checks.settings import PromiseSettings
from playground.usercode.hosts.program.complaints import DONE_BEFORE, complaint_in

TEXT = r'"(?:[^"\\]|\\.)*"'
CALL = re.compile(rf"promise: ([a-z]+)( not)? ({TEXT})(?: ({TEXT}))?$")
"""It need not begin the line, because the program may have left its own last line open."""
DETAILS = ("key", "token")


class Report(NamedTuple):
    """Who has said something, when (us), and in which line. The playground's own requests have none."""

    node: str
    at: int
    line: str = ""
    task: int = 0
    """As in `calls.Print`."""

    @property
    def lead(self) -> Lead:
        return Lead(
            self.at, self.node, f'printed "{brief(self.line, 200)}"' if self.line else "received the acknowledgement"
        )


class Statement(NamedTuple):
    """`kind` is the name of the call, or `acquired` or `released`. `detail` is a key, a token or an explanation.

    One about a record `holds` unless its line is a complaint that a guessed pattern has matched.
    """

    kind: str
    subject: str
    holds: bool = True
    detail: str | None = None


class LineReader:
    """Reads lines by the patterns in `settings`."""

    def __init__(self, settings: PromiseSettings) -> None:
        kinds = ("acknowledged", "processed", "acquired", "released")
        self._of_things = [(kind, re.compile(text)) for kind in kinds if (text := getattr(settings, kind))]
        kinds = ("never", "eventually", "sometimes", "progress")
        self._of_lines = [(kind, re.compile(text)) for kind in kinds for text in getattr(settings, kind)]
        self._applied = re.compile(settings.applied) if settings.applied else None
        self._guessed = settings.guessed
        self._harmless = settings.harmless
        self._printed = Mask().for_matching

    def read(self, line: str, is_traceback: bool = False, level: str = "") -> Iterator[Statement]:
        """A traceback quotes source code, such as `print("sent", job)`, which says nothing of records or progress."""
        if call := CALL.search(line):
            with suppress(ValueError):
                yield Statement(call[1], json.loads(call[3]), not call[2], call[4] and json.loads(call[4]))
            line = line[: call.start()]
        for kind, pattern in self._of_things if line and not is_traceback else ():
            # A line that names a record twice has still processed it only once.
            matches = (match for match in pattern.finditer(self._printed(pattern, line)) if match[0])
            yield from dict.fromkeys(self._statement(kind, match, level) for match in matches)
        if self._applied and not is_traceback and (match := self._applied.search(self._printed(self._applied, line))):
            named = match.re.groupindex
            place = named.get("index", 2 if named.get("value") == 1 else 1)
            index, value = match.group(place, named.get("value", 2 if place == 1 else 1))
            if index is not None:
                yield Statement("applied", index, True, value)
        for kind, pattern in self._of_lines if line else ():
            if pattern.search(self._printed(pattern, line)) and not (is_traceback and kind == "progress"):
                yield Statement("printed" if kind == "eventually" else kind, pattern.pattern, True, line)

    def _statement(self, kind: str, match: re.Match[str], level: str) -> Statement:
        statement = _about(kind, match)
        if kind in self._guessed and self._complains(match, level):
            return statement._replace(holds=False)
        return statement

    def _complains(self, match: re.Match[str], level: str) -> bool:
        if level != ERROR and DONE_BEFORE.search(match.string):  # After a restart, as in "already shipped, skipping".
            return False
        complaint = complaint_in(match.string, level, self._harmless)
        if complaint == HANDLING:  # A second attempt may succeed inside `except`, and then has the words of success.
            return not match.groups()
        return bool(complaint)


def _about(kind: str, match: re.Match[str]) -> Statement:
    named = match.groupdict()
    taken = [match.re.groupindex[detail] for detail in DETAILS if detail in named]
    groups = (each for number, each in enumerate(match.groups(), 1) if number not in taken and each is not None)
    # The two patterns of a lock match different words, so without a group they mean the only lock that there is.
    whole = "" if kind in ("acquired", "released") else match[0]
    return Statement(kind, named.get("id") or next(groups, whole), True, named.get("key", named.get("token")))
