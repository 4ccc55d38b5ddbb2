"""The lines at the bottom: the latest message, the coach's advice, and the keys. The keys can be clicked."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from textual import events
from textual.content import Content
from textual.widget import Widget

from tui.input.keys import Key, footer_keys

WIDE = 200
"""A footer of two rows has every key that one row of this many columns has."""


class StatusLine(Widget):
    """On the left, the latest message; on the right, the speed."""

    def __init__(self, id: str | None = None) -> None:
        super().__init__(id=id)
        self._said = Content("")
        self._pace = Content("")
        self.times_said = 0
        self.is_warning = False

    @property
    def plain(self) -> str:
        """The message as text."""
        return self._said.plain

    def say(self, text: str, style: str = "$text") -> None:
        """Show a message, or why a key cannot act."""
        self._said = Content.styled(text, style)
        self.times_said, self.is_warning = self.times_said + 1, style in ("$text-warning", "$text-error")
        self.refresh()

    def show_pace(self, text: str, style: str = "$text-muted") -> None:
        """Show the speed in words."""
        pace = Content.styled(text, style)
        if pace != self._pace:
            self._pace = pace
            self.refresh()

    def render(self) -> Content:
        """The right part is left out if there is no room."""
        room = self.size.width - 2
        right = self._pace if self._said.cell_length + self._pace.cell_length + 2 <= room else Content("")
        gap = max(1, room - self._said.cell_length - right.cell_length)
        return Content.assemble(" ", self._said, " " * gap, right, " ")


class CoachLine(Widget):
    """The tour's present step."""

    plain = ""

    def show(self, advice: str) -> None:
        """A countdown changes in every frame, so the screen is laid out again only if the length changes."""
        if advice != self.plain:
            before, self.plain = self.plain, advice
            self.refresh(layout=len(before) != len(advice))

    def render(self) -> Content:
        return Content(self.plain)


class KeyBar(Widget):
    """Those of `keys` that can be used now. A click presses a key."""

    def __init__(self, keys: tuple[Key, ...], id: str | None = None) -> None:
        super().__init__(id=id)
        self._keys = keys
        self._labels: Mapping[str, str] = {}
        self._places: list[tuple[int, range, Key]] = []
        """The row and the columns of each key."""

    def show(self, labels: Mapping[str, str], keys: tuple[Key, ...]) -> None:
        """Offer these keys. `labels` renames some of them, by action."""
        if (labels, keys) != (self._labels, self._keys):
            self._labels, self._keys = labels, keys
            self.refresh()

    def render(self) -> Content:
        """As many keys as fit. With two rows, those of a wide footer whose labels do not fit follow without them."""
        width, rows = self.size
        wanted = footer_keys(WIDE, self._labels, self._keys) if rows > 1 else ()
        for room in range(width * rows, -1, -4):
            labelled = footer_keys(room, self._labels, self._keys)
            text = self._lay_out(labelled, [key for key in wanted if key not in labelled and room > width])
            if text.plain.count("\n") < rows:
                break
        return text

    def _lay_out(self, labelled: Sequence[Key], bare: Sequence[Key]) -> Content:
        parts, row, column, width = [Content(" ")], 0, 1, self.size.width
        self._places = []
        for key in (*labelled, *bare):
            label = "" if key in bare else f" {self._labels.get(key.action, key.label)}"
            text, gap = Content.assemble((key.shown, "bold $accent"), label), "  " if label else " "
            if column + text.cell_length > width:
                parts[-1], row, column = Content("\n "), row + 1, 1
            self._places.append((row, range(column, column + text.cell_length), key))
            parts += [text, Content(gap)]
            column += text.cell_length + len(gap)
        return Content.assemble(*parts[:-1])

    async def on_click(self, event: events.Click) -> None:
        """Press the key under the mouse."""
        found = next((key for row, columns, key in self._places if row == event.y and event.x in columns), None)
        if found is not None:
            await self.screen.run_action(found.binding().action)
