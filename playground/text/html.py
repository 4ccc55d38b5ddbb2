"""Renders a `Document` as a part of a page. Every text is escaped. The page has the styles of the classes."""

from collections.abc import Iterable, Iterator
from html import escape
from itertools import groupby
from typing import assert_never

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
)
from playground.text.svg import Svg

DRAWING_WIDTHS = {"wide": 120, "narrow": 40}
"""The columns of a drawing in characters, on a wide screen and on a phone. The styles show one of the two."""
SHORT_CELL = 16
"""A cell of at most so many characters is never broken."""


def as_html(document: Document) -> Svg:
    """Return the markup of a document."""
    title = tag("h1", document.title.whole, class_=document.title.tone)
    return Svg(f"{title}\n{blocks_as_html(document.blocks)}")


def blocks_as_html(blocks: Iterable[Block]) -> Svg:
    """Return the markup of some blocks."""
    return Svg("\n".join(part for block in blocks for part in _rendered(block)))


def tag(name: str, *children: str, **attributes: str) -> Svg:
    """Make an element. `class_` becomes `class` and `data_label` `data-label`, and an empty attribute is omitted."""
    head = name
    for key, value in attributes.items():
        if value:
            head += f' {key.rstrip("_").replace("_", "-")}="{escape(visible_lines(value))}"'
    content = (child if isinstance(child, Svg) else escape(visible_lines(child), quote=False) for child in children)
    return Svg(f"<{head}>{''.join(content)}</{name}>")


def _rendered(block: Block) -> Iterator[Svg]:
    match block:
        case Section():
            content = blocks_as_html(block.blocks)
            if content and block.is_folded:
                yield tag("details", tag("summary", block.heading), content)
            elif content:
                yield from (tag("h2", block.heading), content) if block.heading else [content]
        case Paragraph():
            yield from [_paragraph("p", block)] if block.whole else ()
        case Bullets():
            items = [_paragraph("li", item) for item in block.items if item.whole]
            yield from [tag("ul", *items)] if items else ()
        case Legend():
            yield from _rendered(Paragraph(block.text, Tone.DIM))
        case Command():
            if block.command:
                yield from _rendered(Legend(block.label))
                yield tag("pre", block.command, class_="copy")
        case Code():
            yield from [tag("pre", block.text)] if block.text else ()
        case Table():
            yield from [_table(block)] if block.rows else ()
        case Drawing():
            yield from _drawing(block)
        case _:
            assert_never(block)


def _paragraph(name: str, paragraph: Paragraph) -> Svg:
    depth = "detail" if paragraph.depth else ""
    if not paragraph.lead:
        return tag(name, paragraph.whole, class_=f"{paragraph.tone} {depth}".strip())
    lead = tag("b", paragraph.lead, class_=paragraph.tone)
    return tag(name, lead, paragraph.whole.removeprefix(paragraph.lead.rstrip()), class_=depth)


def _table(table: Table) -> Svg:
    """Each cell repeats its heading in an attribute, with which a phone shows a row as a list."""
    headings, *body = table.texts
    if table.has_notes:
        headings = headings[:-1]
    alignments = ["numeric" if index in table.numeric else "" for index in range(len(headings))]
    rows = [tag("tr", *(tag("th", text, class_=side) for text, side in zip(headings, alignments, strict=True)))]
    for row, tone in zip(body, table.tones or [Tone.PLAIN] * len(body), strict=True):
        cells = []
        for heading, side, text in zip(headings, alignments, row, strict=False):
            classes = f"{side} short" if len(text) <= SHORT_CELL else side
            cells.append(tag("td", text, class_=classes.strip(), data_label=heading))
        rows.append(tag("tr", *cells, class_=tone))
        if table.has_notes and row[-1]:
            rows.append(tag("tr", tag("td", row[-1], colspan=str(len(headings))), class_="note"))
    element = tag("table", Svg("\n".join(rows)), class_="many-columns" if len(headings) > 2 else "")
    return tag("div", element, class_="table")


def _drawing(drawing: Drawing) -> Iterator[Svg]:
    if drawing.markup:
        yield from _rendered(Legend(drawing.caption))
        yield tag("figure", drawing.markup())
    elif drawing.paint:
        for name, width in DRAWING_WIDTHS.items():
            spans = (span for line in drawing.paint(width) for span in _spans(line))
            yield tag("pre", *spans, class_=f"drawing {name}")


def _spans(line: Text) -> Iterator[str]:
    """Yield a line in pieces, whose classes are named after their styles in the terminal."""
    styles = [str(line.style)] * len(line)
    for start, end, style in line.spans:
        styles[start:end] = [str(style)] * (end - start)
    for style, characters in groupby(zip(styles, line.plain, strict=False), key=lambda pair: pair[0]):
        yield tag("span", "".join(character for _, character in characters), class_=style)
    yield "\n"
