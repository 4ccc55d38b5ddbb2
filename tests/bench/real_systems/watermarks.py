"""Notes when records of real Kafka become readable, which is where a report's "unread for" begins.

No client can tell: its answers may be lost, or it waits for a silent broker. So each broker is asked directly.
"""

from __future__ import annotations

import socket
import struct
import time
from contextlib import suppress
from pathlib import Path
from threading import Event, Thread

from real_systems.network import address_of

INTERVAL = 0.1
TOPIC = b"orders"
LIST_OFFSETS = 2
VERSION = 1
CONSUMER = -1
LATEST = -1
ANSWER = struct.Struct(">ihqq")
"""A partition, an error code, a timestamp and the high watermark."""


class Watermarks:
    """Logs a `readable` event whenever a partition's leader reports a higher watermark."""

    def __init__(self, servers: list[str], partitions: int) -> None:
        self._servers = servers
        self._partitions = partitions
        self._threads: list[Thread] = []
        self._stopped = Event()
        self.newest: dict[str, int] = {}
        """By partition: the offset of its last readable record."""

    def start(self, file: Path) -> None:
        self._stopped.clear()
        self._threads = [Thread(target=self._watch, args=(server, file), daemon=True) for server in self._servers]
        for thread in self._threads:
            thread.start()

    def stop(self) -> None:
        self._stopped.set()
        for thread in self._threads:
            thread.join()

    def _watch(self, server: str, file: Path) -> None:
        while not self._stopped.wait(INTERVAL):
            # A broker that is down or paused hands out nothing, so it is just asked again.
            with suppress(OSError, struct.error), socket.create_connection((address_of(server), 9092), 5) as broker:
                while not self._stopped.wait(INTERVAL):
                    self._note(self._ask(broker), file)

    def _ask(self, broker: socket.socket) -> dict[str, int]:
        header = struct.pack(">hhih", LIST_OFFSETS, VERSION, 0, 0)
        topic = struct.pack(f">iih{len(TOPIC)}si", CONSUMER, 1, len(TOPIC), TOPIC, self._partitions)
        request = header + topic + b"".join(struct.pack(">iq", number, LATEST) for number in range(self._partitions))
        broker.sendall(struct.pack(">i", len(request)) + request)
        with broker.makefile("rb") as reply:
            (size,) = struct.unpack(">i", reply.read(4))
            answers = ANSWER.iter_unpack(reply.read(size)[-ANSWER.size * self._partitions :])
        return {f"orders/{number}": watermark - 1 for number, error, _, watermark in answers if not error}

    def _note(self, offsets: dict[str, int], file: Path) -> None:
        with file.open("a", encoding="utf-8") as log:
            for shard, offset in offsets.items():
                if offset > self.newest.get(shard, -1):
                    self.newest[shard] = offset
                    log.write(f"{time.time_ns() // 1000} readable {shard} {offset}\n")
