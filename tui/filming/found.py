"""A found run as a film: its story beside a picture of each step, on the screen and as a page."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from importlib import import_module
from typing import NamedTuple, Protocol

from algorithms.machine import counted
from playground.cluster import Recording
from playground.experiments import FailureDescription
from playground.io import visible
from playground.model.catalogue import OWN_CODE
from playground.text import Svg, element, picture, render, source
from tui.dashboard.picture import draw_box
from tui.drawing.canvas import Canvas, Machine
from tui.drawing.style import Look
from tui.drawing.theme import ink, mix
from tui.drawing.wrapping import wrap
from tui.filming.animation import STYLE, row_as_svg
from tui.filming.shapes import HEIGHT, WIDTH

SIDE_BY_SIDE = 100
"""Columns. On a narrower screen the story stands below the picture."""
ON_A_PAGE = 72, 31
"""Columns and rows of the picture."""


class Stage(Protocol):
    """The module `film` of the system that hosts users' code has it."""

    title: str
    machines: Mapping[str, Machine]

    def draw(self, canvas: Canvas, number: int) -> None:
        """The cluster after so many steps."""


class Paragraph(NamedTuple):
    """A line of the story. It is the current one at this `place` of the film."""

    place: int
    label: str
    text: str
    printed: tuple[str, ...] = ()


class Film:
    """Its places are the start (0), each step, and the `end`, at which the facts contradict each other."""

    def __init__(self, told: FailureDescription, recording: Recording) -> None:
        self._stage: Stage = import_module(f"tui.systems.{OWN_CODE}.film").Stage(told, recording)
        self.machines = self._stage.machines
        self._steps = len(told.steps)
        self.end = self._steps + 1
        self.title = f"{self._stage.title} fails {visible(told.check)}"
        self.story = [Paragraph(0, "", f"{counted(len(recording.spec.nodes), 'server')} start.")]
        for place, step in enumerate(told.steps, 1):
            self.story.append(Paragraph(place, str(step.number), visible(step.text), (*map(visible, step.printed),)))
        self.ending = [Paragraph(self.end, "", visible(fact.text)) for fact in told.facts]
        self.ending.append(Paragraph(self.end, "✗", visible(told.conclusion), (*map(visible, told.calls),)))
        if told.needs:
            self.ending.append(Paragraph(self.end, "", visible(told.needs)))
        cited = {number for fact in told.facts for number in (fact.first_step, fact.last_step)}
        self.cited = [place for place, step in enumerate(told.steps, 1) if step.number in cited] or [self._steps]
        """The places of the steps that the facts name, or else of the last one."""

    def where(self, place: int) -> str:
        return "the start" if not place else "the end" if place == self.end else f"step {place} of {self._steps}"

    def draw(self, canvas: Canvas, place: int) -> None:
        """The story and the picture. At the end the facts have a box of their own, across the whole width."""
        width, height = canvas.width, canvas.height
        if place == self.end:
            rows = list(self._rows(self.ending, width - 4))
            height -= min(len(rows) + 2, height * 2 // 3)
            self._draw_ending(canvas.part(0, height, width, canvas.height), rows)
        if width >= SIDE_BY_SIDE:
            left = min(80, width * 2 // 5)
            self._draw_story(canvas.part(0, 0, left, height), place)
            self.draw_picture(canvas.part(left, 0, width, height), place)
        else:
            top = height if place == self.end else max(height * 5 // 8, height - 2 * len(self.story) - 2)
            self.draw_picture(canvas.part(0, 0, width, top), place)
            self._draw_story(canvas.part(0, top, width, height - top), place)

    def draw_picture(self, canvas: Canvas, place: int) -> None:
        if canvas.height >= 6:
            draw_box(canvas, self._stage.title)
            self._stage.draw(canvas.part(2, 1, canvas.width - 4, canvas.height - 2), min(place, self._steps))

    def _rows(self, paragraphs: list[Paragraph], width: int) -> Iterator[tuple[Paragraph, str, str]]:
        """Each row's paragraph, label and text. What a server has printed is indented."""
        margin = len(str(self._steps)) + 3
        for paragraph in paragraphs:
            texts = [*wrap(paragraph.text, width - margin)]
            texts += [f"  {row}" for line in paragraph.printed for row in wrap(line, width - margin - 2)]
            for at, text in enumerate(texts):
                yield paragraph, f"{'' if at else paragraph.label:>{margin - 1}} ", text

    def _draw_story(self, canvas: Canvas, place: int) -> None:
        """The current line stays in sight. If the end has no room for all steps, it shows those that the facts name."""
        if canvas.height < 3:
            return
        inner = canvas.part(1, 1, canvas.width - 3, canvas.height - 2)
        colors = canvas.colors
        rows = list(self._rows(self.story, inner.width))
        marked = self.cited if place == self.end else [place]
        is_excerpt = place == self.end and len(rows) > inner.height
        if is_excerpt:
            rows = [row for row in rows if row[0].place in (*marked, self._steps)]
        draw_box(canvas, "only the steps named below" if is_excerpt else "trace")
        own = [at for at, (paragraph, _, _) in enumerate(rows) if paragraph.place == min(place, self._steps)]
        first = max(0, min(own[0], own[-1] + 1 - inner.height * 3 // 4, len(rows) - inner.height))
        for y, (paragraph, label, text) in enumerate(rows[first : first + inner.height]):
            row = inner.part(0, y, inner.width, 1)
            is_marked = paragraph.place in marked
            accent = colors.vermilion if place == self.end else colors.gold
            if is_marked:
                row.ground = mix(row.ground, accent, 0.16)
                row.text(0, 0, " " * row.width)
            color = colors.bright if is_marked else colors.text if paragraph.place < place else colors.dim
            row.text(row.text(0, 0, label, accent if is_marked else colors.dim), 0, text, color, is_marked)
            if is_marked and (first + y == 0 or rows[first + y - 1][0] is not paragraph):
                row.text(0, 0, "✗" if place == self.end else "►", accent, bold=True)
            row.target(0, 0, row.width, "line", str(paragraph.place))

    def _draw_ending(self, canvas: Canvas, rows: list[tuple[Paragraph, str, str]]) -> None:
        """If not all fits, the last facts and the conclusion do."""
        colors = canvas.colors
        draw_box(canvas, "what is wrong", colors.vermilion)
        for y, (paragraph, label, text) in enumerate(rows[max(0, len(rows) - canvas.height + 2) :], 1):
            style = ink(colors.vermilion if paragraph.label else colors.bright, canvas.ground, bold=True)
            canvas.put(1, y, label + text, style)


def film_page(film: Film, title: str | None) -> str:
    """The HTML of a page with the same film. Each row of a picture is stored once, however many steps have it."""
    look = Look()
    rows = dict[tuple[Svg, ...], int]()
    pictures = []
    for place in range(film.end):
        canvas = Canvas.blank(*ON_A_PAGE, look, film.machines)
        film.draw_picture(canvas, place)
        pictures.append(" ".join(str(rows.setdefault(row_as_svg(row), len(rows))) for row in canvas.page.rows()))
    drawn = element("defs", *(element("g", *row, id=f"r{number}") for row, number in rows.items()))
    uses = (element("use", y=y * HEIGHT, href=f"#r{number}") for y, number in enumerate(pictures[0].split()))
    size = ON_A_PAGE[0] * WIDTH, ON_A_PAGE[1] * HEIGHT
    svg = picture("The servers after the current step", size, element("style", STYLE), drawn, *uses)
    return render(
        "export/film/found.html",
        title=title or film.title,
        scripts=[source("export/film/found.js")],
        film=film,
        pictures=pictures,
        svg=svg,
        colors=look.palette,
    )
