"""The event log: notes of the machines, and faults. The latest event is at the bottom."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from msgspec import Struct
from msgspec.structs import replace
from rich.cells import cell_len

from playground.cluster.event_log import reason_for_all_attempts, repeats, sentence
from playground.model import LogLine, Sort
from tui.capture.log_excerpt import SORTS
from tui.dashboard.layout import EVENTS
from tui.dashboard.picture import EventPlace, Picture, draw_box, draw_hint
from tui.dashboard.short_names import ShortNames
from tui.dashboard.story import NEW
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.drawing.paper import clip
from tui.drawing.wrapping import wrap

LOUD = (Sort.LEADER, Sort.ELECTION, Sort.DOWN, Sort.UP, Sort.TROUBLE, Sort.LOST, Sort.WRONG, Sort.HEALED)


ROOM_FOR_REPEATS = 19
"""From this height on, repeats have their own lines."""

INDENT = 11
"""Columns before the sentence: the time and the glyph."""


class EventRow(Struct, frozen=True):
    """One row: an event, or a continuation of one. `part` is its number within the event."""

    line: LogLine
    text: str
    part: int


def visible(place: EventPlace, size: tuple[int, int], has_tags: bool) -> tuple[EventRow, ...]:
    """The rows in sight in a box of this size, from top to bottom."""
    width, height = size
    rows = max(0, height - 2)
    lines = place.shown.lines
    if place.is_following and height < ROOM_FOR_REPEATS and not place.shown.filter:
        lines = folded(lines, rows)
    return rows_of(lines[: len(lines) - place.back], width - 3, rows, place.picked, has_tags)


def folded(lines: Sequence[LogLine], count: int) -> tuple[LogLine, ...]:
    """The last `count` lines, with repeats joined, so that routine does not push an election out of sight.

    Between two important events, the latest line of each rule stands for the others.
    """
    groups: list[list[LogLine]] = []
    stretch: dict[tuple[str, ...], list[LogLine]] = {}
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
    return tuple(replace(group[0], more=sum(line.more + 1 for line in group) - 1) for group in reversed(groups[:count]))


def rows_of(lines: Sequence[LogLine], width: int, rows: int, picked: int, has_tags: bool) -> tuple[EventRow, ...]:
    """The last `rows` rows of these lines."""
    shown: list[EventRow] = []
    for line in reversed(lines):
        if len(shown) >= rows:
            break
        parts = _parts(line, width, picked == line.number, _tag(line, has_tags), rows + 2 >= ROOM_FOR_REPEATS)
        shown += [EventRow(line, text, part) for part, text in reversed(list(enumerate(parts)))]
    return tuple(reversed(shown[:rows]))


def _tag(line: LogLine, has_tags: bool) -> str:
    """The service's name. A fault has none, since it concerns all."""
    return f"{line.service} " if line.service and has_tags else ""


def whole(line: LogLine) -> str:
    """The sentence with the section of the paper and the rule."""
    origin = ", ".join(filter(None, (_cited(line.source), line.rule and f"rule {line.rule}")))
    return reason_for_all_attempts(sentence(line)) + (f" ({origin})" if origin else "")


def _parts(line: LogLine, width: int, picked: bool, tag: str, is_tall: bool) -> list[str]:
    """The text in rows. Important and selected events are shown in full, others only if two rows can be spared."""
    text = whole(line) if picked else reason_for_all_attempts(sentence(line))
    room = width - INDENT - len(tag)
    more = repeats(line)
    is_spared = is_tall and room < cell_len(text + more) < room + width - INDENT
    if line.sort not in LOUD and not picked and not is_spared:
        return [clip(text, room - len(more)) + more]
    text = " ".join((text + more).split())
    first = "".join(wrap(text, max(12, room))[:1])
    return [first, *wrap(text[len(first) :], width - INDENT)]


def draw_events(canvas: Canvas, picture: Picture) -> None:
    """A box with the latest events, or with those to which the user has scrolled."""
    view = picture.view
    place = picture.view.events
    shown = place.shown
    has_tags = len(picture.run.log.services) > 1
    whose = f"events in {picture.display_name(shown.service)}" if shown.service else "events"
    title = f'events with "{shown.filter}"' if shown.filter else whose
    draw_box(canvas, title, "" if place.is_following else canvas.colors.gold, view.focus == "events")
    names = {service: ShortNames(picture.run, service) for service in picture.run.log.services}
    for y, row in enumerate(visible(place, (canvas.width, canvas.height), has_tags), 1):
        text = names[row.line.service].in_text(row.text) if row.line.service in names else row.text
        _draw_row(canvas.part(1, y, canvas.width - 3, 1), picture, replace(row, text=text), _tag(row.line, has_tags))
    if not shown.lines:
        nothing = "No recent events match." if shown.filter else "No notable recent events."
        canvas.part(2, 1, canvas.width - 4, 1).fitted(0, 0, nothing)
    if view.keys and view.focus == "events":
        draw_hint(canvas, canvas.height - 1, *_hints(place, view.keys))
    color_names(
        canvas.page, tuple(name for name, machine in picture.machines.items() if machine.hue is not None), canvas.look
    )


def _hints(place: EventPlace, keys: Mapping[str, str]) -> Iterator[str]:
    if not place.is_following:
        yield from ("End: jump to latest", f"{keys['why']}: why")
        return
    if place.shown.service:
        yield f"{keys['everything']}: all services"
    yield f"{keys['routine']}: {'hide' if place.shown.routine else 'show'} routine"
    yield f"{keys['filter']}: filter"


def _draw_row(row: Canvas, picture: Picture, shown: EventRow, tag: str) -> None:
    """The time, the sort, the sentence, and its source if the log has the focus and there is room."""
    line = shown.line
    colors = row.colors
    look = row.look
    is_picked = line.number == picture.view.events.picked
    if is_picked:
        row.ground = look.tint(row.ground, colors.sky, 0.22)
        row.text(0, 0, " " * row.width)
    row.target(0, 0, row.width, "event", str(line.number))
    plain = colors.bright if picture.age(line.at) < NEW else colors.text
    color = look.sort(line.sort) if line.sort in LOUD else plain
    if shown.part:
        row.text(INDENT, 0, shown.text, color)
        return
    x = row.text(0, 0, f"{line.at / 1e6:>8.3f}")
    row.text(x, 0, look.glyphs.pointer if is_picked else "", colors.bright)
    if line.sort in SORTS:
        row.explain(look.glyphs.sorts[line.sort], look.sort(line.sort), f"event: {SORTS[line.sort]}")
    x = row.text(x + 1, 0, look.glyphs.sorts[line.sort], look.sort(line.sort), bold=True)
    x = row.text(x + 1, 0, tag)
    x = row.text(x, 0, clip(shown.text, row.width - x), color)
    source = _cited(line.source) if picture.view.focus == EVENTS and not is_picked else ""
    if len(source) + 2 <= row.width - x:
        row.right(0, source)


def _cited(source: str) -> str:
    return source.replace("dissertation", "Raft dissertation, section")
