"""Draws a run over time in a few lines of text: its faults, and what the clients of each service got."""

from collections.abc import Iterator, Sequence
from itertools import groupby

from msgspec.structs import replace
from rich.text import Text

from algorithms.units import MS
from playground.health import WHOLE
from playground.io import time_ticks, visible
from playground.record import (
    FULL,
    SIGNS,
    FaultSpan,
    GroupIncidentKind,
    GroupRecord,
    Interval,
    LoadLog,
    Overview,
    Quality,
    RequestHistory,
    legend_of,
)
from playground.text import fitted

STYLES = {
    Quality.SERVED: "green",
    Quality.SLOW: "yellow",
    Quality.FAILED: "red",
    Quality.UNREAD: "yellow",
    Quality.PARTLY_DOWN: "red",
    Quality.OUTAGE: "bold red",
    Quality.NOT_ASKED: "dim",
}
GROUP_MEANINGS = {Quality.PARTLY_DOWN: "some partitions unread or unavailable", Quality.OUTAGE: "all of them"}
"""The signs that mean something else in the strip of a consumer group."""
LONG_LABEL = 48
SHORT_LABEL = 12
LONGEST_NAME = 18
MOST_LANES = 8
STARTING = "starting"
LEVELS = "▁▂▃▄▅▆▇"
OVERLOADED = "█"
SMOOTHING = 250 * MS
"""A cell of the load's strip also has so much time on both sides, or it would show mostly chance."""


class Strips:
    """The picture, `width` columns wide. If the faults need more than `most_lanes`, they share one without labels."""

    def __init__(self, overview: Overview, width: int, most_lanes: int = MOST_LANES) -> None:
        self._overview = overview
        self._groups = {overview.label_of(name): _groups_with_strips(overview, name) for name in overview.experiences}
        self._outages = {
            group.name: _outages_of(group, experience.log.counted)
            for name, experience in overview.experiences.items()
            for group in self._groups[overview.label_of(name)]
        }
        names = [*names_of_strips(overview), *(_name_of(group) for own in self._groups.values() for group in own)]
        self.margin = min(LONGEST_NAME, max(map(len, ("faults", *names)))) + 2
        self._cells = width - self.margin
        self.lanes = self._labelled_lanes(overview.faults, LONG_LABEL)
        if len(self.lanes) > most_lanes:
            self.lanes = self._labelled_lanes(overview.faults, SHORT_LABEL)
        if len(self.lanes) > most_lanes:
            self.lanes = self._labelled_lanes(_bundled(overview.faults), LONG_LABEL)
        if len(self.lanes) > most_lanes:
            self.lanes = [self._shared_lane()]

    def fault_lines(self) -> Iterator[Text]:
        """The axis, and the lanes below it."""
        yield self._line("", self._axis(), "dim")
        for number, lane in enumerate(self.lanes):
            yield self._line("" if number else "faults", lane, "magenta")

    def lines(self) -> Iterator[Text]:
        yield from self.fault_lines()
        histories = histories_of(self._overview)
        strips = list(map(self._strip, histories))
        experiences = self._overview.experiences
        loads = {self._overview.label_of(name): own.load for name, own in experiences.items() if own.load}
        for name, strip in zip(names_of_strips(self._overview), strips, strict=True):
            yield self._line(name, "") + _coloured(strip)
            if name in loads:
                yield self._line(" load", "") + self._load_strip(loads[name])
            for group in self._groups.get(name, ()):
                yield self._line(_name_of(group), "") + _coloured(self._group_strip(group))
        yield self._legend("".join(strips), histories)
        yield from self._group_legend()
        if loads:
            scale = f"highest utilization: {LEVELS[0]} idle to {LEVELS[-1]} nearly 100%  "
            yield self._line("", scale) + Text.assemble((OVERLOADED, "red"), " overloaded")

    def _legend(self, used: str, histories: Sequence[RequestHistory]) -> Text:
        width = self.margin + self._cells
        shown = [quality for quality, (sign, _) in SIGNS.items() if sign in used]
        meanings = legend_of(shown, histories, width)
        legend = "  ".join(f"{SIGNS[quality][0]} {meaning}" for quality, meaning in meanings.items())
        return _coloured(legend.rjust(min(self.margin + len(legend), width)))

    def _line(self, name: str, text: str, style: str = "") -> Text:
        return Text(fitted(name, LONGEST_NAME).ljust(self.margin) + text, style)

    def _cell(self, at: int) -> int:
        return at * self._cells // (self._overview.until + 1)

    def _covered(self, since: int, until: int) -> range:
        return range(self._cell(max(0, since)), self._cell(until) + 1)

    def _axis(self) -> str:
        axis = ""
        for at, label in time_ticks(0, self._overview.until, self._cells // 8):
            if len(axis) <= self._cell(at) <= self._cells - len(label):
                axis = f"{axis.ljust(self._cell(at))}{label} "
        return axis.rstrip()

    def _labelled_lanes(self, faults: Sequence[FaultSpan], longest: int) -> list[str]:
        """Each fault goes into the first lane with room. Its label is inside its bar, or else beside it."""
        lanes: list[str] = []
        for fault in faults:
            start = self._cell(fault.since)
            inner = self._cell(fault.until) - start - (1 if fault.until == self._overview.until else 2)
            bar = f"├{'─' * inner}┤" if inner >= 0 else "│"
            startup = self._startup_bar(fault, start + len(bar))
            room_after = self._cells - start - len(bar) - len(startup)
            room_beside = min(longest, max(start, room_after))
            label = visible(fault.label(max(inner, room_beside)))
            if len(label) <= inner:
                text = f"├{label.ljust(inner, '─')}┤{startup}"
            elif room_after >= min(start, len(label)):
                text = bar + startup + label[:room_after]
            else:
                text = label[:start] + bar + startup
                start = max(0, start - len(label))
            number = next((number for number, lane in enumerate(lanes) if len(lane) <= start), len(lanes))
            if number == len(lanes):
                lanes.append("")
            lanes[number] = lanes[number].ljust(start) + text + ("" if text.endswith("┤") else " ")
        return [lane.rstrip() for lane in lanes]

    def _startup_bar(self, fault: FaultSpan, first_cell: int) -> str:
        """Draw the time in which the fault's nodes were starting, from this cell on."""
        if fault.starting_until is None:
            return ""
        inner = self._cell(fault.starting_until) - first_cell
        if inner < 0:
            return ""
        label = STARTING if len(STARTING) < inner else ""
        return f"{label.center(inner, '┄')}┤"

    def _shared_lane(self) -> str:
        faults = self._overview.faults
        startups = (self._covered(fault.until, fault.starting_until) for fault in faults if fault.starting_until)
        signs = {cell: "┄" for startup in startups for cell in startup}
        signs |= {cell: "─" for fault in faults for cell in self._covered(fault.since, fault.until)}
        signs |= {self._cell(fault.since): "├" for fault in faults}
        return "".join(signs.get(cell, " ") for cell in range(self._cells)).rstrip()

    def _strip(self, history: RequestHistory) -> str:
        return "".join(SIGNS[quality][0] for quality in history.slices(self._cells, 0, self._overview.until + 1))

    def _group_strip(self, group: GroupRecord) -> str:
        """Draw a group in the signs of a service. A pause that is shorter than a cell still gets its sign."""
        signs = [SIGNS[Quality.SERVED][0]] * self._cells
        first_read = min((lane[0].since for lane in group.history.lanes.values()), default=group.until)
        for cell in range(self._cell(first_read)):
            signs[cell] = " "
        for lag in group.of_kind(GroupIncidentKind.LAG):
            for cell in self._covered(lag.since, lag.until):
                signs[cell] = SIGNS[Quality.UNREAD][0]

        paused: dict[int, set[str]] = {}
        for pause in group.pauses:
            for cell in self._covered(pause.since, pause.until) if pause.length else ():
                paused.setdefault(cell, set()).add(pause.partition)
        for outage in self._outages[group.name]:
            for cell in self._covered(outage.since, outage.until):
                paused.setdefault(cell, set()).update(group.history.lanes if outage.shard == WHOLE else [outage.shard])
        for cell, partitions in paused.items():
            is_whole = len(partitions) == len(group.history.lanes)
            signs[cell] = SIGNS[Quality.OUTAGE if is_whole else Quality.PARTLY_DOWN][0]
        return "".join(signs)

    def _group_legend(self) -> Iterator[Text]:
        used = "".join(self._group_strip(group) for own in self._groups.values() for group in own)
        meanings = {SIGNS[quality][0]: meaning for quality, meaning in GROUP_MEANINGS.items()}
        if entries := [f"{sign} {meaning}" for sign, meaning in meanings.items() if sign in used]:
            legend = f"consumer groups: {'  '.join(entries)}"
            yield _coloured(legend.rjust(self.margin + min(len(legend), self._cells)))

    def _load_strip(self, load: LoadLog) -> Text:
        overloads = load.overloads
        duration = (self._overview.until + 1) / self._cells
        strip = Text()
        for cell in range(self._cells):
            time = range(int(cell * duration), int((cell + 1) * duration))
            if any(overload.within(time) for overload in overloads):
                strip.append(OVERLOADED, "red")
            elif time.stop <= load.time.start:
                strip.append(LEVELS[0], "cyan")
            else:
                peak = load.window(time.start - SMOOTHING, time.stop + SMOOTHING).peak
                strip.append(LEVELS[min(len(LEVELS) - 1, int(len(LEVELS) * peak / FULL))], "cyan")
        return strip


def histories_of(overview: Overview) -> list[RequestHistory]:
    """One for each of the `names_of_strips`."""
    return [
        history for own in overview.experiences.values() for history in (own.history, *own.client_histories.values())
    ]


def names_of_strips(overview: Overview) -> list[str]:
    """Each service, and below it the clients that were cut off from it."""
    names = []
    for service, experience in overview.experiences.items():
        names.append(overview.label_of(service))
        names += [f" {client}" for client in experience.client_outages]
    return names


def _outages_of(group: GroupRecord, intervals: Sequence[Interval]) -> list[Interval]:
    """Return the outages of a group's partitions, which bring it no new records."""
    return [interval for interval in intervals if interval.shard == WHOLE or interval.shard in group.history.lanes]


def _groups_with_strips(overview: Overview, service: str) -> Sequence[GroupRecord]:
    """Return a service's consumer groups, unless the strip of the service tells all about its only one."""
    groups = overview.incidents[service].groups
    return groups if len(groups) > 1 or any(group.longest_unread for group in groups) else ()


def _name_of(group: GroupRecord) -> str:
    return f" {visible(group.name)}"


def _bundled(faults: Sequence[FaultSpan]) -> list[FaultSpan]:
    """The faults, with one label for those that begin and end together."""
    bundles = []
    for _, (first, *more) in groupby(faults, lambda fault: (fault.since, fault.until, fault.starting_until)):
        if more:
            label = f"{first.label(LONG_LABEL // 2)} +{len(more)}"
            first = replace(first, command=label, description="", short_description="")
        bundles.append(first)
    return bundles


def _coloured(signs: str) -> Text:
    text = Text(signs)
    for quality, (sign, _) in SIGNS.items():
        text.highlight_regex(f"{sign}+", STYLES[quality])
    return text
