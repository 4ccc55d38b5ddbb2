"""The metadata quorum with KRaft's connections and election timeouts (KafkaRaftManager, KafkaRaftClient).

KRaft's followers fetch, while our leader sends. So the leader's connection to a follower stands for the one that the
follower would open, and has its timeouts.
"""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.messages import MetadataQuorum
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.tcp.channels import QUORUM, QUORUM_REPLIES
from algorithms.broker.tcp.connection import Connection
from algorithms.embedding import Inner
from algorithms.machine import Effect, Record, Saved, Send, SetTimer
from algorithms.raft.machine import RaftMachine
from algorithms.units import MS

RECONNECT_BACKOFF = (50 * MS, 500 * MS)


class Peer(Connection):
    """The connection for this node's requests to another."""

    def __init__(self, opener: str, peer: str) -> None:
        super().__init__(opener, peer, QUORUM, RECONNECT_BACKOFF)
        self.unsent: Send | None = None
        """The latest request that has found no connection. Raft bears the loss of the others."""
        self.waits_since: int | None = None
        """When the first request after the last answer was sent."""

    def close(self, effects: list[Effect]) -> None:
        super().close(effects)
        self.waits_since = None

    def flush(self, effects: list[Effect], now: int) -> None:
        """Send the request that waits, or connect for it."""
        if self.unsent is not None and self.ready(effects):
            effects.append(self.unsent)
            self.unsent = None
            if self.waits_since is None:
                self.waits_since = now


class KRaft(Inner):
    def __init__(self, machine: RaftMachine, settings: BrokerSettings) -> None:
        super().__init__("metadata", machine, MetadataQuorum)
        self._raft = machine.state
        self._settings = settings
        self._peers: dict[str, Peer] = {}
        self.last_leader = ""
        """A voter that asks for pre-votes still takes it for the controller (ProspectiveState)."""

    def peer(self, name: str) -> Peer:
        if name not in self._peers:
            self._peers[name] = Peer(self._raft.name, name)
        return self._peers[name]

    def start(self, saved: Saved, now: int) -> list[Effect]:
        effects = super().start(saved, now)
        for name in self._raft.configuration.voters:
            if name != self._raft.name:
                self.peer(name).ready(effects)
        return effects

    def welcome(self, name: str, effects: list[Effect]) -> None:
        """Connect anew to a node that has just started. In KRaft it fetches at once, however long it was away."""
        peer = self.peer(name)
        if peer.failures:
            peer.close(effects)
            peer.end_backoff()
            peer.ready(effects)

    def receive(self, source: str, message: Record, now: int) -> list[Effect]:
        if type(message) in QUORUM_REPLIES:
            self.peer(source).waits_since = None
        return super().receive(source, message, now)

    def _out(self, effects: Sequence[Effect]) -> list[Effect]:
        self.last_leader = self._raft.leader or self.last_leader
        outer: list[Effect] = []
        for effect in super()._out(effects):
            if type(effect) is Send and self._is_request(effect):
                self._ask(effect, outer)
            elif type(effect) is SetTimer and effect.name == "metadata election":
                outer.append(SetTimer(effect.name, *self._election_timeout()))
            else:
                outer.append(effect)
        return outer

    def _is_request(self, send: Send) -> bool:
        assert isinstance(send.message, MetadataQuorum), "It has just been wrapped."
        return send.target != self._raft.name and type(send.message.message) not in QUORUM_REPLIES

    def _ask(self, request: Send, effects: list[Effect]) -> None:
        """Raft keeps asking a silent node, so the timeout of its requests needs no timer."""
        peer = self.peer(request.target)
        now = self._raft.now
        if peer.waits_since is not None and now - peer.waits_since >= self._settings.controller_quorum_request_timeout:
            peer.close(effects)
        peer.unsent = request
        peer.flush(effects, now)

    def _election_timeout(self) -> tuple[int, int]:
        """A follower waits for the fetch timeout, others for a random time (QuorumState.randomElectionTimeoutMs)."""
        settings = self._settings
        fetch_timeout = settings.controller_election_timeout_shortest
        if self._raft.leader:
            # Each of KRaft's followers has its own long poll. Ours hear the leader together, and would split the vote.
            half_a_poll = min(settings.controller_heartbeat_interval, fetch_timeout) // 2
            return fetch_timeout - half_a_poll, fetch_timeout + half_a_poll
        spread = settings.controller_election_timeout_longest - fetch_timeout
        timeout = max(spread, settings.controller_heartbeat_interval)
        return timeout, 2 * timeout
