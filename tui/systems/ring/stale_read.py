"""One stale read in the ring's picture: who read which key, what it got, and what had been written."""

from __future__ import annotations

from rich.cells import cell_len

from playground.checks.harm import StaleRead
from playground.io.escaping import visible
from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.systems.ring.middle import Wordings
from tui.systems.ring.spread import Spread


def stale_read_of(scene: Scene, spread: Spread) -> StaleRead | None:
    """The read to show. A walk and moving keys need the room more."""
    if scene.followed is not None or spread.is_moving or not scene.shows("status"):
        return None
    return scene.stale_read


def stale_wordings(read: StaleRead) -> Wordings:
    """For the middle of the ring."""
    who = f"{read.client} read {visible(read.key)}"
    got = visible(read.answer)
    instead = visible(read.instead)
    missed = "it was deleted" if read.written is None else f"{visible(read.written)} was written"
    return (
        (f"stale read at {read.at / 1e6:.1f} s:", who, f"and got {got},", f"after {missed}"),
        ("a stale read:", who, f"and got {got},", instead),
        (who, f"and got {got},", instead),
        (f"{who},", f"got {got}, {instead}"),
        (f"{who}:", f"{got}, {instead}"),
    )


def draw_stale_row(row: Canvas, read: StaleRead) -> bool:
    """For a ring whose middle is too small. Returns whether the read fits into the row."""
    found = f"{read.key}={'|'.join(read.got)}, {read.instead}"
    brief = (f"{read.client} read {found}", f"{read.client}: {found}") if read.got else ()
    wordings = (
        f"{read.client} read {read.key} and got {read.answer}, {read.instead}",
        *brief,
        f"{read.client} missed {read.key}{'' if read.written is None else f'={read.written}'}",
    )
    for text in map(visible, wordings):
        if cell_len(text) <= row.width:
            row.centred(row.width // 2, 0, text, row.colors.gold)
            return True
    return False
