"""Redis' commands on strings, as plans of what a store can do: read a key, write it, change it if it is as it was.

A command on several keys is one step for each, and is not atomic.
"""

from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple

from playground.protocols.redis import expiry, patterns
from playground.protocols.redis.entries import ABSENT, Entry
from playground.protocols.redis.expiry import EX, EXAT, PX, PXAT, Expiry, Scale
from playground.protocols.redis.plans import (
    ALL,
    INTEGER,
    INTEGERS,
    Access,
    Change,
    Changed,
    Listing,
    Plan,
    Step,
    integer,
    on_key,
)
from playground.protocols.redis.resp import LONGEST_VALUE, MOST_WORDS, Refusal, Reply

# ---------------------------------------------------------------- changes of one entry


def _value(old: Entry, now: int) -> Changed:
    return old, old.value


def _exists(old: Entry, now: int) -> Changed:
    return old, int(old != ABSENT)


def _size(old: Entry, now: int) -> Changed:
    return old, len(old.value or b"")


def _type(old: Entry, now: int) -> Changed:
    return old, "none" if old == ABSENT else "string"


def _part(start: int, end: int, old: Entry, now: int) -> Changed:
    """Both ends are included, and a negative one counts from the end."""
    value = old.value or b""
    first, last = (max(0, each + len(value)) if each < 0 else each for each in (start, end))
    return old, b"" if end < start < 0 else value[first : last + 1]


def _deleted(old: Entry, now: int) -> Changed:
    return ABSENT, int(old != ABSENT)


def _taken(old: Entry, now: int) -> Changed:
    return ABSENT, old.value


def _assigned(value: bytes, flags: Sequence[bytes], until: Expiry | None, old: Entry, now: int) -> Changed:
    deadline = until.deadline(now) if until else old.deadline if b"KEEPTTL" in flags else None
    if (b"XX" if old == ABSENT else b"NX") in flags:
        return old, old.value if b"GET" in flags else None
    return Entry(value, deadline), old.value if b"GET" in flags else "OK"


def _appended(end: bytes, old: Entry, now: int) -> Changed:
    new = (old.value or b"") + end
    if len(new) > LONGEST_VALUE:
        raise Refusal(f"ERR string exceeds maximum allowed size ({LONGEST_VALUE:,} bytes)")
    return Entry(new, old.deadline), len(new)


def _increased(amount: int, old: Entry, now: int) -> Changed:
    new = (0 if old.value is None else integer(old.value)) + amount
    if new not in INTEGERS:
        raise Refusal("ERR increment or decrement would overflow")
    return Entry(b"%d" % new, old.deadline), new


# ---------------------------------------------------------------- replies of several steps


def _count(replies: list[Reply]) -> Reply:
    return sum(map(bool, replies))


def _ok(replies: list[Reply]) -> Reply:
    return "OK"


def _existing(keys: list[bytes], cursor: int | None, replies: list[Reply]) -> Reply:
    found: list[Reply] = [key for key, exists in zip(keys, replies, strict=True) if exists]
    return found if cursor is None else [b"%d" % cursor, found]


# ---------------------------------------------------------------- commands


def _each(keys: Sequence[bytes], change: Change, access: Access = Access.READ) -> list[Step]:
    return [Step(key, access, change) for key in keys]


def _show(change: Change, *keys: bytes) -> list[Step]:
    return [Step(key, Access.READ, change, shows_value=True) for key in keys]


def _get(key: bytes, *options: bytes) -> Plan:
    return expiry.get_and_expire(key, *options) if options else Plan(_show(_value, key))


def _count_existing(*keys: bytes) -> Plan:
    return Plan(_each(keys, _exists), _count)


def _set(key: bytes, value: bytes, *options: bytes) -> Plan:
    flags, until = expiry.read_options("set", options, (b"NX", b"XX", b"GET", b"KEEPTTL"))
    access = Access.UPDATE if any(flag != b"KEEPTTL" for flag in flags) else Access.REPLACE if flags else Access.WRITE
    return on_key(key, access, _assigned, value, tuple(dict.fromkeys(flags)), until)


def _set_for(command: str, scale: Scale, key: bytes, time: bytes, value: bytes) -> Plan:
    return on_key(key, Access.WRITE, _assigned, value, (), Expiry(command, scale, time))


def _set_all(*words: bytes) -> Plan:
    if len(words) % 2:
        raise Refusal("ERR wrong number of arguments for 'mset' command")
    pairs = dict(zip(words[::2], words[1::2], strict=True))
    return Plan([step for pair in pairs.items() for step in _set(*pair).steps], _ok)


def _decrease(key: bytes, amount: bytes) -> Plan:
    if -integer(amount) not in INTEGERS:
        raise Refusal("ERR decrement would overflow")
    return on_key(key, Access.UPDATE, _increased, -integer(amount))


def _delete(*keys: bytes) -> Plan:
    return Plan(_each(keys, _deleted, Access.REPLACE), _count)


def _scan(cursor: bytes, *words: bytes) -> Listing:
    if not INTEGER.fullmatch(cursor) or int(cursor) < 0:
        raise Refusal("ERR invalid cursor")
    options = {name.upper(): value for name, value in zip(words[::2], words[1::2], strict=False)}
    if len(options) < len(words) // 2:
        raise Refusal("ERR syntax error")
    size = integer(options.pop(b"COUNT", b"10"))
    pattern = patterns.checked(options.pop(b"MATCH", b"*"))
    wants_strings = options.pop(b"TYPE", b"string").lower() == b"string"
    if options or len(words) % 2 or size < 1:
        raise Refusal("ERR syntax error")
    return Listing(_page, pattern, int(cursor) if wants_strings else ALL, size)


def _page(keys: list[bytes], cursor: int | None) -> Plan:
    """A listing comes from copies that may be stale, so each key in it is read."""
    return Plan(_each(keys, _exists), partial(_existing, keys, cursor))


def _all_keys(keys: list[bytes], cursor: int) -> Plan:
    return _page(keys, None)


def _number_of_keys(keys: list[bytes], cursor: int) -> Plan:
    return _count_existing(*keys)


def _flush(how: bytes = b"SYNC") -> Listing:
    if how.upper() not in (b"SYNC", b"ASYNC"):
        raise Refusal("ERR syntax error")
    return Listing(_delete_listed)


def _delete_listed(keys: list[bytes], cursor: int) -> Plan:
    return Plan(_delete(*keys).steps, _ok)


class Command(NamedTuple):
    """How many arguments a command takes, and the function that gets them. It may raise Refusal."""

    least: int
    most: int
    plan: Callable[..., Plan | Listing]


COMMANDS = {
    b"GET": Command(1, 1, _get),
    b"SET": Command(2, MOST_WORDS, _set),
    b"DEL": Command(1, MOST_WORDS, _delete),
    b"EXISTS": Command(1, MOST_WORDS, _count_existing),
    b"APPEND": Command(2, 2, lambda key, end: on_key(key, Access.UPDATE, _appended, end)),
    b"INCR": Command(1, 1, lambda key: on_key(key, Access.UPDATE, _increased, 1)),
    b"DECR": Command(1, 1, lambda key: on_key(key, Access.UPDATE, _increased, -1)),
    b"INCRBY": Command(2, 2, lambda key, amount: on_key(key, Access.UPDATE, _increased, integer(amount))),
    b"DECRBY": Command(2, 2, _decrease),
    b"GETSET": Command(2, 2, lambda key, value: _set(key, value, b"GET")),
    b"GETDEL": Command(1, 1, lambda key: on_key(key, Access.UPDATE, _taken)),
    b"SETNX": Command(2, 2, lambda key, value: Plan(_set(key, value, b"NX").steps, _count)),
    b"MGET": Command(1, MOST_WORDS, lambda *keys: Plan(_show(_value, *keys), list)),
    b"MSET": Command(2, MOST_WORDS, _set_all),
    b"UNLINK": Command(1, MOST_WORDS, _delete),
    b"STRLEN": Command(1, 1, lambda key: Plan(_show(_size, key))),
    b"TYPE": Command(1, 1, lambda key: on_key(key, Access.READ, _type)),
    b"TTL": Command(1, 1, partial(expiry.time_to_live, EX)),
    b"SCAN": Command(1, 7, _scan),
    b"KEYS": Command(1, 1, lambda pattern: Listing(_all_keys, patterns.checked(pattern))),
    b"DBSIZE": Command(0, 0, lambda: Listing(_number_of_keys)),
    b"FLUSHDB": Command(0, 1, _flush),
    b"FLUSHALL": Command(0, 1, _flush),
    b"SETEX": Command(3, 3, partial(_set_for, "setex", EX)),
    b"PSETEX": Command(3, 3, partial(_set_for, "psetex", PX)),
    b"GETEX": Command(1, MOST_WORDS, _get),
    b"EXPIRE": Command(2, MOST_WORDS, partial(expiry.expire, "expire", EX)),
    b"PEXPIRE": Command(2, MOST_WORDS, partial(expiry.expire, "pexpire", PX)),
    b"EXPIREAT": Command(2, MOST_WORDS, partial(expiry.expire, "expireat", EXAT)),
    b"PEXPIREAT": Command(2, MOST_WORDS, partial(expiry.expire, "pexpireat", PXAT)),
    b"PERSIST": Command(1, 1, expiry.persist),
    b"PTTL": Command(1, 1, partial(expiry.time_to_live, PX)),
    b"EXPIRETIME": Command(1, 1, partial(expiry.time_to_live, EXAT)),
    b"PEXPIRETIME": Command(1, 1, partial(expiry.time_to_live, PXAT)),
    b"GETRANGE": Command(3, 3, lambda key, start, end: Plan(_show(partial(_part, integer(start), integer(end)), key))),
    b"TOUCH": Command(1, MOST_WORDS, _count_existing),
}
