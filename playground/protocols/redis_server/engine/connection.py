"""One client of fakeredis, without threads: a blocked command is tried again whenever the data has changed.

As in Redis 7, the log gets the effects of a script or a transaction, which are the writes that it has made.
"""

from collections import deque
from collections.abc import Callable
from functools import cache, partial
from math import ceil
from typing import Any, NamedTuple

import redis
from fakeredis._commands import Signature
from fakeredis._core import CommandItem
from fakeredis._helpers import NoResponse, SimpleError, compile_pattern
from fakeredis._socket._fakesocket import FakeSocket
from fakeredis._socket._resp import extract_command
from fakeredis.model import get_command_info, is_write_command

from algorithms.redis_server.messages import Command
from algorithms.units import SECOND
from playground.protocols.redis_server.engine.calls import Output
from playground.protocols.redis_server.engine.changes import Write
from playground.protocols.redis_server.engine.commands import OWN, Client
from playground.protocols.redis_server.engine.data import PORT, Data
from playground.protocols.redis_server.engine.replies import as_in_redis, encoded, reply_to

DEMOTED = "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)"
WITHOUT_KEYS = ("flush", "swapdb", "function")
"""The writes that begin like this have no events."""
MAY_REPLICATE = ("eval", "evalsha", "fcall", "publish", "spublish", "pfcount")
"""A pause of writes holds these back too."""


class Wait(NamedTuple):
    """A blocked command. `attempt` is the first one that fakeredis has made of it."""

    deadline: int | None
    attempt: Callable[[bool], Any]


def _changed_in_silence(name: str, arguments: list[bytes], result: Any) -> bytes | None:
    """The key that a command has changed, if fakeredis neither tells those who WATCH it nor removes an emptied list."""
    if not result or isinstance(result, SimpleError | NoResponse):
        return None
    if name.endswith("mpop"):
        return bytes(result[0])
    return arguments[0] if name in ("xdel", "xtrim") else None


@cache
def _writes(name: str) -> bool:
    return is_write_command(name.encode())


class Connection(FakeSocket):
    """The connection 0 carries out the entries of the log, and logs nothing."""

    def __init__(self, data: Data, number: int, peer: str) -> None:
        facts = {"addr": peer, "laddr": f"{data.role.primary}:{PORT}", "name": "", "flags": "N"}
        super().__init__(data, 0, client_class=redis.Redis, client_info=facts)
        self.data = data
        self.number = number
        self.requests = deque[list[bytes]]()
        """The first one may be blocked."""
        self.wait: Wait | None = None
        self.active_at = data.now
        self.is_early = False
        """As in its last `Run`."""
        self.written = 0
        """The length of the log after this client's last write."""
        self._reply: bytearray | None = None
        """While its own command runs: what the client gets for it."""
        self._result: Any = None
        if not number:
            data.sockets.remove(self)  # It is no client, so none may list it or kill it.

    def __hash__(self) -> int:
        """Subscribers are kept in sets, whose order must not depend on addresses."""
        return self.number

    @property
    def protocol(self) -> int:
        return self._client_info.protocol_version

    @property
    def id(self) -> int:
        """What CLIENT ID returns."""
        return int(self._client_info["id"])

    @property
    def is_killed(self) -> bool:
        return self._killed

    @property
    def is_paused(self) -> bool:
        """Whether CLIENT PAUSE holds its next request back."""
        if self.data.pause.until <= self.data.now or self.wait is not None:
            return False
        name = self.requests[0][0].lower().decode("latin-1")
        if name == "exec":
            names = [signature.name for _, signature, _ in self._transaction or ()]
        else:
            names = [extract_command([word.decode("latin-1").encode() for word in self.requests[0][:2]])[0]]
        return self.data.pause.stops_reads or any(_writes(name) or name in MAY_REPLICATE for name in names)

    @property
    def idle_at(self) -> int | None:
        """When the setting `timeout` closes it. Redis counts whole seconds, and spares those who wait."""
        timeout = int(self.data.config[b"timeout"])
        if not timeout or self._pubsub or self.requests:
            return None
        return (self.active_at // SECOND + timeout + 1) * SECOND

    def described(self) -> bytes:
        """Its line of CLIENT LIST."""
        data = self.data
        queued = self._transaction
        states = {
            "P": bool(self._pubsub),
            "x": queued is not None,
            "b": self.wait is not None,
            "t": self.number in data.tracking.clients,
        }
        flags = "".join(letter for letter, holds in states.items() if holds)
        subscriptions = {"sub": data.subscribers, "psub": data.psubscribers, "ssub": data.ssubscribers}
        self._client_info.update(
            {kind: sum(self in clients for clients in channels.values()) for kind, channels in subscriptions.items()},
            db=self._db_num,
            flags=flags or "N",
            idle=data.now // SECOND - self.active_at // SECOND,
            multi=-1 if queued is None else len(queued),
        )
        return self._client_info.as_bytes() + b"\n"

    # ------------------------------------------------------------ requests and replies

    def attempt(self) -> bool:
        """Carry out the first request. Returns False if it is blocked."""
        words = self.requests[0]
        was_blocked = self.wait is not None
        self._reply = bytearray()
        self.active_at = self.data.now
        if was_blocked and not self.data.role.is_primary and words[0].lower() != b"xread":
            self._reply += encoded(SimpleError(DEMOTED), self.protocol)
            self.wait = None
            self.kill()
        else:
            self.data.tracking.writer = self.number
            self._process_guarded(words)
            self.data.tracking.writer = 0
        if (tracked := self.data.tracking.clients.get(self.number)) and self._transaction is None:
            tracked.has_chosen &= [each.upper() for each in words[:2]] == [b"CLIENT", b"CACHING"]
        reply = bytes(self._reply)
        self._reply = None
        self._blocked = self.wait is not None
        has_written = self.data.commit()
        if has_written:
            self.written = self.data.offset
        if self.wait is None:
            self.requests.popleft()
            self.data.outputs.append(Output(self.number, "reply", reply, self.written if has_written else 0))
        return self.wait is None

    def _process_guarded(self, words: list[bytes]) -> None:
        try:
            self._process_command(words)
        except MemoryError:
            self.put_response(self._decode_result(SimpleError("OOM command not allowed: the server is out of memory")))
        except Exception as error:  # fakeredis expects valid UTF-8 in many places, for example.
            sentence = f"ERR unknown command: the playground fails on this one with {type(error).__name__}"
            self.put_response(self._decode_result(SimpleError(sentence)))

    def _decode_result(self, result: Any) -> Any:
        """fakeredis calls this with the result of a request, right before `put_response`."""
        if not isinstance(result, NoResponse):
            self.wait = None
        self._result = result
        return result

    def put_response(self, msg: Any) -> None:
        if self._reply is not None and msg is self._result:
            self._reply += reply_to(self.requests[0][0].lower().decode("latin-1"), msg, self.protocol)
            return
        pushed = encoded(msg, self.protocol, b">" if self.protocol == 3 else b"*")
        if self._reply is not None:
            self._reply += pushed
        else:
            self.data.outputs.append(Output(self.number, "push", pushed))

    def invalidate(self, key: bytes) -> None:
        """Tell the client that its copy of a key is stale. In RESP2 only a subscriber can be told."""
        if self.protocol == 3:
            self.put_response([b"invalidate", [key]])
        elif self._pubsub:
            self.put_response([b"message", b"__redis__:invalidate", [key]])

    def _blocking(
        self, timeout: float | None, func: Callable[[bool], Any], shape: Callable[[Any], Any] | None = None
    ) -> Any:
        wait = self.wait or Wait(self.data.now + ceil(timeout * 1e6) if timeout else None, func)
        # The id `$` of XREAD means the end of the stream at the time of the first attempt.
        is_reading = self.wait is not None and self.requests[0][0].lower() == b"xread"
        result = wait.attempt(False) if is_reading else func(self.wait is None)
        is_over = self._unblock_reason is not None or (wait.deadline is not None and wait.deadline <= self.data.now)
        if result is None and self.number and not (is_over or self._in_transaction or self._script_resp):
            self.wait = wait
            return NoResponse()
        self._take_unblock_reason()
        return result if shape is None else shape(result)

    # ------------------------------------------------------------ commands

    def _name_to_func(self, cmd_name: str) -> tuple[Callable[[Any], Any] | None, Signature]:
        function, signature = super()._name_to_func(cmd_name)
        if refusal := self._refusal(cmd_name):
            raise refusal
        client: Client = self
        return partial(OWN[cmd_name], client) if cmd_name in OWN else function, signature

    def _unknown_subcommand(self, fields: list[bytes]) -> None:
        """It gets the error of an unknown command, which the gateway reports."""

    def _hello_auth(self, username: bytes, password: bytes) -> None:
        """Any password will do, as for AUTH."""

    def _refusal(self, name: str) -> SimpleError | None:
        if self.is_early and (info := get_command_info(name.encode())) and b"loading" not in info.flags:
            return SimpleError("LOADING Redis is loading the dataset in memory")
        if not self.number or not _writes(name):
            return None
        if not self.data.role.is_primary:
            return SimpleError("READONLY You can't write against a read only replica.")
        if not self.data.role.has_enough_replicas:
            return SimpleError("NOREPLICAS Not enough good replicas to write.")
        return None

    def _run_command(
        self, func: Callable[[Any], Any] | None, sig: Signature, args: list[Any], from_script: bool
    ) -> Any:
        if refusal := self._refusal(sig.name):  # The role may have changed since a transaction has queued it.
            return refusal
        number = self._db_num
        keyspace = self.data.keyspaces[self._db_num]
        subscriptions = self._pubsub
        changes = keyspace.changes
        is_free = self.protocol == 3 and "subscribe" not in sig.name and sig.name != "reset"
        if is_free:  # In RESP3 a subscriber may send any command.
            self._pubsub = 0
        tracking = self.data.tracking
        tracked = tracking.clients.get(self.number)
        tracking.reader = tracked if tracked and tracked.remembers and not _writes(sig.name) else None
        is_watched = bool(args) and _writes(sig.name) and not sig.name.startswith(WITHOUT_KEYS)
        write = Write(self.data.keyspaces, number, sig.name, args) if is_watched else None
        keyspace.is_quiet = is_watched
        try:
            result = super()._run_command(func, sig, args, from_script)
        finally:
            tracking.reader = None
            keyspace.is_quiet = False
            self._pubsub = subscriptions if is_free else self._pubsub
        result = as_in_redis(sig.name, result)
        if write is not None:
            self._announce(write, args, result)
        elif (key := _changed_in_silence(sig.name, args, result)) is not None:
            if key in keyspace and keyspace[key].value == []:
                del keyspace[key]
            if keyspace.changes == changes:
                keyspace.notify_watch(key)
        has_changed = keyspace.changes > changes or (write is not None and write.has_changed)
        if self.number and self._must_log(sig.name, result, has_changed):
            words = (*sig.name.upper().encode().split(), *args)
            if sig.name == "spop":  # A replica would draw other members.
                words = (b"SREM", args[0], *(result if isinstance(result, list) else [result]))
            self.data.pending.append(Command(number, words))
        return result

    def _announce(self, write: Write, arguments: list[bytes], result: Any) -> None:
        """Tell watchers and subscribers what a command has changed."""
        if isinstance(result, SimpleError):
            return
        for event in write.finish(None if isinstance(result, NoResponse) else result):
            keyspace = self.data.keyspaces[event.db]
            if event.touches_key:
                keyspace.notify_watch(event.key)
            self.notify(event.db, event.key, event.name.encode(), event.letter)
        if arguments and (item := self.data.keyspaces[self._db_num].peek(arguments[0])) is not None:
            self.data.note_expiring_fields(item.value)

    def run_unlogged(self, name: str, arguments: list[Any]) -> Any:
        """Carry out a command of fakeredis as a part of another, which the log gets instead."""
        return super()._run_command(*super()._name_to_func(name), arguments, False)

    def _must_log(self, name: str, result: Any, has_changed: bool) -> bool:
        if name == "publish":  # It reaches the subscribers of replicas too.
            return bool(self.data.role.is_primary and self.data.role.replicas)
        # The groups of streams, and functions, change without telling fakeredis' watchers.
        return _writes(name) and (has_changed or (bool(result) and not isinstance(result, SimpleError | NoResponse)))

    def call_for_script(self, is_read_only: bool, words: list[bytes], protocol: int) -> Any:
        """The result of a script's command, or its error."""
        name, arguments = extract_command(words)
        self._script_resp = protocol
        try:
            function, signature = self._name_to_func(name)
            signature.check_arity(arguments)
            if is_read_only and _writes(name):
                return SimpleError("ERR Write commands are not allowed from read-only scripts.")
            return self._run_command(function, signature, arguments, True)
        except SimpleError as error:
            if error.value.startswith("ERR unknown command"):
                return SimpleError("ERR Unknown Redis command called from script")
            if error.value.startswith("ERR wrong number"):
                return SimpleError("ERR Wrong number of args calling Redis command from script")
            return error
        finally:
            self._script_resp = None

    def replay(self, command: Command) -> None:
        """Carry out a write of the log."""
        self.select(command.db)
        name, arguments = extract_command(list(command.words))
        self._run_command(*self._name_to_func(name), arguments, False)

    def _functions(self) -> Any:
        return self.data.scripts

    # ------------------------------------------------------------ what the server says about itself

    def _info_fields(self, name: bytes) -> dict[str, Any]:
        role = self.data.role
        if name == b"replication" and role.is_primary:
            return {"role": "master", "connected_slaves": len(role.replicas), "master_repl_offset": self.data.offset}
        if name == b"replication":
            return {"role": "slave", "master_host": role.primary, "master_port": PORT, "connected_slaves": 0}
        if name == b"clients":
            return {"connected_clients": sum(bool(client.number) for client in self.data.sockets)}
        persistence = {"aof_enabled": 1} | ({"loading": 1} if self.is_early else {})
        return super()._info_fields(name) | (persistence if name == b"persistence" else {})

    def add_key_event(self, event: bytes, key: bytes) -> None:
        """fakeredis would publish it whatever `notify-keyspace-events` says, and beside the one of `changes`."""

    def _keyspace_notifications(self, command_items: list[CommandItem], event: bytes) -> None:
        """fakeredis would name each event after its command. `_announce` publishes those of Redis instead."""

    def notify(self, db: int, key: bytes, event: bytes, classes: bytes) -> None:
        """Publish an event of the keyspace, if one of its `classes` is switched on."""
        flags = self.data.config[b"notify-keyspace-events"]
        letters = classes if classes == b"n" else classes + b"A"
        if any(letter in flags for letter in letters):
            patterns = {pattern: compile_pattern(pattern) for pattern in self.data.psubscribers}
            if b"K" in flags:
                self._publish_to_channel(b"__keyspace@%d__:%b" % (db, key), event, patterns)
            if b"E" in flags:
                self._publish_to_channel(b"__keyevent@%d__:%b" % (db, event), key, patterns)
