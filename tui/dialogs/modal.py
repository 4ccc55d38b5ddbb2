"""The base of everything that opens over the main screen, and the list that it shows.

A modal screen is left once. Keys and clicks that were queued at that moment are dropped, since they must not close the
screen below.
"""

from __future__ import annotations

from functools import lru_cache
from typing import ClassVar

from rich.segment import Segment
from rich.style import Style
from textual import events
from textual.actions import SkipAction
from textual.await_complete import AwaitComplete
from textual.binding import Binding, BindingType
from textual.color import Color
from textual.filter import ANSIToTruecolor
from textual.geometry import Region
from textual.renderables.background_screen import BackgroundScreen
from textual.screen import ModalScreen
from textual.strip import Strip
from textual.widgets import OptionList

from tui.dialogs.steady import SteadyScreen
from tui.input.keys import BY_ACTION


class Modal[T](ModalScreen[T], SteadyScreen[T]):
    """The base of every menu and list."""

    BINDINGS: ClassVar[list[BindingType]] = [
        BY_ACTION["app.suspend_process"].binding(),
        Binding("ctrl+c", "copy_or_quit", show=False),
    ]
    """A modal screen hides the app's own keys."""

    def __init__(self) -> None:
        super().__init__()
        self._backdrop: dict[int, tuple[object, Strip]] = {}
        """By row: what it was made from, and the result."""

    def render_lines(self, crop: Region) -> list[Strip]:
        """The screen below, dimmed. Textual's own way takes 50 ms, whenever a single cell down there has changed."""
        stack = self.app.screen_stack
        shade = self.styles.background
        if self.BLANK or self not in stack[1:]:
            return super().render_lines(crop)
        below = stack[stack.index(self) - 1]._compositor.render_strips()
        rows = (self._dimmed(y, list(below[y]) if y < len(below) else [], shade) for y in crop.line_range)
        return [row.crop_extend(crop.x, crop.right, _shaded(None, shade)) for row in rows]

    def _dimmed(self, y: int, segments: list[Segment], shade: Color) -> Strip:
        if y not in self._backdrop or self._backdrop[y][0] != (segments, shade):
            strip = Strip([Segment(text, _shaded(style, shade)) for text, style, _ in segments])
            for line_filter in self.get_line_filters():
                strip = strip if type(line_filter) is ANSIToTruecolor else strip.apply_filter(line_filter, shade)
            self._backdrop[y] = (segments, shade), strip
        return self._backdrop[y][1]

    async def on_mouse_down(self, event: events.MouseDown) -> None:
        """A click beside the window is Esc, for those who have no keyboard."""
        if self.on_top and self.get_widget_at(event.screen_x, event.screen_y)[0] is self:
            await self.app._check_bindings("escape", priority=True)

    def action_copy_or_quit(self) -> None:
        """Ctrl+C does here what it does on the main screen."""
        try:
            self.action_copy_text()
        except SkipAction:
            self.app.action_help_quit()

    @property
    def on_top(self) -> bool:
        """Whether this is the visible screen."""
        return self.app.screen is self

    def dismiss(self, result: T | None = None) -> AwaitComplete:
        """Leave, unless that has already happened."""
        return super().dismiss(result) if self.on_top else AwaitComplete()


@lru_cache(maxsize=4096)
def _shaded(style: Style | None, shade: Color) -> Style | None:
    (segment,) = BackgroundScreen.process_segments([Segment("", style)], shade)
    return segment.style


class Lines(OptionList):
    """A list for windows of any size, which can become shorter. Textual's own looks up lines that do not exist."""

    def on_click(self, event: events.Click) -> None:
        """Ignore a click on a line that was removed in the meantime."""
        place = event.style.meta.get("option")
        if place is not None and place >= self.option_count:
            event.prevent_default()

    def watch_show_vertical_scrollbar(self) -> None:
        """Wrap the lines again. Textual keeps their heights for the old width, and would cut off their last words."""
        self.call_next(self._clear_caches)

    def turn(self, pages: int) -> None:
        """Scroll by whole pages, and mark the first line that begins in sight. At either end, mark that end."""
        rows = self.scrollable_content_region.height
        top = int(self.scroll_y)
        if not rows or not self._lines:
            return
        wanted = max(0, min(int(self.max_scroll_y), top + pages * rows))
        if wanted == top:
            self.highlighted = self.option_count - 1 if pages > 0 else 0
            return
        self.scroll_to(y=wanted, animate=False, immediate=True)
        in_sight = self._lines[wanted : wanted + rows]
        self.highlighted = next((option for option, row in in_sight if row == 0), self.highlighted)

    def action_page_up(self) -> None:
        """Without room for a line there are no pages."""
        if self.scrollable_content_region:
            super().action_page_up()  # type: ignore[no-untyped-call]

    def action_page_down(self) -> None:
        if self.scrollable_content_region:
            super().action_page_down()  # type: ignore[no-untyped-call]
