"""How a plug-in described its looks up to 0.2.0: one value, `PANE`.

Today's screen shows its tile as it is, and its widget's page inside the tile.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from itertools import combinations
from typing import Any

from msgspec.structs import asdict, replace
from textual.geometry import Size

from algorithms.machine import Record
from cluster_playground.compat.panes import usual
from cluster_playground.compat.panes.frame import Asking, Frame, LinkFace, NodeFace, PacketFace, ServiceFace, Square
from cluster_playground.compat.panes.signs import Sign, found_in
from cluster_playground.compat.panes.widget import CellWidget, ServicePane
from nodes.world import World
from playground.io.errors import BadInput
from playground.session.spec import ServiceSpec
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Kind, Role
from tui.drawing.names import color_names
from tui.frame.moment import Aim, Moment, View
from tui.frame.scene import Scene
from tui.systems.display import Display, Inspection, KeyAction, Label

_USUAL = Display("")

SEAM = 1
"""The version of this interface. A pane made for another one is refused."""

NARROWEST = 40
"""Columns that a pane could count on, inside its border."""

BOTH = 72
"""From so many columns on, the pane stands beside the tile, as it stood beside the map."""

FLASH = 50_000
"""How long an event counts as new (us)."""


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
    inspect: Callable[[Record], Inspection] = _USUAL.inspect
    """The facts in a view, for the inspector."""
    messages: Mapping[type[Record], Label] = field(default_factory=dict)
    legend: tuple[Kind, ...] = ()
    """The kinds of its messages, the most important first. If empty, they are taken from `messages`."""
    outcome: Callable[[str, Record], tuple[str, bool] | None] = _USUAL.outcome
    """Describes the outcome of a request, and says whether it is good. None for outcomes that all systems have."""
    deeds: Mapping[str, KeyAction] = field(default_factory=dict)
    """The system's meaning for the keys in `tui.input.key_commands.DEEDS`, by action."""
    seam: int = SEAM
    tile: Callable[[Canvas, Scene], None] = _USUAL.picture
    """Draws the picture in its tile. The dashboard adds the border, the sentence and the clients' strip."""
    notation: tuple[Sign, ...] = ()
    """Its abbreviations on cards, in its pane and in the overview. Help explains those in sight."""

    @property
    def kinds(self) -> tuple[Kind, ...]:
        """The kinds of its messages, for the map's legend."""
        plain = (label.kind for label in self.messages.values() if isinstance(label.kind, Kind))
        return self.legend or tuple(dict.fromkeys(plain)) or (Kind.OTHER,)

    def as_display(self, where: str) -> Display:
        """`where` names the entry point. Raises BadInput if the pane was made for another version."""
        if self.seam != SEAM:
            raise BadInput(f"{where} was made for version {self.seam} of the plug-in API, and this is version {SEAM}")
        is_plain = self.widget is usual.TablePane and self.frame is usual.table_frame
        picture = self.tile if is_plain else _PanePicture(self)
        return Display(self.name, picture, self.help, self.messages, self.inspect, self.deeds, self.outcome, self.view)

    def _display(self) -> Display:
        return Display(self.name, messages=self.messages)

    def kind(self, message: Record) -> Kind:
        """See `Display.kind`."""
        return self._display().kind(message)

    def words(self, message: Record) -> str:
        """See `Display.words`."""
        return self._display().words(message)

    def is_quiet(self, message: Record) -> bool:
        """See `Display.is_quiet`."""
        return self._display().is_quiet(message)


class _Aim(Aim, frozen=True):
    """With the fields that only the older screen set."""

    tabs: bool = False
    filter: str = ""
    overview: bool = False
    resting: tuple[str, ...] = ()
    title: str = ""
    paused: bool = False
    pace: str = ""
    speed: float = 1.0
    real_speed: float = 0.0
    end: int = 0
    routine: bool = False


class _Moment(Moment):
    """As `Pane.frame` and `Pane.faces` expect it."""

    flash = FLASH
    before = None

    def __init__(self, moment: Moment, service: str) -> None:
        views = dict.fromkeys(moment.logs, lambda _, node, service: moment.view(node, service))
        super().__init__(moment.world, _Aim(**asdict(moment.aim) | {"service": service}), moment.logs, views)


class _PanePicture:
    """A `Display.picture`."""

    def __init__(self, pane: Pane) -> None:
        self._pane = pane

    def __call__(self, canvas: Canvas, scene: Scene) -> None:
        has_tile = self._pane.tile is not Display("").picture
        if canvas.width >= BOTH:
            left = min(canvas.width * 2 // 5, canvas.width - NARROWEST - 6)
            self._pane.tile(canvas.part(0, 0, left, canvas.height), scene)
            self._draw_widget(canvas.part(left + 1, 0, canvas.width, canvas.height), scene)
        elif has_tile or canvas.width < NARROWEST:
            self._pane.tile(canvas, scene)
        else:
            self._draw_widget(canvas, scene)

    def _draw_widget(self, canvas: Canvas, scene: Scene) -> None:
        """The tile has a border already, so of the pane's own only the words are kept."""
        look = canvas.look
        size = Size(canvas.width + 2, canvas.height)
        widget: CellWidget = scene.cached(
            "widget", look.glyphs, lambda: self._pane.widget(look.glyphs, self._pane.name)
        )
        frame = widget.frame = self._frame(scene)
        page = widget.paint(frame, size, look)
        color_names(page, scene.moment.servers, look)
        if page.chars[0][0] == look.glyphs.panel.upper_left:
            for y, line in ((0, look.glyphs.panel.top), (-1, look.glyphs.panel.bottom)):
                page.chars[y] = [" " if char == line else char for char in page.chars[y]]
        drawn = Canvas(page, look, canvas.machines)
        for sign, style, meaning in found_in(list(page.rows()), widget.signs(frame, look.glyphs)):
            drawn.explain(sign, style, meaning)
        if isinstance(widget, ServicePane) and type(widget).draw is not ServicePane.draw:
            for spot in widget.draw(frame, size, look)[1]:
                drawn.target(spot.x, spot.y, spot.width, "item" if spot.key else "node", spot.key or spot.node)
            if (made := widget.made(frame)) is not None:
                canvas.marks.items[:] = widget.items(made)[0]
        canvas.copy(drawn, 1, 0)

    def _frame(self, scene: Scene) -> Frame:
        pane = self._pane
        world = scene.world
        name = scene.spec.name
        moment = _Moment(scene.moment, name)
        made = scene.recent(self._take)
        face: ServiceFace = replace(pane.summary(name, made), kinds=pane.kinds, notation=pane.notation)
        servers = pane.faces(moment, made)
        blocked = world.network.blocked
        return Frame(
            now=world.now,
            seed=str(world.seed),
            service=name,
            services=(face,),
            messages=world.messages,
            flash=FLASH,
            nodes=tuple(servers.get(node) or _plain(moment, node) for node in world.names),
            links=tuple(LinkFace(a, b, blocked(a, b), blocked(b, a)) for a, b in combinations(moment.servers, 2)),
            packets=tuple(
                PacketFace(flight.kind, flight.source, flight.target, flight.progress) for flight in scene.flights()
            ),
            selected=moment.aim.selected,
            selected_link=moment.aim.selected_link,
            panes={name: made},
        )

    def _take(self, moment: Moment, spec: ServiceSpec) -> object:
        return self._pane.frame(_Moment(moment, spec.name), spec)


def _plain(moment: Moment, name: str) -> NodeFace:
    node = moment.world.node(name)
    is_client = name in moment.aim.clients
    role = Role.DOWN if not node.up else Role.CLIENT if is_client else Role.OTHER
    return NodeFace(name, role, client=is_client, frozen=node.paused)
