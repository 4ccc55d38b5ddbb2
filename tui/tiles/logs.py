"""The servers' copies of a replicated log, one above the other, with the same index in the same column.

An entry is a cell with its index. With more room the newest show their values, below their indexes. In each row, `t2`
stands where term 2 begins, and a bar where the server's commit index is. If a log ends far behind the others, all rows
show the indexes at its end, and then a mark for the gap.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import cache, partial
from itertools import takewhile
from typing import NamedTuple

from rich.cells import cell_len
from rich.style import Style

from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene
from tui.tiles.member import draw_rows, rows_of, wall_row

IN_TRANSIT = 2
"""So many entries are not final for a moment in any healthy log. Only a longer tail is pointed out."""

END = 3
"""Of a log that is far behind, at most so many entries are shown."""

COMMIT_POINT, GAP = "┃", "⋯"
UNSAVED = "italic: unsaved"

SHORT_VALUE, LONG_VALUE = 3, 14
"""The least and the most columns for a value."""
LEAST_ROOM = 44
"""A column of figures is added only if the entries keep so many columns, or all that they need."""


class Entry(NamedTuple):
    """An entry with the leader that made it. A final one can no longer be lost, whether its server knows it or not.

    `is_final` is None if nothing tells: a snapshot has replaced the log that would, or no server runs. A user's log
    may have no terms.
    """

    term: int | None
    author: str
    is_final: bool | None
    payload: object


class Log(NamedTuple):
    """One server's copy. Its snapshot ends at `compacted`. It knows those up to `known` to be final."""

    entry: Callable[[int], Entry | None]
    last: int
    compacted: int
    known: int
    is_on_disk: Callable[[int], bool]


class Terms(NamedTuple):
    """A system's words: `logs`, `term`, `committed`, `uncommitted`. `final` is empty if no server says what is."""

    title: str
    term: str
    final: str
    open: str


class Logs(NamedTuple):
    """The copies by server. One that is no member has none. `words` names a payload in at most so many cells."""

    copies: Mapping[str, Log]
    terms: Terms
    words: Callable[[object, int], str]

    @property
    def last(self) -> int:
        """The end of the longest copy."""
        return max((each.last for each in self.copies.values()), default=0)


class Column(NamedTuple):
    """Figures beside the logs, by server."""

    title: str
    values: Mapping[str, str]
    meaning: str = ""

    @property
    def width(self) -> int:
        """With the gap before it."""
        return 2 + max(map(cell_len, (self.title, *self.values.values())))


class Cell(NamedTuple):
    """The columns of one index in all rows. The `mark` columns before `x` are for a term that begins here."""

    index: int  # type: ignore[assignment]
    x: int
    width: int
    mark: int
    has_value: bool
    follows_gap: bool = False


def _cells(logs: Logs, room: int, last: int, values: int = 0, width_of: Callable[[int], int] = int) -> list[Cell]:
    """As many cells as fit, up to the index `last`. The newest `values` of them are `width_of` their index wide.

    The ends of logs that would be out of sight get up to half of the room, the newest of them first.
    """
    mark_of = cache(partial(_mark, logs))

    def placed(indexes: Sequence[int]) -> list[Cell]:
        cells, x = [], 0
        for before, index in zip((None, *indexes), indexes, strict=False):
            follows_gap, has_value = before is not None and index > before + 1, index > last - values
            mark = mark_of(index, before) if room > 12 and (before or values) else 0
            x += mark + follows_gap * (len(GAP) + 1)
            cells.append(
                Cell(index, x, width_of(index) if has_value else len(str(index)), mark, has_value, follows_gap)
            )
            x += cells[-1].width + 1
        return cells

    def width(indexes: Collection[int]) -> int:
        return next((cell.x + cell.width + 1 for cell in placed(sorted(indexes))[::-1]), 0)

    def filled(shown: set[int]) -> set[int]:
        for index in range(last, 0, -1):
            if index < last and width({*shown, index}) > room:
                break
            shown = {*shown, index}
        return shown

    newest, ends = filled(set()), set[int]()
    behind = sorted({log.last for log in logs.copies.values() if 0 < log.last < min(newest, default=0)}, reverse=True)
    for index in (end - back for back in range(END) for end in behind if end > back and last == logs.last):
        if (not ends or width({*ends, index}) <= room // 2) and width({*ends, index, last}) <= room:
            ends.add(index)
    return placed(sorted(filled(ends) if ends else newest))


def _mark(logs: Logs, index: int, before: int | None) -> int:
    """The columns for the terms before this index: if one begins since the index `before`, or if the first differ."""
    terms = [(term, log) for log in logs.copies.values() if (term := _term(log, index)) is not None]
    if before is None:
        is_needed = len({term for term, _ in terms}) > 1
    else:
        is_needed = any(_term(log, before) != term for term, log in terms)
    return max(len(str(term)) + 2 for term, _ in terms) if is_needed else 0


def _term(log: Log, index: int) -> int | None:
    return entry.term if (entry := log.entry(index)) is not None else None


def _open_tail(log: Log) -> int:
    """The number of entries at the end that are not final."""
    entries = map(log.entry, range(log.last, 0, -1))
    return sum(1 for _ in takewhile(lambda entry: entry is not None and entry.is_final is False, entries))


# ---------------------------------------------------------------- rows of cells


def draw_outline(canvas: Canvas, scene: Scene, logs: Logs) -> None:
    """A heading, and a row of indexes for each server."""
    title, _, final, not_final = logs.terms
    cells = cache(lambda width: _cells(logs, width, logs.last))
    rows = canvas.part(0, 1, canvas.width, canvas.height)
    draw_rows(rows, scene, lambda row, name: _row(row, scene, logs, name, cells(row.width)))
    point = f"{final} up to {COMMIT_POINT}"
    headings = [f"{title}  {point}", point]
    is_known = not any((entry := log.entry(log.known + 1)) and entry.is_final for log in logs.copies.values())
    if has_unsaved_entries(logs):
        headings = [f"{title}  {point}  {UNSAVED}", f"{point}  {UNSAVED}", UNSAVED]
    elif is_known and any(_open_tail(log) > IN_TRANSIT for log in logs.copies.values()):
        known = max(log.known for log in logs.copies.values())
        is_drawn = any(cell.index == known for cell in cells(canvas.width - 1 - max(map(len, scene.moment.servers))))
        headings.insert(0, f"{title}  {final} {f'{COMMIT_POINT} {not_final}' if is_drawn else f'up to {known}'}")
    heading = next((heading for heading in headings if len(heading) <= canvas.width), title)
    canvas.target(0, 0, canvas.fitted(0, 0, heading), "thing", "logs")


def has_unsaved_entries(logs: Logs) -> bool:
    """Whether a row of indexes has an entry that is final, and not on its server's disk."""
    ends = ((log, log.last - _open_tail(log)) for log in logs.copies.values())
    return any(log.entry(last_final) and not log.is_on_disk(last_final) for log, last_final in ends)


def draw_indexes(row: Canvas, scene: Scene, logs: Logs, name: str) -> None:
    """The end of one server's log."""
    _row(row, scene, logs, name, _cells(logs, row.width, logs.last))


def _row(row: Canvas, scene: Scene, logs: Logs, name: str, cells: Sequence[Cell]) -> None:
    log = logs.copies.get(name)
    if log is None or not (log.last and cells):
        absent = "not a member" if row.is_up(name) else "down"
        row.fitted(0, 0, "" if row.width < 12 else absent if log is None else "empty")
        return
    own = [cell for cell in cells if cell.index <= log.last]
    if not own or any(cell.follows_gap for cell in cells[len(own) :]):
        _tell_lag(row.part(own[-1].x + own[-1].width + 1 if own else 0, 0, row.width, 1), logs, log)
    for before, cell in zip((None, *own), own, strict=False):
        entry = log.entry(cell.index)
        if cell.follows_gap:
            row.sign(cell.x - cell.mark - len(GAP) - 1, 0, GAP, row.colors.text, "log entries that are left out")
        if entry is not None:
            _entry(row, scene, logs, name, cell, entry)
            if cell.mark and (before is None or entry.term != _term(log, before.index)):
                _draw_term(row, cell.x - cell.mark, logs, entry)
        elif cell.index <= log.compacted:
            row.sign(cell.x, 0, row.look.glyphs.compacted * cell.width, row.colors.faint, "a log entry in a snapshot")
        elif cell.index < log.last:
            row.sign(cell.x, 0, row.look.glyphs.missing * cell.width, row.colors.faint, "a hole in a log")
        if cell.index == log.known:
            meaning = f"in a log: the node knows that the entries up to here are {logs.terms.final}"
            row.sign(cell.x + cell.width, 0, COMMIT_POINT, row.colors.bright, meaning)


def _tell_lag(room: Canvas, logs: Logs, log: Log) -> None:
    """A deposed leader can have the longest log, and nobody is behind that."""
    newest = max(logs.copies.values(), key=lambda other: (_term(other, other.last) or 0, other.last))
    tail, behind = _open_tail(log), newest.last - log.last
    is_own = tail and _term(newest, log.last) != _term(log, log.last)  # Else the longer logs have that tail too.
    wordings = [f"(last {tail} {logs.terms.open})", f"({logs.terms.open})", "(differs)"] if is_own else []
    wordings += [f"({behind} behind)", "(behind)"] if behind > 0 else []
    room.text(0, 0, next((words for words in wordings if len(words) <= room.width), ""), room.colors.gold)


def _draw_term(row: Canvas, x: int, logs: Logs, entry: Entry) -> None:
    if entry.term is not None:
        meaning = f"the {logs.terms.term} of the log entries after it, in the colour of its leader"
        row.sign(x, 0, f"{logs.terms.term[0]}{entry.term}", _color(row, entry.term, entry.author), meaning)


def _entry(row: Canvas, scene: Scene, logs: Logs, name: str, cell: Cell, entry: Entry) -> None:
    log, colors, followed, terms = logs.copies[name], row.colors, scene.followed, logs.terms
    text, color, room = str(cell.index), _color(row, entry.term, entry.author), cell.width - 2
    is_followed = followed is not None and followed.is_at(name, cell.index)
    if followed is not None:
        color = colors.bright if is_followed else mix(row.ground, color, 0.6)
    if cell.has_value:
        text = clip(followed.label if followed and is_followed else logs.words(entry.payload, room), room)
        text += " " * (room - cell_len(text))
    is_settled = cell.index <= log.known or not row.is_up(name)
    if not log.is_on_disk(cell.index) and (cell.has_value or entry.is_final):
        ends, style, meaning = "()", _unsaved(row), "not on disk yet"
    elif entry.is_final is None:
        ends, style, meaning = "  ", ink(colors.text, row.ground), f"perhaps {terms.final}: no node runs to tell"
        if any(cell.index <= each.compacted for each in logs.copies.values()):
            meaning = "older than another node's snapshot"
        meaning = meaning if terms.final else "in the log"
    elif entry.is_final and is_settled and not is_followed and _is_shared(row, logs, cell.index):
        ends, style, meaning = "  ", _quiet(row), f"{terms.final}, and on every node that is up"
    elif entry.is_final and cell.index <= log.known:
        ends, style, meaning = "  ", _filled(row, color), terms.final
    elif entry.is_final:
        ends, style, meaning = "  ", _tinted(row, color), f"{terms.final}, but its node does not know that"
    else:
        style = ink(color, row.ground, True) if cell.has_value else _underlined(row)
        ends, meaning = "[]", f"{terms.open}: it may be lost"
    text = text.join(ends) if cell.has_value else text
    row.put(cell.x, 0, text, style)
    row.explain(text, style, f"a log entry, by its {'value' if cell.has_value else 'index'}, that is {meaning}")


def _is_shared(canvas: Canvas, logs: Logs, index: int) -> bool:
    """Whether every server that is up has the final entry at this index. One that is down would keep all bright."""
    copies = (log for name, log in logs.copies.items() if index > max(log.known, log.compacted) and canvas.is_up(name))
    return all((entry := log.entry(index)) is not None and entry.is_final for log in copies)


def _color(canvas: Canvas, term: int | None, author: str) -> str:
    """The leader of a term is unknown if a scenario has put its entries on the disks."""
    return canvas.color_of(author) if author else mix(canvas.colors.dim, canvas.look.node_hue(term or 0), 0.6)


def _filled(canvas: Canvas, color: str) -> Style:
    return ink(canvas.colors.ink, mix(canvas.ground, color, 0.82))


def _quiet(canvas: Canvas) -> Style:
    return ink(canvas.colors.dim, mix(canvas.ground, canvas.colors.dim, 0.14))


def _unsaved(canvas: Canvas) -> Style:
    return ink(canvas.colors.text, canvas.ground, italic=True)


def _underlined(canvas: Canvas) -> Style:
    return ink(canvas.colors.bright, canvas.colors.line, underline=True)


def _tinted(canvas: Canvas, color: str) -> Style:
    return ink(color, mix(canvas.ground, color, 0.22))


# ---------------------------------------------------------------- with values


def draw_logs(canvas: Canvas, scene: Scene, logs: Logs, columns: Sequence[Column], notes: int) -> int:
    """Draw the logs with as many of the `columns` as fit, and return the rows used. `notes` rows are better left free.

    While a request is followed, the first column is always drawn.
    """
    rows = rows_of(scene, canvas.height - 1)
    pitch = 2 if 2 * len(rows) + 2 + notes <= canvas.height else 1
    left = max(len(logs.terms.title) + _room_for_term(logs), *(len(name) for name in scene.moment.servers)) + 1
    label = scene.followed.label if scene.followed is not None else ""
    most = min(LONG_VALUE, (canvas.width - left) // 2 - 3)  # Two values are shown in any case.
    width_of = cache(partial(_width, scene, logs, most))
    shown, needed = (
        list(columns),
        left + min(LEAST_ROOM, sum(width_of(index) + 3 for index in range(1, min(logs.last, 6) + 1))),
    )
    while len(shown) > bool(label) and needed + sum(each.width for each in shown) > canvas.width:
        shown.pop()
    right = canvas.width - sum(each.width for each in shown)
    cells = _window(scene, logs, right - left, width_of)
    x = canvas.text(0, 0, logs.terms.title, canvas.colors.text, bold=True) + 1
    firsts = (log.entry(cell.index) for cell in cells[:1] if not cell.mark for log in logs.copies.values())
    if first := next(filter(None, firsts), None):  # Beside a server's name, it would be taken for the server's term.
        _draw_term(canvas, x, logs, first)
    for cell in cells:
        is_followed = scene.followed is not None and scene.followed.index == cell.index
        if cell.has_value:
            color = canvas.colors.bright if is_followed else ""
            canvas.centred(left + cell.x + cell.width // 2, 0, str(cell.index), color, is_followed)
    ys = range(pitch, pitch * (len(rows) + 1), pitch)
    for y, name in zip(ys, rows, strict=True):
        if name:
            canvas.name(0, y, name)
            _row(canvas.part(left, y, right - left, 1), scene, logs, name, cells)
        else:
            wall_row(canvas, y)
    for column in shown:
        for y, text in zip((0, *ys), (column.title, *(column.values.get(name, "") for name in rows)), strict=True):
            canvas.text(right + column.width - cell_len(text), y, text, canvas.colors.text if y else "")
        if column.meaning:
            canvas.explain(column.title, canvas.colors.dim, column.meaning)
        right += column.width
    below = pitch * len(rows) + 1
    if missing := len(scene.moment.servers) - sum(map(bool, rows)):
        canvas.text(0, below, f"and {missing} more")
        below += 1
    return below


def _room_for_term(logs: Logs) -> int:
    terms = (_term(log, log.last) for log in logs.copies.values())
    return max((len(str(term)) + 2 for term in terms if term is not None), default=0)


def _width(scene: Scene, logs: Logs, most: int, index: int) -> int:
    """The columns for the values at this index, with their brackets."""
    entries, followed = (log.entry(index) for log in logs.copies.values()), scene.followed
    longest = max((cell_len(logs.words(each.payload, most)) for each in entries if each is not None), default=0)
    label = followed.label if followed is not None and followed.index == index else ""
    return max(SHORT_VALUE, min(longest, most), cell_len(label), len(str(index)) - 2) + 2


def _window(scene: Scene, logs: Logs, room: int, width_of: Callable[[int], int]) -> list[Cell]:
    """Values give way to indexes if that brings into sight where the logs' open ends begin."""
    last, followed = logs.last, scene.followed.index if scene.followed is not None else None
    cells = _cells(logs, room, last, room // (SHORT_VALUE + 2), width_of)
    if followed is not None and 0 < followed <= last:
        for end in range(min(last, followed + len(cells)), followed - 1, -1):
            cells = _cells(logs, room, end, end, width_of)
            if cells[0].index <= max(1, followed - 1):
                break
        return cells
    reach = _start(_cells(logs, room, last))
    starts = (log.last - tail + 1 for log in logs.copies.values() if (tail := _open_tail(log)) > IN_TRANSIT)
    wanted = min((max(reach, each - 1) for each in starts if each >= reach), default=last)
    values = sum(cell.has_value for cell in cells)
    while values and _start(cells) > wanted:
        values -= 1
        cells = _cells(logs, room, last, values, width_of)
    return cells


def _start(cells: Sequence[Cell]) -> int:
    """The first index after the last gap."""
    return next((cell.index for cell in reversed(cells) if cell.follows_gap or cell is cells[0]), 0)


def explain_cells(flow: Flow, terms: Terms) -> None:
    """What the marks and the kinds of cell mean, in one row or two."""
    canvas = flow.canvas
    color = canvas.colors.text
    strong = ink(color, canvas.ground, bold=True)
    flow.line().key(f"{terms.term[0]}1", strong, f"{terms.term} 1")
    flow.key(" # ", _quiet(canvas), f"{terms.final} up to {COMMIT_POINT}")
    flow.key("[#]", _underlined(canvas), terms.open)  # A value has the brackets, and a bare index the line.
    if flow.rows_left > 3 and canvas.width < 96:
        flow.line()
    flow.key("(#)", _unsaved(canvas), "not on disk yet")
    flow.key(" # ", _tinted(canvas, color), f"{terms.final}, node unaware")
    flow.key(" # ", _filled(canvas, color), "not on all")
