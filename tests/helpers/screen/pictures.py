"""A system's picture alone, without the frame of its tile."""

from __future__ import annotations

import re
from contextlib import closing
from dataclasses import replace

from helpers.screen.boards import LOOK, Watched
from playground.scripts.files.scenario import load
from tui.dashboard.board import Board
from tui.drawing.canvas import Canvas
from tui.live.pace import AUTOMATIC
from tui.live.runs import scenario_run

SMALL_TILE, TILE, LESSON, SMALL_ZOOM, ZOOM, LARGE_ZOOM = SIZES = (
    (25, 9), (36, 16), (60, 20), (76, 14), (116, 20), (150, 38),
)  # fmt: skip
"""The canvases that the screen gives a picture at 80x24, 120x36 and 200x60."""


def drawn(board, service, size=ZOOM, followed=None, look=LOOK, is_calm=False):
    """A still picture."""
    picture = Board().take(board.run, board.view)
    canvas = Canvas.blank(*size, look, picture.machines)
    board.run.log.displays[service].picture(canvas, replace(picture.scene(service), followed=followed, is_calm=is_calm))
    return canvas


def text_of(board, service, size=ZOOM, followed=None):
    return drawn(board, service, size, followed).page.plain()


def grid_of(text):
    """By server and index: the cells of a grid without commands, such as `2` or `≠3┃`. Each ends below its index."""
    lines = text.splitlines()
    top, header = next((y, found) for y, line in enumerate(lines) if (found := re.search(r"(index|timer) +\d", line)))
    indexes = list(re.compile(r"\d+").finditer(lines[top], header.start()))
    grid = {}
    for line in lines[top + 1 :]:
        start = max(0, header.start() - 4) if header[1] == "index" else 0  # A card's row has its term before the timer.
        name = re.search(r"\bn\d+", line[start : header.start() + 3])
        cells = {each.end(1): each[0] for each in re.finditer(r"≠?\b(\d+)\b┃?(?! behind)", line)}
        if name and name[0] not in grid:
            grid[name[0]] = {int(each[0]): cells[each.end()] for each in indexes if each.end() in cells}
    return grid


def health_of(text):
    """The sign before a tile's outcome."""
    return re.findall(r"^. ?([✓!✕…]) \S", text, re.MULTILINE)[-1]


def outcome_of(text):
    """A tile's line, from its sign on."""
    rows = [row[1:-1].strip() for row in text.splitlines()[1:-1]]
    first = max(y for y, row in enumerate(rows) if row.startswith(f"{health_of(text)} "))
    return " ".join(" ".join(rows[first:]).split())


def microseconds(cell):
    """The time in a cell such as `0.2 s`, `208 ms` or `-`."""
    return round(float(cell.split()[0].replace("-", "0")) * (1e3 if cell.endswith("ms") else 1e6))


def played(name):
    """A built-in scenario at its start, to be used in a `with` statement."""
    scenario = load(name)
    return closing(Watched(run=scenario_run(scenario, scenario.seed, AUTOMATIC, paused=True)))


def step_until(board, condition):
    for _ in range(20_000):
        if condition():
            return
        board.run.step()
    raise AssertionError("The condition never held.")


def lags_of(board):
    """By partition: the records that the group "billing" has not read."""
    group = board.run.session.state("broker").groups["billing"]
    return {partition.partition: group._lag_in(partition) for partition in group.positions}
