"""Checks that no log loses a committed transaction (Junqueira, Reed, Serafini 2011, section 3).

It follows each log by what its server writes to disk. A server may truncate transactions that were never committed, and
trim those that its snapshot contains. After a restart it must have every committed transaction that it had
acknowledged, unless its disk was wiped or lied.

A commit binds only the servers that have accepted its epoch or a later one. Any other server was not part of its
quorum, may still obey an older leader that lacks the transaction, and gets it back from the next one.
"""

from bisect import bisect_right
from typing import NamedTuple

from algorithms.keeper.state import State
from algorithms.keeper.zab.messages import Ack, PeerSegment, Snapshot, Transaction
from algorithms.keeper.zab.state import LOG, SNAPSHOT
from algorithms.keeper.zxid import zxid_of
from algorithms.machine import Append, Received, Record, Save, Trim
from nodes.faults import LyingDisk, WipeDisk
from nodes.observation import Booted, Injected, Observation, Turn
from playground.checks import Findings
from playground.systems.keeper.checks.names import KEPT
from playground.systems.keeper.checks.sequence import Sequence


class HeldEntry(NamedTuple):
    """One entry of a log: its number in the journal, its zxid as a number, the transaction."""

    number: int
    zxid: int
    txn: Record


class LogRules:
    """Checks the logs of one service's servers; `sequence` has the committed transactions."""

    def __init__(self, sequence: Sequence, findings: Findings) -> None:
        self._sequence = sequence
        self._findings = findings
        self._logs: dict[str, list[HeldEntry]] = {}
        self._snapshots: dict[str, int] = {}
        """By node: the last zxid that its snapshot contains."""
        self._acknowledged: dict[str, int] = {}
        """By node: the last zxid that it has acknowledged to a leader as durable."""
        self._lying: dict[str, None] = {}
        self._first_commits: dict[int, int] = {}
        """By epoch, in order: the first zxid that was committed in it. It may have been proposed in an older one."""
        self._excused: dict[str, int] = {}
        """By node: the oldest zxid that it has truncated since its last acknowledgement."""

    def committed(self, zxid: int, epoch: int) -> None:
        """Take a transaction that a server of this epoch is the first to deliver."""
        self._first_commits.setdefault(epoch, zxid)

    def observe(self, observation: Observation) -> None:
        """Take an observation other than a turn."""
        if isinstance(observation, Booted):
            self._logs.pop(observation.node, None)
        elif isinstance(observation, Injected) and isinstance(observation.fault, WipeDisk):
            self._acknowledged.pop(observation.fault.node, None)
        elif isinstance(observation, Injected) and isinstance(observation.fault, LyingDisk):
            self._lying[observation.fault.node] = None

    def turn(self, turn: Turn, state: State) -> None:
        """Take a turn of a server. The first one after a boot shows what was on its disk."""
        node = turn.node
        event = turn.event
        if node not in self._logs:
            self._booted(node, state)
            return
        for effect in turn.effects:
            if type(effect) is Append and effect.journal == LOG:
                self._append(turn, effect, state.zab.state.accepted_epoch)
            elif type(effect) is Save and effect.cell == SNAPSHOT:
                assert isinstance(effect.value, Snapshot), f"a keeper's snapshot is {effect.value}"
                self._snapshots[node] = effect.value.zxid.number
            elif type(effect) is Trim and effect.journal == LOG:
                self._trim(turn, effect)
        if type(event) is Received and type(event.message) is PeerSegment:
            carried = event.message.segment.carried
            if type(carried) is Ack:
                known = self._acknowledged.get(event.source, 0)
                if carried.zxid.number > known:
                    self._acknowledged[event.source] = carried.zxid.number
                    self._excused.pop(event.source, None)

    def _booted(self, node: str, state: State) -> None:
        zab = state.zab.state
        self._logs[node] = [
            HeldEntry(index, transaction.zxid.number, transaction.txn)
            for index, transaction in enumerate(zab.log.transactions, zab.log.first_index)
        ]
        self._snapshots[node] = zab.snapshot_zxid.number
        order = self._sequence.order
        place = bisect_right(order, self._acknowledged.get(node, 0))
        if not place or node in self._lying or order[place - 1] <= self._snapshots[node]:
            return
        if node in self._excused and order[place - 1] >= self._excused[node]:
            return  # `_append` has checked the truncation.
        if not zab.log.knows(zxid_of(order[place - 1])):
            what = f"{node} restarted without {zxid_of(order[place - 1])}, which is committed"
            self._findings.add(KEPT, what, (node,), "it had acknowledged the transaction as durable")

    def _append(self, turn: Turn, append: Append, accepted_epoch: int) -> None:
        """An append replaces the entries from its index on. Writing the same transactions again loses nothing."""
        log = self._logs[turn.node]
        while log and log[-1].number >= append.index:
            gone = log.pop()
            place = gone.number - append.index
            new = append.records[place] if place < len(append.records) else None
            if not isinstance(new, Transaction) or (new.zxid.number, new.txn) != (gone.zxid, gone.txn):
                self._excused[turn.node] = min(gone.zxid, self._excused.get(turn.node, gone.zxid))
                if accepted_epoch >= self._epoch_of_commit(gone.zxid):
                    self._gone(turn, gone, "dropped" if new is None else "overwrote")
        for index, record in enumerate(append.records, append.index):
            assert isinstance(record, Transaction), f"a keeper's log holds {record}"
            log.append(HeldEntry(index, record.zxid.number, record.txn))

    def _epoch_of_commit(self, zxid: int) -> int:
        return max((epoch for epoch, first in self._first_commits.items() if first <= zxid), default=0)

    def _trim(self, turn: Turn, trim: Trim) -> None:
        log = self._logs[turn.node]
        while log and log[0].number < trim.first:
            gone = log.pop(0)
            if gone.zxid > self._snapshots.get(turn.node, 0):
                self._gone(turn, gone, "trimmed")

    def _gone(self, turn: Turn, gone: HeldEntry, how: str) -> None:
        if gone.zxid in self._sequence.place:
            what = f"{turn.node} {how} the committed transaction {zxid_of(gone.zxid)} in its log"
            self._findings.add(KEPT, what, (turn.node,), _cause(turn), turn.at)


def _cause(turn: Turn) -> str:
    """The message or event that the server handled in this turn."""
    event = turn.event
    if isinstance(event, Received) and isinstance(event.message, PeerSegment):
        return f"{type(event.message.segment.carried).__name__} of {event.source}"
    return type(event).__name__
