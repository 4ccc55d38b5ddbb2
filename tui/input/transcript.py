"""What has been typed into the console and answered there. It is kept whether or not a console is on the screen."""

from __future__ import annotations

from collections.abc import Callable

from textual.content import Content

from playground.io import visible

MAX_LINES = 200
"""The most lines of answers kept."""

WELCOME = 'Type a command, or "help" for examples. Press Tab to complete.'


class Transcript:
    """The `listeners` are called after each new line."""

    def __init__(self) -> None:
        self.listeners: list[Callable[[], None]] = []
        self._lines = [Content.styled(WELCOME, "$text-muted")]

    @property
    def text(self) -> Content:
        """All lines, the oldest first."""
        return Content("\n").join(self._lines)

    def echo(self, text: str) -> None:
        """Add a line that the user has typed."""
        self._add(Content.assemble(("> ", "$text-muted"), (visible(text), "bold")))

    def reply(self, text: str) -> None:
        """Add the answer to a command."""
        self._add(_answer("  ", text, "$text"))

    def complain(self, text: str) -> None:
        """Add why a command was impossible."""
        self._add(_answer("x ", text, "$text-error"))

    def tell(self, text: str, good: bool) -> None:
        """Add how a request ended."""
        self._add(_answer("  ", text, "$text-success" if good else "$text-warning"))

    def _add(self, line: Content) -> None:
        self._lines = [*self._lines, line][-MAX_LINES:]
        for listener in self.listeners:
            listener()


def _answer(mark: str, text: str, style: str) -> Content:
    """A line to type stands in backquotes, and is highlighted."""
    lines = "\n  ".join(visible(line) for line in text.split("\n"))
    return Content.styled(mark + lines, style).highlight_regex("`[^`]+`", style="bold $text-accent")
