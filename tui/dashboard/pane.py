"""Draws the pane below the tiles: its tabs, and the content of the one that is open."""

from __future__ import annotations

from collections.abc import Sequence

from rich.text import Text

from algorithms.machine import counted
from tui.dashboard import layout
from tui.dashboard.cost_table import draw_costs
from tui.dashboard.followed import draw_followed
from tui.dashboard.layout import ABOUT, CLIENTS, COSTS, OPENING, REQUEST, RESULT, STORY
from tui.dashboard.picture import Picture, draw_box, draw_hint
from tui.dashboard.prompt import is_message_in_prompt
from tui.dashboard.report_lines import draw_report_lines
from tui.dashboard.story import draw_message, draw_story, story_hints
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.drawing.theme import ink

TITLES = {
    OPENING: ("Scenario", "Scenario"),
    RESULT: ("Result", "Result"),
    REQUEST: ("Step by step", "Steps"),
    ABOUT: ("Steps", "Steps"),
    STORY: ("What happened", "Log"),
    COSTS: ("Impact", "Impact"),
    CLIENTS: ("Your requests", "Requests"),
}
"""The long and the short title of each tab."""

_MIN_BOXED_HEIGHT = 6
_HINT_WIDTH = len(" 0: next tab ") + 2


def draw_pane(canvas: Canvas, picture: Picture) -> None:
    """Draw the pane. A small one has only its top border, because its content needs the rest."""
    view = picture.view
    is_boxed = canvas.width >= layout.BESIDE and canvas.height >= _MIN_BOXED_HEIGHT
    if is_boxed:
        has_focus = view.focus == COSTS or (view.focus == STORY and view.telling in (STORY, CLIENTS))
        draw_box(canvas, "", is_selected=has_focus)
    else:
        canvas.text(0, 0, "─" * canvas.width, canvas.colors.line)

    margin = 1 if is_boxed else 0
    table = canvas.part(margin, 1, canvas.width - 2 * margin, canvas.height)  # Its last row lies in the border.
    text = table.part(1, 0, table.width - 2, table.height - margin)
    hints: Sequence[str] = ()
    if view.telling == COSTS:
        draw_costs(table, picture)
        hints = _table_hints(picture)
    elif view.telling == CLIENTS:
        from tui.dashboard.client_panel import draw_client_panel  # The first screen does not draw the panel.

        draw_client_panel(table, picture)
        hints = _panel_hints(picture)
    else:
        hints = _draw_text(text, picture, is_wide=is_boxed)

    draw_hint(canvas, 0, *hints, after=_draw_tabs(canvas, picture))
    if not is_message_in_prompt(view):
        draw_message(canvas, view)
    color_names(canvas.page, picture.servers, canvas.look)


def _draw_tabs(canvas: Canvas, picture: Picture) -> int:
    """Draw the tabs into the top border, with the key that switches them. Return the column after them."""
    view = picture.view
    colors = canvas.colors
    titles = [_long_title(picture, tab) for tab in view.tabs]
    if sum(len(title) + 3 for title in titles) + _HINT_WIDTH > canvas.width:
        titles = [TITLES[tab][tab != view.telling] for tab in view.tabs]

    x = 1
    for tab, title in zip(view.tabs, titles, strict=True):
        style = ink(colors.text, canvas.ground)
        label = f" {title} "
        if tab == view.telling:
            style = ink(colors.ink, colors.text, bold=True)
            label = f"[{title}]" if canvas.look.monochrome else label
        canvas.target(x, 0, len(label), "tab", tab)
        x = canvas.put(x, 0, label, style) + 1

    key = view.keys.get("next_tab")
    if not key or view.is_lesson or x + _HINT_WIDTH > canvas.width:  # In a lesson, digits answer the questions.
        return x
    end = canvas.text(x, 0, f" {key}", colors.text, bold=True)
    end = canvas.text(end, 0, ": next tab ")
    canvas.target(x, 0, end - x, "key", key)
    return end


def _long_title(picture: Picture, tab: str) -> str:
    title, _ = TITLES[tab]
    actions = picture.view.actions
    return f"{title} ({actions})" if tab == COSTS and actions else title


def _panel_hints(picture: Picture) -> list[str]:
    view = picture.view
    if not view.keys or view.is_lesson:
        return []
    return [f"{view.keys['client_key']}: {'change key' if view.client_panel.own_key else 'your own key'}"]


def _table_hints(picture: Picture) -> list[str]:
    view = picture.view
    if not (view.actions and view.keys) or view.is_lesson or view.focus == COSTS:
        return []
    details = "click: details" if view.is_page_up_taken else "PgUp: details"
    return [details, f"{view.keys['diagram']}: diagram"]


def _draw_text(canvas: Canvas, picture: Picture, is_wide: bool) -> list[str]:
    """Draw a tab that is no table, and return the hints for its border."""
    view = picture.view
    if view.telling == REQUEST and picture.followed is not None:
        earlier_steps = draw_followed(canvas, picture, picture.followed)
        return [counted(earlier_steps, "earlier step")] if earlier_steps else []
    if view.telling == RESULT:
        return _draw_scrolled(canvas, picture, _result_lines(picture, canvas.width))
    if view.telling not in (OPENING, ABOUT):
        draw_story(canvas, picture)
        return story_hints(view)

    from tui.dashboard.about import draw_about, paragraphs  # Only scenarios need it.

    # A wide pane has room for the next tab too.
    left = canvas.part(0, 0, canvas.width // 2, canvas.height) if is_wide else canvas
    right = canvas.part(left.width + 2, 0, canvas.width, canvas.height)
    if view.telling == OPENING:
        if is_wide:
            draw_about(right, picture)
        return _draw_scrolled(left, picture, [Text(row, "bright") for row in paragraphs(view.description, left.width)])
    if STORY not in view.tabs:  # It stands beside the pane already.
        return draw_about(canvas, picture)
    if is_wide:
        draw_story(right, picture)
    return draw_about(left, picture)


def _result_lines(picture: Picture, width: int) -> Sequence[Text]:
    from tui.dashboard.about import paragraphs  # Only scenarios need it.

    finale = picture.run.finale
    if finale is None:
        return []
    if finale.conclusion is None:
        return [Text(row) for row in paragraphs(finale.trouble or "Checking the run ...", width)]
    return finale.conclusion.lines(width)


def _draw_scrolled(canvas: Canvas, picture: Picture, lines: Sequence[Text]) -> list[str]:
    """Draw the lines from where the user is reading, clamp that position, and return a hint at the other lines."""
    view = picture.view
    can_scroll = view.zoom in ("", layout.TILE)  # The charts and the event log take the keys for that.
    hidden = max(0, len(lines) - canvas.height) if can_scroll else 0
    view.rows_read = max(0, min(view.rows_read, hidden))
    draw_report_lines(canvas, lines[view.rows_read : view.rows_read + canvas.height])
    if not (hidden and view.keys):
        return []
    below = hidden - view.rows_read
    return [f"PgDn: {below} more" if below else "PgUp: back"]
