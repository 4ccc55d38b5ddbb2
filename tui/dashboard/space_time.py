"""The space-time diagram of a lesson: nodes are rows, time goes to the right, messages are slanted lines."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from rich.style import Style

from playground.debugger.why import DOWN, PAUSED, Diagram, Flight, Point
from tui.dashboard.picture import draw_box, draw_hint
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import UNICODE
from tui.drawing.paper import clip
from tui.drawing.style import Look

LEFT = 8
"""Columns for the border and the names."""
MOST_LINES = 600
"""Of more messages, only a sample is drawn."""
BRAILLE = 0x2800
DOTS = ((0x01, 0x08), (0x02, 0x10), (0x04, 0x20), (0x40, 0x80))


class Plot:
    """Where things are in a box of `size`. If not all rows fit, the first are shown."""

    def __init__(self, diagram: Diagram, size: tuple[int, int]) -> None:
        self.diagram = diagram
        self.width, self.height = size
        self.right = self.width - 2
        self.bottom = self.height - 3
        rows = diagram.rows
        room = max(1, self.bottom - 2)
        pitch = room / max(1, len(rows) - 1)
        self.is_tight = pitch < 2
        """Whether some rows have no free line between them."""
        self._pitch = max(1, pitch) if self.is_tight else int(pitch)

    def x(self, at: int) -> float:
        return LEFT + 0.5 + self.diagram.share(at) * (self.right - LEFT - 1)

    def y(self, row: float) -> float:
        return 2.5 + row * self._pitch

    def cell(self, point: Point) -> tuple[int, int]:
        """Faults are in the line above the first row."""
        return int(self.x(point.at)), int(self.y(self.diagram.rows.index(point.node))) if point.turn else 1

    def holds(self, x: int, y: int) -> bool:
        return LEFT <= x < self.right and 2 <= y <= self.bottom

    def line(self, flight: Flight) -> Iterator[tuple[float, float]]:
        """The places along the visible part of a message's line, a quarter of a cell apart at most."""
        at, row = self.diagram.end_of(flight)
        x, y = self.x(flight.at), self.y(self.diagram.rows.index(flight.sender.node))
        across, down = max(1e-9, self.x(at) - x), self.y(row) - y
        first = max(0.0, (LEFT - x) / across)
        last = min(1.0, (self.right - x) / across)
        steps = int(4 * max(across, abs(down)) * (last - first))
        shares = (first + (last - first) * step / steps for step in range(steps))
        return ((x + across * share, y + down * share) for share in shares)


def draw_diagram(canvas: Canvas, plot: Plot) -> None:
    """Fill the canvas, which has the size of the plot."""
    diagram = plot.diagram
    look = canvas.look
    colors = canvas.colors
    title = " · ".join(filter(None, ("space-time", diagram.only)))
    flights = [flight for flight in diagram.flights if flight.sender.node != flight.target]
    stride = len(flights) // MOST_LINES + 1
    draw_box(canvas, title)
    draw_hint(canvas, 0, f"{len(flights):,} messages" + (f", 1 in {stride} drawn" if stride > 1 else ""))
    kinds = sorted({flight.kind for flight in flights})
    hues = {kind: look.hue(place % 5) for place, kind in enumerate(kinds)}
    _lanes(canvas, plot)
    _lines(canvas, plot, {flight: hues[flight.kind] for flight in flights[::stride]})
    lost = [flight for flight in flights if flight.loss]
    for flight in lost:
        at, row = diagram.end_of(flight)
        row = round(row) if plot.is_tight else row  # Just short of the target is then the line of its neighbour.
        if plot.holds(x := int(plot.x(at)), y := int(plot.y(row))):
            canvas.put(x, y, look.glyphs.lost, look.on_panel(colors.vermilion))
    _points(canvas, plot, kinds)
    _name_bands(canvas, plot)
    for at, label in diagram.ticks(plot.width // 14):
        if plot.x(at) + len(label) < plot.right:
            canvas.put(int(plot.x(at)), plot.bottom + 1, f"└{label}", look.on_panel(colors.dim))
    x = 2
    if lost:
        x = canvas.put(x, canvas.height - 1, f" {look.glyphs.lost} lost ", look.on_panel(colors.vermilion))
    for kind in kinds:
        if x + len(kind) + 4 <= plot.right:
            x = canvas.put(x, canvas.height - 1, f" {_letter(kinds.index(kind))} {kind} ", look.on_panel(hues[kind]))


def _row(canvas: Canvas, y: int) -> list[str]:
    """The characters that have been drawn in a row."""
    return canvas.page.chars[canvas.top + y][canvas.left : canvas.left + canvas.width]


def _letter(place: int) -> str:
    """Marks the arrivals of a kind of message, which colour alone could not tell apart."""
    return chr(ord("a") + place % 26)


def _lines(canvas: Canvas, plot: Plot, flights: Mapping[Flight, str]) -> None:
    look = canvas.look
    dots: dict[tuple[int, int], tuple[int, str]] = {}
    for flight, color in flights.items():
        for across, down in plot.line(flight):
            cell = int(across), int(down)
            dots[cell] = dots.get(cell, (0, ""))[0] | DOTS[int(down * 4) % 4][int(across * 2) % 2], color
    for (x, y), (bits, color) in dots.items():
        if plot.holds(x, y) and (plot.is_tight or _row(canvas, y)[x] == " "):
            canvas.put(x, y, chr(BRAILLE + bits) if look.glyphs is UNICODE else ":", look.on_panel(color))


def _bands(plot: Plot, look: Look) -> Iterator[tuple[int, range, str, str, Style]]:
    """The line, columns, state, stroke and style of each stretch in which a node is in one state."""
    colors = look.palette
    for row, node in enumerate(plot.diagram.rows):
        for since, until, state in plot.diagram.bands(node) if plot.holds(LEFT, int(plot.y(row))) else ():
            stroke, color = ("·", colors.vermilion) if state in (DOWN, PAUSED) else ("─", colors.grey)
            if state.startswith("lead"):
                stroke = look.glyphs.bar_full
                color = colors.gold
            yield (
                int(plot.y(row)),
                range(int(plot.x(since)), int(plot.x(until)) + 1),
                state,
                stroke,
                look.on_panel(color),
            )


def _lanes(canvas: Canvas, plot: Plot) -> None:
    look = canvas.look
    for row, node in enumerate(plot.diagram.rows):
        if plot.holds(LEFT, y := int(plot.y(row))):
            canvas.put(2, y, clip(node, LEFT - 3), look.on_panel(canvas.color_of(node), bold=True))
    for y, columns, _, stroke, style in _bands(plot, look):
        canvas.put(columns.start, y, stroke * len(columns), style)


def _name_bands(canvas: Canvas, plot: Plot) -> None:
    """Write each state at the first free place. In a long band without one, it covers turns."""
    for y, columns, state, stroke, style in _bands(plot, canvas.look):
        words = f"{stroke}{state}{stroke}"
        x = "".join(_row(canvas, y)).find(stroke * len(words), columns.start, columns.stop)
        if x < 0 and state and len(columns) > 3 * len(words):
            x = columns.start + 1
        if x >= 0:
            canvas.put(x, y, words, style)


def _points(canvas: Canvas, plot: Plot, kinds: list[str]) -> None:
    """A letter for an arrival, a dot for a turn with a remark, and the words of each fault."""
    look = canvas.look
    colors = canvas.colors
    points = sorted(plot.diagram.points, key=lambda point: bool(point.notes))
    on_top = {plot.cell(point): place for place, point in enumerate(points)}
    for place in sorted(on_top.values()):
        x, y = plot.cell(drawn_point := points[place])
        if drawn_point.turn is None:
            text = f"│{drawn_point.command} "
            color = colors.vermilion
        elif plot.holds(x, y):
            kind = drawn_point.received.kind if drawn_point.received else ""
            text = "•" if drawn_point.notes else _letter(kinds.index(kind)) if kind in kinds else "+"
            color = colors.dim
        else:
            continue
        canvas.put(x, y, text[: max(0, plot.right - x)], look.on_panel(color))
