"""The space-time diagram blames no bystander for a lost message."""

import pytest
from helpers.screen.boards import LOOK

from playground.cluster.recording import Intervention, Recording
from playground.debugger.why.diagram import Diagram
from playground.debugger.why.graph import Graph
from playground.model.spec import Spec
from tui.dashboard.space_time import Plot, draw_diagram
from tui.drawing.canvas import Canvas


@pytest.mark.parametrize("height", [11, 12, 13, 14, 20])
def test_the_sign_is_on_no_line_but_the_targets(height):
    graph = Graph.of(Recording(Spec(), 1, (Intervention(400_000, "kill n1"),), 600_000))
    canvas = Canvas.blank(100, height, LOOK, {})
    draw_diagram(canvas, Plot(Diagram(graph, 450_000, 600_000), (100, height)))
    rows = canvas.page.plain().splitlines()[:-1]
    assert {row[2:4] for row in rows if LOOK.glyphs.lost in row} in ({"n1"}, {"  "})
