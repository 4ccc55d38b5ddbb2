"""A sketch of hash mod n for a lesson: each node's bucket, with the first few hashes that fall into it."""

from __future__ import annotations

from tui.dashboard.picture import draw_box
from tui.drawing.canvas import Canvas

HASHES = range(12)


def draw_modulo(canvas: Canvas, counts: tuple[int, ...]) -> None:
    """One row of buckets for each number of nodes. In the second, the hashes that have moved are marked."""
    draw_box(canvas, "hash mod n", "")
    inner, colors = canvas.part(2, 1, canvas.width - 4, canvas.height - 2), canvas.colors
    width = min(18, inner.width // max(counts))
    columns = max(1, (width - 3) // 3)
    rows = len(HASHES[:: min(counts) * columns])
    top = max(0, (inner.height - len(counts) * (rows + 4)) // 2)
    for count in counts:
        moved = [each for each in HASHES if each % count != each % counts[0]]
        what = f"{len(moved)} of {len(HASHES)} hashes move (*)" if moved else f"the hashes 0 to {HASHES[-1]}"
        inner.fitted(0, top, f"mod {count}: {what}", colors.bright, bold=True)
        for remainder in range(count):
            bucket = inner.part(remainder * width, top + 1, width - 1, rows + 2)
            draw_box(bucket, f"n{remainder + 1}", "")
            for number, each in enumerate(HASHES[remainder::count]):
                row, column = divmod(number, columns)
                mark, color = ("*", colors.gold) if each in moved else ("", colors.text)
                bucket.text(1 + 3 * column, 1 + row, f"{each:>2}{mark}", color)
        top += rows + 4
