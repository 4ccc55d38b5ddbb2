"""The picture of a system that has none of its own: the graph of its servers, and what their views say."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.glyphs import Role
from tui.frame.scene import Scene
from tui.tiles.graph import Graph
from tui.tiles.member import Member, draw_rows, leaders, rows_of, wall_row
from tui.tiles.replicas import draw_list, draw_with_graph

Facts = Sequence[tuple[str, str]]

MOST_ROWS = 6
"""For the facts of one server."""


def draw_facts(canvas: Canvas, scene: Scene, facts: Mapping[str, Facts]) -> None:
    """Draw the servers with their `facts`, which are names and values. The fact `role` becomes a server's caption."""
    leading = scene.lately(canvas, lambda: leaders(canvas, scene.state))
    others = {name: [fact for fact in own if fact[0] != "role"] for name, own in facts.items()}

    def member(name: str) -> Member:
        role = dict(facts.get(name, ())).get("role", "") if canvas.is_up(name) else Role.DOWN.value
        return leading.get(name) or Member(name, role)

    def draw_row(row: Canvas, name: str) -> None:
        Flow(row).facts(others.get(name, ()))

    def draw_panel(panel: Canvas) -> None:
        panel.text(0, 0, "state of each node")
        table = panel.part(0, 1, panel.width, panel.height)
        names = rows_of(scene, table.height)
        if 2 * len(names) > table.height or len(names) < len(scene.moment.servers):
            draw_rows(table, scene, draw_row)
        else:
            _paragraphs(table, names, others)

    graph = Graph(list(map(member, scene.moment.servers)), has_mesh=True)
    servers = len(scene.moment.servers)
    if not draw_with_graph(canvas, scene, graph, draw_panel, servers + 1, 2 * servers + 1):
        draw_list(canvas, scene, graph, "state", draw_row)


def _paragraphs(canvas: Canvas, names: Sequence[str], facts: Mapping[str, Facts]) -> None:
    pitch = min(MOST_ROWS, canvas.height // len(names))
    left = max(map(len, names)) + 3
    for place, name in enumerate(names):
        if name:
            canvas.chip(0, place * pitch, name)
            Flow(canvas.part(left, place * pitch, canvas.width, pitch - (pitch > 3))).facts(facts.get(name, ()))
        else:
            wall_row(canvas, place * pitch)
