"""What the signs and abbreviations of Multi-Paxos mean, for the legend in help."""

from __future__ import annotations

from collections.abc import Iterator

from tui.drawing.glyphs import Glyphs
from tui.drawing.signs import Sign, glyph

NOTATION = (
    Sign(r"\b\d+\.[a-z]\w*", "a ballot: its round, and the node that began it"),
    Sign(r"\bs\d+", "a slot of the log: in the overview, all up to this one are chosen"),
    Sign(r"dissertation [\d.]*\d", "a section of Diego Ongaro's dissertation on consensus (2014)"),
)


def pane_signs(glyphs: Glyphs) -> Iterator[Sign]:
    """The glyphs of its pane."""
    yield glyph(glyphs.good, "a slot that this server has accepted, or that is chosen")
    yield glyph(glyphs.missing, "a hole: nothing is accepted in this slot")
    yield glyph(glyphs.compacted, "slots that a snapshot has replaced")
