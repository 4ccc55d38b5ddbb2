"""The payloads of DUMP and RESTORE. fakeredis unpickles whatever a client sends, which would run any code."""

import hashlib
import io
import pickle
from typing import Any

from fakeredis._helpers import SimpleError
from fakeredis.model import ExpiringMembersSet, Hash, XStream, ZSet
from fakeredis.model._hyperloglog import HyperLogLog

CLASSES = {
    "fakeredis.model._expiring_members_set": ("ExpiringMembersSet",),
    "fakeredis.model._hash": ("Hash",),
    "fakeredis.model._hyperloglog": ("HyperLogLog",),
    "fakeredis.model._zset": ("ZSet",),
    "fakeredis.model._stream": (
        "XStream", "StreamEntryKey", "_StreamNode", "PelEntry", "StreamConsumerInfo", "StreamGroup",
    ),
    "sortedcontainers.sortedlist": ("SortedList",),
}  # fmt: skip
"""By module: the classes of which values consist. None of them does more than hold data."""
VALUES = (bytes, list, ExpiringMembersSet, Hash, HyperLogLog, XStream, ZSet)
PROTOCOL = 4
"""The default depends on Python's version."""
CHECKSUM = 20


class Reader(pickle.Unpickler):
    def find_class(self, module: str, name: str) -> Any:
        if name not in CLASSES.get(module, ()):
            raise pickle.UnpicklingError(name)
        return super().find_class(module, name)


def dumped(value: object) -> bytes:
    body = pickle.dumps(value, PROTOCOL)
    return hashlib.sha1(body).digest() + body


def verify(payload: bytes) -> None:
    """Raise SimpleError unless the payload is safe to unpickle, and holds a value."""
    try:
        is_value = isinstance(Reader(io.BytesIO(payload[CHECKSUM:])).load(), VALUES)
    except Exception:
        is_value = False
    if not is_value:
        raise SimpleError("ERR DUMP payload version or checksum are wrong")
