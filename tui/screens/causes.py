"""The sequence diagram: of a service's reaction to the last action, or of the answer to "why?"."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial

from textual import events

from algorithms.machine import counted
from playground.cluster import title_of
from playground.cluster.event_log import reason_for_all_attempts
from playground.debugger.sequence import (
    RECENT,
    Choice,
    Excerpt,
    Fold,
    Messages,
    Row,
    Stretch,
    arranged,
    details_of,
    everything,
    last_action,
    latest_reaction,
    of_answer,
    reaction_in,
    seconds,
    services_in,
    words_of,
)
from playground.debugger.why import Explanation, Graph, Point, clocks, explained
from playground.io import visible
from tui.control.controls import Controls
from tui.dashboard.short_names import ShortNames
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import wrap
from tui.screens.sequence_list import SequenceList
from tui.screens.sheet import Sheet

USUAL_SPAN = 2_000_000
"""So much more of the run is traced when the reader goes past an end of the diagram (us)."""
STEPS = {**dict.fromkeys(("up", "k", "left", "h"), -1), **dict.fromkeys(("down", "j", "right", "l"), 1)}
TRACING = "tracing the run"
HELP = (
    "Columns are nodes and time runs downward. Arrows show messages as they arrive. Routine traffic is folded.",
    "↑ ↓: select a row. w: why did it happen? Enter: go to its moment, or unfold it. Tab: more details.",
    "+ -: unfold or fold all. /: filter, as in n3 -Ping. PgUp, PgDn: earlier, later. v: next system.",
)
MOST_CLOCKED = 5_000
"""Logical clocks are counted over up to this many turns. Beyond, they are large numbers that take long to find."""


class Causes(Sheet):
    """Draws the `excerpt`, or else the `answer`, or else the last moments of the graph.

    An answer is told in a few sentences first, and one key further with all its reasons. `proof` has the lines of a
    violation, which come before them. A `heading` replaces that of the first answer, or introduces the excerpt.
    """

    def __init__(
        self,
        controls: Controls,
        graph: Graph,
        answer: Explanation | None = None,
        proof: str = "",
        excerpt: Excerpt | None = None,
        heading: str = "",
    ) -> None:
        super().__init__(controls)
        self.answer = answer._replace(heading=f"{heading} {answer.cut}".strip()) if answer and heading else answer
        self._shows_help = False
        self._proof = proof.splitlines()
        self._introduction = [heading] if heading and answer is None else []
        self._is_short = answer is not None and bool(answer.story)
        self._is_unfolded = False
        self._is_typing = False
        self._has_more_details = False
        self._only = ""
        """The filter, without the service that is drawn."""
        if answer is not None:
            excerpt = of_answer(answer, self._is_short)
        elif excerpt is None:
            end = graph.recording.until
            stretch = Stretch(graph, max(graph.since, end - RECENT), end, controls.selection.service)
            excerpt = Excerpt(stretch, everything(stretch))
        self._show(None, excerpt)
        self._service_order = self._order_services()
        """The order in which `v` visits the services. It is fixed, since selecting a service can displace a tile."""

    @property
    def diagram(self) -> Stretch:
        """The part of the run that is drawn, with the filter."""
        return self.rows.diagram.stretch

    @property
    def selected(self) -> Point | None:
        """The turn or fault of the selected row; for a message, the turn that sent it."""
        return self.rows.selected.point if self.rows.selected else None

    @property
    def _service(self) -> str:
        return self._excerpt.stretch.only or self.controls.selection.service

    def _show(self, at: int | None, excerpt: Excerpt) -> None:
        """Draw this from now on, with the row of the instant `at` selected, or else the first."""
        self._excerpt = excerpt
        self._unfolded = Choice()
        self._arrange(at)

    def _arrange(self, at: int | None) -> None:
        names = ShortNames(self.controls.run, self._service)
        stretch = replace(self._excerpt.stretch, only=f"{self._service} {names.in_filter(self._only)}".strip())
        choice = Choice()
        if not self._only.strip():
            choice.add(self._excerpt.choice)
            choice.add(self._unfolded)
        if self._only.strip() or self._is_unfolded:
            choice.add(everything(stretch))
        heading = [visible(reason_for_all_attempts(self.answer.heading))] if self.answer else self._introduction
        choice.preface = [names.in_text(line) for line in choice.preface]
        diagram = arranged(stretch, choice)
        for row in diagram.rows:
            if not isinstance(row, Fold):
                row.words = names.in_text(words_of(row))
        self.rows = SequenceList(diagram, [names.in_text(line) for line in (*heading, *self._proof)])
        if at is not None:
            self.rows.select_at(at)

    # ------------------------------------------------------------ drawing

    def draw_header(self, header: Canvas) -> None:
        stretch = self.diagram
        colors = header.colors
        service = title_of(stretch.graph.recording.spec, self._service)
        title = "A violation" if self._proof else "Why?" if self.answer else f"Messages in {service}"
        x = header.text(1, 0, f"{header.look.glyphs.logo} ", colors.gold)
        x = header.text(x, 0, title, colors.text, bold=True)
        x = header.text(x, 0, f"  {seconds(stretch.since)} s to {seconds(stretch.until)} s")
        if self._only:
            header.fitted(x, 0, f"  only: {self._only}", colors.gold)

    def draw(self, canvas: Canvas) -> None:
        colors = canvas.colors
        lines = [
            line
            for paragraph in (HELP if self._shows_help else self._details())
            for line in wrap(paragraph, canvas.width - 2)
        ]
        room = canvas.height // 2 if self._has_more_details else max(2, min(6, canvas.height // 7))
        if self._shows_help:
            room = min(len(lines), canvas.height - 3)
        top = canvas.height - room - 1
        self.rows.draw(canvas.part(0, 0, canvas.width, top))
        more = f" ↓ {counted(self.rows.below, 'more row')} " if self.rows.below else ""
        canvas.part(0, top, canvas.width - len(more), 1).fitted(1, 0, self.rows.legend)
        canvas.right(top, more, colors.gold)

        panel = canvas.part(0, top + 1, canvas.width, room)
        panel.ground = colors.bar
        for y in range(room):
            panel.text(0, y, " " * canvas.width)
        for y, line in enumerate(lines):
            panel.text(1, y, line, colors.text)
        if len(lines) > room and not self._has_more_details:
            panel.right(room - 1, "… tab: more ", colors.gold)

    def _details(self) -> Iterator[str]:
        row = self.rows.selected
        if row is None:
            yield "Nothing matches the filter." if self._only else "No messages were sent in this interval."
            return
        first, *rest = [*details_of(row)] or [""]
        yield from filter(None, (first, self._clocks(row), *rest))
        if self.answer is None and self.diagram.since == self.controls.run.now:
            yield "No time has passed yet. Resume the run to see the effect."

    def _clocks(self, row: Row) -> str:
        """The logical clocks of the row's turn; for a message, of the turn that sent it."""
        point = row.point
        stretch = self.diagram
        graph = stretch.graph
        if point is None or point.turn is None or not row.nodes:
            return ""
        is_from_boot = graph.start is None and point.number < MOST_CLOCKED
        points = graph.between(graph.since if is_from_boot else stretch.since, point.at)
        turns = [
            other_point
            for other_point in points
            if other_point.service == point.service and other_point.number <= point.number
        ]
        if point not in turns[-1:] or len(turns) > MOST_CLOCKED:
            return ""
        *_, (_, lamport, vector) = clocks(turns)
        entries = " ".join(f"{node}:{vector[node]}" for node in graph.nodes if node in vector)
        origin = "" if is_from_boot else f" since {seconds(stretch.since)} s"
        return f"{point.node}{origin}: Lamport clock {lamport}, vector clock {entries}"

    def keys(self) -> dict[str, str]:
        if self._is_typing:
            return {"enter": "Keep", "esc": "Clear", "services, nodes, messages, keys:": f"{self._only}_"}
        keys = {"↑ ↓": "Select", "w": "Why"}
        keys["enter"] = "Unfold" if isinstance(self.rows.selected, Fold) else "Go there"
        if self.answer is not None:
            keys["d"] = "All causes" if self._is_short else "All messages"
            if self.answer.further_back is not None:
                keys["b"] = "Further back"
        else:
            keys |= {"-": "Fold"} if self._is_unfolded or self._unfolded.flights else {"+": "Unfold all"}
            if self.diagram.graph.recording.spec.services[1:]:
                keys["v"] = "System"
        return keys | {"?": "Help", "esc": "Out", "/": "Filter", "pgup pgdn": "Earlier, later"}

    # ------------------------------------------------------------ keys and the mouse

    def press(self, key: str) -> None:
        had_help = self._shows_help
        self._shows_help = False
        match key:
            case _ if self._is_typing:
                self._type(key)
            case "?" | "escape" if had_help:
                pass
            case "?":
                self._shows_help = True
            case "v":
                self._next_service()
            case "escape" | "q":
                self.dismiss()
            case _:
                self._press_in_rows(key)

    def _press_in_rows(self, key: str) -> None:
        row = self.rows.selected
        at = row.at if row else None
        match key:
            case _ if key in STEPS:
                self.rows.move(STEPS[key])
            case "pageup" | "pagedown" | "home" | "end":
                self._leaf(key)
            case "+" | "=" | "-":
                self._is_unfolded = key != "-"
                self._show(at, self._excerpt)
            case "/":
                self._is_typing = True
                self._only = f"{self._only} ".lstrip()
            case "tab":
                self._has_more_details = not self._has_more_details
            case "d" if self.answer is not None:
                self._tell_more(self.answer, at)
            case "enter" if isinstance(row, Fold):
                self._unfolded.add(Choice({arrow.flight for arrow in row.arrows}, row.marks))
                self._arrange(at)
            case "enter" if row is not None:
                self._go_there(row)
            case "w" | "b":
                self._ask(key, row)

    def _ask(self, key: str, row: Row | None) -> None:
        """Explain the row, or give the present answer again from a longer stretch."""
        if key == "w" and row is not None and row.point is not None:
            subject = row.arrows[0].flight if isinstance(row, Messages) else row.point
            work = partial(explained, self.diagram.graph, self.controls.run.branches.keyframes, subject)
            self.work_out(TRACING, work, self._show_answer)
        elif key == "b" and self.answer is not None and self.answer.further_back is not None:
            self.work_out(TRACING, self.answer.further_back, partial(self._show_answer, proof=self._proof))

    def on_click(self, event: events.Click) -> None:
        """Select a row."""
        self.rows.place = self.rows.places.get(event.screen_y - self.top, self.rows.place)
        self.canvas.repaint()

    def on_mouse_scroll_up(self) -> None:
        self.action_press("up")

    def on_mouse_scroll_down(self) -> None:
        self.action_press("down")

    def _type(self, key: str) -> None:
        only = self._only
        edits = {"backspace": only[:-1], "escape": "", "enter": only.strip()}
        self._only = edits.get(key, only + (key if len(key) == 1 else ""))
        self._is_typing = key not in ("enter", "escape")
        services, words = services_in(self._only, self.diagram.graph.recording.spec)
        if key == "enter":
            self._only = words
        if key == "enter" and services and self._service not in services:  # The graph may lack the other services.
            self._trace(services[0], self.diagram.since, self.diagram.until)
        else:
            self._arrange(None)

    def _leaf(self, key: str) -> None:
        """Go to another page or to an end of the diagram. From its end, go on in the run."""
        by = -1 if key in ("pageup", "home") else 1
        pages = 1 + len(self.rows.diagram.rows) if key in ("home", "end") else 1
        has_moved = self.rows.turn_page(by * pages)
        since = self.diagram.since
        until = self.diagram.until
        now = self.controls.run.now
        if has_moved or self.answer is not None or (since <= 0 if by < 0 else until >= now):
            return
        if key == "home":
            self._trace(self._service, 0, min(now, USUAL_SPAN))
        elif key == "end":
            self._trace(self._service, max(0, now - RECENT), now, at=now)
        elif key == "pagedown":
            self._trace(self._service, since, min(now, until + USUAL_SPAN), at=until)
        elif (action := last_action(self.diagram.graph.recording, self._service, since)) is not None:
            self._trace(self._service, action, min(until, action + 2 * USUAL_SPAN))
        else:
            self._trace(self._service, max(0, since - USUAL_SPAN), since, at=since)

    def _trace(self, service: str, since: int, until: int, at: int | None = None) -> None:
        run = self.controls.run
        work = partial(reaction_in, run.session.recording(), run.branches.keyframes, service, since, until)
        self.work_out(TRACING, work, partial(self._show_reaction, at))

    def _order_services(self) -> list[str]:
        """List the service that is drawn, then the others that have a tile, and then the rest."""
        names = [service.name for service in self.controls.run.session.spec.services]
        place = names.index(self._service)
        others = names[place + 1 :] + names[:place]
        tiles = self.controls.view.viewpoint.tiles
        return [self._service, *sorted(others, key=lambda name: name not in tiles)]

    def _next_service(self) -> None:
        """Select the next service, and draw its reaction to the last action."""
        run = self.controls.run
        names = self._service_order
        service = names[(names.index(self._service) + 1) % len(names)]
        self.controls.selection.select_service(service)
        work = partial(latest_reaction, run.session.recording(), run.branches.keyframes, service)
        self.work_out(TRACING, work, partial(self._show_reaction, None))

    def _show_reaction(self, at: int | None, excerpt: Excerpt) -> None:
        self._introduction = []
        self.answer = None
        self._proof = []
        self._show(at, excerpt)

    def _tell_more(self, answer: Explanation, at: int | None) -> None:
        """After the story come all reasons, and after those all messages."""
        if self._is_short:
            self._is_short = False
            self._show(None, of_answer(answer, is_short=False))
        else:
            self.answer = None
            self._proof = []
            self._is_unfolded = True
            self._show(at, of_answer(answer, is_short=True))

    def _show_answer(self, answer: Explanation, proof: Sequence[str] = ()) -> None:
        self.answer = answer
        self._proof = list(proof)
        self._only = ""
        self._is_unfolded = False
        self._is_short = bool(answer.story)
        self._show(None, of_answer(answer, self._is_short))

    def _go_there(self, row: Row) -> None:
        """Show that moment, with its node and the link of its message selected."""
        controls = self.controls
        point = row.point
        assert point is not None, "Only a fold has none."
        flight = row.arrows[0].flight if isinstance(row, Messages) else point.received
        sender, node = (flight.sender.node, flight.target) if flight else (point.node, point.node)
        self.dismiss()
        controls.selection.look_at_link(sender, node)
        controls.selection.select_service(point.service or controls.selection.service)
        controls.voice.attempt(lambda: controls.travel.go_to_moment(row.at))
        controls.selection.select(node)
