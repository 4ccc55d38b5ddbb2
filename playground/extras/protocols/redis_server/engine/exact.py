"""The commands that `exact_commands` replaces. Stored runs keep those of `commands` and of fakeredis."""

from __future__ import annotations

import re
from typing import Any

from fakeredis import _msgs as messages
from fakeredis._command_args_parsing import DbIndex, Int
from fakeredis._commands import SUPPORTED_COMMANDS, Key
from fakeredis._core import CommandItem
from fakeredis._helpers import OK, SimpleError
from fakeredis.model import ZSet

from playground.extras.protocols.redis_server import served
from playground.extras.protocols.redis_server.engine.commands import Client, command
from playground.extras.protocols.redis_server.engine.data import Pause

EVENT_CLASSES = "g$lshzxetd"
"""What `A` stands for in `notify-keyspace-events`."""
KINDS_OF_CLIENTS = (b"normal", b"master", b"replica", b"slave", b"pubsub")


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


def client_pause(client: Client, *words: bytes) -> Any:
    """A second pause can only lengthen the first, or widen it."""
    client.client_pause(*words)  # For its errors.
    data = client.data
    stops_reads = [word.upper() for word in words[1:]] != [b"WRITE"]
    before = data.pause if data.pause.until > data.now else Pause()
    data.pause = Pause(max(before.until, data.now + int(words[0]) * 1_000), before.stops_reads or stops_reads)
    return OK


def client_unpause(client: Client) -> Any:
    client.data.pause = Pause()
    return OK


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


def reset(client: Client) -> Any:
    client.data.tracking.clients.pop(client.number, None)
    return client.reset()


def swapdb(client: Client, first: int, second: int) -> Any:
    pair = client.data.keyspaces[first], client.data.keyspaces[second]
    for keyspace in pair if first != second else ():
        keyspace.abort_watches([key for other in pair for key in other])
    return client.swapdb(first, second)


def zrangestore(client: Client, target: CommandItem, source: CommandItem, *words: bytes) -> Any:
    """It replaces the target, whatever its type and expiry time."""
    stored = CommandItem(target.key, target.db, default=ZSet())
    count = client.zrangestore(stored, source, *words)
    target.value = stored.value
    return count


def maint_notifications(client: Client, *words: bytes) -> None:
    """Only hosted servers have it, and redis-py goes on without."""
    raise SimpleError("ERR unknown subcommand 'MAINT_NOTIFICATIONS'. Try CLIENT HELP.")


def install() -> None:
    """Replace the entries in fakeredis' table, for the rest of this process's life."""
    command("config set", (bytes, bytes), (bytes, bytes))(config_set)
    command("client pause", (bytes,), (bytes,))(client_pause)
    command("client unpause")(client_unpause)
    command("client list", (), (bytes,))(client_list)
    command("client info")(lambda client: client.described())
    command("client maint_notifications", (), (bytes,))(maint_notifications)
    command("swapdb", (DbIndex, DbIndex), in_scripts=True)(swapdb)
    command("zrangestore", (Key(), Key(ZSet), bytes, bytes), (bytes,), in_scripts=True)(zrangestore)
    command("reset")(reset)
    SUPPORTED_COMMANDS["reset"].flags.add(messages.FLAG_TRANSACTION)
    # It writes fields that only its connection knows, so the log could not repeat it. Redis 7.4 does not have it.
    for name in [name for name in SUPPORTED_COMMANDS if name.startswith("himport")]:
        del SUPPORTED_COMMANDS[name]
