"""Reads the columns in which Jepsen prints events: process, type, f, value and error, as in `3 :ok :read 1`.

They stand alone in `history.txt`, and behind the logger's name among the other lines of a log.
"""

from __future__ import annotations

import re
from functools import lru_cache
from typing import Any

from playground.histories import edn
from playground.histories.events import EXAMPLE, NEMESIS, BadLine, Events, Keywords, Line, Lines, Remarks
from playground.histories.stores import HEAD, stated_in
from playground.outside.escaping import brief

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
    keywords, head, skipped = Keywords(), [], []
    has_events = is_log = False
    for number, raw in lines:
        text = raw.decode().rstrip()
        found = LOGGED.search(text) or ALONE.match(text)
        if found and (found["type"][0] == ":" or (found.re is ALONE and not is_log)):
            has_events, is_log = True, is_log or found.re is LOGGED
            line = keywords.plain(number, _event(number, found))
            if OLD_LOGGER.match(text):
                remarks.format = ETCD_LOG
                line.refused = line.type == "fail" and bool(WITHOUT_ERROR.fullmatch(found["rest"]))
            yield number, line
            continue
        is_log = is_log or bool(LOGGER.search(text[:300]))
        if LIKE_AN_EVENT.search(text) and (not is_log or "\t:" in text):
            raise BadLine(number, f"this looks like an event, but is not like `3 :ok :read 1`: {brief(text.strip())}")
        if has_events and NEW_RUN.search(text[:300]):
            raise BadLine(number, "a second run begins here; check the history of each run by itself")
        if not has_events and number <= HEAD:
            head.append(text)
        if text:
            skipped.append(number)
    if not has_events and is_log:
        raise BadLine(1, "this log of Jepsen has no operations")
    if not has_events:
        raise BadLine(1, f"this is not JSON, EDN or a log of Jepsen; a history has events like {EXAMPLE}")
    remarks.stated = stated_in("\n".join(head), "the log")
    if skipped:
        remarks.notes[f"Lines that are not events are skipped: {len(skipped):,}, the first at line {skipped[0]}."] = (
            None
        )


def _event(number: int, found: re.Match[str]) -> Line:
    name, type = found["process"].strip(':"'), found["type"].lstrip(":")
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
    return edn.values(text, edn.KEYWORD_MARK)
