"""The invariants of reads that bypass a replicated log (dissertation 6.4), and of requests to change the members.

Linearizability notices a stale store only if the key that is read has changed. This notices it for any key.
"""

from algorithms import kv
from algorithms.machine import Send, TimerFired
from algorithms.replicated.messages import ChangeConfiguration, ClientRequest, ClientResponse
from algorithms.replicated.server import NEVER, Server
from nodes.observation import Turn
from nodes.world import World
from playground.checks import ProtocolInvariants
from playground.systems.replicated.checks.tenure import Electorates, Tenure

TIMED_OUT = TimerFired("election")
HEARTBEAT = TimerFired("heartbeat")


class ReadInvariants[S: Server](ProtocolInvariants[S]):
    """A read is answered from a store with all that any server had committed when the read arrived, and a
    server does not begin a change again that it has ended, or that a later one of the same client has replaced."""

    def __init__(self, world: World, service: str) -> None:
        self.commit_indexes: dict[str, int] = {}
        """By server: before the turn that is being checked."""
        self._reads: dict[str, dict[tuple[str, int], list[int]]] = {}
        """By server, client and sequence: the least commit index for each copy of a read that waits there."""
        self._changing: dict[str, tuple[str, int]] = {}
        """By server: the client and sequence of the change that it has begun and not answered."""
        self._ended: dict[str, dict[tuple[str, int], str]] = {}
        """By server, client and sequence: the status with which it has ended each change in this life."""
        self.tenures: dict[str, Tenure] = {}
        """By leader, unless it led before the checking began. In `receiving`, they are those before the turn."""
        self._has_led: dict[str, object] = {}
        self._heard_at: dict[str, int] = {}
        """By follower: when it last answered its leader (local time)."""
        super().__init__(world, service)
        self.receiving[ChangeConfiguration] = self._asked_to_change
        self.receiving[ClientRequest] = self._asked

    def committed(self, turn: Turn, state: S, before: int) -> None:
        """Check a turn that has moved the commit index."""

    def electorates(self, state: S) -> Electorates:
        """Who must confirm that this server still leads."""
        raise NotImplementedError

    def hears_leader(self, turn: Turn, state: S) -> None:
        """Note that this turn answers the current leader."""
        self._heard_at[turn.node] = state.now

    def must_be_free(self, turn: Turn, state: S, candidate: str) -> None:
        """Check a vote for a new leader. A lease relies on the time that followers let pass (dissertation 6.4.1)."""
        waited = state.now - self._heard_at.get(turn.node, NEVER)
        is_early = waited < state.settings.election_timeout_shortest and not self.world.nodes[turn.node].clock.wrong
        if is_early or turn.node in self.tenures:
            what = f"supports {candidate} within an election timeout of its contact with a leader"
            self.broken(turn.node, what, "Ongaro's dissertation 4.2.3")

    def booted(self, name: str, state: S) -> None:
        self.commit_indexes[name] = state.commit_index
        self._reads[name] = {}
        self._ended[name] = {}
        self._changing.pop(name, None)
        self.tenures.pop(name, None)
        self._has_led[name] = state.leading
        is_bound = self._heard_at.pop(name, None) is not None and state.settings.reads == "lease"
        if is_bound and not self.world.nodes[name].clock.wrong:
            self._heard_at[name] = state.now

    def turn(self, turn: Turn, state: S) -> None:
        node = turn.node
        if state.commit_index != self.commit_indexes[node]:
            self.committed(turn, state, self.commit_indexes[node])
            self.commit_indexes[node] = state.commit_index
        if (tenure := self.tenures.get(node)) is not None:
            tenure.follow(state)
        must_prove = tenure is not None and bool(tenure.reads)
        if must_prove or self._reads[node] or node in self._changing:
            for effect in turn.effects:
                if type(effect) is Send and type(effect.message) is ClientResponse:
                    is_passed_back = effect.message is getattr(turn.event, "message", None)
                    self._answers(node, state, effect.message, is_passed_back)
        if must_prove:
            self.tenures[node].electorates = self.electorates(state)
        if node in self._heard_at and (self.world.nodes[node].clock.wrong or turn.event == TIMED_OUT):
            del self._heard_at[node]
        if state.leading is not self._has_led[node]:
            self._has_led[node] = state.leading
            self.tenures.pop(node, None)
            if state.leading is not None:
                self._begin_tenure(node, state)

    def _begin_tenure(self, node: str, state: S) -> None:
        """A server may have held reads while there was no leader. Every round of its tenure comes after those."""
        tenure = self.tenures[node] = Tenure(state)
        for identity, copies in self._reads[node].items():
            for _ in copies:
                tenure.take_read(identity)
        tenure.follow(state)

    def _answers(self, node: str, state: S, response: ClientResponse, is_passed_back: bool) -> None:
        """An answer that a follower passes back is not from its own store. It was checked on the leader."""
        identity = (response.client_id, response.sequence)
        is_ok = response.status == "ok"
        if copies := self._reads[node].get(identity):
            least = copies.pop(0 if is_ok else -1)
            if not copies:
                del self._reads[node][identity]
            if is_ok and not is_passed_back and state.commit_index < least:
                what = f"serves a read at index {state.commit_index}, though {least} was committed when it arrived"
                self.broken(node, what, "Ongaro's dissertation 6.4")
        if identity == self._changing.get(node) and response.status != "in_progress":
            del self._changing[node]
            if response.status in ("ok", "refused") and not response.retriable:
                self._ended[node][identity] = response.status
        tenure = self.tenures.get(node)
        is_read = tenure is not None and identity in tenure.reads
        if is_read and self.tenures[node].lacks_proof(identity, state, self.electorates(state)) and is_ok:
            what = "serves a read, though no quorum has confirmed since its arrival that this server leads"
            self.broken(node, what, "Ongaro's dissertation 6.4")

    def _asked_to_change(self, turn: Turn, state: S, message: ChangeConfiguration) -> None:
        identity = (message.client_id, message.sequence)
        change = getattr(state.leading, "change", None)
        if change is None or (change.caller.client_id, change.caller.sequence) != identity:
            return
        self._changing[turn.node] = identity
        for (client, sequence), status in self._ended[turn.node].items():
            is_replaced = status == "ok" and sequence > message.sequence
            if client == message.client_id and (sequence == message.sequence or is_replaced):
                why = "a later change of its client is done" if is_replaced else "it has ended that request before"
                self.broken(
                    turn.node, f"begins to make {' '.join(message.voters)} the members, though {why}", "at most once"
                )

    def _asked(self, turn: Turn, state: S, message: ClientRequest) -> None:
        request = message.request
        if type(request.command) is not kv.Get or state.settings.reads in ("local", "log"):
            return
        if turn.node in self.tenures:
            self.tenures[turn.node].take_read((request.client_id, request.sequence))
        if state.settings.reads != "lease":
            # Those that are down do not count: an operator may have forced the others to go on without them.
            known = 0
            nodes = self.world.nodes
            for name, index in self.commit_indexes.items():
                if index > known and nodes[name].up:
                    known = index
            self._reads[turn.node].setdefault((request.client_id, request.sequence), []).append(known)
