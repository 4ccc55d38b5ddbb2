"""Collects a run's digests, event log and history while it is on the screen, so that saving needs no replay.

The lines are compressed as they come, and a keyframe shares the compressed pieces with the running archive.
"""

from bisect import bisect_right, insort
from collections.abc import Iterable, Sequence
from typing import NamedTuple

import msgspec

from nodes.observation import Observation, Turn
from playground.checks import HistoryRecorder, Operation, write_event
from playground.cluster import MOST_KEPT, Checkpoints, PackedLines, Piece, Session, joined
from playground.cluster.event_log import RunLog, json_lines
from playground.meters import LiveRecorder, OperationTotals, Statistics, assume_presets
from playground.model import LogLine, Spec
from playground.system_api import system_of

LINES_PER_PIECE = 128
"""Fewer lines would compress worse, and formatting more at once would delay a key press."""
KEPT_PIECES = 4_096
"""Beyond so many pieces of events, the oldest are dropped. That is about 20 MB, or an hour of the default cluster."""


class RunArchive:
    """An observer of a whole run. Give it to the session before the boot, and then `follow` that session."""

    def __init__(self, spec: Spec) -> None:
        self.checkpoints = Checkpoints()
        self.statistics = Statistics()
        self.operations = OperationTotals()
        self._clients = frozenset(spec.clients)
        self._log = RunLog(spec.services)
        self._events: list[Piece] = []
        self._event_times: list[int] = []
        """The instant of the first line of each piece of `_events`."""
        self._dropped_events = 0
        self._histories = {service.name: _History(spec, service.name, self.operations) for service in spec.services}

    def follow(self, session: Session) -> None:
        """Let the event log name the commands of this session."""
        self._log.follow(session)

    def __call__(self, seen: Observation) -> None:
        self.checkpoints.observe(seen)
        self._log(seen)
        if type(seen) is not Turn:
            self.statistics.count(seen)
            for history in self._histories.values():
                history.observe(seen)
        elif seen.node in self._clients:
            self._histories[seen.service].observe(seen)

        lines = self._log.lines
        # A line of the present instant may still be rewritten, to include further links.
        if len(lines) >= LINES_PER_PIECE and lines[LINES_PER_PIECE - 1].at < seen.at:
            self._pack_events([lines.popleft() for _ in range(LINES_PER_PIECE)])

    def _pack_events(self, lines: Sequence[LogLine]) -> None:
        self._events.append(Piece.of(json_lines(lines)))
        self._event_times.append(lines[0].at)
        if len(self._events) > KEPT_PIECES:
            self._dropped_events += self._events.pop(0).count
            del self._event_times[0]

    def events(self, violations: Sequence[LogLine]) -> PackedLines:
        """Return the events with the `violations`. A log that is too long keeps those around the first violation."""
        pieces = [*self._events, Piece.of(json_lines(self._log.lines))]
        times = [*self._event_times, *(line.at for line in self._log.lines)][: len(pieces)]
        by_place: dict[int, list[LogLine]] = {}
        for line in violations:
            place = max(0, bisect_right(times, line.at) - 1)
            by_place.setdefault(place, []).append(line)
        for place, lines in by_place.items():
            pieces[place] = _with_lines(pieces[place], lines)
        return joined(pieces, min(by_place, default=len(pieces)), self._dropped_events)

    def history(self) -> PackedLines:
        """Return the clients' operations, service by service."""
        pieces = []
        omitted = 0
        for history in self._histories.values():
            pieces += history.all_pieces()
            omitted += history.omitted
        return joined(pieces, omitted=omitted)


class ObservedRun(NamedTuple):
    """A session's meters and its archive, which together have all that a recording stores of it."""

    recorder: LiveRecorder
    archive: RunArchive


class _Timed(msgspec.Struct):
    """The instant of a line of the event log."""

    at: int


def _with_lines(piece: Piece, added: Iterable[LogLine]) -> Piece:
    """Insert each line after the events of its instant."""
    lines = piece.lines()
    for line in added:
        insort(lines, json_lines([line]), key=lambda text: msgspec.json.decode(text, type=_Timed).at)
    return Piece.of(b"".join(lines))


class _History(HistoryRecorder):
    """The history of one service, as lines instead of operations. Beyond what a file has room for, it only counts."""

    def __init__(self, spec: Spec, service: str, totals: OperationTotals) -> None:
        kind = next(candidate.kind for candidate in spec.services if candidate.name == service)
        super().__init__(service, spec.clients, system_of(kind).requests.reading)
        self.omitted = 0
        self._label = service if len(spec.services) > 1 else ""
        self._totals = totals
        self._pieces: list[Piece] = []
        self._size = 0
        self._lines: list[str] = []
        self._unfinished: dict[object, Operation] = {}
        assume_presets(self, spec)

    def _invoked(self, operation: Operation) -> int:
        self._totals.add_invocation(operation)
        self._write(operation, ends=False)
        return 0

    def _completed(self, place: int, operation: Operation) -> None:
        self._totals.add_completion(operation)
        self._unfinished.pop(operation.process, None)
        self._write(operation, ends=True)

    def _write(self, operation: Operation, ends: bool) -> None:
        self._lines += write_event(operation, ends, self._unfinished, self._label)
        if len(self._lines) < LINES_PER_PIECE:
            return
        if self._size > MOST_KEPT:
            self.omitted += len(self._lines)
        else:
            self._pieces = self.all_pieces()
            self._size += self._pieces[-1].size
        self._lines = []

    def all_pieces(self) -> list[Piece]:
        """Return the lines so far, including those that do not yet fill a piece."""
        return [*self._pieces, Piece.of("".join(f"{line}\n" for line in self._lines).encode())]
