"""The base of a plug-in's pane, and its border. The widget is never mounted: the adapter only asks it to draw."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, ClassVar

from textual.binding import BindingType
from textual.geometry import Size
from textual.widget import Widget

from cluster_playground.compat.panes.drawing import panel
from cluster_playground.compat.panes.frame import Frame
from cluster_playground.compat.panes.lines import Spot
from cluster_playground.compat.panes.signs import VALUES, Sign, of_requests, of_roles, of_selection
from tui.drawing.glyphs import UNICODE, Glyphs
from tui.drawing.paper import Paper
from tui.drawing.style import Look
from tui.drawing.theme import ink

FIRST = 2
"""The column of the first name in the border."""


def tab_at(frame: Frame, x: int, width: int = 1_000, first: int = FIRST) -> str:
    """The service whose name is at this column; empty if there is none."""
    for begin, end, service in _tabs(frame, width, first):
        if begin <= x < end:
            return service
    return ""


def _tabs(frame: Frame, width: int, first: int) -> list[tuple[int, int, str]]:
    """The begin and end of each name, including the spaces around it. If there is no room for all, those near the
    selected one.
    """
    names = [service.name for service in frame.services]
    shown = names
    while len(shown) > 1 and first + sum(len(name) + 3 for name in shown) > width - 1:
        shown = shown[1:] if frame.service in shown[(len(shown) + 1) // 2 :] else shown[:-1]
    places = []
    for name in shown:
        end = first + len(name) + 2
        places.append((first, end, name))
        first = end + 1
    return places


def tabbed_panel(frame: Frame, size: Size, look: Look, title: str, right: str = "", color: str = "") -> Paper:
    """An empty pane. With several services, their names replace the title. `right` is left out if it does not fit."""
    if not wants_tabs(frame):
        return panel(size, look, title, right, color)
    end = _tabs(frame, size.width, FIRST)[-1][1]
    page = panel(size, look, "", right if end + len(right) + 5 <= size.width else "", color)
    draw_tabs(page, 0, frame, look, look.palette.panel)
    return page


def draw_tabs(page: Paper, y: int, frame: Frame, look: Look, ground: str, first: int = FIRST) -> int:
    """Draw the names, with the selected one highlighted. Returns the column after them."""
    colors = look.palette
    end = first
    for begin, end, service in _tabs(frame, page.width, first):
        chosen = service == frame.service
        if begin > first:
            page.text(begin - 1, y, look.glyphs.separator, ink(colors.line, ground))
        style = ink(colors.gold if chosen else colors.dim, ground, bold=chosen, underline=chosen)
        page.text(begin, y, " ", ink(colors.dim, ground))
        page.text(begin + 1, y, service, style)
        page.text(end - 1, y, " ", ink(colors.dim, ground))
    return end


def wants_tabs(frame: Frame) -> bool:
    """Whether panes show the names of the services."""
    return frame.tabs and len(frame.services) > 1


# ---------------------------------------------------------------- the widget

CHOOSING: list[BindingType] = [("up", "choose(-1)", "The one before"), ("down", "choose(1)", "The next one")]
"""Bindings for panes with items to choose from."""


class CellWidget(Widget):
    """A pane. `frame` is the one that it is asked to paint."""

    def __init__(self, glyphs: Glyphs = UNICODE, id: str | None = None) -> None:
        super().__init__(id=id)
        self.glyphs = glyphs
        self.frame: Frame | None = None

    def paint(self, frame: Frame, size: Size, look: Look) -> Paper:
        raise NotImplementedError

    def signs(self, frame: Frame, glyphs: Glyphs) -> Iterable[Sign]:
        """The signs that the pane may show in this frame."""
        return ()


class ServicePane(CellWidget):
    """The pane of a system. If several services run the system, it shows the selected one, else the first.

    Subclasses say what they show and draw it.
    """

    lets_go: ClassVar[bool] = True
    """Whether a second click on the chosen item cancels the choice."""

    # ------------------------------------------------------------ for subclasses

    def made(self, frame: Frame) -> Any:
        """The content for this pane in a frame; None if there is none."""
        raise NotImplementedError

    def draw(self, frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
        """Draw the pane. Returns the page, and the spots that can be clicked. Pure."""
        raise NotImplementedError

    def items(self, made: Any) -> tuple[Sequence[str], str]:
        """The items to choose from, and the chosen one."""
        return (), ""

    def node_at(self, made: Any, x: int, y: int) -> str:
        """The node at a cell that is not one of the spots; empty if there is none."""
        return ""

    def own_signs(self, glyphs: Glyphs) -> Iterable[Sign]:
        """The glyphs that have a meaning of their own in this pane."""
        return ()

    # ------------------------------------------------------------ what all do alike

    def signs(self, frame: Frame, glyphs: Glyphs) -> Iterator[Sign]:
        own = list(self.own_signs(glyphs))
        roles = of_roles((node.role for node in frame.nodes if not node.client), glyphs)
        yield from own
        yield from (sign for sign in roles if all(sign.pattern != other.pattern for other in own))
        yield of_selection(glyphs)
        yield from of_requests(glyphs)
        yield VALUES
        yield from (sign for service in frame.services if service.kind == self.id for sign in service.notation)

    def paint(self, frame: Frame, size: Size, look: Look) -> Paper:
        return self.draw(frame, size, look)[0]

    def concerns(self, old: Frame, new: Frame) -> bool:
        """The pane shows its content, the selected node, and the names of the services."""
        if (old.selected, old.service, old.tabs) != (new.selected, new.service, new.tabs):
            return True
        return bool(self.made(old) != self.made(new))
