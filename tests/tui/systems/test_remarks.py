"""A remark beside a server keeps its meaning in a narrow row."""

import pytest
from helpers.screen.boards import Watched

from tui.drawing.canvas import Canvas
from tui.tiles.member import Member, draw_state


@pytest.mark.parametrize(
    ("remark", "shown"), [("not on disk", "unsaved"), ("x=5 on disk", "on disk"), ("2 of 5 confirmed", "2/5")]
)
def test_a_short_remark_keeps_its_negation_and_its_count(remark, shown):
    watched = Watched()
    tile = watched.canvas("raft")
    watched.close()
    row = Canvas.blank(11, 1, tile.look, tile.machines)
    draw_state(row, Member("n1", remark=remark))
    assert row.page.plain().strip() == shown
