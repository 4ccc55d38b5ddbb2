"""Draws a run over time in a few lines of text: its faults, and what the clients of each service got."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import groupby

from msgspec.structs import replace
from rich.text import Text

from playground.figures.experience import Experience
from playground.figures.intervals import Interval, extents, joined
from playground.figures.requests import Request
from playground.figures.summary import OutageLog
from playground.io.amounts import time_ticks
from playground.io.escaping import visible
from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.playing.overview import Overview
from playground.status.words import fitted

FINE, TROUBLE, UNREAD, PARTLY_DOWN, OUTAGE, QUIET = "▇", "▄", "~", "░", "_", "·"
SIGNS = {
    FINE: ("served", "green"),
    TROUBLE: ("slow or failed", "yellow"),
    UNREAD: ("unread", "yellow"),
    PARTLY_DOWN: ("partly down", "red"),
    OUTAGE: ("down", "bold red"),
    QUIET: ("nobody asked", "dim"),
}
Span = tuple[str, int, int]
"""A sign, and from when to when it is drawn."""
LONG_LABEL, SHORT_LABEL, LONGEST_NAME = 32, 12, 18
MOST_LANES = 8
PAUSE = 500_000
"""A shorter time between two requests that fared alike is drawn as they are (us). Every workload has such pauses."""


class Strips:
    """The picture, `width` columns wide. If the faults need more than `most_lanes`, they share one without labels."""

    def __init__(self, overview: Overview, width: int, most_lanes: int = MOST_LANES) -> None:
        self._overview = overview
        self._margin = min(LONGEST_NAME, max(map(len, ("faults", *names_of_strips(overview))))) + 2
        self._cells = width - self._margin
        self.lanes = self._labelled_lanes(overview.faults, LONG_LABEL)
        if len(self.lanes) > most_lanes:
            self.lanes = self._labelled_lanes(overview.faults, SHORT_LABEL)
        if len(self.lanes) > most_lanes:
            self.lanes = self._labelled_lanes(_bundled(overview.faults), LONG_LABEL)
        if len(self.lanes) > most_lanes:
            self.lanes = [self._shared_lane()]

    def lines(self) -> Iterator[Text]:
        yield self._line("", self._axis(), "dim")
        for number, lane in enumerate(self.lanes):
            yield self._line("" if number else "faults", lane, "magenta")
        strips = [strip for experience in self._overview.experiences.values() for strip in self._strips(experience)]
        for name, strip in zip(names_of_strips(self._overview), strips, strict=True):
            yield self._line(name, "") + _coloured(strip)
        used = "".join(strips)
        legend = "  ".join(f"{sign} {meaning}" for sign, (meaning, _) in SIGNS.items() if sign in used)
        yield _coloured(legend.rjust(min(self._margin + len(legend), self._margin + self._cells)))

    def _line(self, name: str, text: str, style: str = "") -> Text:
        return Text.assemble(fitted(name, LONGEST_NAME).ljust(self._margin), (text, style))

    def _cell(self, at: int) -> int:
        return at * self._cells // (self._overview.until + 1)

    def _covered(self, since: int, until: int) -> range:
        return range(self._cell(since), self._cell(until) + 1)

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
            label = _shortened(visible(fault.command), max(inner, longest))
            bar = f"├{'─' * inner}┤" if inner >= 0 else "│"
            if len(label) <= inner:
                text = f"├{label.ljust(inner, '─')}┤"
            elif (room := self._cells - start - len(bar)) >= min(start, len(label)):
                text = bar + label[:room]
            else:
                text, start = label[:start] + bar, max(0, start - len(label))
            number = next((number for number, lane in enumerate(lanes) if len(lane) <= start), len(lanes))
            if number == len(lanes):
                lanes.append("")
            lanes[number] = lanes[number].ljust(start) + text + ("" if text.endswith("┤") else " ")
        return [lane.rstrip() for lane in lanes]

    def _shared_lane(self) -> str:
        faults = self._overview.faults
        signs = {cell: "─" for fault in faults for cell in self._covered(fault.since, fault.until)}
        signs |= {self._cell(fault.since): "├" for fault in faults}
        return "".join(signs.get(cell, " ") for cell in range(self._cells)).rstrip()

    def _strips(self, experience: Experience) -> Iterator[str]:
        """That of the service, and one for each client that was cut off."""
        log = experience.log
        figures = experience.figures
        held_back = (group.held_back for group in figures.groups.values() if group.held_back)
        others = [(UNREAD, wait.since, wait.until) for wait in (*experience.times_behind(), *held_back)]
        others += [(PARTLY_DOWN, stoppage.since, stoppage.until) for stoppage in figures.further_stoppages]
        down = _spans([*log.outages, *log.unasked], log)
        yield self._strip(experience.requests, [*others, *down], experience.patience)
        for client, own in log.of_clients.items():
            requests = [one for one in experience.requests if one.client == client]
            yield self._strip(requests, [*down, *_spans(own, log)], experience.patience)

    def _strip(self, requests: Sequence[Request], spans: Sequence[Span], patience: int) -> str:
        """A worse sign covers a milder one."""
        signs: dict[int, str] = {}
        for request in sorted(requests, key=lambda request: request.is_troubled(patience)):
            sign = TROUBLE if request.is_troubled(patience) else FINE
            signs |= dict.fromkeys(self._covered(request.began, request.ended), sign)
        served = {self._cell(request.ended) for request in requests if request.is_served}
        for sign, since, until in sorted(spans, key=lambda span: list(SIGNS).index(span[0])):
            cells = [cell for cell in self._covered(since, until) if sign != OUTAGE or cell not in served]
            signs |= dict.fromkeys(cells or [self._cell((since + until) // 2)], sign)  # A short one must not vanish.
        strip = "".join(signs.get(cell, QUIET) for cell in range(self._cells))
        pause = rf"([{FINE}{TROUBLE}]){QUIET}{{0,{min(self._cells, self._cell(PAUSE))}}}(?=\1)"
        return re.sub(pause, lambda found: found[1] * len(found[0]), strip)


def _spans(intervals: Sequence[Interval], log: OutageLog) -> list[Span]:
    """Shards, and reads and writes, fail and return a few requests apart. That makes no partial outage of its own."""
    found = list(extents(intervals, log.kinds))
    times = joined((range(each.since, each.until) for each in found if each.is_whole), pause=1)
    whole = [(OUTAGE, time.start, time.stop) for time in times]
    partial = joined((range(each.since, each.until) for each in found if not each.is_whole), pause=1)
    return [*whole, *((PARTLY_DOWN, time.start, time.stop) for time in partial if len(time) >= log.witness.patience)]


def names_of_strips(overview: Overview) -> list[str]:
    """Each service, and below it the clients that were cut off from it."""
    experiences = overview.experiences.items()
    return [
        name for service, own in experiences for name in (service, *(f" {client}" for client in own.client_outages))
    ]


def _bundled(faults: Sequence[FaultSpan]) -> list[FaultSpan]:
    """The faults, with one label for those that begin and end together."""
    groups = (list(group) for _, group in groupby(faults, lambda fault: (fault.since, fault.until)))
    return [replace(first, command=f"{first.command} +{len(more)}") if more else first for first, *more in groups]


def _shortened(command: str, width: int) -> str:
    """A command within this width. The amount at its end, such as `30%`, says more than a long list of nodes."""
    start, _, amount = command.rpartition(" ")
    if len(command) > width > 2 * len(amount) and amount[:1].isdigit():
        return f"{fitted(start, width - len(amount) - 1)} {amount}"
    return fitted(command, width)


def _coloured(signs: str) -> Text:
    text = Text(signs)
    for sign, (_, style) in SIGNS.items():
        text.highlight_regex(f"{sign}+", style)
    return text
