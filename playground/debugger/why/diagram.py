"""A space-time diagram: a stretch of a graph, with nodes as rows and time to the right. And its three file formats."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import msgspec

from playground.debugger.why.graph import Flight, Graph, Point, clocks
from playground.debugger.why.roles import DOWN, PAUSED
from playground.io import time_ticks, visible
from playground.text import Svg, element, picture

SHIVIZ = r"(?<host>\S*) (?<clock>{.*})\n(?<event>.*)"
"""The expression with which ShiViz reads a log. It expects it in a file's first line."""

LOST_AFTER = 1_000
"""A message that is lost as it leaves is drawn as if it had flown for this long (us)."""

COLORS = ("#0072b2", "#009e73", "#cc79a7", "#b07800", "#56b4e9", "#555555")
TROUBLE = "#d55e00"
"""After Okabe and Ito's palette for colour-blind readers."""
WIDTH = 1_200
LEFT = 70
TOP = 100
ROW = 64
MOST_LINES = 3_000
"""Messages in a picture. Beyond that it is a solid block anyway."""


@dataclass(frozen=True)
class Diagram:
    """The instants `since` to `until` (us).

    `only` has words that name services, nodes, kinds of message, or anything in a message, such as a key. Words of one
    sort are alternatives, and a word that begins with a minus excludes. `notice` is a warning that the exports carry.
    """

    graph: Graph
    since: int
    until: int
    only: str = ""
    notice: str = ""

    @cached_property
    def _words(self) -> list[str]:
        return self.only.replace(",", " ").split()

    def _chosen(self, names: list[str]) -> list[str]:
        wanted = [name for name in names if name in self._words] or names
        return [name for name in wanted if f"-{name}" not in self._words]

    @cached_property
    def services(self) -> list[str]:
        return self._chosen([service.name for service in self.graph.recording.spec.services])

    @cached_property
    def _nodes(self) -> list[str]:
        return self._chosen(self.graph.nodes)

    @cached_property
    def rows(self) -> list[str]:
        """The nodes that are drawn: the servers, and the clients that are asked for or take part in this stretch."""
        idle = self._silent_clients - {point.node for point in self.points}
        return [node for node in self.graph.nodes if f"-{node}" not in self._words and node not in idle]

    @cached_property
    def _patterns(self) -> list[tuple[re.Pattern[str], bool]]:
        """What a text must have (True) and must not have."""
        names = (*self.graph.nodes, *(service.name for service in self.graph.recording.spec.services))
        words: dict[bool, list[str]] = {}
        for term in self._words:
            if (word := term.removeprefix("-")) and word not in names:
                words.setdefault(word == term, []).append(re.escape(word))
        return [(re.compile(rf"(?<!\w)({'|'.join(patterns)})(?!\w)", re.I), must) for must, patterns in words.items()]

    def _fits(self, *things: object) -> bool:
        return all(bool(pattern.search(" ".join(map(str, things)))) == must for pattern, must in self._patterns)

    def texts_of(self, flight: Flight) -> tuple[object, ...]:
        """Where in a message the words of `only` are looked for."""
        return flight.kind, flight.message

    def shows(self, thing: Point | Flight) -> bool:
        """Whether `only` lets it through. A fault always passes."""
        if isinstance(thing, Flight):
            ends = (thing.sender.node, thing.target)
            is_hidden = any(f"-{node}" in self._words for node in ends)
            is_between = not is_hidden and any(node in self._nodes for node in ends)
            if thing.sender.service not in self.services or not is_between:
                return False
            return not self._patterns or self._fits(*self.texts_of(thing))
        if thing.turn is None:
            return True
        if thing.at == 0 and thing.node in self._silent_clients:
            return False
        return thing.service in self.services and thing.node in self._nodes and self._fits(thing, thing.turn.event)

    @cached_property
    def _silent_clients(self) -> set[str]:
        """The clients that are not asked for, and have no message here. Starting alone earns them no row."""
        ends = (end for flight in self.flights for end in (flight.sender.node, flight.target))
        return set(self.graph.recording.spec.clients).difference(ends, self._words)

    @cached_property
    def points(self) -> list[Point]:
        return [point for point in self.graph.between(self.since, self.until) if self.shows(point)]

    @cached_property
    def flights(self) -> list[Flight]:
        """The messages that leave or arrive in this stretch, in the order in which they left."""
        points = self.graph.between(self.since, self.until)
        found = {flight.number: flight for point in points for flight in (*point.sent, point.received) if flight}
        return [flight for _, flight in sorted(found.items()) if self.shows(flight)]

    def end_of(self, flight: Flight) -> tuple[int, float]:
        """Where its line ends: an instant and a row from 0. One that has not arrived ends just short of its target."""
        source = self.rows.index(flight.sender.node)
        target = self.rows.index(flight.target)
        if flight.receiver is not None:
            return flight.receiver.at, target
        at = max(flight.lost_at, flight.at + LOST_AFTER) if flight.loss else self.graph.recording.until
        return at, target + 0.4 * ((source > target) - (source < target))

    def bands(self, node: str) -> Iterator[tuple[int, int, str]]:
        """The states of the node's first service, cut to this stretch."""
        for since, until, state in self.graph.bands(node, next(iter(self.services), "")):
            if since <= self.until and until >= self.since:
                yield max(since, self.since), min(until, self.until), state

    def share(self, at: int) -> float:
        """Where an instant is: 0 at the left edge, 1 at the right."""
        return (at - self.since) / max(1, self.until - self.since)

    def ticks(self, most: int) -> list[tuple[int, str]]:
        """Up to `most` round instants, with their labels."""
        return time_ticks(self.since, self.until, most)


# ---------------------------------------------------------------- SVG


def as_svg(diagram: Diagram) -> Svg:
    """A picture that needs no other file. Every line and dot has its sentence as a tooltip."""
    kinds = list(dict.fromkeys(flight.kind for flight in diagram.flights))
    bottom = _y(len(diagram.rows) - 0.5)
    height = bottom + 70 + 18 * (len(kinds) // 6)
    parts = [element("rect", width=WIDTH, height=height, fill="#fff")]
    for at, label in diagram.ticks(10):
        x = _x(diagram, at)
        parts += [element("path", d=f"M{x} {TOP - 30}V{bottom}", stroke="#eee"), _text(x - 16, bottom + 14, label)]
    parts += _lanes(diagram)
    parts += [_arrow(diagram, flight, kinds.index(flight.kind)) for flight in diagram.flights[-MOST_LINES:]]
    parts += _marks(diagram, bottom)
    parts.append(element("rect", width=LEFT - 6, height=bottom, fill="#fff"))
    parts += [_text(10, _y(row) + 4, node, "#000") for row, node in enumerate(diagram.rows)]
    for place, kind in enumerate(kinds):
        x, y = LEFT + place % 6 * 185, bottom + 42 + 18 * (place // 6)
        parts += [_line(f"M{x} {y - 4}h22", place, width=2), _text(x + 28, y, kind)]
    if len(diagram.flights) > MOST_LINES:
        parts.append(_text(LEFT, height - 6, f"Only the last {MOST_LINES:,} messages are drawn.", TROUBLE))
    if diagram.notice:
        parts.append(_text(10, 14, diagram.notice, TROUBLE))
    return picture("Space-time diagram", (WIDTH, height), *parts, font_family="sans-serif", font_size=12)


def _x(diagram: Diagram, at: int) -> float:
    return round(LEFT + diagram.share(at) * (WIDTH - LEFT - 40), 1)


def _y(row: float) -> int:
    return round(TOP + row * ROW)


def _text(x: float, y: int, text: str, color: str = "#555") -> Svg:
    return element("text", text, x=x, y=y, fill=color)


def _tooltip(thing: Point | Flight) -> Svg:
    return element("title", f"{thing.at / 1e6:.6f} s {thing}")


def _line(path: str, kind: int, width: int | None = None) -> Svg:
    """A line in the colour and the dashes of a kind of message."""
    dashes = (None, "6 3", "2 3")[kind // len(COLORS) % 3]
    return element("path", d=path, stroke=COLORS[kind % len(COLORS)], stroke_dasharray=dashes, stroke_width=width)


def _lanes(diagram: Diagram) -> Iterator[Svg]:
    for row, node in enumerate(diagram.rows):
        for since, until, state in diagram.bands(node):
            left = _x(diagram, since)
            right = _x(diagram, until)
            color = TROUBLE if state in (DOWN, PAUSED) else "#e69f00" if state.startswith("lead") else "#ccd3dc"
            dashes = "3 5" if color == TROUBLE else None
            yield element("path", d=f"M{left} {_y(row)}H{right}", stroke=color, stroke_width=5, stroke_dasharray=dashes)
            if right - left > 7 * len(state):
                yield _text(left + 4, _y(row) - 8, state)


def _arrow(diagram: Diagram, flight: Flight, kind: int) -> Svg:
    at, row = diagram.end_of(flight)
    x, y = _x(diagram, at), _y(row)
    start = f"{_x(diagram, flight.at)} {_y(diagram.rows.index(flight.sender.node))}"
    cross = element("path", d=f"M{x} {y}m-4 -4l8 8m0 -8l-8 8", stroke=TROUBLE, stroke_width=2) if flight.loss else ""
    return element("g", _tooltip(flight), _line(f"M{start}L{x} {y}", kind), cross)


def _marks(diagram: Diagram, bottom: int) -> Iterator[Svg]:
    """A dot for each turn with a remark, and a line through all rows for each fault."""
    free = [0.0] * 4
    for point in [candidate for candidate in diagram.points if candidate.turn is None or candidate.actions][
        -MOST_LINES:
    ]:
        x = _x(diagram, point.at)
        if point.turn is not None:
            yield element("circle", _tooltip(point), cx=x, cy=_y(diagram.rows.index(point.node)), r=3.5)
            continue
        line = free.index(min(free))
        yield element("path", _tooltip(point), d=f"M{x} {8 + 15 * line}V{bottom}", stroke=TROUBLE, opacity=0.6)
        if free[line] <= x:
            free[line] = x + 7 * len(point.command) + 8
            yield _text(x + 4, 18 + 15 * line, point.command, TROUBLE)


# ---------------------------------------------------------------- for other programs


def as_shiviz(diagram: Diagram) -> str:
    """A log with vector clocks. It has all turns of the chosen services, because ShiViz allows no gaps."""
    points = [
        point for point in diagram.graph.between(diagram.since, diagram.until) if point.service in diagram.services
    ]
    lines = [SHIVIZ, ""]
    notice = f" ({visible(diagram.notice)})" if diagram.notice else ""
    for point, _, vector in clocks(points):
        suffix = f"/{point.service}" if len(diagram.services) > 1 else ""
        clock = msgspec.json.encode({node + suffix: turns for node, turns in vector.items()}).decode()
        lines += [f"{point.node}{suffix} {clock}", f"{point.at / 1e6:.6f} s {visible(str(point))}{notice}"]
        notice = ""
    return "\n".join(lines) + "\n"


def as_perfetto(diagram: Diagram) -> str:
    """Chrome's Trace Event Format: a process for each node, a thread for each service, and messages as flows."""
    events: list[dict[str, Any]] = []
    for pid, node in enumerate(diagram.rows, 1):
        events.append({"ph": "M", "name": "process_name", "pid": pid, "args": {"name": node}})
        for tid, service in enumerate(diagram.services, pid * 100):
            events.append({"ph": "M", "name": "thread_name", "pid": pid, "tid": tid, "args": {"name": service}})
    if diagram.notice:
        events.append({"ph": "i", "s": "g", "name": diagram.notice, "ts": diagram.since, "pid": 1, "tid": 100})
    places = {}
    for point in diagram.points:
        if point.turn is None:
            events.append({"ph": "i", "s": "g", "name": point.command, "ts": point.at, "pid": 1, "tid": 100})
            continue
        pid = diagram.rows.index(point.node) + 1
        places[point] = {"ts": point.at, "pid": pid, "tid": pid * 100 + diagram.services.index(point.service)}
        name = point.received.kind if point.received else point.trigger
        details = {"what": str(point), "sent": [str(flight) for flight in point.sent]}
        takes = max(1, diagram.graph.recording.spec.service_time)
        events.append({"ph": "X", "name": name, "dur": takes, **places[point], "args": details})
    for flight in diagram.flights:
        if flight.sender in places and flight.receiver in places:
            flow = {"name": flight.kind, "cat": "message", "id": flight.number}
            events.append({"ph": "s", **flow, **places[flight.sender]})
            events.append({"ph": "f", "bp": "e", **flow, **places[flight.receiver]})
    return msgspec.json.encode({"traceEvents": events}).decode() + "\n"
