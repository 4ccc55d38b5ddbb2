"""The base of the systems' panes: the names of the services in the upper border, choosing an item, and clicks.

A pane only draws. The screen keeps the chosen item and is told with `ItemPicked`. With a single service, the border
shows a plain title.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, ClassVar

from textual import events
from textual.binding import BindingType
from textual.geometry import Size
from textual.message import Message

from tui.drawing.glyphs import Glyphs
from tui.drawing.paper import Paper
from tui.drawing.signs import VALUES, Sign, of_requests, of_roles, of_selection
from tui.drawing.style import Look
from tui.drawing.theme import ink
from tui.frame.frame import Frame
from tui.widgets.cells import CellWidget, NodePicked, panel
from tui.widgets.lines import Spot

FIRST = 2
"""The column of the first name in the border."""


class ServicePicked(Message):
    """A service was selected."""

    def __init__(self, service: str) -> None:
        super().__init__()
        self.service = service


class ItemPicked(Message):
    """An item (a key, a partition) was chosen in a service's pane; empty for none."""

    def __init__(self, service: str, item: str) -> None:
        super().__init__()
        self.service = service
        self.item = item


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
    names = [each.name for each in frame.services]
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
    colors, end = look.palette, first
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


class ServicePane(CellWidget):
    """The pane of a system. If several services run the system, it shows the selected one, else the first.

    Subclasses say what they show and draw it. Their `DEFAULT_CSS` sets their height.
    """

    SCOPED_CSS = False
    DEFAULT_CSS = """
    ServicePane { height: 16; max-height: 63%; }
    .wide ServicePane { height: 23; }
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
        yield from (each for each in roles if all(each.pattern != other.pattern for other in own))
        yield of_selection(glyphs)
        yield from of_requests(glyphs)
        yield VALUES
        yield from (sign for each in frame.services if each.kind == self.id for sign in each.notation)

    def paint(self, frame: Frame, size: Size, look: Look) -> Paper:
        return self.draw(frame, size, look)[0]

    def concerns(self, old: Frame, new: Frame) -> bool:
        """The pane shows its content, the selected node, and the names of the services."""
        if (old.selected, old.service, old.tabs) != (new.selected, new.service, new.tabs):
            return True
        return bool(self.made(old) != self.made(new))

    def action_choose(self, by: int) -> None:
        """Choose the next or previous item."""
        made = self.made(self.frame) if self.frame is not None else None
        names, chosen = self.items(made) if made is not None else ((), "")
        if names:
            place = names.index(chosen) + by if chosen in names else 0
            self._pick(made, names[place % len(names)])

    def on_click(self, event: events.Click) -> None:
        """Select a service, an item or a node."""
        frame = self.frame
        made = self.made(frame) if frame is not None else None
        if frame is None or made is None:
            return
        if event.y == 0 and wants_tabs(frame):
            self.post_message(ServicePicked(tab_at(frame, event.x, self.size.width)))
            return
        spots = self.draw(frame, self.size, self.look)[1]
        spot = next((each for each in spots if each.y == event.y and each.x <= event.x < each.x + each.width), None)
        if spot is not None and spot.key:
            again = self.lets_go and spot.key == self.items(made)[1]
            self._pick(made, "" if again else spot.key)
        elif node := spot.node if spot is not None else self.node_at(made, event.x, event.y):
            self.post_message(NodePicked(node, opened=event.chain == 2))

    def _pick(self, made: Any, item: str) -> None:
        assert self.frame is not None, "Who picks something has seen a frame."
        service = next(name for name, each in self.frame.panes.items() if each is made)
        self.post_message(ItemPicked(service, item))
