"""Redis' glob patterns (util.c, stringmatchlen).

`fnmatch` reads others: there `[!a]` negates, a backslash escapes nothing, and `[z-a]` matches nothing.
"""

import re
from functools import lru_cache

from playground.protocols.redis.resp import Refusal

LONGEST_PATTERN = 256

MEMBER = rb"\\(.)|([^]])-(.)|([^]])"
TOKEN = re.compile(rb"\[(?P<negated>\^?)(?P<members>(?:%b)*+)\]?|\\?." % MEMBER, re.DOTALL)


def checked(pattern: bytes) -> bytes:
    """A client's pattern. Raises Refusal."""
    if len(pattern) > LONGEST_PATTERN:
        raise Refusal(f"ERR a pattern has {LONGEST_PATTERN} bytes at most")
    return pattern


def matches(pattern: bytes, name: bytes) -> bool:
    """Whether the pattern matches the whole name. Redis' matcher gives up on an empty one, which `*` bypasses."""
    return _compiled(pattern).fullmatch(name) is not None if name else pattern in (b"", b"*")


@lru_cache(maxsize=16)
def _compiled(pattern: bytes) -> re.Pattern[bytes]:
    runs = [b""]
    for token in TOKEN.finditer(pattern):
        if token[0] == b"*":
            runs.append(b"")
        else:
            runs[-1] += _one_byte(token)
    # The first place at which a run between two stars fits is the best. Trying later ones would take exponential time.
    between = b"".join(b"(?>.*?%b)" % each for each in runs[1:-1])
    return re.compile(runs[0] + between + (b".*" + runs[-1] if len(runs) > 1 else b""), re.DOTALL)


def _one_byte(token: re.Match[bytes]) -> bytes:
    if token["members"] is None:
        return b"." if token[0] == b"?" else re.escape(token[0][-1:])
    ranges = b""
    for escaped, first, last, single in re.findall(MEMBER, token["members"], re.DOTALL):
        ends = first + last or escaped or single
        ranges += rb"\x%02x-\x%02x" % (min(ends), max(ends))
    if not ranges:
        return b"." if token["negated"] else b"(?!)"
    return b"[%b%b]" % (token["negated"], ranges)
