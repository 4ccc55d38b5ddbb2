"""The checker of a ring store, which observes every turn and passes the relevant ones to the individual checks.

A *turn* is one machine's handling of one event, together with its effects, such as messages and disk writes.
`RingChecker` records what clients saw and what disks hold in a shared `Evidence`, and collects the verdicts of the
checks listed in `GUARANTEES`. A *cell* is a named value on a disk: a key's replica, a hint, or the *ring table*, which
lists the members in one epoch. A *hint* is a write that a node keeps for an unreachable replica, and a *tombstone* is
the version that a delete writes. In the `Evidence`, the `ledger` has the clients' requests, the `holdings` have the
cells of all disks, and the `tables` have the ring tables.

Disks are normally followed write by write. A crash, a power loss or a wipe can change a disk without a write, and a
fault is observed *before* it takes effect. Such a disk is therefore noted as *damaged*, and reread at the next call.

Observing must be cheap. Most turns contain neither a write nor a client request, and are recognized by their effects.
"""

from collections.abc import Callable, Iterable
from typing import NamedTuple

from algorithms.machine import Asked, Erase, Received, Record, Save, Send, Started, TimerFired
from algorithms.ring.expulsion import newly_expelled
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import (
    Compare,
    Fetched,
    KeysFetched,
    ReadRequest,
    RingResponse,
    Store,
    Stored,
    WriteRequest,
)
from algorithms.ring.preload import preloaded
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring
from algorithms.ring.versions import Versions
from nodes.faults import Calm, Fault, Kill, PowerLoss, Restart, StopService, WipeDisk, lifts_capacity
from nodes.observation import Crashed, Injected, Observation, Turn
from nodes.world import World
from playground.checks import CheckResult, Lead, never, with_guarantees
from playground.systems.ring.checks.acknowledged import ACKNOWLEDGED_WRITES, acknowledged_writes, watch_for_drops
from playground.systems.ring.checks.durable import DURABLE_COPIES, DurableCopies
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.failures import FAILURES, Failures
from playground.systems.ring.checks.holdings import key_of, versions_in
from playground.systems.ring.checks.ledger import Written
from playground.systems.ring.checks.monotonic import MONOTONIC_READS, MonotonicReads
from playground.systems.ring.checks.movement import LEAST_MOVED, LeastMoved
from playground.systems.ring.checks.quorums import DISTINCT_REPLICAS, Quorums
from playground.systems.ring.checks.reads import FRESH_READS, NO_RESURRECTION, STRICT_READS, Reads
from playground.systems.ring.checks.replicas import REPLICAS_CONVERGE, REPLICAS_PLACED, Convergence, replicas_placed
from playground.systems.ring.checks.revivals import Revivals
from playground.systems.ring.checks.sentences import moment
from playground.systems.ring.checks.tables import ONE_OWNER
from playground.systems.ring.checks.unsynced import record_losses

GUARANTEES = {
    ACKNOWLEDGED_WRITES: "every acknowledged write survives, unless a later write replaced it",
    FRESH_READS: "a read returns the last acknowledged write or a newer one, provided that R + W > N",
    MONOTONIC_READS: "no client reads an older value after a newer one (given strict quorums, `blocking_read_repair`)",
    DISTINCT_REPLICAS: "each success is confirmed by R or W different replicas, or by nodes with hints for them",
    NO_RESURRECTION: "a value never reappears after an acknowledged write or delete has replaced it",
    REPLICAS_PLACED: "each key ends up on exactly its N replicas, in different zones if there are enough zones",
    REPLICAS_CONVERGE: "the replicas of each key converge within 10 s of healing, or within one repair cycle",
    ONE_OWNER: "each epoch of the ring has one member list, so each range has one owner",
    DURABLE_COPIES: "an acknowledged write always has a durable replica on some disk",
    LEAST_MOVED: "a membership change moves at most the necessary data, plus 10% and one chunk",
    FAILURES: "a write or membership change that a client reports as failed is never stored",
    STRICT_READS: "with strict quorums, no read is stale unless a disk has lost synced writes (given R ≥ W ≥ 2)",
}
"""What each check guarantees, by its name."""
NAMES = tuple(GUARANTEES)
"""The names of the checks, in the order of a report."""

TOMBSTONE_TIMER = "tombstones"
"""The name of the timer on which a server collects old tombstones."""
COMPARISON_INTERVAL = 100_000
"""The minimum virtual time between two comparisons of the replicas (us)."""


class _DamagedDisk(NamedTuple):
    """A disk that may have lost data. `description` names the fault, for use in a finding."""

    node: str
    description: str
    at: int
    is_wiped: bool = False


class RingChecker:
    """An observer that runs all the checks of one ring.

    Attach it at any time with `world.add_observer(checker.observe)`; earlier acknowledgements are not checked. It
    belongs to one world and is not pickled with it.

    Besides `observe`, call `look` periodically, which compares the replicas. `results` may be called at any time.

    `live` is for the dashboard, and bounds memory: the checker forgets old requests, and only counts stale reads, in
    `evidence.harm`. The dashboard uses only the verdicts on ring tables, quorums and durable copies.
    """

    names = NAMES

    def __init__(
        self, world: World, service: str, settings: RingSettings, clients: Iterable[str], live: bool = False
    ) -> None:
        self._live = live
        self.evidence = Evidence(world, service, settings, clients)
        self.revivals = Revivals(self.evidence)
        """Traces how replaced versions came back, to explain the findings of `reads`."""
        self.reads = Reads(self.evidence, self.revivals)
        """Checks for stale reads and for deleted or replaced values that reappear."""
        self.monotonic = MonotonicReads(self.evidence)
        """Compares each read with the same client's previous read of the key."""
        self.quorums = Quorums(self.evidence)
        """Counts the replicas behind each success, without trusting the coordinator's count."""
        self.durable = DurableCopies(self.evidence)
        """Checks that each acknowledged write remains on some disk."""
        self.convergence = Convergence(self.evidence)
        """Times how long replicas differ while there are no faults."""
        self.moved = LeastMoved(self.evidence)
        """Compares the bytes that a membership change moves with the minimum."""
        self.failures = Failures(self.evidence)
        """Checks that a request that was reported as failed had no effect."""

        self._compared_at = 0
        """When `look` last compared the replicas (us)."""
        self._is_healed = False
        """Whether all faults have been healed, and nothing but restarts has followed."""
        self._damage: list[_DamagedDisk] = []
        """The disks that must be reread once the current fault has taken effect."""

        for name, node in world.nodes.items():
            self.evidence.holdings.reread(name, node.disk)
        if world.now <= 0:  # Later, writes that were not observed may have replaced the preloaded values.
            self._record_preloaded(settings)
        self._poll_all_tables()
        self.convergence.start_time_limit()  # Start the time limit for convergence.

    def _record_preloaded(self, settings: RingSettings) -> None:
        """Record each preloaded value as an acknowledged write."""
        for key, versions in preloaded(settings.preloaded_keys, settings.preloaded_names).items():
            holders = self.evidence.holdings.copies.get(key, ())
            owner = next(iter(holders), "")
            self.evidence.ledger.preloaded(key, versions.siblings[0], owner)

    # ------------------------------------------------------------ turns

    def observe(self, observation: Observation) -> None:
        """Process one observation: a turn of this service, an injected fault, or a crash."""
        if self._damage:
            self._reread_damaged_disks()
        if type(observation) is Turn:
            if observation.service != self.evidence.service:
                return
            if observation.node in self.evidence.clients:
                self._on_client_turn(observation)
            else:
                self._server(observation)
            return

        self.evidence.amnesia.observe(observation)  # Tracks whether any disk may have lost synced writes.
        if isinstance(observation, Injected):
            self._fault(observation.fault)
        elif isinstance(observation, Crashed) and observation.node not in self.evidence.clients:
            self.moved.on_process_ended(observation.node)
            description = f"{observation.node} crashed ({observation.reason})"
            self._damage.append(_DamagedDisk(observation.node, description, self.evidence.world.now))

    def _on_client_turn(self, turn: Turn) -> None:
        """Process a client's turn: the response or command that it received, and the requests that it sent."""
        event = turn.event
        ledger = self.evidence.ledger
        if type(event) is Received and type(event.message) is RingResponse:
            self._on_response(turn.at, event.source, event.message)
        elif type(event) is Asked:
            ledger.commanded(turn.node, event.command)
        self.failures.client_turn(turn)

        for effect in turn.effects:
            if type(effect) is not Send:
                continue
            request = effect.message
            if type(request) is ReadRequest or type(request) is WriteRequest:
                is_first_attempt = ledger.record_request(turn.node, turn.at, request)
                if is_first_attempt and isinstance(request, WriteRequest):
                    self.moved.written(request.key, request.version)
                if self._live:
                    ledger.forget_old(self.evidence.holdings)

    def _on_response(self, at: int, source: str, response: RingResponse) -> None:
        """Process a response that a client received from the coordinator `source`. Only the first success counts."""
        ledger = self.evidence.ledger
        pending = ledger.complete_request(response)  # Completes the request; None for a failure or a duplicate.
        if pending is None:
            return

        if isinstance(pending.request, WriteRequest):
            written = ledger.acknowledged(pending.request, source, at)
            self._on_acknowledgement(written)
        elif self._live:
            self.reads.count_if_stale(pending, response.versions)
        else:
            responders = self.quorums.responders_for(response)
            self.reads.check_read(pending, source, response, at, responders)
            self.monotonic.check_read(pending, source, response, at)

    def _on_acknowledgement(self, written: Written) -> None:
        """Process a write whose acknowledgement has reached its client."""
        self.durable.acknowledged(written)
        if self.evidence.last_write_wins:  # A replica may already have dropped the write for a concurrent one.
            for node, held in self.evidence.at_home(written.key).items():
                watch_for_drops(self.evidence, node, written.key, held)

    def _server(self, turn: Turn) -> None:
        """Process a server's turn: first the event that it handled, and then its messages and disk writes."""
        event = turn.event
        if type(event) is Received:
            message = event.message
            if type(message) is Stored or type(message) is Fetched:
                self.quorums.on_replica_response(turn.node, event.source, message)
            elif type(message) is KeysFetched:
                self.moved.fetches(turn.node, message)
        elif type(event) is Started:
            self._poll_table(turn.node)  # The node may have lost its latest table in a crash.

        for effect in turn.effects:
            if type(effect) is Send:
                message = effect.message
                if type(message) is RingResponse:
                    self.quorums.on_response_sent(turn, message)
                elif type(message) is Store and message.hint_for:
                    self.quorums.hinted(turn.node, effect.target, message)
                elif type(message) is Compare and message.span is not None:
                    self.moved.on_range_comparison(turn.node, effect.target, message)
            elif type(effect) is Save:
                self._on_save(turn, effect.cell, effect.value)
            elif type(effect) is Erase:
                self._on_cell_change(turn, effect.cell, None)

    def _on_save(self, turn: Turn, cell: str, value: Record) -> None:
        """Process a disk write, which matters only if it stores a ring table or the versions of a key."""
        if type(value) is Ring:
            self._record_table(turn.node, value)
        elif (held := versions_in(value)) is not None:
            self._on_cell_change(turn, cell, held)

    def _on_cell_change(self, turn: Turn, cell: str, held: Versions | None) -> None:
        """Process a change to the cell of a replica or a hint. `held` is the new content, or None if it was erased."""
        key = key_of(cell)
        if key is None:
            return
        evidence = self.evidence
        node = turn.node
        is_replica = cell == f"key/{key}"

        # `moved.stores` measures the old copies, so it must precede `holdings.put`.
        if is_replica and held is not None:
            self.moved.stores(node, key, held)
        before = evidence.holdings.put(node, cell, key, held)

        self.durable.stored(key, held)
        if before is not None and before != held:
            self.durable.changed(node, cell, key, before, held)
            if held is None and _is_tombstone_collection(turn):
                self._record_collection(turn, key, before)

        if held is not None:
            self.failures.stored(node, key, held)
            if evidence.last_write_wins:
                watch_for_drops(evidence, node, key, held)

        if is_replica:
            if held is not None and not self._live:
                self.revivals.held(turn, key, before, held)
            evidence.last_write[key] = turn.at
            self.convergence.written(key)

    def _record_collection(self, turn: Turn, key: str, before: Versions) -> None:
        """Record that a node has garbage-collected the tombstones in `before`, its former copy of the key."""
        writes = self.evidence.ledger.writes.get(key, {})
        for version in before.siblings:
            if version.deleted and version.dot in writes:
                writes[version.dot].forgotten = f"{turn.node} at {moment(turn.at)}"

    def _record_table(self, node: str, ring: Ring) -> None:
        """Record that `node` has this ring table, and notify the checks if it is the newest so far."""
        tables = self.evidence.tables
        previous = tables.newest  # Read first, because `saw` may replace it.
        self.failures.table(ring)
        is_newest = tables.saw(node, ring, self.evidence.world.now)
        if not is_newest:
            return

        self.moved.table_changed(previous, ring)
        if previous is not None:
            for name in newly_expelled(previous, ring):
                self.durable.expelled(name)
        if self.evidence.calm_since is not None:
            self.convergence.start_time_limit()

    # ------------------------------------------------------------ faults

    def _fault(self, fault: Fault) -> None:
        """Process a fault that is about to take effect, and note any disk that must be reread afterwards."""
        if lifts_capacity(fault):  # Removing a node's capacity limit does no harm, and needs no healing.
            return
        self._track_healing(fault)

        evidence = self.evidence
        if not isinstance(fault, Kill | PowerLoss | Restart | StopService | WipeDisk):
            return
        if fault.node in evidence.clients:
            return

        name = fault.node
        node = evidence.world.node(name)
        disk = node.disk
        if node.up:  # The process ends, and takes its count of received bytes with it.
            self.moved.on_process_ended(name)
        if isinstance(fault, WipeDisk) or (isinstance(fault, PowerLoss) and disk.lying):
            # A lying disk reports syncs that it has not done. The node must fetch its lost data again.
            self.moved.on_data_lost(name)

        now = evidence.world.now
        if isinstance(fault, WipeDisk):
            self._damage.append(_DamagedDisk(name, f"{name} was wiped at {moment(now)}", now, is_wiped=True))
        elif isinstance(fault, PowerLoss):
            self._damage.append(_DamagedDisk(name, f"{name} lost power at {moment(now)}", now))
        elif disk.full:  # The writes that did not fit on the disk are lost with the process.
            self._damage.append(_DamagedDisk(name, f"{name} stopped with a full disk at {moment(now)}", now))

    def _track_healing(self, fault: Fault) -> None:
        """Record whether the cluster is free of faults after `fault`. The fault `Calm` heals all others."""
        evidence = self.evidence
        # The final healing of another service may restart a node, which leaves nothing behind that would need healing.
        stays_healed = self._is_healed and isinstance(fault, Restart)
        self._is_healed = isinstance(fault, Calm) or stays_healed
        if self._is_healed:
            evidence.calm_since = evidence.world.now
            self.convergence.start_time_limit()
        else:
            evidence.calm_since = None
            self.convergence.suspend()

    def _reread_damaged_disks(self) -> None:
        """Reread the disks that a fault has affected, and check that the writes on them are still durable."""
        damage = self._damage
        self._damage = []
        evidence = self.evidence
        for node, description, at, is_wiped in damage:
            may_lose_unsynced = evidence.settings.syncs_periodically and not is_wiped
            before = evidence.holdings.held_by(node) if may_lose_unsynced else {}
            keys = evidence.holdings.reread(node, evidence.world.node(node).disk)
            if before:
                record_losses(evidence, before, Lead(at, node, description))
            self.durable.damaged(keys, description)

    # ------------------------------------------------------------ periodic checks and verdicts

    def look(self, world: World) -> None:
        """Compare the replicas and the nodes' ring tables, at most once per `COMPARISON_INTERVAL`."""
        if self._damage:
            self._reread_damaged_disks()
        if world.now >= self._compared_at + COMPARISON_INTERVAL:
            self._compared_at = world.now
            self._poll_all_tables()
            self.convergence.look()

    def _poll_all_tables(self) -> None:
        for name in self.evidence.world.nodes:
            self._poll_table(name)

    def _poll_table(self, node: str) -> None:
        """Record the ring table that the node has in memory, if it is running a server."""
        machine = self.evidence.world.machine(node, self.evidence.service)
        if isinstance(machine, RingMachine):
            self._record_table(node, machine.state.ring)

    @property
    def stale_reads(self) -> int:
        """The number of reads that missed an acknowledged write, even if their quorum allowed that; 0 if `live`."""
        return self.reads.stale

    def results(self, world: World, expired: Callable[[], bool] = never) -> tuple[CheckResult, ...]:
        """Compare the replicas once more, and return the verdicts of all checks in the order of `names`.

        `expired` is part of the `Checker` interface. It is ignored, because these checks do not search.
        """
        self._compared_at = -COMPARISON_INTERVAL  # Force a comparison, however recent the last one was.
        self.look(world)

        results = (
            acknowledged_writes(self.evidence),
            self.reads.fresh_reads(),
            self.monotonic.result(),
            self.quorums.result(),
            self.reads.no_resurrection(),
            replicas_placed(self.evidence),
            self.convergence.result(),
            self.evidence.tables.result(),
            self.durable.result(),
            self.moved.result(),
            self.failures.result(),
            self.reads.strict_reads(),
        )
        return with_guarantees(results, GUARANTEES)


def _is_tombstone_collection(turn: Turn) -> bool:
    """Return whether the server is handling the timer on which it collects old tombstones."""
    return isinstance(turn.event, TimerFired) and turn.event.name == TOMBSTONE_TIMER
