"""The commands and options that set and read a key's deadline (Redis 7.0, expire.c and t_string.c).

A store keeps the deadline with the value. The first command that finds an expired key deletes it with a compare-and-set
before it replies, so a clock that is set back does not revive it. The ring only hides the key, so there it does. Each
sibling expires separately.
"""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from playground.protocols.redis.entries import ABSENT, Entry
from playground.protocols.redis.plans import INTEGERS, Access, Changed, Plan, integer, on_key, quoted
from playground.protocols.redis.resp import Refusal


class Scale(NamedTuple):
    """How a client counts time: in units of so many milliseconds, from now or from 1970."""

    unit: int
    is_relative: bool


EX = Scale(1_000, True)
PX = Scale(1, True)
EXAT = Scale(1_000, False)
PXAT = Scale(1, False)
SCALES = {b"EX": EX, b"PX": PX, b"EXAT": EXAT, b"PXAT": PXAT}


class Expiry(NamedTuple):
    """A time as a client has written it. `command` is named in errors."""

    command: str
    scale: Scale
    word: bytes

    def deadline(self, now: int, least: int = 1) -> int:
        """The Unix time that it means (ms). Raises Refusal, also for an amount below `least`."""
        amount = integer(self.word) * self.scale.unit
        deadline = amount + (now if self.scale.is_relative else 0)
        if amount < least or amount not in INTEGERS or deadline not in INTEGERS:
            raise Refusal(f"ERR invalid expire time in '{self.command}' command")
        return deadline


def read_options(command: str, words: Sequence[bytes], known: Collection[bytes]) -> tuple[list[bytes], Expiry | None]:
    """The flags of SET or GETEX in capitals, and its time. A later time of the same scale wins. Raises Refusal."""
    flags: list[bytes] = []
    expiry = None
    rest = iter(words)
    for option in map(bytes.upper, rest):
        if option in known:
            flags.append(option)
            continue
        scale = SCALES.get(option)
        word = next(rest, None)
        if scale is None or word is None or (expiry is not None and expiry.scale != scale):
            raise Refusal("ERR syntax error")
        expiry = Expiry(command, scale, word)
    if (b"NX" in flags and b"XX" in flags) or (expiry is not None and (b"KEEPTTL" in flags or b"PERSIST" in flags)):
        raise Refusal("ERR syntax error")
    return flags, expiry


# ---------------------------------------------------------------- commands


def expire(command: str, scale: Scale, key: bytes, word: bytes, *options: bytes) -> Plan:
    """EXPIRE and its relatives."""
    flags = [option.upper() for option in options]
    for option in options:
        if option.upper() not in (b"NX", b"XX", b"GT", b"LT"):
            raise Refusal(f"ERR Unsupported option {quoted(option)[1:-1]}")
    if b"NX" in flags and any(flag != b"NX" for flag in flags):
        raise Refusal("ERR NX and XX, GT or LT options at the same time are not compatible")
    if b"GT" in flags and b"LT" in flags:
        raise Refusal("ERR GT and LT options at the same time are not compatible")
    return on_key(key, Access.UPDATE, _expired, Expiry(command, scale, word), tuple(dict.fromkeys(flags)))


def _expired(expiry: Expiry, flags: Sequence[bytes], old: Entry, now: int) -> Changed:
    new = expiry.deadline(now, INTEGERS.start)
    holds = {
        b"NX": old.deadline is None,
        b"XX": old.deadline is not None,
        b"GT": old.deadline is not None and new > old.deadline,
        b"LT": old.deadline is None or new < old.deadline,
    }
    if old == ABSENT or not all(holds[flag] for flag in flags):
        return old, 0
    return _until(new, old, now), 1


def _until(deadline: int, old: Entry, now: int) -> Entry:
    return Entry(old.value, deadline) if deadline > now else ABSENT


def persist(key: bytes) -> Plan:
    return on_key(key, Access.UPDATE, _persisted)


def _persisted(old: Entry, now: int) -> Changed:
    return Entry(old.value), int(old.deadline is not None)


def time_to_live(scale: Scale, key: bytes) -> Plan:
    """TTL and its relatives."""
    return on_key(key, Access.READ, _deadline, scale)


def _deadline(scale: Scale, old: Entry, now: int) -> Changed:
    if old.deadline is None:
        return old, -2 if old == ABSENT else -1
    return old, (old.deadline - (now if scale.is_relative else 0) + scale.unit // 2) // scale.unit


def get_and_expire(key: bytes, *words: bytes) -> Plan:
    """GETEX with at least one option."""
    return on_key(key, Access.UPDATE, _got_and_expired, read_options("getex", words, (b"PERSIST",))[1])


def _got_and_expired(expiry: Expiry | None, old: Entry, now: int) -> Changed:
    if old == ABSENT or expiry is None:
        return Entry(old.value), old.value
    return _until(expiry.deadline(now), old, now), old.value
