"""The bytes that programs send each other, in words: gRPC, HTTP, JSON, pickles and text."""

import json
import pickletools
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress

import msgspec

from algorithms.machine import counted
from playground.io import Mask

HTTP = re.compile(rb"(?:([A-Z]+ \S+) HTTP/1\.[01]|HTTP/1\.[01] ([^\r]*))\r\n(?:[^\r]+\r\n)*\r\n")
PICKLE = re.compile(rb"\x80[\x02-\x05]")
VALUE = re.compile("UNICODE|INT|FLOAT|TRUE|FALSE|NONE")
"""In the names of the instructions of a pickle that make a text, a number or a constant."""
TYPES = ("type", "kind", "op", "cmd", "method", "action", "rpc", "msg_type", "message_type")
"""The usual keys for the type of a message."""

# Bytes before a message, which hold its length.
GRPC_HEADER = 4
LONGEST_HEADER = 10


def in_words(data: bytes, protobufs: Mapping[bytes, str], mask: Mask | None = None) -> str:
    """Empty for a message that only keeps a connection going. `protobufs` has the sender's messages as text.

    A caller with many messages passes a `mask`, because creating one reads the whole environment.
    """
    mask = mask or Mask()
    return mask(_as_text(data, protobufs))


def _as_text(data: bytes, protobufs: Mapping[bytes, str]) -> str:
    if calls := list(_grpc_frames(data, protobufs)):
        return "; ".join(filter(None, calls))
    if head := HTTP.match(data):
        body = data[head.end() :]
        return f"{(head[1] or head[2]).decode(errors='replace')} {_body(body) if body else ''}".strip()
    return _body(data)


def _grpc_frames(data: bytes, protobufs: Mapping[bytes, str]) -> Iterator[str]:
    """The frames are those of `runtime.grpc.wire`, which only a program's process may import."""
    with suppress(ValueError, TypeError, RecursionError, msgspec.DecodeError):
        while data:
            end = GRPC_HEADER + int.from_bytes(data[:GRPC_HEADER])
            match msgspec.msgpack.decode(data[GRPC_HEADER:end]):
                case ["Request", _, str(method), body, *_]:
                    yield f"{method.rpartition('/')[2]}({protobufs.get(body, '…')})"
                case ["Response", _, status, details, body, *_]:
                    yield f"reply({protobufs.get(body, '…')})" if status == "OK" else f"{status}: {details}"
                case ["Hello" | "Ping" | "Cancel", *_]:
                    yield ""
                case _:
                    return
            data = data[end:]


def _body(data: bytes) -> str:
    with suppress(ValueError, RecursionError):
        if (start := data.find(b"{", 0, LONGEST_HEADER + 1)) >= 0 and not data[:1].isalpha():
            fields = json.loads(data[start:])
            kind = next((fields.pop(key) for key in TYPES if key in fields), "")
            return f"{kind}({' '.join(f'{name}={value}' for name, value in fields.items())})"
        if pickled := PICKLE.search(data, 0, LONGEST_HEADER + 2):  # Loading it would run the sender's code.
            codes = pickletools.genops(data[pickled.start() :])
            words = {"NEWTRUE": True, "NEWFALSE": False, "NONE": None}
            values = (words.get(code.name, value) for code, value, _ in codes if VALUE.search(code.name))
            return " ".join(map(str, values))
    text = data.decode(errors="replace")
    text = " ".join((re.sub(r"<[^<>]*>", " ", text) if text.startswith("<?xml") else text).split())
    return text if text.isprintable() and "\N{REPLACEMENT CHARACTER}" not in text else counted(len(data), "byte")
