"""Makes the controllers, gives each what it needs, and finds the one that has the method for a key or a message."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial
from inspect import isawaitable
from typing import Any

from textual.actions import SkipAction, parse
from textual.message import Message
from textual.screen import Screen

from tui.config import Config
from tui.control.breakpoints import BreakpointControl
from tui.control.clients import ClientControl
from tui.control.concluding import Concluding
from tui.control.console import ConsoleControl
from tui.control.faults import Faults
from tui.control.following import FollowControl
from tui.control.growth import Growth
from tui.control.jobs import Jobs
from tui.control.menus import Menus
from tui.control.node_menu import NodeMenu
from tui.control.notes import NoteControl
from tui.control.own_key import OwnKeyControl
from tui.control.partitions import Partitions
from tui.control.playback import Playback
from tui.control.presenting import Presenting
from tui.control.selection import Selection
from tui.control.touring import Touring
from tui.control.travel import Travel
from tui.control.view import Mounts, View
from tui.control.voice import StatusLine, Voice
from tui.dashboard.picture import Cell, Viewpoint
from tui.drawing.glyphs import SETS
from tui.input.keys import rebound
from tui.input.transcript import Transcript
from tui.live.live import LiveRun


class Controls:
    """The controllers of one main screen. `heading` says what is shown, and `paint` is the screen's."""

    view: View
    """The screen sets it, since the view is made from these controllers."""

    def __init__(
        self, screen: Screen[Any], run: LiveRun, config: Config, heading: str, paint: Callable[[bool], None]
    ) -> None:
        self.screen = screen
        self.config = config
        self.heading = heading
        self.keys = rebound(config.keys)
        self.key_names = {key.action: key.shown for key in self.keys}
        self.viewpoint = Viewpoint(tiles=(), title=heading, keys=self.key_names)
        self.status = StatusLine(lambda: self.view.show_message())
        transcript = Transcript()
        self.mounts = Mounts(screen)
        self.menus = Menus(screen, SETS[config.glyphs])
        self.voice = voice = Voice(self.status, transcript, paint)
        self.playback = playback = Playback(run, config, voice, self.key_names, self.viewpoint)
        self.selection = selection = Selection(playback, voice)
        self.jobs = Jobs(screen, playback, voice)
        self.console = console = ConsoleControl(
            screen, self.mounts, transcript, playback, selection, voice, self.key_names, lambda: self.view.take_focus()
        )
        self.touring = Touring(screen, playback, selection, voice, self.key_names)
        self.faults = Faults(playback, selection, voice, self.menus)
        partitions = Partitions(screen, playback, selection, self.touring, config, console.action_console, self.faults)
        self.press = partial(screen.call_next, self.perform)
        """Carries out an action as soon as the present key or click has been handled."""
        node_menu = NodeMenu(playback, selection, self.faults, self.menus, self.key_names, self.press)
        growth = Growth(playback, selection, voice, self.viewpoint)
        self.travel = Travel(playback, selection, voice, self.jobs, self.menus)
        console.readers += [self.travel.read, NoteControl(playback, self.viewpoint).read]
        self.playback.selected_service = lambda: self.selection.service
        breakpoints = BreakpointControl(playback, selection, voice, self.menus, console)
        self.following = FollowControl(playback, selection, voice, self.travel, self.jobs, console, self._marked_cell)
        self.travel.verbs["follow"] = self.following.follow
        self.concluding = Concluding(screen, playback, voice)
        self.presenting = Presenting(playback, self.travel, voice, self.viewpoint)
        self.client = ClientControl(playback, voice, self.following, self.viewpoint, lambda: self.view.show_tiles())
        console.readers.insert(0, self.client.read)
        self.own_key = OwnKeyControl(screen, playback, selection, voice, self.client)
        self.parts: list[object] = [self.following, self.client, self.own_key, self.presenting]
        """Controllers that come before the view, such as a lesson's."""
        self.shared: list[object] = [self.touring, playback, selection, console, growth, self.faults, partitions]
        """Controllers that come after the view."""
        self.shared += [self.travel, breakpoints, node_menu]

    def _marked_cell(self) -> Cell | None:
        return self.view.still().selected_cell()

    @property
    def run(self) -> LiveRun:
        return self.playback.run

    @property
    def chain(self) -> list[object]:
        """All that can take an action or a message, in the order in which they are asked."""
        return [*self.parts, *self.view.controllers, *self.shared]

    async def perform(self, action: str) -> bool:
        """Carry out an action of the table of keys. Returns False if the action has no meaning here."""
        if action.startswith("app."):
            return await self.screen.app.run_action(action)
        return await perform(self.chain, action)


async def perform(controllers: Iterable[object], action: str) -> bool:
    """Call `action_NAME` of the first controller that has it. One that raises SkipAction passes it to the next.

    Returns whether any has carried it out.
    """
    _, name, arguments = parse(action)
    for controller in controllers:
        if method := getattr(controller, f"action_{name}", None):
            try:
                if isawaitable(result := method(*arguments)):
                    await result
            except SkipAction:
                continue
            return True
    return False


def deliver(controllers: Iterable[object], message: Message) -> None:
    """Give the message to the first controller that has a handler for it, named as in Textual: `on_node_picked`."""
    for controller in controllers:
        if handler := getattr(controller, message.handler_name, None):
            handler(message)
            return
