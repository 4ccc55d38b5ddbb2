"""A list with a search field. Enter carries out the marked line.

The list is rebuilt within the message that brings the letter, so no task can outlive the screen.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.content import Content
from textual.widget import Widget
from textual.widgets import Input, OptionList, Static
from textual.widgets.option_list import Option

from tui.dialogs.modal import Lines, Modal
from tui.widgets.typing_line import TypingLine

CLOSE = "[@click=screen.dismiss]Esc: close[/]"
HINTS = f"[@click=screen.page(1)]PgDn: more[/]  {CLOSE}"


@dataclass(frozen=True, slots=True)
class Entry:
    """A line of the list, and what it does. A line that only explains has no `action`."""

    line: Content
    action: Callable[[], Awaitable[object] | object] | None = None


class Finder(Modal[None]):
    """The base of help and of the search for settings. `below` is the screen on which entries act."""

    CSS_PATH = Path(__file__).with_suffix(".tcss")  # A relative one would be looked for beside each subclass.
    PLACEHOLDER = "Type to find any action by name."
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "dismiss", "Out", show=False, priority=True),
        Binding("down", "move(1)", "Down", show=False, priority=True),
        Binding("up", "move(-1)", "Up", show=False, priority=True),
        Binding("pagedown", "page(1)", "Page down", show=False, priority=True),
        Binding("pageup", "page(-1)", "Page up", show=False, priority=True),
    ]

    def __init__(self, below: Widget, title: str, about: str) -> None:
        super().__init__()
        self._below = below
        self._title = title
        self._about = about
        self._found: list[Entry] = []

    def entries(self, words: str) -> list[Entry]:
        """The entries that match `words`; the first page if `words` is empty."""
        raise NotImplementedError

    def nothing_found(self, words: str) -> list[Entry]:
        """Return what is listed if no entry matches `words`."""
        return [Entry(Content(f'Nothing matches "{words}".'))]

    def hints(self) -> str:
        """The markup for the lower border."""
        return HINTS

    @property
    def words(self) -> str:
        """What is searched for."""
        return self.query_one(Input).value

    def search(self, words: str) -> None:
        """Search as if the user had typed this. The next letter replaces it."""
        field = self.query_one(Input)
        field.value = words
        field.select_all()

    @property
    def line_width(self) -> int:
        """The columns of a line: the box of finder.tcss without its border, padding and scrollbar."""
        return min(96, self.app.size.width * 96 // 100) - 6

    def compose(self) -> ComposeResult:
        with Vertical(id="finder") as box:
            box.border_title = self._title
            yield Static(self._about, id="about", markup=False)
            search = TypingLine(placeholder=self.PLACEHOLDER, compact=True)
            search.cursor_blink = False
            yield search
            yield Lines(compact=True)

    def on_mount(self) -> None:
        self._fill("")
        self.query_one(Input).focus()

    def on_resize(self, event: events.Resize) -> None:
        """The lines are laid out for one width."""
        self._fill(self.words)

    def on_input_changed(self, event: Input.Changed) -> None:
        self._fill(event.value)

    def on_input_submitted(self) -> None:
        """Enter carries out the marked line."""
        self._finish(self.query_one(OptionList).highlighted)

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        """A click carries out its line, if that does something."""
        if event.option_index < len(self._found) and self._found[event.option_index].action:
            self._finish(event.option_index)

    def _fill(self, words: str) -> None:
        self._found = self.entries(words) or self.nothing_found(words)
        lines = self.query_one(OptionList)
        lines.clear_options()
        lines.add_options([Option(entry.line) for entry in self._found])
        acting = (place for place, entry in enumerate(self._found) if entry.action and words)
        lines.highlighted = next(acting, 0) if self._found else None
        lines.set_class(not any(entry.action for entry in self._found), "unmarked")
        self.call_after_refresh(self._show_hints)

    def _show_hints(self) -> None:
        if self.on_top:
            self.query_one("#finder").border_subtitle = self.hints()

    def _finish(self, place: int | None) -> None:
        self.leave_for(self._found[place].action if place is not None and place < len(self._found) else None)

    def leave_for(self, action: Callable[[], object] | None) -> None:
        """Close, and carry out the action on the screen below."""
        if self.on_top:
            self.dismiss()
            if action is not None:
                self._below.call_next(action)

    def action_move(self, by: int) -> None:
        """Move the mark; the focus stays in the search field."""
        lines = self.query_one(OptionList)
        if self._found:
            lines.highlighted = max(0, min(len(self._found) - 1, (lines.highlighted or 0) + by))

    def action_page(self, pages: int) -> None:
        """Show the next page, or the one before."""
        self.query_one(Lines).turn(pages)


def has_all(words: str, text: str) -> bool:
    """Whether `text` contains every word of `words`, in any case."""
    return all(word in text.lower() for word in words.lower().split())
