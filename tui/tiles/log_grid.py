"""Replicated logs as the Raft paper draws them: a row for each server, a column for each index, a term in each cell.

A cell has its term's colour, and with room to spare its command. A bar stands at the server's commit index, and `≠`
before an entry that conflicts. If a log ends far behind the others, all rows show its end, and then a mark for the gap.

The column of a user's write (a `Mark`) always shows its label, struck out on the servers that have discarded it. It has
one width for the write's whole life, and stays in view while it is pinned.
"""

from __future__ import annotations

from collections.abc import Collection
from functools import cache, partial
from typing import NamedTuple, Protocol

from rich.cells import cell_len

from playground.health import Detail
from playground.system_api import Followed
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.paper import clip
from tui.drawing.theme import ON_TERM, ink, term_color
from tui.drawing.wrapping import first_fit
from tui.tiles.logs import Entry, Log, Logs, Mark, has_unsaved_entries

IN_TRANSIT = 2
"""So many entries are not final for a moment in any healthy log. Only a longer tail is pointed out."""

END = 3
"""Of a log that is far behind, at most so many entries are shown. The newest entries get at least as many columns."""

COMMIT_POINT = "┃"
GAP = "⋯"
CONFLICT = "≠"
STRUCK = "✕"

MARK_FRAME = len(f"{CONFLICT}[ ]")
"""The columns of a marked cell besides its term and its label. A struck label needs as many."""

USUAL_COMMAND = 14
"""Columns. Only in a wide grid does a command get more."""

MOST_TERMS_IN_KEY = 3

QUIET = 0.14
"""The share of its term's colour that an entry keeps once nothing about it will change."""


class Cell(NamedTuple):
    """The place of one index in all rows."""

    at: int
    x: int
    width: int
    follows_gap: bool


class Setting(Protocol):
    """What a grid reads of a `Scene`. A case in practice has no cluster, and so no scene."""

    @property
    def followed(self) -> Followed | None: ...

    @property
    def is_walk(self) -> bool: ...

    def shows(self, detail: Detail) -> bool: ...


class LogGrid:
    """The indexes that fit into `room` columns. If `has_commands`, the cells show those too, unless that hides news.

    With `is_lecture`, only the user's writes have labels, and every entry keeps the full colour of its term.
    """

    def __init__(
        self, scene: Setting, logs: Logs, room: int, has_commands: bool = False, is_lecture: bool = False
    ) -> None:
        self._is_lecture = is_lecture
        marks = sorted(logs.marks, key=lambda mark: not mark.struck_on) if has_commands else []
        self._marks = {mark.at: mark for mark in reversed(marks)}
        """By index. Of several writes there, a struck one wins, because no log shows it any more."""
        self._logs = logs
        self._room = room
        self._followed = scene.followed
        self._has_terms = scene.shows("terms")
        self._has_commits = scene.shows("commit")
        self._is_walk = scene.is_walk
        self._is_plain = not scene.shows("table")
        """Whether final entries are simply green, and the lesson explains the signs in place of a key."""
        place = scene.followed and scene.followed.index
        self._followed_at = logs.index_of(place) if place else 0
        self._longest = min(max(USUAL_COMMAND, room // 4), room // 2 - 5)  # Two commands are shown in any case.
        self._conflicts = cache(logs.conflicts)
        self._width = cache(self._measure)
        self._is_tight = False
        """Whether bare cells on which all logs agree do without room for the sign of a conflict."""
        self._tighten_if_all_fit()
        self._first_command = self._choose_commands() if has_commands and not is_lecture else logs.last + 1
        """The entries from this index on show their commands."""
        self._cells = self._choose(self._first_command)

    @property
    def width(self) -> int:
        """The columns that the cells take."""
        return max((cell.x + cell.width + 1 for cell in self._cells), default=0)

    # ------------------------------------------------------------ which indexes are shown

    def _tighten_if_all_fit(self) -> None:
        """A log that lacks only a few columns is better shown whole."""
        last = self._logs.last
        whole = range(1, last + 1)
        if not 0 < 2 * last <= self._room or self._span(whole, last + 1) <= self._room:
            return
        self._is_tight = True
        self._width.cache_clear()
        if self._span(whole, last + 1) > self._room:
            self._is_tight = False
            self._width.cache_clear()

    def _choose_commands(self) -> int:
        """The first index with a command. Commands give way to a conflict, and to the start of a log that can fit."""
        if self._is_plain or (self._followed is not None and not self._is_walk):
            return 1
        last = self._logs.last
        if any(mark.is_pinned for mark in self._marks.values()):  # The user's write stands out as the only label.
            return last + 1
        bare = {cell.at for cell in self._choose(last + 1)}
        if self._news(bare) - {cell.at for cell in self._choose(1)}:
            return last + 1
        firsts = range(1, last) if len(bare) == last else ()
        # A walk's steps may speak of any index, and never of a command.
        otherwise = last + 1 if self._is_walk and len(bare) == last > 1 else 1
        return next((first for first in firsts if self._span(bare, first) <= self._room), otherwise)

    def _choose(self, first_command: int) -> list[Cell]:
        """The newest indexes, or those around a followed entry. Logs that end before them get up to half the room."""
        last = self._logs.last
        followed = self._followed_at
        span = partial(self._span, first_command=first_command)

        def extended(shown: set[int], more: range) -> set[int]:
            for index in more:
                if span({*shown, index}) > self._room:
                    break
                shown = {*shown, index}
            return shown

        if 0 < followed <= last:
            earlier = range(followed - 1, 0, -1)
            shown = extended(extended({followed}, earlier[:1]), range(followed + 1, last + 1))
            return self._placed(extended(shown, earlier), first_command)
        pinned = set[int]()
        for mark in self._logs.marks:
            if mark.is_pinned and mark.at in self._marks and span({*pinned, mark.at}) <= self._room:
                pinned.add(mark.at)
        if pinned:
            return self._placed(extended(pinned, range(last, 0, -1)), first_command)

        newest = extended({last} - {0}, range(last - 1, 0, -1))
        first = min(newest, default=0)
        behind = sorted({log.last for log in self._logs.copies.values() if 0 < log.last < first}, reverse=True)
        kept = set(sorted(newest)[-END:])
        ends = set[int]()
        for index in (end - back for back in range(END) for end in behind if end > back):
            if span({*ends, index}) <= self._room // 2 and span({*kept, *ends, index}) <= self._room:
                ends.add(index)
        return self._placed(extended(kept | ends, range(last, 0, -1)) if ends else newest, first_command)

    def _placed(self, indexes: Collection[int], first_command: int) -> list[Cell]:
        cells = list[Cell]()
        x = 0
        for index in sorted(indexes):
            follows_gap = bool(cells) and index > cells[-1].at + 1
            if follows_gap:
                x += len(GAP) + 1
            cells.append(Cell(index, x, self._width(index, index >= first_command), follows_gap))
            x += cells[-1].width + 1
        return cells

    def _span(self, indexes: Collection[int], first_command: int) -> int:
        """The columns that these indexes take, with one for a commit mark after them."""
        last = self._placed(indexes, first_command)[-1]
        return last.x + last.width + 1

    def _measure(self, index: int, has_command: bool) -> int:
        """A bare cell has room for the sign of a conflict, so that the columns stay in place when one appears."""
        if mark := self._marks.get(index):
            return min(self._room - 1, len(self._numbered(mark.term)) + MARK_FRAME + cell_len(self._label(mark)))
        entries = self._logs.entries(index)
        terms = max((len(self._term(entry)) for entry in entries.values()), default=1)
        if not has_command:
            is_settled = self._is_tight and len(entries) == len(self._logs.copies) and not self._conflicts(index)
            return max(len(self._logs.label(index)), terms if is_settled else len(CONFLICT) + terms)
        texts = (self._with_command(name, index, entry) for name, entry in entries.items())
        longest = max(map(cell_len, texts), default=1) + len("[]") + bool(self._conflicts(index))
        return max(len(self._logs.label(index)), longest)

    def _news(self, shown: set[int]) -> set[int]:
        """The indexes among `shown` that have a conflict or begin a long open tail, and the ones before them."""
        starts = {log.last - tail + 1 for log in self._logs.copies.values() if (tail := log.open_tail) > IN_TRANSIT}
        starts |= {index for index in shown if self._conflicts(index)}
        return shown & (starts | {index - 1 for index in starts})

    # ------------------------------------------------------------ drawing

    def draw_header(self, row: Canvas) -> None:
        """Each index stands above the terms of its column."""
        for cell in self._cells:
            is_followed = cell.at == self._followed_at
            label = self._logs.label(cell.at)
            spare = cell.width - len(label)
            x = cell.x + (min(1, spare) if cell.at >= self._first_command else spare)
            if cell.at in self._marks:
                x = cell.x + min(len(f"{CONFLICT}["), spare)
            row.text(x, 0, label, row.colors.bright if is_followed else "", is_followed)

    def draw_row(self, row: Canvas, name: str) -> None:
        """One server's log. If its end is not among the newest cells, words say how far behind it is.

        If `row` has a second line, the writes that the server has discarded are drawn there, outside its log.
        """
        log = self._logs.copies.get(name)
        if log is None or not log.last:
            absent = "no log" if row.is_up(name) else "down"
            row.fitted(0, 0, "empty" if log is not None else absent)
            return
        own = [cell for cell in self._cells if cell.at <= log.last or self._is_struck(name, cell.at)]
        for cell in own:
            if cell.follows_gap:
                row.sign(cell.x - len(GAP) - 1, 0, GAP, row.colors.dim, "log entries not shown")
            is_struck = self._is_struck(name, cell.at)
            if is_struck:
                self._draw_struck(row.part(cell.x, 0, cell.width, row.height), name, log, self._marks[cell.at])
            if not is_struck or (row.height > 1 and cell.at <= log.last):
                self._draw_cell(row.part(cell.x, 0, cell.width, 1), name, log, cell.at)
            if cell.at == log.known and self._has_commits:
                meaning = f"in a log: the node knows that the entries up to here are {self._logs.terms.final}"
                row.sign(cell.x + cell.width, 0, COMMIT_POINT, row.colors.bright, meaning)
        if self._is_plain:
            self._name_snapshot(row, log)
        if not own or any(cell.follows_gap for cell in self._cells[len(own) :]):
            self._draw_lag(row.part(own[-1].x + own[-1].width + 1 if own else 0, 0, row.width, 1), name, log)

    def draw_key(self, flow: Flow) -> None:
        """What the cells and marks mean, as far as one row has room. A digit in place of `#` would read as a fact."""
        if self._is_plain:
            return
        logs = self._logs
        colors = flow.canvas.colors
        shown = [cell.at for cell in self._cells]
        sample = partial(ink, colors.text, colors.line)
        mark = partial(ink, ground=flow.canvas.ground, bold=True)
        has_commands = self._first_command <= logs.last
        known = max((it.known for it in logs.copies.values()), default=0)
        flow.line()
        if self._is_lecture:
            self._draw_lecture_key(flow)
            return
        if self._has_terms:
            flow.key(" #", sample(), logs.terms.term)
        if any(map(self._conflicts, shown)):
            flow.key(CONFLICT, mark(colors.vermilion), "conflict")
        if has_unsaved_entries(logs) and not has_commands:
            flow.key(" #", sample(italic=True), "italic: unsaved")
        if not (logs.terms.final and self._has_commits):
            return
        is_out_of_sight = known and known not in shown
        where = f" up to {logs.label(known)}" if is_out_of_sight else ""
        flow.key(COMMIT_POINT, mark(colors.bright), logs.terms.final + where)
        if has_commands:
            flow.key("[#]", sample(), logs.terms.open).key("(#)", sample(italic=True), "not on disk yet")
        elif any(log.open_tail > IN_TRANSIT for log in logs.copies.values()):
            flow.key(" #", sample(underline=True), f"underlined: {logs.terms.open}")

    def _draw_lecture_key(self, flow: Flow) -> None:
        """Name the colour of each term that is in view, and the signs of an uncommitted and a committed entry."""
        logs = self._logs
        colors = flow.canvas.colors
        terms = {entry.term for cell in self._cells for entry in logs.entries(cell.at).values() if entry.term}
        sign = partial(ink, ground=flow.canvas.ground, bold=True)
        for term in sorted(terms)[-MOST_TERMS_IN_KEY:]:
            flow.key(self._numbered(term), ink(ON_TERM, term_color(term)), f"{logs.terms.term} {term}")
        if any(self._conflicts(cell.at) for cell in self._cells):
            flow.key(CONFLICT, sign(colors.vermilion), "conflict")

        flow.line()
        flow.key(COMMIT_POINT, sign(colors.bright), f"{logs.terms.final} up to here")
        entries = (entry for at in self._marks for entry in logs.entries(at).values())
        if any(entry.is_final is False for entry in entries):
            flow.key("[ ]", sign(colors.bright), logs.terms.open)
        if any(mark.struck_on for mark in self._marks.values()):
            flow.key(STRUCK, sign(colors.vermilion), "overwritten")

    def _name_snapshot(self, row: Canvas, log: Log) -> None:
        """Join the shaded cells and say what they are, if they have room for the word."""
        shaded = (cell for cell in self._cells if cell.at <= log.compacted and log.entry(cell.at) is None)
        width = max((cell.x + cell.width for cell in shaded), default=0)
        word = " snapshot "
        if width >= len(word):
            row.text(0, 0, row.look.glyphs.compacted * width, row.colors.faint)
            row.text((width - len(word)) // 2, 0, word, row.colors.text)

    def _draw_lag(self, room: Canvas, name: str, log: Log) -> None:
        lag = self._logs.lag(name)
        wordings = list[str]()
        if name in self._conflicts(log.last):
            if log.open_tail:
                wordings.append(f"{CONFLICT} last {log.open_tail} {self._logs.terms.open}")
            wordings += [f"{CONFLICT} differs", CONFLICT]
        wordings += [f"{lag} behind", f"-{lag}"] if lag else [f"ends at {self._logs.label(log.last)}"]
        room.text(0, 0, first_fit(wordings, room.width), room.colors.gold if lag > END else "")

    def _draw_cell(self, cell: Canvas, name: str, log: Log, index: int) -> None:
        glyphs = cell.look.glyphs
        colors = cell.colors
        entry = log.entry(index)
        if entry is None and index <= log.compacted:
            cell.sign(0, 0, glyphs.compacted * cell.width, colors.faint, "a log entry in a snapshot")
        elif entry is None:
            cell.sign(0, 0, glyphs.missing * cell.width, colors.faint, "a gap in a log")
        else:
            x = len(CONFLICT) if index in self._marks else 0
            if name in self._conflicts(index):
                other = "the leader's" if self._logs.leader in self._logs.entries(index) else "that of other logs"
                x = cell.sign(0, 0, CONFLICT, colors.vermilion, f"a log entry that conflicts with {other}")
            self._draw_entry(cell.part(x, 0, cell.width, 1), name, log, index, entry)

    def _draw_struck(self, cell: Canvas, name: str, log: Log, mark: Mark) -> None:
        """Draw a discarded write's label in the cell's last line. A single line also has the term of its successor."""
        color = cell.colors.vermilion
        label = self._label(mark)
        x = cell.width - cell_len(label) - len(STRUCK)
        y = cell.height - 1
        if not y and (entry := log.entry(mark.at)):
            term = f" {self._term(entry)}".ljust(x - len(CONFLICT))
            cell.put(len(CONFLICT), 0, term, ink(ON_TERM, term_color(entry.term or 0)))
        if y and len(name) < x:  # The line stands between two logs.
            cell.name(0, y, name)
        x = cell.sign(x, y, STRUCK, color, "your write, which the node has discarded for the leader's log")
        cell.put(x, y, label, ink(color, cell.ground, bold=True, strike=True))

    def _is_struck(self, name: str, index: int) -> bool:
        return index in self._marks and name in self._marks[index].struck_on

    def _label(self, mark: Mark) -> str:
        return clip(mark.label, max(1, min(self._room - 2 * MARK_FRAME, max(USUAL_COMMAND, self._room // 3))))

    def _draw_entry(self, cell: Canvas, name: str, log: Log, index: int, entry: Entry) -> None:
        terms = self._logs.terms
        ends = "  "
        is_followed = self._is_followed(name, index)
        own = term_color((entry.term or 0) if self._has_terms else 1)
        pen, color = (cell.colors.ink, cell.colors.bright) if is_followed else (ON_TERM, own)
        style = ink(pen, color)
        has_command = index >= self._first_command or index in self._marks
        if not self._has_commits:
            meaning = "in the log"
        elif self._is_plain and not cell.look.monochrome:
            style, meaning = (ink(pen, cell.colors.mint), terms.final) if entry.is_final else (style, "in the log")
        elif not (self._is_lecture or log.is_on_disk(index)) and (has_command or entry.is_final):
            ends = "()"
            style = ink(pen, color, italic=True)
            meaning = "not on disk yet"
        elif entry.is_final is None:
            meaning = f"possibly {terms.final} (no nodes are running)"
            if any(index <= replica.compacted for replica in self._logs.copies.values()):
                meaning = "older than another node's snapshot"
            meaning = meaning if terms.final else "in the log"
        elif not entry.is_final:
            ends = "[]"
            meaning = f"{terms.open}: it may be lost"
            style = ink(pen, color, underline=not has_command)
        elif self._is_shared(cell, index) and not (is_followed or self._is_lecture or index in self._marks):
            style = ink(cell.colors.dim, cell.look.tint(cell.ground, color, QUIET))
            meaning = f"{terms.final}, and on every node that is up"
        else:
            meaning = terms.final
        text = self._term(entry).rjust(cell.width)
        if has_command:
            text = self._with_command(name, index, entry)
            text = (text + " " * (cell.width - len(ends) - cell_len(text))).join(ends)
        cell.put(0, 0, text, style)
        cell.explain(text, style, f"a log entry (labelled with its {terms.term}) that is {meaning}")

    def _is_shared(self, canvas: Canvas, index: int) -> bool:
        """Whether every server that is up has the final entry at this index. One that is down would keep all bright."""
        copies = self._logs.copies.items()
        unsure = (log for name, log in copies if index > max(log.known, log.compacted) and canvas.is_up(name))
        return all((entry := log.entry(index)) is not None and entry.is_final for log in unsure)

    def _is_followed(self, name: str, index: int) -> bool:
        followed = self._followed
        return followed is not None and index == self._followed_at and followed.is_at(name, followed.index or 0)

    def _term(self, entry: Entry) -> str:
        return "■" if entry.term is None or not self._has_terms else self._numbered(entry.term)

    def _numbered(self, term: int) -> str:
        """Format a term. An audience would take a bare number for an index, so a lecture has `t2`."""
        return f"{self._logs.terms.term[0]}{term}" if self._is_lecture else str(term)

    def _with_command(self, name: str, index: int, entry: Entry) -> str:
        command = self._logs.words(entry.payload, self._longest)
        if mark := self._marks.get(index):
            label = self._label(mark)
            command = label if entry.term == mark.term else self._logs.words(entry.payload, cell_len(label))
        if self._followed is not None and self._is_followed(name, index):
            command = clip(self._followed.label, self._room // 2)
        return command if entry.term is None or not self._has_terms else f"{self._term(entry)} {command}"
