"""Turns the dashboard's fault keys, such as `x` for kill, into commands on the selected node or link.

`Controls.perform` calls the method `action_NAME` for the key's action (see `tui.input.keys`). No method changes the
cluster itself. Each writes a line of the command language, such as `kill n3`, and gives it to `Playback.act`. So a key
press is recorded and replayed like any typed command, and whatever a key does can also be typed.
"""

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
    """Handles the keys that act on one node or one link. `Partitions` and `Growth` handle the other faults.

    `playback` runs the commands, `selection` knows the selected node, `voice` tells the user why a key was refused, and
    `menus` opens the menus of links.
    """

    def __init__(self, playback: Playback, selection: Selection, voice: Voice, menus: Menus) -> None:
        self._playback = playback
        self._selection = selection
        self._voice = voice
        self._menus = menus
        self.refusals = dict(key_commands.SYSTEM_KEYS)
        """By action: the message for the user if no running system supports it."""

    # ------------------------------------------------------------ nodes

    def action_kill(self) -> None:
        """Kill the selected node, or restart it if it is down."""
        world = self._playback.run.session.world
        command = key_commands.kill_or_restart(world, self._selection.node)
        self._playback.act(command)

    def action_freeze(self) -> None:
        """Pause the selected node's process, or resume it if it is paused."""
        world = self._playback.run.session.world
        node = self._selection.node
        self._act_or_explain(lambda: key_commands.pause_or_resume(world, node))

    def action_calm(self) -> None:
        """End all faults of links, disks, nodes and clocks."""
        self._playback.act("calm")

    def _act_or_explain(self, write_command: Callable[[], str]) -> None:
        """Run the command that `write_command` returns. If that raises `CannotNow`, show the reason instead."""
        self._voice.attempt(lambda: self._playback.act(write_command()))

    # ------------------------------------------------------------ keys whose command depends on the system

    def action_elect(self) -> None:
        """Ask the leader to hand over to the selected node."""
        self._run_system_action("elect")

    def action_voter(self) -> None:
        """Give the selected node a vote, or take it away."""
        self._run_system_action("voter")

    def action_grow(self) -> None:
        """Add a node to the service."""
        self._run_system_action("grow")

    def action_shrink(self) -> None:
        """Remove the selected node from the service."""
        self._run_system_action("shrink")

    def _run_system_action(self, action: str) -> None:
        self._act_or_explain(lambda: self.command_for(action))

    def command_for(self, action: str) -> str:
        """Return the command with which a system carries out one of its `Display.actions` on the selected node.

        Raises `CannotNow` if no service supports the action, or if it is impossible at the moment.
        """
        run = self._playback.run
        service = self._selection.service_for_action(action)
        if not service:
            raise CannotNow(self.refusals[action])

        session = run.session
        write_command = run.log.displays[service].actions[action]
        return write_command(session.world, service, self._selection.node, session.spec.clients)

    # ------------------------------------------------------------ links

    def action_heal(self) -> None:
        """Heal every link of the network."""
        self._playback.act("heal")

    def action_links(self) -> None:
        """Let the user choose a link of the selected node, and then what to do to it."""
        self._choose_link(on_chosen=self.open_link)

    def cut_link(self) -> None:
        """Let the user choose a link of the selected node, and cut it."""
        self._choose_link(on_chosen=self._cut)

    def on_link_drawn(self, event: LinkDrawn) -> None:
        """Open the menu of a link when the user has dragged the mouse from one machine to another."""
        names = self._playback.run.session.world.names
        if event.source in names and event.target in names:
            self.open_link(event.source, event.target)

    def open_link(self, source: str, target: str) -> None:
        """Select a link, and open a menu of what can be done to it."""
        self._selection.look_at_link(source, target)
        self._voice.paint()
        choices = key_commands.link_choices(source, target)
        self._menus.open(f"the link between {source} and {target}", choices, self._act_on_link)

    def _choose_link(self, on_chosen: Callable[[str, str], None]) -> None:
        """Open a menu of the other machines, and call `on_chosen` with the selected node and the chosen one."""
        source = self._selection.node
        world = self._playback.run.session.world
        targets = key_commands.other_ends(world, source, self._selection.numbered)

        def choose(target: Choice) -> None:
            on_chosen(source, target.command)  # In this menu, a choice's `command` is just the machine's name.

        self._menus.open(f"cut a link from {source}", targets, choose)

    def _cut(self, source: str, target: str) -> None:
        self._playback.act(f"cut {source} -- {target}")

    def _act_on_link(self, choice: Choice) -> None:
        self._selection.link = None  # Deselect the link, so that it is drawn in the colour of its fault.
        self._playback.act(choice.command)
