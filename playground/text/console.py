"""Reports with colours and tables. Control characters in texts from outside are escaped, wherever they appear."""

from __future__ import annotations

from collections.abc import Iterable

from rich.console import Console, ConsoleOptions, RenderableType
from rich.segment import Segment

from playground.io.escaping import visible_lines

NARROWEST = 40
"""Columns. Some build servers set `COLUMNS=0`, with which Rich prints nothing at all."""


class Report(Console):
    """A Rich console that escapes control characters, and never interprets `[red]` or `:fire:` in a string."""

    def __init__(self, stderr: bool = False) -> None:
        super().__init__(stderr=stderr, markup=False, emoji=False)
        if self.width < NARROWEST:
            self.width = NARROWEST

    def render(self, renderable: RenderableType, options: ConsoleOptions | None = None) -> Iterable[Segment]:
        """The segments of `renderable`, escaped after layout, so that no wrapper around the text can hide one."""
        for segment in super().render(renderable, options):
            yield segment if segment.control else segment._replace(text=visible_lines(segment.text))
