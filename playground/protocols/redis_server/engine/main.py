"""The engine's loop: it takes the server's orders, and answers with replies and new entries of the log."""

import faulthandler
import random
import signal
import sys
import time
from contextlib import suppress
from math import inf

from algorithms.redis_server.messages import Command
from algorithms.redis_server.settings import RedisSettings
from playground.io.fresh.line import Line
from playground.protocols.redis_server.engine.calls import (
    Close,
    Describe,
    Load,
    Orders,
    Output,
    Result,
    Role,
    Run,
    decode_question,
    encode,
)
from playground.protocols.redis_server.engine.connection import Connection
from playground.protocols.redis_server.engine.contents import contents
from playground.protocols.redis_server.engine.data import Data

MOST_MEMORY = 2 << 30
TOO_MANY_CLIENTS = b"-ERR max number of clients reached\r\n"


class Engine:
    """Blocked clients are served in the order in which they began to wait."""

    def __init__(self, data: Data) -> None:
        self._data = data
        self._log = Connection(data, 0, "")
        self._connections: dict[int, Connection] = {}
        self._blocked: dict[Connection, None] = {}

    def answer(self, now: int, orders: Orders) -> Result:
        data = self._data
        data.set_time(now)
        if orders and type(orders[0]) is Describe:
            return Result(contents=contents(data))
        if not orders or type(orders[0]) not in (Load, Role):  # Otherwise it may no longer be the primary.
            self._expire()
        for order in orders:
            match order:
                case Run():
                    self._run(order)
                case Close() if order.connection in self._connections:
                    self._close(self._connections[order.connection])
                case Load():
                    self._load(order)
                    data.set_time(now)
                case Role():
                    data.role = order
                    self._expire()
        self._wake()
        self._invalidate()
        for each in [
            connection
            for connection in self._connections.values()
            if connection.is_killed or (connection.idle_at or inf) <= now
        ]:
            self._close(each)
            data.outputs.append(Output(each.number, "close"))
        result = Result(data.outputs, data.writes, self._due(), len(self._blocked))
        data.outputs = []
        data.writes = []
        return result

    def _run(self, request: Run) -> None:
        if (connection := self._connections.get(request.connection)) is None:
            connection = Connection(self._data, request.connection, request.peer)
            self._connections[request.connection] = connection
            if len(self._data.sockets) > int(self._data.config[b"maxclients"]):
                self._data.outputs.append(Output(connection.number, "reply", TOO_MANY_CLIENTS))
                connection.kill()
        connection.requests.append(request.words)
        connection.is_early = request.is_early
        if connection not in self._blocked:
            offset = self._data.offset
            self._serve(connection)
            if self._data.offset > offset:
                self._wake()

    def _serve(self, connection: Connection) -> None:
        while connection.requests and not connection.is_killed:
            if connection.is_paused or not connection.attempt():
                self._blocked[connection] = None
                return
            self._blocked.pop(connection, None)
            self._invalidate()

    def _invalidate(self) -> None:
        for number, tracked, key in self._data.tracking.take_stale():
            for each in self._connections.values():
                if each.id == tracked.redirect if tracked.redirect else each.number == number:
                    each.invalidate(key)

    def _wake(self) -> None:
        """What one client does when it is served may unblock another."""
        offset = -1
        while self._blocked and offset < self._data.offset:
            offset = self._data.offset
            for each in list(self._blocked):
                self._serve(each)

    def _close(self, connection: Connection) -> None:
        del self._connections[connection.number]
        self._blocked.pop(connection, None)
        self._data.tracking.clients.pop(connection.number, None)
        connection.kill()
        connection._discard_subscriptions()

    def _load(self, order: Load) -> None:
        data = self._data
        if order.is_whole:
            self._log.flushall()
            data.scripts.libraries.clear()
            data.offset = 0
        for entry in order.entries:
            data.set_time(entry.time)
            for each in entry.commands:
                if not order.is_whole or each.words[0] != b"PUBLISH":
                    self._log.replay(each)
        data.offset += len(order.entries)

    def _expire(self) -> None:
        """Only the primary expires keys. The log has that as DEL, so that no clock that is set back revives them."""
        data = self._data
        for number, keyspace in data.keyspaces.items() if data.role.is_primary else ():
            for key in keyspace.take_expired():
                data.pending.append(Command(number, (b"DEL", key)))
                self._log.notify(number, key, b"expired", b"x")
        if data.role.is_primary and data.fields_due is not None and data.fields_due <= data.now:
            self._expire_fields()
        data.commit()

    def _expire_fields(self) -> None:
        """fakeredis drops the expired fields of a hash when that is read, and leaves an empty hash behind."""
        data = self._data
        data.fields_due = None
        for number, keyspace in data.keyspaces.items():
            for key, value in keyspace.hashes():
                is_empty = not value
                if fields := value.take_expired_fields():
                    data.pending.append(Command(number, (b"DEL", key) if is_empty else (b"HDEL", key, *fields)))
                    keyspace.notify_watch(key)
                    self._log.notify(number, key, b"hexpired", b"h")
                if is_empty:
                    keyspace.drop_if_over(key)
                    self._log.notify(number, key, b"del", b"g")
                data.note_expiring_fields(value)

    def _due(self) -> int | None:
        data = self._data
        expiries = [keyspace.next_expiry() for keyspace in data.keyspaces.values()] if data.role.is_primary else []
        times = [int(expiry * 1e6) + 2 for expiry in expiries if expiry is not None]  # A float may round down.
        times += [each.wait.deadline for each in self._blocked if each.wait and each.wait.deadline is not None]
        times += [idle_at for connection in self._connections.values() if (idle_at := connection.idle_at)]
        times += [data.pause.until] if data.pause.until > data.now else []
        times += [data.fields_due] if data.fields_due and data.role.is_primary else []
        return min(times, default=None) if min(times, default=0) < 1 << 62 else None


def _confine() -> None:
    """A second wall behind the sandbox of scripts: no sockets, no processes, and no endless memory."""
    if sys.platform != "win32":
        import resource

        from playground.io.sandbox import refuse_system_calls

        with suppress(ValueError, OSError):  # It is lower already, or macOS does not have it.
            resource.setrlimit(resource.RLIMIT_AS, (MOST_MEMORY, MOST_MEMORY))
        for each in (signal.SIGPROF, signal.SIGALRM):
            # Their handler would end a stuck process with a further signal, which the filter refuses.
            faulthandler.unregister(each)
        refuse_system_calls()


def main(argument: tuple[RedisSettings, str, int], line: Line) -> None:
    """Serve one life of a server, with its seed and the Unix time of its boot (us). This never returns."""
    settings, seed, booted_at = argument
    _confine()
    random.seed(seed)
    time.time = lambda: booted_at / 1e6
    data = Data(settings)
    time.time = lambda: data.now / 1e6
    engine = Engine(data)
    while True:
        line.send_bytes(encode(engine.answer(*decode_question(line.receive_bytes()))))
