"""A server's history: transactions delivered to the application, snapshots, and what a boot finds on disk.

A history changes in three ways. It grows by proposals; it loses its end when the leader does not have it (`truncate`);
or the leader's snapshot replaces it (`install`). All of these reach the disk in the order in which they happen, and the
epoch comes last. Otherwise a crash in between could leave a server that claims a newer epoch than its log belongs to,
and it would win an election with a history that lacks committed transactions (ZOOKEEPER-4643, ZOOKEEPER-4646).
"""

from __future__ import annotations

from algorithms.keeper import rules
from algorithms.keeper.zab.messages import Epochs, Snapshot, Transaction
from algorithms.keeper.zab.state import EPOCHS, LOG, SNAPSHOT, State
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Append, Journal, Record, Save, Saved, Torn, Trim

# ---------------------------------------------------------------- delivery


def deliver_up_to(state: State, zxid: Zxid) -> None:
    """Deliver the committed transactions up to `zxid`: in order, and each once after the snapshot of this life."""
    new = state.log.between(state.last_committed, zxid)
    for transaction in new:
        state.last_committed = transaction.zxid
        state.application.deliver(transaction.zxid, transaction.txn)
    if new:
        _take_snapshot_if_due(state)


def _take_snapshot_if_due(state: State) -> None:
    """Shorten the log. Nothing waits for the disk: writes keep their order, so the log is cut after the snapshot."""
    log = state.log
    index = state.log.index_of(state.last_committed)
    last = state.snapshot.index if state.snapshot else 0
    if index - last < state.settings.snap_count:
        return
    log.compact(state.last_committed, state.settings.keep_transactions)
    state.snapshot = Snapshot(state.last_committed, index, state.log_first, state.application.snapshot())
    state.effects.append(Save(SNAPSHOT, state.snapshot, sync=False))
    state.effects.append(Trim(LOG, log.first_index, sync=False))
    state.explain(rules.SNAPSHOT, zxid=state.last_committed, first=log.first_zxid)


# ---------------------------------------------------------------- aligned with the leader's


def truncate(state: State, zxid: Zxid) -> bool:
    """Drop everything after `zxid`. Returns False if the log does not have `zxid`, or not any more.

    Why drop anything? Suppose n1 led epoch 1, logged a transaction and crashed before another server had it. Epoch 2
    began without it, so no client was told that it succeeded. If n1 kept it, its tree would differ from all others
    for good, and if n1 led again, the change would come back from the dead (ZOOKEEPER-1154).
    """
    if not state.log.knows(zxid) or zxid < state.snapshot_zxid:
        return False
    state.explain(rules.TRUNCATE, zxid=zxid)
    state.effects.append(Append(LOG, state.log.truncate(zxid), ()))
    if state.last_committed > zxid:
        # Possible only if disks have lost what they had acknowledged.
        snapshot = state.snapshot
        state.last_committed = state.snapshot_zxid
        state.application.restore(state.last_committed, snapshot.contents if snapshot else None)
    return True


def install(state: State, zxid: Zxid, contents: Record) -> None:
    """Replace the whole history by the leader's snapshot. It is written first, and says that the old log is void."""
    last = state.log.next_index - 1
    state.log_first = last + 1
    state.snapshot = Snapshot(zxid, last, state.log_first, contents)
    state.log.reset(state.log_first, zxid)
    state.effects.append(Save(SNAPSHOT, state.snapshot))
    state.effects.append(Trim(LOG, state.log_first, sync=False))
    state.last_committed = zxid
    state.needs_whole = False
    state.application.restore(zxid, contents)
    state.explain(rules.INSTALL, zxid=zxid)


# ---------------------------------------------------------------- found at boot


def read(state: State, saved: Saved) -> None:
    """Restore what is on disk. Whether the log's end after the snapshot is committed, only a leader can say."""
    epochs = saved.cell(EPOCHS)
    if isinstance(epochs, Epochs):
        state.accepted_epoch = epochs.accepted
        state.current_epoch = epochs.current
    snapshot = saved.cell(SNAPSHOT)
    if isinstance(snapshot, Snapshot):
        state.snapshot = snapshot
        state.log_first = snapshot.log_first
        state.last_committed = snapshot.zxid
        state.log.reset(snapshot.index + 1, snapshot.zxid)
        state.application.restore(snapshot.zxid, snapshot.contents)
    journal = saved.journal(LOG)
    if journal is not None:
        _read_log(state, journal)


def _read_log(state: State, journal: Journal) -> None:
    transactions = _whole_records(state, journal)
    first = max(journal.first, state.log_first)
    if journal.first < first:
        # The server went down after it had installed a snapshot and before it had dropped the void log.
        state.effects.append(Trim(LOG, first, sync=False))
        transactions = transactions[first - journal.first :]
    snapshot = state.snapshot
    if snapshot is None:
        state.log.reset(first, ZERO)
    elif first <= snapshot.index and transactions:
        # The zxid before the first record is lost, so the log is complete only after that record.
        state.log.reset(first + 1, transactions[0].zxid)
        transactions = transactions[1:]
    else:
        state.log.reset(max(first, snapshot.index + 1), snapshot.zxid)
    state.log.append(transactions)


def _whole_records(state: State, journal: Journal) -> tuple[Transaction, ...]:
    """The transactions of the journal. A torn last record is dropped, on disk too."""
    records = journal.records
    if records and isinstance(records[-1], Torn):
        torn = journal.first + len(records) - 1
        state.explain(rules.TORN, number=torn)
        state.effects.append(Append(LOG, torn, (), sync=False))
        records = records[:-1]
    transactions = tuple(record for record in records if isinstance(record, Transaction))
    assert len(transactions) == len(records), "only the last record of a log can be torn"
    return transactions
