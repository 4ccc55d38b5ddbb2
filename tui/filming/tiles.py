"""Pictures of the tiles and of the strip of machines, taken while a recording is replayed for a page.

Pictures are as dense as the automatic pace would show them during an episode, and sparse in calm. Each is stored as the
rows that have changed. cells.js draws their cells, and knows no system.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from rich.style import Style

from nodes.observation import Observer, Watch
from playground.cluster import Recording
from playground.debugger import Replicas
from playground.health import Detail
from playground.live_report import Conclusion
from playground.record import RunRecord
from tui.dashboard import layout
from tui.dashboard.board import Board, paint_part
from tui.dashboard.narrative import lines_of
from tui.dashboard.picture import Picture, Viewpoint
from tui.drawing.paper import Paper
from tui.drawing.style import Look
from tui.drawing.theme import DARK, LIGHT
from tui.filming.cells import CellTable
from tui.filming.impact import impact_table
from tui.filming.replay import Replay
from tui.live.finale import Finale

FRAME = 0.125
"""Seconds between two pictures of an episode, when the page plays."""
CALM_FRAME = 0.25
LONGEST_HOLD = 1.0

CALM_PICTURES = 60
"""Calm has so many pictures in the time of the whole run."""
SHORTEST_CALM = 50_000
"""The least time between two pictures of calm (us)."""

BYTES_PER_TILE = 1_500
"""What the changed rows of one picture may take on average, before compression."""

AT_ONCE = 0.5
"""The share of the allowance that the first episode may use. The rest comes with time, so late ones get some too."""

STRIPS = (100, 4), (56, 4)
"""The strip of machines, for a wide page and for a phone."""

ONE_KEY = 64, 21
"""The tile with a lesson's picture of one key, whose servers stand side by side."""

IN_DARK = Look(DARK)
IN_LIGHT = Look(LIGHT)


class _Reel:
    """The pictures of one part: their instants, and for each the rows that differ from the one before."""

    def __init__(self, part: str, size: tuple[int, int], service: str = "") -> None:
        self.part = part
        self.size = size
        self.service = service
        self.painted_at = -1
        self.page: Paper | None = None
        self.pictures: list[tuple[int, str, list[tuple[int, int]]]] = []


class TileCamera:
    """Move `session` on only through `run_until`. About `most` tiles are painted from `since` on, never many more."""

    def __init__(
        self,
        recording: Recording,
        since: int,
        most: int,
        observers: Iterable[Observer | Watch],
        hidden: frozenset[Detail] = frozenset(),
        replicas: Replicas | None = None,
        result: RunRecord | None = None,
        services: tuple[str, ...] = (),
    ) -> None:
        """Paint a tile for each of the `services`, or else for all.

        With the `result` of the run, the tiles show lost writes and stale reads, and there is an impact table.
        """
        self._run = Replay(recording.spec, recording.seed, observers)
        services = services or self._run.watched
        self._run.watched = services
        self._result = result
        if result is None:
            self._run.stop_checking()
        self.session = self._run.session
        self._since = since
        self._span = max(1, recording.until - since)
        self._most = most
        self._view = Viewpoint(services, hidden=hidden, replicas=replicas)
        self._board = Board()
        size = (48, 21) if len(services) < 3 else (40, 21)
        if replicas is not None:
            size = ONE_KEY
        self._tiles = [_Reel(layout.tile_id(place), size, name) for place, name in enumerate(services)]
        self._strips = [_Reel(layout.MACHINES, size) for size in STRIPS]
        self._calm = max(SHORTEST_CALM, self._span // CALM_PICTURES, 4 * self._span * len(services) // most)
        self._light_styles: dict[Style, Style] = {}
        self._cells = CellTable(self._light_styles.__getitem__)
        self._beats: list[tuple[int, float]] = []
        """The instants of the pictures, each with the seconds until the next one."""
        self._painted = 0
        self._due = since
        self._glance = since
        self._known: object = None

    def run_until(self, until: int) -> None:
        """Run to an instant. Its own picture waits for the next call, because commands may still come."""
        world = self.session.world
        while world.now < until:
            if world.now >= self._since:
                self._look()
            self.session.run_until(min(until, self._due))
        self.session.run_until(until)  # Something may be due at the present instant.

    def _look(self) -> None:
        run = self._run
        now = self._run.now
        news = run.monitor.told, len(self.session.interventions), run.log.marks[-1] if run.log.marks else None
        is_news = news != self._known
        is_due = now >= self._due
        if not (is_news or is_due or now >= self._glance):
            return
        self._glance = now + run.stride
        spent = max(self._painted, self._cells.size / BYTES_PER_TILE) / self._most
        if spent > AT_ONCE + (1 - AT_ONCE) * (now - self._since) / self._span:
            self._due = now + self._calm
        elif is_news or is_due or run.is_overtaken():
            self._known = news
            self._take(is_news)
            self._plan()

    def _plan(self) -> None:
        """Choose the instant of the next picture."""
        run = self._run
        seconds = FRAME
        while not (speed := run.tempo(FRAME).speed):
            seconds += FRAME
        is_lively = any(run.monitor.services[service].latest.episode for service in run.watched)
        self._due = run.now + (max(1, round(FRAME * speed * 1e6)) if is_lively else self._calm)
        self._beats.append((run.now, min(LONGEST_HOLD, max(seconds, FRAME if is_lively else CALM_FRAME))))

    def _take(self, everything: bool) -> None:
        """Tiles without an episode keep the pace of calm, unless there is news."""
        run = self._run
        picture = self._board.take(run, self._view, self._beats[-1][1] if self._beats else None)
        for reel in (*self._tiles, *self._strips):
            is_lively = bool(reel.service and run.monitor.services[reel.service].latest.episode)
            if everything or is_lively or run.now - reel.painted_at >= self._calm:
                self._paint(reel, picture)

    def _paint(self, reel: _Reel, picture: Picture) -> None:
        before = reel.page
        page = paint_part(reel.part, picture, reel.size, IN_DARK).page
        reel.page = page
        reel.painted_at = self._run.now
        self._painted += bool(reel.service)
        changed = [
            y for y, row in enumerate(page.rows()) if before is None or row != (before.chars[y], before.styles[y])
        ]
        if not changed:
            return
        styles = {id(style): style for y in changed for style in page.styles[y]}  # Hashing each cell's is slow.
        if any(style not in self._light_styles for style in styles.values()):
            self._learn_light_styles(reel, page)
        words = self._run.monitor.status(reel.service).sentence if reel.service else ""
        rows = [(y, self._cells.number_of((page.chars[y], page.styles[y]))) for y in changed]
        reel.pictures.append((self._run.now, words, rows))

    def _learn_light_styles(self, reel: _Reel, page: Paper) -> None:
        """Paint the same picture in light colours. That is only needed when a new style appears."""
        light = paint_part(reel.part, self._board.take(self._run, self._view, 0.0), reel.size, IN_LIGHT).page
        for row, others in zip(page.styles, light.styles, strict=True):
            for style, other in zip(row, others, strict=True):
                self._light_styles.setdefault(style, other)

    def packed(self) -> dict[str, Any]:
        """The pictures as JSON, with one of the present instant as the last."""
        run = self._run
        impact = None
        if self._result is not None:
            self._conclude(self._result)
            impact = impact_table(Board().take(run, self._view))
        self._take(everything=True)
        lines = list(lines_of(run, run.watched))[::-1]

        tiles = [self._packed(tile) for tile in self._tiles]
        strips = [self._packed(strip) for strip in self._strips]
        story = [(line.at, self._called(line.service), line.health.value, line.text) for line in lines]
        return {
            "tiles": tiles,
            "strips": strips,
            "beats": [*self._beats, (run.now, FRAME)],
            "story": story,
            "impact": impact,
            **self._cells.packed(),
        }

    def _conclude(self, result: RunRecord) -> None:
        """Stop at the end as the dashboard does, so that the last picture has what only the final checks have found."""
        run = self._run
        run.finale = Finale(at=run.now, branch=run.branches.current, conclusion=Conclusion.without_text(result))
        run.paused = True

    def _packed(self, reel: _Reel) -> dict[str, Any]:
        return {"name": self._called(reel.service), "size": reel.size, "pictures": reel.pictures}

    def _called(self, service: str) -> str:
        return service and self._run.monitor.title(service).removeprefix("the ")
