"""Where the parts of the dashboard go on a screen of a given size."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache

from textual.geometry import Region

HEADER, MACHINES, ABOUT, STORY, LANES = "header", "machines", "about", "story", "lanes"

NARROWEST = 26
"""Columns of a compact tile."""

COMFORTABLE = 38
"""Columns in which a tile shows all of its picture."""

TWO_ROWS = 50
"""A board of this many rows has room for tiles above each other."""

LOW = 28
"""A board with fewer rows has the story without its border, and all lanes in one row."""


def tile_id(place: int) -> str:
    """The name of a tile's part."""
    return f"tile-{place}"


def usual_tiles(width: int, height: int) -> int:
    """How many tiles are shown unless the user chooses them."""
    return 6 if height >= TWO_ROWS and width >= 3 * COMFORTABLE else max(1, min(3, width // NARROWEST))


def most_tiles(width: int, height: int) -> int:
    """How many tiles fit at all."""
    return max(1, width // NARROWEST) * (2 if height >= LOW else 1)


@lru_cache(maxsize=16)
def arrange(width: int, height: int, tiles: int, about: int = 0) -> dict[str, Region]:
    """The region of each part. `about` is the length of a scenario's description; 0 if there is none."""
    is_low = height < LOW
    beside = bool(about) and width // (tiles + 1) >= COMFORTABLE and not (height >= TWO_ROWS and tiles > 2)
    rows = {
        HEADER: 1,
        ABOUT: 0 if beside or not about else min(2 if is_low else 3, -(-about // max(1, width - 10))) + 1,
        MACHINES: 4,
        "tiles": 0,
        STORY: 2 if is_low else 5 if height < 33 else 6 if height < 44 else 8,
        LANES: 1 if is_low else tiles,
    }
    rows["tiles"] = max(0, height - sum(rows.values()))
    regions, y = {}, 0
    for name, count in rows.items():
        regions[name] = Region(0, y, width, count)
        y += count
    room = regions.pop("tiles")
    if beside:
        regions[ABOUT], room = room.split_vertical(min(50, width // max(3, tiles + 1)))
    regions |= {tile_id(place): region for place, region in enumerate(_grid(room, tiles))}
    visible = {name: region.intersection(Region(0, 0, width, height)) for name, region in regions.items()}
    return {name: region for name, region in visible.items() if region.area}


def _grid(room: Region, tiles: int) -> Iterator[Region]:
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
