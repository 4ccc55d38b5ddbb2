"""The commands that fakeredis lacks, or that must act differently in a server with replicas and a sandbox.

Importing this module replaces their entries in fakeredis' table, which is why only the engine's process may do it.
"""

import re
from collections.abc import Callable
from functools import partial
from typing import Any, Protocol

from fakeredis import _msgs as messages
from fakeredis._command_args_parsing import DbIndex, Int, Timeout
from fakeredis._commands import COMMANDS_WITH_SUB, SUPPORTED_COMMANDS, Key, Signature
from fakeredis._core import CommandItem
from fakeredis._helpers import OK, SimpleError, compile_pattern
from fakeredis._socket._fakesocket import FakeSocket
from fakeredis.model import ZSet

from playground.protocols.redis_server import served
from playground.protocols.redis_server.engine import dumps
from playground.protocols.redis_server.engine.data import PORT, VERSION, Data, Pause
from playground.protocols.redis_server.engine.lua import NO_WRITES
from playground.protocols.redis_server.engine.tracking import read_options


class Client(Protocol):
    """What a command needs of its connection."""

    data: Data
    number: int
    written: int

    @property
    def protocol(self) -> int: ...

    def call_for_script(self, is_read_only: bool, words: list[bytes], protocol: int) -> Any: ...

    def described(self) -> bytes: ...

    def run_unlogged(self, name: str, arguments: list[Any]) -> Any: ...

    def _blocking(
        self, timeout: float | None, func: Callable[[bool], Any], shape: Callable[[Any], Any] | None = None
    ) -> Any: ...

    # The rest comes from fakeredis.
    _db_num: int

    def kill(self) -> None: ...
    def zrangestore(self, target: CommandItem, source: CommandItem, /, *words: bytes) -> Any: ...
    def reset(self) -> Any: ...
    def swapdb(self, first: int, second: int, /) -> Any: ...
    def client_pause(self, timeout: bytes, /, *mode: bytes) -> Any: ...
    def select(self, index: int, /) -> Any: ...
    def hello(self, *words: bytes) -> Any: ...
    def exists(self, *keys: CommandItem) -> Any: ...
    def restore(self, key: CommandItem, ttl: int, payload: bytes, /, *options: bytes) -> Any: ...
    def bitfield(self, key: CommandItem, *words: bytes) -> Any: ...
    def flushdb(self, *mode: bytes) -> Any: ...
    def flushall(self, *mode: bytes) -> Any: ...


OWN: dict[str, Callable[..., Any]] = {}
"""By name: a function of the connection and the arguments."""
EVENT_CLASSES = "g$lshzxetd"
"""What `A` stands for in `notify-keyspace-events`."""
KINDS_OF_CLIENTS = (b"normal", b"master", b"replica", b"slave", b"pubsub")

# Modules depend on which other packages are installed, and the commands of ACL can read and write files.
# HIMPORT writes fields that only its connection knows, so the log could not repeat it. Redis 7.4 does not have it.
for _name, _signature in list(SUPPORTED_COMMANDS.items()):
    _home = getattr(getattr(FakeSocket, _signature.func_name, None), "__module__", "stack")
    if "stack" in _home or "array" in _home or _name.startswith(("acl", "himport")):
        del SUPPORTED_COMMANDS[_name]


def command(name: str, fixed: Any = (), repeat: Any = (), in_scripts: bool = False) -> Callable[[Any], Any]:
    def register(function: Any) -> Any:
        OWN[name] = function
        flags = "" if in_scripts else messages.FLAG_NO_SCRIPT
        SUPPORTED_COMMANDS[name] = Signature(name, "", fixed, repeat, flags=flags)
        COMMANDS_WITH_SUB.update(name.split()[:-1])
        return function

    return register


# ---------------------------------------------------------------- scripts


def _run(client: Client, chunk: Any, name: bytes, words: tuple[Any, ...], read_only: bool, function: bool) -> Any:
    count, *rest = words
    if count > len(rest):
        raise SimpleError(messages.TOO_MANY_KEYS_MSG)
    if count < 0:
        raise SimpleError(messages.NEGATIVE_KEYS_MSG)
    call = partial(client.call_for_script, read_only)
    lua = client.data.scripts.lua
    db = client._db_num
    try:
        return lua.run(chunk, name.decode(errors="replace"), rest[:count], rest[count:], call, function)
    finally:
        client.select(db)  # A script that selects a database does so only for itself.


def _evalsha(read_only: bool, client: Client, name: bytes, *words: Any) -> Any:
    if (script := client.data.scripts.cache.get(name.lower())) is None:
        raise SimpleError("NOSCRIPT No matching script. Please use EVAL.")
    return _run(client, script.chunk, name.lower(), words, read_only or script.is_read_only, function=False)


def _eval(read_only: bool, client: Client, source: bytes, *words: Any) -> Any:
    return _evalsha(read_only, client, client.data.scripts.add(source), *words)


def _fcall(read_only: bool, client: Client, name: bytes, *words: Any) -> Any:
    if (found := client.data.scripts.find(name)) is None:
        raise SimpleError(messages.FUNCTION_NOT_FOUND_MSG)
    if read_only and NO_WRITES not in found.flags:
        raise SimpleError(messages.FUNCTION_WRITE_FLAG_RO_MSG)
    return _run(client, found.callback, name, words, NO_WRITES in found.flags, function=True)


for _name, _function in (("eval", _eval), ("evalsha", _evalsha), ("fcall", _fcall)):
    command(_name, (bytes, Int), (bytes,))(partial(_function, False))
    command(f"{_name}_ro", (bytes, Int), (bytes,))(partial(_function, True))


@command("script load", (bytes,))
def script_load(client: Client, source: bytes) -> bytes:
    return bytes(client.data.scripts.add(source))


@command("script exists", (bytes,), (bytes,))
def script_exists(client: Client, *names: bytes) -> list[int]:
    return [int(name.lower() in client.data.scripts.cache) for name in names]


@command("script flush", (), (bytes,))
def script_flush(client: Client, *mode: bytes) -> Any:
    client.data.scripts.cache.clear()
    return OK


@command("script kill")
def script_kill(client: Client) -> None:
    raise SimpleError("NOTBUSY No scripts in execution right now.")


# ---------------------------------------------------------------- keys


@command("blmove", (bytes, bytes, bytes, bytes, Timeout))
def blmove(client: Client, *words: Any) -> Any:
    """fakeredis' own does not wait for a list that does not exist."""
    *places, timeout = words
    return client._blocking(timeout, lambda is_first: client.run_unlogged("lmove", places))


@command("dump", (Key(missing_return=None),), in_scripts=True)
def dump(client: Client, key: CommandItem) -> bytes:
    return dumps.dumped(key.value)


@command("restore", (Key(), Int, bytes), (bytes,), in_scripts=True)
def restore(client: Client, key: CommandItem, ttl: int, payload: bytes, *options: bytes) -> Any:
    dumps.verify(payload)
    return client.restore(key, ttl, payload, *options)


@command("touch", (Key(),), (Key(),), in_scripts=True)
def touch(client: Client, *keys: CommandItem) -> Any:
    return client.exists(*keys)


@command("bitfield_ro", (Key(bytes),), (bytes,), in_scripts=True)
def bitfield_ro(client: Client, key: CommandItem, *words: bytes) -> Any:
    if any(each.upper() != b"GET" for each in words[::3]):
        raise SimpleError("ERR BITFIELD_RO only supports the GET subcommand")
    return client.bitfield(key, *words)


@command("flushdb", (), (bytes,), in_scripts=True)
def flushdb(client: Client, *mode: bytes) -> Any:
    return client.flushdb(*(each for each in mode if each.lower() != b"sync"))


@command("flushall", (), (bytes,), in_scripts=True)
def flushall(client: Client, *mode: bytes) -> Any:
    return client.flushall(*(each for each in mode if each.lower() != b"sync"))


@command("swapdb", (DbIndex, DbIndex), in_scripts=True)
def swapdb(client: Client, first: int, second: int) -> Any:
    pair = client.data.keyspaces[first], client.data.keyspaces[second]
    for keyspace in pair if first != second else ():
        keyspace.abort_watches([key for other in pair for key in other])
    return client.swapdb(first, second)


@command("zrangestore", (Key(), Key(ZSet), bytes, bytes), (bytes,), in_scripts=True)
def zrangestore(client: Client, target: CommandItem, source: CommandItem, *words: bytes) -> Any:
    """It replaces the target, whatever its type and expiry time."""
    stored = CommandItem(target.key, target.db, default=ZSet())
    count = client.zrangestore(stored, source, *words)
    target.value = stored.value
    return count


# ---------------------------------------------------------------- clients


@command("client pause", (bytes,), (bytes,))
def client_pause(client: Client, *words: bytes) -> Any:
    """A second pause can only lengthen the first, or widen it."""
    client.client_pause(*words)  # For its errors.
    data = client.data
    stops_reads = [word.upper() for word in words[1:]] != [b"WRITE"]
    before = data.pause if data.pause.until > data.now else Pause()
    data.pause = Pause(max(before.until, data.now + int(words[0]) * 1_000), before.stops_reads or stops_reads)
    return OK


@command("client unpause")
def client_unpause(client: Client) -> Any:
    client.data.pause = Pause()
    return OK


@command("client list", (), (bytes,))
def client_list(client: Client, *words: bytes) -> bytes:
    listed = client.data.sockets
    option = words[0].upper() if words else b""
    if option == b"TYPE" and len(words) == 2:
        if words[1].lower() not in KINDS_OF_CLIENTS:
            raise SimpleError(f"ERR Unknown client type '{words[1].decode(errors='replace')}'")
        listed = [other for other in listed if other._client_type(other) == words[1].lower()]
    elif option == b"ID" and len(words) > 1:
        wanted = [Int.decode(word) for word in words[1:]]
        listed = [other for other in listed if other.id in wanted]
    elif words:
        raise SimpleError(messages.SYNTAX_ERROR_MSG)
    return b"".join(other.described() for other in listed)


@command("client info")
def client_info(client: Client) -> bytes:
    return client.described()


@command("client maint_notifications", (), (bytes,))
def maint_notifications(client: Client, *words: bytes) -> None:
    """Only hosted servers have it, and redis-py goes on without."""
    raise SimpleError("ERR unknown subcommand 'MAINT_NOTIFICATIONS'. Try CLIENT HELP.")


@command("reset")
def reset(client: Client) -> Any:
    client.data.tracking.clients.pop(client.number, None)
    return client.reset()


SUPPORTED_COMMANDS["reset"].flags.add(messages.FLAG_TRANSACTION)


# ---------------------------------------------------------------- client-side caching


@command("client tracking", (bytes,), (bytes,))
def client_tracking(client: Client, switch: bytes, *options: bytes) -> Any:
    tracked = read_options(options)
    clients = client.data.tracking.clients
    if switch.upper() == b"OFF":
        clients.pop(client.number, None)
        return OK
    if switch.upper() != b"ON":
        raise SimpleError(messages.SYNTAX_ERROR_MSG)
    if tracked.redirect and tracked.redirect not in (connection.id for connection in client.data.sockets):
        raise SimpleError("ERR The client ID you want redirect to does not exist")
    if before := clients.get(client.number):
        if before.flags - {b"NOLOOP"} != tracked.flags - {b"NOLOOP"}:
            raise SimpleError("ERR Tracking must be switched off before it gets another mode")
        tracked.keys = before.keys
        tracked.prefixes = before.prefixes + tracked.prefixes
    clients[client.number] = tracked
    return OK


@command("client caching", (bytes,))
def client_caching(client: Client, choice: bytes) -> Any:
    tracked = client.data.tracking.clients.get(client.number)
    if tracked is None or {b"YES": b"OPTIN", b"NO": b"OPTOUT"}.get(choice.upper()) not in tracked.flags:
        raise SimpleError("ERR CLIENT CACHING takes YES if tracking is in OPTIN mode, and NO in OPTOUT mode")
    tracked.has_chosen = True
    return OK


@command("client getredir")
def client_getredir(client: Client) -> int:
    tracked = client.data.tracking.clients.get(client.number)
    return -1 if tracked is None else tracked.redirect


# ---------------------------------------------------------------- the server

# Libraries ask these to find out what they are talking to. No command takes time here, so none is slow.
for _name, _reply in {
    "module list": [], "slowlog get": [], "slowlog len": 0, "slowlog reset": OK, "acl whoami": b"default",
}.items():  # fmt: skip
    command(_name, (), (bytes,))(lambda client, *words, reply=_reply: reply)


@command("wait", (Int, Int))
def wait(client: Client, wanted: int, milliseconds: int) -> Any:
    if not client.data.role.is_primary:
        raise SimpleError("ERR WAIT cannot be used with replica instances.")
    if milliseconds < 0:
        raise SimpleError(messages.TIMEOUT_NEGATIVE_MSG)

    def count() -> int:
        return sum(offset >= client.written for offset in client.data.role.replicas.values())

    return client._blocking(milliseconds / 1_000, lambda _: count() >= wanted or None, lambda _: count())


@command("role")
def role(client: Client) -> list[Any]:
    own = client.data.role
    offset = client.data.offset
    if not own.is_primary:
        return [b"slave", own.primary.encode(), PORT, b"connected", offset]
    return [b"master", offset, [[name.encode(), b"%d" % PORT, b"%d" % each] for name, each in own.replicas.items()]]


@command("hello", (), (bytes,))
def hello(client: Client, *words: bytes) -> dict[str, Any]:
    if words and words[0] not in (b"2", b"3"):
        raise SimpleError("NOPROTO unsupported protocol version")
    options = (each.upper() if each.upper() in (b"SETNAME", b"AUTH") else each for each in words[1:])
    facts: dict[str, Any] = client.hello(words[0] if words else b"%d" % client.protocol, *options)
    role = "master" if client.data.role.is_primary else "replica"
    return facts | {"server": "redis", "version": ".".join(map(str, VERSION)), "role": role}


@command("auth", (bytes,), (bytes,))
def auth(client: Client, *credentials: bytes) -> Any:
    """Any password will do, so that a program can keep the address that it has in production."""
    return OK


@command("quit", (), (bytes,))
def quit_(client: Client, *words: bytes) -> Any:
    client.kill()
    return OK


@command("config get", (bytes,), (bytes,))
def config_get(client: Client, *patterns: bytes) -> dict[bytes, bytes]:
    wanted = [compile_pattern(pattern.lower()) for pattern in patterns]
    return {name: value for name, value in client.data.config.items() if any(each.match(name) for each in wanted)}


@command("config set", (bytes, bytes), (bytes, bytes))
def config_set(client: Client, *words: bytes) -> Any:
    """All settings change, or none."""
    changes = served.settings_in([b"CONFIG", b"SET", *words])
    config = client.data.config
    for name, value in changes.items():
        failed = f"ERR CONFIG SET failed (possibly related to argument '{name}')"
        if (present := config.get(name.encode("latin-1"))) is None:
            raise SimpleError(f"ERR Unknown option or number of arguments for CONFIG SET - '{name}'")
        if name not in served.SETTABLE and value.lower() != present.decode():
            raise SimpleError(f"{failed} - it cannot be changed in the playground")
        if name in served.SETTABLE and not re.fullmatch(served.SETTABLE[name].valid, value, re.IGNORECASE):
            raise SimpleError(f"{failed} - the playground takes no such value")
    for name, value in changes.items():
        config[name.encode()] = (_in_order(value) if name == "notify-keyspace-events" else value.lower()).encode()
    return OK


def _in_order(flags: str) -> str:
    """As CONFIG GET returns them."""
    has_all = "A" in flags or all(letter in flags for letter in EVENT_CLASSES)
    classes = "A" if has_all else "".join(letter for letter in EVENT_CLASSES if letter in flags)
    return classes + "".join(letter for letter in "nKE" if letter in flags)
