"""The widget that shows a canvas. Only rows that have changed are sent to the terminal."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import ClassVar

from rich.style import Style
from textual import events
from textual.filter import ANSIToTruecolor
from textual.geometry import Offset, Region, Size
from textual.message import Message
from textual.strip import Strip
from textual.theme import Theme
from textual.widget import Widget

from tui.drawing.canvas import Canvas, Marks, Target
from tui.drawing.drag import draw_drag
from tui.drawing.glyphs import UNICODE, Glyphs, in_ascii
from tui.drawing.paper import Paper, Row
from tui.drawing.style import Look
from tui.drawing.theme import ink
from tui.widgets.strips import strip_of
from tui.widgets.themes import palette_of

MIN_WIDTH = 12
"""A part with fewer columns stays empty: its border leaves no room for a word."""

WHEEL = 3
"""Rows."""

LEFT_BUTTON = 1
RIGHT_BUTTON = 3

Painter = Callable[[str, Size, Look], Canvas | None]
"""Paints the part with this name; None while there is nothing to show."""


class PartClicked(Message):
    """A click in the part `part`, in its column `x`. `target` is what was drawn there to be clicked, if anything.

    `service` is the one whose tile was drawn there; empty for another part.
    """

    def __init__(self, part: str, x: int, target: Target | None, is_double: bool, service: str = "") -> None:
        super().__init__()
        self.part = part
        self.x = x
        self.target = target
        self.is_double = is_double
        self.service = service


class NodeRightClicked(Message):
    """A click with the right button on a node, `at` a cell of the screen, in the tile of `service` or else outside."""

    def __init__(self, node: str, service: str, at: Offset) -> None:
        super().__init__()
        self.node = node
        self.service = service
        self.at = at


class LinkDrawn(Message):
    """The mouse was dragged from one machine to another."""

    def __init__(self, source: str, target: str) -> None:
        super().__init__()
        self.source = source
        self.target = target


class PartScrolled(Message):
    """The wheel was turned over the part `part`. `rows` is negative towards the top."""

    def __init__(self, part: str, rows: int) -> None:
        super().__init__()
        self.part = part
        self.rows = rows


class Part(Widget):
    """Shows what `painter` draws for `part`."""

    can_focus = True
    ALLOW_SELECT = False  # Textual cannot read text that is drawn line by line, and would copy the widget's name.
    clicks_are_taps: ClassVar[bool] = False
    """Whether a finger makes the clicks, which only the browser's page can tell. A tap on a node opens its menu."""

    def __init__(self, part: str, painter: Painter, glyphs: Glyphs, id: str = "") -> None:
        super().__init__(id=id or f"board-{part}")
        self.part = part
        self.glyphs = glyphs
        self._painter = painter
        self.marks = Marks()
        self._rows: list[Row] = []
        self._strips: list[Strip] = []
        self._pressed = ""
        """The machine on which the mouse button went down."""
        self._pressed_at = Offset()
        self._dragged_to: Offset | None = None
        self._has_dragged = False
        """Textual ends a drag with a click, which must not heal a link that happens to lie there."""

    def legend(self) -> Sequence[tuple[str, Style, str]]:
        """The signs that the part shows now, with their styles and meanings. Some were cut off or drawn over."""
        text = "\n".join(strip.text for strip in self._strips)
        found = []
        for meaning, (sign, style) in self.marks.legend.items():
            shown = sign if self.glyphs is UNICODE else "".join(map(in_ascii, sign))
            if shown in text:
                found.append((shown, style, meaning))
        return found

    @property
    def plain(self) -> str:
        """The part as text, for the clipboard."""
        return "\n".join(strip.text.rstrip() for strip in self._strips)

    def repaint(self) -> None:
        """Draw the part again, unless it is out of sight."""
        size = self.size
        if not size.area or not self.is_attached:
            return
        look = self.look
        drawn = self._painter(self.part, size, look) if size.width >= MIN_WIDTH else None
        canvas = drawn or Canvas.blank(size.width, size.height, look, {})
        if self._dragged_to is not None:
            draw_drag(canvas, self._pressed_at, self._dragged_to)
        self.marks = canvas.marks
        page = canvas.page
        if self.glyphs is not UNICODE:
            page.chars = [row if "".join(row).isascii() else [in_ascii(char[:1]) for char in row] for row in page.chars]
        self._put(page)

    @property
    def look(self) -> Look:
        """The current palette and glyphs."""
        return Look(palette_of(self.app.current_theme), self.glyphs, monochrome=self.app.no_color)

    def _put(self, page: Paper) -> None:
        if len(self._strips) != page.height or (self._rows and len(self._rows[0][0]) != page.width):
            self._rows = list(page.rows())
            self._strips = [strip_of(row) for row in self._rows]
            self.refresh()
            return
        # Whole rows: for each changed part of one, Textual would cut the row and send it again from its beginning.
        dirty: list[Region] = []
        for y, row in enumerate(page.rows()):
            if row != self._rows[y]:
                self._rows[y] = row
                self._strips[y] = strip_of(row)
                top = dirty.pop().y if dirty and dirty[-1].bottom == y else y
                dirty.append(Region(0, top, page.width, y + 1 - top))
        if dirty:
            self.refresh(*dirty)

    def render_lines(self, crop: Region) -> list[Strip]:
        """The strips are finished and in true colour, so Textual's styling, a fifth of a frame's time, is skipped.

        It is needed for a border of its own, for a size that has just changed, and for filters such as NO_COLOR's.
        """
        strips = self._strips
        fits = bool(strips) and self.outer_size == (strips[0].cell_length, len(strips))
        if (
            not fits
            or crop.bottom > len(strips)
            or any(type(line_filter) is not ANSIToTruecolor for line_filter in self.get_line_filters())
        ):
            return super().render_lines(crop)
        if crop.size == self.outer_size:
            return strips
        return [strips[y].crop(crop.x, crop.right) for y in crop.line_range]

    def render_line(self, y: int) -> Strip:
        if y < len(self._strips):
            return self._strips[y]
        palette = palette_of(self.app.current_theme)
        return Strip.blank(self.size.width, ink(palette.text, palette.panel))

    # ------------------------------------------------------------ when else to paint

    def on_mount(self) -> None:
        """Every cell changes with the theme."""
        self.app.theme_changed_signal.subscribe(self, self._on_theme)

    def _on_theme(self, _: Theme) -> None:
        self.repaint()

    def on_resize(self, _: events.Resize) -> None:
        self.repaint()

    # ------------------------------------------------------------ the mouse

    def _machine_at(self, event: events.MouseEvent) -> str:
        target = self.marks.at(event.x, event.y)
        return target.value if target is not None and target.kind == "node" else ""

    def on_mouse_down(self, event: events.MouseDown) -> None:
        self._pressed = self._machine_at(event)
        self._pressed_at = event.offset
        self._has_dragged = False

    def on_mouse_move(self, event: events.MouseMove) -> None:
        """A drag draws its line. The part captures the mouse, since the button may come up outside it."""
        if event.button != LEFT_BUTTON:  # It has come up unseen, as outside the terminal.
            self._end_drag()
        elif self._pressed and (self._dragged_to is not None or self._machine_at(event) != self._pressed):
            self.capture_mouse()
            self._has_dragged = True
            self._dragged_to = event.offset.clamp(*self.size)
            self.repaint()

    def on_mouse_up(self, event: events.MouseUp) -> None:
        source = self._pressed
        target = self._machine_at(event)
        self._end_drag()
        if source and target and source != target:
            self.post_message(LinkDrawn(source, target))

    def _end_drag(self) -> None:
        self._pressed = ""
        if self._dragged_to is not None:
            self._dragged_to = None
            self.release_mouse()
            self.repaint()

    def on_click(self, event: events.Click) -> None:
        if self._has_dragged:
            return
        if (event.button == RIGHT_BUTTON or self.clicks_are_taps) and (node := self._machine_at(event)):
            self.post_message(NodeRightClicked(node, self.marks.service, event.screen_offset))
            return
        target = self.marks.at(event.x, event.y)
        self.post_message(PartClicked(self.part, event.x, target, event.chain > 1, self.marks.service))

    def on_mouse_scroll_up(self) -> None:
        self.post_message(PartScrolled(self.part, -WHEEL))

    def on_mouse_scroll_down(self) -> None:
        self.post_message(PartScrolled(self.part, WHEEL))
