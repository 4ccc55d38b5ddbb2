"""What a write has changed, as the keyspace events of Redis. WATCH, client-side caching and the log go by them too.

fakeredis reports some keys as changed that are not, and misses others. So the keys that a command names are looked at
before and after it.
"""

from collections.abc import Iterator
from typing import Any, NamedTuple

from fakeredis.model import ExpiringMembersSet, Hash, XStream, ZSet

from playground.protocols.redis_server.engine.data import Keyspace

EVENT_OF = {
    "getset": "set", "setnx": "set", "mset": "set", "msetnx": "set", "bitop": "set",
    "incr": "incrby", "decr": "incrby", "decrby": "incrby", "bitfield": "setbit", "pfmerge": "pfadd",
    "lpushx": "lpush", "rpushx": "rpush", "blpop": "lpop", "brpop": "rpop", "sort": "sortstore",
    "hmset": "hset", "hsetnx": "hset", "hgetdel": "hdel", "hsetex": "hset",
    "zincrby": "zincr", "geoadd": "zadd", "bzpopmin": "zpopmin", "bzpopmax": "zpopmax",
    "georadius": "georadiusstore", "georadiusbymember": "georadiusstore",
}  # fmt: skip
"""The commands whose event has another name."""
GENERIC = ("del", "expire", "persist", "rename_from", "rename_to", "move_from", "move_to", "copy_to", "restore", "new")
"""They have the class `g`, except `new`, which has `n`."""
CLASSES = {list: b"l", ExpiringMembersSet: b"s", Hash: b"h", ZSet: b"z", XStream: b"t"}
"""The letters of `notify-keyspace-events` for the others, by the type of the value. Strings have `$`."""
OVERWRITING = frozenset((
    "append", "getset", "incr", "incrby", "incrbyfloat", "decr", "decrby", "pfmerge", "lset", "ltrim",
    "hset", "hmset", "hincrby", "hincrbyfloat", "hsetex",
))  # fmt: skip
"""They have their event even if the value stays as it was."""
STORING = frozenset((
    "sinterstore", "sunionstore", "sdiffstore", "zinterstore", "zunionstore", "zdiffstore", "zrangestore",
    "geosearchstore",
))  # fmt: skip
ENDS = {b"LEFT": "lpop", b"RIGHT": "rpop", b"MIN": "zpopmin", b"MAX": "zpopmax"}
STORE = (b"STORE", b"STOREDIST")
LONGEST_OPTION = 16
TIME_OPTIONS = {b"EX", b"PX", b"EXAT", b"PXAT"}

Named = tuple[bytes, str]
"""A key, and the name of its event."""


class Event(NamedTuple):
    """`letter` is its class in `notify-keyspace-events`."""

    db: int
    key: bytes
    name: str
    letter: bytes

    @property
    def touches_key(self) -> bool:
        """Whether it aborts a WATCH, and invalidates a client's copy."""
        return not self.name.startswith("xgroup")


class Glance(NamedTuple):
    """Enough of a value to tell whether one command has changed it, without reading all of it."""

    kind: type
    expiry: float | None
    summary: Any
    groups: dict[bytes, tuple[int, tuple[bytes, ...]]]
    """For each group of a stream: how many entries are pending, and its consumers."""


def glance(keyspace: Keyspace, key: bytes, members: list[bytes]) -> Glance | None:
    """None if there is no such key."""
    if (item := keyspace.peek(key)) is None:
        return None
    value = item.value
    groups = {}
    summary: Any = value if isinstance(value, bytes) else len(value)
    if isinstance(value, ZSet):
        summary = summary, [value.get(member) for member in members]
    elif isinstance(value, XStream):
        groups = {name: (len(group.pel), (*group.consumers,)) for name, group in value._groups.items()}
    return Glance(type(value), item.expireat, summary, groups)


class Write:
    """One command, which is about to run in the database `db`."""

    def __init__(self, keyspaces: dict[int, Keyspace], db: int, name: str, arguments: list[bytes]) -> None:
        self._keyspaces = keyspaces
        self._db = db
        self._name = name
        self._arguments = arguments
        self._key = arguments[0]
        self._event = EVENT_OF.get(name, name)
        self._options = [word[:LONGEST_OPTION].upper() for word in arguments]
        self._touches = keyspaces[db].changes
        self._before = self._after = self._look()

    def _look(self) -> dict[bytes, Glance]:
        keyspace = self._keyspaces[self._db]
        words = self._arguments
        return {word: found for word in words if (found := glance(keyspace, word, words)) is not None}

    @property
    def has_changed(self) -> bool:
        """After `finish`. A claim that only drops deleted entries has changed something, and has no event."""
        return self._before != self._after

    def finish(self, result: Any) -> list[Event]:
        """Remove the values that the command has emptied, and return its events. It must have succeeded."""
        for word in self._arguments:
            self._keyspaces[self._db].drop_if_over(word)
        self._after = self._look()
        if self._name in ("move", "copy"):
            return self._transferred() if result else []
        names = [*self._own_events(result)]
        return [Event(self._db, key, name, self._letter(key, name)) for key, name in self._with_new_and_del(names)]

    def _letter(self, key: bytes, name: str) -> bytes:
        if name in GENERIC:
            return b"n" if name == "new" else b"g"
        found = self._after.get(key) or self._before.get(key)
        return CLASSES.get(found.kind if found else bytes, b"$")

    def _with_new_and_del(self, events: list[Named]) -> Iterator[Named]:
        """A key's first event follows `new` if it was created. Its last one is followed by `del` if it was emptied."""
        known = set(self._before)
        last = dict(events)
        for key, name in events:
            if key not in known and name not in GENERIC:
                known.add(key)
                yield key, "new"
            yield key, name
            if key not in self._after and name == last[key] and name not in GENERIC:
                yield key, "del"

    def _own_events(self, result: Any) -> Iterator[Named]:
        for family in (self._of_strings, self._of_keys, self._of_pops, self._of_stores, self._of_streams):
            if events := [*family(self._name, self._arguments, result)]:
                yield from events
                return
        before = self._before.get(self._key)
        after = self._after.get(self._key)
        if (self._name in OVERWRITING and (before or after)) or _summary(before) != _summary(after):
            yield self._key, "zincr" if self._name == "zadd" and b"INCR" in self._options[1:-2] else self._event

    def _of_strings(self, name: str, words: list[bytes], result: Any) -> Iterator[Named]:
        match name:
            case "set" | "setex" | "psetex" if self._keyspaces[self._db].changes > self._touches:
                yield self._key, "set"
                if name != "set" or TIME_OPTIONS.intersection(self._options[2:]):
                    yield self._key, "expire"
            case "mset" | "msetnx" | "msetex" if result:
                keys = words[1 : 2 * int(words[0]) : 2] if name == "msetex" else words[::2]
                yield from ((key, "set") for key in keys)
            case "setrange" if words[2]:
                yield self._key, name

    def _of_keys(self, name: str, words: list[bytes], result: Any) -> Iterator[Named]:
        key = self._key
        before = self._before.get(key)
        after = self._after.get(key)
        match name:
            case "del" | "unlink" | "getdel":
                yield from ((word, "del") for word in self._before if word not in self._after)
            case "expire" | "pexpire" | "expireat" | "pexpireat" if result:
                yield key, "expire" if after else "del"
            case "getex" if before and TIME_OPTIONS.intersection(self._options[1:]):
                yield key, "expire" if after else "del"
            case "persist" | "getex" if before != after:
                yield key, "persist"
            case "rename" | "renamenx" if result and key != words[1]:
                yield from ((words[1], "new"), (key, "rename_from"), (words[1], "rename_to"))
            case "restore" if before or after:
                yield from ((key, "new"), (key, "restore")) if after else [(key, "del")]
            case "hexpire" | "hpexpire" | "hexpireat" | "hpexpireat" | "hpersist":
                kinds = {1: "hpersist" if name == "hpersist" else "hexpire", 2: "hdel"}
                yield from ((key, kind) for code, kind in kinds.items() if code in result)
            case "hgetex" if before and (TIME_OPTIONS | {b"PERSIST"}).intersection(self._options[1:2]):
                yield key, "hpersist" if self._options[1] == b"PERSIST" else "hexpire"

    def _of_pops(self, name: str, words: list[bytes], result: Any) -> Iterator[Named]:
        match name:
            case "blpop" | "brpop" | "bzpopmin" | "bzpopmax" if result:
                yield result[0], self._event
            case "lmpop" | "blmpop" | "zmpop" | "bzmpop" if result:
                yield result[0], next(ENDS[word] for word in reversed(self._options) if word in ENDS)
            case "lmove" | "blmove" | "lmovem" | "blmovem" | "rpoplpush" | "brpoplpush" if result not in (None, []):
                source, target = self._options[2:4] if "move" in name else (b"RIGHT", b"LEFT")
                yield from ((words[1], ENDS[target].replace("pop", "push")), (self._key, ENDS[source]))
            case "smove":
                sides = zip(words, ("srem", "sadd"), strict=False)
                yield from ((key, side) for key, side in sides if self._before.get(key) != self._after.get(key))

    def _of_stores(self, name: str, words: list[bytes], result: Any) -> Iterator[Named]:
        """An empty result deletes the key in which it should be stored."""
        if name in STORING or name == "bitop":
            key = words[name == "bitop"]
        elif name in ("sort", "georadius", "georadiusbymember") and isinstance(result, int):
            key = next(after for word, after in zip(self._options[1:], words[2:], strict=False) if word in STORE)
        else:
            return
        if result or key in self._before:
            yield key, self._event if result else "del"

    def _of_streams(self, name: str, words: list[bytes], result: Any) -> Iterator[Named]:
        before = self._before.get(self._key)
        after = self._after.get(self._key)
        match name:
            case "xadd" if result and after:
                yield self._key, "xadd"
                if after.summary <= (before.summary if before else 0):
                    yield self._key, "xtrim"
            case "xgroup create" | "xgroup setid" | "xgroup destroy" | "xgroup delconsumer":
                if before != after or name == "xgroup setid":
                    yield self._key, name.replace(" ", "-")
            case "xgroup createconsumer" | "xreadgroup" | "xclaim" | "xautoclaim":
                grown = (key for key, now in self._after.items() if _consumers(now) > _consumers(self._before[key]))
                yield from ((key, "xgroup-createconsumer") for key in grown)

    def _transferred(self) -> list[Event]:
        """MOVE and COPY may write to another database."""
        source, second, *rest = self._arguments
        if self._name == "move":
            db = int(second)
            moved = Event(self._db, source, "move_from", b"g"), Event(db, source, "move_to", b"g")
            return [Event(db, source, "new", b"n"), *moved]
        db = next((int(rest[place + 1]) for place, word in enumerate(rest) if word.upper() == b"DB"), self._db)
        return [Event(db, second, "new", b"n"), Event(db, second, "copy_to", b"g")]


def _summary(found: Glance | None) -> Any:
    return found and found.summary


def _consumers(found: Glance) -> int:
    return sum(len(names) for _, names in found.groups.values())
