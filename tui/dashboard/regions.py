"""Where the parts of the dashboard go on a screen of a given size."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from textual.geometry import Region, Size

from tui.dashboard.board import paint_part
from tui.dashboard.cost_rows import MOST_ROWS
from tui.dashboard.layout import (
    ABOUT,
    CELL_REPORT,
    CLIENTS,
    COSTS,
    COSTS_FRAME,
    EVENTS,
    HEADER,
    LOW,
    MACHINES,
    NARROWEST,
    NODE,
    REQUEST,
    RESULT,
    STORY,
    TABS,
    TILE,
    telling_width,
    tile_id,
)
from tui.dashboard.picture import Picture, Viewpoint
from tui.dashboard.telling import choose_telling
from tui.drawing.canvas import Canvas
from tui.drawing.paper import Paper
from tui.drawing.style import Look

SHORTEST_TILE = 6
"""A tile that would get fewer rows gives them to what is told below it."""

ABOVE_TILES = {HEADER: 1, MACHINES: 4}
"""The rows of each part."""

FULL_TILE = 18
"""The rows in which a narrow tile has its whole picture."""

SHORTEST_TELLING = 6
"""The rows in which a result shows its whole sentence, with the border."""

SHORTEST_STEPS = 2
"""A row for the step that a scenario took last, and one for the next."""

TALLEST_TELLING = 18

CRAMPED = 20
"""In fewer rows, as above the console of a small terminal, the tiles need room more than a scenario's texts."""

ONE_ROW_OF_TABS = 64
"""With fewer columns, the services and the machines have a row each."""

BESIDE_NODE = 106
"""From so many columns on, an enlarged part stands beside the inspector."""

LOWEST_WITH_COSTS = 18
"""A lower board has no table of costs."""

ROOMY = 32
"""From so many rows on, the story has enough rows to give the table of costs one for each of the latest actions."""

TALL = 44
"""From so many rows on, the table of costs and the story get more."""


class CostRoom(NamedTuple):
    """The rows that the table of costs has, and those that the tiles leave it. The story makes up the difference."""

    rows: int
    kept: int


NO_COSTS = CostRoom(0, 0)


def paint_board(picture: Picture, size: Size, look: Look) -> Paper:
    """All parts on one page."""
    view = picture.view
    choose_telling(view, picture.run, size.width, size.height)
    page = Canvas.blank(size.width, size.height, look, {}, look.palette.ground).page
    for name, region in regions(size.width, size.height, view).items():
        page.paste(paint_part(name, picture, region.size, look).page, region.x, region.y)
    return page


def regions(width: int, height: int, view: Viewpoint) -> dict[str, Region]:
    """The region of each part that the user wants to see. No part moves between a scenario's start and its result."""
    has_about = bool(view.description) and view.telling != CLIENTS
    rows = view.telling_rows
    if not rows and (has_about or view.telling == RESULT):  # A saved run has a result, and no steps.
        rows = _rows_of_scenario(height, view)
    costs = _cost_rows(height, view)
    if view.zoom or view.is_upright:
        part = tile_id(view.tiles.index(view.service)) if view.zoom in (TILE, "") else view.zoom
        found = enlarge(width, height, part, has_about, view.focus == NODE, view.is_full, rows, costs)
    else:
        found = arrange(width, height, len(view.tiles), has_about, rows, costs)
    if view.focus == COSTS and COSTS in found:
        return found | {CELL_REPORT: _above(found[COSTS], len(view.cell_report))}
    return found


def _above(table: Region, lines: int) -> Region:
    """Return the region of a box with so many lines. It covers the tiles, so that the table stays under the pointer."""
    rows = min(lines + 2, table.y - ABOVE_TILES[HEADER])
    return Region(0, table.y - rows, table.width, rows)


def _cost_rows(height: int, view: Viewpoint) -> CostRoom:
    """The rows of the table of costs, which stands wherever tiles do."""
    is_out_of_place = view.zoom not in ("", TILE) or view.is_full or view.focus == NODE
    is_replaced = view.telling in (REQUEST, CLIENTS)
    if is_out_of_place or is_replaced or height < LOWEST_WITH_COSTS or view.hidden & {"status", "captions"}:
        return NO_COSTS
    if view.description or view.telling == RESULT:  # The steps tell of the earlier actions.
        rows = COSTS_FRAME + _by_height(height, low=1, usual=2, tall=4)
        return CostRoom(rows, rows)
    usual = 3 if height < ROOMY else MOST_ROWS
    most = 1 if height < 22 else _by_height(height, low=2, usual=usual, tall=MOST_ROWS)
    # The story gives up rows for later actions, so that the tiles keep their size. With the focus, it gets them back.
    kept = _by_height(height, low=most - 1, usual=1, tall=most - 1)
    if view.focus == STORY and height < TALL:
        most = kept
    return CostRoom(COSTS_FRAME + min(most, view.actions), COSTS_FRAME + kept)


def _by_height(height: int, *, low: int, usual: int, tall: int) -> int:
    """The number of rows that suits a board of this height."""
    if height < LOW:
        return low
    return usual if height < TALL else tall


def _rows_of_scenario(height: int, view: Viewpoint) -> int:
    """The rows below a scenario's tiles. They depend on no text: one that is too long for them is scrolled."""
    if height < CRAMPED:
        return SHORTEST_TELLING - 1
    if view.zoom:
        return max(SHORTEST_TELLING, height // 6)
    least = SHORTEST_STEPS + SHORTEST_TELLING
    rows = max(least, min(TALLEST_TELLING, height // 3))
    below_full_tiles = height - sum(ABOVE_TILES.values()) - FULL_TILE - _cost_rows(height, view).rows
    if view.shows_several and below_full_tiles >= least:
        return min(rows, below_full_tiles)
    return rows


@lru_cache(maxsize=16)
def enlarge(
    width: int,
    height: int,
    part: str,
    has_about: bool,
    has_node: bool,
    is_full: bool,
    telling: int = 0,
    costs: CostRoom = NO_COSTS,
) -> dict[str, Region]:
    """As `arrange`, with one part in place of the tiles. The machines share one row with the names of the services."""
    rows = {
        HEADER: 1,
        TABS: 1 if width >= ONE_ROW_OF_TABS else 2,
        part: 0,
        COSTS: costs.rows,
        ABOUT: 1 if has_about and not is_full else 0,
    }
    rows[STORY] = 1 if is_full else _story_rows(height, telling, sum(rows.values()), costs)
    found = _stacked(width, height, rows, part)
    room = found[part]
    if has_node and width >= BESIDE_NODE:
        found[part], found[NODE] = room.split_vertical(width - min(80, width * 9 // 20))
    elif has_node and room.height >= 32:
        found[part], found[NODE] = room.split_horizontal(room.height * 11 // 20)
    elif has_node:
        found[NODE] = found.pop(part)
    return _visible(found, width, height)


@lru_cache(maxsize=16)
def arrange(
    width: int, height: int, tiles: int, has_about: bool = False, telling: int = 0, costs: CostRoom = NO_COSTS
) -> dict[str, Region]:
    """The region of each part. `telling` are the rows below the tiles, if other than the usual ones are wanted.

    With `has_about`, a scenario's steps share those with the story. A low screen then has its machines in one row.
    """
    above = {HEADER: 1, TABS: 1} if has_about and height < LOW else ABOVE_TILES
    rows = above | {"tiles": 0, COSTS: costs.rows}
    rows[STORY] = _story_rows(height, telling, sum(rows.values()), costs)
    found = _stacked(width, height, rows, "tiles")
    room = found.pop("tiles")
    if has_about:
        found[ABOUT], found[STORY] = _share(found[STORY], telling_width(width, height))
    found |= {tile_id(place): region for place, region in enumerate(grid(room, tiles))}
    return _visible(found, width, height)


def _share(room: Region, columns: int) -> tuple[Region, Region]:
    """The regions of the steps and of the story, which needs so many columns."""
    if columns < room.width:
        return room.split_vertical(room.width - columns)
    return room.split_horizontal(room.height // 3)


def with_events(found: dict[str, Region]) -> dict[str, Region]:
    """The event log in place of all but the last row of the story, with more rows if a tile above can spare them."""
    if STORY not in found:
        return found
    story = found[STORY]
    tiles_end = found.get(COSTS, story).y
    above = {name: region for name, region in found.items() if region.bottom == tiles_end}
    taken = max(0, min((region.height // 4 for region in above.values()), default=0))
    events = Region(0, story.y - taken, story.width, story.height - 1 + taken)
    if events.height < 3:
        return found
    shrunk = {name: region.shrink((0, 0, taken, 0)) for name, region in above.items()}
    raised = {name: region.translate((0, -taken)) for name, region in found.items() if tiles_end <= region.y < story.y}
    return found | shrunk | raised | {EVENTS: events, STORY: Region(0, story.bottom - 1, story.width, 1)}


def _story_rows(height: int, telling: int, above: int, costs: CostRoom) -> int:
    """`above` rows are taken already, without those of the tiles."""
    room = max(0, height - above)
    if telling:
        return telling if room - telling >= SHORTEST_TILE else room
    rows = _by_height(height, low=2, usual=4 if height < ROOMY else 6, tall=8)
    return rows + costs.kept - costs.rows


def _stacked(width: int, height: int, rows: dict[str, int], rest: str) -> dict[str, Region]:
    """The parts from top to bottom. `rest` gets the rows that the others leave."""
    found = {}
    y = 0
    for name, count in (rows | {rest: max(0, height - sum(rows.values()))}).items():
        found[name] = Region(0, y, width, count)
        y += count
    return found


def _visible(found: dict[str, Region], width: int, height: int) -> dict[str, Region]:
    cut = {name: region.intersection(Region(0, 0, width, height)) for name, region in found.items()}
    return {name: region for name, region in cut.items() if region.area}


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
