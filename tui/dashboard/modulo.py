"""A sketch of hash mod n for a lesson: each node's bucket, with the first few hashes that fall into it."""

from __future__ import annotations

from math import ceil

from tui.dashboard.picture import draw_box
from tui.drawing.canvas import Canvas

HASHES = range(12)


def draw_modulo(canvas: Canvas, counts: tuple[int, ...]) -> None:
    """One row of buckets for each number of nodes. In the second, what has moved is marked."""
    colors = canvas.colors
    width = min(19, (canvas.width - 2) // max(counts))
    pitch = len(str(HASHES[-1])) + 2
    columns = max(1, (width - 3) // pitch)
    fullest = ceil(len(HASHES) / min(counts))
    rows = ceil(fullest / columns)
    inner = canvas.part((canvas.width - width * max(counts)) // 2, 0, canvas.width, canvas.height)
    top = max(0, (inner.height + 1 - len(counts) * (rows + 4)) // 2)
    for count in counts:
        moved = [key_hash for key_hash in HASHES if key_hash % count != key_hash % counts[0]]
        what = f"{len(moved)} of {len(HASHES)} hashes move (*)" if moved else f"the hashes 0 to {HASHES[-1]}"
        inner.fitted(0, top, f"hash mod {count}: {what}", colors.bright, bold=True)
        for remainder in range(count):
            bucket = inner.part(remainder * width, top + 1, width - 1, rows + 2)
            draw_box(bucket, "")
            bucket.chip(2, 0, f"n{remainder + 1}")
            for number, key_hash in enumerate(HASHES[remainder::count]):
                row, column = divmod(number, columns)
                mark, color = ("*", colors.gold) if key_hash in moved else ("", colors.text)
                bucket.text(2 + pitch * column, 1 + row, f"{key_hash}{mark}", color)
        top += rows + 4
