"""The replicas of one key of a ring store, read from the disks.

Disks also have the data of nodes that are down, and a machine has nothing in memory that it has not written.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import reduce

from algorithms.machine import Erase, Record, Save
from algorithms.placement.fixed_buckets import TOP
from algorithms.placement.ring import HashRing
from algorithms.ring.hints import PREFIX, Hint
from algorithms.ring.settings import RingSettings
from algorithms.ring.storage import PREFIX as KEY_CELL
from algorithms.ring.versions import NOTHING, Versions, is_deleted, join, live_values
from nodes.node import Node
from tui.systems.ring.values import BELONGS_ON, DELETED_ON, LIVES_ON, Copy, KeyFace, Replica
from tui.systems.ring.words import sibling_words

HINT_CELL = PREFIX


class Cells:
    """The cells of one service on a node's disk, including writes that are not synced."""

    def __init__(self, node: Node, service: str) -> None:
        self._service = service
        self._durable = node.disk.durable.cells
        self._fresh: dict[str, Record | None] = {}
        for owner, write in node.disk.unsynced():
            if owner == service and isinstance(write, Save | Erase):
                self._fresh[write.cell] = write.value if isinstance(write, Save) else None

    def get(self, name: str) -> Record | None:
        """The value of this cell; None if there is none."""
        return self._fresh[name] if name in self._fresh else self._durable.get((self._service, name))

    def names(self) -> Iterator[str]:
        yield from (name for name, value in self._fresh.items() if value is not None)
        yield from (name for owner, name in self._durable if owner == self._service and name not in self._fresh)

    def versions(self, key: str) -> Versions:
        """The node's own versions of a key."""
        found = self.get(f"{KEY_CELL}{key}")
        return found if isinstance(found, Versions) else NOTHING

    def hint(self, target: str, key: str) -> Versions:
        """The versions that it keeps for another node."""
        found = self.get(f"{HINT_CELL}{target}/{key}")
        return found.versions if isinstance(found, Hint) else NOTHING

    def stands_in(self, target: str, key: str) -> bool:
        """Whether it keeps a hint as the next node on the ring, and not as the write's coordinator."""
        found = self.get(f"{HINT_CELL}{target}/{key}")
        return isinstance(found, Hint) and found.counted


def key_face(
    key: str, nodes: dict[str, Node], service: str, settings: RingSettings, ring: HashRing, coming: HashRing | None,
) -> KeyFace:  # fmt: skip
    """The key with its replicas in the order of the walk, then other nodes that have something of it."""
    disks = {name: Cells(node, service) for name, node in nodes.items()}
    held = {name: disk.versions(key) for name, disk in disks.items()}
    hints = [(name, to, disk.hint(to, key)) for name, disk in disks.items() for to in nodes]
    hints = [hint for hint in hints if hint[2].siblings]
    lww = settings.conflicts == "last_write_wins"
    all_ = reduce(lambda a, b: join(a, b, lww), [*held.values(), *(hint[2] for hint in hints)], NOTHING)
    running = [name for name, node in nodes.items() if service in node.machines and not node.paused]

    def copy(name: str) -> Copy:
        if name not in running:
            return Copy.IDLE if name in nodes and nodes[name].up else Copy.DOWN
        if name not in (*homes, *later):
            return Copy.STRAY
        return Copy.NOTHING if held[name].clock == NOTHING.clock else Copy.WHOLE if held[name] == all_ else Copy.BEHIND

    at = ring.position(key)
    homes = ring.homes(key, settings.n)
    later = coming.homes(key, settings.n) if coming else ()
    replicas = [
        Replica(home, copy(home), sibling_words(held.get(home, NOTHING)), token / TOP)
        for home, token in zip(homes, tokens_of(ring, at, homes), strict=True)
    ]
    replicas += [
        Replica(name, copy(name), sibling_words(versions))
        for name, versions in held.items()
        if name not in homes and (versions.clock != NOTHING.clock or name in later)
    ]
    replicas += [Replica(name, Copy.HINT, sibling_words(found), target=to) for name, to, found in hints]
    down = [home for home in homes if home not in running]
    spare = [name for name in ring.walk(ring.range_of(at)) if name not in (*homes, *later) and name in running]
    spare = spare if settings.sloppy_quorum and settings.hinted_handoff else []
    stand_ins = [name for name in spare if any(disks[name].stands_in(home, key) for home in homes)]
    signs = {home: "✕" if home in down else str(number) for number, home in enumerate(homes, 1)}
    walks = ((ring, signs | dict.fromkeys(stand_ins, "")), (coming, {name: "+" for name in later if name not in homes}))
    stops = [(sign, name, tokens_of(table, at, (name,))[0] / TOP)
             for table, found in walks if table for name, sign in found.items()]  # fmt: skip
    later = later if later != homes else ()
    own = [held.get(home, NOTHING) for home in homes]
    verb = LIVES_ON if all(map(live_values, own)) else DELETED_ON if all(map(is_deleted, own)) else BELONGS_ON
    verb = BELONGS_ON if later else verb
    return KeyFace(key, at / TOP, len(live_values(all_)), verb, tuple(replicas), later, tuple(stops))


def tokens_of(ring: HashRing, position: int, homes: tuple[str, ...]) -> tuple[int, ...]:
    """Where the walk from here first reaches each of these nodes. With hash mod n, a node may have no bucket."""
    first = ring.range_of(position)
    count = len(ring.bounds)
    found: dict[str, int] = {}
    for step in range(count):
        number = (first + step) % count
        found.setdefault(ring.owner_of_range(number), ring.bounds[number])
        if all(home in found for home in homes):
            break
    return tuple(found.get(home, position) for home in homes)
