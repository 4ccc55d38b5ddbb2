"""Tells a write to Redis: the primary's reply, the copies that follow it, and its loss in a fail-over."""

from collections.abc import Sequence

from algorithms import kv
from algorithms.machine import Ok, Record, Started
from algorithms.redis_server import rules
from algorithms.redis_server.machine import Replication
from algorithms.redis_server.messages import Replicate
from nodes.observation import Turn
from playground.health import cites
from playground.protocols.redis_server.client import words_of
from playground.protocols.redis_server.messages import NotPrimary, Position, Reply, Request
from playground.protocols.redis_server.server import RedisServer
from playground.system_api import Following, Remark, Tone, Tracer, Trail, sends
from playground.systems.replicated import label_of
from playground.text import they


class WriteTracer(Tracer):
    """A server has the write if its log has the history at the position that the reply names."""

    def __init__(self, trail: Trail, command: kv.Put | kv.CompareAndSet) -> None:
        super().__init__(trail)
        self.key = command.key
        self.label = label_of(command)
        self._words = tuple(words_of(command))
        self._number = 0
        self._position: Position | None = None
        self._epoch = 0
        """That of the newest primary that has had the write."""
        self._holders: dict[str, None] = {}

    def _state(self, node: str) -> Replication:
        state: Replication = self.trail.machine(node).replication
        return state

    def _leading(self) -> list[str]:
        return [name for name in self.trail.running(RedisServer) if self._state(name) and self._state(name).is_primary]

    def take(self, turn: Turn) -> None:
        node = turn.node
        trail = self.trail
        for target, request in sends(turn, Request) if node == trail.client and trail.outcome is None else ():
            if request.words == self._words:
                self._number = request.number
                trail.tell_once(("sends", target), f"{node} sends the write to {target}.", node, target)
        if not isinstance(trail.machine(node), RedisServer):
            return
        for target, refusal in sends(turn, NotPrimary):
            if (target, refusal.number) == (trail.client, self._number):
                trail.tell_once(("points", node), f"{node} is a replica, and points to {refusal.primary}.", node)
        for target, reply in sends(turn, Reply):
            if (target, reply.number) == (trail.client, self._number) and reply.written is not None:
                self._position = reply.written
                self._holders[node] = None
                trail.tell_write(turn, f"{node} carries out the write, and waits for no replica.")
        self._look_at_server(turn, self._state(node))

    def _look_at_server(self, turn: Turn, state: Replication) -> None:
        node = turn.node
        position = self._position
        has_it = position is not None and state.log.history_at(position.offset) == position.history
        if has_it and state.is_primary:
            self._epoch = max(self._epoch, state.configuration.epoch)
        if cites(turn, rules.PROMOTE):
            fate = "" if position is None else " It has the write." if has_it else " It does not have the write."
            self.trail.tell(f"The replicas promote {node} to primary.{fate}", node)
        if has_it and node not in self._holders:
            self._holders[node] = None
            self.trail.tell_write(turn, f"Replica {node} gets the write.")
        elif node in self._holders and not has_it:
            del self._holders[node]
            why = "its disk had not kept it" if type(turn.event) is Started else "the primary does not have it"
            self.trail.tell(f"{node} drops the write: {why}.", node, tone="waiting")

    def carried(self, source: str, target: str, message: Record) -> str | None:
        if isinstance(message, Request | Reply | NotPrimary):
            is_ours = message.number == self._number and self.trail.client in (source, target)
            return {Request: self.label, Reply: "reply", NotPrimary: "not me"}[type(message)] if is_ours else None
        if isinstance(message, Replicate) and self._position is not None and target not in self._holders:
            return (
                self.label if message.offset < self._position.offset <= message.offset + len(message.entries) else None
            )
        return None

    def success(self, outcome: Record) -> tuple[str, str]:
        if outcome == Ok(False):
            return "no match", ""
        return "ok", "Redis does not promise that the write outlives its primary."

    def assurance(self) -> Tone:
        return "plain" if self._position is None else "waiting"

    def loss(self) -> str:
        """A primary that is cut off or paused still has the write until it hears of its successor."""
        primaries = self._leading()
        if self._position is None or any(name in self._holders for name in primaries):
            return ""
        newer = [name for name in primaries if self._state(name).configuration.epoch >= self._epoch]
        return f"the primary {newer[0]} does not have it" if newer else ""

    def holders(self) -> tuple[str, ...]:
        return tuple(self._holders)

    def remarks(self) -> Sequence[Remark]:
        return [Remark(name, f"has {self.label}", "good") for name in self._holders if self.trail.machine(name)]

    def unfinished(self) -> str:
        servers = (name for each in self.trail.running(RedisServer) for name in (each, *self._state(each).others))
        lacking = sorted({name for name in servers if name not in self._holders})
        return f"{they(lacking, 'lacks', 'lack')} the write." if self._holders and lacking else ""


class RedisFollowing(Following):
    def tracer(self, trail: Trail) -> Tracer | None:
        return WriteTracer(trail, trail.command) if isinstance(trail.command, kv.Put | kv.CompareAndSet) else None


FOLLOWING = RedisFollowing()
