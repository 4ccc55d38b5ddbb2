"""Finds places for the few cards that must leave or join a circle, while all others keep their seats."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple


class Box(NamedTuple):
    """The cells that one machine may fill."""

    x: int
    y: int
    width: int
    height: int

    @property
    def middle(self) -> int:
        return self.x + self.width // 2

    def touches(self, other: Box) -> bool:
        """Whether they overlap, or stand side by side without a column between them."""
        shares_columns = self.x <= other.x + other.width and other.x <= self.x + self.width
        return shares_columns and self.y < other.y + other.height and other.y < self.y + self.height

    def is_inside(self, room: Box) -> bool:
        """Return whether all its cells are in `room`."""
        fits_columns = room.x <= self.x and self.x + self.width <= room.x + room.width
        return fits_columns and room.y <= self.y and self.y + self.height <= room.y + room.height


def seated(room: Box, wanted: Mapping[str, Box], others: Sequence[Box] = ()) -> dict[str, Box] | None:
    """Return a box in `room` for each machine, clear of the `others`; None if there is not enough space.

    A machine whose `wanted` box is free and inside the room keeps it. The rest get free places as near as possible.
    """
    kept: dict[str, Box] = {}
    for name, box in wanted.items():
        if box.is_inside(room) and not any(map(box.touches, (*others, *kept.values()))):
            kept[name] = box
    moving = {name: box for name, box in wanted.items() if name not in kept}

    # The nearest places can leave gaps that are too small for a card. Places next to each other leave none.
    for is_packed in (False, True):
        placed = dict(kept)
        for name, box in moving.items():
            taken = (*others, *placed.values())
            free = (place for place in _places(room, box, is_packed) if not any(map(place.touches, taken)))
            place = next(free, None)
            if place is None:
                break
            placed[name] = place
        else:
            return placed
    return None


def _places(room: Box, box: Box, is_packed: bool) -> Iterator[Box]:
    """Yield the places for a box along the room's edges and middle: the nearest first, or from the top if packed."""
    spare = room.width - box.width
    if spare < 0:
        return
    columns = dict.fromkeys((room.x, room.x + spare // 2, room.x + spare))
    rows = range(room.y, room.y + room.height - box.height + 1)
    places = [box._replace(x=x, y=y) for y in rows for x in columns]
    if not is_packed:
        places.sort(key=lambda place: (abs(place.y - box.y), abs(place.x - box.x)))
    yield from places
