"""A member of etcd on TCP: what it does when connections begin and end, and how it shuts down.

`etcd.py` has its rules for requests, `reconfiguration.py` those for membership changes, and `rafthttp.py` its streams
from and to the other members.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, ClassVar

from msgspec.structs import replace

from algorithms import kv
from algorithms.connections import Disconnected
from algorithms.machine import Effect, Event, Received, Record, Saved, Send, SetTimer, Terminate, handlers
from algorithms.raft import publishing
from algorithms.raft.etcd import (
    ForwardingMachine,
    meet,
    pass_answer_back,
    request_timeout,
    resume_requests,
    take_request,
)
from algorithms.raft.messages import Configuration
from algorithms.raft.publishing import Published, Publisher, take_publish
from algorithms.raft.rafthttp import STREAMS, LinkHeartbeat, OpenStream
from algorithms.raft.reconfiguration import ConnectedServer
from algorithms.raft.settings import RaftSettings
from algorithms.replicated import rules
from algorithms.replicated.messages import ClientRequest, ClientResponse, Connect, GoAway, Publish
from algorithms.replicated.requests import hand_over
from algorithms.replicated.server import NEVER, Caller, Status
from algorithms.replicated.window import FixedWindow

LEAST_TICKS = 5
"""etcd refuses an election timeout of fewer heartbeats."""


class Shutdown:
    """An orderly end: the clients leave, and then a leader hands over (`Etcd.Close`)."""

    def __init__(self) -> None:
        self.requests: tuple[int, ...] = ()
        self.successor: str | None = None
        self.deadline = 0
        """When the member stops waiting for that successor."""


class Member(ConnectedServer):
    """The state of a member, with its startup and shutdown."""

    __slots__ = ("backlog", "deferred", "is_ready", "publisher", "shutdown", "woke_at")

    heartbeats_overtake = True
    window_type = FixedWindow

    def __init__(self, name: str, configuration: Configuration, settings: RaftSettings) -> None:
        super().__init__(name, configuration, _in_whole_ticks(settings))
        self.publisher = Publisher(self, self.streams)
        self.is_ready = False
        """Whether it has published itself in this incarnation."""
        self.backlog: dict[str, None] = {}
        """The clients that have connected before that."""
        self.woke_at = NEVER
        """When it last took a turn after it had missed a tick, as after a pause."""
        self.deferred: list[tuple[str, ClientRequest]] = []
        """The writes that it found then, with their senders."""
        self.shutdown: Shutdown | None = None

    def pass_on(self, target: str, message: Record) -> None:
        """The loop that sends messages and hands over committed entries also syncs the log (`raftNode.start`)."""
        self.send_at_once(target, message)

    def reply(self, caller: Caller, status: Status, value: kv.Value = None, hint: str | None = None) -> None:
        """An answer waits for that loop too, unless it is to a local read."""
        response = ClientResponse(caller.sequence, status, value, hint, client_id=caller.client_id)
        is_applying = self.last_applied < self.commit_index
        if self.settings.reads == "local" and not is_applying:
            self.effects.append(Send(caller.source, response, at_once=True))
        else:
            self.pass_on(caller.source, response)

    def apply(self, payload: Record, index: int) -> None:
        """Apply a committed entry, which may be the one that this member waits for."""
        if type(payload) is Publish:
            self.publisher.applied(payload)
        else:
            super().apply(payload, index)

    def successor(self) -> str | None:
        """The voter that has been connected longest, even if it has just fallen silent (`longestConnected`)."""
        return next((peer for peer, _ in self.streams.active if peer in self.configuration.voters), None)


def _in_whole_ticks(settings: RaftSettings) -> RaftSettings:
    """Round the election timeout down to whole heartbeats (`Config.ElectionTicks`)."""
    stated = settings.election_timeout_shortest
    ticks = stated // settings.heartbeat_interval
    if not settings.election_ticks or ticks < LEAST_TICKS:
        return settings
    shortest = ticks * settings.heartbeat_interval
    longest = settings.election_timeout_longest * shortest // stated
    return replace(settings, election_timeout_shortest=shortest, election_timeout_longest=longest)


# ---------------------------------------------------------------- peers


def open_stream(state: Member, source: str, message: OpenStream) -> None:
    """A peer has connected."""
    state.streams.attach(source, message)
    _resume_with(state, source)


def link_heartbeat(state: Member, source: str, message: LinkHeartbeat) -> None:
    """The first one shows that the peer has accepted the stream."""
    stream = source, message.channel
    if stream not in state.streams.active:
        state.streams.active[stream] = state.now
        meet(state, source)
        _resume_with(state, source)


def _resume_with(state: Member, peer: str) -> None:
    """Messages may have been lost with the last stream. A leader probes, and a follower repeats its reads."""
    if state.leading is not None:
        progress = state.leading.progress.get(peer)
        if progress is not None and not progress.probing and progress.transmission is None:
            progress.refused(progress.match_index + 1)
    elif peer == state.leader:
        resume_requests(state)


def take_answer(state: Member, source: str, message: ClientResponse) -> None:
    """A leader that hands over drops a forwarded write without a word (`stepLeader`), so that refusal stays here."""
    waiting = state.forwarded.get((message.client_id, message.sequence))
    if message.status != "not_leader" or (waiting is not None and waiting.is_read):
        pass_answer_back(state, source, message)


def disconnected(state: Member, source: str, message: Disconnected) -> None:
    """A follower that loses its leader's streams still waits for its election timeout."""
    if message.channel in STREAMS:
        state.streams.lose(source, message)
        return
    state.backlog.pop(source, None)
    if source in state.clients:
        del state.clients[source]
        if state.shutdown is not None and not state.clients:
            stop_serving(state)


# ---------------------------------------------------------------- clients


def connect(state: Member, source: str, message: Connect) -> None:
    """Accept a client's connection as soon as this member is ready."""
    if state.shutdown is not None:
        state.effects.append(Send(source, GoAway(), at_once=True))
    elif state.is_ready:
        state.clients[source] = None
        state.effects.append(Send(source, state.voters, at_once=True))
    else:
        state.backlog[source] = None


def take_or_defer(state: Member, source: str, message: ClientRequest) -> None:
    """After a pause, writes wait until the peers' messages are read.

    etcd then reads all its connections at once, and those messages have the shorter way. So a deposed leader forwards
    the writes that have waited for it. In the order of their arrival, it would append them to a log that is outdated.
    """
    if state.now - state.woke_at >= state.settings.heartbeat_interval or type(message.request.command) is kv.Get:
        take_request(state, source, message)
        return
    if not state.deferred:
        state.effects.append(SetTimer("awake", 0, 0))
    state.deferred.append((source, message))


def take_deferred(state: Member) -> None:
    """All that arrived during the pause has been read."""
    for source, message in state.deferred:
        take_request(state, source, message)
    state.deferred.clear()


def published(state: Member, source: str, message: Published) -> None:
    """Start to serve, since this member has caught up."""
    state.explain(rules.PUBLISHED)
    state.is_ready = True
    for client in state.backlog:
        connect(state, client, Connect())
    state.backlog.clear()
    _shift_quorum_checks(state)


# ---------------------------------------------------------------- shutting down


def shut_down(state: Member, request_id: int) -> None:
    """Send the clients away, and give their open requests time to end (`stopServers`)."""
    if state.shutdown is None:
        state.shutdown = Shutdown()
        state.effects += [Send(client, GoAway(), at_once=True) for client in state.clients]
        wait = request_timeout(state.settings.election_timeout_shortest) if state.clients else 0
        state.effects.append(SetTimer("drain", wait, wait))
    state.shutdown.requests += (request_id,)


def stop_serving(state: Member) -> None:
    """The clients have left, or their time is over. A leader now tries once to hand over."""
    shutdown = state.shutdown
    if shutdown is None or shutdown.successor is not None:
        return
    if state.leading is not None and (successor := state.successor()):
        shutdown.successor = successor
        shutdown.deadline = state.now + request_timeout(state.settings.election_timeout_shortest)
        state.explain(rules.HAND_OVER_FIRST, target=successor)
        hand_over(state, state.leading, successor)
        timeout = state.settings.election_timeout_shortest  # `tickHeartbeat` gives a transfer up this early.
        state.effects.append(SetTimer("transfer", timeout, timeout))
    await_successor(state)


def await_successor(state: Member) -> None:
    """Look once in each tick whether the successor leads, and then stop (`MoveLeader`)."""
    shutdown = state.shutdown
    assert shutdown is not None, f"{state.name} is not shutting down"
    if shutdown.successor in (None, state.leader) or state.now >= shutdown.deadline:
        state.terminating = shutdown.requests
        shutdown.requests = ()
        state.terminate()
    else:
        tick = state.settings.heartbeat_interval
        state.effects.append(SetTimer("shut_down", tick, tick))


# ---------------------------------------------------------------- the machine


class MemberMachine(ForwardingMachine):
    """A Raft server in the cluster `production`."""

    state_type = Member
    on_message = ForwardingMachine.on_message | handlers(
        open_stream, link_heartbeat, take_answer, disconnected, connect, take_or_defer, take_publish, published
    )
    on_timer: ClassVar[dict[str, Callable[[Any], None]]] = {
        **ForwardingMachine.on_timer,
        "link_heartbeat": lambda state: state.streams.send_heartbeats(),
        "read_timeout": lambda state: state.streams.check_read_timeouts(),
        "dial": lambda state: state.streams.dial_again(),
        publishing.TIMER: lambda state: state.publisher.start_attempt(),
        "awake": take_deferred,
        "drain": stop_serving,
        "shut_down": await_successor,
    }

    state: Member
    _dialled: Configuration | None = None
    """The configuration whose members have streams."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        """One turn, after which the streams follow what has happened."""
        state = self.state
        if now - state.now > 2 * state.settings.heartbeat_interval and state.leader is not None:
            state.woke_at = now
        effects = ForwardingMachine.handle(self, event, now)
        if type(event) is Received:
            state.streams.hear(event.source, event.message)
        if state.log.configuration != self._dialled:
            self._dialled = state.log.configuration
            state.streams.dial_members()
        if not state.is_ready:
            state.publisher.propose_if_possible()
        return effects

    def boot(self, saved: Saved) -> None:
        """Restore what the last life saved."""
        super().boot(saved)
        self.state.streams.start()
        self.state.publisher.start_attempt()

    def asked(self, request_id: int, command: Record) -> None:
        """Requests of an operator."""
        if isinstance(command, Terminate):
            shut_down(self.state, request_id)
        else:
            super().asked(request_id, command)


def _shift_quorum_checks(state: Member) -> None:
    """A real cluster was founded at any time, so a fault can meet any phase of the first leader's checks."""
    if state.leading is not None and state.leading.term_start == 1:
        timeout = state.settings.election_timeout_shortest
        state.effects.append(SetTimer("check_quorum", timeout, 2 * timeout))
