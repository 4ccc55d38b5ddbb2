"""Finds the disks on which a value of a Paxos log is durable, that is, would survive a power loss now.

The disks are examined, not what machines believe about them. A lying disk is believed, because no server can know
better; other checks find the consequences of the lie.
"""

from collections.abc import Iterable

from algorithms.ballots import NO_BALLOT, Ballot
from algorithms.machine import Append, Save
from algorithms.paxos.messages import AcceptorState, Proposal, Snapshot, Value
from nodes.disk import Disk, StoredJournal
from nodes.world import World


class Disks:
    """The disks of one service. It remembers how far each journal goes, to search none for a slot beyond its end."""

    def __init__(self, world: World, service: str) -> None:
        self._world = world
        self._service = service
        self._read: dict[str, tuple[StoredJournal, int, object, int]] = {}
        """By acceptor: its journal, the number of the last record read, that record, and the highest slot so far."""

    def holders(self, acceptors: tuple[str, ...], slot: int, value: Value) -> dict[str, Ballot]:
        """The acceptors that have accepted the value in this slot on disk, each with the ballot in which it last did.

        Those whose snapshot covers the slot count too, with `NO_BALLOT`.
        """
        found = {}
        for name in acceptors:
            if name in self._world.nodes and (ballot := self._held_in(name, slot, value)) is not None:
                found[name] = ballot
        return found

    def _held_in(self, name: str, slot: int, value: Value) -> Ballot | None:
        disk = self._world.nodes[name].disk
        journal = disk.durable.journals.get((self._service, "log"))
        records = reversed(journal.records) if journal and slot <= self._highest_slot(name, journal) else ()
        ballot = _ballot_of(records, slot, value)
        return ballot if ballot is not None else _held_elsewhere(disk, self._service, slot, value)

    def _highest_slot(self, name: str, journal: StoredJournal) -> int:
        """No record has a higher slot than this. Only new records are read, unless old ones were replaced."""
        known, number, last, highest = self._read.get(name, (None, 0, None, 0))
        records = journal.records
        place = number - journal.first
        is_continued = known is journal and 0 <= place < len(records) and records[place] is last
        for last in records[place + 1 :] if is_continued else records:
            if type(last) is Proposal and last.slot > highest:
                highest = last.slot
        self._read[name] = journal, journal.end - 1, last, highest
        return highest


def _held_elsewhere(disk: Disk, service: str, slot: int, value: Value) -> Ballot | None:
    """Look for a snapshot that covers the slot, and among the writes that the disk claims to have."""
    snapshot = disk.durable.cells.get((service, "snapshot"))
    if type(snapshot) is Snapshot and snapshot.last_included_slot >= slot:
        return NO_BALLOT
    for owner, write in reversed(disk.lied_about()):
        if (
            owner == service
            and type(write) is Append
            and (ballot := _ballot_of(write.records, slot, value)) is not None
        ):
            return ballot
    return None


def _ballot_of(records: Iterable[object], slot: int, value: Value) -> Ballot | None:
    """The ballot of the first such proposal. Search from the end, because a value that has just been chosen is near
    it."""
    for record in records:
        if type(record) is Proposal and record.slot == slot and record.value == value:
            return record.ballot
    return None


def promised_on(disk: Disk, service: str) -> Ballot:
    """The promise that is durable on the disk, or that the disk claims is."""
    found = [disk.durable.cells.get((service, "acceptor"))]
    found += [write.value for owner, write in disk.lied_about() if owner == service and isinstance(write, Save)]
    return max((state.promised for state in found if isinstance(state, AcceptorState)), default=NO_BALLOT)
