"""Turns a live run into the painted parts of the dashboard.

Drawing a frame has two stages. `Board` first takes a `Picture`: the run's current state together with the user's
`Viewpoint` (selection, zoom and so on). `paint_part` then paints each part of the layout from that picture.

A part is either one of the fixed panes in `PAINTERS` or a *tile*, the pane that shows one service. A tile is drawn from
a `Scene`, which includes the service's messages in flight as `Flight` objects.

A picture holds functions that read the run when they are called, so paint it before the run advances. `view.staging`
is set only in a lesson, and describes what its page adds to the dashboard.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache, partial

from msgspec.structs import replace

from playground.checks import EXAMPLE_STAYS
from playground.cluster import Topology
from playground.debugger.time_travel import progress_of
from playground.system_api import Followed
from tui.dashboard import layout
from tui.dashboard.cell_report import draw_cell_report
from tui.dashboard.cost_rows import CostRows
from tui.dashboard.cost_table import draw_costs
from tui.dashboard.events import draw_events
from tui.dashboard.header import draw_header, draw_progress
from tui.dashboard.last_action import draw_last_action
from tui.dashboard.machines import BOXED_ROWS, draw_machines
from tui.dashboard.node import draw_node
from tui.dashboard.node_row import draw_node_row
from tui.dashboard.pane import draw_pane
from tui.dashboard.picture import Picture, Viewpoint, machines_of, topology_on_screen
from tui.dashboard.prompt import draw_prompt
from tui.dashboard.quotes import quoted
from tui.dashboard.short_names import ShortNames
from tui.dashboard.spotlight import draw_spotlight
from tui.dashboard.story import draw_log
from tui.dashboard.tabs import draw_tabs
from tui.dashboard.tile import draw_tile
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_values
from tui.drawing.style import Look
from tui.frame.moment import Aim, Moment
from tui.frame.scene import Flight, Memory, Scene
from tui.frame.screen_time import ScreenTime
from tui.live.live import LiveRun

LOST_MESSAGE_SECONDS = 0.6
"""Real seconds for which a lost message is shown: half of the time moving, and half where it was lost."""

READABLE = 6
"""The fewest frames for which a message must be in flight to get a label."""
MOST_WORDS = 40
"""The number of a service's messages, from the first, that can get a label."""

LONGEST_FRAME = 0.1
"""The most real seconds by which one frame advances animations, so that they do not jump after a stall."""


def _draw_diagram(canvas: Canvas, picture: Picture) -> None:
    """Draw the space-time diagram of a lesson's page, if it has one."""
    from tui.dashboard.space_time import Plot, draw_diagram  # Causal analysis is slow to import.

    if picture.view.diagram is not None:
        draw_diagram(canvas, Plot(picture.view.diagram, (canvas.width, canvas.height)))


def _draw_charts(canvas: Canvas, picture: Picture) -> None:
    from tui.dashboard.charts import draw_charts  # The first screen does not need the report.

    draw_charts(canvas, picture)


def _draw_first_line(canvas: Canvas, picture: Picture) -> None:
    """Draw the dashboard's header, or in a lesson the header with the lesson's progress."""
    if picture.view.staging is None:
        draw_header(canvas, picture)
    else:
        draw_progress(canvas, picture, picture.view.staging)


def _draw_nodes(canvas: Canvas, picture: Picture) -> None:
    """Draw the nodes in a box if the canvas has the rows for that."""
    if canvas.height >= BOXED_ROWS:
        draw_machines(canvas, picture)
    else:
        draw_node_row(canvas, picture)


PAINTERS: dict[str, Callable[[Canvas, Picture], None]] = {
    layout.HEADER: _draw_first_line,
    layout.MACHINES: _draw_nodes,
    layout.COSTS: draw_costs,
    layout.STORY: draw_log,
    layout.PANE: draw_pane,
    layout.LAST_ACTION: draw_last_action,
    layout.TABS: draw_tabs,
    layout.NODE: draw_node,
    layout.CHARTS: _draw_charts,
    layout.EVENTS: draw_events,
    layout.DIAGRAM: _draw_diagram,
    layout.CELL_REPORT: draw_cell_report,
    layout.PROMPT: draw_prompt,
}
"""The function that draws each part other than a tile, by the part's name in the layout."""


class Board:
    """The source of a screen's pictures. It keeps the state of animations from one picture to the next.

    Taking a picture advances that state, so take one per frame and paint every part from it. The state is reset when
    a picture is taken of another run, as happens after time travel.
    """

    def __init__(self) -> None:
        self._time = ScreenTime()
        """The clock of the animations, which also records when the screen showed each virtual instant."""
        self._memories: dict[str, Memory] = {}
        """What each service's tile keeps between pictures."""
        self._run: LiveRun | None = None
        """The run of the last picture."""
        self._costs: CostRows
        """The rows of the impact table. The first picture of each run sets this."""
        self._last_frame_at = 0.0

    def take_live_picture(self, run: LiveRun, view: Viewpoint, clock: float) -> Picture:
        """Advance the animations to the real time `clock` (seconds), and take the next picture for a live screen.

        The picture is a still while time is stopped.
        """
        seconds = min(LONGEST_FRAME, clock - self._last_frame_at)
        self._last_frame_at = clock
        return self.take(run, view, seconds=None if run.is_time_stopped else seconds)

    def take(self, run: LiveRun, view: Viewpoint, seconds: float | None = None) -> Picture:
        """Advance the animations, and take a picture of the run's current state.

        `seconds` is the real time by which animations advance. With None, the picture is a still, in which every
        animation has finished.
        """
        self._advance_animations(run, seconds)

        moment = _moment_of(run, view)
        machines = machines_of(run.session)
        topology = topology_on_screen(run.session, machines)
        followed = _followed_in(run, view)

        return Picture(
            run=run,
            view=view,
            machines=machines,
            topology=topology,
            scene=partial(self._build_scene, run, view, moment, topology, followed),
            age=self._time.age,
            costs=lambda: self._costs.of(view.cost_table_services),
            followed=followed,
            progress=progress_of(run.session),
        )

    def _advance_animations(self, run: LiveRun, seconds: float | None) -> None:
        """Advance the animations by `seconds`, or restart them if the run has been replaced since the last picture."""
        if run is not self._run:
            self._run = run
            self._memories = {}
            self._time = ScreenTime()
            self._costs = CostRows(run, self._time)
        self._time.advance(run.session.world.now, seconds)
        if self._time.is_still:
            run.readings.forget()  # A still stays on the screen, so it must not show cached health readings.

    def _build_scene(
        self, run: LiveRun, view: Viewpoint, moment: Moment, topology: Topology, followed: Followed | None, service: str
    ) -> Scene:
        """Collect what the tile of one service draws. A picture calls this only for the services that it shows."""
        if service not in self._memories:
            self._memories[service] = Memory()

        # `flights` is a function, so that the messages are listed only if the tile draws them.
        list_flights = self._all_flights if view.everything and view.zoom else self._service_flights
        flights = partial(list_flights, run, service)
        if view.staging is not None:  # A lesson adds the content of the messages that its text mentions.
            flights = partial(quoted, flights, view, view.staging, run, service)

        if followed is not None and followed.service != service:
            followed = None
        specs = {spec.name: spec for spec in moment.aim.services}
        service_monitor = run.monitor.services[service]
        stale_reads_since = _stale_reads_since(run, view, topology)

        return Scene(
            session=run.session,
            moment=moment,
            spec=specs[service],
            topology=topology,
            time=self._time,
            memory=self._memories[service],
            flights=flights,
            lines=run.log.lines,
            followed=followed,
            sentence=run.readings.of(service).status.sentence,
            before=service_monitor.account.before,
            stale_read=service_monitor.harm.example_since(stale_reads_since),
            down=run.readings.of(service).outcome.down,
            recorder=run.recorder,
            # A lesson and a followed request choose themselves which entry stands out.
            writes=() if view.is_lesson or followed is not None else run.log.tracer.writes(service),
        )

    def _all_flights(self, run: LiveRun, service: str) -> list[Flight]:
        """Return the service's own messages, followed by those of the other services, labelled with their service."""
        other_flights = []
        for other_service in run.log.services:
            if other_service == service:
                continue
            for flight in self._service_flights(run, other_service):
                label = other_service if flight.words else ""
                other_flights.append(flight._replace(words=label, message=None))
        return self._service_flights(run, service) + other_flights

    def _service_flights(self, run: LiveRun, service: str) -> list[Flight]:
        """Return the service's messages in flight between nodes, followed by those just lost on a blocked link."""
        world = run.session.world
        display = run.log.displays[service]
        # Labels use the names that the tile shows, such as "p2". That mapping is built once, on the first label.
        short_names = cache(partial(ShortNames, run, service))
        virtual_time_per_frame = self._time.stride  # This is 0 for a still, in which any label can be read.
        flights: list[Flight] = []

        for arrives_at, packet in world.in_flight():
            if packet.service != service or packet.source == packet.target:
                continue
            message = packet.message
            duration = (arrives_at - packet.sent) or 1  # A message without latency must not cause a division by zero.
            progress = (world.now - packet.sent) / duration

            is_readable = duration >= READABLE * virtual_time_per_frame and not display.is_quiet(message)
            label = display.words(message) if is_readable and len(flights) < MOST_WORDS else ""
            if label:
                label = short_names().in_text(label)

            kind = display.kind(message)
            flights.append(Flight(packet.source, packet.target, kind, progress, False, packet.number, label, message))

        for loss in reversed(run.log.lost):
            fraction_shown = self._time.age(loss.at) / LOST_MESSAGE_SECONDS
            if fraction_shown >= 1:  # The remaining losses are older still.
                break
            if loss.service == service and world.network.blocked(loss.source, loss.target):
                progress = min(1.0, 2 * fraction_shown)  # The message moves only during the first half.
                flights.append(Flight(loss.source, loss.target, display.kind(loss.message), progress, lost=True))
        return flights


def _stale_reads_since(run: LiveRun, view: Viewpoint, topology: Topology) -> int:
    """Return the earliest instant from which a tile may show a stale read.

    A tile shows the present, so once the network has healed, only a recent stale read is worth showing.
    """
    since = run.monitor.episode.since or 0
    if topology.is_whole and not view.is_lesson:
        return max(since, run.now - EXAMPLE_STAYS)
    return since


def _moment_of(run: LiveRun, view: Viewpoint) -> Moment:
    """Pair the present state of the world with what the user has selected."""
    spec = run.session.spec
    aim = Aim(
        service=view.service,
        selected=view.node,
        clients=spec.clients,
        services=spec.services,
        nodes=spec.nodes,
        chosen=view.chosen,
        own_key=view.client_panel.own_key,
        selected_link=view.link,
        everything=view.everything,
        hidden=view.hidden,
        is_staged=view.staging is not None,
        is_lecture=view.is_lecture,
    )
    views = {name: display.view for name, display in run.log.displays.items()}
    return Moment(run.session.world, aim, run.log.services, views)


def _followed_in(run: LiveRun, view: Viewpoint) -> Followed | None:
    """Return the request or reaction that the user follows, as the screen shows it; None if there is none."""
    followed = run.following.followed if run.following is not None else None
    if followed is None:
        return None

    followed = ShortNames(run, followed.service).in_walk(followed)
    if view.hides_plans:
        return replace(followed, ahead=())
    return followed


def paint_part(name: str, picture: Picture, size: tuple[int, int], look: Look) -> Canvas:
    """Paint the part that has this name in the layout, on a new canvas of `size` (columns, rows).

    The canvas stays blank if the name is neither in `PAINTERS` nor that of a tile.
    """
    palette = look.palette
    backgrounds = {layout.HEADER: palette.bar, layout.LAST_ACTION: palette.bar, layout.TABS: palette.ground}
    canvas = Canvas.blank(*size, look, picture.machines, ground=backgrounds.get(name, ""))
    if name in PAINTERS:
        PAINTERS[name](canvas, picture)
        return canvas

    service = service_in(name, picture.view)
    if not service:
        return canvas

    staging = picture.view.staging
    canvas.marks.service = service
    draw_tile(canvas, picture, service)
    label_colors = (palette.gold,) if staging else ()
    color_values(canvas.page, canvas.ground, labels=label_colors)
    draw_spotlight(canvas, picture.view, service)

    if staging is not None and staging.labels:
        from tui.dashboard.translation import translate_labels  # Only translated lessons need it.

        translate_labels(canvas.page, staging.labels)
    return canvas


def service_in(name: str, view: Viewpoint) -> str:
    """Return the service that the named part shows, or "" if the part is not a tile."""
    for index, service in enumerate(view.tiles):
        if layout.tile_id(index) == name:
            return service
    return ""
