"""Computes where the machines of a graph stand. This is pure geometry; `tui.tiles.graph` draws the result (`Places`).

A machine is drawn as a *card*: its *chip* (the coloured name) above one or two rows of status, such as a caption. A
`Topology` groups the machines into *sides*. There is one side unless the network is partitioned, and then a vertical
*wall* separates neighbouring sides.

`arrange` puts each side's servers on an ellipse below the clients. `arrange_partitioned` instead starts from the graph
without the partition and moves as few machines as possible, so that the eye can follow them. Both are cached, so
callers must not modify a result. Widths are in terminal columns, and heights in rows.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from functools import lru_cache
from itertools import pairwise, product
from typing import NamedTuple

from playground.cluster import Side, Topology
from tui.drawing.dots import Point
from tui.tiles.parting import CLIENT_ROWS, Floor

MAX_SERVERS = 13
"""The most servers for which a graph is readable."""

CALM_WITH_CLIENTS = (32, 12)
"""The minimum size, in columns and rows, at which a graph without details shows the clients, in its corners."""

CARD = 11
"""The minimum width of a card of two rows."""
ROOMY_CARD = 15
"""The minimum width of a card of three rows."""
CLIENT = 9
"""The minimum width of a client."""

_TALL_CARD_ROWS = 3
_SHORT_CARD_ROWS = 2
_MIN_WIDTH_FOR_TALL_CARDS = 40
"""The minimum width of the whole graph for cards of three rows."""
_MIN_HEIGHT_FOR_CLIENT_GAP = 14
"""The height of the graph from which a blank row separates the clients from the servers."""
_MAX_COLUMNS_PER_ROW = 4
"""The largest ratio of an ellipse's width to its height. A flatter one would hide its lines behind the captions."""

Names = tuple[str, ...]


class Places(NamedTuple):
    """The positions of a graph's machines and walls, and the space that each machine has."""

    points: Mapping[str, Point]
    """The middle of each machine's chip, by name."""
    walls: tuple[int, ...]
    """The column of each wall."""
    rows: int
    """The height of a server's card."""
    widths: Mapping[str, int]
    """The maximum width of each machine's caption, by name."""


@lru_cache(maxsize=64)
def arrange(width: int, height: int, topology: Topology, clients: Names = ()) -> Places | None:
    """Return the roomiest arrangement with one ellipse for each side; None if the servers do not fit.

    Cards shrink from three rows to two before the clients are omitted.
    """
    server_count = sum(len(side.servers) for side in topology.sides)
    min_width = (CARD + 1) * max(2, len(topology.sides))
    if server_count > MAX_SERVERS or width < min_width:
        return None

    for shown_clients, card_rows in product((clients, ()), (_TALL_CARD_ROWS, _SHORT_CARD_ROWS)):
        places = _try_arrangement(width, height, topology, shown_clients, card_rows)
        if places is not None:
            return places
    return None


@lru_cache(maxsize=64)
def arrange_partitioned(width: int, height: int, topology: Topology, clients: Names, may_swap: bool) -> Places | None:
    """Return the arrangement of a two-sided partition that is closest to the arrangement without a partition.

    Return None if there are not exactly two sides, or if they do not fit. The first side is on the left, as in the
    dashboard's strip of machines. A picture without that strip can set `may_swap` to allow either order.
    """
    sides = topology.sides
    if len(sides) != 2:
        return None
    unpartitioned = arrange(width, height, Topology((Side(topology.servers),)), clients)
    if unpartitioned is None:
        return None

    card_rows = unpartitioned.rows
    floor = Floor(homes=unpartitioned.points, clients=clients, width=width, card=_card_width(card_rows), rows=card_rows)
    side_orders = [sides, sides[::-1]] if may_swap else [sides]
    split = floor.parted(side_orders)  # Searches for the wall's column that moves the fewest machines.
    if split is None:
        return None
    points, wall = split
    return Places(points, (wall,), card_rows, _caption_widths(points, clients, [wall], card_rows, width))


def _card_width(card_rows: int) -> int:
    return ROOMY_CARD if card_rows > _SHORT_CARD_ROWS else CARD


def _try_arrangement(width: int, height: int, topology: Topology, clients: Names, card_rows: int) -> Places | None:
    """Place the sides from left to right, with cards of the given height. Return None if they do not fit."""
    card_width = _card_width(card_rows)
    side_widths = _side_widths(width, topology.sides, card_width)
    if min(side_widths) < card_width or (card_rows > _SHORT_CARD_ROWS and width < _MIN_WIDTH_FOR_TALL_CARDS):
        return None

    top = _rows_for_clients(width, height, topology, clients)
    points: dict[str, Point] = {}
    right_edges = []
    left = 0
    for side, side_width in zip(topology.sides, side_widths, strict=True):
        server_cells = _place_on_ellipse(side.servers, side_width, height - top, card_width, card_rows)
        if server_cells is None:
            return None
        for name, (x, y) in server_cells.items():
            points[name] = (left + x + 0.5, top + y + 0.5)  # The middle of the cell.

        side_clients = [name for name in clients if _side_of(name, topology) is side]
        side_clients = side_clients[: side_width // CLIENT]
        for name, x in zip(side_clients, _client_columns(len(side_clients), side_width), strict=True):
            points[name] = (left + x + 0.5, 0.5)

        right_edges.append(left + side_width)
        left += side_width + 1  # One column for the wall.

    walls = right_edges[:-1]
    return Places(points, tuple(walls), card_rows, _caption_widths(points, clients, walls, card_rows, width))


def _rows_for_clients(width: int, height: int, topology: Topology, clients: Names) -> int:
    """Return the number of rows to keep free for the clients above the servers."""
    if not clients:
        return 0
    # The top of a single ellipse leaves its corners free for two clients.
    is_one_ellipse = len(topology.sides) == 1 and len(topology.sides[0].servers) > 2
    min_width_for_corners, _ = CALM_WITH_CLIENTS
    if is_one_ellipse and len(clients) <= 2 and width >= min_width_for_corners:
        return 1
    return CLIENT_ROWS + 1 if height >= _MIN_HEIGHT_FOR_CLIENT_GAP else CLIENT_ROWS


def _side_widths(width: int, sides: tuple[Side, ...], card_width: int) -> list[int]:
    """Divide `width` among the sides of a partition. Each gets one card's width, plus a share of the rest."""
    spare_columns = width - (card_width + 1) * len(sides) + 1
    weights: list[float]
    if spare_columns > 2 * card_width:
        weights = [len(side.servers) for side in sides]
    else:
        # Columns are scarce, so favour the largest side, which needs them for its ellipse. No weight may be zero.
        weights = [(len(side.servers) - 1) ** 2 + 0.1 for side in sides]

    # The epsilon keeps a rounding error from costing a whole column.
    return [card_width + math.floor(spare_columns * weight / sum(weights) + 1e-9) for weight in weights]


def _side_of(client: str, topology: Topology) -> Side:
    """Return the side of a partition that contains `client`, or the first side if none does."""
    return next((side for side in topology.sides if client in side.clients), topology.sides[0])


def _client_columns(count: int, width: int) -> list[int]:
    """Return the middle column of each of `count` clients. Up to two take the corners; more are spread evenly."""
    if count <= 2:
        inset = min(CLIENT - 2, width // (2 * max(1, count)))
        return [inset, width - 1 - inset][:count]
    return [slot_middle(index, count, width) for index in range(count)]


def slot_middle(index: int, count: int, width: int) -> int:
    """Return the middle column of the slot `index`, when `width` is divided into `count` equal slots."""
    return (2 * index + 1) * width // (2 * count)


def _place_on_ellipse(
    names: Names, width: int, height: int, card_width: int, card_rows: int
) -> dict[str, tuple[int, int]] | None:
    """Return the column and row of each server, clockwise from the top of an ellipse that fills the rectangle.

    In a rectangle that is too narrow for an ellipse, the servers are stacked instead. Return None if they do not fit.
    """
    count = len(names)
    is_ellipse = width > 2 * card_width
    raw_xs, raw_ys = _circle_coordinates(count) if is_ellipse else _stack_coordinates(count)

    levels = sorted(set(raw_ys))  # Servers at the same height share a level.
    if len(levels) * card_rows > height:
        return None
    # Two servers leave a quarter of the spare rows above them and a quarter below. More use the full height.
    top = (height - 2 * card_rows) // 4 if count == 2 else 0
    bottom = height - card_rows - top
    level_rows = _scale_to_range(levels, top, bottom)
    if any(lower - upper <= card_rows for upper, lower in pairwise(level_rows)):
        # Some cards would touch, so space the levels evenly.
        level_rows = _scale_to_range(range(len(levels)), top, bottom)

    margin = max(card_width // 2, (width - _MAX_COLUMNS_PER_ROW * height) // 2)
    columns = _scale_to_range(raw_xs, margin, width - 1 - margin)
    if is_ellipse:
        middle = (width - 1) // 2
        min_offset = (card_width + 2) // 2
        columns = [_push_from_middle(x, raw_x, middle, min_offset) for x, raw_x in zip(columns, raw_xs, strict=True)]

    rows = [level_rows[levels.index(raw_y)] for raw_y in raw_ys]
    return {name: (x, y) for name, x, y in zip(names, columns, rows, strict=True)}


def _circle_coordinates(count: int) -> tuple[list[float], list[float]]:
    """Return the x and y values of `count` points on the unit circle, clockwise from the top."""
    angles = [2 * math.pi * index / count for index in range(count)]
    # Round, so that points that mirror each other get exactly the same y.
    xs = [round(math.sin(angle), 6) for angle in angles]
    ys = [round(-math.cos(angle), 6) for angle in angles]
    return xs, ys


def _stack_coordinates(count: int) -> tuple[list[float], list[float]]:
    """Return the x and y values of `count` points below each other. More than two form a zigzag."""
    ys = [float(index) for index in range(count)]
    if count <= 2:
        return [0.0] * count, ys
    return [y % 2 for y in ys], ys


def _push_from_middle(x: int, direction: float, middle: int, min_offset: int) -> int:
    """Move `x` at least `min_offset` columns from `middle`, so that two servers in one row do not overlap.

    A positive `direction` moves it to the right, a negative one to the left, and zero not at all.
    """
    if direction > 0:
        return max(x, middle + min_offset)
    if direction < 0:
        return min(x, middle - min_offset)
    return x


def _scale_to_range(values: Sequence[float], low: int, high: int) -> list[int]:
    """Map `values` linearly onto the integers from `low` to `high`. If all are equal, they map to the middle."""
    smallest = min(values)
    span = max(values) - smallest
    if not span:
        return [round(low + (high - low) * 0.5)] * len(values)
    fractions = [(value - smallest) / span for value in values]
    return [round(low + (high - low) * fraction) for fraction in fractions]


def _width_beside_wall(x: int, wall: int, width: int) -> int:
    """Return the width of the widest caption around the column `x` that does not cover the wall."""
    centred_width = 2 * abs(x - wall) - 1
    # The graph's edge pushes a caption towards the wall, so it must also fit between the two.
    side_width = wall if x < wall else width - wall - 1
    return min(centred_width, side_width)


def _caption_widths(
    points: Mapping[str, Point], clients: Names, walls: list[int], card_rows: int, width: int
) -> dict[str, int]:
    """Return the maximum width of each machine's caption: about halfway to a neighbour, and never over a wall."""
    widths = {}
    for name, (x, y) in points.items():
        is_client = name in clients
        height = min(card_rows, CLIENT_ROWS) if is_client else card_rows
        limits: list[float] = [width]
        limits += [_width_beside_wall(int(x), wall, width) for wall in walls]
        for other, (other_x, other_y) in points.items():
            # The clients are above all servers' captions, so they do not limit those.
            is_obstacle = other != name and (is_client or other not in clients)
            if is_obstacle and abs(y - other_y) < height:
                limits.append(abs(x - other_x) - 1)
        widths[name] = int(min(limits))
    return widths
