"""A server as ZooKeeper 3.9 runs it: over TCP, and with its ways to notice a failure.

The connections of a killed server are closed, so its peers and clients react at once. Those of a paused one stay open,
so each of them waits for its own timeout. Smaller differences stand in the rules themselves, under `as_zookeeper`.

The further timers are `zab read NAME`, `zab early NAME` and `exit`.
"""

from __future__ import annotations

from collections import deque

from algorithms.channels.over_tcp import TcpChannels
from algorithms.channels.segment import Segment
from algorithms.connections import Channel, Disconnected
from algorithms.keeper import connections, rules
from algorithms.keeper.leader import expire_sessions
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.messages import ConnectRequest, ResourceResponse
from algorithms.keeper.settings import KeeperSettings
from algorithms.keeper.zab.application import Application
from algorithms.keeper.zab.broadcast import drop, ticks_allowed
from algorithms.keeper.zab.election import CONNECT_RETRY
from algorithms.keeper.zab.machine import Zab
from algorithms.keeper.zab.messages import Notification, PeerSegment, Ping
from algorithms.keeper.zab.state import LABEL, LeaderState, PeerChannels
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Answer, Effect, Event, Ok, Record, SetTimer, TimerFired
from algorithms.units import MS, SECOND

ELECTION = Channel("election", connect_timeout=5 * SECOND)
"""Carries votes. Only the attempt to connect has a timeout (cnxTimeout), so after a cut they wait for TCP to repeat."""
EARLY_WAIT = 3 * CONNECT_RETRY
"""How long a follower waits for its leader to end the election: from the second to the last of its five attempts."""
JVM_EXIT = 300 * MS
"""How long HotSpot waits at its exit for threads that are in a system call (`VM_Exit`)."""


class QuorumChannels(TcpChannels, PeerChannels):
    """The connections between a leader and its learners."""

    purpose = "quorum"


def channel_of(message: Record, is_between_servers: bool) -> Channel:
    """The connection that a message takes."""
    if type(message) is PeerSegment:
        return QuorumChannels.channel_of(message.segment)
    if type(message) is Segment:
        request = message.carried
        return TcpChannels.channel_of(message, request.connect_timeout if type(request) is ConnectRequest else 0)
    if type(message) is Notification:
        return ELECTION
    return Channel("resource", is_reply=type(message) is ResourceResponse)


class QuorumPeer(Zab):
    """Zab with the timeouts of ZooKeeper's sockets."""

    def __init__(
        self, name: str, ensemble: tuple[str, ...], settings: KeeperSettings, application: Application
    ) -> None:
        super().__init__(name, ensemble, settings, application)
        self.state.as_zookeeper = True
        self.state.channels = self._channels = QuorumChannels(name, label=LABEL)
        self._proposed: deque[tuple[int, Zxid]] = deque()
        """The proposals of the last `sync_limit` ticks, each after its time."""

    def broadcast(self, txn: Record) -> Zxid | None:
        zxid = super().broadcast(txn)
        if zxid is not None:
            self._proposed.append((self.state.now, zxid))
        return zxid

    def receive(self, source: str, message: Record) -> bool:
        heard = self.state.electing.heard
        if type(message) is Disconnected:
            if message.channel == ELECTION.name:
                heard.pop(source, None)  # A new connection begins with our latest vote (`QuorumCnxManager`).
            self._happened(self._channels.ended(source, message))
            return True
        is_known = super().receive(source, message)
        if type(message) is Notification:
            heard[source] = self.state.now
            self._put_off_repetition()
        return is_known

    def on_timer(self, timer: str) -> None:
        state = self.state
        leading = self.state.leading
        kind, _, peer = timer.rpartition(" ")
        if kind == "zab read":
            if leading is not None and peer in leading.learners:
                drop(state, leading, peer, rules.LEARNER_SILENT)
        elif kind == "zab early":
            if peer in state.early:
                connection, _ = state.early.pop(peer)
                state.channels.close(peer, connection)
        elif timer == "zab notification" and state.electing.finalizing:
            self._put_off_repetition()
        else:
            if timer == "zab ping" and leading is not None:
                self._drop_slow(leading)
            super().on_timer(timer)

    def _put_off_repetition(self) -> None:
        """A vote is repeated only while no other arrives, and no quorum agrees."""
        if self.state.role == "looking":
            self.state.set_timer("notification", self.state.electing.backoff)

    def _elected(self, leader: str | None) -> None:
        super()._elected(leader)
        state = self.state
        if leader != state.name:
            return
        self._proposed.clear()
        if not state.current_epoch:
            # A real leader has led for long when a fault comes, so that may be at any point of its tick.
            state.effects.append(SetTimer("zab ping", 0, state.settings.tick_time))

    def _arrived(self, peer: str, connection: int, payload: Record) -> None:
        super()._arrived(peer, connection, payload)
        state = self.state
        if state.leading is not None and (learner := state.leading.learners.get(peer)):
            state.set_timer(f"read {peer}", ticks_allowed(state, learner) * state.settings.tick_time)
        elif peer in state.early:
            state.cancel_timers(f"read {peer}")
            state.set_timer(f"early {peer}", EARLY_WAIT)

    def _drop_slow(self, leading: LeaderState) -> None:
        """Drop the followers that answer pings but acknowledge too late, as with a stalled disk (`SyncLimitCheck`)."""
        state = self.state
        overdue = ZERO
        limit = state.settings.sync_limit * state.settings.tick_time
        while self._proposed and state.now - self._proposed[0][0] >= limit:
            _, overdue = self._proposed.popleft()
        for name, acked in leading.voters_acked(state.name, state.voters).items():
            if name != state.name and acked < overdue:
                drop(state, leading, name, rules.LEARNER_SLOW)


class ZooKeeperMachine(KeeperMachine):
    """One server of `ensemble`."""

    def __init__(self, name: str, ensemble: tuple[str, ...], settings: KeeperSettings, expiry_phase: int) -> None:
        super().__init__(name, ensemble, settings)
        self.state.expiry_phase = expiry_phase
        self.state.zab = QuorumPeer(name, ensemble, settings, self.state.zab.state.application)
        self.state.channels = self._channels = TcpChannels(name, label="client")
        self._signal = 0
        """The request to shut down that waits for the exit."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        if type(event) is TimerFired and event.name == "exit":
            return [Answer(self._signal, Ok())]
        return super().handle(event, now)

    def _shut_down(self, request_id: int) -> None:
        """ZooKeeper has no shutdown hook. It falls silent, and its connections stay open until the process ends."""
        self.state.has_stopped = True
        self._signal = request_id
        self.state.effects.append(SetTimer("exit", JVM_EXIT, JVM_EXIT))

    def _receive(self, source: str, message: Record) -> None:
        self._expire_overdue()
        if type(message) is Disconnected:
            for event in self._channels.ended(source, message):
                connections.happened(self.state, event)
        super()._receive(source, message)
        if type(message) is PeerSegment and type(message.segment.carried) is Ping:
            self._report_touched()

    def _expire_overdue(self) -> None:
        """After a pause, the leader's thread for sessions does not wait until the others have read what has arrived."""
        state = self.state
        expiry = state.leadership.tracker.next_expiry() if state.leadership is not None else None
        if expiry is not None and state.expiry_after(expiry) <= state.now:
            expire_sessions(state)
