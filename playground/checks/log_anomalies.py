"""Anomalies of a log service, under the names of Jepsen's workload for Kafka, in time linear in the history.

The input is what clients observed and what the logs hold at the end; nothing here depends on brokers. Every value is
produced once, so a value identifies its record; tombstones have no value. Records that were deleted on purpose are
neither lost nor unseen.
"""

import re
from collections.abc import Callable, Collection, Container, Iterable, Mapping, Sequence
from typing import NamedTuple

from playground.checks.findings import Excuse, Findings

LOST_WRITE = "lost-write"
DUPLICATE = "duplicate"
UNSEEN = "unseen"
REVIVED_KEY = "revived-key"
NONMONOTONIC_POLL = "nonmonotonic-poll"
NONMONOTONIC_SEND = "nonmonotonic-send"
INCONSISTENT_OFFSETS = "inconsistent-offsets"
ABORTED_READ = "aborted-read"
TORN_TRANSACTION = "torn-transaction"
NAMES = (
    LOST_WRITE,
    DUPLICATE,
    UNSEEN,
    REVIVED_KEY,
    NONMONOTONIC_POLL,
    NONMONOTONIC_SEND,
    INCONSISTENT_OFFSETS,
    ABORTED_READ,
    TORN_TRANSACTION,
)

GUARANTEES = {
    LOST_WRITE: "every acknowledged record is in the log, or was deleted intentionally",
    DUPLICATE: "no record is in a log twice",
    UNSEEN: "consumers that read to the end have seen every acknowledged record",
    REVIVED_KEY: "no deleted key reappeared in a compacted log",
    NONMONOTONIC_POLL: "no consumer rewound or skipped records while it owned a partition",
    NONMONOTONIC_SEND: "the records of each client are in the log in the order in which it sent them",
    INCONSISTENT_OFFSETS: "every client and every log agree on the record at each offset",
    ABORTED_READ: "no read_committed consumer read a record from a failed transaction",
    TORN_TRANSACTION: "every transaction is in the logs completely or not at all",
}
FOLLOW_FROM = {LOST_WRITE: (INCONSISTENT_OFFSETS, NONMONOTONIC_SEND)}
"""The offsets of lost records are given out again, so these checks see the same loss."""

Partition = str
Log = Sequence[tuple[int, str]]
"""Offsets and values, in order of offset. A tombstone's value is empty."""
FOREVER = 1 << 62
"""Greater than any offset: the log start of a deleted topic."""


class Send(NamedTuple):
    """A record that a client sent.

    `offset` is -1 if the client did not learn it. `outcome` is `ok`, `fail` or `info` (unknown). `transaction` numbers
    the transaction of the record, 0 for none. `at` is when the outcome arrived (true us).
    """

    process: str
    partition: Partition
    offset: int
    value: str
    outcome: str
    transaction: int = 0
    key: str | None = None
    at: int | None = None


class Poll(NamedTuple):
    """A record that a client read. `fresh`: the first one after the client got the partition or reset its position."""

    process: str
    partition: Partition
    offset: int
    value: str
    fresh: bool = False
    committed: bool = False
    """Whether the client reads committed records only."""
    at: int | None = None


Operation = Send | Poll


class LogFacts(NamedTuple):
    """What else is known about the logs."""

    all_read: Mapping[Partition, str] = {}
    """Partitions that a client has read as far as it can, with what keeps it from reading further, if anything."""
    starts: Mapping[Partition, int] = {}
    """The first offset of each partition whose older records were deleted on purpose."""
    compacted: tuple[Partition, ...] = ()
    """Partitions that must keep only the last record of each key."""
    why_lost: Callable[[Send], str] = lambda send: ""
    """The cause of a record's loss; empty if unknown."""
    who: Mapping[str, str] = {}
    """By value: the producer of a record in a transaction, with its epoch."""
    undecided: Container[object] = ()
    """Values whose transaction is still to get its marker, which reaches one partition after the other."""
    never_written: Container[object] = ()
    """Values that are known to have been in no log at any time, so that no deletion explains their absence."""
    first_copy: Callable[[Partition, int], int] = lambda partition, offset: offset
    """The offset of a record's first copy, if that was deleted on purpose and a retry then wrote the record again."""
    excuse_for_loss: Callable[[Partition, int, str], Excuse | None] = lambda partition, offset, value: None
    """The documented weakness that has taken this record from the log, if one has. The offset -1 stands for any."""
    excuse_for_reuse: Callable[[Partition, int], Excuse | None] = lambda partition, offset: None
    """The same for whichever record had this offset, so that a consumer may have passed it before the next came."""
    excuses_for_outcomes: Mapping[object, Excuse] = {}
    """By value that is still stored: the documented weakness that has taken the decision of its transaction."""
    excuses_for_blocking: Mapping[Partition, tuple[int, Excuse]] = {}
    """The offset at which such a weakness has left a transaction hanging, which consumers cannot pass."""
    aborted: Collection[tuple[Partition, int, str]] = ()
    """The partition, offset and value of each record that is still stored, in a transaction that was aborted."""


def find(history: Iterable[Operation], logs: Mapping[Partition, Log], known: LogFacts | None = None) -> Findings:
    """The anomalies of a history. Polls come in the order in which they ended, sends in the order in which they began.

    `logs` is the final content of each partition without aborted records.
    """
    search = _Search(logs, known or LogFacts())
    for operation in history:
        if operation.__class__ is Send:
            search.send(operation)
        else:
            search.poll(operation)  # type: ignore[arg-type]
    search.finish()
    return search.findings


class _Search:
    """The state of one pass over a history."""

    def __init__(self, logs: Mapping[Partition, Log], known: LogFacts) -> None:
        self.findings = Findings()
        self.known = known
        self.at: dict[tuple[Partition, int], str] = {}
        """The value at each offset that a client or a log has reported."""
        self.place: dict[str, tuple[Partition, int]] = {}
        """Where each value is in the final logs."""
        self.next: dict[Partition, dict[int, int]] = {}
        self.sent_last: dict[tuple[str, Partition], tuple[int, str]] = {}
        self.polled_last: dict[tuple[str, Partition], int] = {}
        self.polled: dict[str, None] = {}
        self.failed: dict[str, Send] = {}
        self.read_committed: list[Poll] = []
        self.acknowledged: list[Send] = []
        self.transactions: dict[int, list[Send]] = {}
        self.last_of_key: dict[tuple[Partition, str | None], Send] = {}
        """The last acknowledged record of each key, in compacted partitions."""
        self.tombstones: dict[tuple[Partition, int], None] = {}
        """Tombstones that are in the final logs."""
        self.doubtful_keys: dict[str | None, None] = {}
        """Keys of records with an unknown outcome, and of tombstones with an unknown offset."""
        for partition, log in logs.items():
            self._read_log(partition, log)

    def _read_log(self, partition: Partition, log: Log) -> None:
        following: dict[int, int] = {}
        previous = -1
        for offset, value in log:
            self._report(partition, offset, value, "the log")
            if not value:
                self.tombstones[partition, offset] = None
            elif value in self.place:
                first = self.place[value]
                sentence = f"{value} is stored twice: at {_at(*first)} and at {_at(partition, offset)}"
                self.findings.add(DUPLICATE, sentence, topic=topic_of(partition))
            else:
                self.place[value] = (partition, offset)
            following[previous] = offset
            previous = offset
        self.next[partition] = following

    def _report(self, partition: Partition, offset: int, value: str, who: str, at: int | None = None) -> None:
        known = self.at.setdefault((partition, offset), value)
        if known != value:
            sentence = f"{_at(partition, offset)} holds {known}, but {value} according to {who}"
            excuse = self._excuse_for_either(partition, offset, value, known)
            self.findings.add(INCONSISTENT_OFFSETS, sentence, at=at, excuse=excuse, topic=topic_of(partition))

    def _excuse_for_either(self, partition: Partition, offset: int, one: str, other: str) -> Excuse | None:
        """Two records do not contradict each other if the log has lost one of them."""
        excuse_for_loss = self.known.excuse_for_loss
        return excuse_for_loss(partition, offset, one) or excuse_for_loss(partition, offset, other)

    # ------------------------------------------------------------ one operation

    def send(self, send: Send) -> None:
        """Take a send. If its offset is known, compare it with the client's previous send."""
        if send.transaction and send.value:
            self.transactions.setdefault(send.transaction, []).append(send)
        if send.outcome == "fail" and send.value:
            self.failed[send.value] = send
        is_unplaced_tombstone = send.outcome == "ok" and not send.value and send.offset < 0
        if send.outcome == "info" or is_unplaced_tombstone:
            self.doubtful_keys[send.key] = None
        if send.outcome != "ok":
            return
        self.acknowledged.append(send)
        if send.partition in self.known.compacted:
            newest = self.last_of_key.setdefault((send.partition, send.key), send)
            if self._offset_of(newest) < self._offset_of(send):
                self.last_of_key[send.partition, send.key] = send
        if send.offset >= 0:
            self._report(send.partition, send.offset, send.value, send.process, send.at)
            key = send.process, send.partition
            last = self.sent_last.get(key)
            if last is not None and self._is_after(*last, send):
                where = _at(send.partition, send.offset)
                sentence = f"{send.value} was sent after {last[1]} but is before it in the log, at {where}"
                excuse = self._excuse_for_either(send.partition, -1, send.value, last[1])
                self._add_at(NONMONOTONIC_SEND, sentence, send, excuse)
            self.sent_last[key] = send.offset, send.value

    def _is_after(self, offset: int, value: str, send: Send) -> bool:
        """Whether the record at `offset` was written after that of `send`."""
        if offset < send.offset or not self._is_comparable(send.partition, offset, value):
            return False
        return self.known.first_copy(send.partition, offset) >= send.offset

    def _offset_of(self, send: Send) -> int:
        """The acknowledgement of a duplicate may lack the offset. Then the final log may tell it."""
        return self.place[send.value][1] if send.offset < 0 and send.value in self.place else send.offset

    def poll(self, poll: Poll) -> None:
        """Take a poll, and compare it with the client's previous one."""
        key = poll.process, poll.partition
        last = self.polled_last.get(key)
        self.polled_last[key] = poll.offset
        self.polled[poll.value] = None
        self._report(poll.partition, poll.offset, poll.value, poll.process, poll.at)
        if poll.committed:
            self.read_committed.append(poll)
        if last is None or poll.fresh:
            return
        if poll.offset <= last:
            sentence = f"the consumer went back from offset {last} to {_at(poll.partition, poll.offset)}"
            excuse = self.known.excuse_for_reuse(poll.partition, last)
            self._add_at(NONMONOTONIC_POLL, sentence, poll, excuse)
            return
        if poll.partition in self.known.compacted or not self._is_comparable(poll.partition, poll.offset, poll.value):
            return
        expected = self.next.get(poll.partition, {}).get(last, poll.offset)
        if expected < poll.offset:
            sentence = (
                f"the consumer went from offset {last} to {_at(poll.partition, poll.offset)} and skipped {expected}"
            )
            excuse = self.known.excuse_for_reuse(poll.partition, expected)
            excuse = excuse or self.known.excuses_for_outcomes.get(self.at.get((poll.partition, expected)))
            self._add_at(NONMONOTONIC_POLL, sentence, poll, excuse)

    def _is_comparable(self, partition: Partition, offset: int, value: str) -> bool:
        """Whether the log holds the record, or held it until it was deleted intentionally.

        Otherwise the log was truncated, and the offsets around it now belong to other records.
        """
        deleted = offset < self.known.starts.get(partition, 0) or partition in self.known.compacted
        return deleted or self.place.get(value) == (partition, offset)

    # ------------------------------------------------------------ the end

    def finish(self) -> None:
        """Find the anomalies that need the whole history."""
        for send in self.acknowledged:
            if not send.value:
                pass
            elif send.value not in self.place:
                if send.value in self.known.never_written or not self._was_deleted(send):
                    where = _at(send.partition, send.offset)
                    sentence = f"the record {send.value} was acknowledged at {where}, but is not in the log"
                    if self._is_aborted(send):
                        sentence = f"the record {send.value} was committed at {where}, but was aborted later"
                    self._add_loss(LOST_WRITE, sentence, send)
            elif self._is_revived(send):
                last = self.last_of_key[send.partition, send.key]
                where = _at(last.partition, last.offset)
                sentence = f"{send.key} was deleted at {where}, but has the value {send.value} again"
                excuse = self.known.excuse_for_loss(last.partition, last.offset, last.value)
                self._add(REVIVED_KEY, sentence, last, "this log never had the tombstone", excuse)
            elif self._is_replaced(send):
                pass
            elif send.value not in self.polled and self.place[send.value][0] in self.known.all_read:
                sentence = (
                    f"{send.value} is at {_at(*self.place[send.value])}, but no consumer that read past it saw it"
                )
                excuse = self._excuse_for_unseen(*self.place[send.value])
                self._add(UNSEEN, sentence, send, self.known.all_read[send.partition], excuse)
        for poll in self.read_committed:
            if (failed := self.failed.get(poll.value)) is not None:
                # A record that has an offset was acknowledged, so only its transaction can have failed.
                is_aborted = failed.transaction or failed.offset >= 0
                why = "its transaction failed" if is_aborted else f"{failed.process} had reported it as failed"
                sentence = f"{poll.value}{self._who(poll.value)} was read, but {why}"
                excuse = self.known.excuses_for_outcomes.get(poll.value)
                self._add_at(ABORTED_READ, sentence, poll, excuse)
        for sends in self.transactions.values():
            self._torn(sends)

    def _add(self, check: str, sentence: str, send: Send, cause: str, excuse: Excuse | None) -> None:
        topic = topic_of(send.partition)
        self.findings.add(check, sentence, (send.process,), cause, send.at, lasting=True, excuse=excuse, topic=topic)

    def _add_at(self, check: str, sentence: str, operation: Operation, excuse: Excuse | None) -> None:
        """Add an anomaly that occurred at the moment of an operation."""
        topic = topic_of(operation.partition)
        self.findings.add(check, sentence, (operation.process,), at=operation.at, excuse=excuse, topic=topic)

    def _excuse_for_unseen(self, partition: Partition, offset: int) -> Excuse | None:
        blocked_at, excuse = self.known.excuses_for_blocking.get(partition, (FOREVER, None))
        return excuse if offset >= blocked_at else self.known.excuse_for_reuse(partition, offset)

    def _add_loss(self, check: str, sentence: str, send: Send) -> None:
        excuse = self.known.excuse_for_loss(send.partition, send.offset, send.value)
        excuse = excuse or self.known.excuses_for_outcomes.get(send.value)
        self._add(check, sentence, send, self.known.why_lost(send), excuse)

    def _was_deleted(self, send: Send) -> bool:
        """Whether retention, compaction or the deletion of its topic removed the record."""
        return max(send.offset, 0) < self.known.starts.get(send.partition, 0) or self._is_replaced(send)

    def _is_aborted(self, send: Send) -> bool:
        """Whether the record is still stored, and only an abort marker hides it from consumers."""
        is_marked = (send.partition, send.offset, send.value) in self.known.aborted
        return is_marked or send.value in self.known.excuses_for_outcomes

    def _is_replaced(self, send: Send) -> bool:
        """Whether compaction may remove the record. Some replicas may have done so and others not."""
        if send.partition not in self.known.compacted:
            return False
        return send.key in self.doubtful_keys or send is not self.last_of_key[send.partition, send.key]

    def _is_revived(self, send: Send) -> bool:
        """Whether the log has the record but lacks the later tombstone."""
        last = self.last_of_key.get((send.partition, send.key), send)
        gone = not last.value and (last.partition, last.offset) not in self.tombstones
        return gone and send.key not in self.doubtful_keys

    def _who(self, value: str) -> str:
        who = self.known.who.get(value, "")
        return f" of {who}" if who else ""

    def _torn(self, sends: list[Send]) -> None:
        there = [send.value for send in sends if send.value in self.place]
        missing = [send for send in sends if send.value not in self.place and not self._was_deleted(send)]
        missing = [send for send in missing if send.value not in self.known.undecided]
        if there and missing:
            who = self._who(there[0]) or self._who(missing[0].value)
            sentence = f"{there[0]}{who} is in the log, but {missing[0].value} of the same transaction is not"
            if self._is_aborted(missing[0]):
                sentence = f"{there[0]}{who} is committed, but {missing[0].value} of the same transaction is aborted"
            excuses = [self.known.excuses_for_outcomes.get(value) for value in there]
            if all(excuses):  # It is these that should not have been committed.
                self._add(TORN_TRANSACTION, sentence, missing[0], "", excuses[0])
            else:
                self._add_loss(TORN_TRANSACTION, sentence, missing[0])


def topic_of(partition: Partition) -> str:
    """Return the topic of a partition in a history, which is named like `orders/0` or `orders-0 (topic id 2)`."""
    return re.sub(r"[/-]\d+( \(.*\))?$", "", partition)


def _at(partition: Partition, offset: int) -> str:
    return f"offset {offset} of {partition}" if offset >= 0 else partition


def consequences_of(checks: Iterable[str]) -> list[str]:
    """The checks that fail because these have. A name keeps the service that may stand before it."""
    parts = (check.rpartition(":") for check in checks)
    return [f"{service}{colon}{other}" for service, colon, name in parts for other in FOLLOW_FROM.get(name, ())]
