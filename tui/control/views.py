"""What a view of the main screen is, and which one is shown.

A view is made, and its widgets are built, when it is first shown. A hidden view gets no frames.
"""

from __future__ import annotations

from asyncio import create_task
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass
from typing import Any

from textual.screen import Screen
from textual.widget import Widget

from playground.session.events.happening import Happening
from tui.frame.frame import Frame
from tui.input.keys import Key, for_pane
from tui.widgets.containers import Column

DETAIL = "detail"
"""The view with the map, the pane of one system and the inspector."""

DASHBOARD = "dashboard"
"""The view with a tile for each system."""


@dataclass(frozen=True, slots=True)
class About:
    """What help says about a pane. `name` is the widget's id."""

    name: str
    title: str
    text: str


class View:
    """Widgets between the top line and the status line. While it is shown, its `action_` and `on_` methods come before
    those of the controllers.
    """

    pane = ""
    """The name of the pane with the keyboard focus."""

    has_header = False
    """Whether the view shows the run's state and the latest message itself, in place of the screen's two lines."""

    def build(self) -> Iterable[Widget]:
        """The widgets, from top to bottom. Called once."""
        raise NotImplementedError

    def show(self, everything: bool) -> Frame | None:
        """Take a frame and show it; unless `everything`, only what moves. Returns the frame if it is a whole one."""
        raise NotImplementedError

    def about(self) -> About:
        """What help says first."""
        raise NotImplementedError

    def show_message(self) -> None:
        """Only the message has changed. A view that shows it by itself paints just that."""

    def enter(self) -> None:
        """The view has come into sight, with its widgets mounted. It sets the focus."""

    def leave(self) -> None:
        """Another view is about to be shown."""

    def console_opens(self) -> None:
        """The console is about to take the focus."""

    def console_closed(self) -> None:
        """The console has given the focus back."""
        self.enter()

    def footer(self, keys: tuple[Key, ...]) -> tuple[Key, ...]:
        """The keys for the footer, with the ranks and labels that they have in this view."""
        return keys

    def labels(self, usual: dict[str, str]) -> dict[str, str]:
        """The names that keys have just now, by action. An empty name hides the key."""
        return usual

    def help_keys(self, keys: tuple[Key, ...]) -> tuple[Key, ...]:
        """All keys, in the order in which help lists them."""
        return for_pane(self.pane, keys)

    def picked_event(self) -> Happening | None:
        """The event that `why` explains, if one is selected."""
        return None


class Views:
    """The screen has the class `in-NAME` for the view that is shown. Escape leads back to `home`."""

    def __init__(self, screen: Screen[Any], home: str) -> None:
        self._screen = screen
        self.home = self.name = home
        self.is_detour = False
        """Whether a key for one of its panes has led to the view, so that leaving the pane leaves the view too."""
        self._makers: dict[str, Callable[[], View]] = {}
        self._made: dict[str, View] = {}
        self._roots: dict[str, Widget] = {}
        self._mounting: list[Awaitable[None]] = []
        screen.add_class(f"in-{home}", update=False)

    def add(self, name: str, make: Callable[[], View]) -> None:
        """Offer a view. `make` is called when it is first needed, so it can import the view's module."""
        self._makers[name] = make

    def __getitem__(self, name: str) -> View:
        if name not in self._made:
            self._made[name] = self._makers[name]()
        return self._made[name]

    @property
    def current(self) -> View:
        """The view that is shown."""
        return self[self.name]

    @property
    def root(self) -> Widget:
        """The container of the current view's widgets."""
        if self.name not in self._roots:
            self._roots[self.name] = Column(*self.current.build(), id=f"{self.name}-view")
        return self._roots[self.name]

    def show(self, name: str) -> None:
        """Show another view."""
        if name == self.name:
            return
        old, is_built = self.root, name in self._roots
        self.current.leave()
        old.display = False
        self._screen.set_focus(None)
        self._screen.update_classes({f"in-{self.name}": False, f"in-{name}": True, "typing": False})
        self.name, self.is_detour = name, False
        self.root.display = True
        if not is_built:
            self.mount(self._screen, self.root, self._enter, after=old)
        self._enter()

    def _enter(self) -> None:
        if self.root.is_mounted:
            self.current.enter()

    def mount(self, parent: Widget, widget: Widget, then: Callable[[], None], after: Widget | None = None) -> None:
        """Mount a widget that takes keys, and call `then` once it is there. Keys wait for that in `settled`."""
        mounted = parent.mount(widget, after=after)

        async def finish() -> None:
            await mounted
            if widget.is_attached:
                then()

        self._mounting.append(create_task(finish()))

    async def settled(self) -> None:
        """Wait until all that `mount` was given is on the screen."""
        while self._mounting:
            await (first := self._mounting[0])
            self._mounting = [each for each in self._mounting if each is not first]
