"""How many bytes a fetch asks for, and how long its answer may take.

Kafka leaves both to TCP, which adapts to the link (RFC 5681, RFC 6298). In this network a request and its answer are
one packet each: an answer larger than a link's queue never arrives, and one that takes longer than the timeout would be
requested over and over.

An answer that arrives late is used like any other, and shows how slow the link is.
"""

from __future__ import annotations

FIRST = 16_384
"""Bytes of the first fetch, unless the setting allows fewer."""
STEP = 1_024
"""Bytes by which a window grows above its threshold, and its minimum. (An answer holds at least one batch of any
size.)"""


def next_fetch_timeout(timeout: int, before: int, took: int) -> int:
    """How long to wait for the next answer when the last one took `took` and was allowed `before` (us).

    Never less than the timeout. On a slow link it is longer, and shrinks again as answers become faster.
    """
    return max(timeout, 2 * took, before // 2)


class FetchWindow:
    """How many bytes one reader requests from one broker: at most `limit`, and what arrives within half the `timeout`
    (us).

    As TCP's congestion window does, it doubles with every full answer that comes quickly, up to half of the size that
    was last too much, and grows by `STEP` from there on. It shrinks when an answer fails to come.
    """

    __slots__ = ("_limit", "_threshold", "_timeout", "max_bytes")

    def __init__(self, limit: int, timeout: int) -> None:
        self._limit = limit
        self._timeout = timeout
        self.max_bytes = min(FIRST, limit)
        self._threshold = limit
        """Bytes up to which the window may double."""

    def answered(self, took: int, size: int) -> None:
        """An answer of `size` bytes came after `took` (us)."""
        if size >= self.max_bytes // 2 and took <= self._timeout // 2:
            doubled = 2 * self.max_bytes
            self.max_bytes = min(doubled if doubled <= self._threshold else self.max_bytes + STEP, self._limit)

    def unanswered(self) -> None:
        """No answer came in time. It may only be slow, so the next one must not double the load on the link."""
        self._threshold = self.max_bytes // 2
        self.max_bytes = min(self.max_bytes, max(self.max_bytes // 4, STEP))
