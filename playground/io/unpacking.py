"""Decompresses what other people have compressed, up to a limit. A few kilobytes of zlib can mean gigabytes."""

import zlib
from base64 import b64decode
from collections.abc import Callable

from playground.io.errors import BadInput
from playground.io.input_file import MB, size_with_unit

ALWAYS_ALLOWED = 4 * MB
GROWTH = 100
"""How many times its own size a file or line may become, through all its layers. Real runs stay below 25."""


class Damaged(BadInput):
    """Raised for compressed data that is incomplete or malformed."""


def room_for(size: int, most: int) -> int:
    """The bytes that any layer inside a file or line of `size` bytes may have, and never more than `most`."""
    return min(most, max(ALWAYS_ALLOWED, GROWTH * size))


def decode_url_base64(text: str) -> bytes:
    """Decode URL-safe Base64 without padding, and skip white space. Raises ValueError."""
    return b64decode(text.replace("-", "+").replace("_", "/") + "==")  # With `altchars`, a stray "/" gives a warning.


def unpack(packed: Callable[[], bytes], most: int, what: str) -> bytes:
    """Decompress what `packed` decodes. Raises BadInput beyond `most` bytes, and Damaged; both name `what`."""
    stream = zlib.decompressobj()
    try:
        content = stream.decompress(packed(), most + 1)
    except ValueError, zlib.error:
        raise Damaged(f"{what} is damaged") from None
    if len(content) > most:
        raise BadInput(f"{what} is too large: it unpacks to more than {size_with_unit(most)}")
    if not stream.eof:
        raise Damaged(f"{what} is damaged")
    return content
