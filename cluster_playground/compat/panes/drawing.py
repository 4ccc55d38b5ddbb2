"""What the panes of 0.2.0 drew their borders and bars with."""

from __future__ import annotations

from collections.abc import Iterable

from rich.style import Style
from textual.geometry import Size

from tui.drawing.paper import Paper, clip
from tui.drawing.style import Look
from tui.drawing.theme import ink, mix
from tui.frame.moment import Bar


def panel(size: Size, look: Look, title: str, right: str = "", color: str = "", ground: str = "") -> Paper:
    """An empty pane with a border, a title and a remark on the right. `color` is that of the title and the border."""
    palette = look.palette
    ground = ground or palette.panel
    page = Paper(size.width, size.height, ink(palette.dim, ground))
    page.box(0, 0, size.width, size.height, look.glyphs.panel, frame_style(look, ground, color))
    end = page.text(2, 0, f" {clip(title, size.width - 6)} ", ink(color or palette.text, ground, bold=True))
    if right and size.width - len(right) - 4 > end:
        page.text(size.width - len(right) - 4, 0, f" {right} ", ink(palette.dim, ground))
    return page


def frame_style(look: Look, ground: str, color: str = "") -> Style:
    """The border's style, which is brighter with focus."""
    palette = look.palette
    if look.focused:
        return ink(color or palette.sky, ground)
    return ink(mix(palette.line, color, 0.45) if color else palette.line, ground)


LAST = 0.2
"""Below this share, a timer has nearly run out."""


Span = tuple[str, Style]
"""Text and its style."""


def timer_bar(width: int, timer: Bar, color: str, ground: str, look: Look) -> tuple[Span, Span, Span]:
    """The remaining part of a timer. The last fifth of an election timer is vermilion."""
    ends = timer.name == "election" and timer.fraction < LAST
    return bar(width, timer.fraction, look.palette.vermilion if ends else color, ground, look)


def bar(width: int, share: float, color: str, ground: str, look: Look) -> tuple[Span, Span, Span]:
    """A bar of which `share` is full."""
    glyphs = look.glyphs
    exact = max(0.0, min(1.0, share)) * width
    full = int(exact)
    has_half = full < width and exact - full > 0.4
    halves = 1 if has_half else 0
    strong = ink(mix(ground, color, 0.85), ground)
    weak = ink(mix(ground, color, 0.28), ground)
    return (
        (glyphs.bar_full * full, strong),
        (glyphs.bar_half * halves, strong),
        (glyphs.bar_rest * (width - full - halves), weak),
    )


def draw_spans(page: Paper, x: int, y: int, spans: Iterable[Span], until: int | None = None) -> int:
    """Draw the spans one after the other. Returns the column after the last."""
    for text, style in spans:
        x = page.text(x, y, text, style, until)
    return x
