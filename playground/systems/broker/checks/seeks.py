"""The steps back that a group's committed offsets may take because a member has moved its position."""

from __future__ import annotations

from algorithms.broker.messages import OffsetCommitRequest, TxnOffsetCommitRequest
from algorithms.broker.topics import TopicPartition

Place = tuple[str, TopicPartition]
"""A group and a partition."""


class Seeks:
    """A seek excuses one step back: from an offset that was committed before it, to the place sought or beyond.

    It need not cause any, because the member may read on before it commits.
    """

    def __init__(self) -> None:
        self._unused: dict[Place, list[range]] = {}
        """For each seek, oldest first: the offsets between which the step may be."""
        self._highest: dict[Place, int] = {}
        """The highest offset in any request to commit one. That request may still be under way."""

    def requested(self, request: OffsetCommitRequest | TxnOffsetCommitRequest) -> None:
        """Take a request to commit offsets."""
        for each in request.offsets:
            where = request.group, each.partition
            self._highest[where] = max(self.highest(where), each.offset)

    def highest(self, where: Place) -> int:
        """The highest offset that the group has asked to commit; 0 if there is none."""
        return self._highest.get(where, 0)

    def sought(self, where: Place, offset: int, committed: int) -> None:
        """Take a seek to `offset` by a group that has `committed` another."""
        highest = max(offset, committed, self.highest(where))
        self._unused.setdefault(where, []).append(range(offset, highest + 1))

    def reset(self, where: Place, offset: int) -> None:
        """The place sought may be outside the log. The member then continues at `offset` instead."""
        if where in self._unused:
            self._unused[where] = [range(min(each.start, offset), each.stop) for each in self._unused[where]]

    def use(self, where: Place, before: int, after: int) -> bool:
        """Whether a seek excuses this step back. It then excuses no other."""
        unused = self._unused.get(where, [])
        found = next((each for each in unused if before in each and after in each), None)
        if found is not None:
            unused.remove(found)
        return found is not None
