"""fakeredis' results as RESP. It has no types for sets and null arrays, so the command's name decides on those."""

import math
from typing import Any

from fakeredis._helpers import SimpleError, SimpleString

SETS = frozenset(("smembers", "sinter", "sunion", "sdiff", "spop"))
NULL_ARRAYS = frozenset((
    "blpop", "brpop", "blmpop", "bzpopmin", "bzpopmax", "bzmpop", "blmove", "brpoplpush", "lmpop", "zmpop", "xread",
    "xreadgroup", "exec",
))  # fmt: skip
"""In RESP2 their empty result is `*-1`."""


def double(value: float) -> bytes:
    """The shortest text that gives the number back, as Redis has written it since 7.2."""
    if math.isfinite(value) and value == int(value) and abs(value) < 1e17:
        return b"%d" % value
    return repr(value).encode()


def as_in_redis(command: str, value: Any) -> Any:
    """The result as Redis gives it, where fakeredis differs. Clients tell errors apart by their first word."""
    if isinstance(value, SimpleError):
        if command == "xreadgroup" and "requires the key to exist" in value.value:
            return SimpleError("NOGROUP No such key or consumer group in XREADGROUP with GROUP option")
        return SimpleError(value.value[4:]) if value.value.startswith(("ERR BUSYGROUP", "ERR NOGROUP")) else value
    if command in ("xread", "xreadgroup") and value in ([], {}):
        return None
    if command == "xpending" and value and isinstance(value[0], int):  # The summary has its counts as texts.
        return [*value[:3], [[name, b"%d" % count] for name, count in sorted(value[3])] or None]
    return value


def reply_to(command: str, value: Any, protocol: int) -> bytes:
    if value is None and protocol == 2 and command in NULL_ARRAYS:
        return b"*-1\r\n"
    return encoded(value, protocol, b"~" if protocol == 3 and command in SETS else b"*")


def encoded(value: Any, protocol: int, array: bytes = b"*") -> bytes:
    """`array` is the mark of the outermost list."""
    match value:
        case bytes():
            return b"$%d\r\n%b\r\n" % (len(value), value)
        case None:
            return b"_\r\n" if protocol == 3 else b"$-1\r\n"
        case SimpleString():
            return b"+%b\r\n" % _one_line(value.value)
        case SimpleError():
            return b"-%b\r\n" % _one_line(value.value.encode(errors="replace"))
        case int():
            return b":%d\r\n" % value
        case float():
            return b",%b\r\n" % double(value) if protocol == 3 else encoded(double(value), protocol)
        case str():
            return encoded(value.encode(), protocol)
        case dict():
            head = b"%%%d\r\n" % len(value) if protocol == 3 else b"*%d\r\n" % (2 * len(value))
            return head + b"".join(encoded(each, protocol) for pair in value.items() for each in pair)
    return b"%b%d\r\n" % (array, len(value)) + b"".join(encoded(each, protocol) for each in value)


def _one_line(text: bytes) -> bytes:
    return text.replace(b"\r", b" ").replace(b"\n", b" ")
