"""A tile that was written for release 0.7.0 can still draw its broken links."""

from helpers.screen.boards import LOOK, alone

from tui.dashboard.board import Board
from tui.drawing.canvas import Canvas
from tui.tiles.graph import draw_faults


def test_draw_faults_marks_a_cut_link_between_its_ends():
    with alone("raft") as board:
        board.do("cut n1 -- n2")
        picture = Board().take(board.run, board.view)
        canvas = Canvas.blank(40, 10, LOOK, picture.machines)
        cells = draw_faults(canvas, picture.scene("raft"), {"n1": (2, 5), "n2": (38, 5)}, has_words=True)
    assert cells
    assert all(2 < x < 38 and y == 5 for x, y in cells)
