"""What the signs and abbreviations of the keeper mean, for the legend in help."""

from __future__ import annotations

from collections.abc import Iterator

from tui.drawing.glyphs import Glyphs, Kind
from tui.drawing.signs import Sign, count, glyph

NOTATION = (
    Sign(r"\b[\da-f]+_[\da-f]+\b", "a zxid: the leader's epoch and the number of the transaction, in hexadecimal"),
    Sign(r"\bp\d+\b(?<!p50)(?<!p99)", "the proposals that the leader has not committed yet"),
    Sign(r"\br/o\b", "a server without a quorum, which only answers reads"),
)


def pane_signs(glyphs: Glyphs) -> Iterator[Sign]:
    """The glyphs of its pane."""
    yield glyph(glyphs.good, "a server that is in sync, or has acknowledged the proposal")
    yield glyph(glyphs.missing, "a server that is not in sync, or has not acknowledged")
    yield glyph(glyphs.kinds[Kind.TRANSACTION_PROPOSAL], "a proposal that is not committed yet")
    yield count(glyphs.kinds[Kind.WATCH_EVENT], "the watches on a znode, or the events that a client has got")
    yield glyph(glyphs.chosen, "the selected znode")
    yield Sign(
        r"(?<=  )(ES?|S|C|TS?)(?=  )", "a znode: E is ephemeral, S sequential, C a container, T has a time to live"
    )
    yield Sign(r"(?<=  )v\d+\b", "the version of a znode")
