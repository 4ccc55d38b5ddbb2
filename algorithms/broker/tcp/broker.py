"""A broker over TCP: whom it lets connect, and what it does when one of its own connections ends."""

from __future__ import annotations

from typing import get_args

from algorithms.broker.errors import Error
from algorithms.broker.machine import BrokerMachine, ControllerResponse, receive
from algorithms.broker.messages import (
    ApiVersionsRequest,
    ApiVersionsResponse,
    BrokerHeartbeatResponse,
)
from algorithms.broker.replication import follower
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.state import Controller
from algorithms.broker.tcp.channels import HEARTBEAT, QUORUM, REPLICATION
from algorithms.broker.tcp.phases import PREFERRED_LEADERS, Phases
from algorithms.broker.tcp.state import TcpState
from algorithms.connections import Disconnected, close
from algorithms.machine import Effect, Event, Handler, Record


class TcpBroker(BrokerMachine):
    halts_on_full_disk = True
    """A failed write takes the log directory offline, and it has no other (LogManager.handleLogDirFailure)."""
    state_type = TcpState
    state: TcpState

    def __init__(
        self, name: str, nodes: tuple[str, ...], settings: BrokerSettings, phases: Phases, placement_seed: str
    ) -> None:
        super().__init__(name, nodes, settings)
        self.state.placement_seed = placement_seed
        self._phases = phases

    def handle(self, event: Event, now: int) -> list[Effect]:
        state = self.state
        active = state.active
        epoch = state.active.epoch
        applied = state.raft.last_applied
        effects = BrokerMachine.handle(self, event, now)
        if state.active is not active:
            _refuse_undecided(state, active)
        if state.active.epoch > epoch:
            # Kafka begins the sessions just before its first tick, so they are over at the eighth.
            state.active.contact = dict.fromkeys(state.active.contact, state.now - 1)
        if state.raft.last_applied != applied:
            _end_idle_fetchers(state)
            # The first writes make the controller commit at time 0, which must not give all seeds one phase.
            self._phases.align(effects, now, ("metadata heartbeat",))
        if state.heartbeat is not None:
            state.flush_heartbeat()
        if now < self._phases.until:
            self._phases.align(effects, now)
            wait = self._phases.wait(PREFERRED_LEADERS, state.settings.leader_imbalance_check_interval, now)
            state.active.rebalance_at = state.now + wait
        return effects

    def _receive(self, source: str, message: Record) -> None:
        HANDLERS.get(type(message), receive)(self.state, source, message)

    def _on_timer(self, timer: str) -> None:
        state = self.state
        match timer.split(" "):
            case ["connection", channel, peer]:
                if state.connection(peer, channel).end_backoff():
                    _flush(state, peer, channel)
                else:
                    _close(state, peer, channel)
            case ["heartbeat"] if state.heartbeat is not None:
                state.heartbeat_timed_out()
            case ["controller", number] if int(number) in state.awaited:
                state.leave_controller(*state.awaited[int(number)])
            case ["fetcher", leader] if leader in state.fetchers and state.fetchers[leader].outstanding:
                _fail_fetch(state, leader)
            case _:
                super()._on_timer(timer)


# ---------------------------------------------------------------- connections


def _accept(state: TcpState, source: str, request: ApiVersionsRequest) -> None:
    """The controller's port is always open, unlike the one for clients."""
    channel = request.channel
    if channel not in (QUORUM, HEARTBEAT):
        if not state.is_listening:
            state.effects.append(close(source, channel, source))
            return
        state.accepted[source, channel] = None
    state.send(source, ApiVersionsResponse(request.client_id, request.correlation_id, channel=channel))
    if channel == QUORUM and request.correlation_id == 1:
        state.quorum.welcome(source, state.effects)


def _connected(state: TcpState, source: str, response: ApiVersionsResponse) -> None:
    state.connection(source, response.channel).connected(state.effects)
    _flush(state, source, response.channel)


def _flush(state: TcpState, peer: str, channel: str) -> None:
    if channel == QUORUM:
        state.quorum.peer(peer).flush(state.effects, state.now)


def _disconnected(state: TcpState, source: str, message: Disconnected) -> None:
    if message.opener == state.name:
        _close(state, source, message.channel)


def _close(state: TcpState, peer: str, channel: str) -> None:
    if channel == REPLICATION:
        _fail_fetch(state, peer)
    elif channel == QUORUM:
        state.quorum.peer(peer).close(state.effects)
    elif channel == HEARTBEAT:
        state.close_heartbeats(peer)
    else:
        state.leave_controller(peer, channel)


# ---------------------------------------------------------------- replica fetchers


def _fail_fetch(state: TcpState, leader: str) -> None:
    """Close the connection, and let all its partitions back off (BrokerBlockingSender, AbstractFetcherThread)."""
    fetcher = state.fetchers.get(leader)
    if fetcher is None:
        return
    state.effects.append(close(leader, REPLICATION, state.name))
    fetcher.sent.clear()
    until = state.now + state.settings.replica_fetch_backoff
    for partition in fetcher.partitions:
        fetcher.waiting_until[partition] = max(until, fetcher.waiting_until.get(partition, 0))
    follower.fetch_timed_out(state, leader)


def _end_idle_fetchers(state: TcpState) -> None:
    """A fetcher without partitions ends with its connection (AbstractFetcherManager.shutdownIdleFetcherThreads)."""
    for leader in [leader for leader, fetcher in state.fetchers.items() if not fetcher.partitions]:
        del state.fetchers[leader]
        state.effects.append(close(leader, REPLICATION, state.name))


# ---------------------------------------------------------------- the controller


def _heartbeat_answered(state: TcpState, source: str, response: BrokerHeartbeatResponse) -> None:
    state.heartbeat_answered(source, response)
    receive(state, source, response)


def _controller_answered(state: TcpState, source: str, response: ControllerResponse) -> None:
    state.controller_answered(response)
    receive(state, source, response)


def _refuse_undecided(state: TcpState, resigned: Controller) -> None:
    """Tell the brokers that wait for the last draft to ask the next controller, so that they need no timeout."""
    for target, response in resigned.answers:
        if target in state.image.brokers:
            state.send(target, type(response)(response.client_id, response.correlation_id, Error.NOT_CONTROLLER))


HANDLERS: dict[type[Record], Handler[TcpState]] = {
    ApiVersionsRequest: _accept,
    ApiVersionsResponse: _connected,
    Disconnected: _disconnected,
    BrokerHeartbeatResponse: _heartbeat_answered,
    **dict.fromkeys(get_args(ControllerResponse), _controller_answered),
}
