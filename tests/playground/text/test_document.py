"""One document in three formats: each has all its texts, and none takes a text for markup."""

from html.parser import HTMLParser
from io import StringIO

import pytest
from markdown_it import MarkdownIt
from rich.cells import cell_len
from rich.console import Console
from rich.text import Text

from playground.text import layout
from playground.text.console import print_document
from playground.text.document import (
    Bullets,
    Code,
    Command,
    Document,
    Drawing,
    Legend,
    Paragraph,
    Section,
    Table,
    Wrap,
)
from playground.text.html import as_html
from playground.text.markdown import as_markdown

HOSTILE = '<i>*a*[red]&amp;"`'
LONG = " ".join(["word"] * 40)
BLOCKS = {
    "paragraph": Paragraph,
    "lead": lambda text: Paragraph(": more", lead=text),
    "advice": lambda text: Paragraph("Fact.", advice=text),
    "list": lambda text: Bullets([Paragraph("item"), Paragraph(text, depth=1)]),
    "command": lambda text: Command("repeat:", text),
    "code": Code,
    "cell": lambda text: Table([("a", "b", "c"), ("x", text, "y")], layout.grid),
    "heading of a column": lambda text: Table([("a", text, "c"), ("x", "1", "2")], layout.numbers),
    "pair": lambda text: Table([("a", "b"), ("x", text)], layout.pairs),
    "note": lambda text: Table([("a", "b", "c"), ("x", "y", text)], layout.with_notes, has_notes=True),
    "label of a block": lambda text: Table([("a", "b", "c"), ("1 s", text, "2")], layout.in_blocks),
    "drawing": lambda text: Drawing(lambda width: [Text(text, "red")]),
    "section": lambda text: Section("Heading", [Paragraph(text)], is_folded=True),
}


def printed(*blocks, width=None):
    """Print to a terminal of this width, or else to a pipe."""
    file = StringIO()
    console = Console(file=file, width=width or 80, force_terminal=bool(width), color_system=None)
    print_document(Document(Paragraph("Title"), blocks), console)
    return file.getvalue()


def visible_text(markup):
    parts = []
    parser = HTMLParser()
    parser.handle_data = parts.append
    parser.feed(markup)
    return "".join(parts)


def in_every_format(block):
    document = Document(Paragraph("Title"), [block])
    rendered_markdown = MarkdownIt("commonmark").enable("table").render(as_markdown([document]))
    return printed(block), visible_text(rendered_markdown), visible_text(as_html(document))


@pytest.mark.parametrize("kind", BLOCKS)
def test_every_format_shows_a_text_as_it_is(kind):
    assert all(HOSTILE in text for text in in_every_format(BLOCKS[kind](HOSTILE)))


@pytest.mark.parametrize("kind", [kind for kind in BLOCKS if kind != "drawing"])
def test_no_format_passes_on_a_control_character(kind):
    assert all("\x1b" not in text and "\\x1b" in text for text in in_every_format(BLOCKS[kind]("a\x1bb")))


def test_a_section_without_content_has_no_heading():
    empty = [
        Paragraph(""),
        Bullets([]),
        Legend(""),
        Command("repeat:", ""),
        Code(""),
        Table([], layout.grid),
        Drawing(),
    ]
    assert [text.split() for text in in_every_format(Section("Heading", empty))] == [["Title"]] * 3


def test_a_command_is_never_broken():
    assert LONG in printed(Command("repeat:", LONG), width=40)
    assert LONG in printed(Paragraph("Fact.", advice=LONG), width=40)


def test_a_line_for_grep_is_whole_in_a_pipe_and_fits_on_a_screen():
    block = Paragraph(LONG, wrap=Wrap.ON_SCREEN)
    assert LONG in printed(block)
    assert max(map(len, printed(block, width=40).splitlines())) <= 40


def test_columns_are_aligned_on_the_screen_whatever_the_width_of_their_characters():
    lines = layout.aligned([("日本語", "1"), ("abc", "100")], numeric=[1])
    assert {cell_len(line) for line in lines} == {len("123456  100")}
