"""A small world that can be searched as a whole: its machines, its messages, what may go wrong, and what must hold.

There are two models of time. In both, `now` is always 0 and a message may take any time. *Untimed*: any timer that is
set may fire at any moment, so rules that trust clocks must be off. *Discrete*: time passes in ticks, and a timer fires
within its range. A tick moves the instants that a machine remembers into the past, so states have ages, not dates.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NamedTuple

from algorithms.machine import Event, Machine, Record, Saved
from playground.experiments.model_checking.fingerprint import fingerprint_of

if TYPE_CHECKING:
    from playground.model import Spec


class Envelope(NamedTuple):
    """A message on its way."""

    source: str
    target: str
    message: Record


@dataclass(frozen=True)
class Situation:
    """What a model's `violation` may look at."""

    facts: Mapping[str, Any]
    """By node: the model's `fact` of its machine."""
    messages: tuple[Envelope, ...]
    """The messages of the types in `watched` that are on their way. In a world that duplicates, they include all that
    were ever sent."""
    history: Any


class Directions(NamedTuple):
    """How a cluster repeats the moves of a model whose machines and messages are not the cluster's own."""

    steps: Callable[[str, Event], tuple[str, ...]]
    """(node, event): the steps of a scenario that stand for a move."""
    harm: str
    """The condition that then shows the violation."""


def _ageless(machine: Machine, tick: int) -> None:
    """Most machines measure time by their timers alone."""


def _nothing(machine: Machine) -> Hashable:
    return None


def _any(thing: object) -> bool:
    return True


def _any_timer(node: str, timer: str) -> bool:
    return True


def _same(history: Any, envelope: Envelope) -> Any:
    return history


@dataclass(frozen=True, kw_only=True)
class Model:
    """A world to search."""

    title: str
    """What is searched, in one sentence."""
    machines: Mapping[str, Callable[[], Machine]]
    """By node: creates its machine for each life."""
    violation: Callable[[Situation], str]
    """What is wrong, in one sentence; empty if nothing is."""
    fails: str = ""
    """Why there is a violation, if the model is there to show one."""
    saved: Mapping[str, Saved] = field(default_factory=dict)
    """What is on the disks at the beginning."""
    requests: tuple[Envelope, ...] = ()
    """Messages from outside, on their way from the beginning. Answers to nodes that the model does not have stay on
    their way if they are `watched`."""
    duplicating: bool = True
    """Whether each message may arrive any number of times. Since none has to arrive, this covers loss, duplication and
    any order. Otherwise each arrives at most once, in any order."""
    ordered: bool = False
    """Whether each link keeps its order, as a connection does. Only for a model that is not `duplicating`."""
    may_arrive: Callable[[Envelope], bool] = _any
    """Bounds: other messages are always lost."""
    prelude: tuple[str, ...] = ()
    """Moves before the search begins: "n1 election" for a timer, "n2 RequestVote n1" for a message from n1. What the
    machines have sent until then is lost."""
    tick: int = 0
    """The unit of discrete time (us); 0 is untimed."""
    age: Callable[[Machine, int], None] = _ageless
    """(machine, tick): moves the instants that it remembers back, up to the longest timeout that reads them."""
    timeouts: int | None = None
    """How often timers may fire, all together."""
    may_crash: bool = True
    """Whether the machines are made to survive a crash."""
    crashes: int = 0
    """How many crashes there may be. A node that crashes boots at once from its disk, and all its timers are gone."""
    may_fire: Callable[[str, str], bool] = _any_timer
    """(node, timer): which timers may fire. Heartbeats, for example, count rounds and would never come to an end."""
    within: Callable[[Machine], bool] = _any
    """Bounds: a turn after which this would be false does not happen."""
    fingerprint: Callable[[Machine], Hashable] = fingerprint_of
    """Equal for machines that will behave alike."""
    fact: Callable[[Machine], Hashable] = _nothing
    """What `violation` needs to know of a machine."""
    watched: tuple[type[Record], ...] = ()
    spec: Callable[[], Spec] | None = None
    """The cluster that this is a part of, to play a violation there."""
    commands: tuple[str, ...] = ()
    """What makes the clients of that cluster send `requests`."""
    directions: Directions | None = None
    history: Hashable = None
    sent: Callable[[Any, Envelope], Any] = _same
    """(history, envelope): the history after a message was sent."""
    received: Callable[[Any, Envelope], Any] = _same
    """(history, envelope): the history after a message has arrived and changed something."""
