"""Lays a sequence diagram out as lines of text. The screen adds colours, and files take the lines as they are."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from enum import Enum
from itertools import groupby
from typing import NamedTuple

from rich.cells import cell_len, chop_cells

from playground.debugger.sequence.rows import DeliveryStatus, Fold, Marks, Messages, Row, SequenceDiagram
from playground.debugger.sequence.wording import remark_on, seconds, words_of
from playground.debugger.why import DOWN, PAUSED

SENDS = "●"
DECIDES = "◆"
FAULT = "!"
SOLID = "─"
DASHED = "╌"
LIFELINES = {DOWN: "┆", PAUSED: "║"}
ENDS = {DeliveryStatus.LOST: "✕", DeliveryStatus.HELD_UP: "✕", DeliveryStatus.UNDER_WAY: "?"}
LEGEND = {
    FAULT: "action",
    SENDS: "sends",
    "✕": "lost",
    "?": "not arrived",
    DASHED: "sent earlier",
    DECIDES: "decides",
    LIFELINES[DOWN]: "down",
    LIFELINES[PAUSED]: "paused",
}
FEWEST_WORDS = 34
"""With fewer cells for the sentences, nodes share a column."""
ENOUGH_WORDS = 72
"""With more cells for the sentences, the columns move apart."""
WIDEST_GAP = 5
OTHERS = "others"


class Ink(Enum):
    """What a piece of a line is, for its colour."""

    FAINT = "faint"
    WORDS = "words"
    NODE = "node"
    NAME = "name"
    """The heading of a column."""
    DECISION = "decision"
    TROUBLE = "trouble"


class Span(NamedTuple):
    """A piece of a line. With the inks `NODE` and `NAME`, it has the colour of `node`."""

    text: str
    ink: Ink = Ink.FAINT
    node: str = ""


Line = list[Span]


class Column(NamedTuple):
    """A lifeline, for one node or for several."""

    name: str
    nodes: tuple[str, ...]


class Layout:
    """Times, then lifelines, then sentences, within `width` cells. Without `columns`, each node has one if they fit."""

    has_times = True

    def __init__(self, diagram: SequenceDiagram, width: int, columns: Sequence[Column] = ()) -> None:
        self.diagram = diagram
        self.width = width
        self._margin = len(seconds(diagram.stretch.until)) + 1 if self.has_times else 0
        self.columns = list(columns) or _fitting_columns(diagram, width - self._margin - min(FEWEST_WORDS, width // 2))
        self._column_of = {node: column for column in self.columns for node in column.nodes}
        self._places: dict[Column, int] = {}
        self._span = self._place_columns()
        """The cells between the margin and the sentences."""

    def _place_columns(self) -> int:
        spare = self.width - self._margin - _cells(self.columns) - ENOUGH_WORDS
        gap = max(2 if len(self.columns) <= 6 else 1, min(WIDEST_GAP, spare // max(1, len(self.columns))))
        x = 0
        for column in self.columns:
            self._places[column] = x + (len(column.name) - 1) // 2
            x += len(column.name) + gap
        return max(0, x - gap + 1)

    def heading(self) -> Line:
        """The names of the columns."""
        line = [Span(" " * self._margin)]
        x = 0
        for column, place in self._places.items():
            start = place - (len(column.name) - 1) // 2
            line += [Span(" " * (start - x)), Span(column.name, Ink.NAME, column.name)]
            x = start + len(column.name)
        return line

    def lines(self, row: Row) -> list[Line]:
        """The lines of one row. Its signs are in the first."""
        time = "" if isinstance(row, Fold) else seconds(row.at)
        first, *further = wrapped(self._sentence(row), self.width - self._margin - self._span)
        lines = [[Span(f"{time} ".rjust(self._margin)), *self._signs(row), *first]]
        lines += [[Span(" " * self._margin), *self._lifelines(row.at), *spans] for spans in further]
        return lines

    def blocks(self, most: int | None = None) -> list[list[Line]]:
        """The lines of each row, or of the `most` newest."""
        rows = self.diagram.rows
        return [self.lines(row) for row in (rows[-most:] if most else rows)]

    def blank_line(self) -> Line:
        """The lifelines as they go on below the last row."""
        return [Span(" " * self._margin), *self._lifelines(self.diagram.stretch.until)]

    def text(self) -> str:
        """The whole diagram without colours."""
        lines = (self.heading(), *(line for block in self.blocks() for line in block))
        return "\n".join("".join(span.text for span in line).rstrip() for line in lines)

    def sentences(self) -> Iterator[str]:
        """Each row in words alone, for a screen reader."""
        for row in self.diagram.rows:
            if not isinstance(row, Messages):
                lacks_subject = isinstance(row, Marks) and row.words
                yield f"{self._named(row.nodes)}: {words_of(row)}" if lacks_subject else words_of(row)
                continue
            for fate in dict.fromkeys(arrow.fate for arrow in row.arrows):
                arrows = [arrow for arrow in row.arrows if arrow.fate is fate]
                sources = self._named(arrow.source for arrow in arrows)
                targets = self._named(arrow.target for arrow in arrows)
                yield f"{sources} to {targets}: {words_of(row)} {remark_on(arrows, has_times=False)}".strip()

    def _named(self, nodes: Iterable[str]) -> str:
        return ", ".join(dict.fromkeys(self._column_of[node].name for node in nodes))

    def legend(self, rows: Sequence[Row]) -> str:
        """What the signs in these rows mean."""
        signs = {span.text for row in rows for span in self._signs(row)}
        return "  ".join(f"{sign} {meaning}" for sign, meaning in LEGEND.items() if sign in signs)

    def _sentence(self, row: Row) -> Line:
        if not isinstance(row, Messages):
            return [Span(words_of(row), _ink_of(row))]
        speakers = list(dict.fromkeys(arrow.source for arrow in row.arrows))
        line = [Span(f"{sender}, ", Ink.NODE, sender) for sender in speakers[:-1]]
        line.append(Span(speakers[-1], Ink.NODE, speakers[-1]))
        if any(self._column_of[arrow.target].name == OTHERS for arrow in row.arrows):
            targets = (arrow.target + ENDS.get(arrow.fate, "") for arrow in row.arrows)
            line.append(Span(f" to {', '.join(dict.fromkeys(targets))}"))
        return [*line, Span(": "), *self._speech(row)]

    def _speech(self, row: Messages) -> Line:
        remark = remark_on(row.arrows, self.has_times)
        return [Span(words_of(row), Ink.WORDS), *([Span(f" {remark}")] if remark else [])]

    def _lifelines(self, at: int) -> Line:
        """A span for each cell."""
        cells = [Span(" ")] * self._span
        for column, place in self._places.items():
            states = {self._state(node, at) for node in column.nodes}
            sign = LIFELINES.get(states.pop()) if len(states) == 1 else None
            cells[place] = Span(sign, Ink.TROUBLE) if sign else Span("│")
        return cells

    def _state(self, node: str, at: int) -> str:
        return ["", *(state for since, _, state in self.diagram.stretch.bands(node) if since <= at)][-1]

    def _place(self, node: str) -> int:
        return self._places[self._column_of[node]]

    def _signs(self, row: Row) -> Line:
        cells = self._lifelines(row.at)
        if isinstance(row, Marks):
            for node in filter(self._column_of.__contains__, row.nodes):
                cells[self._place(node)] = Span(DECIDES if row.point.turn else FAULT, _ink_of(row))
        elif isinstance(row, Messages):
            self._draw_arrows(row, cells)
        return cells

    def _draw_arrows(self, row: Messages, cells: Line) -> None:
        places = [self._place(node) for node in row.nodes]
        speaker = self._column_of[row.arrows[0].source].name
        for x in range(min(places), max(places)):
            cells[x] = Span(DASHED if row.is_dashed else SOLID, Ink.NODE, speaker)
        for arrow in sorted(row.arrows, key=lambda arrow: arrow.fate is DeliveryStatus.ARRIVED):
            source = self._place(arrow.source)
            target = self._place(arrow.target)
            head = Span("►" if source < target else "◄", Ink.NODE, speaker)
            cells[target] = Span(ENDS[arrow.fate], Ink.TROUBLE) if arrow.fate in ENDS else head
        sources = [self._place(arrow.source) for arrow in row.arrows]
        if min(sources) < target < max(sources) and row.arrows[0].fate is DeliveryStatus.ARRIVED:
            cells[target - 1 : target + 2] = [Span("►", Ink.NODE, speaker), Span("│"), Span("◄", Ink.NODE, speaker)]
        for arrow in row.arrows:
            cells[self._place(arrow.source)] = Span(SENDS, Ink.NODE, self._column_of[arrow.source].name)


def _ink_of(row: Marks | Fold) -> Ink:
    if isinstance(row, Fold):
        return Ink.FAINT
    if row.marks[0].is_remark:
        return Ink.WORDS
    return Ink.DECISION if row.point.turn else Ink.TROUBLE


def _cells(columns: Sequence[Column]) -> int:
    return sum(len(column.name) + 1 for column in columns)


def _fitting_columns(diagram: SequenceDiagram, room: int) -> list[Column]:
    """A column for each node that takes part. If that is too wide, the nodes that do least share the last."""
    nodes = diagram.nodes
    columns = [Column(node, (node,)) for node in nodes]
    if _cells(columns) <= room:
        return columns
    parts = Counter(node for row in diagram.rows for node in row.nodes)
    struck = {fault.node for fault in diagram.stretch.graph.faults}
    for node in sorted(nodes, key=lambda node: (node in struck, parts[node], -nodes.index(node))):
        if _cells(columns) + len(OTHERS) >= room:
            columns.remove(Column(node, (node,)))
    return [*columns, Column(OTHERS, tuple(node for node in nodes if Column(node, (node,)) not in columns))]


def wrapped(sentence: Line, width: int) -> list[Line]:
    """The sentence in lines of at most `width` cells."""
    width = max(2, width)
    lines: list[Line] = [[]]
    used = 0
    for word in _words(sentence, width):
        if used and used + cell_len(word.text.rstrip()) > width:
            lines.append([])
            used = 0
        if used or word.text.strip():
            lines[-1].append(word)
            used += cell_len(word.text)
    return lines


def _words(sentence: Line, longest: int) -> Iterator[Span]:
    """Each with the spaces behind it. A number keeps its unit."""
    for span in sentence:
        for word in re.findall(r"\d+ m?s\b\S*\s*|\S+\s*|\s+", span.text):
            yield from (span._replace(text=chunk) for chunk in chop_cells(word, longest))


def joined(line: Line) -> Line:
    """The line with one span for each run of one colour."""
    runs = groupby(line, key=lambda span: (span.ink, span.node))
    return [Span("".join(span.text for span in spans), *style) for style, spans in runs]
