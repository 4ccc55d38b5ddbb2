"""Lays out sentences and tables as lines of plain text. All padding of columns is done here.

`grid`, `pairs`, `abreast`, `numbers`, `with_notes`, `two_texts` and `in_blocks` are the choices for `Table.layout`.
"""

import re
from collections.abc import Collection, Iterator, Sequence
from itertools import zip_longest
from textwrap import wrap

from rich.cells import cell_len

from playground.text.document import Cell, Paragraph, Row, Table, Tone

GAP = "  "
GUTTER = "    "
NARROWEST = 20
"""The columns that a sentence gets, however narrow the terminal is."""
NARROWEST_TEXT = 16
"""The same for each of two sentences side by side."""
MIN_LABEL_WIDTH = 12
"""With less room than this, the label of a block of rows gets a line of its own."""
GLUE = "\N{NO-BREAK SPACE}"
"""Stands in for a space at which a cell must not be wrapped."""
NARROW_LABEL = 15
"""The width at which labels are wrapped, if that keeps all services in one table."""
LAYOUTS = (("   ", 40), ("  ", 40), ("  ", 25), ("  ", 22), ("  ", 18), ("  ", 11), ("│", 11))
"""The layouts to try, from roomy to tight: what separates two cells, and the width at which a cell is wrapped."""

_UNBREAKABLE_SPACE = re.compile(r"(?<=≥) | (?=m?s\b|req/s|~|of \d+\b|failed|pending)|(?<=\d of) ")
"""A space within a phrase such as `≥ 2 s`, `30 ms`, `3 of 5` or `4 failed`, or before a `~`."""


def wrapped(sentence: str, width: int, hang: int = len(GAP)) -> list[str]:
    """Break a sentence, with a hanging indent of `hang` columns. A time stays with its unit and its bound."""
    glued = re.sub(r"(?<=\d) (?=m?s\b)|(?<=[≥≤]) ", GLUE, sentence)
    lines = wrap(glued, width, subsequent_indent=" " * hang, break_on_hyphens=False)
    return [line.replace(GLUE, " ") for line in lines]


def aligned(rows: Sequence[Sequence[str]], gap: str = GAP, numeric: Collection[int] = ()) -> list[str]:
    """Return a line for each row, with its cells in columns. Those whose index is `numeric` are aligned right."""
    return [line.rstrip() for line in _padded(rows, gap, numeric)]


def _padded(rows: Sequence[Sequence[str]], gap: str = GAP, numeric: Collection[int] = ()) -> list[str]:
    """Like `aligned`, but all lines have the same width."""
    widths = [max(map(cell_len, column)) for column in zip(*rows, strict=True)]
    lines = []
    for row in rows:
        cells = []
        for index, cell in enumerate(row):
            padding = " " * (widths[index] - cell_len(cell))
            cells.append(padding + cell if index in numeric else cell + padding)
        lines.append(gap.join(cells))
    return lines


# ---------------------------------------------------------------- the layouts of a table


def grid(table: Table, width: int) -> list[Paragraph]:
    """Wrap the cells as needed, like `table_lines`."""
    return _under_headings(table_lines(table.rows, width))


def numbers(table: Table, width: int) -> list[Paragraph]:
    """Keep each row on one line if at all possible."""
    for gap in (GAP, " "):
        lines = aligned(table.texts, gap, table.numeric)
        if max(map(cell_len, lines)) <= width:
            return _under_headings(lines)
    return grid(table, width)


def pairs(table: Table, width: int) -> Iterator[Paragraph]:
    """Print two columns without their headings. The second can use the rest of the width."""
    _, *rows = table.texts
    labels = _padded([(label, "") for label, _ in rows], GAP if table.numeric else GUTTER, table.numeric)
    tones = table.tones or [Tone.PLAIN] * len(rows)
    for label, (_, text), tone in zip(labels, rows, tones, strict=True):
        lines = wrapped(text, max(NARROWEST, width - len(label)))
        for start, line in zip_longest([label], lines, fillvalue=""):
            yield Paragraph(start.ljust(len(label)) + line, tone)


def abreast(table: Table, width: int) -> list[Paragraph]:
    """Print two columns without their headings, with the lower half beside the upper half if there is room."""
    _, *rows = table.rows
    half = len(rows) // 2
    while not rows[half][0]:  # A row without a label continues the one above.
        half -= 1
    right = table_lines(rows[half:], width)
    room = width - len(GUTTER) - max(map(len, right))
    left = table_lines(rows[:half], room)
    if max(map(len, left)) > room:
        return list(map(Paragraph, table_lines(rows, width)))
    return list(map(Paragraph, aligned(list(zip_longest(left, right, fillvalue="")), GUTTER)))


def with_notes(table: Table, width: int) -> Iterator[Paragraph]:
    """Print the last column below each row. The column before it joins that note where it does not fit."""
    headings, *rows = table.texts
    heading, *lines = _padded([row[:-2] for row in (headings, *rows)], numeric=table.numeric)
    if len(heading + GAP + headings[-2]) <= width:
        heading += GAP + headings[-2]
    yield from (Paragraph(line, Tone.STRONG) for line in wrap(heading, width))
    for line, (*_, last, note) in zip(lines, rows, strict=True):
        if len(line + GAP + last) <= width:
            yield Paragraph(line + GAP + last)
        else:
            yield from map(Paragraph, wrap(line, width))
            note = f"{headings[-2].capitalize()}: {last}. {note}".rstrip()
        yield from (Paragraph(GAP + part, Tone.DIM) for part in wrapped(note, max(NARROWEST, width - len(GAP)), 0))


def two_texts(table: Table, width: int) -> list[Paragraph]:
    """Let the two columns before the last share the room that the others leave, so that the fewest lines wrap."""
    rows = table.texts
    *others, left, right, last = (max(map(len, column)) for column in zip(*rows, strict=True))
    room = max(2 * NARROWEST_TEXT, width - sum(others) - last - len(GAP) * (len(rows[0]) - 1))

    def laid_out(split: int) -> list[str]:
        widths = (*others, split, min(right, room - split), last)
        lines: list[list[str]] = []
        for row in rows:
            parts = zip_longest(*map(wrapped, row, widths, strict=True), fillvalue="")
            lines += (list(map(str.ljust, line, widths, strict=True)) for line in parts)
        return aligned(lines)

    splits = range(min(left, room - NARROWEST_TEXT), min(left, NARROWEST_TEXT) - 1, -1)
    return _under_headings(min(map(laid_out, splits), key=len))


def in_blocks(table: Table, width: int, optional: Sequence[str] = ()) -> list[Paragraph]:
    """Print blocks of rows, of which the first has a time and a label, and the others leave those two cells empty.

    The label is wrapped beside its rows. The `optional` columns are dropped in turn until there is room for it.
    """
    rows = table.texts
    time_width = max(len(row[0]) for row in rows)
    margin = time_width + len(GAP)
    wanted_width = max(len(row[1]) for row in rows)
    starts = [index for index, row in enumerate(rows) if row[0] or row[1]]
    blocks = list(zip(starts, [*starts[1:], len(rows)], strict=True))

    for count in range(len(optional) + 1):
        kept = [index for index, heading in enumerate(rows[0]) if index > 1 and heading not in optional[:count]]
        numeric = [place for place, index in enumerate(kept) if index in table.numeric]
        cells = _padded([[row[index] for index in kept] for row in rows], numeric=numeric)
        label_width = min(wanted_width, width - margin - len(GAP) - len(cells[0]))
        if label_width >= min(wanted_width, MIN_LABEL_WIDTH):
            beside: list[tuple[str, str, str]] = []
            for start, end in blocks:
                labels = wrap(rows[start][1], label_width, break_on_hyphens=False)
                labels = [label.ljust(label_width) for label in labels]
                beside += zip_longest(rows[start][:1], labels, cells[start:end], fillvalue="")
            return _under_headings(aligned(beside, numeric=[0]))

    indent = " " * max(0, min(margin, width - len(cells[0])))
    lines = [indent + cells[0]]
    for start, end in blocks[1:]:
        lines += wrap(GAP.join(rows[start][:2]), width, subsequent_indent=" " * margin, break_on_hyphens=False)
        lines += [indent + text for text in cells[start:end]]
    return _under_headings(lines)


def _under_headings(lines: Sequence[str]) -> list[Paragraph]:
    return [Paragraph(lines[0], Tone.STRONG), *map(Paragraph, lines[1:])]


# ---------------------------------------------------------------- cells that wrap


def table_lines(rows: Sequence[Row], width: int) -> list[str]:
    """Lay out the rows in `width` columns, as roomily as fits. If nothing fits, half of the services continue below."""
    column_count = len(rows[0])
    can_be_split = column_count > 2  # The labels, and more than one service.
    for separator, cell_width in LAYOUTS:
        lines = _lay_out(rows, separator, cell_width)
        if max(map(len, lines)) <= width or not can_be_split:
            return lines

    narrow_rows = [(_wrap_label(label), *cells) for label, *cells in rows]
    lines = _lay_out(narrow_rows, *LAYOUTS[-1])
    if max(map(len, lines)) <= width:
        return lines

    split_at = column_count // 2 + 1
    upper_table = [row[:split_at] for row in rows]
    lower_table = [(row[0], *row[split_at:]) for row in rows]
    return table_lines(upper_table, width) + table_lines(lower_table, width)


def _lay_out(rows: Sequence[Row], separator: str, cell_width: int) -> list[str]:
    """Wrap each cell at `cell_width`, and pad the columns to equal width."""
    lines: list[tuple[str, ...]] = []
    for row in rows:
        lines += _wrap_row(row, cell_width)
    return aligned([texts for texts in lines if any(texts)], separator)


def _parts(cell: Cell) -> tuple[str, ...]:
    return (cell,) if isinstance(cell, str) else cell


def _wrap_label(label: Cell) -> Cell:
    return tuple(line for part in _parts(label) for line in wrap(part, NARROW_LABEL, break_long_words=False) or [""])


def _wrap_row(row: Row, cell_width: int) -> Iterator[tuple[str, ...]]:
    """Turn one row into as many lines as its tallest cell needs. The label is not wrapped."""
    label, *cells = row
    wrapped_cells = [_wrap_cell(_parts(cell), cell_width) for cell in cells]
    return zip_longest(_parts(label), *wrapped_cells, fillvalue="")


def _wrap_cell(cell: Sequence[str], width: int) -> list[str]:
    """Break a cell between its parts, and within a part only if that is not enough."""
    lines: list[str] = []
    for part in cell:
        if lines and len(f"{lines[-1]}, {part}") <= width:
            lines[-1] += f", {part}"
        else:
            lines += _wrap_part(part, width)
    return lines


def _wrap_part(part: str, width: int) -> Iterator[str]:
    """Break a text after its slashes, then between words, then within a name. A number stays with its unit."""
    glued = _UNBREAKABLE_SPACE.sub(GLUE, part)
    pieces = [glued]
    if len(glued) > width:
        pieces = re.split(r"(?<=/)(?!s\b)", glued)

    for piece in pieces:
        for line in wrap(piece, width, break_long_words=False):
            for short_line in _wrap_name(line, width):
                yield short_line.replace(GLUE, " ")


def _wrap_name(word: str, width: int) -> list[str]:
    """Break a word that is too long for a cell, such as a setting with its value, after `_` or `=`."""
    lines = [""]
    for piece in re.split(r"(?<=[_=])", word):
        if lines[-1] and len(lines[-1] + piece) > width:
            lines.append("")
        lines[-1] += piece
    return lines
