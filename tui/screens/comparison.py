"""Screens that show two runs side by side at the same instant, with the point where they diverge and their metrics.

A `Side` is one of the runs: a branch (an alternative history of the cluster) or a saved recording. It is replayed from
a keyframe (a saved state) to produce a `HistoryFrame`, also called a *glimpse*. `Pair` does the slow work of comparing
two sides. `BothRuns` is the base screen, whose keys move both runs through time, and `Comparison` adds the table of
metrics (*figures*).

*Live* checks and metrics are those that the dashboard updates as a run proceeds, so a keyframe includes them. The full
checks of a report need a replay from time 0. Times are virtual microseconds.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from playground.cluster import Recording, play_again
from playground.cluster.event_log import sentence
from playground.config import format_for_title
from playground.debugger.time_travel import Branch, Divergence, Keyframe, Keyframes, divergence
from playground.experiments import Column, unjudged
from playground.experiments.compare import MAIN, OBJECTIVES, ComparisonTable
from playground.io import duration, measure_progress
from playground.live_report import record_so_far
from playground.record import RunRecord
from playground.text import lasting
from tui.control.controls import Controls
from tui.dashboard.board import Board
from tui.dashboard.picture import Picture, Viewpoint, draw_box, draw_hint
from tui.dashboard.tile import draw_tile
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.filming.replay import Replay
from tui.input.typed_key import TypedKey
from tui.live.what_if import concerned
from tui.screens.sheet import Sheet

LETTERS = "AB"
"""The labels of the two runs."""
LABEL = 25
"""Columns for the name of a metric."""
GAP = 3
"""Columns between two metrics on the same line."""
STRIDE = 50_000
"""The initial time by which an arrow key moves both runs. The keys `+` and `-` change it by a factor of ten."""
_MIN_STRIDE = 50
_MAX_STRIDE = 50_000_000
_STRIDE_FACTOR = 10
_MICROSECOND_DECIMALS = 6
_MIN_DECIMALS = 2
_BOX_INSET = 2
"""Columns for the border and the padding on each side of the summary."""
_BOX_BORDER_ROWS = 2


class HistoryFrame(NamedTuple):
    """A view of one run at one instant, with the text of its latest event (empty if there is none)."""

    picture: Picture
    event: str
    run: Replay
    """The replay that the picture shows. Advancing it makes the picture obsolete."""

    def marking(self, own_key: str) -> HistoryFrame:
        """Return this frame with the mark of the user's own key, if there is one."""
        if not own_key:
            return self
        view = self.picture.view
        view.client_panel.place(TypedKey(own_key))
        return self._replace(picture=Board().take(self.picture.run, view))

    def draw(self, canvas: Canvas) -> None:
        """Draw the tile of the service that is being compared."""
        canvas.machines = self.picture.machines
        draw_tile(canvas, self.picture, self.picture.view.service)


class Side(NamedTuple):
    """One of the two compared runs, which can be replayed to any instant."""

    name: str
    recording: Recording
    keyframes: Keyframes
    branch: Branch | None = None
    """None for a run that was loaded from a file."""
    delay: int = 0
    """The offset added to every instant shown, to line the runs up when this run's fault came later."""

    @property
    def title(self) -> str:
        """The run's name, with the settings in which it differs from its parent branch."""
        first_change = self.branch.first if self.branch else None
        if first_change and first_change.at == 0:  # A branch that starts at time 0 is taken to change settings.
            return f"{self.name}, with {format_for_title([first_change.text])}"
        return self.name

    @property
    def is_long(self) -> bool:
        """Whether the run is so long that starting from its last keyframe saves significant time."""
        start = self.keyframes.before(self.recording.until, self.recording.interventions)
        return start is not None and not start.is_early

    def at_end(self) -> Replay:
        """Replay the run to its end, with the dashboard's meters and live checks attached."""
        run = self.before(self.recording.until)
        play_again(run.session, self.recording)
        return run

    def before(self, at: int) -> Replay:
        """Return a replay positioned at the last keyframe up to the instant `at`, or at time 0 if there is none.

        The replay is always a new one, so advancing it does not affect frames that were taken earlier.
        """
        recording = self.recording
        start = self.keyframes.before(max(0, at + self.delay), recording.interventions)
        return Replay(recording.spec, recording.seed, start=start)

    def frame_at(self, at: int, service: str, run: Replay | None = None) -> HistoryFrame:
        """Replay to the instant `at`, and return a frame of `service`, or of the first service if this run lacks it.

        `run` is a replay from `before` or `at_end`, if the caller already has one. It is advanced in place.
        """
        recording = self.recording
        run = run or self.before(at)
        if service not in run.log.services:
            service = recording.spec.services[0].name
        run.stop_checking(but=service)
        play_again(run.session, recording, max(0, at + self.delay))

        # A line without a service, such as a fault, concerns all services.
        last_line = next((line for line in reversed(run.log.lines) if line.service in ("", service)), None)
        # The viewpoint lists two tiles, so that a small screen omits the same details as it does on the dashboard.
        picture = Board().take(run, Viewpoint(tiles=(service, service), service=service))
        event = f"{last_line.at / 1e6:.3f} {sentence(last_line)}" if last_line else ""
        return HistoryFrame(picture, event, run)


def glimpses(sides: Sequence[Side], at: int, service: str) -> list[HistoryFrame]:
    """Return a frame of `service` at the instant `at` for each side, and report progress to the current job."""
    runs = [side.before(at) for side in sides]
    start_total = sum(run.now for run in runs)
    time_to_replay = sum(at + side.delay for side in sides) - start_total

    def fraction_replayed() -> float:
        time_replayed = sum(run.now for run in runs) - start_total
        return time_replayed / max(1, time_to_replay)

    measure_progress(fraction_replayed)
    return [side.frame_at(at, service, run) for side, run in zip(sides, runs, strict=True)]


class Pair:
    """The comparison of two runs with the same end time: their divergence, their metrics, and their frames at `at`.

    Creating a pair replays both runs. `shown` names the services that have a tile, with the selected one first.

    A report's checks must see a run from time 0. Long runs therefore get only the dashboard's live checks, unless
    `checks_all` is set.
    """

    def __init__(self, one: Side, other: Side, at: int, shown: Sequence[str], checks_all: bool = False) -> None:
        self.sides = one, other
        self.shown = shown
        self.parting = _find_divergence(self.sides)
        """Where the runs diverge; None if they are identical."""
        # The services whose settings differ, or else all that are shown. The others differ only by chance.
        services = concerned(one.recording.spec, other.recording.spec, shown)
        service = services[0]

        self.is_checked = checks_all or not (one.is_long or other.is_long)
        """Whether all checks have run, and not only the live ones."""
        self.live_checks: list[str] = []
        """Sentences that report the results of the live checks; empty if `is_checked`."""
        finished_runs: list[Replay] = []
        if self.is_checked:
            records = [_full_record(side, services) for side in self.sides]
        else:
            finished_runs = [side.at_end() for side in self.sides]
            self.live_checks = _describe_live_checks(finished_runs)
            records = [_live_record(run, services) for run in finished_runs]

        columns = [Column(letter, [record]) for letter, record in zip(LETTERS, records, strict=True)]
        table = ComparisonTable(columns)
        self.same = table.same_in_all()
        """A sentence on the metrics that are equal in both runs, as a list that is empty if there are none."""
        self.rows = _rank_rows(table, service)
        """The metrics as text: a label, and the values in the runs A and B."""

        if finished_runs and at == one.recording.until:  # Reuse the replays, which are already there.
            sides_and_runs = zip(self.sides, finished_runs, strict=True)
            self.glimpses = [side.frame_at(at, service, run) for side, run in sides_and_runs]
        else:
            self.glimpses = glimpses(self.sides, at, service)


def _rank_rows(table: ComparisonTable, shown_service: str) -> list[tuple[str, ...]]:
    """Return the table's rows as text (a label, then a value for each run), with the most important first.

    Space is short, so rows that show harm come first, then the main metrics, and among equals those of `shown_service`.
    """
    rows = [row for row in table.rows if row.figure not in OBJECTIVES]  # Objectives would crowd out the tiles.
    # False sorts before True, so each condition is negated.
    rows.sort(key=lambda row: (not row.shows_harm, not row.figure.startswith(MAIN), row.service != shown_service))

    text_rows: list[tuple[str, ...]] = []
    for row in rows:
        values = [cell.text for cell in row.cells]
        text_rows.append((f"{row.service}: {row.title}", *values))
    return text_rows


def _find_divergence(sides: Sequence[Side]) -> Divergence | None:
    """Replay two runs to their first difference, and return it; None if they are identical."""
    one, other = sides
    return divergence(one.recording, other.recording, decimals=3, start=_last_shared_keyframe(one, other))


def _last_shared_keyframe(one: Side, other: Side) -> Keyframe | None:
    """Return the latest keyframe that belongs to the history of both runs, if there is one."""
    if one.keyframes is not other.keyframes:
        return None

    end = min(one.recording.until, other.recording.until)
    for keyframe in reversed(one.keyframes.kept):
        if keyframe.at <= end and all(keyframe.is_part_of(side.recording.interventions) for side in (one, other)):
            return keyframe
    return None


def _live_record(run: Replay, services: Sequence[str]) -> RunRecord:
    """Return the record of `services` that the dashboard's recorder has made during a replay."""
    return record_so_far(run.recorder, [name for name in run.monitor.services if name in services])


def _describe_live_checks(runs: Sequence[Replay]) -> list[str]:
    """Return a sentence for each run that fails a live check, and one that explains how to run all checks."""
    sentences = []
    for letter, run in zip(LETTERS, runs, strict=True):
        if violation := run.verdict.violation:
            sentences.append(f"{letter} fails a check: {violation}")
    sentences.append("Only the live checks have run. Press c for all checks, from time 0.")
    return sentences


def _full_record(side: Side, services: Sequence[str]) -> RunRecord:
    """Replay a run from time 0 with all checks, and return the record of `services`."""
    _, record = unjudged(side.recording)
    return record.of_services(services)


class BothRuns(Sheet):
    """A base screen whose keys move two runs through time together.

    Subclasses draw `glimpses`, the current frame of each run. `first` holds the frames to start with.

    The base class `Sheet` provides `controls`, and calls `draw`, `press` and `keys` (for the footer). Its method
    `work_out(progress_text, work, then)` runs `work` as a job that the user can cancel, passes the result to `then`,
    and repaints. The frames, `at` and `service` change together, and only when such a job has finished.
    """

    def __init__(self, controls: Controls, sides: Sequence[Side], first: list[HistoryFrame]) -> None:
        super().__init__(controls)
        self.sides = sides
        self.stride = STRIDE
        self._set_frames(first)

    def _set_frames(self, glimpses: list[HistoryFrame]) -> None:
        """Show these frames, and take the current instant and service from the first run's."""
        own_key = self.controls.viewpoint.client_panel.own_key
        self.glimpses = [frame.marking(own_key) for frame in glimpses]
        self.at = glimpses[0].picture.run.now
        self.service = glimpses[0].picture.view.service

    def draw_header(self, header: Canvas) -> None:
        """Draw a header with the instant shown here. The usual header would show the dashboard's clock."""
        x = header.text(1, 0, f"{header.look.glyphs.logo} ", header.colors.gold, bold=True)
        header.text(x, 0, "two runs, side by side", header.colors.bright, bold=True)
        header.right(0, f"tiles at {self.instant} ", header.colors.text)

    def _seek(self, at: int, service: str = "") -> None:
        """Replay both runs to the instant `at`, and show `service` (default: the one that is shown now)."""

        def take_frames() -> list[HistoryFrame]:
            return glimpses(self.sides, at, service or self.service)

        self.work_out("simulating both runs", take_frames, self._set_frames)

    @property
    def instant(self) -> str:
        """The time that is shown, in seconds, with enough decimals for one stride to change it."""
        stride_magnitude = len(str(self.stride)) - 1  # The exponent of the stride's leading digit.
        decimals = max(_MIN_DECIMALS, _MICROSECOND_DECIMALS - stride_magnitude)
        return f"{self.at / 1e6:.{decimals}f} s"

    def services(self) -> tuple[str, ...]:
        """Return the services that the key `v` cycles through."""
        return tuple(service.name for service in self.sides[0].recording.spec.services)

    def remarks(self, name: str) -> list[str]:
        """Return a sentence on the commands that the second run, called `name`, did not repeat exactly, if any."""
        branch = self.sides[1].branch
        if not branch or not branch.remarks:
            return []
        deviations = "; ".join(branch.remarks)
        return [f"In {name}, {deviations}."]

    @property
    def other_branch(self) -> Branch | None:
        """The second run's branch; None if it has none, or if the dashboard already shows that branch."""
        branch = self.sides[1].branch
        return None if branch is self.controls.run.branches.current else branch

    def press(self, key: str) -> None:
        """Handle a key: leave, switch branches, change the stride or the service, or move through time."""
        end = self.sides[0].recording.until
        seek_targets = {"left": self.at - self.stride, "right": self.at + self.stride, "home": 0, "end": end}
        if key in ("escape", "q"):
            self.dismiss()
        elif key == "enter" and (branch := self.other_branch):
            self.go_on_in(branch)
        elif key in ("+", "="):
            self.stride = min(self.stride * _STRIDE_FACTOR, _MAX_STRIDE)
        elif key == "-":
            self.stride = max(self.stride // _STRIDE_FACTOR, _MIN_STRIDE)
        elif key == "v":
            self._seek(self.at, self._next_service())
        elif key == "d":
            self.work_out("simulating both runs", self._frames_at_divergence, self._set_frames)
        elif key in seek_targets:
            self._seek(max(0, min(end, seek_targets[key])))

    def _next_service(self) -> str:
        """Return the service after the one that is shown, wrapping around to the first."""
        names = self.services()
        if self.service not in names:
            return names[0]
        return names[(names.index(self.service) + 1) % len(names)]

    def go_on_in(self, branch: Branch) -> None:
        """Close this screen, and move the dashboard to the end of `branch`."""
        self.dismiss()
        self.controls.voice.attempt(lambda: self.controls.travel.go_to_moment(branch.end, branch))

    def parting(self) -> Divergence | None:
        """Replay the runs to the point where they diverge, and return it; None if they are identical.

        This is slow, so `Comparison`, which needs it for drawing, overrides it with a stored result.
        """
        return _find_divergence(self.sides)

    def _frames_at_divergence(self) -> list[HistoryFrame]:
        """Return the frames at the point where the runs diverge, or the current frames if they never do."""
        parting = self.parting()
        return glimpses(self.sides, parting.at, self.service) if parting else self.glimpses


class Comparison(BothRuns):
    """A screen that shows any two runs side by side, above a table of their metrics."""

    def __init__(self, controls: Controls, pair: Pair) -> None:
        super().__init__(controls, pair.sides, pair.glimpses)
        self._pair = pair

    def parting(self) -> Divergence | None:
        """Return the divergence that the `Pair` has already found."""
        return self._pair.parting

    def press(self, key: str) -> None:
        """Handle `c`, which runs all checks from time 0, in addition to the keys of `BothRuns`."""
        if key == "c" and not self._pair.is_checked:
            check_pair = partial(Pair, *self._pair.sides, self.at, self._pair.shown, checks_all=True)
            self.work_out("checking both runs", check_pair, self._set_pair)
        else:
            super().press(key)

    def _set_pair(self, pair: Pair) -> None:
        self._pair = pair

    def draw(self, canvas: Canvas) -> None:
        """Draw the two tiles side by side, and below them a box with the summary, at most half of the canvas high."""
        lines = self._summary_lines(canvas.width - 2 * _BOX_INSET)
        pane_width = canvas.width // 2
        pane_height = max(canvas.height // 2, canvas.height - len(lines) - _BOX_BORDER_ROWS)

        for index, (letter, side, frame) in enumerate(zip(LETTERS, self.sides, self.glimpses, strict=True)):
            # A pane has a title in its first row, the latest event in its last, and the tile in between.
            pane = canvas.part(index * pane_width, 0, pane_width, pane_height)
            pane.fitted(1, 0, f"{letter}: {side.title}", canvas.colors.gold, bold=True)
            frame.draw(pane.part(0, 1, pane_width, pane_height - 2))
            event_row = pane.part(1, pane_height - 1, pane_width - 2, 1)
            event_row.fitted(0, 0, frame.event, canvas.colors.text)

        box = canvas.part(0, pane_height, canvas.width, canvas.height - pane_height)
        draw_box(box, f"both at {self.instant}")
        draw_hint(box, 0, "One seed only; the differences may be chance.")
        for y, line in enumerate(lines[: box.height - _BOX_BORDER_ROWS], start=1):
            box.part(_BOX_INSET, y, box.width - 2 * _BOX_INSET, 1).fitted(0, 0, line, canvas.colors.text)

    def _summary_lines(self, width: int) -> list[str]:
        """Return the text below the tiles: remarks, the results of checks, the metrics, and the divergence."""
        remarks = self.remarks("B")
        parting = self.parting()
        if parting is None:
            return ["The runs are identical.", *remarks]

        lines = [*remarks, *self._pair.live_checks, *self._table_lines(width), *self._pair.same]
        if parting.at:  # Runs of different clusters diverge as they boot, which is not worth reporting.
            lines += [f"The runs diverge at {parting.at / 1e6:.3f} s:", f"  A  {parting.one}", f"  B  {parting.other}"]
        return lines

    def _table_lines(self, width: int) -> list[str]:
        """Format the metrics as a table, with as many on each line as fit into `width` columns."""
        metrics = self._pair.rows
        if not metrics:
            return []

        value_width = 2 + max(max(len(a), len(b)) for _, a, b in metrics)
        metric_width = LABEL + 2 * value_width
        per_line = max(1, min(len(metrics), (width + GAP) // (metric_width + GAP)))

        heading = (f"up to {lasting(self.sides[0].recording.until)}", *LETTERS)
        rows = [heading] * per_line + metrics  # The first line repeats the heading above each column of metrics.
        cells = [f"{clip(label, LABEL):<{LABEL}}{a:>{value_width}}{b:>{value_width}}" for label, a, b in rows]
        gap = " " * GAP
        return [gap.join(cells[start : start + per_line]) for start in range(0, len(cells), per_line)]

    def keys(self) -> dict[str, str]:
        """Return the footer's labels, by key."""
        labels = {"← →": duration(self.stride), "+ -": "Stride", "d": "Divergence", "v": "Service"}
        if self.other_branch:
            labels["enter"] = "Switch to B"
        labels["esc"] = "Out"
        return labels
