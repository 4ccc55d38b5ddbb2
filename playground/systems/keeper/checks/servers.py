"""The checks of a keeper's servers, which hold whatever clients do (Junqueira, Reed, Serafini 2011, sections 2 and 3).

Deliveries are checked after each turn of a server, disks when the first server delivers a transaction, and whole trees
ten times a second.
"""

from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.state import State
from algorithms.keeper.txns import Txn
from algorithms.keeper.zab.messages import AckNewLeader, PeerSegment, Snapshot, Transaction
from algorithms.keeper.zab.state import LOG, SNAPSHOT
from algorithms.keeper.zxid import Zxid, zxid_of
from algorithms.machine import Append, Received, Save
from nodes.disk import Disk
from nodes.faults import WipeDisk
from nodes.observation import Booted, Injected, Observation, Turn
from nodes.world import World
from playground.checks import Findings
from playground.systems.keeper.checks.logs import LogRules
from playground.systems.keeper.checks.missing_events import EventOrigins
from playground.systems.keeper.checks.names import DURABLE, EPHEMERALS, EQUAL, LEADERS, TOTAL_ORDER, ZXIDS
from playground.systems.keeper.checks.sequence import KEPT, Sequence
from playground.systems.keeper.lookup import furthest, servers
from playground.text import format_value

MANY = 4_096
"""The number of digests that are kept."""


class ServerRules:
    """Checks the servers of one service. `sequence` has what they deliver; `histories` is passed on to it."""

    def __init__(self, world: World, service: str, findings: Findings, histories: bool = True) -> None:
        self._world = world
        self._service = service
        self._findings = findings
        system_znodes = any(server.settings.system_znodes for server in servers(world, service).values())
        self.sequence = Sequence(findings, histories, system_znodes)
        self.logs = LogRules(self.sequence, findings)
        self.origins = EventOrigins(world)
        self._delivered: dict[str, int] = {}
        """By node: the zxid of the last transaction that it has delivered since it booted."""
        self._logs: dict[str, list[tuple[int, Transaction]]] = {}
        """By node: the transactions that it has logged but not delivered, with their indices in the journal.

        The server's own log may already lack a transaction that was delivered in the same turn.
        """
        self._leaders: dict[int, str] = {}
        self._proposed: dict[int, Txn] = {}
        self.newest_proposal = 0
        self._acknowledged: dict[str, int] = {}
        """By node: the newest epoch that it has acknowledged to a leader."""
        self._digests: dict[int, tuple[str, str]] = {}
        self._looked: dict[str, int] = {}
        if (ahead := furthest(world, service)) and ahead.tree.last_zxid.number:  # The screen misses a head start.
            self.sequence.begin_after(ahead.tree)
            for name, state in servers(world, service).items():
                self._booted(name, state)

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn:
            if observation.service == self._service:
                machine = self._world.nodes[observation.node].machines.get(self._service)
                if isinstance(machine, KeeperMachine):
                    self._turn(observation, machine.state)
            return
        self.logs.observe(observation)
        if isinstance(observation, Booted):
            self._delivered.pop(observation.node, None)
            self._logs.pop(observation.node, None)
            self._looked.pop(observation.node, None)
        elif isinstance(observation, Injected) and isinstance(observation.fault, WipeDisk):
            self._acknowledged.pop(observation.fault.node, None)

    def _turn(self, turn: Turn, state: State) -> None:
        node = turn.node
        zab = state.zab.state
        self.logs.turn(turn, state)
        for effect in turn.effects:
            if type(effect) is Append and effect.journal == LOG:
                self._logged(node, effect)
        if node not in self._delivered:
            self._booted(node, state)
        elif zab.last_committed.number != self._delivered[node]:
            self._moved(turn, state)
        if zab.role == "leading" and zab.phase == "broadcast":
            first = self._leaders.setdefault(zab.current_epoch, node)
            if first != node:
                self._findings.add(LEADERS, f"{first} and {node} both led epoch {zab.current_epoch}", (first, node))
        event = turn.event
        if type(event) is Received and type(event.message) is PeerSegment:
            carried = event.message.segment.carried
            if type(carried) is AckNewLeader:
                source = event.source
                self._acknowledged[source] = max(self._acknowledged.get(source, 0), carried.epoch)

    # ------------------------------------------------------------ zxids and epochs

    def _logged(self, node: str, append: Append) -> None:
        log = self._logs.setdefault(node, [])
        while log and log[-1][0] >= append.index:
            log.pop()
        for index, record in enumerate(append.records, append.index):
            assert isinstance(record, Transaction), f"a keeper's log holds {record}"
            first = self._proposed.setdefault(record.zxid.number, record.txn)  # type: ignore[arg-type]
            if first is not record.txn and first != record.txn:
                what = (
                    f"{node} logged {format_value(record.txn)} as {record.zxid}, which was {format_value(first)} before"
                )
                self._findings.add(ZXIDS, what, (node,))
            log.append((index, record))
            if record.zxid.number > self.newest_proposal:
                self.newest_proposal = record.zxid.number

    def _booted(self, node: str, state: State) -> None:
        zab = state.zab.state
        self._delivered[node] = zab.last_committed.number
        self.origins.delivered(node, zab.last_committed.number)
        self._logs[node] = [*enumerate(zab.log.transactions, zab.log.first_index)]
        known = self._acknowledged.get(node, 0)
        if zab.current_epoch < known:
            sentence = f"{node} had acknowledged epoch {known}, but restarted with epoch {zab.current_epoch}"
            self._findings.add(ZXIDS, sentence, (node,))
        if zab.last_committed.number:
            self._must_be_known(node, zab.last_committed.number)

    # ------------------------------------------------------------ delivering

    def _moved(self, turn: Turn, state: State) -> None:
        """Take what the server has just delivered: the leader's snapshot, transactions, or one after the other."""
        node = turn.node
        before = self._delivered[turn.node]
        now = self._delivered[node] = state.zab.state.last_committed.number
        self.origins.delivered(node, now)
        if now < before:
            self._findings.add(
                TOTAL_ORDER, f"{node} had delivered {zxid_of(before)}, but went back to {zxid_of(now)}", (node,)
            )
            return
        log = self._logs.get(node, [])
        # The server may take a snapshot of its own after the leader's. That one ends at a transaction of its log.
        saved = [
            effect.value.zxid for effect in turn.effects if type(effect) is Save and type(effect.value) is Snapshot
        ]
        for end in (*saved, state.zab.state.log.floor):
            if end.number > before and not any(transaction.zxid == end for _, transaction in log):
                self._must_be_known(node, end.number)
                before = end.number
        while log and (zxid := log[0][1].zxid.number) <= now:
            _, delivered = log.pop(0)
            if zxid > before:
                self._deliver(node, before, delivered)
                before = zxid

    def _must_be_known(self, node: str, zxid: int) -> None:
        """Check that the last transaction of a snapshot was delivered."""
        if zxid > self.sequence.floor and zxid not in self.sequence.place:
            self._findings.add(
                TOTAL_ORDER, f"{node} has a snapshot up to {zxid_of(zxid)}, which no server has delivered", (node,)
            )

    def _deliver(self, node: str, before: int, transaction: Transaction) -> None:
        sequence = self.sequence
        zxid = transaction.zxid.number
        txn = transaction.txn
        assert isinstance(txn, Txn), f"a keeper's log holds {txn}"
        place = sequence.place.get(zxid)
        if place is None:
            if zxid > sequence.floor:
                self._first(node, before, zxid, txn)
            return
        there = sequence.txns[place]
        if there is not txn and there != txn:
            others = format_value(there)
            what = f"{node} delivered {format_value(txn)} as {transaction.zxid}, but others delivered {others}"
            self._findings.add(TOTAL_ORDER, what, (node,))
        previous = sequence.order[place - 1] if place else sequence.floor
        if previous != before:
            what = f"{node} delivered {transaction.zxid} right after {zxid_of(before)}"
            self._findings.add(TOTAL_ORDER, f"{what}, but others delivered it after {zxid_of(previous)}", (node,))

    def _first(self, node: str, before: int, zxid: int, txn: Txn) -> None:
        sequence = self.sequence
        if zxid < sequence.last:
            what = f"{node} delivered {zxid_of(zxid)}, which others skipped before they delivered"
            self._findings.add(TOTAL_ORDER, f"{what} {zxid_of(sequence.last)}", (node,))
            return
        if before != sequence.last:
            what = f"{node} delivered {zxid_of(zxid)} right after {zxid_of(before)}"
            self._findings.add(TOTAL_ORDER, f"{what}, but others had delivered {zxid_of(sequence.last)}", (node,))
        sequence.append(zxid, txn)
        machine = self._world.machine(node, self._service)
        assert isinstance(machine, KeeperMachine), f"{node} has just delivered something"
        self.logs.committed(zxid, machine.state.zab.state.current_epoch)
        self._on_a_quorum(machine.state.zab.state.voters, zxid_of(zxid))

    def _on_a_quorum(self, voters: tuple[str, ...], wanted: Zxid) -> None:
        lacking = [name for name in voters if not _durable_on(self._world.node(name).disk, self._service, wanted)]
        if 2 * (len(voters) - len(lacking)) <= len(voters):
            sentence = f"{wanted} was committed, but is not on the disks of {', '.join(lacking)}"
            self._findings.add(DURABLE, sentence, tuple(lacking))

    # ------------------------------------------------------------ trees

    def look(self) -> None:
        """Compare whole trees."""
        for name in self._world.names:
            machine = self._world.machine(name, self._service)
            if isinstance(machine, KeeperMachine):
                self._look_at(name, machine.state)

    def _look_at(self, node: str, state: State) -> None:
        tree = state.tree
        zxid = tree.last_zxid.number
        if self._looked.get(node) == zxid:
            return
        self._looked[node] = zxid
        for session_id, paths in tree.ephemerals.items():
            if session_id not in tree.sessions:
                self._stale(node, next(iter(paths), "?"), session_id, tree.last_zxid)
        for znode in tree.walk():
            if znode.ephemeral_owner and znode.ephemeral_owner not in tree.sessions:
                self._stale(node, znode.path, znode.ephemeral_owner, tree.last_zxid)
        if zxid == self.sequence.last and zxid not in self._digests:
            self._digests[zxid] = self.sequence.tree.digest, "the model"
        digest, first = self._digests.setdefault(zxid, (tree.digest, node))
        if digest != tree.digest:
            self._findings.add(EQUAL, f"at {tree.last_zxid} the tree of {node} differs from that of {first}", (node,))
        if len(self._digests) > MANY:
            del self._digests[next(iter(self._digests))]
        if len(self._proposed) > 2 * KEPT and self.sequence.floor:
            self._proposed = {zxid: txn for zxid, txn in self._proposed.items() if zxid > self.sequence.floor}

    def _stale(self, node: str, path: str, session_id: int, zxid: Zxid) -> None:
        sentence = f"{node} has {path} at {zxid}, though its session {session_id:#x} has ended"
        self._findings.add(EPHEMERALS, sentence, (node,))


def _durable_on(disk: Disk, service: str, zxid: Zxid) -> bool:
    """Whether the log or the snapshot on this disk has it. What a lying disk has confirmed counts, too."""
    snapshot = disk.durable.cells.get((service, SNAPSHOT))
    if isinstance(snapshot, Snapshot) and snapshot.zxid >= zxid:
        return True
    journal = disk.durable.journals.get((service, LOG))
    for record in reversed(journal.records if journal is not None else ()):
        if isinstance(record, Transaction) and record.zxid <= zxid:
            if record.zxid == zxid:
                return True
            break
    return any(_holds(write, zxid) for owner, write in disk.lied_about() if owner == service)


def _holds(write: object, zxid: Zxid) -> bool:
    match write:
        case Append(_, _, records):
            return any(isinstance(record, Transaction) and record.zxid == zxid for record in records)
        case Save(_, Snapshot() as snapshot):
            return snapshot.zxid >= zxid
        case _:
            return False
