"""Places the servers' cards, the clients and the walls of a partition so that no two share a cell.

The cards stand in a circle, clockwise from the top. Several shapes of card are tried, the roomiest first, and an
arrangement counts only once its boxes are seen to be apart. So the places depend on the size and on who can reach
whom, and never on what a card says.

A card's *seat* is its place in the circle of the cluster's initial servers. If there is room, a card leaves its seat
only to get to its side of a wall, and a new server takes a free place. Otherwise all cards are arranged anew.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from functools import lru_cache
from itertools import combinations, product
from typing import NamedTuple

from playground.cluster import Side, Topology
from tui.drawing.dots import Point
from tui.tiles.cards.seats import Box, seated
from tui.tiles.parting import CLIENT_ROWS

NARROWEST = 11
"""The columns of ` n1  term 2`."""
LARGE = 16
"""A card with so many columns has margins, and may have a row of boxes for its votes."""
WIDTHS = (18, LARGE, 13, NARROWEST)

TALLEST = 5
AIRY = 4
"""A card with so many rows seldom fills them, so the next may follow without a gap."""

LANE = 4
"""The columns that messages need beside cards that follow each other without a gap."""

WIDEST_GAP = 8
"""Rows between two cards. More would only lengthen the lines."""

NARROWEST_CLIENT = 9
HIGH = 15
"""A picture with so many rows can spare one between the clients and the cards."""

WALLS = (3, 1)
"""The columns between two sides: the wall with margins, or without them if even the smallest cards do not fit."""

Names = tuple[str, ...]


class Layout(NamedTuple):
    """Each machine's box, the point at which its messages and lines end, and the columns of the walls."""

    boxes: Mapping[str, Box]
    ports: Mapping[str, Point]
    walls: tuple[int, ...] = ()


class Shape(NamedTuple):
    """The size of all cards. If they are `stacked` without gaps, their messages pass beside them."""

    width: int
    height: int
    is_stacked: bool = False

    @property
    def pitch(self) -> int:
        """The least rows from the top of a card to that of the card below it."""
        return self.height if self.is_stacked or self.height >= AIRY else self.height + 1


@lru_cache(maxsize=256)
def lay_out(
    width: int, height: int, topology: Topology, clients: Names = (), may_swap: bool = False, founders: Names = ()
) -> Layout | None:
    """The roomiest arrangement; None if the cards do not fit. Clients are left out only if no shape has room for them.

    The largest side of a partition is on the left, unless the picture `may_swap` them so that no card moves. Only the
    `founders`, which are the initial servers, have seats.
    """
    if founders and (layout := _from_seats(Box(0, 0, width, height), topology, clients, founders)):
        return layout
    for shown in dict.fromkeys((clients, ())):
        for wall, shape in product(WALLS, _shapes(width)):
            for layout in _arrangements(Box(0, 0, width, height), topology, shown, shape, may_swap, wall):
                if layout is not None and _is_clear(layout, width, height, margin=wall // 2):
                    return layout
    return None


def _from_seats(room: Box, topology: Topology, clients: Names, founders: Names) -> Layout | None:
    """Return the arrangement in which the fewest cards leave their seats; None if none does, or if it does not fit."""
    servers = topology.servers
    if topology.is_split:
        before = lay_out(room.width, room.height, Topology((Side(servers),), servers=servers), clients, False, founders)
        return _with_wall(room, before, topology) if before and len(topology.sides) == 2 else None

    seat_holders = tuple(name for name in servers if name in founders)
    if not seat_holders or seat_holders == servers:
        return None
    before = lay_out(room.width, room.height, Topology((Side(seat_holders),), servers=seat_holders), clients)
    if before is None:
        return None
    seat = before.boxes[seat_holders[0]]
    bottom = seat._replace(y=room.height - seat.height)
    boxes = seated(room, {name: bottom for name in servers if name not in founders}, list(before.boxes.values()))
    return None if boxes is None else _moved(before, boxes)


def _with_wall(room: Box, before: Layout, topology: Topology) -> Layout | None:
    """Put a wall through the middle of an arrangement, and move the machines that are not on their side of it."""
    wall = room.width // 2
    right = topology.sides[1]
    on_right = [name for name in (*right.servers, *right.clients) if name in before.boxes]
    on_left = [name for name in before.boxes if name not in on_right]  # This includes clients that reach both sides.
    for margin in (1, 0):
        start = wall + margin + 1
        halves = room._replace(width=wall - margin), room._replace(x=start, width=room.width - start)
        boxes: dict[str, Box] = {}
        for half, own in zip(halves, (on_left, on_right), strict=True):
            boxes |= seated(half, {name: before.boxes[name] for name in own}) or {}
        if len(boxes) == len(before.boxes):
            return _moved(before, boxes)._replace(walls=(wall,))
    return None


def _moved(before: Layout, boxes: Mapping[str, Box]) -> Layout:
    """Return the arrangement with some new or changed boxes."""
    ports = {name: _centre(box) for name, box in boxes.items() if box != before.boxes.get(name)}
    return Layout({**before.boxes, **boxes}, {**before.ports, **ports})


def _shapes(width: int) -> Iterator[Shape]:
    """A card takes about a third of the width, so that the middle stays free for messages."""
    most = max(NARROWEST, min(WIDTHS[0], width // 3 + 1))
    widths = [card_width for card_width in dict.fromkeys((most, *WIDTHS)) if card_width <= most]
    for height in range(TALLEST, 1, -1):
        for is_stacked in (False, True) if height < AIRY else (False,):
            for card_width in widths:
                if height < TALLEST or card_width >= LARGE:
                    yield Shape(card_width, height, is_stacked)


def _arrangements(
    room: Box, topology: Topology, clients: Names, shape: Shape, may_swap: bool, wall: int
) -> Iterator[Layout | None]:
    """The ways to place cards of one shape, the best first. Each has yet to be checked."""
    sides = topology.sides
    if not topology.is_split:
        yield _side_by_side(room, sides, [room.width], clients, shape)
        return
    if len(sides) == 2 and shape.width >= LARGE:
        orders = (sides, sides[::-1]) if may_swap else (sides,)
        for order, shown in product(orders, (clients, clients[::-1])):
            circle = _side_by_side(room, (Side(topology.servers),), [room.width], shown, shape)
            if circle is not None:
                yield _cut_through(circle, *order)
    for widths in _widths(room.width - wall * (len(sides) - 1), sides, shape):
        yield _side_by_side(room, sides, widths, clients, shape, wall)


def _is_clear(layout: Layout, width: int, height: int, margin: int) -> bool:
    """Whether all boxes are inside the picture, and clear of each other and of the walls."""
    boxes = layout.boxes.values()
    for box in boxes:
        if box.x < 0 or box.y < 0 or box.x + box.width > width or box.y + box.height > height:
            return False
        if any(box.x - margin <= wall < box.x + box.width + margin for wall in layout.walls):
            return False
    return not any(one.touches(other) for one, other in combinations(boxes, 2))


def _cut_through(circle: Layout, left: Side, right: Side) -> Layout | None:
    """The circle as it stands without a partition, if a wall can pass between its sides so that no card has to move."""

    def boxes(side: Side) -> list[Box]:
        return [circle.boxes[name] for name in (*side.servers, *side.clients) if name in circle.boxes]

    end = max(box.x + box.width for box in boxes(left))
    start = min(box.x for box in boxes(right))
    return circle._replace(walls=((end + start) // 2,)) if end < start else None


def _side_by_side(
    room: Box, sides: tuple[Side, ...], widths: list[int], clients: Names, shape: Shape, wall: int = 0
) -> Layout | None:
    """Each side in columns of its own, `wall` columns apart. A client that reaches several stands with the first."""
    elsewhere = {name for side in sides[1:] for name in side.clients}
    boxes: dict[str, Box] = {}
    ports: dict[str, Point] = {}
    walls = []
    left = 0
    for side, width in zip(sides, widths, strict=True):
        own = tuple(name for name in clients if name in side.clients or (not left and name not in elsewhere))
        top = 0 if not clients else _rows_for_clients(room, sides, clients, shape)
        found = _arranged(Box(left, top, width, room.height - top), side.servers, shape)
        if found is None:
            return None
        in_corners = _clients_in_a_row(Box(left, 0, width, CLIENT_ROWS), own, shape)
        boxes |= {**found.boxes, **in_corners}
        ports.update(found.ports)
        ports.update({name: (box.middle + 0.5, 0.5) for name, box in in_corners.items()})
        walls.append(left + width + wall // 2)
        left += width + wall
    return Layout(boxes, ports, tuple(walls[:-1]))


def _widths(total: int, sides: tuple[Side, ...], shape: Shape) -> Iterator[list[int]]:
    """Each side has room for one card. The rest is shared by size, or else goes to the largest, for a circle."""
    spare = total - shape.width * len(sides)
    if spare < 0:
        return
    servers = sum(len(side.servers) for side in sides)
    shared = [shape.width + spare * len(side.servers) // servers for side in sides[1:]]
    for others in (shared, [shape.width] * len(shared)):
        yield [total - sum(others), *others]


def _rows_for_clients(room: Box, sides: tuple[Side, ...], clients: Names, shape: Shape) -> int:
    """The rows above the cards. The top of a circle leaves its corners free for two clients."""
    has_corners = len(sides) == 1 and len(sides[0].servers) > 2 and room.width >= shape.width + 2 * NARROWEST_CLIENT + 2
    if has_corners and len(clients) <= 2:
        return int(room.height > HIGH)
    return CLIENT_ROWS + (room.height >= HIGH)


def _clients_in_a_row(row: Box, clients: Names, shape: Shape) -> dict[str, Box]:
    """As many as fit. One or two stand at the ends of the row, clear of a card in its middle."""
    clients = clients[: (row.width + 1) // (NARROWEST_CLIENT + 1)]
    if not clients:
        return {}
    if len(clients) <= 2:
        corner = (row.width - shape.width) // 2 - 1
        width = max(NARROWEST_CLIENT, min(shape.width + 2, corner))
        starts = [row.x, row.x + row.width - width][: len(clients)]
    else:
        step = (row.width + 1) // len(clients)
        width = step - 1
        starts = [row.x + place * step for place in range(len(clients))]
    return {name: Box(x, row.y, width, row.height) for name, x in zip(clients, starts, strict=True)}


def _arranged(room: Box, names: Names, shape: Shape) -> Layout | None:
    """A circle where two cards fit side by side, and else a column."""
    between = LANE if shape.is_stacked else 2
    if len(names) > 2 and room.width >= 2 * shape.width + between:
        return _circle(room, names, shape)
    return _column(room, names, shape)


def _circle(room: Box, names: Names, shape: Shape) -> Layout | None:
    """One card at the top, then pairs, and one at the bottom if the count is even."""
    count = len(names)
    levels = count // 2 + 1
    rows = _rows(room, levels, shape) or _flat_rows(room, count, shape)
    if rows is None:
        return None
    # A flat circle would hide its lines behind the cards, so a wide room is not filled.
    span = min(room.width - shape.width, 3 * max(shape.width, room.height))
    centre = room.x + (room.width - shape.width) / 2
    sines = [math.sin(2 * math.pi * place / count) for place in range(count)]
    nearest = span / 2 if shape.is_stacked else min(span, shape.width + LANE) / 2
    boxes = {}
    ports = {}
    for place, name in enumerate(names):
        level = min(place, count - place)
        is_in_pair = 0 < 2 * level < count
        offset = max(nearest, span / 2 * abs(sines[level]) / max(sines)) if is_in_pair else 0
        is_left = place > count - place
        x = math.floor(centre - offset) if is_left else math.ceil(centre + offset)
        box = Box(x, rows[level], shape.width, shape.height)
        boxes[name] = box
        ports[name] = _beside(box, is_left) if is_in_pair and shape.is_stacked else _centre(box)
    return Layout(boxes, ports)


def _column(room: Box, names: Names, shape: Shape) -> Layout | None:
    """The cards below each other. With spare columns they zigzag, so that a line need not pass behind a card."""
    rows = _rows(room, len(names), shape)
    spare = room.width - shape.width
    if rows is None or (shape.is_stacked and spare < LANE):
        return None
    boxes = {}
    for place, (name, y) in enumerate(zip(names, rows, strict=True)):
        shift = spare * (place % 2) if len(names) > 2 and spare >= LANE else spare // 2
        boxes[name] = Box(room.x + (0 if shape.is_stacked else shift), y, shape.width, shape.height)
    ports = {name: _beside(box, is_left=True) if shape.is_stacked else _centre(box) for name, box in boxes.items()}
    return Layout(boxes, ports)


def _rows(room: Box, levels: int, shape: Shape) -> list[int] | None:
    """The top rows of so many levels, evenly spread around the room's middle."""
    span = room.height - shape.height
    if span < (levels - 1) * shape.pitch:
        return None
    used = min(span, (levels - 1) * (shape.height + WIDEST_GAP))
    top = room.y + (span - used) // 2
    # An odd row goes to the upper gaps, because the top card's lines are the shortest.
    return [top + math.ceil(used * level / max(1, levels - 1)) for level in range(levels)]


def _flat_rows(room: Box, count: int, shape: Shape) -> list[int] | None:
    """In a wide, low room, the top card and the bottom one reach between the pairs next to them.

    A round circle is worth more than the last row of the tallest cards.
    """
    pairs = (count - 1) // 2
    has_bottom = count % 2 == 0
    inner = room._replace(y=room.y + CLIENT_ROWS, height=room.height - CLIENT_ROWS * (1 + has_bottom))
    rows = _rows(inner, pairs, shape)
    if rows is None or shape.height == TALLEST or room.width < 3 * shape.width + 2 * LANE:
        return None
    return [room.y, *rows, room.y + room.height - shape.height]


def _centre(box: Box) -> Point:
    """The middle of the two rows that every card fills."""
    return box.x + box.width / 2, box.y + 1.0


def _beside(box: Box, is_left: bool) -> Point:
    """The cell next to a card, towards the middle of the picture."""
    return box.x + box.width + 0.5 if is_left else box.x - 0.5, box.y + 0.5
