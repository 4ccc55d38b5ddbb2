"""What the signs and abbreviations of the broker mean, for the legend in help."""

from __future__ import annotations

from collections.abc import Iterator

from tui.drawing.glyphs import Glyphs, Kind, Role
from tui.drawing.signs import Sign, count, glyph

NOTATION = (
    Sign(r"\bep\b", "the leader epoch, which grows with each new leader"),
    Sign(r"\be\d+\b", "a leader epoch"),
    Sign(r"\bhw\b", "the high watermark: all in-sync replicas have the records below it"),
    Sign(r"\bgen \d+", "the generation of a group, which grows with each rebalance"),
    Sign(r"\blag \d[\d,]*", "the records that a group has not read yet"),
    Sign(
        r"\b\d+/\d+ \d+ late", "the partitions that a server leads, of those that it has, and its replicas out of sync"
    ),
)


def pane_signs(glyphs: Glyphs) -> Iterator[Sign]:
    """The glyphs of its pane."""
    yield glyph(glyphs.roles[Role.LEADER], "the leader of a partition")
    yield glyph(glyphs.roles[Role.FOLLOWER], "a replica that is in sync, or a group that is stable")
    yield glyph(glyphs.roles[Role.OUTSIDE], "a replica that is out of sync")
    yield glyph(glyphs.roles[Role.PRE_CANDIDATE], "a replica that is out of sync but may still be elected")
    yield glyph(glyphs.roles[Role.JOINING], "a replica that is being added")
    yield glyph(glyphs.roles[Role.LEAVING], "a replica that is being removed")
    yield glyph(glyphs.missing, "a server without a replica of this partition")
    yield glyph(glyphs.landed, "a partition that has just got a new leader")
    yield glyph(glyphs.stripe, "a group that is rebalancing")
    yield glyph(glyphs.chosen, "the selected partition")
    yield glyph(glyphs.kinds[Kind.TRANSACTION], "a transaction")
    yield count(glyphs.kinds[Kind.PRODUCE], "the records that a client has produced")
    yield count(glyphs.kinds[Kind.RECORDS], "the records that a client has consumed")
    yield Sign(r"\b\w+\*", "the member that assigns the partitions of its group")
