"""Two histories side by side, at the same instant, with where they part and what came of each."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from playground.debug.reports.comparison_rows import MAIN
from playground.debug.reports.comparison_table import ComparisonTable
from playground.debug.travel.branches import Branch
from playground.debug.travel.comparison import Divergence, divergence
from playground.debug.travel.differences import OBJECTIVES, Column, RunFigures, measured
from playground.debug.travel.keyframes import Keyframes
from playground.io.amounts import duration
from playground.io.job import measure_progress
from playground.runs.reports.so_far import overview_so_far
from playground.session.events.sentences import sentence
from playground.session.recording import Recording
from playground.session.session import play_again
from playground.session.variation import in_words
from playground.status.words import lasting
from tui.control.controls import Controls
from tui.dashboard.board import Board
from tui.dashboard.picture import Picture, Viewpoint, draw_box, draw_hint
from tui.dashboard.tile import draw_tile
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.filming.replay import Replay
from tui.live.what_if import concerned
from tui.screens.sheet import Sheet

LETTERS = "AB"
LABEL = 25
"""Columns for the name of a figure."""
GAP = 3
"""Columns between two figures."""
STRIDE = 50_000
"""How far an arrow key moves both runs at first (us)."""


class HistoryFrame(NamedTuple):
    """One of the histories at one instant, with its latest event."""

    picture: Picture
    event: str

    def draw(self, canvas: Canvas) -> None:
        """Draw the service's tile."""
        canvas.machines = self.picture.machines
        draw_tile(canvas, self.picture, self.picture.view.service)


class Side(NamedTuple):
    """One of the histories, which can be shown at any instant. A saved run has no `branch`."""

    name: str
    recording: Recording
    keyframes: Keyframes
    branch: Branch | None = None
    delay: int = 0
    """It is shown so much later than the other, because its fault came later (us)."""

    @property
    def title(self) -> str:
        """Its name, with the settings in which it differs from its parent."""
        first = self.branch.first if self.branch else None
        return f"{self.name}, with {in_words([first.text])}" if first and first.at == 0 else self.name

    @property
    def is_long(self) -> bool:
        """Whether a keyframe saves much of the way to its end."""
        start = self.keyframes.before(self.recording.until, self.recording.interventions)
        return start is not None and not start.is_early

    def at_end(self) -> Replay:
        """A run that the screen's meters and live checks have followed to its end."""
        run = self.before(self.recording.until)
        play_again(run.session, self.recording)
        return run

    def before(self, at: int) -> Replay:
        """A run at the last keyframe before this instant (us). It is a new one, so it moves no earlier glimpse on."""
        recording = self.recording
        start = self.keyframes.before(max(0, at + self.delay), recording.interventions)
        return Replay(recording.spec, recording.seed, start=start)

    def glimpse(self, at: int, service: str, run: Replay | None = None) -> HistoryFrame:
        """Play to this instant (us), in the `run` from `before` if the caller has it."""
        recording = self.recording
        run = run or self.before(at)
        service = service if service in run.log.services else recording.spec.services[0].name
        run.stop_checking(but=service)
        play_again(run.session, recording, max(0, at + self.delay))
        last = next((line for line in reversed(run.log.lines) if line.service in ("", service)), None)
        # It is one of two tiles, so on a small screen it is as calm as those of the dashboard.
        picture = Board().take(run, Viewpoint((service, service), service=service))
        return HistoryFrame(picture, f"{last.at / 1e6:.3f} {sentence(last)}" if last else "")


def glimpses(sides: Sequence[Side], at: int, service: str) -> list[HistoryFrame]:
    """Both histories at this instant (us)."""
    runs = [side.before(at) for side in sides]
    began = sum(run.now for run in runs)
    whole = sum(at + side.delay for side in sides) - began
    measure_progress(lambda: (sum(run.now for run in runs) - began) / max(1, whole))
    return [side.glimpse(at, service, run) for side, run in zip(sides, runs, strict=True)]


class Pair:
    """Plays two recordings with the same end, and looks at both at the instant `at` (us).

    `shown` are the services that have a tile, the selected one first. The checks of a report need a run from time 0,
    so long runs get only the live checks of the screen, unless `checks_all`.
    """

    def __init__(self, one: Side, other: Side, at: int, shown: Sequence[str], checks_all: bool = False) -> None:
        self.sides = one, other
        self.shown = shown
        self.parting = _parting(self.sides)
        services = concerned(one.recording.spec, other.recording.spec, shown)
        service = services[0]
        self.is_checked = checks_all or not (one.is_long or other.is_long)
        ends = [] if self.is_checked else [side.at_end() for side in self.sides]
        self.live_checks = _live_checks(ends) if ends else []
        figures = [_live_figures(run, services) for run in ends] or [_figures(side, services) for side in self.sides]
        columns = [Column(letter, [own]) for letter, own in zip(LETTERS, figures, strict=True)]
        # Room is short, so harm comes first, then the main figures, and of those the service whose tiles are shown.
        table = ComparisonTable(columns)
        self.same = table.same_in_all()
        rows = sorted(
            (row for row in table.rows if row.figure not in OBJECTIVES),  # They would crowd out the tiles.
            key=lambda row: (not row.shows_harm, not row.figure.startswith(MAIN), row.service != service),
        )
        self.rows = [(f"{row.service}: {row.label}", *(cell.text for cell in row.cells)) for row in rows]
        if ends and at == one.recording.until:
            self.glimpses = [side.glimpse(at, service, run) for side, run in zip(self.sides, ends, strict=True)]
        else:
            self.glimpses = glimpses(self.sides, at, service)


def _parting(sides: Sequence[Side]) -> Divergence | None:
    one, other = (side.recording for side in sides)
    kept = sides[0].keyframes.kept if sides[0].keyframes is sides[1].keyframes else []
    earlier = (keyframe for keyframe in reversed(kept) if keyframe.at <= min(one.until, other.until))
    shared = (
        keyframe
        for keyframe in earlier
        if keyframe.is_part_of(one.interventions) and keyframe.is_part_of(other.interventions)
    )
    return divergence(one, other, decimals=3, start=next(shared, None))


def _live_figures(run: Replay, services: Sequence[str]) -> RunFigures:
    overview = overview_so_far(run.session, run.monitor, [name for name in run.monitor.services if name in services])
    return RunFigures(overview.figures, starting=tuple(filter(overview.is_down_at_start, overview.figures)))


def _live_checks(runs: Sequence[Replay]) -> list[str]:
    """Sentences on what they have found in the two runs."""
    violations = zip(LETTERS, (run.verdict.violation for run in runs), strict=True)
    found = [f"{letter} fails a check: {violation}" for letter, violation in violations if violation]
    return [*found, "Only the live checks have run. Press c for all checks, from time 0."]


def _figures(side: Side, services: Sequence[str]) -> RunFigures:
    figures = measured(side.recording)
    return figures._replace(services={name: own for name, own in figures.services.items() if name in services})


class BothRuns(Sheet):
    """Keys move two histories through time. Subclasses draw their `glimpses`."""

    def __init__(self, controls: Controls, sides: Sequence[Side], first: list[HistoryFrame]) -> None:
        super().__init__(controls)
        self.sides = sides
        self.stride = STRIDE
        self._show(first)

    def _show(self, glimpses: list[HistoryFrame]) -> None:
        self.glimpses = glimpses
        self.at = glimpses[0].picture.run.now
        self.service = glimpses[0].picture.view.service

    def draw_header(self, header: Canvas) -> None:
        """The dashboard's clock would be that of another moment."""
        x = header.text(1, 0, f"{header.look.glyphs.logo} ", header.colors.gold, bold=True)
        header.text(x, 0, "two runs, side by side", header.colors.bright, bold=True)
        header.right(0, f"tiles at {self.instant} ", header.colors.text)

    def _go(self, at: int, service: str = "") -> None:
        self.work_out("simulating both runs", lambda: glimpses(self.sides, at, service or self.service), self._show)

    @property
    def instant(self) -> str:
        """The time that is shown, with just the digits that a stride changes."""
        decimals = max(2, 7 - len(str(self.stride)))
        return f"{self.at / 1e6:.{decimals}f} s"

    def services(self) -> tuple[str, ...]:
        """The services that the key `v` shows in turn."""
        return tuple(service.name for service in self.sides[0].recording.spec.services)

    def remarks(self, name: str) -> list[str]:
        """A sentence on the commands that the second run, which has this `name`, did not repeat to the letter."""
        branch = self.sides[1].branch
        return [f"In {name}, {'; '.join(branch.remarks)}."] if branch and branch.remarks else []

    @property
    def other_branch(self) -> Branch | None:
        """The second run's, unless it is the branch on the dashboard."""
        branch = self.sides[1].branch
        return None if branch is self.controls.run.branches.current else branch

    def press(self, key: str) -> None:
        end = self.sides[0].recording.until
        places = {"left": self.at - self.stride, "right": self.at + self.stride, "home": 0, "end": end}
        if key in ("escape", "q"):
            self.dismiss()
        elif key == "enter" and (branch := self.other_branch):
            self.go_on_in(branch)
        elif key in ("+", "=", "-"):
            self.stride = min(self.stride * 10, 50_000_000) if key != "-" else max(self.stride // 10, 50)
        elif key == "v":
            names = self.services()
            following = dict(zip(names, (*names[1:], names[0]), strict=True))
            self._go(self.at, following.get(self.service, names[0]))
        elif key == "d":
            self.work_out("simulating both runs", self._at_parting, self._show)
        elif key in places:
            self._go(max(0, min(end, places[key])))

    def go_on_in(self, branch: Branch) -> None:
        """Leave for the end of this branch."""
        self.dismiss()
        self.controls.voice.attempt(lambda: self.controls.travel.go_to_moment(branch.end, branch))

    def parting(self) -> Divergence | None:
        """Where the runs diverge. This plays them up to there."""
        return _parting(self.sides)

    def _at_parting(self) -> list[HistoryFrame]:
        parting = self.parting()
        return glimpses(self.sides, parting.at, self.service) if parting else self.glimpses


class Comparison(BothRuns):
    """Any two histories, over a table of their figures."""

    def __init__(self, controls: Controls, pair: Pair) -> None:
        super().__init__(controls, pair.sides, pair.glimpses)
        self._pair = pair

    def parting(self) -> Divergence | None:
        return self._pair.parting

    def press(self, key: str) -> None:
        if key == "c" and not self._pair.is_checked:
            checked = partial(Pair, *self._pair.sides, self.at, self._pair.shown, checks_all=True)
            self.work_out("checking both runs", checked, self._show_pair)
        else:
            super().press(key)

    def _show_pair(self, pair: Pair) -> None:
        self._pair = pair

    def draw(self, canvas: Canvas) -> None:
        lines = self._lines(canvas.width - 4)
        half = canvas.width // 2
        top = max(canvas.height // 2, canvas.height - len(lines) - 2)
        for place, (letter, side, glimpse) in enumerate(zip(LETTERS, self.sides, self.glimpses, strict=True)):
            own = canvas.part(place * half, 0, half, top)
            own.fitted(1, 0, f"{letter}: {side.title}", canvas.colors.gold, bold=True)
            glimpse.draw(own.part(0, 1, half, top - 2))
            own.part(1, top - 1, half - 2, 1).fitted(0, 0, glimpse.event, canvas.colors.text)
        box = canvas.part(0, top, canvas.width, canvas.height - top)
        draw_box(box, f"both at {self.instant}")
        draw_hint(box, 0, "One seed only; the differences may be chance.")
        for y, line in enumerate(lines[: box.height - 2], 1):
            box.part(2, y, box.width - 4, 1).fitted(0, 0, line, canvas.colors.text)

    def _lines(self, width: int) -> list[str]:
        remarks = self.remarks("B")
        if (found := self.parting()) is None:
            return ["The runs are identical.", *remarks]
        # Runs of different clusters diverge as they boot, which tells nothing.
        parting = f"The runs diverge at {found.at / 1e6:.3f} s:", f"  A  {found.one}", f"  B  {found.other}"
        remarks += self._pair.live_checks
        return [*remarks, *self._table(width), *self._pair.same, *(parting if found.at else ())]

    def _table(self, width: int) -> list[str]:
        """As many figures side by side as fit."""
        if not (figures := self._pair.rows):
            return []
        value = max(len(text) for _, *texts in figures for text in texts) + 2
        abreast = max(1, min(len(figures), (width + GAP) // (LABEL + 2 * value + GAP)))
        heading = (f"up to {lasting(self.sides[0].recording.until)}", *LETTERS)
        rows = [heading] * abreast + figures
        cells = [f"{clip(name, LABEL):<{LABEL}}{a:>{value}}{b:>{value}}" for name, a, b in rows]
        return [(" " * GAP).join(cells[first : first + abreast]) for first in range(0, len(cells), abreast)]

    def keys(self) -> dict[str, str]:
        moves = {"← →": duration(self.stride), "+ -": "Stride", "d": "Divergence", "v": "Service"}
        return moves | ({"enter": "Switch to B"} if self.other_branch else {}) | {"esc": "Out"}
