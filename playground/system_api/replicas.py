"""One key of a store as a lesson shows it: what each server has of it, and what the clients have asked."""

from abc import ABC, abstractmethod
from dataclasses import dataclass
from typing import Literal, NamedTuple

from algorithms import kv
from algorithms.machine import Answer, Asked, Failed, Invoke, Received, Record, Send, Unknown
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.io import visible
from playground.model import ServiceSpec
from playground.system_api.followed import Tone

Extra = Literal["versions", "replaces", "clocks", "quorums", "timeline"]
"""What the line `replicas` of a lesson can add to the values."""

NOON = 12 * 3_600_000_000
"""What a correct clock shows when a run begins (us)."""

DELETED = "(deleted)"
"""What a deletion writes: a tombstone, in the place of a value."""


class Fact(NamedTuple):
    """A row below a machine's name. A value is `good` unless some server has one that replaces it."""

    text: str
    tone: Tone = "plain"
    is_value: bool = False


@dataclass
class Request:
    """A client's read or write of the key. Times are true ones (us)."""

    client: str
    written: str | None
    """None for a read."""
    began: int
    clock: int
    """What the client's own clock showed then."""
    ended: int | None = None
    result: str = "waiting"
    tone: Tone = "waiting"
    quorum: tuple[str, ...] = ()
    """The servers on which its answer rests."""

    def fact(self, has_clock: bool = False) -> Fact:
        """`writes 9: ok`, `deletes: ok`, or `reads: 9`."""
        if self.written is None:
            return Fact(f"reads: {self.result}", self.tone)
        stamp = f" at {time_of_day(self.clock)}" if has_clock else ""
        action = "deletes" if self.written == DELETED else f"writes {self.written}"
        return Fact(f"{action}{stamp}: {self.result}", self.tone)


class KeyObserver(ABC):
    """Follows one key through the turns of a service. A system says how to read its servers and messages."""

    def __init__(self, world: World, spec: ServiceSpec, key: str, extras: tuple[Extra, ...]) -> None:
        self.world = world
        self.spec = spec
        self.key = key
        self.extras = extras
        self.requests: dict[tuple[str, int], Request] = {}
        """By client and id, in the order in which they began."""
        self.contacts: dict[str, str] = {}
        """By machine: the one to which it last spoke of the key."""
        self._quorums: dict[tuple[str, Record], tuple[str, ...]] = {}
        """By a server and its response."""

    @abstractmethod
    def holdings(self, server: str) -> list[Fact]:
        """What the server has of the key."""

    @abstractmethod
    def concerns(self, message: Record) -> bool:
        """Whether the message is about the key."""

    @abstractmethod
    def written(self, command: Record) -> str | None:
        """What a command for the key writes; None for a read."""

    @abstractmethod
    def found(self, outcome: Record) -> str:
        """What a successful read has returned."""

    @abstractmethod
    def quorum(self, turn: Turn, send: Send) -> tuple[str, ...]:
        """If this tells a client of a success: the servers that the sender has counted for it."""

    def clock(self, node: str) -> int:
        """The node's wall clock (us)."""
        return self.world.now + self.world.node(node).clock.offset(self.world.now)

    def observe(self, seen: Observation) -> None:
        """Take one observation of the service."""
        if not isinstance(seen, Turn):
            return
        for event in (seen.event, *seen.effects):
            if isinstance(event, Asked | Invoke) and getattr(event.command, "key", None) == self.key:
                request = Request(seen.node, self.written(event.command), seen.at, self.clock(seen.node))
                self.requests[seen.node, event.request_id] = request
            elif isinstance(event, Answer) and (seen.node, event.request_id) in self.requests:
                self._end(self.requests[seen.node, event.request_id], event.result, seen)
            elif isinstance(event, Send):
                self.take_send(seen, event)

    def take_send(self, turn: Turn, send: Send) -> None:
        """Take one message of the service as it is sent."""
        if self.concerns(send.message):
            self.contacts[turn.node] = send.target
        if quorum := self.quorum(turn, send):
            self._quorums[turn.node, send.message] = quorum

    def _end(self, request: Request, outcome: Record, turn: Turn) -> None:
        request.ended = turn.at
        is_read = request.written is None
        if isinstance(outcome, Failed | Unknown):
            request.result = "failed" if is_read or isinstance(outcome, Failed) else "no ok"
            request.tone = "bad"
        elif not is_read and getattr(outcome, "value", None) is False:
            request.result = "no match"
            request.tone = "bad"
        else:
            request.result = self.found(outcome) if is_read else "ok"
            request.tone = "plain" if is_read else "good"
            if isinstance(turn.event, Received):
                request.quorum = self._quorums.get((turn.event.source, turn.event.message), ())


def unquoted_value(value: kv.Value) -> str:
    """A value without quotes, safe to print."""
    return "nothing" if value is None else visible(kv.text_of(value))


def time_of_day(clock: int) -> str:
    """`12:00:05.2`, with `+1d` if that is tomorrow."""
    minutes, tenths = divmod((NOON + clock) // 100_000, 600)
    days, minutes = divmod(minutes, 24 * 60)
    return f"{minutes // 60:02}:{minutes % 60:02}:{tenths / 10:04.1f}" + (f" {days:+}d" if days else "")
