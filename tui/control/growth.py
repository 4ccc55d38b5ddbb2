"""The keys that add a machine, add or remove a consumer, and change the load."""

from __future__ import annotations

from collections.abc import Callable

from textual.actions import SkipAction

from playground.cluster import Session, behind_the_wall, in_view, run_until_accepted
from playground.language import ADD_NODE, parse
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.voice import Voice
from tui.dashboard.picture import Viewpoint
from tui.input import actions
from tui.input.key_commands import CannotNow


class Growth:
    """Each key gives commands of the language, so it is recorded and can be typed."""

    def __init__(self, playback: Playback, selection: Selection, voice: Voice, view: Viewpoint) -> None:
        self._view = view
        self._playback = playback
        self._selection = selection
        self._voice = voice

    def action_grow(self) -> None:
        """Add a machine to every service that can hand it a share. Otherwise the system's own key decides."""
        run = self._playback.run
        run.arrive()
        try:
            actions.add_machine(run.session)
        except CannotNow:
            raise SkipAction from None

        def add() -> None:
            with run.one_action():
                delay = run_until_accepted(run.session, parse(ADD_NODE), run.run_to)
                machine = actions.add_machine(run.session)  # The plan must fit the cluster after the wait.
                creation, *welcomes = machine.commands
                walls = list(behind_the_wall(run.session, machine.name, self._selection.node))
                for command in (creation, *walls, *welcomes):
                    run.do(in_view(run.session, command, self._selection.service), "key")
            remark = "" if self._view.is_lecture else machine.remark  # It may be about a system that is not in sight.
            self._voice.say(remark if delay is None else f"{machine.name} {delay.clause}.")

        self._voice.attempt(add)

    def action_add_consumer(self) -> None:
        """Let another consumer join the group."""
        self._do(actions.add_consumer)

    def action_remove_consumer(self) -> None:
        """Let the selected consumer leave its group, or else the last one."""
        session = self._playback.run.session
        node = self._selection.node
        name = node if any(consumer.name == node for consumer in actions.consumers(session)) else ""
        self._do(lambda session: actions.remove_consumer(session, name))

    def action_more_load(self) -> None:
        """Raise the rate of all workloads."""
        self._do(lambda session: actions.change_load(session, up=True))

    def action_less_load(self) -> None:
        """Lower the rate of all workloads."""
        self._do(lambda session: actions.change_load(session, up=False))

    def _do(self, command: Callable[[Session], str]) -> None:
        self._voice.attempt(lambda: self._playback.act(command(self._playback.run.session)))
