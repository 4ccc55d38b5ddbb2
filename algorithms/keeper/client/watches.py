"""A client's own record of its watches, to set them again at the next server (ZooKeeper's SetWatches)."""

from __future__ import annotations

from algorithms.keeper.commands import AddWatch, Exists, GetChildren, GetData, RemoveWatches, WatchMode
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import EventType, Reply, SetWatch, WatchEvent
from algorithms.keeper.tree.paths import is_below
from algorithms.machine import Record

PERSISTENT = {WatchMode.PERSISTENT: "persistent", WatchMode.PERSISTENT_RECURSIVE: "persistent_recursive"}
FIRED = {
    EventType.NODE_CREATED: ("exists", "data"),
    EventType.NODE_DELETED: ("data", "exists", "child"),
    EventType.NODE_DATA_CHANGED: ("data", "exists"),
    EventType.NODE_CHILDREN_CHANGED: ("child",),
}
"""The kinds of standard watch that each event uses up."""


class ClientWatches:
    """Kind and path of each watch, in the order in which they were set."""

    def __init__(self) -> None:
        self._set: dict[tuple[str, str], None] = {}

    def learn(self, operation: Record, reply: Reply) -> None:
        """Record the watches that a successful operation has set or removed."""
        if type(operation) is RemoveWatches:
            self._set = {watch: None for watch in self._set if watch[1] != operation.path}
        elif reply.error is not Error.OK:
            return
        elif type(operation) is GetData and operation.watch:
            self._set["data", operation.path] = None
        elif type(operation) is Exists and operation.watch:
            self._set["exists" if reply.is_missing else "data", operation.path] = None
        elif type(operation) is GetChildren and operation.watch:
            self._set["child", operation.path] = None
        elif type(operation) is AddWatch and operation.mode in PERSISTENT:
            self._set[PERSISTENT[operation.mode], operation.path] = None

    def fired(self, event: WatchEvent) -> bool:
        """Whether a watch matches the event. A standard watch is used up by it."""
        if event.mode is not WatchMode.STANDARD:
            return self._persistent(event)
        found = [(kind, event.path) for kind in FIRED[event.event] if (kind, event.path) in self._set]
        for watch in found:
            del self._set[watch]
        return bool(found)

    def _persistent(self, event: WatchEvent) -> bool:
        kind = PERSISTENT[event.mode]
        if kind == "persistent":
            return (kind, event.path) in self._set
        return any(watch_kind == kind and is_below(event.path, path) for watch_kind, path in self._set)

    def clear(self) -> None:
        """Forget all watches, which end with the session."""
        self._set.clear()

    def to_set(self) -> tuple[SetWatch, ...]:
        """The watches to set at another server."""
        return tuple(SetWatch(kind, path) for kind, path in self._set)

    def words(self) -> tuple[str, ...]:
        """The watches in words: `/a (data)`."""
        return tuple(f"{path} ({kind.replace('_', ' ')})" for kind, path in self._set)
