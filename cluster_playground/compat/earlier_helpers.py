"""Functions of release 0.7.0 whose work is now done in another form. `moved` points here."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, NamedTuple

from cluster_playground.compat.retired import TOUR_COMMANDS
from playground.extras.labs import hints
from playground.status.values import Health, Status
from tui.dashboard.picture import health_color
from tui.tiles.broken_links import BrokenLinks

if TYPE_CHECKING:
    from playground.search.own_nodes import Counterexample
    from playground.session.plugin.followed import Followed
    from tui.drawing.canvas import Canvas
    from tui.drawing.dots import Point
    from tui.frame.scene import Scene

HEALTH_SIGNS = {Health.OK: "✓", Health.DEGRADED: "!", Health.DOWN: "✕"}


class SeenStep(NamedTuple):
    """What was drawn of a walk when it stopped at the instant `at`."""

    at: int
    followed: Followed


def draw_faults(canvas: Canvas, scene: Scene, points: Mapping[str, Point], has_words: bool) -> set[tuple[int, int]]:
    """Draw the broken links between the machines at `points`. Returns the cells that a message must not overwrite."""
    links = BrokenLinks(scene, points)
    written: set[tuple[int, int]] = set()
    links.draw_lines(canvas)
    links.draw_signs(canvas, written, has_words)
    return written


def is_planned(status: Status) -> bool:
    """Whether the service only shares its data or its work out anew."""
    return status.episode in ("rebalance", "reassignment") and status.health is not Health.DOWN


def badge(canvas: Canvas, status: Status) -> tuple[str, str]:
    """The sign and the colour of a service's health."""
    if status.is_starting or is_planned(status):
        return "…", canvas.colors.sky
    return HEALTH_SIGNS[status.health], health_color(canvas, status.health)


def action_of(command: str) -> str:
    """The action of the tour that a recorded command carries out; empty for none."""
    return next((action for words, action in TOUR_COMMANDS.items() if command.split(": ")[-1].startswith(words)), "")


def search_hint(failure: Counterexample, own: str) -> str:
    """What the faults in the trace point to, and then the lab's `own` hint."""
    return hints.search_hint(failure.told, {}, own)
