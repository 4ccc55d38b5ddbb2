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
    who = f"{read.client} read {_found(read)}"
    brief = f"{who},", f"missed {_missed(read)}"
    return (
        (f"stale read at {read.at / 1e6:.1f} s:", who, f"and missed {_missed(read)}"),
        ("a stale read:", *brief),
        brief,
    )


def _found(read: StaleRead) -> str:
    """With its key, since a bare `v1` would be taken for a version."""
    return visible(f"{read.key}={read.answer}" if read.got else f"no {read.key}")


def _missed(read: StaleRead) -> str:
    return visible(f"{read.key}'s delete" if read.written is None else f"{read.key}={read.written}")


def draw_stale_row(row: Canvas, read: StaleRead) -> None:
    """Draw the longest wording that fits into the row."""
    value = "a delete" if read.written is None else read.written
    instead = "but deleted" if read.written is None else f"not {read.written}"
    wordings = [
        f"{read.client} read {_found(read)} and missed {_missed(read)}",
        f"{read.client} read {_found(read)}, missed {value}",
    ]
    if read.got:
        wordings.append(f"{read.client}: {_found(read)}, {instead}")
    wordings.append(f"{read.client} missed {_missed(read)}")
    for text in map(visible, wordings):
        if cell_len(text) <= row.width:
            row.centred(row.width // 2, 0, text, row.colors.gold)
            return
