"""How a system tells the way of one request through it, step by step.

A `Tracer` sees each turn of its service, after the machine has taken it, and writes sentences into a `Trail`. It reads
what really happened from messages and from the machines' state, and changes nothing. Faults, lost packets and the end
of the wait are told for it (`playground/runs/following`).
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping, Sequence
from types import MappingProxyType
from typing import Any, TypeVar

from algorithms.machine import Append, Erase, Record, Save, Send, Trim
from nodes.observation import Turn
from nodes.world import World
from playground.io.escaping import brief
from playground.io.wording import value_words
from playground.session.plugin.followed import Remark, Step, Tone
from playground.session.workload import Workload

M = TypeVar("M", bound=Record)

WRITES = (Save, Append, Trim, Erase)
LONGEST_NAME = 24
"""The most characters of a key or a value in a sentence."""


class Trail:
    """One request, and what has been told of it so far. `command` is what the client machine was asked."""

    def __init__(self, world: World, service: str, client: str, request_id: int, command: Record) -> None:
        self.world = world
        self.service = service
        self.client = client
        self.request_id = request_id
        self.command = command
        self.outcome: Record | None = None
        """What the client got; None while it waits."""
        self.steps: list[Step] = []
        self._told: set[Hashable] = set()
        self._writes: dict[str, int] = {}

    def tell(self, text: str, *nodes: str, tone: Tone = "plain") -> None:
        """Add a step. The screen stops time at each one, so a repetition should use `tell_once`."""
        self.steps.append(Step(self.world.now, text, tone, nodes))

    def tell_once(self, subject: Hashable, text: str, *nodes: str, tone: Tone = "plain") -> None:
        """Add a step, unless one with this `subject` was told before."""
        if subject not in self._told:
            self._told.add(subject)
            self.tell(text, *nodes, tone=tone)

    def has_told(self, subject: Hashable) -> bool:
        """Whether `tell_once` has had this subject."""
        return subject in self._told

    def machine(self, node: str) -> Any:
        """The node's machine of this service, without a workload around it; None while it is down."""
        machine = self.world.machine(node, self.service)
        return machine.client if isinstance(machine, Workload) else machine

    def running(self, kind: type) -> list[str]:
        """The nodes that run a machine of this class."""
        return [name for name in self.world.names if isinstance(self.machine(name), kind)]

    def can_write(self, node: str) -> bool:
        """Whether the node's disk takes the next write."""
        disk = self.world.node(node).disk
        return not (disk.full or disk.fails_next)

    def liars(self, nodes: Sequence[str]) -> list[str]:
        """The `nodes` whose disks report a sync that they have not done."""
        return [name for name in nodes if self.world.node(name).disk.lying]

    def note_write(self, turn: Turn) -> None:
        """Remember that this turn writes the request to its node's disk, for `is_syncing`."""
        file = self.world.node(turn.node).disk.file(self.service)
        self._writes[turn.node] = (
            file.written + len(file.blocked) + sum(isinstance(each, WRITES) for each in turn.effects)
        )

    def is_refused(self, node: str) -> bool:
        """Whether the node's disk has not taken that write, being full or broken."""
        found = self.world.node(node)
        is_stuck = self.service not in found.machines or not self.can_write(node)
        return is_stuck and found.disk.file(self.service).written < self._writes.get(node, 0)

    def tell_write(self, turn: Turn, text: str = "", *others: str) -> None:
        """`note_write`, and a step with the text, if there is one. If the disk refuses, the step says that instead."""
        self.note_write(turn)
        if not self.can_write(turn.node):
            self.tell(f"{turn.node} gets the write, but its disk does not take it.", turn.node, tone="waiting")
        elif text:
            self.tell(text, turn.node, *others)

    def is_syncing(self, node: str) -> bool:
        """Whether the node still waits for its disk to make that write durable."""
        found = self.world.node(node)
        is_waiting = bool(found.waiting.get(self.service))
        return is_waiting and found.disk.file(self.service).synced < self._writes.get(node, 0)


class Tracer:
    """Tells one request. Only `take` must be overridden; the attributes fill the fields of `Followed`."""

    is_write = True
    label = ""
    key = ""
    index: int | None = None
    topic = ""
    partition: int | None = None
    position: int | None = None
    replicas: tuple[str, ...] = ()
    places: Mapping[str, tuple[int, ...]] = MappingProxyType({})

    def __init__(self, trail: Trail) -> None:
        self.trail = trail

    def take(self, turn: Turn) -> None:
        """Tell what this turn does with the request, if anything. The first turn is the client's `Asked`."""
        raise NotImplementedError

    def carried(self, source: str, target: str, message: Record) -> str | None:
        """A label of a few cells if the message belongs to the request."""
        return None

    def success(self, outcome: Record) -> tuple[str, str]:
        """For an outcome that is neither `Failed` nor `Unknown`: the answer in a word or two, and what it means."""
        return "", ""

    def assurance(self) -> Tone:
        """For a write that has succeeded: `good` if it outlives its server, `waiting` if a fault can still undo it."""
        return "plain"

    def loss(self) -> str:
        """Why the write is gone, as a clause; empty unless it is. A client that was told ok is then corrected."""
        return ""

    def holders(self) -> tuple[str, ...]:
        """The servers that store the write."""
        return ()

    def remarks(self) -> Sequence[Remark]:
        """What stands beside the servers."""
        return ()

    def ahead(self) -> Sequence[str]:
        """What comes next if nothing goes wrong. It names no machine, since a fault may give the part to another."""
        return ()

    def unfinished(self) -> str:
        """After the client's answer: a sentence on what is still to happen; empty if the story is over."""
        return ""


class Following:
    """A system's tracers. A module exports one as `FOLLOWING`, and `System.following` names that module."""

    def tracer(self, trail: Trail) -> Tracer | None:
        """The tracer for `trail.command`. With None, the request is told by its messages."""
        return None

    def sample(self, world: World, service: str, is_write: bool, number: int) -> str:
        """The command that the screen sends as its `number`-th write, or to read that write."""
        return f"put x {number}" if is_write else "get x"


def sends(turn: Turn, kind: type[M]) -> Iterator[tuple[str, M]]:
    """The target and the message of each `Send` of this type."""
    for effect in turn.effects:
        if type(effect) is Send and isinstance(effect.message, kind):
            yield effect.target, effect.message


def shown(value: object) -> str:
    """A key or a value in a sentence: short, printable, and without quotes."""
    is_plain = isinstance(value, str) and value.isprintable() and value.strip()
    return brief(str(value) if is_plain else value_words(value), LONGEST_NAME)
