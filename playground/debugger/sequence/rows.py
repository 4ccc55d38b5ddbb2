"""What a sequence diagram consists of. All times are microseconds."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import Enum
from typing import NamedTuple

from algorithms.machine import Note
from playground.debugger.why import Diagram, Flight, Point
from playground.model import Spec
from playground.system_api import Speech, system_of


def speech_of(flight: Flight) -> Speech:
    """The words of the system that has sent the message."""
    return system_of(flight.sender.system).speech


def phrase_of(flight: Flight) -> str:
    """What the message says."""
    return speech_of(flight).phrase(flight.message, flight.sender.node)


def example_of(flights: Sequence[Flight]) -> Sequence[Flight]:
    """The first of the messages, if any. Among lost ones it is the first heartbeat, since timers wait for those."""
    for flight in flights:
        speech = speech_of(flight)
        if flight.loss and speech.is_routine(flight.message) and speech.expects_answer(flight.message):
            return [flight]
    return flights[:1]


def examples_of(groups: Iterable[Sequence[Flight]]) -> Iterator[Flight]:
    """An example of each group of messages. The groups that were lost on one link share theirs."""
    lost: dict[tuple[str, str], list[Flight]] = {}
    for group in groups:
        if group and group[0].loss:
            lost.setdefault((group[0].sender.node, group[0].target), []).extend(group)
        else:
            yield from example_of(group)
    for group in lost.values():
        yield from example_of(group)


class Stretch(Diagram):
    """The part of a run that is drawn. Its filter also finds the words that stand beside an arrow."""

    def texts_of(self, flight: Flight) -> tuple[object, ...]:
        return *super().texts_of(flight), phrase_of(flight)


def services_in(only: str, spec: Spec) -> tuple[list[str], str]:
    """The services that a filter lets through, and its other words. A sequence diagram has one service."""
    words = only.replace(",", " ").split()
    names = [service.name for service in spec.services]
    named = [name for name in names if name in words] or names
    rest = " ".join(word for word in words if word.removeprefix("-") not in names)
    return [name for name in named if f"-{name}" not in words], rest


class DeliveryStatus(Enum):
    """What became of a message."""

    ARRIVED = "arrived"
    LOST = "lost"
    HELD_UP = "held up"
    """Its packets were lost, and TCP has not got it through."""
    UNDER_WAY = "under way"
    """On a link, or waiting at a paused node, when the diagram ends."""


class Order(Enum):
    """How the sending of a message relates to the rows above its arrow."""

    AS_DRAWN = "as drawn"
    SENT_EARLIER = "sent earlier"
    """Its sender has heard, decided or sent something since."""
    CROSSED = "crossed"
    """Its sender has heard from its target since."""
    OVERTAKEN = "overtaken"
    """A later message on the same link has arrived first."""


@dataclass(eq=False, slots=True)
class Arrow:
    """One copy of a message, at the time when it arrived or was lost; if neither, when it left."""

    flight: Flight
    at: int
    fate: DeliveryStatus
    arrival: Point | None = None
    order: Order = Order.AS_DRAWN
    unread_for: int = 0
    """If it is drawn where it began to wait for a paused target, and so without its `arrival`: how long it waited."""

    @property
    def source(self) -> str:
        return self.flight.sender.node

    @property
    def target(self) -> str:
        return self.flight.target

    @property
    def is_duplicate(self) -> bool:
        return self.arrival is not None and self.arrival is not self.flight.receiver


class Mark(NamedTuple):
    """What a node did in a turn, or a fault. It has the words of its `note`, or else its `text`."""

    point: Point
    text: str = ""
    note: Note | None = None
    is_remark: bool = False
    """Whether it only explains, and so has no sign on a lifeline."""
    about: tuple[str, ...] = ()
    """If its `text` is a step of a walk: the nodes that the step is about."""

    @property
    def at(self) -> int:
        return self.point.at

    @property
    def nodes(self) -> list[str]:
        """The nodes on whose lifelines it has a sign."""
        if self.is_remark:
            return []
        named = (self.point.node, *(getattr(fault, "node", "") for fault in self.point.faults))
        return [node for node in dict.fromkeys(named) if node]


@dataclass(eq=False, slots=True)
class Messages:
    """A row with one message to several nodes, or equal messages to one node, in the order of their arrival."""

    at: int
    arrows: list[Arrow]
    words: str = ""
    """What a lesson or a screen says in place of their own words."""

    @property
    def point(self) -> Point:
        """The turn that sent the first of them."""
        return self.arrows[0].flight.sender

    @property
    def nodes(self) -> list[str]:
        return list(dict.fromkeys(node for arrow in self.arrows for node in (arrow.source, arrow.target)))

    @property
    def is_dashed(self) -> bool:
        return any(arrow.order is not Order.AS_DRAWN for arrow in self.arrows)


@dataclass(eq=False, slots=True)
class Marks:
    """A row with a fault, or with nodes that do the same."""

    at: int
    marks: list[Mark]
    words: str = ""
    """What a lesson or a screen says in place of their own words."""

    @property
    def point(self) -> Point:
        return self.marks[0].point

    @property
    def nodes(self) -> list[str]:
        return [node for mark in self.marks for node in mark.nodes]


@dataclass(eq=False, slots=True)
class Fold:
    """A row that counts what is not drawn since the fold before it. It `lasts` until the next row."""

    at: int
    lasts: int
    arrows: list[Arrow]
    marks: list[Mark]

    @property
    def point(self) -> None:
        return None

    @property
    def nodes(self) -> list[str]:
        return []


Row = Messages | Marks | Fold


@dataclass
class Choice:
    """What is drawn. Everything else is folded."""

    flights: set[Flight] = field(default_factory=set)
    marks: list[Mark] = field(default_factory=list)
    preface: list[str] = field(default_factory=list)
    """Sentences that stand above the rows."""

    def add(self, other: Choice) -> None:
        """Also draw what the other has. A turn that is told in other words keeps those."""
        told = {mark.point for mark in self.marks if mark.note is None and not mark.is_remark}
        known = {(mark.point, id(mark.note)) for mark in self.marks if mark.note is not None}
        self.preface += other.preface
        self.flights |= other.flights
        self.marks += [it for it in other.marks if it.point not in told and (it.point, id(it.note)) not in known]


class Excerpt(NamedTuple):
    """A stretch of one service, and what to draw of it."""

    stretch: Stretch
    choice: Choice


class SequenceDiagram(NamedTuple):
    """The rows of a stretch, from top to bottom."""

    stretch: Stretch
    rows: list[Row]
    preface: tuple[str, ...] = ()

    @property
    def nodes(self) -> list[str]:
        """The nodes that take part: the servers, then the clients."""
        drawn = {node for row in self.rows for node in row.nodes}
        return [node for node in self.stretch.graph.nodes if node in drawn]

    def arrows(self) -> Iterator[Arrow]:
        """The arrows that are drawn, from top to bottom."""
        return (arrow for row in self.rows if isinstance(row, Messages) for arrow in row.arrows)
