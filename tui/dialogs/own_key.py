"""The window in which the user types a key for the client panel. It shows where the key lands as they type."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.content import Content
from textual.widgets import Input, Static

from playground.io import BadInput
from tui.dialogs.modal import Modal
from tui.input.typed_key import TypedKey, parse_typed_key
from tui.widgets.typing_line import TypingLine

ABOUT = "Type a key to see which nodes hold it. Add =VALUE to choose what to write."
PLACEHOLDER = "user1, or user1=hello"
HINTS = "Enter: place the key  [@click=screen.dismiss]Esc: close[/]"
TO_REMOVE = "Enter removes the mark of your key."


class OwnKeyWindow(Modal[None]):
    """`describe` returns the lines about a key. `then` gets the typed key, or None to remove the `current` one."""

    DEFAULT_CSS = """
    OwnKeyWindow { align: center bottom; background: $background 20%; }
    OwnKeyWindow > Vertical {
        width: 100; max-width: 100%; height: auto; max-height: 100%; padding: 0 1;
        background: $surface; border: round $primary; border-title-style: bold;
    }
    OwnKeyWindow Input { background: $boost; }
    OwnKeyWindow #about { color: $text-muted; }
    OwnKeyWindow #landing { min-height: 5; }
    """
    BINDINGS: ClassVar[list[BindingType]] = [Binding("escape", "dismiss", show=False, priority=True)]

    def __init__(
        self, current: str, describe: Callable[[str], Sequence[str]], then: Callable[[TypedKey | None], None]
    ) -> None:
        super().__init__()
        self._current = current
        self._describe = describe
        self._then = then
        self._landing = Static(id="landing")

    def compose(self) -> ComposeResult:
        with Vertical() as box:
            box.border_title = "your own key"
            box.border_subtitle = HINTS
            yield Static(ABOUT, id="about")
            line = TypingLine(self._current, placeholder=PLACEHOLDER, compact=True)
            line.cursor_blink = False
            yield line
            yield self._landing

    def on_mount(self) -> None:
        self._show(self._current)
        self.query_one(Input).focus()

    def on_input_changed(self, event: Input.Changed) -> None:
        self._show(event.value)

    def _show(self, text: str) -> None:
        if not text.strip():
            self._landing.update(Content(TO_REMOVE if self._current else ""))
        elif typed := self._parsed(text):
            self._landing.update(Content("\n".join(self._describe(typed.key))))

    def _parsed(self, text: str) -> TypedKey | None:
        """Return the typed key, or show why it is invalid and return None."""
        try:
            return parse_typed_key(text)
        except BadInput as error:
            self._landing.update(Content.styled(str(error), "$text-warning"))
            return None

    def on_input_submitted(self, event: Input.Submitted) -> None:
        """Place the key. The window stays open if the key is invalid."""
        wants_removal = bool(self._current) and not event.value.strip()
        typed = None if wants_removal else self._parsed(event.value)
        if self.on_top and (typed or wants_removal):
            self.dismiss()
            self._then(typed)
