"""Compresses the data of a page that plays pictures, for the script that unpacks and draws them."""

import zlib
from base64 import b64encode

import msgspec

CELLS_SCRIPT = "export/film/cells.js"


def packed(data: object) -> str:
    """Return the data as compressed JSON in Base64, which needs no escaping in an attribute."""
    return b64encode(zlib.compress(msgspec.json.encode(data))).decode()
