"""The status line as the widget that it was up to 0.2.0. The screen now draws it as a part of its footer."""

from __future__ import annotations

from textual.content import Content
from textual.widget import Widget


class StatusLine(Widget):
    """The latest message, and then the speed."""

    def __init__(self, id: str | None = None) -> None:
        super().__init__(id=id)
        self.plain = ""
        self.times_said = 0
        self.is_warning = False
        self._style = ""
        self._pace = ("", "")

    def say(self, text: str, style: str = "$text") -> None:
        self.plain = text
        self._style = style
        self.is_warning = style in ("$text-warning", "$text-error")
        self.times_said += 1
        self.refresh()

    def show_pace(self, text: str, style: str = "$text-muted") -> None:
        self._pace = text, style
        self.refresh()

    def render(self) -> Content:
        return Content.assemble(" ", (self.plain, self._style), "  ", self._pace)
