"""A replica's name behind the sign of its state, as the table and the logs both show it."""

from __future__ import annotations

from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.drawing.theme import ink
from tui.systems.broker.partitions import Partition

LEADS = "the leader of a partition"
IN_SYNC = "an in-sync follower (in the ISR), which has every record acknowledged with acks=all"
OUT_OF_SYNC = "an out-of-sync follower (not in the ISR)"
AWAITED = "a follower that is unreachable but still in the ISR, so acks=all writes wait for it"
ARRIVING = "a replica being added by a reassignment"
LEAVING = "a replica being removed by a reassignment"


def draw_replica(canvas: Canvas, x: int, y: int, partition: Partition, name: str) -> int:
    """Draw a leader with its crown, or else a follower. Returns the column after the name."""
    if name != partition.record.leader or not partition.is_led:
        return draw_follower(canvas, x, y, partition, name)
    crown = canvas.look.glyphs.roles[Role.LEADER]
    canvas.explain(crown, canvas.colors.text, LEADS)
    return canvas.chip(x, y, name, crown, "")


def draw_leader(canvas: Canvas, x: int, y: int, partition: Partition) -> None:
    """Draw the broker that the metadata name, on its colour."""
    leader = partition.record.leader
    if not leader:
        canvas.text(x, y, "none", canvas.colors.vermilion)
    elif leader in partition.record.removing:
        canvas.explain("-", canvas.colors.bright, LEAVING)
        canvas.chip(x, y, leader, "-")
    else:
        canvas.chip(x, y, leader)


def draw_follower(canvas: Canvas, x: int, y: int, partition: Partition, name: str) -> int:
    """Draw one sign and the name. Returns the column after it."""
    colors = canvas.colors
    glyphs = canvas.look.glyphs
    record = partition.record
    is_in_sync = name in record.in_sync_replicas
    color = canvas.color_of(name)
    if is_in_sync and name in partition.away:
        color = colors.vermilion
        if not canvas.ailment(x, y, name):  # A node that is down or paused has the same sign in every row.
            canvas.sign(x, y, glyphs.ill, color, AWAITED)
    elif canvas.ailment(x, y, name):
        color = colors.grey
    elif name in record.adding:
        canvas.sign(x, y, "+", colors.bright, ARRIVING)
    elif not is_in_sync:
        color = colors.grey
        canvas.sign(x, y, glyphs.roles[Role.LEARNER], colors.gold, OUT_OF_SYNC)
    elif name in record.removing:
        canvas.sign(x, y, "-", colors.bright, LEAVING)
    else:
        canvas.explain(glyphs.roles[Role.FOLLOWER], colors.text, IN_SYNC)
        canvas.text(x, y, glyphs.roles[Role.FOLLOWER], color)
    canvas.target(x + 1, y, len(name), "node", name)
    return canvas.put(x + 1, y, canvas.whole(x + 1, name), ink(color, canvas.ground, strike=not canvas.is_up(name)))
