"""A ring server on TCP that starts, stops and treats dead peers as Cassandra 5.0 does.

SWIM's probes stand in for its gossip. The end of a connection never makes a peer count as dead.
"""

from __future__ import annotations

from typing import Literal

from msgspec.structs import replace

from algorithms.connections import Disconnected, close
from algorithms.listing import ListKeys
from algorithms.machine import (
    Answer,
    Effect,
    Event,
    Note,
    Ok,
    Received,
    Record,
    Saved,
    Send,
    Started,
    Terminate,
    TimerFired,
    WallClock,
    handlers,
)
from algorithms.placement.ring import Member
from algorithms.ring import commit_log, connections, decommission, epochs, eviction, rules, swim
from algorithms.ring.commands import AddNode, RemoveNode, SetWeight
from algorithms.ring.connections import NATIVE, URGENT, Outbound
from algorithms.ring.machine import RingMachine, boot, on_timer, receive
from algorithms.ring.membership import DEAD
from algorithms.ring.messages import (
    OVERLOADED,
    Ack,
    ChangeRequest,
    ClientPing,
    GossipShutdown,
    NodeUp,
    Ping,
    PingRequest,
    ReadRequest,
    Reconnect,
    Reconnected,
    RepairRequest,
    Status,
    Store,
    WriteRequest,
)
from algorithms.ring.ranges import gains
from algorithms.ring.settings import RingSettings
from algorithms.ring.state import State
from algorithms.ring.table import FailedDecommission, Ring, first_ring, placement, with_member
from algorithms.ring.versions import NOTHING
from algorithms.units import MS, SECOND

GOSSIP_SETTLES = 8 * SECOND
"""`Gossiper.waitToSettle` sleeps for 5 s, and then polls three times, a second apart."""
DRAIN_POLL = 100 * MS
"""How often `Server.close` looks whether all requests are answered."""
SHUTDOWN_ANNOUNCE = 2 * SECOND
"""cassandra.shutdown_announce_in_ms"""
SHUTTING_DOWN = f"{OVERLOADED}: the server is shutting down"

Phase = Literal["starting", "serving", "draining", "stopping"]
FROM_CLIENTS = frozenset((ReadRequest, WriteRequest, ChangeRequest, RepairRequest, ClientPing, ListKeys))
PROBES = frozenset((Ping, PingRequest, Ack))


class CassandraState(State):
    """A server's state with Cassandra's policies."""

    __slots__ = ("boot_epoch", "dead_since", "outbound", "phase", "wall_clock")

    is_cassandra = True

    def __init__(self, name: str, ring: Ring, settings: RingSettings) -> None:
        super().__init__(name, ring, settings)
        self.outbound = Outbound(self)
        self.dead_since: dict[str, int] = {}
        self.phase: Phase = "serving"
        self.boot_epoch = 0
        """The epoch of the table that the server found on its disk."""
        self.wall_clock = 0

    @property
    def serves_clients(self) -> bool:
        return self.phase == "serving"

    def believes(self, node: str, status: str) -> bool:
        """Each node convicts by itself, and only an answer to its own echo undoes that (`Gossiper.markAlive`)."""
        return node == self.name or (status != DEAD and node not in self.membership.dead)

    def should_hint(self, target: str) -> bool:
        """Not if the target's death, or its oldest hint, is older than the window (`StorageProxy.shouldHint`)."""
        downtime = self.now - self.dead_since.get(target, self.now)
        return max(downtime, self.hints.age_for(target, self.now)) <= self.settings.hint_lifetime

    @property
    def hint_ttl(self) -> int:
        """A hint outlives the window, but not the tombstones that could cover it (`Hint.isLive`)."""
        return self.settings.tombstone_grace

    def write_expiry(self) -> int:
        """With internode_timeout, the replica compares this with its own clock."""
        return self.wall_clock + self.settings.operation_timeout

    def missing_source(self, newcomer: Member) -> str | None:
        """Each range must come from the very replica that gives it up (`RangeStreamer`, with strict consistency)."""
        before = placement(self.ring.goal, self.settings)
        after = placement(with_member(self.ring.goal, newcomer, self.settings), self.settings)
        for number, bound in enumerate(after.bounds):
            staying = after.preference_list_at(number, self.settings.n)
            for owner in before.preference_list_at(before.range_of(bound), self.settings.n):
                if owner not in staying and self.is_silent(owner):
                    return owner
        return None

    def why_it_must_wait(self, change: AddNode | RemoveNode | SetWeight) -> str:
        """Reject a join during any move (`checkForEndpointCollision`), and a decommission while the node gains ranges.

        A new weight counts as a join. An operator can always cancel a change, or remove a dead node.
        """
        ring = self.ring
        if not ring.coming:
            return ""
        if isinstance(change, RemoveNode):
            is_gaining = change.node in gains(ring.members, ring.coming, self.settings)
            if is_gaining and not change.force and self._is_decommission(change.node):
                return f"{change.node} cannot leave while it is receiving ranges for the {ring.movement}"
            return ""
        cancels_removal = isinstance(change, AddNode) and change.node in ring.names
        if cancels_removal:
            return ""
        return f"the {ring.movement} is still in progress, and nodes must join and leave one at a time"

    def why_it_must_stay(self, node: str) -> str:
        """Only `StorageService.decommission` has conditions. A dead node goes by `removeNode`, which has none."""
        if not self._is_decommission(node):
            return ""
        node_count = len(self.ring.goal)
        if node_count <= self.settings.n:
            return (
                f"not enough live nodes to maintain the replication factor (RF = {self.settings.n}, "
                f"N = {node_count}); add a node first, or use --force"
            )
        goal = tuple(member for member in self.ring.goal if member.name != node)
        for receiver in decommission.receivers(self, node, goal):
            if self.is_silent(receiver):
                return f"{node} cannot stream its ranges to {receiver}, which is down; repeat this once it is up"
        return ""

    def needs_all_receivers(self, node: str) -> bool:
        return self._is_decommission(node)

    def failed_decommission(self) -> FailedDecommission | None:
        if not self.ring.decommissioning:
            return None
        return decommission.failure(self, self._is_lost, has_restarted=self.boot_epoch == self.ring.epoch)

    def skipped_in_removal(self, node: str) -> tuple[str, ...]:
        """`StorageService.removeNode` looks once who is down. It still waits for a node that fails later."""
        if node not in self.ring.names or not self.is_silent(node):
            return ()
        return tuple(name for name in self.ring.names if name != node and self.is_silent(name))

    def _is_decommission(self, node: str) -> bool:
        """Whether `remove node` means `nodetool decommission` for this node, and not `removenode`."""
        return node in self.ring.names and not self.is_silent(node)

    def _is_lost(self, node: str) -> bool:
        """Whether a stream to the node would have failed. A mere suspicion does not end one."""
        return node in self.membership.dead or (node, URGENT.name) in self.outbound.broken

    def is_silent(self, node: str) -> bool:
        """Whether the node is down for a newcomer or an operator, who notice that long before the members do."""
        return not self.membership.is_alive(node) or self._is_lost(node)


class CassandraMachine(RingMachine, WallClock):
    """One server of the cluster `production`."""

    hands_over = True
    state: CassandraState

    def __init__(self, name: str, nodes: tuple[str, ...], settings: RingSettings, table: Ring | None = None) -> None:
        if not settings.measures_reads:
            # The dynamic snitch is always on. But without a capacity, reads take no time on a server, so a percentile
            # would only measure the network's jitter.
            settings = replace(settings, measures_reads=True, speculative_percentile=0)
        self.state = CassandraState(name, table or first_ring(nodes, settings), settings)
        self._unanswered: dict[str, None] = {}
        """The peers that have not answered since a restart."""
        self._terminations: list[int] = []
        """The requests to shut down."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        state = self.state
        state.clock = now
        state.wall_clock = now + self.wall_offset
        state.now = state.uptime.read(now)
        state.effects = []
        if type(event) is Received:
            self._receive(event.source, event.message)
        elif type(event) is TimerFired:
            self._on_timer(event.name)
        elif type(event) is Started:
            self._boot(event.saved)
        elif type(event.command) is Terminate:
            self._shut_down(event.request_id)
        else:
            return super().handle(event, now)
        if state.settings.remove_dead_after:
            eviction.watch(state)
        if type(event) is not Started and state.proposal is None and state.failed_decommission():
            epochs.propose_next(state)
        return state.outbound.hold_back(state.effects) if state.outbound.broken else state.effects

    def reset_connections_at_exit(self) -> list[Send]:
        """TCP does that."""
        return []

    def _receive(self, source: str, message: Record) -> None:
        state = self.state
        if type(message) in HANDLERS:
            HANDLERS[type(message)](state, source, message)
        elif type(message) in PROBES:
            self._probed(source, message)
        elif state.phase != "serving" and type(message) in FROM_CLIENTS:
            self._turn_away(source, message)
        elif type(message) is Store and message.expires_at and message.expires_at < state.wall_clock:
            state.explain(rules.WRITE_EXPIRED, key=message.key, peer=source)
        else:
            receive(state, source, message)

    def _on_timer(self, timer: str) -> None:
        state = self.state
        match timer.split():
            case [connections.TIMER, peer, channel]:
                state.outbound.retry(peer, channel)
            case ["suspicion", peer]:
                convict(state, peer, rules.DEAD.note(peer=peer))
            case ["phase"]:
                self._end_phase()
            case ["ready"]:
                _gossip(state, NodeUp(state.name))
            case _:
                on_timer(state, timer)

    def _probed(self, source: str, message: Record) -> None:
        state = self.state
        if state.phase == "stopping" and type(message) is not Ack:
            return  # An answer would bring it back to life (`EchoVerbHandler`).
        receive(state, source, message)
        if type(message) is Ack:
            self._unanswered.pop(source, None)
        if source not in state.dead_since:
            return
        if source not in state.membership.dead:
            del state.dead_since[source]
            node_up(state, source, NodeUp(source))
        elif type(message) is Ping:
            swim.echo(state, source)

    # ------------------------------------------------------------ starting and stopping

    def _boot(self, saved: Saved) -> None:
        """A first start takes no time, so that a script begins with clients that are connected."""
        state = self.state
        boot(state, saved)
        state.boot_epoch = state.ring.epoch
        if saved.cell("life") is None:
            return
        self._enter("starting", GOSSIP_SETTLES)
        state.explain(rules.STARTING)
        self._unanswered = dict.fromkeys(peer for peer in state.everyone if peer != state.name)
        for peer in self._unanswered:
            swim.echo(state, peer)

    def _enter(self, phase: Phase, lasts: int) -> None:
        self.state.phase = phase
        self.state.set_timer("phase", lasts)

    def _end_phase(self) -> None:
        if self.state.phase == "starting":
            self._serve()
        elif self.state.phase == "draining":
            self._drain()
        else:
            commit_log.sync(self.state)  # A drain ends by flushing the memtables and the commit log.
            self.state.effects += [Answer(request_id, Ok()) for request_id in self._terminations]

    def _serve(self) -> None:
        """Open the clients' port. The next round of gossip spreads that."""
        state = self.state
        state.phase = "serving"
        state.explain(rules.SERVING)
        state.set_timer("ready", 0, state.settings.probe_interval)
        for peer in self._unanswered:
            convict(state, peer, rules.DEAD_SINCE_START.note(peer=peer))

    def _turn_away(self, client: str, message: Record) -> None:
        if self.state.phase == "draining" and isinstance(message, ReadRequest | WriteRequest):
            self.state.respond(client, message, "refused", NOTHING, SHUTTING_DOWN)
        else:
            self.state.effects.append(close(client, NATIVE.name, client, at_once=True))

    def _shut_down(self, request_id: int) -> None:
        self._terminations.append(request_id)
        if self.state.phase in ("starting", "serving"):
            self._drain()

    def _drain(self) -> None:
        """Answer the open requests, close the clients' connections, and tell the peers (`StorageService.drain`)."""
        state = self.state
        if not all(operation.answered for operation in state.operations.values()):
            self._enter("draining", DRAIN_POLL)
            return
        self._enter("stopping", SHUTDOWN_ANNOUNCE)
        state.explain(rules.SHUT_DOWN)
        state.cancel_timer("ready")
        state.effects += [close(client, NATIVE.name, client) for client in state.clients]
        state.clients.clear()
        _gossip(state, GossipShutdown())


# ---------------------------------------------------------------- peers


def _gossip(state: State, message: Record) -> None:
    for peer in state.everyone:
        if peer != state.name and peer not in state.membership.dead:
            state.send_at_once(peer, message)


def convict(state: CassandraState, peer: str, reason: Note) -> None:
    """Take the peer for dead (`Gossiper.markDead`)."""
    if peer in state.membership.dead:
        return
    known = state.membership.standing.get(peer)
    state.membership.believe(Status(peer, DEAD, known.incarnation if known else 0))
    state.cancel_timer(f"suspicion {peer}")
    state.dead_since[peer] = state.now
    state.outbound.interrupt(peer)
    state.effects.append(reason)


def gossip_shutdown(state: CassandraState, source: str, message: GossipShutdown) -> None:
    convict(state, source, rules.DEAD_BY_SHUTDOWN.note(peer=source))


def node_up(state: CassandraState, source: str, message: NodeUp) -> None:
    """Tell the clients, so that they need not wait for their next attempt to connect (`StorageService.notifyUp`)."""
    for client in state.clients:
        state.send_at_once(client, message)


def connect(state: CassandraState, source: str, message: Reconnect) -> None:
    state.send_at_once(source, Reconnected(message.channel))


def connected(state: CassandraState, source: str, message: Reconnected) -> None:
    state.outbound.connected(source, message.channel)


def disconnected(state: CassandraState, source: str, message: Disconnected) -> None:
    if message.opener == state.name:
        state.outbound.ended(source, message.channel)
    else:
        state.clients.pop(source, None)


HANDLERS = handlers(gossip_shutdown, node_up, connect, connected, disconnected)
