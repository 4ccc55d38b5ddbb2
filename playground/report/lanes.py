"""Paints a consumer group over time as one lane per partition, for the terminal, the dashboard and documents.

            eager                     cooperative
            4.0 s              5.5 s  4.0 s              5.5 s
               ↓                         ↓
        p0  c1─────▒▒▒▒▒▒▒──────────  c1──────────────────────
        p1  c2─────▒▒▒▒▒▒▒c3────────  c2─────▒▒c3─────────────
        lag       ▁▂▃▄▅▆▇█▅▂                 ▁▁

The result is rows of `Span`s. Each view chooses its own colours for the `Ink`s, and the signs are clear without any.
Times are microseconds.
"""

import re
from bisect import bisect_right
from collections import Counter
from collections.abc import Iterator, Sequence
from enum import StrEnum
from itertools import groupby, pairwise, zip_longest
from textwrap import wrap
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import MS, SECOND
from playground.health import LaneState, Pause, Stretch
from playground.io import visible
from playground.record import GroupIncidentKind, GroupRecord, joined, unread_phrases
from playground.text import fitted

MOST_LANES = 12
"""Of more partitions than this, those with identical lanes share one."""
NARROWEST_PANEL = 20
"""Panels that would be narrower side by side are drawn below each other."""
GAP = 2
LONGEST_LABEL = 14
TITLE_LINES = 3
LEAST_MARGIN = 100 * MS
"""The least time that a window shows before and after its incidents."""
NO_BREAK = "\N{NO-BREAK SPACE}"
BARS = " ▁▂▃▄▅▆▇█"
LEAST_LAG_SCALE = 8
"""The lag that fills a bar is at least this many records, or a healthy group would seem to lag."""


class Ink(StrEnum):
    """What a span shows."""

    LABEL = "label"
    TITLE = "title"
    ACTION = "action"
    MEMBER = "member"
    PAUSE = "pause"
    LAG = "lag"


class Span(NamedTuple):
    """Some text in one ink. For `Ink.MEMBER`, `member` numbers the members, so that each can have its own colour."""

    text: str
    ink: Ink = Ink.LABEL
    member: int = 0


Row = list[Span]


class Sign(StrEnum):
    """What one column of a lane shows."""

    READ = "─"
    BEHIND = "~"
    UNOWNED = "▒"
    ABSENT = "╳"
    BLOCKED = "░"
    BRIEF = "┊"
    NOT_YET = "·"
    NOTHING = " "


MEANINGS = {
    Sign.BEHIND: "over 1 s behind",
    Sign.UNOWNED: "no owner",
    Sign.ABSENT: "owner is down or paused",
    Sign.BLOCKED: "owner is in its rebalance listener",
    Sign.BRIEF: "brief pause",
    Sign.NOT_YET: "not read yet",
}
_PAUSE_SIGNS = {LaneState.UNOWNED: Sign.UNOWNED, LaneState.ABSENT: Sign.ABSENT, LaneState.BLOCKED: Sign.BLOCKED}


class Cell(NamedTuple):
    """One column of a lane, with the member that reads at its end."""

    sign: Sign
    member: str = ""


class Panel(NamedTuple):
    """One group of one run, in a window of time. Several panels should have windows of the same length."""

    title: str
    record: GroupRecord
    time: range

    @property
    def pauses(self) -> list[Pause]:
        """The group's pauses that reach into the window."""
        return [it for it in self.record.pauses if it.since < self.time.stop and it.until >= self.time.start]


def window_of(records: Sequence[GroupRecord], since: int = 0) -> range | None:
    """Return the time that shows these groups' interruptions from `since` on, with their triggers and their lag.

    The result is None if there are none.
    """
    instants = []
    for record in records:
        interruptions = [it for it in record.of_kind(GroupIncidentKind.INTERRUPTION) if it.until >= since]
        triggers = {incident.trigger for incident in interruptions}
        lags = [it for it in record.of_kind(GroupIncidentKind.LAG) if it.trigger in triggers and it.until >= since]
        instants += [at for incident in (*interruptions, *lags) for at in (incident.since, incident.until)]
        instants += [trigger.at for trigger in triggers if trigger is not None]
        if interruptions and record.rebalancing_since is not None:
            instants.append(record.until)
    if not instants:
        return None
    first = max(since, min(instants))
    margin = max(LEAST_MARGIN, (max(instants) - first) // 6)
    end = max(record.until for record in records)
    return range(max(0, first - margin), min(end, max(instants) + 2 * margin) + 1)


# ---------------------------------------------------------------- one lane


def lane_cells(record: GroupRecord, partition: str, time: range, width: int) -> list[Cell]:
    """Divide a partition's lane into columns. A pause is never rounded away."""
    lane = record.history.lanes.get(partition, ())
    starts = [stretch.since for stretch in lane]
    waits = [range(wait.since, wait.until) for wait in record.waits if wait.shard == partition]
    # A record that has only just arrived is no lag.
    behind = joined(range(wait.start + SECOND, wait.stop) for wait in waits)

    cells = []
    for column in columns_of(time, width):
        seen = range(column.start, min(column.stop, record.until + 1))
        first = max(0, bisect_right(starts, seen.start) - 1)
        stretches = lane[first : bisect_right(starts, seen.stop - 1)]
        if not seen:
            cells.append(Cell(Sign.NOTHING))
        elif stretches:
            cells.append(_cell(stretches, seen, is_behind=_covers(behind, seen)))
        else:  # The group has not found the partition yet.
            cells.append(Cell(Sign.NOT_YET if _covers(waits, seen) else Sign.NOTHING))
    return _without_ragged_edges(cells)


def columns_of(time: range, width: int) -> list[range]:
    """Divide a time into `width` equal parts."""
    bounds = [time.start + len(time) * column // width for column in range(width + 1)]
    return [range(start, stop) for start, stop in pairwise(bounds)]


def _covers(times: Sequence[range], column: range) -> bool:
    middle = (column.start + column.stop) // 2
    return any(middle in time for time in times)


def _cell(stretches: Sequence[Stretch], column: range, *, is_behind: bool) -> Cell:
    paused: Counter[LaneState] = Counter()
    ends = [*(stretch.since for stretch in stretches[1:]), column.stop]
    for stretch, end in zip(stretches, ends, strict=True):
        if stretch.state is not LaneState.READ:
            paused[stretch.state] += end - max(stretch.since, column.start)

    if 2 * paused.total() >= len(column):
        return Cell(_PAUSE_SIGNS[max(paused, key=paused.__getitem__)])
    member = stretches[-1].member
    if paused.total():
        return Cell(Sign.BRIEF, member)
    return Cell(Sign.BEHIND if is_behind else Sign.READ, member)


def _without_ragged_edges(cells: Sequence[Cell]) -> list[Cell]:
    """Round the edges of a long pause, which would otherwise look like further pauses."""
    rounded = list(cells)
    for index, cell in enumerate(cells):
        neighbours = cells[max(0, index - 1) : index + 2]
        if cell.sign is Sign.BRIEF and any(other.sign in _PAUSE_SIGNS.values() for other in neighbours):
            readers = [other for other in neighbours if other.sign in (Sign.READ, Sign.BEHIND)]
            rounded[index] = readers[0] if readers else cell
    return rounded


def _lane_spans(cells: Sequence[Cell], members: Sequence[str]) -> Row:
    """Draw a lane, with each member's name where it takes over, or as soon after that as it fits."""
    spans = []
    named = ""
    for member, run in groupby(cells, key=lambda cell: cell.member if cell.sign in (Sign.READ, Sign.BEHIND) else ""):
        text = "".join(cell.sign for cell in run)
        if not member:
            spans.append(Span(text, Ink.PAUSE))
            continue
        if member != named and len(member) <= len(text):
            text = member + text[len(member) :]
            named = member
        spans.append(Span(text, Ink.MEMBER, members.index(member)))
    return spans


# ---------------------------------------------------------------- the whole picture


def paint_lanes(panels: Sequence[Panel], width: int, most_lanes: int = MOST_LANES) -> list[Row]:
    """Paint the panels, side by side if they fit, with a legend. No row is wider than `width`."""
    painter = _Painter(panels, width, most_lanes)
    per_row = max(1, (painter.room + GAP) // (NARROWEST_PANEL + GAP))
    per_row = min(per_row, len(panels))
    panel_width = (painter.room - GAP * (per_row - 1)) // per_row

    rows: list[Row] = []
    for first in range(0, len(panels), per_row):
        rows += [[]] if rows else []
        rows += painter.rows(panels[first : first + per_row], panel_width)
    return [*rows, *painter.legend()]


def as_text(row: Row) -> str:
    """Return a row without its inks."""
    return "".join(span.text for span in row).rstrip()


class _Painter:
    """What the panels of one picture share: their partitions, their members' colours, and the scale of the lag."""

    def __init__(self, panels: Sequence[Panel], width: int, most_lanes: int) -> None:
        self._panels = panels
        self._width = width
        self._most_lanes = most_lanes
        self._labels = _labels_of(panels)
        longest = max(map(len, ("lag", *self._labels.values())))
        if len(self._labels) > most_lanes:
            longest += len(f" +{len(self._labels)}")
        self._margin = min(LONGEST_LABEL, longest) + 1
        self.room = max(1, width - self._margin)

        lanes = [lane for panel in panels for lane in panel.record.history.lanes.values()]
        self._members = sorted({stretch.member for lane in lanes for stretch in lane}, key=_natural_order)
        peaks = [panel.record.history.lag.peak(panel.time) for panel in panels]
        self._lag_scale = max(LEAST_LAG_SCALE, *peaks)
        self._has_records = any(any(panel.record.history.lag.lags) for panel in panels)
        """Whether any record has been waiting. Otherwise only the owners and their pauses are of interest."""
        self._drawn: set[str] = set()
        """The signs that have been drawn, for the legend."""

    def rows(self, panels: Sequence[Panel], width: int) -> Iterator[Row]:
        """Yield the rows of some panels side by side, each `width` columns wide."""
        titles = [wrap(visible(panel.title), width, max_lines=TITLE_LINES, placeholder="…") for panel in panels]
        for lines in zip_longest(*titles, fillvalue=""):
            yield self._row("", [[Span(line, Ink.TITLE)] for line in lines], width)
        yield self._row("", [[Span(_axis(panel.time, width))] for panel in panels], width)
        marks = [_action_marks(panel, width) for panel in panels]
        if any(marks):
            yield self._row("", [[Span(text, Ink.ACTION)] for text in marks], width)
        yield from self._lane_rows(panels, width)
        if self._has_records:
            yield self._row("lag", [[Span(self._lag_bars(panel, width), Ink.LAG)] for panel in panels], width)

        captions = [list(_pause_caption(panel, width)) for panel in panels]
        if self._has_records:
            for caption, panel in zip(captions, panels, strict=True):
                caption += _record_caption(panel, width)
        for spans in zip_longest(*captions, fillvalue=Span("")):
            yield self._row("", [[span] for span in spans], width)

    def _lane_rows(self, panels: Sequence[Panel], width: int) -> Iterator[Row]:
        shared: dict[object, list[str]] = {}
        cells = {}
        for partition in self._labels:
            cells[partition] = tuple(tuple(lane_cells(it.record, partition, it.time, width)) for it in panels)
            key = cells[partition] if len(self._labels) > self._most_lanes else partition
            shared.setdefault(key, []).append(partition)

        shown = list(shared.values())
        if len(shown) > self._most_lanes:
            worst_first = sorted(shown, key=lambda partitions: -_paused_columns(cells[partitions[0]]))
            shown = [partitions for partitions in shown if partitions in worst_first[: self._most_lanes - 1]]
        for first, *others in shown:
            lanes = [_lane_spans(lane, self._members) for lane in cells[first]]
            self._drawn.update(*map(as_text, lanes))
            label = f"{self._labels[first]} +{len(others)}" if others else self._labels[first]
            yield self._row(label, lanes, width)
        if hidden := len(self._labels) - sum(map(len, shown)):
            note = f"{counted(hidden, 'partition')} not shown, none of which paused longer"
            yield self._row("", [[Span(_cut(note, self.room))]], self.room)

    def _lag_bars(self, panel: Panel, width: int) -> str:
        levels = len(BARS) - 1
        bars = []
        for column in columns_of(panel.time, width):
            lag = panel.record.history.lag.peak(column) if column.start <= panel.record.until else 0
            bars.append(BARS[round(levels * lag / self._lag_scale)])
        return "".join(bars)

    def _row(self, label: str, parts: Sequence[Row], width: int) -> Row:
        row = [Span(_cut(label, self._margin - 1).ljust(self._margin))]
        for part in parts[:-1]:
            padding = width + GAP - sum(len(span.text) for span in part)
            row += [*part, Span(" " * padding)]
        return [*row, *parts[-1]]

    def legend(self) -> Iterator[Row]:
        """Yield the meanings of the signs that have been drawn, and the assumption on which the pauses depend."""
        entries = []
        for member in self._members[:1]:
            entries.append([Span(f"{member}{Sign.READ}", Ink.MEMBER), Span(f" read by {member}")])
        for sign, meaning in MEANINGS.items():
            if sign in self._drawn:
                entries.append([Span(sign, Ink.MEMBER if sign is Sign.BEHIND else Ink.PAUSE), Span(f" {meaning}")])

        lines: list[Row] = []
        for entry in entries:
            if lines and len(as_text([*lines[-1], *entry])) + GAP <= self.room:
                lines[-1] += [Span(" " * GAP), *entry]
            elif len(as_text(entry)) <= self.room:
                lines.append(entry)
        if self._has_records and not any(panel.record.history.process_time for panel in self._panels):
            assumption = "Assumes that consumers process records instantly (process_time=0)."
            lines += [[Span(line)] for line in wrap(assumption, self.room)]
        yield from (self._row("", [line], self.room) for line in lines)


def _labels_of(panels: Sequence[Panel]) -> dict[str, str]:
    """Label each partition that a group has read or waited for. Those of a single topic need only their numbers."""
    partitions: set[str] = set()
    for panel in panels:
        partitions.update(panel.record.history.lanes, (wait.shard for wait in panel.record.waits))
    ordered = sorted(partitions, key=lambda name: (name.rpartition("/")[0], _natural_order(name)))
    if len({name.rpartition("/")[0] for name in ordered}) == 1:
        return {name: f"p{name.rpartition('/')[2]}" for name in ordered}
    return {name: visible(name) for name in ordered}


def _natural_order(name: str) -> tuple[int, str]:
    return len(name), name


def _cut(text: str, width: int) -> str:
    return fitted(text, width)[:width]


def _paused_columns(lanes: Sequence[Sequence[Cell]]) -> int:
    return sum(cell.sign not in (Sign.READ, Sign.NOTHING) for lane in lanes for cell in lane)


def _axis(time: range, width: int) -> str:
    digits = 1 if len(time) >= 2 * SECOND else 2
    start = f"{time.start / SECOND:,.{digits}f} s"
    end = f"{(time.stop - 1) / SECOND:,.{digits}f} s"
    return start + end.rjust(width - len(start)) if len(start) + len(end) < width else start[:width]


def _action_marks(panel: Panel, width: int) -> str:
    """Mark the actions that interrupted the group, and name those that have room."""
    labels: dict[int, str] = {}
    for incident in panel.record.of_kind(GroupIncidentKind.INTERRUPTION):
        trigger = incident.trigger
        if trigger is not None and trigger.at in panel.time:
            column = (trigger.at - panel.time.start) * width // len(panel.time)
            labels.setdefault(column, "" if trigger.is_end else visible(trigger.fault.label(width)))

    text = ""
    for column, following in pairwise([*sorted(labels), width + 1]):
        label = labels[column] if column + len(labels[column]) + 2 < following else ""
        text = f"{text.ljust(column)}↓ {label}".rstrip()
    return text


def _pause_caption(panel: Panel, width: int) -> Iterator[Span]:
    """Yield the lines that state how long a panel's partitions were unread."""
    total = len(panel.record.history.lanes)
    phrases = unread_phrases(panel.pauses, total, marks_sums=True) or ["no pauses"]
    if len(phrases[0]) > width:
        phrases = unread_phrases(panel.pauses, total, with_noun=False, marks_sums=True) or phrases
    text = ", ".join(phrases)
    for phrase in [text] if len(text) <= width else phrases:
        unbroken = re.sub(r" (?=m?s\b|(at )?(a )?time\))", NO_BREAK, phrase)
        yield from (Span(line.replace(NO_BREAK, " "), Ink.TITLE) for line in wrap(unbroken, width))


def _record_caption(panel: Panel, width: int) -> Iterator[Span]:
    """Yield the lines that state a panel's peak lag, its duplicates and any skipped records."""
    record = panel.record
    repeats = [it for it in record.of_kind(GroupIncidentKind.DUPLICATES) if it.since in panel.time]
    duplicates = counted(sum(incident.records for incident in repeats), "duplicate")
    lag = record.history.lag.peak(panel.time)
    is_higher_elsewhere = record.history.lag.peak(range(record.until + 1)) > max(lag, LEAST_LAG_SCALE)
    peak = f"peak lag {lag:,}{' here' if is_higher_elsewhere else ''}"
    lines = [f"{peak}, {duplicates}"] if len(peak) + len(duplicates) + 2 <= width else [peak, duplicates]
    yield from (Span(_cut(line, width)) for line in lines)

    skips = [it for it in record.of_kind(GroupIncidentKind.SKIPPED) if it.since in panel.time]
    if skipped := sum(incident.records for incident in skips):
        yield Span(_cut(f"{counted(skipped, 'record')} skipped", width), Ink.TITLE)
