"""Pieces that were compressed one by one unpack like lines that were compressed together."""

import zlib
from base64 import b64decode

from hypothesis import given
from hypothesis import strategies as st

from playground.cluster import origin
from playground.cluster.packing import Piece, joined

LINES = st.lists(st.binary(max_size=400).map(lambda line: line.replace(b"\n", b"") * 200 + b"\n"), max_size=3)


@given(st.lists(LINES, max_size=5))
def test_joined_pieces_are_one_valid_zlib_stream(groups):
    contents = [b"".join(lines) for lines in groups]
    packed = joined([Piece.of(content) for content in contents])
    assert (zlib.decompress(b64decode(packed.zlib)), packed.omitted) == (b"".join(contents), 0)


def test_pieces_that_do_not_fit_are_counted_as_omitted_lines(monkeypatch):
    monkeypatch.setattr(origin, "MOST_KEPT", 8)
    pieces = [Piece.of(f"{letter}\n{letter}\n".encode()) for letter in "abcde"]
    packed = joined(pieces, wanted=3, omitted=10)
    assert (packed.content("the lines"), packed.omitted) == (b"c\nc\nd\nd\n", 16)
