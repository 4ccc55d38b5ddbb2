"""The tile of a primary and its backups: who believes to be the primary, and the data that each server holds."""

from __future__ import annotations

from algorithms.primary_backup.view import PrimaryBackupView
from playground.session.spec import ServiceSpec
from tui.drawing.canvas import Canvas
from tui.frame.moment import Moment
from tui.frame.scene import Scene
from tui.tiles.graph import Spoke
from tui.tiles.member import Member
from tui.tiles.replicas import draw_replicas, leader

MOST_PAIRS = 12


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one service. With two primaries, the values on which the servers disagree are marked."""
    views = scene.recent(_views)
    primaries = [view for view in views.values() if view.role == "primary"]
    stores = {name: {pair.key: str(pair.value) for pair in view.store.pairs} for name, view in views.items()}
    is_split = len(primaries) > 1

    def member(name: str) -> Member:
        if name not in views:
            return Member(name, "down")
        if views[name].role == "primary":
            return leader(canvas, name, True, "primary")._replace(ill=is_split)
        return Member(name, "backup")

    def draw_store(row: Canvas, name: str) -> None:
        x = 0
        for key, value in list(stores.get(name, {}).items())[:MOST_PAIRS]:
            differs = is_split and any(stores[each.name].get(key) != value for each in primaries)
            if differs:
                row.explain("≠", row.colors.vermilion, "a key on which two primaries disagree")
            color = row.colors.vermilion if differs else row.colors.text
            x = row.text(x, 0, f"{key}{'≠' if differs else '='}{value} ", color)

    leading = {each.name for each in primaries}
    spokes = [Spoke(name, view.primary) for name, view in views.items() if view.primary in leading]
    draw_replicas(canvas, scene, list(map(member, scene.moment.servers)), spokes, draw_store, "data: on each server")


def _views(moment: Moment, spec: ServiceSpec) -> dict[str, PrimaryBackupView]:
    return {name: view for name, view in moment.views(spec.name).items() if isinstance(view, PrimaryBackupView)}
