"""The steps of Zab's proof (Junqueira, Reed, Serafini 2011, sections 4 and 5), and the other invariants of servers."""

from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from itertools import dropwhile

from algorithms.channels.channels import Channels
from algorithms.channels.segment import Segment
from algorithms.keeper.forwarding import Revalidate, Touched
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.messages import ConnectRequest, Ping, WriteResource
from algorithms.keeper.resource import REMEMBERED, Resources
from algorithms.keeper.state import Leadership, State
from algorithms.keeper.txns import CloseSessionTxn, CreateSessionTxn, ErrorTxn, Txn
from algorithms.keeper.zab.messages import (
    Ack,
    AckEpoch,
    AckNewLeader,
    Epochs,
    Forwarded,
    LeaderInfo,
    Notification,
    PeerSegment,
    Transaction,
    Vote,
)
from algorithms.keeper.zab.state import EPOCHS, LeaderState
from algorithms.keeper.zxid import ZERO, Zxid, zxid_of
from algorithms.machine import Append, Effect, Save, Trim
from nodes.observation import Turn
from nodes.world import World
from playground.checks import Derived, ProtocolInvariants, sent, source_of
from playground.systems.keeper.checks import bookkeeping, general
from playground.text import difference

LOOK = 100_000
"""The minimum virtual time between two looks at the servers' memory (us)."""
SESSIONS = "Hunt, Konar, Junqueira, Reed 2010, 4.4"


class ServerIncarnation:
    """What is remembered of one life of a server."""

    def __init__(self, state: State) -> None:
        zab = state.zab.state
        self.logged = len(zab.log.transactions)
        """The length of its log before the turn that is being checked."""
        self.end = zab.last_logged
        """The end of its log before that turn."""
        self.phase = zab.phase
        self.leases = Leases(state)
        self.fences = {name: resource.token for name, resource in state.resources.held.items()}
        self.written: dict[str, deque[WriteResource]] = {}
        """By resource: the last writes that it has decided on, and must recognise."""
        self.acks: dict[str, Zxid] = {}
        """By follower: the newest zxid that it has acknowledged to this server."""
        self.connections: dict[tuple[Channels, str], int] = {}
        """By peer: the newest connection that this server has accepted."""


class KeeperInvariants(ProtocolInvariants[State]):
    """Epochs only grow, begin with the newest history of a quorum, and reach a disk after that history."""

    machine = KeeperMachine
    sees_only_servers = True
    cell = EPOCHS
    claims = general.CLAIMS

    def __init__(self, world: World, service: str) -> None:
        self._lives: dict[str, ServerIncarnation] = {}
        super().__init__(world, service)
        self._initial: dict[int, Zxid] = {}
        """By epoch: the end of its initial history."""
        self._promisers: dict[tuple[int, str | None], list[str]] = {}
        """By epoch and leader: the voters that have accepted the epoch from that leader."""
        self._joiners: dict[int, list[str]] = {}
        """By epoch: the voters that have made it their current one."""
        self._proposals: dict[tuple[type, bool], int] = {}
        self._looked_at = -LOOK
        self.receiving = {
            Segment: self._from_client, PeerSegment: self._from_peer, Notification: self._votes,
            WriteResource: self._fences,
        }  # fmt: skip

    def promised(self, state: State) -> tuple[int, int]:
        zab = state.zab.state
        return zab.accepted_epoch, zab.current_epoch

    def promise_in(self, saved: Epochs) -> object:
        return saved.accepted, saved.current

    def persistent(self, state: State) -> Mapping[str, object]:
        return general.persistent(state)

    def derived(self, state: State) -> Iterable[Derived]:
        return general.derived(state)

    def timers(self, state: State) -> Iterable[str]:
        return () if state.has_stopped else general.timers(state)

    def promise_changed(self, turn: Turn, state: State, before: tuple[int, int]) -> None:
        zab = state.zab.state
        (accepted, current) = before
        if not zab.votes:
            return
        if zab.accepted_epoch > accepted:
            self._promisers.setdefault((zab.accepted_epoch, zab.leader), []).append(turn.node)
            if zab.leading is not None:
                self._chooses(state, zab.leading)
        if zab.current_epoch != current:
            self._joiners.setdefault(zab.current_epoch, []).append(turn.node)
        if zab.accepted_epoch < accepted or current != zab.current_epoch < zab.accepted_epoch:
            self.broken(turn.node, f"returns to an older epoch after accepting epoch {accepted}", "Zab, phase 1")
        elif zab.current_epoch != current and zab.leading is not None:
            self._begins(turn.node, zab.leading, current)
            self._needs_majority(state, "begins", self._promisers.get((zab.current_epoch, turn.node), []), "promised")
        elif zab.current_epoch != current:
            self._joins(turn, zab.current_epoch, zab.last_logged)

    def booted(self, name: str, state: State) -> None:
        self._lives[name] = ServerIncarnation(state)

    def turn(self, turn: Turn, state: State) -> None:
        zab = state.zab.state
        life = self._lives[turn.node]
        if len(zab.log.transactions) != life.logged:
            self._logs(turn, state, life)
        if zab.phase != life.phase:
            life.phase = zab.phase
            if zab.phase == "broadcast":
                self._serves(state, life)
        if zab.last_committed is not state.tree.last_zxid and zab.last_committed != state.tree.last_zxid:
            what = f"has delivered up to {zab.last_committed}, but its tree is at {state.tree.last_zxid}"
            self.broken(turn.node, what, "derived values")

    def look(self, world: World) -> None:
        """Check what the servers keep in memory, at most every `LOOK`."""
        if world.now < self._looked_at + LOOK:
            return
        self._looked_at = world.now
        running = {name: state for name, state in self.states.items() if world.machine(name, self.service) is not None}
        for name, state in running.items():
            self._report(name, bookkeeping.of_server(state), "progress")
            if (leader := running.get(state.zab.state.leader or "")) is not None:
                self._report(name, bookkeeping.unanswered(state, leader), "progress")

    def _report(self, name: str, wrongs: Iterable[str], source: str) -> None:
        for what in wrongs:
            self.broken(name, what, source)

    def _logs(self, turn: Turn, state: State, life: ServerIncarnation) -> None:
        log = state.zab.state.log
        if len(log.transactions) < life.logged and not any(type(effect) in (Append, Trim) for effect in turn.effects):
            self.broken(turn.node, "truncates its log in memory, but not on disk", "ZOOKEEPER-1154")
        if state.leadership is not None:
            for transaction in log.transactions[life.logged :]:
                if type(transaction.txn) is Txn and transaction.zxid > life.end:
                    self._report(turn.node, life.leases.proposed(state.leadership, transaction.txn), SESSIONS)
                    self._expects(state, state.leadership, transaction.txn)
        life.logged = len(log.transactions)
        life.end = log.last_zxid

    def _expects(self, state: State, leadership: Leadership, txn: Txn) -> None:
        """Copying the tree is costly. So only the first, second, fourth and so on of a kind of proposal is examined."""
        kind = type(txn.body), bool(getattr(txn.body, "errors", ()) or getattr(txn.body, "paths", ()))
        count = self._proposals[kind] = self._proposals.get(kind, 0) + 1
        if count & (count - 1) == 0:
            for what, kept, rebuilt in general.outstanding(state, leadership):
                if kept != rebuilt:
                    place, one, other = difference(kept, rebuilt)
                    words = f"keeps {one} as its {what} at {place}, but its proposals give {other}"
                    self.broken(state.name, words, "derived values")

    # ------------------------------------------------------------ what arrives

    def _from_client(self, turn: Turn, state: State, segment: Segment) -> None:
        request = segment.carried
        if segment.fresh:
            self._accepts(turn, state.channels, segment)
        if type(request) is Ping:
            self._report(turn.node, self._lives[turn.node].leases.pinged(source_of(turn), segment), SESSIONS)
        elif type(request) is ConnectRequest and request.last_zxid_seen > state.tree.last_zxid:
            client = source_of(turn)
            if (client, -segment.connection) in state.connections:
                what = f"accepts {client}, which has seen {request.last_zxid_seen}"
                self.broken(turn.node, f"{what}, although its own tree is only at {state.tree.last_zxid}", SESSIONS)

    def _from_peer(self, turn: Turn, state: State, message: PeerSegment) -> None:
        segment = message.segment
        leading = state.zab.state.leading
        if segment.fresh:
            self._accepts(turn, state.zab.state.channels, segment)
        carried = segment.carried
        if leading is None:
            if type(carried) is LeaderInfo and self._lives[turn.node].phase == "discovery":
                self._promises_once(turn, carried.epoch)
            return
        if type(carried) is Ack or type(carried) is AckNewLeader:
            self._believes(turn, leading, carried.zxid if type(carried) is Ack else ZERO)
        elif type(carried) is Forwarded and isinstance(carried.message, (Touched, Revalidate)):
            wrongs = self._lives[turn.node].leases.told(source_of(turn), segment, carried.message)
            self._report(turn.node, wrongs, SESSIONS)

    def _accepts(self, turn: Turn, channels: Channels, segment: Segment) -> None:
        """A late copy of a connection's first segment must not bring that connection back."""
        source = source_of(turn)
        newest = self._lives[turn.node].connections
        peer = f"{source}:{segment.port}" if segment.port else source
        if channels.counts(peer, -segment.connection) is not None:
            if segment.connection < newest.get((channels, peer), 0):
                self.broken(turn.node, f"accepts an old connection of {peer} after a newer one", "Zab, section 2")
            newest[channels, peer] = segment.connection

    def _believes(self, turn: Turn, leading: LeaderState, acknowledged: Zxid) -> None:
        """The leader counts on no more than a follower has acknowledged, by ACK or as its initial history."""
        source = source_of(turn)
        acks = self._lives[turn.node].acks
        if acknowledged > (newest := acks.get(source, ZERO)):
            acks[source] = newest = acknowledged
        learner = leading.learners.get(source)
        if learner and learner.acked and learner.acked > newest and learner.acked > (learner.sent or ZERO):
            what = f"counts on {source} to have {learner.acked}, which it has not acknowledged"
            self.broken(turn.node, what, "Zab, phase 3")

    def _votes(self, turn: Turn, state: State, message: Notification) -> None:
        """A vote is for the newest history that the voter knows of. Any other server would have to step down again."""
        zab = state.zab.state
        if zab.role != "looking" or zab.vote is None or state.has_stopped:
            return
        for other in (Vote(turn.node, zab.current_epoch, zab.last_logged), *zab.electing.received.values()):
            if (other.current_epoch, other.zxid) > (zab.vote.current_epoch, zab.vote.zxid):
                what = f"votes for {zab.vote.leader}, though it knows that {other.leader} has a newer history"
                self.broken(turn.node, what, "ZooKeeper Internals, Leader Activation")

    def _fences(self, turn: Turn, state: State, request: WriteResource) -> None:
        if state.has_stopped:
            return
        fences = self._lives[turn.node].fences
        held = state.resources.held.get(request.name)
        newest = fences[request.name] = max(request.token, fences.get(request.name, 0))
        if held is None or held.token < newest:
            what = f"forgets that the resource {request.name} has seen the token {zxid_of(newest)}"
            self.broken(turn.node, what, "Kleppmann 2016")
        elif any(type(effect) is Save for effect in turn.effects):
            self._recognises(turn.node, state, request)

    def _recognises(self, name: str, state: State, request: WriteResource) -> None:
        """The network rarely delays a copy of a write for long. So a spare resource is given one."""
        written = self._lives[name].written.setdefault(request.name, deque(maxlen=REMEMBERED))
        written.append(request)
        spare = Resources(state.resources.fencing)
        spare.held = dict(state.resources.held)
        if any(type(effect) is Save for effect in spare.write(name, written[0])):
            self.broken(name, f"would not recognise a late copy of a write to {request.name}", "Kleppmann 2016")

    # ------------------------------------------------------------ epochs

    def _promises_once(self, turn: Turn, epoch: int) -> None:
        """Two leaders may propose the same epoch. If a voter's promise counted for both, both could get a majority."""
        answers = (message.segment.carried for message in sent(turn, PeerSegment))
        is_new = any(type(effect) is Save and effect.cell == EPOCHS for effect in turn.effects)
        if not is_new and any(type(response) is AckEpoch and response.counts for response in answers):
            self.broken(turn.node, f"promises epoch {epoch}, which it had accepted before", "Zab, phase 1")

    def _chooses(self, state: State, leading: LeaderState) -> None:
        infos = {name: learner.info for name, learner in leading.learners.items()}
        self._needs_majority(
            state, "proposes", [state.name, *(name for name in infos if infos[name].accepted_epoch < leading.epoch)],
            "reported an epoch older than",
        )  # fmt: skip

    def _serves(self, state: State, life: ServerIncarnation) -> None:
        """The initial history of an epoch is committed, and delivered, before anybody is served in that epoch."""
        name = state.name
        epoch = state.zab.state.current_epoch
        leadership = state.leadership
        if state.tree.last_zxid < self._initial.get(epoch, ZERO):
            self.broken(name, f"serves clients before it has delivered {self._initial[epoch]}", "Zab, phase 2")
        if leadership is not None:
            self._needs_majority(state, "establishes", self._joiners.get(epoch, []), "joined")
            if state.tree.sessions.keys() - leadership.tracker.expires_at.keys():
                self.broken(name, "inherits sessions that can never expire", SESSIONS)
            self._report(name, life.leases.must_be_renewed(leadership, state.tree.sessions), SESSIONS)

    def _needs_majority(self, state: State, step: str, names: list[str], done: str) -> None:
        """If the leader is not among the `names`, the step began before the checking did."""
        zab = state.zab.state
        voters = [voter for voter in zab.voters if voter in names]
        if state.name in voters and 2 * len(voters) <= len(zab.voters):
            what = f"{step} epoch {zab.accepted_epoch}, though only {', '.join(voters)} {done} it"
            self.broken(state.name, what, "Zab, section 4")

    def _begins(self, name: str, leading: LeaderState, previous: int) -> None:
        self._initial[leading.epoch] = leading.initial
        for other, learner in leading.learners.items():
            theirs = learner.epoch
            if theirs and theirs.counts and (theirs.current_epoch, theirs.zxid) > (previous, leading.initial):
                what = f"begins epoch {leading.epoch} at {leading.initial}, though {other} has reported {theirs.zxid}"
                self.broken(name, what, "Zab, phase 1")

    def _joins(self, turn: Turn, epoch: int, last: Zxid) -> None:
        initial = self._initial.get(epoch, ZERO)
        later = dropwhile(lambda effect: not (type(effect) is Save and effect.cell == EPOCHS), turn.effects)
        if last < initial or _logs_up_to(later, initial):
            self.broken(turn.node, f"saves epoch {epoch} before it has logged up to {initial}", "Zab, phase 2")


def _logs_up_to(effects: Iterable[Effect], zxid: Zxid) -> bool:
    logged = (record for write in effects if type(write) is Append for record in write.records)
    return any(type(record) is Transaction and record.zxid <= zxid for record in logged)


class Leases:
    """The invariants of sessions in one life of one server (Hunt, Konar, Junqueira, Reed 2010, 4.4).

    A session is a lease: each sign of life must give it its whole timeout again. It also belongs to one server at a
    time, and the leader must refuse what comes late through another one. Each method yields what is wrong, after the
    server's name.
    """

    def __init__(self, state: State) -> None:
        self._state = state
        self._newest: dict[tuple[Channels, str], tuple[int, int]] = {}
        """By peer: the connection and the sequence number of its newest sign of life."""

    def pinged(self, source: str, segment: Segment) -> Iterator[str]:
        """Take a turn in which a client's ping has arrived."""
        state = self._state
        connection = state.connections.get((source, -segment.connection))
        if not self._is_news(state.channels, source, segment) or connection is None:
            return
        if state.leadership is not None:
            yield from self.must_be_renewed(state.leadership, (connection.session_id,))
        elif connection.session_id > 0 and not connection.read_only and connection.session_id not in state.touched:
            yield f"will not tell the leader that {source} is still alive"

    def told(self, source: str, segment: Segment, message: Touched | Revalidate) -> Iterator[str]:
        """Take a turn in which another server's word of sessions has arrived."""
        state = self._state
        leadership = self._state.leadership
        if not self._is_news(state.zab.state.channels, source, segment) or leadership is None:
            return
        owners = leadership.tracker.owner
        if isinstance(message, Touched):
            own = (session_id for session_id in message.session_ids if owners.get(session_id, source) == source)
            yield from self.must_be_renewed(leadership, own)
            return
        session = state.tree.sessions.get(message.session_id)
        if session and session.password == message.password and session.session_id in leadership.tracker.expires_at:
            yield from self.must_be_renewed(leadership, (session.session_id,))
            if owners.get(session.session_id) != source:
                yield f"does not record that {session.client} has moved to {source}"

    def proposed(self, leadership: Leadership, txn: Txn) -> Iterator[str]:
        """Take a transaction that the leader has proposed in this turn."""
        is_alive = txn.session_id in leadership.tracker.expires_at
        if txn.xid and is_alive and type(txn.body) not in (CreateSessionTxn, CloseSessionTxn, ErrorTxn):
            owner = leadership.tracker.owner.get(txn.session_id, "no server")
            if owner != txn.server:
                yield f"carries out a request that came through {txn.server}, though its session is at {owner}"

    def must_be_renewed(self, leadership: Leadership, session_ids: Iterable[int]) -> Iterator[str]:
        """Each of these sessions that is alive must have its whole timeout left."""
        for session_id in session_ids:
            session = self._state.tree.sessions.get(session_id)
            expiry = leadership.tracker.expires_at.get(session_id)
            if session is not None and expiry is not None and expiry != self._state.now + session.timeout:
                yield f"does not restart the timeout of {session.client}'s session"

    def _is_news(self, channels: Channels, source: str, segment: Segment) -> bool:
        """Whether this is the first copy of the segment, and its payload was delivered at once."""
        place = segment.connection, segment.sequence
        if not segment.sequence or segment.port or place <= self._newest.get((channels, source), (0, 0)):
            return False
        self._newest[channels, source] = place
        counts = channels.counts(source, -segment.connection)
        return counts is not None and counts[1] >= segment.sequence
