"""Draws the answer to a question "what if": a sentence, and what differs, the lanes or the requests of both runs."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from playground.cluster import title_of
from playground.experiments import LEAST_LAG
from playground.experiments.what_if import Difference, Topic, amounts_of, most_paused_group
from playground.io import visible
from playground.model import THROUGHPUT
from playground.record import FAILED, Quality, RequestHistory, ServiceRecord
from playground.report import Panel, paint_lanes, window_of
from playground.text import lasting
from tui.dashboard.picture import draw_box, draw_hint
from tui.dashboard.request_strip import draw_history, draw_legend
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import wrapped
from tui.live.answering import RUNS, Answer
from tui.systems.what_if import LastFault, Question
from tui.tiles.lanes import draw_lanes

WIDTH = 78
WIDE = 60
"""From this width on, a chart has room for the values of the two runs."""
MARGIN = 3
MOST_ROWS = 4
"""For a question or a sentence."""
MOST_LANES = 7
"""With more, the window would not fit into 24 rows."""

BEFORE = 8
"""The strips begin before the fault, by this part of the time that they show after it."""


def draw_answer(canvas: Canvas, answer: Answer) -> int:
    """Returns how many rows the window needs."""
    # A question about the whole cluster is answered for the service that differs most.
    about = "" if answer.question.service else f": effect on {title_of(answer.branch.spec, answer.service)}"
    draw_box(canvas, f"what if{about}", canvas.colors.sky, is_selected=True)
    inner = _inside(canvas)
    y = 2 + draw_sentence(inner.part(0, 2, inner.width, inner.height), answer) + 1
    chart = inner.part(0, y, inner.width, inner.height)
    if panels := lane_panels(answer):
        y += draw_lanes(chart, paint_lanes(panels, chart.width, MOST_LANES))
    elif answer.stated and not _shows_in_strips(answer.stated[0]) and answer.stated[-1].name != FAILED:
        y += _draw_bars(chart, answer.question, answer.stated[0])
    else:
        y += _draw_strips(chart, answer)
    if answer.question.note:
        y = _paragraph(inner, y + 1, answer.question.note, canvas.colors.dim, bold=False)
    if not answer.is_same_fault and (remarks := answer.repetition.remarks):
        y = _paragraph(inner, y + 1, f"In the new run, {'; '.join(remarks)}.", canvas.colors.dim, bold=False)
    draw_hint(canvas, canvas.height - 1, "Enter: watch both", "W: ask again", "Esc: close", after=0)
    return y + 2


def draw_sentence(canvas: Canvas, answer: Answer) -> int:
    """Draw the question, and its answer below it. Returns how many rows they take."""
    y = _paragraph(canvas, 0, f"What if {answer.question.words}?", canvas.colors.text, bold=False)
    return _paragraph(canvas, y, answer.sentence, canvas.colors.bright)


def run_names(question: Question) -> list[str]:
    """What the two runs are called: `as it is: 150 ms`."""
    return [f"{run}: {value}" if value else run for run, value in zip(RUNS, question.values, strict=True)]


def lane_panels(answer: Answer) -> list[Panel]:
    """Return the lanes of the most affected consumer group in both runs; none unless the answer is about its pauses.

    Both panels have the fault in the same column, although it may have come later in the new run.
    """
    old, new = answer.runs
    records = most_paused_group(answer.runs)
    if not records or not answer.is_about_consumers:
        return []
    runs = list(zip(run_names(answer.question), records, (old.since, new.since), strict=True))

    after = 0
    for _, record, since in runs:
        if window := window_of([record], since):
            after = max(after, window.stop - since)
    if not after:
        return []
    before = min(after // BEFORE, old.since, new.since)
    group = f" ({visible(records[0].name)})" if len(new.incidents.groups) > 1 else ""
    return [Panel(title + group, record, range(since - before, since + after)) for title, record, since in runs]


def _shows_in_strips(difference: Difference) -> bool:
    """Return whether it is about requests or records that wait, which a strip shows better than a bar."""
    return difference.topic in (Topic.WAITING, Topic.READING) and difference.name != THROUGHPUT


def _draw_bars(canvas: Canvas, question: Question, difference: Difference) -> int:
    """Draw a bar for each run, on one scale that starts at zero. Return how many rows they take."""
    sizes = [metric.size for metric in difference]
    amounts = amounts_of(difference)
    values = question.values if canvas.width >= WIDE else ("", "")
    left = len(RUNS[0]) + 2 + _room_for(values)
    room = max(0, canvas.width - left - _room_for(amounts))
    for place, size in enumerate(sizes):
        y = 2 * place
        color = _draw_run_name(canvas, y, place, values[place])
        length = max(1, round(room * size / max(sizes))) if size else 0
        end = canvas.text(left, y, canvas.look.glyphs.sparks[-1] * length, color)
        canvas.text(end + 1 if length else end, y, amounts[place], color, bold=True)
    return 3


def _draw_run_name(canvas: Canvas, y: int, place: int, value: str) -> str:
    """Draw the name of a run and the value that it has, and return the run's colour."""
    color = canvas.colors.gold if place else canvas.colors.text
    canvas.text(0, y, RUNS[place])
    canvas.text(len(RUNS[0]) + 2, y, value, color, bold=True)
    return color


def _draw_strips(canvas: Canvas, answer: Answer) -> int:
    """Both strips have the fault in the same column, although it may have come later in the new run."""
    is_wide = canvas.width >= WIDE
    values = answer.question.values if is_wide else ("", "")
    amounts = ["", ""]
    if is_wide and answer.stated and not _shows_in_strips(answer.stated[0]):
        amounts = amounts_of(answer.stated[0])
    left = len(RUNS[0]) + 2 + _room_for(values)
    width = canvas.width - left - _room_for(amounts)
    after = answer.time_shown
    before = after // BEFORE if answer.fault.words else 0
    seen: set[Quality] = set()
    for place, run in enumerate(answer.runs):
        y = 1 + 2 * place
        color = _draw_run_name(canvas, y, place, values[place])
        history = _with_unread(run) if answer.is_about_reading else run.experience.history
        span = (run.since - before, run.since + after)
        seen |= draw_history(canvas.part(left, y, width, 1), history, *span)
        canvas.text(left + width + 2, y, amounts[place], color, bold=True)
    _draw_axis(canvas.part(left, 0, width, 1), answer.fault, before, after)
    draw_legend(canvas.part(0, 5, canvas.width, 1), left, seen, [run.experience.history for run in answer.runs])
    return 6


def _room_for(texts: Sequence[str]) -> int:
    """The columns that the longest one takes with its gap."""
    return max(map(len, texts)) + 2 if any(texts) else 0


def _with_unread(run: ServiceRecord) -> RequestHistory:
    """The history with the shorter waits of consumers too, since the answer is about them."""
    waits = ((wait.since, wait.until) for wait in run.experience.unread if wait.length >= LEAST_LAG)
    return replace(run.experience.history, unread=tuple(waits))


def _draw_axis(row: Canvas, fault: LastFault, before: int, after: int) -> None:
    end = 0
    if fault.words:
        x = row.text(before * row.width // (before + after), 0, "↓ ", row.colors.bright)
        end = row.fitted(x, 0, fault.words, row.colors.text)
    later = f"{lasting(after)} later"
    if end + 2 + len(later) <= row.width:
        row.right(0, later)


# ---------------------------------------------------------------- text


def _inside(canvas: Canvas) -> Canvas:
    return canvas.part(MARGIN, 0, canvas.width - 2 * MARGIN, canvas.height - 1)


def _paragraph(canvas: Canvas, y: int, text: str, color: str, bold: bool = True) -> int:
    """Returns the row after it."""
    lines = wrapped(text, max(1, canvas.width), MOST_ROWS)
    for row, line in enumerate(lines, y):
        canvas.text(0, row, line, color, bold)
    return y + len(lines)
