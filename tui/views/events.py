"""Moving in the event log, and the line that filters it."""

from __future__ import annotations

from collections.abc import Collection
from functools import cached_property
from typing import TYPE_CHECKING

from msgspec.structs import replace

from playground.health import Detail
from playground.model import LogLine
from tui.capture.log_excerpt import LogExcerpt
from tui.control.controls import Controls
from tui.dashboard.events import rows_of, visible, whole
from tui.dashboard.picture import EventPlace
from tui.dashboard.short_names import ShortNames
from tui.live.live import LiveRun
from tui.widgets.part import Part

if TYPE_CHECKING:
    from tui.widgets.typing_line import FilterLine

EVERYTHING = 1_000_000
"""More lines than the log has."""


class EventBrowser:
    """Keeps `place` up to date for `part`. While the user has scrolled back or selected a line, the lines stay."""

    def __init__(self, controls: Controls, place: EventPlace, part: Part) -> None:
        self._controls = controls
        self._place = place
        self._part = part
        self._has_tags = len(controls.run.log.services) > 1
        self._latest = LogExcerpt()

    @cached_property
    def _line(self) -> FilterLine:
        from tui.widgets.typing_line import FilterLine  # The first picture has no line to type into.

        return FilterLine(id="filter")

    def open_filter(self) -> None:
        """Show the filter's line, and let it take the keys."""
        screen = self._controls.screen
        screen.add_class("filtering")
        self._controls.mounts.show(self._line, lambda: screen.set_focus(self._line))

    def update(self, run: LiveRun, hidden: Collection[Detail] = ()) -> None:
        """Take the latest lines. The user's place is lost if others are asked for, or if time has gone back."""
        selection = self._controls.selection
        old = self._latest
        service = "" if selection.everything else selection.service
        new = self._latest = excerpt_of(run, selection.filter, service, selection.routine)
        if (old.filter, old.service, old.routine) != (new.filter, new.service, new.routine) or new.total < old.total:
            self.follow()
        if self._place.is_following:
            self._place.shown = without_details(new, run, hidden) if hidden else new

    @property
    def picked(self) -> LogLine | None:
        return next((line for line in self._place.shown.lines if line.number == self._place.picked), None)

    def text(self) -> str:
        """The selected event, or all that are in sight."""
        if (line := self.picked) is None:
            return self._part.plain
        return " ".join(filter(None, (f"{line.at / 1e6:.6f}", line.service, whole(line))))

    def move(self, key: str) -> None:
        """Up and down select a line. The other keys scroll."""
        page = max(1, self._part.size.height - 3)
        if key in ("up", "down"):
            self._step(-1 if key == "up" else 1)
        elif key == "end":
            self.follow()
        else:
            self.scroll_back({"pageup": page, "pagedown": -page, "home": EVERYTHING}[key])

    def follow(self) -> None:
        """Show the latest events again."""
        self._place.back = self._place.picked = 0

    def scroll_back(self, lines: int) -> None:
        """Scroll towards the past, at most until the first line is at the top."""
        self._place.back = max(0, min(self._place.back + lines, self._back_to_see(0, 0)))

    def select(self, number: int, by: int = 0) -> None:
        """Select the line `by` after that of this number, and its node. After the last one, follow again."""
        place = self._place
        lines = self._place.shown.lines
        index = max(0, next((index for index, line in enumerate(lines) if line.number == number), len(lines)) + by)
        if index >= len(lines):
            self.follow()
            return
        place.picked = lines[index].number
        place.back = self._back_to_see(index, place.back)
        self._controls.selection.select(lines[index].node)

    def _step(self, by: int) -> None:
        """If no line in sight is selected, select the last one in sight."""
        numbers = [row.line.number for row in visible(self._place, self._part.size, self._has_tags)]
        if self._place.picked in numbers:
            self.select(self._place.picked, by)
        elif numbers and (by < 0 or not self._place.is_following):
            self.select(numbers[-1])

    def _back_to_see(self, index: int, back: int) -> int:
        """The least position from `back` on at which the line at `index` is in sight from its first row."""
        lines = self._place.shown.lines
        (width, height) = self._part.size
        last = len(lines) - 1 - index
        for offset in range(max(back, last - height), last):
            rows = rows_of(lines[: len(lines) - offset], width - 3, height - 2, self._place.picked, self._has_tags)
            if any(row.line is lines[index] and not row.part for row in rows):
                return offset
        return max(0, last)


def excerpt_of(run: LiveRun, words: str, service: str, routine: bool = False) -> LogExcerpt:
    """Return the latest events that contain `words` or, without words, those of `service` if one is given."""
    is_one_service = len(run.log.services) > 1 and not words
    in_full = words
    for name in run.log.services if words else ():
        in_full = ShortNames(run, name).undone(in_full)
    found = run.log.log_excerpt(in_full, service if is_one_service else "", routine)
    return replace(found, filter=words)


def without_details(found: LogExcerpt, run: LiveRun, hidden: Collection[Detail]) -> LogExcerpt:
    """Return the lines that are not about a detail which a lesson hides."""
    rules = {
        rule for display in run.log.displays.values() for rule, detail in display.details.items() if detail in hidden
    }
    return replace(found, lines=tuple(line for line in found.lines if line.rule not in rules))
