"""One stale read in the ring's picture: who read which key, what it got, and what had been written."""

from __future__ import annotations

from playground.checks.harm import StaleRead
from playground.io.escaping import visible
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
