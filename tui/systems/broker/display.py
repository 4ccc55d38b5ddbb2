"""How the screen shows the broker."""

from __future__ import annotations

from algorithms.machine import Record
from tui.systems.broker.tile import draw_tile
from tui.systems.broker.words import MESSAGES, outcome_words
from tui.systems.display import Display


def outcome(request: str, outcome: Record) -> tuple[str, bool] | None:
    """Records that were written or read."""
    words = outcome_words(outcome)
    return (f"{request}: {words}", True) if words else None


DISPLAY = Display(
    name="broker",
    help="Each partition with its leader, its replicas and its lag, wired to the consumer that reads it. Up and down, "
    "or a click, choose a partition: each replica's log is then shown with the high watermark and the group's place.",
    picture=draw_tile,
    messages=MESSAGES,
    outcome=outcome,
)
