"""The steps of a followed request or action."""

from __future__ import annotations

from playground.system_api import Followed, Step
from tui.dashboard.picture import Picture, tone_color
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.wrapping import wrap

SIGNS = {"plain": "✓", "good": "✓", "waiting": "!", "bad": "✕"}

MIN_ROWS_FOR_TITLE = 4


def draw_followed(canvas: Canvas, picture: Picture, followed: Followed) -> int:
    """Draw the steps, and return how many earlier ones have no room.

    The newest step is always whole. Earlier ones come before those that lie ahead.
    """
    inner = canvas
    if canvas.height >= MIN_ROWS_FOR_TITLE:
        canvas.fitted(0, 0, followed.title, canvas.colors.bright, bold=True)
        inner = canvas.part(0, 1, canvas.width, canvas.height)
    indent = len(f"{followed.steps[-1].at / 1e6:.3f} s") + 4
    width = max(1, inner.width - indent)
    rows: list[tuple[Step, int, str]] = []
    for step in followed.steps:
        words = f"{step.text} {_cost(picture, followed)}" if step.is_outcome else step.text
        rows += [(step, place, text) for place, text in enumerate(wrap(words, width))]
    newest = next(place for place, row in enumerate(rows) if row[0] is followed.steps[-1])
    spare = 1 if followed.ahead and len(rows) - newest < inner.height - 2 else 0
    first = min(newest, max(0, len(rows) + spare - inner.height))
    while rows[first][1]:  # The end of a sentence says nothing without its beginning.
        first += 1
    for y, (step, place, text) in enumerate(rows[first : first + inner.height]):
        _row(inner.part(0, y, inner.width, 1), step, text, indent, not place, step is followed.steps[-1])
    for y, text in enumerate(followed.ahead, len(rows) - first):
        inner.text(2, y, "planned", inner.colors.faint)  # A fault may yet prevent it.
        inner.text(indent, y, clip(text, width), inner.colors.faint)
    return sum(not place for _, place, _ in rows[:first])


def _cost(picture: Picture, followed: Followed) -> str:
    """The table's cells for the followed action and any that came during the walk, as a sentence."""
    rows = [row for row in picture.costs() if row.time.stop > followed.steps[0].at]
    facts = [fact for row in rows for fact in row.cells.get(followed.service, ())]
    news = [fact for fact in facts if fact.weight] or facts[:1]
    return f"Impact: {'; '.join(fact.wordings[0] for fact in news)}." if news else ""


def _row(row: Canvas, step: Step, text: str, indent: int, is_first: bool, is_newest: bool) -> None:
    colors = row.colors
    if is_first and is_newest:
        row.sign(0, 0, row.look.glyphs.playing.strip(), colors.gold, "the latest step in the walkthrough")
    elif is_first:
        row.text(0, 0, "·" if step.tone == "plain" else SIGNS[step.tone], tone_color(row, step.tone))
    if is_first:
        row.text(2, 0, f"{step.at / 1e6:.3f} s")
    color = colors.vermilion if step.tone == "bad" else colors.bright if is_newest else colors.text
    row.text(indent, 0, text, color, bold=is_newest)


def following_keys(picture: Picture, followed: Followed) -> list[str]:
    """Return the keys that lead on, for the prompt."""
    keys = picture.view.keys
    run = picture.run
    if not keys or run.is_held:
        return []
    present = run.following.present if run.following is not None else None
    returns = present is not None and present.at > run.now
    back = [f"{keys['step_back']}: step back"] if followed.steps[1:] else []
    if followed.is_over and run.following is not None and run.following.next_services:
        return [f"{keys['pause']}: on to {run.monitor.title(run.following.next_services[0])}", *back]
    if followed.is_over:
        return [f"{keys['pause']}: {'back to the present' if returns else 'continue'}", *back]
    is_coming = run.paused or (run.following is not None and run.following.sets_the_pace)
    onward = [f"{keys['pause']}: next step"] if is_coming else []
    node = picture.view.node
    verb = "restart" if node in picture.machines and not picture.machines[node].up else "kill"
    leave = f"{keys['out']}: {'back to the present' if returns else 'stop following'}"
    return [*onward, *back, leave, f"{keys['kill']}: {verb} {node}"]
