"""The lecture screen under Textual's pilot, with time that passes only when a test lets it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from math import inf

from helpers.screen.piloting import shown, without_frames
from helpers.screen.started import at_work
from playground.config.default_cluster import lecture_cluster
from playground.scripts.files import Scenario, edited
from tui.app import STEADY, PlaygroundApp
from tui.dashboard.board import Board
from tui.dashboard.lecture import caption_of
from tui.live.pace import AUTOMATIC
from tui.screens.main import MainScreen

FRAME = 0.1
"""The real seconds that one frame stands for."""


def lecture_app(service: str, settings: Sequence[str] = (), seed: int = 1) -> PlaygroundApp:
    """Return the app as `playground play SERVICE --present` opens it."""
    spec = edited(Scenario.of_spec(lecture_cluster()), settings).spec
    main = MainScreen(at_work(spec, seed, AUTOMATIC), STEADY)
    main.start_lecture(service)
    main.run.max_blocking_time = inf
    return without_frames(PlaygroundApp(main))


def frames_to_stop(app: PlaygroundApp, most: int = 400) -> Iterator[None]:
    """Run until time stops, and yield after each frame."""
    run = app.main.run
    app.main.paint()
    for _ in range(most):
        if run.is_time_stopped:
            return
        run.advance(FRAME)
        run.work(5.0)
        yield
    raise AssertionError("Time has not stopped.")


def tile_and_caption(app: PlaygroundApp) -> tuple[str, str]:
    """Return the text of the tile, and the caption below it in one line."""
    caption = caption_of(Board().take(app.main.run, app.main.view.viewpoint))
    rows = shown(app).splitlines()
    assert caption in " ".join(" ".join(rows).split()), "The whole caption is on the screen."
    return "\n".join(row for row in rows if row.startswith("│")), caption


def unseen_names(tile: str, caption: str, words: Sequence[str] = ()) -> set[str]:
    """Return the nodes, consumers, partitions, counts and `words` that the caption names and the tile does not show."""
    pattern = re.compile(
        "|".join((r"\b[ncp]\d+\b", r"\b\d+ of \d+\b(?! partitions)", *(rf"\b{word}\b" for word in words)))
    )
    return set(pattern.findall(caption)) - set(pattern.findall(tile))
