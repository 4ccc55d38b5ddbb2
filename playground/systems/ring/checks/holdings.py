"""Tracks which node holds which versions of each key: the cells of all disks, written or durable, of nodes up or down.

It follows the writes of machines, and reads a disk again whenever it may have lost data.
"""

from collections.abc import Iterable, Iterator

from algorithms.machine import Erase, Record, Save
from algorithms.ring.hints import Hint
from algorithms.ring.versions import Versions
from nodes.disk import Disk

KEY = "key/"
HINT = "hint/"


def key_of(cell: str) -> str | None:
    """The key that a cell is about; None for other cells."""
    if cell.startswith(KEY):
        return cell[len(KEY) :]
    return cell.split("/", 2)[2] if cell.startswith(HINT) else None


def versions_in(value: Record | None) -> Versions | None:
    """The versions in a cell of a key or a hint."""
    if type(value) is Versions:
        return value
    return value.versions if type(value) is Hint else None


class Holdings:
    """The copies and hints of all nodes, by key."""

    def __init__(self, service: str) -> None:
        self.service = service
        self.copies: dict[str, dict[str, Versions]] = {}
        """By key and node."""
        self.hints: dict[str, dict[tuple[str, str], Versions]] = {}
        """By key, then by node and cell."""

    def put(self, node: str, cell: str, key: str, held: Versions | None) -> Versions | None:
        """Record the new content of a cell (None: erased). Returns the previous content."""
        if cell.startswith(KEY):
            copies = self.copies.setdefault(key, {})
            before = copies.pop(node, None)
            if held is not None:
                copies[node] = held
            return before
        hints = self.hints.setdefault(key, {})
        before = hints.pop((node, cell), None)
        if held is not None:
            hints[node, cell] = held
        return before

    def reread(self, node: str, disk: Disk) -> list[str]:
        """Replace the node's entries by the content of its disk. Returns the affected keys."""
        concerned: dict[str, None] = {}
        for key, copies in self.copies.items():
            if copies.pop(node, None) is not None:
                concerned[key] = None
        for key, hints in self.hints.items():
            for place in [place for place in hints if place[0] == node]:
                del hints[place]
                concerned[key] = None
        for cell, value in cells_on(disk, self.service).items():
            about = key_of(cell)
            held = versions_in(value)
            if about is not None and held is not None:
                self.put(node, cell, about, held)
                concerned[about] = None
        return list(concerned)

    def held_by(self, node: str) -> dict[str, Versions]:
        """Return the node's copies and hints, by cell."""
        cells = {KEY + key: copies[node] for key, copies in self.copies.items() if node in copies}
        for hints in self.hints.values():
            cells |= {cell: held for (holder, cell), held in hints.items() if holder == node}
        return cells

    def keys_on(self, node: str) -> list[str]:
        """The keys of which the node has a copy or a hint."""
        keys = {**self.copies, **self.hints}
        return [key for key in keys if any(holder == node for holder, _, _ in self.cells_of(key))]

    def elsewhere(self, key: str, homes: Iterable[str]) -> Iterator[tuple[str, str, Versions]]:
        """All copies outside the home nodes, and all hints: the node, the form, and the versions."""
        at_home = tuple(homes)
        for node, held in self.copies.get(key, {}).items():
            if node not in at_home:
                yield node, "", held
        for (node, cell), held in self.hints.get(key, {}).items():
            yield node, f" as a hint for {cell.split('/', 2)[1]}", held

    def cells_of(self, key: str) -> Iterator[tuple[str, str, Versions]]:
        """Every cell about the key: its node, name and versions."""
        for node, held in self.copies.get(key, {}).items():
            yield node, KEY + key, held
        for (node, cell), held in self.hints.get(key, {}).items():
            yield node, cell, held


def cells_on(disk: Disk, service: str) -> dict[str, Record]:
    """All cells of the service, as a booting process would find them."""
    cells = {cell: value for (owner, cell), value in disk.durable.cells.items() if owner == service}
    for owner, write in disk.unsynced():
        if owner == service and isinstance(write, Save):
            cells[write.cell] = write.value
        elif owner == service and isinstance(write, Erase):
            cells.pop(write.cell, None)
    return cells
