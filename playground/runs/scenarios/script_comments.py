"""Reads the captions in a chaos script's comments, and writes a text as such a comment.

A *block* is a sequence of adjacent lines that have only a comment. docs/guide/walkthroughs.md has the rules.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from playground.io.escaping import visible
from playground.runs.scenarios.built_in import QUESTION_MARKS, question_of
from playground.runs.scenarios.chaos_script import has_valid_syntax
from playground.runs.scenarios.script_header import NumberedText, is_header_line

MOST_CAPTIONS = 500

QUOTE = "> "
"""Starts a comment that is a caption whatever follows."""

_LABEL = re.compile(r"[a-z][\w-]*:")
"""The start of a directive for another tool, or of a command with its service."""
_TILES = re.compile(r"#\s+tiles:(.*)")
_REMINDER = re.compile(r"(TODO|FIXME)\b")
_SENTENCE_ENDS = (".", "!", "。", "！", *QUESTION_MARKS)


class Comment(NamedTuple):
    """A caption, with the number of its first line. Its text is safe to print."""

    line: int
    text: str


class Commentary(NamedTuple):
    """The prose of a script, apart from its title."""

    introduction: list[str]
    captions: list[Comment]


def commentary_of(source: str) -> Commentary:
    """Find the introduction and the captions of a valid script."""
    lines = list(enumerate(map(str.strip, source.split("\n")), 1))
    header_end = max((number for number, text in lines if is_header_line(text)), default=0)
    has_title = bool(question_of(source)[0])

    opening: list[Comment] = []
    captions: list[Comment] = []
    for is_comment, group in groupby(lines, key=lambda line: line[1].startswith("#")):
        block = list(group)
        first_line, _ = block[0]
        if is_comment and first_line == 1:
            opening = list(_paragraphs(block[1:] if has_title else block))
        elif is_comment and first_line > header_end:
            captions += _paragraphs(block)

    # Without a title or a header, the first block of a captioned script is the caption of its first step.
    if captions and not has_title and not header_end:
        return Commentary([], [*opening, *captions])
    return Commentary([comment.text for comment in opening], captions)


def as_comment(text: str) -> str:
    """Format any text as lines that are read back as one caption, wherever they stand below a script's header.

    White space is collapsed, and control characters are escaped. The result is empty for a blank text.
    """
    text = visible(" ".join(text.split()))
    if not text:
        return ""
    if text.startswith(QUOTE.strip()) or not _is_prose(text):
        text = QUOTE + text
    return f"\n# {text}\n"  # The blank line separates it from a comment above.


def tiles_comment(services: Sequence[str]) -> str:
    """Format the comment that chooses the tiles of a walkthrough. It is not a caption."""
    return f"# tiles: {' '.join(services)}\n"


def tiles_in(source: str) -> tuple[str, ...]:
    """Return the names in a script's first `tiles_comment`, if it has one. They need not be services."""
    for line in source.split("\n"):
        if found := _TILES.fullmatch(line.strip()):
            return tuple(dict.fromkeys(found[1].replace(",", " ").split()))
    return ()


def _paragraphs(block: Sequence[NumberedText]) -> Iterator[Comment]:
    """Yield the captions in a block. A line that is not prose separates two of them."""
    paragraph: Comment | None = None
    for number, line in block:
        text = _prose_in(line, previous=paragraph.text if paragraph else "")
        if text and paragraph:
            paragraph = paragraph._replace(text=f"{paragraph.text} {text}")
        elif text:
            paragraph = Comment(number, text)
        elif paragraph:
            yield paragraph
            paragraph = None
    if paragraph:
        yield paragraph


def _prose_in(line: str, previous: str) -> str:
    """Return the text of a comment line, or "" if it is ignored. `previous` is the caption directly above it."""
    if not line[1:2].isspace():
        return ""
    text = visible(" ".join(line[1:].split()))
    if text.startswith(QUOTE):
        return text.removeprefix(QUOTE)

    # The last line of a wrapped sentence may start with a word such as "heal" or "leader:".
    is_unfinished = bool(previous) and not previous.endswith(_SENTENCE_ENDS)
    ends_sentence = is_unfinished and text[:1].islower() and text.endswith(_SENTENCE_ENDS)
    return text if ends_sentence or _is_prose(text) else ""


def _is_prose(text: str) -> bool:
    if not any(map(str.isalnum, text)) or _LABEL.match(text) or _REMINDER.match(text):
        return False
    # "Heal the network" parses too, so only a lowercase line can be a command that was commented out.
    return not (text[0].islower() and has_valid_syntax(text))
