"""What the signs and abbreviations of Paxos for one value mean, for the legend in help."""

from __future__ import annotations

from collections.abc import Iterator

from tui.drawing.glyphs import Glyphs
from tui.drawing.signs import Sign, glyph

NOTATION = (
    Sign(r"\b\d+\.[a-z]\w*", "a ballot: its round, and the node that began it"),
    Sign(r"\b1b\b", "the promises that a proposer has, of those that it needs"),
    Sign(r"\b2b\b", "the accepts that a proposer has, of those that it needs"),
)


def pane_signs(glyphs: Glyphs) -> Iterator[Sign]:
    """The glyphs of its pane."""
    yield glyph(glyphs.good, "this acceptor has answered, or has learned the value")
    yield glyph(glyphs.missing, "nothing yet")
