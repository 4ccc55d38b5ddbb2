"""What etcd's server adds to Raft: any member takes requests, and time is counted in ticks.

Each part has a setting. With `forward_requests`, a follower passes a request on to its leader and the answer back, and
a member without a leader holds it. Nobody repeats a write, so one that went to a dead leader waits out its timeout.
"""

from __future__ import annotations

from algorithms import kv
from algorithms.client import ConnectionReset
from algorithms.machine import Effect, Event, Record, Saved, Send, SetTimer, handlers
from algorithms.raft.machine import RaftMachine, RaftServer
from algorithms.raft.messages import Configuration
from algorithms.raft.settings import RaftSettings
from algorithms.replicated import rules
from algorithms.replicated.client_request import Identity
from algorithms.replicated.messages import ClientCommand, ClientRequest, ClientResponse, Connect, Connected
from algorithms.replicated.requests import client_request
from algorithms.replicated.server import Caller, Leadership
from algorithms.units import SECOND


class Waiting(Record, frozen=True):
    """A request that this member has to answer, though it does not lead."""

    source: str
    message: ClientRequest
    arrived_at: int


class EtcdServer(RaftServer):
    """The state, with the requests of others and the connections."""

    __slots__ = ("booted_at", "clients", "forwarded", "held", "known_leader", "orphans", "peers", "voters")

    def __init__(self, name: str, configuration: Configuration, settings: RaftSettings) -> None:
        super().__init__(name, configuration, settings, None)
        self.held: list[Waiting] = []
        """The requests that wait for a leader to be known."""
        self.forwarded: dict[Identity, Waiting] = {}
        """The requests that went to a leader, the oldest first."""
        self.orphans: dict[Identity, Caller] = {}
        """The callers of the commands that were not committed yet when this member last stepped down."""
        self.known_leader: str | None = None
        """`leader` after the last turn."""
        self.clients: dict[str, None] = {}
        """All that have connected or sent a request in this life."""
        self.voters = Connected(configuration.voters)
        """The latest committed voters, as clients are told them."""
        self.peers: dict[str, None] = {}
        """The other voters that have connected in this life."""
        self.booted_at = 0
        if settings.election_ticks and settings.reads != "lease":  # A lease relies on the whole timeout.
            # The first tick comes at any time within one heartbeat, and a timeout is 10 to 19 of them.
            timer = self.election_timer
            tick = min(settings.heartbeat_interval, timer.shortest // 2)
            self.election_timer = SetTimer(timer.name, timer.shortest - tick, timer.longest - tick)

    def apply(self, payload: Record, index: int) -> None:
        """A member answers its own clients when it applies their writes, whichever leader has committed them."""
        if not isinstance(payload, ClientCommand) or not (caller := self._take_caller(payload)):
            super().apply(payload, index)
            return
        applied = self.state_machine.apply(payload, index)
        also_waits = self.leading.answer_to(index) if self.leading is not None else None
        for each in (caller, also_waits):
            if each is not None and applied.status != "over":
                self.reply(each, applied.status, applied.value)

    def _take_caller(self, command: ClientCommand) -> Caller | None:
        identity = command.client_id, command.sequence
        waiting = self.forwarded.pop(identity, None)
        return Caller(waiting.source, *identity) if waiting else self.orphans.pop(identity, None)

    def turn_all_away(self, ended: Leadership, change: Caller | None) -> None:
        """Remember who waits for a command in the log, since the next leader may commit it."""
        super().turn_all_away(ended, change)
        if self.settings.forward_requests:
            self.orphans = {(caller.client_id, caller.sequence): caller for caller in ended.waiting.values()}


# ---------------------------------------------------------------- requests


def take_request(state: EtcdServer, source: str, message: ClientRequest) -> None:
    """Serve a request, or have the leader serve it. It comes from a client, or from a member that forwards it."""
    state.clients[source] = None
    is_local = type(message.request.command) is kv.Get and state.settings.reads == "local"
    if is_local or not state.settings.forward_requests:
        client_request(state, source, message)
        return
    _forget_expired(state)
    _route(state, Waiting(source, message, state.now))


def _route(state: EtcdServer, waiting: Waiting) -> None:
    request = waiting.message.request
    if state.leading is not None:
        client_request(state, waiting.source, waiting.message)
    elif state.leader is None:
        state.held.append(waiting)
        state.explain(rules.HOLD_REQUEST, key=request.command.key)
    else:
        # If it comes by here a second time, the answer still goes to the one that asked first.
        state.forwarded.setdefault((request.client_id, request.sequence), waiting)
        state.effects.append(Send(state.leader, waiting.message, at_once=True))
        state.explain(rules.FORWARD_REQUEST, key=request.command.key, leader=state.leader)


def pass_answer_back(state: EtcdServer, source: str, message: ClientResponse) -> None:
    """The leader has answered a request that this member forwarded."""
    waiting = state.forwarded.pop((message.client_id, message.sequence), None)
    if waiting is not None:
        state.effects.append(Send(waiting.source, message, at_once=True))


def _resume_requests(state: EtcdServer) -> None:
    """There is a new leader. It gets the requests that were held, and the reads that the last one did not answer."""
    _forget_expired(state)
    reads = [name for name, each in state.forwarded.items() if type(each.message.request.command) is kv.Get]
    held, state.held = state.held, []
    for waiting in (*[state.forwarded.pop(name) for name in reads], *held):
        _route(state, waiting)


def _forget_expired(state: EtcdServer) -> None:
    """A member gives a request up after 5 s and two election timeouts (ServerConfig.ReqTimeout)."""
    oldest = state.now - 5 * SECOND - 2 * state.settings.election_timeout_shortest
    while state.held and state.held[0].arrived_at < oldest:
        del state.held[0]
    while state.forwarded and state.forwarded[first := next(iter(state.forwarded))].arrived_at < oldest:
        del state.forwarded[first]


# ---------------------------------------------------------------- connections


def connect(state: EtcdServer, source: str, message: Connect) -> None:
    """Accept the connection of a client or of a member that has just started."""
    state.effects.append(Send(source, state.voters, at_once=True))
    state.clients[source] = None
    if source in state.configuration.voters:
        _meet(state, source)


def connected(state: EtcdServer, source: str, message: Connected) -> None:
    """Another member runs."""
    _meet(state, source)


def connection_reset(state: EtcdServer, source: str, message: ConnectionReset) -> None:
    """A member takes no notice of another's end. It waits for its election timeout."""


def _tell_voters(state: EtcdServer) -> None:
    """Stands for the operator, who gives the clients other endpoints after a change of members."""
    state.voters = Connected(state.configuration.voters, state.log.configuration_index)
    state.effects += [Send(client, state.voters, at_once=True) for client in state.clients]


def _meet(state: EtcdServer, peer: str) -> None:
    """With its second peer, a member that has just started skips all but two ticks of the shortest election timeout
    (EtcdServer.adjustTicks). A leader has that long to make itself known."""
    if peer in state.peers:
        return
    state.peers[peer] = None
    settings, timer = state.settings, state.election_timer
    waited = state.now - state.booted_at
    is_first_wait = state.role == "follower" and state.leader is None and 0 <= waited < timer.shortest
    if settings.initial_tick_advance and settings.reads != "lease" and len(state.peers) == 2 and is_first_wait:
        passed = waited + max(0, settings.election_timeout_shortest - 2 * settings.heartbeat_interval)
        state.effects.append(SetTimer(timer.name, max(0, timer.shortest - passed), max(0, timer.longest - passed)))


# ---------------------------------------------------------------- the machine


class EtcdMachine(RaftMachine):
    """A Raft server with any of the settings that `imitates_etcd` names."""

    on_message = RaftMachine.on_message | handlers(take_request, pass_answer_back, connect, connected, connection_reset)

    state: EtcdServer

    def __init__(self, name: str, configuration: Configuration, settings: RaftSettings, joins_at: int = 0) -> None:
        self.state = EtcdServer(name, configuration, settings)
        self.state.joins_at = joins_at

    def handle(self, event: Event, now: int) -> list[Effect]:
        """One turn. Many rules can change the leader or the voters, so that is noticed here."""
        effects = super().handle(event, now)
        state = self.state
        if state.leader != state.known_leader:
            state.known_leader = state.leader
            if state.leader is not None:
                _resume_requests(state)
        if state.configuration.voters != state.voters.voters and state.log.configuration_index <= state.commit_index:
            _tell_voters(state)
        return effects

    def boot(self, saved: Saved) -> None:
        """Restore what the last life saved, and connect to the other voters."""
        super().boot(saved)
        state = self.state
        state.booted_at = state.now
        if state.settings.initial_tick_advance:
            state.effects += [Send(name, Connect()) for name in state.configuration.voters if name != state.name]

    def reset_connections_at_exit(self) -> list[Send]:
        """See `HasConnections`."""
        clients = self.state.clients if self.state.settings.kill_resets_connections else ()
        return [Send(client, ConnectionReset()) for client in clients]


def imitates_etcd(settings: RaftSettings) -> bool:
    """Whether a server with these settings must be an `EtcdMachine`."""
    has_timing = settings.election_ticks or settings.initial_tick_advance
    return has_timing or settings.forward_requests or settings.kill_resets_connections
