"""What happened: the latest sentences about the services that are shown, and about what was done to them."""

from __future__ import annotations

from itertools import islice, takewhile

from algorithms.machine import counted
from playground.health import Line
from playground.text import as_sentence
from tui.dashboard.earlier_actions import draw_earlier_actions
from tui.dashboard.narrative import actor_of, is_action, lines_of
from tui.dashboard.picture import Picture, Viewpoint, draw_box, draw_hint, health_color
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.drawing.wrapping import first_fit, wrapped

NEW = 1.5
"""Seconds for which a new sentence is bright."""

MOST_ROWS = 3
"""For one sentence."""

LEAST_ROWS_TO_PIN = 3
"""With fewer rows, actions scroll away like any other line."""
LEAST_ROWS_TO_PIN_MORE = 7
"""From so many rows on, the earlier actions may take two of them."""


def draw_log(canvas: Canvas, picture: Picture) -> None:
    """Draw the story in a box of its own. In a lesson, draw only the response to the latest key."""
    view = picture.view
    if view.staging is not None:
        draw_message(canvas, view)
        return
    if "story" in view.hidden:
        return
    end = draw_box(canvas, "What happened", is_selected=view.line is not None)
    draw_hint(canvas, 0, *story_hints(view), after=end)
    draw_story(canvas.part(2, 1, canvas.width - 4, canvas.height - 2), picture)
    color_names(canvas.page, picture.servers, canvas.look)


def story_hints(view: Viewpoint) -> list[str]:
    """Return the hints for the story's border."""
    return ["Enter: go there", "Esc: leave"] if view.keys and view.line is not None else []


def draw_story(canvas: Canvas, picture: Picture) -> None:
    """Fill the canvas with the latest sentences, or with those around the selected one."""
    view = picture.view
    if "story" in view.hidden:
        return
    least_rows_to_pin = LEAST_ROWS_TO_PIN
    if view.line is None and not view.is_lesson and canvas.height >= LEAST_ROWS_TO_PIN:
        most_rows = 2 if canvas.height >= LEAST_ROWS_TO_PIN_MORE else 1
        used = draw_earlier_actions(canvas.part(0, 0, canvas.width, most_rows), picture)
        canvas = canvas.part(0, used, canvas.width, canvas.height)
        least_rows_to_pin += used  # The line below the pane has the latest action too.

    told = lines_of(picture.run, view.watched)
    latest = list(islice(told, canvas.height if view.line is None else None))
    lines = _window(view, latest, canvas.height)
    action = _latest_action(picture)
    subjects = [_subject(picture, line) for line in (*lines, action) if line is not None]
    who = max(3, *map(len, (*map(picture.display_name, view.tiles), *subjects)))
    when = len(f"{picture.run.now / 1e6:.2f} s")
    room = canvas.width - when - who - 2

    def fitting(rows: int) -> list[Line]:
        lines = _window(view, latest, rows)
        while len(lines) > 1 and sum(len(wrapped(_text(picture, line), room, MOST_ROWS)) for line in lines) > rows:
            lines = _window(view, latest, len(lines) - 1)  # Fewer whole sentences say more than their beginnings.
        return lines

    lines = fitting(canvas.height)
    y = 0
    if action is not None and action not in lines and canvas.height >= least_rows_to_pin:
        lines = fitting(canvas.height - 1)
        _draw_pinned(canvas.part(0, 0, canvas.width, 1), picture, action, len(lines), when, who)
        y = 1
    for line in lines:
        texts = wrapped(_text(picture, line), room, min(MOST_ROWS, canvas.height - y))
        _line(canvas.part(0, y, canvas.width, len(texts)), picture, line, texts, when, who)
        y += len(texts)


def _latest_action(picture: Picture) -> Line | None:
    """Return the line that stays visible however many follow it. There is none while the user scrolls."""
    if picture.view.line is not None or not picture.run.session.interventions:
        return None
    return next(lines_of(picture.run, ()), None)


def _draw_pinned(row: Canvas, picture: Picture, action: Line, shown: int, when: int, who: int) -> None:
    """Draw an action that has scrolled away, and count the lines between it and the `shown` latest ones."""
    left = when + who + 2
    wordings = [action.text]
    costs = picture.costs()
    if costs and costs[-1].time.start == action.at:
        wordings += map(as_sentence, costs[-1].names)
    texts = wrapped(first_fit(wordings, row.width - left) or action.text, row.width - left, 1)
    _line(row, picture, action, texts, when, who)

    later = takewhile(lambda line: line != action, lines_of(picture.run, picture.view.watched))
    skipped = sum(1 for _ in later) - shown
    note = f"({counted(skipped, 'line')} skipped)"
    if skipped > 0 and left + len(texts[0]) + len(note) < row.width:
        row.text(row.width - len(note), 0, note, row.colors.dim)


def draw_message(canvas: Canvas, view: Viewpoint) -> None:
    """The answer to the latest key is in the lower border, or takes the last rows where there is no border."""
    message = _message(canvas, view)
    color = canvas.colors.gold if view.is_refusal else canvas.colors.sky
    for y, text in enumerate(message, canvas.height - len(message)):
        canvas.text(1 if canvas.height > 3 else 0, y, f" {text} ", color, True)


def _message(canvas: Canvas, view: Viewpoint) -> list[str]:
    if canvas.height > 3:
        return wrapped(view.message, canvas.width - 4, 2)
    return wrapped(view.message, canvas.width - 2, 2 if canvas.height == 2 else 1)


def _window(view: Viewpoint, latest: list[Line], rows: int) -> list[Line]:
    """The lines around the selected one, or else the latest; the oldest first."""
    first = max(0, min(latest.index(view.line) - rows // 2, len(latest) - rows)) if view.line in latest else 0
    return latest[first : first + rows][::-1]


def _text(picture: Picture, line: Line) -> str:
    return picture.offered(line.service, line.offer) or line.text


def _subject(picture: Picture, line: Line) -> str:
    return picture.display_name(line.service) if line.service else actor_of(picture.run, line)


def _line(row: Canvas, picture: Picture, line: Line, texts: list[str], when: int, who: int) -> None:
    colors = row.colors
    is_selected = line == picture.view.line
    if is_selected:
        row.ground = row.look.tint(row.ground, colors.sky, 0.22)
        for y in range(row.height):
            row.text(0, y, " " * row.width)
    x = row.text(0, 0, f"{line.at / 1e6:.2f} s".rjust(when), colors.bright if is_selected else colors.dim, is_selected)
    row.text(x, 0, row.look.glyphs.pointer if is_selected else "", colors.bright)
    is_fault = is_action(line)
    color = health_color(row, line.health) if line.service else colors.bright
    x = row.text(x + 1, 0, _subject(picture, line).ljust(who), color, True) + 1
    is_new = picture.age(line.at) < NEW
    actions = picture.costs()
    if actions and line.at < actions[-1].time.start and not is_selected:  # What preceded the last action recedes.
        text_color = colors.text if is_fault else colors.dim
    else:
        text_color = colors.bright if is_new or is_fault else colors.text
    for y, text in enumerate(texts):
        row.text(x, y, text, text_color, bold=is_fault)
        row.target(0, y, row.width, "line", f"{line.at} {line.text}")
