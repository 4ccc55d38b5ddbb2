"""The layout for logical time: sending and receiving are separate events, each with a letter and a clock.

The clocks count only the events that are drawn, so that a reader can work them out (Lamport 1978, Mattern 1989).
"""

from collections.abc import Iterator, Sequence
from string import ascii_uppercase
from typing import NamedTuple

from rich.text import Text

from playground.debugger.sequence.layout import ENDS, SENDS, SOLID, Column, Ink, Line, Span
from playground.debugger.sequence.rows import Arrow, DeliveryStatus, Messages, SequenceDiagram
from playground.debugger.sequence.spread import SpreadLayout, write
from playground.debugger.sequence.wording import words_of
from playground.debugger.why import Flight, Point

CLOCKS = ("none", "wall", "lamport", "vector")
LANES = 3
"""So many messages can go down side by side on their way to one column."""


class Event(NamedTuple):
    """One end of an arrow."""

    point: Point
    is_sending: bool
    arrow: Arrow
    words: str


class EventLayout(SpreadLayout):
    """A message goes sideways where it is sent, and then down to where it arrives. Marks are left out."""

    def __init__(self, diagram: SequenceDiagram, width: int, columns: Sequence[Column], clocks: str) -> None:
        super().__init__(diagram, width, columns)
        self._events = sorted(_events_in(diagram), key=lambda event: (event.point.number, event.is_sending))
        self._labels = [f"{_letter(number)} {clock}".strip() for number, clock in enumerate(self._clocks(clocks))]

    def _clocks(self, kind: str) -> Iterator[str]:
        zero = 0, [0] * len(self.columns)
        latest: dict[Column, tuple[int, list[int]]] = {}
        carried: dict[Flight, tuple[int, list[int]]] = {}
        for event in self._events:
            column = self._column_of[event.point.node]
            own_count, own_vector = latest.get(column, zero)
            their_count, their_vector = zero if event.is_sending else carried[event.arrow.flight]
            count = max(own_count, their_count) + 1
            vector = [max(pair) for pair in zip(own_vector, their_vector, strict=True)]
            vector[self.columns.index(column)] += 1
            latest[column] = count, vector
            if event.is_sending:
                carried[event.arrow.flight] = count, vector
            wall = f"at {sum(event.point.clock) // 1000} ms"
            yield {"none": "", "wall": wall, "lamport": f"= {count}", "vector": str(vector).replace(" ", "")}[kind]

    def blocks(self, most: int | None = None) -> list[list[Line]]:
        lanes: dict[Flight, int] = {}
        """Where the messages go down that are under way."""
        blocks = []
        for event, label in zip(self._events, self._labels, strict=True):
            cells = self._lifelines(event.point.at)
            for flight, x in lanes.items():
                cells[x] = Span("│", Ink.NODE, self._column_of[flight.sender.node].name)
            self._draw_event(event, label, lanes, cells)
            blocks.append([cells])
        return blocks[-most:] if most else blocks

    def _draw_event(self, event: Event, label: str, lanes: dict[Flight, int], cells: Line) -> None:
        arrow = event.arrow
        here = self._place(event.point.node)
        target = self._place(arrow.target)
        way = 1 if self._place(arrow.source) < target else -1
        speaker = self._column_of[arrow.source].name
        near = [target - way * (3 + number) for number in range(LANES)]
        lane = lanes.pop(arrow.flight, next((x for x in near if x not in lanes.values()), near[0]))
        left, right = sorted((here, lane))
        write(cells, left, [Span(SOLID * (right - left), Ink.NODE, speaker)])
        if not event.is_sending:
            write(cells, lane, [Span("╰" if way > 0 else "╯", Ink.NODE, speaker)])
            write(cells, here - way, [Span("►" if way > 0 else "◄", Ink.NODE, speaker)])
        elif arrow.fate is DeliveryStatus.LOST:
            write(cells, lane, [Span(ENDS[DeliveryStatus.LOST], Ink.TROUBLE)])
        else:
            write(cells, lane, [Span("╮" if way > 0 else "╭", Ink.NODE, speaker)])
            if 0 <= lane < len(cells):
                lanes[arrow.flight] = lane
        if event.is_sending:
            words = Text(event.words)
            words.truncate(max(1, right - left - 4), overflow="ellipsis")
            write(cells, (left + right - 1 - words.cell_len) // 2, [Span(f" {words} ", Ink.WORDS)])
        cells[here] = Span(SENDS, Ink.DECISION)
        write(cells, here + 2 if lane < here else here - 1 - len(label), [Span(label, Ink.DECISION)])

    def sentences(self) -> Iterator[str]:
        for event, label in zip(self._events, self._labels, strict=True):
            source = self._named([event.arrow.source])
            target = self._named([event.arrow.target])
            what = f"{source} sends to {target}" if event.is_sending else f"{target} receives from {source}"
            yield f"{label}: {what}: {event.words}"


def _events_in(diagram: SequenceDiagram) -> Iterator[Event]:
    for row in diagram.rows:
        for arrow in row.arrows if isinstance(row, Messages) else ():
            if not arrow.is_duplicate:
                yield Event(arrow.flight.sender, True, arrow, words_of(row))
            if arrow.arrival is not None:
                yield Event(arrow.arrival, False, arrow, words_of(row))


def _letter(number: int) -> str:
    """A to Z, then A1 to Z1, and so on."""
    lap, place = divmod(number, len(ascii_uppercase))
    return f"{ascii_uppercase[place]}{lap or ''}"
