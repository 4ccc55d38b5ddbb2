"""The log in memory: transactions in the order of their zxids. A snapshot may have replaced the oldest ones.

Journal numbers are dense, zxids are not: each epoch restarts the counter. Nothing here touches the disk.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence

from algorithms.keeper.zab.messages import Transaction
from algorithms.keeper.zxid import ZERO, Zxid


class Log:
    """`transactions[0]` has the journal number `first_index`. The log is complete after the zxid `floor`."""

    __slots__ = ("_numbers", "first_index", "floor", "transactions")

    def __init__(self) -> None:
        self.reset(1, ZERO)

    def reset(self, first_index: int, floor: Zxid) -> None:
        """Empty the log. The next transaction follows `floor` and gets the number `first_index`."""
        self.first_index = first_index
        self.floor = floor
        self.transactions: list[Transaction] = []
        self._numbers: list[int] = []
        """The zxids as numbers, which are faster to search."""

    @property
    def next_index(self) -> int:
        """The number of the next transaction."""
        return self.first_index + len(self.transactions)

    @property
    def first_zxid(self) -> Zxid:
        """The zxid of the oldest transaction in the log; `ZERO` if the log is empty."""
        return self.transactions[0].zxid if self.transactions else ZERO

    @property
    def last_zxid(self) -> Zxid:
        """The zxid of the newest transaction, even if only a snapshot still has it."""
        return self.transactions[-1].zxid if self.transactions else self.floor

    def append(self, transactions: Sequence[Transaction]) -> None:
        """Add transactions, each newer than the one before."""
        for transaction in transactions:
            assert self.last_zxid < transaction.zxid, f"{transaction.zxid} does not come after {self.last_zxid}"
            self.transactions.append(transaction)
            self._numbers.append(transaction.zxid.number)

    def truncate(self, zxid: Zxid) -> int:
        """Drop everything after `zxid`; returns the number of the first dropped transaction."""
        place = self._after(zxid)
        del self.transactions[place:], self._numbers[place:]
        return self.next_index

    def compact(self, zxid: Zxid, keep: int) -> None:
        """Drop the transactions up to `zxid`, which a snapshot covers, except for the last `keep` of them."""
        place = self._after(zxid) - keep
        if place > 0:
            self.floor = self.transactions[place - 1].zxid
            self.first_index += place
            del self.transactions[:place], self._numbers[:place]

    def index_of(self, zxid: Zxid) -> int:
        """The number of the newest transaction up to `zxid`; `first_index - 1` if the log has none."""
        return self.first_index + self._after(zxid) - 1

    def between(self, after: Zxid, last: Zxid) -> tuple[Transaction, ...]:
        """The transactions after `after`, up to and including `last`."""
        newest = self.transactions[-2:]
        if len(newest) == 2 and newest[0].zxid == after and newest[1].zxid == last:  # As in most commits.
            return (newest[1],)
        return tuple(self.transactions[self._after(after) : self._after(last)])

    def at_or_before(self, zxid: Zxid) -> Zxid:
        """The newest zxid of this history up to `zxid`; `floor` if the log has none."""
        place = self._after(zxid)
        return self.transactions[place - 1].zxid if place else self.floor

    def knows(self, zxid: Zxid) -> bool:
        """Whether `zxid` is part of this history, as far as the log goes back."""
        return self.at_or_before(zxid) == zxid

    def _after(self, zxid: Zxid) -> int:
        return bisect_right(self._numbers, zxid.number)
