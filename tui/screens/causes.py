"""The space-time diagram, over either the details of one turn or the answer to "why?"."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from textwrap import wrap

from textual import events
from textual.geometry import Size

from algorithms.machine import counted
from playground.debug.causes.diagram import Diagram
from playground.debug.causes.graph import Flight, Graph, Point, clocks
from playground.debug.causes.why import Explanation, Reason, chain
from playground.io.escaping import visible
from playground.session.events.sentences import in_all
from tui.control.controls import Controls
from tui.dashboard.picture import draw_box, draw_hint
from tui.dashboard.space_time import Lit, Plot, draw_diagram
from tui.drawing.canvas import Canvas
from tui.drawing.style import Look
from tui.screens.sheet import Sheet

USUAL_SPAN, SHORTEST_SPAN = 120_000, 100
"""The time span of the diagram, microseconds."""
TRACING = "tracing the run"
MOST_CLOCKED = 5_000
"""Logical clocks are shown up to this many turns into a run. Later they are large numbers that take long to find."""


class Causes(Sheet):
    """An `answer` is told in a few sentences first. One key further, all its reasons are listed and lit.

    `proof` has the lines of a violation, which come before the reasons.
    """

    def __init__(self, controls: Controls, graph: Graph, answer: Explanation | None = None, proof: str = "") -> None:
        super().__init__(controls)
        end = graph.recording.until
        self.diagram = Diagram(graph, max(graph.since, end - USUAL_SPAN), end, controls.selection.service)
        self.answer: Explanation | None = None
        self.selected: Point | None = next(reversed(self.diagram.points), None)
        self._proof, self._line = proof.splitlines(), 0
        self._first = self._hidden = 0
        """Lines of a long proof that have been scrolled away, and lines by which the first reason is out of sight."""
        self._typing = False
        self._is_short = answer is not None and bool(answer.story)
        self._plot: Plot | None = None
        self._rows: dict[int, int] = {}
        """By row of the canvas: the number of the reason there."""
        if answer is not None:
            self._explain(answer)

    @property
    def _reasons(self) -> list[Reason]:
        if self.answer is None:
            return []
        return self.answer.story if self._is_short else self.answer.reasons

    # ------------------------------------------------------------ drawing

    def draw(self, canvas: Canvas) -> None:
        size, look = Size(canvas.width, canvas.height), canvas.look
        lines = list(self._text(size.width - 4))
        wanted = min(len(lines) + 2, size.height * 3 // 5) if self.answer else size.height // 4 + 2
        top = 0 if self._is_short else max(7, size.height - wanted)
        self._plot = Plot(self.diagram, Size(size.width, top), self.selected) if top else None
        if self._plot is not None:
            draw_diagram(canvas.part(0, 0, size.width, top), self._plot, self._lit(look))
        room, colors = size.height - top - 2, look.palette
        last = max((place for place, (number, _) in enumerate(lines) if number == self._line), default=0)
        needed = max(0, (last + 1 if last else len(lines)) - room)
        self._first = min(self._first, needed)
        first = needed if self._line else self._first
        self._hidden = needed - first
        title = "violation" if self._proof else "why" if self.answer else "turn"
        box = canvas.part(0, top, size.width, room + 2)
        draw_box(box, title, colors.vermilion if self._proof else "")
        if (rest := len(lines) - first - room) > 0:
            draw_hint(box, 0, counted(rest, "more line"))
        self._rows = {}
        for y, (number, text) in enumerate(lines[first : first + room], top + 1):
            is_chosen, self._rows[y] = number == self._line, number
            row = canvas.part(1, y, size.width - 2, 1)
            row.text(0, 0, f"{'>' if is_chosen else ' '}{text}", colors.gold if is_chosen else colors.text, is_chosen)

    def _text(self, width: int) -> Iterator[tuple[int, str]]:
        """Lines with the numbers of their reasons; -1 for others."""
        if self.answer is None:
            yield from ((-1, line) for each in self._details() for line in wrap(visible(each), width, max_lines=3))
            return
        yield from ((-1, line) for line in wrap(visible(in_all(self.answer.heading)), width))
        yield from ((-1, line) for each in self._proof for line in wrap(each, width, subsequent_indent="    "))
        if self._is_short:
            yield -1, ""
        for number, reason in enumerate(self._reasons):
            text, indent = (reason.line, 12) if self._is_short else (str(reason), 17)
            yield from ((number, line) for line in wrap(visible(in_all(text)), width, subsequent_indent=" " * indent))

    def _details(self) -> Iterator[str]:
        point, graph = self.selected, self.diagram.graph
        if point is None:
            yield "Nothing is selected. The arrow keys and a click select a turn."
            return
        yield f"{point.at / 1e6:.6f} s  {in_all(str(point))}"
        if point.turn and graph.start is None and point.number < MOST_CLOCKED:
            *_, (_, lamport, vector) = clocks(graph.points[: point.number + 1])
            nodes = [each for each in graph.nodes if each in vector or each in self.diagram.rows]
            yield f"Lamport clock {lamport}, vector clock {' '.join(f'{n}:{vector.get(n, 0)}' for n in nodes)}"
        if point.received is not None:
            yield str(point.received.message)
        yield from (f"sent {each}" for each in point.sent)

    def _lit(self, look: Look) -> Lit:
        """The answer's turns and messages; without one, the past and the future of the selected turn."""
        colors, diagram = look.palette, self.diagram
        if self.answer is not None:
            named: list[Point | Flight] = [each for reason in self.answer.reasons for each in reason.flights]
            return dict.fromkeys([*named, *(each.point for each in self.answer.reasons)], colors.gold)
        if self.selected is None:
            return {}
        past, future = (
            diagram.graph.past(self.selected, diagram.since),
            diagram.graph.future(self.selected, diagram.until),
        )
        flights = (each for each in diagram.flights if each.receiver in past or each.sender in future)
        things: list[Point | Flight] = [*past, *future, *flights]
        return {each: colors.mint if each in future else colors.gold for each in things}

    def keys(self) -> dict[str, str]:
        if self._typing:
            return {"enter": "Keep", "esc": "Clear", "services, nodes, messages, keys:": f"{self.diagram.only}_"}
        if self._is_short:
            return {"j k": "Reason", "w": "Why that", "d": "Diagram", "enter": "Go there", "esc": "Out"}
        moves = {"j k": "Reason", "w": "Why that", "d": "Diagram"} if self.answer else {"arrows": "Turn", "w": "Why"}
        return moves | {"enter": "Go there", "esc": "Out", "+ -": "Zoom", "/": "Filter", "pgup pgdn": "Scroll"}

    # ------------------------------------------------------------ keys and the mouse

    def press(self, key: str) -> None:
        since, until = self.diagram.since, self.diagram.until
        span, middle = until - since, (since + until) // 2
        match key:
            case _ if self._typing:
                self._type(key)
            case "escape" | "q":
                self.dismiss()
            case "left" | "h" | "right" | "l":
                self._along(1 if key in ("right", "l") else -1)
            case "up" | "k" | "down" | "j":
                self._scroll(1 if key in ("down", "j") else -1)
            case "+" | "=" | "-":
                at = self.selected.at if self.selected and since <= self.selected.at <= until else middle
                self._frame(at, span * 2 if key == "-" else span // 2)
            case "pageup" | "pagedown" | "home" | "end":
                places = {"pageup": since, "pagedown": until, "home": 0, "end": self.diagram.graph.recording.until}
                self._frame(places[key], span)
            case "/":
                self._typing, self.diagram = True, replace(self.diagram, only=f"{self.diagram.only} ".lstrip())
            case "d" if self._is_short and self.answer is not None:
                self._is_short, self._first = False, 0
                self._explain(self.answer)
            case "d":
                self.answer, self._proof, self._line, self._first = None, [], 0, 0
            case "w" if self.selected:
                self.work_out(TRACING, partial(chain, self.diagram.graph, self.selected), self._show_chain)
            case "enter" if self.selected:
                self._go_there(self.selected)

    def on_click(self, event: events.Click) -> None:
        """Select a reason, or the nearest turn."""
        y = event.screen_y - self.top
        if self._rows.get(y, -1) >= 0:
            self._across(self._rows[y] - self._line)
        elif self._plot is not None and 0 <= y < self._plot.height:
            self.selected = self._plot.nearest(event.screen_x, y)
        self.canvas.repaint()

    def on_mouse_scroll_up(self) -> None:
        self.action_press("pageup")

    def on_mouse_scroll_down(self) -> None:
        self.action_press("pagedown")

    def _type(self, key: str) -> None:
        only = self.diagram.only
        edits = {"backspace": only[:-1], "escape": self.controls.selection.service, "enter": only.strip()}
        self.diagram = replace(self.diagram, only=edits.get(key, only + (key if len(key) == 1 else "")))
        self._typing = key not in ("enter", "escape")

    def _show_chain(self, reasons: list[Reason]) -> None:
        answer = Explanation(self.diagram.graph, "", reasons)
        self._proof, self._first, self._is_short = [], 0, self._is_short and bool(answer.story)
        self._explain(answer)

    def _explain(self, answer: Explanation) -> None:
        """Begin close enough to tell the last few messages apart."""
        self.answer, self._line = answer, 0
        if points := [each.point for each in self._reasons]:
            service = next((each.service for each in points if each.service), self.diagram.only)
            self.diagram, self.selected = replace(self.diagram, only=service), points[0]
            times = [each.at for each in points if abs(each.at - points[0].at) < USUAL_SPAN]
            self._frame((min(times) + max(times)) // 2, (max(times) - min(times)) * 5 // 4 + 4_000)

    def _along(self, by: int) -> None:
        """Select the next turn in time."""
        points = self.diagram.graph.points
        if self.selected is None or not self.diagram.since <= self.selected.at <= self.diagram.until:
            self.selected = next(iter(self.diagram.points[::by]), None)
            return
        places = range(self.selected.number + by, len(points) if by > 0 else -1, by)
        self._select(next((points[each] for each in places if self.diagram.shows(points[each])), self.selected))

    def _scroll(self, by: int) -> None:
        """Go through a proof that does not fit line by line, and from there through the reasons."""
        if self._proof and not self._line and (self._hidden if by > 0 else self._first):
            self._first += by
        else:
            self._across(by)

    def _across(self, by: int) -> None:
        """Select the next reason, or the nearest turn of the next row that has one."""
        if reasons := self._reasons:
            self._line = max(0, min(len(reasons) - 1, self._line + by))
            self._select(reasons[self._line].point)
        elif (now := self.selected) is not None:
            rows = {node: by * row for row, node in enumerate(self.diagram.rows)}
            further = [each for each in self.diagram.points if each.turn and rows[each.node] > rows.get(now.node, -1)]
            self._select(min(further, key=lambda each: (rows[each.node], abs(each.at - now.at)), default=now))

    def _select(self, point: Point) -> None:
        self.selected = point
        if not self.diagram.since <= point.at <= self.diagram.until:
            self._frame(point.at, self.diagram.until - self.diagram.since)

    def _frame(self, middle: int, span: int) -> None:
        """Show this stretch, as far as the run has it. If it begins before the graph, an earlier graph is made."""
        graph = self.diagram.graph
        span = max(SHORTEST_SPAN, min(span, graph.recording.until))
        since = max(0, min(middle - span // 2, graph.recording.until - span))
        if since < graph.since and self.answer is None:
            start = self.controls.run.branches.keyframes.before(since - span, graph.recording.interventions)
            self.work_out(TRACING, partial(Graph.of, graph.recording, start), partial(self._show, since, span))
        else:
            self._show(since, span, graph)

    def _show(self, since: int, span: int, graph: Graph) -> None:
        self.selected = self.selected if graph is self.diagram.graph else None
        self.diagram = Diagram(graph, since, since + span, self.diagram.only)

    def _go_there(self, point: Point) -> None:
        """Show that moment, with its node and the link of its message selected."""
        controls, sender = self.controls, point.received.sender.node if point.received else point.node
        self.dismiss()
        controls.selection.look_at_link(sender, point.node)
        controls.selection.look_at(point.service or controls.selection.service)
        controls.voice.attempt(lambda: controls.travel.go_to_moment(point.at))
        controls.selection.select(point.node)
