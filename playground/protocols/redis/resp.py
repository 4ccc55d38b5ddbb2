"""RESP, the Redis serialization protocol, as a server needs it: requests in, replies of versions 2 and 3 out.

hiredis is not used. Its reader cannot be pickled with a world, knows no inline commands, and believes any length: for
the 12 bytes `*100000000`, version 3.5 reserves 800 MB and takes half a second to free them. To check the lengths
beforehand is all of the parsing, which takes about 20 us for a SET (hiredis: 1 us).
"""

import re

from playground.serve import ProtocolError

LONGEST_LINE = 65_536
LONGEST_VALUE = 1 << 20
LONGEST_REQUEST = 4 << 20
MOST_WORDS = 20_001

WORD = re.compile(rb"""(?:"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|([^\s"']+))(?:\s+|$)""")
ESCAPE = re.compile(rb"\\(x[0-9a-fA-F]{2}|.)")
ESCAPED = {b"n": b"\n", b"r": b"\r", b"t": b"\t", b"b": b"\b", b"a": b"\a"}


class Refusal(Exception):
    """An error reply. Its text begins with a code in capitals, such as `ERR`."""


Reply = bytes | str | int | Refusal | list["Reply"] | dict[bytes, "Reply"] | None
"""`bytes` are a bulk string, `str` is a simple one."""


def encoded(reply: Reply, protocol: int) -> bytes:
    """The reply in version 2 or 3 of the protocol."""
    match reply:
        case bytes():
            return b"$%d\r\n%b\r\n" % (len(reply), reply)
        case str():
            return f"+{reply}\r\n".encode()
        case int():
            return b":%d\r\n" % reply
        case Refusal():
            return f"-{' '.join(str(reply).split())}\r\n".encode()
        case list():
            return b"*%d\r\n" % len(reply) + b"".join(encoded(each, protocol) for each in reply)
        case dict():
            head = b"%%%d\r\n" % len(reply) if protocol == 3 else b"*%d\r\n" % (2 * len(reply))
            return head + b"".join(encoded(key, protocol) + encoded(each, protocol) for key, each in reply.items())
        case None:
            return b"_\r\n" if protocol == 3 else b"$-1\r\n"


class RequestReader:
    """Takes requests out of `buffer`. It remembers how far it has come, so one that trickles in is read only once."""

    def __init__(self, buffer: bytearray) -> None:
        self._buffer = buffer
        self._at = self._count = 0
        self._words: list[slice] = []

    def take(self) -> list[bytes] | None:
        """The words of the next request, perhaps none; None if it is incomplete. Raises ProtocolError."""
        if not self._at:
            line = self._line()
            if line is None:
                return None
            if not line.startswith(b"*"):
                del self._buffer[: len(line)]
                return inline_words(line.strip())
            self._count = _length(line, "multibulk", MOST_WORDS)
            self._at = len(line)
        while len(self._words) < self._count:
            if not self._take_word():
                return None
        words = [bytes(self._buffer[span]) for span in self._words]
        del self._buffer[: self._at]
        self._at = 0
        self._words = []
        return words

    def _take_word(self) -> bool:
        line = self._line()
        if line is None:
            return False
        if not line.startswith(b"$"):
            raise ProtocolError(f"expected '$', got {chr(line[0])!a}")
        start = self._at + len(line)
        end = start + _length(line, "bulk", LONGEST_VALUE)
        if end > LONGEST_REQUEST:
            raise ProtocolError(f"a request has {LONGEST_REQUEST:,} bytes at most")
        if len(self._buffer) < end + 2:
            return False
        if self._buffer[end : end + 2] != b"\r\n":
            raise ProtocolError("a bulk string is longer than its length says")
        self._words.append(slice(start, end))
        self._at = end + 2
        return True

    def _line(self) -> bytes | None:
        end = self._buffer.find(b"\n", self._at, self._at + LONGEST_LINE)
        if end < 0 and len(self._buffer) >= self._at + LONGEST_LINE:
            raise ProtocolError(f"a line has {LONGEST_LINE:,} bytes at most")
        return bytes(self._buffer[self._at : end + 1]) if end >= 0 else None


def _length(line: bytes, what: str, limit: int) -> int:
    digits = line[1:].rstrip()
    if not digits.isdigit() or len(digits) > len(str(limit)) or int(digits) > limit:
        raise ProtocolError(f"invalid {what} length; the limit is {limit:,}")
    return int(digits)


def inline_words(line: bytes) -> list[bytes]:
    """The words of a line that somebody has typed, with Redis' quotes and escapes."""
    words = []
    at = 0
    while at < len(line):
        found = WORD.match(line, at)
        if found is None:
            raise ProtocolError("unbalanced quotes in request")
        double, single, bare = found.groups(b"")
        words.append(ESCAPE.sub(_unescaped, double) or single.replace(b"\\'", b"'") or bare)
        at = found.end()
    return words


def _unescaped(found: re.Match[bytes]) -> bytes:
    return bytes([int(found[1][1:], 16)]) if len(found[1]) > 1 else ESCAPED.get(found[1], found[1])
