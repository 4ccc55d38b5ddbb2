"""Kafka's messages as bytes, by the schemas and the primitive types of `kio`.

One translation serves all versions of a message. What is read has the fields of the newest version, with defaults for
those that the client's version lacks. What is written is a dict, of which each version takes the fields that it has.
Durations are milliseconds.

Structures are walked here and not by kio's `entity_reader`, which allocates an array by the length that it claims: four
hostile bytes make it abort the process.
"""

import dataclasses
import struct
from collections.abc import Callable, Mapping
from functools import cache, partial
from io import BytesIO
from itertools import groupby
from types import NoneType, SimpleNamespace, UnionType
from typing import Any, NamedTuple, Union, get_args, get_origin

from kio.schema.errors import ErrorCode
from kio.serial import readers, writers
from kio.serial.errors import SerialError
from kio.static.primitive import uvarint

from algorithms.broker.errors import Error
from playground.serve import ProtocolError

Fields = Mapping[str, Any]
"""A structure to be written."""
Read = Callable[[bytes, int], tuple[Any, int]]
Write = Callable[[BytesIO, Any], None]

MOST_ELEMENTS = 10_000
"""In all arrays of one message together."""
LONGEST_NAME = 4_096
"""Characters of a string. Names are repeated in the answers to other clients, and shown on the screen."""
FREE_TEXT = ("client_id", "committed_metadata", "reason")
"""The fields whose strings are not names."""
INT16 = struct.Struct(">h")
INT32 = struct.Struct(">i")
NUMBERS = {"int8": "b", "int16": "h", "int32": "i", "timedelta_i32": "i"}
NUMBERS |= dict.fromkeys(("int64", "timedelta_i64", "datetime_i64"), "q")
"""By type of a fixed size: its letter in the formats of `struct`."""


@cache
def _code(error: Error) -> bytes:
    return int(ErrorCode[error.name.lower()]).to_bytes(2, signed=True)


def _write_error(buffer: BytesIO, error: Error) -> None:
    buffer.write(_code(error))


def _write_varint(buffer: BytesIO, number: int) -> None:
    """Nearly all fit into one byte, and kio's check of the type takes longer than writing a whole field."""
    if number < 0x80:
        buffer.write(number.to_bytes())
    else:
        writers.write_unsigned_varint(buffer, uvarint(number))


def _write_sized(length: struct.Struct, buffer: BytesIO, value: str | bytes | None) -> None:
    data = value.encode() if isinstance(value, str) else value
    buffer.write(length.pack(-1) if data is None else length.pack(len(data)) + data)


def _write_compact(buffer: BytesIO, value: str | bytes | None) -> None:
    data = value.encode() if isinstance(value, str) else value
    _write_varint(buffer, 0 if data is None else len(data) + 1)
    buffer.write(data or b"")


def _read_compact_bytes(data: bytes, at: int) -> tuple[bytes | None, int]:
    length, size = readers.read_unsigned_varint(data, at)
    if not length:
        return None, size
    if at + size + length - 1 > len(data):
        raise ValueError("the bytes are longer than their message")
    return data[at + size : at + size + length - 1], size + length - 1


PRIMITIVES: dict[str, tuple[Read, Write]] = {
    "bool": (readers.read_boolean, writers.write_boolean),
    "int8": (readers.read_int8, writers.write_int8),
    "int16": (readers.read_int16, writers.write_int16),
    "error_code": (readers.read_error_code, _write_error),
    **dict.fromkeys(("int32", "timedelta_i32"), (readers.read_int32, writers.write_int32)),
    **dict.fromkeys(("int64", "timedelta_i64", "datetime_i64"), (readers.read_int64, writers.write_int64)),
    "uuid": (readers.read_uuid, writers.write_uuid),
    "string": (readers.read_nullable_legacy_string, partial(_write_sized, INT16)),
    **dict.fromkeys(("bytes", "records"), (readers.read_nullable_legacy_bytes, partial(_write_sized, INT32))),
}
COMPACT: dict[str, tuple[Read, Write]] = PRIMITIVES | {
    "string": (readers.read_compact_string_nullable, _write_compact),
    **dict.fromkeys(("bytes", "records"), (_read_compact_bytes, _write_compact)),
}
"""For the flexible versions (KIP-482)."""
UNSAID = {"string": "", "bytes": b"", "error_code": Error.NONE, "timedelta_i32": 0, "datetime_i64": -1}
"""What a field of this type is by default."""


class _Field(NamedTuple):
    """One field. It holds structures of the schema `inner`, or else values of a `primitive` type."""

    name: str
    is_array: bool
    is_nullable: bool
    inner: Any
    primitive: tuple[Read, Write] | None
    default: object
    letter: str = ""
    """From `NUMBERS`, if it holds a single number."""


class _Numbers(NamedTuple):
    """Fields that follow each other and hold one number each. Most fields do, and they are translated together."""

    names: tuple[str, ...]
    defaults: tuple[object, ...]
    format: struct.Struct


@cache
def _fields(schema: Any) -> dict[str, _Field]:
    """The fields in their order, without the tagged ones, which are all optional."""
    return {each.name: _field(schema, each) for each in dataclasses.fields(schema) if "tag" not in each.metadata}


@cache
def _parts(schema: Any) -> tuple[_Field | _Numbers, ...]:
    parts: list[_Field | _Numbers] = []
    for are_numbers, group in groupby(_fields(schema).values(), lambda each: bool(each.letter)):
        if are_numbers:
            names, defaults, letters = zip(*((each.name, each.default, each.letter) for each in group), strict=True)
            parts.append(_Numbers(names, defaults, struct.Struct(">" + "".join(letters))))
        else:
            parts += group
    return tuple(parts)


@cache
def _tagged(schema: Any) -> dict[int, _Field]:
    """The tagged fields, in the order of their tags."""
    tagged = {each.metadata["tag"]: each for each in dataclasses.fields(schema) if "tag" in each.metadata}
    return {tag: _field(schema, tagged[tag]) for tag in sorted(tagged)}


@cache
def _defaults(schema: Any) -> dict[str, object]:
    return {name: each.default for name, each in _fields(schema).items()}


def _field(schema: Any, field: dataclasses.Field[Any]) -> _Field:
    choices = get_args(field.type) if get_origin(field.type) in (Union, UnionType) else (field.type,)
    is_array = get_origin(choices[0]) is tuple
    is_nullable = NoneType in choices
    kind = field.metadata.get("kafka_type", "")
    # The client id of a header is never compact: a broker must be able to read it in a version that it does not know.
    primitives = COMPACT if schema.__flexible__ and schema.__name__ != "RequestHeader" else PRIMITIVES
    if is_array:
        return _Field(field.name, True, is_nullable, get_args(choices[0])[0], primitives.get(kind), ())
    if not kind:
        return _Field(field.name, False, is_nullable, choices[0], None, None)
    default = UNSAID.get(kind, 0 if field.default is dataclasses.MISSING else field.default)
    if is_nullable and kind != "datetime_i64":
        default = None
    return _Field(field.name, False, is_nullable, None, primitives[kind], default, NUMBERS.get(kind, ""))


class Reader:
    """Reads structures from the bytes of one message, one after the other."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._at = 0
        self._room = MOST_ELEMENTS

    def read(self, schema: Any, newest: Any = None) -> SimpleNamespace:
        """The next structure, with the further fields of the schema `newest`. Raises ProtocolError."""
        try:
            return self._structure(schema, newest or schema)
        except (SerialError, struct.error, ValueError, OverflowError) as error:
            what = f"{schema.__name__} of version {schema.__version__}"
            raise ProtocolError(f"{what} is cut off or malformed at byte {self._at}") from error

    def _structure(self, schema: Any, newest: Any) -> SimpleNamespace:
        structure = SimpleNamespace()
        values = structure.__dict__
        values.update(_defaults(newest))
        for part in _parts(schema):
            if isinstance(part, _Numbers):
                values.update(zip(part.names, part.format.unpack_from(self._data, self._at)))  # noqa: B905
                self._at += part.format.size
                continue
            name = part.name
            value = self._array(schema, part, _fields(newest).get(name, part)) if part.is_array else self._value(part)
            if value is None and not part.is_nullable:
                raise ProtocolError(f"{name} of {schema.__name__} is null")
            values[name] = value
        if schema.__flexible__:
            self._skip_tags()
        return structure

    def _array(self, schema: Any, field: _Field, newest: _Field) -> list[Any] | None:
        length = self._take(readers.read_unsigned_varint) - 1 if schema.__flexible__ else self._take(readers.read_int32)
        if length < 0:
            return None
        if field.primitive is None:
            return [self._structure(field.inner, newest.inner) for _ in self._elements(length)]
        values = [self._value(field) for _ in self._elements(length)]
        if None in values:
            raise ProtocolError(f"{field.name} of {schema.__name__} has a null in it")
        return values

    def _value(self, field: _Field) -> Any:
        if field.primitive is None:
            is_null = field.is_nullable and self._take(readers.read_int8) < 0
            return None if is_null else self._structure(field.inner, field.inner)
        value, size = field.primitive[0](self._data, self._at)
        self._at += size
        if (
            type(value) is str
            and field.name not in FREE_TEXT
            and (len(value) > LONGEST_NAME or not value.isprintable())
        ):
            raise ProtocolError(f"{field.name} must be at most {LONGEST_NAME:,} printable characters")
        return value

    def _skip_tags(self) -> None:
        if self._data.startswith(b"\0", self._at):  # There are hardly ever any.
            self._at += 1
            return
        for _ in self._elements(self._take(readers.read_unsigned_varint)):
            self._take(readers.read_unsigned_varint)
            size = self._take(readers.read_unsigned_varint)
            if self._at + size > len(self._data):
                raise ProtocolError("a tagged field is longer than its request")
            self._at += size

    def _elements(self, length: int) -> range:
        self._room -= length
        if self._room < 0:
            raise ProtocolError(f"a request lists more than {MOST_ELEMENTS:,} things")
        return range(length)

    def _take(self, read: Read) -> Any:
        value, size = read(self._data, self._at)
        self._at += size
        return value


def encode(schema: Any, values: Fields) -> bytes:
    """A structure as bytes. Fields that `values` lacks have their defaults."""
    buffer = BytesIO()
    _write(buffer, schema, values)
    return buffer.getvalue()


def _write(buffer: BytesIO, schema: Any, values: Fields) -> None:
    is_flexible = schema.__flexible__
    for each in _parts(schema):
        if isinstance(each, _Numbers):
            buffer.write(each.format.pack(*map(values.get, each.names, each.defaults, strict=False)))
        elif each.primitive is None or each.is_array:
            _write_field(buffer, each, values.get(each.name, each.default), is_flexible)
        else:
            each.primitive[1](buffer, values.get(each.name, each.default))
    if is_flexible:
        tagged = _tagged(schema)
        given = [(tag, field) for tag, field in tagged.items() if values.get(field.name)] if tagged else ()
        _write_varint(buffer, len(given))
        for tag, field in given:
            part = BytesIO()
            _write_field(part, field, values[field.name], is_flexible)
            _write_varint(buffer, tag)
            _write_varint(buffer, part.tell())
            buffer.write(part.getvalue())


def _write_field(buffer: BytesIO, field: _Field, value: Any, is_flexible: bool) -> None:
    if field.is_array:
        length = -1 if value is None else len(value)
        if is_flexible:
            _write_varint(buffer, length + 1)
        else:
            buffer.write(INT32.pack(length))
        for each in value or ():
            if field.primitive is None:
                _write(buffer, field.inner, each)
            else:
                field.primitive[1](buffer, each)
    elif field.primitive is not None:
        field.primitive[1](buffer, value)
    else:
        if field.is_nullable:
            buffer.write(b"\xff" if value is None else b"\1")
        if value is not None:
            _write(buffer, field.inner, value)
