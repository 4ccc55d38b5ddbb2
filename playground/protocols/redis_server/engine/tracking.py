"""Client-side caching: a client that has said CLIENT TRACKING ON is told when a key that it may have cached changes."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from fakeredis._command_args_parsing import Int
from fakeredis._helpers import SimpleError

FLAGS = (b"BCAST", b"OPTIN", b"OPTOUT", b"NOLOOP")


@dataclass
class Tracked:
    """The options of one connection, and the keys that it has read since they last changed."""

    flags: set[bytes] = field(default_factory=set)
    prefixes: list[bytes] = field(default_factory=list)
    redirect: int = 0
    """The id of the client that is told instead."""
    has_chosen: bool = False
    """Whether CLIENT CACHING has come right before this command or transaction."""
    keys: set[bytes] = field(default_factory=set)

    @property
    def remembers(self) -> bool:
        """Whether the keys of the present command count."""
        return b"BCAST" not in self.flags and self.has_chosen == (b"OPTIN" in self.flags)

    def may_have(self, key: bytes) -> bool:
        return key.startswith(tuple(self.prefixes or [b""])) if b"BCAST" in self.flags else key in self.keys


def read_options(words: Iterable[bytes]) -> Tracked:
    """The options after CLIENT TRACKING ON. Raises SimpleError."""
    tracked = Tracked()
    rest = iter(words)
    for word in map(bytes.upper, rest):
        if word in FLAGS:
            tracked.flags.add(word)
        elif word not in (b"PREFIX", b"REDIRECT") or (value := next(rest, None)) is None:
            raise SimpleError("ERR syntax error")
        elif word == b"PREFIX":
            tracked.prefixes.append(value)
        else:
            tracked.redirect = Int.decode(value)
    if tracked.prefixes and b"BCAST" not in tracked.flags:
        raise SimpleError("ERR PREFIX option requires BCAST mode to be enabled")
    if len(tracked.flags - {b"NOLOOP"}) > 1:
        raise SimpleError("ERR BCAST, OPTIN and OPTOUT exclude one another")
    return tracked


class Tracking:
    """As in Redis, keys count by their names alone, whatever their database."""

    def __init__(self) -> None:
        self.clients: dict[int, Tracked] = {}
        """By the number of the connection."""
        self.writer = 0
        """The connection whose command is running."""
        self.reader: Tracked | None = None
        """Its options, if that command only reads and its keys count."""
        self._stale: dict[tuple[int, bytes], None] = {}

    def note_read(self, key: bytes) -> None:
        if self.reader is not None:
            self.reader.keys.add(key)

    def note_change(self, key: bytes) -> None:
        for number, tracked in self.clients.items():
            if tracked.may_have(key) and not (number == self.writer and b"NOLOOP" in tracked.flags):
                self._stale[number, key] = None
            tracked.keys.discard(key)

    def take_stale(self) -> Iterator[tuple[int, Tracked, bytes]]:
        """Each connection that has yet to be told of a key."""
        stale = self._stale
        self._stale = {}
        return ((number, self.clients[number], key) for number, key in stale if number in self.clients)
