"""A sketch of hash mod n for a lesson: each node's bucket, with the keys or the first few hashes that fall into it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from math import ceil

from tui.dashboard.picture import draw_box
from tui.drawing.canvas import Canvas

HASHES = range(12)


def draw_modulo(canvas: Canvas, counts: tuple[int, ...], keys: Mapping[str, int] | None = None) -> None:
    """One row of buckets for each number of nodes. In the second, what has moved is marked. `keys` has their hashes."""
    hashes = keys or {str(each): each for each in HASHES}
    noun, whole = ("keys", f"{len(hashes)} keys") if keys else ("hashes", f"the hashes 0 to {HASHES[-1]}")
    colors = canvas.colors
    width = min(19, (canvas.width - 2) // max(counts))
    pitch = max(map(len, hashes)) + 2
    columns = max(1, (width - 3) // pitch)
    fullest = max(max(Counter(each % count for each in hashes.values()).values()) for count in counts)
    rows = ceil(fullest / columns)
    inner = canvas.part((canvas.width - width * max(counts)) // 2, 0, canvas.width, canvas.height)
    top = max(0, (inner.height + 1 - len(counts) * (rows + 4)) // 2)
    for count in counts:
        moved = [name for name, each in hashes.items() if each % count != each % counts[0]]
        what = f"{len(moved)} of {len(hashes)} {noun} move (*)" if moved else whole
        inner.fitted(0, top, f"hash mod {count}: {what}", colors.bright, bold=True)
        for remainder in range(count):
            bucket = inner.part(remainder * width, top + 1, width - 1, rows + 2)
            draw_box(bucket, "")
            bucket.chip(2, 0, f"n{remainder + 1}")
            for number, name in enumerate(name for name, each in hashes.items() if each % count == remainder):
                row, column = divmod(number, columns)
                mark, color = ("*", colors.gold) if name in moved else ("", colors.text)
                bucket.text(2 + pitch * column, 1 + row, f"{name}{mark}", color)
        top += rows + 4
