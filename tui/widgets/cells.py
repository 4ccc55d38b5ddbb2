"""The base of all panes that are made of cells.

A pane paints a frame with a pure function. Only rows that have changed are sent to the terminal.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from rich.style import Style
from textual import events
from textual.filter import ANSIToTruecolor
from textual.geometry import Region, Size
from textual.message import Message
from textual.strip import Strip
from textual.theme import Theme
from textual.widget import Widget

from tui.drawing.glyphs import UNICODE, Glyphs, in_ascii
from tui.drawing.names import color_names
from tui.drawing.paper import Paper, Row, clip, strip_of
from tui.drawing.signs import Explained, Sign, found_in
from tui.drawing.style import Look
from tui.drawing.theme import ink, mix, palette_of
from tui.frame.frame import Bar, Frame


class NodePicked(Message):
    """A node was selected. `opened` asks for more about it."""

    def __init__(self, node: str, opened: bool = False) -> None:
        super().__init__()
        self.node = node
        self.opened = opened


class LinkPicked(Message):
    """The link between two nodes was selected, or drawn from `source` to `target`."""

    def __init__(self, source: str, target: str, opened: bool = False) -> None:
        super().__init__()
        self.source = source
        self.target = target
        self.opened = opened


class EventPicked(Message):
    """Line `number` of the event log was selected. It happened at `at` on `node`, which may be empty."""

    def __init__(self, number: int, at: int, node: str) -> None:
        super().__init__()
        self.number = number
        self.at = at
        self.node = node


class InstantPicked(Message):
    """An instant on the timeline was selected."""

    def __init__(self, at: int) -> None:
        super().__init__()
        self.at = at


MIN_WIDTH = 12
"""A pane with fewer columns stays empty: its border leaves no room for a word."""


class CellWidget(Widget):
    """A pane. `show` gives it a frame, and subclasses implement `paint`."""

    can_focus = True
    ALLOW_SELECT = False  # Textual cannot read text that is drawn line by line, and would copy the widget's name.

    def __init__(self, glyphs: Glyphs = UNICODE, id: str | None = None) -> None:
        super().__init__(id=id)
        self.glyphs = glyphs
        self._frame: Frame | None = None
        self._rows: list[Row] = []
        self._strips: list[Strip] = []

    # ------------------------------------------------------------ for subclasses

    def paint(self, frame: Frame, size: Size, look: Look) -> Paper:
        """Paint the page for this frame. Pure."""
        raise NotImplementedError

    def concerns(self, old: Frame, new: Frame) -> bool:
        """Whether anything in this pane may differ between the two frames."""
        return old is not new

    def signs(self, frame: Frame, glyphs: Glyphs) -> Iterable[Sign]:
        """The signs that the pane may show in this frame."""
        return ()

    # ------------------------------------------------------------ showing

    def legend(self) -> Sequence[Explained]:
        """The signs that the pane shows now."""
        return () if self._frame is None else found_in(self._rows, self.signs(self._frame, self.glyphs))

    @property
    def frame(self) -> Frame | None:
        """The frame shown last."""
        return self._frame

    @property
    def plain(self) -> str:
        """The pane as text, for the clipboard."""
        return "\n".join(strip.text.rstrip() for strip in self._strips)

    def show(self, frame: Frame) -> None:
        """Show this frame. Only what has changed is painted."""
        old, self._frame = self._frame, frame
        if old is None or not self._strips or self.concerns(old, frame):
            self.repaint()

    def repaint(self) -> None:
        """Paint the last frame again, after a change outside the frame."""
        size = self.size
        if self._frame is None or not size.area or not self.is_attached:
            return
        look = self.look
        page = self.paint(self._frame, size, look) if size.width >= MIN_WIDTH else self._blank(size)
        color_names(page, tuple(node.name for node in self._frame.servers), look)
        self.display_page(page)

    def display_page(self, page: Paper) -> None:
        """Show a page of the widget's size."""
        if self.glyphs is not UNICODE:
            page.chars = [row if "".join(row).isascii() else list(map(in_ascii, row)) for row in page.chars]
        self._put(page)

    def _blank(self, size: Size) -> Paper:
        palette = self.look.palette
        return Paper(size.width, size.height, ink(palette.text, palette.panel))

    @property
    def look(self) -> Look:
        """The current palette and glyphs."""
        return Look(palette_of(self.app.current_theme), self.glyphs, self.has_focus, self.app.no_color)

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
            or any(type(each) is not ANSIToTruecolor for each in self.get_line_filters())
        ):
            return super().render_lines(crop)
        if crop.size == self.outer_size:
            return strips
        return [strips[y].crop(crop.x, crop.right) for y in crop.line_range]

    def render_line(self, y: int) -> Strip:
        """The line, as Textual asks for it."""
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

    def watch_has_focus(self, has_focus: bool) -> None:
        """The border is brighter with focus. (Focus events come before Textual counts the widget as focused.)"""
        self.repaint()


# ---------------------------------------------------------------- what panes have in common


def panel(size: Size, look: Look, title: str, right: str = "", color: str = "", ground: str = "") -> Paper:
    """An empty pane with a border, a title and a remark on the right. `color` is that of the title and the border."""
    palette = look.palette
    ground = ground or palette.panel
    page = Paper(size.width, size.height, ink(palette.dim, ground))
    page.box(0, 0, size.width, size.height, look.glyphs.panel, frame_style(look, ground, color))
    end = page.text(2, 0, f" {clip(title, size.width - 6)} ", ink(color or palette.text, ground, bold=True))
    if right and size.width - len(right) - 4 > end:
        page.text(size.width - len(right) - 4, 0, f" {right} ", ink(palette.dim, ground))
    return page


def frame_style(look: Look, ground: str, color: str = "") -> Style:
    """The border's style, which is brighter with focus."""
    palette = look.palette
    if look.focused:
        return ink(color or palette.sky, ground)
    return ink(mix(palette.line, color, 0.45) if color else palette.line, ground)


LAST = 0.2
"""Below this share, a timer has nearly run out."""

Span = tuple[str, Style]
"""Text and its style."""


def timer_bar(width: int, timer: Bar, color: str, ground: str, look: Look) -> tuple[Span, Span, Span]:
    """The remaining part of a timer. The last fifth of an election timer is vermilion."""
    ends = timer.name == "election" and timer.fraction < LAST
    return bar(width, timer.fraction, look.palette.vermilion if ends else color, ground, look)


def bar(width: int, share: float, color: str, ground: str, look: Look) -> tuple[Span, Span, Span]:
    """A bar of which `share` is full."""
    glyphs = look.glyphs
    exact = max(0.0, min(1.0, share)) * width
    full = int(exact)
    half = full < width and exact - full > 0.4
    strong = ink(mix(ground, color, 0.85), ground)
    weak = ink(mix(ground, color, 0.28), ground)
    return (
        (glyphs.bar_full * full, strong),
        (glyphs.bar_half * half, strong),
        (glyphs.bar_rest * (width - full - half), weak),
    )


def draw_spans(page: Paper, x: int, y: int, spans: Iterable[Span], until: int | None = None) -> int:
    """Draw the spans one after the other. Returns the column after the last."""
    for text, style in spans:
        x = page.text(x, y, text, style, until)
    return x
