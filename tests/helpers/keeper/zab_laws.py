"""Checks Zab's properties while it runs (Junqueira, Reed, Serafini 2011, section 3).

A violation is raised at the delivery that causes it. The checks see all servers at once and survive their crashes.
"""

from __future__ import annotations

from collections.abc import Callable

from algorithms.keeper.zab.messages import Epochs, Snapshot, Transaction
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Record
from helpers.schedules import Broken
from nodes.disk import Image

Delivered = tuple[tuple[Zxid, Record], ...]


class Laws:
    """`holders` returns the voters that have a transaction on disk; `quorum` is the minimum number of them."""

    def __init__(self, quorum: int, holders: Callable[[Zxid], list[str]]) -> None:
        self.quorum = quorum
        self.holders = holders
        self.broadcasts: dict[Zxid, Record] = {}
        self.order: list[tuple[Zxid, Record]] = []
        """The one sequence of which every server delivers a prefix."""
        self.established: dict[int, str] = {}
        self.epochs: dict[str, Epochs] = {}

    def was_broadcast(self, name: str, zxid: Zxid, txn: Record) -> None:
        """Zxids are unique and grow, and only the leader of an epoch broadcasts in it."""
        if zxid in self.broadcasts:
            raise Broken(f"Zxid: {name} broadcasts {zxid} for the second time")
        if zxid.counter > 1 and Zxid(zxid.epoch, zxid.counter - 1) not in self.broadcasts:
            raise Broken(f"Zxid: {name} broadcasts {zxid}, but the one before it was never broadcast")
        if self.established.get(zxid.epoch) != name:
            raise Broken(f"Primary: {name} broadcasts in epoch {zxid.epoch}, which it does not lead")
        self.broadcasts[zxid] = txn

    def was_delivered(self, name: str, before: Delivered, zxid: Zxid, txn: Record) -> None:
        """`before` is what this server has delivered so far."""
        if self.broadcasts.get(zxid) != txn:
            raise Broken(f"Integrity: {name} delivers {zxid}, which was broadcast with other contents or not at all")
        if before and before[-1][0] >= zxid:
            raise Broken(f"Primary order: {name} delivers {zxid} after {before[-1][0]}")
        place = len(before)
        if place == len(self.order):
            self._first(name, zxid, txn)
        elif place > len(self.order) or self.order[place] != (zxid, txn):
            raise Broken(f"Total order: {name} delivers {zxid} as number {place}, others {self.order[place][0]}")

    def _first(self, name: str, zxid: Zxid, txn: Record) -> None:
        """The first delivery of a transaction. From now on the transaction must be durable."""
        holders = self.holders(zxid)
        if len(holders) < self.quorum:
            raise Broken(f"Durability: {name} delivers {zxid}, which only {holders} have on disk")
        self.order.append((zxid, txn))

    def has_established(self, name: str, epoch: int, delivered: Delivered) -> None:
        """An epoch has at most one primary, which has delivered everything from earlier epochs (primary integrity)."""
        if epoch in self.established:
            raise Broken(f"Primary: {self.established[epoch]} and {name} are established in epoch {epoch}")
        self.established[epoch] = name
        earlier = [each for each in self.order if each[0].epoch < epoch]
        if list(delivered[: len(earlier)]) != earlier:
            raise Broken(f"Primary integrity: {name} begins epoch {epoch} without all that was delivered before")

    def has_restored(self, name: str, zxid: Zxid, delivered: Delivered) -> None:
        """A snapshot is a prefix of the sequence, too."""
        if list(delivered) != self.order[: len(delivered)] or (delivered[-1][0] if delivered else ZERO) != zxid:
            raise Broken(f"Total order: {name} becomes {zxid} with another history")

    def has_booted(self, name: str, epochs: Epochs) -> None:
        """The epochs found at boot. What was not on disk was never announced."""
        self.epochs[name] = epochs

    def has_saved(self, name: str, epochs: Epochs) -> None:
        """Epochs never decrease, and the current one is never newer than the accepted one."""
        last = self.epochs.get(name, Epochs())
        if epochs.accepted < last.accepted or epochs.current < last.current or epochs.current > epochs.accepted:
            raise Broken(f"Epochs: {name} goes from {last} to {epochs}")
        self.epochs[name] = epochs


def holds(disk: Image, service: str, zxid: Zxid) -> bool:
    """Whether a transaction is in the log or under the snapshot."""
    snapshot = disk.cells.get((service, "zab snapshot"))
    journal = disk.journals.get((service, "zab log"))
    if isinstance(snapshot, Snapshot) and snapshot.zxid >= zxid:
        return True
    return any(isinstance(each, Transaction) and each.zxid == zxid for each in (journal.records if journal else ()))
