"""The tour as an animated SVG, from a real run: python -m tui.filming.animation docs/tour.svg

Each row of each part is drawn once for every content that it ever has, and an animation switches between those.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path

from rich.color import Color
from textual.geometry import Size

from playground.config import showcase
from playground.narration.follow import sample
from playground.text import Svg, element, picture
from tui.dashboard.board import Board
from tui.dashboard.layout import TILE
from tui.dashboard.picture import Picture, Viewpoint
from tui.dashboard.regions import paint_board
from tui.dashboard.sides import partition_command
from tui.dashboard.tour import Phase, Tour
from tui.drawing.paper import Paper, Row
from tui.drawing.style import Look
from tui.filming.replay import Replay
from tui.filming.shapes import HEIGHT, LEVEL, WIDTH, outline
from tui.input.actions import add_consumer, add_machine
from tui.input.keys import KEYS
from tui.live.following import FIRST_VALUE, Following

COLUMNS = 120
ROWS = 36
BOARD = Size(COLUMNS, ROWS)
SLICE = 40
"""Columns that change together: the width of a tile."""

FRAME = 1 / 30
"""The run goes on in frames of a screen, each of this many seconds."""
KEPT = 12
"""One frame in so many is kept."""
SHOWN = 0.25
"""Seconds for which a kept frame is shown."""

READING = 16
"""Where the tour waits for the user, it is shown as so many pictures."""

HELD = 8
"""A step of the followed write is shown as so many pictures."""
GLANCE = 50
"""The interval at which the next step is looked for (us)."""

START = 500_000
"""By then the cluster works (us)."""

LOOK = Look()
STYLE = (
    "text{font:16px 'DejaVu Sans Mono',Menlo,Consolas,monospace;white-space:pre}.b{font-weight:700}"
    "path{shape-rendering:crispEdges}"
)


def pictures() -> Iterator[Paper]:
    """A followed write, and then the screens of the tour's first part."""
    run = Replay(showcase(), 1)
    board = Board()
    keys = {key.action: key.shown for key in KEYS}
    run.session.run_until(START)
    run.watched = tuple(service.name for service in run.session.spec.services[:3])
    service = next(name for name in run.watched if "elect" in run.log.displays[name].actions)
    tour = Tour(service, keys)
    view = Viewpoint(run.watched, service=service, keys=keys)
    frames = 0
    waited = 0
    yield from _followed_write(run, board, view)
    while not tour.is_complete:
        view.node = tour.node_to_select(run) or view.node
        view.pace = run.pace_words()
        view.spotlight = tour.spotlight(run)
        view.service = tour.service(run)
        taken = board.take(run, view, FRAME)
        if tour.is_at_result:
            yield from [_tour_page(taken, run, tour)] * READING
            _go_on(run, tour, service, view)
            continue
        if frames % KEPT == 0:
            yield _tour_page(taken, run, tour)
        frames = frames + 1
        waited = waited + 1 if tour.phase is Phase.ASKING else 0
        if waited > READING * KEPT:
            _go_on(run, tour, service, view)
        run.play(FRAME)
        tour.advance_on_result(run)


def _tour_page(picture: Picture, run: Replay, tour: Tour) -> Paper:
    view = picture.view
    keys = "" if tour.phase is Phase.WATCHING else tour.next_key_prompt(run, view.node)
    return _page(picture, tour.text(run), keys)


def _page(picture: Picture, text: str, keys: str = "") -> Paper:
    picture.view.tour = text, keys
    return paint_board(picture, BOARD, LOOK)


def _followed_write(run: Replay, board: Board, view: Viewpoint) -> Iterator[Paper]:
    """One write to the service in view. Each of its steps stands long enough to be read."""
    run.following = following = Following(run.session)
    run.do(sample(run.session, view.service, True, FIRST_VALUE))
    view.zoom = TILE
    words = f"Press {view.keys['follow_write']} to follow one write, step by step."
    while not following.is_over:
        following.look()
        if following.has_unseen:
            following.show_next()
            view.pace = run.pace_words()
            yield from [_page(board.take(run, view, FRAME), words)] * HELD
        else:
            run.session.run_until(run.now + GLANCE)
    run.stop_following()
    view.zoom = ""


def _go_on(run: Replay, tour: Tour, service: str, view: Viewpoint) -> None:
    """Press the key that the tour waits for."""
    match tour.step.action:
        case "pause":
            tour.go_on(run)
            return
        case "partition":
            commands = [partition_command(run.session, tour.minority(run, run.session.state(service).leader))]
        case "grow":
            commands = list(add_machine(run.session).commands)
        case "add_consumer":
            commands = [add_consumer(run.session)]
        case "heal":
            commands = ["heal"]
        case action:
            commands = [f"{action} {view.node}"]
    for command in commands:
        tour.acted(run.do(command).text, run, run.now)


def _name(color: Color | None) -> str:
    return color.name if color is not None else LOOK.palette.panel


def row_as_svg(row: Row) -> tuple[Svg, ...]:
    """One row in SVG: backgrounds, then shapes with a path for each colour, then text."""
    grounds = []
    texts = []
    x = 0
    for ground, cells in groupby(_name(style.bgcolor) for style in row[1]):
        count = len(list(cells))
        grounds.append(element("path", fill=ground, d=f"M{x * WIDTH} 0h{count * WIDTH}v{HEIGHT}H{x * WIDTH}"))
        x += count
    shapes: dict[str, str] = {}
    x = 0
    chars = [char[:1] for char in row[0]]  # Without combining marks, so that lengths are columns.
    for (style, shape), run in groupby(
        zip(chars, row[1], strict=True), lambda cell: (cell[1], cell[0] if outline(cell[0]) else "")
    ):
        text = "".join(char for char, _ in run)
        color = _name(style.color)
        if shape:
            places = [(x, len(text))] if shape in LEVEL else [(x + offset, 1) for offset in range(len(text))]
            shapes[color] = shapes.get(color, "") + "".join(f"M{at * WIDTH} 0{outline(shape, n)}" for at, n in places)
        elif words := text.strip():
            left = (x + text.index(words)) * WIDTH
            weight = "b" if style.bold else None
            texts.append(element("text", words, x=left, y=15, fill=color, textLength=len(words) * WIDTH, class_=weight))
        x += len(text)
    return *grounds, *(element("path", fill=color, d=path) for color, path in shapes.items()), *texts


def animation(pages: list[Paper]) -> str:
    """An SVG that shows the pages in turn, for ever. A viewer without animations shows the first."""
    rows: dict[tuple[Svg, ...], int] = {}
    uses = []
    for y, x in ((y, x) for y in range(ROWS) for x in range(0, COLUMNS, SLICE)):
        cut = slice(x, x + SLICE)
        shown = [rows.setdefault(row_as_svg((page.chars[y][cut], page.styles[y][cut])), len(rows)) for page in pages]
        changes = [(at, row) for at, row in enumerate(shown) if not at or row != shown[at - 1]]
        values = ";".join(f"#r{row}" for _, row in changes)
        times = ";".join(f"{at / len(pages):.4f}" for at, _ in changes)
        timing = {"keyTimes": times, "calcMode": "discrete", "dur": f"{len(pages) * SHOWN:g}s"}
        switch = element("animate", attributeName="xlink:href", values=values, repeatCount="indefinite", **timing)
        moves = [switch] if len(pages) > 1 else []  # A browser paints an animation all the time, even of one page.
        uses.append(element("use", *moves, x=x * WIDTH, y=y * HEIGHT, **{"xlink:href": f"#r{shown[0]}"}))
    drawn = element("defs", *(element("g", *row, id=f"r{number}") for row, number in rows.items()))
    frame = {"xmlns:xlink": "http://www.w3.org/1999/xlink", "style": f"background:{LOOK.palette.panel}"}
    return picture("The tour", (COLUMNS * WIDTH, ROWS * HEIGHT), element("style", STYLE), drawn, *uses, **frame)


if __name__ == "__main__":
    Path(sys.argv[1]).write_text(animation(list(pictures())), encoding="utf-8")
