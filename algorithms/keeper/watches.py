"""The watches that one server's clients have set (ZooKeeper programmer's guide, "ZooKeeper Watches").

A standard watch fires once and is removed before its event leaves. Anyone may watch anything; whether the client may
read the changed znode is checked when the watch fires (see `delivery`).

A client gets no watch event for a znode that it may not read. Such a change still uses up a one-time watch at the
server. The client does not know that, and sets the watch again when it reconnects, so its next server may report the
old change.
"""

from __future__ import annotations

from algorithms.keeper.commands import WatchMode
from algorithms.keeper.messages import EventType
from algorithms.keeper.tree.data_tree import Change
from algorithms.keeper.tree.paths import ROOT, parent_of

STANDARD = ("data", "exists", "child")
PERSISTENT = {"persistent": WatchMode.PERSISTENT, "persistent_recursive": WatchMode.PERSISTENT_RECURSIVE}
KINDS = (*STANDARD, *PERSISTENT)

Fired = tuple[int, EventType, str, WatchMode]
"""The session to notify, and what of."""


class Watches:
    """The watching sessions by kind and path, in the order in which they set their watches."""

    def __init__(self) -> None:
        self._by_path: dict[tuple[str, str], dict[int, None]] = {}
        self._persistent_kinds: dict[str, WatchMode] = {}
        """`PERSISTENT`, once such a watch was set. Until then no change needs to look at the paths above it."""

    def add(self, kind: str, path: str, session_id: int) -> None:
        """Set a watch. `kind` as in `WatchView`."""
        self._by_path.setdefault((kind, path), {})[session_id] = None
        if kind in PERSISTENT:
            self._persistent_kinds = PERSISTENT

    def has(self, path: str, session_id: int, kinds: tuple[str, ...]) -> bool:
        """Whether the session has a watch of `path` that is of one of these kinds."""
        return any(session_id in self._by_path.get((kind, path), ()) for kind in kinds)

    def remove(self, path: str, session_id: int, kinds: tuple[str, ...] = KINDS) -> bool:
        """Remove the session's watches of `path` that are of these kinds; False if there was none."""
        found = [self._discard(kind, path, session_id) for kind in kinds]
        return any(found)

    def forget(self, session_id: int) -> None:
        for kind, path in tuple(self._by_path):
            self._discard(kind, path, session_id)

    def _discard(self, kind: str, path: str, session_id: int) -> bool:
        watching = self._by_path.get((kind, path), {})
        if session_id not in watching:
            return False
        del watching[session_id]
        if not watching:
            del self._by_path[kind, path]
        return True

    def listed(self) -> tuple[tuple[str, str, int], ...]:
        """Path, kind and session of every watch, sorted."""
        return tuple(sorted((path, kind, watcher) for (kind, path), who in self._by_path.items() for watcher in who))

    def count(self, path: str) -> int:
        """The number of watches of exactly this path."""
        return sum(len(self._by_path.get((kind, path), ())) for kind in KINDS)

    # ------------------------------------------------------------ firing

    def fire(self, change: Change) -> list[Fired]:
        """The notifications that a change causes. Removes the standard watches among them."""
        if not self._by_path:
            return []
        event, path, _ = change
        kinds: tuple[str, ...] = ("data", "exists")
        if event is EventType.NODE_CHILDREN_CHANGED:
            kinds = ("child",)
        elif event is EventType.NODE_DELETED:
            kinds = STANDARD
        notified: dict[int, None] = {}
        for kind in kinds:
            notified.update(self._by_path.pop((kind, path), {}))
        fired = [(watcher, event, path, WatchMode.STANDARD) for watcher in notified]
        for kind, mode in self._persistent_kinds.items():
            fired += [
                (watcher, event, path, mode) for watcher in self._persistent(kind, change) if watcher not in notified
            ]
        return fired

    def _persistent(self, kind: str, change: Change) -> list[int]:
        """The sessions whose persistent watches of this kind fire.

        A recursive watch reports every change at or below its path. It skips changes of a list of children, because it
        reports the child itself.
        """
        if kind == "persistent":
            return list(self._by_path.get((kind, change.path), {}))
        if change.event is EventType.NODE_CHILDREN_CHANGED:
            return []
        found: dict[int, None] = {}
        path = change.path
        while True:
            found.update(self._by_path.get((kind, path), {}))
            if path == ROOT:
                return list(found)
            path = parent_of(path)
