"""Puts the wall of a partition into a graph where the fewest machines must move, so that the eye can follow them."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from math import hypot

from playground.cluster import Side
from tui.drawing.dots import Point

CLIENT_ROWS = 2


@dataclass(frozen=True)
class Floor:
    """A graph of `width` columns without a partition. A machine needs `card` columns, and a server so many `rows`."""

    homes: Mapping[str, Point]
    clients: Collection[str]
    width: int
    card: int
    rows: int

    def parted(self, orders: Sequence[Sequence[Side]]) -> tuple[dict[str, Point], int] | None:
        """The machines' places and the wall's column, with two sides in one of the `orders`; None without room."""
        walls = range(self.card, self.width - self.card)
        choices = [(self._columns(sides, wall), wall) for sides in orders for wall in walls]
        for columns, wall in sorted(choices, key=lambda choice: self._cost(*choice)):
            if points := self._settled(columns):
                return points, wall
        return None

    def _columns(self, sides: Sequence[Side], wall: int) -> dict[str, range]:
        """Where each machine may stand. A client that belongs to neither side stays on the one where it is."""
        half = self.card // 2
        left = range(wall - half)
        right = range(wall + half + 1, self.width)
        found = {name: left if x < wall else right for name, (x, _) in self.homes.items()}
        for side, columns in zip(sides, (left, right), strict=True):
            found |= {name: columns for name in (*side.servers, *side.clients) if name in found}
        return found

    def _staying(self, columns: Mapping[str, range]) -> dict[str, Point]:
        return {name: home for name, home in self.homes.items() if int(home[0]) in columns[name]}

    def _servers(self, points: Mapping[str, Point]) -> list[Point]:
        """Only these decide which place is best, or servers would move when a client first appears."""
        return [point for name, point in points.items() if name not in self.clients]

    def _cost(self, columns: Mapping[str, range], wall: int) -> tuple[int, float]:
        """Of the walls that move equally few, the best leaves most room for the captions beside it."""
        staying = self._staying(columns)
        nearest = min(abs(x - wall) for x in (0, self.width, *(x for x, _ in self._servers(staying))))
        return len(self.homes) - len(staying), -nearest

    def _settled(self, columns: Mapping[str, range]) -> dict[str, Point] | None:
        points = self._staying(columns)
        for name in [name for name in self.homes if name not in points]:
            spot = self._spot(name, columns[name], points)
            if spot is None:
                return None
            points[name] = spot
        return points

    def _spot(self, name: str, columns: range, taken: Mapping[str, Point]) -> Point | None:
        """A free place: if possible level with other machines, then with room for messages, then near its home."""
        is_client = name in self.clients
        levels = sorted({y for other, (_, y) in self.homes.items() if (other in self.clients) == is_client})
        half = self.card // 2
        ys = range(int(levels[0]), int(levels[-1]) + 1)
        spots = [(x + 0.5, y + 0.5) for y in ys for x in columns if half <= x < self.width - half]
        for other, (x, y) in taken.items():
            rows = CLIENT_ROWS if is_client or other in self.clients else self.rows
            spots = [spot for spot in spots if abs(spot[0] - x) > self.card or abs(spot[1] - y) >= rows]

        def merit(spot: Point) -> tuple[bool, float, float]:
            room = min([2 * self.card, *(_distance(spot, position) for position in self._servers(taken))])
            is_beside_clients = bool(self.clients) and spot[1] < CLIENT_ROWS
            return spot[1] in levels and not is_beside_clients, room, -_distance(spot, self.homes[name])

        return max(spots, key=merit, default=None)


def _distance(one: Point, other: Point) -> float:
    """In columns. A row is as high as two are wide."""
    return hypot(one[0] - other[0], 2 * (one[1] - other[1]))
