"""The panes of the main screen, and the keys and clicks that choose what they show.

The current choice (node, link, service, item in a pane) is kept here and passed to the panes with each frame.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from tui.config import Config
from tui.frame.builder import take
from tui.frame.frame import Frame
from tui.frame.moment import Aim
from tui.live.coach import meaning_of_kill
from tui.live.live import LiveRun
from tui.screens.cluster import ClusterScreen
from tui.screens.run import SLOW_PANES
from tui.systems.registry import in_order, pane_of
from tui.widgets.cells import EventPicked, LinkPicked, NodePicked
from tui.widgets.cluster_map import MapPane
from tui.widgets.event_log import EventsPane
from tui.widgets.overview_pane import OverviewPane
from tui.widgets.service_pane import ItemPicked, ServicePane, ServicePicked
from tui.widgets.typing_line import FilterLine

NARROW = (100, 30)
WIDE = (170, 45)
"""Columns and rows. Below `NARROW` there is one pane at a time, from `WIDE` on there are all."""

LEFT = ("map", "overview", "events", "time", "console")
"""Panes outside the column on the right."""


@dataclass(frozen=True, slots=True)
class About:
    """`name` is the widget's id."""

    name: str
    title: str
    text: str


BEFORE_SERVICES: tuple[About, ...] = (
    About("map", "cluster map",
        "The nodes, the links and the messages under way. A node's border shows its role: double for a leader, dashed "
        "if the node is down. A message's shape shows its kind, as in the legend below. The map shows one service at a "
        "time; v selects the next one, and a adds the messages of all. Click a node or a link."),
    About("overview", "overview",
        "Every service on every node, to compare how they react to a fault: the roles and a few numbers, with recent "
        "changes underlined. Sparklines cover the whole run. A service is unavailable when clients have asked for 100 "
        "ms without success. A refused operation found another value than it expected, a failed one was certainly "
        "not done, an unknown one perhaps. o goes back to the map."),
)  # fmt: skip

AFTER_SERVICES: tuple[About, ...] = (
    About("events", "events",
        "What the machines of the selected service did and why, and all faults; a adds the other services. Up and "
        "down select a line and show it whole, end follows again. / filters by nodes, services, rules and words. E "
        "gives the events the whole screen, with every repeat."),
    About("inspect", "inspector",
        "The selected node: its role, what it holds in the selected service (v selects the next one), and messages on "
        "their way to it and from it. I opens all of it as a tree."),
    About("time", "timeline",
        "The number of messages over the whole run, and important events. Here, left and right go to the previous and "
        "the next event."),
    About("tutor", "lesson", "A lesson beside a live cluster. Try whatever you like: R puts the cluster right again."),
    About("console", "console",
        "The command language, as in scenarios and lessons. Keys act through such commands, too."),
)  # fmt: skip


def panes_of(systems: Iterable[str]) -> tuple[About, ...]:
    """The panes of a screen that shows these systems."""
    shown = (pane_of(name) for name in in_order(systems))
    return (
        *BEFORE_SERVICES,
        *(About(each.name, each.title or each.name, each.help) for each in shown),
        *AFTER_SERVICES,
    )


class PanesScreen(ClusterScreen):
    """`heading` says what is shown."""

    def __init__(self, run: LiveRun, config: Config, heading: str = "") -> None:
        super().__init__(run, config)
        self.heading = heading
        self.systems = in_order(each.kind for each in run.session.spec.services)
        """The systems of the cluster, in the order of their panes."""
        self.panes = panes_of(self.systems)
        self.link: tuple[str, str] | None = None
        self.filter = ""
        self.chosen: dict[str, str] = {}
        """The chosen item in each service's pane: a key, a partition, a znode."""
        self._times_asked: dict[str, int] = {}
        self._shown: Frame | None = None
        self.everything = False
        """Whether the messages and events of all services are shown."""

    # ------------------------------------------------------------ for the class above

    def show_panes(self, frame: Frame) -> None:
        """Update all panes except the map."""

    # ------------------------------------------------------------ showing

    def show(self, everything: bool) -> None:
        """Update the map, and if `everything`, the other panes."""
        world, cluster_map = self.run.session.world, self.query_one(MapPane)
        if not everything and not (self.is_active and cluster_map.size):
            return  # A map that is covered or out of sight need not move smoothly.
        self._shown = take(world, self.run.log, self._aim(), self._shown, quick=not everything)
        cluster_map.show(self._shown)
        if everything:
            self.show_panes(self._shown)

    def _aim(self) -> Aim:
        run = self.run
        return Aim(
            service=self.service,
            selected=self.selected,
            clients=run.session.spec.clients,
            services=run.session.spec.services,
            nodes=run.session.spec.nodes,
            chosen=self._chosen(),
            tabs=self._has_tabs,
            resting=self._resting(),
            selected_link=self.link,
            filter=self.filter,
            everything=self.everything,
            overview=self.shows_overview,
            title=self.heading,
            paused=run.standing,
            pace=run.pace.short(),
            speed=run.pace.speed,
            real_speed=run.real_speed,
            end=run.end if run.end > run.now else 0,
            verdict=run.verdict,
        )

    @property
    def _has_tabs(self) -> bool:
        """Whether only the pane of the selected service is in sight."""
        return not self.has_class("wide") or self._crowded

    def _resting(self) -> tuple[str, ...]:
        """While time runs, services out of sight take turns: they are needed only for a word in the top line."""
        if self.run.standing or self.shows_overview or not self._has_tabs:
            return ()
        others = [name for name in self.run.log.services if name != self.service]
        return tuple(name for place, name in enumerate(others) if place != self._frames // SLOW_PANES % len(others))

    def _chosen(self) -> dict[str, str]:
        """The items chosen by the latest request or click."""
        for name, log in self.run.log.services.items():
            if log.times_asked != self._times_asked.get(name, 0):
                self._times_asked[name], self.chosen[name] = log.times_asked, log.asked
        return dict(self.chosen)

    @property
    def shows_overview(self) -> bool:
        """Whether the overview is in sight. Otherwise it is not even built."""
        return self.pane == "overview"

    @property
    def _crowded(self) -> bool:
        """Whether the panes of all systems together need more room than the largest screen has."""
        return not all(pane_of(name).compact for name in self.systems)

    def action_kill(self) -> None:
        """Say also what it means for the selected service."""
        self.paint()
        assert self._shown is not None, "Painting takes a frame."
        before = next(face for face in self._shown.nodes if face.name == self.selected)
        done = len(self.run.session.interventions)
        super().action_kill()
        if len(self.run.session.interventions) > done:
            self.say(f"{self.run.session.interventions[done].text}. {meaning_of_kill(self.run, self.service, before)}")

    # ------------------------------------------------------------ looking

    def action_next_pane(self) -> None:
        """Focus the next pane."""
        self._pane_by(1)

    def action_previous_pane(self) -> None:
        """Focus the previous pane."""
        self._pane_by(-1)

    def _pane_by(self, distance: int) -> None:
        names = [about.name for about in self.panes if about.name != "console" and self.query(f"#{about.name}")]
        self.go_to(names[(names.index(self.pane) + distance) % len(names)])

    def go_to(self, pane: str) -> None:
        """Focus a pane. On a narrow screen, only this pane is shown."""
        self.pane = pane
        if pane in self.systems:
            self.look_at(self.of_kind(pane))
        self.update_classes(self.arrangement())
        for each in self.query(ServicePane):
            each.set_class(each.id == pane, "at")
        self.set_focus(self.query_one(f"#{pane}"))  # At once: the next key may open the console.
        self.call_after_refresh(self.paint)

    def action_service(self) -> None:
        """Select the next service."""
        names = [each.name for each in self.run.session.spec.services]
        if len(names) < 2:
            self.say(f"{names[0]} is the only service of this cluster", "$text-warning")
            return
        self.pick_service(names[(names.index(self.service) + 1) % len(names)])

    def pick_service(self, service: str) -> None:
        """Select a service. If another service's pane has the focus, it moves to this one's."""
        self.look_at(service)
        if self.pane in self.systems:
            self.go_to(self._system)
        self.paint()

    def look_at(self, service: str) -> None:
        """Show this service on the map, in its pane and in the inspector."""
        self.service = service
        for each in self.query(ServicePane):
            each.set_class(each.id == self._system, "shown")
        self.update_classes(self.arrangement())

    def arrangement(self) -> dict[str, bool]:
        """The screen's classes for the selected service and the focused pane."""
        pane = self.pane
        sizes = {"both": len(self.systems) > 1, "crowded": self._crowded, "tall": not pane_of(self._system).compact}
        return sizes | {"away": pane not in LEFT} | {f"at-{each.name}": each.name == pane for each in self.panes}

    @property
    def _system(self) -> str:
        """The system of the selected service."""
        return next(each.kind for each in self.run.session.spec.services if each.name == self.service)

    def action_overview(self) -> None:
        """Show the overview and focus it; if it has the focus, hide it."""
        if not self.query(OverviewPane):
            name = self.run.session.spec.services[0].name
            self.say(f"{name} is the only service of this cluster: its own pane has it all", "$text-warning")
        else:
            self.go_to("map" if self.pane == "overview" else "overview")

    def action_everything(self) -> None:
        """Show the messages and events of all services, or of the selected one."""
        self.everything = not self.everything
        self.say(f"messages and events of {'all services' if self.everything else self.service}")
        self.paint()

    def action_events(self) -> None:
        """Give the events the whole screen, or go back to the map."""
        leaving = self.pane == "events" and self.has_class("full")
        self.set_class(not leaving, "full")
        self.go_to("map" if leaving else "events")

    def action_zoom(self) -> None:
        """Give the focused pane the whole screen, or take it back."""
        self.toggle_class("full")
        self.call_after_refresh(self.paint)

    def action_out(self) -> None:
        """Go back one step: from a full pane, then to the map."""
        if self.has_class("full"):
            self.action_zoom()
        else:
            self.query_one(EventsPane).action_newest()
            self.go_to("map")

    def action_filter(self) -> None:
        """Open the filter of the event log."""
        self.add_class("filtering")
        if self.has_class("narrow"):
            self.go_to("events")
        self.set_focus(self.query_one(FilterLine))

    def on_filter_line_narrowed(self, event: FilterLine.Narrowed) -> None:
        """The filter applies with every letter. An empty one shows everything."""
        self.filter = event.text
        self.set_class(bool(event.text) or not event.left, "filtering")
        if event.left:
            self.go_to("events" if event.text else "map")
        self.paint()

    # ------------------------------------------------------------ the mouse

    def on_node_picked(self, event: NodePicked) -> None:
        """A click selects the node, a second one opens the inspector. Lines about several nodes select none."""
        if event.node not in self.run.session.world.names:
            return
        self.select(event.node)
        if event.opened:
            self.go_to("inspect")

    def on_link_picked(self, event: LinkPicked) -> None:
        """A click selects the link. A second click, or a drag between two nodes, opens its menu."""
        self.link = (event.source, event.target)
        self.say(f"link {event.source} -- {event.target}: click again to cut, slow or heal it")
        if event.opened:
            self.open_link(event.source, event.target)
        self.paint()

    def on_item_picked(self, event: ItemPicked) -> None:
        """An item was chosen in a service's pane, or none."""
        self.chosen[event.service] = event.item
        self.paint()

    def on_service_picked(self, event: ServicePicked) -> None:
        """A click on a service's name selects it."""
        if event.service:
            self.pick_service(event.service)

    def on_event_picked(self, event: EventPicked) -> None:
        """A click on an event selects its node."""
        if event.node in self.run.session.world.names:
            self.select(event.node)
