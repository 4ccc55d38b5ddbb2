"""Where the parts of the dashboard go on a screen of a given size.

The tiles' regions depend only on that size and on which tiles are visible. Whatever else needs more rows, such as the
tour or the console, takes them from the pane below the tiles.
"""

from __future__ import annotations

from collections.abc import Iterator

from textual.geometry import Region, Size

from tui.dashboard.board import paint_part
from tui.dashboard.layout import (
    BESIDE,
    CELL_REPORT,
    EVENTS,
    HEADER,
    LAST_ACTION,
    MACHINES,
    NARROWEST,
    NODE,
    PANE,
    PROMPT,
    STORY,
    TABS,
    TILE,
    has_log_beside_pane,
    tile_id,
)
from tui.dashboard.lecture import ROWS_BELOW_TILE, lecture_rows
from tui.dashboard.picture import Picture, Viewpoint
from tui.dashboard.prompt import prompt_rows
from tui.dashboard.telling import choose_telling
from tui.drawing.canvas import Canvas
from tui.drawing.paper import Paper
from tui.drawing.style import Look

NODE_ROWS = ((44, 4), (30, 2), (0, 1))
"""The rows of the nodes, each after the least height of a board that has them."""

TALLEST_PANE = 14
"""A higher pane would be mostly empty, so the tiles get the rest of a large screen."""

SHORTEST_PANE = 2
"""A row for the tabs, and one for their content."""

ROWS_FOR_ZOOM = 2
"""The rows that the pane gives to an enlarged part."""

PANE_BELOW_INSPECTOR = 4
"""The most rows of the pane while the inspector, whose tree is long, has the focus."""

ROWS_FOR_WRAPPED_ACTION = 6
"""Two rows for the last action then leave the pane its tabs and three rows of text."""

PANE_BESIDE_LOG = 124
"""The columns of the pane when "What happened" stands beside it. They fit the impact of three systems."""

ONE_ROW_OF_TABS = 64
"""With fewer columns, the services and the machines have a row each."""

BESIDE_NODE = 106
"""From so many columns on, an enlarged part stands beside the inspector."""


def paint_board(picture: Picture, size: Size, look: Look) -> Paper:
    """All parts on one page."""
    view = picture.view
    choose_telling(view, picture.run, size.width, size.height)
    page = Canvas.blank(size.width, size.height, look, {}, look.palette.ground).page
    for name, region in regions(size.width, size.height, view).items():
        page.paste(paint_part(name, picture, region.size, look).page, region.x, region.y)
    return page


def regions(width: int, height: int, view: Viewpoint) -> dict[str, Region]:
    """Return the region of each visible part."""
    if view.is_lecture:
        return _lecture_regions(width, height, view)

    above = _above_pane(width, height + view.covered_rows, view)
    top = max(region.bottom for region in above.values())
    found = above | _below_tiles(Region(0, top, width, max(0, height - top)), view)
    if view.cell_report and PANE in found:
        found[CELL_REPORT] = _box_above(found[PANE], len(view.cell_report))

    board = Region(0, 0, width, height)
    clipped = {name: region.intersection(board) for name, region in found.items()}
    return {name: region for name, region in clipped.items() if region.area}


def _lecture_regions(width: int, height: int, view: Viewpoint) -> dict[str, Region]:
    """Return the regions of the header, the enlarged tile and the caption."""
    header, rest = Region(0, 0, width, height).split_horizontal(1)
    tile, _ = rest.split_horizontal(max(0, rest.height - ROWS_BELOW_TILE))
    _, caption = rest.split_horizontal(max(0, rest.height - lecture_rows(view, width)))
    found = {HEADER: header, tile_id(view.tiles.index(view.service)): tile, PROMPT: caption}
    return {name: region for name, region in found.items() if region.area}


def _above_pane(width: int, height: int, view: Viewpoint) -> dict[str, Region]:
    """Return the regions of the header, the nodes, and the tiles or the enlarged part."""
    is_enlarged = bool(view.zoom) or view.is_upright
    if is_enlarged:  # The machines share a row with the names of the services.
        nodes_part = TABS
        node_rows = 1 if width >= ONE_ROW_OF_TABS else 2
    else:
        nodes_part = MACHINES
        node_rows = next(rows for least_height, rows in NODE_ROWS if height >= least_height)
    found = {HEADER: Region(0, 0, width, 1), nodes_part: Region(0, 1, width, node_rows)}

    top = 1 + node_rows
    room = Region(0, top, width, max(0, height - top - _rows_below_tiles(height, view)))
    if is_enlarged:
        return found | _enlarged(room, view)
    return found | {tile_id(place): region for place, region in enumerate(grid(room, len(view.tiles)))}


def _rows_below_tiles(height: int, view: Viewpoint) -> int:
    """Return the rows of the pane, the last action and the prompt together."""
    if view.is_full:
        return 1
    pane_rows = min(TALLEST_PANE, (height - 2) // 3)
    if view.zoom:
        pane_rows -= ROWS_FOR_ZOOM
    if view.focus == NODE:
        pane_rows = min(pane_rows, PANE_BELOW_INSPECTOR)
    return max(SHORTEST_PANE, pane_rows) + 2


def _enlarged(room: Region, view: Viewpoint) -> dict[str, Region]:
    """Return the regions of the enlarged part and, while it has the focus, of the inspector."""
    part = tile_id(view.tiles.index(view.service)) if view.zoom in (TILE, "") else view.zoom
    if view.focus != NODE:
        return {part: room}
    if room.width >= BESIDE_NODE:
        first, second = room.split_vertical(room.width - min(80, room.width * 9 // 20))
    elif room.height >= 32:
        first, second = room.split_horizontal(room.height * 11 // 20)
    else:
        return {NODE: room}
    return {part: first, NODE: second}


def _below_tiles(room: Region, view: Viewpoint) -> dict[str, Region]:
    """Return the regions of the prompt, the last action and the pane, which get their rows in that order."""
    rows = prompt_rows(view, room.width)
    found = {PROMPT: Region(0, room.bottom - rows, room.width, rows)}  # In full screen, the tour covers the part's end.
    pane_rows = room.height - rows
    if pane_rows > 0 and view.shows_impact:
        action_rows = 2 if _wraps_last_action(room.width, pane_rows, view) else 1
        pane_rows -= action_rows
        found[LAST_ACTION] = Region(0, room.y + pane_rows, room.width, action_rows)

    pane = Region(0, room.y, room.width, max(0, pane_rows))
    if has_log_beside_pane(room.width):
        found[STORY], pane = pane.split_vertical(room.width - PANE_BESIDE_LOG)
    return found | {PANE: pane}


def _wraps_last_action(width: int, rows: int, view: Viewpoint) -> bool:
    """Return whether the last action gets a second of the `rows` that it shares with the pane.

    One narrow row cannot name every system. The tables of the other tabs do that themselves, and need the row.
    """
    has_effects = view.shows_several and view.actions > 0
    return width < BESIDE and has_effects and view.telling == STORY and rows >= ROWS_FOR_WRAPPED_ACTION


def _box_above(pane: Region, lines: int) -> Region:
    """Return the region of a box with so many lines. It covers the tiles, so that the pane stays under the pointer."""
    rows = min(lines + 2, pane.y - 1)
    return Region(pane.x, pane.y - rows, pane.width, rows)


def with_events(found: dict[str, Region]) -> dict[str, Region]:
    """Put the event log in place of "What happened"."""
    replaced = STORY if STORY in found else PANE
    return {EVENTS if name == replaced else name: region for name, region in found.items()}


def grid(room: Region, tiles: int) -> Iterator[Region]:
    """One row of tiles, or two if they would be narrow and there is height to spare. The upper row is the higher."""
    stacked = tiles > 3 and room.height >= 36
    if tiles == 1 or (room.width // tiles >= NARROWEST and not stacked):
        yield from _row(room, tiles)
        return
    upper, lower = room.split_horizontal(room.height * 3 // 5 if room.height >= 36 else room.height // 2)
    first = max(-(-tiles // 2), min(3, tiles - 1, room.width // NARROWEST))
    yield from _row(upper, first)
    yield from _row(lower, tiles - first)


def _row(room: Region, tiles: int) -> Iterator[Region]:
    for place in range(tiles):
        left, right = (-(-room.width * edge // tiles) for edge in (place, place + 1))
        yield Region(room.x + left, room.y, right - left, room.height)
