"""How requests end, and operations that the client starts by itself.

Every request ends once. The client's own operations have negative ids, far below those of workloads.
"""

from __future__ import annotations

from algorithms.broker import rules
from algorithms.broker.client.session import Session
from algorithms.broker.commands import (
    AbortHangingTransaction,
    AbortTransaction,
    AlterTopic,
    BeginTransaction,
    CommitOffsets,
    CommitTransaction,
    Consume,
    CreateTopic,
    DeleteRecords,
    DeleteTopic,
    ElectLeader,
    Poll,
    PollAlone,
    ProduceRecord,
    ProduceRecords,
    ReadPartition,
    Reassign,
    Seek,
    ShutDown,
    StopConsuming,
    StoreOffset,
    Transact,
)
from algorithms.broker.errors import Error
from algorithms.broker.topics import write_partition
from algorithms.hindsight import Hindsight
from algorithms.machine import Answer, Failed, Invoke, Record, Unknown

FIRST_OWN = -1_000_001
ABORTED = Error.TRANSACTION_ABORTABLE.words("the transaction was aborted")
"""How a transaction ends that its own client has aborted."""


class Outcomes:
    """Ends requests, and counts how they ended."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._next_own = FIRST_OWN
        self.hindsight = Hindsight()
        self.done = self.failed = self.unknown = 0

    def answer(self, request_id: int, command: Record, outcome: Record) -> None:
        match outcome:
            case Failed(reason):
                self.failed += 1
                self._explain_failure(command, reason)
            case Unknown(reason):
                self.unknown += 1
                self._session.explain(rules.REQUEST_UNKNOWN, request=words(command), failure=reason)
            case _:
                self.done += 0 if isinstance(command, Poll | CommitOffsets | StoreOffset) else 1
        self._session.effects.append(Answer(request_id, outcome))

    def _explain_failure(self, command: Record, reason: str) -> None:
        if not isinstance(command, Transact):
            self._session.explain(rules.REQUEST_FAILED, request=words(command), failure=reason)
            return
        rule = rules.COMMIT_FAILED
        if command.abort:
            rule = rules.ABORTED_ON_PURPOSE if reason == ABORTED else rules.ABORT_FAILED
        self._session.explain(rule, count=len(command.records), failure=reason)

    def fail(self, request_id: int, command: Record, error: Error, what: str = "") -> None:
        """End the request as not carried out."""
        self.answer(request_id, command, Failed(error.words(what)))

    def own(self, command: Record) -> int:
        """Start an operation of the client's own. Returns its id."""
        number = self._next_own
        self._next_own -= 1
        self._session.effects.append(Invoke(number, command))
        return number


# ---------------------------------------------------------------- commands as text

PLAIN: dict[type[Record], str] = {
    BeginTransaction: "begin",
    CommitTransaction: "commit",
    AbortTransaction: "abort",
    StopConsuming: "consume stop",
}
"""Commands without arguments."""


def words(command: Record) -> str:
    """The command as one would type it: `produce orders k v --acks all`."""
    match command:
        case ProduceRecord(topic, key, value, partition, acks):
            where = f" --partition {partition}" if partition is not None else ""
            what = " ".join(part for part in (key, value) if part is not None)
            return f"produce {topic} {what}{where}" + (f" --acks {acks}" if acks else "")
        case ProduceRecords(records):
            return f"produce {len(records)} records"
        case Consume(topics, group):
            return f"consume {' '.join(topics)}" + (f" --group {group}" if group else "")
        case ReadPartition(partition, offset):
            return f"consume {write_partition(partition)}" + (f" --offset {offset}" if offset >= 0 else "")
        case Transact(records, _, abort):
            return f"{'aborted ' if abort else ''}transaction of {len(records)} records"
        case Poll(group) | CommitOffsets(group):
            return f"{'poll' if isinstance(command, Poll) else 'commit offsets'}{f' of {group}' if group else ''}"
        case _:
            return _administration(command)


def _administration(command: Record) -> str:
    match command:
        case CreateTopic(topic, partitions, replicas):
            counts = (("partitions", partitions), ("replicas", replicas))
            return f"topic create {topic}" + "".join(f" --{name} {count}" for name, count in counts if count)
        case DeleteTopic(topic):
            return f"topic delete {topic}"
        case AlterTopic(topic):
            return f"topic alter {topic}"
        case Reassign(partition, replicas):
            return f"reassign {write_partition(partition)} {' '.join(replicas) or 'cancel'}"
        case ElectLeader(partition, unclean):
            return f"elect {write_partition(partition)}{' --unclean' if unclean else ''}"
        case ShutDown(broker):
            return f"stop {broker}"
        case AbortHangingTransaction(partition):
            return f"abort of what hangs in {write_partition(partition)}"
        case Seek(partition, offset) | DeleteRecords(partition, offset):
            return f"{'seek' if isinstance(command, Seek) else 'delete records'} {write_partition(partition)} {offset}"
        case StoreOffset(partition, offset):
            return f"store offset {write_partition(partition)} {offset}"
        case PollAlone():
            return "poll without transactions"
        case _:
            return PLAIN.get(type(command), type(command).__name__)
