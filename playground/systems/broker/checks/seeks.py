"""Tracks the seeks of consumers, which are the legitimate reason for a committed offset to move backwards.

A consumer *seeks* when its application sets the next offset to read. If it seeks backwards and then commits, its
group's committed offset decreases. `GroupRules` records each seek and commit request here, and calls `Seeks.use` before
it reports such a decrease as a violation.
"""

from algorithms.broker.messages import (
    OffsetCommitRequest,
    TxnOffsetCommitRequest,
)
from algorithms.broker.topics import TopicPartition

Place = tuple[str, TopicPartition]
"""A group's name and a partition."""


class Seeks:
    """The consumers' seeks, each of which permits a committed offset to move backwards once.

    The move must be from an offset committed before the seek, to the seek's target or beyond. A seek need not cause
    such a move, because the member may read further before it commits.
    """

    def __init__(self) -> None:
        self._unused: dict[Place, list[range]] = {}
        """For each seek, oldest first: the range within which the committed offset may move backwards."""
        self._highest: dict[Place, int] = {}
        """The highest offset in any commit request, which may still be in flight."""

    def requested(self, request: OffsetCommitRequest | TxnOffsetCommitRequest) -> None:
        """Record the offsets of a commit request."""
        for entry in request.offsets:
            where = request.group, entry.partition
            self._highest[where] = max(self.highest(where), entry.offset)

    def highest(self, where: Place) -> int:
        """Return the highest offset that the group has requested to commit; 0 if there is none."""
        return self._highest.get(where, 0)

    def record_seek(self, where: Place, offset: int, committed: int) -> None:
        """Record a seek to `offset` by a group whose committed offset is `committed`."""
        highest = max(offset, committed, self.highest(where))
        self._unused.setdefault(where, []).append(range(offset, highest + 1))

    def reset(self, where: Place, offset: int) -> None:
        """Extend the unused seeks down to `offset`, where a member resumes if its target is outside the log."""
        if where in self._unused:
            self._unused[where] = [range(min(span.start, offset), span.stop) for span in self._unused[where]]

    def use(self, where: Place, before: int, after: int) -> bool:
        """Use up the oldest seek that permits a move from `before` back to `after`. Return whether there was one."""
        unused = self._unused.get(where, [])
        for span in unused:
            if before in span and after in span:
                unused.remove(span)
                return True
        return False
