"""What the signs and abbreviations of the ring mean, for the legend in help."""

from __future__ import annotations

from collections.abc import Iterator

from tui.drawing.glyphs import Glyphs
from tui.drawing.signs import Sign, glyph

NOTATION = (
    Sign(r"\bn\d+ r\d+ w\d+", "each key has n replicas; a read waits for r of them, and a write for w"),
    Sign(r"\+\d+/\d+", "the ranges of keys that a node has received, of those that move to it"),
    Sign(r"\b\d+ hints?\b", "writes that this node keeps for another, which cannot be reached"),
    Sign(r"\b\d+ tokens\b", "the points on the ring at which the owner changes"),
)


def pane_signs(glyphs: Glyphs) -> Iterator[Sign]:
    """The glyphs of its pane."""
    yield glyph(glyphs.stripe, "a range of keys that is moving to another node")
    yield glyph(glyphs.landed, "the place of a key that was just written")
    yield glyph(glyphs.landed_faint, "the place of a key that was written a moment ago")
    yield glyph(glyphs.chosen, "the selected key")
    yield Sign(r"\b\d{8}(?=\d{4})", "the hash space: each digit is the node that owns that piece")
