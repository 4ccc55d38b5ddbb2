"""The dashboard as text, without an application."""

from __future__ import annotations

from contextlib import closing

import pytest
from textual.geometry import Size

from helpers.screen.hunting import spec_of
from helpers.screen.started import at_work, only_forwards, showing, unsaved
from playground.config.default_cluster import showcase
from playground.model.spec import Spec
from tui.dashboard.board import Board, paint_part
from tui.dashboard.layout import PANE, tile_id
from tui.dashboard.picture import Viewpoint
from tui.dashboard.regions import paint_board
from tui.dashboard.telling import choose_telling, open_tab
from tui.drawing.canvas import Canvas
from tui.drawing.style import Look
from tui.live.live import LiveRun

LOOK = Look()
ALL_READY = 490_000
"""When the default cluster is ready (us). A part of it is ready sooner, and would meet faults at other times."""


class Watched:
    """A run with its dashboard. Close it."""

    def __init__(self, spec: Spec | None = None, run: LiveRun | None = None, may_go_back: bool = False) -> None:
        self.run = run or at_work(spec or showcase())
        if not may_go_back:
            only_forwards(self.run)
        services = tuple(each.name for each in self.run.session.spec.services)
        self.view = Viewpoint(services[:3], self.run.session.spec.nodes[0], services[0])
        self._board = Board()

    def do(self, *commands: str, then: int = 0) -> None:
        """Give the commands, and let `then` microseconds pass."""
        for command in commands:
            self.run.do(command)
        self.run.run_to(self.run.now + then)

    def canvas(self, name: str, size: tuple[int, int] = (40, 20), look: Look = LOOK) -> Canvas:
        """A part of the dashboard, or the tile of a service."""
        if name in self.run.log.displays and name not in self.view.tiles:
            self.view.tiles = (*self.view.tiles, name)
        part = tile_id(self.view.tiles.index(name)) if name in self.view.tiles else name
        return paint_part(part, self._board.take(self.run, self.view), Size(*size), look)

    def text(self, name: str, size: tuple[int, int] = (40, 20), look: Look = LOOK) -> str:
        """As `canvas`, with the words alone."""
        return self.canvas(name, size, look).page.plain()

    def whole(self, size: tuple[int, int], look: Look = LOOK) -> str:
        """All parts."""
        return paint_board(self._board.take(self.run, self.view), Size(*size), look).plain()

    def frame(self, size: tuple[int, int], seconds: float = 0.03) -> str:
        """As `whole`, in a running picture: tiles may then use what they took a moment ago."""
        return paint_board(self._board.take(self.run, self.view, seconds), Size(*size), LOOK).plain()

    def tab(self, tab: str, size: tuple[int, int]) -> str:
        """The pane below the tiles, with this tab open."""
        choose_telling(self.view, self.run, *size)
        open_tab(self.view, tab)
        choose_telling(self.view, self.run, *size)
        assert self.view.telling == tab
        return self.text(PANE, size)

    def close(self) -> None:
        self.run.close()


def alone(kind: str, **settings: object) -> closing[Watched]:
    """One service of the first screen, for a `with` statement. A second of all five costs five to ten times as much."""
    return closing(Watched(spec_of(kind, tuple(settings.items()))))


def watching(*services: str, seed: int = 1) -> Watched:
    """The dashboard of `showing(*services)`, for a test that does not save the run."""
    run = unsaved(at_work(showing(*services), seed))
    run.run_to(max(run.now, ALL_READY))
    return Watched(run=run)


def only(kind: str) -> pytest.MarkDecorator:
    """Gives a test's fixture `board` this service alone. The fixture must ask `cluster_for`."""
    return pytest.mark.parametrize("board", [kind], indirect=True)


def cluster_for(request: pytest.FixtureRequest) -> Spec:
    """The first screen's cluster, or the part of it that `only` names."""
    return spec_of(request.param, ()) if hasattr(request, "param") else showcase()
