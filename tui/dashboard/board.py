"""Takes pictures of a run, and paints the parts of the dashboard from them."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache, partial

from msgspec.structs import replace

from playground.checks.harm import EXAMPLE_STAYS
from playground.debug.travel.keyframes import progress_of
from playground.runs.commands.topology import Topology
from playground.session.plugin.followed import Followed
from tui.dashboard import layout
from tui.dashboard.about import draw_about
from tui.dashboard.charts import draw_charts
from tui.dashboard.cost_rows import CostRows
from tui.dashboard.cost_table import draw_costs
from tui.dashboard.events import draw_events
from tui.dashboard.header import draw_header, draw_progress
from tui.dashboard.machines import draw_machines
from tui.dashboard.node import draw_node
from tui.dashboard.picture import Picture, Viewpoint, machines_of, topology_on_screen
from tui.dashboard.quotes import quoted
from tui.dashboard.short_names import ShortNames
from tui.dashboard.spotlight import draw_spotlight
from tui.dashboard.tabs import draw_tabs
from tui.dashboard.telling import draw_telling
from tui.dashboard.tile import draw_tile
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_values
from tui.drawing.style import Look
from tui.frame.moment import Aim, Moment
from tui.frame.scene import Flight, Memory, Scene
from tui.frame.screen_time import ScreenTime
from tui.live.live import LiveRun

LOSS = 0.6
"""Seconds for which a lost message is shown: half of them on its way, half where it ended."""

READABLE = 6
"""A message has words only if it is on its way for at least this many frames."""
MOST_WORDS = 40
"""Only the first so many messages have words."""

LONGEST_FRAME = 0.1
"""Seconds. After a longer gap, animations go on from where they were."""


def _draw_diagram(canvas: Canvas, picture: Picture) -> None:
    """The space-time diagram of a lesson's page."""
    from tui.dashboard.space_time import Plot, draw_diagram  # The causes of a run are slow to import.

    if picture.view.diagram is not None:
        draw_diagram(canvas, Plot(picture.view.diagram, (canvas.width, canvas.height)))


def _draw_first_line(canvas: Canvas, picture: Picture) -> None:
    if picture.view.staging is None:
        draw_header(canvas, picture)
    else:
        draw_progress(canvas, picture, picture.view.staging)


PAINTERS: dict[str, Callable[[Canvas, Picture], None]] = {
    layout.HEADER: _draw_first_line,
    layout.ABOUT: draw_about,
    layout.MACHINES: draw_machines,
    layout.COSTS: draw_costs,
    layout.STORY: draw_telling,
    layout.TABS: draw_tabs,
    layout.NODE: draw_node,
    layout.CHARTS: draw_charts,
    layout.EVENTS: draw_events,
    layout.DIAGRAM: _draw_diagram,
}


class Board:
    """Keeps what animations need from one picture to the next."""

    def __init__(self) -> None:
        self._time = ScreenTime()
        self._memories: dict[str, Memory] = {}
        self._run: LiveRun | None = None
        self._costs: CostRows
        self._clock = 0.0

    def film(self, run: LiveRun, view: Viewpoint, clock: float) -> Picture:
        """The next picture of a live screen. `clock` is the real time in seconds."""
        seconds = min(LONGEST_FRAME, clock - self._clock)
        self._clock = clock
        return self.take(run, view, None if run.standing else seconds)

    def take(self, run: LiveRun, view: Viewpoint, seconds: float | None = None) -> Picture:
        """Take a picture of the run as it is now, `seconds` after the last one; with None, a still picture."""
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
            scene=partial(self._scene, run, view, moment, topology, followed),
            age=self._time.age,
            costs=lambda: self._costs.of(view.costed),
            followed=followed,
            progress=progress_of(run.session),
        )

    def _advance_animations(self, run: LiveRun, seconds: float | None) -> None:
        """Move the animations on by `seconds`. They start afresh if the run is another than in the last picture."""
        if run is not self._run:
            self._run = run
            self._memories = {}
            self._time = ScreenTime()
            self._costs = CostRows(run, self._time)
        self._time.advance(run.session.world.now, seconds)
        if self._time.is_still:
            run.readings.forget()  # A picture that stays is exact to the microsecond.

    def _scene(
        self, run: LiveRun, view: Viewpoint, moment: Moment, topology: Topology, followed: Followed | None, service: str
    ) -> Scene:
        """Collect what the tile of one service draws. A picture calls this only for the services that it shows."""
        if service not in self._memories:
            self._memories[service] = Memory()

        list_flights = self._all_flights if view.everything and view.zoom else self._flights
        flights = partial(list_flights, run, service)
        if view.staging is not None:
            flights = partial(quoted, flights, view, view.staging, run, service)

        if followed is not None and followed.service != service:
            followed = None
        specs = {spec.name: spec for spec in moment.aim.services}
        watched = run.monitor.services[service]
        since = run.monitor.episode.since or 0
        if topology.is_whole and not view.is_lesson:  # A tile shows the present, and the partition is over.
            since = max(since, run.now - EXAMPLE_STAYS)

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
            before=watched.account.before,
            stale_read=watched.harm.example_since(since),
            down=run.readings.of(service).outcome.down,
        )

    def _all_flights(self, run: LiveRun, service: str) -> list[Flight]:
        """The service's own messages, then those of the others, which have their service's name for words."""
        others = [
            flight._replace(words=name if flight.words else "", message=None)
            for name in run.log.services
            if name != service
            for flight in self._flights(run, name)
        ]
        return [*self._flights(run, service), *others]

    def _flights(self, run: LiveRun, service: str) -> list[Flight]:
        world = run.session.world
        display = run.log.displays[service]
        kind = display.kind
        flights = list[Flight]()
        names = cache(partial(ShortNames, run, service))
        for due, packet in world.in_flight():
            if packet.service == service and packet.source != packet.target:
                message = packet.message
                lasts = due - packet.sent or 1
                is_readable = lasts >= READABLE * self._time.stride and not display.is_quiet(message)
                words = display.words(message) if is_readable and len(flights) < MOST_WORDS else ""
                words = words and names().in_text(words)
                progress = (world.now - packet.sent) / lasts
                flights.append(
                    Flight(packet.source, packet.target, kind(message), progress, False, packet.number, words, message)
                )
        for lost in reversed(run.log.lost):
            age = self._time.age(lost.at) / LOSS
            if age >= 1:
                break
            if lost.service == service and world.network.blocked(lost.source, lost.target):
                flights.append(Flight(lost.source, lost.target, kind(lost.message), min(1.0, 2 * age), lost=True))
        return flights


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
        selected_link=view.link,
        everything=view.everything,
        hidden=view.hidden,
        is_staged=view.staging is not None,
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
    """One part, by its name in the layout."""
    grounds = {layout.HEADER: look.palette.bar, layout.COSTS: look.palette.bar, layout.TABS: look.palette.ground}
    canvas = Canvas.blank(*size, look, picture.machines, grounds.get(name, ""))
    if name in PAINTERS:
        PAINTERS[name](canvas, picture)
    elif service := service_in(name, picture.view):
        canvas.marks.service = service
        draw_tile(canvas, picture, service)
        color_values(canvas.page, canvas.ground, labels=(look.palette.gold,) if picture.view.staging else ())
        draw_spotlight(canvas, picture.view, service)
        if picture.view.staging is not None and picture.view.staging.labels:
            from tui.dashboard.translation import translate_labels  # Only translated lessons need it.

            translate_labels(canvas.page, picture.view.staging.labels)
    return canvas


def service_in(name: str, view: Viewpoint) -> str:
    """The service that this part shows; empty if it is no tile."""
    return next((service for place, service in enumerate(view.tiles) if layout.tile_id(place) == name), "")
