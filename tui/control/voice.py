"""How controllers answer the user: in the status line, in the console, and with a new picture."""

from __future__ import annotations

from collections.abc import Callable

from playground.io import BadInput
from tui.input.key_commands import CannotNow
from tui.input.transcript import Transcript


class StatusLine:
    """The answer to the latest key. The view shows it below the story, and `listener` tells it of a new one."""

    def __init__(self, listener: Callable[[], object]) -> None:
        self._listener = listener
        self.plain = ""
        self.times_said = 0
        self.is_warning = False

    def say(self, text: str, style: str = "$text") -> None:
        """Show a message, or why a key cannot act."""
        self.plain = text
        self.times_said = self.times_said + 1
        self.is_warning = style in ("$text-warning", "$text-error")
        self._listener()


class Voice:
    """`paint` shows the world as it is now. With False, it updates only what moves."""

    def __init__(self, status: StatusLine, transcript: Transcript, paint: Callable[[bool], None]) -> None:
        self._status = status
        self._transcript = transcript
        self._paint = paint
        self._news: str | None = None

    def paint(self, everything: bool = True) -> None:
        """Show the world as it is now."""
        self._paint(everything)

    def say(self, text: str, style: str = "$text") -> None:
        """Show a message in the status line."""
        self._status.say(text, style)

    @property
    def said(self) -> str:
        """The message in the status line."""
        return self._status.plain

    def warn(self, text: str) -> None:
        """Say why a key cannot act."""
        self.say(text, "$text-warning")

    def tell(self, text: str, good: bool) -> None:
        """Report the end of a request in the console and in the status line, since the console may be closed.

        A mere "ok" is no news there: the story tells what the request has done.
        """
        self._transcript.tell(text, good)
        if not (good and text.endswith(": ok")):
            self.say(text, "$text-success" if good else "$text-warning")
        elif self.said != self._news:
            self.say("")

    def announce(self, text: str) -> None:
        """Show news that is not the response to a key. The "ok" of some request does not remove it."""
        self._news = text
        self.say(text)

    def log(self, text: str) -> None:
        """Add a line to the console alone, for routine output that must not replace the status line's message."""
        self._transcript.reply(text)

    def attempt(self, action: Callable[[], object]) -> None:
        """Call `action`, and paint. If it is impossible now, say why."""
        try:
            action()
        except CannotNow as reason:
            self.warn(str(reason))
        except BadInput as mistake:
            self.say(str(mistake), "$text-error")
        self.paint()
