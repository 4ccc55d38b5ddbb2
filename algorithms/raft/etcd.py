"""What etcd's server adds to Raft: any member takes requests, and time is counted in ticks.

Each part has a setting. With `forward_requests`, a follower passes a request on to its leader and the answer back, and
a member without a leader holds it. Nobody repeats a write that went to a dead leader, so it waits out its timeout.
`member.py` adds the connections.

In etcd's source, forwarding is in `stepFollower`, `node.run` and `requestCurrentIndex`, the ticks are in `tickElection`
and `tickHeartbeat`, and the client's rule for retries is `isSafeRetryMutableRPC`.
"""

from __future__ import annotations

from typing import ClassVar

from algorithms import kv
from algorithms.machine import Effect, Event, Record, Saved, Send, SetTimer, handlers
from algorithms.raft.machine import RaftMachine, RaftServer
from algorithms.raft.messages import Configuration
from algorithms.raft.settings import RaftSettings
from algorithms.replicated import rules
from algorithms.replicated.client_request import Identity
from algorithms.replicated.messages import ClientCommand, ClientRequest, ClientResponse, Connected
from algorithms.replicated.requests import client_request
from algorithms.replicated.server import Caller, Leadership
from algorithms.units import SECOND


class Waiting(Record, frozen=True):
    """A request that this member has to answer, though it does not lead."""

    source: str
    message: ClientRequest
    arrived_at: int

    @property
    def is_read(self) -> bool:
        return type(self.message.request.command) is kv.Get


class EtcdServer(RaftServer):
    """The state, with the requests of others."""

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
        """The clients that are connected."""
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

    def pass_on(self, target: str, message: Record) -> None:
        """Forward a request, or its answer."""
        self.effects.append(Send(target, message, at_once=True))

    def apply(self, payload: Record, index: int) -> None:
        """A member answers its own clients when it applies their writes, whichever leader has committed them."""
        if not isinstance(payload, ClientCommand) or not (caller := self._take_caller(payload)):
            super().apply(payload, index)
            return
        applied = self.state_machine.apply(payload, index)
        also_waits = self.leading.answer_to(index) if self.leading is not None else None
        for waiter in (caller, also_waits):
            if waiter is not None and applied.status != "over":
                self.reply(waiter, applied.status, applied.value)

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
        state.pass_on(state.leader, waiting.message)
        state.explain(rules.FORWARD_REQUEST, key=request.command.key, leader=state.leader)


def pass_answer_back(state: EtcdServer, source: str, message: ClientResponse) -> None:
    """The leader has answered a request that this member forwarded."""
    waiting = state.forwarded.pop((message.client_id, message.sequence), None)
    if waiting is not None:
        state.pass_on(waiting.source, message)


def resume_requests(state: EtcdServer) -> None:
    """Give the leader the requests that were held, and the reads that have no answer yet."""
    _forget_expired(state)
    reads = [name for name, request in state.forwarded.items() if request.is_read]
    held = state.held
    state.held = []
    for waiting in (*[state.forwarded.pop(name) for name in reads], *held):
        _route(state, waiting)


def request_timeout(election_timeout: int) -> int:
    """After how long a member gives a request up (`ServerConfig.ReqTimeout`)."""
    return 5 * SECOND + 2 * election_timeout


def _forget_expired(state: EtcdServer) -> None:
    oldest = state.now - request_timeout(state.settings.election_timeout_shortest)
    while state.held and state.held[0].arrived_at < oldest:
        del state.held[0]
    while state.forwarded and state.forwarded[first := next(iter(state.forwarded))].arrived_at < oldest:
        del state.forwarded[first]


# ---------------------------------------------------------------- members


def _tell_voters(state: EtcdServer) -> None:
    """Stands for the operator, who gives the clients other endpoints after a change of members."""
    state.voters = Connected(state.configuration.voters, state.log.configuration_index)
    state.effects += [Send(client, state.voters, at_once=True) for client in state.clients]


def meet(state: EtcdServer, peer: str) -> None:
    """With its second peer, a member that has just started skips all but two ticks of the shortest election timeout
    (EtcdServer.adjustTicks). A leader has that long to make itself known."""
    if peer in state.peers:
        return
    state.peers[peer] = None
    settings = state.settings
    timer = state.election_timer
    waited = state.now - state.booted_at
    is_first_wait = state.role == "follower" and state.leader is None and 0 <= waited < timer.shortest
    if settings.initial_tick_advance and settings.reads != "lease" and len(state.peers) == 2 and is_first_wait:
        passed = waited + max(0, settings.election_timeout_shortest - 2 * settings.heartbeat_interval)
        state.effects.append(SetTimer(timer.name, max(0, timer.shortest - passed), max(0, timer.longest - passed)))


# ---------------------------------------------------------------- the machine


class ForwardingMachine(RaftMachine):
    """A Raft server with these rules. A subclass connects it to its clients and peers."""

    on_message = RaftMachine.on_message | handlers(take_request, pass_answer_back)
    state_type: ClassVar[type[EtcdServer]] = EtcdServer

    state: EtcdServer

    def __init__(self, name: str, configuration: Configuration, settings: RaftSettings, joins_at: int = 0) -> None:
        self.state = self.state_type(name, configuration, settings)
        self.state.joins_at = joins_at

    def handle(self, event: Event, now: int) -> list[Effect]:
        """One turn. Many rules can change the leader or the voters, so that is noticed here."""
        effects = RaftMachine.handle(self, event, now)
        state = self.state
        if state.leader != state.known_leader:
            state.known_leader = state.leader
            if state.leader is not None:
                resume_requests(state)
        log = state.log
        if log.configuration.voters != state.voters.voters and log.configuration_index <= state.commit_index:
            _tell_voters(state)
        return effects

    def boot(self, saved: Saved) -> None:
        """Restore what the last life saved."""
        super().boot(saved)
        self.state.booted_at = self.state.now
