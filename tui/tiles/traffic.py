"""Messages in flight, between the machines of a graph or in a lane beside a list of machines."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import cache, lru_cache
from itertools import product
from math import hypot

from rich.cells import cell_len

from tui.drawing.canvas import Canvas
from tui.drawing.dots import Dots, Point, between
from tui.drawing.glyphs import Kind
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.frame.scene import Flight, Scene

MOST_FLIGHTS = 40

MOST_LABELS = 8
"""With more messages than this, none has words: they would hide each other."""

LONGEST_LABEL = 14

MEANINGS = {
    Kind.BEAT: "a heartbeat", Kind.APPEND: "new data for a follower",
    Kind.ACK: "an acknowledgement",
    Kind.VOTE_REQUEST: "a vote request", Kind.VOTE: "a vote", Kind.NO_VOTE: "a rejected vote request",
    Kind.PREPARE: "a prepare request", Kind.PROMISE: "a promise", Kind.ACCEPT: "a proposed value",
    Kind.ACCEPTED: "an acceptance", Kind.NOTIFICATION: "a vote", Kind.SNAPSHOT: "a snapshot",
    Kind.CLIENT: "a client request", Kind.ANSWER: "a response to a client", Kind.STORE: "a write to a replica",
    Kind.STORED: "a replica's acknowledgement", Kind.HINT: "a write to be kept as a hint", Kind.FETCH: "a read",
    Kind.FETCHED: "a read response", Kind.COMPARE: "a replica comparison", Kind.KEYS: "a batch of keys",
    Kind.TABLE: "a membership table", Kind.PRODUCE: "a producer's batch", Kind.PRODUCED: "a produce response",
    Kind.RECORDS: "a batch of fetched records", Kind.PULL: "a follower's fetch", Kind.GROUP: "a consumer group message",
    Kind.EPOCH: "the agreement on a new epoch", Kind.SYNC: "catch-up data for a follower",
    Kind.SEGMENT: "a transport-level acknowledgement", Kind.OTHER: "a message",
}  # fmt: skip

ELECTION_SIGNS = {Kind.VOTE_REQUEST: "?", Kind.PREPARE: "?", Kind.VOTE: "✓", Kind.PROMISE: "✓", Kind.NO_VOTE: "✕"}

DOT = "●"

UNSPOKEN = (Kind.BEAT, Kind.ACK, Kind.PING, Kind.PULL, Kind.SEGMENT)
"""Kinds that are too frequent to have words."""

Cell = tuple[int, int]
Wording = Callable[[Flight], str]

NEAR = [(across, down) for down in (0, -1, 1, 2) for across in (0, 4, -4)]
FAR = [*NEAR, *((across, down) for across in (0, 8, -8, 16, -16) for down in (0, -1, 1, -2, 2, -3, 3))]
"""Where a label may stand if its way has no room for it. The only label of its kind may go further than the others."""


def usual_words(flight: Flight) -> str:
    """A message as the event log calls it."""
    return flight.words


class Traffic:
    """The messages between machines that stand at `points`. They stay out of the cells that are `taken`."""

    def __init__(self, scene: Scene, points: Mapping[str, Point], walls: Sequence[int], taken: set[Cell]) -> None:
        self._scene = scene
        self._points = points
        self._walls = walls
        self._taken = taken
        flights = [flight for flight in scene.flights() if flight.source in points and flight.target in points]
        self._carriers = [(flight, label) for flight in flights if (label := carried(scene, flight)) is not None]
        self._others = [flight for flight in flights if carried(scene, flight) is None][:MOST_FLIGHTS]

    def add_trails(self, canvas: Canvas, dots: Dots) -> None:
        """The whole way of a followed message, and the way that a vote has come."""
        for flight in self._others if self._scene.followed is None else ():
            if flight.kind in ELECTION_SIGNS:
                color = mix(canvas.ground, canvas.color_of(flight.source), 0.75)
                dots.line(self._points[flight.source], between(*self._way(flight), flight.progress), color)
        for flight, _ in self._carriers:
            dots.line(*self._way(flight), canvas.colors.gold if flight.quote else canvas.color_of(flight.source), 0.7)

    def draw_quotes(self, canvas: Canvas) -> None:
        """Draw the messages that a caption speaks of. They get their room before any other sign."""
        for flight, label in self._carriers:
            if flight.quote:
                self._carrier(canvas, flight, clip(label, canvas.width - 3), is_first=True)

    def draw(self, canvas: Canvas, wording: Wording | None) -> None:
        """Draw the other messages; with `wording`, those that are slow enough have words."""
        firsts = {label: flight for flight, label in reversed(self._carriers)}
        # If not all labels have room, each kind of message gets one before any gets a second.
        for flight, label in sorted(self._carriers, key=lambda carrier: carrier[0] is not firsts[carrier[1]]):
            if not flight.quote:
                self._carrier(canvas, flight, label, is_first=flight is firsts[label])
        worded = (flight for flight in self._others if flight.words and flight.kind not in UNSPOKEN)
        spoken = [
            *{(flight.source, flight.target, flight.words): flight for flight in worded}.values()
        ]  # Repeats stay silent.
        if wording is None or self._scene.followed is not None or len(spoken) > MOST_LABELS:
            spoken = []
        for flight in self._others:
            words = _label(wording(flight)) if wording is not None and flight in spoken else ""
            spot = self._spot(canvas, flight, cell_len(words) + 2) if words else None
            if spot is not None:
                self._take(*spot, cell_len(words) + 2)
                canvas.text(spot[0] + 1, spot[1], f" {words}", canvas.color_of(flight.source))
            spot = spot or self._spot(canvas, flight, 1)
            if spot is None and flight.kind in ELECTION_SIGNS:  # Between neighbours, the whole way may be covered.
                spot = nearest_free(canvas, between(*self._way(flight), flight.progress), self._taken)
            if spot is not None:
                draw_message(canvas, *spot, flight, self._scene)

    def _carrier(self, canvas: Canvas, flight: Flight, label: str, is_first: bool) -> None:
        start, end = self._way(flight)
        width = cell_len(label) + 3
        # Time stops just when a message is sent. It starts a little way out, so that one sees where it is going.
        ahead = flight._replace(progress=0.5 if flight.quote else 0.25 + 0.65 * flight.progress)
        middle = between(start, end, 0.5)
        if spot := self._spot(canvas, ahead, width) or self._beside(canvas, middle, width, FAR if is_first else NEAR):
            self._take(*spot, width)
            draw_carrier(canvas, *spot, label, arrow_of(start, end), flight)
        elif spot := self._spot(canvas, ahead, 1):
            canvas.sign(*spot, arrow_of(start, end), canvas.colors.bright, "a message for the request being followed")

    def _beside(self, canvas: Canvas, point: Point, width: int, detours: Sequence[Cell]) -> Cell | None:
        """A free place near a way that is too short for a label."""
        x, y = int(point[0]), int(point[1])
        near = ((canvas.start_of(x + across, width), y + down) for across, down in detours)
        return next((cell for cell in near if 0 <= cell[1] < canvas.height and self._is_free(*cell, width)), None)

    def _is_free(self, x: int, y: int, width: int) -> bool:
        return not any((column, y) in self._taken for column in range(x, x + width))

    def _take(self, x: int, y: int, width: int) -> None:
        self._taken.update((column, y) for column in range(x, x + width))

    def _way(self, flight: Flight) -> tuple[Point, Point]:
        """From the sender to the receiver, or to the wall or the cut that stops the message."""
        start = self._points[flight.source]
        end = self._points[flight.target]
        if not flight.lost and not self._scene.world.network.blocked(flight.source, flight.target):
            return start, end
        walls = (x + 0.5 for x in self._walls if (start[0] < x + 0.5) != (end[0] < x + 0.5))
        return start, between(start, end, min(((x - start[0]) / (end[0] - start[0]) for x in walls), default=0.5))

    def _spot(self, canvas: Canvas, flight: Flight, width: int) -> Cell | None:
        """The first cell of a message that is `width` wide, on the part of its way that is free."""
        taken = self._taken
        cells = _cells(*self._way(flight))
        if width > 1:
            starts = ((canvas.start_of(x, width), y) for x, y in cells)
            free = [(x, y) for x, y in starts if self._is_free(x, y, width)]
        else:
            free = [cell for cell in cells if cell not in taken]
        return free[round(min(1.0, flight.progress) * (len(free) - 1))] if free else None


def _label(words: str) -> str:
    """Words that are too long lose a second clause and then whole words; a count goes with its noun."""
    kept = (words if cell_len(words) <= LONGEST_LABEL else words.partition(";")[0]).split(" ")
    while len(kept) > 1 and cell_len(" ".join(kept)) > LONGEST_LABEL:
        del kept[-2 if len(kept) > 2 and kept[-2].isdigit() else -1 :]
    is_phrase = kept[-1] not in ("the", "a", "of", "to", "for", "in", "from")
    return clip(" ".join(kept).rstrip(",:") if is_phrase else words, LONGEST_LABEL)


@lru_cache(maxsize=512)
def _cells(start: Point, end: Point) -> tuple[Cell, ...]:
    steps = max(1, round(max(abs(end[0] - start[0]), abs(end[1] - start[1]))))
    return tuple((int(x), int(y)) for x, y in (between(start, end, step / steps) for step in range(steps + 1)))


def nearest_free(canvas: Canvas, point: Point, taken: set[Cell]) -> Cell | None:
    """The cell closest to the point that is not taken; None if there is none nearby."""
    x, y = int(point[0]), int(point[1])
    for across, down in _by_distance():
        cell = (x + across, y + down)
        if 0 <= cell[0] < canvas.width and 0 <= cell[1] < canvas.height and cell not in taken:
            return cell
    return None


@cache
def _by_distance() -> list[Cell]:
    """The steps to the cells around one, the shortest first. A row is as high as two columns are wide."""
    steps = product(range(-10, 11), range(-3, 4))
    return sorted(steps, key=lambda step: hypot(step[0], 2 * step[1]))


def carried(scene: Scene, flight: Flight) -> str | None:
    """The label of a message that belongs to what is followed, or that a caption speaks of; None for any other."""
    if flight.quote:
        return flight.quote
    return None if scene.followed is None or not flight.number else scene.followed.carrier(flight.number)


def arrow_of(start: Point, end: Point) -> str:
    """The arrow that points from `start` most nearly at `end`."""
    across, down = end[0] - start[0], 2 * (end[1] - start[1])
    if abs(across) >= abs(down):
        return "→" if across > 0 else "←"
    return "↓" if down > 0 else "↑"


def draw_message(canvas: Canvas, x: int, y: int, flight: Flight, scene: Scene) -> None:
    """One cell in the sender's colour. A click selects it. A calm picture and a walk tell only votes apart."""
    glyphs = canvas.look.glyphs
    colors = canvas.colors
    is_dimmed = scene.followed is not None
    if flight.lost and flight.progress >= 1:
        sign = DOT if scene.is_calm else glyphs.lost
        canvas.sign(x, y, sign, colors.faint if is_dimmed else colors.vermilion, "a message that was lost")
        return
    sign = ELECTION_SIGNS.get(flight.kind) or glyphs.kinds[flight.kind]
    meaning = MEANINGS.get(flight.kind, f'a message of type "{flight.kind.value}"')
    is_plain = (scene.is_calm or is_dimmed or flight.kind is Kind.REFUSAL) and flight.kind not in ELECTION_SIGNS
    if is_plain or (scene.is_calm and flight.kind in (Kind.VOTE_REQUEST, Kind.PREPARE)):
        sign = DOT
        meaning = MEANINGS[Kind.OTHER]
    color = colors.faint if is_dimmed else canvas.color_of(flight.source)
    canvas.sign(x, y, sign, color, f"{meaning} in flight, in the sender's colour")
    if flight.number:
        canvas.target(x, y, 1, "message", str(flight.number))


def draw_carrier(canvas: Canvas, x: int, y: int, label: str, arrow: str, flight: Flight) -> None:
    """A message of the followed request: its label and an arrow, three cells wider than the label."""
    style = ink(canvas.colors.ink, canvas.colors.gold if flight.quote else canvas.colors.bright, bold=True)
    end = canvas.put(x, y, f"{arrow} {label} " if arrow == "←" else f" {label} {arrow}", style)
    canvas.explain(arrow, style, "a message for the request being followed")
    canvas.target(x, y, end - x, "message", str(flight.number))


def draw_lane(canvas: Canvas, scene: Scene, places: Mapping[str, int], is_upright: bool) -> None:
    """Messages beside a list of machines. `places` are the machines' rows if the lane is upright, else their columns.

    Where the lane is two cells wide, each direction has its own.
    """
    flights = [flight for flight in scene.flights() if flight.source in places and flight.target in places]
    for flight in sorted(flights, key=lambda flight: carried(scene, flight) is not None)[-MOST_FLIGHTS:]:
        start = places[flight.source]
        end = places[flight.target]
        label = carried(scene, flight)
        progress = flight.progress / 2 if flight.lost else flight.progress
        along = round(start + (end - start) * (progress if label is None else 0.25 + 0.65 * progress))
        across = min(int(end < start), (canvas.width if is_upright else canvas.height) - 1)
        x, y = (across, along) if is_upright else (along, across)
        if label is None:
            draw_message(canvas, x, y, flight, scene)
        elif is_upright:
            canvas.sign(
                x, y, "↓" if end > start else "↑", canvas.colors.bright, "a message for the request being followed"
            )
        else:
            draw_carrier(canvas, canvas.start_of(x, cell_len(label) + 3), y, label, "→" if end > start else "←", flight)
