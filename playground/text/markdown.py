"""Renders a `Document` in GitHub Flavored Markdown. Every text is escaped, so a user's text cannot become markup."""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import assert_never

from playground.io import visible, visible_lines
from playground.text.document import (
    Block,
    Bullets,
    Code,
    Command,
    Document,
    Drawing,
    Legend,
    Paragraph,
    Section,
    Table,
    Tone,
)

DRAWING_WIDTH = 80

_INLINE_MARKUP = re.compile(
    r"[\\`*\[\]<>|~$&#]"
    r"|(?<![^\W_])_|_(?![^\W_])"  # An underscore between two letters or digits cannot start or end emphasis.
    r"|:(?=//)|(?<=\bwww)\."  # GitHub turns bare addresses into links.
)
_BLOCK_MARKUP = re.compile(r"^(\d*)([-+=.)])(?=\s|$|[-=])")
"""The start of a list item or of a horizontal rule."""
_ZERO_WIDTH_SPACE = "&#8203;"
"""No escape prevents GitHub from notifying `@name` or linking an email address, but this character after `@` does."""


def escaped(text: str) -> str:
    """Return one line of Markdown that is rendered as exactly this text."""
    return escaped_around_code([text])


def escaped_around_code(parts: Sequence[str]) -> str:
    """Return one line of Markdown for parts that are text and code by turns. The code must have no backticks."""
    pieces = []
    for place, part in enumerate(map(visible, parts)):
        if place % 2:
            pieces.append(f"`{part}`")
        else:
            text = _INLINE_MARKUP.sub(r"\\\g<0>", part)
            pieces.append(re.sub(r"@(?=\w)", f"@{_ZERO_WIDTH_SPACE}", text))
    return _BLOCK_MARKUP.sub(r"\1\\\2", "".join(pieces).strip())


def fenced(text: str, language: str = "text") -> str:
    """Return a code block. Its fence is longer than any run of backticks in the text, so the text cannot end it."""
    longest_run = max(map(len, re.findall(r"`+", text)), default=0)
    fence = "`" * max(3, longest_run + 1)
    return f"{fence}{language}\n{visible_lines(text)}\n{fence}"


def as_markdown(documents: Iterable[Document]) -> str:
    """Return the source of a file with these documents."""
    parts = []
    for document in documents:
        parts += [f"# {escaped(document.title.whole)}", *_parts(document.blocks, level=2)]
    return "\n\n".join(parts) + "\n"


def _parts(blocks: Iterable[Block], level: int) -> list[str]:
    return [part for block in blocks for part in _rendered(block, level) if part]


def _rendered(block: Block, level: int) -> Iterator[str]:
    match block:
        case Section():
            parts = _parts(block.blocks, level + 1)
            if parts and block.heading:
                yield f"{'#' * level} {escaped(block.heading)}"
            yield from parts
        case Paragraph():
            yield _line(block)
        case Bullets():
            yield "\n".join(f"{'  ' * item.depth}- {_line(item)}" for item in block.items if item.whole)
        case Legend():
            yield escaped(block.text)
        case Command():
            yield from (escaped(block.label), fenced(block.command, "sh")) if block.command else ()
        case Code():
            yield block.text and fenced(block.text)
        case Table():
            yield _table(block) if block.rows else ""
        case Drawing():
            yield fenced("\n".join(line.plain for line in block.paint(DRAWING_WIDTH))) if block.paint else ""
        case _:
            assert_never(block)


def _line(paragraph: Paragraph) -> str:
    """Markdown has no colours, so what matters most is bold."""
    line = escaped(paragraph.whole)
    return f"**{line}**" if line and paragraph.tone in (Tone.STRONG, Tone.BAD) else line


def _table(table: Table) -> str:
    headings, *body = [list(map(escaped, row)) for row in table.texts]
    rule = ["--:" if column in table.numeric else "---" for column in range(len(headings))]
    return "\n".join(f"| {' | '.join(cells)} |" for cells in (headings, rule, *body))
