"""The logs of one partition's replicas as bars, for a tile that has few partitions and room to spare."""

from __future__ import annotations

from tui.drawing.canvas import Canvas
from tui.systems.broker.frame import PartitionFace


def draw_logs(canvas: Canvas, partition: PartitionFace) -> None:
    """A row for each replica. The bars show the ends of the logs, since that is where replicas differ."""
    colors, glyphs = canvas.colors, canvas.look.glyphs
    names = max(len(each.node) for each in partition.replicas)
    longest = max(each.end for each in partition.replicas)
    width = max(1, canvas.width - names - len(f"{longest:,}") - 5)
    first = max(0, longest - width)
    for y, replica in enumerate(partition.replicas):
        canvas.name(3, y, replica.node)
        if replica.end < 0:
            canvas.text(names + 4, y, "no log" if replica.up else "down", colors.vermilion)
            continue
        color, held = canvas.color_of(replica.node), max(0, replica.end - first)
        safe = max(0, min(replica.end, partition.high_watermark) - first)
        x = canvas.text(names + 4, y, glyphs.block * safe, color)
        x = canvas.text(x, y, glyphs.open_block * (held - safe), colors.gold)
        canvas.text(x + 1, y, f"{replica.end:,}")
        canvas.explain(glyphs.block, color, "a record that all in-sync replicas have")
        if held > safe:
            canvas.explain(glyphs.open_block, colors.gold, "a record that some in-sync replica still lacks")
