"""How far a sweep has come, on standard error: a live line on a terminal, elsewhere a line every half minute.

A comparison also has a *preview* above the live line: its table so far.
"""

import math
import shutil
import sys
import time
from collections.abc import Sequence

from playground.experiments.sweeps.batch import SeedResult
from playground.io import LIVE_LINE, bar, tell, visible

LOG_EVERY = 30.0
"""Seconds."""
CURSOR_UP = "\x1b[A"
ERASE_LINE = "\x1b[K"


def span(seconds: float) -> str:
    """A length of wall time, as exact as a person wants it."""
    minutes, rest = divmod(round(seconds), 60)
    if minutes >= 60:
        return f"{minutes // 60:,} h {minutes % 60} min"
    return f"{minutes} min {rest} s" if minutes else f"{seconds:.{int(seconds < 10)}f} s"


def can_preview() -> bool:
    """Return whether the report goes to a terminal that can replace lines. A pager would share its window."""
    from rich.console import Console  # A plain sweep does not need Rich.

    console = Console()
    can_move_cursor = not console.is_dumb_terminal and not console.legacy_windows
    return sys.stdout.isatty() and sys.stderr.isatty() and can_move_cursor


def _fitted(lines: Sequence[str]) -> list[str]:
    """Cut lines to the window, above the live line. The cursor could not return to one that has scrolled away."""
    from rich.cells import set_cell_size

    columns, rows = shutil.get_terminal_size()
    room = rows - 1
    if room < 2:
        return []
    if len(lines) > room:
        kept = lines[: room - 1]
        lines = [*kept, f"  ... and {len(lines) - len(kept)} more lines"]
    return [set_cell_size(visible(line), columns).rstrip() for line in lines]


class SweepProgress:
    """The progress of a sweep that ends after `total` runs or after `limit` seconds. Either can be infinite."""

    def __init__(self, total: float, limit: float, noun: str = "seeds") -> None:
        self.total = total
        self.limit = limit
        self._noun = noun
        self.done = self.failed = 0
        self._began = time.monotonic()
        self._logged = 0.0
        self.preview: Sequence[str] = ()
        """The lines that `show` draws above the live line. Set them only if `can_preview`."""
        self._drawn_preview: list[str] = []

    @property
    def elapsed(self) -> float:
        """Seconds since the sweep began."""
        return time.monotonic() - self._began

    def count(self, results: Sequence[SeedResult]) -> None:
        self.done += len(results)
        self.failed += sum(result.verdict != "pass" for result in results)

    def words(self, elapsed: float) -> str:
        """Runs, failures, rate and the estimated time to the end, after `elapsed` seconds."""
        rate = self.done / elapsed if elapsed else 0.0
        left = min((self.total - self.done) / rate if rate else math.inf, max(0.0, self.limit - elapsed))
        of = f"/{self.total:,}" if self.total < math.inf else ""
        end = f", {span(left)} left" if left < math.inf else ""
        return f"{self.done:,}{of} {self._noun}, {self.failed:,} failed, {rate:,.{1 if rate >= 1 else 2}f}/s{end}"

    def show(self) -> None:
        """Bring the line up to date."""
        elapsed = self.elapsed
        if sys.stderr.isatty():
            if self.preview:
                self._draw_preview(_fitted(self.preview))
            words = f"{self.words(elapsed)} ({span(elapsed)} elapsed)"
            if min(self.total, self.limit) < math.inf:
                words = f"{bar(max(self.done / self.total, elapsed / self.limit))} {words}"
            LIVE_LINE.draw(words, self)
        elif elapsed >= self._logged + LOG_EVERY:
            self._logged = elapsed
            tell(self.words(elapsed))

    def show_words(self, words: str) -> None:
        """Show something else in the live line, such as the progress of what comes before the sweep."""
        if sys.stderr.isatty():
            LIVE_LINE.draw(words, self)
        elif self.elapsed >= self._logged + LOG_EVERY:
            self._logged = self.elapsed
            tell(words)

    def hide(self) -> None:
        """Clear the live line and the preview, before anything else is printed."""
        self._draw_preview([])
        LIVE_LINE.erase()

    def _draw_preview(self, lines: list[str]) -> None:
        if lines == self._drawn_preview:
            return
        # Line by line, because tmux copies the window to its history when all of it is erased at once.
        erase = ERASE_LINE + (CURSOR_UP + ERASE_LINE) * len(self._drawn_preview)
        text = "".join(f"{line}\n" for line in lines)
        self._drawn_preview = lines
        print(f"\r{erase}{text}", end="", file=sys.stderr, flush=True)
