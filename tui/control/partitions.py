"""The key that partitions the network."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from textual.dom import DOMNode

from tui.config import Config
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.touring import Touring
from tui.drawing.glyphs import SETS
from tui.input.key_commands import Choice

if TYPE_CHECKING:
    from tui.dashboard.sides import Sides


class Partitions:
    """`type_in` opens the console with the beginning of a command."""

    def __init__(
        self, screen: DOMNode, playback: Playback, selection: Selection, touring: Touring, config: Config,
        type_in: Callable[[str], None],
    ) -> None:  # fmt: skip
        self._screen, self._playback, self._selection, self._touring = screen, playback, selection, touring
        self._glyphs, self._type_in = SETS[config.glyphs], type_in

    def action_partition(self) -> None:
        """Open the choice of a partition. In the tour, the leader already stands in the minority."""
        from playground.runs.topology import side_label, voting
        from tui.dashboard.picture import machines_of
        from tui.dashboard.sides import Sides, classic_choices, leader_minority
        from tui.dialogs.partition import PartitionWindow

        session, service = self._playback.run.session, self._selection.able("elect") or self._selection.service
        machines, leader = machines_of(session), session.timelines[service].leader
        servers, clients = (tuple(n for n in machines if (n in session.spec.clients) == each) for each in (False, True))

        def label(side: tuple[str, ...]) -> str:
            return str(side_label(voting(session, (service, *self._playback.run.watched)), side, is_planned=True))

        sides = Sides(servers, clients, classic_choices(session, self._selection.node, leader), label)
        if any(link.cut for link in session.world.network.links()):
            sides.warning = "Earlier cuts are not drawn here. h heals them."
        elif any(link.parted for link in session.world.network.links()):
            sides.warning = "There is a partition already. New sides replace it."
        self._touring.acted("partition")
        if self._touring.tour is not None and self._touring.tour.action == "cut":
            sides.across = leader_minority(session, leader or servers[0])
        cut, moved = partial(sides.command, session), partial(self._tell_tour, sides)
        moved()
        self._screen.app.push_screen(PartitionWindow(sides, machines, self._glyphs, cut, self._picked, moved))

    def _tell_tour(self, sides: Sides) -> None:
        """Its line speaks of the sides, and no frame renews it while the window is open."""
        if (tour := self._touring.tour) is not None and tour.action == "cut":
            tour.across, tour.beyond = sides.across, sides.beyond or ()
            self._touring.follow()

    def _picked(self, choice: Choice | None) -> None:
        if choice is not None and choice.command:
            self._playback.act(choice.command)
        if self._touring.tour is not None:
            self._touring.tour.cancelled()
        if choice is not None and not choice.command:
            self._type_in("partition ")
