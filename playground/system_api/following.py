"""How a system tells, step by step, the way of a request through it, or how it reacts to an action such as a kill.

A `Tracer` sees each turn of its service, after the machine has taken it, and writes sentences into a `Trail`. It reads
what really happened from notes, messages and the machines' state, and changes nothing. Faults, lost packets and the
end of the wait are told for it (`playground/narration/follow`).
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain
from types import MappingProxyType
from typing import Any

from algorithms.machine import Append, Erase, Note, Record, Rule, Save, Send, Trim, Words
from nodes.observation import Turn
from nodes.world import World
from playground.io import brief, is_legible
from playground.model import Workload
from playground.system_api.followed import Remark, Step, Tone
from playground.text import format_value, listed

ONLY_SENT = "sent"
"""The answer that a tracer's `success` gives for a write that nobody acknowledges."""


WRITES = (Save, Append, Trim, Erase)
LONGEST_NAME = 24
"""The most characters of a key or a value in a sentence."""


LONGEST_GATHERING = 1_000_000
"""The longest time for which a step waits for more nodes to do the same (us)."""
NO_COMMAND = Record()


@dataclass
class _Gathering:
    """The nodes that have done the same so far, and the step that will name them."""

    began: int
    nodes: list[str]
    sentence: Callable[[Sequence[str]], str]
    until: Callable[[], bool]
    tone: Tone
    rule: str

    def step(self, at: int) -> Step:
        nodes = sorted(self.nodes, key=lambda name: (len(name), name))
        return Step(at, self.sentence(nodes), self.tone, tuple(nodes), self.rule)


class Trail:
    """What has been told so far. For a request, `command` is what the client machine was asked."""

    def __init__(
        self, world: World, service: str, client: str = "", request_id: int = -1, command: Record = NO_COMMAND
    ) -> None:
        self.world = world
        self.service = service
        self.client = client
        self.request_id = request_id
        self.command = command
        self.outcome: Record | None = None
        """What the client got; None while it waits."""
        self.steps: list[Step] = []
        self.turning = ""
        """The node whose turn is being told. Its effects have not been carried out yet."""
        self.is_repeating = False
        """Whether the service goes through steps that were told for another node. Only bad news is then told."""
        self._told: set[Hashable] = set()
        self._writes: dict[str, int] = {}
        self._gathering: dict[Hashable, _Gathering] = {}
        self._gathered: dict[Hashable, tuple[int, _Gathering]] = {}
        """The last step of each subject, with its place among the steps."""

    def tell(self, text: str, *nodes: str, tone: Tone = "plain", rule: str = "") -> None:
        """Add a step. The screen stops time at each one, so a repetition should use `tell_once`."""
        self.end_gathering()
        if tone == "bad" or not self.is_repeating:
            self.steps.append(Step(self.world.now, text, tone, nodes, rule))

    def tell_once(self, subject: Hashable, text: str, *nodes: str, tone: Tone = "plain", rule: str = "") -> None:
        """Add a step if its `subject` comes up for the first time."""
        if self.is_first(subject):
            self.tell(text, *nodes, tone=tone, rule=rule)

    def gather(
        self,
        subject: Hashable,
        node: str,
        sentence: Callable[[Sequence[str]], str],
        until: Callable[[], bool],
        tone: Tone = "plain",
        rule: str = "",
    ) -> None:
        """Add `node` to one step for all nodes that do the same: "n2, n4 and n5 vote for n1".

        The step is told once `until` holds, or before any other step, so that the order stays true. `sentence` gets
        the nodes. A node that comes at a later instant begins a new step; `has_told` lets a tracer leave that out.
        """
        place, told = self._gathered.get(subject, (0, None))
        if told is not None and self.steps[place].at == self.world.now:
            told.nodes += [node] if node not in told.nodes else []
            self.steps[place] = told.step(self.world.now)
            return
        found = self._gathering.setdefault(subject, _Gathering(self.world.now, [], sentence, until, tone, rule))
        found.nodes += [node] if node not in found.nodes else []
        if any(node in gathering.nodes for gathering in self._gathering.values() if gathering is not found):
            self._gathering[subject] = self._gathering.pop(subject)  # It comes after what this node did before.

    def gather_note(self, node: str, note: Note, until: Callable[[], bool], tone: Tone = "plain") -> None:
        """`gather` in the algorithm's own words, for all nodes that write an equal note."""
        self.gather(note.words, node, lambda nodes: said(note, nodes), until, tone, note.rule)

    @property
    def is_gathering(self) -> bool:
        """Whether a step waits for more nodes."""
        return bool(self._gathering)

    def tell_gathered(self) -> None:
        """Tell the gathered steps that are complete, and those that began before them."""
        oldest = self.world.now - LONGEST_GATHERING
        complete = [
            subject for subject, gathering in self._gathering.items() if gathering.began <= oldest or gathering.until()
        ]
        while complete and complete[-1] in self._gathering:
            self._tell_oldest()

    def end_gathering(self) -> None:
        """Tell all gathered steps with the nodes that they have."""
        while self._gathering:
            self._tell_oldest()

    def begin_anew(self) -> None:
        """After an action, no node is added to an earlier step, and what was a repetition is news again."""
        self.end_gathering()
        self._gathered.clear()
        self._told.clear()

    def _tell_oldest(self) -> None:
        subject = next(iter(self._gathering))
        gathered = self._gathering.pop(subject)
        self._told.add(subject)
        if gathered.tone == "bad" or not self.is_repeating:
            self._gathered[subject] = len(self.steps), gathered
            self.steps.append(gathered.step(self.world.now))

    def has_told(self, subject: Hashable, *details: Hashable) -> bool:
        """Whether `is_first`, `tell_once` or `gather` has had this subject; in a reaction, since the last action."""
        return _topic(subject, details) in self._told

    def is_first(self, subject: Hashable, *details: Hashable) -> bool:
        """Whether this subject comes up for the first time, so that it is no repetition. Asking counts as a time."""
        is_first = not self.has_told(subject, *details)
        self._told.add(_topic(subject, details))
        return is_first

    def is_under_way(self, kind: type[Record], source: str = "", target: str = "") -> bool:
        """Whether a working node has yet to take a message of this type. What the present turn sends does not count."""
        queued = (packet for node in self.world.nodes.values() for packet in node.queued_packets())
        return any(
            packet.service == self.service
            and isinstance(packet.message, kind)
            and source in ("", packet.source)
            and target in ("", packet.target)
            and self.is_working(packet.target)
            for packet in chain(self.world.agenda.packets(), queued)
        )

    def has_sent(self, node: str) -> bool:
        """Whether no message waits for the node's disk or work. A step that waits for this has them in the picture."""
        found = self.world.node(node)
        if node == self.turning or found.waiting.get(self.service):
            return False
        return self.service not in found.work or not found.work[self.service].sends()

    def is_working(self, node: str) -> bool:
        """Whether the service runs on the node, and takes turns."""
        return node in self.world.nodes and self.machine(node) is not None and not self.world.node(node).paused

    def working(self, kind: type) -> list[str]:
        """The working nodes whose machine is of this class."""
        return [name for name in self.running(kind) if self.is_working(name)]

    def can_talk(self, one: str, other: str) -> bool:
        """Whether both nodes work, and messages can pass between them in both directions."""
        if not (self.is_working(one) and self.is_working(other)):
            return False
        network = self.world.network
        return one == other or (network.carries(one, other) and network.carries(other, one))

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
        file = self.world.node(turn.node).disk.peek(self.service)
        self._writes[turn.node] = (
            file.written + len(file.blocked) + sum(isinstance(effect, WRITES) for effect in turn.effects)
        )

    def is_refused(self, node: str) -> bool:
        """Whether the node's disk has not taken that write, being full or broken."""
        found = self.world.node(node)
        is_stuck = self.service not in found.machines or not self.can_write(node)
        return is_stuck and found.disk.peek(self.service).written < self._writes.get(node, 0)

    def tell_write(self, turn: Turn, text: str = "", *others: str) -> None:
        """`note_write`, and a step with the text, if there is one. If the disk refuses, the step says that instead."""
        self.note_write(turn)
        if not self.can_write(turn.node):
            self.tell(f"{turn.node} receives the write, but cannot store it on disk.", turn.node, tone="waiting")
        elif text:
            self.tell(text, turn.node, *others)

    def is_syncing(self, node: str) -> bool:
        """Whether the node still waits for its disk to make that write durable."""
        found = self.world.node(node)
        is_waiting = bool(found.waiting.get(self.service))
        return is_waiting and found.disk.peek(self.service).synced < self._writes.get(node, 0)


def _topic(subject: Hashable, details: tuple[Hashable, ...]) -> Hashable:
    """A subject with details is the same as the tuple of them all, which is how `gather` gets it."""
    return (subject, *details) if details else subject


class Tracer:
    """Tells one request. Only `take` must be overridden; the attributes fill the fields of `Followed`."""

    is_write = True
    is_doubtful = False
    """Whether a read has got a stale value that the system allows, so that its answer gets a warning."""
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


NO_LOST_WRITE = "The checks have found no lost writes."
"""The `safety` of a service whose watcher counts lost writes."""


class Reaction(Tracer):
    """Tells how a service reacts to faults and other actions. It is made before the first of them takes effect.

    `take` gets every turn of the service. It leaves out the routine, such as heartbeats and the load's requests, and
    whatever would repeat for ever. `carried` gives the standard name of each message that the steps speak of. The walk
    ends when `unfinished` is empty and no such message is in flight, and goes on at the next action.
    """

    is_write = False
    safety = "No check has failed."
    """For the outcome: what it means that the service's watcher has found nothing."""

    def notice_action(self) -> None:
        """A command or a fault has taken effect. The trail has forgotten what it had told by then."""

    def is_stuck(self) -> bool:
        """Whether `unfinished` is to be said at once, because the steps have shown that a fault is in the way."""
        return False

    def conclusion(self) -> str:
        """A last sentence on how things stand. It may be empty only if the steps since the last action say it all."""
        return ""

    def before_outcome(self) -> str:
        """In a walk that ends with the outcome, this replaces the `conclusion`: what the outcome does not explain."""
        return "" if self.unfinished() else self.conclusion()


class Following:
    """A system's tracers. A module exports one as `FOLLOWING`, and `System.following` names that module."""

    def tracer(self, trail: Trail) -> Tracer | None:
        """The tracer for `trail.command`. With None, the request is told by its messages."""
        return None

    def reaction(self, trail: Trail) -> Reaction | None:
        """The tracer for actions. With None, the steps are the sentences of the machines' notes."""
        return None

    def sample(self, world: World, service: str, is_write: bool, number: int) -> str:
        """The command that the screen sends as its `number`-th write, or to read that write."""
        return f"put x {number}" if is_write else "get x"


def sends[M: Record](turn: Turn, kind: type[M]) -> Iterator[tuple[str, M]]:
    """The target and the message of each `Send` of this type."""
    for effect in turn.effects:
        if type(effect) is Send and isinstance(effect.message, kind):
            yield effect.target, effect.message


def notes(turn: Turn, *rules: Rule) -> Iterator[Note]:
    """The notes of this turn; with `rules`, those that cite one of them or have its sentence."""
    ids = {rule.id for rule in rules}
    for effect in turn.effects:
        if type(effect) is Note and (not rules or effect.rule in ids or (effect.words and effect.words.rule.id in ids)):
            yield effect


def rule_of(note: Note) -> Rule | None:
    """The rule with the note's own sentence. Several sentences can share an id."""
    return note.words.rule if note.words is not None else None


def values(note: Note) -> Mapping[str, Any]:
    """The values in the gaps of a note's sentence, by name."""
    return note.words.values if note.words is not None else {}


def said(note: Note, nodes: Sequence[str]) -> str:
    """A note as a sentence about these nodes."""
    words: Words | None = note.words
    return words.sentence(listed(nodes), len(nodes) > 1) if words is not None else f"{listed(nodes)}: {note.text}"


def shown(value: object) -> str:
    """A key or a value in a sentence: short, printable, and without quotes."""
    is_plain = isinstance(value, str) and is_legible(value) and value.strip()
    return brief(str(value) if is_plain else format_value(value), LONGEST_NAME)
