"""Renders a `Document` as plain text with colours, for a terminal, a file, a pipe or a pane of the dashboard.

Control characters in texts from outside are escaped, wherever they appear.
"""

import sys
from collections.abc import Iterable, Iterator
from typing import assert_never

from rich.console import Console, ConsoleOptions, RenderableType
from rich.segment import Segment
from rich.text import Text

from playground.io import visible_lines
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
    Wrap,
)
from playground.text.layout import wrapped

NARROWEST = 40
"""Columns. Some build servers set `COLUMNS=0`, with which Rich prints nothing at all."""
PLAIN = 80
"""The width of a document in a file or a pipe."""
WIDEST = 140
"""The greatest width of a document on a terminal."""
INDENT = "  "
"""The indent of all lines below the title, and of each further depth."""

STYLES = {
    Tone.PLAIN: "",
    Tone.STRONG: "bold",
    Tone.DIM: "dim",
    Tone.GOOD: "green",
    Tone.WARNING: "yellow",
    Tone.BAD: "bold red",
    Tone.ACTION: "magenta",
}


class Report(Console):
    """A Rich console that escapes control characters, and never interprets `[red]` or `:fire:` in a string."""

    def __init__(self, stderr: bool = False) -> None:
        super().__init__(stderr=stderr, markup=False, emoji=False)
        if self.width < NARROWEST:
            self.width = NARROWEST

    def render(self, renderable: RenderableType, options: ConsoleOptions | None = None) -> Iterable[Segment]:
        """The segments of `renderable`, escaped after layout, so that no wrapper around the text can hide one."""
        for segment in super().render(renderable, options):
            yield segment if segment.control else segment._replace(text=visible_lines(segment.text))


def width_of_tables(console: Console | None = None) -> int:
    """Return the number of columns that an indented block may take, by default on standard output."""
    if console is None:
        console = Report()
    width = min(console.width, WIDEST) if console.is_terminal else PLAIN
    return width - len(INDENT)


def print_document(document: Document, console: Console) -> None:
    """Print a document."""
    for line in document_lines(document, console):
        console.print(line, soft_wrap=True)


def document_lines(document: Document, console: Console) -> Iterator[Text]:
    """Yield the lines that `print_document` prints: the title, and the blocks indented below it."""
    width = width_of_tables(console)
    up_to = Wrap.ON_SCREEN if console.is_terminal else Wrap.ALWAYS
    first, *rest_of_title = _paragraph(document.title, width, up_to)
    yield first
    for line in (*rest_of_title, *lines_of(document.blocks, width, up_to)):
        parts = [line]
        if console.is_terminal and not line.no_wrap and len(INDENT) + line.cell_len > console.width:
            parts = list(line.wrap(console, console.width - 3 * len(INDENT)))  # Wide characters, or a wide proof.
        for index, part in enumerate(parts):
            indented = Text.assemble(INDENT * (3 if index else 1), part)
            indented.rstrip()
            yield indented


def lines_of(blocks: Iterable[Block], width: int, up_to: Wrap = Wrap.NEVER) -> list[Text]:
    """Lay out blocks in `width` columns, breaking those whose `wrap` is at most `up_to`. A pane must break all."""
    lines: list[Text] = []
    is_gap_due = False
    for block in blocks:
        own = list(_rendered(block, width, up_to))
        if not own:
            continue
        is_spaced = isinstance(block, Section) and block.is_spaced
        if lines and (is_spaced or is_gap_due):
            lines.append(Text())
        lines += own
        is_gap_due = is_spaced
    return lines


def plain_lines(blocks: Iterable[Block], width: int) -> list[str]:
    """Lay out blocks as in a file, without colours."""
    return [line.plain.rstrip() for line in lines_of(blocks, width, Wrap.ALWAYS)]


def _rendered(block: Block, width: int, up_to: Wrap) -> Iterator[Text]:
    match block:
        case Section():
            yield from lines_of(block.blocks, width, up_to)
        case Paragraph():
            yield from _paragraph(block, width, up_to)
        case Bullets():
            yield from lines_of(block.items, width, up_to)
        case Legend():
            pass
        case Command():
            text = block.command and f"{block.label} {block.command}".lstrip()
            yield from _paragraph(Paragraph(text, block.tone, Wrap.NEVER, depth=block.depth), width, up_to)
        case Code():
            yield from (Text(INDENT * block.depth + line) for line in visible_lines(block.text).splitlines())
        case Table():
            lines = block.layout(block, width if block.wrap <= up_to else sys.maxsize) if block.rows else ()
            yield from (Text(visible_lines(line.text), STYLES[line.tone]) for line in lines)
        case Drawing():
            yield from block.paint(width) if block.paint else ()
        case _:
            assert_never(block)


def _paragraph(paragraph: Paragraph, width: int, up_to: Wrap) -> Iterator[Text]:
    indent = INDENT * paragraph.depth
    width = max(1, width - len(indent))
    text = visible_lines(paragraph.lead + paragraph.text)
    if not text:
        return
    lines = [text]
    if paragraph.wrap <= up_to:
        lines = wrapped(text, width, min(paragraph.hang, width // 2)) or [""]

    advice = visible_lines(paragraph.advice)
    if advice and len(f"{lines[-1]} {advice}") <= width:
        lines[-1] += f" {advice}"
    elif advice:
        lines += wrapped(INDENT + advice, width) if up_to is Wrap.NEVER else [INDENT + advice]

    style = STYLES[paragraph.tone]
    for index, line in enumerate(lines):
        is_unbroken = paragraph.wrap is Wrap.NEVER or bool(advice and line.endswith(advice))
        styled = Text(indent + line, "" if paragraph.lead else style, no_wrap=is_unbroken)
        if paragraph.lead and not index:
            styled.stylize(style, 0, len(indent + paragraph.lead))
        yield styled
