"""Lines to type into. Keys take effect in the order in which they were typed, however fast they come."""

from __future__ import annotations

from rich.cells import cell_len
from textual import events
from textual.binding import BindingsMap
from textual.message import Message
from textual.widgets import Input

from playground.io import visible

EDITING = BindingsMap(Input.BINDINGS).key_to_bindings


class TypingLine(Input):
    """An `Input` whose editing keys keep their order among the letters.

    Textual inserts a letter at once, but runs a binding only after the key has bubbled up to the application. A
    backspace would then delete a letter that was typed after it.
    """

    def validate_value(self, value: str) -> str:
        """Make control characters visible, so that pasted text cannot command the terminal."""
        return visible(value)

    def action_paste(self) -> None:
        """Take only the first line, as from the terminal's clipboard: the app's own may hold a whole pane."""
        self.replace(self.app.clipboard.partition("\n")[0], *self.selection)

    def _position_to_cell(self, position: int) -> int:
        """Textual's own searches for tabs in quadratic time, which is seconds for each key after a long paste."""
        return cell_len(self.value[:position])

    async def _on_key(self, event: events.Key) -> None:
        """Run editing keys at once."""
        if event.key == "ctrl+c" and not self.selected_text:  # With nothing to copy, it is the app's key.
            return
        if bindings := EDITING.get(event.key):
            event.stop()
            event.prevent_default()
            await self.run_action(bindings[0].action)


# ---------------------------------------------------------------- the filter of the event log


PLACEHOLDER = "/ nodes, services, a rule, words or -word; Enter applies, Esc clears"


class FilterLine(TypingLine):
    """The line that filters the event log. Each letter counts at once; Enter keeps the filter, Esc clears it."""

    class Narrowed(Message):
        """Show only events that contain `text`. `left` is set when the user leaves the line."""

        def __init__(self, text: str, left: bool) -> None:
            super().__init__()
            self.text = text
            self.left = left

    def __init__(self, id: str | None = None) -> None:
        super().__init__(placeholder=PLACEHOLDER, compact=True, id=id)
        self.cursor_blink = False

    def on_input_changed(self, event: Input.Changed) -> None:
        event.stop()
        self.post_message(self.Narrowed(event.value, left=False))

    def on_input_submitted(self, event: Input.Submitted) -> None:
        """Enter keeps the filter."""
        event.stop()
        self.post_message(self.Narrowed(event.value, left=True))

    def on_key(self, event: events.Key) -> None:
        """Escape clears the filter."""
        if event.key == "escape":
            event.stop()
            with self.prevent(Input.Changed):
                self.value = ""
            self.post_message(self.Narrowed("", left=True))
