"""The keeper's newest transactions as logs for the grid: a column for each zxid, and its epoch in the cell."""

from __future__ import annotations

from bisect import bisect_right

from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.txns import ErrorTxn, Txn
from algorithms.keeper.zab.log import Log as ZabLog
from algorithms.keeper.zab.messages import Snapshot, Transaction
from algorithms.keeper.zab.state import LOG, SNAPSHOT
from algorithms.keeper.zxid import Zxid, zxid_of
from algorithms.machine import Record, Saved
from playground.io import visible
from playground.systems.keeper import txn_words, zxid_words
from tui.drawing.paper import clip
from tui.drawing.wrapping import first_fit
from tui.frame.scene import Scene
from tui.tiles.log_marks import marks_of
from tui.tiles.logs import Entry, Log, Logs, Terms

TERMS = Terms("zxid", "epoch", "committed", "uncommitted")


def logs_of(scene: Scene) -> Logs:
    """The logs, from disk if a server is down. Zxids have gaps between epochs, so an index is a zxid's rank."""
    machines = {name: scene.world.machine(name, scene.spec.name) for name in scene.moment.servers}
    states = {name: machine.state.zab.state for name, machine in machines.items() if isinstance(machine, KeeperMachine)}
    down = [name for name in machines if not scene.world.node(name).up]
    stored = {name: _on_disk(scene.world.node(name).disk.saved(scene.spec.name)) for name in down}
    stored |= {name: (state.log, state.last_committed) for name, state in states.items()}
    txns = {transaction.zxid.number: transaction for log, _ in stored.values() for transaction in log.transactions}
    written = (position for write in scene.writes for position in write.terms)
    numbers = sorted({*txns, *written})  # A discarded write keeps its column, although no log has it any more.
    leader = scene.timeline.leader
    # Only lessons, walks and a chosen znode speak of zxids. Elsewhere, the epoch in the cell is enough.
    has_zxids = scene.moment.aim.is_staged or scene.followed is not None or bool(scene.chosen)

    def label(index: int) -> str:
        zxid = zxid_of(numbers[index - 1])
        return zxid_words(zxid) if has_zxids else str(zxid.counter)

    def rank(zxid: Zxid) -> int:
        return bisect_right(numbers, zxid.number)

    def copy_of(log: ZabLog, committed: Zxid) -> Log:
        def entry(index: int) -> Entry | None:
            if not 0 < index <= len(numbers) or not log.knows(zxid := zxid_of(numbers[index - 1])):
                return None
            is_final = any(zxid <= state.last_committed and state.log.knows(zxid) for state in states.values())
            is_orphan = leader in states and _has_skipped(states[leader].log, zxid)
            return Entry(zxid.epoch, is_final if states else None, txns[zxid.number].txn, is_orphan)

        return Log(entry, rank(log.last_zxid), rank(log.floor), rank(committed), lambda index: True)

    copies = {name: copy_of(log, committed) for name, (log, committed) in stored.items()}
    return Logs(
        copies,
        TERMS if has_zxids else TERMS._replace(place="entry"),
        _words,
        leader,
        label=label,
        index_of=lambda number: bisect_right(numbers, number) if number in txns else 0,
        marks=marks_of(scene, lambda number: bisect_right(numbers, number)),
    )


def _on_disk(saved: Saved) -> tuple[ZabLog, Zxid]:
    """The whole records after the snapshot, and the snapshot's zxid, up to which all is known to be committed."""
    log = ZabLog()
    snapshot = saved.cell(SNAPSHOT)
    journal = saved.journal(LOG)
    if isinstance(snapshot, Snapshot):
        log.reset(snapshot.index + 1, snapshot.zxid)
    for record in journal.records[max(0, log.first_index - journal.first) :] if journal is not None else ():
        if not isinstance(record, Transaction) or record.zxid <= log.last_zxid:
            break
        log.append([record])
    return log, log.floor


def _has_skipped(log: ZabLog, zxid: Zxid) -> bool:
    return log.floor < zxid < log.last_zxid and not log.knows(zxid)


def _words(txn: object, room: int) -> str:
    assert isinstance(txn, Record), f"{txn} is no transaction."
    words = visible(txn_words(txn)).replace("session of ", "session ")
    if isinstance(txn, Txn) and isinstance(txn.body, ErrorTxn):
        return first_fit(("rejected write", "rejected", "no-op"), room)
    return first_fit((words, words.replace("create ", "new ").replace("delete ", "del ")), room) or clip(words, room)
