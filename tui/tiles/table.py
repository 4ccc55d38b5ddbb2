"""The tile of a system that has none of its own: the graph of its servers above what their views say."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.frame.scene import Scene
from tui.tiles.member import Member
from tui.tiles.replicas import draw_replicas, leader

Facts = Sequence[tuple[str, str]]


def draw_facts(canvas: Canvas, scene: Scene, facts: Mapping[str, Facts]) -> None:
    """Draw the servers with their `facts`, which are names and values. The fact `role` becomes a server's caption."""

    def member(name: str) -> Member:
        role = dict(facts.get(name, ())).get("role", "") if canvas.is_up(name) else Role.DOWN.value
        return leader(canvas, name, True) if role == Role.LEADER.value else Member(name, role)

    def draw_row(row: Canvas, name: str) -> None:
        x = 0
        for label, value in facts.get(name, ()):
            if label != "role" and (not x or x + len(label) + len(value) < row.width):
                x = row.fitted(row.text(x, 0, f"{label} "), 0, value, row.colors.text) + 2

    draw_replicas(canvas, scene, list(map(member, scene.moment.servers)), (), draw_row, "state: of each node")
