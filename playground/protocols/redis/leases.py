"""Recognizes the commands with which Redis clients acquire and release locks that expire.

| recipe | duration |
| --- | --- |
| `SET key token NX PX n`, or `EX n` | the expiry |
| `SETNX key token`, and then `EXPIRE key n` | the expiry |
| `SETNX key deadline`, and `GETSET key deadline` to take over | until that Unix time |
| a script that writes, with a key and a number as arguments | that number |
| a script that writes, with a literal expiry in its source | the expiry |

These are heuristics. They only decide when a program is paused, so a wrong guess cannot fail a correct program.
"""

import re
from collections.abc import Sequence
from hashlib import sha1
from itertools import pairwise

from algorithms.units import MS, SECOND
from playground.serve import MOST_NAMES, Leases

UNITS = {b"EX": SECOND, b"PX": MS, b"EXPIRE": SECOND, b"PEXPIRE": MS}
LITERAL_EXPIRY = re.compile(rb"""['"](EX|PX|P?EXPIRE)['"], ?(?:[\w\[\]]+, ?)?['"]?([0-9]+)""", re.IGNORECASE)
MOST_SECONDS = 300
"""A script's argument has no unit. A larger number than this is assumed to be milliseconds."""
LATEST_DEADLINE = 3_600 * SECOND
"""A value further in the future than this is assumed to be data, and not a lock's deadline."""
NUMBER = re.compile(rb"[0-9]{1,13}(\.[0-9]{1,9})?")
SUCCESS = (b"+OK\r\n", b":1\r\n")


class LockRecipes:
    """Updates a gateway's `Leases` from completed commands."""

    def __init__(self, leases: Leases) -> None:
        self._leases = leases
        self._created = ""
        """The last key that was created exclusively without an expiry. An `EXPIRE` turns it into a lease."""
        self._script_expiries: dict[bytes, int] = {}
        """The literal expiry of each script that has one, by its SHA-1."""

    def observe(self, words: Sequence[bytes], reply: bytes, now: int, epoch: int, has_written: bool = False) -> None:
        """Process a command and its reply. `epoch` is the Unix time of virtual time 0 (us)."""
        if len(words) < 2 or reply.startswith(b"-"):
            return
        verb = words[0].upper()
        key = _name(words[1])
        options = [word.upper() for word in words[3:8]]
        if verb in (b"DEL", b"UNLINK", b"GETDEL", b"DELEX"):
            self._leases.release(key)
        elif len(words) < 3:
            return
        elif verb == b"SETNX" or (verb == b"SET" and b"NX" in options):
            duration = _expiry(options) or _time_until(words[2], epoch + now)
            self._create(key, duration, reply in SUCCESS, now)
        elif verb == b"GETSET" and (duration := _time_until(words[2], epoch + now)):
            self._leases.acquire(key, duration, now)
        elif verb in UNITS and key == self._created:
            self._created = ""
            self._leases.acquire(key, _expiry([verb, words[2]]), now)
        elif verb in (b"EVAL", b"EVALSHA"):
            expiry = self._load_script(words[1]) if verb == b"EVAL" else self._script_expiries.get(words[1], 0)
            self._run_script(words[2:], expiry, has_written, now)
        elif verb == b"SCRIPT":
            self._load_script(words[2])

    def _load_script(self, source: bytes) -> int:
        """Remember and return the literal expiry in a script (us), or 0."""
        found = LITERAL_EXPIRY.search(source)
        expiry = _expiry([found[1].upper(), found[2]]) if found else 0
        if expiry and len(self._script_expiries) < MOST_NAMES:
            self._script_expiries[sha1(source, usedforsecurity=False).hexdigest().encode()] = expiry
        return expiry

    def _create(self, key: str, duration: int, is_granted: bool, now: int) -> None:
        if not is_granted:
            self._leases.request(key, duration or self._leases.requested.get(key, 0))
        elif duration:
            self._leases.acquire(key, duration, now)
        else:
            self._created = key

    def _run_script(self, arguments: Sequence[bytes], expiry: int, has_written: bool, now: int) -> None:
        """Libraries disagree on a script's return value, so only a write shows that it succeeded."""
        key_count = int(_number(arguments[0]))
        if not 0 < key_count < len(arguments):
            return
        key = _name(arguments[1])
        durations = [_guess_duration(word) for word in arguments[1 + key_count :]]
        duration = expiry or max(durations, default=0)
        known = self._leases.requested.get(key) or duration
        if not duration or duration != known:  # A release may have a number too, such as the expiry of a signal.
            self._leases.release(key)
            self._leases.request(key, known)  # It may also be an acquisition whose script another client has loaded.
        elif has_written:
            self._leases.acquire(key, duration, now)
        else:
            self._leases.request(key, duration)


def _name(key: bytes) -> str:
    return key[:200].decode(errors="replace")


def _number(word: bytes) -> float:
    return float(word) if NUMBER.fullmatch(word) else 0


def _expiry(options: Sequence[bytes]) -> int:
    """Return the duration that follows a word such as `PX` (us), or 0."""
    for option, amount in pairwise(options):
        if option in UNITS:
            return round(_number(amount) * UNITS[option])
    return 0


def _time_until(value: bytes, unix_time: int) -> int:
    """Return the time until `value` (us) if it is a Unix time in the near future, or 0."""
    for unit in (SECOND, MS):
        remaining = round(_number(value) * unit) - unix_time
        if 0 < remaining < LATEST_DEADLINE:
            return remaining
    return 0


def _guess_duration(argument: bytes) -> int:
    """Return the duration that a script's argument may stand for (us), or 0."""
    amount = _number(argument)
    unit = SECOND if amount <= MOST_SECONDS else MS
    duration = round(amount * unit)
    return duration if duration < LATEST_DEADLINE else 0
