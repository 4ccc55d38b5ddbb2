"""Puts messages and marks into rows, without misstating an order.

A level arrow can be true to only one of its ends. It stands where it arrives, so each column has its node's arrivals
and decisions in their real order. Where that puts the sending too late, the arrow's `Order` says so.
"""

import math
from collections.abc import Hashable, Iterator

from playground.debugger.sequence.rows import (
    Arrow,
    Choice,
    DeliveryStatus,
    Fold,
    Mark,
    Marks,
    Messages,
    Order,
    Row,
    SequenceDiagram,
    Stretch,
    phrase_of,
)
from playground.debugger.sequence.wording import action_words
from playground.debugger.why import PAUSED, Flight, Point, trigger_words
from playground.io import visible

TOGETHER = 20_000
"""What shares a row has happened within this time (us)."""
PAUSE = 100_000
"""A gap of this length between two rows gets a fold (us)."""


def arrows_in(stretch: Stretch) -> Iterator[Arrow]:
    """An arrow for each arrival, and for each message that has not arrived. What a node sends to itself has none."""
    for point in stretch.graph.between(stretch.since, stretch.until):
        flight = point.received
        if flight is not None and flight.sender.node != flight.target and stretch.shows(flight):
            yield Arrow(flight, point.at, DeliveryStatus.ARRIVED, point)
    for flight in stretch.graph.flights.values():
        has_arrived = flight.receiver is not None and flight.receiver.at <= stretch.until
        if not has_arrived and flight.sender.node != flight.target:
            arrow = _missing(flight, stretch.until)
            if stretch.since <= arrow.at <= stretch.until and stretch.shows(flight):
                yield arrow


def _missing(flight: Flight, until: int) -> Arrow:
    if flight.loss and flight.lost_at <= until:
        return Arrow(flight, flight.lost_at, DeliveryStatus.LOST)
    if flight.setbacks and flight.setbacks[0] <= until:
        return Arrow(flight, flight.setbacks[0], DeliveryStatus.HELD_UP)
    return Arrow(flight, flight.at, DeliveryStatus.UNDER_WAY)


def actions_in(stretch: Stretch) -> Iterator[Mark]:
    """The faults, and the requests that were given as commands."""
    for point in stretch.points:
        if point.turn is None:
            yield Mark(point, action_words(stretch.graph, point, stretch.services))
        elif point.command:
            yield Mark(point, f"{trigger_words(point)}.")


def everything(stretch: Stretch) -> Choice:
    """All messages, actions and notes that the stretch's filter lets through."""
    return Choice({arrow.flight for arrow in arrows_in(stretch)}, _marks_in(stretch))


def _marks_in(stretch: Stretch) -> list[Mark]:
    return [*actions_in(stretch), *(Mark(point, note=note) for point in stretch.points for note in point.notes)]


def arranged(stretch: Stretch, choice: Choice, has_folds: bool = True, shows_waits: bool = False) -> SequenceDiagram:
    """The rows of what is chosen. If it `shows_waits`, a message to a paused node stands where it began to wait."""
    arrows = (_during_pause(arrow, stretch) if shows_waits else arrow for arrow in arrows_in(stretch))
    whole = Choice(marks=list(choice.marks))
    whole.add(Choice(marks=_marks_in(stretch)))
    events: list[tuple[Arrow | Mark, bool]] = [(arrow, arrow.flight in choice.flights) for arrow in arrows]
    events += [(mark, place < len(choice.marks)) for place, mark in enumerate(whole.marks)]
    builder = _Builder(stretch.since, has_folds)
    for event, is_drawn in sorted(events, key=lambda pair: _place_in_run(pair[0])):
        if is_drawn:
            builder.draw(event)
        else:
            builder.fold(event)
    builder.end_fold(stretch.until)
    _set_orders(builder.rows)
    return SequenceDiagram(stretch, builder.rows, tuple(map(visible, choice.preface)))


def _during_pause(arrow: Arrow, stretch: Stretch) -> Arrow:
    """Move an arrow up into the pause at whose end its target has read it. Any other arrow stays as it is."""
    flight = arrow.flight
    if arrow.arrival is None or arrow.is_duplicate:
        return arrow
    for since, until, state in stretch.bands(arrow.target):
        at = max(since, flight.at)
        # A node that resumes takes a moment to read all that has waited.
        if state == PAUSED and at < until <= arrow.at <= until + TOGETHER:
            return Arrow(flight, at, DeliveryStatus.ARRIVED, unread_for=arrow.at - at)
    return arrow


def _place_in_run(event: Arrow | Mark) -> tuple[int, float, int]:
    """Within one turn, the message comes first, then the decision, then what is lost as it leaves."""
    if isinstance(event, Mark):
        return event.at, event.point.number, 1
    if event.arrival is not None:
        return event.at, event.arrival.number, 0
    return event.at, math.inf, event.flight.number


class _Builder:
    """Takes the events in the order of the run. One joins an earlier row if it passes nothing of its own nodes."""

    def __init__(self, since: int, has_folds: bool) -> None:
        self.rows: list[Row] = []
        self._has_folds = has_folds
        self._fold = Fold(since, 0, [], [])
        self._open: dict[Hashable, int] = {}
        """The places of the rows that can be joined, by what their members have in common."""
        self._latest: dict[str, int] = {}
        """By node: the place of the row with its latest arrival or mark."""

    def fold(self, event: Arrow | Mark) -> None:
        if isinstance(event, Arrow):
            self._fold.arrows.append(event)
        else:
            self._fold.marks.append(event)

    def end_fold(self, at: int) -> None:
        fold = self._fold
        fold.lasts = at - fold.at
        if self._has_folds and (fold.arrows or fold.marks):
            self.rows.append(fold)
        self._fold = Fold(at, 0, [], [])

    def draw(self, event: Arrow | Mark) -> None:
        if event.at - self._fold.at >= PAUSE:
            self.end_fold(event.at)
        self._fold.at = event.at
        if isinstance(event, Arrow):
            place = self._draw_arrow(event)
            nodes = [event.target] if event.arrival is not None else []
        else:
            place = self._draw_mark(event)
            nodes = event.nodes
        self._latest.update(dict.fromkeys(nodes, place))

    def _row_to_join(self, key: Hashable, at: int) -> Row | None:
        row = self.rows[self._open[key]] if key in self._open else None
        return row if row is not None and at - row.at <= TOGETHER else None

    def _draw_mark(self, mark: Mark) -> int:
        point = mark.point
        key = (point.service, mark.note.words) if mark.note is not None and mark.note.words else None
        row = self._row_to_join(key, mark.at)
        if isinstance(row, Marks) and self._latest.get(point.node, -1) < self._open[key]:
            row.marks.append(mark)
            return self._open[key]
        if point.turn is None:
            self._open.clear()
        elif key is not None:
            self._open[key] = len(self.rows)
        self.rows.append(Marks(mark.at, [mark]))
        return len(self.rows) - 1

    def _draw_arrow(self, arrow: Arrow) -> int:
        flight = arrow.flight
        content = flight.sender.service, flight.kind, phrase_of(flight), arrow.is_duplicate
        as_copy = flight.sender, content
        as_reply = arrow.target, arrow.fate, content
        for key, other, fits in ((as_copy, as_reply, self._fits_copies), (as_reply, as_copy, self._fits_replies)):
            row = self._row_to_join(key, arrow.at)
            if isinstance(row, Messages) and fits(arrow, row, self._open[key]):
                row.arrows.append(arrow)
                self._open.pop(other, None)
                return self._open[key]
        self._open[as_copy] = self._open[as_reply] = len(self.rows)
        self.rows.append(Messages(arrow.at, [arrow]))
        return len(self.rows) - 1

    def _fits_copies(self, arrow: Arrow, row: Messages, place: int) -> bool:
        is_copy = all(
            other_arrow.source == arrow.source and other_arrow.target != arrow.target for other_arrow in row.arrows
        )
        return is_copy and self._latest.get(arrow.target, -1) < place

    def _fits_replies(self, arrow: Arrow, row: Messages, place: int) -> bool:
        """A lost copy stays with the other copies, which arrive later."""
        if arrow.arrival is None and len(arrow.flight.sender.sent) > 1:
            return False
        is_alike = all(
            other_arrow.target == arrow.target and other_arrow.source != arrow.source for other_arrow in row.arrows
        )
        return is_alike and self._latest.get(arrow.target, -1) <= place and self._latest.get(arrow.source, -1) < place


def _set_orders(rows: list[Row]) -> None:
    """Compare the sending of each message with what the rows above show of its sender."""
    latest: dict[str, Point] = {}
    """By node: its latest turn in the rows above."""
    heard: dict[tuple[str, str], Point] = {}
    newest: dict[tuple[str, str], int] = {}
    """By link: the latest arrival, and the highest number of a message that has arrived."""
    for row in rows:
        arrows = row.arrows if isinstance(row, Messages) else []
        turns = [(node, mark.point) for mark in row.marks for node in mark.nodes] if isinstance(row, Marks) else []
        for arrow in arrows:
            flight = arrow.flight
            link = (arrow.source, arrow.target)
            if newest.get(link, -1) > flight.number:
                arrow.order = Order.OVERTAKEN
            elif _has_left_before(flight, heard.get((arrow.target, arrow.source))):
                arrow.order = Order.CROSSED
            elif _has_left_before(flight, latest.get(arrow.source)):
                arrow.order = Order.SENT_EARLIER
            turns.append((arrow.source, flight.sender))
            if arrow.arrival is not None:
                turns.append((arrow.target, arrow.arrival))
                heard[link] = arrow.arrival
                newest[link] = max(flight.number, newest.get(link, -1))
        for node, point in turns:
            if node not in latest or point.number > latest[node].number:
                latest[node] = point


def _has_left_before(flight: Flight, point: Point | None) -> bool:
    """A message that waits for the disk leaves after its turn, and perhaps after later ones."""
    return point is not None and point.number > flight.sender.number and point.at >= flight.at
