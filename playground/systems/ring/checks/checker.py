"""The checker of a ring store: it observes every turn, and passes the relevant ones to the individual checks.

Observing must be cheap. Most turns contain neither a write nor a client request, and are recognized by their effects.
The checker belongs to one world and is not pickled with it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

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
from playground.checks.search import never
from playground.checks.verdict import CheckResult, with_guarantees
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

GUARANTEES = {
    ACKNOWLEDGED_WRITES: "every acknowledged write survives, unless a later write replaced it (given R + W > N)",
    FRESH_READS: "a read returns the last acknowledged write or a newer one, provided that R + W > N",
    MONOTONIC_READS: "no client reads an older value after a newer one (given strict quorums, `blocking_read_repair`)",
    DISTINCT_REPLICAS: "each success is confirmed by R or W different replicas, or by nodes with hints for them",
    NO_RESURRECTION: "a value never reappears after an acknowledged write or delete has replaced it",
    REPLICAS_PLACED: "each key ends up on exactly its N replicas, in different zones if there are enough zones",
    REPLICAS_CONVERGE: "the replicas of each key converge within 10 s of healing, or within one repair cycle",
    ONE_OWNER: "each epoch of the ring has one member list, so each range has one owner",
    DURABLE_COPIES: "an acknowledged write always has a durable copy on some disk",
    LEAST_MOVED: "a membership change moves at most the necessary data, plus 10% and one chunk",
    FAILURES: "a write or membership change that a client reports as failed is never stored",
    STRICT_READS: "with strict quorums, no read is stale unless a disk has lost synced writes (given R ≥ W ≥ 2)",
}
NAMES = tuple(GUARANTEES)
"""The checks, in the order of a report."""

COLLECTING = "tombstones"
"""The timer at which a server collects old tombstones."""
LOOK = 100_000
"""The minimum virtual time between two comparisons of the replicas (us)."""


class RingChecker:
    """All checks of one ring. Attach it with `world.add_observer(checker.observe)`.

    It can be attached at any time; earlier acknowledgements are not checked. A `live` check needs bounded memory: it
    forgets old requests and only counts stale reads, so only its tables, quorums and durable copies have a verdict.
    """

    names = NAMES

    def __init__(
        self, world: World, service: str, settings: RingSettings, clients: Iterable[str], live: bool = False
    ) -> None:
        self._live = live
        self.evidence = Evidence(world, service, settings, clients)
        self.revivals = Revivals(self.evidence)
        self.reads = Reads(self.evidence, self.revivals)
        self.monotonic = MonotonicReads(self.evidence)
        self.quorums = Quorums(self.evidence)
        self.durable = DurableCopies(self.evidence)
        self.convergence = Convergence(self.evidence)
        self.moved = LeastMoved(self.evidence)
        self.failures = Failures(self.evidence)
        self._looked_at = 0
        self._is_healed = False
        self._damage: list[tuple[str, str]] = []
        """Nodes whose disks are affected by the current fault, and how."""
        for name, node in world.nodes.items():
            self.evidence.holdings.reread(name, node.disk)
        if world.now <= 0:  # Later, writes that were not observed may have replaced the preloaded values.
            for key, versions in preloaded(settings.preloaded_keys).items():
                owner = next(iter(self.evidence.holdings.copies.get(key, ())), "")
                self.evidence.ledger.preloaded(key, versions.siblings[0], owner)
        self._ask_what_they_believe()
        self.convergence.all_is_well()

    # ------------------------------------------------------------ watching

    def observe(self, observation: Observation) -> None:
        if self._damage:
            self._look_at_damage()
        if type(observation) is Turn:
            if observation.service != self.evidence.service:
                return
            if observation.node in self.evidence.clients:
                self._client(observation)
            else:
                self._server(observation)
            return
        self.evidence.amnesia.observe(observation)
        if isinstance(observation, Injected):
            self._fault(observation.fault)
        elif isinstance(observation, Crashed) and observation.node not in self.evidence.clients:
            self.moved.ends(observation.node)
            self._damage.append((observation.node, f"{observation.node} crashed ({observation.reason})"))

    def _client(self, turn: Turn) -> None:
        event = turn.event
        ledger = self.evidence.ledger
        if type(event) is Received and type(event.message) is RingResponse:
            self._answered(turn.at, event.source, event.message)
        elif type(event) is Asked:
            ledger.commanded(turn.node, event.command)
        self.failures.client_turn(turn)
        for effect in turn.effects:
            if type(effect) is Send and (type(effect.message) is ReadRequest or type(effect.message) is WriteRequest):
                request = effect.message
                if ledger.asked(turn.node, turn.at, request) and isinstance(request, WriteRequest):
                    self.moved.written(request.key, request.version)
                if self._live:
                    ledger.forget_old(self.evidence.holdings)

    def _answered(self, at: int, source: str, response: RingResponse) -> None:
        asking = self.evidence.ledger.ended(response)
        if asking is None:
            return
        if isinstance(asking.request, WriteRequest):
            self._acknowledged(self.evidence.ledger.acknowledged(asking.request, source, at))
        elif self._live:
            self.reads.count_if_stale(asking, response.versions)
        else:
            self.reads.came_back(asking, source, response, at, self.quorums.behind(response))
            self.monotonic.came_back(asking, source, response, at)

    def _acknowledged(self, written: Written) -> None:
        self.durable.acknowledged(written)
        if self.evidence.last_write_wins:
            for node, held in self.evidence.at_home(written.key).items():
                watch_for_drops(self.evidence, node, written.key, held)

    def _server(self, turn: Turn) -> None:
        event = turn.event
        if type(event) is Received and (type(event.message) is Stored or type(event.message) is Fetched):
            self.quorums.answered(turn.node, event.source, event.message)
        elif type(event) is Received and type(event.message) is KeysFetched:
            self.moved.fetches(turn.node, event.message)
        elif type(event) is Started:
            self._ask_what_it_believes(turn.node)  # A crash may have taken its latest table.
        for effect in turn.effects:
            if type(effect) is Send:
                if type(effect.message) is RingResponse:
                    self.quorums.told(turn, effect.message)
                elif type(effect.message) is Store and effect.message.hint_for:
                    self.quorums.hinted(turn.node, effect.target, effect.message)
                elif type(effect.message) is Compare and effect.message.span is not None:
                    self.moved.asks(turn.node, effect.target, effect.message)
            elif type(effect) is Save:
                self._save(turn, effect.cell, effect.value)
            elif type(effect) is Erase:
                self._hold(turn, effect.cell, None)

    def _save(self, turn: Turn, cell: str, value: Record) -> None:
        if type(value) is Ring:
            self._table(turn.node, value)
        elif (held := versions_in(value)) is not None:
            self._hold(turn, cell, held)

    def _hold(self, turn: Turn, cell: str, held: Versions | None) -> None:
        """A cell of a key or a hint was written or erased."""
        key = key_of(cell)
        if key is None:
            return
        evidence = self.evidence
        node = turn.node
        if held is not None and cell == f"key/{key}":
            self.moved.stores(node, key, held)
        before = evidence.holdings.put(node, cell, key, held)
        self.durable.stored(key, held)
        if before is not None and before != held:
            self.durable.changed(node, cell, key, before, held)
            if held is None and isinstance(turn.event, TimerFired) and turn.event.name == COLLECTING:
                self._collected(turn, key, before)
        if held is not None:
            self.failures.stored(node, key, held)
        if held is not None and evidence.last_write_wins:
            watch_for_drops(evidence, node, key, held)
        if cell == f"key/{key}":
            if held is not None and not self._live:
                self.revivals.held(turn, key, before, held)
            evidence.last_write[key] = turn.at
            self.convergence.written(key)

    def _collected(self, turn: Turn, key: str, before: Versions) -> None:
        """A node has collected the key's tombstones, which are recorded here."""
        known = self.evidence.ledger.writes.get(key, {})
        for version in before.siblings:
            if version.deleted and version.dot in known:
                known[version.dot].forgotten = f"{turn.node} at {moment(turn.at)}"

    def _table(self, node: str, ring: Ring) -> None:
        tables = self.evidence.tables
        old = tables.newest
        self.failures.table(ring)
        if tables.saw(node, ring, self.evidence.world.now):
            self.moved.table_changed(old, ring)
            for name in newly_expelled(old, ring) if old is not None else ():
                self.durable.expelled(name)
            if self.evidence.calm_since is not None:
                self.convergence.all_is_well()

    # ------------------------------------------------------------ faults

    def _fault(self, fault: Fault) -> None:
        """Called before the fault is carried out."""
        if lifts_capacity(fault):
            return
        evidence = self.evidence
        # The final healing of another service may restart a node, which leaves nothing behind that would need healing.
        self._is_healed = isinstance(fault, Calm) or (self._is_healed and isinstance(fault, Restart))
        if self._is_healed:
            evidence.calm_since = evidence.world.now
            self.convergence.all_is_well()
        else:
            evidence.calm_since = None
            self.convergence.something_is_wrong()
        if not isinstance(fault, Kill | PowerLoss | Restart | StopService | WipeDisk) or fault.node in evidence.clients:
            return
        node = fault.node
        disk = evidence.world.node(fault.node).disk
        if evidence.world.node(node).up:
            self.moved.ends(node)
        if isinstance(fault, WipeDisk) or (isinstance(fault, PowerLoss) and disk.lying):
            self.moved.forgot(node)
        if isinstance(fault, WipeDisk | PowerLoss):
            does = "was wiped" if isinstance(fault, WipeDisk) else "lost power"
            self._damage.append((node, f"{node} {does} at {moment(evidence.world.now)}"))
        elif disk.full:  # Only the process has the writes that found no room.
            self._damage.append((node, f"{node} stopped with a full disk at {moment(evidence.world.now)}"))

    def _look_at_damage(self) -> None:
        """Examine the disks after the fault."""
        damage = self._damage
        self._damage = []
        for node, what in damage:
            keys = self.evidence.holdings.reread(node, self.evidence.world.node(node).disk)
            self.durable.damaged(keys, what)

    # ------------------------------------------------------------ now and then, and in the end

    def look(self, world: World) -> None:
        """Compare the replicas and the nodes' views of the membership, at most once per 100 ms."""
        if self._damage:
            self._look_at_damage()
        if world.now >= self._looked_at + LOOK:
            self._looked_at = world.now
            self._ask_what_they_believe()
            self.convergence.look()

    def _ask_what_they_believe(self) -> None:
        for name in self.evidence.world.nodes:
            self._ask_what_it_believes(name)

    def _ask_what_it_believes(self, node: str) -> None:
        machine = self.evidence.world.machine(node, self.evidence.service)
        if isinstance(machine, RingMachine):
            self._table(node, machine.state.ring)

    @property
    def stale_reads(self) -> int:
        return self.reads.stale

    def results(self, world: World, expired: Callable[[], bool] = never) -> tuple[CheckResult, ...]:
        """The current verdicts of all checks, in the order of `names`."""
        self._looked_at = -LOOK
        self.look(world)
        found = (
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
        return with_guarantees(found, GUARANTEES)
