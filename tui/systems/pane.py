"""The interface between the screen and a system: one value, `PANE`, for each system.

Everything but the name has a default (`tui.systems.usual`), so a new system can be watched before it has a pane.
`tui.systems.registry` finds the value when the system is first shown.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from algorithms.machine import Record
from nodes.world import World
from playground.session.spec import ServiceSpec
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Kind
from tui.drawing.signs import Sign
from tui.frame.frame import Asking, NeighbourFace, NodeFace, PeerFace, ServiceFace, Square
from tui.frame.moment import Moment, View
from tui.frame.scene import Scene
from tui.systems import usual
from tui.widgets.service_pane import ServicePane

SEAM = 1
"""The version of this interface. A pane made for another one is refused."""

Facts = tuple[tuple[str, str], ...]
"""Pairs of name and value, in order of importance."""


@dataclass(frozen=True, slots=True)
class Label:
    """How a message is shown. Each field can be a function of the message."""

    kind: Kind | Callable[[Any], Kind] = Kind.OTHER
    words: str | Callable[[Any], str] = ""
    """Empty for the name of the message's type."""
    quiet: bool | Callable[[Any], bool] = False
    """Whether the message is periodic, such as a heartbeat. Time runs faster while only such messages are under way."""


@dataclass(frozen=True, slots=True)
class Inspection:
    """The content of a machine's view, for the inspector."""

    facts: Facts = ()
    rows: Facts = ()
    """Facts that need a line each."""
    store: Facts = ()
    """Keys and their values."""
    peers: tuple[PeerFace, ...] = ()
    neighbours: tuple[NeighbourFace, ...] = ()


NOTHING = Inspection()


def _inspect(view: Record) -> Inspection:
    return Inspection(usual.facts(view))


def _no_words(request: str, outcome: Record) -> None:
    """Outcomes that all systems have are reported in the same way."""


Deed = Callable[[World, str, str, tuple[str, ...]], str]
"""Translates a key into a command, from the world, the service, the selected node and the clients. Raises CannotNow."""


@dataclass(frozen=True, slots=True)
class Pane:
    """How a system is shown. `frame` builds the value that `widget`, `summary`, `faces` and `squares` use."""

    name: str
    """The system's name, as in a service's `kind`."""
    title: str = ""
    """The pane's name in help; empty for the system's name."""
    help: str = "The state of each machine, field by field. A click selects a node."
    proper_name: str = ""
    """The system's name in a sentence; empty for the service's name."""
    figures: str = ""
    """The heading of the numbers in `squares`, in twelve characters or so."""
    on_cards: str = ""
    """What the numbers on the cards of the map are."""
    widget: type[ServicePane] = usual.TablePane
    compact: bool = False
    """Whether the pane is small enough to share the screen with another one."""
    frame: Callable[[Moment, ServiceSpec], Any] = usual.table_frame
    view: View = World.view
    """How to get a machine's view. A system with expensive views can leave out parts of them."""
    summary: Callable[[str, Any], ServiceFace] = usual.summary
    """The service's health in a few words, from its name and frame."""
    led: bool = False
    """Whether the service is healthy only with a leader."""
    faces: Callable[[Moment, Any], Mapping[str, NodeFace]] = usual.faces
    """The servers' cards on the map. The frame may be a few pictures older than the moment."""
    squares: Callable[[Any], Mapping[str, Square]] = usual.squares
    """The servers in the overview."""
    asking: Callable[[Record], Asking | None] = usual.asking
    """How a client's requests ended, from its view; None if the view is no client's."""
    inspect: Callable[[Record], Inspection] = _inspect
    """The facts in a view, for the inspector."""
    messages: Mapping[type[Record], Label] = field(default_factory=dict)
    legend: tuple[Kind, ...] = ()
    """The kinds of its messages, the most important first. If empty, they are taken from `messages`."""
    outcome: Callable[[str, Record], tuple[str, bool] | None] = _no_words
    """Describes the outcome of a request, and says whether it is good. None for outcomes that all systems have."""
    deeds: Mapping[str, Deed] = field(default_factory=dict)
    """The system's meaning for the keys in `tui.input.key_commands.DEEDS`, by action."""
    seam: int = SEAM
    tile: Callable[[Canvas, Scene], None] = usual.tile
    """Draws the picture in its tile. The dashboard adds the border, the sentence and the clients' strip."""
    notation: tuple[Sign, ...] = ()
    """Its abbreviations on cards, in its pane and in the overview. Help explains those in sight."""

    @property
    def kinds(self) -> tuple[Kind, ...]:
        """The kinds of its messages, for the map's legend."""
        plain = (label.kind for label in self.messages.values() if isinstance(label.kind, Kind))
        return self.legend or tuple(dict.fromkeys(plain)) or (Kind.OTHER,)

    def kind(self, message: Record) -> Kind:
        """The message's kind, which decides its glyph and colour."""
        label = self.messages.get(type(message))
        if label is None:
            return Kind.OTHER
        return label.kind if isinstance(label.kind, Kind) else label.kind(message)

    def words(self, message: Record) -> str:
        """The message in a few words: `append(15)`, `vote? T5`, `store k3`."""
        label = self.messages.get(type(message))
        words = label.words if label is not None else ""
        return (words if isinstance(words, str) else words(message)) or type(message).__name__

    def is_quiet(self, message: Record) -> bool:
        """Whether the message is periodic, such as a probe or a fetch without new records."""
        label = self.messages.get(type(message))
        if label is None:
            return False
        quiet = label.quiet
        return quiet if quiet is True or quiet is False else quiet(message)
