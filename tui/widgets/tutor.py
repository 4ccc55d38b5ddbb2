"""The lesson beside the cluster: a sheet that scrolls, and below it the keys that matter now, as buttons."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import takewhile

from rich.style import Style
from textual import events
from textual.color import Color
from textual.geometry import Size
from textual.message import Message
from textual.strip import Strip
from textual.widget import Widget

from playground.teaching.lessons.sheet import GAP, Passage, Sheet
from tui.drawing.passages import Inks, typeset
from tui.widgets.keybar import Button, press

ONE_ROW = 72
"""From so many columns on, the buttons need one row."""
WHEEL = 3
"""Rows."""


class Tutor(Widget):
    """`show` gives it a sheet, and `offer` the keys."""

    ALLOW_SELECT = False  # As for a `CellWidget`.

    class Moved(Message):
        """Other lines are in sight."""

    def __init__(self, is_ascii: bool, id: str | None = None) -> None:
        super().__init__(id=id)
        self._is_ascii = is_ascii
        self._sheet = Sheet((), ())
        self._strip: tuple[Passage, ...] | None = None
        self._keys: list[Button] = []
        self._flowing: list[Strip] = []
        self._room = self._top = 0
        self._question = range(0)
        """The lines of the page's question with its options, or of its goal with the conditions."""
        self._was_asked = False
        self._is_read = False
        """Whether the end of this page has been in sight, so that it should stay there."""
        self._skips_text = False
        self._set_for = Size()
        self._was_drawn = False
        """Whether the reader can have seen this page. It may be set before the pane gets the size for it."""

    @property
    def plain(self) -> str:
        """What is in sight, as text."""
        return "\n".join(self.render_line(y).text.rstrip() for y in range(self.size.height))

    @property
    def has_more(self) -> bool:
        """Whether there are lines below those in sight."""
        return self._strip is None and self._top < self._last_top

    @property
    def is_before_question(self) -> bool:
        """Whether the reader has yet to scroll to the page's question."""
        return self.has_more and not self._was_asked and self._end <= self._question.start

    @property
    def _end(self) -> int:
        """The first line that is out of sight.

        A paragraph is broken only if most of the room would stay empty, and a question only if it fills the room.
        """
        end = self._top + self._room
        if self._top < self._question.start <= end < self._question.stop:
            return self._question.start
        gaps = (at for at in range(end, self._top + self._room // 3, -1) if not self._flowing[at].text.strip())
        return next(gaps, end) if self.has_more else end

    @property
    def _last_top(self) -> int:
        return max(0, len(self._flowing) - self._room)

    def show(self, sheet: Sheet, strip: tuple[Passage, ...] | None, is_new: bool) -> None:
        """Show a sheet, from its top if it `is_new`. With `strip`, show only that, and keep the place in the sheet."""
        if is_new or (sheet, strip) != (self._sheet, self._strip):
            self._sheet, self._strip = sheet, strip
            if is_new:
                self._top, self._is_read, self._skips_text, self._was_asked = 0, False, False, False
                self._was_drawn = False
            self._set()

    def offer(self, keys: list[Button]) -> None:
        """Show these buttons, the most important first."""
        if keys != self._keys:
            self._keys = keys
            self.refresh()

    def turn(self, pages: float) -> None:
        """Scroll by this many times the visible height. The next page begins with the first unseen line."""
        if pages == 1:
            self._move(self._end - self._top)
        elif pages == -1:
            self._move(-max(1, self._room))
        else:
            self._move(int(pages * max(1, self._room - 1)))

    def skip_to_end(self) -> None:
        """Scroll to the last line, and follow what is added there."""
        self._move(len(self._flowing))

    def skip_to_task(self) -> None:
        """Scroll past the text, as soon as the sheet is in sight."""
        self._skips_text = True
        self._set()
        self.post_message(self.Moved())

    def _move(self, rows: int) -> None:
        self._was_asked = not self.is_before_question
        self._top, self._skips_text = max(0, min(self._last_top, self._top + rows)), False
        self._is_read = self._top == self._last_top
        self.refresh()
        self.post_message(self.Moved())

    def _set(self) -> None:
        """Break the sheet into lines. A reader at its end follows it, but never past a line that is new."""
        self.refresh()
        if self._strip is not None or not self.size.area:
            return
        before, (text, task) = self._flowing, self._sheet
        body = self._lines([*text, GAP] if text and task else text)
        self._flowing, self._room = body + self._lines(task), max(1, self.size.height - 1 - self._key_rows)
        steps = list(takewhile(lambda each: each.tone != "ask", task))
        start = len(body) + len(self._lines(steps))
        self._question = range(start, start + len(self._lines(takewhile(GAP.__ne__, task[len(steps) :]))))
        self._set_for = self.size
        if self._is_read and self._was_drawn:
            known = {line.text for line in before}
            below = range(self._top, len(self._flowing))
            self._top = next((at for at in below if self._flowing[at].text not in known), self._last_top)
        if self._skips_text:
            self._top = len(body)
        self._top = min(self._top, self._last_top)
        self._is_read = self._top == self._last_top

    def _lines(self, passages: Iterable[Passage]) -> list[Strip]:
        """An option is a button that bets on it."""
        inks, lines = self._inks, list[Strip]()
        for each in passages:
            is_option = each.tone in ("option", "chosen") and each.label.isdigit()
            bet = Style(meta={"action": f"answer('{each.label}')"}) if is_option else None
            own = typeset(each, self.size.width, inks)
            lines += [line.adjust_cell_length(self.size.width).apply_style(bet) for line in own] if bet else own
        return lines

    @property
    def _key_rows(self) -> int:
        """The same for all buttons, since which ones are offered depends on how much of the text is in sight."""
        return 1 if self.size.width >= ONE_ROW else 2

    @property
    def _inks(self) -> Inks:
        variables, (_, _, background, text) = self.app.theme_variables, self.colors
        colours = [Color.parse(variables[f"text-{each}"]) for each in ("accent", "primary", "success", "error")]
        accent, code, good, bad, muted = (each.rich_color.name for each in (*colours, text.blend(background, 0.3)))
        return Inks(accent, code, good, bad, muted, self._is_ascii)

    def render_line(self, y: int) -> Strip:
        if self._strip is not None:
            lines = self._lines(self._strip)
        else:
            fold = self._lines([Passage("muted", "...")] if self.has_more else [GAP])
            lines = [*self._flowing[self._top : self._end], *fold]
            self._was_drawn |= self.size == self._set_for
        keys = self._key_lines()
        first = self.size.height - len(keys)
        line = keys[y - first] if y >= first else lines[y] if y < len(lines) else Strip([])
        return line.adjust_cell_length(self.size.width).apply_style(self.rich_style)

    def _key_lines(self) -> list[Strip]:
        lines, ink = [Strip([])], Style(bold=True, color=self._inks.accent)
        for key in self._keys:
            if lines[-1].cell_length + key.width - 2 <= self.size.width:
                lines[-1] = Strip([*lines[-1], *key.segments(ink)])
            elif len(lines) < self._key_rows:
                lines.append(Strip(key.segments(ink)))
        return lines

    async def on_click(self, event: events.Click) -> None:
        await press(self, event)

    def on_mount(self) -> None:
        """The colours change with the theme."""
        self.app.theme_changed_signal.subscribe(self, lambda _: self.call_after_refresh(self._set))

    def on_resize(self) -> None:
        """Break the lines anew."""
        self._set()
        self.post_message(self.Moved())

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        self._move(WHEEL)

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        self._move(-WHEEL)
