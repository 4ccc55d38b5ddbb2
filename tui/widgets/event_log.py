"""The pane with the event log: notes of the machines, and faults. The latest event is at the bottom."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import ClassVar

from msgspec import Struct
from msgspec.structs import replace
from rich.cells import cell_len
from textual import events
from textual.binding import BindingType
from textual.geometry import Size

from playground.session.events.happening import Happening, Sort
from playground.session.events.sentences import repeats, sentence, subject
from tui.drawing.glyphs import Glyphs
from tui.drawing.paper import Paper, clip
from tui.drawing.signs import VALUES, Sign, of_events
from tui.drawing.style import Look
from tui.drawing.theme import ink, mix
from tui.frame.frame import Frame, Happenings
from tui.widgets.cells import CellWidget, EventPicked, panel

LOUD = (Sort.LEADER, Sort.ELECTION, Sort.DOWN, Sort.UP, Sort.TROUBLE, Sort.LOST, Sort.WRONG, Sort.HEALED)
NEW = 4
"""A new line is tinted for this many flashes."""


class Scroll(Struct, frozen=True):
    """The scroll position: `back` lines are newer than the last one shown. `picked` is the selected line's number."""

    back: int = 0
    picked: int = 0


NEWEST = Scroll()

ROOM_FOR_REPEATS = 19
"""From this height on, repeats have their own lines."""

INDENT = 11
"""Columns before the sentence: the time and the glyph."""


class Shown(Struct, frozen=True):
    """One row: an event, or a continuation of one. `part` is its number within the event."""

    line: Happening
    text: str
    part: int


def visible(frame: Frame, size: Size, scroll: Scroll) -> tuple[Shown, ...]:
    """The visible rows, from top to bottom."""
    rows, lines = max(0, size.height - 2), frame.happenings.lines
    if scroll == NEWEST and size.height < ROOM_FOR_REPEATS and not frame.happenings.filter:
        lines = folded(lines, rows)
    return rows_of(lines[: len(lines) - scroll.back], frame, size.width - 2, rows, scroll.picked)


def folded(lines: Sequence[Happening], count: int) -> tuple[Happening, ...]:
    """The last `count` lines, with repeats joined, so that routine does not push an election out of sight.

    Between two important events, the latest line of each rule stands for the others.
    """
    groups: list[list[Happening]] = []
    stretch: dict[tuple[str, ...], list[Happening]] = {}
    for line in reversed(lines):
        loud = line.loud
        key = (line.service, line.node, line.text) if loud else (line.service, line.rule or line.text)
        if key not in stretch:
            if loud and len(groups) >= count:
                break
            if loud:
                stretch = {}
            stretch[key] = []
            groups.append(stretch[key])
        stretch[key].append(line)
    return tuple(replace(group[0], more=sum(each.more + 1 for each in group) - 1) for group in reversed(groups[:count]))


def rows_of(lines: Sequence[Happening], frame: Frame, width: int, rows: int, picked: int = 0) -> tuple[Shown, ...]:
    """The last `rows` rows of these lines."""
    shown: list[Shown] = []
    for line in reversed(lines):
        if len(shown) >= rows:
            break
        parts = _parts(line, width, picked == line.number, _tag(line, frame), rows + 2 >= ROOM_FOR_REPEATS)
        shown += [Shown(line, text, part) for part, text in reversed(list(enumerate(parts)))]
    return tuple(reversed(shown[:rows]))


def _tag(line: Happening, frame: Frame) -> str:
    """The service's name, if there are several. A fault has none, since it concerns all."""
    return f"{line.service} " if line.service and len(frame.services) > 1 else ""


def whole(line: Happening) -> str:
    """The sentence with the section of the paper and the rule."""
    origin = ", ".join(filter(None, (line.source, line.rule and f"rule {line.rule}")))
    return f"{sentence(line)} ({origin})" if origin else sentence(line)


def _parts(line: Happening, width: int, picked: bool, tag: str, is_tall: bool) -> list[str]:
    """The text in rows. Important and selected events are shown in full, others only if two rows can be spared."""
    is_spared = is_tall and width - INDENT < cell_len(tag + sentence(line) + repeats(line)) < 2 * (width - INDENT)
    if line.sort not in LOUD and not picked and not is_spared:
        return [sentence(line)]
    room = width - INDENT - len(tag) - len(repeats(line))
    return _wrapped(whole(line) if picked else sentence(line), max(12, room), width - INDENT)


def names(line: Happening) -> str:
    """The nodes, as the sentence names them."""
    return subject(line.node)


def _wrapped(text: str, first: int, others: int) -> list[str]:
    """Break the text into lines of `first` and then `others` columns."""
    lines, room = [""], first
    for word in text.split():
        if lines[-1] and cell_len(lines[-1]) + 1 + cell_len(word) > room:
            lines.append(word)
            room = others
        else:
            lines[-1] = f"{lines[-1]} {word}".lstrip()
    return lines


def paint_events(frame: Frame, size: Size, look: Look, scroll: Scroll = NEWEST) -> Paper:
    """Paint the pane."""
    happenings = frame.happenings
    whose = f"events · {happenings.service}" if happenings.service else "events"
    title = f'events with "{happenings.filter}"' if happenings.filter else whose
    following = scroll == NEWEST
    page = panel(size, look, title, "newest" if following else "scrolled back", "" if following else look.palette.gold)
    for y, shown in enumerate(visible(frame, size, scroll), 1):
        draw_row(page, 1, y, size.width - 1, shown, frame, look, picked=shown.line.number == scroll.picked)
    if happenings.filter and not happenings.lines:
        words = "No event has these words yet."
        page.text(2, 1, clip(words, size.width - 4), look.on_panel(look.palette.dim))
    if following:
        keys = [f"D: {'hide' if happenings.routine else 'show'} routine", "/: filter", "E: whole screen"]
        keys = ["a: all services", *keys] if happenings.service else keys
        while keys and len(" · ".join(keys)) > size.width - 6:
            keys.pop()
        page.text(2, size.height - 1, f" {' · '.join(keys)} " if keys else "", look.on_panel(look.palette.dim))
    else:
        page.text(2, size.height - 1, " End: back to the newest ", look.on_panel(look.palette.gold))
    return page


def draw_row(
    page: Paper, x: int, y: int, end: int, shown: Shown, frame: Frame, look: Look, picked: bool = False
) -> None:
    """Draw the time, the sort and the sentence, with its nodes in bold. New lines are tinted for a moment."""
    line, colors = shown.line, look.palette
    color = look.sort(line.sort)
    ground = _ground(line, frame, color, picked, look)
    page.fill(x, y, end - x, ink(colors.dim, ground))
    words = ink(color if line.sort in LOUD else mix(ground, colors.text, 0.75), ground)
    if shown.part:
        page.text(x + INDENT, y, shown.text, words, end)
        return
    x = page.text(x, y, f"{line.at / 1e6:>8.3f} ", ink(colors.dim, ground))
    x = page.text(x, y, look.glyphs.sorts[line.sort], ink(color, ground, bold=True)) + 1
    x = page.text(x, y, _tag(line, frame), ink(colors.dim, ground), end)
    more, source = repeats(line), line.source
    text = clip(shown.text, end - x - len(more), look.glyphs.ellipsis)
    who = line.node and re.search(rf"(?<![\w-]){re.escape(names(line))}(?!\w)", text)
    start, stop = who.span() if who else (0, 0)
    x = page.text(x, y, text[:start], words, end)
    x = page.text(x, y, text[start:stop], ink(colors.text, ground, bold=True), end)
    x = page.text(x, y, text[stop:], words, end)
    x = page.text(x, y, more, ink(colors.dim, ground), end)
    if source and not picked and len(source) + 2 <= end - x:
        page.text(end - len(source), y, source, ink(colors.dim, ground))


def _ground(line: Happening, frame: Frame, color: str, picked: bool, look: Look) -> str:
    if picked:
        return look.tint(look.palette.panel, look.palette.sky, 0.25)
    age = frame.now - line.at
    period = frame.flash * NEW
    if not 0 <= age < period:
        return look.palette.panel
    return look.tint(look.palette.panel, color, 0.16 * (4 - age * 4 // period) / 4)


class EventsPane(CellWidget):
    """The wheel scrolls; a click and the arrow keys select an event. Either holds the lines still until `end`."""

    BINDINGS: ClassVar[list[BindingType]] = [
        ("up", "pick(-1)", "Older"),
        ("down", "pick(1)", "Newer"),
        ("pageup", "page(1)", "Older page"),
        ("pagedown", "page(-1)", "Newer page"),
        ("home", "oldest", "Oldest"),
        ("end", "newest", "Newest"),
    ]

    _scroll = NEWEST
    _latest = Happenings()
    """The lines of the latest frame, which are not those shown while the user has scrolled back."""

    def signs(self, frame: Frame, glyphs: Glyphs) -> Iterator[Sign]:
        yield from of_events(glyphs)
        yield VALUES
        yield from frame.notation()

    @property
    def picked(self) -> Happening | None:
        """The selected event."""
        lines = self.frame.happenings.lines if self.frame is not None else ()
        return next((line for line in lines if line.number == self._scroll.picked), None)

    @property
    def plain(self) -> str:
        """The selected event, or the whole pane."""
        if (line := self.picked) is None:
            return super().plain
        return " ".join(filter(None, (f"{line.at / 1e6:.6f}", line.service, whole(line))))

    def paint(self, frame: Frame, size: Size, look: Look) -> Paper:
        return paint_events(frame, size, look, self._scroll)

    def show(self, frame: Frame) -> None:
        """While the user has scrolled back, the lines stay, unless others are asked for or time goes back."""
        old, new = self._latest, frame.happenings
        self._latest = new
        if (old.filter, old.service, old.routine) != (new.filter, new.service, new.routine) or new.total < old.total:
            self._scroll = NEWEST
        if self._scroll != NEWEST and self.frame is not None:
            frame = replace(frame, happenings=self.frame.happenings)
        super().show(frame)

    def concerns(self, old: Frame, new: Frame) -> bool:
        """Repaint for new lines, and for those whose tint is fading."""
        if replace(old.happenings, total=0) != replace(new.happenings, total=0):
            return True
        last = new.happenings.lines[-1].at if new.happenings.lines else -1
        return old.now != new.now and old.now - last < NEW * max(old.flash, new.flash)

    def _move_to(self, scroll: Scroll) -> None:
        self._scroll = scroll
        if scroll == NEWEST and self._frame is not None:
            self._frame = replace(self._frame, happenings=self._latest)
        self.repaint()

    def _back_to_see(self, frame: Frame, place: int, back: int, picked: int) -> int:
        """The least scroll position from `back` on at which the line at `place` is visible from its first row."""
        lines = frame.happenings.lines
        last = len(lines) - 1 - place
        for each in range(max(back, last - self.size.height), last):
            rows = rows_of(lines[: len(lines) - each], frame, self.size.width - 2, self.size.height - 2, picked)
            if any(row.line is lines[place] and not row.part for row in rows):
                return each
        return max(0, last)

    def _select(self, frame: Frame, number: int, by: int = 0) -> None:
        """Select the line `by` after that of this number. After the last one, follow again."""
        lines = frame.happenings.lines
        place = max(0, next((place for place, each in enumerate(lines) if each.number == number), len(lines)) + by)
        if place >= len(lines):
            self.action_newest()
            return
        line = lines[place]
        self._move_to(Scroll(self._back_to_see(frame, place, self._scroll.back, line.number), line.number))
        self.post_message(EventPicked(line.number, line.at, line.node))

    def action_pick(self, by: int) -> None:
        """Select the next or the previous line; if no visible line is selected, the last visible one."""
        if self.frame is None:
            return
        numbers = [row.line.number for row in visible(self.frame, self.size, self._scroll)]
        if self._scroll.picked in numbers:
            self._select(self.frame, self._scroll.picked, by)
        elif numbers and (by < 0 or self._scroll != NEWEST):
            self._select(self.frame, numbers[-1])

    def action_back(self, lines: int) -> None:
        """Scroll back by lines."""
        if self.frame is not None:
            back, picked = self._scroll.back + lines, self._scroll.picked
            self._move_to(Scroll(max(0, min(back, self._back_to_see(self.frame, 0, 0, picked))), picked))

    def action_page(self, pages: int) -> None:
        """Scroll back by pages."""
        self.action_back(pages * max(1, self.size.height - 3))

    def action_oldest(self) -> None:
        """Scroll to the oldest line."""
        self.action_back(1_000_000)

    def action_newest(self) -> None:
        """Follow the latest events again."""
        self._move_to(NEWEST)

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        """Scroll towards the past."""
        event.stop()
        self.action_back(3)

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        """Scroll towards the present."""
        event.stop()
        self.action_back(-3)

    def on_click(self, event: events.Click) -> None:
        """Select an event."""
        if self.frame is None:
            return
        lines = visible(self.frame, self.size, self._scroll)
        if 0 < event.y <= len(lines):
            self._select(self.frame, lines[event.y - 1].line.number)
