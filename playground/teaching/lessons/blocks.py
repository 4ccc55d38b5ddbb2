"""Splits a lesson's Markdown into front matter, prose and fenced blocks.

Every line keeps its number in the file (1-based) for error messages.
"""

import re
from bisect import bisect_right
from collections.abc import Iterator
from difflib import get_close_matches
from typing import NamedTuple

from algorithms.machine import Record
from playground.io import LONGEST, BadInput, Table, brief, nearest, read_toml

EDGE = "+++"
FENCE = "```"
KINDS = (
    "run", "predict", "counter", "quiz", "goal", "solution", "wrong", "claim", "show", "cluster", "code", "skeleton",
    "setup",
)  # fmt: skip
"""The blocks with a meaning. All others are displayed unchanged."""
ALWAYS = tuple(kind for kind in KINDS if kind not in ("wrong", "setup"))
"""These have their meaning in any fence. Stored lessons use `~~~setup`, and `~~~wrong` outside a goal, as text."""
SHOWN = ("", "text", "console", "toml", "python")

_OPENING = re.compile(r"((?:[ \t>]|[-*+] |\d{1,9}[.)] )*+)(`{3,}+(?!.*`)|~{3,}+)(.*)")
_CLOSING = re.compile(r"[\s>]*+[`~]{3,}+\s*")


class Written(Record, frozen=True):
    """One line of a block, stripped."""

    number: int
    text: str
    is_indented: bool = False


class Prose(Record, frozen=True):
    """Markdown text that begins on `line`."""

    line: int
    text: str


class Block(Record, frozen=True):
    """A fenced block of one of `KINDS`, without its empty lines. `line` is the line of the opening fence."""

    line: int
    kind: str
    lines: tuple[Written, ...]
    source: str
    """Its content as it is in the file."""
    as_prose: Prose | None = None
    """What is displayed if it cannot be used; None if that is an error."""


class _Fence(NamedTuple):
    """An opening fence. Its `margin` is what precedes it: spaces, or the signs of a list or a quotation."""

    margin: str
    signs: str
    info: str

    def content(self, line: str) -> str:
        """A line of its block without the margin."""
        margin = " \t>" if ">" in self.margin else " \t"
        return line[min(len(self.margin), len(line) - len(line.lstrip(margin))) :]

    def is_closed_by(self, line: str) -> bool:
        signs = self.content(line).strip()
        return signs.startswith(self.signs) and not signs.strip(self.signs[0])


def front_matter(text: str, where: str) -> Table:
    """The TOML front matter between two lines of `+++`. Only blank lines may precede it."""
    lines = text.splitlines()
    first, last = _edges(lines, where)
    return read_toml("\n" * (first + 1) + "\n".join(lines[first + 1 : last]), where)


def _edges(lines: list[str], where: str) -> tuple[int, int]:
    """The indexes of the two lines of `+++`."""
    edges = [i for i, line in enumerate(lines) if line.strip() == EDGE]
    if len(edges) < 2 or "".join(lines[: edges[0]]).strip():
        raise BadInput(f"{where}, line 1: a lesson begins with front matter between two lines of {EDGE}")
    return edges[0], edges[1]


def split_into_blocks(text: str, where: str) -> Iterator[Prose | Block]:
    """The parts after the front matter, in order, without blank prose.

    A fence counts however deeply it is indented. A Markdown parser would take some for text, and leave a claim in them
    unchecked.
    """
    lines = text.splitlines()
    prose: list[Written] = []
    at = _edges(lines, where)[1] + 1
    latest = ""
    closers = [place for place, line in enumerate(lines) if _CLOSING.fullmatch(line)]
    while at < len(lines):
        found = _OPENING.fullmatch(lines[at])
        fence = _Fence(*found.groups()) if found else None
        kind = _kind(fence, where, at + 1) if fence else ""
        end = _closes(fence, kind, lines, closers, at, where) if fence else at
        is_certain = kind in ALWAYS or (fence is not None and _is_plain(fence))
        follows_solution = latest in ("solution", "wrong") and not any(line.text.strip() for line in prose)
        if fence and kind in KINDS and (is_certain or (follows_solution and end > at)):
            yield from _prose(prose)
            prose = []
            latest = kind
            content = [fence.content(line) for line in lines[at + 1 : end]]
            as_prose = None if is_certain else Prose(at + 1, "\n".join(lines[at : end + 1]))
            yield Block(at + 1, kind, tuple(_written(content, at + 2)), "\n".join(content), as_prose)
        else:
            prose += [Written(i + 1, lines[i]) for i in range(at, end + 1)]
        at = end + 1
    yield from _prose(prose)


def _is_plain(fence: _Fence) -> bool:
    return (fence.margin, fence.signs) == ("", FENCE)


def _kind(fence: _Fence, where: str, number: int) -> str:
    """The first word after the fence. A fence that is not plain may name any language, but no misspelt kind."""
    kind = next(iter(fence.info.strip("{.} \t").lower().split()), "")
    is_misspelt = get_close_matches(kind[:LONGEST], ALWAYS, cutoff=0.8)
    if kind not in (*KINDS, *SHOWN) and (_is_plain(fence) or is_misspelt):
        hint = nearest(kind, (*KINDS, *SHOWN)) or f"; valid blocks: {', '.join(KINDS)}"
        raise BadInput(f'{where}, line {number}: unknown block "{brief(kind)}"{hint}')
    return kind


def _closes(fence: _Fence, kind: str, lines: list[str], closers: list[int], opened: int, where: str) -> int:
    """The index of the closing fence; `opened` for a lone row of signs, which is text.

    `closers` are the indexes of the lines that could close any fence.
    """
    for at in closers[bisect_right(closers, opened) :]:
        if fence.is_closed_by(lines[at]):
            return at
    if kind not in ALWAYS and not _is_plain(fence):
        return opened
    raise BadInput(f"{where}, line {opened + 1}: this block is never closed; a line of {fence.signs} ends it")


def _written(lines: list[str], first: int) -> Iterator[Written]:
    return (
        Written(number, line.strip(), line[0].isspace()) for number, line in enumerate(lines, first) if line.strip()
    )


def _prose(lines: list[Written]) -> Iterator[Prose]:
    text = "\n".join(line.text for line in lines)
    if text.strip():
        first = next(line.number for line in lines if line.text.strip())
        yield Prose(first, text.strip("\n"))
