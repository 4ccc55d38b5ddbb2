"""The key that partitions the network."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from textual.dom import DOMNode

from tui.config import Config
from tui.control.faults import Faults
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.touring import Touring
from tui.drawing.glyphs import SETS
from tui.input.key_commands import ONE_LINK, Choice


class Partitions:
    """`type_in` opens the console with the beginning of a command."""

    def __init__(
        self, screen: DOMNode, playback: Playback, selection: Selection, touring: Touring, config: Config,
        type_in: Callable[[str], None], faults: Faults,
    ) -> None:  # fmt: skip
        self._screen = screen
        self._playback = playback
        self._selection = selection
        self._touring = touring
        self._glyphs = SETS[config.glyphs]
        self._type_in = type_in
        self._faults = faults

    def action_partition(self) -> None:
        """Open the choice of a partition. In the tour, a minority is already selected."""
        from playground.cluster import side_label, voting
        from tui.dashboard.picture import machines_of, topology_on_screen
        from tui.dashboard.sides import Sides, classic_choices, groups_of, leader_minority
        from tui.dialogs.partition import PartitionWindow

        session = self._playback.run.session
        service = self._selection.service_for_action("elect") or self._selection.service
        machines = machines_of(session)
        leader = session.timelines[service].leader
        servers, clients = (
            tuple(n for n in machines if (n in session.spec.clients) == is_client) for is_client in (False, True)
        )

        def label(side: tuple[str, ...]) -> str:
            return str(side_label(voting(session, (service, *self._playback.run.watched)), side, is_planned=True))

        sides = Sides(servers, clients, classic_choices(session, self._selection.node, leader), label)
        topology = topology_on_screen(session, machines)
        if len(groups_of(topology)) in (2, 3):
            sides.present = topology
            sides.clear()
        if topology.cuts or len(groups_of(topology)) > 3:
            sides.warning = "Some cut links are not shown. Press h to heal them."
        tour = self._touring.tour
        if tour is not None and tour.open_partition_window() and sides.present is None:
            sides.across = tour.minority(self._playback.run, leader or servers[0])
        cut = partial(sides.command, session)
        tip = ""
        if leader and len(servers) > 2 and self._selection.service_for_action("elect"):
            minority = leader_minority(session, leader)
            if session.state(service).has_quorum([name for name in servers if name not in minority]):
                tip = f"put leader {leader} in the minority, to elect a new one."
        self._screen.app.push_screen(PartitionWindow(sides, machines, self._glyphs, cut, self._picked, tip))

    def _picked(self, choice: Choice | None) -> None:
        for command in choice.command.splitlines() if choice is not None else ():
            self._playback.act(command)
        if choice is not None and choice.key == ONE_LINK:
            self._faults.cut_link()
        elif choice is not None and not choice.command:
            self._type_in("partition ")
