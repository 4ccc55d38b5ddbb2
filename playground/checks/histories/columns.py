"""Reads the columns in which Jepsen prints events: process, type, f, value and error, as in `3 :ok :read 1`.

They stand alone in `history.txt`, and behind the logger's name among the other lines of a log.
"""

import re
from functools import lru_cache
from typing import Any

from playground.checks.histories import edn
from playground.checks.histories.events import EXAMPLE, Events, Keywords, Line, Lines, Remarks
from playground.checks.histories.stores import HEAD, stated_in
from playground.checks.histories.values import KEYWORD_MARK, NEMESIS, BadLine
from playground.io import brief

TYPE = "(?:invoke|ok|fail|info)"
PROCESS = r"""(?P<process>-?\d{1,18}|"[^"]+"|(?!:type\b)[:\w][-\w./]*)"""
COLUMNS = rf"(?:\[\s*\d+\s*\]\s*)?{PROCESS}\s+(?P<type>:\w+(?=\t)|:?{TYPE})\s+:?(?P<f>\S+)\s*(?P<rest>.*)"
ALONE = re.compile(rf"\s*(?:\d+[\s:.|]\s*)??{COLUMNS}")
LOGGED = re.compile(rf"jepsen\.[-\w.]+:?(?:\s+-)?\s+{COLUMNS}")
LOGGER = re.compile(r"\b(?:INFO|WARN|ERROR|DEBUG)\b.*\b(?:jepsen|maelstrom|knossos|elle)\b")
LIKE_AN_EVENT = re.compile(rf"(?<!:type)(?:\t:{TYPE}(?:\t|$)|\s:{TYPE} +:\w)|^\s*\d+\s+:\w+(?:\s+:|\s*$)")
"""A line that must not be skipped, because an operation would be lost with it."""
ETCD_LOG = "Porcupine's log of etcd"
OLD_LOGGER = re.compile(r"INFO\s+jepsen\.")
"""How Jepsen's first logs begin a line. Porcupine reads a cas that failed there as one that found another value."""
WITHOUT_ERROR = re.compile(r"\[[^\t]*\]")
NEW_RUN = re.compile(r"jepsen\.core\b.*Running test")


def column_events(lines: Lines, remarks: Remarks) -> Events:
    """The events in the lines. Raises BadLine."""
    keywords = Keywords()
    others = _OtherLines()
    pattern = None
    for number, raw in lines:
        text = raw.decode().rstrip()
        found = LOGGED.search(text) or (None if pattern is LOGGED else ALONE.match(text))
        if not found or (found["type"][0] != ":" and (found.re is LOGGED or others.is_log)):
            others.take(number, text, follows_events=pattern is not None)
            continue
        pattern = found.re
        line = keywords.plain(number, _event(number, found))
        if OLD_LOGGER.match(text):
            remarks.format = ETCD_LOG
            line.refused = line.type == "fail" and bool(WITHOUT_ERROR.fullmatch(found["rest"]))
        yield number, line
    if pattern is None:
        raise others.without_events()
    remarks.stated = stated_in("\n".join(others.head), "the log")
    if others.count:
        remarks.notes[f"Lines that are not events are skipped: {others.count:,}, the first at line {others.first}."] = (
            None
        )


class _OtherLines:
    """The lines that are not events. `head` has those before the first event, where a log states its test."""

    def __init__(self) -> None:
        self.head: list[str] = []
        self.count = self.first = 0
        self.is_log = False

    def take(self, number: int, text: str, follows_events: bool) -> None:
        """Raises BadLine if the line must not be skipped."""
        self.is_log = self.is_log or bool(LOGGER.search(text[:300]))
        if LIKE_AN_EVENT.search(text) and (not self.is_log or "\t:" in text):
            raise BadLine(number, f"this looks like an event, but is not like `3 :ok :read 1`: {brief(text.strip())}")
        if follows_events and NEW_RUN.search(text[:300]):
            raise BadLine(number, "a second run begins here; check the history of each run by itself")
        if not follows_events and number <= HEAD:
            self.head.append(text)
        if text:
            self.count = self.count + 1
            self.first = self.first or number

    def without_events(self) -> BadLine:
        """The error for a file that has only such lines."""
        if self.is_log:
            return BadLine(self.first, "this log of Jepsen has no operations")
        if any(text.lstrip().startswith(("{", "[")) for text in self.head[1:]):
            return BadLine(self.first, f"{brief(self.head[0])} is not JSON or EDN; remove what precedes the events")
        return BadLine(self.first, f"this is not JSON, EDN or a Jepsen log; expected events such as {EXAMPLE}")


def _event(number: int, found: re.Match[str]) -> Line:
    name = found["process"].strip(':"')
    type = found["type"].lstrip(":")
    if name == NEMESIS:
        return Line(type, NEMESIS)
    try:
        values = _values(found["rest"].partition("\t")[0])
    except edn.NotEdn as error:
        if type in ("invoke", "ok"):
            raise BadLine(number, f"its value is not EDN ({error})") from None
        values = []
    if type in ("invoke", "ok") and len(values) != 1:
        what = f"several: {brief(found['rest'])}" if values else "none; write nil for no value"
        raise BadLine(number, f"an event has one value, and this one has {what}")
    process = int(name) if re.fullmatch(r"-?[0-9]{1,18}", name) else name
    return Line(type, process, found["f"].strip('"'), value=values[0] if values else None)


@lru_cache(maxsize=100)
def _values(text: str) -> list[Any]:
    return edn.values(text, KEYWORD_MARK)
