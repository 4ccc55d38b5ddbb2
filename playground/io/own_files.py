"""Recognises the files that the playground's options write, so that only those are overwritten without --force.

A file counts by its structure: the fields of a JSON object, the root element of a page, the title of a scenario. Its
layout and the order of its fields do not matter, and another program's file that merely begins alike does not count.
"""

from __future__ import annotations

import mmap
import re
import tomllib
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Literal

import msgspec

from playground.io.markdown import SIGNATURE

HEAD = 4_000_000
"""Bytes within which the first line of JSON lines, a root element or a whole scenario must end."""

ROOT = re.compile(rb"(?:\s|<[?!][^>]*>)*+<(\w+)([^>]*)>")

REPORT_HEADING = "Lab report for "
"""How a student's report begins."""
LESSON_REPORT_HEADING = "Lesson report for "
SEQUENCE_HEADING = "Playground sequence diagram of "
MERMAID_HEADING = "sequenceDiagram\n    %% Written by playground trace."
"""How a sequence diagram begins, as text and for Mermaid."""

Format = Callable[[mmap.mmap], bool]
"""Whether the content has a format. It may raise one of the errors of a parser instead of returning False."""


def _json(**fields: Any) -> Format:
    """An object with at least these fields and types, or JSON lines that begin with one."""

    def matches(content: mmap.mmap) -> bool:
        shape = msgspec.defstruct("Shape", list(fields.items()))
        with suppress(msgspec.DecodeError):
            return msgspec.json.decode(content, type=shape) is not None
        return msgspec.json.decode(content[:HEAD].partition(b"\n")[0], type=shape) is not None

    return matches


def _root(tag: str, attribute: str, value: str) -> Format:
    """HTML or XML whose root element has this attribute."""

    def matches(content: mmap.mmap) -> bool:
        root = ROOT.match(content[:HEAD])
        wanted = rf"""\s{attribute}\s*=\s*["']{value}["']""".encode()
        return root is not None and root[1] == tag.encode() and re.search(wanted, root[2]) is not None

    return matches


def _scenario(title: str) -> Format:
    """A scenario that still has the title it was given. A person who keeps one gives it a title of their own."""
    return lambda content: str(tomllib.loads(content[:HEAD].decode()).get("title")).startswith(title)


def _shiviz_log(content: mmap.mmap) -> bool:
    """ShiViz defines the first line of a log as the regular expression for the others."""
    return content[:HEAD].startswith(b"(?<host>")


_UNREAD = msgspec.Raw
_SHRUNK = _scenario("A small run")
_FOUND = _json(type=Literal["Recording"], origin=msgspec.defstruct("Origin", [("story", dict)]))
"""A recording with the story that a search has told. Any other one may be a run that cannot be made again."""

FORMATS: dict[str, tuple[Format, ...]] = {
    "--json": (
        _json(scenario=str, verdict=str, digest=str, checks=_UNREAD),
        _json(scenario=str, verdict=str, seeds=_UNREAD, designs=_UNREAD),
        _json(nodes=int, least_moved=_UNREAD, strategies=_UNREAD),
        _json(museum=_UNREAD, first_seed=int),
        _json(sweep=int, scenarios=_UNREAD, runs=_UNREAD),
        _json(code=str, verdict=str, tried=_UNREAD, failures=_UNREAD),
    ),
    "--save": (_json(type=Literal["Recording"], spec=_UNREAD), _scenario("A shortest way")),
    "--to": (_SHRUNK, _FOUND),
    "--shrink": (_SHRUNK,),
    "--output": (
        _root("svg", "aria-label", "Space-time diagram"),
        _shiviz_log,
        _json(traceEvents=_UNREAD),
        lambda content: content[:HEAD].startswith((SEQUENCE_HEADING.encode(), MERMAID_HEADING.encode())),
    ),
    "--junit": (_root("testsuites", "name", "playground"),),
    "--heat-map": (_root("svg", "aria-label", "Kill matrix"),),
    # Jepsen numbers its processes, and a history of a real system cannot be made again.
    "--history": (_json(process=str, type=str, f=str, key=_UNREAD, value=_UNREAD),),
    "--gradescope": (_json(score=float, output=str, tests=_UNREAD),),
    "--reports": (
        lambda content: content[:HEAD].startswith((REPORT_HEADING.encode(), LESSON_REPORT_HEADING.encode())),
    ),
    "--events-to": (_json(at=int, nodes=_UNREAD, what=str, why=_UNREAD),),
    "--svg": (_root("svg", "class", "history"),),
    "--markdown": (lambda content: content[:HEAD].startswith(SIGNATURE.encode()),),
    "--html": (_root("html", "data-made-by", "playground"),),
}
"""What each option writes."""


def is_written_by(option: str, path: str) -> bool:
    """Whether the regular file at `path` is empty or has a format of this option. False if it cannot be read."""
    with suppress(OSError, ValueError), open(path, "rb") as file:
        if not file.read(1):
            return True
        # The report of a sweep may be larger than the memory.
        with mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as content:
            for matches in FORMATS.get(option, ()):
                with suppress(ValueError, msgspec.DecodeError, RecursionError):
                    if matches(content):
                        return True
    return False
