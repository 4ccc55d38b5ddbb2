"""Finds the records that a partition has lost only because Kafka does not sync a record before it acknowledges it.

Replication makes up for that as long as one in-sync replica keeps running. When all have crashed, the controller cannot
know whose log is complete, and the last one leads with whatever its disk has kept ("last replica standing", KIP-966).
So a power loss explains a missing record only if it took that very record from the broker that was then elected.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from algorithms.broker.records import RecordBatch, Value
from algorithms.units import SECOND
from playground.checks import Excuse, Lead
from playground.systems.broker.lookup import Log

UNSYNCED = "unsynced records"
"""The name of the weakness."""


class _Taken(NamedTuple):
    """A batch that a power loss took from one disk, at the true time `at` (us)."""

    batch: RecordBatch
    at: int


class _Lost(NamedTuple):
    """A record that the whole partition has lost."""

    offset: int
    value: Value
    excuse: Excuse


class LostBatch(NamedTuple):
    """A batch that a whole partition has lacked since the leader epoch `epoch`."""

    log: Log
    batch: RecordBatch
    epoch: int
    excuse: Excuse


class PowerLosses:
    """Follows the batches that power losses take from the brokers of one service."""

    def __init__(self) -> None:
        self._power_lost_at: dict[str, int] = {}
        """By broker that has not booted since."""
        self._taken: defaultdict[str, dict[Log, dict[int, _Taken]]] = defaultdict(dict)
        """By broker, log and base offset, until the broker writes at that offset again or is elected."""
        self._lost: defaultdict[Log | None, list[_Lost]] = defaultdict(list)
        self.batches: list[LostBatch] = []

    # ------------------------------------------------------------ following

    def power_lost(self, node: str, at: int) -> None:
        self._power_lost_at.setdefault(node, at)

    def booted(self, node: str, missing: Iterable[tuple[Log, RecordBatch]]) -> None:
        """A broker has read its disk, on which these batches of its last life are `missing`."""
        at = self._power_lost_at.pop(node, None)
        if at is None:
            return
        for log, batch in missing:
            self._taken[node].setdefault(log, {})[batch.base_offset] = _Taken(batch, at)

    def appended(self, node: str, log: Log, batches: Sequence[RecordBatch]) -> None:
        """A follower may fetch again what it has lost. The power loss then explains nothing about it any more."""
        if taken := self._taken[node].get(log):
            for batch in batches:
                for offset in range(batch.base_offset, batch.next_offset):
                    taken.pop(offset, None)
            if not taken:
                self.forget(node, log)

    def short_logs(self, node: str) -> tuple[Log, ...]:
        """The logs in which this broker still lacks something that a power loss has taken."""
        return tuple(self._taken[node])

    def forget(self, node: str, log: Log) -> None:
        """One of the `short_logs` has been repaired, or has become the leader's."""
        del self._taken[node][log]

    def last_replica_leads(self, node: str, log: Log, epoch: int, at: int) -> None:
        """A broker leads as the only replica in sync, so what it has lost is lost for all."""
        for batch, lost_at in self._taken[node][log].values():
            for offset, record in zip(batch.offsets(), batch.records, strict=True):
                place = f"offset {offset} of {log[0]}"
                if batch.control:
                    place = f"the {batch.control} marker at {place}"
                power_loss = f"{node} lost power at {lost_at / SECOND:.3f} s, before it had synced {place}"
                election = f"became the leader in epoch {epoch} as the last replica in sync"
                leads = Lead(at, node, f"{node} {election}, without {place}"), Lead(lost_at, node, power_loss)
                excuse = Excuse(UNSYNCED, f"{power_loss}, and then {election}", leads)
                self._lost[log].append(_Lost(offset, record.value, excuse))
                if offset == batch.base_offset:
                    self.batches.append(LostBatch(log, batch, epoch, excuse))

    # ------------------------------------------------------------ explaining

    def of_offset(self, log: Log | None, offset: int) -> Excuse | None:
        """The power loss after which this offset was given out again, if there is one."""
        return next((lost.excuse for lost in self._lost[log] if lost.offset == offset), None)

    def of_record(self, log: Log | None, offset: int, value: object) -> Excuse | None:
        """The power loss that took this record, if there is one. An `offset` of -1 stands for any."""
        same = (lost for lost in self._lost[log] if (lost.value or "") == (value or ""))
        return next((lost.excuse for lost in same if offset in (-1, lost.offset)), None)

    def of_batch(self, log: Log, batch: RecordBatch) -> Excuse | None:
        """The power loss that took this batch, if there is one."""
        return self.of_record(log, batch.base_offset, batch.records[0].value) if batch.records else None

    def of_any(self, is_wanted: Callable[[Value], bool]) -> Excuse | None:
        """A power loss that took such a value from some log, if there is one."""
        return next((lost.excuse for own in self._lost.values() for lost in own if is_wanted(lost.value)), None)
