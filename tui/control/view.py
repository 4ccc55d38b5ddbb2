"""What controllers and windows need of the view, and how a widget that takes keys is added below it."""

from __future__ import annotations

from asyncio import create_task
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Protocol

from textual.widget import Widget

from playground.model import LogLine
from tui.dashboard.picture import Picture, Viewpoint


@dataclass(frozen=True, slots=True)
class About:
    """What help says about the part with the focus."""

    name: str
    title: str
    text: str


class View(Protocol):
    """`tui.views.dashboard.DashboardView`, as the layers below it see it."""

    viewpoint: Viewpoint
    controllers: tuple[object, ...]
    """The objects that take the view's keys and messages."""

    def about(self) -> About:
        """What help says first."""

    def still(self) -> Picture:
        """A picture of the present moment."""

    def text(self) -> str:
        """The part with the focus, for the clipboard."""

    def picked_event(self) -> LogLine | None:
        """The event that `why` explains, if one is selected."""

    def show_message(self) -> None:
        """Only the message has changed."""

    def show_tiles(self) -> None:
        """Leave the zoom, and show all tiles."""

    def take_focus(self) -> None:
        """Take the keyboard back from a line that was typed into."""


class Mounts:
    """Adds widgets below the view when they are first needed. Keys wait for that in `settled`."""

    def __init__(self, screen: Widget) -> None:
        self._screen = screen
        self._mounting: list[Awaitable[None]] = []

    def show(self, widget: Widget, then: Callable[[], object]) -> None:
        """Call `then` once the widget is on the screen."""
        if widget.is_attached:
            then()
            return
        mounted = self._screen.mount(widget, after="#board")

        async def finish() -> None:
            await mounted
            if widget.is_attached:
                then()

        self._mounting.append(create_task(finish()))

    async def settled(self) -> None:
        """Wait until all that `show` was given is on the screen."""
        while self._mounting:
            await (first := self._mounting[0])
            self._mounting = [mount for mount in self._mounting if mount is not first]
