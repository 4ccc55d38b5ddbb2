"""Reads the tables of a TOML file.

A key that no code asks for is an error. Errors name the file, the line, and the nearest valid key or value. Times are
texts with a unit ("150ms") and become microseconds.
"""

import re
import tomllib
import unicodedata
from base64 import b64decode
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import cache, lru_cache
from typing import Any, Literal, get_args, get_origin, get_type_hints

import msgspec

from algorithms.machine import Microseconds, Record
from playground.io.amounts import (
    plain_rate,
    read_duration,
    read_share,
    read_size,
    reject_ambiguous_comma,
    without_separators,
    write_duration,
)
from playground.io.errors import BadInput, nearest, valid_values
from playground.io.escaping import brief, visible, written
from playground.io.full_width import with_straight_quotes
from playground.io.ranges import TIME_OR_NONE, WHOLE, Range, Ranges, range_of

DEEPEST = 50
"""The most tables inside each other."""


def read_toml(source: str, where: str) -> Table:
    """The whole file as a table. Raises BadInput."""
    _refuse_long_keys(source, where)
    try:
        return Table(tomllib.loads(source), where, source)
    except tomllib.TOMLDecodeError as error:
        raise BadInput(f"{where} is not valid TOML: {error}{_notation_hint(error)}") from None
    except RecursionError:
        raise BadInput(f"{where} cannot be read: its tables or lists are nested too deeply") from None
    except ValueError as error:  # Python refuses to read numbers with thousands of digits.
        raise BadInput(f"{where} is not valid TOML: {error}") from None


def _notation_hint(error: tomllib.TOMLDecodeError) -> str:
    """Name the cause of a syntax error if it is a notation that a chaos script accepts, but TOML does not."""
    if error.pos >= len(error.doc):
        return ""
    line = error.doc.split("\n")[error.lineno - 1]
    rest = line[error.colno - 1 :]
    if re.match(r",\d{3}", rest):
        return "; TOML has no thousands separators, so write 1000 or 1_000"
    if with_straight_quotes(rest or line) != (rest or line):
        return "; replace the smart quotes with straight ones"
    if not rest[:1].isascii():
        return f"; the character there is U+{ord(rest[0]):04X} {unicodedata.name(rest[0], '')}".rstrip()
    return ""


def merged(usual: Any, own: Any) -> Any:
    """The values of `own`, and those of `usual` that it lacks, also in tables inside them."""
    if not isinstance(usual, dict) or not isinstance(own, dict):
        return own
    return usual | {key: merged(usual.get(key), value) for key, value in own.items()}


def _refuse_long_keys(source: str, where: str) -> None:
    """Refuse `a.a.a...`, for which tomllib takes quadratic time."""
    for number, line in enumerate(source.splitlines(), 1):
        if line.count(".") > DEEPEST and len(re.findall(r"[\w\"'][ \t]*\.", line.partition("=")[0])) > DEEPEST:
            raise BadInput(f"{where}, line {number}: a key can have at most {DEEPEST} parts")


@lru_cache(maxsize=4)
def _lines_of_keys(source: str) -> dict[tuple[str, ...], int]:
    """The first line of each heading, and of each key below its heading. `a.b = 1` is the line of `a` and of `a.b`."""
    lines: dict[tuple[str, ...], int] = {}
    heading: tuple[str, ...] = ()
    for number, line in enumerate(source.splitlines(), 1):
        if found := re.match(r"\s*+\[++([^\]]++)\]", line):
            heading = tuple(map(_unquoted, found[1].split(".")))
            lines.setdefault(heading, number)
        elif "=" in line:
            parts = line.partition("=")[0].split(".", DEEPEST)
            for count in range(1, len(parts) + 1):
                lines.setdefault((*heading, _unquoted(".".join(parts[:count]))), number)
    return lines


def _unquoted(key: str) -> str:
    return key.strip().strip("\"'")


class Table:
    """One table. It remembers which keys were read, so that `finish` can report the others."""

    def __init__(self, values: dict[str, Any], where: str, source: str = "", path: tuple[str, ...] = ()) -> None:
        self.values = values
        self.where = where
        self.source = source
        self.path = path
        self._read: dict[str, None] = {}

    # ------------------------------------------------------------ mistakes

    def wrong(self, key: str, sentence: str) -> BadInput:
        """An error at `key`, to be raised by the caller."""
        line = self.line_of(key)
        return BadInput(f"{self.where}{f', line {line}' if line else ''}: {sentence}")

    def line_of(self, key: str) -> int:
        """The line (1-based) of `key` in this table, or 0 if it cannot be found."""
        return _lines_of_keys(self.source).get((*self.path, key), 0)

    def finish(self) -> None:
        """Raise BadInput if there is a key that was not read."""
        for key in self.values:
            if key not in self._read:
                name = ".".join((*self.path, key))
                hint = nearest(key, self._read) or valid_values(self._read, "settings")
                raise self.wrong(key, f'unknown setting "{brief(name)}"{hint}')

    # ------------------------------------------------------------ values

    def has(self, key: str) -> bool:
        """Whether the table has the key. Marks it as read."""
        self._read[key] = None
        return key in self.values

    def _value(self, key: str, kind: type | tuple[type, ...], what: str, default: Any) -> Any:
        if not self.has(key):
            if default is None:
                self._blame_misspelling(key)
                raise BadInput(f'{self.where}: "{".".join((*self.path, key))}" is missing; expected {what}')
            return default
        value = self.values[key]
        if not isinstance(value, kind) or (isinstance(value, bool) and kind is not bool):
            raise self.wrong(key, f'"{key}" must be {what}, not {written(value)}')
        return value

    def within(self, key: str, number: float, allowed: Range, write: Callable[[Any], object] = str) -> None:
        """Raise BadInput if the number at `key` is out of its range."""
        if number not in allowed:
            bound = ("at least", allowed.least) if number < allowed.least else ("at most", allowed.most)
            raise self.wrong(key, f'"{key}" must be {bound[0]} {write(bound[1])}, not {brief(str(self.values[key]))}')

    def _blame_misspelling(self, key: str) -> None:
        """Raise BadInput for a misspelt key if there is one that resembles the missing one."""
        strange = [candidate for candidate in self.values if candidate not in self._read and nearest(candidate, (key,))]
        if strange:
            raise self.wrong(strange[0], f'unknown setting "{visible(strange[0])}"{nearest(strange[0], (key,))}')

    def text(self, key: str, default: str | None = None) -> str:
        """A text. Without a default the key is required."""
        return str(self._value(key, str, "a quoted string", default))

    def line(self, key: str, default: str | None = None) -> str:
        """A text for people, escaped to one line."""
        return visible(self.text(key, default))

    def whole(self, key: str, default: int | None = None, allowed: Range = WHOLE) -> int:
        """A whole number."""
        found = int(self._value(key, int, "an integer", default))
        if key in self.values:
            self.within(key, found, allowed)
        return found

    def rate(self, key: str, default: int | None = None, allowed: Range = WHOLE) -> int:
        """Read a number per second, written as 40 or "40/s"."""
        plain = {key: plain_rate(self.values[key])} if key in self.values else {}
        return self.with_values(plain).whole(key, default, allowed)

    def flag(self, key: str, default: bool | None = None) -> bool:
        return bool(self._value(key, bool, "true or false", default))

    def texts(self, key: str, default: tuple[str, ...] | None = None) -> tuple[str, ...]:
        """Read a list of strings. The error for a single word shows that word in a list."""
        given = self.values.get(key)
        expected = "a list of strings"
        if isinstance(given, str) and re.fullmatch(r"[A-Za-z][\w.=-]{0,40}", given):
            expected += f' (a single item is written ["{given}"])'
        else:
            expected += f' such as ["{default[0]}"]' if default else ' such as ["a", "b"]'
        found = self._value(key, list | tuple, expected, default)  # type: ignore[arg-type]
        if not all(isinstance(item, str) for item in found):
            raise self.wrong(key, f'"{key}" must be {expected}')
        return tuple(found)

    def one_of(self, key: str, known: Iterable[str], default: str | None = None) -> str:
        """A text that must be one of `known`."""
        found = self.text(key, default)
        if found not in known:
            hint = nearest(found, known) or valid_values(known)
            raise self.wrong(key, f'invalid value "{brief(found)}" for "{key}"{hint}')
        return found

    def all_of(self, key: str, known: Iterable[str], default: tuple[str, ...] | None = None) -> tuple[str, ...]:
        """A list whose texts must be in `known`."""
        found = self.texts(key, default)
        for name in found:
            if name not in known:
                hint = nearest(name, known) or valid_values(known)
                raise self.wrong(key, f'invalid value "{brief(name)}" in "{key}"{hint}')
        return found

    def amount(self, key: str, read: Callable[[str], Any], what: str, default: Any = None) -> Any:
        """An amount, written as a text with its unit. A duration of 0 needs neither a unit nor quotes."""
        if self.has(key) and type(self.values[key]) in (int, float) and self.values[key] == 0:
            with suppress(BadInput):
                return read("0")
        found = self._value(key, str, what, default)
        if not isinstance(found, str):
            return found
        try:
            reject_ambiguous_comma(found)
            return read(without_separators(found))
        except BadInput as error:
            raise self.wrong(key, f'"{key}": {error}') from None

    def duration(self, key: str, default: int | None = None, allowed: Range = TIME_OR_NONE) -> int:
        """A time in microseconds."""
        found = int(self.amount(key, read_duration, 'a duration such as "150ms"', default))
        if key in self.values:
            self.within(key, found, allowed, write_duration)
        return found

    def share(self, key: str, default: float | None = None) -> float:
        """A probability, written as "20%"."""
        return float(self.amount(key, read_share, 'a percentage such as "20%"', default))

    # ------------------------------------------------------------ tables in it

    def table(self, key: str) -> Table:
        """The table `key`, or an empty one if it is missing."""
        found = self._value(key, dict, f"a table, written as [{'.'.join((*self.path, key))}]", {})
        return Table(found, self.where, self.source, (*self.path, key))

    def with_values(self, values: dict[str, Any]) -> Table:
        """The same table with other values. Keys that were read count as read in both."""
        other = Table(values, self.where, self.source, self.path)
        other._read = self._read
        return other

    def settings[Settings: Record](
        self, kind: type[Settings], ranges: Ranges, usual: Settings | None = None
    ) -> Settings:
        """The whole table as a record of settings, each within its range. Missing ones have the value in `usual`."""
        hints = types_of_fields(kind)
        found = {name: self._setting(name, hint) for name, hint in hints.items() if self.has(name)}
        self.finish()
        for key, value in found.items():
            if isinstance(value, int | float) and not isinstance(value, bool):
                is_time = hints[key] == Microseconds
                self.within(key, value, range_of(ranges, key, is_time), write_duration if is_time else str)
        return msgspec.structs.replace(usual or kind(), **found)

    def _setting(self, key: str, kind: Any) -> Any:
        if kind is bool:
            return self.flag(key)
        if get_origin(kind) is Literal:
            return self._choice(key, get_args(kind))
        if get_origin(kind) is tuple:
            return self.texts(key)
        if kind is float:
            return self._fraction(key)
        if kind == Microseconds:
            return self.duration(key)
        if kind is int:
            return self.rate(key) if key == "rate" else self._number(key)
        if kind is bytes:
            return self._bytes(key)
        return self.text(key)

    def _choice(self, key: str, known: tuple[Any, ...]) -> Any:
        """One of some texts, or of some numbers. A text such as the "1" of `acks` needs no quotes."""
        if type(self.values[key]) is int and str(self.values[key]) in known:
            return str(self.values[key])
        if isinstance(known[0], str):
            return self.one_of(key, known)
        found = self.whole(key)
        if found not in known:
            raise self.wrong(key, f'invalid value {found} for "{key}"{valid_values(map(str, known))}')
        return found

    def _fraction(self, key: str) -> float:
        """A plain number, or a percentage."""
        if isinstance(self.values[key], str):
            return self.share(key)
        return float(self._value(key, (int, float), 'a number or a percentage such as "20%"', 0.0))

    def _number(self, key: str) -> int:
        """A count, or a size with its unit."""
        found = self.values[key]
        if isinstance(found, str) and found.endswith("B"):
            return int(self.amount(key, read_size, "a size"))
        return self.whole(key)

    def _bytes(self, key: str) -> bytes:
        """Bytes, written as base64."""
        try:
            return b64decode(self.text(key), validate=True)
        except ValueError:
            raise self.wrong(
                key, f'"{key}" must be a base64 string such as "AP8=", not {written(self.values[key])}'
            ) from None


@cache
def types_of_fields(kind: type[msgspec.Struct]) -> dict[str, Any]:
    """The annotation of each field. Evaluating it takes longer than reading the rest of a scenario."""
    hints = get_type_hints(kind, include_extras=True)
    return {name: hints[name] for name in kind.__struct_fields__}
