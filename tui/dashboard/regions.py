"""Where the parts of the dashboard go on a screen of a given size."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache

from textual.geometry import Region, Size

from tui.dashboard.about import rows_of_description
from tui.dashboard.board import paint_part
from tui.dashboard.layout import (
    ABOUT,
    COMFORTABLE,
    EVENTS,
    HEADER,
    LOW,
    MACHINES,
    NARROWEST,
    NODE,
    OPENING,
    RESULT,
    STORY,
    TABS,
    TILE,
    TWO_ROWS,
    telling_width,
    tile_id,
)
from tui.dashboard.picture import Picture, Viewpoint
from tui.dashboard.telling import choose_telling
from tui.drawing.canvas import Canvas
from tui.drawing.paper import Paper
from tui.drawing.style import Look

SHORTEST_TILE = 6
"""A tile that would get fewer rows gives them to a description or a result."""

SHORTEST_STEPS = 4
"""The fewest rows for a scenario's steps below its description."""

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
    """The region of each part that the user wants to see."""
    is_scene = view.telling in (OPENING, RESULT) and not view.is_full
    has_about, rows = bool(view.description) and not is_scene, view.telling_rows
    if view.zoom or view.is_upright:
        part = tile_id(view.tiles.index(view.service)) if view.zoom in (TILE, "") else view.zoom
        found = enlarge(width, height, part, has_about, view.focus == NODE, view.is_full, rows)
    else:
        found = arrange(width, height, len(view.tiles), has_about, rows)
    room = telling_width(width, height)
    if not is_scene or STORY not in found or not view.description:  # A saved run has no steps to show.
        return found
    if room == width:
        needed = rows_of_description(view.description, width)
        if view.telling == RESULT or found[STORY].height - needed < SHORTEST_STEPS:
            return found
        told, steps = found[STORY].split_horizontal(needed)
    elif view.telling == OPENING:
        told, steps = found[STORY].split_vertical(room)
    else:
        steps, told = found[STORY].split_vertical(width - room)
    return found | {STORY: told, ABOUT: steps}


@lru_cache(maxsize=16)
def enlarge(
    width: int, height: int, part: str, has_about: bool, has_node: bool, is_full: bool, telling: int = 0
) -> dict[str, Region]:
    """As `arrange`, with one part in place of the tiles. The machines share one row with the names of the services."""
    rows = {
        HEADER: 1,
        TABS: 1 if width >= ONE_ROW_OF_TABS else 2,
        ABOUT: 1 if has_about and not is_full else 0,
        part: 0,
    }
    rows[STORY] = 1 if is_full else _story_rows(height, telling, sum(rows.values()))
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
def arrange(width: int, height: int, tiles: int, has_about: bool = False, telling: int = 0) -> dict[str, Region]:
    """The region of each part. With `has_about`, a scenario's steps have one. `telling` are the story's rows, if it
    wants other than the usual ones.
    """
    beside = has_about and width // (tiles + 1) >= COMFORTABLE and not (height >= TWO_ROWS and tiles > 2)
    rows = {HEADER: 1, ABOUT: 1 if has_about and not beside else 0, MACHINES: 4, "tiles": 0}
    rows[STORY] = _story_rows(height, telling, sum(rows.values()))
    found = _stacked(width, height, rows, "tiles")
    room = found.pop("tiles")
    if beside:
        found[ABOUT], room = room.split_vertical(min(50, width // max(3, tiles + 1)))
    found |= {tile_id(place): region for place, region in enumerate(grid(room, tiles))}
    return _visible(found, width, height)


def with_events(found: dict[str, Region]) -> dict[str, Region]:
    """The event log in place of all but the last row of the story, with more rows if a tile above can spare them."""
    if STORY not in found:
        return found
    story = found[STORY]
    above = {name: region for name, region in found.items() if region.bottom == story.y}
    taken = max(0, min((region.height // 4 for region in above.values()), default=0))
    events = Region(0, story.y - taken, story.width, story.height - 1 + taken)
    if events.height < 3:
        return found
    shrunk = {name: region.shrink((0, 0, taken, 0)) for name, region in above.items()}
    return found | shrunk | {EVENTS: events, STORY: Region(0, story.bottom - 1, story.width, 1)}


def _story_rows(height: int, telling: int, above: int) -> int:
    """`above` rows are taken already, without those of the tiles."""
    room = max(0, height - above)
    if telling:
        return telling if room - telling >= SHORTEST_TILE else room
    return 2 if height < LOW else 5 if height < 32 else 6 if height < 44 else 8


def _stacked(width: int, height: int, rows: dict[str, int], rest: str) -> dict[str, Region]:
    """The parts from top to bottom. `rest` gets the rows that the others leave."""
    found, y = {}, 0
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
        left, right = (-(-room.width * each // tiles) for each in (place, place + 1))
        yield Region(room.x + left, room.y, right - left, room.height)
