"""What the parts of the dashboard are drawn from: one moment of a run, and what the user looks at."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, NamedTuple

from msgspec import Struct, field
from msgspec.structs import replace

from algorithms.machine import Record, counted
from playground.debug.travel.keyframes import progress_of
from playground.runs.commands.topology import Topology, topology_of
from playground.runs.narration.story.outcome import Outcome, Sign, Totals
from playground.session.plugin.adapter import WithClients
from playground.session.plugin.followed import Followed, Tone
from playground.session.session import Session
from playground.session.zones import nodes_in, zone_names
from playground.status.details import Detail
from playground.status.values import Health, Line, Offer, Status
from tui.capture.log_excerpt import LogExcerpt
from tui.capture.tree import Path, Row
from tui.dashboard.layout import TILE
from tui.drawing.canvas import Canvas, Machine
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene
from tui.input.actions import idle_clients

if TYPE_CHECKING:
    from playground.debug.causes.diagram import Diagram
    from playground.debug.replicas import Replicas
    from playground.debug.sequence.conversation import Conversation
    from playground.runs.reports.on_screen.conclusion import Conclusion
    from tui.dashboard.cost_rows import CostRow
    from tui.live.live import LiveRun


class EventPlace(Struct):
    """The lines of the event log, and the user's place in them."""

    shown: LogExcerpt = field(default_factory=LogExcerpt)
    back: int = 0
    """So many lines are newer than the last one in sight."""
    picked: int = 0
    """The number of the selected line."""

    @property
    def is_following(self) -> bool:
        """Whether new lines come into sight."""
        return not (self.back or self.picked)


class NodePlace(Struct):
    """The rows of the inspector as last drawn, and the user's place in them."""

    rows: list[Row] = field(default_factory=list)
    opened: dict[Path, bool] = field(default_factory=dict)
    cursor: int = 0
    first: int = 0
    """The first row in sight."""
    before: Record | None = None
    """The machine's view before its last turn, if that is known."""

    @property
    def row(self) -> Row | None:
        """The row with the cursor."""
        return self.rows[self.cursor] if self.rows else None

    def select(self, at: int) -> None:
        """Put the cursor on this row, or on the nearest one."""
        self.cursor = max(0, min(len(self.rows) - 1, at))

    def show(self, rows: list[Row]) -> None:
        """The cursor stays on its entry, or goes to what contained it."""
        path = self.row.path if self.row else ()
        self.rows = rows
        same = [at for at, row in enumerate(rows) if row.path == path[: len(row.path)]]
        self.select(min(same, key=lambda at: (-len(rows[at].path), abs(at - self.cursor)), default=self.cursor))


class Spotlight(NamedTuple):
    """What the tour or a lesson speaks of: a service, and in its picture the kind and the value of a `Target`."""

    service: str = ""
    thing: tuple[str, str] | None = None


class Cell(NamedTuple):
    """A cell of the table of costs: the time from its action to the next (us), and its service."""

    time: range
    service: str


class Staging(NamedTuple):
    """What a lesson's scene adds to the viewpoint. The picture then stands alone, below a plain header."""

    title: str
    progress: str
    share: float
    """How much of the lesson is behind the reader."""
    has_clock: bool
    has_events: bool
    has_outcome: bool
    """Whether the rows for the outcome are kept even while a question hides it, so that the picture stands still."""
    names: tuple[str, ...]
    """The machines, keys and partitions that the caption names."""
    messages: tuple[str, ...]
    """The types of messages that it may name."""
    case: tuple[tuple[str, ...], ...]
    """A table, headings first, in place of the selected service's tile."""
    conversation: Conversation | None = None
    """A sequence diagram in that place."""
    labels: tuple[tuple[str, str], ...] = ()
    """The picture's English labels, each with its translation."""


class Viewpoint(Struct):
    """What the user has selected, and the texts that the run does not have."""

    tiles: tuple[str, ...]
    """The services that are shown."""
    node: str = ""
    service: str = ""
    chosen: Mapping[str, str] = field(default_factory=dict)
    """By service: the selected item, such as a key."""
    everything: bool = False
    focus: str = ""
    """The part that the arrow keys act on: `tiles`, `story`, `time`, `node`, `events` or `charts`."""
    zoom: str = ""
    """What takes the place of the tiles: `tile` for that of `service`, or the name of a part; empty for nothing."""
    is_full: bool = False
    """Whether the story has made room for it, too."""
    is_upright: bool = False
    """Whether the screen is so narrow, as a phone's, that it shows one of the tiles at a time."""
    is_lesson: bool = False
    """A lesson keeps the details that it teaches, however small its tiles are."""
    link: tuple[str, str] | None = None
    events: EventPlace = field(default_factory=EventPlace)
    inspector: NodePlace = field(default_factory=NodePlace)
    scrolled: int = 0
    """Rows by which the charts are scrolled."""
    diagram: Diagram | None = None
    line: Line | None = None
    """The selected sentence of the story."""
    title: str = ""
    description: str = ""
    """A scenario's, with an empty line between its paragraphs."""
    telling: str = ""
    """What takes the place of the story: `request`, `opening` or `result`; empty for nothing."""
    telling_rows: int = 0
    message: str = ""
    """The answer to the latest key."""
    is_refusal: bool = False
    pace: str = ""
    keys: Mapping[str, str] = field(default_factory=dict)
    """The names of the keys, by action."""
    spotlight: Spotlight = Spotlight()
    modulo: tuple[int, ...] = ()
    """The numbers of nodes for which a lesson sketches hash mod n, in place of the selected service's tile."""
    replicas: Replicas | None = None
    """A lesson's picture of one key, in place of a store's own picture."""
    hidden: frozenset[Detail] = frozenset()
    """What a lesson's page leaves out."""
    hides_plans: bool = False
    """Whether the planned steps of a followed request are left out, because they would answer a lesson's question."""
    staging: Staging | None = None
    rows_read: int = 0
    """Rows by which a scenario's description or result is scrolled."""
    actions: int = 0
    """For how many actions the table of costs wants a row."""
    clicked_cell: tuple[int, str] | None = None
    """The instant of the action, and the service, of the cell that the user has clicked since the last command."""
    is_tile_chosen: bool = False
    """Whether the user has selected `service`, which is otherwise only the default."""

    @property
    def watched(self) -> tuple[str, ...]:
        """The services that the story tells of: the enlarged one, or else all that have a tile."""
        return (self.service,) if self.zoom == TILE else self.tiles

    @property
    def costed(self) -> tuple[str, ...]:
        """The services that have a column in the table of costs: those whose tiles are in sight."""
        return self.tiles if self.shows_several or not self.service else (self.service,)

    @property
    def shows_several(self) -> bool:
        """Whether tiles stand side by side."""
        return len(self.tiles) > 1 and not (self.zoom or self.is_upright)

    def is_aside(self, service: str) -> bool:
        """Whether the tour or a lesson speaks of a tile beside this one."""
        return self.shows_several and self.spotlight.service in self.tiles and service != self.spotlight.service


class Picture(Struct, frozen=True):
    """A run and the user's viewpoint on it. Valid until the run goes on."""

    run: LiveRun
    view: Viewpoint
    machines: Mapping[str, Machine]
    """The servers, and the clients that have something to do."""
    topology: Topology
    scene: Callable[[str], Scene]
    """Returns the scene of a service."""
    age: Callable[[int], float]
    """Seconds since the screen showed an instant."""
    costs: Callable[[], list[CostRow]] = list
    """Returns the latest rows of the table of costs, oldest first."""
    followed: Followed | None = None
    progress: tuple[int, ...] = ()
    """The run's `progress_of` when the picture was taken."""
    outcomes: dict[str, Outcome] = field(default_factory=dict)
    """The outcomes that have been asked for."""

    @property
    def is_outdated(self) -> bool:
        """Whether the run has gone on. Scenes read the present world, which `machines` may then contradict."""
        return self.progress != progress_of(self.run.session)

    @property
    def conclusion(self) -> Conclusion | None:
        """What the scenario has come to, from its end on."""
        run = self.run
        return run.finale.known_at(run.branches, run.now) if run.finale is not None else None

    def status(self, service: str) -> Status:
        """How the service is doing, in its own terms. A sentence that names a command names the key instead."""
        status = self.run.monitor.services[service].told()
        offered = self.offered(service, status.offer)
        return replace(status, sentence=offered) if offered else status

    def outcome(self, service: str) -> Outcome:
        """How the service is doing now, for the sign and the line of its tile."""
        if service not in self.outcomes:
            self.outcomes[service] = self._with_result(service, self.run.readings.of(service).outcome)
        return self.outcomes[service]

    def _with_result(self, service: str, outcome: Outcome) -> Outcome:
        """The checks of a scenario's result may have found harm that no watcher sees."""
        found = self.conclusion.harm.get(service, "") if self.conclusion is not None else ""
        is_newer = not self.run.is_at_the_end and self.run.monitor.services[service].harm.alarm
        return replace(outcome, harm=found) if found and not is_newer else outcome

    def totals(self, service: str) -> Totals | None:
        """The harm of the whole run so far; None without requests. Above a result, it has the result's figures."""
        totals = self.run.monitor.services[service].totals()
        if totals is None or self.conclusion is None or not self.run.is_at_the_end:
            return totals
        figures = self.conclusion.result.figures.get(service)
        return Totals(figures.failed, figures.stale_reads, figures.lost_writes) if figures else totals

    def selected_cell(self) -> Cell | None:
        """The cell of the table that the user has clicked, or else the worst of the latest action; None without any.

        A tile that the user has chosen, or that the tour speaks of, decides the column.
        """
        view = self.view
        rows = self.costs()
        if not rows:
            return None
        if view.clicked_cell is not None:
            at, service = view.clicked_cell
            for row in rows:
                if row.time.start == at and service in row.cells:
                    return Cell(row.time, service)
        is_chosen = view.is_tile_chosen or view.is_lesson or bool(view.spotlight.service)
        return Cell(rows[-1].time, view.service if is_chosen else rows[-1].worst(view.service))

    def offered(self, service: str, offer: Offer | None) -> str:
        """The offer's sentence with the user's key; empty if no key does that here, as on an exported page."""
        if offer is None or offer.action not in self.view.keys:
            return ""
        able = [name for name, display in self.run.log.displays.items() if offer.action in display.actions]
        if able and service not in able:
            return ""
        key = self.view.keys[offer.action]
        acted_on = self.view.service if self.view.service in able else next(iter(able), service)
        where = "" if acted_on == service else f" in {self.called(service)}"
        return offer.sentence.replace("{press}", f"select it{where} and press {key}")

    @property
    def servers(self) -> tuple[str, ...]:
        """The machines that have a colour of their own."""
        return tuple(name for name, machine in self.machines.items() if machine.hue is not None)

    @property
    def shown(self) -> tuple[str, ...]:
        """The services that the screen speaks of: those with a tile, and in the charts all."""
        return tuple(self.run.log.services) if self.view.zoom == "charts" else self.view.tiles

    def called(self, service: str) -> str:
        """The service's name in a heading."""
        return self.run.monitor.title(service).removeprefix("the ")

    def heading(self, service: str) -> tuple[str, str]:
        """What a tile is, and which real system it is like. A name that the user gave a service stays as it is."""
        watched = self.run.monitor.services[service]
        heading = watched.timeline.kind.heading_with(watched.timeline.spec.settings)
        if heading is None or service != watched.system.name:
            return self.called(service), ""
        return heading.title, f"like {heading.model}"


def machines_of(session: Session) -> dict[str, Machine]:
    """The servers, each with the number of its colour, then the clients that have something to do."""
    world = session.world
    clients = session.spec.clients
    idle = idle_clients(session)
    hues = {name: hue for hue, name in enumerate(name for name in world.names if name not in clients)}
    names = (*hues, *(name for name in clients if name not in idle))
    return {name: Machine(name, hues.get(name), world.node(name).up, world.node(name).paused) for name in names}


def topology_on_screen(session: Session, machines: Mapping[str, Machine]) -> Topology:
    """Where the `machines_of` the session stand. The servers of a zone stand together."""
    servers = tuple(name for name, machine in machines.items() if machine.hue is not None)
    if zones := zone_names(session.spec):
        by_zone = (name for zone in zones for name in nodes_in(session.spec, zone, servers))
        servers = tuple(dict.fromkeys((*by_zone, *servers)))
    clients = tuple(name for name in machines if name not in servers)
    return topology_of(session.world, servers, clients, session.spec.nodes)


def gateways_of(session: Session, service: str) -> list[WithClients]:
    """The machines at which real clients of the service connect."""
    machines: list[object] = [session.world.machine(node, service) for node in session.spec.gateways]
    return [machine for machine in machines if isinstance(machine, WithClients)]


def health_color(canvas: Canvas, health: Health) -> str:
    """Green, amber or red."""
    colors = canvas.colors
    return {Health.OK: colors.mint, Health.DEGRADED: colors.gold, Health.DOWN: colors.vermilion}[health]


def tone_color(canvas: Canvas, tone: Tone) -> str:
    """The colour of a step, a figure or a note."""
    colors = canvas.colors
    return {"plain": colors.text, "waiting": colors.gold, "good": colors.mint, "bad": colors.vermilion}[tone]


MEANINGS = {
    "✓": "the system is serving clients and has finished reacting to any faults",
    "…": "the system is still reacting to a change",
    "!": "the system is degraded, or some clients are waiting",
    "✕": "the system is unavailable, has lost data or has returned incorrect data",
}


def outcome_badge(canvas: Canvas, picture: Picture, service: str) -> tuple[str, str]:
    """The sign and the colour of a service's outcome, which this enters in the legend."""
    outcome = picture.outcome(service)
    sign = outcome.sign.value
    color = _color_of(canvas, outcome)
    if "status" not in picture.view.hidden:
        canvas.explain(sign, color, MEANINGS[sign])
    return sign, color


def _color_of(canvas: Canvas, outcome: Outcome) -> str:
    colors = canvas.colors
    if outcome.sign is Sign.AT_WORK:
        return colors.gold if outcome.is_unwell else colors.sky
    return {Sign.WELL: colors.mint, Sign.TROUBLE: colors.gold, Sign.FAILURE: colors.vermilion}[outcome.sign]


def draw_box(canvas: Canvas, title: str, color: str = "", is_selected: bool = False) -> int:
    """Draw a border around the canvas, with a title. Returns the column after the title."""
    colors = canvas.colors
    glyphs = canvas.look.glyphs
    line = mix(colors.line, color or colors.dim, 0.9 if is_selected else 0.55 if color else 0.0)
    border = glyphs.selected if is_selected and glyphs.braille else glyphs.panel
    canvas.page.box(canvas.left, canvas.top, canvas.width, canvas.height, border, ink(line, canvas.ground))
    return canvas.text(1, 0, f" {clip(title, canvas.width - 4)} ", colors.bright, bold=True) if title else 1


def draw_hint(canvas: Canvas, y: int, *hints: str, after: int = 12, color: str = "") -> None:
    """Write as many of the hints as fit at the right end of a border, whose title ends at the column `after`.

    A click on one of the form `key: words` presses that key.
    """
    shown = list(hints)
    while shown and len("  ".join(shown)) > canvas.width - after - 4:
        shown.pop()
    if shown:
        x = canvas.part(0, y, canvas.width - 2, 1).right(0, f" {'  '.join(shown)} ", color)
        for hint in shown:
            if ": " in hint:
                canvas.target(x, y, len(hint) + 2, "key", hint.partition(": ")[0].split()[-1])
            x += len(hint) + 2


def draw_scrolled(canvas: Canvas, whole: Canvas, rows: int, view: Viewpoint, part: str) -> None:
    """Show as much of the first `rows` rows of `whole` as fits inside the canvas's border, from where the user is."""
    room = canvas.height - 2
    first = 0
    if view.focus == part:
        first = view.scrolled = max(0, min(view.scrolled, rows - room))
    canvas.part(2, 1, canvas.width - 4, room).copy(whole, 0, first)
    if rows > room:
        below = rows - room - first
        draw_hint(canvas, canvas.height - 1, f"PgUp, PgDn: {counted(below, 'more row') if below else 'scroll'}")
