"""The data from which the dashboard is drawn, and a few drawing helpers that its panes share.

A `Picture` is one moment of a run, together with a `Viewpoint`: what the user has selected, zoomed into or scrolled to.
`tui.dashboard.board` takes one for each frame, and passes it to the function that draws each pane.

Terms used throughout the dashboard:

- A *tile* is the pane that shows one service.
- The *story* is the running narration of what happens.
- A service's *outcome* summarizes how it is doing now, and its *harm* is data that was lost or returned incorrectly.
- The *table of costs* shows the impact of each action (a row) on each service (a column).
- A *part* is any pane of the layout, such as a tile, the story or the charts.
- The *monitor* observes the run and produces the story, the outcomes and the totals.
- A scenario's *conclusion* is the result of the checks that run at its end.

Controllers change a `Viewpoint` in place. A picture refers to it and to the run without copying either.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from msgspec import Struct, field
from msgspec.structs import replace

from algorithms.machine import Record, counted
from playground.cluster import Session, Topology, topology_of
from playground.config import nodes_in, zone_names
from playground.debugger.time_travel import progress_of
from playground.health import Detail, Health, Line, Offer, Status
from playground.narration import Outcome, Sign, Totals
from playground.system_api import Followed, Tone, WithClients
from tui.capture.log_excerpt import LogExcerpt
from tui.capture.tree import Path, Row
from tui.dashboard.client_state import ClientPanel
from tui.dashboard.layout import TILE
from tui.drawing.canvas import Canvas, Machine
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene
from tui.input.actions import idle_clients

if TYPE_CHECKING:
    from rich.text import Text

    from playground.debugger import Replicas
    from playground.debugger.sequence import Conversation
    from playground.debugger.why import Diagram
    from playground.live_report import Conclusion
    from tui.dashboard.cost_rows import CostRow
    from tui.live.live import LiveRun


class EventPlace(Struct):
    """The lines in the event log pane, with the user's scroll position and selection."""

    shown: LogExcerpt = field(default_factory=LogExcerpt)
    back: int = 0
    """The scroll position, as the number of lines that are newer than the last visible one."""
    picked: int = 0
    """The number of the selected line, or 0 if none is selected."""

    @property
    def is_following(self) -> bool:
        """Whether the pane scrolls to show new lines."""
        return not (self.back or self.picked)


class NodePlace(Struct):
    """The rows of the node inspector as last drawn, with the user's cursor and scroll position."""

    rows: list[Row] = field(default_factory=list)
    opened: dict[Path, bool] = field(default_factory=dict)
    """Whether the entry at each path of the tree is expanded."""
    cursor: int = 0
    first: int = 0
    """The index of the first visible row."""
    before: Record | None = None
    """The state machine's view of itself before it handled its last event, if that is known."""

    @property
    def row(self) -> Row | None:
        """The row under the cursor, or None if there are no rows."""
        return self.rows[self.cursor] if self.rows else None

    def select(self, at: int) -> None:
        """Move the cursor to the row with index `at`, or to the nearest row that exists."""
        self.cursor = max(0, min(len(self.rows) - 1, at))

    def show(self, rows: list[Row]) -> None:
        """Replace the rows. The cursor stays on its entry or, if that is gone, moves to the closest ancestor."""
        cursor_path = self.row.path if self.row else ()
        self.rows = rows

        def depth_then_distance(index: int) -> tuple[int, int]:
            return -len(rows[index].path), abs(index - self.cursor)

        # These rows are the cursor's entry and its ancestors. Prefer the deepest, and then the nearest.
        on_path = [index for index, row in enumerate(rows) if row.path == cursor_path[: len(row.path)]]
        self.select(min(on_path, key=depth_then_distance, default=self.cursor))


class Spotlight(NamedTuple):
    """The part of the dashboard that the tour or a lesson is describing."""

    service: str = ""
    thing: tuple[str, str] | None = None
    """An element within the service's tile, as the kind and the value of its `Target`."""


class Cell(NamedTuple):
    """A cell in the table of costs."""

    time: range
    """The interval from the row's action to the next action (microseconds)."""
    service: str


class Staging(NamedTuple):
    """What a lesson adds to the viewpoint. The diagram is then shown on its own, below a plain header."""

    title: str
    progress: str
    """The reader's position in the lesson, such as "3 of 12"."""
    share: float
    """The fraction of the lesson that the reader has completed."""
    has_clock: bool
    """Whether the header shows the time and the pace, in place of the progress bar."""
    has_events: bool
    has_outcome: bool
    """Whether to reserve the rows for the outcome even while a question hides it, so that the diagram does not move."""
    names: tuple[str, ...]
    """The machines, keys and partitions that the caption names."""
    messages: tuple[str, ...]
    """The message types that the caption may name."""
    case: tuple[tuple[str, ...], ...]
    """The rows of a table, headings first, that replaces the selected service's tile."""
    conversation: Conversation | None = None
    """A sequence diagram that replaces the selected service's tile."""
    labels: tuple[tuple[str, str], ...] = ()
    """The diagram's English labels, each paired with its translation."""


class Viewpoint(Struct):
    """The state of the dashboard that is not part of the run: selection, zoom, scroll positions and texts.

    An empty string means that nothing is selected or shown. The names of parts, as in `zoom`, and the values of
    `telling` are constants in `tui.dashboard.layout`.
    """

    tiles: tuple[str, ...]
    """The services that have a tile."""
    node: str = ""
    """The selected node."""
    service: str = ""
    """The selected service."""
    chosen: Mapping[str, str] = field(default_factory=dict)
    """The selected item of each service, such as a key."""
    everything: bool = False
    """Whether to show internal state, and the messages and events of other services."""
    focus: str = ""
    """The part that the arrow keys act on: `tiles`, `costs`, `story`, `time`, `node`, `events`, `charts` or `tutor`."""
    zoom: str = ""
    """What is enlarged in place of the tiles: `tile` for the selected service, the name of a part, or empty."""
    is_full: bool = False
    """Whether the enlarged part also takes the space of the pane."""
    is_upright: bool = False
    """Whether the screen is so narrow, as on a phone, that it shows one tile at a time."""
    is_lesson: bool = False
    """Whether this is a lesson, whose tiles keep their details however small they are."""
    is_presenting: bool = False
    """Whether time stops at each result."""
    link: tuple[str, str] | None = None
    """The two ends of the selected link."""
    events: EventPlace = field(default_factory=EventPlace)
    inspector: NodePlace = field(default_factory=NodePlace)
    """The state of the pane that shows the selected node's internal state as a tree."""
    scrolled: int = 0
    """Rows by which the charts or a cell's report are scrolled."""
    diagram: Diagram | None = None
    """The space-time diagram of a lesson's page."""
    line: Line | None = None
    """The selected sentence of the story."""
    title: str = ""
    """The heading of the run, such as a scenario's title. If it is empty, the header shows the program's name."""
    description: str = ""
    """The scenario's description, with an empty line between paragraphs."""
    tabs: tuple[str, ...] = ()
    """The tabs of the pane below the tiles."""
    telling: str = ""
    """The tab that is open."""
    chosen_tab: str = ""
    """The tab that the user has chosen. The focus, the client panel and the `occasion` outrank it."""
    occasion: str = ""
    """`request` while a request is followed, `opening` at a scenario's start, and `result` at its end."""
    has_left_occasion: bool = False
    """Whether the user has chosen another tab since the `occasion` started."""
    tour: tuple[str, str] | None = None
    """The text of the tour's step and the keys that it suggests; None without a tour."""
    covered_rows: int = 0
    """The rows that the console or the filter has taken from the bottom of the board."""
    message: str = ""
    """The response to the latest key press."""
    is_refusal: bool = False
    """Whether `message` is a warning or an error."""
    pace: str = ""
    """How fast virtual time passes, as text for the header."""
    keys: Mapping[str, str] = field(default_factory=dict)
    """The names of the keys, by action."""
    spotlight: Spotlight = Spotlight()
    modulo: tuple[int, ...] = ()
    """The numbers of nodes for which a lesson sketches hash mod n, in place of the selected service's tile."""
    replicas: Replicas | None = None
    """A lesson's diagram of the replicas of one key, which replaces the system's own diagram."""
    hidden: frozenset[Detail] = frozenset()
    """The details that a lesson's page or the lecture screen omits."""
    hides_plans: bool = False
    """Whether to omit the planned steps of a followed request, because they would answer a lesson's question."""
    staging: Staging | None = None
    """What the current page of a lesson adds. It is None whenever the ordinary dashboard is shown."""
    rows_read: int = 0
    """Rows by which a scenario's description or result is scrolled."""
    actions: int = 0
    """The number of actions for which the table of costs needs a row."""
    actions_back: int = 0
    """The scroll position of the table of costs, as the number of actions that are newer than the last visible one."""
    is_page_up_taken: bool = False
    """Whether the user has assigned Page Up to an action, as for a presenter's remote. It then selects no cell."""
    cell_report: Sequence[Text] = ()
    """The details of the selected cell or request, which are shown above the pane while that has the focus."""
    clicked_cell: tuple[int, str] | None = None
    """The cell that the user has selected since their last command, as the instant of its action and its service."""
    is_tile_chosen: bool = False
    """Whether the user has selected `service`, which is otherwise only the default."""
    client_panel: ClientPanel = field(default_factory=ClientPanel)

    @property
    def watched(self) -> tuple[str, ...]:
        """The services that the story covers: the enlarged one, or else all that have a tile."""
        return (self.service,) if self.zoom == TILE else self.tiles

    @property
    def is_lecture(self) -> bool:
        """Whether this is the lecture screen: presentation mode, with one tile on the whole screen above a caption."""
        return self.is_presenting and self.zoom == TILE and self.is_full and self.tour is None

    @property
    def cost_table_services(self) -> tuple[str, ...]:
        """The services whose tiles are visible, and which therefore have a column in the table of costs."""
        if self.shows_several or not self.service:
            return self.tiles
        return (self.service,)

    @property
    def shows_impact(self) -> bool:
        """Whether the impact of actions is shown. A lesson hides it while it would answer a question."""
        return not self.hidden & {"status", "captions"}

    @property
    def shows_several(self) -> bool:
        """Whether several tiles are visible at once."""
        return len(self.tiles) > 1 and not (self.zoom or self.is_upright)

    def is_aside(self, service: str) -> bool:
        """Return whether the spotlight is on a visible tile other than this service's."""
        return self.shows_several and self.spotlight.service in self.tiles and service != self.spotlight.service


class Picture(Struct, frozen=True):
    """One moment of a run, with the user's viewpoint on it. It is valid only until the run advances."""

    run: LiveRun
    view: Viewpoint
    machines: Mapping[str, Machine]
    """The servers, and the clients that are not idle, by name."""
    topology: Topology
    scene: Callable[[str], Scene]
    """Returns the data from which a service's tile is drawn."""
    age: Callable[[int], float]
    """Returns the real seconds since the screen showed a given instant."""
    costs: Callable[[], list[CostRow]] = list
    """Returns the rows of the table of costs, oldest first."""
    followed: Followed | None = None
    """The request or reaction that the user is following step by step, if any."""
    progress: tuple[int, ...] = ()
    """Counters that change whenever the world does, as they were when the picture was taken. See `is_outdated`."""
    outcomes: dict[str, Outcome] = field(default_factory=dict)
    """The cache of `outcome`, by service."""

    @property
    def is_outdated(self) -> bool:
        """Whether the run has advanced since. Scenes read the current world, so they may then contradict `machines`."""
        return self.progress != progress_of(self.run.session)

    @property
    def conclusion(self) -> Conclusion | None:
        """The scenario's result. None before the scenario's end, or if there is no scenario."""
        run = self.run
        return run.finale.known_at(run.branches, run.now) if run.finale is not None else None

    def status(self, service: str) -> Status:
        """Return the service's status in its own terms. If that suggests a command, name the key for it instead."""
        status = self.run.monitor.services[service].told()
        sentence = self.offered(service, status.offer)
        return replace(status, sentence=sentence) if sentence else status

    def outcome(self, service: str) -> Outcome:
        """Return how the service is doing now, for the sign and the caption of its tile. The result is cached."""
        if service not in self.outcomes:
            live_outcome = self.run.readings.of(service).outcome
            self.outcomes[service] = self._with_concluded_harm(service, live_outcome)
        return self.outcomes[service]

    def _with_concluded_harm(self, service: str, outcome: Outcome) -> Outcome:
        """Add the harm that the scenario's final checks found, which the live checks may have missed."""
        conclusion = self.conclusion
        harm = conclusion.harm.get(service, "") if conclusion is not None else ""
        if not harm:
            return outcome

        # Once the run has continued past the scenario's end, a live alarm is more up to date.
        if not self.run.is_at_the_end and self.run.monitor.services[service].harm.alarm:
            return outcome
        return replace(outcome, harm=harm)

    def totals(self, service: str) -> Totals | None:
        """Return the service's failed requests, stale reads and lost writes so far, or None if it had no requests.

        At the end of a scenario the numbers come from its result, so that they match the result shown below them.
        """
        live_totals = self.run.monitor.services[service].totals()
        if live_totals is None or self.conclusion is None or not self.run.is_at_the_end:
            return live_totals

        metrics = self.conclusion.result.figures.get(service)
        if not metrics:
            return live_totals
        return Totals(metrics.failed, metrics.stale_reads, metrics.lost_writes, metrics.never_read or None)

    def selected_cell(self) -> Cell | None:
        """Return the selected cell in the table of costs, or None if the table is empty.

        This is the cell that the user clicked, or else one in the latest row. There, the column is the selected service
        if the user, a lesson or the tour chose it, and otherwise the worst affected service.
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

        latest_row = rows[-1]
        if view.is_tile_chosen or view.is_lesson or view.spotlight.service:
            return Cell(latest_row.time, view.service)
        return Cell(latest_row.time, latest_row.worst(view.service))

    def offered(self, service: str, offer: Offer | None) -> str:
        """Return the sentence of an offer (an action that the service suggests), with the user's key filled in.

        Returns "" if there is no offer, or if no key performs it for this service, as on an exported page. The
        offer's sentence has the placeholder `{press}` for the instruction.
        """
        view = self.view
        if offer is None or offer.action not in view.keys:
            return ""
        supporting = [name for name, display in self.run.log.displays.items() if offer.action in display.actions]
        if supporting and service not in supporting:
            return ""

        # The key acts on the selected service if that supports the action, and otherwise on the first one that does.
        if view.service in supporting:
            key_target = view.service
        elif supporting:
            key_target = supporting[0]
        else:
            key_target = service

        location = "" if key_target == service else f" in {self.display_name(service)}"
        key = view.keys[offer.action]
        return offer.sentence.replace("{press}", f"select it{location} and press {key}")

    @property
    def servers(self) -> tuple[str, ...]:
        """The names of the servers, which unlike clients have a colour of their own."""
        return tuple(name for name, machine in self.machines.items() if machine.hue is not None)

    @property
    def shown(self) -> tuple[str, ...]:
        """The services on the screen, which are those with a tile."""
        return self.view.tiles

    def display_name(self, service: str) -> str:
        """Return the service's name for use in a heading, without a leading "the"."""
        return self.run.monitor.title(service).removeprefix("the ")

    def heading(self, service: str) -> tuple[str, str]:
        """Return the title of a service's tile, and a note that names the real system that it is modelled on.

        A service that the user has named keeps that name as its title, and its note is empty.
        """
        monitor = self.run.monitor.services[service]
        timeline = monitor.timeline
        heading = timeline.kind.heading_with(timeline.spec.settings)
        has_custom_name = service != monitor.system.name
        if heading is None or has_custom_name:
            return self.display_name(service), ""
        return heading.title, f"like {heading.model}"


def machines_of(session: Session) -> dict[str, Machine]:
    """Return the machines to show, by name: the servers with their colour numbers, then the non-idle clients."""
    world = session.world
    clients = session.spec.clients
    idle = idle_clients(session)
    servers = [name for name in world.names if name not in clients]
    active_clients = [name for name in clients if name not in idle]
    hues = {name: hue for hue, name in enumerate(servers)}

    machines = {}
    for name in servers + active_clients:
        node = world.node(name)
        machines[name] = Machine(name, hue=hues.get(name), up=node.up, paused=node.paused)
    return machines


def topology_on_screen(session: Session, machines: Mapping[str, Machine]) -> Topology:
    """Return the network topology of `machines`, ordered so that the servers of each zone are adjacent."""
    servers = tuple(name for name, machine in machines.items() if machine.hue is not None)
    zones = zone_names(session.spec)
    if zones:
        by_zone: list[str] = []
        for zone in zones:
            by_zone += nodes_in(session.spec, zone, servers)
        servers = tuple(dict.fromkeys((*by_zone, *servers)))  # Servers without a zone come last.

    clients = tuple(name for name in machines if name not in servers)
    return topology_of(session.world, servers, clients, session.spec.nodes)


def gateways_of(session: Session, service: str) -> list[WithClients]:
    """Return the state machines through which real clients connect to the service."""
    machines: list[object] = [session.world.machine(node, service) for node in session.spec.gateways]
    return [machine for machine in machines if isinstance(machine, WithClients)]


# ------------------------------------------------------------ drawing helpers

_SELECTED_TINT = 0.9
"""How far the selected pane's border is blended from the usual line colour towards its own, from 0 to 1."""
_COLORED_TINT = 0.55
"""The same for any other pane that has a colour."""
_BORDER_COLUMNS = 4
"""The columns that a border takes from a row: the line and one space at each end."""


def health_color(canvas: Canvas, health: Health) -> str:
    """Return the colour for a health level: green, amber or red."""
    colors = canvas.colors
    return {Health.OK: colors.mint, Health.DEGRADED: colors.gold, Health.DOWN: colors.vermilion}[health]


def tone_color(canvas: Canvas, tone: Tone) -> str:
    """Return the colour for the tone of a step, a metric or a note."""
    colors = canvas.colors
    return {"plain": colors.text, "waiting": colors.gold, "good": colors.mint, "bad": colors.vermilion}[tone]


MEANINGS = {
    "✓": "the system is serving clients and has finished reacting to any faults",
    "…": "the system is still reacting to a change",
    "!": "the system is degraded, or some clients are waiting",
    "✕": "the system is unavailable, has lost data or has returned incorrect data",
}
"""The legend's text for each sign that an outcome can have."""


def outcome_badge(canvas: Canvas, picture: Picture, service: str) -> tuple[str, str]:
    """Add a service's outcome to the legend, unless status is hidden, and return the sign and its colour."""
    outcome = picture.outcome(service)
    if "status" in picture.view.hidden:
        return outcome.sign.value, _outcome_color(canvas, outcome)
    return badge_of(canvas, outcome)


def badge_of(canvas: Canvas, outcome: Outcome) -> tuple[str, str]:
    """Add an outcome to the legend, and return its sign and the sign's colour."""
    sign = outcome.sign.value
    color = _outcome_color(canvas, outcome)
    canvas.explain(sign, color, MEANINGS[sign])
    return sign, color


def _outcome_color(canvas: Canvas, outcome: Outcome) -> str:
    colors = canvas.colors
    if outcome.sign is Sign.AT_WORK:
        return colors.gold if outcome.is_unwell else colors.sky
    return {Sign.WELL: colors.mint, Sign.TROUBLE: colors.gold, Sign.FAILURE: colors.vermilion}[outcome.sign]


def draw_box(canvas: Canvas, title: str, color: str = "", is_selected: bool = False) -> int:
    """Draw a border around the canvas, tinted with `color`, and return the column after its title."""
    colors = canvas.colors
    glyphs = canvas.look.glyphs
    if is_selected:
        tint = _SELECTED_TINT
    elif color:
        tint = _COLORED_TINT
    else:
        tint = 0.0
    line_color = mix(colors.line, color or colors.dim, tint)
    is_unicode = glyphs.braille  # Only the Unicode set of glyphs has Braille dots.
    border = glyphs.selected if is_selected and is_unicode else glyphs.panel
    canvas.page.box(canvas.left, canvas.top, canvas.width, canvas.height, border, ink(line_color, canvas.ground))

    if not title:
        return 1
    clipped_title = clip(title, canvas.width - _BORDER_COLUMNS)
    return canvas.text(1, 0, f" {clipped_title} ", colors.bright, bold=True)


def draw_hint(canvas: Canvas, y: int, *hints: str, after: int = 12, color: str = "") -> None:
    """Draw as many of the hints as fit at the right end of the border in row `y`.

    `after` is the column at which the border's title ends. Hints that do not fit are dropped from the end. Clicking a
    hint of the form `key: text` presses that key, or the last one if it names several.
    """
    available = canvas.width - after - _BORDER_COLUMNS
    visible_hints = list(hints)
    while visible_hints and len("  ".join(visible_hints)) > available:
        visible_hints.pop()
    if not visible_hints:
        return

    text = "  ".join(visible_hints)
    x = canvas.part(0, y, canvas.width - 2, 1).right(0, f" {text} ", color)
    for hint in visible_hints:
        width = len(hint) + 2
        keys, separator, _ = hint.partition(": ")
        if separator:
            last_key = keys.split()[-1]
            canvas.target(x, y, width, kind="key", value=last_key)
        x += width


def draw_scrolled(canvas: Canvas, whole: Canvas, rows: int, view: Viewpoint, part: str) -> None:
    """Copy the visible portion of `whole` into the area inside the canvas's border, and clamp `view.scrolled`.

    The content of `whole` is `rows` high. Scrolling and clamping apply only while the pane named `part` has the focus.
    """
    visible_rows = canvas.height - 2
    first_row = 0
    if view.focus == part:
        view.scrolled = max(0, min(view.scrolled, rows - visible_rows))
        first_row = view.scrolled
    canvas.part(2, 1, canvas.width - _BORDER_COLUMNS, visible_rows).copy(whole, 0, first_row)

    if rows > visible_rows:
        rows_below = rows - visible_rows - first_row
        hint = counted(rows_below, "more row") if rows_below else "scroll"
        draw_hint(canvas, canvas.height - 1, f"PgUp, PgDn: {hint}")
