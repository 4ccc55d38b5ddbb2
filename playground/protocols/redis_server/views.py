"""What observers see of Redis' servers and clients."""

from typing import Literal

from algorithms.machine import Record
from algorithms.redis_server.messages import Entry
from playground.io import brief

LONGEST_WORD = 24


class RedisView(Record, frozen=True):
    """`offset` is the number of writes that the server has, and `synced` of those that survive a power loss."""

    role: Literal["primary", "replica"] = "replica"
    epoch: int = 0
    primary: str = ""
    offset: int = 0
    synced: int = 0
    connections: int = 0
    blocked: int = 0


class RedisClientView(Record, frozen=True):
    """`server` is the one that the client has last sent to."""

    role: str = "client"
    server: str = ""
    done: int = 0
    waiting: int = 0


def described(entry: Entry, most_words: int = 4) -> str:
    """The beginning of an entry's first command, as in `SET lock c1 NX`."""
    words = [each[:LONGEST_WORD].decode("ascii", "replace") for each in entry.commands[0].words[:most_words]]
    return " ".join(brief(word, LONGEST_WORD - 4) if word.isprintable() else "..." for word in words)
