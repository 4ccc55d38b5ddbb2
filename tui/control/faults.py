"""The keys that act on the cluster. Each gives a command of the language, so it is recorded and can be typed."""

from __future__ import annotations

from collections.abc import Callable

from tui.control.menus import Menus
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.voice import Voice
from tui.input import key_commands
from tui.input.key_commands import CannotNow, Choice
from tui.widgets.part import LinkDrawn


class Faults:
    """Nodes and single links. `Partitions` and `Growth` have the keys for the rest."""

    def __init__(self, playback: Playback, selection: Selection, voice: Voice, menus: Menus) -> None:
        self._playback = playback
        self._selection = selection
        self._voice = voice
        self._menus = menus
        self.refusals = dict(key_commands.SYSTEM_KEYS)
        """By action: what is said if no system has it."""

    # ------------------------------------------------------------ nodes

    def action_kill(self) -> None:
        """Kill the selected node, or restart it."""
        self._playback.act(key_commands.kill_or_restart(self._playback.run.session.world, self._selection.node))

    def action_freeze(self) -> None:
        """Pause the selected node, or resume it."""
        world = self._playback.run.session.world
        node = self._selection.node
        self._voice.attempt(lambda: self._playback.act(key_commands.pause_or_resume(world, node)))

    def action_elect(self) -> None:
        """Ask the leader to hand over to the selected node."""
        self._do("elect")

    def action_voter(self) -> None:
        """Give the selected node a vote, or take it away."""
        self._do("voter")

    def action_grow(self) -> None:
        self._do("grow")

    def action_shrink(self) -> None:
        """Remove the selected node."""
        self._do("shrink")

    def _do(self, action: str) -> None:
        """Carry out a key whose meaning depends on the system."""
        self._voice.attempt(lambda: self._playback.act(self.command_for(action)))

    def command_for(self, action: str) -> str:
        """What one of `Display.actions` would do to the selected node. Raises CannotNow."""
        run = self._playback.run
        service = self._selection.able(action)
        if not service:
            raise CannotNow(self.refusals[action])
        session = run.session
        return run.log.displays[service].actions[action](
            session.world, service, self._selection.node, session.spec.clients
        )

    def action_calm(self) -> None:
        self._playback.act("calm")

    # ------------------------------------------------------------ links

    def action_heal(self) -> None:
        self._playback.act("heal")

    def action_links(self) -> None:
        """Choose the other end of a link, then what to do to it."""
        self._choose_link(self.open_link)

    def cut_link(self) -> None:
        """Choose the other end of a link, and cut it."""
        self._choose_link(lambda source, target: self._playback.act(f"cut {source} -- {target}"))

    def _choose_link(self, then: Callable[[str, str], None]) -> None:
        source = self._selection.node
        session = self._playback.run.session
        others = key_commands.other_ends(session.world, source, self._selection.numbered)
        self._menus.open(f"cut a link from {source}", others, lambda other: then(source, other.command))

    def on_link_drawn(self, event: LinkDrawn) -> None:
        """A drag between two machines opens the menu of their link."""
        if {event.source, event.target} <= set(self._playback.run.session.world.names):
            self.open_link(event.source, event.target)

    def open_link(self, source: str, target: str) -> None:
        """Select the link, and offer what can be done to it."""
        self._selection.look_at_link(source, target)
        self._voice.paint()
        choices = key_commands.link_choices(source, target)
        self._menus.open(f"the link between {source} and {target}", choices, self._act_on_link)

    def _act_on_link(self, choice: Choice) -> None:
        """The link is no longer selected, so that it is drawn in the colour of its fault."""
        self._selection.link = None
        self._playback.act(choice.command)
