"""Draws the dashboard's top row.

From left to right, `draw_header` shows the title of the run, the most important news, the virtual time, and the pace
(how fast that time passes). The news is a failed check, a scenario's conclusion, or *harm*: lost writes, and stale
reads that the settings do not allow. The health of each service is left to its own tile or tab, and suggestions to the
prompt.

Lessons use `draw_progress` instead. Both draw the items at the right first, and fit the rest into what remains.
`Canvas.text` and `fitted` return the column after their text, and `Canvas.right` the column at which its text starts.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from rich.cells import cell_len

from tui.dashboard.followed import SIGNS
from tui.dashboard.layout import DETAILED_TILE_SIZE, MIN_SIDE_BY_SIDE_WIDTH, RESULT
from tui.dashboard.picture import Picture, Staging, tone_color
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.theme import ink
from tui.drawing.wrapping import first_fit

if TYPE_CHECKING:
    from playground.live_report import Conclusion

_GAP = 2
"""The columns between two items of the header."""

_PROGRESS_WIDTH = len(" 10 of 20 ")
"""The columns reserved for a lesson's progress, so that the items beside it do not move."""

_MIN_TITLE_WIDTH = 16
"""The fewest columns to which a title is clipped."""

_PROGRESS_BAR_PERCENT = 20
"""The percentage of a lesson's header that its progress bar takes."""

_TILES_ABREAST = 3
"""The number of tiles that the dashboard usually shows side by side."""


class _News(NamedTuple):
    """The message that follows the title, with its sign and colour."""

    sign: str
    text: str
    color: str


def draw_header(canvas: Canvas, picture: Picture) -> None:
    """Draw the header of the dashboard on a canvas of one row."""
    run = picture.run
    colors = canvas.colors

    clock_start = _draw_clock(canvas, picture)
    row = canvas.part(0, 0, clock_start - _GAP, 1)
    x = row.text(1, 0, f"{canvas.look.glyphs.logo} ", colors.gold, bold=True)

    conclusion = picture.conclusion
    if conclusion is not None and not (run.is_at_the_end or conclusion.harm):
        conclusion = None  # The run has continued past the scenario's end, and harm may still occur.

    verdict = run.verdict
    if verdict.violation and conclusion is None:
        banner = clip(f" {_failure_label(picture)}: {verdict.violation} ", row.width - x)
        row.put(x, 0, banner, ink(colors.ink, colors.vermilion, True))
        return

    shows_status = "status" not in picture.view.hidden
    news = _latest_news(canvas, picture, conclusion) if shows_status else None
    x = _draw_title_and_news(row, x, picture, news)

    if _hides_details(canvas, picture):
        return
    # A check that is expected to fail may pass for most of the run, so a count would mislead.
    shows_checks = shows_status and news is None and not run.expects_failure
    live_check_count = verdict.watched
    checks = _format_passing_checks(live_check_count) if shows_checks else ""
    for detail in (checks, f"seed {run.session.seed}"):
        if detail and x + len(detail) <= row.width:
            x = row.text(x, 0, detail) + _GAP


def _draw_title_and_news(row: Canvas, x: int, picture: Picture, news: _News | None) -> int:
    """Draw the title and the news from the column `x`, and return the column for the next item.

    The news has priority: the title is shortened or omitted to make room for it.
    """
    news_text = news.text if news else ""
    title = _fit_title(picture.view.title, row.width - x - len(news_text) - 2 * _GAP)
    if title:
        x = row.text(x, 0, title, row.colors.bright, bold=True) + _GAP
    if news and news_text:
        x = row.fitted(x, 0, f"{news.sign} {news_text}", news.color, bold=True) + _GAP
    return x


def _fit_title(title: str, width: int) -> str:
    """Shorten the run's title to `width` columns, or return "" if too little would be left to recognize it."""
    if not title:
        return first_fit(("cluster playground", "playground"), width)
    if cell_len(title) <= width or width >= _MIN_TITLE_WIDTH:
        return clip(title, width)
    from tui.live.what_if import WHAT_IF  # The first screen has no title.

    return first_fit((WHAT_IF,), width) if title.startswith(f"{WHAT_IF} ") else ""


def _latest_news(canvas: Canvas, picture: Picture, conclusion: Conclusion | None) -> _News | None:
    """Return the scenario's conclusion or the harm so far, or None if there is nothing to report."""
    is_at_the_end = picture.run.is_at_the_end
    if not is_at_the_end:
        harm = _worst_harm(picture)
        if harm:
            return _News(SIGNS["bad"], harm, canvas.colors.vermilion)

    if conclusion is not None:
        text, tone = conclusion.sentence
        if picture.view.telling == RESULT:
            text = "see the result below"  # The result pane already has the sentence.
        return _News(SIGNS[tone], text, tone_color(canvas, tone))

    if is_at_the_end:  # The final checks have not produced a conclusion yet.
        return _News("…", "checking", canvas.colors.sky)
    return None


def _draw_clock(canvas: Canvas, picture: Picture) -> int:
    """Draw the time and the pace at the right end of the canvas, and return their first column."""
    run = picture.run
    colors = canvas.colors
    glyphs = canvas.look.glyphs
    if run.is_time_stopped:
        icon = glyphs.paused
        color = colors.gold
    else:
        icon = glyphs.playing.strip()
        color = colors.text

    pace = _shorten_pace(picture.view.pace, canvas.width // 2)
    pace_start = canvas.right(0, f"{icon} {pace} ", color, bold=True)
    return canvas.part(0, 0, pace_start, 1).right(0, f"{run.now / 1e6:.2f} s   ", colors.text)


def draw_progress(canvas: Canvas, picture: Picture, staging: Staging) -> None:
    """Draw a lesson's header: its title and a progress bar. Where time matters, the clock replaces the bar."""
    colors = canvas.colors
    end = canvas.right(0, f" {staging.progress} ".rjust(_PROGRESS_WIDTH))
    if staging.has_clock:
        end = _draw_clock(canvas.part(0, 0, end, 1), picture)
    elif canvas.width >= MIN_SIDE_BY_SIDE_WIDTH:  # A narrower screen, such as a phone's, has no bar.
        bar_width = canvas.width * _PROGRESS_BAR_PERCENT // 100
        end -= bar_width
        canvas.bar(end, 0, bar_width, staging.share, colors.mint)

    row = canvas.part(0, 0, end - 1, 1)
    x = row.text(1, 0, f"{canvas.look.glyphs.logo} ", colors.gold, bold=True)
    row.fitted(x, 0, staging.title, colors.bright, bold=True)


def _hides_details(canvas: Canvas, picture: Picture) -> bool:
    """Return whether to omit the seed and the passing checks until the user zooms in or has a wider screen."""
    view = picture.view
    if view.zoom or view.title:  # A run with a title is usually a scenario, which is identified by its seed.
        return False
    roomy_tile_width, _ = DETAILED_TILE_SIZE  # The size from which a tile shows its own details.
    return canvas.width < _TILES_ABREAST * roomy_tile_width


def _format_passing_checks(count: int) -> str:
    """Format the number of safety checks that pass, or return "" if there are none."""
    if count == 0:
        return ""
    if count == 1:
        return "1 safety check passes"
    return f"{count} safety checks pass"


def _worst_harm(picture: Picture) -> str:
    """Describe the harm in the worst affected service, even if it has no tile. Return "" if there is no harm.

    Services are ranked by their lost writes, and then by their incidents of any kind of harm.
    """
    monitor = picture.run.monitor
    services = monitor.services
    worst = max(services, key=lambda name: (services[name].harm.lost, services[name].harm.alarms))
    text = services[worst].harm.alarm
    if not text or len(services) == 1:
        return text

    text += f" in {monitor.title(worst)}"
    if worst not in picture.shown:
        text += " (tile hidden)"
    return text


def _shorten_pace(pace: str, width: int) -> str:
    """Fit the description of the pace into `width` columns, by dropping its last clause and then clipping it."""
    if cell_len(pace) <= width:
        return pace
    without_last_clause, _, _ = pace.rpartition(", ")
    return clip(without_last_clause or pace, width)


def _failure_label(picture: Picture) -> str:
    """Return the text that introduces a failed check, with the key that explains it if there are keys."""
    label = "As expected, a check failed" if picture.run.expects_failure else "A check failed"
    if picture.view.keys:
        help_key = picture.view.keys["help"]
        label += f" ({help_key} explains it)"
    return label
