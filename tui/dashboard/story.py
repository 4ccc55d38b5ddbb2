"""What happened: the latest sentences about the services that are shown, and about what was done to them."""

from __future__ import annotations

from itertools import islice, pairwise

from playground.status.values import Line
from tui.dashboard.about import wrapped
from tui.dashboard.narrative import actor_of, is_request, lines_of
from tui.dashboard.picture import Picture, Viewpoint, draw_box, draw_hint, health_color
from tui.drawing.canvas import Canvas

NEW = 1.5
"""Seconds for which a new sentence is bright."""

MOST_ROWS = 2
"""For one sentence."""

LATEST = 200
"""The panel chooses among so many lines."""

GAP = "┆"


def draw_story(canvas: Canvas, picture: Picture) -> None:
    """The last rows are left to the answer to the latest key, if there is one."""
    view = picture.view
    is_boxed, taken = canvas.height > 3, len(_message(canvas, view))
    inner = canvas.part(1, 0, canvas.width - 2, canvas.height - taken)
    if is_boxed:
        draw_box(canvas, "what happened", is_selected=view.focus == "story")
        if view.keys and view.line is not None:
            draw_hint(canvas, 0, "Enter: go there", "Esc: leave", after=17)
        inner = canvas.part(2, 1, canvas.width - 4, canvas.height - 1 - max(1, taken))
    latest = list(islice(lines_of(picture.run, view.tiles), LATEST if view.line is None else None))
    lines = _window(picture, latest, inner.height)
    who = max(3, *map(len, (*map(picture.called, view.tiles), *(_subject(picture, line) for line in lines))))
    when = len(f"{picture.run.now / 1e6:.2f} s")
    room = inner.width - when - who - 2
    while len(lines) > 1 and sum(len(wrapped(line.text, room, MOST_ROWS)) for line in lines) > inner.height:
        lines = _window(picture, latest, len(lines) - 1)  # Fewer whole sentences say more than their beginnings.
    y, gaps = 0, _after_gaps(latest, lines)
    if gaps and is_boxed:
        how = [f"{view.keys['next_pane']}: pick a panel to scroll"] if view.keys else []
        draw_hint(canvas, 0, f"{GAP} lines left out", *how, after=17)
    for line in lines:
        texts = wrapped(line.text, room, min(MOST_ROWS, inner.height - y))
        _line(inner.part(0, y, inner.width, len(texts)), picture, line, texts, when, who)
        if line in gaps:
            canvas.sign(
                1 if is_boxed else 0, y + is_boxed, GAP, canvas.colors.text, "lines before this one are left out"
            )
        y += len(texts)


def _after_gaps(latest: list[Line], lines: list[Line]) -> list[Line]:
    """The lines that did not come right after the one above them."""
    earlier = dict(pairwise(latest))
    return [line for above, line in pairwise(lines) if earlier.get(line, above) != above]


def draw_message(canvas: Canvas, view: Viewpoint) -> None:
    """The answer to the latest key is in the lower border, or takes the last rows where there is no border."""
    message, color = _message(canvas, view), canvas.colors.gold if view.is_refusal else canvas.colors.sky
    for y, text in enumerate(message, canvas.height - len(message)):
        canvas.text(1 if canvas.height > 3 else 0, y, f" {text} ", color, True)


def _message(canvas: Canvas, view: Viewpoint) -> list[str]:
    if canvas.height > 3:
        return wrapped(view.message, canvas.width - 4, 2)
    return wrapped(view.message, canvas.width - 2, 2 if canvas.height == 2 else 1)


def _window(picture: Picture, latest: list[Line], rows: int) -> list[Line]:
    """The lines around the selected one. Otherwise the latest, but first what one needs to understand the picture: the
    actions that the services react to, each one's latest outcome since (the selected service's first), its latest
    reaction, and the other outcomes.
    """
    view = picture.view
    if view.line in latest:
        first = max(0, min(latest.index(view.line) - rows // 2, len(latest) - rows))
        return latest[first : first + rows][::-1]
    newest: dict[str, int] = {}
    outcomes: dict[str, int] = {}
    earlier: list[int] = []
    actions: list[int] = []
    since = 0
    for place, line in enumerate(latest):
        if line.at < since:
            break
        if line.service:
            newest.setdefault(line.service, place)
        elif not (actions and is_request(line)):  # The latest command may be one that moves data, such as `remove`.
            actions.append(place)
            since = since or _unrest_since(picture, line.at)
        if line.is_outcome:
            outcomes.setdefault(line.service, place)
            earlier.append(place)
    causes, last = actions[: max(rows // 2, min(2, rows - 1))], [*newest.values()][:1]
    own = [outcomes[view.service]] if view.service in outcomes and rows > 2 else []
    wanted = dict.fromkeys((*causes, *own, *last, *outcomes.values(), *newest.values(), *earlier, *range(len(latest))))
    return [latest[place] for place in sorted(islice(wanted, rows), reverse=True)]


def _unrest_since(picture: Picture, at: int) -> int:
    """When the episodes began that were under way at this instant. Their outcomes belong to what was done then."""
    episodes = (each for name in picture.view.tiles for each in picture.run.session.timelines[name].episodes)
    return min((began for began, ended in episodes if began <= at and (ended is None or ended > at)), default=at)


def _subject(picture: Picture, line: Line) -> str:
    return picture.called(line.service) if line.service else actor_of(picture.run, line)


def _line(row: Canvas, picture: Picture, line: Line, texts: list[str], when: int, who: int) -> None:
    colors, is_selected = row.colors, line == picture.view.line
    if is_selected:
        row.ground = row.look.tint(row.ground, colors.sky, 0.22)
        for y in range(row.height):
            row.text(0, y, " " * row.width)
    x = row.text(0, 0, f"{line.at / 1e6:.2f} s".rjust(when), colors.bright if is_selected else colors.dim, is_selected)
    row.text(x, 0, row.look.glyphs.pointer if is_selected else "", colors.bright)
    is_fault = not line.service and not is_request(line)
    color = health_color(row, line.health) if line.service else colors.bright
    x = row.text(x + 1, 0, _subject(picture, line).ljust(who), color, True) + 1
    is_new = picture.age(line.at) < NEW
    for y, text in enumerate(texts):
        row.text(x, y, text, colors.bright if is_new or is_fault else colors.text, bold=is_fault)
        row.target(0, y, row.width, "line", f"{line.at} {line.text}")
