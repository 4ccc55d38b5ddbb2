"""One stale read in the ring's picture: who read which key, what it got, and what had been written."""

from __future__ import annotations

from playground.checks import StaleRead
from playground.io import visible
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import first_fit
from tui.frame.scene import Scene
from tui.systems.ring.middle import Wordings
from tui.systems.ring.spread import Spread


def stale_read_of(scene: Scene, spread: Spread) -> StaleRead | None:
    """The read to show. A walk and moving keys need the room more."""
    if scene.followed is not None or spread.is_moving or not scene.shows("status"):
        return None
    return scene.stale_read


def stale_wordings(read: StaleRead) -> Wordings:
    """Word the read for the middle of the ring: with its key and its values if there is room for whole sentences."""
    request = visible(f"{read.client} read {read.key}")
    answer = visible(f"and got {read.answer},")
    missed = "the delete" if read.written is None else visible(f"the write of {read.written}")
    return (
        (f"stale read at {read.at / 1e6:.1f} s:", f"{request} {answer}", f"missing {missed}"),
        ("a stale read:", request, answer, f"missing {missed}"),
        (read.client, _fault(read)),
    )


def _fault(read: StaleRead) -> str:
    """State what was wrong with the read. A workload's keys and values would mean nothing without more words."""
    if read.written is None:
        return "read deleted data"
    return "read an old value" if read.got and read.is_plain else "read old data"


def draw_stale_row(row: Canvas, read: StaleRead) -> None:
    """Draw the longest wording that fits into the row."""
    fact = visible(f"{read.client} {_fault(read)}")
    if text := first_fit((f"{fact} (a stale read)", fact, "a stale read"), row.width):
        row.centred(row.width // 2, 0, text, row.colors.gold)
