"""Compresses lines while a run produces them, so that its record can be written at any time without a wait.

Each *piece* is a DEFLATE stream that ends at a byte boundary and is not final (RFC 1951). Any sequence of pieces is
therefore the body of one zlib stream (RFC 1950), which needs only a header, a final block and a checksum.
"""

import zlib
from base64 import b64encode
from collections.abc import Sequence

from algorithms.machine import Record
from playground.cluster.origin import PackedLines, range_that_fits

_HEADER = b"\x78\x9c"
_FINAL_BLOCK = b"\x03\x00"
_ADLER_MODULUS = 65_521


class Piece(Record, frozen=True):
    """A number of successive lines, compressed. `size` and `checksum` (Adler-32) are those of their text."""

    deflated: bytes
    count: int
    size: int
    checksum: int

    @classmethod
    def of(cls, content: bytes) -> Piece:
        """Compress lines, each of which has its line ending."""
        stream = zlib.compressobj(wbits=-zlib.MAX_WBITS)
        deflated = stream.compress(content) + stream.flush(zlib.Z_SYNC_FLUSH)
        return cls(deflated, content.count(b"\n"), len(content), zlib.adler32(content))

    def lines(self) -> list[bytes]:
        """Decompress the lines."""
        return zlib.decompressobj(-zlib.MAX_WBITS).decompress(self.deflated).splitlines(keepends=True)


def joined(pieces: Sequence[Piece], wanted: int = 0, omitted: int = 0) -> PackedLines:
    """Join as many pieces as fit, around the one at the place `wanted`. The caller has `omitted` further lines."""
    kept = [pieces[place] for place in range_that_fits([piece.size for piece in pieces], wanted)]
    stream = b"".join((_HEADER, *(piece.deflated for piece in kept), _FINAL_BLOCK, _checksum(kept).to_bytes(4)))
    omitted += sum(piece.count for piece in pieces) - sum(piece.count for piece in kept)
    return PackedLines(b64encode(stream).decode(), omitted)


def _checksum(pieces: Sequence[Piece]) -> int:
    """Return the Adler-32 of the whole text. The browser's Python has no `zlib.adler32_combine`."""
    low = 1
    high = 0
    for piece in pieces:
        own_high, own_low = divmod(piece.checksum, 1 << 16)
        high += own_high + piece.size * (low - 1)
        low += own_low - 1
    return (high % _ADLER_MODULUS) << 16 | low % _ADLER_MODULUS
