"""The libraries that Redis adds to Lua, as functions of plain values.

A string is `bytes`, a table is a list or a dict, `nil` is None, and `cjson.null` is `NULL`. A function returns a tuple
if it has several results.
"""

import hashlib
import json
import math
import operator
import random
import re
import struct
from collections.abc import Callable, Iterator
from functools import reduce
from typing import Any

import msgpack

NULL = object()
WORD = 0xFFFF_FFFF
INTEGERS = {b"b": 1, b"h": 2, b"l": 8, b"t": 8, b"i": 4}
"""The sizes of the letters of `struct`. A capital letter has no sign."""


def text_of(value: Any) -> bytes:
    return value if isinstance(value, bytes) else b"%.14g" % value


def _json(value: Any) -> str:
    match value:
        case bytes():
            return json.dumps(value.decode("latin-1"), ensure_ascii=False).replace("/", "\\/")
        case bool():
            return json.dumps(value)
        case int() | float() if math.isfinite(value):
            return f"{value:.14g}"
        case list() if value:
            return f"[{','.join(map(_json, value))}]"
        case list() | dict():
            pairs = (f"{_json(text_of(key))}:{_json(each)}" for key, each in dict(value).items())
            return f"{{{','.join(pairs)}}}"
    if value is None or value is NULL:
        return "null"
    raise ValueError("Cannot serialise this value")


def _from_json(value: Any) -> Any:
    match value:
        case str():
            return value.encode(errors="surrogateescape")
        case list():
            return [_from_json(each) for each in value]
        case dict():
            return {_from_json(key): _from_json(each) for key, each in value.items()}
    return NULL if value is None else value


def _unpack_messages(data: bytes) -> tuple[Any, ...]:
    reader = msgpack.Unpacker(raw=True, strict_map_key=False, max_buffer_size=len(data) + 1)
    reader.feed(data)
    values = tuple(reader)
    if reader.tell() < len(data):
        raise ValueError("Missing bytes in input.")
    return values


def _fields(form: bytes) -> Iterator[tuple[bytes, int, str]]:
    """Each letter of a format of `struct`, with its size and byte order."""
    order = "<"
    for letter, digits in re.findall(rb"(\S)(\d{0,6})", form):
        if letter in b"<>":
            order = letter.decode()
        elif letter.lower() in INTEGERS or letter in b"fdcsx":
            yield letter, int(digits or INTEGERS.get(letter.lower(), {b"f": 4, b"d": 8}.get(letter, 1))), order
        else:
            raise ValueError(f"invalid format option '{letter.decode('latin-1')}'")


def _pack(form: bytes, *values: Any) -> bytes:
    packed = bytearray()
    rest = list(values)
    for letter, size, order in _fields(form):
        if letter == b"x":
            packed += b"\0"
        elif letter in b"cs":
            text = text_of(rest.pop(0))
            packed += text + b"\0" if letter == b"s" else text[: size or None]
        elif letter in b"fd":
            packed += struct.pack(order + letter.decode(), float(rest.pop(0)))
        else:
            packed += (int(float(rest.pop(0))) % (1 << 8 * size)).to_bytes(size, "big" if order == ">" else "little")
    return bytes(packed)


def _unpack(form: bytes, data: bytes, position: int = 1) -> tuple[Any, ...]:
    values: list[Any] = []
    at = position - 1
    for letter, size, order in _fields(form):
        if letter == b"s":
            size = data.index(b"\0", at) + 1 - at
        elif letter == b"c" and not size:
            size = values.pop()
        piece = data[at : at + size]
        at = at + size
        if len(piece) < size:
            raise ValueError("data string too short")
        if letter in b"cs":
            values.append(piece[:-1] if letter == b"s" else piece)
        elif letter in b"fd":
            values += struct.unpack(order + letter.decode(), piece)
        elif letter != b"x":
            values.append(int.from_bytes(piece, "big" if order == ">" else "little", signed=letter.islower()))
    return (*values, at + 1)


def _signed(number: int) -> int:
    return ((number + 0x8000_0000) & WORD) - 0x8000_0000


def _on_words(function: Callable[..., int]) -> Callable[..., int]:
    return lambda *numbers: _signed(function(*(round(float(number)) & WORD for number in numbers)))


def _hexadecimal(number: Any, digits: int = 8) -> bytes:
    text = (b"%08x" % (round(float(number)) & WORD))[-abs(digits) :]
    return text.upper() if digits < 0 else text


_generator = random.Random(0)


def _random(*bounds: Any) -> float:
    numbers = [int(float(bound)) for bound in bounds]
    return _generator.randint(*[1, *numbers][-2:]) if numbers else _generator.random()


FUNCTIONS: dict[bytes, Callable[..., Any]] = {
    b"redis.sha1hex": lambda value: hashlib.sha1(text_of(value)).hexdigest().encode(),
    b"math.random": _random,
    b"math.randomseed": lambda seed: _generator.seed(int(float(seed))),
    b"cjson.encode": lambda value: _json(value).encode("latin-1"),
    b"cjson.decode": lambda text: _from_json(json.loads(text_of(text).decode(errors="surrogateescape"), strict=False)),
    b"cmsgpack.pack": lambda *values: b"".join(
        msgpack.packb(value, use_bin_type=False, default=lambda _: None) for value in values
    ),
    b"cmsgpack.unpack": _unpack_messages,
    b"struct.pack": _pack,
    b"struct.unpack": _unpack,
    b"struct.size": lambda form: sum(size for _, size, _ in _fields(form)),
    b"bit.tohex": _hexadecimal,
    b"bit.tobit": _on_words(int),
    b"bit.bnot": _on_words(operator.invert),
    b"bit.band": _on_words(lambda *words: reduce(operator.and_, words)),
    b"bit.bor": _on_words(lambda *words: reduce(operator.or_, words)),
    b"bit.bxor": _on_words(lambda *words: reduce(operator.xor, words)),
    b"bit.lshift": _on_words(lambda word, by: word << by % 32),
    b"bit.rshift": _on_words(lambda word, by: word >> by % 32),
    b"bit.arshift": _on_words(lambda word, by: _signed(word) >> by % 32),
    b"bit.rol": _on_words(lambda word, by: word << by % 32 | word >> 32 - by % 32),
    b"bit.ror": _on_words(lambda word, by: word >> by % 32 | word << 32 - by % 32),
    b"bit.bswap": _on_words(lambda word: int.from_bytes(word.to_bytes(4), "little")),
}
