"""The detail view: the map, the pane of the selected service, the inspector, the events and the timeline.

It tells main.tcss by classes of the screen which pane has the focus and how much room the panes need.
"""

from __future__ import annotations

from collections.abc import Iterable

from textual.actions import SkipAction
from textual.widget import Widget

from playground.session.events.happening import Happening
from tui.control.controls import Controls
from tui.control.views import DETAIL, About, View
from tui.drawing.glyphs import SETS
from tui.frame.frame import Frame
from tui.input.keys import Key, for_service
from tui.live.live import LiveRun
from tui.systems.registry import in_order, pane_of
from tui.widgets.brief import BriefPane
from tui.widgets.cells import CellWidget, NodePicked
from tui.widgets.cluster_map import MapPane
from tui.widgets.containers import Column, Row
from tui.widgets.event_log import EventsPane
from tui.widgets.inspector import InspectPane
from tui.widgets.overview_pane import OverviewPane
from tui.widgets.timeline import TimePane
from tui.widgets.typing_line import FilterLine

LEFT = ("map", "overview", "events", "time", "console")
"""Panes outside the column on the right."""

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


class DetailView(View):
    """On a narrow screen it shows one pane at a time, on a wide one all."""

    pane = "map"

    def __init__(self, controls: Controls) -> None:
        self.controls, self.screen, self.selection = controls, controls.screen, controls.selection
        services, glyphs = controls.run.session.spec.services, SETS[controls.config.glyphs]
        self.systems = in_order(each.kind for each in services)
        """The systems of the cluster, in the order of their panes."""
        self._abouts = panes_of(self.systems)
        self._events, self._filter = EventsPane(glyphs, id="events"), FilterLine(id="filter")
        kinds: dict[str, type[CellWidget]] = {"map": MapPane, "inspect": InspectPane, "brief": BriefPane}
        kinds |= {"time": TimePane} | {system: pane_of(system).widget for system in self.systems}
        kinds |= {"overview": OverviewPane} if len(services) > 1 else {}
        self.panes: dict[str, Widget] = {name: kind(glyphs, id=name) for name, kind in kinds.items()}
        """The panes by their ids."""
        self.panes["events"] = self._events
        self.selection.after_new_service.append(self._follow_service)

    def build(self) -> Iterable[Widget]:
        self._set_classes(restyle=False)  # Once mounted, every widget would be styled again.
        yield from self.columns()
        yield self.panes["time"]
        yield self._filter

    def columns(self) -> Iterable[Widget]:
        """The widgets above the timeline."""
        left, side = self.column("left", "map", "overview"), self.column("side", *self.systems, "inspect")
        yield Row(left, side, id="body")
        yield self.panes["brief"]
        yield Column(self._events, self.controls.console.new_widget(), id="below")

    def column(self, id: str, *panes: str) -> Column:
        """A column with those of the panes that this cluster has."""
        return Column(*(self.panes[name] for name in panes if name in self.panes), id=id)

    def enter(self) -> None:
        if self.pane in self.systems:
            self.pane = self.selection.system
        self.go_to(self.pane)

    def leave(self) -> None:
        self.screen.remove_class("full")

    def console_closed(self) -> None:
        self.go_to("map")

    def about(self) -> About:
        return next(each for each in self._abouts if each.name == self.pane)

    def help_keys(self, keys: tuple[Key, ...]) -> tuple[Key, ...]:
        return for_service(pane_of(self.pane).deeds, keys) if self.pane in self.systems else super().help_keys(keys)

    def picked_event(self) -> Happening | None:
        return self._events.picked if self.pane == "events" else None

    # ------------------------------------------------------------ showing

    def show(self, everything: bool) -> Frame | None:
        return self.show_run(self.controls.run, everything)

    def show_run(self, run: LiveRun, everything: bool) -> Frame | None:
        """Update the map, and if `everything`, the other panes."""
        camera, cluster_map = self.controls.camera, self.panes["map"]
        if not everything and not (self.screen.is_active and cluster_map.size):
            return None  # A map that is covered or out of sight need not move smoothly.
        tabs = not self.screen.has_class("wide") or self._crowded
        resting = camera.resting(self.selection.service) if tabs and not self.shows_overview else ()
        frame = camera.take(not everything, run, tabs=tabs, resting=resting, overview=self.shows_overview)
        for pane in self.panes.values() if everything else (cluster_map,):
            if isinstance(pane, CellWidget):
                pane.show(frame)
        return frame if everything else None

    @property
    def shows_overview(self) -> bool:
        """Whether the overview is in sight. Otherwise its part of the frame is left out."""
        return self.pane == "overview"

    @property
    def _crowded(self) -> bool:
        """Whether the panes of all systems together need more room than the largest screen has."""
        return not all(pane_of(name).compact for name in self.systems)

    def _set_classes(self, restyle: bool = True) -> None:
        pane, system = self.pane, self.selection.system
        for name in self.systems:
            self.panes[name].update_classes({"shown": name == system, "at": name == pane}, update=restyle)
        sizes = {"both": len(self.systems) > 1, "crowded": self._crowded, "tall": not pane_of(system).compact}
        places = {"away": pane not in LEFT} | {f"at-{each.name}": each.name == pane for each in self._abouts}
        self.screen.update_classes(sizes | places, update=restyle)

    def _follow_service(self) -> None:
        """If the pane of another service has the focus, it moves to that of the selected one."""
        if self.controls.views.name != DETAIL:
            return
        self.controls.run.watched = (self.selection.service,)
        system = self.selection.system
        if self.pane in self.systems and self.pane != system and self.screen.focused is self.panes[self.pane]:
            self.go_to(system)
        else:
            self._set_classes()

    # ------------------------------------------------------------ moving between panes

    def go_to(self, pane: str) -> None:
        """Focus a pane. On a narrow screen, only this pane is shown."""
        self.pane = pane
        if pane in self.systems:
            self.selection.look_at(self.selection.of_kind(pane))
        self._set_classes()
        if self.panes[pane].is_mounted:
            self.screen.set_focus(self.panes[pane])  # At once: the next key may open the console.
        self.screen.call_after_refresh(self.controls.voice.paint)

    def action_next_pane(self) -> None:
        """Focus the next pane."""
        self._pane_by(1)

    def action_previous_pane(self) -> None:
        """Focus the previous pane."""
        self._pane_by(-1)

    def _pane_by(self, distance: int) -> None:
        names = [about.name for about in self._abouts if about.name in self.panes]
        self.go_to(names[(names.index(self.pane) + distance) % len(names)])

    def action_overview(self) -> None:
        """Show the overview and focus it; if it has the focus, hide it."""
        if self.pane == "overview" and self.controls.views.is_detour:
            self.action_out()
        elif "overview" in self.panes:
            self.go_to("map" if self.pane == "overview" else "overview")
        else:
            name = self.selection.service
            self.controls.voice.warn(f"{name} is the only service of this cluster: its own pane has it all")

    def action_events(self) -> None:
        """Give the events the whole screen, or go back to the map."""
        leaving = self.pane == "events" and self.screen.has_class("full")
        if leaving and self.controls.views.is_detour:
            self.action_out()
            return
        self.screen.set_class(not leaving, "full")
        self.go_to("map" if leaving else "events")

    def action_zoom(self) -> None:
        """Give the focused pane the whole screen, or take it back."""
        self.screen.toggle_class("full")
        self.screen.call_after_refresh(self.controls.voice.paint)

    def action_out(self) -> None:
        """Go back one step: from a full pane, to the map, then to the first view or out of the tour."""
        views = self.controls.views
        is_at_map = self.pane == "map" or views.is_detour
        if self.screen.has_class("full") and not views.is_detour:
            self.action_zoom()
            return
        self._events.action_newest()
        self.go_to("map")
        if is_at_map and views.home == DETAIL:
            self.controls.touring.end()
        elif is_at_map:
            views.show(views.home)

    def on_node_picked(self, event: NodePicked) -> None:
        """A click selects the node, a second one opens the inspector."""
        self.selection.select(event.node)
        if event.opened and self.selection.node == event.node:
            self.go_to("inspect")

    # ------------------------------------------------------------ the timeline and the events

    def action_back(self) -> None:
        """On the timeline, go to the previous event."""
        if self.pane != "time":
            raise SkipAction
        self.controls.voice.attempt(self.controls.travel.go_to_mark_before)

    def action_forth(self) -> None:
        """On the timeline, go to the next event."""
        if self.pane != "time":
            raise SkipAction
        self.controls.voice.attempt(self.controls.travel.go_forth)

    def action_filter(self) -> None:
        """Open the filter of the event log."""
        self.screen.add_class("filtering")
        if self.screen.has_class("narrow"):
            self.go_to("events")
        self.screen.set_focus(self._filter)

    def on_filter_line_narrowed(self, event: FilterLine.Narrowed) -> None:
        """The filter applies with every letter. An empty one shows everything."""
        self.selection.filter = event.text
        self.screen.set_class(bool(event.text) or not event.left, "filtering")
        if event.left:
            self.go_to("events" if event.text else "map")
        self.controls.voice.paint()
