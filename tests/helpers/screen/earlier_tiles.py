"""Draws hash rings as a plug-in for release 1.1.0 does. Run with that release, it prints `earlier_bands.txt`."""

from helpers.screen.boards import LOOK
from tui.drawing.canvas import Canvas
from tui.tiles.band import THICK, THIN, USUAL, Arc, Oval, cells_of, draw_band, painted

ARCS = [Arc(0.3, "n1", USUAL), Arc(0.6, "n2", stroke=THICK), Arc(end=1.0, owner="n3", stroke=THIN)]


def band(oval, marks):
    canvas = Canvas.blank(oval.width, oval.height, LOOK, {})
    draw_band(canvas, oval, ARCS, marks, ())
    owners = "".join(arc.owner[1] for _, arc in painted(oval, ARCS))
    rows = map(str.rstrip, canvas.page.plain().splitlines())
    return "\n".join((*rows, owners, f"{len(cells_of(oval))} cells", ""))


def bands():
    return band(Oval.within(30, 10, margin=4), {}) + band(Oval(20, 8, 7.0, 6.0), {"n1": "1", "n2": "2"})


if __name__ == "__main__":
    print(bands(), end="")
