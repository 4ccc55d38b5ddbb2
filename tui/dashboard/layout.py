"""The names of the dashboard's parts, and how many of them fit. `regions` places them."""

from __future__ import annotations

HEADER = "header"
MACHINES = "machines"
ABOUT = "about"
COSTS = "costs"
CELL_REPORT = "cell-report"
STORY = "story"
PANE = "pane"
LAST_ACTION = "last-action"
PROMPT = "prompt"
TABS = "tabs"
NODE = "node"
CHARTS = "charts"
EVENTS = "events"
DIAGRAM = "diagram"

TILE = "tile"
"""As `Viewpoint.zoom`: the tile of the selected service."""

# The pane's tabs, besides `STORY`, `COSTS` and `ABOUT` (a scenario's steps).
REQUEST = "request"
OPENING = "opening"
RESULT = "result"
CLIENTS = "clients"

BESIDE = 100
"""From so many columns on, the pane has a border, and a scenario's steps stand beside its description."""

LOG_BESIDE = 180
"""From so many columns on, "What happened" stands beside the pane, and is not one of its tabs."""

NARROWEST = 26
"""Columns of a compact tile."""

MIN_SIDE_BY_SIDE_WIDTH = 3 * NARROWEST
"""With fewer columns, the tiles are shown one at a time."""

COMFORTABLE = 38
"""Columns in which a tile shows all of its picture."""

DETAILED_TILE_SIZE = 50, 28
"""A tile among others shows details only if it has so many columns and rows."""

TWO_ROWS = 50
"""A board of this many rows has room for tiles above each other."""

LOW = 28
"""A board with fewer rows has only one row of tiles."""

USUAL_TILES = 3
"""The number of tiles that are shown by default."""

COSTS_FRAME = 2
"""The rows of the table of costs that are no actions: its headings, and its totals."""


def tile_id(place: int) -> str:
    """The name of a tile's part."""
    return f"tile-{place}"


def usual_tiles(width: int, height: int, is_scenario: bool) -> int:
    """How many tiles are shown unless the user chooses them. Only a scenario introduces more than three services."""
    return 6 if is_scenario and height >= TWO_ROWS and width >= 3 * COMFORTABLE else USUAL_TILES


def most_tiles(width: int, height: int) -> int:
    """How many tiles fit at all."""
    return max(3, width // NARROWEST) * (2 if height >= LOW else 1)


def has_log_beside_pane(width: int) -> bool:
    """Return whether a board of this width shows "What happened" and the pane together."""
    return width >= LOG_BESIDE
