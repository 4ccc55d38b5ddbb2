"""Checks that every acknowledged write always has a durable replica, of itself or of a replacement.

The disks are examined, whether their nodes are up or down, for what would survive a power loss. A lying disk is
believed until the lie shows (as in `durability`). The check runs when a copy becomes necessary or may disappear: at an
acknowledgement, when data is erased or overwritten, and when a disk has lost data.

With `commitlog_sync=periodic`, acknowledgements precede the sync, so an unsynced copy counts until it is lost.
"""

from collections.abc import Iterable

from algorithms.machine import Erase, Save, counted
from algorithms.ring.versions import Dot, Versions
from nodes.disk import Disk
from playground.checks import CheckResult, Findings
from playground.systems.ring.checks.dots import knows
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.holdings import key_of, versions_in
from playground.systems.ring.checks.ledger import Written
from playground.systems.ring.checks.sentences import moment, more, version
from playground.systems.ring.checks.translator import value_text
from playground.systems.ring.checks.unsynced import excuse_for

DURABLE_COPIES = "durable-copies"


class DurableCopies:
    """Counts the acknowledged writes without a durable replica."""

    def __init__(self, evidence: Evidence) -> None:
        self.evidence = evidence
        self.looked = 0
        self._violations: set[tuple[str, Dot]] = set()
        self._found = Findings(evidence.world)
        self._currently_lost: set[tuple[str, Dot]] = set()
        """The writes that the screen counts as lost. A coordinator or a late message can bring one back."""

    def acknowledged(self, written: Written) -> None:
        """A client has received the acknowledgement."""
        self._check_durable(written, "at that moment")

    def stored(self, key: str, held: Versions | None) -> None:
        """Some node saves this. A write that comes back is no longer lost, but the check has still failed."""
        if (
            self._currently_lost
            and held
            and (back := self._currently_lost & {(key, version.dot) for version in held.siblings})
        ):
            self._currently_lost -= back
            self.evidence.harm.regain(len(back))
            for sibling in held.siblings:
                self.evidence.harm.trace_recovery(key, value_text(sibling))
            for written in self.evidence.ledger.writes[key].values():
                if written.is_on_no_disk and (key, written.dot) in back:
                    written.is_on_no_disk = False
                    written.dropped = ""

    def changed(self, node: str, cell: str, key: str, before: Versions, now: Versions | None) -> None:
        """`node` replaces `before` in this cell by `now` (None: erases it)."""
        if now is None and self.evidence.forgettable(key, before.siblings):
            return
        for written in self.evidence.ledger.frontier.get(key, ()):
            if (now is None or not knows(now.clock, written.dot)) and knows(before.clock, written.dot):
                does = f"{node} {'erases' if now is None else 'overwrites'} {cell}"
                self._check_durable(written, f"when {does} at {moment(self.evidence.world.now)}", node, cell)

    def damaged(self, keys: Iterable[str], what: str) -> None:
        """A disk with these keys was damaged."""
        for key in keys:
            for written in self.evidence.ledger.frontier.get(key, ()):
                self._check_durable(written, f"since {what}")

    def expelled(self, node: str) -> None:
        """The node is removed by force. A write that only it had stays lost, even if the key is written again."""
        evidence = self.evidence
        keys = evidence.holdings.keys_on(node)
        what = f"{node} was removed by force at {moment(evidence.world.now)}"
        self.damaged(keys, what)
        for key in keys:
            cells = evidence.holdings.cells_of(key)
            left = [held.clock for holder, _, held in cells if holder not in evidence.tables.expelled]
            for written in evidence.ledger.frontier.get(key, ()):
                is_lost = (key, written.dot) in self._currently_lost and not (written.replaced or written.dropped)
                if is_lost and not any(knows(clock, written.dot) for clock in left):
                    written.dropped = f"no other node had it when {what}"
                    written.is_on_no_disk = True

    def _check_durable(self, written: Written, when: str, node: str = "", cell: str = "") -> None:
        """Check that the write is durable in a cell other than this one. (A node writes in order, so earlier writes to
        other cells are durable when this one is.)"""
        self.looked += 1
        if (written.key, written.dot) in self._violations or self.evidence.forgettable(written.key, (written.version,)):
            return
        service = self.evidence.service
        nodes = self.evidence.world.nodes
        expelled = self.evidence.tables.expelled
        for holder, name, held in self.evidence.holdings.cells_of(written.key):
            if (holder, name) == (node, cell) or holder in expelled or not knows(held.clock, written.dot):
                continue
            if self.evidence.settings.syncs_periodically:
                return
            disk = nodes[holder].disk
            if holder == node or _durable_on(disk, service, name, written.dot) or _is_moving(disk, service, written):
                return
        if self._was_deleted_and_collected(written):
            return
        assert written.acked_at is not None, "only an acknowledged write must be durable"
        sentence = (
            f"{version(written.key, written.version)}, acknowledged to {written.client} by {written.coordinator} at "
            f"{moment(written.acked_at)}, has no durable replica on any disk {when}"
        )
        concerned = tuple(filter(None, (node, written.coordinator)))
        self._violations.add((written.key, written.dot))
        excuse = excuse_for([written])
        self._found.add(DURABLE_COPIES, sentence, concerned, excuse=excuse)
        if not written.dropped:
            self._currently_lost.add((written.key, written.dot))
            self.evidence.harm.lose(1, f"no disk has the latest value of {written.key} any more", *concerned)
            self.evidence.harm.trace_loss(written.key, value_text(written.version), self.evidence.world.now)
            if excuse:
                self._mark_lost(written, excuse.cause)

    def _mark_lost(self, written: Written, cause: str) -> None:
        """Keep a write lost even if its key is written again, unless some disk has a write that replaces it."""
        cells = self.evidence.holdings.cells_of(written.key)
        left = [sibling for _, _, held in cells for sibling in held.siblings]
        if not written.replaced and not self.evidence.covered(written, left):
            written.dropped = cause
            written.is_on_no_disk = True

    def _was_deleted_and_collected(self, written: Written) -> bool:
        """A delete whose answer was lost leaves the write in the frontier, and takes effect all the same."""
        ledger = self.evidence.ledger
        known = ledger.writes[written.key].values()
        collected = (write for write in known if write.forgotten and ledger.replaces(write, written))
        return any(self.evidence.forgettable(written.key, (write.version,)) for write in collected)

    def result(self) -> CheckResult:
        """The verdict so far."""
        if self._violations:
            findings = self._found.result(DURABLE_COPIES, "").findings
            return CheckResult(DURABLE_COPIES, "fail", f"{findings[0].sentence}{more(len(self._violations))}", findings)
        replica = "a replica, synced or not" if self.evidence.settings.syncs_periodically else "a durable replica"
        size = f"checked {counted(self.looked, 'time')}; acknowledged writes always had {replica}"
        return CheckResult(DURABLE_COPIES, "pass", size)


def _is_moving(disk: Disk, service: str, written: Written) -> bool:
    """Whether the write is still durable in a cell that the node has erased after copying it to another one.

    That happens when a hint becomes a stray.
    """
    file = disk.files.get(service)
    erased = (write.cell for write in (*file.unsynced, *file.blocked) if type(write) is Erase) if file else ()
    return any(_durable_on(disk, service, cell, written.dot) for cell in erased if key_of(cell) == written.key)


def _durable_on(disk: Disk, service: str, cell: str, dot: Dot) -> bool:
    held = versions_in(disk.durable.cells.get((service, cell)))
    if held is not None and knows(held.clock, dot):
        return True
    for owner, write in disk.lied_about():
        if owner == service and isinstance(write, Save) and write.cell == cell:
            held = versions_in(write.value)
            if held is not None and knows(held.clock, dot):
                return True
    return False
