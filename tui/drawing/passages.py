"""Sets the passages of a lesson in lines of a given width. Everything wraps, so nothing is cut off."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import lru_cache
from io import StringIO
from itertools import groupby
from typing import ClassVar, NamedTuple

from rich.console import Console, ConsoleOptions, RenderableType, RenderResult
from rich.markdown import CodeBlock, Heading, Markdown, MarkdownElement, TableElement
from rich.segment import Segment
from rich.style import Style
from rich.table import Table
from rich.text import Text
from rich.theme import Theme
from textual.strip import Strip

from playground.io import visible_lines
from playground.teaching.lessons import Passage, split_at_code
from tui.drawing.glyphs import in_ascii

BOXES = {"met": "✓", "unmet": " "}
"""What the box before a condition of a goal holds."""
BREAK = "\x1f"
"""Rich breaks lines at white space only, and Chinese has none. This is white space without width."""
BREAKS = re.compile(r"(?<=[\u4e00-\u9fff，。、；：？！）”》])(?=[\u4e00-\u9fff（“《A-Za-z0-9`])")
SHAPES = re.compile(r"[\u2022\u2190-\u27bf]")
"""What `--glyphs ascii` replaces. Letters stay."""


class Inks(NamedTuple):
    """Colours as Rich reads them, and whether only ASCII shapes may be used."""

    accent: str
    code: str
    good: str
    bad: str
    muted: str
    is_ascii: bool = False


NO_INKS = Inks("default", "default", "default", "default", "default")
"""For counting rows."""

SIDE_BY_SIDE = {"option": "option", "chosen": "option", "value": "value"}
"""Neighbours with the same word here may share a row."""
GUTTER = 4
MOST_BRACKETS = 5_000
"""A passage with more is shown as it is written, since the search for its links would take many seconds."""


class _Heading(Heading):
    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        yield Text(self.text.plain, "heading")


class _Code(CodeBlock):
    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        yield Text(self.text.plain.rstrip(), "markdown.code")


class _Table(TableElement):
    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        for table in super().__rich_console__(console, options):
            if isinstance(table, Table):
                table.show_edge = table.pad_edge = False
                for column in table.columns:
                    column.overflow = "fold"
            yield table


class _Prose(Markdown):
    """Without the margins and boxes that a narrow column has no room for."""

    elements: ClassVar[dict[str, type[MarkdownElement]]] = Markdown.elements | {
        "heading_open": _Heading,
        "fence": _Code,
        "code_block": _Code,
        "table_open": _Table,
    }


def caption_lines(passages: Iterable[Passage], width: int, inks: Inks = NO_INKS, is_airy: bool = False) -> list[Strip]:
    """Set a caption with short options or values side by side. If it `is_airy`, an empty row precedes those."""
    lines: list[Strip] = []
    for kind, neighbours in groupby(passages, lambda passage: SIDE_BY_SIDE.get(passage.tone)):
        if kind and is_airy and lines:
            lines.append(Strip([]))
        own = [_with_button(passage, typeset(passage, width, inks)) for passage in neighbours]
        lines += _side_by_side(own, width) if kind else [line for block in own for line in block]
    return lines


def _with_button(passage: Passage, lines: Sequence[Strip]) -> Sequence[Strip]:
    """A click on an option bets on it."""
    if passage.tone not in ("option", "chosen") or not passage.label.isdigit():
        return lines
    return [line.apply_style(Style(meta={"action": f"answer('{passage.label}')"})) for line in lines]


def _side_by_side(items: Sequence[Sequence[Strip]], width: int) -> list[Strip]:
    """All in one row if they fit, or else in pairs, or else below each other."""
    lines = [line for block in items for line in block]
    if len(lines) > len(items):
        return lines
    for count in (len(lines), 2):
        widths = [max((line.cell_length for line in lines[at::count]), default=0) + GUTTER for at in range(count)]
        if sum(widths) - GUTTER <= width:
            rows = (lines[first : first + count] for first in range(0, len(lines), count))
            return [Strip.join(map(Strip.adjust_cell_length, row, widths, strict=False)) for row in rows]
    return lines


@lru_cache(maxsize=256)
def typeset(passage: Passage, width: int, inks: Inks) -> tuple[Strip, ...]:
    console = _console(inks)
    text = BREAKS.sub(BREAK, visible_lines(passage.text))
    if passage.tone == "prose" and text.count("[") <= MOST_BRACKETS:
        parts: list[tuple[Text, RenderableType]] = [(Text(), _Prose(text, hyperlinks=False))]
    elif passage.tone == "code":
        parts = [(Text("> ", inks.muted), Text(line, inks.code)) for line in text.splitlines()]
    else:
        parts = [_sentence(passage, text, inks)]
    lines = []
    for margin, content in parts:
        options = console.options.update(width=max(2, width - margin.cell_len))
        for number, line in enumerate(console.render_lines(content, options, pad=False)):
            left = (
                Segment(" " * margin.cell_len)
                if number
                else Segment(margin.plain, console.get_style(margin.style or "none"))
            )
            lines.append(Strip([left, *(_printable(segment, inks) for segment in line)]))
    return tuple(lines)


def _sentence(passage: Passage, text: str, inks: Inks) -> tuple[Text, Text]:
    """What stands in the margin, and the rest."""
    content = Text(style={"muted": inks.muted, "chosen": "bold"}.get(passage.tone, ""))
    ink = {"good": inks.good, "bad": inks.bad, "plain": "", "value": inks.code}.get(passage.tone, inks.accent)
    if passage.tone in BOXES:
        passage = passage._replace(label=BOXES[passage.tone])
        if passage.tone == "met":
            ink = inks.good
    is_listed = len(passage.label) == 1
    if passage.label and not is_listed:
        content.append(f"{passage.label} ", f"bold {ink}")
    for place, part in enumerate(split_at_code(text, passage.is_literal)):
        content.append(part, inks.code if place % 2 else "")
    margin = f"[{passage.label}] " if passage.tone in ("chosen", *BOXES) else f" {passage.label}  "
    return Text(margin if is_listed else "", f"bold {ink}"), content


def _printable(segment: Segment, inks: Inks) -> Segment:
    text = segment.text.replace(BREAK, "")
    return Segment(SHAPES.sub(lambda found: in_ascii(found[0]), text) if inks.is_ascii else text, segment.style)


@lru_cache(maxsize=4)
def _console(inks: Inks) -> Console:
    styles = {"heading": f"bold {inks.code}", "markdown.code": inks.code, "markdown.table.header": "bold"}
    styles["markdown.em"] = styles["markdown.emph"] = f"bold {inks.accent}"  # Rich has renamed it.
    quiet = ("item.bullet", "item.number", "block_quote", "table.border", "link", "link_url")
    return Console(file=StringIO(), theme=Theme(styles | {f"markdown.{element}": inks.muted for element in quiet}))
