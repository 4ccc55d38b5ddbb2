"""Formats text for people: phrases, values, and documents for the terminal, Markdown and HTML.

`phrases` has names, counts and times as parts of sentences, and `values` formats any Python value. A report is a
`document`, which `console`, `markdown` and `html` render. `layout` pads and wraps plain text, `pages` fills in
templates, and `svg` draws. All of them escape text that comes from outside.

Nothing here knows about clusters.
"""

# mypy: implicit-reexport
lazy from .console import (
    INDENT,
    PLAIN,
    WIDEST,
    Report,
    document_lines,
    lines_of,
    plain_lines,
    print_document,
    width_of_tables,
)
lazy from .document import (
    Block,
    Bullets,
    Cell,
    Code,
    Command,
    Document,
    Drawing,
    Legend,
    Paragraph,
    Row,
    Section,
    Table,
    Tone,
    Wrap,
    bullets,
)
lazy from .html import as_html, blocks_as_html, tag
lazy from .layout import abreast, aligned, grid, in_blocks, numbers, pairs, table_lines, two_texts, with_notes, wrapped
lazy from .markdown import as_markdown, escaped, escaped_around_code, fenced
lazy from .pages import render, source
lazy from .phrases import (
    MOST_NAMES,
    are_needed,
    as_sentence,
    at_least,
    capitalized,
    fitted,
    in_tenths,
    lasting,
    listed,
    they,
    with_capital_article,
)
lazy from .svg import Svg, element, picture
lazy from .values import (
    difference,
    disagreement,
    field_words,
    fields_of,
    format_value,
    join_with_and,
    json_text,
    outline,
    spaced,
    stated_fields,
)
