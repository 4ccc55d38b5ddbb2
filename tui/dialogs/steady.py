"""The base of all screens: it survives events that come late, when the program is busy or the user is quick."""

from __future__ import annotations

from textual import events
from textual.geometry import Offset
from textual.screen import Screen
from textual.widget import Widget


class SteadyScreen[Result](Screen[Result]):
    """Works around three races in Textual 8.2."""

    def on_resize(self, event: events.Resize) -> None:
        """Drop a size that the window no longer has.

        A screen that is laid out in a new size sends itself that size once more. With two sizes in its queue, each is
        new when its turn comes, so they would alternate for ever.
        """
        if event.size != self.app.size:
            event.prevent_default().stop()

    def get_widget_and_offset_at(self, x: int, y: int) -> tuple[Widget | None, Offset | None]:
        """A removed widget keeps its place until the next layout, but a selection cannot begin in it."""
        widget, offset = super().get_widget_and_offset_at(x, y)
        return (widget, offset) if widget is not None and widget.is_attached else (None, None)

    def get_selected_text(self) -> str | None:
        """None if the text has become shorter since it was selected, and now ends before the selection begins."""
        try:
            return super().get_selected_text()
        except IndexError:
            return None
