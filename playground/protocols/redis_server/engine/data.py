"""What all connections of a server share: fakeredis' server, with a log of its writes and expiry on time."""

import heapq
import random
from collections import defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from fakeredis._core import Database, FakeServer
from fakeredis.model import Hash

from algorithms.redis_server.messages import Command
from algorithms.redis_server.settings import RedisSettings
from playground.protocols.redis_server import served
from playground.protocols.redis_server.engine.calls import Output, Role
from playground.protocols.redis_server.engine.lua import Scripts
from playground.protocols.redis_server.engine.tracking import Tracking

VERSION = (7, 4, 0)
PORT = 6379


class Keyspace(Database):
    """One numbered database."""

    def __init__(self, lock: Any, tracking: Tracking) -> None:
        super().__init__(lock)
        self.changes = 0
        self._tracking = tracking
        self.is_quiet = False
        """Whether the changes that fakeredis reports are only counted, because the command's events will tell them."""

    def __getitem__(self, key: bytes) -> Any:
        self._tracking.note_read(key)
        return super().__getitem__(key)

    def notify_watch(self, key: bytes) -> None:
        self.changes += 1
        if not self.is_quiet:
            self._tracking.note_change(key)
            super().notify_watch(key)

    def abort_watches(self, keys: list[bytes]) -> None:
        for key in keys:
            super().notify_watch(key)

    def peek(self, key: bytes) -> Any:
        """The item with this key, or None. That counts as no read."""
        item = self._dict.get(key)
        return None if item is None or self.expired(item) else item

    def drop_if_over(self, key: bytes) -> None:
        """Remove a key whose time is over as it is set, or that has no members. Strings and streams may be empty."""
        if (item := self._dict.get(key)) is None:
            return
        if (item.expireat is not None and item.expireat <= self.time) or not (item.value or item.value == b""):
            del self._dict[key]

    def hashes(self) -> list[tuple[bytes, Hash]]:
        return [(key, item.value) for key, item in self._dict.items() if isinstance(item.value, Hash)]

    def wake_all(self) -> None:
        """No thread waits."""

    def take_expired(self) -> Iterator[bytes]:
        """Delete the keys whose time is over."""
        while self._expiry_heap and self._expiry_heap[0][0] < self.time:
            key = heapq.heappop(self._expiry_heap)[1]
            if key in self._dict and self.expired(self._dict[key]):
                del self._dict[key]
                self.notify_watch(key)
                yield key

    def next_expiry(self) -> float | None:
        heap = self._expiry_heap
        while heap and getattr(self._dict.get(heap[0][1]), "expireat", None) != heap[0][0]:
            heapq.heappop(heap)  # The key is gone, or has another time by now.
        return heap[0][0] if heap else None


class Pause(NamedTuple):
    """CLIENT PAUSE holds writes back `until` this Unix time (us)."""

    until: int = 0
    stops_reads: bool = False


class Data(FakeServer):
    """`now` is the Unix time (us), which stands still while a command, a transaction or a script runs."""

    def __init__(self, settings: RedisSettings) -> None:
        texts = {name: setting.default for name, setting in served.SETTABLE.items()} | served.FIXED
        texts |= {name: str(getattr(settings, field)) for name, field in served.OF_THE_SERVICE.items()}
        super().__init__(VERSION, config={name.encode(): text.encode() for name, text in texts.items()})
        self.pause = Pause()
        self.fields_due: int | None = None
        """No field of a hash expires before this Unix time (us)."""
        self.keyspaces: dict[int, Keyspace] = defaultdict(self._new_keyspace)
        self.dbs = self.keyspaces  # type: ignore[assignment]
        self.run_id = random.randbytes(20).hex()
        self.scripts = Scripts()
        self.tracking = Tracking()
        self.role = Role("", False, True, {})
        self.now = self.offset = 0
        """`offset` is the length of the log."""
        self.pending: list[Command] = []
        """The writes that will be the next entry."""
        self.writes: list[tuple[Command, ...]] = []
        self.outputs: list[Output] = []

    def _new_keyspace(self) -> Keyspace:
        keyspace = Keyspace(self.lock, self.tracking)
        keyspace.time = self.now / 1e6
        return keyspace

    def set_time(self, now: int) -> None:
        self.now = now
        for each in self.keyspaces.values():
            each.time = now / 1e6

    def remove_expired_keys(self) -> None:
        """The engine removes them itself: only on the primary, and with an entry in the log."""

    def note_expiring_fields(self, value: object) -> None:
        if isinstance(value, Hash) and value._expiry_heap:
            due = (value._expiry_heap[0][0] + 1) * 1_000 + 1  # fakeredis rounds the time down to a millisecond.
            self.fields_due = min(due, self.fields_due or due)

    def commit(self) -> bool:
        """Make an entry of the pending writes. Returns whether any of them has changed data."""
        commands = tuple(self.pending)
        self.pending = []
        if commands:
            self.writes.append(commands)
            self.offset += 1
        return any(command.words[0] != b"PUBLISH" for command in commands)

    def info_server_fields(self) -> dict[str, Any]:
        return super().info_server_fields() | {"os": "Linux", "arch_bits": 64, "process_id": 1, "tcp_port": PORT}
