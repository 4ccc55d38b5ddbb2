"""What the signs and abbreviations of Raft mean, for the legend in help."""

from __future__ import annotations

from collections.abc import Iterator

from tui.drawing.glyphs import Glyphs
from tui.drawing.signs import Sign, glyph

NOTATION = (
    Sign(r"\bT\d+", "a term"),
    Sign(r"\bi\d+", "the index of the last committed log entry"),
    Sign(r"\basks:? \d+", "the nodes that would vote for this pre-candidate"),
    Sign(r"\bvotes \d+", "the votes that this candidate has"),
    Sign(r"\blog \d+", "the index of the leader's last log entry"),
    Sign(r"dissertation [\d.]*\d", "a section of Diego Ongaro's dissertation on consensus (2014)"),
)


def pane_signs(glyphs: Glyphs) -> Iterator[Sign]:
    """The glyphs of its pane."""
    yield Sign(
        r"(?<=[│|] )\d{3,8}", "a log: each digit is the term of one entry, which is underlined until it is committed"
    )
    yield glyph(glyphs.missing, "a log entry that this node lacks")
    yield glyph(glyphs.compacted, "log entries that a snapshot has replaced")
